//go:build linux

package torture

import (
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

func TestADiskThatFillsSuddenlyIsToldAsTheCause(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g, disks := startOnSmallDisks(t, 64*mebibyte)
	c := openForFaults(t, g.Endpoints())
	mustPut(t, c, "a", "1")
	g.Store(3).ExpectEnd()
	eventually(t, "S3 runs out of space", func() bool {
		disks[3].leave(0)
		// A store that knows of its full disk drops puts, but still logs deletes.
		for range 16 {
			_, err := c.Delete(within(t), []byte(strings.Repeat("x", 4<<10)))
			must(t, err)
		}
		return g.Store(3).HasEnded()
	})
	disks[3].empty()
	must(t, g.Start(3))
	out := g.awaitPrint("ctl events", 0, "S3 stopped because of an error")
	if !strings.Contains(out, "the disk is full") || strings.Contains(out, "crashed") {
		t.Errorf("the history is\n%s", out)
	}
}
