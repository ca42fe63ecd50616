package e2e

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/yaml"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controlplane"
	"github.com/fairlead-lb/fairlead/test/lab"
)

// three has nodes that run an API server each, over an etcd of three members. Fairlead runs on them, too.
var three = shared{options: lab.Options{APIServers: true}, prepare: func(l *lab.Lab, ctx context.Context) error {
	if err := l.Install(ctx); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, n := range l.Nodes {
		g.Go(func() error { _, err := n.StartAPIServer(ctx); return err })
	}
	if err := g.Wait(); err != nil {
		return err
	}
	return l.StartFairlead(context.WithoutCancel(ctx))
}}

// apiAddress is a corner whose nodes announce the address of their API servers.
type apiAddress struct {
	*corner
	config controlplane.Config
}

// newAPIAddress returns a corner in which these nodes announce the address; none means all.
func newAPIAddress(t *testing.T, nodes ...string) *apiAddress {
	t.Helper()
	c := unannouncedAPIAddress(t)
	c.begin(t, nodes...)
	return c
}

func unannouncedAPIAddress(t *testing.T) *apiAddress {
	t.Helper()
	return &apiAddress{corner: three.corner(t), config: controlplane.Config{Addresses: []string{lab.APIAddress.String()}, GossipKey: newGossipKey()}}
}

// begin starts the speakers for the address on these nodes.
func (c *apiAddress) begin(t *testing.T, nodes ...string) {
	t.Helper()
	if len(nodes) == 0 {
		nodes = nodeNames(c.corner)
	}
	for _, n := range nodes {
		c.config.Nodes = append(c.config.Nodes, c.Node(n).IPv4.String())
	}
	t.Cleanup(func() {
		for _, n := range c.Nodes {
			if p := c.Process("apiaddress-" + n.Name); p != nil {
				must(t, p.Stop(context.Background()))
			}
			c.forget(n)
		}
	})
	for _, n := range nodes {
		c.announce(t, n)
	}
	c.joined(t, nodes...)
}

// forget removes the address, which the kernel keeps for five seconds for a speaker that starts again.
func (c *apiAddress) forget(n *lab.Host) {
	_, _ = n.Exec(context.Background(), "ip", "addr", "del", c.config.Addresses[0]+"/32", "dev", "lo") // it may not have it
}

func newGossipKey() string {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // it never fails
	return base64.StdEncoding.EncodeToString(key)
}

// write writes the configuration of a node as it is now.
func (c *apiAddress) write(t *testing.T, node string) (file string) {
	t.Helper()
	text, err := yaml.Marshal(c.config)
	must(t, err)
	file = filepath.Join(c.Dir, "control-plane-"+node+".yaml")
	must(t, os.WriteFile(file, text, 0o600))
	return file
}

// announce starts the speaker for the address on a node.
func (c *apiAddress) announce(t *testing.T, node string) {
	t.Helper()
	_, err := c.StartAPIAddress(t.Context(), node, c.write(t, node))
	must(t, err)
}

// joined waits until the speakers of these nodes participate.
func (c *apiAddress) joined(t *testing.T, nodes ...string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	for _, n := range nodes {
		must(t, c.Process("apiaddress-"+n).Ready(ctx))
	}
}

func (c *apiAddress) apiServer(node string) *lab.Process {
	return c.Process(lab.APIServer + "-" + node)
}

// connecting has a client make a new connection to the API server every 20 ms, through the address.
func (c *apiAddress) connecting(t *testing.T) *lab.Probe {
	t.Helper()
	return c.probe(t, calmly)
}

// retrying waits for a connection whose SYN must be repeated.
var retrying = lab.ProbeOptions{Interval: calmly.Interval, Patience: 5 * time.Second}

// oneByOne has one connection open at a time, so that a move cuts at most one.
var oneByOne = lab.ProbeOptions{Interval: calmly.Interval, Patience: calmly.Patience, OneByOne: true}

func (c *apiAddress) probe(t *testing.T, o lab.ProbeOptions) *lab.Probe {
	t.Helper()
	o.HTTPS = true
	p := c.Client.ProbeHTTP(netip.AddrPortFrom(lab.APIAddress, controlplane.DefaultPort), o)
	t.Cleanup(func() { p.Stop() })
	answered(t, p, 20)
	return p
}

