#!/bin/sh
# tcp-ao.sh DIR: prepares what TestTCPAO needs. Debian's kernels lack TCP-AO, so DIR/linux.uml is a
# small one built from its source. DIR/root is a Debian with a BIRD that has TCP-AO.
set -eu
hack=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
cd "$1"

apt-get install --yes -qq --no-install-recommends gcc libc6-dev flex bison bc xz-utils debootstrap >/dev/null
"$hack/debian.sh" root bird3 &
if [ ! -d linux-source-6.12 ]; then
	apt-get download linux-source-6.12
	dpkg --fsys-tarfile linux-source-6.12_*.deb | tar -xO ./usr/src/linux-source-6.12.tar.xz | tar -xJ
fi
cd linux-source-6.12
printf 'CONFIG_%s=y\n' 64BIT BINFMT_ELF BINFMT_SCRIPT HOSTFS TMPFS DEVTMPFS DEVTMPFS_MOUNT MAGIC_SYSRQ MCONSOLE NULL_CHAN STDERR_CONSOLE \
	HIGH_RES_TIMERS NET NET_NS UNIX PACKET INET IPV6 NETDEVICES NET_CORE VETH \
	TCP_MD5SIG TCP_AO CRYPTO_HMAC CRYPTO_SHA1 CRYPTO_SHA256 CRYPTO_CMAC CRYPTO_AES >wanted
make -s ARCH=um KCONFIG_ALLCONFIG=wanted allnoconfig
make -s ARCH=um -j"$(nproc)" linux
cp linux ../linux.uml
wait $!
