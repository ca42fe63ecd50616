# The first process of a guest. Before this text are its environment, host (the folder of the lab
# outside, which the guest may write to), dir, and the command as "$@".
#
# The root is the host's, and read-only; what has to be written is in /run, in memory.
mount -t proc proc /proc
mount -t sysfs sysfs /sys
mount -t tmpfs -o mode=755 tmpfs /run
mkdir -p /run/bin /run/home /run/tmp /run/host /run/lib/modules
mount -t hostfs -o "$host" none /run/host

# Debian's kernel has modules. The host may have no /lib/modules, hence another folder.
if [ -e /proc/modules ]; then
	ln -s /usr/lib/uml/modules/* /run/lib/modules/
	printf '#!/bin/sh\nexec /sbin/modprobe -d /run "$@"\n' >/run/bin/modprobe
	chmod 755 /run/bin/modprobe
	echo /run/bin/modprobe >/proc/sys/kernel/modprobe
	modprobe -a ipv6 bridge ip_vs nf_conntrack
fi

# The guests' kernels have no NAT by nftables, which the commands without -legacy use.
for command in iptables ip6tables; do
	for suffix in '' -save -restore; do
		ln -s "$(command -v $command-legacy$suffix)" /run/bin/$command$suffix
	done
done

ip link set lo up
cd "$dir" && "$@"
echo $? >/run/host/guest-status
echo o >/proc/sysrq-trigger # powers off
sleep 60
