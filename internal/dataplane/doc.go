// Package dataplane rejects packets for announced addresses that no service proxy forwards.
//
// The kernel would forward them again: into the local network, where no host answers, or by the
// default route to the router that sent them. The rules are in one nftables table, inet fairlead.
//
// Pause has a table of its own, for a second before the address of the API server moves.
package dataplane
