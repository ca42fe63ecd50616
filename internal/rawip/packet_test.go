package rawip

import (
	"net/netip"
	"testing"
)

func TestChecksum(t *testing.T) {
	if got := checksum([]byte{0x00, 0x01, 0xf2, 0x03, 0xf4, 0xf5, 0xf6, 0xf7}); got != ^uint16(0xddf2) { // RFC 1071, 3
		t.Errorf("got %#x", got)
	}
}

func FuzzParse(f *testing.F) {
	for _, a := range []string{"192.0.2.1:68", "[2001:db8::1]:546"} {
		sent := Datagram(nil, netip.MustParseAddrPort(a), netip.MustParseAddrPort(a), []byte("odd"))
		padded := append(sent.marshal(), 0, 0)
		if p, ok := parse(padded); !ok || p.From != sent.From || string(p.Payload[UDPHeader:]) != "odd" {
			f.Errorf("sent %+v, parsed %+v", sent, p)
		}
		f.Add(padded)
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if p, ok := parse(b); ok && (len(p.Payload) < UDPHeader || !p.From.IsValid()) {
			t.Errorf("parsed %+v", p)
		}
	})
}