// outage checks how long the client was not served.
func (c *apiAddress) outage(t *testing.T, p *lab.Probe, most time.Duration) {
	t.Helper()
	answered(t, p, 50)
	r := p.Stop()
	t.Log(r)
	if r.LongestOutage > most {
		t.Errorf("no connection to the API server for %v, at most %v are allowed", r.LongestOutage, most)
	}
}

// The node with the address dies, and comes back: the address moves once.
func TestAPIAddressNodeDies(t *testing.T) {
	c := newAPIAddress(t)
	owner := c.owner(t, lab.APIAddress)
	p := c.connecting(t)
	must(t, c.Node(owner).PowerOff())
	c.outage(t, p, time.Second)
	next := c.owner(t, lab.APIAddress)
	if next == owner {
		t.Fatalf("%s is off, and has the address", owner)
	}
	c.powerOn(t, owner)
	if now := c.owner(t, lab.APIAddress); now != next {
		t.Errorf("the address moved from %s to %s when %s came back", next, now, owner)
	}
}

// powerOn boots nodes, with all that ran there.
func (c *apiAddress) powerOn(t *testing.T, nodes ...string) {
	t.Helper()
	g, ctx := errgroup.WithContext(t.Context())
	for _, n := range nodes {
		c.forget(c.Node(n)) // the lab's nodes keep their addresses without power
		c.announce(t, n)
		g.Go(func() error { return c.Node(n).PowerOn(ctx) })
	}
	must(t, g.Wait())
	c.startServers(t, nodes...)
	for _, n := range nodes {
		c.start(t, n)
		must(t, c.speaker(n).Ready(t.Context()))
	}
	c.joined(t, nodes...)
}

// startServers starts the API servers of these nodes at the same time.
func (c *apiAddress) startServers(t *testing.T, nodes ...string) {
	t.Helper()
	var g errgroup.Group
	for _, n := range nodes {
		g.Go(func() error { _, err := c.Node(n).StartAPIServer(context.Background()); return err })
	}
	must(t, g.Wait())
}

// The API server with the address cannot reach etcd: it is replaced within two seconds after its health check says so.
func TestAPIAddressWithoutEtcd(t *testing.T) {
	c := newAPIAddress(t)
	w, err := c.Observer.WatchNeighbour(lab.APIAddress)
	must(t, err)
	defer w.Stop()
	owner := onlyOwner(t, w, soon)
	began := time.Now()
	c.blockEtcd(t, owner)
	c.untilReadyz(t, owner, http.StatusInternalServerError)
	failed := time.Now()
	onlyOwner(t, w, soon, owner)
	took := w.Changes()[1].At.Sub(failed)
	t.Logf("/readyz failed after %v, and the address moved %v later", failed.Sub(began), took)
	if took > 2*time.Second {
		t.Error("want at most 2 s")
	}
}

// No API server can reach etcd, as during a long election: the address stays.
func TestAPIAddressAllWithoutEtcd(t *testing.T) {
	c := newAPIAddress(t)
	w, err := c.Observer.WatchNeighbour(lab.APIAddress)
	must(t, err)
	defer w.Stop()
	owner := onlyOwner(t, w, soon)
	c.blockEtcd(t, nodeNames(c.corner)...)
	for _, n := range c.Nodes {
		c.untilReadyz(t, n.Name, http.StatusInternalServerError)
	}
	time.Sleep(5 * time.Second) // in which nothing must happen
	if changes := w.Changes(); len(changes) != 1 {
		t.Errorf("%s had the address, and then:\n%v", owner, w)
	}
}

// blockEtcd drops what the API servers of these nodes send to etcd, until the test ends.
func (c *apiAddress) blockEtcd(t *testing.T, nodes ...string) {
	t.Helper()
	nft := func(command string) {
		for _, n := range nodes {
			_, err := c.Node(n).Exec(context.Background(), "nft", command)
			must(t, err)
		}
	}
	nft("table ip etcd { chain out { type filter hook output priority 0; tcp dport 2379 drop; }; }")
	t.Cleanup(func() {
		nft("delete table ip etcd")
		for _, n := range nodes {
			c.untilReadyz(t, n, http.StatusOK)
		}
	})
}

