package lb

import (
	"cmp"
	"net/netip"
	"time"
)

// MDNS says which Services of a pool get a name by multicast DNS.
type MDNS uint8

// The values of MDNS. The zero value is the default of the API.
const (
	MDNSAnnotated MDNS = iota
	MDNSAll
	MDNSNone
)

// Extras is what speakers do for a Service besides announcing it. Most Services have the zero Extras.
type Extras struct {
	Name        string        // for mDNS, without ".local"; "" for none
	NameRefused bool          // a pool of the Service allows no name
	Port        uint16        // TCP port to probe; 0 if there is none that other nodes may connect to
	ProbePeriod time.Duration // 0 if the Service is not probed
}

// ProbedPort returns the TCP port at which the Service is probed, or 0 if no connection is expected to succeed.
func (a *Assignment) ProbedPort(f Family) uint16 {
	if len(a.Ready.Of(f)) == 0 {
		return 0
	}
	return a.Extras.Port
}

// Subject is what an Observation is about: an mDNS name, a DHCP lease or, without Name and ClientID, a probe.
type Subject struct {
	Addr     netip.Addr // not valid for a lease that has none yet
	Port     uint16
	Name     string
	ClientID string
}

// Compare orders subjects by address first.
func (s Subject) Compare(o Subject) int {
	return cmp.Or(s.Addr.Compare(o.Addr), cmp.Compare(s.Port, o.Port), cmp.Compare(s.Name, o.Name), cmp.Compare(s.ClientID, o.ClientID))
}

// Result is what a speaker has found out about a Subject.
type Result struct {
	Reason  Reason
	Message string
	Leased  netip.Addr // the address that a DHCP server has leased in place of the subject's, if it has
}

// Observation is a Result as a speaker reports it.
type Observation struct {
	Subject
	Result
	Since time.Time
}

// Probe is a test of reachability that a node repeats.
type Probe struct {
	To        netip.AddrPort // with port 0, only ARP or NDP is tested
	Interface string
	Routed    bool // the address is reached through a router, and Interface is that of the default route
	Period    time.Duration
}

// Hostname is a name that a node publishes by mDNS on an interface.
type Hostname struct {
	Name      string     // without ".local"
	Addr      netip.Addr // the one that the node owns
	Interface string
	TakenBy   ServiceKey // an older Service with the name, if there is one; then it is not published
}

// HeldLease is a DHCP lease that a node acquires or renews.
type HeldLease struct {
	DHCPClient
	Interface string
}
