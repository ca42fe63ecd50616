package mdns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"
)

const (
	port       = 5353
	maxMessage = 9000 // RFC 6762, 17
	// maxBytes limits what is parsed from a socket in a second, where a message counts at least minCost. The kernel
	// drops the rest of a flood.
	maxBytes, minCost = 200_000, 200
	// maxLegacyReplies limits the replies by unicast on a link in a second. Those to forged senders wait for ARP, and
	// would fill the socket's buffer.
	maxLegacyReplies = 20
	inboxSize        = 16
)

var (
	group4 = netip.MustParseAddr("224.0.0.251")
	group6 = netip.MustParseAddr("ff02::fb")
)

// Link is an interface, and the families that work on it.
type Link struct {
	Index      int
	IPv4, IPv6 bool
}

// Sockets has the sockets that the names on an interface share. The zero value is ready for use.
type Sockets struct {
	mu    sync.Mutex // guards links, and their inboxes
	links map[Link]*link
}

type link struct {
	conns   map[netip.Addr]*net.UDPConn // by group
	inboxes map[string][]chan *message  // by name
	legacy  *rate.Limiter
}

// subscribe delivers the messages about the name to the inbox.
func (s *Sockets) subscribe(on Link, name string, inbox chan *message) (*link, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.links[on]
	if l == nil {
		l = &link{conns: map[netip.Addr]*net.UDPConn{}, inboxes: map[string][]chan *message{}, legacy: rate.NewLimiter(maxLegacyReplies, maxLegacyReplies)}
		for group, works := range map[netip.Addr]bool{group4: on.IPv4, group6: on.IPv6} {
			if !works {
				continue
			}
			conn, err := listen(on.Index, group)
			if err != nil {
				l.close()
				return nil, err
			}
			l.conns[group] = conn
			go s.receive(l, conn)
		}
	}
	if s.links == nil {
		s.links = map[Link]*link{}
	}
	s.links[on], l.inboxes[name] = l, append(l.inboxes[name], inbox)
	return l, nil
}

// unsubscribe reverts subscribe. The last name closes the sockets.
func (s *Sockets) unsubscribe(on Link, name string, inbox chan *message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := s.links[on]
	if l.inboxes[name] = slices.DeleteFunc(l.inboxes[name], func(c chan *message) bool { return c == inbox }); len(l.inboxes[name]) == 0 {
		delete(l.inboxes, name)
	}
	if len(l.inboxes) == 0 {
		l.close()
		delete(s.links, on)
	}
}

func (l *link) close() {
	for _, conn := range l.conns {
		_ = conn.Close()
	}
}

// receive delivers messages until the socket is closed.
func (s *Sockets) receive(l *link, conn *net.UDPConn) {
	buf, limit := make([]byte, maxMessage), rate.NewLimiter(maxBytes, maxBytes)
	for {
		n, from, err := conn.ReadFromUDPAddrPort(buf)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		_ = limit.WaitN(context.Background(), max(n, minCost)) // it cannot fail
		if m, ok := parse(buf[:max(n, 0)], from); ok {
			s.deliver(l, m)
		}
	}
}

// parse accepts a message whose answers are followed by a record that cannot be parsed (RFC 6762, 6.1).
func parse(b []byte, from netip.AddrPort) (m *message, ok bool) {
	m = &message{from: from}
	return m, (m.Unpack(b) == nil || len(m.Answer) > 0) && m.Opcode == dns.OpcodeQuery && m.Rcode == dns.RcodeSuccess // RFC 6762, 18
}

func (s *Sockets) deliver(l *link, m *message) {
	names := map[string]bool{}
	for _, q := range m.Question {
		names[strings.ToLower(q.Name)] = true
	}
	for _, rr := range slices.Concat(m.Answer, m.Ns, m.Extra) {
		names[strings.ToLower(rr.Header().Name)] = true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for name := range names {
		for _, inbox := range l.inboxes[name] {
			select {
			case inbox <- m:
			default:
			}
		}
	}
}

// send sends a message to a host, or toAll. One family that works is enough.
func (l *link) send(m *dns.Msg, to netip.AddrPort) error {
	if to != toAll && !l.legacy.Allow() {
		return nil
	}
	b, err := m.Pack()
	if err != nil {
		return err
	}
	sent, failure := false, errors.New("the interface has no address")
	for _, group := range []netip.Addr{group6, group4} {
		if conn, to := l.conns[group], cmp.Or(to, netip.AddrPortFrom(group, port)); conn != nil && to.Addr().Is4() == group.Is4() {
			_ = conn.SetWriteDeadline(time.Now().Add(time.Second))
			_, failure = conn.WriteToUDPAddrPort(b, to)
			sent = sent || failure == nil
		}
	}
	if sent {
		return nil
	}
	return failure
}

// listen opens a socket that is bound to the group, which package net cannot do. So it receives nothing from
// beyond the link, and takes no unicast packet from a responder of the node, such as Avahi.
func listen(index int, group netip.Addr) (*net.UDPConn, error) {
	domain := unix.AF_INET6
	if group.Is4() {
		domain = unix.AF_INET
	}
	fd, err := unix.Socket(domain, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, os.NewSyscallError("socket", err)
	}
	file := os.NewFile(uintptr(fd), "mdns")
	defer file.Close()
	const hops = 255 // RFC 6762, 11
	err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	if group.Is4() {
		membership := &unix.IPMreqn{Multiaddr: group.As4(), Ifindex: int32(index)}
		err = cmp.Or(err,
			unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_ALL, 0),
			unix.SetsockoptInt(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_TTL, hops),
			unix.SetsockoptIPMreqn(fd, unix.IPPROTO_IP, unix.IP_MULTICAST_IF, membership),
			unix.SetsockoptIPMreqn(fd, unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP, membership),
			unix.Bind(fd, &unix.SockaddrInet4{Addr: group.As4(), Port: port}))
	} else {
		err = cmp.Or(err,
			unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_HOPS, hops),
			unix.SetsockoptIPv6Mreq(fd, unix.IPPROTO_IPV6, unix.IPV6_JOIN_GROUP, &unix.IPv6Mreq{Multiaddr: group.As16(), Interface: uint32(index)}),
			unix.Bind(fd, &unix.SockaddrInet6{Addr: group.As16(), Port: port, ZoneId: uint32(index)}))
	}
	if err != nil {
		return nil, fmt.Errorf("listen on UDP port %d: %w", port, err)
	}
	conn, err := net.FilePacketConn(file)
	if err != nil {
		return nil, err
	}
	return conn.(*net.UDPConn), nil
}
