package routing

import (
	"net/netip"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/internal/bgp"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plan"
)

func TestListenRange(t *testing.T) {
	r, e := newRoutes(t)
	now := time.Now()
	r.now = func() time.Time { return now }
	wanted := Wanted{Peers: append(peers("own"), lb.BGPPeer{Name: "lan", Range: netip.MustParsePrefix("192.0.2.0/24")})}
	for i := range byte(20) {
		c := bgp.Caller{Peer: "lan", Router: netip.AddrFrom4([4]byte{192, 0, 2, 1 + i})}
		e.callers = append(e.callers, c, c)
	}
	r.Apply(wanted, plan.Routes{}, 1, nil)
	expect(t, e, "too many connect", "apply 10: ")
	if first := r.wanted.Peers[2]; first.Name != "lan@192.0.2.2" || first.Range.IsValid() {
		t.Errorf("the first router has a BGPPeer of its own, and the next peer is %+v", first)
	}

	e.callers = nil
	e.sessions = []bgp.Session{{Peer: "lan", State: bgp.Active}, {Peer: "lan@192.0.2.2", Parent: "lan", State: bgp.Active}, {Peer: "lan@192.0.2.3", Parent: "lan", State: bgp.Established}}
	if got := r.Sessions(); len(got) != 1 || got[0].Peer != "lan" || got[0].State != bgp.Established || len(r.Measure()) != 2 {
		t.Errorf("sessions %+v, metrics %+v", got, r.Measure())
	}
	now = now.Add(callerTimeout)
	r.Apply(wanted, plan.Routes{}, 1, nil)
	expect(t, e, "only one has a session", "apply 3: ")
	wanted.Peers[1].Range = netip.MustParsePrefix("192.0.2.128/25")
	r.Apply(wanted, plan.Routes{}, 2, nil)
	expect(t, e, "it is not in the range any more", "apply 2: ")
}
