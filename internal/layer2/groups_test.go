package layer2

import (
	"errors"
	"net"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/internal/linuxtest"
)

// ownNetwork gives the test a network of its own, with an interface that has a peer.
func ownNetwork(t testing.TB) *net.Interface {
	t.Helper()
	linuxtest.OwnNetwork(t, "link add eth0 type veth peer name eth1", "link set eth1 up", "link set eth0 addrgenmode none up", "addr add fe80::1/64 dev eth0 nodad")
	eth0, err := net.InterfaceByName("eth0")
	if err != nil {
		t.Fatal(err)
	}
	return eth0
}

// A frame is unread from its arrival until Next has returned it.
func TestHasUnread(t *testing.T) {
	eth0 := ownNetwork(t)
	eth1, err := net.InterfaceByName("eth1")
	if err != nil {
		t.Fatal(err)
	}
	receiver, err := dialARP(eth0)
	if err != nil {
		t.Fatal(err)
	}
	defer receiver.Close()
	sender, err := dialARP(eth1)
	if err != nil {
		t.Fatal(err)
	}
	defer sender.Close()
	if err := receiver.Receive([]netip.Prefix{netip.PrefixFrom(vip, 32)}); err != nil || receiver.HasUnread() {
		t.Fatalf("a frame is unread before one was sent, or %v", err)
	}
	for deadline := time.Now().Add(10 * time.Second); !receiver.HasUnread(); { // the link may not be up yet
		if err := sender.Probe(vip); err != nil || time.Now().After(deadline) {
			t.Fatalf("no frame is unread: %v", err)
		}
	}
	for i := 0; receiver.HasUnread(); i++ {
		if _, err := receiver.Next(); err != nil || i > 10_000 {
			t.Fatalf("frames stay unread: %v", err)
		}
	}
}

// A node may answer for more IPv6 addresses than the kernel lets one socket join
// groups for, and the groups go with the addresses.
func TestGroupsOfManyAddresses(t *testing.T) {
	eth0 := ownNetwork(t)
	w, err := dialNDP(eth0)
	if err != nil {
		t.Fatal(err)
	}
	joined := func() int {
		b, err := os.ReadFile("/proc/thread-self/net/igmp6")
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for line := range strings.Lines(string(b)) { // the kernel joins that of fe80::1, and others on eth1, at a time of its own
			if f := strings.Fields(line); len(f) > 2 && f[1] == "eth0" && strings.HasPrefix(f[2], "ff0200000000000000000001ff") && !strings.HasSuffix(f[2], "000001") {
				n++
			}
		}
		return n
	}
	const many = 5000
	var all []netip.Addr
	for a := netip.MustParseAddr("2001:db8::1:0"); len(all) < many; a = a.Next() {
		if err := w.Listen(a); err != nil {
			t.Fatalf("address %d: %v", len(all), err)
		}
		all = append(all, a)
	}
	if n := joined(); n != many {
		t.Errorf("%d groups are joined, want %d", n, many)
	}
	t.Logf("by %d sockets", len(w.(*ndpConn).sockets))
	for _, a := range all {
		if err := w.Ignore(a); err != nil {
			t.Fatal(err)
		}
	}
	if n := joined(); n != 0 {
		t.Errorf("%d groups are left", n)
	}
	if err := w.Close(); err != nil {
		t.Error(err)
	}
}

// An interface is created again with its name and another index, as a network manager does with bonds and VLANs.
func TestInterfaceIsCreatedAgain(t *testing.T) {
	for _, index := range []string{"70", "71"} {
		linuxtest.OwnNetwork(t, "link add eth0 index "+index+" type veth peer name eth1", "link set eth1 up", "link set eth0 addrgenmode none up", "addr add fe80::1/64 dev eth0 nodad")
		eth0, err := net.InterfaceByName("eth0")
		if err != nil {
			t.Fatal(err)
		}
		c, err := dialNDP(eth0)
		if err != nil {
			t.Fatal(err)
		}
		a := netip.MustParseAddr("2001:db8::100")
		if err := errors.Join(c.Listen(a), c.Answer(frame{Target: a, Sender: netip.MustParseAddr("fe80::2")}), c.Close()); err != nil {
			t.Errorf("index %s: %v", index, err)
		}
	}
}
