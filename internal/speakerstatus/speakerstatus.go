// Package speakerstatus writes the Speaker object of a node.
package speakerstatus

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/clockcheck"
	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/nodecheck"
	"github.com/fairlead-lb/fairlead/internal/retry"
	"github.com/fairlead-lb/fairlead/internal/treemap"
)

const (
	// writeEvery is the least time between two writes of the Speaker's status. If a write takes long, as
	// with hundreds of new addresses on a busy API server, it is up to slowEvery: twenty times as long as
	// the write. The controller expects a report of each address within three seconds.
	writeEvery = time.Second
	slowEvery  = 2 * time.Second
	// writeTimeout bounds one write, so that a frozen API server is noticed.
	writeTimeout = 5 * time.Second
)

// Report is what a speaker reports about itself.
type Report struct {
	Interfaces    []netif.Interface
	HostAddresses []v1alpha1.SpeakerHostAddress
	Keys          [][]byte                                   // of the gossip
	Owned         []lb.L2Announcement                        // sorted by address
	Planned       treemap.Map[netip.Addr, lb.L2Announcement] // Owned, and those that are not announced yet
	Ownerships    treemap.Map[netip.Addr, Ownership]         // of Owned
	Conflicts     []layer2.Conflict
	Observations  []lb.Observation // the most important first
	Ready         bool
	Reason        string
	Message       string
	Gossip        *v1alpha1.SpeakerGossip // nil until the speaker has found the others
	Endpoint      EndpointFault
	Moved         Moved
	Sessions      []v1alpha1.SpeakerBGPSession
	KubeProxy     string // the reason of ConditionKubeProxyHealthy, or ""
	Checked       bool   // Findings are known
	Findings      []nodecheck.Finding
	Clock         clockcheck.Verdict
	SaveFault     string // why the state cannot be saved on the node, or ""

	recreate bool // the object may have been deleted
}

// Ownership is since when a speaker has announced an address, and its ownership record.
type Ownership struct {
	Since  time.Time
	Record election.Record
}

// EndpointFault is what is wrong with a speaker's endpoint; Reason is "" if nothing is.
type EndpointFault struct{ Reason, Message string }

// Moved is the result of the last orders to take addresses over.
type Moved struct {
	Reason    string // "" if there were none
	Message   string
	Addresses []netip.Addr      // that were taken over; the last v1alpha1.MaxMoved
	Completed map[string]string // annotations of orders that are carried out, which are removed
}

// Config is what a Writer needs.
type Config struct {
	API      client.Client
	Node     string
	Endpoint netip.AddrPort // of the gossip; not valid until it is known
	Version  string
	Log      logr.Logger

	// Instead receives each new status if there is no API server to write it to.
	Instead func(v1alpha1.SpeakerStatus)
}

// +kubebuilder:rbac:groups="",resources=nodes,verbs=get
// +kubebuilder:rbac:groups=fairlead.dev,resources=speakers,verbs=get;create;patch
// +kubebuilder:rbac:groups=fairlead.dev,resources=speakers/status,verbs=patch

// Writer writes this node's Speaker object. It has a goroutine of its own, so that the speaker's
// loop does not wait for the API server.
type Writer struct {
	api      client.Client
	node     string
	endpoint netip.AddrPort
	version  string
	log      logr.Logger
	instead  func(v1alpha1.SpeakerStatus) // Config.Instead
	next     chan Report                  // has room for one: the latest

	// last is the object as it was last written or read; nil if that is unknown. No other program
	// writes it, and a cache could be older than the last write.
	last    *v1alpha1.Speaker
	written *Report // the report of which last was made; nil if that is unknown
}

// New returns a Writer that writes nothing until Run or Write.
func New(cfg Config) *Writer {
	return &Writer{
		api: cfg.API, node: cfg.Node, endpoint: cfg.Endpoint, version: cfg.Version,
		log: cfg.Log, instead: cfg.Instead, next: make(chan Report, 1),
	}
}

// Put has Run write r next, instead of a report that it has not written yet. gone reports that the
// object was deleted.
func (w *Writer) Put(r Report, gone bool) {
	r.recreate = gone
	for {
		select {
		case w.next <- r:
			return
		default:
		}
		select {
		case <-w.next: // make room
		default:
		}
	}
}

