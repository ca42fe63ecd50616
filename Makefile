# Fairlead. `make help` lists the targets.

SHELL := /bin/sh
export CGO_ENABLED ?= 0

MODULE := $(shell sed -n 's/^module //p' go.mod)
VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo devel)
LDFLAGS := -s -w -X $(MODULE)/internal/version.version=$(VERSION)
REVISION := $(shell git rev-parse HEAD 2>/dev/null)
# The image's time is its commit's: the same commit is the same image.
CREATED := $(or $(SOURCE_DATE_EPOCH),$(shell git show -s --format=%ct HEAD 2>/dev/null),0)
IMAGE ?= ghcr.io/fairlead-lb/fairlead
TOOL := go tool -modfile=hack/tools/go.mod
# The linter's cache names files by their paths: of another clone's, removed since, it tells what is not so.
export GOLANGCI_LINT_CACHE := $(CURDIR)/bin/golangci-lint
HUGO := $(TOOL) hugo --source hack/site --noBuildLock
FUZZTIME ?= 20s
DURATION ?= 15m
FOR ?= 1m
TRAEFIK ?= $(or $(shell command -v traefik),bin/traefik/bin/traefik)
LONG_TESTS := $(shell grep '^Test' hack/long-tests.txt | paste -sd '|')
SUITES := test-long test-kubeadm test-ingress test-integrations test-routers test-built-kernel test-kernel e2e-kubernetes
PLUGINS := linux-amd64 linux-arm64 darwin-amd64 darwin-arm64 windows-amd64
ifdef KUBE
KUBE_PREFIX := $(CURDIR)/bin/_kube-$(KUBE)
export FAIRLEAD_KUBE_ASSETS := $(KUBE_PREFIX)/bin
endif

.DEFAULT_GOAL := help
.PHONY: help docs docs-serve build test demo lab-up lab-down lint generate verify fuzz bench bench-scale images clean deps assets unit simulate cover test-install golden helm story plugins soak e2e-kubernetes test-kernel test-kubeadm test-ingress test-integrations test-routers test-built-kernel test-long test-all

help: ## list the targets
	@awk -F ':.*## ' '/^[a-z-]+:.*## / { printf "  make %-17s %s\n", $$1, $$2 }' $(MAKEFILE_LIST)

build: ## build controller, speaker and the kubectl plugin into bin/
	go build -ldflags '$(LDFLAGS)' -o bin/ ./cmd/controller ./cmd/speaker ./cmd/kubectl-fairlead
	install -m 755 cmd/kubectl-fairlead/kubectl_complete-fairlead bin/

