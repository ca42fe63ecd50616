package bfd

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"time"

	"github.com/fairlead-lb/fairlead/internal/bfd/session"
)

// Defaults of a SessionSpec, as in BFDProfile.
const (
	DefaultInterval         = 300 * time.Millisecond
	DefaultDetectMultiplier = 3
	DefaultMinimumTTL       = 254
)

const (
	// shortest is the least interval of a session: the timers of an ordinary kernel are not more
	// precise.
	shortest = time.Millisecond
	longest  = math.MaxUint32 * time.Microsecond // RFC 5880, 4.1: 32 bits
)

// Key identifies a session.
type Key struct {
	Peer netip.Addr // with a zone, or Interface set, if it is link-local
	// Local is the source address, and the destination of the received packets. If not valid, the
	// kernel selects one, and packets to any address are accepted.
	Local netip.Addr
	// Interface is the interface by which packets are sent. A peer's packets must arrive there
	// until the peer knows the session. "" means that the kernel's routes select it.
	Interface string
	// VRF is the device of the peer's VRF; "" means the default VRF.
	VRF string
	// MultiHop says that there may be routers on the path (RFC 5883). Otherwise a packet that
	// crossed one is discarded (RFC 5881, 5).
	MultiHop bool
}

func (k Key) String() string {
	s := k.Peer.String()
	if k.Local.IsValid() {
		s += " from " + k.Local.String()
	}
	if k.Interface != "" {
		s += " by " + k.Interface
	}
	if k.VRF != "" {
		s += " in " + k.VRF
	}
	if k.MultiHop {
		s += " (multihop)"
	}
	return s
}

func (k Key) compare(o Key) int {
	hops := 0
	if k.MultiHop != o.MultiHop {
		hops = -1
		if k.MultiHop {
			hops = 1
		}
	}
	return cmp.Or(k.Peer.Compare(o.Peer), k.Local.Compare(o.Local), cmp.Compare(k.Interface, o.Interface), cmp.Compare(k.VRF, o.VRF), hops)
}

// SessionSpec is the configuration of a session. Everything but the Key can change while the
// session stays up. Zero fields have defaults.
type SessionSpec struct {
	Key
	TransmitInterval    time.Duration // RFC 5880, 6.8.1: bfd.DesiredMinTxInterval
	ReceiveInterval     time.Duration // RFC 5880, 6.8.1: bfd.RequiredMinRxInterval
	EchoReceiveInterval time.Duration // 0 if the peer must send no echo packets
	DetectMultiplier    uint8         // RFC 5880, 6.8.1: bfd.DetectMult
	Passive             bool          // send nothing until the peer has sent a packet (RFC 5880, 6.1)
	// MinimumTTL is the least TTL of accepted packets in a multihop session. In others it is always
	// 255.
	MinimumTTL uint8
	// Auth authenticates the packets (RFC 5880, 6.7). The session is down while the peer has another key.
	Auth session.AuthKey
	// AdminDown holds the session down, and reports that to the peer (RFC 5880, 6.8.16).
	AdminDown bool
}

func (s SessionSpec) withDefaults() SessionSpec {
	s.Peer, s.Local = s.Peer.Unmap(), s.Local.Unmap()
	if s.TransmitInterval == 0 {
		s.TransmitInterval = DefaultInterval
	}
	if s.ReceiveInterval == 0 {
		s.ReceiveInterval = DefaultInterval
	}
	if s.DetectMultiplier == 0 {
		s.DetectMultiplier = DefaultDetectMultiplier
	}
	if s.MinimumTTL == 0 {
		s.MinimumTTL = DefaultMinimumTTL
	}
	return s
}

func (s SessionSpec) params() session.Params {
	return session.Params{
		DesiredMinTx: s.TransmitInterval, RequiredMinRx: s.ReceiveInterval, DetectMult: s.DetectMultiplier, Passive: s.Passive,
		RequiredMinEchoRx: s.EchoReceiveInterval,
	}
}

// path is a normalized Key: a zone is an interface.
type path struct {
	socket      socketKey
	peer, local netip.Addr // without zones
	device      string
}

// socketKey identifies a receiving socket, which several sessions share.
type socketKey struct {
	ipv6     bool
	multiHop bool
	vrf      string
}

func (s SessionSpec) path() (path, error) {
	p := path{
		socket: socketKey{ipv6: s.Peer.Is6(), multiHop: s.MultiHop, vrf: s.VRF},
		peer:   s.Peer.WithZone(""), local: s.Local.WithZone(""), device: s.Interface,
	}
	for _, a := range []netip.Addr{s.Peer, s.Local} {
		if zone := a.Zone(); zone != "" && p.device != "" && zone != p.device {
			return path{}, fmt.Errorf("zone of %s is not interface %s", a, p.device)
		} else if zone != "" {
			p.device = zone
		}
	}
	for _, d := range []struct {
		name  string
		value time.Duration
	}{{"transmit", s.TransmitInterval}, {"receive", s.ReceiveInterval}} {
		if d.value < shortest || d.value > longest {
			return path{}, fmt.Errorf("%s interval %v is not within %v and %v", d.name, d.value, shortest, longest)
		}
	}
	switch {
	case !p.peer.IsValid() || p.peer.IsUnspecified() || p.peer.IsMulticast():
		return path{}, fmt.Errorf("peer %v is not the address of a host", p.peer)
	case p.local.IsValid() && p.local.Is6() != p.peer.Is6():
		return path{}, fmt.Errorf("peer %v and local address %v are of two families", p.peer, p.local)
	case p.peer.IsLinkLocalUnicast() && p.peer.Is6() && p.device == "":
		return path{}, fmt.Errorf("peer %v is link-local: name its interface", p.peer)
	case p.peer.IsLinkLocalUnicast() && s.MultiHop:
		return path{}, fmt.Errorf("peer %v is link-local: it cannot be several hops away", p.peer)
	}
	return p, nil
}

// accept returns the valid specs by key, and the errors of the others.
func accept(specs []SessionSpec) (map[Key]SessionSpec, error) {
	accepted := make(map[Key]SessionSpec, len(specs))
	taken := make(map[path]Key, len(specs))
	var errs []error
	for _, s := range specs {
		key := s.Key
		s = s.withDefaults()
		p, err := s.path()
		if other, twice := taken[p]; err == nil && twice {
			err = fmt.Errorf("is the same as %v", other)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("BFD session with %v: %w", key, err))
			continue
		}
		taken[p], accepted[key] = key, s
	}
	return accepted, errors.Join(errs...)
}
