package explain

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/plugin/cluster"
	"github.com/fairlead-lb/fairlead/internal/plugin/term"
)

// PoolReport has the addresses of a pool, which Services can get one, and which have one.
type PoolReport struct {
	Pool     string   `json:"pool"`
	Ready    bool     `json:"ready"`
	Message  string   `json:"message"`
	Ranges   []string `json:"ranges"`
	Prefixes []string `json:"prefixes,omitempty"` // by spec.prefixFrom, with their states
	Leases   []string `json:"leases,omitempty"`   // by spec.dhcp, with their client IDs
	Use      []Use    `json:"use,omitempty"`
	For      []string `json:"for"` // the Services that can get an address of it
	Used     []Holder `json:"used,omitempty"`
	Layer2   []Advert `json:"l2Advertisements,omitempty"`
	BGP      []Advert `json:"bgpAdvertisements,omitempty"`
	Retiring []string `json:"retiring,omitempty"`
	Waiting  []string `json:"waiting,omitempty"` // Services that it refused
	Notes    []string `json:"notes,omitempty"`
	Next     []string `json:"next,omitempty"`
}

// Use is how much of a family is in use.
type Use struct {
	Family string `json:"family"`
	Used   int64  `json:"used"`
	Free   int64  `json:"free"`
}

// Holder is an address and the Services with it.
type Holder struct {
	Address string   `json:"address"`
	By      []string `json:"by"`
}

// Kind names the report.
func (r *PoolReport) Kind() string { return "PoolExplanation" }

// Pool explains a pool.
func Pool(c *cluster.Cluster, name string) (*PoolReport, error) {
	p := c.Pool(name)
	if p == nil && c.Lacks(cluster.KindPools) {
		return nil, errors.New("IPAddressPools: no permission")
	}
	if p == nil {
		return nil, fmt.Errorf("there is no IPAddressPool %q", name)
	}
	r := &PoolReport{Pool: name, Notes: slices.Clone(c.Unread), For: admits(p)}
	r.condition(c, p)
	parsed, err := kube.Pool(p)
	for _, rng := range parsed.Ranges {
		r.Ranges = append(r.Ranges, rng.String())
	}
	if err != nil {
		r.Message, r.Ready = err.Error(), false
	}
	r.Use = uses(p)
	r.dynamic(c, p)
	for _, a := range c.Addresses() {
		if g, _ := c.Grant(a); g.Pool == name {
			h := Holder{Address: a.String()}
			for _, u := range c.Users[a] {
				h.By = append(h.By, u.Service.String())
			}
			r.Used = append(r.Used, h)
		}
	}
	for _, x := range p.Status.Retiring {
		r.Retiring = append(r.Retiring, fmt.Sprintf("%s, until %s releases it", x.Address, x.Service))
	}
	for i := range c.View.Advertisements {
		a := &c.View.Advertisements[i]
		r.Layer2 = append(r.Layer2, poolAdvert(a.Name, &a.Scope, name))
	}
	for i := range c.View.BGPAdvertisements {
		a := &c.View.BGPAdvertisements[i]
		r.BGP = append(r.BGP, poolAdvert(a.Name, &a.Scope, name))
	}
	r.waiting(c)
	r.advise(c, p)
	return r, nil
}

func (r *PoolReport) dynamic(c *cluster.Cluster, p *v1alpha1.IPAddressPool) {
	for _, x := range p.Status.Prefixes {
		r.Prefixes = append(r.Prefixes, fmt.Sprintf("%s, %s for %s", x.Prefix, x.State, c.Age(x.Since)))
	}
	for _, l := range p.Status.Leases {
		r.Leases = append(r.Leases, fmt.Sprintf("%s for client %s", cmp.Or(l.Address, "no "+string(l.Family)+" address yet"), l.ClientID))
	}
}

func (r *PoolReport) condition(c *cluster.Cluster, p *v1alpha1.IPAddressPool) {
	ready, known := cluster.Ready(p.Status.Conditions)
	if !known {
		r.Message = cluster.NotProcessed
		r.Next = append(r.Next, controllerFix(c))
		return
	}
	r.Ready, r.Message = ready.Status == metav1.ConditionTrue, ready.Message
}

// uses returns how many addresses of each family of the pool are in use.
func uses(p *v1alpha1.IPAddressPool) (out []Use) {
	s := &p.Status
	for _, u := range []Use{{"IPv4", s.AssignedIPv4, s.AvailableIPv4}, {"IPv6", s.AssignedIPv6, s.AvailableIPv6}} {
		if u.Used+u.Free != 0 {
			out = append(out, u)
		}
	}
	return out
}

// admits describes the Services that can get an address of the pool.
func admits(p *v1alpha1.IPAddressPool) (out []string) {
	a := p.Spec.ServiceAllocation
	var namespaces []string
	if a != nil {
		for _, n := range a.Namespaces {
			namespaces = append(namespaces, "namespace "+string(n))
		}
		for i := range a.NamespaceSelectors {
			namespaces = append(namespaces, "namespaces with "+selected(&a.NamespaceSelectors[i]))
		}
	}
	if len(namespaces) == 0 {
		namespaces = []string{"all namespaces"}
	}
	out = append(out, "Services of "+strings.Join(namespaces, ", "))
	if a != nil {
		for i := range a.ServiceSelectors {
			out = append(out, "those with "+selected(&a.ServiceSelectors[i]))
		}
		if a.Priority > 0 {
			out = append(out, fmt.Sprintf("priority %d: pools with the lowest number are used first, those without one last", a.Priority))
		}
	}
	if p.Spec.AutoAssign != nil && !*p.Spec.AutoAssign {
		out = append(out, "only those that request the pool, or an address of it (autoAssign is false)")
	}
	if p.Spec.MaxPerNamespace > 0 {
		out = append(out, fmt.Sprintf("at most %d addresses for a namespace", p.Spec.MaxPerNamespace))
	}
	return out
}

