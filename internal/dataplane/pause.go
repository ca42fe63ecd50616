package dataplane

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

const pauseTableName = "fairlead-pause"

// Pause drops the first packet of TCP connections from other hosts to these addresses of the node, until resume is
// called or the process ends. Open connections continue. There can be one pause at a time.
//
//	table inet fairlead-pause {
//		flags owner
//		chain input {
//			type filter hook input priority filter; policy accept;
//			iif != lo ip daddr ADDRESS tcp flags syn / syn,ack drop
//		}
//	}
func Pause(addrs []netip.Addr) (resume func(), err error) {
	conn, table, err := ownTable(pauseTableName)
	if err != nil {
		return nil, fmt.Errorf("nftables table %s: %w", pauseTableName, err)
	}
	resume = func() { _ = conn.CloseLasting() } // the kernel removes what the connection owns
	input := baseChain(conn, table, "input", nftables.ChainHookInput, 0)
	for _, a := range addrs {
		equal := []expr.Any{&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: a.AsSlice()}}
		conn.AddRule(&nftables.Rule{Table: table, Chain: input, Exprs: slices.Concat(fromOutside, destination(lb.FamilyOf(a)), equal, opening, drop)})
	}
	if err := conn.Flush(); err != nil {
		resume()
		return nil, fmt.Errorf("nftables table %s: %w", pauseTableName, err)
	}
	return resume, nil
}

// Flags of TCP, and where they are in its header (RFC 9293, 3.1).
const syn, ack, flagsOffset = 0x02, 0x10, 13

// opening matches the first packet of a TCP connection.
var opening = append(protocol(unix.IPPROTO_TCP),
	&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: flagsOffset, Len: 1},
	&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{syn | ack}, Xor: []byte{0}},
	&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{syn}})
