package mdns

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/miekg/dns"
)

const (
	// ttl is that of records with a host name, in seconds (RFC 6762, 10).
	ttl = 120
	// legacyTTL is for resolvers that do not follow announcements (RFC 6762, 6.7).
	legacyTTL = 10
	// cacheFlush is the bit of a record's class which says that it replaces others (RFC 6762, 10.2). In a question, the
	// same bit asks for a reply by unicast.
	cacheFlush = 1 << 15
)

// host is a name with its addresses.
type host struct {
	name  string       // "grafana.local."
	addrs []netip.Addr // sorted, which is also the order of RFC 6762, 8.2
}

// records returns the address records of a type, or all for dns.TypeANY.
func (h *host) records(kind, class uint16, ttl uint32) (out []dns.RR) {
	for _, a := range h.addrs {
		var rr dns.RR = &dns.AAAA{Hdr: dns.RR_Header{Name: h.name, Rrtype: dns.TypeAAAA, Class: class, Ttl: ttl}, AAAA: a.AsSlice()}
		if a.Is4() {
			rr = &dns.A{Hdr: dns.RR_Header{Name: h.name, Rrtype: dns.TypeA, Class: class, Ttl: ttl}, A: a.AsSlice()}
		}
		if kind == dns.TypeANY || kind == rr.Header().Rrtype {
			out = append(out, rr)
		}
	}
	return out
}

// probe returns the query of RFC 6762, 8.1. It asks for replies by multicast, as another responder may share the port.
func (h *host) probe() *dns.Msg {
	return &dns.Msg{Compress: true, Question: []dns.Question{{Name: h.name, Qtype: dns.TypeANY, Qclass: dns.ClassINET}}, Ns: h.records(dns.TypeANY, dns.ClassINET, ttl)}
}

func response(answer []dns.RR) *dns.Msg {
	return &dns.Msg{MsgHdr: dns.MsgHdr{Response: true, Authoritative: true}, Compress: true, Answer: answer}
}

// announcement answers every question: it has all addresses, and a record which says that there are no other
// types (RFC 6762, 6.1 and 6.2).
func (h *host) announcement() *dns.Msg {
	m := response(h.records(dns.TypeANY, dns.ClassINET|cacheFlush, ttl))
	var types []uint16
	for _, rr := range m.Answer {
		types = append(types, rr.Header().Rrtype)
	}
	m.Extra = []dns.RR{&dns.NSEC{
		Hdr: dns.RR_Header{Name: h.name, Rrtype: dns.TypeNSEC, Class: dns.ClassINET | cacheFlush, Ttl: ttl}, NextDomain: h.name, TypeBitMap: slices.Compact(types),
	}}
	return m
}

// withdrawal removes the records from caches (RFC 6762, 10.1).
func (h *host) withdrawal() *dns.Msg { return response(h.records(dns.TypeANY, dns.ClassINET, 0)) }

// legacyReply answers a conventional DNS query (RFC 6762, 6.7).
func (h *host) legacyReply(id uint16, q dns.Question) *dns.Msg {
	m := response(h.records(q.Qtype, dns.ClassINET, legacyTTL))
	m.Id, m.Question = id, []dns.Question{q}
	return m
}

// addressesIn returns the addresses that the records have for the name, sorted, if their TTL is at least minTTL.
func (h *host) addressesIn(records []dns.RR, minTTL uint32) (out []netip.Addr) {
	for _, rr := range records {
		var a netip.Addr
		switch rr := rr.(type) {
		case *dns.A:
			a, _ = netip.AddrFromSlice(rr.A.To4())
		case *dns.AAAA:
			a, _ = netip.AddrFromSlice(rr.AAAA)
		}
		if a.IsValid() && rr.Header().Ttl >= minTTL && strings.EqualFold(rr.Header().Name, h.name) {
			out = append(out, a)
		}
	}
	slices.SortFunc(out, netip.Addr.Compare)
	return out
}

// conflicts reports whether the message is a response with another address for the name (RFC 6762, 9).
func (h *host) conflicts(m *message) bool {
	return m.Response && m.from.Port() == port &&
		slices.ContainsFunc(h.addressesIn(slices.Concat(m.Answer, m.Ns, m.Extra), 1), func(a netip.Addr) bool { return !slices.Contains(h.addrs, a) })
}

// losesTo reports whether the message is a simultaneous probe with later data (RFC 6762, 8.2).
func (h *host) losesTo(m *message) bool {
	return !m.Response && slices.CompareFunc(h.addrs, h.addressesIn(m.Ns, 0), netip.Addr.Compare) < 0
}

// question returns a question for the name whose answer the sender does not know already (RFC 6762, 7.1).
func (h *host) question(m *message) (dns.Question, bool) {
	known := h.addressesIn(m.Answer, ttl/2)
	for _, q := range m.Question {
		if class := q.Qclass &^ cacheFlush; m.Response || class != dns.ClassINET && class != dns.ClassANY || !strings.EqualFold(q.Name, h.name) {
			continue
		}
		answer := h.addressesIn(h.records(q.Qtype, dns.ClassINET, ttl), 0)
		if len(answer) == 0 || slices.ContainsFunc(answer, func(a netip.Addr) bool { return !slices.Contains(known, a) }) {
			return q, true
		}
	}
	return dns.Question{}, false
}
