package program

import (
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

// minGarbage is how many bytes a program allocates at least between two garbage collections. A small
// heap would otherwise be collected after each megabyte.
const minGarbage = 5 << 20

// SetGCPercent has the heap grow by this share between two garbage collections, and by at least
// minGarbage. It does nothing if $GOGC is set.
func SetGCPercent(percent int) {
	if os.Getenv("GOGC") == "" {
		adjustGC(percent, 0)
	}
}

// adjustGC sets the share for the present heap unless it is the last one, and again after each collection.
func adjustGC(percent, last int) {
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	next := gcPercent(percent, live[0].Value.Uint64())
	if next != last {
		debug.SetGCPercent(next)
	}
	runtime.AddCleanup(new(*byte), func(last int) { adjustGC(percent, last) }, next) // the next collection frees it
}

// gcPercent returns the value of GOGC for a heap with so many live bytes.
func gcPercent(percent int, live uint64) int {
	return max(percent, int(100*minGarbage/max(live, minGarbage))) //nolint:gosec // at most 100
}
