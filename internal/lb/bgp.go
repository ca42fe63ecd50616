package lb

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"net/netip"
	"slices"
	"time"
)

// BGPPeer is the configuration of one node's session with a router, with the defaults of the
// BGPPeer object filled in. The type is comparable: a peer that is equal to the last one needs no
// change.
type BGPPeer struct {
	Name   string // unique; that of the object, unless Parent is set
	Parent string // the peer from whose Range the router has connected, or ""

	MyASN    uint32
	PeerASN  uint32     // 0 with Dynamic
	Dynamic  DynamicASN // which AS numbers are accepted instead of PeerASN
	LocalASN uint32     // sent instead of MyASN; 0 means MyASN

	Address   netip.Addr   // the router, or
	Interface string       // the interface on which the router is discovered; both for a link-local Address
	Gateway   Family       // if not 0, the default gateway of this family is still to be put into these two
	Range     netip.Prefix // if valid, the peer only waits for routers of this network, each of which becomes a peer
	VRF       string       // device that the connection is bound to
	Source    netip.Addr   // to connect from; for a passive peer also to listen on
	Port      uint16       // of the router; 0 is 179

	HoldTime      time.Duration // 0 means that the session has no hold time
	KeepaliveTime time.Duration // 0 means a third of the negotiated hold time
	ConnectTime   time.Duration // between attempts to connect
	RestartTime   time.Duration // with GracefulRestart; 0 is DefaultRestartTime

	RouterID netip.Addr // see RouterID
	Password Secret     // TCP MD5 (RFC 2385); "" for none
	AO       TCPAO      // unless it is zero, Password is for TCP-AO

	Only Family // the only family of the routes; 0 for both

	GracefulRestart bool
	Watched         bool // by BFD, which distinguishes a failed node from a speaker that restarts
	Multihop        bool // an external router more than one hop away
	TTLSecurity     bool // GTSM (RFC 5082)
	Passive         bool // the router connects

	// NextHop4 and NextHop6 are the next hops of the routes of a family. If not valid, it is the
	// address of the session, or for the other family one of the same interface.
	NextHop4, NextHop6 netip.Addr
}

// TCPAO has the parameters of a key for TCP-AO (RFC 5925, 3.1).
type TCPAO struct {
	Algorithm         string // as Linux names it
	SendID, ReceiveID uint8
}

// ShownASN returns the AS number that is sent to the router.
func (p *BGPPeer) ShownASN() uint32 { return cmp.Or(p.LocalASN, p.MyASN) }

// Carries reports whether routes of the family are advertised to the router.
func (p *BGPPeer) Carries(f Family) bool { return p.Only == 0 || p.Only == f }

// Discovered reports whether the router's address is found by discovery on the interface.
func (p *BGPPeer) Discovered() bool { return p.Interface != "" && !p.Address.IsValid() }

// Internal reports whether the session is within the AS (iBGP).
func (p *BGPPeer) Internal() bool {
	return p.Dynamic == DynamicInternal || p.Dynamic == DynamicNone && p.PeerASN == p.ShownASN()
}

// BGPPort is the default port of a router (RFC 4271, section 8.2.1).
const BGPPort = 179

// DefaultRestartTime is how long routers should keep the routes of a speaker that restarts (RFC
// 4724, 3). A rolling upgrade takes seconds; pulling the image over a slow connection takes up to a
// minute.
const DefaultRestartTime = 120 * time.Second

// bgpRouter identifies a router. A router distinguishes the sessions of one node by their source
// address.
type bgpRouter struct {
	address, source netip.Addr
	iface, vrf      string
	port            uint16
	gateway         Family
	network         netip.Prefix
}

// BGPRouters has, for each router, the name of the peer that has the node's only session with it.
type BGPRouters map[bgpRouter]string

// Take assigns the peer's router to the peer, unless another peer has it. Then it returns that
// peer's name.
func (r BGPRouters) Take(p *BGPPeer) (other string, taken bool) {
	key := bgpRouter{p.Address, p.Source, p.Interface, p.VRF, cmp.Or(p.Port, BGPPort), p.Gateway, p.Range}
	if other, taken = r[key]; !taken {
		r[key] = p.Name
	}
	return other, taken
}

// DynamicASN is which AS numbers are accepted in a router's OPEN message. The zero DynamicASN
// accepts only the configured one.
type DynamicASN uint8

// The AS numbers that are accepted in a router's OPEN message.
const (
	DynamicNone     DynamicASN = iota
	DynamicInternal            // the node's own AS number
	DynamicExternal            // any other
)

// String returns the name in the API.
func (d DynamicASN) String() string {
	switch d {
	case DynamicNone:
		return "none"
	case DynamicInternal:
		return "internal"
	case DynamicExternal:
		return "external"
	default:
		return fmt.Sprintf("DynamicASN(%d)", uint8(d))
	}
}

// Secret is a text that is not printed.
type Secret string

// String hides the secret.
func (s Secret) String() string {
	if s == "" {
		return ""
	}
	return "(secret)"
}

// GoString hides the secret.
func (s Secret) GoString() string { return fmt.Sprintf("%q", s.String()) }

