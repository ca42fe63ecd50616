package plan

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Each task is on one node: names and leases on the owner, probes on another.
func TestTasks(t *testing.T) {
	subnet := netip.MustParsePrefix("192.0.2.0/24")
	clients := []lb.DHCPClient{{ID: "held", Subnet: subnet, Addr: addr(1)}, {ID: "new", Subnet: subnet}, {ID: "nowhere"}}
	service := func(name string, a netip.Addr, port uint16, on ...string) lb.Assignment {
		return lb.Assignment{
			Service: lb.ServiceKey{Name: name}, Grants: []lb.Grant{{Addr: a, Pool: "lan"}}, Policy: lb.TrafficLocal, Ready: ready(on...),
			Extras: lb.Extras{Name: "web", Port: port, ProbePeriod: time.Second},
		}
	}
	on := map[string]string{}
	for _, node := range []string{"n1", "n2", "n3"} {
		s := cluster(func(s *Snapshot) {
			s.Node, s.Records = node, map[netip.Addr]election.Record{addr(1): {Owner: "n1", Epoch: 1}, addr(2): {Owner: "n2", Epoch: 1}}
			s.Assignments = AssignmentsOf(service("a", addr(1), 80, "n1"), service("b", addr(2), 80, "n2"), service("dark", addr(3), 80), service("sharer", addr(1), 81))
		})
		var p Planner
		p.Make(s)
		tasks := p.Tasks(&s, clients)
		for _, x := range tasks.Probes {
			on[x.To.String()] += node
		}
		for _, x := range slices.Compact(slices.SortedFunc(slices.Values(tasks.Names), func(x, y lb.Hostname) int { return x.Addr.Compare(y.Addr) })) {
			on[x.Name+" "+x.TakenBy.Name] += node
		}
		for _, x := range tasks.Leases {
			on[x.ID] += node
		}
	}
	want := map[string]string{"192.0.2.1:80": "n2 n3", "192.0.2.1:0": "n2 n3", "192.0.2.2:80": "n1 n3", "web ": "n1", "web a": "n2", "held": "n1", "new": "n1 n2 n3"}
	if !maps.EqualFunc(on, want, func(got, oneOf string) bool { return slices.Contains(strings.Fields(oneOf), got) }) {
		t.Errorf("got %v, want one node each of %v", on, want)
	}
}
