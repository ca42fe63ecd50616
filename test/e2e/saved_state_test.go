package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/internal/controlplane"
	"github.com/fairlead-lb/fairlead/test/lab"
)

const (
	// announcedAgain is how soon after its start a speaker must announce without the API server.
	announcedAgain = 2 * time.Second
	// savedWithin is longer than a speaker takes to save a change.
	savedWithin = 3 * time.Second
)

// withoutAPI is a corner with Services, whose API server a test kills.
type withoutAPI struct {
	*corner
	services []*corev1.Service
	owners   map[netip.Addr]string
	watches  map[netip.Addr]*lab.NeighbourWatch // the last one of each address
	flags    []string                           // of the speakers
}

// newWithoutAPI returns a corner in which every Service is announced, and the speakers have saved
// that.
func newWithoutAPI(t *testing.T) *withoutAPI {
	t.Helper()
	c := withSavedState(t, cluster.corner(t))
	t.Cleanup(func() { c.returnAPI(t) })
	return c
}

// withSavedState is newWithoutAPI in any lab, for a test that starts the API server again itself.
func withSavedState(t *testing.T, in *corner) *withoutAPI {
	t.Helper()
	c := &withoutAPI{corner: in, owners: map[netip.Addr]string{}, watches: map[netip.Addr]*lab.NeighbourWatch{}}
	c.apply(t, layer2)
	for i := range 2 * len(c.Nodes) {
		svc := c.service(t, fmt.Sprint("web-", i))
		c.services = append(c.services, svc)
		c.create(t, endpointOf(svc))
	}
	for _, svc := range c.services {
		a := c.addresses(t, svc)[0]
		c.owners[a] = onlyOwner(t, c.asking(t, a), soon)
	}
	time.Sleep(savedWithin)
	return c
}

// asking watches who answers for an address from now on, in place of the last watch.
func (c *withoutAPI) asking(t *testing.T, a netip.Addr) *lab.NeighbourWatch {
	t.Helper()
	if last := c.watches[a]; last != nil {
		last.Stop()
	}
	w, err := c.Observer.WatchNeighbour(a)
	must(t, err)
	t.Cleanup(w.Stop)
	c.watches[a] = w
	return w
}

// returnAPI starts the API server and all speakers, if they do not run. It restarts kube-proxy, whose
// back-off grows with each absence of the API server: it would miss the next test's Services for up to a minute.
func (c *corner) returnAPI(t *testing.T) {
	t.Helper()
	if c.Process(lab.APIServer).Signal(0) != nil {
		must(t, c.StartAPI(context.Background()))
		c.reviveController(t)
	}
	for _, n := range c.Nodes {
		must(t, c.RestartKubeProxy(context.Background(), n.Name))
		if c.speaker(n.Name).Signal(0) != nil {
			c.start(t, n.Name)
		}
		must(t, c.speaker(n.Name).Ready(context.Background()))
	}
}

func (c *corner) speaker(node string) *lab.Process { return c.Process("speaker-" + node) }

func (c *corner) start(t *testing.T, node string, extra ...string) {
	t.Helper()
	_, err := c.StartSpeaker(context.Background(), node, extra...)
	must(t, err)
}

func (c *corner) killSpeakers(t *testing.T) {
	t.Helper()
	for _, n := range c.Nodes {
		must(t, c.speaker(n.Name).Kill())
	}
}

// startAll starts the speakers of all nodes, or of these, and checks that each address is answered for
// soon, by its owner alone.
func (c *withoutAPI) startAll(t *testing.T, nodes ...string) {
	t.Helper()
	if len(nodes) == 0 {
		nodes = nodeNames(c.corner)
	}
	watches := c.askingForAll(t)
	began := time.Now()
	for _, n := range nodes {
		c.start(t, n, c.flags...)
	}
	var slowest time.Duration
	for _, w := range watches {
		onlyOwner(t, w, soon)
		slowest = max(slowest, w.Changes()[0].At.Sub(began))
	}
	c.stay(t, watches)
	t.Logf("all addresses were announced %v after the start", slowest.Round(time.Millisecond))
	if slowest > lab.Limit(announcedAgain) {
		t.Errorf("the last address was announced %v after the start, want at most %v", slowest, announcedAgain)
	}
}

