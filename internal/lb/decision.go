package lb

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// Port is a port of a Service as clients reach it.
type Port struct {
	Protocol string // TCP, UDP or SCTP
	Number   uint16
}

// Compare orders ports by number, then protocol.
func (p Port) Compare(o Port) int {
	return cmp.Or(cmp.Compare(p.Number, o.Number), cmp.Compare(p.Protocol, o.Protocol))
}

// String returns a port such as "TCP port 80".
func (p Port) String() string { return fmt.Sprintf("%s port %d", p.Protocol, p.Number) }

// Request is a request of a Service, or of a claim, for addresses.
type Request struct {
	Holder          Holder
	Created         time.Time // waiting Services are served in this order
	Labels          Labels
	NamespaceLabels Labels

	// Families are the requested families, the first one first. RequireAll says
	// that an address of each is required (RequireDualStack and SingleStack).
	Families   []Family
	RequireAll bool
	// Count is how many addresses of each family are requested; 0 leaves it to the pool. Only the
	// first of a family is ever required.
	Count int

	Pool      string       // the requested pool; "" for any that fits
	Addresses []netip.Addr // the requested addresses; Count has no effect on their families
	Preferred []netip.Addr // tried first when an address is chosen; they never replace one
	Claim     string       // the IPAddressClaim of the namespace that has the addresses; "" for none
	Deleting  bool         // a claim that is being deleted: no other Service can use it

	// ShareKey is the sharing key of Services that may share an address; "" for a Service
	// that shares none. Their Ports must differ.
	ShareKey string
	Ports    []Port // sorted
	// Backends is the pod selector if externalTrafficPolicy is Local, else "". A node then
	// serves only its own pods, so Services with one address need pods on the same nodes: they have
	// the same Backends, or one of them names the address.
	Backends string
}

// Exact returns the addresses of the family that the request names.
func (r *Request) Exact(f Family) (out []netip.Addr) {
	for _, a := range r.Addresses {
		if FamilyOf(a) == f {
			out = append(out, a)
		}
	}
	return out
}

// PerFamily returns how many addresses of the family the holder gets if the first is from the pool.
func (r *Request) PerFamily(f Family, p *Pool) int {
	switch named := len(r.Exact(f)); {
	case named > 0:
		return named
	case r.Holder.Kind == KindClaim || r.Claim != "":
		return 1
	default:
		return max(1, cmp.Or(r.Count, p.AddressCount))
	}
}

// Grant is one address of a Service and the pool it is from.
type Grant struct {
	Addr  netip.Addr
	Pool  string
	Claim string // the IPAddressClaim that reserves the address; "" if there is none
}

// String returns the address with its pool, such as `192.0.2.1 from pool "lan"`.
func (g Grant) String() string {
	if g.Claim != "" {
		return fmt.Sprintf("%s from pool %q (IPAddressClaim %q)", g.Addr, g.Pool, g.Claim)
	}
	return fmt.Sprintf("%s from pool %q", g.Addr, g.Pool)
}

// Decision is the allocator's answer to a Request: the holder's addresses and, for each family
// without one, the pools that were considered and why each refused.
type Decision struct {
	Grants   []Grant
	Refusals []Refusal
	// Picked is why each of Grants is that address and no other:
	// ReasonKept, ReasonLowest, ReasonFreedLongest, ReasonNamed, ReasonShared,
	// ReasonClaimed.
	Picked []Reason
	// Passed are the refusals of pools that were considered before the one that assigned an
	// address.
	Passed []Refusal
	Asked  []netip.Addr // the exact addresses that the request named
	// Conflicts are the addresses that the holder loses because another holder has them.
	Conflicts []Refusal
	// Blocked are those of Grants that are in use elsewhere too, since they were assigned. The
	// holder keeps them until the user requests others.
	Blocked []Blocked
	// Unused are preferred addresses in pools that the holder does not have.
	Unused []netip.Addr
	// Met says that the holder has every required address. One of a second family that is only
	// preferred may be missing.
	Met bool
}

