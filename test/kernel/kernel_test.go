// Package kernel runs tests of test/e2e on another kernel than this machine's, for what that does not
// have, with kube-proxy in other modes than its default.
package kernel

import (
	"bytes"
	"context"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/test/lab"
)

var (
	boot  = flag.Bool("boot", false, "boot guests; nothing runs without it")
	built = flag.String("built", "", "`directory` with the kernel of hack/kernel.sh, and BIRD 3 in root/")
	focus = flag.String("focus", "", "run only the tests that match this `regexp`")
)

// limit is for one guest. With other work on the machine, a test takes several times as long.
const limit = 40 * time.Minute

const e2e = "../e2e"

// guests are booted one after the other. Each has one lab, with the nodes in it.
var guests = []struct {
	name, proxy string
	short       []string // the most important tests of test/e2e, which -short selects
	more        []string
}{
	{
		name: "IPVS", proxy: lab.IPVS,
		short: []string{"TestStrictARP", "TestTrafficReachesAllBackends"},
		more:  []string{"TestLocalTrafficKeepsTheSource", "TestFailover", "TestHandOver", "TestSCTP", "TestPing"},
	},
	{
		name: "iptables", proxy: lab.IPTables,
		more: []string{"TestTrafficReachesAllBackends", "TestLocalTrafficKeepsTheSource", "TestSCTP", "TestBondUplink", "TestLACPUplink", "TestDummyInterface", "TestUnreliableNetwork"},
	},
	{
		name: "kube-router", proxy: lab.KubeRouter,
		more: []string{"TestKubeRouterAsProxy", "TestTrafficReachesAllBackends", "TestLocalTrafficKeepsTheSource", "TestFailover", "TestHandOver"},
	},
	{name: "clock", proxy: lab.IPTables, more: []string{"TestSteppedClock"}},
	{name: "VRF", proxy: lab.IPTables, more: []string{"TestBGPInVRF"}},
}

func TestOtherKernel(t *testing.T) {
	requireGuests(t)
	binary := buildTests(t, e2e)
	selected := regexp.MustCompile(*focus)
	for _, g := range guests {
		t.Run(g.name, func(t *testing.T) {
			var tests, omitted []string
			for i, name := range slices.Concat(g.short, g.more) {
				if selected.MatchString(name) && (!testing.Short() || i < len(g.short)) {
					tests = append(tests, name)
				} else {
					omitted = append(omitted, name)
				}
			}
			if len(omitted) > 0 {
				t.Logf("left out by -short and -focus: %s", strings.Join(omitted, ", "))
			}
			if len(tests) == 0 {
				t.Skip("no test is left")
			}
			runTests(t, binary, g.proxy, tests...)
		})
	}
}

// runTests runs tests of test/e2e in a guest.
func runTests(t *testing.T, binary, proxy string, tests ...string) {
	t.Helper()
	dir, err := filepath.Abs(e2e)
	must(t, err)
	env := append(environment(t), lab.ProxyModeEnv+"="+proxy)
	if proxy == lab.KubeRouter {
		bin := t.TempDir()
		runGo(t, bin, "install", lab.KubeRouterPackage)
		env = append(env, lab.KubeRouterEnv+"="+filepath.Join(bin, "kube-router"))
	}
	must(t, run(t, lab.Guest{
		Command: []string{binary, "-test.v", "-test.timeout", limit.String(), "-test.run", "^(" + strings.Join(tests, "|") + ")$"},
		Dir:     dir,
		Env:     env,
		Output:  os.Stdout,
	}))
}

// useBuiltKernel has guests boot the kernel of hack/kernel.sh.
func useBuiltKernel(t *testing.T) {
	t.Helper()
	if *built == "" {
		t.Skip("Debian's kernel lacks what it needs: run make test-built-kernel")
	}
	t.Setenv("PATH", *built+":"+os.Getenv("PATH"))
}

func TestDataplaneWithIPVS(t *testing.T) {
	useBuiltKernel(t)
	runTests(t, buildTests(t, e2e), lab.IPVS, "TestClosedPortsWithIPVS", "TestPingErrorsWithIPVS")
}

// Sessions with BIRD are established by TCP-AO, unless the keys differ.
func TestTCPAO(t *testing.T) {
	useBuiltKernel(t)
	programs, err := lab.Programs(t.Context())
	must(t, err)
	dir, err := filepath.Abs("testdata")
	must(t, err)
	must(t, run(t, lab.Guest{
		Command: []string{"sh", "-c", `"$1" -test.run TestAOKey && sh tcp-ao.sh "$2/speaker" "$3/root"`, "sh", buildTests(t, "../../internal/bgp"), programs, *built},
		Dir:     dir, Env: []string{"GODEBUG=asyncpreemptoff=1"}, Output: os.Stdout,
	}))
}

// A command that fails in a guest is an error.
func TestGuestEnds(t *testing.T) {
	requireGuests(t)
	var out bytes.Buffer
	err := run(t, lab.Guest{Command: []string{"sh", "-c", "echo \"it's $PWD\"; exit 3"}, Dir: "/etc", Output: &out})
	if err == nil || !strings.Contains(err.Error(), "status 3") || !strings.Contains(out.String(), "it's /etc") {
		t.Errorf("%v\n%s", err, out.String())
	}
}

func requireGuests(t *testing.T) {
	t.Helper()
	if !*boot {
		t.Skip("tests on another kernel take long: run make test-kernel")
	}
	lab.Require(t)
	if _, err := exec.LookPath("linux.uml"); err != nil {
		t.Skipf("there is no other kernel; Debian has one for amd64 in the package %s: %v", lab.UserModeLinux, err)
	}
}

// run boots a guest, with a control plane of its own outside.
func run(t *testing.T, g lab.Guest) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	return lab.New(t, lab.Options{ControlPlaneOnly: true}).RunGuest(ctx, g)
}

// environment is that of labs in a guest, which cannot build programs.
func environment(t *testing.T) []string {
	t.Helper()
	programs, err := lab.Programs(t.Context())
	must(t, err)
	assets, err := lab.Assets(t.Context())
	must(t, err)
	return []string{
		lab.ProgramsEnv + "=" + programs, lab.AssetsEnv + "=" + assets,
		lab.NodesEnv + "=2", lab.SlownessEnv + "=6", lab.LogsEnv + "=/run/host/logs",
		"GODEBUG=asyncpreemptoff=1", // signals are slow there
	}
}

// buildTests builds the tests of a package without the race detector, which does not run in the guest.
func buildTests(t *testing.T, dir string) string {
	t.Helper()
	out := filepath.Join(t.TempDir(), filepath.Base(dir)+".test")
	runGo(t, "", "test", "-c", "-o", out, dir)
	return out
}

// runGo runs the go command without cgo; bin is where it installs programs.
func runGo(t *testing.T, bin string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOBIN="+bin)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
