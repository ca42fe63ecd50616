package e2e

import (
	"context"
	"fmt"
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
	speakersReport := func(ok bool, reason string, words ...string) {
		t.Helper()
		for _, n := range f.Nodes {
			sp := &v1alpha1.Speaker{ObjectMeta: meta1(n.Name)}
			f.until(t, sp, func() error {
				return checkCondition(sp.Status.Conditions, v1alpha1.ConditionNetworkReady, ok, reason, words...)
			})
		}
	}
	holders := func() (names []string) {
		t.Helper()
		for _, n := range f.Nodes {
			out, err := n.Exec(t.Context(), "ip", "-oneline", "address", "show", "dev", "kube-ipvs0")
			must(t, err)
			if strings.Contains(string(out), a.String()+"/32") {
				names = append(names, n.Name)
			}
		}
		return names
	}
	lab.Eventually(t, soon, func() error {
		if got := holders(); len(got) != len(f.Nodes) {
			return fmt.Errorf("%v have %s on kube-ipvs0, want all nodes", got, a)
		}
		return nil
	})
	speakersReport(true, v1alpha1.ReasonChecksPassed)

	restart := func(flags ...string) {
		t.Helper()
		for _, n := range f.Nodes {
			must(t, f.RestartKubeProxy(context.Background(), n.Name, flags...))
		}
	}
	t.Cleanup(func() { restart() })
	for _, n := range f.Nodes { // as after a reboot
		_, err := n.Exec(t.Context(), "sysctl", "-w", "net.ipv4.conf.all.arp_ignore=0", "net.ipv4.conf.all.arp_announce=0")
		must(t, err)
	}
	restart("--ipvs-strict-arp=false")
	lab.Eventually(t, soon, func() error {
		if got := w.Answering(500 * time.Millisecond); len(got) != len(f.Nodes) {
			return fmt.Errorf("%v answer for %s, want all nodes", got, a)
		}
		return nil
	})
	speakersReport(false, v1alpha1.ReasonStrictARPMissing, a.String(), "set ipvs.strictARP: true in kube-proxy's configuration, and restart kube-proxy")
	f.doctor(t, "node n1", "ipvs.strictARP: true")

	restart()
	speakersReport(true, v1alpha1.ReasonChecksPassed)
	if got := onlyOwner(t, w, soon); got != owner {
		t.Errorf("%s announced %s, and then %s did", owner, a, got)
	}

	f.remove(t, f.web)
	lab.Eventually(t, soon, func() error {
		if got := slices.Concat(holders(), w.Answering(500*time.Millisecond)); len(got) > 0 {
			return fmt.Errorf("%v have %s or answer for it after the Service was deleted", got, a)
		}
		return nil
	})
	must(t, w.Err())
}
