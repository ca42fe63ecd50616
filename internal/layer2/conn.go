package layer2

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"syscall"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ndp"
	"github.com/mdlayher/packet"
	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv6"
	"golang.org/x/sys/unix"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/netif"
)

// conn sends and receives one protocol on one interface.
type conn interface {
	// Next waits for the next valid packet.
	Next() (frame, error)
	// HasUnread reports whether packets wait for Next.
	HasUnread() bool
	// Answer sends a reply to the query.
	Answer(frame) error
	// Announce announces to all neighbours that this interface has the address.
	Announce(netip.Addr) error
	// Probe asks all hosts whether one uses the address, without claiming it.
	Probe(netip.Addr) error
	// Verify asks only the host with this hardware address whether it uses the address.
	Verify(netip.Addr, net.HardwareAddr) error
	// Receive has Next return the packets about addresses in these prefixes, answers to this
	// interface, and some others.
	Receive(prefixes []netip.Prefix) error
	// Listen and Ignore add and remove an address whose queries are received.
	Listen(netip.Addr) error
	Ignore(netip.Addr) error
	Close() error
}

// dial opens the connection of a family on an interface.
func dial(ifi netif.Interface, f lb.Family) (conn, error) {
	nif, err := net.InterfaceByIndex(ifi.Index)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", ifi.Name, err)
	}
	if f == lb.IPv6 {
		return dialNDP(nif)
	}
	return dialARP(nif)
}

// SetPromiscuous puts the interfaces that match these names or patterns into promiscuous mode while addresses can
// be announced on them. Some Wi-Fi adapters drop queries for other addresses than the host's without it. Call
// it before Apply.
func (a *Announcer) SetPromiscuous(patterns []string) {
	plain := a.dial
	a.dial = func(ifi netif.Interface, f lb.Family) (conn, error) {
		c, err := plain(ifi, f)
		if err != nil || !ifi.MatchesAny(patterns) {
			return c, err
		}
		mode, err := packet.Listen(&net.Interface{Index: ifi.Index, Name: ifi.Name}, packet.Datagram, 0, nil) // protocol 0 receives nothing
		if err == nil {
			c, err = promiscuousConn{c, mode}, mode.SetPromiscuous(true)
		}
		if err != nil {
			return nil, fmt.Errorf("set %s to promiscuous mode: %w", ifi.Name, errors.Join(err, c.Close()))
		}
		return c, nil
	}
}

// promiscuousConn is a conn whose interface is in promiscuous mode until the socket is closed (packet(7)).
type promiscuousConn struct {
	conn
	socket *packet.Conn
}

func (c promiscuousConn) Close() error { return errors.Join(c.conn.Close(), c.socket.Close()) }

// Socket sends and receives the packets of one protocol on an interface, with addresses of type
// packet.Addr. It is a packet socket, or that of a simulation.
type Socket interface {
	ReadFrom(b []byte) (int, net.Addr, error)
	WriteTo(b []byte, to net.Addr) (int, error)
	SetBPF(filter []bpf.RawInstruction) error
	HasUnread() bool
	Close() error
}

// packetSocket is a Socket of the kernel.
type packetSocket struct{ *packet.Conn }

func (s packetSocket) HasUnread() (unread bool) {
	raw, err := s.SyscallConn()
	if err != nil {
		return false
	}
	_ = raw.Control(func(fd uintptr) { // it fails if the socket is closed
		size, _ := unix.IoctlGetInt(int(fd), unix.SIOCINQ) // of the next packet
		unread = size > 0
	})
	return unread
}

// arpConn sends and receives ARP (RFC 826) by a packet socket.
type arpConn struct {
	socket Socket
	mac    net.HardwareAddr
	buf    []byte // owned by Next
}

const etherTypeARP = 0x0806

