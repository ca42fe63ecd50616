package poolstatus

import (
	"cmp"
	"encoding/binary"
	"maps"
	"net/netip"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
)

const (
	// retireTime is how long Services keep addresses in a deprecated prefix. Nodes may keep theirs for
	// days, and DNS records that follow a Service's status would have a dead address for as long.
	retireTime = 5 * time.Minute
	// maxLivePrefixes limits the addresses that router advertisements can add to a Service.
	maxLivePrefixes = 3
	maxPrefixes     = 8 // with expired ones
)

var globalUnicast = netip.MustParsePrefix("2000::/3")

// prefixesOn returns the networks that follow from the interfaces of one node, and whether each is preferred.
func prefixesOn(from *v1alpha1.PrefixFrom, interfaces []netif.Interface) map[string]bool {
	out := map[string]bool{}
	for _, i := range interfaces {
		selected := i.MatchesAny([]string{string(from.Interface)}) || from.Interface == "" && slices.Contains(i.Uplink, lb.IPv6)
		for subnet := range i.Subnets {
			if selected && i.Up && subnet.Bits() == lb.SubnetBits && globalUnicast.Contains(subnet.Addr()) {
				network := withSubnetID(from, subnet).String()
				out[network] = out[network] || !slices.Contains(i.Deprecated, subnet)
			}
		}
	}
	return out
}

func withSubnetID(from *v1alpha1.PrefixFrom, subnet netip.Prefix) netip.Prefix {
	if from.SubnetID == nil {
		return subnet
	}
	b := netip.PrefixFrom(subnet.Addr(), int(from.MinLength)).Masked().Addr().As16()
	binary.BigEndian.PutUint64(b[:], binary.BigEndian.Uint64(b[:])|uint64(*from.SubnetID))
	return netip.PrefixFrom(netip.AddrFrom16(b), lb.SubnetBits)
}

// agreed returns the states of the networks that half of the nodes with any network have; for a new one, more than
// half. So neither one odd node nor the last status of a failed one renumbers Services.
func agreed(nodes []map[string]bool, last []v1alpha1.PoolPrefix) map[string]v1alpha1.PrefixState {
	voters, have, prefer := 0, map[string]int{}, map[string]int{}
	for _, networks := range nodes {
		voters += min(1, len(networks))
		for network, preferred := range networks {
			if have[network]++; preferred {
				prefer[network]++
			}
		}
	}
	out := map[string]v1alpha1.PrefixState{}
	for network, n := range have {
		switch {
		case 2*prefer[network] > voters, 2*prefer[network] == voters && stateOf(last, network) == v1alpha1.PrefixPreferred:
			out[network] = v1alpha1.PrefixPreferred
		case 2*n >= voters:
			out[network] = v1alpha1.PrefixDeprecated
		}
	}
	return out
}

// stateOf returns the state of the network in the list, or "".
func stateOf(list []v1alpha1.PoolPrefix, network string) v1alpha1.PrefixState {
	if i := slices.IndexFunc(list, func(p v1alpha1.PoolPrefix) bool { return p.Prefix == network }); i >= 0 {
		return list[i].State
	}
	return ""
}

// nextPrefixes returns status.prefixes. The first stays the same while it is preferred. seen has a preferred one.
func nextPrefixes(last []v1alpha1.PoolPrefix, seen map[string]v1alpha1.PrefixState, now time.Time) []v1alpha1.PoolPrefix {
	next := slices.Clone(last)
	for _, network := range slices.Sorted(maps.Keys(seen)) {
		if seen[network] == v1alpha1.PrefixPreferred && stateOf(last, network) == "" {
			next = append(next, v1alpha1.PoolPrefix{Prefix: network})
		}
	}
	// Those that are in use keep their places, so that a flood of prefixes displaces none.
	states, live := map[string]v1alpha1.PrefixState{}, 0
	order := []v1alpha1.PrefixState{v1alpha1.PrefixPreferred, v1alpha1.PrefixDeprecated, v1alpha1.PrefixExpired}
	for _, state := range order[:2] {
		for _, p := range next {
			retired := p.State == v1alpha1.PrefixExpired || p.State == v1alpha1.PrefixDeprecated && now.Sub(p.Since.Time) >= retireTime
			if seen[p.Prefix] == state && live < maxLivePrefixes && (state == v1alpha1.PrefixPreferred || !retired) {
				states[p.Prefix] = state
				live++
			}
		}
	}
	next = slices.DeleteFunc(next, func(p v1alpha1.PoolPrefix) bool { return p.State == "" && states[p.Prefix] == "" })
	for i, p := range next {
		if state := cmp.Or(states[p.Prefix], v1alpha1.PrefixExpired); state != p.State {
			next[i].State, next[i].Since = state, metav1.NewTime(now)
		}
	}
	slices.SortStableFunc(next, func(x, y v1alpha1.PoolPrefix) int {
		return slices.Index(order, x.State) - slices.Index(order, y.State)
	})
	return next[:min(len(next), maxPrefixes)]
}
