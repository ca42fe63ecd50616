package lab

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"sigs.k8s.io/yaml"
)

// Secrets of kubeadm. Only the lab's own network reaches what they open.
const (
	bootstrapToken = "fairle.ad00000000000000" //nolint:gosec // see above
	certificateKey = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef"
)

// ownEtc gives a node an /etc that it can write to without changing this machine's.
const ownEtc = `mkdir -p /run/etc/upper /run/etc/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work overlay /etc
rm -rf /etc/kubernetes /etc/fairlead`

// kubeletUnit does what kubeadm's systemd unit does. Its arguments are the kubelet and more flags.
const kubeletUnit = `while sleep 1; do
	[ -e /var/lib/kubelet/config.yaml ] && [ -e /var/lib/kubelet/kubeadm-flags.env ] || continue
	. /var/lib/kubelet/kubeadm-flags.env
	"$@" --bootstrap-kubeconfig /etc/kubernetes/bootstrap-kubelet.conf --kubeconfig /etc/kubernetes/kubelet.conf \
		--config /var/lib/kubelet/config.yaml $KUBELET_KUBEADM_ARGS
done`

// prepareKubeadm makes the nodes machines on which kubeadm's packages are installed and its images pulled.
func (l *Lab) prepareKubeadm(ctx context.Context) error {
	for _, h := range l.Nodes {
		if err := l.startRuntime(ctx, h); err != nil {
			return err
		}
		if _, err := h.Shell(ctx, ownEtc); err != nil {
			return err
		}
		_, err := h.start(kubelet+"-"+h.Name, h.within(), "sh", "-c", kubeletUnit, "fairlead-lab-kubelet",
			filepath.Join(l.assets, Kubelet), "--cgroup-root", h.cgroup(), "--node-ip", h.IPv4.String()+","+h.IPv6.String())
		if err != nil {
			return err
		}
	}
	names, err := l.Nodes[0].Shell(ctx, `kubeadm config images list --kubernetes-version "$(kubeadm version -o short)"`)
	if err != nil {
		return err
	}
	var programs []string
	for _, name := range []string{APIServer, Controllers, Scheduler, Etcd} {
		programs = append(programs, filepath.Join(l.assets, name))
	}
	return l.LoadPrograms(ctx, programs, strings.Fields(names)...)
}

// Shell runs commands as root on a node that runs pods, with Kubernetes' programs and the plugin in its
// PATH, and returns their standard output without white space around it.
func (h *Host) Shell(ctx context.Context, script string) (string, error) {
	plugin, err := h.lab.build(ctx, "kubectl-fairlead", "cmd/kubectl-fairlead")
	if err != nil {
		return "", err
	}
	env := []string{"PATH=" + h.lab.assets + ":" + filepath.Dir(plugin) + ":" + os.Getenv("PATH"), "HOME=/run"}
	out, err := h.execBorn(ctx, h.within(), env, nil, "sh", "-ec", script)
	return strings.TrimSpace(string(out)), err
}

// KubeadmInit runs `kubeadm init` on the node, with this host:port as --control-plane-endpoint. The lab's
// Admin uses that endpoint from then on. kube-proxy runs as in other labs, and there is no DNS.
func (h *Host) KubeadmInit(ctx context.Context, endpoint string) error {
	version, err := h.Shell(ctx, "kubeadm version -o short")
	if err != nil {
		return err
	}
	flag := func(name, value string) object { return object{"extraArgs": []object{{"name": name, "value": value}}} }
	kubeletConfig := h.kubeletConfig()
	delete(kubeletConfig, "cgroupRoot") // all nodes get this configuration
	err = h.kubeadm(ctx, "init --upload-certs --skip-phases addon", kubeletConfig, object{
		"apiVersion": kubeadmAPI, "kind": "InitConfiguration", "nodeRegistration": h.registration(),
		"bootstrapTokens": []object{{"token": bootstrapToken}}, "certificateKey": certificateKey,
	}, object{
		"apiVersion": kubeadmAPI, "kind": "ClusterConfiguration", "kubernetesVersion": version,
		"controlPlaneEndpoint": endpoint, "networking": object{"serviceSubnet": serviceCIDRs},
		"apiServer": flag("shutdown-delay-duration", "5s"),
		"etcd": object{"local": object{"extraArgs": []object{ // docs/control-plane.md, "What a client loses"
			{"name": "heartbeat-interval", "value": "50"}, {"name": "election-timeout", "value": "250"},
		}}},
		"controllerManager": flag("flex-volume-plugin-dir", "/var/lib/kubelet/plugins"),
	})
	if err != nil {
		return err
	}
	for _, user := range []string{Admin, kubeProxy} {
		if _, err := h.Shell(ctx, "cp /etc/kubernetes/admin.conf "+quote(h.lab.Kubeconfig(user))); err != nil {
			return err
		}
	}
	return h.lab.startKubeProxy(ctx, h)
}

// KubeadmJoin runs `kubeadm join --control-plane` on the node.
func (h *Host) KubeadmJoin(ctx context.Context, endpoint string) error {
	err := h.kubeadm(ctx, "join", object{
		"apiVersion": kubeadmAPI, "kind": "JoinConfiguration", "nodeRegistration": h.registration(),
		"discovery":    object{"bootstrapToken": object{"token": bootstrapToken, "apiServerEndpoint": endpoint, "unsafeSkipCAVerification": true}},
		"controlPlane": object{"certificateKey": certificateKey},
	})
	if err != nil {
		return err
	}
	return h.lab.startKubeProxy(ctx, h)
}

// kubeadmAPI is the version of kubeadm's configuration since Kubernetes 1.31.
const kubeadmAPI = "kubeadm.k8s.io/v1beta4"

// registration is the node's NodeRegistrationOptions. The checks that it ignores are about this machine.
func (h *Host) registration() object {
	return object{"name": h.Name, "imagePullPolicy": "Never", "ignorePreflightErrors": []string{"SystemVerification", "NumCPU"}}
}

// kubeadm runs a command of kubeadm with a configuration of these documents.
func (h *Host) kubeadm(ctx context.Context, command string, documents ...object) error {
	var config []byte
	for _, d := range documents {
		text, err := yaml.Marshal(d)
		if err != nil {
			return err
		}
		config = slices.Concat(config, []byte("---\n"), text)
	}
	file := h.file("kubeadm.yaml")
	if err := os.WriteFile(file, config, 0o600); err != nil {
		return err
	}
	_, err := h.Shell(ctx, "kubeadm "+command+" --config "+quote(file)+" >"+quote(h.lab.logFile(Kubeadm+"-"+h.Name)))
	return err
}
