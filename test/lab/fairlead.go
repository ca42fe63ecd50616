package lab

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
)

// firstProbePort is where the health probes of the first program of a kind
// listen, on its host's loopback.
const firstProbePort = 8081

// Metrics is where speakers and the first controller serve their metrics, on their own hosts.
const Metrics = "127.0.0.1:7480"

// StartController builds Fairlead's controller and starts it on the control
// plane, outside of a pod. There may be several; they are called controller,
// controller-2, …
func (l *Lab) StartController(ctx context.Context, extra ...string) (*Process, error) {
	bin, err := l.build(ctx, "controller", "cmd/controller")
	if err != nil {
		return nil, err
	}
	name, metrics := l.freeName("controller"), "0"
	if name == "controller" {
		metrics = Metrics
	}
	return l.ControlPlane.Start(name, slices.Concat([]string{
		bin, "--kubeconfig", l.Kubeconfig(Controller), "--namespace", Namespace,
		"--metrics-bind-address", metrics, "--health-probe-bind-address", probes(name),
	}, extra)...)
}

// StartSpeaker builds Fairlead's speaker and starts it on a node. It is called
// speaker-n1, and so is the one after it.
func (l *Lab) StartSpeaker(ctx context.Context, node string, extra ...string) (*Process, error) {
	return l.startSpeaker(ctx, node, nil, extra)
}

// StartSpeakerAfterBoot is StartSpeaker with another boot ID than this machine's, as after a boot of the node.
func (l *Lab) StartSpeakerAfterBoot(ctx context.Context, node string) (*Process, error) {
	const script = `cat /proc/sys/kernel/random/uuid >"$0" && mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"`
	return l.startSpeaker(ctx, node, []string{"unshare", "--mount", "sh", "-c", script, filepath.Join(l.Dir, "boot-id-"+node)}, nil)
}

// startSpeaker has the command line of a wrapper, if there is one, run the speaker.
func (l *Lab) startSpeaker(ctx context.Context, node string, wrapper, extra []string) (*Process, error) {
	bin, err := l.build(ctx, "speaker", "cmd/speaker")
	if err != nil {
		return nil, err
	}
	if number(SlownessEnv, 1) > 1 { // a heartbeat may come late
		extra = append([]string{"--failover=relaxed"}, extra...)
	}
	name := "speaker-" + node
	return l.Node(node).Start(name, slices.Concat(wrapper, []string{
		bin, "--kubeconfig", l.Kubeconfig(Speaker), "--namespace", Namespace, "--node-name", node, "--state-dir", l.StateDir(),
		"--metrics-bind-address", Metrics, "--health-probe-bind-address", probes(name),
	}, extra)...)
}

// StateDir is where the speakers save their state, each in a file called like its node.
func (l *Lab) StateDir() string { return filepath.Join(l.Dir, "state") }

// StartFairlead starts a controller, and a speaker on every node, and waits
// until all are ready. Install comes before it.
func (l *Lab) StartFairlead(ctx context.Context) error {
	controller, err := l.StartController(ctx)
	if err != nil {
		return err
	}
	all := []*Process{controller}
	for _, n := range l.Nodes {
		speaker, err := l.StartSpeaker(ctx, n.Name)
		if err != nil {
			return err
		}
		all = append(all, speaker)
	}
	g, ctx := errgroup.WithContext(ctx)
	for _, p := range all {
		g.Go(func() error { return p.Ready(ctx) })
	}
	return g.Wait()
}

// build builds a program once per lab: a test that starts a speaker again would
// measure the compiler as well.
func (l *Lab) build(ctx context.Context, name, pkg string) (string, error) {
	l.building.Lock()
	defer l.building.Unlock()
	if bin, ok := l.built[name]; ok {
		return bin, nil
	}
	bin, err := build(ctx, name, pkg)
	if err == nil {
		l.built[name] = bin
	}
	return bin, err
}

// freeName is the first of name, name-2, name-3, … that does not run.
func (l *Lab) freeName(name string) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	free := name
	for n := 2; l.processes[free] != nil && !l.processes[free].exited(); n++ {
		free = fmt.Sprintf("%s-%d", name, n)
	}
	return free
}

// probes is the address of the health probes of the process of that name, or
// "" if it is not one of Fairlead's.
func probes(process string) string {
	port := firstProbePort
	switch kind, rest, _ := strings.Cut(process, "-"); kind {
	case "speaker":
	case "apiaddress":
		port = 7476 // its default, so that it runs next to a speaker
	case "controller":
		var n int
		if _, err := fmt.Sscan(rest, &n); err == nil {
			port += n - 1
		}
	default:
		return ""
	}
	return fmt.Sprintf("127.0.0.1:%d", port)
}
