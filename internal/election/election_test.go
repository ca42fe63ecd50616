package election

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
)

var vip = netip.MustParseAddr("192.0.2.10")

func TestOwner(t *testing.T) {
	all := []string{"n1", "n2", "n3"}
	first := Owner(vip, all, all, Record{}, Load{})
	tests := []struct {
		name       string
		candidates []string
		current    Record
		want       string
	}{
		{"no candidate, no owner", nil, Record{Owner: "n9", Epoch: 4}, ""},
		{"the order of candidates does not matter", []string{"n3", "n2", "n1"}, Record{}, first},
		{"an owner that may stay stays", all, Record{Owner: "n2", Epoch: 1}, "n2"},
		{"even if it would not be chosen again", []string{"n3"}, Record{Owner: "n1", Epoch: 1}, "n1"},
		{"an owner that may not stay is replaced", all, Record{Owner: "n9", Epoch: 7}, first},
		{"a single candidate owns", []string{"n3"}, Record{}, "n3"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if got := Owner(vip, all, tt.candidates, tt.current, Load{}); got != tt.want {
				t.Errorf("Owner = %q, want %q", got, tt.want)
			}
		})
	}
}

func TestRecordCompareOrdersAnyTwoNodesAlike(t *testing.T) {
	records := []Record{
		{}, {Owner: "n2", Epoch: 1, Minor: true}, {Owner: "n1", Epoch: 1, Minor: true}, {Owner: "n2", Epoch: 1}, {Owner: "n1", Epoch: 1},
		{Owner: "n3", Epoch: 2, Minor: true},
	}
	for i, a := range records {
		for j, b := range records {
			got := a.Compare(b)
			if got != -b.Compare(a) {
				t.Errorf("%v and %v: not antisymmetric", a, b)
			}
			if (i < j) != (got < 0) {
				t.Errorf("Compare(%v, %v) = %d; the list is in rising order", a, b, got)
			}
		}
	}
}

// The addresses of a failed node must spread over all others, and no address of another node may
// move. No node ends with more than 1.25 x the fair share, and one (invariant L3).
func TestOwnerSpreadsAndMovesOnlyWhatItMust(t *testing.T) {
	for _, addresses := range []int{1, 7, 30, 500, 3000} {
		nodes := []string{"node-1", "node-2", "node-3", "node-4"}
		records := map[netip.Addr]Record{}
		place := func(alive []string) map[string]int {
			load := NewLoad(addresses, len(alive))
			for _, c := range records {
				load.Of[c.Owner]++
			}
			addr := netip.MustParseAddr("10.0.0.0")
			for range addresses {
				addr = addr.Next()
				was := records[addr]
				owner := Owner(addr, alive, alive, was, load)
				if owner != was.Owner {
					if slices.Contains(alive, was.Owner) {
						t.Fatalf("%s moved from %s to %s though %s stayed", addr, was.Owner, owner, was.Owner)
					}
					load.Of[owner]++
					records[addr] = Record{Owner: owner, Epoch: was.Epoch + 1}
				}
			}
			for _, n := range alive {
				if load.Of[n] > load.Most {
					t.Errorf("%d addresses on %d nodes: %s owns %d, at most %d is fair", addresses, len(alive), n, load.Of[n], load.Most)
				}
			}
			return load.Of
		}
		if got := place(nodes); addresses >= 4 && slices.Max(slices.Collect(maps.Values(got))) > addresses/4+1 {
			t.Errorf("new addresses do not go to the node with the fewest: %v", got)
		}
		place(nodes[:3])
		place(nodes[1:3])
	}
}

// A node that joins gets the next addresses, and none that another has.
func TestNewNodeGetsTheNextAddresses(t *testing.T) {
	load := NewLoad(40, 2)
	load.Of["old"] = 30
	both := []string{"old", "new"}
	addr := netip.MustParseAddr("10.0.0.0")
	for range 30 {
		addr = addr.Next()
		owner := Owner(addr, both, both, Record{}, load)
		if owner != "new" {
			t.Fatalf("%s goes to %s: %v", addr, owner, load.Of)
		}
		load.Of[owner]++
	}
	if got := Owner(addr, both, both, Record{Owner: "old", Epoch: 3}, load); got != "old" {
		t.Errorf("an address of a node that stays moves to %s", got)
	}
}

func TestEpochsDoNotWrapAround(t *testing.T) {
	held := Record{Owner: "n1", Epoch: 7}
	for _, c := range []struct {
		next Record
		want bool
		why  string
	}{
		{held.Next("n2", false), true, "a takeover"},
		{Record{Owner: "n2", Epoch: 7 + maxJump}, true, "many takeovers"},
		{Record{Owner: "n2", Epoch: 8 + maxJump}, false, "a jump"},
		{Record{Owner: "n2", Epoch: MaxEpoch, Term: 1}, true, "a later term"},
		{Record{Owner: "n2", Epoch: MaxEpoch + 1, Term: 1}, false, "too high"},
		{Record{Epoch: 8}, false, "no owner"},
		{Record{Owner: "n2", Epoch: 1}, true, "an earlier one"},
	} {
		if got := held.Plausible(c.next); got != c.want {
			t.Errorf("%s: %+v is plausible: %t", c.why, c.next, got)
		}
	}
	if !(Record{}).Plausible(Record{Owner: "n2", Epoch: MaxEpoch}) {
		t.Error("a speaker that has just started hears nothing")
	}
	highest := Record{Owner: "n1", Epoch: MaxEpoch}
	if next := highest.Next("n2", false); next.Epoch != MaxEpoch {
		t.Errorf("after the highest epoch comes %d", next.Epoch)
	}
	if again := highest.InTerm(3); again.Compare(highest) <= 0 || again.Epoch != 2 {
		t.Errorf("in a later term it is %+v", again)
	}
	if same := highest.InTerm(0); same != highest {
		t.Errorf("in the same term it is %+v", same)
	}
}

// The nodes are ranked in the order in which they would take the address over, however they are listed.
func TestRanked(t *testing.T) {
	for a := netip.MustParseAddr("192.0.2.1"); a.As4()[3] < 50; a = a.Next() {
		left := []string{"n1", "n2", "n3", "n4"}
		for _, got := range Ranked(a, []string{"n3", "n1", "n4", "n2"}) {
			if want := Owner(a, nil, left, Record{}, NewLoad(0, 0)); got != want {
				t.Fatalf("%s: of %v, %s is the first, want %s", a, left, got, want)
			}
			left = slices.DeleteFunc(left, func(node string) bool { return node == got })
		}
		if len(left) > 0 {
			t.Errorf("%s: %v have no rank", a, left)
		}
	}
}

func TestFirst(t *testing.T) {
	ranked := Ranked(vip, []string{"n1", "n2", "n3"})
	if got := []string{First(vip, ranked, ""), First(vip, ranked, ranked[0]), First(vip, ranked[2:], ranked[2])}; !slices.Equal(got, ranked) {
		t.Errorf("got %v, want %v", got, ranked)
	}
}
