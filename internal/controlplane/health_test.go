package controlplane

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
)

func TestAfter(t *testing.T) {
	ready, unready := false, 0
	for i, step := range []struct {
		status int
		want   bool
	}{
		{500, false}, // it starts
		{403, true},  // it serves, and refuses anonymous requests
		{200, true},
		{500, true}, // a single one
		{200, true},
		{500, true},
		{500, false}, // it stops
		{200, true},
		{0, false}, // it has ended, or hangs
		{500, false},
	} {
		if ready, unready = after(step.status, unready, ready); ready != step.want {
			t.Errorf("step %d: %v", i, ready)
		}
	}
}

// An API server that hangs fails within the timeout, and one that answers again does not.
func TestAPIServer(t *testing.T) {
	var hangs atomic.Bool
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if hangs.Load() {
			<-r.Context().Done()
		}
	}))
	defer server.Close()
	s := NewAPIServer(Checks{Own: netip.MustParseAddrPort(server.Listener.Addr().String())}, logr.Discard())
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	ended := make(chan struct{})
	go func() { s.Run(ctx); close(ended) }()
	defer func() { cancel(); <-ended }()
	for _, hang := range []bool{false, true, false} {
		hangs.Store(hang)
		select {
		case <-s.Changed():
		case <-ctx.Done():
			t.Fatal("nothing changed")
		}
		if s.Failing() != hang {
			t.Errorf("it hangs: %v, it fails: %v", hang, s.Failing())
		}
	}
}

// An API server that refuses anonymous requests says only to a token that it is not ready. A missing one is logged
// once.
func TestHealthCheckToken(t *testing.T) {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer right" {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		w.WriteHeader(http.StatusInternalServerError)
	}))
	defer server.Close()
	for token, wantLines := range map[string]int{"": 1, "right": 0} {
		lines := 0
		s := NewAPIServer(Checks{Own: netip.MustParseAddrPort(server.Listener.Addr().String()), Token: token}, funcr.New(func(_, _ string) { lines++ }, funcr.Options{}))
		s.timeout = time.Minute // a slow check would start the count again
		for range maxRefused + 2 {
			s.Check(t.Context())
		}
		if s.Failing() != (token == "right") || lines != wantLines {
			t.Errorf("token %q: it fails: %v, %d lines were logged", token, s.Failing(), lines)
		}
	}
}

var own, other, dead = netip.MustParseAddrPort("192.0.2.1:6443"), netip.MustParseAddrPort("192.0.2.2:6443"), netip.MustParseAddrPort("192.0.2.3:6443")

// servers responds to checks by a function of the API server, and of whether the check includes etcd; 0 is no response.
type servers func(at netip.AddrPort, etcd bool) int

func (f servers) RoundTrip(r *http.Request) (*http.Response, error) {
	at, status := netip.MustParseAddrPort(r.URL.Host), 0
	if at != own && r.Header.Get("Authorization") != "" {
		panic("another node gets the token")
	}
	if at != dead {
		status = f(at, "?"+r.URL.RawQuery == withEtcd)
	}
	if status == 0 {
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	return &http.Response{StatusCode: status, Body: http.NoBody}, nil
}

// watch runs checks for twenty seconds. It returns when the API server began to count as failing, or -1, and whether
// it does at the end.
func watch(t *testing.T, f servers, drain func()) (after time.Duration, still bool) {
	s := NewAPIServer(Checks{Own: own, Token: "secret", Others: func() []netip.AddrPort { return []netip.AddrPort{dead, other} }, Drain: drain}, logr.Discard())
	s.client.Transport = f
	began := time.Now()
	s.Check(t.Context())
	go s.Run(t.Context())
	for after = -1; time.Since(began) < 20*time.Second; time.Sleep(10 * time.Millisecond) {
		if after < 0 && s.Failing() {
			after = time.Since(began)
		}
	}
	return after, s.Failing()
}

// outage is the time in which an API server fails its check of etcd.
type outage struct{ from, to time.Duration }

func TestOutageOfEtcd(t *testing.T) {
	const ms = time.Millisecond
	for _, tc := range []struct {
		name       string
		own, other outage
		status     int           // of the other one in its outage
		want       time.Duration // by when it fails; 0 is never
	}{
		{name: "at the start", own: outage{0, 9000 * ms}, want: 10 * ms},
		{name: "this one alone", own: outage{100 * ms, 9000 * ms}, want: 1600 * ms},
		{name: "this one, for a moment", own: outage{100 * ms, 1100 * ms}},
		{name: "all, the other one later and shorter", own: outage{100 * ms, 9000 * ms}, other: outage{1100 * ms, 8100 * ms}, status: 500},
		{name: "all, the other one waits for etcd", own: outage{100 * ms, 9000 * ms}, other: outage{100 * ms, 9000 * ms}},
		{name: "all, and this one for longer", own: outage{100 * ms, 9000 * ms}, other: outage{100 * ms, 4100 * ms}, status: 500, want: 5600 * ms},
		{name: "the other one does not say", own: outage{100 * ms, 9000 * ms}, other: outage{0, time.Hour}, status: 401, want: 1600 * ms},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				after, still := watch(t, func(at netip.AddrPort, etcd bool) int {
					o, status := tc.own, http.StatusInternalServerError
					if at == other {
						o, status = tc.other, tc.status
					}
					if now := time.Since(began); etcd && o.from <= now && now < o.to {
						return status
					}
					return http.StatusOK
				}, nil)
				if still || (after < 0) != (tc.want == 0) || after > tc.want {
					t.Errorf("it fails after %v, want %v; at the end: %t", after, tc.want, still)
				}
			})
		})
	}
}

// An API server that shuts down is drained once, before other nodes are preferred. One that hangs is not.
func TestDrainBeforeFailing(t *testing.T) {
	for status, want := range map[int]int32{http.StatusInternalServerError: 1, 0: 0} {
		synctest.Test(t, func(t *testing.T) {
			var drains atomic.Int32
			began := time.Now()
			after, still := watch(t, func(at netip.AddrPort, _ bool) int {
				if at == own && time.Since(began) > 0 {
					return status
				}
				return http.StatusOK
			}, func() { drains.Add(1); time.Sleep(drainTime) })
			if drains.Load() != want || !still || after < 2*checkInterval+drainTime || after > 1500*time.Millisecond {
				t.Errorf("status %d: %d drains; it fails after %v, at the end: %t", status, drains.Load(), after, still)
			}
		})
	}
}
