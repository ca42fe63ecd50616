package e2e

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

const leased = v1alpha1.ConditionLeased

// onRouter starts a program on the router until the test ends.
func (c *corner) onRouter(t *testing.T, argv ...string) *lab.Process {
	t.Helper()
	p, err := c.Router.Start(c.freshName("dhcp"), argv...)
	must(t, err)
	t.Cleanup(func() {
		if must(t, p.Stop(context.Background())); t.Failed() {
			t.Log(p.Tail(25))
		}
	})
	return p
}

// startKea starts Kea for both families without leases. It leases the addresses that end in first to last, for 10 s.
func (c *corner) startKea(t *testing.T, first, last int) (v4, v6 *lab.Process) {
	t.Helper()
	start := func(family int, prefix string, subnet any, more string) *lab.Process {
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, "kea.json"), fmt.Appendf(nil, `{"Dhcp%[1]d": {
			"interfaces-config": {"interfaces": ["eth0"]}, "lease-database": {"type": "memfile", "persist": false},
			"valid-lifetime": 10, "renew-timer": 2, "rebind-timer": 6, %[6]s,
			"subnet%[1]d": [{"id": 1, "subnet": "%[2]s", "interface": "eth0", "pools": [{"pool": "%[3]s%[4]d-%[3]s%[5]d"}]}]}}`,
			family, subnet, prefix, first, last, more), 0o600))
		p := c.onRouter(t, "env", "KEA_PIDFILE_DIR="+dir, "KEA_LOCKFILE_DIR=none", fmt.Sprint("kea-dhcp", family), "-c", filepath.Join(dir, "kea.json"))
		untilLogged(t, p, "_STARTED")
		return p
	}
	return start(4, "172.30.0.", lab.LAN4, `"authoritative": true`), start(6, "fd30::", lab.LAN6, `"preferred-lifetime": 10, "server-id": {"type": "LL", "persist": false}`)
}

// With dnsmasq, as in many home routers: there is one lease for each address, whichever node has it.
func exampleDHCP(t *testing.T, c *corner) {
	file := filepath.Join(t.TempDir(), "leases")
	untilLogged(t, c.onRouter(t, "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--bind-interfaces", "--dhcp-leasefile="+file,
		"--dhcp-range=172.30.0.80,172.30.0.89,1h", "--dhcp-range=fd30::80,fd30::89,1h"), "DHCPv6, IP range")
	serverHas := func(want int) {
		t.Helper()
		lab.Eventually(t, 2*soon, func() error {
			b, err := os.ReadFile(file)
			if err == nil && strings.Count(string(b), " 172.30.0.")+strings.Count(string(b), " fd30::") != want {
				err = fmt.Errorf("want %d leases, dnsmasq has:\n%s", want, b)
			}
			return err
		})
	}
	web := c.service(t, "web", dualStack, localTraffic)
	first := c.backend(t, web, "n1")
	c.observed(t, web, leased, "Leased", "on n1: leased from "+c.Router.IPv4.String(), "on n1: leased from fe80::")
	a := ingress(web)
	served(t, c.Client, a[0])
	served(t, c.Client, a[1])
	serverHas(2)
	c.plugin(t, "explain", "pool", "lan")
	c.plugin(t, "explain", "service", "web", "-n", c.namespace)

	c.withoutController(t, func() {
		c.backend(t, web, "n2")
		must(t, first.SetReady(t.Context(), false))
	})
	c.observed(t, web, leased, "Leased", a[0].String()+" on n2", a[1].String()+" on n2")
	c.networkIs(t, v1alpha1.ReasonChecksPassed)

	c.edit(t, &v1alpha1.IPAddressPool{ObjectMeta: meta1("lan")}, func(s *v1alpha1.IPAddressPoolSpec) { s.DHCP.MaxLeases = 1 })
	second := c.service(t, "second")
	c.refused(t, second, "Exhausted")
	serverHas(2)
	c.remove(t, second)
	c.remove(t, web)
	serverHas(0)
}

// With Kea: leases are renewed by the next owner, lost while the server is away, and replaced if it returns with other addresses.
func TestLeaseIsLost(t *testing.T) {
	c := cluster.corner(t)
	pool := c.poolWith(t, c.freshName("dhcp"), func(s *v1alpha1.IPAddressPoolSpec) { s.DHCP = &v1alpha1.DHCP{Subnets: []string{"192.0.2.0/24"}} })
	c.untilPool(t, pool, false, "NoDHCPServer", "no node with a speaker has an interface in 192.0.2.0/24")
	c.create(t, &v1alpha1.L2Advertisement{ObjectMeta: meta1(pool.Name)})
	web := c.service(t, "web", dualStack, localTraffic)
	c.backend(t, web, "n1")
	c.refused(t, web, "NoPoolFits", "waits for a DHCP lease of an IPv4 address", "has no IPv6 addresses")

	v4, v6 := c.startKea(t, 80, 80)
	c.edit(t, pool, func(s *v1alpha1.IPAddressPoolSpec) { s.DHCP.Subnets = []string{lab.LAN4.String(), lab.LAN6.String()} })
	c.observed(t, web, leased, "Leased", "172.30.0.80 on n1", "fd30::80 on n1")
	c.backend(t, web, "n2")
	c.change(t, web, func() { annotated(v1alpha1.AnnotationMDNSName, "leased")(web) })
	c.observed(t, web, published, "Published", "from n1")
	t.Run("failover without the API server", func(t *testing.T) {
		must(t, c.FreezeAPI())
		defer func() {
			must(t, c.ThawAPI())
			(&bgpCorner{corner: c}).startSpeaker(t, "n1")
			c.reviveController(t)
		}()
		must(t, c.speaker("n1").Kill())
		untilResolved(t, c.Client, "leased.local", ingress(web)...)
		for p, word := range map[*lab.Process]string{v4: "DHCP4_LEASE_ALLOC", v6: "DHCP6_LEASE_RENEW"} {
			before := strings.Count(p.Tail(1000), word)
			lab.Eventually(t, soon, func() error {
				if strings.Count(p.Tail(1000), word) == before {
					return fmt.Errorf("there is no further %s", word)
				}
				return nil
			})
		}
	})

	stopAll(t, v4, v6)
	c.observed(t, web, leased, "LeaseLost", "the lease expired at")
	v4, v6 = c.startKea(t, 90, 90)
	c.untilEvent(t, web, "LeaseLost", "Fix: repair the DHCP server")
	c.observed(t, web, leased, "Leased", "172.30.0.90 on", "fd30::90 on")
	c.has(t, web, "172.30.0.90", "fd30::90")
	served(t, c.Client, ingress(web)[0])

	c.remove(t, web)
	c.remove(t, pool)
	untilLogged(t, v4, "DHCP4_RELEASE", "172.30.0.90")
	untilLogged(t, v6, "DHCP6_RELEASE_NA", "fd30::90")
}

// withoutController calls f while no controller runs.
func (c *corner) withoutController(t *testing.T, f func()) {
	t.Helper()
	must(t, c.Process("controller").Stop(t.Context()))
	defer c.startController(t)
	f()
}
