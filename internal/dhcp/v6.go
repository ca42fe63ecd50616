package dhcp

import (
	"context"
	"crypto/rand"
	"net/netip"

	"github.com/insomniacslk/dhcp/dhcpv6"
	"github.com/insomniacslk/dhcp/iana"

	"github.com/fairlead-lb/fairlead/internal/rawip"
)

// client6 speaks DHCPv6, from the link-local address of the node.
type client6 client

var allAgents = netip.AddrPortFrom(addressOf(dhcpv6.AllDHCPRelayAgentsAndServers), dhcpv6.DefaultServerPort)

func (c client6) acquire(ctx context.Context, hint netip.Addr) (lease, error) {
	offer, server, err := c.exchange(ctx, c.message(dhcpv6.MessageTypeSolicit, hint, nil), dhcpv6.MessageTypeAdvertise, hint)
	if err != nil {
		return lease{}, err
	}
	l, _, err := c.exchange(ctx, c.message(dhcpv6.MessageTypeRequest, offer.addr, server), dhcpv6.MessageTypeReply, offer.addr)
	return l, err
}

// renew sends Rebind (RFC 8415, 18.2.5), which unlike Renew needs no ID of a server.
func (c client6) renew(ctx context.Context, addr netip.Addr) (lease, error) {
	l, _, err := c.exchange(ctx, c.message(dhcpv6.MessageTypeRebind, addr, nil), dhcpv6.MessageTypeReply, addr)
	return l, err
}

// message returns a message about the address, if that is valid, to the server, or to all if that is nil.
func (c client6) message(kind dhcpv6.MessageType, addr netip.Addr, server dhcpv6.DUID) *dhcpv6.Message {
	m, ia := &dhcpv6.Message{MessageType: kind}, &dhcpv6.OptIANA{IaId: [4]byte{3: 1}}
	_, _ = rand.Read(m.TransactionID[:]) // it never fails
	if addr.IsValid() {
		ia.Options.Add(&dhcpv6.OptIAAddress{IPv6Addr: addr.AsSlice()})
	}
	m.AddOption(dhcpv6.OptClientID(&dhcpv6.DUIDLL{HWType: iana.HWTypeEthernet, LinkLayerAddr: c.id}))
	m.AddOption(dhcpv6.OptElapsedTime(0))
	m.AddOption(ia)
	if server != nil {
		m.AddOption(dhcpv6.OptServerID(server))
	}
	return m
}

func (c client6) packet(m *dhcpv6.Message) rawip.Packet {
	return rawip.Datagram(rawip.MulticastMAC(allAgents.Addr()), netip.AddrPortFrom(c.source, dhcpv6.DefaultClientPort), allAgents, m.ToBytes())
}

// exchange returns the lease in a reply of the kind. As with DHCPv4, a refusal or another address than want counts
// only after the timeout.
func (c client6) exchange(ctx context.Context, m *dhcpv6.Message, kind dhcpv6.MessageType, want netip.Addr) (l lease, server dhcpv6.DUID, err error) {
	refused := false
	err = c.link.Exchange(ctx, c.packet(m), dhcpv6.DefaultClientPort, replyTimeout, func(p rawip.Packet) bool {
		reply, err := dhcpv6.MessageFromBytes(p.Payload[rawip.UDPHeader:])
		if err != nil || reply.MessageType != kind || reply.TransactionID != m.TransactionID || reply.Options.ServerID() == nil {
			return false
		}
		refused = kind == dhcpv6.MessageTypeReply
		for _, ia := range reply.Options.IANA() {
			for _, a := range ia.Options.Addresses() {
				if addr := addressOf(a.IPv6Addr); c.subnet.Contains(addr) && a.ValidLifetime > 0 && (!l.addr.IsValid() || addr == want) {
					server = reply.Options.ServerID()
					l = lease{addr: addr, server: p.From, lifetime: a.ValidLifetime, t1: ia.T1, release: c.packet(c.message(dhcpv6.MessageTypeRelease, addr, server))}
				}
			}
		}
		return l.addr.IsValid() && (!want.IsValid() || l.addr == want)
	})
	switch {
	case l.addr.IsValid():
		err = nil
	case refused:
		err = errRefused
	}
	return l, server, err
}