// askingForAll watches who answers for each address from now on.
func (c *withoutAPI) askingForAll(t *testing.T) map[netip.Addr]*lab.NeighbourWatch {
	t.Helper()
	watches := map[netip.Addr]*lab.NeighbourWatch{}
	for a := range c.owners {
		watches[a] = c.asking(t, a)
	}
	return watches
}

// stay checks that no other node than the owner of each address has answered.
func (c *withoutAPI) stay(t *testing.T, watches map[netip.Addr]*lab.NeighbourWatch) {
	t.Helper()
	for a, w := range watches {
		if changes := w.Changes(); len(changes) != 1 || changes[0].Node != c.owners[a] {
			t.Errorf("%s was of %s, and then:\n%v", a, c.owners[a], w)
		}
	}
}

// The API server is gone, and speakers are killed and start: first one, then all. Each address is
// announced again within two seconds, and none moves that need not, also not when the API server is
// back.
func TestSpeakersStartWithoutAPIServer(t *testing.T) {
	c := newWithoutAPI(t)
	must(t, c.KillAPI())
	c.restartOneThenAll(t)
	c.staysAfterReturn(t)
}

// The same with three API servers, which the speakers reach by the address that Fairlead announces for them.
func TestSpeakersStartWithoutThreeAPIServers(t *testing.T) {
	api := newAPIAddress(t)
	config, err := clientcmd.LoadFromFile(api.Kubeconfig(lab.Speaker))
	must(t, err)
	config.Clusters["lab"].Server = "https://" + netip.AddrPortFrom(lab.APIAddress, controlplane.DefaultPort).String()
	flags := []string{"--kubeconfig", filepath.Join(api.Dir, "kubeconfig-by-address")}
	must(t, clientcmd.WriteToFile(*config, flags[1]))
	for _, n := range api.Nodes {
		api.restartSpeaker(t, n.Name, flags...)
		t.Cleanup(func() { api.restartSpeaker(t, n.Name) })
	}
	c := withSavedState(t, api.corner)
	c.flags, c.apiStarted = flags, true
	for _, n := range c.Nodes {
		must(t, api.apiServer(n.Name).Kill())
	}
	startServers := sync.OnceFunc(func() { api.startServers(t, nodeNames(c.corner)...) })
	t.Cleanup(startServers)
	c.restartOneThenAll(t)
	c.staysAfter(t, startServers)
}

// The clocks of the nodes are stepped back while the API server is away, so that the saved state and the
// speakers' former runs are of the future. Nothing moves, and the Speakers report the clock afterwards.
func TestSteppedClock(t *testing.T) {
	if !lab.InGuest() {
		t.Skip("namespaces have the clock of the machine; make test-kernel runs this test on a kernel with its own")
	}
	c := withSavedState(t, cluster.corner(t))
	api, err := url.Parse(c.REST(lab.Speaker).Host) // outside of the guest
	must(t, err)
	routes := func(verb string) {
		for _, n := range c.Nodes {
			c.ip(t, n, "route "+verb+" blackhole "+api.Hostname())
		}
	}
	routes("add")
	unblock := sync.OnceFunc(func() { routes("del") })
	t.Cleanup(unblock)
	must(t, lab.StepClock(-30*time.Minute))
	t.Cleanup(func() { must(t, lab.StepClock(30*time.Minute)) })
	c.restartOneThenAll(t)
	c.staysAfter(t, unblock)
	for _, n := range c.Nodes {
		c.untilClock(t, n.Name, false, v1alpha1.ReasonClockOff, "behind the API server's")
	}
}

