package dataplane

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/binaryutil"
	"github.com/google/nftables/expr"
	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// create creates the table with empty sets:
//
//	table inet fairlead {
//		flags owner
//		set ipv4 { type ipv4_addr; }
//		set ipv4-recent { type ipv4_addr; flags timeout; timeout 10s; }
//		… the same for ipv6
//		chain forward {
//			type filter hook forward priority 10; policy accept;
//			ip daddr @ipv4 goto unserved
//			ip6 daddr @ipv6 goto unserved
//		}
//		chain input {
//			type filter hook input priority -10; policy accept;
//			iif != lo ip daddr @ipv4 icmp type echo-request drop
//			iif != lo ip6 daddr @ipv6 icmpv6 type echo-request drop
//		}
//		chain unserved {
//			ct state invalid drop
//			meta l4proto { icmp, icmpv6 } drop
//			ip daddr @ipv4-recent drop
//			ip6 daddr @ipv6-recent drop
//			meta l4proto tcp reject with tcp reset
//			reject with icmpx port-unreachable
//		}
//	}
//
// In the hook forward, packets that a service proxy forwards have the address of a pod. A packet of an
// open connection that connection tracking finds invalid has not, and must not end the connection.
// Package ping answers echo requests; the kernel would report an error for each, and so would kube-proxy in
// IPVS mode, where they arrive in the hook input.
func (t *Table) create() error {
	conn, table, err := ownTable(tableName)
	if err != nil {
		return err
	}
	t.conn, t.sets, t.addrs = conn, map[lb.Family]sets{}, Addresses{}
	unserved := conn.AddChain(&nftables.Chain{Table: table, Name: "unserved"})
	forward := baseChain(conn, table, "forward", nftables.ChainHookForward, 10) // after kube-proxy's rules
	input := baseChain(conn, table, "input", nftables.ChainHookInput, -10)      // before them
	add := func(c *nftables.Chain, parts ...[]expr.Any) {
		conn.AddRule(&nftables.Rule{Table: table, Chain: c, Exprs: slices.Concat(parts...)})
	}
	add(unserved, invalid, drop)
	add(unserved, protocol(unix.IPPROTO_ICMP), drop)
	add(unserved, protocol(unix.IPPROTO_ICMPV6), drop)
	for _, f := range []lb.Family{lb.IPv4, lb.IPv6} {
		s, err := addSets(conn, table, f)
		if err != nil {
			return err
		}
		t.sets[f] = s
		add(forward, to(f, s.announced), []expr.Any{&expr.Verdict{Kind: expr.VerdictGoto, Chain: unserved.Name}})
		add(input, fromOutside, to(f, s.announced), echoRequest(f), drop)
		add(unserved, to(f, s.recent), drop)
	}
	add(unserved, protocol(unix.IPPROTO_TCP), []expr.Any{&expr.Reject{Type: unix.NFT_REJECT_TCP_RST}})
	add(unserved, []expr.Any{&expr.Reject{Type: unix.NFT_REJECT_ICMPX_UNREACH, Code: unix.NFT_REJECT_ICMPX_PORT_UNREACH}})
	return conn.Flush()
}

func addSets(conn *nftables.Conn, table *nftables.Table, f lb.Family) (s sets, err error) {
	name, kind := "ipv4", nftables.TypeIPAddr
	if f == lb.IPv6 {
		name, kind = "ipv6", nftables.TypeIP6Addr
	}
	s.announced = &nftables.Set{Table: table, Name: name, KeyType: kind}
	s.recent = &nftables.Set{Table: table, Name: name + "-recent", KeyType: kind, HasTimeout: true, Timeout: settleTime}
	return s, errors.Join(conn.AddSet(s.announced, nil), conn.AddSet(s.recent, nil))
}

// baseChain adds a chain that accepts what its rules do not drop.
func baseChain(conn *nftables.Conn, table *nftables.Table, name string, hook *nftables.ChainHook, priority nftables.ChainPriority) *nftables.Chain {
	return conn.AddChain(&nftables.Chain{Table: table, Name: name, Type: nftables.ChainTypeFilter, Hooknum: hook, Priority: &priority, Policy: new(nftables.ChainPolicyAccept)})
}

