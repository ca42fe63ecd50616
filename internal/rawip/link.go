package rawip

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"github.com/mdlayher/arp"
	"github.com/mdlayher/ndp"
	"github.com/mdlayher/packet"
	"golang.org/x/net/bpf"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"github.com/fairlead-lb/fairlead/internal/netif"
)

// ErrNoReply is the error of an exchange that has timed out.
var ErrNoReply = errors.New("no reply")

// Broadcast is the MAC address of all hosts.
var Broadcast = net.HardwareAddr{0xff, 0xff, 0xff, 0xff, 0xff, 0xff}

const maxPacket = 1500

// Link is an interface with an address to send from. A socket is open only during an exchange, so other
// traffic is not filtered in between.
type Link struct {
	Index      int
	Name, MAC  string
	Source     netip.Addr
	Asymmetric bool // replies may arrive on any interface
}

// LinkOf returns the Link of an interface.
func LinkOf(i *netif.Interface, source netip.Addr) Link {
	return Link{Index: i.Index, Name: i.Name, MAC: i.MAC, Source: source}
}

// Send sends a packet.
func (l Link) Send(p Packet) error {
	return l.exchange(context.Background(), etherType(p.To), p.marshal(), p.MAC, []bpf.Instruction{bpf.RetConstant{}}, 0, nil)
}

// Exchange sends a packet, and waits for one of the same protocol that accept returns true for. accept gets only
// packets whose first or second 16 bits are key: a port, or the type and code of ICMPv6.
func (l Link) Exchange(ctx context.Context, p Packet, key uint16, timeout time.Duration, accept func(Packet) bool) error {
	protocolAt, payloadAt := uint32(9), uint32(ipv4.HeaderLen)
	if p.To.Is6() {
		protocolAt, payloadAt = 6, ipv6.HeaderLen
	}
	filter := []bpf.Instruction{
		bpf.LoadAbsolute{Off: protocolAt, Size: 1},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: uint32(p.Protocol), SkipTrue: 5},
		bpf.LoadAbsolute{Off: payloadAt, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpEqual, Val: uint32(key), SkipTrue: 2},
		bpf.LoadAbsolute{Off: payloadAt + 2, Size: 2},
		bpf.JumpIf{Cond: bpf.JumpNotEqual, Val: uint32(key), SkipTrue: 1},
		bpf.RetConstant{Val: maxPacket},
		bpf.RetConstant{},
	}
	return l.exchange(ctx, etherType(p.To), p.marshal(), p.MAC, filter, timeout, func(b []byte, from net.HardwareAddr) bool {
		reply, ok := parse(b)
		reply.MAC = from
		return ok && accept(reply)
	})
}

// Resolve asks all hosts for the MAC address of a neighbour, by ARP or NDP.
func (l Link) Resolve(ctx context.Context, a netip.Addr, timeout time.Duration) (mac net.HardwareAddr, err error) {
	own, err := net.ParseMAC(l.MAC)
	if err != nil {
		return nil, err
	}
	if a.Is6() {
		return l.solicit(ctx, own, a, timeout)
	}
	request, err := arp.NewPacket(arp.OperationRequest, own, l.Source, make(net.HardwareAddr, len(own)), a)
	if err != nil {
		return nil, err
	}
	b, _ := request.MarshalBinary() // it never fails
	const senderAt = 14
	filter := append(netif.AcceptIn([]netip.Prefix{netip.PrefixFrom(a, a.BitLen())}, senderAt), bpf.RetConstant{})
	err = l.exchange(ctx, syscall.ETH_P_ARP, b, Broadcast, filter, timeout, func(b []byte, _ net.HardwareAddr) bool {
		var reply arp.Packet
		ok := reply.UnmarshalBinary(b) == nil && reply.Operation == arp.OperationReply && reply.TargetIP == l.Source
		mac = reply.SenderHardwareAddr
		return ok && len(mac) == len(own)
	})
	return mac, err
}

func (l Link) solicit(ctx context.Context, own net.HardwareAddr, a netip.Addr, timeout time.Duration) (mac net.HardwareAddr, err error) {
	group, err := ndp.SolicitedNodeMulticast(a)
	if err != nil {
		return nil, err
	}
	b, err := ndp.MarshalMessage(&ndp.NeighborSolicitation{TargetAddress: a, Options: []ndp.Option{&ndp.LinkLayerAddress{Direction: ndp.Source, Addr: own}}})
	if err != nil {
		return nil, err
	}
	request := Packet{MAC: MulticastMAC(group), From: l.Source, To: group, Protocol: ICMPv6, Payload: b}
	err = l.Exchange(ctx, request, uint16(ipv6.ICMPTypeNeighborAdvertisement)<<8, timeout, func(p Packet) bool {
		const targetAt = 8
		mac = p.MAC
		return p.To == l.Source && p.Payload[0] == byte(ipv6.ICMPTypeNeighborAdvertisement) && bytes.HasPrefix(p.Payload[targetAt:], a.AsSlice())
	})
	return mac, err
}

func etherType(a netip.Addr) int {
	if a.Is6() {
		return syscall.ETH_P_IPV6
	}
	return syscall.ETH_P_IP
}

// exchange sends a frame, and reads until accept returns true. It does not read if accept is nil.
func (l Link) exchange(ctx context.Context, etherType int, b []byte, to net.HardwareAddr, filter []bpf.Instruction,
	timeout time.Duration, accept func([]byte, net.HardwareAddr) bool,
) error {
	raw, err := bpf.Assemble(slices.Concat(netif.DropOtherHosts(), filter))
	if err != nil {
		return err
	}
	socket, err := packet.Listen(&net.Interface{Index: l.Index, Name: l.Name}, packet.Datagram, etherType, &packet.Config{Filter: raw})
	if err != nil {
		return fmt.Errorf("open %s: %w", l.Name, err)
	}
	defer socket.Close()
	sender := socket
	if l.Asymmetric && accept != nil {
		if socket, err = packet.Listen(&net.Interface{}, packet.Datagram, etherType, &packet.Config{Filter: raw}); err != nil {
			return fmt.Errorf("open all interfaces: %w", err)
		}
		defer socket.Close()
	}
	if _, err := sender.WriteTo(b, &packet.Addr{HardwareAddr: to}); err != nil {
		return fmt.Errorf("send on %s: %w", l.Name, err)
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = socket.SetReadDeadline(time.Now()) })()
	for buf := make([]byte, maxPacket); accept != nil; {
		switch n, from, err := socket.ReadFrom(buf); {
		case errors.Is(err, os.ErrDeadlineExceeded):
			return ErrNoReply
		case err != nil:
			return fmt.Errorf("receive on %s: %w", l.Name, err)
		case accept(buf[:n], from.(*packet.Addr).HardwareAddr):
			return nil
		}
	}
	return nil
}
