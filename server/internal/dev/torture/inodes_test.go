//go:build linux

package torture

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"raftplay/internal/testing/skip"
)

// leaveInodes changes the file system's limit so that so many inodes are free.
func (d smallDisk) leaveInodes(free uint64) {
	d.t.Helper()
	// The kernel refuses a limit that the store has exceeded meanwhile.
	eventually(d.t, "the inodes are limited", func() bool {
		var fs syscall.Statfs_t
		must(d.t, syscall.Statfs(d.dir, &fs))
		limit := fmt.Sprint("nr_inodes=", fs.Files-fs.Ffree+free)
		return syscall.Mount("tmpfs", d.dir, "tmpfs", syscall.MS_REMOUNT, limit) == nil
	})
}

func TestAStoreThatRunsOutOfInodesNamesThemAtEveryStage(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	const ample, few, tooFew = 1000, 60, 30
	g, disks := startOnSmallDisks(t, 256*mebibyte)
	c := open(t, g.Endpoints())
	disks[1].leaveInodes(few)
	g.awaitPrint("ctl health", 0, "S1: the disk is nearly out of inodes: it has ")
	disks[1].leaveInodes(tooFew)
	g.awaitPrint("ctl health", 0, "S1: the disk is out of inodes: it has ")
	eventually(t, "S1 does not lead", func() bool { return leaderOf(t, c) != 1 })
	disks[2].leaveInodes(tooFew)
	g.awaitPrint("ctl put a 1", exitFailed, "too few free inodes on S1 and S2")
	disks[2].leaveInodes(ample)
	g.awaitPrint("ctl put a 2", 0, "ok")

	// S1 takes no more puts, and so needs no more files.
	written := putLargeValues(t, c, 5*mebibyte)
	must(t, g.UnexpectedExits())
	must(t, g.kill(1))
	disks[1].leaveInodes(0)
	restarted, err := g.Launch(1)
	must(t, err)
	restarted.ExpectEnd()
	eventually(t, "S1 has failed to start", restarted.HasEnded)
	said := g.LogTail(1)
	lastLine := said[strings.LastIndex(said, "\n")+1:]
	if code := g.Store(1).ExitCode(); code != exitFailed || !strings.Contains(lastLine, "the disk is out of inodes") {
		t.Fatalf("S1 has ended with code %d: %s", code, said)
	}

	disks[1].leaveInodes(ample)
	must(t, g.Start(1))
	awaitValue(t, c, 1, largeKey(written-1), largeValue(written-1))
}
