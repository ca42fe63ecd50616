package dhcp

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/insomniacslk/dhcp/dhcpv4"
	"github.com/insomniacslk/dhcp/dhcpv6"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/rawip"
)

// server has one address, and is silent about others unless it refuses them.
type server struct {
	addr    netip.Addr
	refuses bool
	upFor   time.Time // zero if it stays up
}

func (s server) acquire(ctx context.Context, _ netip.Addr) (lease, error) {
	return s.renew(ctx, s.addr)
}

func (s server) renew(_ context.Context, a netip.Addr) (lease, error) {
	switch up := s.upFor.IsZero() || time.Now().Before(s.upFor); {
	case up && a.IsValid() && a == s.addr:
		return lease{addr: a, lifetime: time.Hour}, nil
	case up && s.refuses:
		return lease{}, errRefused
	}
	time.Sleep(replyTimeout)
	return lease{}, rawip.ErrNoReply
}

func TestHold(t *testing.T) {
	var none netip.Addr
	old, other, start := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2"), time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	for name, tt := range map[string]struct {
		has    netip.Addr
		server server
		want   string // the results, each with its minute
	}{
		"new":                     {none, server{addr: old}, "0 Leased 192.0.2.1;"},
		"no server":               {none, server{}, "0 NoDHCPServer ;"},
		"taken over":              {old, server{addr: old}, "0 Leased ;"},
		"the server fails":        {old, server{addr: old, upFor: start.Add(40 * time.Minute)}, "0 Leased ;60 NoDHCPServer ;90 LeaseLost ;"},
		"replaced":                {old, server{addr: other, refuses: true}, "0 Leased 192.0.2.2;"},
		"refused, with no other":  {old, server{refuses: true}, "0 LeaseLost ;"},
		"the server is forgetful": {old, server{addr: other}, "0 NoDHCPServer ;5 Leased 192.0.2.2;"},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Hour)
			defer cancel()
			var last lb.Result
			got := ""
			Task{DHCPClient: lb.DHCPClient{Addr: tt.has}}.hold(ctx, tt.server, func(r lb.Result) {
				if r != last {
					last, got = r, got+fmt.Sprintf("%d %v %s;", int(time.Since(start).Minutes()), r.Reason, r.Leased.AppendTo(nil))
				}
			})
			if got != tt.want {
				t.Errorf("%s: got %s, want %s", name, got, tt.want)
			}
		})
	}
}

// replying answers every request with these messages and the request's transaction ID.
type replying [][]byte

func (r replying) Exchange(_ context.Context, p rawip.Packet, _ uint16, _ time.Duration, accept func(rawip.Packet) bool) error {
	from, to := rawip.UDPHeader+4, rawip.UDPHeader+8
	if p.To.Is6() {
		from, to = rawip.UDPHeader+1, rawip.UDPHeader+4
	}
	for _, b := range r {
		reply := append(make([]byte, rawip.UDPHeader), b...)
		copy(reply[min(from, len(reply)):], p.Payload[from:to])
		if accept(rawip.Packet{Payload: reply}) {
			return nil
		}
	}
	return rawip.ErrNoReply
}

// Whatever a server replies, a lease is in the subnet, and is not renewed without a pause.
func FuzzReply(f *testing.F) {
	id := net.HardwareAddr{2, 5: 1}
	v4, v6 := client4{id: id, subnet: netip.MustParsePrefix("192.0.2.0/24")}, client6{id: id, subnet: netip.MustParsePrefix("2001:db8::/64")}
	ack := v4.message(dhcpv4.MessageTypeAck, netip.Addr{})
	ack.YourIPAddr = net.IP{192, 0, 2, 9}
	ack.UpdateOption(dhcpv4.OptServerIdentifier(net.IP{192, 0, 2, 1}))
	ack.UpdateOption(dhcpv4.OptIPAddressLeaseTime(time.Second))
	f.Add(ack.ToBytes())
	reply := v6.message(dhcpv6.MessageTypeReply, v6.subnet.Addr(), &dhcpv6.DUIDUUID{})
	reply.Options.OneIANA().Options.OneAddress().ValidLifetime = time.Second
	f.Add(reply.ToBytes())
	valid := ack.ToBytes()
	ack.UpdateOption(dhcpv4.OptMessageType(dhcpv4.MessageTypeNak))
	v4.link, v6.link = replying{ack.ToBytes(), valid}, replying{v6.message(dhcpv6.MessageTypeReply, netip.Addr{}, &dhcpv6.DUIDUUID{}).ToBytes(), reply.ToBytes()}
	for a, p := range map[netip.Addr]protocol{addressOf(ack.YourIPAddr): v4, v6.subnet.Addr(): v6} {
		if l, err := p.renew(f.Context(), a); err != nil || l.addr != a {
			f.Errorf("another server refuses %s first: %v, %v", a, l.addr, err)
		}
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		v4.link, v6.link = replying{b}, replying{b}
		for subnet, p := range map[netip.Prefix]protocol{v4.subnet: v4, v6.subnet: v6} {
			for _, ask := range []func(context.Context, netip.Addr) (lease, error){p.acquire, p.renew} {
				if l, err := ask(t.Context(), subnet.Addr()); err == nil && (!subnet.Contains(l.addr) || l.renewAfter() < time.Second) {
					t.Errorf("accepted %+v", l)
				}
			}
		}
	})
}
