// Package extras carries out the tasks of a plan besides announcing: probes, mDNS names and DHCP leases.
package extras

import (
	"net/netip"
	"slices"

	"golang.org/x/time/rate"

	"github.com/fairlead-lb/fairlead/internal/dhcp"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/mdns"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/notify"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/probe"
	"github.com/fairlead-lb/fairlead/internal/rawip"
	"github.com/fairlead-lb/fairlead/internal/task"
)

// Runner runs the tasks of the last Apply. Without tasks it has no goroutine and no socket.
type Runner struct {
	*task.Group
	changed notify.Signal
	probes  *rate.Limiter
	sockets mdns.Sockets
}

// New returns a Runner without tasks.
func New() *Runner {
	changed := notify.New()
	return &Runner{Group: task.NewGroup(changed.Poke), changed: changed, probes: probe.NewLimiter()}
}

// Changed receives when Observations has a new result.
func (r *Runner) Changed() <-chan struct{} { return r.changed }

// Apply starts and stops tasks. It does no I/O itself.
func (r *Runner) Apply(planned plan.Tasks, interfaces []netif.Interface) {
	var tasks []task.Task
	for k := range interfaces {
		i := &interfaces[k]
		for _, p := range planned.Probes {
			if next := nextHop(p, i); next.IsValid() {
				tasks = append(tasks, probe.Task{Probe: p, Link: rawip.LinkOf(i, i.SourceFor(next)), NextHop: next, Limiter: r.probes})
			}
		}
		link := mdns.Link{Index: i.Index, IPv4: i.SourceFor(netip.IPv4Unspecified()).IsValid(), IPv6: i.LinkLocal.IsValid()}
		for _, n := range planned.Names {
			if n.Interface == i.Name {
				tasks = append(tasks, mdns.Task{Hostname: n, Addresses: mdns.AddressesOf(planned.Hosts[n.Name]), Link: link, Sockets: &r.sockets})
			}
		}
		for _, l := range planned.Leases {
			if l.Interface == i.Name {
				tasks = append(tasks, dhcp.Task{DHCPClient: l.DHCPClient, Link: rawip.LinkOf(i, i.LinkLocal)})
			}
		}
	}
	r.Set(tasks, func(t task.Task) bool {
		switch t := t.(type) {
		case mdns.Task:
			return !t.Addresses.ReplacedBy(planned.Hosts[t.Name])
		case dhcp.Task:
			return !slices.ContainsFunc(planned.Clients, func(c lb.DHCPClient) bool { return c.ID == t.ID })
		}
		return false
	})
}

// nextHop returns the neighbour to which a probe is sent on the interface. It is not valid if the probe is
// for another interface.
func nextHop(p lb.Probe, i *netif.Interface) netip.Addr {
	switch {
	case p.Interface != i.Name || !i.SourceFor(p.To.Addr()).IsValid():
	case !p.Routed:
		return p.To.Addr()
	default:
		for _, gateway := range i.Gateways {
			if gateway.Is4() == p.To.Addr().Is4() {
				return gateway
			}
		}
	}
	return netip.Addr{}
}
