package probe

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

func TestOnlyRepeatedFailuresAreReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		results, began, got := "+--+----+", time.Now(), ""
		probe := func(context.Context) lb.Result {
			r := map[byte]lb.Reason{'+': lb.ReasonReachable, '-': lb.ReasonNoNeighborReply}[results[0]]
			if results = results[1:]; results == "" {
				cancel()
			}
			return lb.Result{Reason: r}
		}
		Task{Probe: lb.Probe{Period: time.Minute}, Limiter: NewLimiter()}.repeat(ctx, probe, func(r lb.Result) { got += fmt.Sprintf("%v %v;", time.Since(began), r.Reason) })
		if want := "0s Reachable;1m4s Reachable;2m8s NoNeighborReply;3m8s NoNeighborReply;4m8s Reachable;"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	})
}
