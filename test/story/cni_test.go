package story

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/test/lab"
)

const flannel = "github.com/flannel-io/flannel@v0.28.11"

// Flannel connects the pods by VXLAN. Its CNI plugin would only call the plugin bridge, which the lab does directly.
func TestFlannel(t *testing.T) {
	requireIntegrations(t)
	bin := install(t, ".", flannelSource(t))
	network := filepath.Join(bin, "net-conf.json")
	must(t, os.WriteFile(network, []byte(`{"Network": "10.244.0.0/16", "EnableIPv6": true, "IPv6Network": "fd00:10:244::/48", "Backend": {"Type": "vxlan"}}`), 0o600))
	withCNI(t, "cni0", 1430, func(n *lab.Host, kubeconfig, _ string) []string {
		return []string{"NODE_NAME=" + n.Name, bin + "/flannel", "--kube-subnet-mgr", "--kubeconfig-file", kubeconfig, "--net-config-path", network, "--ip-masq"}
	})
}

// flannelSource returns a copy of Flannel without two backends: udp needs cgo, and not every module proxy has the SDK of
// Tencent Cloud.
func flannelSource(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(moduleDir(t, flannel))))
	if out, err := exec.CommandContext(t.Context(), "sed", "-i", "-E", "/backend.(tencentvpc|udp)/d", filepath.Join(dir, "main.go")).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return dir
}

// kube-router connects the pods by BGP between the nodes, so it has port 179 on each.
func TestKubeRouter(t *testing.T) {
	requireIntegrations(t)
	bin := install(t, lab.KubeRouterPackage, "")
	withCNI(t, "kube-bridge", 1500, func(n *lab.Host, kubeconfig, cniFile string) []string {
		return []string{
			"KUBE_ROUTER_CNI_CONF_FILE=" + cniFile, bin + "/kube-router", "--kubeconfig", kubeconfig, "--hostname-override", n.Name,
			"--run-service-proxy=false", "--run-firewall=false", "--enable-ipv6", "--enable-overlay=false", "--auto-mtu=false",
			"--bgp-graceful-restart", // without it, its sessions carry no IPv6
		}
	})
}

// withCNI tests the chart's defaults in a cluster whose pods are connected by a daemon on each node.
func withCNI(t *testing.T, bridge string, mtu int, daemon func(n *lab.Host, kubeconfig, cniFile string) []string) {
	t.Helper()
	c := emptyCluster(t)
	for _, n := range c.Nodes {
		file, err := n.ReplaceCNI(t.Context(), bridge, mtu)
		must(t, err)
		_, err = n.StartWithOwnFiles("cni-"+n.Name, append([]string{"env"}, daemon(n, c.Kubeconfig(lab.Admin), file)...)...)
		must(t, err)
	}
	must(t, c.InstallChart(t.Context()))
	c.kubectl(t, "apply", "-f", "../../examples/layer2.yaml", "-f", "testdata/web.yaml")
	c.rollOut(t, "default", "deployment/web")

	t.Run("clients reach the pods of all nodes", func(t *testing.T) {
		for _, a := range c.addresses(t, "web") {
			c.reachesAllPods(t, c.Client, a)
			c.reachesAllPods(t, c.Far, a)
		}
	})
	t.Run("policy Local keeps the client's address", func(t *testing.T) {
		curl(t, c.Far, "client="+c.Far.IPv4.String(), "http://"+c.addresses(t, "local")[0].String())
	})
	t.Run("nodes and pods reach the addresses", c.hairpin)
	t.Run("BGP", c.addBGP)
	t.Run("doctor finds nothing", func(t *testing.T) {
		out, err := c.Plugin(t.Context(), "doctor", "--wait=1m", "--fail-on", "warning")
		if err != nil {
			t.Errorf("%v\n%s", err, out)
		}
	})
	t.Run("failover", func(t *testing.T) {
		a := c.addresses(t, "local")[0]
		owner := c.owner(t, a, "")
		p := c.Client.ProbeUDP(netip.AddrPortFrom(a, 80), lab.ProbeOptions{Interval: 20 * time.Millisecond, Patience: patience, FreshPort: true})
		defer p.Stop()
		answered(t, "local", p, 20)
		must(t, c.Node(owner).PullCable())
		c.owner(t, a, owner)
		answered(t, "local", p, 20)
		r := p.Stop()
		if t.Log(r); r.LongestOutage > longestOutage {
			t.Errorf("want an outage of at most %v", longestOutage)
		}
	})
}

// reachesAllPods waits until a pod of each node has answered. A prefix of the command runs the client elsewhere than on the host.
func (c *cluster) reachesAllPods(t *testing.T, from *lab.Host, a netip.Addr, prefix ...string) {
	t.Helper()
	missing := slices.Clone(c.Nodes)
	lab.Eventually(t, soon, func() error {
		out, err := from.Exec(t.Context(), append(prefix, "curl", "-sS", "--max-time", "2", "http://"+netip.AddrPortFrom(a, 80).String())...)
		missing = slices.DeleteFunc(missing, func(n *lab.Host) bool { return slices.Contains(strings.Fields(string(out)), "node="+n.Name) })
		if len(missing) > 0 {
			return fmt.Errorf("%s %v got no answer from the pod on %s by %s; the last error: %w", from.Name, prefix, missing[0].Name, a, err)
		}
		return nil
	})
}

// Each node and each pod reaches all pods by the addresses of their Service, so a pod itself too.
func (c *cluster) hairpin(t *testing.T) {
	for _, n := range c.Nodes {
		pods, err := n.PodProcesses("/backend")
		if err != nil || len(pods) == 0 {
			t.Fatalf("%s has no pod: %v", n.Name, err)
		}
		for _, a := range c.addresses(t, "web") {
			c.reachesAllPods(t, n, a)
			c.reachesAllPods(t, n, a, "nsenter", "--net", "--target", fmt.Sprint(pods[0]))
		}
	}
}
