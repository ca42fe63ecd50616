#!/bin/sh
# deps.sh [--tests|--kernel]: looks whether this machine has what the lab needs, or what
# `make test` or `make test-kernel` needs, and installs the Debian packages that are missing, after it
# has said which and why. Where it cannot, it says what to type.
set -eu
cd "$(dirname "$0")/.."

die() { echo "deps: $*" >&2; exit 1; }

# newer A B: version A is B or later.
newer() { [ "$(printf '%s\n' "$1" "$2" | sort -V | head -n 1)" = "$2" ]; }

# Go comes first: it is what looks for the rest.
want=$(sed -n 's/^go //p' go.mod)
if ! command -v go >/dev/null; then
	[ -z "${SUDO_USER:-}" ] || echo "deps: sudo may hide it; if you have Go, try: sudo env \"PATH=\$PATH\" make demo" >&2
	die "there is no go in PATH. Go $want or later is needed: https://go.dev/doc/install"
fi
# Asked from elsewhere, or an old one would choke on our go.mod, and a newer one
# answer for the version that it would fetch.
have=$(cd / && go env GOVERSION | sed 's/^go//; s/[ -].*//')
if ! newer "$have" "$want"; then
	if newer "$have" 1.21 && [ "$(go env GOTOOLCHAIN)" != local ]; then
		echo "deps: Go $want is needed; this is $have, which fetches that by itself"
	else
		die "Go $want or later is needed, and $(command -v go) is $have. Get one from https://go.dev/dl and put it first in PATH"
	fi
fi

trap 'exit 130' INT
if [ ! -e "${FAIRLEAD_KUBE_ASSETS:-bin/kube}/kube-apiserver" ]; then
	echo "deps: the first run compiles Fairlead and the lab, then Kubernetes; on two cores that takes about eight minutes"
	go list -C test/kube -deps k8s.io/kubernetes/cmd/kube-apiserver >/dev/null 2>&1 & # downloads its modules meanwhile
fi
# Fairlead's programs are needed next, and are faster to build together with the lab than one by one.
go run -buildvcs=false ./test/lab/cmd/gobuild 'Fairlead and the lab' bin/ ./test/lab/cmd/lab ./cmd/controller ./cmd/speaker ||
	die "cannot compile the lab; see above"

missing=$(bin/lab deps "$@")
[ -n "$missing" ] || exit 0
names=$(bin/lab deps --names "$@" | tr '\n' ' ')
echo "Missing on this machine:"
echo "$missing" | sed 's/^/  /'
if ! command -v apt-get >/dev/null; then
	echo "There is no apt-get here; install these by other means. On Debian: apt-get install $names"
	exit 0
fi
if [ "$(id -u)" != 0 ]; then
	echo "To install them, as root: apt-get install --no-install-recommends $names"
	exit 0
fi
echo "Installing: $names"
export DEBIAN_FRONTEND=noninteractive

# These packages come as services that start by themselves, and would serve the network of this
# machine. Only their programs are needed, so they must not start now (policy-rc.d, which a
# machine may have already) nor at boot.
policy=/usr/sbin/policy-rc.d
services=''
for name in $names; do
	case $name in frr | bird2 | prometheus | kea-* | avahi-daemon) services="$services ${name%2}" ;; esac
done
if [ -n "$services" ] && [ ! -e $policy ]; then
	trap 'rm -f $policy' EXIT
	printf '#!/bin/sh\ncase $1 in frr* | bird* | prometheus* | kea* | avahi*) exit 101 ;; esac\n' >$policy
	chmod 755 $policy
fi
keep_off() {
	for s in $services; do
		if [ -d /run/systemd/system ]; then
			systemctl disable --now --quiet "$s" || true
		else
			update-rc.d "$s" disable >/dev/null 2>&1 || true
		fi
	done
}

# Only Debian has user-mode-linux, for amd64. Without it, the tests on another kernel are skipped.
drop_unavailable() {
	apt-cache show user-mode-linux >/dev/null 2>&1 || names=$(echo "$names" | sed 's/\<user-mode-linux\>//')
}

install() { apt-get install --yes -qq --no-install-recommends $names >/dev/null; }
# A fresh machine has no lists of packages, an old one lists that are out of date.
install 2>/dev/null || { apt-get update -qq && drop_unavailable && install; } ||
	die "apt-get failed, see above. Install these, and run make again: $names"
keep_off
