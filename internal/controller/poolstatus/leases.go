package poolstatus

import (
	"crypto/rand"
	"net"
	"slices"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/allocator"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// withLeased returns the leases with the addresses that servers have leased in place of theirs, by client ID.
func withLeased(last []v1alpha1.PoolLease, leased map[string]string) []v1alpha1.PoolLease {
	next := slices.Clone(last)
	with := func(address string) int {
		return slices.IndexFunc(next, func(l v1alpha1.PoolLease) bool { return l.Address == address })
	}
	// A server that has lost its database may lease an address of the pool to another of its clients. Then the
	// clients change places, and no Service is renumbered.
	for i, l := range last {
		if address := leased[l.ClientID]; address != "" && with(address) >= 0 {
			other := &next[with(address)]
			next[i].ClientID, other.ClientID = other.ClientID, l.ClientID
			return next
		}
	}
	for i, l := range last {
		if address := leased[l.ClientID]; address != "" && with(address) < 0 {
			next[i].Address, next[i].Replaces = address, l.Address
		}
	}
	for i, l := range next {
		if with(l.Replaces) >= 0 {
			next[i].Replaces = ""
		}
	}
	return next
}

// forDemand adds and removes leases. An address is removed in two steps, as the allocator may assign it until it
// has read the first.
func forDemand(last []v1alpha1.PoolLease, dhcp *lb.DHCP, demand allocator.Demand) (next []v1alpha1.PoolLease) {
	for _, f := range []lb.Family{lb.IPv4, lb.IPv6} {
		family := v1alpha1.IPFamily(f.String())
		subnet, _ := dhcp.Subnet(f)
		lacking := demand.Lacking[f]
		var pending []v1alpha1.PoolLease
		for _, l := range last {
			switch a := kube.OptionalAddress(l.Address); {
			case l.Family != family:
				continue
			case !a.IsValid():
				pending = append(pending, l)
				continue
			case demand.Used[a]:
				l.Releasing = false
			case lacking > 0 && subnet.Contains(a):
				l.Releasing = false
				lacking--
			case l.Releasing:
				continue
			default:
				l.Releasing = true
			}
			next = append(next, l)
		}
		lacking = min(lacking, dhcp.Room(f))
		for len(pending) < lacking {
			pending = append(pending, v1alpha1.PoolLease{ClientID: newClientID(), Family: family})
		}
		next = append(next, pending[:lacking]...)
	}
	return next
}

// newClientID returns a random, locally administered MAC address.
func newClientID() string {
	mac := net.HardwareAddr{0x02, 5: 0}
	_, _ = rand.Read(mac[1:]) // it never fails
	return mac.String()
}
