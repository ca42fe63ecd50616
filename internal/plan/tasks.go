package plan

import (
	"cmp"
	"maps"
	"net/netip"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
)

// Tasks is what a node does besides announcing.
type Tasks struct {
	Probes []lb.Probe
	Names  []lb.Hostname
	Leases []lb.HeldLease

	// Of all nodes, to distinguish a task that moves from one that ends:
	Hosts   map[string][]netip.Addr // mDNS name -> its addresses
	Clients []lb.DHCPClient
}

// Revision is incremented whenever the result of Tasks may change, except by Snapshot.Disputed.
func (p *Planner) Revision() uint64 { return p.revision }

// Tasks returns the tasks of this node. s is the snapshot of the last plan. It costs nothing for Services without
// Extras.
func (p *Planner) Tasks(s *Snapshot, clients []lb.DHCPClient) Tasks {
	out := Tasks{Probes: p.probes(s), Leases: s.leases(clients), Clients: clients}
	out.Names, out.Hosts = p.names(s)
	return out
}

// nodesWith returns the nodes that can take tasks, each with its first working interface that matches.
func (s *Snapshot) nodesWith(match func(node string, i netif.Interface) bool) map[string]string {
	out := map[string]string{}
	for node, sp := range s.Speakers {
		i := slices.IndexFunc(sp.Interfaces, func(i netif.Interface) bool { return i.Up && !i.Silent && match(node, i) })
		if i >= 0 && sp.Joined && !sp.Leaving {
			out[node] = sp.Interfaces[i].Name
		}
	}
	return out
}

// InNetwork returns the nodes with an interface in the network, each with the name of one.
func (s *Snapshot) InNetwork(network netip.Prefix) map[string]string {
	return s.nodesWith(func(_ string, i netif.Interface) bool { return !i.Internal && i.Overlaps(network) })
}

// leases returns the leases of the addresses that this node owns or has owned last. One node of each subnet has
// the others.
func (s *Snapshot) leases(clients []lb.DHCPClient) (out []lb.HeldLease) {
	for _, c := range clients {
		able := s.InNetwork(c.Subnet)
		holder := s.Records[c.Addr].Owner
		if able[holder] == "" {
			holder = election.First(c.Subnet.Addr(), slices.Collect(maps.Keys(able)), "")
		}
		if holder == s.Node {
			out = append(out, lb.HeldLease{DHCPClient: c, Interface: able[holder]})
		}
	}
	return out
}

// probers are the nodes that can probe some addresses.
type probers struct {
	nodes []string
	own   string // the interface of this node
}

// probersOf returns the nodes that can probe the target: those in its subnet or on its interfaces if it has an
// owner, otherwise those with a default route.
func (s *Snapshot) probersOf(t *target) probers {
	able := s.nodesWith(func(node string, i netif.Interface) bool {
		if t.owner == "" {
			return slices.Contains(i.Uplink, lb.FamilyOf(t.Addr))
		}
		return i.SourceFor(t.Addr).IsValid() && (!i.Internal && i.Has(t.Addr) || slices.Contains(t.group.Able[node], i.Name))
	})
	return probers{slices.Collect(maps.Keys(able)), able[s.Node]}
}

// probes returns this node's share of the probes. No node probes an address that it owns.
func (p *Planner) probes(s *Snapshot) (out []lb.Probe) {
	type key struct {
		*group
		owned, is4 bool
	}
	known := map[key]probers{}
	for as := range p.targets.withExtras.Values() {
		for _, g := range as.Grants {
			t, port := p.targets.byAddr[g.Addr], as.ProbedPort(lb.FamilyOf(g.Addr))
			routed := port != 0 && slices.ContainsFunc(s.BGPAdvertisements, func(a lb.BGPAdvertisement) bool { return a.Selects(g, as.Labels) })
			if as.Extras.ProbePeriod == 0 || t.owner == s.Node || t.owner == "" && !routed {
				continue
			}
			k := key{t.group, t.owner != "", g.Addr.Is4()}
			if _, ok := known[k]; !ok {
				known[k] = s.probersOf(t)
			}
			if election.First(g.Addr, known[k].nodes, t.owner) == s.Node {
				out = append(out, lb.Probe{To: netip.AddrPortFrom(g.Addr, port), Interface: known[k].own, Routed: !k.owned, Period: as.Extras.ProbePeriod})
			}
		}
	}
	return out
}

// names returns the names that this node publishes, and the addresses of all names. The owner of a Service's first
// address publishes all of its addresses, as mDNS allows one responder for a name. Of Services with the same
// name, the oldest has it, also while it is not announced.
func (p *Planner) names(s *Snapshot) (own []lb.Hostname, hosts map[string][]netip.Addr) {
	named := slices.DeleteFunc(slices.Collect(p.targets.withExtras.Values()), func(as *lb.Assignment) bool { return as.Extras.Name == "" })
	slices.SortFunc(named, olderFirst)
	hosts = map[string][]netip.Addr{}
	first := map[string]lb.ServiceKey{}
	for _, as := range named {
		var addrs []netip.Addr
		for _, g := range as.Grants {
			if p.targets.byAddr[g.Addr].group.Reason == 0 && !s.Disputed[g.Addr] {
				addrs = append(addrs, g.Addr)
			}
		}
		h := lb.Hostname{Name: as.Extras.Name, Addr: cmp.Or(addrs...)}
		if _, taken := first[h.Name]; !taken {
			first[h.Name], hosts[h.Name] = as.Service, addrs
		} else if h.Addr != cmp.Or(hosts[h.Name]...) { // Services that share an address can share a name
			h.TakenBy = first[h.Name]
		}
		row, _ := p.announcements.Get(h.Addr)
		for _, h.Interface = range row.Interfaces {
			own = append(own, h)
		}
	}
	return own, hosts
}
