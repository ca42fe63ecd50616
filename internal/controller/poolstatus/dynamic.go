package poolstatus

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/view"
)

// recheckEvery is how often a dynamic pool is reconciled for what does not queue it: Nodes, the passing of time,
// and Services that stop waiting.
const recheckEvery = 10 * time.Second

// isDynamic reports whether the pool's status depends on what speakers report.
func isDynamic(p *v1alpha1.IPAddressPool) bool {
	return p.Spec.PrefixFrom != nil || p.Spec.DHCP != nil || len(p.Status.Prefixes)+len(p.Status.Leases) > 0
}

// dynamicPools maps a Speaker to the pools that depend on it.
func (c *Controller) dynamicPools(ctx context.Context, _ client.Object) (out []reconcile.Request) {
	var pools v1alpha1.IPAddressPoolList
	if err := c.client.List(ctx, &pools, client.UnsafeDisableDeepCopy); err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "cannot list the IPAddressPools")
	}
	for i := range pools.Items {
		if isDynamic(&pools.Items[i]) {
			out = append(out, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&pools.Items[i])})
		}
	}
	return out
}

// follow updates the prefixes and leases in the pool's status. It returns why the network provides no
// addresses, or nil.
func (c *Controller) follow(ctx context.Context, pool *v1alpha1.IPAddressPool) (*lb.Fault, error) {
	var nodes corev1.NodeList
	var speakers v1alpha1.SpeakerList
	for _, list := range []client.ObjectList{&nodes, &speakers} {
		if err := c.client.List(ctx, list, client.UnsafeDisableDeepCopy); err != nil {
			return nil, fmt.Errorf("list %T: %w", list, err)
		}
	}
	parsed, err := kube.Pool(pool)
	if err != nil {
		return nil, err
	}
	v := view.NewLive(view.Objects{Nodes: nodes.Items, Speakers: speakers.Items})
	return cmp.Or(c.followPrefixes(pool, v, nodes.Items), c.followLeases(pool, &parsed.DHCP, v)), nil
}

func (c *Controller) followPrefixes(pool *v1alpha1.IPAddressPool, v *view.Live, nodes []corev1.Node) *lb.Fault {
	from := pool.Spec.PrefixFrom
	if from == nil {
		pool.Status.Prefixes = nil
		return nil
	}
	selector, err := cmp.Or(from.NodeSelector, &v1alpha1.LabelSelector{}).Selector()
	if err != nil {
		return &lb.Fault{Reason: v1alpha1.ReasonInvalid, Message: "spec.prefixFrom.nodeSelector: " + err.Error()}
	}
	var seen []map[string]bool
	for i := range nodes {
		if selector.Matches(labels.Set(nodes[i].Labels)) {
			seen = append(seen, prefixesOn(from, v.Speakers[nodes[i].Name].Interfaces))
		}
	}
	states, preferred := agreed(seen, pool.Status.Prefixes), 0
	for _, state := range states {
		if state == v1alpha1.PrefixPreferred {
			preferred++
		}
	}
	if preferred == 0 { // as while the provider is down
		return &lb.Fault{Reason: v1alpha1.ReasonNoPrefix, Message: fmt.Sprintf("the selected nodes (%d) have no common preferred /64 in %s on %s; Services keep their addresses",
			len(seen), globalUnicast, cmp.Or(string(from.Interface), "the interface of their IPv6 default route"))}
	}
	pool.Status.Prefixes = nextPrefixes(pool.Status.Prefixes, states, c.now())
	if preferred > maxLivePrefixes {
		return &lb.Fault{Reason: v1alpha1.ReasonTooManyPrefixes, Message: fmt.Sprintf("the nodes have %d preferred prefixes, and only the first %d are used", preferred, maxLivePrefixes)}
	}
	return nil
}

func (c *Controller) followLeases(pool *v1alpha1.IPAddressPool, dhcp *lb.DHCP, v *view.Live) (fault *lb.Fault) {
	leased := map[string]string{}
	for _, l := range dhcp.Clients {
		switch o, _ := v.Observed(lb.Subject{Addr: l.Addr, ClientID: l.ID}); {
		case l.Subnet.Contains(o.Leased) && o.Leased != l.Addr:
			if why := c.ledger.ObstacleTo(pool.Name, o.Leased); why != "" {
				fault = &lb.Fault{Reason: v1alpha1.ReasonLeaseUnusable, Message: fmt.Sprintf("the DHCP server has leased %s to %s, but %s", o.Leased, l.ID, why)}
				continue
			}
			leased[l.ID] = o.Leased.String()
		case o.Reason.Failed():
			fault = &lb.Fault{Reason: o.Reason.String(), Message: fmt.Sprintf("lease %s on %s: %s", l.ID, o.Node, o.Message)}
		}
	}
	for _, subnet := range dhcp.Subnets {
		if len(v.InNetwork(subnet)) == 0 {
			fault = &lb.Fault{Reason: lb.ReasonNoDHCPServer.String(), Message: fmt.Sprintf("spec.dhcp.subnets: no node with a speaker has an interface in %s", subnet)}
		}
	}
	next := withLeased(pool.Status.Leases, leased)
	if slices.Equal(next, pool.Status.Leases) { // otherwise the demand is that for other addresses
		next = forDemand(next, dhcp, c.ledger.Demand(pool.Name))
	}
	pool.Status.Leases = next
	return fault
}

// rangesOf returns the pool's addresses for kubectl get.
func rangesOf(pool *v1alpha1.IPAddressPool) (out []string) {
	for _, r := range pool.Spec.Addresses {
		out = append(out, string(r))
	}
	if pool.Spec.DHCP != nil {
		for _, s := range pool.Spec.DHCP.Subnets {
			out = append(out, "DHCP in "+s)
		}
	}
	if pool.Spec.PrefixFrom != nil && len(pool.Status.Prefixes) > 0 {
		out = append(out, pool.Spec.PrefixFrom.Range+" in "+pool.Status.Prefixes[0].Prefix)
	}
	return out
}
