// Package probe tests whether an address is reachable, the way a client on the node's network would (ADR 0100).
package probe

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"syscall"
	"time"

	"golang.org/x/time/rate"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/rawip"
	"github.com/fairlead-lb/fairlead/internal/retry"
)

const (
	timeout = time.Second
	// failureThreshold is how many probes in a row must fail, retryDelay apart. Together they take longer than a
	// failover, or than kube-proxy needs for a new Service.
	failureThreshold = 3
	retryDelay       = 2 * time.Second
	// maxRate limits the probes of a node in a second: each is a broadcast.
	maxRate = 20
)

// NewLimiter returns the limiter for all probes of a node.
func NewLimiter() *rate.Limiter { return rate.NewLimiter(maxRate, maxRate) }

// Task repeats one probe.
type Task struct {
	lb.Probe
	Link    rawip.Link
	NextHop netip.Addr // the address itself, or the default gateway
	Limiter *rate.Limiter
}

// Subject implements task.Task.
func (t Task) Subject() lb.Subject { return lb.Subject{Addr: t.To.Addr(), Port: t.To.Port()} }

// Run implements task.Task.
func (t Task) Run(ctx context.Context, report func(lb.Result)) { t.repeat(ctx, t.probe, report) }

func (t Task) repeat(ctx context.Context, probe func(context.Context) lb.Result, report func(lb.Result)) {
	for failures := 0; t.Limiter.Wait(ctx) == nil; {
		result, pause := probe(ctx), t.Period
		if failures++; !result.Reason.Failed() {
			failures = 0
		}
		if failures == 0 || failures >= failureThreshold {
			report(result)
		} else {
			pause = retryDelay
		}
		_ = retry.Sleep(ctx, pause) // Wait returns the same error
	}
}

func (t Task) probe(ctx context.Context) lb.Result {
	where := "on " + t.Link.Name
	if t.Routed {
		t.Link, t.NextHop = t.route()
		where = "through router " + t.NextHop.String()
	}
	mac, err := t.Link.Resolve(ctx, t.NextHop, timeout)
	switch {
	case errors.Is(err, rawip.ErrNoReply):
		return lb.Result{Reason: lb.ReasonNoNeighborReply, Message: fmt.Sprintf("no host answers for %s on %s", t.NextHop, t.Link.Name)}
	case err == nil && t.To.Port() == 0:
		return lb.Result{Reason: lb.ReasonReachable, Message: "resolved " + where + ", no port was probed"}
	case err == nil:
		err = t.connect(ctx, mac)
	}
	switch {
	case err == nil:
		return lb.Result{Reason: lb.ReasonReachable, Message: "connected " + where}
	case errors.Is(err, syscall.ECONNREFUSED):
		return lb.Result{Reason: lb.ReasonConnectionRefused, Message: "connection refused " + where}
	case errors.Is(err, rawip.ErrNoReply):
		return lb.Result{Reason: lb.ReasonConnectionTimedOut, Message: "connection timed out " + where}
	default:
		return lb.Result{Reason: lb.ReasonSocketFailed, Message: err.Error()}
	}
}

// route returns the way that the kernel chooses now, or that through the default gateway if the address is local, as with
// kube-proxy in IPVS mode.
func (t Task) route() (rawip.Link, netip.Addr) {
	r, ok := netif.RouteTo(t.To.Addr())
	if !ok || r.Router == t.NextHop {
		return t.Link, t.NextHop
	}
	i, err := net.InterfaceByIndex(r.Index)
	if err != nil {
		return t.Link, t.NextHop
	}
	return rawip.Link{Index: i.Index, Name: i.Name, MAC: i.HardwareAddr.String(), Source: r.Source}, r.Router
}

// Of a TCP header (RFC 9293, 3.1).
const (
	headerLen             = 20
	seqAt, ackAt, flagsAt = 4, 8, 13
	syn, rst, ack         = 0x02, 0x04, 0x10
)

// firstPort is above the ports that Linux chooses by default. Each probe has another port, so that no conntrack
// entry of an earlier one applies.
const firstPort = 61000

// connect begins a TCP handshake through the neighbour, and resets it, so that the application sees no connection.
func (t Task) connect(ctx context.Context, mac net.HardwareAddr) error {
	port, seq := uint16(firstPort+rand.IntN(1<<16-firstPort)), rand.Uint32()
	segment := func(flags byte, seq uint32) rawip.Packet {
		b := []byte{12: headerLen / 4 << 4, flagsAt: flags, 14: 0x10 /* window */, headerLen - 1: 0}
		binary.BigEndian.PutUint16(b, port)
		binary.BigEndian.PutUint16(b[2:], t.To.Port())
		binary.BigEndian.PutUint32(b[seqAt:], seq)
		return rawip.Packet{MAC: mac, From: t.Link.Source, To: t.To.Addr(), Protocol: rawip.TCP, Payload: b}
	}
	var flags byte
	t.Link.Asymmetric = t.Routed
	err := t.Link.Exchange(ctx, segment(syn, seq), port, timeout, func(p rawip.Packet) bool {
		if len(p.Payload) < headerLen {
			return false
		}
		flags = p.Payload[flagsAt] & (syn | rst | ack)
		if flags == syn {
			return t.Routed && p.To == t.To.Addr() && binary.BigEndian.Uint32(p.Payload[seqAt:]) == seq
		}
		return p.From == t.To.Addr() && binary.BigEndian.Uint32(p.Payload[ackAt:]) == seq+1
	})
	switch {
	case err != nil:
		return err
	case flags == syn:
		return t.connectLocally(ctx)
	case flags&rst != 0:
		return syscall.ECONNREFUSED
	default:
		return t.Link.Send(segment(rst, seq+1))
	}
}

// connectLocally tests the rest of the way if the router has chosen this node, whose kernel drops a packet
// from its own address.
func (t Task) connectLocally(ctx context.Context) error {
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", t.To.String())
	switch {
	case err == nil:
		return conn.Close()
	case errors.Is(err, syscall.ECONNREFUSED):
		return err
	default:
		return rawip.ErrNoReply
	}
}