// Complete reports whether every requested address was assigned.
func (d Decision) Complete() bool { return len(d.Refusals) == 0 }

// Addresses returns the granted addresses in the order of the request.
func (d Decision) Addresses() []netip.Addr {
	as := make([]netip.Addr, len(d.Grants))
	for i, g := range d.Grants {
		as[i] = g.Addr
	}
	return as
}

// Reason returns the reason to show: ReasonAssigned if the request is met, else the reason that
// all refusals have, or ReasonNoPoolFits if they differ. ReasonAddressNotInPool counts only if no
// pool has the requested address.
func (d Decision) Reason() Reason {
	if d.Met {
		return ReasonAssigned
	}
	var reason Reason
	for _, r := range d.Refusals {
		switch {
		case reason == 0 || reason == ReasonAddressNotInPool:
			reason = r.Reason
		case r.Reason != reason && r.Reason != ReasonAddressNotInPool:
			return ReasonNoPoolFits
		}
	}
	return reason
}

// String returns the decision in one line. It describes the result and not the way to it, so
// that the same decision, made again, has the same text.
func (d Decision) String() string {
	var parts []string
	for _, g := range d.Grants {
		parts = append(parts, g.String())
	}
	if len(d.Refusals) > 0 {
		head := "no address"
		if len(d.Asked) > 0 {
			head = "cannot assign " + joinAddrs(d.Asked)
		} else if r := d.Refusals[0]; r.Further {
			head = fmt.Sprintf("no further %s address", r.Family)
		} else if len(d.Grants) > 0 {
			head = fmt.Sprintf("no %s address", r.Family)
		}
		parts = append(parts, head+": "+words(d.Refusals))
	}
	text := strings.Join(parts, ", ")
	if len(d.Unused) > 0 {
		text += fmt.Sprintf("; %s is only preferred and replaces no address: request it by the annotation fairlead.dev/loadBalancerIPs", joinAddrs(d.Unused))
	}
	for _, b := range d.Blocked {
		text += "; " + b.String()
	}
	return text
}

// Explanation returns the pool of the address at index i of Grants, why it is that address, and why
// the pools that were considered before refused.
func (d Decision) Explanation(i int) string {
	g := d.Grants[i]
	s := g.String()
	if why := d.Picked[i].Words(); why != "" {
		s += ", " + why
	}
	passed := slices.DeleteFunc(slices.Clone(d.Passed), func(r Refusal) bool { return r.Family != FamilyOf(g.Addr) })
	if len(passed) > 0 {
		s += " (" + words(passed) + ")"
	}
	return s
}

// words joins refusals. One that is the same for both families is listed once.
func words(refusals []Refusal) string {
	var why []string
	for _, r := range refusals {
		if text := r.String(); !slices.Contains(why, text) {
			why = append(why, text)
		}
	}
	return joinFew(why, fewRefusals, "; ")
}

// fewRefusals is how many pools' refusals a message has.
const fewRefusals = 10

func joinAddrs(as []netip.Addr) string {
	s := make([]string, len(as))
	for i, a := range as {
		s[i] = a.String()
	}
	return strings.Join(s, ", ")
}

// Refusal says why a pool assigned no address of a family. The fields after Reason are those
// that the text of the reason needs.
type Refusal struct {
	Pool    string // "" when no one pool refused, as with ReasonNoPool
	Family  Family
	Reason  Reason
	Addr    netip.Addr // the address that was refused
	By      Holder     // the holder of Addr
	Port    Port       // that both use
	Count   int        // addresses in use, or the quota
	Blocked int        // addresses of the pool that are in use elsewhere
	Further bool       // it is for an address besides others of the family
	Other   string     // the older pool, the claim, the sharing key, the field that forbids, or the user of the address
}

