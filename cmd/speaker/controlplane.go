package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus/promhttp"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrlmetrics "sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/cmd/internal/program"
	"github.com/fairlead-lb/fairlead/internal/clockcheck"
	"github.com/fairlead-lb/fairlead/internal/config"
	"github.com/fairlead-lb/fairlead/internal/controlplane"
	"github.com/fairlead-lb/fairlead/internal/kube"
	"github.com/fairlead-lb/fairlead/internal/lb"
	"github.com/fairlead-lb/fairlead/internal/members"
	"github.com/fairlead-lb/fairlead/internal/metrics"
	"github.com/fairlead-lb/fairlead/internal/retry"
	"github.com/fairlead-lb/fairlead/internal/routing"
	"github.com/fairlead-lb/fairlead/internal/speaker"
	"github.com/fairlead-lb/fairlead/internal/version"
)

// serveControlPlane is the argument with which the speaker announces the address of the API server,
// and needs none.
const serveControlPlane = "control-plane"

// reloadInterval is how often the configuration is read again.
const reloadInterval = time.Second

// controlPlane announces the address of the API server.
type controlPlane struct {
	path     string
	listen   string
	failover members.Failover
	log      logr.Logger
	config   *controlplane.Config
	self     netip.Addr
	running  atomic.Pointer[speaker.Speaker]
}

func runControlPlane(ctx context.Context, args []string, errs io.Writer) error {
	p := controlPlane{failover: members.FailoverDefault}
	var level string
	f := flag.NewFlagSet("speaker "+serveControlPlane, flag.ContinueOnError)
	f.SetOutput(errs)
	f.StringVar(&p.path, "config", controlplane.File, "`file` with the address, the nodes and the gossip key")
	f.StringVar(&p.listen, "metrics-bind-address", ":7476", "`address` that serves /metrics, /healthz and /readyz; 0 turns it off")
	f.Var(&p.failover, "failover", "failure detection time: fast, default or relaxed; set the same on all nodes")
	f.StringVar(&level, "log-level", "info", "lowest `level` of log messages: debug, info, warn or error")
	if err := f.Parse(args); err != nil {
		return err
	}
	own, _, err := config.Loggers(errs, level)
	if err != nil {
		return err
	}
	p.log = logr.FromSlogHandler(own)
	if err := p.load(ctx); err != nil {
		return nil //nolint:nilerr // it was stopped
	}
	return p.run(ctx)
}

// load reads the configuration. It waits until the file is valid, and the network has this node's address: what starts
// this program would wait longer after each end.
func (p *controlPlane) load(ctx context.Context) error {
	last := ""
	return retry.Until(ctx, reloadInterval, func(context.Context) (err error) {
		if p.config, err = controlplane.Read(p.path); err == nil {
			p.self, err = p.config.Self(isLocal)
		}
		return err
	}, func(err error) {
		if err.Error() != last {
			p.log.Error(err, "cannot start; waiting for another configuration", "file", p.path)
		}
		last = err.Error()
	})
}

func isLocal(a netip.Addr) bool {
	addrs, err := net.InterfaceAddrs()
	for _, on := range addrs {
		if n, ok := on.(*net.IPNet); ok && err == nil && n.IP.Equal(a.AsSlice()) {
			return true
		}
	}
	return false
}

// run announces the address until ctx ends, or the configuration needs another process.
func (p *controlPlane) run(ctx context.Context) error {
	var serving sync.WaitGroup
	defer serving.Wait()
	ctx, restart := context.WithCancelCause(ctx)
	defer restart(nil)
	self, err := os.Executable()
	if err != nil {
		return fmt.Errorf("find the path of this program, which runs BFD too: %w", err)
	}
	cfg := speaker.Config{
		Node: p.self.String(), Bind: p.self, Family: lb.FamilyOf(p.self), Port: p.config.Endpoint(p.self).Port(), Keys: [][]byte{p.config.Key()},
		Cluster: serveControlPlane, Version: version.String(), Class: kube.Class{Classless: true}, Failover: p.failover,
		// Routes are withdrawn at once: usually because the API server has failed.
		Routing: routing.Config{BFD: []string{self, serveBFD}},
		Metrics: metrics.NewSpeaker(ctrlmetrics.Registry), Clock: clockcheck.New(), Log: p.log,
		Static: &speaker.Static{Report: reporter(p.log)},
	}
	deps := speaker.Hold(speaker.NewDeps(cfg), p.log)
	cfg.Static.Follow = func(ctx context.Context, replace func([]client.Object)) {
		p.follow(ctx, replace, deps.Gossip.Alive, restart)
	}
	drainer := &controlplane.Drainer{Log: p.log, Held: func() []netip.Addr {
		return slices.DeleteFunc(p.addresses(), func(a netip.Addr) bool { return !isLocal(a) })
	}}
	api := controlplane.NewAPIServer(controlplane.Checks{
		Own: p.apiServer(p.self), Token: p.config.HealthCheckToken, Drain: drainer.Drain,
		Others: func() []netip.AddrPort { return p.otherAPIServers(deps.Gossip.Alive()) },
	}, p.log)
	api.Check(ctx)
	deps.Proxy = api
	s := speaker.New(cfg, deps)
	p.running.Store(s)
	serving.Go(func() { p.serve(ctx) })
	for _, a := range p.addresses() {
		serving.Go(func() { p.serveTake(ctx, a, api) })
	}
	drained, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	defer context.AfterFunc(ctx, func() { drainer.Drain(); stop() })()
	if err := s.Start(drained); err != nil {
		return err
	}
	if errors.Is(context.Cause(ctx), program.ErrRestart) {
		return program.ErrRestart
	}
	return nil
}

