package controlplane

import (
	"net/netip"
	"sync"
	"time"

	"github.com/go-logr/logr"

	"github.com/fairlead-lb/fairlead/internal/dataplane"
)

const (
	// drainTime is how long open requests have before a planned move of the address cuts them.
	drainTime = 500 * time.Millisecond
	// pauseTime is how long new connections are not accepted. A client repeats its SYN after a second (RFC 6298,
	// 2.1), and reaches the next owner, or this node if the address has stayed.
	pauseTime = 950 * time.Millisecond
)

// Drainer prepares planned moves of the addresses.
type Drainer struct {
	Held func() []netip.Addr // returns the addresses that this node has
	Log  logr.Logger

	paused sync.Mutex
}

// Drain has new connections to the addresses wait, and returns when the requests that were open should have ended.
func (d *Drainer) Drain() {
	d.paused.Lock()
	addrs := d.Held()
	if len(addrs) == 0 {
		d.paused.Unlock()
		return
	}
	resume, err := dataplane.Pause(addrs)
	if err != nil {
		d.paused.Unlock()
		d.Log.Error(err, "cannot let open requests end before the address moves")
		return
	}
	time.AfterFunc(pauseTime, func() {
		resume()
		d.paused.Unlock()
	})
	time.Sleep(drainTime)
}
