package ledger

import (
	"fmt"
	"net/netip"

	"github.com/fairlead-lb/fairlead/internal/allocator"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Usage returns the use of a pool and, if its current version is invalid, why. ok is false for a
// pool without a valid version.
func (l *Ledger) Usage(pool string) (u allocator.Usage, invalid error, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	u, ok = l.alloc.Usage(pool)
	return u, l.pools.invalid[pool], ok
}

// Census is the number of addresses, and of Services and claims that lack one.
type Census struct {
	Pools   map[string]allocator.Usage
	Waiting map[Lack]int
	// PreferredUnused is the number of Services that have another address than the one they prefer.
	PreferredUnused int
}

// Lack is a kind of holder that lacks an address, and the reason.
type Lack struct {
	Kind   lb.HolderKind
	Reason lb.Reason
}

// Census returns the current numbers. They are zero before Restore.
func (l *Ledger) Census() Census {
	l.mu.Lock()
	defer l.mu.Unlock()
	c := Census{Pools: map[string]allocator.Usage{}, Waiting: map[Lack]int{}, PreferredUnused: len(l.unused)}
	for name := range l.pools.valid {
		if u, ok := l.alloc.Usage(name); ok {
			c.Pools[name] = u
		}
	}
	for h, reason := range l.waiting {
		c.Waiting[Lack{h.Kind, reason}]++
	}
	return c
}

// Users returns the holders of addresses of the pool, sorted.
func (l *Ledger) Users(pool string) []lb.Holder {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.alloc.Users(pool)
}

// Demand returns the demand for DHCP leases of the pool.
func (l *Ledger) Demand(pool string) allocator.Demand {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.alloc.Demand(pool)
}

// ObstacleTo returns why a lease of the address must not be added to the pool, or "".
func (l *Ledger) ObstacleTo(pool string, a netip.Addr) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if other := l.alloc.CountsTo(a); other != "" && other != pool {
		return fmt.Sprintf("pool %q has the address", other)
	}
	if blocks := l.occupied.blocks(a); len(blocks) > 0 && blocks[0].Unusable() {
		return blocks[0].String()
	}
	return ""
}
