package program

import (
	"runtime"
	"runtime/metrics"
	"testing"
	"time"
)

func TestGCPercent(t *testing.T) {
	for live, want := range map[uint64]int{0: 100, minGarbage: 100, 2 * minGarbage: 50, 4 * minGarbage: 25, 1 << 30: 25} {
		if got := gcPercent(25, live); got != want {
			t.Errorf("%d live bytes: %d %%, want %d", live, got, want)
		}
	}
}

// The share follows the heap in both directions.
func TestSetGCPercent(t *testing.T) {
	t.Setenv("GOGC", "")
	SetGCPercent(25)
	until := func(why string, is func(percent uint64) bool) {
		t.Helper()
		gogc := []metrics.Sample{{Name: "/gc/gogc:percent"}}
		for deadline := time.Now().Add(time.Minute); ; runtime.GC() {
			if metrics.Read(gogc); is(gogc[0].Value.Uint64()) {
				return
			}
			if time.Now().After(deadline) {
				t.Fatalf("GOGC is %d %s", gogc[0].Value.Uint64(), why)
			}
		}
	}
	large := make([]byte, 8*minGarbage)
	until("with a large heap", func(percent uint64) bool { return percent == 25 })
	runtime.KeepAlive(large)
	until("with a small heap", func(percent uint64) bool { return percent > 25 })
}
