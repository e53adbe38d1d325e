package disk

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/testing/enginetest"
	"raftplay/internal/testing/skip"
)

func TestSmallWritesDoNotChangeTheSizeOfTheLog(t *testing.T) {
	o := options(vfs.Default)
	o.Dir = t.TempDir()
	e := mustOpen(t, o)
	size := func() int64 {
		names, err := o.FS.List(o.Dir)
		if err != nil {
			t.Fatal(err)
		}
		logs := slices.DeleteFunc(names, func(name string) bool { return !strings.HasSuffix(name, ".log") })
		info, err := o.FS.Stat(o.FS.PathJoin(o.Dir, slices.Max(logs)))
		if err != nil {
			t.Fatal(err)
		}
		return info.Size()
	}
	mustCommit(t, e, true, "city", "Oslo")
	first := size()
	for range 20 {
		mustCommit(t, e, true, "city", "Kyoto")
	}
	if last := size(); last != first || first < logAheadBytes {
		t.Errorf("the log had %d bytes after one write, and has %d after more", first, last)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	if got := value(t, mustOpen(t, o), "city"); !strings.Contains(got, "Kyoto") {
		t.Errorf("after a restart the city is %s", got)
	}
}

// A log that ends in zeros may only be the last one, so no start may leave one behind.
func TestAnEngineOpensAfterManyShortLives(t *testing.T) {
	skip.UnderRace(t)
	enginetest.Seeds(t, pkg, 10, func(t *testing.T, draw *rand.Rand) {
		disk := vfs.NewCrashableMem()
		n, synced := 0, 0
		for life := range 12 {
			e := mustOpen(t, options(disk))
			last, err := lastStep(e)
			if err != nil || last < synced || last > n {
				t.Fatalf("life %d: the last batch is %d (%v), %d was synced and %d written", life, last, err, synced, n)
			}
			n, synced = last, last
			for range draw.IntN(3) {
				if draw.IntN(2) == 0 {
					n++
					err = e.Write(step(n))
				} else {
					synced, err = n, e.Sync()
				}
				if err != nil {
					t.Fatal(err)
				}
			}
			disk = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * draw.IntN(3), RNG: draw})
		}
	})
}
