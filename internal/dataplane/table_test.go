package dataplane

import (
	"errors"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/nftables"

	"github.com/fairlead-lb/fairlead/internal/linuxtest"
)

// ruleset returns what nft shows of the table.
func ruleset(t *testing.T) string {
	t.Helper()
	out, err := exec.Command("nft", "list", "ruleset").CombinedOutput()
	if errors.Is(err, exec.ErrNotFound) {
		t.Skip("nft is not installed")
	}
	if err != nil {
		t.Fatalf("nft: %v\n%s", err, out)
	}
	return string(out)
}

func addresses(list ...string) (out Addresses) {
	for _, a := range list {
		out = out.With(netip.MustParseAddr(a), true)
	}
	return out
}

// The kernel has the rules that are documented at create, with the addresses of the last Apply, and
// nothing after Close.
func TestTable(t *testing.T) {
	linuxtest.OwnNetwork(t)
	var table Table
	defer table.Close()
	apply := func(addrs Addresses) string {
		t.Helper()
		if err := table.Apply(addrs); err != nil {
			t.Fatal(err)
		}
		return ruleset(t)
	}
	first := addresses("192.0.2.100", "2001:db8::100")
	got := apply(first)
	for _, want := range []string{
		"table inet fairlead", "flags owner", "type filter hook forward priority filter + 10; policy accept;",
		"ip daddr @ipv4 goto unserved", "ip6 daddr @ipv6 goto unserved", "ct state invalid drop", "ip daddr @ipv4-recent drop",
		`iif != "lo" ip daddr @ipv4 icmp type echo-request drop`, `iif != "lo" ip6 daddr @ipv6 icmpv6 type echo-request drop`,
		"reject with tcp reset", "reject", "192.0.2.100", "2001:db8::100", "192.0.2.100 expires",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
	got = apply(first.With(netip.MustParseAddr("192.0.2.101"), true).Without(netip.MustParseAddr("2001:db8::100")))
	if !strings.Contains(got, "elements = { 192.0.2.100, 192.0.2.101 }") || strings.Contains(got, "elements = { 2001:db8::100 }") {
		t.Errorf("the sets are wrong:\n%s", got)
	}
	if table.Close(); ruleset(t) != "" {
		t.Errorf("there is something left:\n%s", ruleset(t))
	}
}

// Ten thousand addresses are more than one message can have.
func TestManyAddresses(t *testing.T) {
	linuxtest.OwnNetwork(t)
	var table Table
	defer table.Close()
	var all Addresses
	for i, a := 0, netip.MustParseAddr("10.0.0.1"); i < 10_000; i, a = i+1, a.Next() {
		all = all.With(a, true)
	}
	if err := table.Apply(all); err != nil {
		t.Fatal(err)
	}
	if got := ruleset(t); !strings.Contains(got, "10.0.39.16") {
		t.Errorf("the last address is missing in a ruleset of %d bytes", len(got))
	}
}

// Another program cannot remove the table, and one with the same name is an error until it is gone.
func TestOwner(t *testing.T) {
	linuxtest.OwnNetwork(t)
	var first, second Table
	defer first.Close()
	defer second.Close()
	if err := first.Apply(addresses("192.0.2.100")); err != nil {
		t.Fatal(err)
	}
	other, err := nftables.New()
	if err != nil {
		t.Fatal(err)
	}
	other.FlushRuleset()
	_ = other.Flush()
	if !strings.Contains(ruleset(t), "192.0.2.100") {
		t.Error("another program removed the table")
	}
	if err := second.Apply(addresses("192.0.2.101")); err == nil {
		t.Error("two tables with one name")
	}
	first.Close()
	if err := second.Apply(addresses("192.0.2.101")); err != nil {
		t.Errorf("after the first one is gone: %v", err)
	}
}

func TestPause(t *testing.T) {
	linuxtest.OwnNetwork(t)
	resume, err := Pause([]netip.Addr{netip.MustParseAddr("192.0.2.5"), netip.MustParseAddr("2001:db8::5")})
	if err != nil {
		t.Fatal(err)
	}
	got := ruleset(t)
	for _, want := range []string{`iif != "lo" ip daddr 192.0.2.5 tcp flags`, `iif != "lo" ip6 daddr 2001:db8::5 tcp flags`} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, got)
		}
	}
	if resume(); ruleset(t) != "" {
		t.Errorf("there is something left:\n%s", ruleset(t))
	}
}
