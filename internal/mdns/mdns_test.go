package mdns

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/task"
)

func webAt(address string) host {
	return host{name: "web.local.", addrs: []netip.Addr{netip.MustParseAddr(address)}}
}

// segment delivers each message to all publishers, as a socket does also to the sender.
type segment struct {
	inboxes []chan *message

	mu        sync.Mutex
	responses []*dns.Msg
}

func (s *segment) send(m *dns.Msg, _ netip.AddrPort) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if m.Response {
		s.responses = append(s.responses, m)
	}
	for _, inbox := range s.inboxes {
		inbox <- &message{*m, netip.AddrPortFrom(group4, port)}
	}
	return nil
}

// publish starts a publisher, and returns a function for its last result.
func (s *segment) publish(ctx context.Context, h host) func() lb.Reason {
	s.mu.Lock()
	defer s.mu.Unlock()
	inbox := make(chan *message, 10000)
	s.inboxes = append(s.inboxes, inbox)
	var last atomic.Uint32
	go func() {
		_ = (&publisher{host: h, inbox: inbox, send: s.send}).run(ctx, func(r lb.Result) { last.Store(uint32(r.Reason)) })
	}()
	return func() lb.Reason { return lb.Reason(last.Load()) }
}

// responsesIn returns the responses since the last call, after some time.
func (s *segment) responsesIn(d time.Duration) (out []*dns.Msg) {
	time.Sleep(d)
	s.mu.Lock()
	defer s.mu.Unlock()
	out, s.responses = s.responses, nil
	return out
}

func TestConflicts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s segment
		ctx, stop := context.WithCancel(t.Context())
		low, high := s.publish(t.Context(), webAt("192.0.2.1")), s.publish(ctx, webAt("192.0.2.2"))
		expect := func(why string, winner, loser func() lb.Reason) {
			t.Helper()
			if time.Sleep(time.Minute); winner() != lb.ReasonPublished || loser != nil && loser() != lb.ReasonNameInUse {
				t.Errorf("%s: the name is not with the right host", why)
			}
		}
		expect("both probe at once", high, low)
		expect("a newcomer", high, s.publish(ctx, webAt("192.0.2.3")))
		expect("the next owner of the address", s.publish(ctx, webAt("192.0.2.2")), low)
		stop()
		expect("the name is free", low, nil)
		forged := webAt("192.0.2.9")
		_ = s.send(forged.announcement(), toAll)
		expect("a forged response", low, nil)
	})
}

func TestResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s segment
		ctx, stop := context.WithCancelCause(t.Context())
		h := webAt("192.0.2.1")
		s.publish(ctx, h)
		if got := s.responsesIn(time.Hour); len(got) != 2 {
			t.Errorf("want two announcements: %v", got)
		}
		for _, tt := range []struct {
			why         string
			kind        uint16
			known       []dns.RR
			times, want int
		}{
			{"a query", dns.TypeA, nil, 1, 1},
			{"a type that the name lacks", dns.TypeAAAA, nil, 1, 1},
			{"a known answer", dns.TypeA, h.records(dns.TypeA, dns.ClassINET, ttl), 1, 0},
			{"one that expires soon", dns.TypeA, h.records(dns.TypeA, dns.ClassINET, 5), 1, 1},
			{"a flood for 3 s", dns.TypeA, nil, 2990, 4},
		} {
			query := new(dns.Msg).SetQuestion("WEB.local.", tt.kind)
			query.Answer = tt.known
			for range tt.times {
				_ = s.send(query, toAll)
				time.Sleep(time.Millisecond)
			}
			if got := len(s.responsesIn(time.Minute)); got != tt.want {
				t.Errorf("%s: %d responses, want %d", tt.why, got, tt.want)
			}
		}
		stop(task.ErrEnded)
		if got := s.responsesIn(time.Minute); len(got) != 1 || got[0].Answer[0].Header().Ttl != 0 {
			t.Errorf("want a withdrawal: %v", got)
		}
	})
}

func FuzzMessage(f *testing.F) {
	h, other := webAt("192.0.2.1"), webAt("2001:db8::1")
	for _, m := range []*dns.Msg{h.probe(), other.announcement()} {
		b, err := m.Pack()
		if err != nil {
			f.Fatal(err)
		}
		f.Add(b)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, ok := parse(b, netip.AddrPortFrom(group4, port))
		if !ok {
			return
		}
		inbox := make(chan *message, 1)
		new(Sockets).deliver(&link{inboxes: map[string][]chan *message{h.name: {inbox}}}, m)
		q, asked := h.question(m)
		if (asked || h.conflicts(m) || h.losesTo(m)) && len(inbox) == 0 {
			t.Errorf("not delivered: %v", m)
		}
		if _, err := h.legacyReply(m.Id, q).Pack(); asked && err != nil {
			t.Error(err)
		}
	})
}
