package bgp

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"os"

	"golang.org/x/sys/unix"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// key is what the kernel signs packets with, by TCP MD5 or TCP-AO. The zero key is none.
type key struct {
	password lb.Secret
	ao       lb.TCPAO
}

func keyOf(p *lb.BGPPeer) key { return key{p.Password, p.AO} }

func (k key) isAO() bool { return k.ao.Algorithm != "" }

// Socket options of linux/tcp.h, which x/sys does not have.
const (
	tcpAOAddKey = 38
	tcpAODelKey = 39
)

// aoKeyID is the part that struct tcp_ao_add and struct tcp_ao_del have in common.
type aoKeyID struct {
	_                       [10]byte // VRF, flags, padding
	Bits, SendID, ReceiveID uint8
}

// add makes the kernel sign packets to the hosts, and drop unsigned packets from them.
func (k key) add(fd int, hosts netip.Prefix) error {
	if !k.isAO() {
		return setPassword(fd, hosts, k.password)
	}
	option := struct {
		Addr                        unix.SockaddrStorage
		Algorithm                   [64]byte
		ID                          aoKeyID
		MACLength, Flags, KeyLength uint8
		Key                         [unix.TCP_AO_MAXKEYLEN]byte
	}{Addr: sockaddr(hosts.Addr()), ID: k.id(hosts), MACLength: 96 / 8, KeyLength: uint8(len(k.password))}
	copy(option.Algorithm[:], k.ao.Algorithm)
	copy(option.Key[:], k.password)
	err := setTCPOption(fd, tcpAOAddKey, option)
	if errors.Is(err, unix.ENOPROTOOPT) || errors.Is(err, unix.ENOENT) {
		return &plainError{"this node's kernel does not support TCP-AO with this algorithm; use Linux 6.7 or later with CONFIG_TCP_AO, or remove tcpAO"}
	}
	return os.NewSyscallError("TCP_AO_ADD_KEY", err)
}

// remove reverts add on a listening socket.
func (k key) remove(fd int, hosts netip.Prefix) error {
	if !k.isAO() {
		return setPassword(fd, hosts, "")
	}
	return setTCPOption(fd, tcpAODelKey, struct {
		Addr unix.SockaddrStorage
		ID   aoKeyID
		_    [3]byte // the next keys, flags
	}{Addr: sockaddr(hosts.Addr()), ID: k.id(hosts)})
}

func (k key) id(hosts netip.Prefix) aoKeyID {
	return aoKeyID{Bits: uint8(hosts.Bits()), SendID: k.ao.SendID, ReceiveID: k.ao.ReceiveID}
}

func setTCPOption(fd, name int, value any) error {
	b, err := binary.Append(nil, binary.NativeEndian, value)
	if err != nil {
		return err
	}
	return unix.SetsockoptString(fd, unix.IPPROTO_TCP, name, string(b))
}

func sockaddr(a netip.Addr) (s unix.SockaddrStorage) {
	if a.Is4() {
		s.Family = unix.AF_INET
		copy(s.Data[2:], a.AsSlice()) // after the port
	} else {
		s.Family = unix.AF_INET6
		copy(s.Data[6:], a.AsSlice()) // after port and flow
	}
	return s
}
