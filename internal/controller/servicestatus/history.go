package servicestatus

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/metrics"
)

// announceDelay is how long an announcement may take before the Service's condition reports that it
// is missing: speakers write their status at most once a second.
const announceDelay = 3 * time.Second

// history has the results of earlier reconciliations.
type history struct {
	mu sync.Mutex // guards the field below
	of map[types.NamespacedName]past
}

type past struct {
	missingSince time.Time // since when an announcement has been missing; zero if none is
	reason       lb.Reason // why the Service is not announced; 0 if it is
	contested    bool      // it is announced, and another host claims one of its addresses
	degraded     []metrics.Degradation

	lastEvent lb.Reason // of the last event about the announcement; 0 if there was none
	events    eventLimit

	owners []owner    // the last one of each address
	moves  eventLimit // of events about owners

	observed []metav1.Condition // as kube.Observed
	failures eventLimit         // of events about these
}

// owner is the node that announces an address by layer 2; "" if none does.
type owner struct {
	addr netip.Addr
	node string
}

// Limits for the events about the announcement of one Service, whose endpoints may come and go.
const (
	eventBurst    = 4
	eventInterval = 5 * time.Minute
)

// eventLimit applies these limits to one kind of event. It has no limiter before the first one.
type eventLimit struct{ limiter *rate.Limiter }

func (l *eventLimit) allow(now time.Time) bool {
	if l.limiter == nil {
		l.limiter = rate.NewLimiter(rate.Every(eventInterval), eventBurst)
	}
	return l.limiter.AllowN(now, 1)
}

func newHistory() *history { return &history{of: map[types.NamespacedName]past{}} }

// missing records whether an announcement is missing that a node should make in a moment. It
// returns for how long that is normal; the condition does not report it until then.
func (h *history) missing(svc types.NamespacedName, is bool, now time.Time) time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.of[svc]
	switch {
	case !is:
		p.missingSince = time.Time{}
	case p.missingSince.IsZero():
		p.missingSince = now
	}
	h.of[svc] = p
	if !is {
		return 0
	}
	return max(0, p.missingSince.Add(announceDelay).Sub(now))
}

// record records the Service's condition. It reports whether another host has begun to claim an
// announced address.
func (h *history) record(svc types.NamespacedName, cond *condition) (isNew bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.of[svc]
	isNew = cond.contested && !p.contested
	p.reason, p.contested, p.degraded = cond.reason, cond.contested, cond.degraded
	if cond.announced {
		p.reason = 0
	}
	h.of[svc] = p
	return isNew
}

// eventDue reports whether an event about the reason is due, as the last one had another reason, and
// records it as sent. If there were too many events about the Service, it returns when to ask again.
// written is the reason of the Service's condition: a former process has sent an event about it.
func (h *history) eventDue(svc types.NamespacedName, reason, written lb.Reason, now time.Time) (due bool, wait time.Duration) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.of[svc]
	if cmp.Or(p.lastEvent, written) == reason {
		return false, 0
	}
	if p.events.allow(now) {
		p.lastEvent = reason
		h.of[svc] = p
		return true, 0
	}
	return false, eventInterval
}

// eventSent records an event that another rule has sent about the reason.
func (h *history) eventSent(svc types.NamespacedName, reason lb.Reason) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.of[svc]
	p.lastEvent = reason
	h.of[svc] = p
}

// moved records the owners, and returns the note of an event about those that have changed; "" if none has, or
// if there were too many such events.
func (h *history) moved(svc types.NamespacedName, owners []owner, now time.Time) string {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.of[svc]
	var parts []string
	for _, last := range p.owners {
		switch i := slices.IndexFunc(owners, func(o owner) bool { return o.addr == last.addr }); {
		case i < 0 || last.node == "":
		case owners[i].node == "":
			owners[i] = last
		case owners[i] != last:
			parts = append(parts, fmt.Sprintf("%s moved from %s to %s", last.addr, last.node, owners[i].node))
		}
	}
	due := len(parts) > 0 && p.moves.allow(now)
	p.owners = owners
	h.of[svc] = p
	if !due {
		return ""
	}
	return strings.Join(parts, "; ")
}

// observe records the Service's conditions that follow from observations.
func (h *history) observe(svc types.NamespacedName, conditions []metav1.Condition) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.of[svc]
	p.observed = conditions
	h.of[svc] = p
}

// failureDue reports whether another event about such a condition is allowed.
func (h *history) failureDue(svc types.NamespacedName, now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := h.of[svc]
	due := p.failures.allow(now)
	h.of[svc] = p
	return due
}

// observed counts such conditions.
func (h *history) observed() map[metrics.Condition]int {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := map[metrics.Condition]int{}
	for _, p := range h.of {
		for _, c := range p.observed {
			out[metrics.Condition{Type: c.Type, Status: string(c.Status), Reason: c.Reason}]++
		}
	}
	return out
}

// degraded counts the Services with each degradation.
func (h *history) degraded() map[metrics.Degradation]int {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := map[metrics.Degradation]int{}
	for _, p := range h.of {
		for _, d := range p.degraded {
			out[d]++
		}
	}
	return out
}

// forget drops the results for the Service.
func (h *history) forget(svc types.NamespacedName) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.of, svc)
}

// reasons returns how many Services are not announced, by reason.
func (h *history) reasons() map[lb.Reason]int {
	h.mu.Lock()
	defer h.mu.Unlock()
	out := map[lb.Reason]int{}
	for _, p := range h.of {
		if p.reason != 0 {
			out[p.reason]++
		}
	}
	return out
}