var broadcast = net.HardwareAddr{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

func dialARP(ifi *net.Interface) (conn, error) {
	filter, err := bpf.Assemble(arpFilter(nil))
	if err != nil {
		return nil, fmt.Errorf("open ARP on %s: %w", ifi.Name, err)
	}
	socket, err := packet.Listen(ifi, packet.Datagram, etherTypeARP, &packet.Config{Filter: filter})
	if err != nil {
		return nil, fmt.Errorf("open ARP on %s: %w", ifi.Name, err)
	}
	return newARPConn(packetSocket{socket}, ifi.HardwareAddr), nil
}

func newARPConn(socket Socket, mac net.HardwareAddr) *arpConn {
	return &arpConn{socket: socket, mac: mac, buf: make([]byte, maxPacket)}
}

func (c *arpConn) Next() (frame, error) {
	for {
		n, from, err := c.socket.ReadFrom(c.buf)
		if err != nil {
			return frame{}, err
		}
		if f, ok := parseARP(c.buf[:n], sourceOf(from), c.mac); ok {
			return f, nil
		}
	}
}

// sourceOf returns the Ethernet address that a frame came from.
func sourceOf(from net.Addr) net.HardwareAddr {
	if a, ok := from.(*packet.Addr); ok {
		return a.HardwareAddr
	}
	return nil
}

func (c *arpConn) Answer(f frame) error {
	return c.send(arp.OperationReply, f.Target, f.MAC, f.Sender, f.MAC)
}

// Probe sends an ARP probe (RFC 5227, 1.1), which has no sender address.
func (c *arpConn) Probe(a netip.Addr) error {
	return c.send(arp.OperationRequest, netip.IPv4Unspecified(), make(net.HardwareAddr, 6), a, broadcast)
}

// Verify sends an ARP probe to one host: its sender address is 0.0.0.0 too, so that the host does
// not learn from it that the address is here.
func (c *arpConn) Verify(a netip.Addr, mac net.HardwareAddr) error {
	return c.send(arp.OperationRequest, netip.IPv4Unspecified(), make(net.HardwareAddr, 6), a, mac)
}

// Announce sends both forms of gratuitous ARP, a request for the address itself (RFC 5227,
// 3) and a reply, as some systems accept only one of them.
func (c *arpConn) Announce(a netip.Addr) error {
	return errors.Join(
		c.send(arp.OperationRequest, a, make(net.HardwareAddr, 6), a, broadcast),
		c.send(arp.OperationReply, a, broadcast, a, broadcast),
	)
}

// send sends an ARP packet with the sender address and this interface's MAC, for target, to
// the MAC to.
func (c *arpConn) send(op arp.Operation, sender netip.Addr, targetMAC net.HardwareAddr, target netip.Addr, to net.HardwareAddr) error {
	p, err := arp.NewPacket(op, c.mac, sender, targetMAC, target)
	if err != nil {
		return err
	}
	b, err := p.MarshalBinary()
	if err != nil {
		return err
	}
	_, err = c.socket.WriteTo(b, &packet.Addr{HardwareAddr: to})
	return err
}

func (c *arpConn) Receive(prefixes []netip.Prefix) error {
	return setFilter(c.socket, arpFilter(prefixes))
}

func (c *arpConn) HasUnread() bool         { return c.socket.HasUnread() }
func (c *arpConn) Listen(netip.Addr) error { return nil } // requests are broadcast
func (c *arpConn) Ignore(netip.Addr) error { return nil }
func (c *arpConn) Close() error            { return c.socket.Close() }

// ndpConn sends and receives NDP solicitations and advertisements (RFC 4861, 7.2).
//
// It receives by a packet socket: a solicitation that verifies a cache entry is sent to the
// address itself (RFC 4861, 7.3.3), which is not assigned to the node, so the kernel does not
// deliver it to an ICMPv6 socket.
type ndpConn struct {
	ifi     *net.Interface
	self    netip.Addr   // the interface's link-local address, without a zone
	sockets []*ndp.Conn  // the first one sends; all join groups, as the kernel limits the groups of one socket (net.core.optmem_max)
	packets packetSocket // IPv6 packets that are solicitations or advertisements
	buf     []byte       // owned by Next
	groups  map[netip.Addr]membership
}

// membership is the membership in one solicited-node group.
type membership struct {
	socket *ndp.Conn // that joined the group
	addrs  int       // that need the group
}

const (
	protocolICMPv6 = 58
	etherTypeIPv6  = 0x86dd
	maxPacket      = 1500 // a solicitation with its usual option has 72 bytes
)

func dialNDP(ifi *net.Interface) (conn, error) {
	socket, self, err := openSender(ifi)
	if err != nil {
		return nil, fmt.Errorf("open NDP on %s: %w", ifi.Name, err)
	}
	filter, err := bpf.Assemble(ndpFilter(nil))
	if err != nil {
		return nil, fmt.Errorf("open NDP on %s: %w", ifi.Name, errors.Join(err, socket.Close()))
	}
	packets, err := packet.Listen(ifi, packet.Datagram, etherTypeIPv6, &packet.Config{Filter: filter})
	if err != nil {
		return nil, fmt.Errorf("open NDP on %s: %w", ifi.Name, errors.Join(err, socket.Close()))
	}
	return &ndpConn{ifi: ifi, self: self, sockets: []*ndp.Conn{socket}, packets: packetSocket{packets}, buf: make([]byte, maxPacket), groups: map[netip.Addr]membership{}}, nil
}

// openSender opens a socket that sends from the link-local address that it returns, and
// joins groups, but receives nothing.
func openSender(ifi *net.Interface) (*ndp.Conn, netip.Addr, error) {
	// Package ndp uses the name as the zone of addresses, and Go caches the index of a name for a minute,
	// also if the interface is created again. So the socket is bound by the index, and then needs no zone.
	zone := *ifi
	zone.Name = strconv.Itoa(ifi.Index)
	socket, self, err := ndp.Listen(&zone, ndp.LinkLocal)
	zone.Name = ""
	if err != nil {
		return nil, self, err
	}
	var none ipv6.ICMPFilter
	none.SetAll(true)
	if err := socket.SetICMPFilter(&none); err != nil {
		return nil, self, errors.Join(err, socket.Close())
	}
	return socket, self.WithZone(""), nil
}

func (c *ndpConn) Next() (frame, error) {
	for {
		n, from, err := c.packets.ReadFrom(c.buf)
		if err != nil {
			return frame{}, err
		}
		if f, ok := parseNDP(c.buf[:n], sourceOf(from), c.self); ok {
			return f, nil
		}
	}
}

func (c *ndpConn) HasUnread() bool { return c.packets.HasUnread() }

// Answer sends the advertisement to the querier, or to all nodes if the query was for
// duplicate address detection, which has no sender address (RFC 4861, 7.2.4).
func (c *ndpConn) Answer(f frame) error {
	if f.Sender.IsUnspecified() {
		return c.advertise(f.Target, false, netip.IPv6LinkLocalAllNodes())
	}
	return c.advertise(f.Target, true, f.Sender)
}

// Probe solicits the address, from this node's link-local address instead of the unspecified
// one (RFC 4862, 5.4.2). A host that uses the address replies to both. A host that is just
// probing for it must not take this for duplicate address detection and give it up.
func (c *ndpConn) Probe(a netip.Addr) error {
	group, err := ndp.SolicitedNodeMulticast(a)
	if err != nil {
		return err
	}
	return c.sockets[0].WriteTo(&ndp.NeighborSolicitation{
		TargetAddress: a,
		Options:       []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: c.ifi.HardwareAddr}},
	}, nil, group)
}

