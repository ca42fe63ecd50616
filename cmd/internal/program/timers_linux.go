package program

import (
	"syscall"
	"time"
)

// timerSlack is how late the kernel may end a sleep (PR_SET_TIMERSLACK in prctl(2); by default 50 µs).
// No timer of Fairlead's programs needs to be more exact, except those of BFD, whose thread sets its own.
const timerSlack = time.Millisecond

// relaxTimers sets timerSlack for all threads. Whenever a program wakes up, Go's runtime polls every
// 20 µs until it is idle again, which is a quarter of the processor time of a program without work.
func relaxTimers() {
	// It fails in programs that use cgo, which then only take more processor time.
	_, _, _ = syscall.AllThreadsSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(timerSlack), 0)
}