// Run writes the reports of Put, at most one a second, until ctx ends.
func (w *Writer) Run(ctx context.Context) {
	var began time.Time
	for {
		select {
		case <-ctx.Done():
			return
		case r := <-w.next:
			began = time.Now()
			if err := w.Write(ctx, r); err != nil && ctx.Err() == nil {
				w.log.Error(err, "cannot write the Speaker's status; retrying")
				select {
				case w.next <- r: // unless there is a later one
				default:
				}
			}
		}
		if retry.Sleep(ctx, min(max(writeEvery, 20*time.Since(began)), slowEvery)) != nil {
			return
		}
	}
}

// Write writes the Speaker's status if r differs from it.
func (w *Writer) Write(ctx context.Context, r Report) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if w.instead != nil {
		w.pass(r)
		return nil
	}
	if w.last == nil || r.recreate {
		sp, err := w.ensure(ctx)
		if err != nil {
			return err
		}
		w.last, w.written = withoutManagedFields(sp), nil
	}
	status := w.status(r)
	if !equality.Semantic.DeepEqual(w.last.Status, status) {
		after := w.last.DeepCopy()
		after.Status = status
		if err := w.api.Status().Patch(ctx, after, client.MergeFrom(w.last)); err != nil {
			w.last = nil
			return fmt.Errorf("write status of Speaker %s: %w", w.node, err)
		}
		w.last = withoutManagedFields(after)
	}
	w.written = &r
	return w.remove(ctx, r.Moved.Completed)
}

// pass is Write without an API server.
func (w *Writer) pass(r Report) {
	if w.last == nil {
		w.last = &v1alpha1.Speaker{}
	}
	if status := w.status(r); !equality.Semantic.DeepEqual(w.last.Status, status) {
		w.last = &v1alpha1.Speaker{Status: status}
		w.instead(*status.DeepCopy())
	}
	w.written = &r
}

// withoutManagedFields removes the list of which manager wrote which field. It is as long as the
// rest of the object, and would be copied and compared with each write.
func withoutManagedFields(sp *v1alpha1.Speaker) *v1alpha1.Speaker {
	sp.ManagedFields = nil
	return sp
}

// remove removes those of the annotations that still have these values: a user may have written
// another one meanwhile.
func (w *Writer) remove(ctx context.Context, annotations map[string]string) error {
	if len(annotations) == 0 {
		return nil
	}
	sp := &v1alpha1.Speaker{}
	if err := w.api.Get(ctx, client.ObjectKey{Name: w.node}, sp); err != nil {
		return fmt.Errorf("get Speaker %s: %w", w.node, err)
	}
	before := sp.DeepCopy()
	maps.DeleteFunc(sp.Annotations, func(name, value string) bool {
		old, completed := annotations[name]
		return completed && value == old
	})
	if len(sp.Annotations) == len(before.Annotations) {
		return nil
	}
	if err := w.api.Patch(ctx, sp, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})); err != nil {
		return fmt.Errorf("remove the annotations of completed orders from Speaker %s: %w", w.node, err)
	}
	return nil
}

// ensure returns this node's Speaker object, and creates it if it does not exist. Its owner is the
// Node, so both are deleted together.
func (w *Writer) ensure(ctx context.Context) (*v1alpha1.Speaker, error) {
	sp := &v1alpha1.Speaker{}
	err := w.api.Get(ctx, client.ObjectKey{Name: w.node}, sp)
	if !apierrors.IsNotFound(err) {
		return sp, err
	}
	var node corev1.Node
	if err := w.api.Get(ctx, client.ObjectKey{Name: w.node}, &node); err != nil {
		return nil, fmt.Errorf("get Node %s: %w", w.node, err)
	}
	sp = &v1alpha1.Speaker{ObjectMeta: metav1.ObjectMeta{
		Name: w.node,
		OwnerReferences: []metav1.OwnerReference{{
			APIVersion: "v1", Kind: "Node", Name: node.Name, UID: node.UID,
		}},
	}}
	if err := w.api.Create(ctx, sp); err != nil {
		return nil, fmt.Errorf("create Speaker %s: %w", w.node, err)
	}
	return sp, nil
}

