//go:build linux || darwin

package platform

import (
	"time"

	"golang.org/x/sys/unix"
)

// Elapsed reads a clock that is never set, and that goes on while a laptop sleeps. Go's monotonic clock stands still then.
func Elapsed() time.Duration {
	var now unix.Timespec
	_ = unix.ClockGettime(elapsedClock, &now) // It fails only for a clock that the system lacks.
	return time.Duration(now.Nano())
}
