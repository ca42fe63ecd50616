package e2e

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

const published = v1alpha1.ConditionNamePublished

// resolve asks for a name by multicast, as a resolver without a cache does, and returns the addresses in the first reply.
func resolve(from *lab.Host, group, name string) (found []netip.Addr, err error) {
	query, err := new(dns.Msg).SetQuestion(name+".", dns.TypeANY).Pack()
	if err != nil {
		return nil, err
	}
	var reply dns.Msg
	err = from.Do(func() error {
		conn, err := net.ListenUDP("udp", nil)
		if err != nil {
			return err
		}
		defer conn.Close()
		if _, err := conn.WriteToUDPAddrPort(query, netip.AddrPortFrom(netip.MustParseAddr(group), 5353)); err != nil {
			return err
		}
		_ = conn.SetReadDeadline(time.Now().Add(300 * time.Millisecond))
		b := make([]byte, 1500)
		if n, err := conn.Read(b); err == nil {
			return reply.Unpack(b[:n])
		}
		return nil
	})
	for _, rr := range reply.Answer {
		if a, err := netip.ParseAddr(dns.Field(rr, 1)); err == nil {
			found = append(found, a)
		}
	}
	return found, err
}

func untilResolved(t *testing.T, from *lab.Host, name string, want ...netip.Addr) {
	t.Helper()
	for _, group := range []string{"224.0.0.251", "ff02::fb"} {
		lab.Eventually(t, soon, func() error {
			got, err := resolve(from, group, name)
			if err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("%s is %v by %s, want %v", name, got, group, want)
			}
			return err
		})
	}
}

// avahi is Avahi on a host of the lab.
type avahi struct {
	*lab.Process
	run string // its /run
}

// startAvahi starts Avahi, which wants a host name, and waits until it has got one.
func startAvahi(t *testing.T, on *lab.Host, wants, gets string) avahi {
	t.Helper()
	dir, err := os.MkdirTemp("", "avahi") // short enough for the path of a socket
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, "conf"), []byte("[server]\nenable-dbus=no\nallow-interfaces=eth0\nhost-name="+wants+"\n"), 0o600))
	p, err := on.Start(filepath.Base(dir), "unshare", "--mount", "sh", "-c",
		`mount --bind "$0" /run && exec avahi-daemon --no-drop-root --no-chroot --no-rlimits -f /run/conf`, dir)
	must(t, err)
	t.Cleanup(func() {
		must(t, p.Stop(context.Background()))
		must(t, os.RemoveAll(dir))
	})
	untilLogged(t, p, "Host name is "+gets+".local")
	return avahi{p, dir}
}

// untilLogged waits until a line of the process's log has all words.
func untilLogged(t *testing.T, p *lab.Process, words ...string) {
	t.Helper()
	lab.Eventually(t, 3*soon, func() error {
		for line := range strings.Lines(p.Tail(1000)) {
			if hasAll(line, words...) {
				return nil
			}
		}
		return fmt.Errorf("no line has %q:\n%s", words, p.Tail(30))
	})
}

// resolves waits until Avahi has this address for the name, as it has for the C library.
func (a avahi) resolves(t *testing.T, name string, want netip.Addr) {
	t.Helper()
	lab.Eventually(t, 2*soon, func() error {
		conn, err := net.Dial("unix", filepath.Join(a.run, "avahi-daemon", "socket"))
		if err != nil {
			return err
		}
		defer conn.Close()
		fmt.Fprintf(conn, "RESOLVE-HOSTNAME-%s %s\n", map[bool]string{true: "IPV4", false: "IPV6"}[want.Is4()], name)
		answer, err := bufio.NewReader(conn).ReadString('\n')
		if err == nil && !slices.Contains(strings.Fields(answer), want.String()) {
			err = fmt.Errorf("got %q from Avahi, want %s", answer, want)
		}
		return err
	})
}

func exampleMDNS(t *testing.T, c *corner) {
	const annotation = v1alpha1.AnnotationMDNSName
	web := c.service(t, "web", dualStack, localTraffic)
	first := c.backend(t, web, "n1")
	a := c.addresses(t, web)
	c.observed(t, web, published, "Published", "web.local from n1")
	untilResolved(t, c.Client, "WEB.local", a...)
	c.plugin(t, "explain", "service", "web", "-n", c.namespace)

	// The name is defended, and follows the address.
	client := startAvahi(t, c.Observer, "web", "web-2")
	client.resolves(t, "web.local", a[0])
	client.resolves(t, "web.local", a[1])
	onNode := startAvahi(t, c.Node("n2"), "nas", "nas")
	c.backend(t, web, "n2")
	must(t, first.SetReady(t.Context(), false))
	c.observed(t, web, published, "Published", "web.local from n2")
	untilResolved(t, c.Client, "web.local", a...)
	onNode.resolves(t, "web.local", a[0])

	// A younger Service gets the name when it is free. Avahi's cache follows long before the TTL.
	second := c.service(t, "younger", annotated(annotation, "a.b.local"))
	c.refused(t, second, "InvalidRequest", annotation, "is not a host name")
	c.change(t, second, func() { second.Annotations[annotation] = "Web.local" })
	c.backend(t, second, "n3")
	c.observed(t, second, published, "NameInUse", "the older Service "+c.namespace+"/web")
	c.change(t, web, func() { annotated(annotation, "nas")(web) })
	client.resolves(t, "web.local", c.addresses(t, second)[0])

	// The name of a host, even of the node itself, is not taken from it.
	c.observed(t, web, published, "NameInUse", "another host on eth0")
	c.doctor(t, "/web", "has the mDNS name")
	client.resolves(t, "nas.local", c.Node("n2").IPv4)
	must(t, onNode.Stop(t.Context()))
	c.observed(t, web, published, "Published", "nas.local")
	untilResolved(t, c.Client, "nas.local", a...)

	c.edit(t, &v1alpha1.IPAddressPool{ObjectMeta: meta1("lan")}, func(s *v1alpha1.IPAddressPoolSpec) { s.MDNS = v1alpha1.MDNSNone })
	c.observed(t, web, published, "NameNotAllowed")
	untilResolved(t, c.Client, "nas.local")
}