// restartOneThenAll kills and starts the speaker of one owner, and then all, while the API server is away.
func (c *withoutAPI) restartOneThenAll(t *testing.T) {
	t.Helper()
	one := slices.Min(slices.Collect(maps.Values(c.owners)))
	must(t, c.speaker(one).Kill())
	watches := map[netip.Addr]*lab.NeighbourWatch{}
	for a, owner := range c.owners {
		watches[a] = c.asking(t, a)
		if owner == one {
			c.owners[a] = onlyOwner(t, watches[a], soon, one)
			watches[a] = c.asking(t, a)
		}
	}
	began := time.Now()
	c.start(t, one, c.flags...)
	must(t, c.speaker(one).Ready(t.Context()))
	if took := time.Since(began); took > lab.Limit(announcedAgain) {
		t.Errorf("the speaker joined after %v, want at most %v", took, announcedAgain)
	}
	untilValue(t, []*lab.Host{c.Node(one)}, 1, "fairlead_speaker_running_from_saved_state")
	time.Sleep(savedWithin) // it could take an address over, and saves who has them
	c.stay(t, watches)

	c.killSpeakers(t)
	c.startAll(t)
	must(t, c.speaker(one).Ready(t.Context())) // it owns nothing, so startAll has not waited for it
	if status := readyz(t, c.Node(one), "/api-server"); status != http.StatusInternalServerError {
		t.Errorf("/readyz/api-server has status %d while the speaker runs from saved state", status)
	}
}

// readyz returns the HTTP status of a readiness check of the node's speaker.
func readyz(t *testing.T, n *lab.Host, check string) int {
	t.Helper()
	web := &http.Client{Transport: &http.Transport{DialContext: n.Dial, DisableKeepAlives: true}, Timeout: soon}
	res, err := web.Get("http://127.0.0.1:8081/readyz" + check)
	must(t, err)
	must(t, res.Body.Close())
	return res.StatusCode
}

// staysAfterReturn starts the API server, and checks that no address moves.
func (c *withoutAPI) staysAfterReturn(t *testing.T) {
	t.Helper()
	c.staysAfter(t, func() { must(t, c.StartAPI(t.Context())) })
}

// staysAfter checks that no address moves when a function has brought the API server back.
func (c *withoutAPI) staysAfter(t *testing.T, bringBack func()) {
	t.Helper()
	watches := c.askingForAll(t)
	bringBack()
	for _, n := range c.Nodes {
		lab.Eventually(t, soon, func() error { // the Speaker's status may still be that of the killed process
			if status := readyz(t, n, "/api-server"); status != http.StatusOK {
				return fmt.Errorf("/readyz/api-server of %s has status %d", n.Name, status)
			}
			return nil
		})
		sp := &v1alpha1.Speaker{ObjectMeta: meta1(n.Name)}
		c.until(t, sp, func() error { return checkCondition(sp.Status.Conditions, ready, true, v1alpha1.ReasonAnnouncing) })
	}
	time.Sleep(savedWithin)
	c.stay(t, watches)
}

// The first speaker that starts after all were killed has all addresses soon, and keeps them when the
// others start.
func TestOneSpeakerStartsFirst(t *testing.T) {
	c := newWithoutAPI(t)
	must(t, c.KillAPI())
	c.killSpeakers(t)
	for a := range c.owners {
		c.owners[a] = "n1"
	}
	c.startAll(t, "n1")
	watches := c.askingForAll(t)
	c.start(t, "n2")
	c.start(t, "n3")
	must(t, c.speaker("n2").Ready(t.Context()))
	must(t, c.speaker("n3").Ready(t.Context()))
	time.Sleep(savedWithin)
	c.stay(t, watches)
	c.staysAfterReturn(t)
}

