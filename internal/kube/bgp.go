package kube

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/config"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

func faultf(reason, format string, args ...any) *lb.Fault {
	return &lb.Fault{Reason: reason, Message: fmt.Sprintf(format, args...)}
}

// Oldest sorts objects by age, then namespace and name: of two that conflict, the older one is in
// effect.
func Oldest[T any, P interface {
	*T
	GetCreationTimestamp() metav1.Time
	GetNamespace() string
	GetName() string
}](list []T) {
	slices.SortFunc(list, func(x, y T) int {
		a, b := P(&x), P(&y)
		return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time),
			cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
	})
}

// Aliases returns the communities by the names that the Community objects define. If they define one
// name with different values, the oldest is in effect; ignored has a newer object for each such name.
func Aliases(objects []v1alpha1.Community) (communities map[string]lb.Community, ignored map[string]string) {
	objects = slices.Clone(objects)
	Oldest(objects)
	communities, ignored = map[string]lb.Community{}, map[string]string{}
	for i := range objects {
		for _, a := range objects[i].Spec.Communities {
			alias := string(a.Name)
			c, err := config.Community(string(a.Value))
			if err != nil {
				continue
			}
			switch used, defined := communities[alias]; {
			case !defined:
				communities[alias] = c
			case used != c:
				ignored[alias] = objects[i].Name
			}
		}
	}
	return communities, ignored
}

// BGPAdvertisement parses the advertisement, and resolves the pools that it selects by label to
// names. missing are the aliases of communities that no Community object defines; the advertisement
// is used without them. The error names the field.
func BGPAdvertisement(a *v1alpha1.BGPAdvertisement, pools []v1alpha1.IPAddressPool, aliases map[string]lb.Community) (out lb.BGPAdvertisement, missing []string, err error) {
	out = lb.BGPAdvertisement{
		Name: a.Name, Peers: texts(a.Spec.Peers),
		Length4: int(ptr.Deref(a.Spec.AggregationLength, 32)), Length6: int(ptr.Deref(a.Spec.AggregationLengthV6, 128)),
	}
	slices.Sort(out.Peers)
	if a.Spec.WeightByEndpoints {
		out.Weight = 1
	}
	out.Prepend = uint8(min(max(a.Spec.ASPathPrepend, 0), 255))
	for _, n := range []struct {
		from *int64
		to   *lb.Optional[uint32]
	}{{a.Spec.LocalPref, &out.LocalPref}, {a.Spec.MED, &out.MED}} {
		if n.from != nil {
			*n.to = lb.Some(uint32(*n.from))
		}
	}
	named := slices.DeleteFunc(texts(a.Spec.Communities), func(s string) bool {
		_, there := aliases[s]
		if there || !isAlias(s) {
			return false
		}
		missing = append(missing, s)
		return true
	})
	if out.Communities, err = config.Communities(named, aliases); err != nil {
		return out, missing, fmt.Errorf("spec.communities%w", err)
	}
	out.Scope, err = scope(pools, texts(a.Spec.IPAddressPools), a.Spec.IPAddressPoolSelectors, a.Spec.ServiceSelectors, a.Spec.NodeSelectors)
	out.IgnorePing = a.Spec.PingPolicy == v1alpha1.PingIgnore
	return out, missing, err
}

// isAlias reports whether a reference to a community is neither a number nor a well-known name.
func isAlias(s string) bool {
	_, known := lb.WellKnownCommunities[s]
	return !known && !strings.Contains(s, ":")
}

// scope parses the selectors of an advertisement.
func scope(pools []v1alpha1.IPAddressPool, names []string, poolSelectors, services, nodes []v1alpha1.LabelSelector) (out lb.Scope, err error) {
	out = lb.Scope{AllPools: len(names)+len(poolSelectors) == 0, Pools: names}
	bySelector, err := selectors(poolSelectors)
	if err != nil {
		return out, fmt.Errorf("spec.ipAddressPoolSelectors%w", err)
	}
	for _, p := range pools {
		if lb.MatchesAny(bySelector, lb.LabelsOf(p.Labels)) {
			out.Pools = append(out.Pools, p.Name)
		}
	}
	slices.Sort(out.Pools)
	out.Pools = slices.Compact(out.Pools)
	if out.ServiceSelectors, err = selectors(services); err != nil {
		return out, fmt.Errorf("spec.serviceSelectors%w", err)
	}
	if out.NodeSelectors, err = selectors(nodes); err != nil {
		return out, fmt.Errorf("spec.nodeSelectors%w", err)
	}
	return out, nil
}

