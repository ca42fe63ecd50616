package lab

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// joinNode makes a host a node of the cluster.
func (l *Lab) joinNode(ctx context.Context, h *Host) error {
	if err := l.createNode(ctx, h); err != nil {
		return fmt.Errorf("join %s: %w", h.Name, err)
	}
	return l.startNode(ctx, h)
}

// startNode starts what a node's machine runs, be it for the first time.
func (l *Lab) startNode(ctx context.Context, h *Host) error {
	if !l.opts.Pods {
		return l.startKubeProxy(ctx, h)
	}
	if err := l.startRuntime(ctx, h); err != nil {
		return err
	}
	if err := h.StartKubelet(ctx); err != nil {
		return err
	}
	return l.startKubeProxy(ctx, h)
}

// createNode writes the Node: all that a kubelet would report, unless one does.
func (l *Lab) createNode(ctx context.Context, h *Host) error {
	api, err := l.API()
	if err != nil {
		return err
	}
	pods := l.inUse(podCIDR4(h.node).String(), podCIDR6(h.node).String())
	node := &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: h.Name, Labels: map[string]string{
			corev1.LabelHostname: h.Name, corev1.LabelOSStable: "linux",
		}},
		Spec: corev1.NodeSpec{
			PodCIDR:  pods[0],
			PodCIDRs: pods,
		},
	}
	if err := api.Create(ctx, node); err != nil || l.opts.Pods {
		return err
	}
	before := node.DeepCopy()
	now := metav1.Now()
	for _, a := range h.addresses() {
		node.Status.Addresses = append(node.Status.Addresses, corev1.NodeAddress{Type: corev1.NodeInternalIP, Address: a})
	}
	node.Status.Addresses = append(node.Status.Addresses, corev1.NodeAddress{Type: corev1.NodeHostName, Address: h.Name})
	node.Status.Conditions = []corev1.NodeCondition{{
		Type: corev1.NodeReady, Status: corev1.ConditionTrue, Reason: "LabReady",
		LastHeartbeatTime: now, LastTransitionTime: now,
	}}
	return api.Status().Patch(ctx, node, client.MergeFrom(before))
}

// RestartKubeProxy starts kube-proxy again, as kubelet does: it ends itself when the addresses of its
// Node change. Extra flags replace the lab's.
func (l *Lab) RestartKubeProxy(ctx context.Context, node string, extra ...string) error {
	if err := l.Process(kubeProxy + "-" + node).Kill(); err != nil {
		return err
	}
	return l.startKubeProxy(ctx, l.Node(node), extra...)
}

// startKubeProxy starts kube-proxy on a node and waits until it has written
// its rules.
func (l *Lab) startKubeProxy(ctx context.Context, h *Host, extra ...string) error {
	args, healthz := l.proxyCommand(h)
	p, err := h.Start(kubeProxy+"-"+h.Name, append(args, extra...)...)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, Limit(time.Minute))
	defer cancel()
	return p.wait(ctx, "healthy", func(ctx context.Context) error {
		return h.get(ctx, "http://"+healthz+"/healthz")
	})
}

// proxyCommand returns the command of a node's service proxy, and where it serves /healthz.
func (l *Lab) proxyCommand(h *Host) (argv []string, healthz string) {
	if l.opts.ProxyMode == KubeRouter {
		return []string{
			"unshare", "--mount", "sh", "-c", ownRoutingTables, "sh", cmp.Or(os.Getenv(KubeRouterEnv), "kube-router"),
			"--kubeconfig", l.Kubeconfig(Admin), "--hostname-override", h.Name, "--enable-ipv6",
			"--run-firewall=false", "--auto-mtu=false", // its router stays on: otherwise it masquerades nothing
			"--enable-cni=false", "--enable-overlay=false", "--enable-pod-egress=false", "--enable-ibgp=false",
			"--service-cluster-ip-range", l.cidrs(serviceCIDRs),
		}, "127.0.0.1:20244"
	}
	healthz = "127.0.0.1:10256"
	return []string{
		filepath.Join(l.assets, KubeProxy),
		"--kubeconfig", l.Kubeconfig(kubeProxy), "--hostname-override", h.Name,
		"--proxy-mode", l.opts.ProxyMode, "--ipvs-strict-arp", "--cluster-cidr", l.cidrs(podCIDRs),
		"--healthz-bind-address", healthz, "--metrics-bind-address", "127.0.0.1:10249",
		// 0 leaves the limits of connection tracking as they are: they belong
		// to the machine, not to the namespace.
		"--conntrack-max-per-core", "0",
		"--conntrack-tcp-timeout-established", "0s", "--conntrack-tcp-timeout-close-wait", "0s",
	}, healthz
}
