package platform

import "golang.org/x/sys/unix"

// elapsedClock also counts the time for which the machine sleeps.
const elapsedClock = unix.CLOCK_MONOTONIC