// BGPAdvertisements returns the valid advertisements, the oldest first.
func BGPAdvertisements(list []v1alpha1.BGPAdvertisement, pools []v1alpha1.IPAddressPool, aliases map[string]lb.Community) (out []lb.BGPAdvertisement) {
	list = slices.Clone(list)
	Oldest(list)
	for i := range list {
		if a, _, err := BGPAdvertisement(&list[i], pools, aliases); err == nil {
			out = append(out, a)
		}
	}
	return out
}

// Peer is a BGPPeer, with everything that does not depend on the node.
type Peer struct {
	lb.BGPPeer
	Nodes  []lb.Selector // empty: all
	Secret *v1alpha1.PasswordSecret
	BFD    string // name of the BGPPeer's BFDProfile, or ""

	overrides map[string]identity // by node
}

// identity is how a node appears to a router. Zero fields are not set.
type identity struct {
	asn              uint32
	source, routerID netip.Addr
}

// identityOf parses the fields. The error begins with the name of one.
func identityOf(o v1alpha1.NodeOverride) (out identity, err error) {
	out.asn = uint32(o.MyASN)
	if out.source, err = optionalAddress("sourceAddress", string(o.SourceAddress)); err == nil {
		out.routerID, err = optionalAddress("routerID", o.RouterID)
	}
	return out, err
}

// apply replaces the fields of the peer that are set.
func (i identity) apply(p *lb.BGPPeer) {
	p.MyASN, p.Source, p.RouterID = cmp.Or(i.asn, p.MyASN), cmp.Or(i.source, p.Source), cmp.Or(i.routerID, p.RouterID)
}

func optionalAddress(field, text string) (netip.Addr, error) {
	if text == "" {
		return netip.Addr{}, nil
	}
	a, err := config.Address(text)
	if err != nil {
		return a, fmt.Errorf("%s: %w", field, err)
	}
	return a, nil
}

// SelectsNode reports whether the peer selects nodes with these labels.
func (p *Peer) SelectsNode(labels lb.Labels) bool {
	return len(p.Nodes) == 0 || lb.MatchesAny(p.Nodes, labels)
}

// Defaults of a BGPPeer.
const (
	defaultHoldTime    = 90 * time.Second
	defaultConnectTime = 10 * time.Second
	defaultPasswordKey = "password"
)

// BGPPeer parses the BGPPeer. The error names the field.
func BGPPeer(p *v1alpha1.BGPPeer) (Peer, error) {
	s := &p.Spec
	out := Peer{Secret: s.PasswordSecret, BFD: string(s.BFDProfile), BGPPeer: lb.BGPPeer{
		Name: p.Name, PeerASN: uint32(s.PeerASN), LocalASN: uint32(s.LocalASN),
		Interface: string(s.Interface), VRF: string(s.VRF), Port: uint16(s.PeerPort),
		HoldTime: duration(s.HoldTime, defaultHoldTime), KeepaliveTime: duration(s.KeepaliveTime, 0), ConnectTime: duration(s.ConnectTime, defaultConnectTime),
		GracefulRestart: ptr.Deref(s.GracefulRestart, true), RestartTime: duration(s.RestartTime, 0), Multihop: s.EBGPMultiHop, TTLSecurity: s.TTLSecurity, Passive: s.Passive,
	}}
	if len(s.Families) == 1 {
		out.Only = family(string(s.Families[0]))
	}
	switch s.DynamicASN {
	case v1alpha1.DynamicASNInternal:
		out.Dynamic = lb.DynamicInternal
	case v1alpha1.DynamicASNExternal:
		out.Dynamic = lb.DynamicExternal
	}
	if s.DefaultGateway != "" {
		out.Gateway = family(string(s.DefaultGateway))
	}
	all, err := identityOf(v1alpha1.NodeOverride{MyASN: s.MyASN, RouterID: s.RouterID, SourceAddress: s.SourceAddress})
	if err == nil {
		out.Address, err = optionalAddress("peerAddress", string(s.PeerAddress))
	}
	if err != nil {
		return out, fmt.Errorf("spec.%w", err)
	}
	if err := out.Range.UnmarshalText([]byte(s.ListenRange)); err != nil {
		return out, fmt.Errorf("spec.listenRange: %s is not in CIDR notation", lb.Quote(s.ListenRange))
	}
	out.Range = out.Range.Masked()
	if out.AO, err = tcpAO(s.TCPAO); err != nil {
		return out, err
	}
	all.apply(&out.BGPPeer)
	out.overrides = make(map[string]identity, len(s.NodeOverrides))
	for i, o := range s.NodeOverrides {
		if out.overrides[string(o.Node)], err = identityOf(o); err != nil {
			return out, fmt.Errorf("spec.nodeOverrides[%d].%w", i, err)
		}
	}
	if out.Nodes, err = selectors(s.NodeSelectors); err != nil {
		return out, fmt.Errorf("spec.nodeSelectors%w", err)
	}
	return out, nil
}

