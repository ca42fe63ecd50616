package allocator

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

func network(n int) netip.Prefix { return netip.MustParsePrefix(fmt.Sprintf("2001:db8:%x::/64", n)) }

// inNetwork returns a pool with four addresses of each family, after n changes of the prefix.
func inNetwork(n int) []lb.Pool {
	p := lb.Pool{Name: "lan", AutoAssign: true, Ranges: ranges("192.0.2.1", "192.0.2.4"), Prefixes: lb.Prefixes{Current: network(n)}}
	p.Ranges = append(p.Ranges, lb.Range{From: lb.InPrefix(network(n), netip.IPv6Loopback()), To: lb.InPrefix(network(n), netip.MustParseAddr("::4"))})
	if n > 0 {
		p.Prefixes.Preferred = []netip.Prefix{network(n - 1)}
	}
	return []lb.Pool{p}
}

// Whatever is shared, claimed, named or waiting: apart from the prefix, an allocator whose prefix changes decides
// as one whose prefix stays. The model covers the latter.
func TestChangesOfThePrefixChangeNothingElse(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		fixed, moving, changes, now := New(), New(), 0, time.Unix(0, 0)
		fixed.SetPools(inNetwork(0))
		moving.SetPools(inNetwork(0))
		holders := []lb.Holder{svc("a", "s"), svc("a", "t"), svc("a", "u"), svc("a", "v"), lb.Claim("a", "c")}
		both := func(f func(*Allocator)) {
			now = now.Add(2 * cooldown) // a new prefix ends cooldowns
			f(fixed)
			f(moving)
		}
		t.Repeat(map[string]func(*rapid.T){
			"request": func(t *rapid.T) {
				i := rapid.IntRange(0, len(holders)-1).Draw(t, "holder")
				req := lb.Request{Holder: holders[i], RequireAll: true, Families: []lb.Family{lb.IPv6, lb.IPv4}[:rapid.IntRange(1, 2).Draw(t, "families")]}
				switch kind := rapid.IntRange(0, 3).Draw(t, "kind"); {
				case kind == 0:
					req.Addresses = []netip.Addr{netip.MustParseAddr("::2")}
				case req.Holder.Kind == lb.KindClaim:
				case kind == 1:
					req.Claim = "c"
				case kind == 2:
					req.ShareKey, req.Ports = "key", []lb.Port{{Number: uint16(i)}}
					fallthrough
				default:
					req.Count = rapid.IntRange(1, 3).Draw(t, "count")
				}
				both(func(a *Allocator) { a.Allocate(req, now) })
			},
			"written": func(t *rapid.T) {
				h := rapid.SampledFrom(holders).Draw(t, "holder")
				both(func(a *Allocator) { a.Written(h, now) })
			},
			"release": func(t *rapid.T) {
				h := rapid.SampledFrom(holders).Draw(t, "holder")
				both(func(a *Allocator) { a.Release(h, now) })
			},
			"new prefix": func(*rapid.T) {
				changes++
				moving.SetPools(inNetwork(changes))
				both(func(a *Allocator) { a.Serve(now) })
			},
			"": func(t *rapid.T) {
				for _, h := range holders {
					var want, others []lb.Grant
					for _, g := range fixed.Holds(h) {
						if g.Addr.Is6() && changes > 0 {
							g.Addr = lb.InPrefix(network(changes-1), g.Addr)
							others = append(others, g)
							g.Addr = lb.InPrefix(network(changes), g.Addr)
						}
						want = append(want, g)
					}
					if got := moving.InAllPrefixes(lb.Decision{Grants: moving.Holds(h)}, nil).Grants; !slices.Equal(got, append(want, others...)) {
						t.Fatalf("%s has %v, want %v and %v", h, got, want, others)
					}
				}
			},
		})
	})
}

// A lease that is in a static pool does not deactivate that, whichever is older.
func TestDynamicPoolsYield(t *testing.T) {
	static := lb.Pool{Name: "static", Created: time.Now(), Ranges: ranges("192.0.2.1", "192.0.2.4")}
	leased := lb.Pool{Name: "leased", Ranges: ranges("192.0.2.2", "192.0.2.2"), DHCP: lb.DHCP{Subnets: []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}}}
	if got := Overlaps([]lb.Pool{leased, static}); len(got) != 1 || got["leased"] != "static" {
		t.Errorf("overlaps: %v", got)
	}
}

// A pool that has to lease an address first comes before one with a free address only by its priority.
func TestWaitingForALease(t *testing.T) {
	for priority, want := range []lb.Reason{lb.ReasonAssigned, lb.ReasonAwaitingLease} {
		a := New()
		a.SetPools(append(inNetwork(0), lb.Pool{Name: "dhcp", AutoAssign: true, Priority: priority, DHCP: lb.DHCP{Max: 1, Subnets: []netip.Prefix{network(9)}}}))
		d, _ := a.Allocate(lb.Request{Holder: svc("a", "s"), Families: []lb.Family{lb.IPv6}}, time.Time{})
		if demand := a.Demand("dhcp"); d.Reason() != want || demand.Lacking[lb.IPv6] != priority {
			t.Errorf("priority %d: %v, demand %v", priority, d, demand)
		}
	}
}

// A new pool with the same interface IDs moves no Service that names one.
func TestNamedInterfaceIDStays(t *testing.T) {
	a, first := New(), inNetwork(5)[0]
	first.Name, first.Ranges = "first", first.Ranges[1:]
	for _, pools := range [][]lb.Pool{inNetwork(0), append(inNetwork(0), first)} {
		a.SetPools(pools)
		d, _ := a.Allocate(lb.Request{Holder: svc("a", "s"), Families: []lb.Family{lb.IPv6}, Addresses: []netip.Addr{netip.MustParseAddr("::2")}}, time.Time{})
		if !d.Met || d.Grants[0].Pool != "lan" {
			t.Error(d)
		}
	}
}
