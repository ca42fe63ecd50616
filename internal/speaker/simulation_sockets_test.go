package speaker

import (
	"context"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/packet"
	"golang.org/x/net/bpf"

	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/members"
	"github.com/fairlead-lb/fairlead/internal/netif"
)

// inbox is what a socket has received and its process has not read yet.
type inbox[T any] struct {
	process *process
	waiting chan T
	closed  chan struct{}
	once    sync.Once
	reading atomic.Bool // the process has not got to the one that was taken from waiting
}

func newInbox[T any](p *process) *inbox[T] {
	b := &inbox[T]{process: p, waiting: make(chan T, 4096), closed: make(chan struct{})}
	p.atExit(func() { b.Close() })
	return b
}

func (b *inbox[T]) put(x T) {
	if b == nil {
		return // no process has opened the socket
	}
	select {
	case b.waiting <- x:
	default: // the buffer is full
	}
}

func (b *inbox[T]) next() (x T, err error) {
	select {
	case <-b.closed:
		return x, net.ErrClosed
	case x = <-b.waiting:
		b.reading.Store(true)
		defer b.reading.Store(false)
		b.process.work()
		return x, nil
	}
}

func (b *inbox[T]) HasUnread() bool { return b.reading.Load() || len(b.waiting) > 0 }

func (b *inbox[T]) isClosed() bool {
	select {
	case <-b.closed:
		return true
	default:
		return false
	}
}

func (b *inbox[T]) Close() error {
	b.once.Do(func() { close(b.closed) })
	return nil
}

// framesInBuffer is how many small frames a socket holds with the default of net.core.rmem_default.
const framesInBuffer = 256

// arpSocket is a packet socket for ARP. Sending does not wait for the processor, as layer2 holds a
// lock meanwhile, which the bubble's clock would not pass.
type arpSocket struct {
	*inbox[frame]
	segment *segment
	host    *machine
}

// arpNetwork is the segment as layer2 sees it from one process.
type arpNetwork struct {
	segment *segment
	process *process
}

func (n arpNetwork) Listen(netif.Interface) (layer2.Socket, error) {
	if n.process.isKilled() {
		return nil, net.ErrClosed
	}
	h := n.segment.host(n.process.addr)
	n.segment.mu.Lock()
	defer n.segment.mu.Unlock()
	h.frames = newInbox[frame](n.process)
	h.frames.waiting = make(chan frame, framesInBuffer)
	return &arpSocket{h.frames, n.segment, h}, nil
}

func (n arpNetwork) Gateway(int) (netip.Addr, net.HardwareAddr, bool) {
	return router, n.segment.host(router).mac, true
}

func (s *arpSocket) ReadFrom(b []byte) (int, net.Addr, error) {
	f, err := s.next()
	return copy(b, f.body), &packet.Addr{HardwareAddr: f.from}, err
}

func (s *arpSocket) WriteTo(b []byte, to net.Addr) (int, error) {
	if s.isClosed() {
		return 0, net.ErrClosed
	}
	if !s.process.stalls() {
		s.segment.sendFrame(s.host, frame{s.host.mac, b}, to.(*packet.Addr).HardwareAddr)
	}
	return len(b), nil
}

func (s *arpSocket) SetBPF([]bpf.RawInstruction) error { return nil }

