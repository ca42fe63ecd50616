package controlplane

import (
	"context"
	"crypto/tls"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"

	"github.com/fairlead-lb/fairlead/internal/notify"
)

const (
	// checkInterval is the time between two checks. One costs the API server about a millisecond.
	checkInterval = 250 * time.Millisecond
	// checkTimeout is how long the API server may take. One that hangs is replaced within two seconds.
	checkTimeout = time.Second
	// maxUnready is how many responses in a row may say that the API server is not ready before other
	// nodes are preferred: each move cuts connections, and a single one may be transient.
	maxUnready = 1
	// withoutEtcd leaves etcd out of a check. While etcd elects a leader all API servers fail, each for another
	// time, and the address would move for nothing.
	withoutEtcd = "?exclude=etcd&exclude=etcd-readiness"
	// withEtcd includes etcd-readiness alone. With both checks of etcd a request may wait for two time-outs.
	withEtcd = "?exclude=etcd"
	// etcdTimeout is how long a check with etcd may take, and otherTimeout one of another node's API server.
	etcdTimeout, otherTimeout = 5 * time.Second, 500 * time.Millisecond
	// etcdTolerance is how long they may fail while another API server passes them. An API server asks etcd once a
	// second and repeats the last result meanwhile, so the results of two differ for that long and one checkInterval.
	// It is a little less than these five intervals, whose ends vary.
	etcdTolerance = 1200 * time.Millisecond
	// maxRefused is after how many refused checks that is logged: an API server that starts refuses some.
	maxRefused = 40
)

// Checks says which API servers are checked.
type Checks struct {
	Own    netip.AddrPort
	Token  string                  // for Own; without one the checks are anonymous
	Others func() []netip.AddrPort // of the other nodes whose speakers are alive
	// Drain is called before an API server that still serves counts as failing.
	Drain func()
}

// APIServer checks the node's API server. A speaker uses it in place of the node's kube-proxy.
type APIServer struct {
	checks  Checks
	log     logr.Logger
	refused int // how many checks in a row were not authorized
	client  http.Client
	timeout time.Duration
	ready   atomic.Bool
	noEtcd  atomic.Bool
	unready int // how many responses in a row said that it is not ready
	changed notify.Signal
}

// NewAPIServer returns the APIServer of this node. It is failing until a check has found that it is not.
func NewAPIServer(checks Checks, log logr.Logger) *APIServer {
	// Each check is a connection of its own, as those of new clients are. The certificate does not matter: the
	// token is sent to this node's own address only.
	return &APIServer{checks: checks, log: log, changed: notify.New(), timeout: checkTimeout, client: http.Client{
		Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}, //nolint:gosec // see above
	}}
}

// Changed receives after Failing has changed.
func (s *APIServer) Changed() <-chan struct{} { return s.changed }

// Failing reports whether other nodes are preferred to this one.
func (s *APIServer) Failing() bool { return !s.ready.Load() || s.noEtcd.Load() }

// Health returns "": it would be the state of the node's kube-proxy.
func (s *APIServer) Health() string { return "" }

// Run checks the API server until ctx ends.
func (s *APIServer) Run(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	running.Go(func() { repeat(ctx, checkInterval, func() { s.checkWithoutEtcd(ctx) }) })
	// A check that waits for etcd does not delay the next one.
	results := make(chan int, 1)
	running.Go(func() { s.watchEtcd(ctx, results) })
	repeat(ctx, checkInterval, func() {
		running.Go(func() {
			select {
			case results <- s.ownStatus(ctx, withEtcd, etcdTimeout):
			default: // watchEtcd waits for other nodes
			}
		})
	})
}

// watchEtcd finds out from the results of the checks with etcd whether this API server cannot use it while another
// one can, until ctx ends.
func (s *APIServer) watchEtcd(ctx context.Context, results <-chan int) {
	var since time.Time // zero unless that is so
	for {
		var status int
		select {
		case status = <-results:
		case <-ctx.Done():
			return
		}
		switch {
		case isHealthy(status) || s.Failing() || !s.anotherHasEtcd(ctx):
			since = time.Time{}
		case since.IsZero():
			since = time.Now()
		}
		lost := !isHealthy(status) && (s.noEtcd.Load() || !since.IsZero() && time.Since(since) >= etcdTolerance)
		if s.noEtcd.Swap(lost) != lost {
			s.changed.Poke()
		}
	}
}

// anotherHasEtcd reports whether the API server of another node passes the check with etcd, or does not say.
func (s *APIServer) anotherHasEtcd(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, otherTimeout)
	defer cancel()
	others := s.checks.Others()
	results := make(chan int, len(others))
	for _, at := range others {
		go func() { results <- s.status(ctx, at, withEtcd, "") }()
	}
	for range others {
		if isHealthy(<-results) {
			return true
		}
	}
	return false
}

func repeat(ctx context.Context, interval time.Duration, f func()) {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		f()
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}
}

// Check checks the API server once. Call it before a speaker starts: otherwise all nodes would be failing at first,
// and the address would move as soon as that is corrected. It must not run concurrently with Run.
func (s *APIServer) Check(ctx context.Context) {
	s.checkWithoutEtcd(ctx)
	s.noEtcd.Store(s.ready.Load() && !isHealthy(s.ownStatus(ctx, withEtcd, s.timeout)))
}

func (s *APIServer) checkWithoutEtcd(ctx context.Context) {
	status := s.ownStatus(ctx, withoutEtcd, s.timeout)
	if s.refused++; !isRefusal(status) {
		s.refused = 0
	}
	if s.refused == maxRefused {
		s.log.Info("the API server refuses the health check, so only an end or a hang of it is noticed; set a valid healthCheckToken in the configuration", "status", status)
	}
	var ready bool
	ready, s.unready = after(status, s.unready, s.ready.Load())
	if !ready && status != 0 && !s.Failing() {
		s.checks.Drain()
	}
	if s.ready.Swap(ready) != ready {
		s.changed.Poke()
	}
}

// after returns whether the API server counts as ready after a check with this HTTP status, 0 if there
// was no response, and how many responses in a row were that it is not.
func after(status, unready int, ready bool) (bool, int) {
	switch {
	case status == 0:
		return false, unready
	case isHealthy(status):
		return true, 0
	default:
		return ready && unready < maxUnready, unready + 1
	}
}

func isHealthy(status int) bool { return status == http.StatusOK || isRefusal(status) }

// isRefusal reports whether the API server serves, but does not say whether it is ready.
func isRefusal(status int) bool {
	return status == http.StatusUnauthorized || status == http.StatusForbidden
}

func (s *APIServer) ownStatus(ctx context.Context, query string, timeout time.Duration) int {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return s.status(ctx, s.checks.Own, query, s.checks.Token)
}

// status returns the HTTP status of /readyz, or 0 without a response.
func (s *APIServer) status(ctx context.Context, at netip.AddrPort, query, token string) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+at.String()+"/readyz"+query, nil)
	if err != nil {
		return 0
	}
	if token != "" {
		req.Header.Set("Authorization", "Bearer "+token)
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return 0
	}
	_ = resp.Body.Close() // only the status matters
	return resp.StatusCode
}
