package lab

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"time"
)

// These variables adapt every lab of a program to the kernel that it runs on, see package
// test/kernel.
const (
	// AssetsEnv names a folder with the binaries that Assets otherwise builds.
	AssetsEnv = "FAIRLEAD_KUBE_ASSETS"

	// ProxyModeEnv is the default of Options.ProxyMode.
	ProxyModeEnv = "FAIRLEAD_LAB_PROXY"

	// KubeRouterEnv is the path of kube-router, for the ProxyMode KubeRouter.
	KubeRouterEnv = "FAIRLEAD_LAB_KUBE_ROUTER"

	// NodesEnv is the default of Options.Nodes.
	NodesEnv = "FAIRLEAD_LAB_NODES"

	// ProgramsEnv names a folder with the programs that are otherwise built from the repository.
	ProgramsEnv = "FAIRLEAD_LAB_PROGRAMS"

	// RoutersEnv names the root folder of another Debian, whose FRR and BIRD the routers run.
	RoutersEnv = "FAIRLEAD_LAB_ROUTERS"

	// SlownessEnv is the factor by which time limits are longer, and probes ask less often.
	SlownessEnv = "FAIRLEAD_LAB_SLOWNESS"
)

// DefaultProxyMode is that of labs whose options have none.
func DefaultProxyMode() string { return cmp.Or(os.Getenv(ProxyModeEnv), NFTables) }

// KubeRouterPackage is the version of kube-router that tests build.
const KubeRouterPackage = "github.com/cloudnativelabs/kube-router/v2/cmd/kube-router@v2.1.0"

// Programs builds all the programs of the repository that labs run, for ProgramsEnv, and returns their
// folder.
func Programs(ctx context.Context) (string, error) {
	dir := ""
	for name, pkg := range map[string]string{
		"controller": "cmd/controller", "speaker": "cmd/speaker", "kubectl-fairlead": "cmd/kubectl-fairlead", "lab-backend": "test/lab/cmd/backend",
	} {
		path, err := build(ctx, name, pkg)
		if err != nil {
			return "", err
		}
		dir = filepath.Dir(path)
	}
	return dir, nil
}

// prebuilt returns the program of that name in the folder of ProgramsEnv, or "" if the variable is not
// set.
func prebuilt(name string) (string, error) {
	dir := os.Getenv(ProgramsEnv)
	if dir == "" {
		return "", nil
	}
	path, err := exec.LookPath(filepath.Join(dir, name))
	if err != nil {
		return "", fmt.Errorf("lab: %s=%s: %w", ProgramsEnv, dir, err)
	}
	return path, nil
}

// number returns the variable's value, or otherwise if it is not set.
func number(variable string, otherwise int) int {
	n, err := strconv.Atoi(os.Getenv(variable))
	if err != nil {
		return otherwise
	}
	return n
}

// Limit returns the time limit for what takes at most d on an ordinary kernel.
func Limit(d time.Duration) time.Duration { return time.Duration(number(SlownessEnv, 1)) * d }
