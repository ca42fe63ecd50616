package kube

import (
	"fmt"
	"net/netip"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/config"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// poolPrefixes returns the prefixes in the pool's status, and its range in the current one.
func poolPrefixes(p *v1alpha1.IPAddressPool) (out lb.Prefixes, ranges []lb.Range, err error) {
	from := p.Spec.PrefixFrom
	if from == nil {
		return out, nil, nil
	}
	ids, err := config.Range(from.Range)
	if err == nil && !lb.InterfaceIDs.Contains(ids.To) {
		err = fmt.Errorf(`%s is not a range of interface IDs; write one like "::1000-::1fff"`, lb.Quote(from.Range))
	}
	if err != nil {
		return out, nil, fmt.Errorf("spec.prefixFrom.range: %w", err)
	}
	for _, entry := range p.Status.Prefixes {
		switch prefix, err := netip.ParsePrefix(entry.Prefix); {
		case err != nil:
		case !out.Current.IsValid():
			out.Current, ranges = prefix, []lb.Range{{From: lb.InPrefix(prefix, ids.From), To: lb.InPrefix(prefix, ids.To)}}
		case entry.State == v1alpha1.PrefixPreferred:
			out.Preferred = append(out.Preferred, prefix)
		case entry.State == v1alpha1.PrefixDeprecated:
			out.Deprecated = append(out.Deprecated, prefix)
		default:
			out.Expired = append(out.Expired, prefix)
		}
	}
	return out, ranges, nil
}

// poolLeases returns the leases in the pool's status, and the addresses that can be assigned. A lease that is
// not in spec.dhcp.subnets any more is retiring: it is renewed while a Service has it.
func poolLeases(p *v1alpha1.IPAddressPool) (out lb.DHCP, ranges []lb.Range, err error) {
	if spec := p.Spec.DHCP; spec != nil {
		out.Max = int(spec.MaxLeases)
		for i, text := range spec.Subnets {
			subnet, err := netip.ParsePrefix(text)
			if err != nil {
				return out, nil, fmt.Errorf("spec.dhcp.subnets[%d]: %s is not in CIDR notation", i, lb.Quote(text))
			}
			out.Subnets = append(out.Subnets, subnet.Masked())
		}
	}
	for _, l := range p.Status.Leases {
		c := lb.DHCPClient{ID: l.ClientID, Addr: OptionalAddress(l.Address), Replaces: OptionalAddress(l.Replaces)}
		c.Subnet, _ = out.Subnet(family(string(l.Family)))
		switch {
		case !c.Addr.IsValid():
		case !c.Subnet.Contains(c.Addr):
			c.Subnet = netip.PrefixFrom(c.Addr, c.Addr.BitLen())
		case !l.Releasing:
			ranges = append(ranges, lb.Range{From: c.Addr, To: c.Addr})
		}
		out.Clients = append(out.Clients, c)
	}
	return out, ranges, nil
}

// OptionalAddress parses an address in a status. The result is not valid if there is none.
func OptionalAddress(text string) netip.Addr {
	a, _ := config.Address(text)
	return a
}

// PoolVersion changes whenever the result of Pool may.
func PoolVersion(p *v1alpha1.IPAddressPool) string {
	return fmt.Sprint(p.UID, p.Generation, p.DeletionTimestamp != nil, p.Status.Prefixes, p.Status.Leases)
}

// DHCPClients returns the leases of all pools.
func (s PoolSet) DHCPClients() []lb.DHCPClient { return s.clients }

// DHCPClient returns the lease of an address, if it has one.
func (s PoolSet) DHCPClient(a netip.Addr) (lb.DHCPClient, bool) {
	for _, c := range s.clients {
		if c.Addr == a {
			return c, true
		}
	}
	return lb.DHCPClient{}, false
}

// Unleased is Holder for the addresses that Fairlead has not leased by DHCP.
func (s PoolSet) Unleased(a netip.Addr) (string, bool) {
	if _, leased := s.DHCPClient(a); leased {
		return "", false
	}
	return s.Holder(a)
}
