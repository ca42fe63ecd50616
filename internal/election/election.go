// Package election decides which node owns an address.
//
// It is pure. Every speaker computes the same owner from the same candidates and records. While the
// speakers have different views, the epochs of the records order the owners, so that at most one of
// them keeps the address.
package election

import (
	"cmp"
	"net/netip"
	"slices"
)

// Record is an ownership record: a node owns an address since an epoch. The zero Record has no
// owner and loses to every other.
type Record struct {
	Owner string `json:"o"` // the node's name; "" if the address has no owner
	Epoch uint64 `json:"e"` // one more than that of the record it replaced
	// Minor says that the owner may have been partitioned with less than half of the speakers when
	// it took over: one of the others may own the address too.
	Minor bool `json:"m,omitempty"`
	// Term orders records before the epoch does. A person raises it to invalidate what an attacker
	// has published with a stolen key.
	Term uint64 `json:"t,omitempty"`
}

// MaxEpoch is the highest epoch: a takeover in every millisecond reaches it after 34 years. It
// is far below where numbers wrap around.
const MaxEpoch = 1 << 40

// maxJump is by how much an epoch may exceed the current one. Between two records that a speaker
// receives there are a few takeovers: those that happened while it was partitioned.
const maxJump = 1 << 16

// Next returns the record with which a node replaces this one.
func (c Record) Next(owner string, minor bool) Record {
	return Record{Owner: owner, Epoch: min(c.Epoch, MaxEpoch-1) + 1, Minor: minor, Term: c.Term}
}

// InTerm returns the record that its owner publishes in another term. An epoch that takeovers
// cannot have reached starts again, but not at the first one, as the address is not new.
func (c Record) InTerm(term uint64) Record {
	if c.Term != term && c.Epoch > MaxEpoch/2 {
		c.Epoch = 2
	}
	c.Term = term
	return c
}

// Plausible reports whether next can follow this record, which is the current one: no takeover
// creates any other.
func (c Record) Plausible(next Record) bool {
	if next.Epoch > MaxEpoch || next.Owner == "" {
		return false
	}
	return c == Record{} || next.Term > c.Term || next.Epoch <= c.Epoch+maxJump
}

// Compare orders the records of one address: the later term wins, then the higher epoch. Of two
// with the same epoch, whose owners did not receive each other's record, the one that is not minor
// wins, then the lower name.
func (c Record) Compare(o Record) int {
	return cmp.Or(cmp.Compare(c.Term, o.Term), cmp.Compare(c.Epoch, o.Epoch), compareMinor(c, o), cmp.Compare(o.Owner, c.Owner))
}

func compareMinor(c, o Record) int {
	switch {
	case c.Minor == o.Minor:
		return 0
	case c.Minor:
		return -1
	default:
		return 1
	}
}

// Load is how many addresses each node owns, and how many it should own at most.
type Load struct {
	Of   map[string]int
	Most int
}

// NewLoad returns a Load of no addresses, for so many addresses and nodes: no node should own more
// than 1.25 x a fair share, and one. ("Consistent Hashing with Bounded Loads", Mirrokni, Thorup and
// Zadimoghaddam, 2018.)
func NewLoad(total, nodes int) Load {
	return Load{Of: map[string]int{}, Most: total*5/(4*max(nodes, 1)) + 1}
}

// Move counts an address for its next owner; "" means no owner.
func (l Load) Move(from, to string) {
	if from == to {
		return
	}
	if from != "" {
		l.Of[from]--
	}
	if to != "" {
		l.Of[to]++
	}
}

// Owner returns the node that should own addr, or "" if choose is empty. The current owner keeps
// the address while it is in mayStay, which is sorted. Otherwise the node of choose with the
// highest score gets it, among those that do not own too many already. So every speaker finds the
// same owner, and the addresses of a failed node spread over all others. An address that never had
// an owner goes to the node with the fewest addresses: a node that has just joined gets the next
// ones.
func Owner(addr netip.Addr, mayStay, choose []string, current Record, load Load) string {
	if _, stays := slices.BinarySearch(mayStay, current.Owner); stays {
		return current.Owner
	}
	// The node with the highest score usually has room, and then the other nodes' load does not
	// matter.
	if first := best(addr, choose, func(string) int { return 0 }); first == "" || load.excess(first, current) == 0 {
		return first
	}
	return best(addr, choose, func(node string) int { return load.excess(node, current) })
}

// First returns the node with the highest score for the address; avoid only if there is no other.
func First(addr netip.Addr, nodes []string, avoid string) string {
	return best(addr, nodes, func(node string) int {
		if node == avoid {
			return 1
		}
		return 0
	})
}

// Ranked returns the nodes by their scores for the address, the highest first.
func Ranked(addr netip.Addr, nodes []string) []string {
	begun := begin(addr)
	return slices.SortedFunc(slices.Values(nodes), func(x, y string) int {
		return cmp.Or(cmp.Compare(score(begun, y), score(begun, x)), cmp.Compare(x, y))
	})
}

// best returns the node with the least excess; of those, the one with the highest score.
func best(addr netip.Addr, nodes []string, excess func(string) int) string {
	owner, least, highest := "", 0, uint64(0)
	begun := begin(addr)
	for i, node := range nodes {
		e, s := excess(node), score(begun, node)
		if i == 0 || cmp.Or(cmp.Compare(e, least), cmp.Compare(highest, s), cmp.Compare(node, owner)) < 0 {
			owner, least, highest = node, e, s
		}
	}
	return owner
}

// excess is what counts against a node: for a new address all that it owns, otherwise what exceeds
// the most that it should own.
func (l Load) excess(node string, current Record) int {
	if current == (Record{}) {
		return l.Of[node]
	}
	return max(0, l.Of[node]+1-l.Most)
}

// begin returns the part of a score that is the same for all nodes.
func begin(addr netip.Addr) uint64 {
	h := uint64(fnvOffset)
	for _, c := range addr.As16() {
		h = (h ^ uint64(c)) * fnvPrime
	}
	return h
}

// score returns the rendezvous weight of a node for an address (Thaler and Ravishankar, "Using
// name-based mappings to increase hit rates", 1998).
func score(begun uint64, node string) uint64 {
	h := begun
	for i := range len(node) {
		h = (h ^ uint64(node[i])) * fnvPrime
	}
	return mix(h)
}

// The parameters of the 64-bit FNV-1a hash. Package hash/fnv has it in a form that allocates, and
// after a failure it is computed for each address of the node and each other node.
const (
	fnvOffset = 0xcbf29ce484222325
	fnvPrime  = 0x100000001b3
)

// mix spreads FNV's weak high bits, so that names which differ only in the last character have
// different scores (the finalizer of MurmurHash3).
func mix(x uint64) uint64 {
	x ^= x >> 33
	x *= 0xff51afd7ed558ccd
	x ^= x >> 33
	x *= 0xc4ceb9fe1a85ec53
	return x ^ x>>33
}