// kube-proxy writes no rules on its own: it waits for the API server. Its former rules serve until
// the node is booted.
func TestKubeProxyStartsWithoutAPIServer(t *testing.T) {
	c := newWithoutAPI(t)
	web := c.service(t, "served")
	c.backends(t, web)
	a := c.addresses(t, web)[0]
	servedByAll(t, c.Client, a)
	c.owners[a] = onlyOwner(t, c.asking(t, a), soon)
	time.Sleep(savedWithin)
	must(t, c.KillAPI())
	c.killSpeakers(t)
	for _, n := range c.Nodes {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		if c.RestartKubeProxy(ctx, n.Name) == nil {
			t.Errorf("kube-proxy on %s is healthy without the API server", n.Name)
		}
		cancel()
	}
	c.startAll(t)
	servedByAll(t, c.Client, a)
	_, err := c.Node(c.owners[a]).Exec(t.Context(), "nft", "flush", "ruleset") // as a boot does
	must(t, err)
	time.Sleep(savedWithin)
	if node, err := ask(c.Client, a); err == nil {
		t.Errorf("%s answers although the owner has no rules", node)
	}
	c.staysAfterReturn(t)
	lab.Eventually(t, time.Minute, func() error { // the longest back-off of kube-proxy
		rules, err := c.Node(c.owners[a]).Exec(t.Context(), "nft", "list", "ruleset")
		if err == nil && !bytes.Contains(bytes.ToLower(rules), []byte("kube-")) {
			err = errors.New("kube-proxy of the owner has not reached the API server yet")
		}
		return err
	})
	servedByAll(t, c.Client, a)
}

// All machines lose power, and the nodes boot before the control plane. They have no rules for Services, so they
// announce nothing. When the API server is back, each address gets one owner, and stays there.
func TestNodesBootBeforeAPIServer(t *testing.T) {
	c := newWithoutAPI(t)
	must(t, c.KillAPI())
	for _, n := range c.Nodes {
		must(t, n.PowerOff())
	}
	watches := c.askingForAll(t)
	var booting sync.WaitGroup // kube-proxy waits for the API server
	ctx, cancel := context.WithCancel(t.Context())
	defer booting.Wait()
	defer cancel()
	for _, n := range c.Nodes {
		booting.Go(func() { _ = n.PowerOn(ctx) })
		_, err := c.StartSpeakerAfterBoot(t.Context(), n.Name)
		must(t, err)
	}
	for _, n := range c.Nodes {
		c.untilSpeakerLogs(t, n.Name, "the node was booted since")
	}
	time.Sleep(announcedAgain) // in which nothing must happen
	for a, w := range watches {
		if len(w.Changes()) > 0 {
			t.Errorf("%s is announced by a node without rules:\n%v", a, w)
		}
	}
	must(t, c.StartAPI(t.Context()))
	for a, w := range watches {
		c.owners[a] = onlyOwner(t, w, soon)
	}
	for _, n := range c.Nodes {
		must(t, c.speaker(n.Name).Ready(t.Context()))
	}
	time.Sleep(savedWithin)
	c.stay(t, watches)
	c.killSpeakers(t) // the next ones have the boot ID of the machine again
}

// untilSpeakerLogs waits until the log of a node's speaker has these words.
func (c *corner) untilSpeakerLogs(t *testing.T, node string, words ...string) {
	t.Helper()
	lab.Eventually(t, soon, func() error {
		log, err := os.ReadFile(c.speaker(node).Log())
		if err == nil && !hasAll(string(log), words...) {
			err = fmt.Errorf("the speaker on %s does not log %q", node, words)
		}
		return err
	})
}

// A Service that was deleted while no speaker ran is silent as soon as the API server is back.
func TestDeletedWhileNoSpeakerRan(t *testing.T) {
	c := newWithoutAPI(t)
	c.killSpeakers(t)
	a := ingress(c.services[0])[0]
	c.remove(t, c.services[0])
	must(t, c.KillAPI())
	c.startAll(t)
	w := c.asking(t, a)
	onlyOwner(t, w, soon)
	must(t, c.StartAPI(t.Context()))
	lab.Eventually(t, afterReturn, func() error {
		if who := w.Answering(500 * time.Millisecond); len(who) > 0 {
			return fmt.Errorf("%v still answers for the address of a deleted Service", who)
		}
		return nil
	})
}

