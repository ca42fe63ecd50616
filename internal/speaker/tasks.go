package speaker

import (
	"maps"
	"net/netip"
	"time"

	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/plan"
)

// tasksShare is how many times as long as planning the tasks took the loop waits before it does so again. Unlike
// the rest of a plan, they cost all Services that have some.
const tasksShare = 50

// tasks has the inputs of the tasks that run.
type tasks struct {
	revision   uint64
	interfaces []netif.Interface
	disputed   map[netip.Addr]bool
	notBefore  time.Time
	deferred   bool // a turn at notBefore is scheduled
}

// updateTasks starts and stops the tasks besides announcing.
func (s *Speaker) updateTasks(snapshot *plan.Snapshot) {
	t, now := &s.tasks, time.Now()
	switch {
	case t.revision == s.planner.Revision() && sameSlice(t.interfaces, s.host.interfaces) && maps.Equal(t.disputed, snapshot.Disputed):
	case !now.Before(t.notBefore):
		s.Extras.Apply(s.planner.Tasks(snapshot, s.cluster.PoolSet().DHCPClients()), s.host.interfaces)
		*t = tasks{revision: s.planner.Revision(), interfaces: s.host.interfaces, disputed: snapshot.Disputed, notBefore: now.Add(min(tasksShare*time.Since(now), time.Second))}
	case !t.deferred:
		t.deferred = true
		s.wakeAfter(t.notBefore.Sub(now))
	}
}