// MarshalText hides the secret.
func (s Secret) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// RouterID returns the BGP identifier (RFC 6286) of a node: its first IPv4 address or, if it has
// none, a number that is derived from its name.
func RouterID(node string, addrs []netip.Addr) netip.Addr {
	for _, a := range addrs {
		if a.Is4() && !a.IsUnspecified() {
			return a
		}
	}
	h := fnv.New32a()
	h.Write([]byte(node)) // never fails
	n := h.Sum32()
	// The highest bit avoids the values that people configure: 0.0.0.0 and small numbers.
	return netip.AddrFrom4([4]byte{byte(n>>24) | 0x80, byte(n >> 16), byte(n >> 8), byte(n)})
}

// BGPRoute is a route for a prefix that a node advertises to some peers. Routes of one prefix for
// different peers may have different attributes.
type BGPRoute struct {
	Prefix netip.Prefix
	Peers  []string // names; each peer has at most one route for a prefix
	BGPAttributes
}

// BGPAttributes are the attributes of a route besides its prefix and next hop.
type BGPAttributes struct {
	LocalPref Optional[uint32] // for internal peers only (RFC 4271, 5.1.5)
	MED       Optional[uint32]
	// Prepend is how often the node's AS number is repeated. It is for external peers only: an
	// internal peer would detect a loop.
	Prepend     uint8
	Communities []Community // sorted, without duplicates
	// Weight is the node's share of the flows, relative to other nodes; 0 if none is advertised.
	Weight int
	// Drain asks routers to prefer other routes before this one is withdrawn (RFC 8326).
	Drain bool
}

// Equal reports whether the attributes are the same.
func (a BGPAttributes) Equal(o BGPAttributes) bool {
	return a.LocalPref == o.LocalPref && a.MED == o.MED && a.Prepend == o.Prepend && a.Weight == o.Weight && a.Drain == o.Drain &&
		slices.Equal(a.Communities, o.Communities)
}

// Optional is a value that may be missing.
type Optional[T comparable] struct {
	Value T
	Set   bool
}

// Some returns an Optional with the value.
func Some[T comparable](v T) Optional[T] { return Optional[T]{Value: v, Set: true} }

// Community is a standard community of two 16-bit numbers (RFC 1997) in A and B, or a large one of
// three 32-bit numbers (RFC 8092).
type Community struct {
	Large   bool
	A, B, C uint32
}

// Standard returns the standard community with this number.
func Standard(n uint32) Community { return Community{A: n >> 16, B: n & 0xffff} }

// Number returns the number of a standard community.
func (c Community) Number() uint32 { return c.A<<16 | c.B }

// String returns the form in the API: "65000:1" or "large:65000:1:2".
func (c Community) String() string {
	if c.Large {
		return fmt.Sprintf("large:%d:%d:%d", c.A, c.B, c.C)
	}
	return fmt.Sprintf("%d:%d", c.A, c.B)
}

// Compare orders standard communities before large ones, then by number.
func (c Community) Compare(o Community) int {
	if c.Large != o.Large {
		if c.Large {
			return 1
		}
		return -1
	}
	return cmp.Or(cmp.Compare(c.A, o.A), cmp.Compare(c.B, o.B), cmp.Compare(c.C, o.C))
}

// UniteCommunities returns the communities of all lists, sorted, without duplicates.
func UniteCommunities(lists ...[]Community) []Community {
	all := slices.Concat(lists...)
	slices.SortFunc(all, Community.Compare)
	return slices.Compact(all)
}

// GracefulShutdown asks routers to prefer other routes, as this one will be withdrawn (RFC 8326,
// 4.1).
var GracefulShutdown = Standard(0xffff0000)

// WellKnownCommunities are the names that IANA registers; "internet" is the routers' name for a
// route without a limit.
var WellKnownCommunities = map[string]Community{
	"graceful-shutdown":   GracefulShutdown,
	"accept-own":          Standard(0xffff0001), // RFC 7611
	"llgr-stale":          Standard(0xffff0006), // RFC 9494
	"no-llgr":             Standard(0xffff0007), // RFC 9494
	"blackhole":           Standard(0xffff029a), // RFC 7999
	"no-export":           Standard(0xffffff01), // RFC 1997
	"no-advertise":        Standard(0xffffff02), // RFC 1997
	"no-export-subconfed": Standard(0xffffff03), // RFC 1997
	"local-as":            Standard(0xffffff03), // the name that routers use for the one above
	"no-peer":             Standard(0xffffff04), // RFC 3765
	"internet":            Standard(0),
}

// BFDProfile has the timers and the key of a BFD session. Zero fields have defaults.
type BFDProfile struct {
	Receive, Transmit time.Duration
	EchoReceive       time.Duration // 0 if the router must send no echo packets
	DetectMultiplier  uint8
	Passive           bool
	MinimumTTL        uint8

	AuthType uint8 // as in RFC 5880, 4.1; 0 for no authentication
	KeyID    uint8
	Password Secret
}

// Fault is why an object is not in effect, or only in part.
type Fault struct {
	Reason  string // of the object's Ready condition
	Message string // names the field, and the fix
}

func (f *Fault) Error() string { return f.Message }
