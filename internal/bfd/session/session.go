package session

import "time"

// slowest is the least transmit interval that a session offers while it is not Up, so that paths
// whose other side has no BFD cost little (RFC 5880, 6.8.3).
const slowest = time.Second

// Params are the parameters of one side. They can change at any time, and the session stays up.
type Params struct {
	// DesiredMinTx is the interval at which this side would like to send once the session is Up
	// (bfd.DesiredMinTxInterval).
	DesiredMinTx time.Duration
	// RequiredMinRx is the least interval at which this side can receive
	// (bfd.RequiredMinRxInterval). Zero means that it wants no periodic packets.
	RequiredMinRx time.Duration
	// RequiredMinEchoRx is the least interval at which the kernel returns echo packets. Zero forbids them.
	RequiredMinEchoRx time.Duration
	// DetectMult is how many consecutive packets of this side the other one must miss to detect a
	// failure.
	DetectMult uint8
	// Passive sends nothing before a packet of the other side was received (RFC 5880, 6.1).
	Passive bool
}

// Session is the state of a session: the variables of RFC 5880, 6.8.1. Each method that changes the
// state may change Deadline.
type Session struct {
	params        Params
	random        func() float64
	discriminator uint32 // bfd.LocalDiscr
	state         State  // bfd.SessionState
	diag          Diag   // bfd.LocalDiag
	remote        Remote

	offered  intervals // in the packets of this side
	inEffect intervals // used by the timers of this side; they differ during a Poll Sequence
	polling  bool      // a Poll Sequence is in progress (RFC 5880, 6.5)
	// unsettled says that a Poll Sequence ended, and that no packet without a Final was received
	// since. A new sequence could take a late Final of the former one for its own (RFC 5880,
	// 6.8.3).
	unsettled bool

	lastReceived time.Time // when the last packet arrived; zero if that is more than a detection time ago
	sent         time.Time // when the last packet was sent that was not only a reply
	jitter       float64   // random, 0 to 1, for the interval after sent
}

// Remote is the content of the other side's last packet. It is reset after a detection time without
// a packet.
type Remote struct {
	State         State  // bfd.RemoteSessionState
	Diag          Diag   // why the session was last down, as seen by the other side
	Discriminator uint32 // bfd.RemoteDiscr; zero if no packet was received
	DetectMult    uint8
	Demand        bool // bfd.RemoteDemandMode
	DesiredMinTx  time.Duration
	RequiredMinRx time.Duration // bfd.RemoteMinRxInterval
}

type intervals struct{ tx, rx time.Duration }

// unknown is the initial state of the other side (RFC 5880, 6.8.1).
var unknown = Remote{State: Down, RequiredMinRx: time.Microsecond}

// Output is the result of a step of a session.
type Output struct {
	Packet  Packet
	Send    bool     // whether to send Packet now
	Changes []Change // in order; rarely more than one
}

// Change is a change of state.
type Change struct {
	At       time.Time
	From, To State
	Diag     Diag // why, as in the packets of this side
	Remote   Remote
}

// New returns a session that is Down. The discriminator must not be zero, and must be unique on
// this system; random returns numbers in [0, 1).
func New(discriminator uint32, p Params, random func() float64) *Session {
	s := &Session{params: p, random: random, discriminator: discriminator, state: Down, remote: unknown}
	s.offer()
	return s
}

// State returns the state and the reason of the last failure.
func (s *Session) State() (State, Diag) { return s.state, s.diag }

// Remote returns the last state of the other side.
func (s *Session) Remote() Remote { return s.remote }

// Discriminator returns the number that identifies the session on this system.
func (s *Session) Discriminator() uint32 { return s.discriminator }

// Tick must be called at the Deadline.
func (s *Session) Tick(now time.Time) Output {
	var out Output
	s.expire(now, &out)
	if due, ok := s.nextSend(); ok && !now.Before(due) {
		s.send(now, &out)
	}
	return out
}