func selected(s *v1alpha1.LabelSelector) string {
	selector, err := s.Selector()
	if err != nil {
		return "an invalid selector: " + err.Error()
	}
	if selector.Empty() {
		return "any labels"
	}
	return "the labels " + selector.String()
}

func poolAdvert(name string, s *lb.Scope, pool string) Advert {
	switch {
	case !s.SelectsPool(pool):
		return Advert{Name: name, Words: "selects other pools"}
	case len(s.ServiceSelectors) > 0:
		return Advert{Name: name, Selects: true, Words: "for Services that its serviceSelectors select"}
	default:
		return Advert{Name: name, Selects: true}
	}
}

// waiting finds the Services without an address that the pool refused.
func (r *PoolReport) waiting(c *cluster.Cluster) {
	for i := range c.Services {
		svc := &c.Services[i]
		if condition := kube.AssignedCondition(svc); condition == nil || condition.Status != metav1.ConditionFalse {
			continue
		}
		if slices.ContainsFunc(c.Refusals(svc), func(f lb.Refusal) bool { return f.Pool == r.Pool }) {
			r.Waiting = append(r.Waiting, kube.Key(svc).String())
		}
	}
}

func (r *PoolReport) advise(c *cluster.Cluster, p *v1alpha1.IPAddressPool) {
	if !c.View.Advertised(p.Name) {
		r.Notes = append(r.Notes, cluster.NotAdvertised)
		r.Next = append(r.Next, lb.ReasonNoAdvertisement.Fix())
	}
	for _, u := range r.Use {
		if u.Free == 0 && !p.Spec.Disabled {
			r.Notes = append(r.Notes, fmt.Sprintf("it has no free %s address", u.Family))
			r.Next = append(r.Next, lb.ReasonExhausted.Fix())
		}
	}
	if ready, _ := cluster.Ready(p.Status.Conditions); ready.Status == metav1.ConditionFalse {
		r.Next = append(r.Next, kube.ReasonFix(ready.Reason))
	}
	if len(r.Next) == 0 {
		r.Next = []string{"nothing"}
	}
}

// barWidth is the width of a bar that shows how many addresses are in use.
const barWidth = 30

// Text writes the report.
func (r *PoolReport) Text(p *term.Page, wide bool) {
	tone := term.Good
	if !r.Ready {
		tone = term.Bad
	}
	p.Line(term.In(term.Strong, "IPAddressPool %s", r.Pool), term.In(tone, "%s", r.Message))
	p.Line()
	p.Field("Addresses", term.Say("%s", cmp.Or(strings.Join(r.Ranges, ", "), "none")))
	list(p, "Prefixes", r.Prefixes)
	list(p, "Leases", r.Leases)
	label := "Use"
	for _, u := range r.Use {
		used, whole := float64(u.Used), float64(u.Used)+float64(u.Free)
		p.Field(label, term.Say("%s", u.Family), term.Say("%s", term.Bar(used, whole, barWidth)), term.Say("%d used, %d free", u.Used, u.Free))
		label = ""
	}
	list(p, "For", r.For)
	adverts(p, "Layer 2", "announces it", r.Layer2)
	adverts(p, "BGP", "announces it", r.BGP)
	r.holders(p, wide)
	list(p, "Retiring", r.Retiring)
	if len(r.Waiting) > 0 {
		p.Field("Refused", term.Say("%s", some(r.Waiting)))
	}
	p.Line()
	list(p, "Note", r.Notes)
	list(p, "Next step", r.Next)
}

// adverts lists advertisements. do is what those do that select the subject of the report.
func adverts(p *term.Page, label, do string, all []Advert) {
	for _, a := range all {
		mark, tone, words := term.In(term.Faint, "·"), term.Faint, a.Name+" "+a.Words
		if a.Selects {
			mark, tone = term.In(term.Good, "✓"), term.Plain
			words = strings.TrimSpace(a.Name + " " + do + " " + a.Words)
		}
		p.Field(label, mark, term.In(tone, "%s", words))
		label = ""
	}
}

// holders lists the holders of the pool's addresses: the first few without -o wide.
func (r *PoolReport) holders(p *term.Page, wide bool) {
	const few = 10
	shown := r.Used
	if !wide {
		shown = shown[:min(few, len(shown))]
	}
	label := "In use"
	for _, h := range shown {
		p.Field(label, term.Say("%s", h.Address), term.Say("by %s", strings.Join(h.By, ", ")))
		label = ""
	}
	if more := len(r.Used) - len(shown); more > 0 {
		p.Field("", term.In(term.Faint, "and %d more: -o wide, or kubectl fairlead addresses", more))
	}
}
