package e2e

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

func requireIPVS(t *testing.T) {
	t.Helper()
	if mode := lab.DefaultProxyMode(); mode != lab.IPVS {
		t.Skipf("kube-proxy is in %s mode here; test/kernel runs this test in IPVS mode", mode)
	}
}

// In IPVS mode kube-proxy adds the addresses of all Services to each node. With strictARP the node that
// announces an address answers for it alone. Without, all nodes answer; the Speakers and the doctor
// name the setting, which ends that.
func TestStrictARP(t *testing.T) {
	requireIPVS(t)
	f := newFailover(t)
	a := f.addresses[0]
	w, err := f.Observer.WatchNeighbour(a)
	must(t, err)
	defer w.Stop()
	owner := onlyOwner(t, w, soon)
	f.untilAllHold(t, a, "kube-ipvs0")
	f.untilNetworkReady(t, true, v1alpha1.ReasonChecksPassed)

	restart := func(flags ...string) {
		t.Helper()
		for _, n := range f.Nodes {
			must(t, f.RestartKubeProxy(context.Background(), n.Name, flags...))
		}
	}
	t.Cleanup(func() { restart() })
	f.onNodes(t, "sysctl", "-w", "net.ipv4.conf.all.arp_ignore=0", "net.ipv4.conf.all.arp_announce=0") // as after a reboot
	restart("--ipvs-strict-arp=false")
	lab.Eventually(t, soon, func() error {
		if got := w.Answering(500 * time.Millisecond); len(got) != len(f.Nodes) {
			return fmt.Errorf("%v answer for %s, want all nodes", got, a)
		}
		return nil
	})
	f.untilNetworkReady(t, false, v1alpha1.ReasonStrictARPMissing, a.String(), "set ipvs.strictARP: true in kube-proxy's configuration, and restart kube-proxy")
	f.doctor(t, "node n1", "ipvs.strictARP: true")

	restart()
	f.untilNetworkReady(t, true, v1alpha1.ReasonChecksPassed)
	if got := onlyOwner(t, w, soon); got != owner {
		t.Errorf("%s announced %s, and then %s did", owner, a, got)
	}

	f.remove(t, f.web)
	lab.Eventually(t, soon, func() error {
		if got := slices.Concat(f.holders(t, a, "kube-ipvs0"), w.Answering(500*time.Millisecond)); len(got) > 0 {
			return fmt.Errorf("%v have %s or answer for it after the Service was deleted", got, a)
		}
		return nil
	})
	must(t, w.Err())
}

// kube-router's service proxy also adds the addresses of all Services to each node, and always sets
// arp_ignore. One node answers, and nothing is reported unless that setting is changed.
func TestKubeRouterAsProxy(t *testing.T) {
	if mode := lab.DefaultProxyMode(); mode != lab.KubeRouter {
		t.Skipf("kube-proxy is in %s mode here; test/kernel runs this test with kube-router", mode)
	}
	f := newFailover(t)
	a := f.addresses[0]
	w, err := f.Observer.WatchNeighbour(a)
	must(t, err)
	defer w.Stop()
	f.untilAllHold(t, a, "kube-dummy-if")
	onlyOwner(t, w, soon)
	for _, a := range f.addresses {
		untilPinged(t, f.Client, a) // by the kernel
	}

	f.onNodes(t, "sysctl", "-w", "net.ipv4.conf.all.arp_ignore=0")
	f.untilNetworkReady(t, false, v1alpha1.ReasonStrictARPMissing, "kube-router has "+a.String(), "restart kube-router")
	for _, n := range f.Nodes {
		must(t, f.RestartKubeProxy(t.Context(), n.Name))
	}
	f.untilNetworkReady(t, true, v1alpha1.ReasonChecksPassed)
	onlyOwner(t, w, soon)
	must(t, w.Err())
}

func (f *failover) onNodes(t *testing.T, argv ...string) {
	t.Helper()
	for _, n := range f.Nodes {
		_, err := n.Exec(t.Context(), argv...)
		must(t, err)
	}
}

// untilNetworkReady waits until all Speakers have this condition NetworkReady.
func (f *failover) untilNetworkReady(t *testing.T, ok bool, reason string, words ...string) {
	t.Helper()
	for _, n := range f.Nodes {
		sp := &v1alpha1.Speaker{ObjectMeta: meta1(n.Name)}
		f.until(t, sp, func() error {
			return checkCondition(sp.Status.Conditions, v1alpha1.ConditionNetworkReady, ok, reason, words...)
		})
	}
}

// holders returns the nodes that have the IPv4 address on this interface.
func (f *failover) holders(t *testing.T, a netip.Addr, dev string) (names []string) {
	t.Helper()
	for _, n := range f.Nodes {
		out, err := n.Exec(t.Context(), "ip", "-oneline", "address", "show", "dev", dev)
		must(t, err)
		if strings.Contains(string(out), a.String()+"/32") {
			names = append(names, n.Name)
		}
	}
	return names
}

func (f *failover) untilAllHold(t *testing.T, a netip.Addr, dev string) {
	t.Helper()
	lab.Eventually(t, soon, func() error {
		if got := f.holders(t, a, dev); len(got) != len(f.Nodes) {
			return fmt.Errorf("%v have %s on %s, want all nodes", got, a, dev)
		}
		return nil
	})
}