// Receive handles a packet for this session that arrived at the given time (RFC 5880, 6.8.6, after
// the session was selected).
func (s *Session) Receive(now time.Time, p Packet) Output {
	var out Output
	s.expire(now, &out) // the time before this packet may exceed the detection time
	s.lastReceived = now
	s.remote = Remote{
		State: p.State, Diag: p.Diag, Discriminator: p.MyDiscriminator, DetectMult: p.DetectMult,
		Demand: p.Demand, DesiredMinTx: p.DesiredMinTx, RequiredMinRx: p.RequiredMinRx,
	}
	if !p.Final {
		s.unsettled = false
	} else if s.polling {
		s.polling, s.unsettled = false, true
		s.inEffect = s.offered
	}
	s.offer()
	if s.state == AdminDown {
		return out
	}
	if to, diag := next(s.state, p.State); to != s.state {
		s.change(now, to, diag, &out)
	}
	if p.Poll { // is answered regardless of the transmit timer (RFC 5880, 6.8.7)
		out.Packet, out.Send = s.packet(), true
		out.Packet.Poll, out.Packet.Final = false, true
	}
	return out
}

// next returns the state after a packet with a received state (RFC 5880, 6.2 and 6.8.6).
func next(own, received State) (State, Diag) {
	switch {
	case received == AdminDown && own != Down:
		return Down, DiagNeighborDown
	case own == Down && received == Down:
		return Init, 0
	case own == Down && received == Init, own == Init && received >= Init:
		return Up, 0
	case own == Up && received == Down:
		return Down, DiagNeighborDown
	default:
		return own, 0
	}
}

// SetParams changes the parameters. The next packets have them. A change that could take an
// established session down is applied after the other side has received it.
func (s *Session) SetParams(p Params) {
	s.params = p
	s.offer()
}

// Disable holds the session down and reports that to the other side (RFC 5880, 6.8.16). The packets
// have the reason: DiagAdminDown, or DiagPathDown if something other than BFD has detected a
// failure of the path.
func (s *Session) Disable(now time.Time, why Diag) Output {
	var out Output
	if s.state != AdminDown {
		s.change(now, AdminDown, why, &out)
	}
	return out
}

// Enable reverts Disable (RFC 5880, 6.8.16).
func (s *Session) Enable(now time.Time) Output {
	var out Output
	if s.state == AdminDown {
		s.change(now, Down, DiagNone, &out)
	}
	return out
}

// Packet returns the current packet, for callers that repeat it.
func (s *Session) Packet() Packet { return s.packet() }

// change changes the state and sends a packet immediately, without waiting for the transmit timer
// (RFC 5880, 6.8.7).
func (s *Session) change(now time.Time, to State, diag Diag, out *Output) {
	from := s.state
	s.state = to
	switch to {
	case Init: // the packets continue to have the reason for which it was down
	case Up:
		s.diag = DiagNone
	default:
		s.diag = diag
	}
	s.offer()
	out.Changes = append(out.Changes, Change{At: now, From: from, To: to, Diag: s.diag, Remote: s.remote})
	if !s.silent() {
		s.send(now, out)
	}
}

// expire handles a detection time without a packet (RFC 5880, 6.8.4), and resets the state of the
// other side (6.8.1, bfd.RemoteDiscr).
func (s *Session) expire(now time.Time, out *Output) {
	if s.lastReceived.IsZero() || now.Before(s.lastReceived.Add(s.DetectionTime())) {
		return
	}
	s.lastReceived, s.remote = time.Time{}, unknown
	if s.state == Init || s.state == Up {
		s.change(now, Down, DiagTimeout, out)
	}
}

// packet returns the current packet (RFC 5880, 6.8.7).
func (s *Session) packet() Packet {
	return Packet{
		Diag:              s.diag,
		State:             s.state,
		Poll:              s.polling,
		DetectMult:        s.params.DetectMult,
		MyDiscriminator:   s.discriminator,
		YourDiscriminator: s.remote.Discriminator,
		DesiredMinTx:      s.offered.tx,
		RequiredMinRx:     s.offered.rx,
		RequiredMinEchoRx: s.params.RequiredMinEchoRx,
	}
}

func (s *Session) send(now time.Time, out *Output) {
	s.sent, s.jitter = now, s.random()
	out.Packet, out.Send = s.packet(), true
}