// A speaker that cannot use its saved state reports the file and the reason, and announces nothing
// until the API server is back.
func TestUnusableState(t *testing.T) {
	c := newWithoutAPI(t)
	config, err := clientcmd.LoadFromFile(c.Kubeconfig(lab.Speaker))
	must(t, err)
	config.Clusters["lab"].CertificateAuthorityData = append(config.Clusters["lab"].CertificateAuthorityData, '\n')
	other := filepath.Join(c.Dir, "kubeconfig-other")
	must(t, clientcmd.WriteToFile(*config, other))
	must(t, c.KillAPI())
	c.killSpeakers(t)
	files := map[string]string{}
	for _, n := range c.Nodes {
		files[n.Name] = filepath.Join(c.StateDir(), n.Name+".gz")
	}
	whole, err := os.ReadFile(files["n1"])
	must(t, err)
	must(t, os.WriteFile(files["n1"], whole[:len(whole)/2], 0o600))
	must(t, os.WriteFile(files["n3"], whole, 0o600))
	heard, err := c.Observer.WatchClaims()
	must(t, err)
	t.Cleanup(heard.Stop)
	began := time.Now()
	c.start(t, "n1")
	c.start(t, "n2", "--kubeconfig", other)
	c.start(t, "n3")
	for node, reason := range map[string]string{"n1": "it is damaged", "n2": "it is of another cluster", "n3": "it is of node n1"} {
		c.untilSpeakerLogs(t, node, reason, files[node])
	}
	time.Sleep(announcedAgain)
	for a, change := range heard.Since(began) {
		if c.owners[a] != "" {
			t.Errorf("%s announces %s", change.Node, a)
		}
	}
	must(t, c.StartAPI(t.Context()))
	for a := range c.owners {
		onlyOwner(t, c.asking(t, a), soon)
	}
	c.killSpeakers(t) // one has another kubeconfig
}

// A speaker whose state says that it owns an address does not answer while another node does, although
// the gossip cannot tell it.
func TestSavedClaimWhileGossipIsBlocked(t *testing.T) {
	c := newWithoutAPI(t)
	a := ingress(c.services[0])[0]
	former := c.owners[a]
	must(t, c.KillAPI())
	must(t, c.speaker(former).Kill())
	w := c.asking(t, a)
	next := onlyOwner(t, w, soon, former)
	f := &failover{corner: c.corner}
	unblock := f.blockGossip(t, former)
	w = c.asking(t, a)
	c.start(t, former)
	keeps(t, w, next, 10*time.Second)
	unblock()
	must(t, c.StartAPI(t.Context()))
	f.untilWhole(t)
	c.owners[a] = next
	c.stay(t, map[netip.Addr]*lab.NeighbourWatch{a: w})
}

// A full disk is reported, and the speaker announces as always.
func TestStateDiskIsFull(t *testing.T) {
	c := newWithoutAPI(t)
	dir := filepath.Join(c.Dir, "full")
	must(t, os.MkdirAll(dir, 0o700))
	mount := func(argv ...string) {
		t.Helper()
		_, err := c.Node("n1").Exec(context.Background(), argv...)
		must(t, err)
	}
	mount("mount", "-t", "tmpfs", "-o", "size=4k", "full", dir)
	t.Cleanup(func() {
		must(t, c.speaker("n1").Stop(context.Background()))
		mount("umount", dir)
		c.returnAPI(t)
	})
	if err := os.WriteFile(filepath.Join(dir, "filler"), make([]byte, 8<<10), 0o600); err == nil {
		t.Fatal("the disk is not full")
	}
	must(t, c.speaker("n1").Stop(t.Context()))
	c.start(t, "n1", "--state-dir", dir)
	sp := &v1alpha1.Speaker{ObjectMeta: meta1("n1")}
	c.until(t, sp, func() error {
		return errors.Join(checkCondition(sp.Status.Conditions, ready, true, v1alpha1.ReasonAnnouncing),
			checkCondition(sp.Status.Conditions, v1alpha1.ConditionStateSaved, false, v1alpha1.ReasonSaveFailed, "no space left on device"))
	})
	must(t, os.Remove(filepath.Join(dir, "filler")))
}