plugins: ## build the kubectl plugin for Linux, macOS and Windows into bin/plugins/
	@for p in $(PLUGINS); do \
		GOOS=$${p%-*} GOARCH=$${p#*-} go build -trimpath -ldflags '$(LDFLAGS)' -o bin/plugins/$$p/ ./cmd/kubectl-fairlead || exit 1; \
	done
	@ls -1 bin/plugins/*/*

# What has a lab has the machine to itself: its clocks are real.
test: DEPS := --tests
test: deps verify assets ## check generated files, lint, and run the unit, API server and lab tests except the long ones
	CGO_ENABLED=1 go test -race -timeout 20m ./api/... ./cmd/... ./hack/... ./internal/...
	@$(MAKE) --no-print-directory cover
	@$(MAKE) --no-print-directory test-install
	CGO_ENABLED=1 go test -race -timeout 1h -p 1 -skip '^($(LONG_TESTS))$$' ./test/...
	@echo "left out, and run by make test-long: $(subst |, ,$(LONG_TESTS))"
	@echo "left out, and run by make test-all: $(SUITES)"

test-long: DEPS := --tests
test-long: deps assets ## run the lab tests that make test leaves out (hack/long-tests.txt), and build the plugin for other systems
	@$(MAKE) --no-print-directory plugins PLUGINS='darwin-arm64 windows-amd64'
	CGO_ENABLED=1 go test -race -timeout 1h -p 1 -run '^($(LONG_TESTS))$$' ./test/e2e ./test/story

test-all: ## run make test and all suites that it leaves out; takes hours
	for target in test $(SUITES) 'e2e-kubernetes ANNOUNCE=bgp' 'e2e-kubernetes PROXY=iptables'; do \
		$(MAKE) --no-print-directory $$target || exit 1; \
	done
	@echo "left out, as they run for as long as you choose: soak, simulate, fuzz"

unit: ## run the tests that need neither root nor a lab, the long ones shortened
	go test -short ./api/... ./cmd/... ./internal/...

simulate: ## run the speakers of 2 to 20 nodes in virtual time, with random faults, for FOR; SEED=n repeats a run
	go test -count=1 -timeout 0 -v -run TestSimulation ./internal/speaker -sim.for=$(FOR) $(if $(SEED),-sim.seed=$(SEED))

cover: ## print the unit test coverage of the core packages; fail below the figures of hack/cover.txt
	@./hack/cover.sh

story: deps assets ## test the life of an installation on real pods: install, upgrade, drain, uninstall
	go test -count=1 -timeout 30m -v ./test/story/...

test-kubeadm: DEPS := --tests
test-kubeadm: deps assets ## have kubeadm create three control-plane nodes behind an address of Fairlead, and install the chart there
	go test -count=1 -timeout 30m -v -run TestKubeadm ./test/story -kubeadm

test-ingress: DEPS := --tests
test-ingress: deps assets $(TRAEFIK) ## test an Ingress and a Gateway with Traefik, from PATH or conda-forge; TRAEFIK=path names another
	go test -count=1 -timeout 30m -v -run TestTraefik ./test/story -traefik=$(abspath $(TRAEFIK))

test-integrations: DEPS := --kernel
test-integrations: deps assets ## build Contour, external-dns, Flannel and kube-router from their modules, and test them with Fairlead
	go test -count=1 -timeout 1h -v -run 'TestContour|TestExternalDNS|TestFlannel|TestKubeRouter' ./test/story -integrations

bin/traefik/bin/traefik:
	@command -v micromamba >/dev/null || { echo "Debian has no package of Traefik. Install Traefik 3.7, or micromamba to get it from conda-forge." >&2; exit 1; }
	micromamba create --yes --quiet --prefix $(CURDIR)/bin/traefik --channel conda-forge traefik=3.7.1

# There is no time limit: Ginkgo has one.
e2e-kubernetes: DEPS := --tests
e2e-kubernetes: deps assets ## run Kubernetes' own tests of Services; ANNOUNCE=bgp and PROXY=iptables change the cluster, SHORT=1 runs a few, FOCUS=regexp selects some
	go test -count=1 -timeout 0 -v ./test/upstream -announce=$(or $(ANNOUNCE),layer2) -proxy=$(or $(PROXY),nftables) $(if $(SHORT),-short) $(if $(FOCUS),-focus='$(FOCUS)')

# There is no time limit: each guest has one.
test-kernel: DEPS := --kernel
test-kernel: deps assets ## run lab tests on another kernel: kube-proxy in IPVS mode, VRFs, bonds, VLANs, netem; SHORT=1 runs a few, FOCUS=regexp selects some
	go test -count=1 -timeout 0 -v ./test/kernel -boot $(if $(SHORT),-short) $(if $(FOCUS),-focus='$(FOCUS)')

# After the 50,000 routes of TestBGPImportsNothing, BIRD 3.1.8 no longer updates its kernel's routes reliably.
# TestBGPWithoutAPI restarts FRR with the recipe, which then waits for BFD.
test-routers: DEPS := --tests
test-routers: deps assets ## run the tests of BGP with the FRR and BIRD of Debian's newest release
	./hack/debian.sh bin/_routers bird3 frr frr-pythontools
	FAIRLEAD_LAB_ROUTERS=$(CURDIR)/bin/_routers go test -count=1 -timeout 1h -v ./test/e2e \
		-run '$(or $(FOCUS),BGP|BFD)' -skip 'ImportsNothing|BGPWithoutAPI|ChangesDisturbNoSession|Migration|APIAddress'

# Go ignores directories whose names begin with an underscore.
test-built-kernel: DEPS := --kernel
test-built-kernel: deps assets ## build a kernel, and test TCP-AO with BIRD 3, and the dataplane with IPVS, on it
	./hack/kernel.sh bin/_kernel
	./hack/debian.sh bin/_kernel/root bird3
	go test -count=1 -timeout 0 -v -run 'TestTCPAO|TestDataplaneWithIPVS' ./test/kernel -built=$(CURDIR)/bin/_kernel

# A run has no time limit as a whole: each of its steps has one.
soak: DEPS := --tests
soak: deps assets ## inject random faults into a lab for DURATION, and check it after each round; SEED=n repeats a run, RACE=1 adds the race detector, WITHOUT=kind,… excludes faults
	$(if $(RACE),FAIRLEAD_LAB_RACE=1) go test -count=1 -timeout 0 -v -run 'TestSoak$$' ./test/soak -duration=$(DURATION) $(if $(SEED),-seed=$(SEED)) $(if $(WITHOUT),-without=$(WITHOUT))

# These are modules of their own. Go's cache of results does not see that files
# outside of a module have changed: hence -count=1.
test-install: ## check the chart, the plain manifests and the image (no cluster)
	go test -C hack/chart -count=1 ./...
	go test -C hack/check ./...
	go test -C hack/image -count=1 ./...
	go test -C hack/scale ./...

demo: deps ## show a Service that gets an address, a client that reaches it, and a failover
	@bin/lab demo

lab-up: deps ## start a lab to try things in
	@bin/lab up

lab-down: ## remove the labs that `make demo` and `make lab-up` left
	@go run ./test/lab/cmd/lab down --kept

lint: ## go vet, staticcheck, gofmt and more (.golangci.yml)
	$(TOOL) golangci-lint run ./...
	@for m in hack/chart hack/check hack/image hack/scale; do (cd $$m && go tool -modfile=../tools/go.mod golangci-lint run ./...) || exit 1; done

generate: ## regenerate deepcopy functions, CRDs, roles, their copies in the chart, and generated docs
	./hack/generate.sh

docs: ## build the documentation as a website with search, into bin/site
	$(HUGO) --cleanDestinationDir --panicOnWarning
	@grep -q externalTrafficPolicy bin/site/en.search-data.*.json || { echo "docs: the search does not know the pages" >&2; exit 1; }

docs-serve: ## serve the documentation on http://localhost:1313/fairlead/, and follow changes
	$(HUGO) server

golden: ## regenerate the chart's golden files and config/deploy
	go test -C hack/chart -count=1 -run 'TestGolden|TestPlainManifests' . -update

verify: lint ## check generated files, go.mod, links in docs, licences and vulnerabilities; and lint
	./hack/verify.sh

fuzz: ## fuzz every parser for FUZZTIME
	./hack/fuzz.sh $(FUZZTIME)

bench: deps assets ## run the benchmarks: the allocator, and controller and speaker in the lab
	go test -run '^$$' -bench . -benchmem ./internal/...
	go test -run '^$$' -bench . -benchtime 1x -timeout 2h ./test/bench/...

# The in-process benchmarks first, then the lab.
bench-scale: deps assets ## measure how costs grow with the cluster; write the tables and plots of docs/performance.md
	go test -run '^$$' -bench 'Join$$|Rejoin|Status' -benchtime 1x -timeout 20m ./internal/members ./internal/controller/servicestatus >bin/scale.txt
	go test -run '^$$' -bench 'Change/labels|Make/nodes/dead' -benchtime 300x ./internal/mirror ./internal/plan >>bin/scale.txt
	go test -run '^$$' -bench ForeignFrames/ARP -benchtime 10000x ./internal/layer2 >>bin/scale.txt
	go test -run '^$$' -bench 'Burst|Scale' -benchtime 1x -timeout 30m ./test/bench >>bin/scale.txt
	go run -C hack/scale . <bin/scale.txt

images: ## build the container image for amd64 and arm64, as the OCI archive bin/fairlead-image.tar, and bin/install to install it
	@go run -C hack/image . -install bin/install -name '$(IMAGE)' -version '$(VERSION)' -revision '$(REVISION)' -created '$(CREATED)'

helm: ## build Helm into bin/helm; takes about three minutes, once
	go build -C hack/chart -o ../../bin/helm helm.sh/helm/v4/cmd/helm

clean: lab-down ## remove labs and build output
	rm -rf bin dist

deps: ## install the Debian packages that the lab needs, and print which and why
	@./hack/deps.sh $(DEPS)

assets: ## build the programs of labs (Kubernetes, containerd, Helm); takes about fifteen minutes, once. With KUBE=1.31 all tests use that version
	@FAIRLEAD_KUBE_ASSETS= go run ./test/lab/cmd/lab assets
	@$(if $(KUBE),./hack/kubernetes.sh $(KUBE) $(KUBE_PREFIX))
