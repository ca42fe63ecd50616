# tcp-ao.sh SPEAKER ROOT: in a guest, a speaker peers by TCP-AO with the BIRD of another root.
set -eu
speaker=$1 root=$2

ip netns add router
ip link add eth0 type veth peer name eth0 netns router
ip address add 192.0.2.11/24 dev eth0
ip address add 2001:db8::11/64 dev eth0 nodad
ip link set eth0 up
ip -n router link set eth0 up
mount --bind /run "$root/run"
echo 'router id 192.0.2.1; log stderr all; protocol device {}' >/run/bird.conf
cat >/run/speaker.yaml <<END
addresses: [10.30.0.5]
nodes: [192.0.2.11]
gossipKey: $(head -c 32 /dev/zero | base64)
bgpPeers:
END

# peer NAME ROUTER NODE ALGORITHM-OF-BIRD ALGORITHM SECRET-OF-BIRD PASSIVE
peer() {
	ip -n router address add "$2/24" dev eth0 nodad 2>/dev/null
	echo "protocol bgp $1 { local $2 as 64512; neighbor $3 as 64513; connect delay time 1; connect retry time 2;
		authentication ao; keys { key { send id 2; recv id 1; secret \"$6\"; algorithm $4; }; };
		ipv4 { import all; export none; extended next hop; }; }" >>/run/bird.conf
	echo "- {myASN: 64513, peerASN: 64512, peerAddress: '$2', passive: $7, connectTime: 2s, password: sesame,
   tcpAO: {algorithm: $5, sendID: 1, receiveID: 2}}" >>/run/speaker.yaml
}
peer active 192.0.2.1 192.0.2.11 'hmac sha1' HMAC-SHA-1-96 sesame false
peer passive6 2001:db8::1 2001:db8::11 'cmac aes128' AES-128-CMAC-96 sesame true
ip address add 198.51.100.11/24 dev eth0
peer wrong 198.51.100.1 198.51.100.11 'hmac sha1' HMAC-SHA-1-96 barley true

ip netns exec router chroot "$root" bird -f -c /run/bird.conf -s /run/bird.ctl &
"$speaker" control-plane --config /run/speaker.yaml &
for _ in $(seq 60); do
	established=$(chroot "$root" birdc -s /run/bird.ctl show protocols | awk '/Established/ { printf "%s ", $1 }')
	if [ "$established" = 'active passive6 ' ] && nstat -as TcpExtTCPAOBad | grep TCPAOBad; then
		exit 0
	fi
	sleep 1
done
echo "established: $established"
exit 1