// ownTable creates an empty table, which ends with the connection.
func ownTable(name string) (*nftables.Conn, *nftables.Table, error) {
	conn, err := nftables.New(nftables.AsLasting(), nftables.WithSockOptions(func(c *netlink.Conn) error { return createOwned(c, name) }))
	return conn, &nftables.Table{Name: name, Family: nftables.TableFamilyINet}, err
}

// createOwned creates an empty table that the connection owns. Package nftables cannot set the flag.
func createOwned(conn *netlink.Conn, name string) error {
	const owner = 2 // NFT_TABLE_F_OWNER, since Linux 5.12
	attributes, err := netlink.MarshalAttributes([]netlink.Attribute{
		{Type: unix.NFTA_TABLE_NAME, Data: []byte(name + "\x00")},
		{Type: unix.NFTA_TABLE_FLAGS, Data: binary.BigEndian.AppendUint32(nil, owner)},
	})
	if err != nil {
		return err
	}
	header := func(family byte, resource uint16) []byte {
		return binary.BigEndian.AppendUint16([]byte{family, unix.NFNETLINK_V0}, resource)
	}
	batch := func(kind netlink.HeaderType) netlink.Message {
		return netlink.Message{Header: netlink.Header{Type: kind, Flags: netlink.Request}, Data: header(0, unix.NFNL_SUBSYS_NFTABLES)}
	}
	_, err = conn.SendMessages([]netlink.Message{
		batch(unix.NFNL_MSG_BATCH_BEGIN),
		{
			Header: netlink.Header{Type: unix.NFNL_SUBSYS_NFTABLES<<8 | unix.NFT_MSG_NEWTABLE, Flags: netlink.Request | netlink.Acknowledge | netlink.Create | netlink.Excl},
			Data:   append(header(unix.NFPROTO_INET, 0), attributes...),
		},
		batch(unix.NFNL_MSG_BATCH_END),
	})
	if err == nil {
		_, err = conn.Receive()
	}
	if errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.EINVAL) {
		return fmt.Errorf("Linux 5.12 or later with CONFIG_NF_TABLES_INET is required: %w", err)
	}
	return err
}

var drop = []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}}

// invalid matches packets that connection tracking finds invalid.
var invalid = []expr.Any{
	&expr.Ct{Key: expr.CtKeySTATE, Register: 1},
	&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 4, Mask: binaryutil.NativeEndian.PutUint32(expr.CtStateBitINVALID), Xor: make([]byte, 4)},
	&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: make([]byte, 4)},
}

// protocol matches packets of a transport protocol.
func protocol(number byte) []expr.Any {
	return []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1}, &expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{number}}}
}

// fromOutside matches packets that did not arrive on the loopback interface, which has the index 1.
var fromOutside = []expr.Any{&expr.Meta{Key: expr.MetaKeyIIF, Register: 1}, &expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: binaryutil.NativeEndian.PutUint32(1)}}

// echoRequest matches echo requests of a family (RFC 792; RFC 4443, 4.1).
func echoRequest(f lb.Family) []expr.Any {
	icmp, request := byte(unix.IPPROTO_ICMP), byte(8)
	if f == lb.IPv6 {
		icmp, request = unix.IPPROTO_ICMPV6, 128
	}
	return append(protocol(icmp),
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Len: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{request}})
}

// to matches packets for addresses in the set.
func to(f lb.Family, s *nftables.Set) []expr.Any {
	return append(destination(f), &expr.Lookup{SourceRegister: 1, SetName: s.Name, SetID: s.ID})
}

// destination matches packets of a family, and loads their destination address into register 1.
func destination(f lb.Family) []expr.Any {
	family, offset, length := byte(unix.NFPROTO_IPV4), uint32(16), uint32(4)
	if f == lb.IPv6 {
		family, offset, length = unix.NFPROTO_IPV6, 24, 16
	}
	return []expr.Any{
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{family}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: length},
	}
}
