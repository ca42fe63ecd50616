package story

import (
	"net/netip"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/test/lab"
)

const (
	released = "v9.8.7-story"
	mirror   = "127.0.0.1:5000" // where each host finds the registry
	// firstAnswer is how long a newcomer waits from the one command to the first answer.
	firstAnswer = 2 * time.Minute
)

// addresses are those of the pool that the one command creates.
var addresses = []string{"172.30.0.100-172.30.0.149", "fd30::100-fd30::149"}

// TestRelease builds a release, and installs it from nothing but dist/: by the one command of the
// README, from a registry on each host's loopback, and with the plugin from its archive. The plugin must
// find nothing, and then each of several faults.
func TestRelease(t *testing.T) {
	lab.Require(t)
	dist := buildRelease(t)
	c := emptyCluster(t)

	r := &registry{blobs: map[string][]byte{}, tags: map[string]string{}}
	r.addImage(t, filepath.Join(dist, "fairlead-image.tar"))
	r.addChart(t, filepath.Join(dist, "fairlead-"+released[1:]+".tgz"), released[1:])
	for _, h := range append([]*lab.Host{c.ControlPlane}, c.Nodes...) {
		r.serve(t, h, mirror)
	}
	c.kubectl(t, "apply", "-f", "testdata/web.yaml")
	c.rollOut(t, "default", "deployment/web")

	began := time.Now()
	c.helm(t, append(installation("install"), "--create-namespace", "--set", "image.repository="+mirror+"/fairlead",
		"--set", "addresses={"+strings.Join(addresses, ",")+"}")...)
	for _, a := range c.addresses(t, "web") {
		served(t, c.Client, netip.AddrPortFrom(a, 80))
	}
	if took := time.Since(began); took > firstAnswer {
		t.Errorf("from the command to the first answer it took %v, want at most %v", took, firstAnswer)
	} else {
		t.Logf("from the command to the first answer it took %v", took)
	}
	c.untilFairleadRuns(t, released)

	plugin := unpackPlugin(t, dist)
	u := &user{cluster: c, plugin: plugin, screen: c.terminal(t, plugin)}
	u.untilHealthy(t)
	u.showCluster(t)
	u.findFaults(t)
}

// installation returns the arguments with which Helm installs or upgrades the release.
func installation(verb string) []string {
	return []string{verb, "fairlead", "oci://" + mirror + "/charts/fairlead", "--plain-http", "--version", released[1:]}
}

// buildRelease rehearses a release, and returns the folder with its files.
func buildRelease(t *testing.T) string {
	t.Helper()
	root, err := filepath.Abs("../..")
	must(t, err)
	build := exec.CommandContext(t.Context(), filepath.Join(root, "hack", "release.sh"), "--dry-run", "--native", released)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", build, err, out)
	}
	return filepath.Join(root, "dist")
}

// unpackPlugin unpacks the plugin for this machine, and returns the folder.
func unpackPlugin(t *testing.T, dist string) string {
	t.Helper()
	dir := t.TempDir()
	archive := filepath.Join(dist, "kubectl-fairlead_"+released+"_linux_"+runtime.GOARCH+".tar.gz")
	if out, err := exec.CommandContext(t.Context(), "tar", "-xzf", archive, "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("unpack %s: %v\n%s", archive, err, out)
	}
	return dir
}