func (p *controlPlane) addresses() (out []netip.Addr) {
	for _, text := range p.config.Addresses {
		a, _ := config.Address(text) // Read has checked it
		out = append(out, a)
	}
	return out
}

func (p *controlPlane) apiServer(node netip.Addr) netip.AddrPort {
	return netip.AddrPortFrom(node, uint16(p.config.Port)) //nolint:gosec // Read has checked it
}

// otherAPIServers returns the API servers of these nodes, whose names are their addresses, without this one's.
func (p *controlPlane) otherAPIServers(nodes []string) (out []netip.AddrPort) {
	for _, name := range nodes {
		if a, err := netip.ParseAddr(name); err == nil && a != p.self {
			out = append(out, p.apiServer(a))
		}
	}
	return out
}

// serveTake takes an address over whenever a user orders that, until ctx ends.
func (p *controlPlane) serveTake(ctx context.Context, a netip.Addr, api *controlplane.APIServer) {
	err := controlplane.ServeTake(ctx, a, func() error {
		switch {
		case len(p.config.BGPPeers) > 0:
			return errors.New("it is advertised by BGP, from every node whose API server is ready")
		case api.Failing():
			return errors.New("the node's API server is not ready")
		}
		return p.running.Load().Take(a)
	})
	if err != nil {
		p.log.Error(err, "kubectl fairlead move and drill cannot move the address to this node", "address", a.String())
	}
}

// follow passes the objects of the configuration, and again when the file has changed, or a speaker has joined
// whose node is not in it. Nodes and the key can change while the speaker runs; for the rest it starts again.
func (p *controlPlane) follow(ctx context.Context, replace func([]client.Object), alive func() []string, restart context.CancelCauseFunc) {
	current, fault := p.config, ""
	var joined []string // nodes that are not in the file
	replace(current.Objects(1))
	for generation := int64(2); retry.Sleep(ctx, reloadInterval) == nil; generation++ {
		next, err := controlplane.Read(p.path)
		if err != nil {
			if err.Error() != fault {
				p.log.Error(err, "cannot use the changed configuration; the one before stays in use")
			}
			fault, next = err.Error(), current
		} else {
			fault = ""
		}
		before := len(joined)
		for _, node := range alive() {
			if !slices.Contains(next.Nodes, node) && !slices.Contains(joined, node) {
				p.log.Info("a control-plane node has joined that is not in the configuration; add it to nodes, in the file of each node", "node", node, "file", p.path)
				joined = append(joined, node)
			}
		}
		changed := !reflect.DeepEqual(next, current)
		if !changed && len(joined) == before {
			continue
		}
		if changed {
			p.log.Info("the configuration has changed", "file", p.path)
		}
		if !current.CanBecome(next) {
			restart(program.ErrRestart)
			return
		}
		current = next
		replace(current.With(joined).Objects(generation))
	}
}

// reporter returns a function that logs what a Speaker object would show: conditions that are not True, and
// when they are again; and conflicts.
func reporter(log logr.Logger) func(v1alpha1.SpeakerStatus) {
	var before v1alpha1.SpeakerStatus
	return func(now v1alpha1.SpeakerStatus) {
		for _, c := range now.Conditions {
			last := meta.FindStatusCondition(before.Conditions, c.Type)
			if last == nil && c.Status == metav1.ConditionTrue || last != nil && last.Status == c.Status && last.Reason == c.Reason {
				continue
			}
			log.Info("condition "+c.Type+" is "+string(c.Status), "reason", c.Reason, "message", c.Message)
		}
		if !reflect.DeepEqual(now.Conflicts, before.Conflicts) {
			for _, c := range now.Conflicts {
				log.Info("another host uses the address", "address", c.Address, "MAC", c.MAC, "announced", c.Announced)
			}
		}
		before = now
	}
}

// serve serves metrics and probes until ctx ends. The address does not depend on it.
func (p *controlPlane) serve(ctx context.Context) {
	if p.listen == "0" {
		return
	}
	mux := http.NewServeMux()
	mux.Handle("/metrics", promhttp.HandlerFor(ctrlmetrics.Registry, promhttp.HandlerOpts{}))
	mux.HandleFunc("/healthz", func(http.ResponseWriter, *http.Request) {})
	mux.HandleFunc("/readyz", func(w http.ResponseWriter, _ *http.Request) {
		if !p.running.Load().Joined() {
			http.Error(w, "the speaker has not joined the other speakers yet", http.StatusServiceUnavailable)
		}
	})
	server := &http.Server{Addr: p.listen, Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	if err := server.ListenAndServe(); !errors.Is(err, http.ErrServerClosed) {
		p.log.Error(err, "cannot serve metrics and probes; set another --metrics-bind-address")
	}
}