// status returns the status for the report. Conditions that did not change keep their times.
func (w *Writer) status(r Report) v1alpha1.SpeakerStatus {
	before := &w.last.Status
	s := v1alpha1.SpeakerStatus{
		Version: w.version, OwnedAddresses: int32(len(r.Owned)),
		BGPSessions: r.Sessions, Sessions: establishedOf(r.Sessions), Conditions: slices.Clone(before.Conditions),
		Gossip: r.Gossip, MovedAddresses: before.MovedAddresses, ClockOffset: before.ClockOffset,
		PacketLoss: slices.ContainsFunc(r.Findings, func(f nodecheck.Finding) bool { return f.Kind == nodecheck.PacketLoss }),
	}
	kube.RemoveFormerConditions(&s)
	if w.endpoint.Addr().IsValid() {
		s.GossipEndpoint = w.endpoint.String()
	}
	for _, k := range r.Keys {
		s.GossipKeys = append(s.GossipKeys, kube.Fingerprint(k))
	}
	for _, i := range r.Interfaces {
		s.Interfaces = append(s.Interfaces, v1alpha1.SpeakerInterface{
			Name: i.Name, MAC: i.MAC, Up: i.Up, Internal: i.Internal,
			Addresses: texts(i.Prefixes), OnLink: texts(i.OnLink[:min(len(i.OnLink), v1alpha1.MaxSpeakerOnLink)]),
			UplinkFor: families(i.Uplink), Gateways: texts(i.Gateways[:min(len(i.Gateways), v1alpha1.MaxSpeakerGateways)]),
			Fails: families(i.Fails), Silent: i.Silent, Deprecated: texts(i.Deprecated),
		})
	}
	s.HostAddresses = r.HostAddresses
	if w.written != nil && sameSlice(r.Observations, w.written.Observations) {
		s.Observations = before.Observations
	} else {
		s.Observations = r.observations()
	}
	if r.ownsSameAs(w.written) {
		s.Layer2 = before.Layer2 // there may be hundreds
	} else {
		s.Layer2 = r.layer2()
	}
	l := listing{left: conflictServiceBytes}
	for _, c := range r.Conflicts[:min(len(r.Conflicts), v1alpha1.MaxSpeakerConflicts)] {
		row, _ := r.Planned.Get(c.Addr)
		s.Conflicts = append(s.Conflicts, v1alpha1.SpeakerConflict{
			Address: c.Addr.String(), Interface: c.Interface, MAC: c.MAC, Defended: c.Defended, Announced: c.Announced, Answers: c.Answers,
			Services: l.names(row.Services), ServiceCount: int32(len(row.Services)), //nolint:gosec // an API server holds fewer
		})
	}
	kube.SetCondition(&s.Conditions, v1alpha1.ConditionReady, r.Ready, r.Reason, r.Message, 0)
	setFault(&s, v1alpha1.ConditionEndpointValid, r.Endpoint.Reason, r.Endpoint.Message, v1alpha1.ReasonValid)
	setFault(&s, v1alpha1.ConditionStateSaved, v1alpha1.ReasonSaveFailed, r.SaveFault, v1alpha1.ReasonSaved)
	if r.Moved.Reason != "" {
		s.MovedAddresses = texts(r.Moved.Addresses)
		kube.SetCondition(&s.Conditions, v1alpha1.ConditionMoved, r.Moved.Reason == v1alpha1.ReasonMoved, r.Moved.Reason, r.Moved.Message, 0)
	}
	if r.Checked {
		setNetworkReady(&s, r.Findings)
	}
	if r.KubeProxy != "" {
		kube.SetCondition(&s.Conditions, v1alpha1.ConditionKubeProxyHealthy, r.KubeProxy == v1alpha1.ReasonHealthy, r.KubeProxy, kube.ReasonMeaning(r.KubeProxy), 0)
	}
	setClockInSync(&s, r.Clock)
	return s
}

// setFault sets a condition that is absent until there is a fault: to False while there is one, and to
// True with the reason fixed afterwards. The message is "" if there is no fault.
func setFault(s *v1alpha1.SpeakerStatus, condition, reason, message, fixed string) {
	if message != "" {
		kube.SetCondition(&s.Conditions, condition, false, reason, message, 0)
	} else if meta.FindStatusCondition(s.Conditions, condition) != nil {
		kube.SetCondition(&s.Conditions, condition, true, fixed, kube.ReasonMeaning(fixed), 0)
	}
}

func texts[T fmt.Stringer](list []T) (out []string) {
	for _, x := range list {
		out = append(out, x.String())
	}
	return out
}

func families(list []lb.Family) (out []v1alpha1.IPFamily) {
	for _, f := range list {
		out = append(out, v1alpha1.IPFamily(f.String()))
	}
	return out
}

// ownsSameAs reports whether both reports have the same owned addresses.
func (r *Report) ownsSameAs(o *Report) bool {
	return o != nil && sameSlice(r.Owned, o.Owned) && r.Planned.Same(o.Planned) && r.Ownerships.Same(o.Ownerships)
}

