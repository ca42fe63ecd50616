// Package doctor finds problems. It is a list of checks: pure functions from a cluster's objects to
// findings with evidence and a fix.
package doctor

import (
	"fmt"
	"slices"

	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/plugin/cluster"
	"github.com/fairlead-lb/fairlead/internal/plugin/term"
)

// Severity is the severity of a finding.
type Severity string

// The severities.
const (
	Error   Severity = "Error"   // something does not work
	Warning Severity = "Warning" // something will stop working, or works only partly
	Note    Severity = "Note"    // for information
)

// order is the order of findings by severity.
var order = []Severity{Error, Warning, Note}

// Finding is a problem, or something else that the user should know.
type Finding struct {
	Code     string   `json:"code"` // of docs/findings.md: "FL1012"
	Severity Severity `json:"severity"`
	Check    string   `json:"check"`
	About    []string `json:"about"` // the objects: "Service shop/web"
	Says     string   `json:"message"`
	Evidence []string `json:"evidence,omitempty"`
	Fix      string   `json:"fix,omitempty"`

	first string // the name of the first object, for a command in Fix
}

// check finds one kind of problem.
type check struct {
	name      string
	find      func(*cluster.Cluster) []Finding
	fixInText bool     // the messages name the fix
	needs     []string // kinds of objects: without one of them, the check would find what is not there
}

// forAnnouncing are the kinds on which it depends which nodes can announce an address.
var forAnnouncing = []string{
	cluster.KindPools, cluster.KindL2Advertisements, cluster.KindBGPAdvertisements, cluster.KindPeers, cluster.KindNodes, cluster.KindSpeakers,
	cluster.KindEndpoints,
}

// checks are all checks; those that explain others come first.
var checks = []check{
	{name: "pod", find: pods},
	{name: "controller", find: controller},
	{name: "deletion", find: deletions},
	{name: "speaker", find: speakers, needs: []string{cluster.KindNodes, cluster.KindSpeakers}},
	{name: "gossip", find: gossip},
	{name: "gossip-keys", find: gossipKeys},
	{name: "interfaces", find: interfaces},
	{name: "kube-proxy", find: kubeProxy},
	{name: "kernel", find: kernels},
	{name: "clock", find: clocks},
	{name: "conflict", find: conflicts},
	{name: "two-owners", find: twoOwners},
	{name: "pending", find: pending},
	{name: "unassigned", find: unassigned, needs: []string{cluster.KindPools}},
	{name: "blocked", find: blocked, needs: []string{cluster.KindPools}},
	{name: "announced", find: announced},
	{name: "observed", find: observed},
	{name: "peer", find: peers, fixInText: true, needs: []string{cluster.KindSpeakers}},
	{name: "object", find: objects},
	{name: "advertisement", find: advertisements, needs: []string{cluster.KindNodes, cluster.KindSpeakers}},
	{name: "overlap", find: overlaps},
	{name: "withheld", find: withheld},
	{name: "pool-subnet", find: poolSubnet, needs: forAnnouncing},
	{name: "pool-use", find: poolUse},
	{name: "pool-announced", find: poolAnnounced, needs: forAnnouncing},
	{name: "excluded", find: excluded},
	{name: "drained", find: drained},
	{name: "balance", find: balance},
	{name: "versions", find: versions},
	{name: "retiring", find: retiring},
}

// Examine returns all findings, the most severe first. It skips checks that need objects which the
// user may not read.
func Examine(c *cluster.Cluster) (out []Finding) {
	for _, k := range checks {
		if c.Lacks(k.needs...) {
			continue
		}
		for _, f := range k.find(c) {
			f.Check = k.name
			if f.Fix == "" && !k.fixInText {
				f.Fix = kube.FindingFix(f.Code, "NAMESPACE", c.Install.Namespace)
			}
			out = append(out, f)
		}
	}
	slices.SortStableFunc(out, func(x, y Finding) int { return slices.Index(order, x.Severity) - slices.Index(order, y.Severity) })
	return out
}

// few is how many objects a finding names.
const few = 5

// Subject names what the finding is about.
func (f *Finding) Subject() string { return kube.Some(f.About, few) }

// marks has the symbol of each severity.
var marks = map[Severity]term.Text{
	Error:   term.In(term.Bad, "✗"),
	Warning: term.In(term.Warn, "!"),
	Note:    term.In(term.Faint, "·"),
}

// WriteFindings writes the findings and their fixes, and the evidence if requested. If several in a row
// have the same fix, it follows the last of them.
func WriteFindings(p *term.Page, findings []Finding, evidence bool) {
	for i := range findings {
		f := &findings[i]
		says := term.Say("%s: %s", f.Subject(), f.Says)
		if len(f.About) == 0 {
			says = term.Say("%s", f.Says)
		}
		p.Line(marks[f.Severity], term.In(term.Faint, "%s", f.Code), says)
		if evidence {
			for _, e := range f.Evidence {
				p.Line(term.Say("   "), term.In(term.Faint, "%s", e))
			}
		}
		if f.Fix != "" && (i+1 == len(findings) || findings[i+1].Fix != f.Fix) {
			p.Line(term.Say("  →"), term.Say("%s", f.Fix))
		}
	}
}

// gathered merges findings that differ only in the objects that they are about: a thousand Services
// may have the same problem.
type gathered struct {
	list  []Finding
	index map[string]int
}

func (g *gathered) add(f Finding) {
	key := fmt.Sprint(f.Severity, "\x00", f.Says, "\x00", f.Fix)
	if g.index == nil {
		g.index = map[string]int{}
	}
	i, known := g.index[key]
	if !known {
		g.index[key] = len(g.list)
		g.list = append(g.list, f)
		return
	}
	was := &g.list[i]
	for _, a := range f.About {
		if !slices.Contains(was.About, a) {
			was.About = append(was.About, a)
		}
	}
	was.Evidence = append(was.Evidence, f.Evidence[:min(len(f.Evidence), max(0, few-len(was.Evidence)))]...)
}
