package ping

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"golang.org/x/net/ipv4"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
)

// fakeConn is a connection in memory.
type fakeConn struct {
	requests chan []byte // nil is an interface that is down
	closed   chan struct{}

	mu       sync.Mutex
	prefixes []netip.Prefix
	replies  int
}

func (c *fakeConn) Next() ([]byte, net.Addr, error) {
	select {
	case b := <-c.requests:
		if b == nil {
			return nil, nil, fmt.Errorf("read: %w", syscall.ENETDOWN)
		}
		return b, nil, nil
	case <-c.closed:
		return nil, nil, net.ErrClosed
	}
}

func (c *fakeConn) Send([]byte, net.Addr) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.replies++
	return nil
}

func (c *fakeConn) Receive(prefixes []netip.Prefix) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.prefixes = prefixes
	return nil
}

func (c *fakeConn) Dropped() uint64 { return 0 }

func (c *fakeConn) Close() error {
	close(c.closed)
	return nil
}

// ping sends a number of requests, and returns how many replies came within a second.
func (c *fakeConn) ping(t *testing.T, from, to string, number int) int {
	t.Helper()
	before := c.replies
	go func() {
		for range number {
			select {
			case c.requests <- packetOf(t, from, to, ipv4.ICMPTypeEcho, 56):
			case <-c.closed:
				return
			}
		}
	}()
	time.Sleep(time.Second)
	synctest.Wait()
	return c.replies - before
}

// lan has the connections of a Responder, by the name of the interface and the family.
type lan map[string]*fakeConn

func (l lan) responder() *Responder {
	r := New(logr.Discard(), false)
	r.dial = func(i netif.Interface, f lb.Family) (conn, error) {
		if i.Name == "gone0" {
			return nil, errors.New("no such interface")
		}
		c := &fakeConn{requests: make(chan []byte), closed: make(chan struct{})}
		l[i.Name+" "+f.String()] = c
		return c, nil
	}
	r.isLocal = func(a netip.Addr) bool {
		return slices.Contains([]string{"192.0.2.1", "192.0.2.102", "192.0.2.255"}, a.String())
	}
	return r
}

func addresses(list ...string) (out Addresses) {
	for _, a := range list {
		out = out.With(netip.MustParseAddr(a), true)
	}
	return out
}

func TestResponder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := lan{}
		r := net.responder()
		defer r.Close()
		eth0 := []netif.Interface{{Name: "eth0", Index: 2, Up: true}, {Name: "eth1", Index: 3}}
		apply := func(interfaces []netif.Interface, list ...string) {
			t.Helper()
			if err := r.Apply(addresses(list...), interfaces); err != nil {
				t.Fatal(err)
			}
		}
		apply(eth0)
		if len(net) > 0 {
			t.Fatalf("connections without addresses: %v", net)
		}
		apply(eth0, "192.0.2.100", "192.0.2.102")
		c := net["eth0 IPv4"]
		if len(net) != 1 || c == nil {
			t.Fatalf("got connections %v, want one for IPv4 on eth0", net)
		}
		for _, tt := range []struct {
			name, from, to string
			want           int
		}{
			{"an address", "192.0.2.7", "192.0.2.100", 1},
			{"an address of another node", "192.0.2.7", "192.0.2.101", 0},
			{"an address for which the kernel answers", "192.0.2.7", "192.0.2.102", 0},
			{"a sender with the broadcast address of the subnet", "192.0.2.255", "192.0.2.100", 0},
			{"a sender with an address of this node", "192.0.2.1", "192.0.2.100", 0},
		} {
			if got := c.ping(t, tt.from, tt.to, 1); got != tt.want {
				t.Errorf("%s: %d replies, want %d", tt.name, got, tt.want)
			}
		}

		c.requests <- nil
		if got := c.ping(t, "192.0.2.7", "192.0.2.100", 1); got != 1 {
			t.Errorf("%d replies after the interface was down for a moment, want 1", got)
		}
		apply(eth0, "192.0.2.101")
		if got := c.ping(t, "192.0.2.7", "192.0.2.100", 1); got != 0 {
			t.Errorf("%d replies for an address that is no longer announced", got)
		}
		if got := c.ping(t, "192.0.2.7", "192.0.2.101", 1); got != 1 || len(c.prefixes) != 3 {
			t.Errorf("%d replies for a new address, want 1; the filter has %v", got, c.prefixes)
		}
		if err := r.Apply(Addresses{}.With(netip.MustParseAddr("192.0.2.101"), false), eth0); err != nil {
			t.Fatal(err)
		}
		<-c.closed
	})
}

// A flood costs a bounded number of requests in a second, and less for one address.
func TestLimits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := lan{}
		r := net.responder()
		defer r.Close()
		if err := r.Apply(addresses("192.0.2.100"), []netif.Interface{{Name: "eth0", Index: 2, Up: true}}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		c := net["eth0 IPv4"]
		if got := c.ping(t, "192.0.2.7", "192.0.2.100", 1_000_000); got < maxPerAddress || got > 2*maxPerAddress {
			t.Errorf("%d replies in a second, want about %d", got, maxPerAddress)
		}
		answered, limited := r.Counts()
		if read := answered + limited; answered != uint64(c.replies) || read < maxRequests || read > maxRequests+2*maxPerAddress {
			t.Errorf("%d requests answered and %d limited in a second, want %d in all", answered, limited, maxRequests)
		}
	})
}

// A request that a router sends back is answered once; one that a host repeats is answered again.
func TestLoop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := lan{}
		r := net.responder()
		defer r.Close()
		if err := r.Apply(addresses("192.0.2.100"), []netif.Interface{{Name: "eth0", Index: 2, Up: true}}); err != nil {
			t.Fatal(err)
		}
		c := net["eth0 IPv4"]
		for _, tt := range []struct {
			hopLimits []byte
			want      int
		}{
			{[]byte{60, 58, 56, 2}, 1},
			{[]byte{60, 60, 60}, 3},
		} {
			before := c.replies
			for _, hops := range tt.hopLimits {
				b := packetOf(t, "192.0.2.7", "192.0.2.100", ipv4.ICMPTypeEcho, 56)
				b[8] = hops
				c.requests <- b
			}
			if synctest.Wait(); c.replies-before != tt.want {
				t.Errorf("hop limits %v: %d replies, want %d", tt.hopLimits, c.replies-before, tt.want)
			}
			time.Sleep(2 * time.Second)
		}
	})
}

// An interface that cannot be opened is retried, and does not keep others from working.
func TestRetry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		net := lan{}
		r := net.responder()
		defer r.Close()
		interfaces := []netif.Interface{{Name: "gone0", Index: 4, Up: true}, {Name: "eth0", Index: 2, Up: true}}
		for range 2 {
			if err := r.Apply(addresses("192.0.2.100"), interfaces); err == nil {
				t.Error("no error for an interface that is gone")
			}
		}
		if got := net["eth0 IPv4"].ping(t, "192.0.2.7", "192.0.2.100", 1); got != 1 {
			t.Errorf("%d replies on the other interface, want 1", got)
		}
	})
}
