package explain

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plugin/cluster"
	"github.com/fairlead-lb/fairlead/internal/plugin/term"
)

// State summarizes a Service.
type State string

// The states of a Service.
const (
	NotOurs      State = "NotOurs"      // Fairlead does not handle it
	Pending      State = "Pending"      // it has no address
	NotAnnounced State = "NotAnnounced" // it has an address that no node announces
	Unreachable  State = "Unreachable"  // it is announced, and probes from another node fail
	Healthy      State = "Announced"
)

// tones has the color of each state.
var tones = map[State]term.Tone{NotOurs: term.Warn, Pending: term.Bad, NotAnnounced: term.Bad, Unreachable: term.Bad, Healthy: term.Good}

// PoolVerdict is the answer of a pool to a Service's request.
type PoolVerdict struct {
	Pool       string `json:"pool"`
	Assigns    bool   `json:"assigns"`
	Considered bool   `json:"considered"`
	Words      string `json:"words"`
}

// ServiceReport is the whole chain from a Service's class to the nodes that announce its addresses.
type ServiceReport struct {
	Service   string        `json:"service"`
	State     State         `json:"state"`
	Class     string        `json:"class"`
	Request   string        `json:"request,omitempty"`
	Pools     []PoolVerdict `json:"pools,omitempty"`
	Addresses []AddressPart `json:"addresses,omitempty"`
	Endpoints string        `json:"endpoints,omitempty"`
	Observed  []Observed    `json:"observed,omitempty"`
	History   []string      `json:"history,omitempty"` // events, latest first
	Cause     string        `json:"cause"`             // why it is not announced, or that it is
	Next      []string      `json:"next,omitempty"`    // what to do
	Notes     []string      `json:"notes,omitempty"`   // minor defects
}

// Kind names the report.
func (r *ServiceReport) Kind() string { return "ServiceExplanation" }

// Service explains a Service. events are those about it.
func Service(c *cluster.Cluster, key lb.ServiceKey, events []corev1.Event) (*ServiceReport, error) {
	svc := c.Service(key)
	if svc == nil {
		return nil, fmt.Errorf("there is no Service %s; name its namespace by -n", key)
	}
	r := &ServiceReport{Service: key.String(), History: history(c, events), Notes: c.Unread}
	if !r.class(c, svc) {
		return r, nil
	}
	if c.Partial() {
		r.reported(c, svc)
		r.observed(svc)
		return r, nil
	}
	d, err := c.Decide(svc)
	if err != nil {
		return nil, err
	}
	r.Request = requestText(&d.Request)
	r.Pools = pools(c, svc, &d)
	for as := range c.View.Assignments.Values() {
		if as.Service != key {
			continue
		}
		for _, g := range as.Grants {
			part := addressPart(c, g)
			part.Why = whyThis(&d.Request, g.Addr, kube.RecordOf(svc))
			found := c.Announcement(g)
			if nodes := found.WithoutEndpoints(as); len(nodes) > 0 {
				part.elsewhere = found.Elsewhere(nodes)
			}
			r.Addresses = append(r.Addresses, part)
			if part.Layer2.Moved != "" {
				r.History = append([]string{part.Layer2.Moved}, r.History...)
			}
		}
	}
	r.Endpoints = endpoints(c, svc)
	r.conclude(c, svc, &d)
	r.observed(svc)
	return r, nil
}

// class describes spec.loadBalancerClass, and reports whether Fairlead handles the Service.
func (r *ServiceReport) class(c *cluster.Cluster, svc *corev1.Service) bool {
	r.State = NotOurs
	class := svc.Spec.LoadBalancerClass
	switch {
	case svc.Spec.Type != corev1.ServiceTypeLoadBalancer:
		r.Class = fmt.Sprintf("not handled by Fairlead: spec.type is %s", cmp.Or(svc.Spec.Type, corev1.ServiceTypeClusterIP))
		r.Cause = "only a Service of type LoadBalancer gets an address"
		r.Next = []string{"set spec.type: LoadBalancer, if clients outside of the cluster should reach it"}
	case svc.DeletionTimestamp != nil:
		r.Class = "being deleted"
		r.Cause = "being deleted; waits for " + strings.Join(svc.Finalizers, ", ")
	case class == nil && !c.Class.Classless:
		r.Class = "none; Fairlead does not handle Services without spec.loadBalancerClass here"
		r.Cause = "Fairlead does not handle its class"
		r.Next = []string{"recreate the Service with spec.loadBalancerClass: " + c.Class.Name + "; the field cannot be changed"}
	case class == nil:
		r.Class = "none; Fairlead handles Services without spec.loadBalancerClass"
		return true
	case *class != c.Class.Name:
		r.Class = fmt.Sprintf("%q, not that of Fairlead (%q)", *class, c.Class.Name)
		r.Cause = fmt.Sprintf("spec.loadBalancerClass is %q: another controller handles the Service", *class)
		r.Next = []string{"recreate the Service without spec.loadBalancerClass, or with " + c.Class.Name + "; the field cannot be changed"}
	default:
		r.Class = fmt.Sprintf("%q, handled by Fairlead", *class)
		return true
	}
	return false
}

