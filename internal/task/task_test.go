package task

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

type fixed struct {
	name   string
	reason lb.Reason
	ended  *bool
}

func (f fixed) Subject() lb.Subject { return lb.Subject{Name: f.name} }

func (f fixed) Run(ctx context.Context, report func(lb.Result)) {
	report(lb.Result{Reason: f.reason})
	report(lb.Result{Reason: f.reason})
	<-ctx.Done()
	*f.ended = Ended(ctx)
}

func TestGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		changes := 0
		g := NewGroup(func() { changes++ })
		a, b, failing := fixed{"a", lb.ReasonPublished, new(bool)}, fixed{"b", lb.ReasonPublished, new(bool)}, fixed{"b", lb.ReasonNameInUse, new(bool)}
		g.Set([]Task{a, a, b, failing}, nil)
		synctest.Wait()
		if got := g.Observations(); len(got) != 2 || got[0].Reason != lb.ReasonNameInUse || got[1].Name != "a" {
			t.Errorf("want the failure of b, then a: %+v", got)
		}
		g.Set([]Task{b}, func(t Task) bool { return t == a })
		if got := g.Observations(); len(got) != 1 || got[0].Reason != lb.ReasonPublished {
			t.Errorf("want only b: %+v", got)
		}
		if g.Close(); changes != 3 || !*a.ended || *b.ended || *failing.ended {
			t.Errorf("%d changes; ended: %v %v %v", changes, *a.ended, *b.ended, *failing.ended)
		}
	})
}
