package process

import (
	"os"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sys/unix"
)

const fionread = unix.TIOCINQ

var adoption struct {
	sync.Mutex
	// tests counts those that are running, and earlier are children from before the first.
	tests   int
	earlier []int
}

// adoptOrphans makes this process the parent of all that nodes leave behind, even outside of their groups. Call kill when the nodes
// have ended.
func adoptOrphans() (kill func()) {
	adoption.Lock()
	defer adoption.Unlock()
	if adoption.tests++; adoption.tests == 1 {
		adoption.earlier = childrenInOtherSessions()
		_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
	}
	return killOrphans
}

func killOrphans() {
	adoption.Lock()
	defer adoption.Unlock()
	if adoption.tests--; adoption.tests > 0 {
		return
	}
	for found := true; found; { // Each may leave orphans of its own.
		found = false
		for _, pid := range childrenInOtherSessions() {
			if !slices.Contains(adoption.earlier, pid) && unix.Kill(pid, unix.SIGKILL) == nil {
				_, _ = unix.Wait4(pid, nil, 0, nil)
				found = true
			}
		}
	}
	_ = unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 0, 0, 0, 0)
}

func childrenInOtherSessions() (pids []int) {
	own, _ := unix.Getsid(0)
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		// Only for a child does this call succeed.
		if err != nil || unix.Waitid(unix.P_PID, pid, new(unix.Siginfo), unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) != nil {
			continue
		}
		if session, _ := unix.Getsid(pid); session != own {
			pids = append(pids, pid)
		}
	}
	return pids
}