// untilReadyz waits for a status of the health check of a node's API server, with etcd-readiness as its only check of etcd.
func (c *apiAddress) untilReadyz(t *testing.T, node string, status int) {
	t.Helper()
	url := fmt.Sprintf("https://%s:%d/readyz?exclude=etcd", c.Node(node).IPv4, controlplane.DefaultPort)
	lab.Eventually(t, 3*soon, func() error {
		out, err := c.Client.Exec(context.Background(), "curl", "-sk", "--noproxy", "*", "-m", "0.2", "-o", "/dev/null", "-w", "%{http_code}", url)
		if err == nil && string(out) != fmt.Sprint(status) {
			err = fmt.Errorf("%s has status %s, want %d", url, out, status)
		}
		return err
	})
}

// The API server with the address hangs: another one is reached within two seconds.
func TestAPIAddressServerHangs(t *testing.T) {
	c := newAPIAddress(t)
	owner := c.owner(t, lab.APIAddress)
	p := c.connecting(t)
	must(t, c.apiServer(owner).Freeze())
	t.Cleanup(func() { must(t, c.apiServer(owner).Thaw()) })
	c.outage(t, p, 2*time.Second)
	if now := c.owner(t, lab.APIAddress); now == owner {
		t.Errorf("%s still has the address", now)
	}
}

// The API server with the address refuses anonymous requests, and fails its health check: it is replaced while it
// still serves.
func TestAPIAddressServerIsNotReady(t *testing.T) {
	c := unannouncedAPIAddress(t)
	c.create(t, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: c.namespace, Name: "health-check"}})
	token, err := c.Kubectl(t.Context(), "-n", c.namespace, "create", "token", "health-check")
	must(t, err)
	c.config.HealthCheckToken = strings.TrimSpace(string(token))
	restart := func(flags ...string) {
		must(t, c.apiServer("n1").Kill())
		_, err := c.Node("n1").StartAPIServer(context.Background(), flags...)
		must(t, err)
	}
	restart("--anonymous-auth=false")
	t.Cleanup(func() { restart() })
	c.begin(t, "n1")
	w, err := c.Observer.WatchNeighbour(lab.APIAddress)
	must(t, err)
	defer w.Stop()
	onlyOwner(t, w, soon)
	c.begin(t, "n2", "n3")
	c.connected(t, 3)
	c.untilMetric(t, c.Node("n1"), "fairlead_layer2_addresses 1")

	began := time.Now()
	must(t, c.apiServer("n1").Signal(syscall.SIGTERM)) // it serves for three seconds more
	onlyOwner(t, w, soon, "n1")
	took := w.Changes()[1].At.Sub(began)
	if t.Logf("handed over after %v", took); took > 2*time.Second {
		t.Error("want at most 2 s")
	}
}

// The node with the address is partitioned from all others. Another takes over, and only one answers
// when the partition has ended.
func TestAPIAddressPartition(t *testing.T) {
	c := newAPIAddress(t)
	owner := c.owner(t, lab.APIAddress)
	p := c.connecting(t)
	must(t, c.Lose(100, owner))
	t.Cleanup(func() { must(t, c.Heal()) })
	c.outage(t, p, time.Second)
	must(t, c.Heal())
	c.connected(t, 3)
	w, err := c.Observer.WatchNeighbour(lab.APIAddress)
	must(t, err)
	defer w.Stop()
	onlyOwner(t, w, soon)
	answered(t, c.connecting(t), 20)
}

// All API servers are restarted, one after the other: no new connection fails.
func TestAPIAddressRollingRestart(t *testing.T) {
	c := newAPIAddress(t)
	p := c.probe(t, retrying)
	for _, n := range c.Nodes {
		must(t, c.apiServer(n.Name).Stop(t.Context()))
		_, err := n.StartAPIServer(t.Context())
		must(t, err)
		answered(t, p, 50)
	}
	r := p.Stop()
	t.Log(r)
	if lost(r) > 0 {
		t.Errorf("%d connections failed", lost(r))
	}
}

// The speaker with the address is restarted: another node takes the address over, and new connections do not fail.
func TestAPIAddressMoves(t *testing.T) {
	c := newAPIAddress(t)
	owner := c.owner(t, lab.APIAddress)
	p := c.probe(t, retrying)
	must(t, c.Process("apiaddress-"+owner).Stop(t.Context()))
	c.announce(t, owner)
	c.joined(t, owner)
	answered(t, p, 50)
	r := p.Stop()
	t.Log(r)
	if now := c.owner(t, lab.APIAddress); now == owner || lost(r) > 0 {
		t.Errorf("%d connections failed; %s has the address, and %s had it", lost(r), now, owner)
	}
}