// Verify solicits the address from one host. It builds the packet itself, as the kernel would
// resolve the address by its own cache.
func (c *ndpConn) Verify(a netip.Addr, mac net.HardwareAddr) error {
	b, err := marshalSolicitation(c.self, c.ifi.HardwareAddr, a)
	if err != nil {
		return err
	}
	_, err = c.packets.WriteTo(b, &packet.Addr{HardwareAddr: mac})
	return err
}

// Announce sends an unsolicited advertisement (RFC 4861, 7.2.6).
func (c *ndpConn) Announce(a netip.Addr) error {
	return c.advertise(a, false, netip.IPv6LinkLocalAllNodes())
}

func (c *ndpConn) advertise(a netip.Addr, solicited bool, to netip.Addr) error {
	return c.sockets[0].WriteTo(&ndp.NeighborAdvertisement{
		Solicited:     solicited,
		Override:      true,
		TargetAddress: a,
		Options:       []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Target, Addr: c.ifi.HardwareAddr}},
	}, nil, to)
}

// Receive sets the filter of the socket that receives.
func (c *ndpConn) Receive(prefixes []netip.Prefix) error {
	return setFilter(c.packets, ndpFilter(prefixes))
}

func (c *ndpConn) Listen(a netip.Addr) error {
	group, err := ndp.SolicitedNodeMulticast(a)
	if err != nil {
		return err
	}
	m := c.groups[group]
	if m.addrs == 0 {
		if m.socket, err = c.join(group); err != nil {
			return fmt.Errorf("join %s: %w", group, err)
		}
	}
	m.addrs++
	c.groups[group] = m
	return nil
}

// join joins the group by a socket that has not reached the limit of groups.
func (c *ndpConn) join(group netip.Addr) (*ndp.Conn, error) {
	for _, s := range slices.Backward(c.sockets) {
		if err := s.JoinGroup(group); !errors.Is(err, syscall.ENOMEM) {
			return s, err
		}
	}
	another, _, err := openSender(c.ifi)
	if err != nil {
		return nil, err
	}
	c.sockets = append(c.sockets, another)
	return another, another.JoinGroup(group)
}

func (c *ndpConn) Ignore(a netip.Addr) error {
	group, err := ndp.SolicitedNodeMulticast(a)
	if err != nil {
		return err
	}
	m := c.groups[group]
	if m.addrs--; m.addrs > 0 {
		c.groups[group] = m
		return nil
	}
	delete(c.groups, group)
	return m.socket.LeaveGroup(group)
}

func (c *ndpConn) Close() error {
	errs := []error{c.packets.Close()}
	for _, s := range c.sockets {
		errs = append(errs, s.Close())
	}
	return errors.Join(errs...)
}