func tcpAO(spec *v1alpha1.TCPAO) (lb.TCPAO, error) {
	if spec == nil {
		return lb.TCPAO{}, nil
	}
	algorithm, known := map[string]string{"HMAC-SHA-1-96": "hmac(sha1)", "AES-128-CMAC-96": "cmac(aes128)"}[spec.Algorithm]
	if !known {
		return lb.TCPAO{}, fmt.Errorf("spec.tcpAO.algorithm: %s is unknown; write HMAC-SHA-1-96 or AES-128-CMAC-96", lb.Quote(spec.Algorithm))
	}
	return lb.TCPAO{Algorithm: algorithm, SendID: uint8(spec.SendID), ReceiveID: uint8(spec.ReceiveID)}, nil
}

// RouterOf names the router of a BGPPeer for people.
func RouterOf(s *v1alpha1.BGPPeerSpec) string {
	if s.DefaultGateway != "" {
		return string(s.DefaultGateway) + " default gateway"
	}
	return cmp.Or(string(s.PeerAddress), s.ListenRange, "on "+string(s.Interface))
}

func duration(d *metav1.Duration, otherwise time.Duration) time.Duration {
	if d == nil {
		return otherwise
	}
	return d.Duration
}

// Peers are the valid BGPPeers, the oldest first.
type Peers []Peer

// NewPeers returns the valid peers, and by name why the others are not.
func NewPeers(list []v1alpha1.BGPPeer) (Peers, map[string]*lb.Fault) {
	list = slices.Clone(list)
	Oldest(list)
	var out Peers
	faults := map[string]*lb.Fault{}
	for i := range list {
		p, err := BGPPeer(&list[i])
		if err != nil {
			faults[list[i].Name] = &lb.Fault{Reason: v1alpha1.ReasonInvalid, Message: err.Error()}
			continue
		}
		out = append(out, p)
	}
	return out, faults
}

// Of returns the peers of a node with these labels, and by name why it has no session with others
// that select it: if two are the same router, the older one is used.
func (ps Peers) Of(labels lb.Labels) ([]Peer, map[string]*lb.Fault) {
	var out []Peer
	faults, routers := map[string]*lb.Fault{}, lb.BGPRouters{}
	for i := range ps {
		p := &ps[i]
		if !p.SelectsNode(labels) {
			continue
		}
		if older, taken := routers.Take(&p.BGPPeer); taken {
			field := "spec.peerAddress"
			if p.Interface != "" {
				field = "spec.interface"
			} else if p.Gateway != 0 {
				field = "spec.defaultGateway"
			}
			faults[p.Name] = faultf(v1alpha1.ReasonPeerConflict,
				"%s: the older BGPPeer %q is the same router; %s", field, older, ReasonFix(v1alpha1.ReasonPeerConflict))
			continue
		}
		out = append(out, *p)
	}
	return out, faults
}

// Selects reports whether the peer selects a node with these labels, and why the node has no
// session with it nevertheless.
func (ps Peers) Selects(peer string, labels map[string]string) (bool, *lb.Fault) {
	i := slices.IndexFunc(ps, func(p Peer) bool { return p.Name == peer })
	of := lb.LabelsOf(labels)
	if i < 0 || !ps[i].SelectsNode(of) {
		return false, nil
	}
	_, faults := ps.Of(of)
	return true, faults[peer]
}

// Only returns the peers that get the routes of one family only.
func (ps Peers) Only() map[string]lb.Family {
	var out map[string]lb.Family
	for i := range ps {
		if ps[i].BGPPeer.Only != 0 {
			if out == nil {
				out = map[string]lb.Family{}
			}
			out[ps[i].Name] = ps[i].BGPPeer.Only
		}
	}
	return out
}

// Names returns the sorted names of the peers of a node with these labels.
func (ps Peers) Names(labels lb.Labels) (out []string) {
	of, _ := ps.Of(labels)
	for i := range of {
		out = append(out, of[i].Name)
	}
	slices.Sort(out)
	return out
}

