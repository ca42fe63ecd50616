package kube

import (
	"fmt"
	"os"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
)

// RESTConfig returns the client configuration: from the kubeconfig file if there is a path, else
// from the pod's service account.
func RESTConfig(kubeconfig, userAgent string) (*rest.Config, error) {
	cfg, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("reach the API server: %w (set --kubeconfig, or run in a pod)", err)
	}
	// No client-side limit: it would delay a burst of Services, and the API server protects itself
	// by priority and fairness.
	cfg.QPS = -1
	// As kube-controller-manager does. Since Kubernetes 1.37 the API server would compress each event of a
	// watch, once for every node.
	cfg.DisableCompression = true
	cfg.UserAgent = userAgent
	return cfg, nil
}

// CheckConnections makes client-go send an HTTP/2 ping on a connection to the API server on
// which nothing was received for three seconds, and close the connection if there is no reply
// after four more. With its defaults, 30 s and 15 s, watches stay on dead connections for up
// to 45 s. A ping costs the API server next to nothing. Call it before a client is made.
func CheckConnections() error {
	for name, seconds := range map[string]string{"HTTP2_READ_IDLE_TIMEOUT_SECONDS": "3", "HTTP2_PING_TIMEOUT_SECONDS": "4"} {
		if os.Getenv(name) != "" {
			continue
		}
		if err := os.Setenv(name, seconds); err != nil {
			return fmt.Errorf("set up: %w", err)
		}
	}
	return nil
}