// requestText describes the request of the Service.
func requestText(req *lb.Request) string {
	var families []string
	for _, f := range req.Families {
		families = append(families, "an "+f.String())
	}
	joint := " and "
	if !req.RequireAll {
		joint = " and, if available, "
	}
	s := strings.Join(families, joint) + " address"
	if req.Count > 0 {
		s += fmt.Sprintf(", %d of each family", req.Count)
	}
	for _, a := range req.Addresses {
		s += ", " + a.String()
	}
	if req.Pool != "" {
		s += fmt.Sprintf(", from pool %q", req.Pool)
	}
	if req.Claim != "" {
		s += fmt.Sprintf(", reserved by IPAddressClaim %q", req.Claim)
	}
	if req.ShareKey != "" {
		s += fmt.Sprintf(", shared by the key %q", req.ShareKey)
	}
	return s
}

// pools returns the answer of each pool to the request, those considered first.
func pools(c *cluster.Cluster, svc *corev1.Service, d *cluster.Decision) (out []PoolVerdict) {
	mentioned := map[string]bool{}
	add := func(v PoolVerdict) {
		if !slices.Contains(out, v) {
			out = append(out, v)
		}
		mentioned[v.Pool] = true
	}
	for _, r := range slices.Concat(d.FromScratch.Passed, d.FromScratch.Refusals) {
		if r.Pool != "" {
			add(PoolVerdict{Pool: r.Pool, Considered: true, Words: r.Words()})
		}
	}
	assigned := map[string][]string{}
	for _, a := range kube.IngressAddresses(svc) {
		if pool, ok := c.PoolSet.OfService(svc, a); ok {
			assigned[pool] = append(assigned[pool], a.String())
		}
	}
	for i := range c.Pools {
		name := c.Pools[i].Name
		assigns := slices.ContainsFunc(d.FromScratch.Grants, func(g lb.Grant) bool { return g.Pool == name })
		switch {
		case assigned[name] != nil:
			add(PoolVerdict{Pool: name, Considered: true, Assigns: true, Words: "assigned " + strings.Join(assigned[name], ", ")})
		case assigns && len(assigned) == 0:
			add(PoolVerdict{Pool: name, Considered: true, Assigns: true, Words: "has a free address"})
		case assigns:
			add(PoolVerdict{Pool: name, Words: "would be preferred now; the Service keeps its address"})
		}
	}
	for i := range c.Pools {
		if name := c.Pools[i].Name; !mentioned[name] {
			add(PoolVerdict{Pool: name, Words: "not considered: " + notConsidered(&d.Request)})
		}
	}
	return out
}

func notConsidered(req *lb.Request) string {
	switch {
	case req.Claim != "":
		return "the Service uses its IPAddressClaim"
	case req.Pool != "":
		return fmt.Sprintf("the Service requests pool %q", req.Pool)
	default:
		return "another pool comes first"
	}
}

// whyThis says why the allocator assigned this address and no other.
func whyThis(req *lb.Request, a netip.Addr, record kube.Record) string {
	if slices.Contains(req.Addresses, a) {
		return lb.ReasonNamed.Words()
	}
	if req.Claim != "" {
		return fmt.Sprintf("reserved by IPAddressClaim %q", req.Claim)
	}
	assigned, _ := record.Of(a)
	if picked := lb.ReasonFrom(assigned.Picked); picked != 0 {
		return picked.Words()
	}
	return ""
}

// endpoints lists the nodes with ready endpoints.
func endpoints(c *cluster.Cluster, svc *corev1.Service) string {
	slices := c.EndpointsOf(kube.Key(svc))
	all := 0
	for i := range slices {
		all += len(slices[i].Endpoints)
	}
	ready := readyOn(svc, kube.ReadyNodes(slices))
	switch {
	case ready != "":
		s := ready
		if kube.TrafficPolicy(svc) == lb.TrafficLocal {
			s += "; externalTrafficPolicy: Local, so only these nodes can announce it"
		}
		return s
	case all > 0:
		return fmt.Sprintf("%d, none ready", all)
	case len(svc.Spec.Selector) == 0:
		return "none: the Service has no spec.selector, and there is no EndpointSlice for it"
	default:
		return fmt.Sprintf("none: no pod has the labels of spec.selector (%s)", labels.FormatLabels(svc.Spec.Selector))
	}
}

