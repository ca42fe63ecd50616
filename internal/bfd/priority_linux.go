package bfd

import (
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Priorities of threads. The real-time ones are the lowest, so that the kernel's own threads come
// first.
const (
	soonest     = -20 // the best value of nice
	realTime    = 1   // for the other threads of a child
	timersFirst = 2   // for the thread of the timers
)

// raisePriority raises the priority of the calling thread as far as permitted, and returns a
// function that reverts it. Threads that it creates have normal priority.
func raisePriority() (Priority, func()) {
	_ = unix.Prctl(unix.PR_SET_TIMERSLACK, 1, 0, 0, 0) // 1 ns, as with real-time priority; the speaker's is 1 ms
	if setFIFO(0, timersFirst, unix.SCHED_FLAG_RESET_ON_FORK) == nil {
		return PriorityRealTime, func() {
			_ = unix.SchedSetAttr(0, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_NORMAL}, 0)
		}
	}
	if unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), soonest) == nil {
		return PriorityNice, func() { _ = unix.Setpriority(unix.PRIO_PROCESS, unix.Gettid(), 0) }
	}
	return PriorityNormal, func() {}
}

// raiseAllPriorities raises the priority of all threads of this process, if permitted. It is for a
// child process, which needs little CPU time: the thread of the timers takes locks of Go's
// scheduler with each system call, and would wait if a thread without a core held one. New threads
// inherit the priority.
func raiseAllPriorities() {
	tasks, _ := os.ReadDir("/proc/self/task") // fails only without /proc
	for _, t := range tasks {
		id, err := strconv.Atoi(t.Name())
		if err == nil && setFIFO(id, realTime, 0) != nil {
			_ = unix.Setpriority(unix.PRIO_PROCESS, id, soonest)
		}
	}
}

func setFIFO(thread, priority int, flags uint64) error {
	return unix.SchedSetAttr(thread, &unix.SchedAttr{Size: unix.SizeofSchedAttr, Policy: unix.SCHED_FIFO, Priority: uint32(priority), Flags: flags}, 0)
}
