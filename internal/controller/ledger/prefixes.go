package ledger

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

func prefixesSource(h lb.Holder) Source { return Source{"prefixes", h.Namespace, h.Name} }

// inAllPrefixes is allocator.InAllPrefixes. It blocks the added addresses until the status no longer has them, as
// another pool may be created with them (invariant A1).
func (l *Ledger) inAllPrefixes(svc *corev1.Service, d lb.Decision) lb.Decision {
	key, had := kube.Key(svc), kube.IngressAddresses(svc)
	all, from := l.alloc.InAllPrefixes(d, had), prefixesSource(key.Holder())
	blocked := slices.DeleteFunc(slices.Clone(l.occupied.of[from]), func(b lb.Blocked) bool { return !slices.Contains(had, b.Addr) })
	for _, g := range all.Grants[len(d.Grants):] {
		blocked = append(blocked, lb.Blocked{Addr: g.Addr, Block: lb.Block{Reason: lb.ReasonAddressOfService, Holder: "Service " + key.String(), Service: key}})
	}
	slices.SortFunc(blocked, lb.Blocked.Compare)
	l.occupy(from, slices.Compact(blocked))
	return all
}