// String returns a phrase such as `pool "a": no free IPv4 address (50 in use)`.
func (r Refusal) String() string {
	if r.Pool == "" {
		return r.Words()
	}
	return fmt.Sprintf("pool %s: %s", Quote(r.Pool), r.Words())
}

// Words is String without the name of the pool.
func (r Refusal) Words() string {
	switch r.Reason {
	case ReasonNoPool:
		return "there is no IPAddressPool; create one"
	case ReasonUnknownPool:
		return "there is no such IPAddressPool"
	case ReasonPoolDisabled:
		return "disabled"
	case ReasonPoolDeleting:
		return "being deleted"
	case ReasonPoolOverlap:
		return fmt.Sprintf("overlaps an older pool (%q)", r.Other)
	case ReasonNotAutoAssign:
		return "autoAssign is false and the Service does not request this pool"
	case ReasonNamespaceNotAllowed:
		return "not for this namespace"
	case ReasonServiceNotSelected:
		return "its serviceSelectors do not match the Service's labels"
	case ReasonFamilyAbsent:
		return fmt.Sprintf("has no %s addresses", r.Family)
	case ReasonExhausted:
		if r.Blocked > 0 {
			return fmt.Sprintf("no free %s address (%d in use; nodes, other hosts or other Services have %d)", r.Family, r.Count, r.Blocked)
		}
		return fmt.Sprintf("no free %s address (%d in use)", r.Family, r.Count)
	case ReasonAwaitingLease:
		return fmt.Sprintf("waits for a DHCP lease of an %s address", r.Family)
	case ReasonQuota:
		return fmt.Sprintf("namespace quota reached (maxPerNamespace is %d)", r.Count)
	case ReasonAddressNotInPool:
		return "does not have the address" + parenthesis(r.Other)
	case ReasonFamilyMismatch:
		return fmt.Sprintf("the Service does not ask for %s (%s)", r.Family, r.Addr)
	case ReasonAddressInUse:
		return fmt.Sprintf("the address is in use (by %s)", r.By)
	case ReasonPortConflict, ReasonKeyDiffers, ReasonSharingNotAllowed, ReasonBackendsDiffer:
		return r.cannotShare()
	case ReasonAddressOfNode, ReasonAddressOfRouter, ReasonSubnetAddress, ReasonAddressOfService:
		b := Block{Reason: r.Reason, Holder: r.Other}
		return b.String() + "; " + b.Fix()
	case ReasonClaimNotFound:
		return fmt.Sprintf("there is no IPAddressClaim %s in the namespace", Quote(r.Other))
	case ReasonClaimInUse:
		return fmt.Sprintf("IPAddressClaim %s is in use by %s", Quote(r.Other), r.By)
	case ReasonClaimDeleting:
		return fmt.Sprintf("IPAddressClaim %s is being deleted", Quote(r.Other))
	case ReasonClaimPending:
		return fmt.Sprintf("IPAddressClaim %s has no address yet", Quote(r.Other))
	case ReasonClaimLacksFamily:
		return fmt.Sprintf("IPAddressClaim %s has no %s address", Quote(r.Other), r.Family)
	default:
		return r.Reason.Words()
	}
}

// cannotShare says why an address cannot be shared with its holder.
func (r Refusal) cannotShare() string {
	why := ""
	switch r.Reason {
	case ReasonPortConflict:
		why = fmt.Sprintf("%s uses %s too", r.By, r.Port)
	case ReasonKeyDiffers:
		why = fmt.Sprintf("%s has another allow-shared-ip key, or none", r.By)
	case ReasonSharingNotAllowed:
		why = fmt.Sprintf("%s has it, and spec.sharing of the pool is %s", r.By, r.Other)
	case ReasonBackendsDiffer:
		why = fmt.Sprintf("externalTrafficPolicy and, if it is Local, the selector of %s differ", r.By)
	}
	return fmt.Sprintf("%s cannot be shared: %s", r.Addr, why)
}

func parenthesis(s string) string {
	if s == "" {
		return ""
	}
	return " (" + s + ")"
}
