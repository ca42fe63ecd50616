#!/bin/sh
# debian.sh DIR PACKAGE...: installs a minimal Debian 13 with these packages into DIR, unless that was done.
set -eu
root=$1
shift
[ ! -e "$root/installed" ] || exit 0
command -v debootstrap >/dev/null || apt-get install --yes -qq --no-install-recommends debootstrap >/dev/null
[ -e "$root/etc/debian_version" ] || debootstrap --variant=minbase trixie "$root" >/dev/null
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d" # no service starts
chmod 755 "$root/usr/sbin/policy-rc.d"
DEBIAN_FRONTEND=noninteractive chroot "$root" apt-get install --yes -qq --no-install-recommends "$@" >"$root/install.log" 2>&1 ||
	{ cat "$root/install.log" >&2; exit 1; }
touch "$root/installed"
