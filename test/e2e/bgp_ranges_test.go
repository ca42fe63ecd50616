package e2e

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/fairlead-lb/fairlead/api/v1alpha1"
	"github.com/fairlead-lb/fairlead/test/lab"
)

func exampleListenRange(t *testing.T, in *corner) {
	c := &bgpCorner{corner: in}
	frr, bird := c.Routers()[:1], c.Routers()[1:]
	peer := &v1alpha1.BGPPeer{ObjectMeta: meta1("routers")}
	_, a := c.serve(t)
	c.untilVia(t, 2*established, c.Routers(), host(a), allNodes...) // the routers decide when they connect
	c.untilPrints(t, []string{"explain", "peer", peer.Name}, "Established 3/3", "172.30.0.0/29")
	c.untilBFD(t, "n1", peer.Name, true)

	t.Run("echo", func(t *testing.T) {
		configure := func(lines ...string) {
			_, err := frr[0].Command(context.Background(), append([]string{"configure terminal", "bfd", "profile fairlead"}, lines...)...)
			if err != nil && !hasAll(err.Error(), "Echo mode works correctly for IPv4") { // only a notice
				t.Fatal(err)
			}
		}
		configure("echo-mode")
		t.Cleanup(func() { configure("no echo-mode") })
		c.untilBFDCounter(t, "echo-packet-input")
		filter(t, "ip", "forward", "udp dport 3785 drop", c.Node("n1"))
		c.untilBFDCounter(t, "session-down")
	})

	untilSession(t, frr[0], c.Node("n1").IPv4)

	// The password is required of every router.
	c.create(t, &corev1.Secret{ObjectMeta: metav1.ObjectMeta{Namespace: lab.Namespace, Name: "range"}, StringData: map[string]string{"password": "sesame"}})
	c.remove(t, peer)
	c.untilVia(t, established, c.Routers(), host(a))
	c.tellFRR(t, "neighbor fairlead6 password sesame")
	t.Cleanup(func() { c.tellFRR(t, "no neighbor fairlead6 password") })
	peer = c.peer(t, "routers-6", frr[0].IPv6, func(p *v1alpha1.BGPPeer) {
		p.Spec.PeerAddress, p.Spec.Passive, p.Spec.ListenRange, p.Spec.PasswordSecret = "", true, lab.LAN6.String(), &v1alpha1.PasswordSecret{Name: "range"}
	})
	c.untilPeer(t, peer, true, v1alpha1.ReasonEstablished, "Established 3/3")
	if err := knock(bird[0].Host, "tcp", netip.AddrPortFrom(c.Node("n1").IPv6, 179)); !isTimeout(err) {
		t.Errorf("a connection without the password: %v", err)
	}
}

// untilBFDCounter waits until a counter of FRR's BFD session with n1 has increased.
func (c *bgpCorner) untilBFDCounter(t *testing.T, name string) {
	t.Helper()
	read := func() (n float64) {
		out, err := c.Routers()[0].Command(t.Context(), "show bfd peers counters json")
		must(t, err)
		var sessions []map[string]any
		must(t, json.Unmarshal(out, &sessions))
		for _, s := range sessions {
			if s["peer"] == c.Node("n1").IPv4.String() {
				n += s[name].(float64)
			}
		}
		return n
	}
	before := read()
	lab.Eventually(t, established, func() error {
		if read() <= before {
			return fmt.Errorf("%s stays %v", name, before)
		}
		return nil
	})
}
