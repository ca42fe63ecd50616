package story

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/netip"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/test/lab"
)

var traefik = flag.String("traefik", "", "`path` of Traefik 3.7; TestTraefik does not run without it")

// gatewayAPI is the module with the CRDs that this Traefik needs.
const gatewayAPI = "sigs.k8s.io/gateway-api@v1.5.1"

// traefikServices have the policies Local and Cluster.
var traefikServices = []string{"traefik", "traefik-cluster"}

// TestTraefik follows docs/ingress.md with a real ingress controller, which implements the Gateway API too.
func TestTraefik(t *testing.T) {
	if *traefik == "" {
		t.Skip("Debian has no package of Traefik: run make test-ingress")
	}
	c := emptyCluster(t)
	must(t, c.LoadPrograms(t.Context(), []string{*traefik}, "fairlead.dev/lab/traefik:v1"))
	must(t, c.InstallChart(t.Context()))
	c.kubectl(t, "apply", "--server-side", "-f", filepath.Join(moduleDir(t, gatewayAPI), "config", "crd", "standard"))
	c.kubectl(t, "wait", "crd", "--all", "--for=condition=Established")
	c.kubectl(t, "apply", "-f", "../../examples/layer2.yaml", "-f", "testdata/web.yaml", "-f", "testdata/traefik.yaml")
	c.rollOut(t, "default", "deployment/traefik")

	t.Run("Ingress", c.ingressByTraefik)
	t.Run("Gateway", c.gatewayByTraefik)
	t.Run("addresses of clients", c.clientsOfTraefik)
	t.Run("an upgrade loses nothing", c.upgradeTraefik)
}

// moduleDir returns the directory with a version of a module.
func moduleDir(t *testing.T, version string) string {
	t.Helper()
	download := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", version)
	download.Dir = t.TempDir() // not this module, whose go.sum it would change
	out, err := download.Output()
	if err != nil {
		t.Fatalf("%v: %v\n%s", download, err, out)
	}
	var module struct{ Dir string }
	must(t, json.Unmarshal(out, &module))
	return module.Dir
}

// curl waits until the response to a request, with its headers, contains a text.
func curl(t *testing.T, from *lab.Host, want string, args ...string) {
	t.Helper()
	lab.Eventually(t, soon, func() error {
		out, err := from.Exec(t.Context(), append([]string{"curl", "-sSik", "--max-time", "2"}, args...)...)
		if err == nil && !strings.Contains(string(out), want) {
			err = fmt.Errorf("%s: curl %v: want %q in:\n%s", from.Name, args, want, out)
		}
		return err
	})
}

func (c *cluster) ingressByTraefik(t *testing.T) {
	c.kubectl(t, "wait", "ingress/web", "--for=jsonpath={.status.loadBalancer.ingress[0].ip}="+c.addresses(t, "traefik")[0].String())
	for _, service := range traefikServices {
		a := c.addresses(t, service)[0].String()
		for _, from := range []*lab.Host{c.Client, c.Far} {
			curl(t, from, "backend=web-", "http://"+a)
			curl(t, from, "backend=web-", "https://"+a)
		}
	}
}

func (c *cluster) gatewayByTraefik(t *testing.T) {
	a := c.addresses(t, "traefik")[0].String()
	c.kubectl(t, "wait", "gateway/web", "--for=jsonpath={.status.addresses[0].value}="+a)
	for _, from := range []*lab.Host{c.Client, c.Far} {
		curl(t, from, "Via: gateway", "--fail", "-H", "Host: gateway.example.com", "http://"+a)
	}
}

// With policy Local, Traefik logs the address of the client, or the one that a trusted proxy names by the PROXY
// protocol.
func (c *cluster) clientsOfTraefik(t *testing.T) {
	const behindProxy = "198.51.100.7"
	a := c.addresses(t, "traefik")[0]
	curl(t, c.Far, "backend=web-", "http://"+a.String())
	proxy, err := c.Client.Dial(t.Context(), "tcp", netip.AddrPortFrom(a, 80).String())
	must(t, err)
	defer proxy.Close()
	_, err = fmt.Fprintf(proxy, "PROXY TCP4 %s %s 4242 80\r\nGET / HTTP/1.1\r\nHost: web\r\n\r\n", behindProxy, a)
	must(t, err)
	for _, client := range []string{c.Far.IPv4.String(), behindProxy} {
		lab.Eventually(t, soon, func() error {
			if !strings.Contains(c.kubectl(t, "logs", "-l", "app=traefik", "--tail=-1"), client+" - ") {
				return fmt.Errorf("the access log has no request of %s", client)
			}
			return nil
		})
	}
}

// The new pods run on other nodes than the owner, so that the address with policy Local must move.
func (c *cluster) upgradeTraefik(t *testing.T) {
	local := c.addresses(t, "traefik")[0]
	owner := c.owner(t, local, "")
	moves, err := c.Observer.WatchNeighbour(local)
	must(t, err)
	defer moves.Stop()
	probes := map[string]*lab.Probe{}
	for _, service := range traefikServices {
		for _, from := range []*lab.Host{c.Client, c.Far} {
			p := from.ProbeHTTP(netip.AddrPortFrom(c.addresses(t, service)[0], 80), lab.ProbeOptions{Interval: 20 * time.Millisecond, Patience: patience, OneByOne: true})
			defer p.Stop()
			probes[service+" from "+from.Name] = p
		}
	}
	old := strings.Fields(c.kubectl(t, "get", "pods", "-l", "app=traefik", "-o", "name"))
	c.kubectl(t, "taint", "node", owner, "example.com/full:NoSchedule")
	c.kubectl(t, "rollout", "restart", "deployment/traefik")
	c.rollOut(t, "default", "deployment/traefik")
	c.kubectl(t, append([]string{"wait", "--for=delete", "--timeout", rolledOut}, old...)...)
	c.owner(t, local, owner)
	for name, p := range probes {
		answered(t, name, p, 20)
		r := p.Stop()
		t.Logf("%s: %v", name, r)
		if cut := len(moves.Changes()) - 1; lost(r) > cut { // see lostNothing
			t.Errorf("%s: %d requests were not answered, want at most one for each of %d moves", name, lost(r), cut)
		}
	}
}