// A drill moves the address and back, and a node whose API server is not ready refuses it.
func TestAPIAddressDrill(t *testing.T) {
	c := newAPIAddress(t)
	address, owner := lab.APIAddress.String(), c.owner(t, lab.APIAddress)
	const label = "node-role.kubernetes.io/control-plane"
	_, err := c.Kubectl(t.Context(), "label", "--overwrite", "nodes", "--all", label+"=")
	must(t, err)
	t.Cleanup(func() {
		_, err := c.Kubectl(context.Background(), "label", "nodes", "--all", label+"-")
		must(t, err)
	})
	lab.Eventually(t, soon, func() error {
		if text := c.plugin(t, "explain", address); !strings.Contains(text, "announced by node "+owner+"\n") {
			return fmt.Errorf("want node %s in:\n%s", owner, text)
		}
		return nil
	})
	w, err := c.Observer.WatchNeighbour(lab.APIAddress)
	must(t, err)
	defer w.Stop()
	p := c.probe(t, oneByOne)
	// The moves cut the plugin's own connection.
	text := c.plugin(t, "drill", address, "--back", "--yes", "--server", "https://"+address+":6443")
	r := p.Stop()
	t.Log(r)
	// A connection that is open at the moment of a move is cut.
	if now := onlyOwner(t, w, soon); now != owner || len(w.Changes()) < 3 || strings.Count(text, "is announced by") != 2 || lost(r) > 2 {
		t.Errorf("want two moves without an outage, and the address back on %s: %v\n%v", owner, r, w)
	}

	other := c.nodesExcept(owner)[0]
	must(t, c.apiServer(other).Stop(t.Context()))
	if _, err := c.Plugin(t.Context(), "move", address, "--to", other, "--yes"); err == nil || !strings.Contains(err.Error(), "API server is not ready") {
		t.Errorf("a move to a node without an API server: %v", err)
	}
	_, err = c.Node(other).StartAPIServer(t.Context())
	must(t, err)
}

// The speaker with the address is killed, and does not come back: at any time one node answers for the
// address, and clients are served.
func TestAPIAddressSpeakerKilled(t *testing.T) {
	c := newAPIAddress(t)
	w, err := c.Observer.WatchNeighbour(lab.APIAddress)
	must(t, err)
	defer w.Stop()
	owner := onlyOwner(t, w, soon)
	p := c.connecting(t)
	must(t, c.Process("apiaddress-"+owner).Kill())
	lab.Eventually(t, 20*time.Second, func() error {
		if who := w.Answering(100 * time.Millisecond); len(who) != 1 || who[0] == owner {
			return fmt.Errorf("%v answer", who)
		}
		return nil
	})
	c.outage(t, p, time.Second)
	if both := w.Overlap(); both > 100*time.Millisecond {
		t.Errorf("two nodes answered for %v\n%v", both, w)
	}
}

// The speaker and the API server of the node with the address are killed: its kernel has the address for some
// seconds.
func TestAPIAddressBothKilled(t *testing.T) {
	c := newAPIAddress(t)
	owner := c.owner(t, lab.APIAddress)
	p := c.connecting(t)
	must(t, c.Process("apiaddress-"+owner).Kill())
	must(t, c.apiServer(owner).Kill())
	c.outage(t, p, 7*time.Second)
	_, err := c.Node(owner).StartAPIServer(t.Context())
	must(t, err)
}

// The first node has the address before it has an API server. Two more join, and the key is replaced:
// the address stays, and no connection fails.
func TestAPIAddressBootstrap(t *testing.T) {
	shared := three.corner(t)
	first := shared.Nodes[0]
	must(t, shared.Process(lab.APIServer+"-"+first.Name).Stop(t.Context()))
	c := newAPIAddress(t, first.Name)
	if owner := c.owner(t, lab.APIAddress); owner != first.Name {
		t.Errorf("%s has the address", owner)
	}
	_, err := first.StartAPIServer(t.Context())
	must(t, err)
	p := c.connecting(t)

	// Each knows the first one and itself.
	for _, n := range c.Nodes[1:] {
		c.config.Nodes = []string{first.IPv4.String(), n.IPv4.String()}
		c.announce(t, n.Name)
	}
	c.joined(t, nodeNames(c.corner)...)
	c.connected(t, 3)

	c.config.GossipKey = newGossipKey()
	for _, n := range c.Nodes {
		c.write(t, n.Name)
		time.Sleep(time.Second) // a person copies a file
	}
	time.Sleep(5 * time.Second) // until the new key is in use
	c.connected(t, 3)
	if owner := c.owner(t, lab.APIAddress); owner != first.Name {
		t.Errorf("the address has moved to %s", owner)
	}
	r := p.Stop()
	t.Log(r)
	if lost(r) > 0 {
		t.Errorf("%d connections failed", lost(r))
	}
}