// layer2 returns the owned addresses for the status.
func (r *Report) layer2() (out []v1alpha1.SpeakerAddress) {
	l := listing{left: layer2ServiceBytes}
	for _, a := range r.Owned[:min(len(r.Owned), v1alpha1.MaxSpeakerLayer2)] {
		t, _ := r.Ownerships.Get(a.Addr)
		out = append(out, v1alpha1.SpeakerAddress{
			Address: a.Addr.String(), Interfaces: a.Interfaces, Since: metav1.NewTime(t.Since.Truncate(time.Second)),
			Epoch: int64(t.Record.Epoch), Term: int64(t.Record.Term), //nolint:gosec // both are far below 2^63
			Services: l.names(a.Services), ServiceCount: int32(len(a.Services)), //nolint:gosec // an API server holds fewer
		})
	}
	return out
}

func (r *Report) observations() (out []v1alpha1.SpeakerObservation) {
	for i := range min(len(r.Observations), v1alpha1.MaxSpeakerObservations) {
		out = append(out, kube.SpeakerObservation(&r.Observations[i]))
	}
	return out
}

// setNetworkReady sets the condition NetworkReady. Its reason is that of the worst finding.
func setNetworkReady(s *v1alpha1.SpeakerStatus, findings []nodecheck.Finding) {
	reason, words := v1alpha1.ReasonChecksPassed, []string{kube.ReasonMeaning(v1alpha1.ReasonChecksPassed)}
	if len(findings) > 0 {
		reason, words = networkReasons[findings[0].Kind], nil
	}
	for _, f := range findings {
		words = append(words, f.Message)
	}
	kube.SetCondition(&s.Conditions, v1alpha1.ConditionNetworkReady, len(findings) == 0, reason, strings.Join(words, ". "), 0)
}

var networkReasons = map[nodecheck.Kind]string{
	nodecheck.StrictARPMissing:  v1alpha1.ReasonStrictARPMissing,
	nodecheck.AddressHeld:       v1alpha1.ReasonAddressHeld,
	nodecheck.DuplicateNodeName: v1alpha1.ReasonDuplicateNodeName,
	nodecheck.ReceivesNothing:   v1alpha1.ReasonReceivesNothing,
	nodecheck.InterfaceSilent:   v1alpha1.ReasonInterfaceSilent,
	nodecheck.GossipUnreachable: v1alpha1.ReasonGossipUnreachable,
	nodecheck.PacketLoss:        v1alpha1.ReasonPacketLoss,
	nodecheck.DHCPInPool:        v1alpha1.ReasonDHCPInPool,
	nodecheck.NotForwarding:     v1alpha1.ReasonNotForwarding,
	nodecheck.StrictReversePath: v1alpha1.ReasonStrictReversePath,
	nodecheck.BridgeKeepsARP:    v1alpha1.ReasonBridgeKeepsARP,
	nodecheck.Wireless:          v1alpha1.ReasonWireless,
	nodecheck.DataplaneFailed:   v1alpha1.ReasonDataplaneFailed,
}

// Limits for the names of Services in a Speaker object, in bytes. etcd stores at most 1.5 MB for an
// object, and the API server stores each name twice, as it records which manager wrote it.
const (
	layer2ServiceBytes   = 128 << 10
	conflictServiceBytes = 32 << 10
)

// listing lists the names of Services until the limit is reached. Tenants choose how many Services
// share an address and how long their names are, and must not be able to make the Speaker object
// invalid.
type listing struct{ left int }

// names returns the first few of the Services as namespace/name.
func (l *listing) names(keys []lb.ServiceKey) (out []string) {
	for _, k := range keys[:min(len(keys), v1alpha1.MaxSpeakerServices)] {
		name := k.String()
		if l.left -= len(name); l.left < 0 {
			break
		}
		out = append(out, name)
	}
	return out
}

// establishedOf returns how many of the sessions are established, as "2/3"; "" if there should be
// none.
func establishedOf(sessions []v1alpha1.SpeakerBGPSession) string {
	up := 0
	for i := range sessions {
		if sessions[i].Established() {
			up++
		}
	}
	if len(sessions) == 0 {
		return ""
	}
	return fmt.Sprintf("%d/%d", up, len(sessions))
}

// sameSlice reports whether the two are one slice, not only equal.
func sameSlice[T any](x, y []T) bool { return len(x) == len(y) && (len(x) == 0 || &x[0] == &y[0]) }
