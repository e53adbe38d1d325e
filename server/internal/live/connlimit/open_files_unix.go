//go:build unix

package connlimit

import (
	"math"
	"syscall"
)

// openFilesLimit returns how many files this process may have open. Go has already raised the soft limit to the hard one.
func openFilesLimit() int {
	var limit syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit); err != nil {
		return math.MaxInt32
	}
	return int(min(uint64(limit.Cur), math.MaxInt32))
}
