package story

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/test/lab"
)

var integrations = flag.Bool("integrations", false, "run the tests that build other projects' programs")

const (
	contourModule, contourVersion = "github.com/projectcontour/contour", "@v1.33.8"
	externalDNS                   = "sigs.k8s.io/external-dns@v0.20.0"
)

func requireIntegrations(t *testing.T) {
	t.Helper()
	if !*integrations {
		t.Skip("building the program takes minutes: run make test-integrations")
	}
}

// install builds a program, and returns its directory. If source is not "", it is built in that directory.
func install(t *testing.T, program, source string) (bin string) {
	t.Helper()
	bin = t.TempDir()
	cmd := exec.CommandContext(t.Context(), "go", "install", program)
	cmd.Dir, cmd.Env = source, append(os.Environ(), "GOBIN="+bin, "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return bin
}

// withProgram starts a cluster without nodes, with Fairlead's controller, and builds a program to run next to that.
func withProgram(t *testing.T, program string) (c *cluster, bin string) {
	t.Helper()
	requireIntegrations(t)
	bin = install(t, program, "")
	c = &cluster{Lab: lab.New(t, lab.Options{ControlPlaneOnly: true})}
	must(t, c.Install(t.Context()))
	_, err := c.StartController(t.Context())
	must(t, err)
	c.kubectl(t, "apply", "-f", "../../examples/layer2.yaml")
	return c, bin
}

// The Services that Contour's provisioner creates get the addresses that their Gateways ask for.
func TestContour(t *testing.T) {
	c, bin := withProgram(t, contourModule+"/cmd/contour"+contourVersion)
	examples := filepath.Join(moduleDir(t, contourModule+contourVersion), "examples")
	c.kubectl(t, "apply", "--server-side", "-f", examples+"/contour/01-crds.yaml", "-f", examples+"/gateway/00-crds.yaml")
	c.kubectl(t, "wait", "crd", "--all", "--for=condition=Established")
	_, err := c.ControlPlane.Start("contour", bin+"/contour", "gateway-provisioner", "--no-incluster", "--kubeconfig="+c.Kubeconfig(lab.Admin))
	must(t, err)
	c.kubectl(t, "apply", "-f", "testdata/contour.yaml")
	for gateway, want := range map[string]string{"by-address": "172.30.0.123", "by-annotation": "172.30.0.124"} {
		c.kubectl(t, "wait", "service/envoy-"+gateway, "--for=create")
		c.kubectl(t, "wait", "service/envoy-"+gateway, "--for=jsonpath={.status.loadBalancer.ingress[0].ip}="+want)
	}
}

// external-dns publishes the addresses of an annotated Service, and follows a change.
func TestExternalDNS(t *testing.T) {
	c, bin := withProgram(t, externalDNS)
	p, err := c.ControlPlane.Start("external-dns", bin+"/external-dns", "--kubeconfig="+c.Kubeconfig(lab.Admin),
		"--source=service", "--provider=inmemory", "--inmemory-zone=example.org", "--interval=1s")
	must(t, err)
	c.kubectl(t, "apply", "-f", "../../examples/web.yaml")
	published := func(records ...string) {
		t.Helper()
		lab.Eventually(t, time.Minute, func() error {
			log := strings.Join(strings.Fields(p.Tail(1000)), " ")
			if slices.ContainsFunc(records, func(r string) bool { return !strings.Contains(log, "web.example.org 0 IN "+r) }) {
				return fmt.Errorf("want the records %q", records)
			}
			return nil
		})
	}
	c.kubectl(t, "annotate", "service/web", "external-dns.alpha.kubernetes.io/hostname=web.example.org")
	published("A 172.30.0.100", "AAAA fd30::100")
	c.kubectl(t, "annotate", "service/web", "fairlead.dev/address-count=2")
	published("A 172.30.0.100;172.30.0.101")
}
