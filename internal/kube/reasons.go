package kube

import (
	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/lb"
)

// ReasonSections has the texts of the reasons of conditions on the kinds of this API, and of
// events. The reasons of the allocator and the speakers are in package lb.
var ReasonSections = []lb.ReasonSection{
	{Title: "Reasons of the condition Ready on the kinds of this API", Reasons: []lb.ReasonText{
		{
			Name:    v1alpha1.ReasonAccepted,
			On:      "IPAddressPool, L2Advertisement, BGPAdvertisement Ready",
			Meaning: "the object is in effect as written",
		},
		{
			Name:    v1alpha1.ReasonInvalid,
			Code:    "FL3001",
			On:      "IPAddressPool, IPAddressClaim, L2Advertisement, BGPAdvertisement, BGPPeer Ready",
			Meaning: "the object is not valid. The API refuses such objects, so it was stored before the rule existed",
			Fix:     "correct the field that the message names",
		},
		{
			Name:    v1alpha1.ReasonOverlap,
			Code:    "FL3002",
			On:      "IPAddressPool Ready",
			Meaning: "a pool has addresses that an older pool has too",
			Fix:     "change spec.addresses of one of the two pools",
		},
		{
			Name:    v1alpha1.ReasonHostAnswersAll,
			Code:    "FL3003",
			On:      "IPAddressPool Ready",
			Meaning: "another host answers for every address of the pool that was probed before its announcement. Services keep the addresses that they have",
			Fix:     "find the host by its MAC address and turn off proxy ARP, an NDP proxy or the other load balancer on it, or remove the range that it answers for from spec.addresses",
		},
		{
			Name:    v1alpha1.ReasonNoPrefix,
			Code:    "FL3020",
			On:      "IPAddressPool Ready",
			Meaning: "the nodes have no preferred global IPv6 prefix on the interface of spec.prefixFrom. Services keep their addresses",
			Fix:     "check spec.prefixFrom, and that the nodes accept router advertisements although they forward (net.ipv6.conf.INTERFACE.accept_ra=2)",
		},
		{
			Name:    v1alpha1.ReasonTooManyPrefixes,
			Code:    "FL3021",
			On:      "IPAddressPool Ready",
			Meaning: "the nodes have more than three preferred prefixes, and the pool does not use the newest",
			Fix:     "have the router deprecate old prefixes, or shorten their preferred lifetime there; or find the host that advertises the others",
		},
		{
			Name:    v1alpha1.ReasonLeaseUnusable,
			Code:    "FL3022",
			On:      "IPAddressPool Ready",
			Meaning: "a DHCP server has leased an address that a node, a router or another pool has. No Service gets it",
			Fix:     "remove the address from the range of the DHCP server",
		},
		{
			Name:    v1alpha1.ReasonDisabled,
			Code:    "FL3004",
			On:      "IPAddressPool Ready",
			Meaning: "spec.disabled of the pool is set, so the pool assigns nothing new",
			Fix:     "remove spec.disabled when the pool should assign addresses again",
		},
		{
			Name:    v1alpha1.ReasonInUse,
			Code:    "FL3005",
			On:      "IPAddressPool, IPAddressClaim Ready",
			Meaning: "the pool or claim is being deleted, and waits until Services have released its addresses",
			Fix:     "delete the Services that the message names, or request other addresses for them; the object is deleted when its last address is released",
		},
		{
			Name:    v1alpha1.ReasonPoolNotFound,
			Code:    "FL3006",
			On:      "L2Advertisement, BGPAdvertisement Ready",
			Meaning: "the object names a pool that does not exist",
			Fix:     "create the pool, or correct its name in spec.ipAddressPools",
		},
		{
			Name:    v1alpha1.ReasonPeerNotFound,
			Code:    "FL3007",
			On:      "BGPAdvertisement Ready",
			Meaning: "the object names a BGPPeer that does not exist",
			Fix:     "create the BGPPeer, or correct its name in spec.peers",
		},
		{
			Name:    v1alpha1.ReasonCommunityNotFound,
			Code:    "FL3008",
			On:      "BGPAdvertisement Ready",
			Meaning: "the object uses an alias that no Community has",
			Fix:     "create a Community with the alias, or correct the alias in spec.communities",
		},
		{
			Name:    v1alpha1.ReasonBFDProfileNotFound,
			Code:    "FL3009",
			On:      "BGPPeer Ready",
			Meaning: "the peer names a BFDProfile that does not exist",
			Fix:     "create the BFDProfile, or correct its name in spec.bfdProfile; the session continues without BFD",
		},
		{
			Name:    v1alpha1.ReasonSecretNotFound,
			Code:    "FL3010",
			On:      "BGPPeer Ready",
			Meaning: "the password Secret of the peer or of its BFDProfile, or its key, does not exist",
			Fix:     "create the Secret in the namespace of Fairlead, with the key that spec.passwordSecret names",
		},
		{
			Name:    v1alpha1.ReasonNoDefaultGateway,
			Code:    "FL3019",
			On:      "BGPPeer Ready",
			Meaning: "a node has no default gateway of the family in spec.defaultGateway",
			Fix:     "add a default route by an Ethernet interface to the node, or exclude the node with nodeSelectors",
		},
		{
			Name:    v1alpha1.ReasonPeerConflict,
			Code:    "FL3011",
			On:      "BGPPeer Ready",
			Meaning: "an older BGPPeer is the same router for some node",
			Fix:     "delete one of them, or select different nodes with nodeSelectors",
		},
		{
			Name:    v1alpha1.ReasonContradiction,
			Code:    "FL3012",
			On:      "BGPAdvertisement Ready",
			Meaning: "another advertisement has other attributes for the same routes, or two Community objects have different values for an alias",
			Fix:     "set the same value in both, or select other pools, peers or nodes",
		},
		{
			Name:    v1alpha1.ReasonNoNodes,
			Code:    "FL3013",
			On:      "BGPPeer Ready",
			Meaning: "no node with a speaker matches the node selectors of the object",
			Fix:     "have spec.nodeSelectors select nodes that run a speaker, or label nodes",
		},
		{
			Name:    v1alpha1.ReasonEstablished,
			On:      "BGPPeer Ready",
			Meaning: "every session with the peer that should be established is",
		},
		{
			Name:    v1alpha1.ReasonNotEstablished,
			Code:    "FL3014",
			On:      "BGPPeer Ready",
			Meaning: "a session with the peer that should be established is not",
			Fix:     "read the message: it has the reason of each node",
		},
		{
			Name:    v1alpha1.ReasonBound,
			On:      "IPAddressClaim Ready",
			Meaning: "the claim's addresses are in use by a Service",
		},
		{
			Name:    v1alpha1.ReasonReserved,
			On:      "IPAddressClaim Ready",
			Meaning: "the claim has its addresses, and no Service uses them now",
		},
		{
			Name:    v1alpha1.ReasonAnnouncing,
			On:      "Speaker Ready",
			Meaning: "the speaker is connected to the others, and announces its addresses",
		},
		{
			Name:    v1alpha1.ReasonCannotAnnounce,
			Code:    "FL3015",
			On:      "Speaker Ready",
			Meaning: "the speaker cannot open an interface on which it should announce",
			Fix:     "give the speaker the capability NET_RAW and the host's network, and do not disable IPv6 on interfaces that announce IPv6 addresses; until then, other nodes announce what this one cannot",
		},
		{
			Name:    v1alpha1.ReasonJoining,
			Code:    "FL3016",
			On:      "Speaker Ready",
			Meaning: "the speaker joins the other speakers; until then it announces nothing",
			Fix:     "wait a few seconds; if the speaker does not join then, open port 7946 (TCP and UDP) between all nodes",
		},
		{
			Name:    v1alpha1.ReasonStopping,
			Code:    "FL3017",
			On:      "Speaker Ready",
			Meaning: "the speaker hands over its addresses before it stops",
		},
		{
			Name:    v1alpha1.ReasonRunningFromSavedState,
			Code:    "FL3018",
			On:      "Speaker Ready",
			Meaning: "the speaker started while the API server did not answer, and announces what it had saved on the node",
			Fix:     "start the API server; if other speakers read from it, read the log of the one on node NAME: it may lack a permission",
		},
	}},
	{Title: "Reasons of the condition EndpointValid on a Speaker, and of Ready while the speaker does not participate for such a reason", Reasons: []lb.ReasonText{
		{
			Name:    v1alpha1.ReasonValid,
			On:      "Speaker EndpointValid",
			Meaning: "the endpoint is unique, and has the address family of the other speakers",
		},
		{
			Name:    v1alpha1.ReasonDuplicateEndpoint,
			Code:    "FL4001",
			On:      "Speaker EndpointValid, Ready",
			Meaning: "another speaker has the same endpoint, as where every machine reports the address of its NAT interface as InternalIP (Vagrant: 10.0.2.15). Only the one whose Speaker object is the oldest announces",
			Fix:     "set kubelet's --node-ip on each node that the message names to an address that the other nodes reach, or set the speaker's --gossip-bind-address; the speakers then participate without a restart",
		},
		{
			Name:    v1alpha1.ReasonAddressFamilyDiffers,
			Code:    "FL4002",
			On:      "Speaker EndpointValid, Ready",
			Meaning: "some speakers have an IPv4 endpoint and some an IPv6 one, and these cannot talk to each other. Only the family of more speakers announces",
			Fix:     "give all nodes an InternalIP of one family (kubelet's --node-ip); the order of InternalIPs does not matter. If all nodes have IPv6 and only some have IPv4, set --gossip-ip-family=IPv6 on all speakers",
		},
		{
			Name:    v1alpha1.ReasonNoUsableAddress,
			Code:    "FL4003",
			On:      "Speaker EndpointValid, Ready",
			Meaning: "the Node has no InternalIP on which other nodes can reach it: none at all, or only loopback and link-local addresses",
			Fix:     "set kubelet's --node-ip on node NAME, or the speaker's --gossip-bind-address",
		},
		{
			Name:    v1alpha1.ReasonAddressNotLocal,
			Code:    "FL4004",
			On:      "Speaker EndpointValid, Ready",
			Meaning: "no interface of the machine has the Node's InternalIP, as behind NAT",
			Fix:     "set kubelet's --node-ip on node NAME to an address of the machine, or set the speaker's --gossip-bind-address",
		},
	}},
	{Title: "Reasons of the conditions Moved and KubeProxyHealthy on a Speaker", Reasons: []lb.ReasonText{
		{
			Name:    v1alpha1.ReasonMoving,
			On:      "Speaker Moved",
			Meaning: "the speaker takes addresses over",
		},
		{
			Name:    v1alpha1.ReasonMoved,
			On:      "Speaker Moved",
			Meaning: "the speaker has taken over the addresses that a user moved to it",
		},
		{
			Name:    v1alpha1.ReasonRefused,
			Code:    "FL4101",
			On:      "Speaker Moved",
			Meaning: "the speaker could not take over all addresses that a user moved to it",
			Fix:     "read the message: it has the reason of each address",
		},
		{
			Name:    v1alpha1.ReasonHealthy,
			On:      "Speaker KubeProxyHealthy",
			Meaning: "kube-proxy reports that it is healthy",
		},
		{
			Name:    v1alpha1.ReasonUnhealthy,
			Code:    "FL4102",
			On:      "Speaker KubeProxyHealthy",
			Meaning: "kube-proxy reports that it is not healthy; other nodes are preferred",
			Fix:     "read the log of kube-proxy: kubectl get pods -n kube-system -o wide --field-selector spec.nodeName=NAME",
		},
		{
			Name:    v1alpha1.ReasonNoAnswer,
			Code:    "FL4103",
			On:      "Speaker KubeProxyHealthy",
			Meaning: "kube-proxy, which answered before, does not answer on port 10256 any more; other nodes are preferred",
			Fix:     "check that kube-proxy runs: kubectl get pods -n kube-system -o wide --field-selector spec.nodeName=NAME",
		},
	}},
	{Title: "Reasons of the condition NetworkReady on a Speaker", On: "Speaker NetworkReady", Reasons: []lb.ReasonText{
		{
			Name:    v1alpha1.ReasonChecksPassed,
			Meaning: "no kernel setting or network condition of the node interferes with announcing",
		},
		{
			Name:    v1alpha1.ReasonStrictARPMissing,
			Code:    "FL4201",
			Meaning: "kube-proxy in IPVS mode, or kube-router, has the Services' addresses on an interface, and the kernel answers for all of them",
			Fix:     "set ipvs.strictARP: true in the configuration of kube-proxy, and restart kube-proxy; kube-router only needs a restart",
		},
		{
			Name:    v1alpha1.ReasonAddressHeld,
			Code:    "FL4202",
			Meaning: "an interface of the node has a Service's address itself",
			Fix:     "remove the address from the interface that the message names",
		},
		{
			Name:    v1alpha1.ReasonDHCPInPool,
			Code:    "FL4203",
			Meaning: "a DHCP server assigns addresses that a pool has, so a host can get the address of a Service",
			Fix:     "remove the pool's addresses from the range of the DHCP server, or add them to spec.excludes of the pool; the speaker forgets an address of the DHCP server a day after it was last seen, and when the speaker restarts",
		},
		{
			Name:    v1alpha1.ReasonDuplicateNodeName,
			Code:    "FL4204",
			Meaning: "another machine runs a speaker with this node's name. The machine that was there first announces, the other one does not",
			Fix:     "give the other machine, whose address the message has, a hostname of its own, and restart its kubelet and its speaker",
		},
		{
			Name:    v1alpha1.ReasonReceivesNothing,
			Code:    "FL4205",
			Meaning: "the node receives nothing from its network: no heartbeat of another speaker, and no reply of its gateway or of a client. It takes over no address, as it may be the node that has failed",
			Fix:     "check the cable, the switch port and the VLAN of node NAME",
		},
		{
			Name:    v1alpha1.ReasonInterfaceSilent,
			Code:    "FL4206",
			Meaning: "an interface of the node is up, and neither the other nodes nor the gateway answer there, while the gossip reaches other nodes. Other nodes announce the addresses of its network if they can",
			Fix:     "check the cable, the switch port and the VLAN of the interface that the message names. To turn the check off, start the speakers with --path-check=false",
		},
		{
			Name:    v1alpha1.ReasonGossipUnreachable,
			Code:    "FL4207",
			Meaning: "another node still answers for addresses that this one would take over or announces, but its speaker cannot be reached. Addresses stay where they are",
			Fix:     "allow TCP and UDP port 7946 (gossip.port of the chart) between the nodes",
		},
		{
			Name:    v1alpha1.ReasonPacketLoss,
			Code:    "FL4212",
			Meaning: "the node loses clearly more packets than the other nodes, or did so in the last 30 s. Other nodes announce its addresses if they can",
			Fix:     "check the cable, the switch port and the interface of node NAME: ip -s link",
		},
		{
			Name:    v1alpha1.ReasonNotForwarding,
			Code:    "FL4208",
			Meaning: "the node does not forward packets",
			Fix:     "set the sysctl that the message names on node NAME",
		},
		{
			Name:    v1alpha1.ReasonStrictReversePath,
			Code:    "FL4209",
			Meaning: "the node drops packets that come in by another interface than its route back (rp_filter)",
			Fix:     "set rp_filter of the interface to 2 on node NAME",
		},
		{
			Name:    v1alpha1.ReasonBridgeKeepsARP,
			Code:    "FL4210",
			Meaning: "the node announces on a bridge with a port that drops gratuitous ARP",
			Fix:     "set the option of the bridge port that the message names on node NAME",
		},
		{
			Name:    v1alpha1.ReasonWireless,
			Code:    "FL4211",
			Meaning: "the node announces on Wi-Fi",
			Fix:     "announce on a wired interface: name it in spec.interfaces of the L2Advertisement",
		},
		{
			Name:    v1alpha1.ReasonDataplaneFailed,
			Code:    "FL4213",
			Meaning: "speaker.dataplane.enabled is set, and the speaker cannot write its nftables table. The node announces as usual, but does not reject packets for closed ports",
			Fix:     "give the speaker the capability NET_ADMIN. The node needs Linux 5.12 or later with nftables",
		},
	}},
	{Title: "Reasons of the condition ClockInSync on a Speaker", On: "Speaker ClockInSync", Reasons: []lb.ReasonText{
		{
			Name:    v1alpha1.ReasonInSync,
			Meaning: "the node's clock is within five seconds of the API server's",
		},
		{
			Name:    v1alpha1.ReasonClockOff,
			Code:    "FL4301",
			Meaning: "the node's clock is more than five seconds from the API server's",
			Fix:     "fix NTP on node NAME: chronyc tracking, timedatectl; NTP servers must be able to answer it (UDP port 123). If all nodes have this reason, fix the clock of the API server. Announcing does not depend on it",
		},
	}},
	{Title: "Reasons of the condition StateSaved on a Speaker", On: "Speaker StateSaved", Reasons: []lb.ReasonText{
		{
			Name:    v1alpha1.ReasonSaved,
			Meaning: "the speaker saves on the node what it needs to start without the API server",
		},
		{
			Name:    v1alpha1.ReasonSaveFailed,
			Code:    "FL4401",
			Meaning: "the speaker cannot save its state on the node: if it starts while the API server is down, it announces nothing, or what it saved before",
			Fix:     "make room on the disk of node NAME, or allow the speaker to write to its --state-dir: the message has the error. If SELinux is enforcing, label the directory: chcon -R -t container_file_t /var/lib/fairlead",
		},
	}},
	{Title: "Reasons of the events that are recorded about Services", On: "events of Services", Reasons: []lb.ReasonText{
		{
			Name:    v1alpha1.EventAssigned,
			Meaning: "addresses were assigned to the Service; the message says why these ones",
		},
		{
			Name:    v1alpha1.EventAssignmentFailed,
			Meaning: "the Service cannot have the addresses that it requests",
			Fix:     "read the condition fairlead.dev/AddressAssigned of the Service",
		},
		{
			Name:    v1alpha1.EventReleased,
			Meaning: "the Service has released addresses",
		},
		{
			Name:    v1alpha1.EventRetiring,
			Meaning: "an address of the Service is no longer in its pool; the Service keeps it. To get another address, delete the Service and create it again",
		},
		{
			Name:    v1alpha1.EventConflict,
			Meaning: "the Service cannot keep an address, because another Service or host has it",
			Fix:     "read the message: it names the host or Service that has the address",
		},
		{
			Name:    v1alpha1.EventAnnounced,
			Meaning: "the Service's addresses are announced; the message has the nodes",
		},
		{
			Name:    v1alpha1.EventOwnerChanged,
			Meaning: "another node announces an address by layer 2; the message has both nodes. After 4 in a row there is at most one in 5 minutes",
		},
		{
			Name:    v1alpha1.EventNotAnnounced,
			Meaning: "an address of the Service is not announced, or clients cannot use it. There is one event for each change of the reason; more than 4 in 20 minutes are delayed",
			Fix:     "read the message: it has the reason and the fix",
		},
	}},
}

// reasonText returns the text of the reason of a condition on an object of this API.
func reasonText(name string) lb.ReasonText {
	for _, s := range ReasonSections {
		for i := range s.Reasons {
			if s.Reasons[i].Name == name {
				return s.Reasons[i]
			}
		}
	}
	return lb.ReasonFrom(name).Text()
}

// ReasonCode returns the code of findings about the reason of a condition on an object of this API,
// or "".
func ReasonCode(name string) string { return reasonText(name).Code }

// ReasonMeaning returns what the reason of a condition on an object of this API means.
func ReasonMeaning(name string) string { return reasonText(name).Meaning }

// ReasonFix returns what to do about the reason of a condition on an object of this API, or "".
func ReasonFix(name string) string { return reasonText(name).Fix }

// ReasonFixOn is ReasonFix for a node.
func ReasonFixOn(node, name string) string { return reasonText(name).FixOn(node) }