var toAll = net.HardwareAddr{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

// sendFrame sends an ARP packet to one host, or to all.
func (s *segment) sendFrame(from *machine, f frame, to net.HardwareAddr) {
	s.mu.Lock()
	var receivers []*machine
	for _, h := range s.hosts {
		if h != from && (to.String() == toAll.String() || to.String() == h.mac.String()) {
			receivers = append(receivers, h)
		}
	}
	s.mu.Unlock()
	for _, h := range receivers {
		s.send(way{from.addr, h.addr, protocolARP}, func() { s.receiveFrame(h, f) })
	}
}

// receiveFrame has a host's kernel and its speaker handle an ARP packet.
func (s *segment) receiveFrame(h *machine, f frame) {
	var p arp.Packet
	if p.UnmarshalBinary(f.body) != nil {
		return
	}
	s.mu.Lock()
	h.cache[p.SenderIP] = neighbour{p.SenderHardwareAddr.String(), time.Now()}
	h.frames.put(f)
	s.mu.Unlock()
	if p.Operation == arp.OperationRequest && p.TargetIP == h.addr {
		s.sendARP(h, arp.OperationReply, p.SenderIP, p.SenderHardwareAddr)
	}
}

// sendARP has a host's kernel send an ARP packet.
func (s *segment) sendARP(h *machine, op arp.Operation, target netip.Addr, to net.HardwareAddr) {
	if p, err := arp.NewPacket(op, h.mac, h.addr, to, target); err == nil {
		body, _ := p.MarshalBinary() // never fails
		s.sendFrame(h, frame{h.mac, body}, to)
	}
}

// gossipNetwork is the segment as the gossip sees it from one process.
type gossipNetwork struct {
	segment *segment
	process *process
}

var _ members.Network = gossipNetwork{}

// kindHeartbeat is the second byte of a heartbeat.
const kindHeartbeat = 1

type udpSocket struct {
	*inbox[datagram]
	segment *segment
	at      netip.AddrPort
}

func (n gossipNetwork) ListenPacket(at netip.AddrPort) (members.PacketConn, error) {
	h := n.segment.host(at.Addr())
	n.segment.mu.Lock()
	defer n.segment.mu.Unlock()
	h.packets = newInbox[datagram](n.process)
	return &udpSocket{h.packets, n.segment, at}, nil
}

func (s *udpSocket) ReadFromUDPAddrPort(b []byte) (int, netip.AddrPort, error) {
	d, err := s.next()
	return copy(b, d.body), d.from, err
}

func (s *udpSocket) WriteToUDPAddrPort(b []byte, to netip.AddrPort) (int, error) {
	if b[1] == kindHeartbeat {
		s.process.heartbeat()
	}
	s.process.work()
	h := s.segment.host(to.Addr())
	if h == nil || s.isClosed() {
		return 0, net.ErrClosed
	}
	s.segment.send(way{s.at.Addr(), to.Addr(), protocolUDP}, func() {
		s.segment.mu.Lock()
		defer s.segment.mu.Unlock()
		h.packets.put(datagram{s.at, b})
	})
	return len(b), nil
}

// listener accepts connections. Those that a process has not accepted yet wait in its inbox.
type listener struct {
	*inbox[net.Conn]
	at netip.AddrPort
}

func (n gossipNetwork) Listen(at netip.AddrPort) (net.Listener, error) {
	l := &listener{newInbox[net.Conn](n.process), at}
	l.waiting = make(chan net.Conn, n.process.backlog)
	h := n.segment.host(at.Addr())
	n.segment.mu.Lock()
	defer n.segment.mu.Unlock()
	h.listener = l
	return l, nil
}

func (l *listener) Accept() (net.Conn, error) { return l.next() }
func (l *listener) Addr() net.Addr            { return net.TCPAddrFromAddrPort(l.at) }

// tcpConn is one end of a connection.
type tcpConn struct {
	net.Conn
	process *process
	remote  netip.AddrPort
}

func (c *tcpConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(c.remote) }

func (c *tcpConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.process.work()
	return n, err
}

func (c *tcpConn) Write(b []byte) (int, error) {
	c.process.work()
	return c.Conn.Write(b)
}

func (n gossipNetwork) Dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	n.process.work()
	there, back := way{from, to.Addr(), protocolTCP}, way{to.Addr(), from, protocolTCP}
	for again := time.Second; ; again *= 2 { // a lost or dropped SYN is repeated
		if n.segment.transfer(ctx, there, 0) == nil && n.segment.transfer(ctx, back, 0) == nil {
			n.segment.mu.Lock()
			l := n.segment.hosts[to.Addr()].listener
			n.segment.mu.Unlock()
			if l == nil || l.isClosed() {
				return nil, &net.OpError{Op: "dial", Net: "tcp", Err: io.ErrClosedPipe}
			}
			client, clientEnd := net.Pipe()
			server, serverEnd := net.Pipe()
			select {
			case l.waiting <- &tcpConn{server, l.process, netip.AddrPortFrom(from, 40000)}:
				go n.segment.pump(there, clientEnd, serverEnd)
				go n.segment.pump(back, serverEnd, clientEnd)
				n.process.atExit(func() { client.Close() })
				l.process.atExit(func() { server.Close() })
				return &tcpConn{client, n.process, to}, nil
			default: // too many connections wait
			}
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(again):
		}
	}
}

// transfer waits until a segment of TCP has arrived. TCP repeats it up to so many times.
func (s *segment) transfer(ctx context.Context, w way, repeats int) error {
	for again := 200 * time.Millisecond; ; again *= 2 {
		arrives := s.travel(w)
		if len(arrives) > 0 {
			again = arrives[0]
		} else if repeats--; repeats < 0 {
			return io.ErrUnexpectedEOF
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(again):
		}
		if len(arrives) > 0 {
			return nil
		}
	}
}

// pump carries one direction of a connection.
func (s *segment) pump(w way, from, to net.Conn) {
	defer from.Close()
	defer to.Close()
	b := make([]byte, 64<<10)
	for {
		n, err := from.Read(b)
		if err != nil || s.transfer(context.Background(), w, 6) != nil {
			return
		}
		if _, err := to.Write(b[:n]); err != nil {
			return
		}
	}
}