// readyOn names the nodes with ready endpoints, by address family where the families of
// the Service differ; "" when there are none.
func readyOn(svc *corev1.Service, ready lb.ReadyNodes) string {
	families := kube.Families(svc)
	alike, served := true, false
	for _, f := range families {
		alike = alike && slices.Equal(ready.Of(f), ready.Of(families[0]))
		served = served || len(ready.Of(f)) > 0
	}
	switch {
	case !served:
		return ""
	case alike:
		return "ready on " + some(ready.Of(families[0]))
	}
	var parts []string
	for _, f := range families {
		if nodes := ready.Of(f); len(nodes) > 0 {
			parts = append(parts, fmt.Sprintf("%s ready on %s", f, some(nodes)))
		} else {
			parts = append(parts, fmt.Sprintf("%s: none is ready", f))
		}
	}
	return strings.Join(parts, "; ")
}

// history lists events, latest first.
func history(c *cluster.Cluster, events []corev1.Event) (out []string) {
	const most = 8
	for _, e := range events[:min(len(events), most)] {
		text := e.Message
		if !strings.HasPrefix(text, e.Reason) {
			text = e.Reason + ": " + text
		}
		out = append(out, fmt.Sprintf("%s ago: %s", c.Age(LastSeen(&e)), text))
	}
	return out
}

// few is how many events of a Service are listed without -o wide.
const few = 3

// Text writes the report.
func (r *ServiceReport) Text(p *term.Page, wide bool) {
	p.Line(term.In(term.Strong, "Service %s", r.Service), term.In(tones[r.State], "%s", r.State))
	p.Line()
	p.Field("Class", term.Say("%s", r.Class))
	if r.Request != "" {
		p.Field("Request", term.Say("%s", r.Request))
	}
	label := "Pools"
	for _, v := range r.Pools {
		p.Field(label, v.mark(), term.Say("%s %s", v.Pool, v.Words))
		label = ""
	}
	for i := range r.Addresses {
		r.Addresses[i].text(p)
	}
	if r.Endpoints != "" {
		p.Field("Endpoints", term.Say("%s", r.Endpoints))
	}
	for _, o := range r.Observed {
		o.text(p)
	}
	shown := r.History
	if !wide {
		shown = shown[:min(len(shown), few)]
	}
	list(p, "History", shown)
	p.Line()
	p.Field("Status", term.In(tones[r.State], "%s", r.Cause))
	list(p, "Note", r.Notes)
	list(p, "Next step", r.Next)
}

func (v PoolVerdict) mark() term.Text {
	switch {
	case v.Assigns:
		return term.In(term.Good, "✓")
	case v.Considered:
		return term.In(term.Bad, "✗")
	default:
		return term.In(term.Faint, "·")
	}
}

// text writes an address, its pool and the nodes that announce it.
func (a *AddressPart) text(p *term.Page) {
	words := fmt.Sprintf("from pool %q", a.Pool)
	if a.Why != "" {
		words += ", " + a.Why
	}
	if a.Retiring {
		words += ", retiring: no longer in the pool"
	}
	p.Field("Address", term.In(term.Strong, "%s", a.Address), term.Say("%s", words))
	if len(a.Shared) > 0 {
		p.Field("", term.Say("shared by %s", strings.Join(a.Shared, ", ")))
	}
	if a.Claim != "" {
		p.Field("", term.Say("kept by IPAddressClaim %s", a.Claim))
	}
	if len(a.Layer2.Adverts)+len(a.BGP.Adverts) == 0 {
		p.Field("", term.In(term.Bad, "✗"), term.Say("there is no L2Advertisement and no BGPAdvertisement"))
	}
	a.Layer2.text(p, "  Layer 2")
	a.BGP.text(p, "  BGP")
	switch {
	case !a.announced():
	case len(a.PingIgnoredBy) > 0:
		p.Field("  Ping", term.In(term.Faint, "·"), term.Say("not answered: spec.pingPolicy of %s is Ignore", strings.Join(a.PingIgnoredBy, ", ")))
	default:
		p.Field("  Ping", term.In(term.Good, "✓"), term.Say("answered"))
	}
}

// list writes a field with a line for each of its values. Each of several has a mark, as it may be wrapped.
func list(p *term.Page, label string, values []string) {
	for _, v := range values {
		if len(values) > 1 {
			p.Field(label, term.Say("-"), term.Say("%s", v))
		} else {
			p.Field(label, term.Say("%s", v))
		}
		label = ""
	}
}

// some names the first few of many.
func some(names []string) string { return kube.Some(names, 10) }
