// Package rawip exchanges packets with hosts on a link by packet sockets. These need no port and no
// capability but NET_RAW, and bypass the node's routes and kube-proxy's rules.
package rawip

import (
	"encoding/binary"
	"net"
	"net/netip"
	"slices"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// The protocols of packets.
const (
	TCP    = 6
	UDP    = 17
	ICMPv6 = 58
)

// checksumAt has the offset of the checksum in the header of each protocol.
var checksumAt = map[byte]int{TCP: 16, UDP: 6, ICMPv6: 2}

// UDPHeader is the length of a UDP header.
const UDPHeader = 8

// Packet is an IP packet without options or extension headers.
type Packet struct {
	MAC      net.HardwareAddr // of the neighbour to which it is sent, or from which it was received
	From, To netip.Addr
	Protocol byte
	Payload  []byte // with the header of the protocol; to send it, its checksum must be zero
}

// Datagram returns a UDP packet.
func Datagram(mac net.HardwareAddr, from, to netip.AddrPort, data []byte) Packet {
	header := make([]byte, UDPHeader)
	binary.BigEndian.PutUint16(header, from.Port())
	binary.BigEndian.PutUint16(header[2:], to.Port())
	binary.BigEndian.PutUint16(header[4:], uint16(UDPHeader+len(data)))
	return Packet{MAC: mac, From: from.Addr(), To: to.Addr(), Protocol: UDP, Payload: append(header, data...)}
}

// MulticastMAC returns the MAC address of an IPv6 group (RFC 2464, 7).
func MulticastMAC(group netip.Addr) net.HardwareAddr {
	return append(net.HardwareAddr{0x33, 0x33}, group.AsSlice()[12:]...)
}

func (p *Packet) marshal() []byte {
	hops := byte(64)
	if p.Protocol == ICMPv6 {
		hops = 255 // RFC 4861, 7.1.1
	}
	addresses, payload := append(p.From.AsSlice(), p.To.AsSlice()...), slices.Clone(p.Payload)
	length := binary.BigEndian.AppendUint16(nil, uint16(len(payload)))
	binary.BigEndian.PutUint16(payload[checksumAt[p.Protocol]:], checksum(slices.Concat(addresses, []byte{0, p.Protocol}, length, payload)))
	if p.To.Is6() {
		return slices.Concat([]byte{ipv6.Version << 4, 0, 0, 0}, length, []byte{p.Protocol, hops}, addresses, payload)
	}
	header := append([]byte{0: plainIPv4, 8: hops, 9: p.Protocol, 11: 0}, addresses...)
	binary.BigEndian.PutUint16(header[2:], uint16(len(header)+len(payload)))
	binary.BigEndian.PutUint16(header[10:], checksum(header))
	return append(header, payload...)
}

// plainIPv4 is the first byte of an IPv4 header without options.
const plainIPv4 = ipv4.Version<<4 | ipv4.HeaderLen/4

// parse does not verify checksums: with offloading, packets of local senders have none yet.
func parse(b []byte) (p Packet, ok bool) {
	var begin, end int
	switch {
	case len(b) >= ipv4.HeaderLen && b[0] == plainIPv4 && binary.BigEndian.Uint16(b[6:])&0x3fff == 0: // no fragment
		p = Packet{From: netip.AddrFrom4([4]byte(b[12:])), To: netip.AddrFrom4([4]byte(b[16:])), Protocol: b[9]}
		begin, end = ipv4.HeaderLen, int(binary.BigEndian.Uint16(b[2:]))
	case len(b) >= ipv6.HeaderLen && b[0]>>4 == ipv6.Version:
		p = Packet{From: netip.AddrFrom16([16]byte(b[8:])), To: netip.AddrFrom16([16]byte(b[24:])), Protocol: b[6]}
		begin, end = ipv6.HeaderLen, ipv6.HeaderLen+int(binary.BigEndian.Uint16(b[4:]))
	}
	if end < begin+UDPHeader || end > len(b) { // no protocol has a shorter header
		return Packet{}, false
	}
	p.Payload = b[begin:end]
	return p, true
}

// checksum is that of RFC 1071. It is never zero, which means no checksum to UDP.
func checksum(b []byte) uint16 {
	sum := 0
	for i, x := range b {
		sum += int(x) << (8 * (1 - i%2))
	}
	return ^uint16(sum % 0xffff)
}