// connected waits until each speaker for the address considers so many alive.
func (c *apiAddress) connected(t *testing.T, want int) {
	t.Helper()
	for _, n := range c.Nodes {
		c.untilMetric(t, n, fmt.Sprint("fairlead_speaker_members ", want))
	}
}

// untilMetric waits until the metrics of a node's speaker for the address have a line.
func (c *apiAddress) untilMetric(t *testing.T, n *lab.Host, line string) {
	t.Helper()
	lab.Eventually(t, soon, func() error {
		text, err := scrapeAt(n, "127.0.0.1:7476")
		if err == nil && !strings.Contains(text, "\n"+line+"\n") {
			err = fmt.Errorf("%s has no line %q", n.Name, line)
		}
		return err
	})
}

// All nodes lose power, and boot: the address leads to an API server as soon as there is one.
func TestAPIAddressPowerLoss(t *testing.T) {
	c := newAPIAddress(t)
	for _, n := range c.Nodes {
		must(t, n.PowerOff())
	}
	c.powerOn(t, nodeNames(c.corner)...)
	c.owner(t, lab.APIAddress)
	answered(t, c.connecting(t), 20)
}

// The speakers of the cluster report the address as that of a node: no Service gets it.
func TestAPIAddressIsKnown(t *testing.T) {
	c := newAPIAddress(t)
	owner := c.owner(t, lab.APIAddress)
	lab.Eventually(t, soon, func() error {
		if text := c.plugin(t, "explain", "address", lab.APIAddress.String()); !strings.Contains(text, "node "+owner) {
			return fmt.Errorf("want node %s in:\n%s", owner, text)
		}
		return nil
	})
	address := lab.APIAddress.String()
	pool := c.pool(t, "lan", v1alpha1.AddressRange(address+"-"+address))
	lab.Eventually(t, soon, func() error {
		for _, command := range [][]string{{"explain", "pool", pool.Name}, {"doctor"}, {"status"}} {
			want := "node " + owner + " (API server) has the address"
			if command[0] == "status" {
				want = "API server " + address + ", announced by " + owner
			}
			if text := c.plugin(t, command...); !strings.Contains(text, want) {
				return fmt.Errorf("%v: want %q in:\n%s", command, want, text)
			}
		}
		return nil
	})
}

// Another load balancer has the address on the interface of a node. Fairlead waits, and announces the address as soon
// as it is gone from there.
func TestAPIAddressMigration(t *testing.T) {
	for _, former := range []string{"n1", "n2", "n3"} { // one of them is also the node on which Fairlead announces it
		t.Run(former, func(t *testing.T) {
			c := unannouncedAPIAddress(t)
			node, address := c.Node(former), lab.APIAddress.String()+"/32"
			_, err := node.Exec(t.Context(), "ip", "addr", "add", address, "dev", "eth0")
			must(t, err)
			t.Cleanup(func() { _, _ = node.Exec(context.Background(), "ip", "addr", "del", address, "dev", "eth0") }) // it may be gone
			// The kernel does not announce the address, and the client has the MAC of its owner in the test before.
			_, err = c.Client.Exec(t.Context(), "ip", "neigh", "flush", "to", address)
			must(t, err)
			c.replace(t, former, func() {
				_, err := node.Exec(t.Context(), "ip", "addr", "del", address, "dev", "eth0")
				must(t, err)
			})
		})
	}
}

// The same with kube-vip itself, by the steps of docs/control-plane.md.
func TestAPIAddressFromKubeVIP(t *testing.T) {
	kubeVIP, err := exec.LookPath("kube-vip")
	if err != nil {
		t.Skip("kube-vip is not in PATH, and Debian has no package of it; TestAPIAddressMigration has a stand-in")
	}
	c := unannouncedAPIAddress(t)
	for _, n := range c.Nodes {
		p, err := n.Start("kube-vip-"+n.Name, kubeVIP, "manager", "--controlplane", "--arp", "--leaderElection", "--interface", "eth0",
			"--address", lab.APIAddress.String(), "--vipSubnet", "32", "--nodeName", n.Name, "--namespace", c.namespace, "--k8sConfigPath", c.Kubeconfig(lab.Admin))
		must(t, err)
		t.Cleanup(func() { must(t, p.Stop(context.Background())) })
	}
	former := c.owner(t, lab.APIAddress)
	c.replace(t, former, func() {
		for _, n := range append(c.nodesExcept(former), former) {
			must(t, c.Process("kube-vip-"+n).Stop(t.Context()))
		}
	})
}

