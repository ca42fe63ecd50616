package bgp

import (
	"errors"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// A key for TCP-AO can be replaced on a socket. A kernel without TCP-AO is named as the cause.
func TestAOKey(t *testing.T) {
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Close(fd)
	k, router := key{"sesame", lb.TCPAO{Algorithm: "hmac(sha1)", SendID: 1, ReceiveID: 2}}, netip.MustParsePrefix("192.0.2.1/32")
	if err := k.add(fd, router); err != nil {
		if text := (attempt{}).describe(&net.OpError{Err: err}); !strings.Contains(text, "CONFIG_TCP_AO") {
			t.Error(text)
		}
		return
	}
	if err := errors.Join(k.remove(fd, router), k.add(fd, router)); err != nil {
		t.Error(err)
	}
}
