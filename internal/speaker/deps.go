package speaker

import (
	"context"
	"net"
	"net/netip"
	"time"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/fairlead-lb/fairlead/internal/clockcheck"
	"github.com/fairlead-lb/fairlead/internal/dataplane"
	"github.com/fairlead-lb/fairlead/internal/dhcpwatch"
	"github.com/fairlead-lb/fairlead/internal/election"
	"github.com/fairlead-lb/fairlead/internal/extras"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/kube/apiconn"
	"github.com/fairlead-lb/fairlead/internal/kubeproxy"
	"github.com/fairlead-lb/fairlead/internal/layer2"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/members"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/netif"
	"github.com/fairlead-lb/fairlead/internal/nodecheck"
	"github.com/fairlead-lb/fairlead/internal/ping"
	"github.com/fairlead-lb/fairlead/internal/plan"
	"github.com/fairlead-lb/fairlead/internal/routing"
	"github.com/fairlead-lb/fairlead/internal/savedstate"
	"github.com/fairlead-lb/fairlead/internal/speakerstatus"
)

// Config is the configuration of a speaker.
type Config struct {
	Node    string
	Bind    netip.Addr // gossip address
	Follow  bool       // follow the Node's address for the gossip
	Family  lb.Family  // of that address, if the Node has one of it
	Port    uint16     // gossip port
	Keys    [][]byte   // of the gossip, as members.Config
	Term    uint64     // of the gossip, as members.Config
	Cluster string     // kube.ClusterID
	Version string
	Class   kube.Class

	Failover    members.Failover
	Routing     routing.Config
	NoPathCheck bool     // interfaces that are up and receive nothing are used like others
	Dataplane   bool     // the kernel rejects packets for closed ports
	Promiscuous []string // names or patterns of interfaces to put into promiscuous mode
	Metrics     *metrics.Speaker
	Clock       *clockcheck.Watch // compares clocks by the responses of API

	State    *savedstate.Writer // saves what a start without the API server needs; nil if that is off
	Restored *Restored          // set by Restore

	Static *Static // in place of API and Conn, if there is no API server
	// ForwardTake gets the orders to take over an address that no Service has, as controlplane.Take; may be nil.
	ForwardTake func(netip.Addr) (found bool, err error)

	Namespace string           // namespace of the installation, with the Secrets
	API       client.WithWatch // reads from the API server, not from a cache
	Conn      *apiconn.Conn    // of API
	Log       logr.Logger
}

func (c Config) endpoint() netip.AddrPort { return netip.AddrPortFrom(c.Bind, c.Port) }

// Deps are the interfaces by which a speaker acts. Tests replace them.
type Deps struct {
	Gossip     Gossip
	Layer2     Layer2
	Routes     Routes
	Ping       Ping
	Dataplane  Dataplane // nil if it is off
	DHCP       DHCP
	Extras     Extras
	Proxy      Proxy
	Interfaces Interfaces
	Kernel     Kernel
}

// NewDeps returns the Deps of a speaker on a real node.
func NewDeps(cfg Config) Deps {
	gossip := members.New(members.Config{
		Node: cfg.Node, Bind: cfg.Bind, Port: cfg.Port, Keys: cfg.Keys, Cluster: cfg.Cluster, Term: cfg.Term,
		Records: cfg.records(), Generation: uint64(time.Now().UnixNano()), Failover: cfg.Failover, Log: cfg.Log.WithName("gossip"),
	})
	announcer := layer2.New(gossip.Beating, cfg.Log.WithName("layer2"))
	announcer.SetPromiscuous(cfg.Promiscuous)
	deps := Deps{
		Gossip:     gossip,
		Layer2:     announcer,
		Routes:     routing.New(cfg.Routing, cfg.Log),
		Ping:       ping.New(cfg.Log.WithName("ping"), cfg.Dataplane),
		DHCP:       dhcpwatch.New(cfg.Log.WithName("dhcp")),
		Extras:     extras.New(),
		Proxy:      kubeproxy.New(cfg.Bind),
		Interfaces: interfaces{},
		Kernel:     kernel{},
	}
	if cfg.Dataplane {
		deps.Dataplane = new(dataplane.Table)
	}
	return deps
}

func newStatusWriter(cfg Config) *speakerstatus.Writer {
	return speakerstatus.New(speakerstatus.Config{API: cfg.API, Node: cfg.Node, Endpoint: cfg.endpoint(), Version: cfg.Version, Log: cfg.Log, Instead: cfg.Static.report()})
}

// Gossip is the gossip between the speakers; members.Members documents the methods.
type Gossip interface {
	GossipRunner
	GossipMembership
	GossipState
	GossipSignals
}

// GossipRunner starts and stops the gossip, and changes its keys.
type GossipRunner interface {
	Start() error
	Stop(ctx context.Context) error
	SetKeys(keys [][]byte) error
	SetTerm(term uint64)
	Drops() map[string]uint64
}

