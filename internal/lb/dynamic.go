package lb

import (
	"net/netip"
	"slices"
)

// Prefixes are the /64 networks of a pool that follows the provider's prefix. An interface ID, the last
// 64 bits of an address, belongs to the same holder in all of them (ADR 0099).
type Prefixes struct {
	Current    netip.Prefix   // has the pool's range; not valid if there is none
	Preferred  []netip.Prefix // others, in which each Service has an address too
	Deprecated []netip.Prefix // in which Services keep the addresses that they have
	Expired    []netip.Prefix
}

// SubnetBits is the length of the prefix of an IPv6 subnet (RFC 4291, 2.5.1).
const SubnetBits = 64

// InterfaceIDs has the addresses that are written without a prefix, such as ::1053.
var InterfaceIDs = netip.PrefixFrom(netip.IPv6Unspecified(), SubnetBits)

// InPrefix returns the address with the interface ID of a in the network.
func InPrefix(network netip.Prefix, a netip.Addr) netip.Addr {
	out, id := network.Addr().As16(), a.As16()
	copy(out[SubnetBits/8:], id[SubnetBits/8:])
	return netip.AddrFrom16(out)
}

// DHCP has the leases of a pool (ADR 0102). The zero DHCP is that of a pool without spec.dhcp.
type DHCP struct {
	Subnets []netip.Prefix // at most one of each family
	Max     int            // leases of each family
	Clients []DHCPClient
}

// DHCPClient is the identity under which speakers hold one lease.
type DHCPClient struct {
	ID       string // a MAC address
	Subnet   netip.Prefix
	Addr     netip.Addr // not valid until it is leased
	Replaces netip.Addr // the former address, if the server has changed it
}

// Subnet returns the network in which addresses of the family are leased, if there is one.
func (d *DHCP) Subnet(f Family) (netip.Prefix, bool) {
	for _, s := range d.Subnets {
		if FamilyOf(s.Addr()) == f {
			return s, true
		}
	}
	return netip.Prefix{}, false
}

// Room returns how many more addresses of the family can be leased.
func (d *DHCP) Room(f Family) int {
	subnet, ok := d.Subnet(f)
	if !ok {
		return 0
	}
	room := d.Max
	for _, c := range d.Clients {
		if subnet.Contains(c.Addr) {
			room--
		}
	}
	return max(0, room)
}

// Dynamic reports whether the network provides addresses of the pool.
func (p *Pool) Dynamic() bool { return p.Prefixes.Current.IsValid() || len(p.DHCP.Subnets) > 0 }

// Successor returns the address of the pool that stands for a, if there is one: a is in another of its
// prefixes, is only an interface ID, or is a lease that the server has changed.
func (p *Pool) Successor(a netip.Addr) (netip.Addr, bool) {
	for _, c := range p.DHCP.Clients {
		if c.Replaces == a {
			return c.Addr, p.Contains(c.Addr)
		}
	}
	in := &p.Prefixes
	if !in.Current.IsValid() {
		return netip.Addr{}, false
	}
	others := slices.Concat([]netip.Prefix{InterfaceIDs}, in.Preferred, in.Deprecated, in.Expired)
	next := InPrefix(in.Current, a)
	return next, slices.Contains(others, netip.PrefixFrom(a, SubnetBits).Masked()) && p.Contains(next)
}