// replace starts the speakers while another load balancer has the address on a node, and has remove end that.
func (c *apiAddress) replace(t *testing.T, former string, remove func()) {
	t.Helper()
	c.begin(t)
	p := c.connecting(t)
	time.Sleep(12 * time.Second) // until the speakers know each other, and have probed once more
	if owner := c.owner(t, lab.APIAddress); owner != former {
		t.Errorf("%s answers for the address", owner)
	}
	remove()
	c.outage(t, p, 3*time.Second)
}

func (c *apiAddress) nodesExcept(node string) []string {
	return slices.DeleteFunc(nodeNames(c.corner), func(n string) bool { return n == node })
}

// All nodes advertise the address to a router. One API server hangs, and then a node dies: the router leads around
// both.
func TestAPIAddressByBGP(t *testing.T) {
	recipe, err := lab.Recipe(lab.FRR)
	must(t, err)
	c := &apiAddress{corner: three.corner(t)}
	r, err := c.AddRouter(t.Context(), lab.RouterSpec{Kind: lab.FRR, Config: strings.ReplaceAll(recipe, "-interval 300", "-interval 50")})
	must(t, err)
	c.config = controlplane.Config{Addresses: []string{"10.30.0.5"}, GossipKey: newGossipKey(), BGPPeers: []controlplane.Peer{{
		BGPPeerSpec: v1alpha1.BGPPeerSpec{MyASN: lab.ClusterASN, PeerASN: lab.RouterASN, PeerAddress: v1alpha1.IPAddress(r.IPv4.String())},
		BFD:         &v1alpha1.BFDProfileSpec{ReceiveInterval: 50, TransmitInterval: 50},
	}}}
	c.begin(t)
	address := netip.MustParseAddr(c.config.Addresses[0])
	advertised := func(by ...string) {
		t.Helper()
		(&bgpCorner{corner: c.corner}).untilVia(t, established, []*lab.Router{r}, host(address), by...)
	}
	advertised("n1", "n2", "n3")
	connecting := func() *lab.Probe {
		p := r.Client.ProbeHTTP(netip.AddrPortFrom(address, controlplane.DefaultPort), lab.ProbeOptions{HTTPS: true, Interval: 10 * time.Millisecond, Patience: 900 * time.Millisecond})
		t.Cleanup(func() { p.Stop() })
		answered(t, p, 20)
		return p
	}
	p := connecting()
	must(t, c.apiServer("n1").Freeze())
	advertised("n2", "n3")
	c.outage(t, p, 2*time.Second)
	must(t, c.apiServer("n1").Thaw())
	advertised("n1", "n2", "n3")

	p = connecting()
	must(t, c.Node("n2").PowerOff())
	advertised("n1", "n3")
	c.outage(t, p, 300*time.Millisecond)
	c.powerOn(t, "n2")
}

// exampleAPIServer has the endpoints that the pods of the API servers would have.
func exampleAPIServer(t *testing.T, c *corner) {
	svc := c.exampleService(t, "kube-system", "api-server", "172.30.0.110", "172.30.0.110")
	endpoints := endpointOf(svc)
	endpoints.Endpoints = nil
	for _, n := range c.Nodes {
		endpoints.Endpoints = append(endpoints.Endpoints, discoveryv1.Endpoint{Addresses: []string{n.IPv4.String()}, NodeName: &n.Name})
	}
	endpoints.Ports = []discoveryv1.EndpointPort{{Name: ptr.To("https"), Port: ptr.To[int32](controlplane.DefaultPort), Protocol: ptr.To(corev1.ProtocolTCP)}}
	c.create(t, endpoints)
	p := c.Client.ProbeHTTP(netip.AddrPortFrom(c.addresses(t, svc)[0], controlplane.DefaultPort), lab.ProbeOptions{HTTPS: true, Interval: 20 * time.Millisecond})
	defer p.Stop()
	answered(t, p, 20)
}
