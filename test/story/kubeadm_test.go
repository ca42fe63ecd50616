package story

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/internal/controlplane"
	"github.com/fairlead-lb/fairlead/test/lab"
)

var withKubeadm = flag.Bool("kubeadm", false, "run TestKubeadm")

var apiEndpoint = netip.AddrPortFrom(lab.APIAddress, controlplane.DefaultPort)

// TestKubeadm follows docs/control-plane.md: kubeadm creates a cluster of three control-plane nodes through
// an address that static pods of Fairlead announce. Then Fairlead is installed there with the chart's
// defaults.
func TestKubeadm(t *testing.T) {
	if !*withKubeadm {
		t.Skip("a cluster by kubeadm takes minutes: run make test-kubeadm")
	}
	c := &cluster{Lab: lab.New(t, lab.Options{Kubeadm: true})}
	for _, step := range []struct {
		name string
		run  func(*testing.T)
	}{
		{"init and join", c.initAndJoin},
		{"install on control-plane nodes", c.installOnControlPlane},
		{"a Service for the API servers", c.serviceForAPIServers},
		{"drill", c.drillAPIAddress},
		{"upgrade of the API servers", c.replaceAPIServers},
		{"the node with the address dies", c.apiOwnerDies},
	} {
		if !t.Run(step.name, step.run) {
			return
		}
	}
}

func shell(t *testing.T, n *lab.Host, script string) string {
	t.Helper()
	out, err := n.Shell(t.Context(), script)
	must(t, err)
	return out
}

func (c *cluster) initAndJoin(t *testing.T) {
	image, err := lab.FairleadImage(t.Context(), "devel")
	must(t, err)
	must(t, c.LoadImages(t.Context(), image))
	prepare := "kubectl fairlead control-plane init --image " + image.Name
	copyConfig := func(from, to *lab.Host) {
		text := shell(t, from, "cat "+controlplane.File)
		shell(t, to, "mkdir -p /etc/fairlead; echo '"+text+"' >"+controlplane.File)
	}
	first := c.Nodes[0]
	t.Log(shell(t, first, prepare+" --address "+lab.APIAddress.String()))
	must(t, first.KubeadmInit(t.Context(), apiEndpoint.String()))
	for i, n := range c.Nodes[1:] {
		copyConfig(c.Nodes[i], n)
		t.Log(shell(t, n, prepare))
		must(t, n.KubeadmJoin(t.Context(), apiEndpoint.String()))
	}
	for _, n := range c.Nodes {
		copyConfig(c.Nodes[len(c.Nodes)-1], n)
	}
	c.kubectl(t, "-n", "kube-system", "wait", "pods", "--all", "--for=condition=Ready", "--timeout", rolledOut)
	c.api, err = c.API()
	must(t, err)
}

// All nodes have kubeadm's taint, and its label that excludes them from load balancers.
func (c *cluster) installOnControlPlane(t *testing.T) {
	must(t, c.InstallChart(t.Context()))
	c.untilFairleadRuns(t, "devel")
	c.kubectl(t, "taint", "nodes", "--all", "node-role.kubernetes.io/control-plane-") // for the web server
	c.kubectl(t, "apply", "-f", "../../examples/layer2.yaml", "-f", "testdata/web.yaml")
	for _, a := range c.addresses(t, "web") {
		served(t, c.Client, netip.AddrPortFrom(a, 80))
	}
	out, err := c.Plugin(t.Context(), "status", "--wait")
	t.Logf("%s", out)
	must(t, err)
	if want := fmt.Sprintf("API server %s, announced by %s", lab.APIAddress, c.owner(t, lab.APIAddress, "")); !strings.Contains(string(out), want) {
		t.Errorf("the status lacks %q", want)
	}
}

func (c *cluster) serviceForAPIServers(t *testing.T) {
	c.kubectl(t, "apply", "-f", "../../examples/api-server.yaml")
	lab.Eventually(t, soon, func() error {
		_, err := c.Kubectl(t.Context(), "--server", "https://172.30.0.110:6443", "--tls-server-name", "kubernetes", "--request-timeout", "2s", "get", "nodes")
		return err
	})
}

func (c *cluster) drillAPIAddress(t *testing.T) {
	owner := c.owner(t, lab.APIAddress, "")
	out, err := c.Plugin(t.Context(), "drill", lab.APIAddress.String(), "--yes")
	t.Logf("%s", out)
	must(t, err)
	c.owner(t, lab.APIAddress, owner)
}

// connectToAPIServer has a client make one connection after the other to the API server while something
// happens.
func (c *cluster) connectToAPIServer(t *testing.T, o lab.ProbeOptions, happening func()) lab.ProbeReport {
	t.Helper()
	o.HTTPS, o.Interval = true, 20*time.Millisecond
	p := c.Client.ProbeHTTP(apiEndpoint, o)
	defer p.Stop()
	answered(t, "the API server", p, 20)
	happening()
	answered(t, "the API server", p, 50)
	r := p.Stop()
	t.Log(r)
	return r
}

// The manifest of each API server is changed, as `kubeadm upgrade` does it.
func (c *cluster) replaceAPIServers(t *testing.T) {
	r := c.connectToAPIServer(t, lab.ProbeOptions{Patience: patience}, func() {
		for _, n := range c.Nodes {
			shell(t, n, `cd /etc/kubernetes
sed 's/tier: control-plane/tier: upgraded/' manifests/kube-apiserver.yaml >next.yaml
mv next.yaml manifests/kube-apiserver.yaml`)
			lab.Eventually(t, 3*time.Minute, func() error {
				_, err := c.Kubectl(t.Context(), "-n", "kube-system", "wait", "pods", "-l", "tier=upgraded", "--field-selector", "spec.nodeName="+n.Name, "--for=condition=Ready")
				return err
			})
		}
	})
	if lost(r) > 0 {
		t.Errorf("%d connections failed", lost(r))
	}
}

// etcdLeader returns the node whose member of etcd is the leader.
func (c *cluster) etcdLeader(t *testing.T) (node string) {
	lab.Eventually(t, soon, func() error {
		for _, n := range c.Nodes {
			if out, _ := n.Exec(t.Context(), "curl", "-s", "--noproxy", "*", "http://127.0.0.1:2381/metrics"); bytes.Contains(out, []byte("\netcd_server_is_leader 1")) {
				node = n.Name
				return nil
			}
		}
		return errors.New("etcd has no leader")
	})
	return node
}

// The worst case: the node runs the leader of etcd too.
func (c *cluster) apiOwnerDies(t *testing.T) {
	owner := c.etcdLeader(t)
	if before := c.owner(t, lab.APIAddress, ""); before != owner {
		lab.Eventually(t, soon, func() error { // it refuses until its API server is ready
			_, err := c.Plugin(t.Context(), "move", lab.APIAddress.String(), "--to", owner, "--yes")
			return err
		})
		c.owner(t, lab.APIAddress, before)
	}
	r := c.connectToAPIServer(t, lab.ProbeOptions{Patience: 900 * time.Millisecond}, func() {
		began := time.Now()
		must(t, c.Node(owner).PowerOff())
		for _, path := range []string{"/version", "/api/v1/nodes"} { // the second needs etcd
			lab.Eventually(t, soon, func() error {
				_, err := c.Kubectl(t.Context(), "--request-timeout", "300ms", "get", "--raw", path)
				return err
			})
			t.Logf("kubectl got %s %v after the failure", path, time.Since(began).Round(time.Millisecond))
		}
	})
	if r.LongestOutage > longestOutage {
		t.Errorf("no connection to the API server for %v", r.LongestOutage)
	}
}
