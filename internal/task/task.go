// Package task runs a goroutine for each of a changing set of tasks, and collects their results.
package task

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/fairlead-lb/fairlead/internal/lb"
)

// Task is work that continues until its context ends. It must be comparable: equal tasks are one.
type Task interface {
	Subject() lb.Subject
	// Run calls report with each result.
	Run(ctx context.Context, report func(lb.Result))
}

// ErrEnded is the cause of the end of a task's context if no other node continues the task.
var ErrEnded = errors.New("the task has ended on all nodes")

// Ended reports whether ctx has ended by ErrEnded.
func Ended(ctx context.Context) bool { return errors.Is(context.Cause(ctx), ErrEnded) }

// Group runs tasks.
type Group struct {
	changed func()
	wg      sync.WaitGroup

	mu      sync.Mutex // guards the fields below
	running map[Task]*run
	list    []lb.Observation // the result of Observations, unless it is stale
	stale   bool
}

type run struct {
	stop context.CancelCauseFunc
	last lb.Observation
}

// NewGroup returns a Group that calls changed when a task has a new result.
func NewGroup(changed func()) *Group { return &Group{changed: changed, running: map[Task]*run{}} }

// Set runs these tasks, and stops all others without waiting for them. ended reports whether one of those has
// ended on all nodes.
func (g *Group) Set(tasks []Task, ended func(Task) bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	wanted := make(map[Task]bool, len(tasks))
	for _, t := range tasks {
		if wanted[t] = true; g.running[t] != nil {
			continue
		}
		ctx, stop := context.WithCancelCause(context.Background())
		r := &run{stop: stop, last: lb.Observation{Subject: t.Subject()}}
		g.running[t] = r
		g.wg.Go(func() { t.Run(ctx, func(result lb.Result) { g.record(r, result) }) })
	}
	for t, r := range g.running {
		if wanted[t] {
			continue
		}
		var cause error
		if ended(t) {
			cause = ErrEnded
		}
		r.stop(cause)
		delete(g.running, t)
		g.stale = true
	}
}

func (g *Group) record(r *run, result lb.Result) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if r.last.Result != result {
		r.last.Result, r.last.Since, g.stale = result, time.Now().Truncate(time.Microsecond), true // as the API stores it
		g.changed()
	}
}

// Observations returns the worst result for each subject: leases first, then failures. It returns the same slice
// until they change.
func (g *Group) Observations() []lb.Observation {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.stale {
		return g.list
	}
	worst := map[lb.Subject]lb.Observation{}
	for _, r := range g.running {
		if other, known := worst[r.last.Subject]; r.last.Reason != 0 && (!known || byImportance(r.last, other) < 0) {
			worst[r.last.Subject] = r.last
		}
	}
	g.list, g.stale = slices.SortedFunc(maps.Values(worst), byImportance), false
	return g.list
}

func byImportance(x, y lb.Observation) int {
	rank := func(o *lb.Observation) int {
		switch {
		case o.ClientID != "":
			return 0
		case o.Reason.Failed():
			return 1
		}
		return 2
	}
	return cmp.Or(rank(&x)-rank(&y), x.Compare(y.Subject), x.Since.Compare(y.Since))
}

// Close stops all tasks, which other nodes or the next process continue, and waits for them.
func (g *Group) Close() {
	g.Set(nil, func(Task) bool { return false })
	g.wg.Wait()
}
