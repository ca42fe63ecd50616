// Package session has the packets of BFD (RFC 5880), and the state machine of one session in
// asynchronous mode, in either role.
//
// It has no clock and does no I/O: a Session gets the time and the received packets, and returns
// the packets to send and the next deadline.
//
// Not supported, as Fairlead does not need it: sending echo packets (RFC 5880, 6.4; the other
// side may), demand mode for this side (6.6; the other side may
// request it), simple passwords (6.7.2), point to multipoint, and independence of the control
// plane (the C bit).
package session