// Secrets has the data of the Secrets in the namespace of the installation, by name and key.
type Secrets struct {
	Namespace string
	Data      map[string]map[string][]byte
}

// On returns the peer for a node. The router ID is derived from addrs, the node's addresses, unless
// the BGPPeer has one.
func (p Peer) On(node string, addrs []netip.Addr, secrets Secrets) (lb.BGPPeer, *lb.Fault) {
	out := p.BGPPeer
	p.overrides[node].apply(&out)
	if !out.RouterID.IsValid() {
		out.RouterID = lb.RouterID(node, addrs)
	}
	if p.Secret == nil {
		return out, nil
	}
	var fault *lb.Fault
	out.Password, fault = secrets.password("spec.passwordSecret", p.Secret)
	return out, fault
}

// password returns the password to which a field refers.
func (s Secrets) password(field string, ref *v1alpha1.PasswordSecret) (lb.Secret, *lb.Fault) {
	name, key := string(ref.Name), cmp.Or(ref.Key, defaultPasswordKey)
	data, ok := s.Data[name]
	password := data[key]
	switch {
	case !ok:
		return "", faultf(v1alpha1.ReasonSecretNotFound, "%s.name: there is no Secret %s/%s; create it with the key %q", field, s.Namespace, name, key)
	case len(password) == 0:
		return "", faultf(v1alpha1.ReasonSecretNotFound, "%s.key: Secret %s/%s has no key %q with a password, but %s; write one that it has",
			field, s.Namespace, name, key, cmp.Or(strings.Join(slices.Sorted(maps.Keys(data)), ", "), "nothing"))
	}
	if problem := passwordProblem(password); problem != "" {
		return "", faultf(v1alpha1.ReasonInvalid, "%s: the password in Secret %s/%s, key %q, %s, which no router has in its configuration; write the Secret again without it, by kubectl create secret generic %s --from-literal=%s=PASSWORD",
			field, s.Namespace, name, key, problem, name, key)
	}
	return lb.Secret(password), nil
}

// passwordProblem returns why the password cannot be that of the router, or "". Editors and echo
// append a newline, and TCP MD5 does not report that passwords differ.
func passwordProblem(password []byte) string {
	switch i := bytes.IndexFunc(password, unicode.IsControl); {
	case i < 0:
		return ""
	case len(bytes.TrimRight(password, "\r\n")) == i:
		return "ends with a newline"
	default:
		return fmt.Sprintf("has a control character as character %d", utf8.RuneCount(password[:i])+1)
	}
}

// bfdAuthTypes has the number and the longest password of each type of authentication (RFC 5880, 4.1).
var bfdAuthTypes = map[string]struct {
	number  uint8
	longest int
}{"KeyedMD5": {2, 16}, "MeticulousKeyedMD5": {3, 16}, "KeyedSHA1": {4, 20}, "MeticulousKeyedSHA1": {5, 20}}

// Profile returns the BFDProfile that the peer names, or why BFD cannot run. profiles are by name.
func (p Peer) Profile(profiles map[string]v1alpha1.BFDProfileSpec, secrets Secrets) (lb.BFDProfile, *lb.Fault) {
	s, ok := profiles[p.BFD]
	if !ok {
		return lb.BFDProfile{}, faultf(v1alpha1.ReasonBFDProfileNotFound, "spec.bfdProfile: there is no BFDProfile %q; create it, or leave bfdProfile out; until then nothing watches the path", p.BFD)
	}
	ms := func(n int32) time.Duration { return time.Duration(n) * time.Millisecond }
	out := lb.BFDProfile{
		Receive: ms(s.ReceiveInterval), Transmit: ms(s.TransmitInterval), EchoReceive: ms(s.EchoReceiveInterval),
		DetectMultiplier: uint8(s.DetectMultiplier), Passive: s.PassiveMode, MinimumTTL: uint8(s.MinimumTTL),
	}
	auth := s.Authentication
	if auth == nil {
		return out, nil
	}
	field, typ := fmt.Sprintf("BFDProfile %q: spec.authentication.passwordSecret", p.BFD), bfdAuthTypes[auth.Type]
	password, fault := secrets.password(field, &auth.PasswordSecret)
	if len(password) > typ.longest {
		fault = faultf(v1alpha1.ReasonInvalid, "%s: the password is longer than the %d bytes that %s allows; choose a shorter one", field, typ.longest, auth.Type)
	}
	out.AuthType, out.KeyID, out.Password = typ.number, uint8(auth.KeyID), password
	return out, fault
}
