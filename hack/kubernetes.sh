#!/bin/sh
# kubernetes.sh VERSION DIR: installs that version of Kubernetes from conda-forge into DIR, and links the
# other programs of labs from bin/kube.
set -eu
if [ ! -x "$2/bin/kube-apiserver" ]; then
	command -v micromamba >/dev/null || { echo "KUBE=$1 needs micromamba, to get Kubernetes from conda-forge." >&2; exit 1; }
	micromamba create --yes --quiet --prefix "$2" --channel conda-forge "kubernetes-server=$1" "kubernetes-client=$1"
fi
for program in "$(cd "$(dirname "$0")/.." && pwd)"/bin/kube/*; do
	[ -e "$2/bin/${program##*/}" ] || ln -s "$program" "$2/bin"
done
"$2/bin/kube-apiserver" --version
