package plan

import (
	"cmp"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// together returns the Services that share an address as one, for its family. With externalTrafficPolicy
// Local, a node must have a ready endpoint of each. If no node has, that of the older Services counts:
// another Service that joins them takes nothing from them. A tenant chooses how many Services share an
// address, so the cost must not be quadratic in their number.
func together(users []*lb.Assignment, f lb.Family) lb.Assignment {
	all := *users[0]
	if len(users) == 1 && !all.Always {
		return all
	}
	all.Policy = lb.TrafficCluster
	var local []*lb.Assignment
	for _, as := range users {
		ready := as.Ready.Of(f)
		switch {
		case len(ready) == 0 && as.Always: // any node, unless another Service needs certain ones
			all.Ready.Set(f, []string{lb.AnyNode})
		case len(ready) == 0: // it cannot be served anywhere
		case as.Policy == lb.TrafficLocal:
			local = append(local, as)
		default:
			all.Ready.Set(f, ready)
		}
	}
	if len(local) > 0 {
		all.Policy = lb.TrafficLocal
		all.Ready.Set(f, commonNodes(local, f))
	}
	return all
}

// commonNodes returns the nodes with a ready endpoint of as many of the Services as possible, the oldest
// first. Each has one somewhere.
func commonNodes(users []*lb.Assignment, f lb.Family) []string {
	nodes := users[0].Ready.Of(f)
	if !slices.ContainsFunc(users, func(as *lb.Assignment) bool { return !slices.Equal(as.Ready.Of(f), nodes) }) {
		return nodes // the usual case: the same pods
	}
	slices.SortFunc(users, olderFirst)
	nodes = users[0].Ready.Of(f)
	for _, as := range users[1:] {
		both := slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return !as.Ready.Has(n, f) })
		if len(both) > 0 {
			nodes = both
		}
	}
	return nodes
}

func olderFirst(x, y *lb.Assignment) int {
	return cmp.Or(x.Created.Compare(y.Created), x.Service.Compare(y.Service))
}