// Routers keep all routes while the speakers are killed and start without the API server, and have
// their sessions again within two seconds.
func TestBGPSpeakersStartWithoutAPIServer(t *testing.T) {
	c := peered(t)
	c.advertise(t, "all")
	_, a := c.web(t)
	t.Cleanup(func() { c.returnAPI(t) })
	time.Sleep(savedWithin)
	must(t, c.KillAPI())
	watches, before := c.watch(t), c.resets(t)
	c.killSpeakers(t)
	lab.Eventually(t, soon, func() error {
		for session, n := range c.resets(t) {
			if n == before[session] {
				return fmt.Errorf("%s has not noticed that the speaker was killed", session)
			}
		}
		return nil
	})
	began := time.Now()
	for _, n := range c.Nodes {
		c.start(t, n.Name)
	}
	for _, r := range c.Routers() {
		lab.Eventually(t, established, func() error {
			sessions, err := r.Sessions(t.Context())
			sessions = slices.DeleteFunc(sessions, func(s lab.BGPSession) bool { return !s.Established })
			if err == nil && len(sessions) < 2*len(c.Nodes) { // one of each family
				err = fmt.Errorf("%s has %d sessions", r.Name, len(sessions))
			}
			return err
		})
	}
	took := time.Since(began)
	t.Logf("all sessions were established %v after the start", took.Round(time.Millisecond))
	if took > announcedAgain {
		t.Errorf("the sessions were established %v after the start, want at most %v", took, announcedAgain)
	}
	must(t, c.StartAPI(t.Context()))
	for _, p := range c.peers {
		c.untilPeer(t, p, true, v1alpha1.ReasonEstablished, "Established 3/3")
	}
	for r, w := range watches {
		if changes := w.Changes(host(a)); len(changes) > 0 {
			t.Errorf("%s changed its route: %v", r.Name, changes)
		}
	}
}

// Without graceful restart the router loses the route of a speaker that is killed. It has it again two seconds after
// the start, by a session whose password was saved.
func TestBGPRoutesFromSavedState(t *testing.T) {
	c := unpeered(t)
	frr := c.Routers()[:1]
	password := "neighbor " + c.Node("n1").IPv4.String() + " password saved"
	c.tellFRR(t, password)
	t.Cleanup(func() { c.tellFRR(t, "no "+password) })
	c.create(t, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: lab.Namespace, Name: "saved"}, StringData: map[string]string{"password": "saved"}})
	c.peer(t, "frr", frr[0].IPv4, ofNodes("n1"), func(p *v1alpha1.BGPPeer) {
		p.Spec.GracefulRestart, p.Spec.PasswordSecret = new(false), &v1alpha1.PasswordSecret{Name: "saved"}
	})
	c.advertise(t, "all")
	_, a := c.serve(t)
	c.untilVia(t, established, frr, host(a), "n1")
	t.Cleanup(func() { c.returnAPI(t) })
	time.Sleep(savedWithin)
	must(t, c.KillAPI())
	must(t, c.speaker("n1").Kill())
	c.untilVia(t, soon, frr, host(a))
	lab.Eventually(t, established, func() error { // FRR refuses connections in the state Idle
		s, err := frr[0].Session(t.Context(), c.Node("n1").IPv4)
		if err == nil && s.State != "Active" && s.State != "Connect" {
			err = fmt.Errorf("the session is %s", s.State)
		}
		return err
	})
	began := time.Now()
	c.start(t, "n1")
	c.untilVia(t, announcedAgain, frr, host(a), "n1")
	t.Logf("the router had the route %v after the start", time.Since(began).Round(time.Millisecond))
}