// GossipMembership has the members.
type GossipMembership interface {
	Join(ctx context.Context, endpoints []netip.AddrPort) bool
	Alive() []string
	Revive(gone func(node string) bool)
	Forget(gone func(node string) bool)
	Duplicate() (first netip.AddrPort, duplicate bool)
	LastSign(node string) time.Time
	ConfirmFailures(nodes []string)
}

// GossipState is the state that the members share.
type GossipState interface {
	View() members.View
	SetFacts(f members.Facts)
	PublishRecords(records map[netip.Addr]election.Record)
	SendRecords(node string, addrs []netip.Addr)
	Contested() []netip.Addr
}

// GossipSignals signal changes.
type GossipSignals interface {
	Changed() <-chan struct{}
	Lapsed() <-chan struct{}
	Beating() bool
}

// Layer2 answers ARP and NDP; layer2.Announcer documents the methods.
type Layer2 interface {
	Layer2Announcer
	Layer2State
	Layer2Witness
}

// Layer2Announcer sets the addresses to answer for.
type Layer2Announcer interface {
	Apply(rows []lb.L2Announcement, standby map[lb.Family][]string, interfaces []netif.Interface) ([]lb.L2Announcement, error)
	Reannounce(addrs []netip.Addr)
	SetClusterMACs(macs map[string]bool)
	Follow(added []netip.Addr, all int)
	RetryInterfaces()
	Close()
}

// Layer2State has what was observed on the network.
type Layer2State interface {
	Changed() <-chan struct{}
	Conflicts() []layer2.Conflict
	FailedInterfaces() (map[string][]lb.Family, error)
	Counts() map[lb.Family]layer2.Counts
}

// Layer2Witness has what the network shows about other nodes.
type Layer2Witness interface {
	Ask(questions []layer2.Question)
	KnownHosts(interfaces []string) []layer2.Question
	ElicitReplies(hosts []layer2.Question)
	HasUnread() bool
	NodeClaims() map[netip.Addr]layer2.NodeClaim
	LastFrame(interfaces []string) time.Time
	LastReply(interfaces []string) time.Time
}

// Routes advertises routes by BGP; routing.Routes documents the methods.
type Routes interface {
	RouteAdvertiser
	RouteState
}

// RouteAdvertiser sets the routes to advertise.
type RouteAdvertiser interface {
	Run(ctx context.Context)
	Apply(wanted routing.Wanted, routes plan.Routes, version uint64, interfaces []netif.Interface) (again time.Duration)
	Readdress()
	Leave(ctx context.Context, forGood bool, why string)
}

// RouteState is the state of the BGP sessions.
type RouteState interface {
	Changed() <-chan struct{}
	PathsChanged() <-chan struct{}
	OnlyAdvertiser() bool
	Sessions() []routing.Session
	Measure() []metrics.Session
}

// Ping answers ping; ping.Responder documents the methods.
type Ping interface {
	Apply(addrs ping.Addresses, interfaces []netif.Interface) error
	Counts() (answered, limited uint64)
	Close()
}

// Dataplane rejects packets for closed ports; dataplane.Table documents the methods.
type Dataplane interface {
	Apply(addrs dataplane.Addresses) error
	Close()
}

// DHCP observes DHCP leases; dhcpwatch.Watch documents the methods.
type DHCP interface {
	Changed() <-chan struct{}
	Follow(interfaces []netif.Interface, pools dhcpwatch.Pools) ([]lb.Lease, error)
	Close()
}

// Extras runs probes, mDNS names and DHCP leases; extras.Runner documents the methods.
type Extras interface {
	Apply(planned plan.Tasks, interfaces []netif.Interface)
	Changed() <-chan struct{}
	Observations() []lb.Observation
	Close()
}

// Proxy is the node's kube-proxy; kubeproxy.Watch documents the methods.
type Proxy interface {
	Run(ctx context.Context)
	Changed() <-chan struct{}
	Health() string
	Failing() bool
}

// Interfaces are the node's network interfaces, addresses and routes.
type Interfaces interface {
	List() (list []netif.Interface, rest []netif.Address, err error)
	Routes() (netif.Routes, error)
	Watch(ctx context.Context, changed func()) error
	Has(addr netip.Addr) bool
}

// Kernel has the settings of the node's kernel.
type Kernel interface {
	Read(interfaces []string) (nodecheck.Facts, error)
	ReadSettings(f *nodecheck.Facts, interfaces []string)
}

type interfaces struct{}

func (interfaces) List() ([]netif.Interface, []netif.Address, error) { return netif.List() }
func (interfaces) Routes() (netif.Routes, error)                     { return netif.ListRoutes() }
func (interfaces) Watch(ctx context.Context, changed func()) error   { return netif.Watch(ctx, changed) }
func (interfaces) Has(addr netip.Addr) bool                          { return isLocal(addr) }

// isLocal reports whether an interface of this machine has the address.
func isLocal(a netip.Addr) bool {
	conn, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(netip.AddrPortFrom(a, 0)))
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}

type kernel struct{}

func (kernel) Read(interfaces []string) (nodecheck.Facts, error)    { return nodecheck.Read(interfaces) }
func (kernel) ReadSettings(f *nodecheck.Facts, interfaces []string) { f.ReadSettings(interfaces) }
