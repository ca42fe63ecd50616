package dhcp

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"net/netip"
	"slices"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/iana"

	"github.com/fairlead-lb/fairlead/internal/rawip"
)

// client4 speaks DHCPv4. No interface has its MAC or IP address, so it asks for replies by broadcast.
type client4 client

var (
	anyClient  = netip.AddrPortFrom(netip.IPv4Unspecified(), dhcpv4.ClientPort)
	allServers = netip.AddrPortFrom(netip.MustParseAddr("255.255.255.255"), dhcpv4.ServerPort)
)

func (c client4) acquire(ctx context.Context, hint netip.Addr) (lease, error) {
	offer, _, err := c.exchange(ctx, c.message(dhcpv4.MessageTypeDiscover, hint), dhcpv4.MessageTypeOffer)
	if err != nil {
		return lease{}, err
	}
	m := c.message(dhcpv4.MessageTypeRequest, addressOf(offer.YourIPAddr))
	m.TransactionID = offer.TransactionID
	m.UpdateOption(dhcpv4.OptServerIdentifier(offer.ServerIdentifier()))
	return c.request(ctx, m)
}

// renew sends the request of the state INIT-REBOOT (RFC 2131, 4.3.2). The reply to that of RENEWING would be sent to
// the address, which may not be announced.
func (c client4) renew(ctx context.Context, addr netip.Addr) (lease, error) {
	return c.request(ctx, c.message(dhcpv4.MessageTypeRequest, addr))
}

func (c client4) request(ctx context.Context, m *dhcpv4.DHCPv4) (lease, error) {
	reply, from, err := c.exchange(ctx, m, dhcpv4.MessageTypeAck, dhcpv4.MessageTypeNak)
	if err != nil {
		return lease{}, err
	}
	if reply.MessageType() == dhcpv4.MessageTypeNak {
		return lease{}, errRefused
	}
	l := lease{addr: addressOf(reply.YourIPAddr), server: addressOf(reply.ServerIdentifier()), lifetime: reply.IPAddressLeaseTime(0), t1: reply.IPAddressRenewalTime(0)}
	release := c.message(dhcpv4.MessageTypeRelease, netip.Addr{})
	release.ClientIPAddr = reply.YourIPAddr
	release.UpdateOption(dhcpv4.OptServerIdentifier(reply.ServerIdentifier()))
	l.release = rawip.Datagram(from, netip.AddrPortFrom(l.addr, dhcpv4.ClientPort), netip.AddrPortFrom(l.server, dhcpv4.ServerPort), release.ToBytes())
	return l, nil
}

// message returns a message that asks for the address, if that is valid.
func (c client4) message(kind dhcpv4.MessageType, addr netip.Addr) *dhcpv4.DHCPv4 {
	m := &dhcpv4.DHCPv4{OpCode: dhcpv4.OpcodeBootRequest, HWType: iana.HWTypeEthernet, ClientHWAddr: c.id, Options: dhcpv4.OptionsFromList(
		dhcpv4.OptMessageType(kind), dhcpv4.OptClientIdentifier(append([]byte{byte(iana.HWTypeEthernet)}, c.id...)),
	)}
	_, _ = rand.Read(m.TransactionID[:]) // it never fails
	if kind != dhcpv4.MessageTypeRelease {
		m.SetBroadcast()
		m.UpdateOption(dhcpv4.OptHostName(fmt.Sprintf("fairlead-%x", []byte(c.id))))
	}
	if addr.IsValid() {
		m.UpdateOption(dhcpv4.OptRequestedIPAddress(addr.AsSlice()))
	}
	return m
}

// exchange returns a reply of one of the kinds, and the server or relay that has sent it. A refusal or another
// address than the requested one counts only after the timeout: the server of the lease may not be the fastest.
func (c client4) exchange(ctx context.Context, m *dhcpv4.DHCPv4, kinds ...dhcpv4.MessageType) (reply *dhcpv4.DHCPv4, from net.HardwareAddr, err error) {
	err = c.link.Exchange(ctx, rawip.Datagram(rawip.Broadcast, anyClient, allServers, m.ToBytes()), dhcpv4.ClientPort, replyTimeout, func(p rawip.Packet) bool {
		got, err := dhcpv4.FromBytes(p.Payload[rawip.UDPHeader:])
		if err != nil || got.TransactionID != m.TransactionID || !slices.Contains(kinds, got.MessageType()) || !addressOf(got.ServerIdentifier()).Is4() {
			return false
		}
		refusal := got.MessageType() == dhcpv4.MessageTypeNak
		if !refusal && (!c.subnet.Contains(addressOf(got.YourIPAddr)) || got.IPAddressLeaseTime(0) == 0) {
			return false
		}
		reply, from = got, p.MAC
		return !refusal && (m.RequestedIPAddress() == nil || got.YourIPAddr.Equal(m.RequestedIPAddress()))
	})
	if reply == nil {
		return nil, nil, err
	}
	return reply, from, nil
}
