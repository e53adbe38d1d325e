package disk

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/core/engine"
	"raftplay/internal/testing/enginetest"
	"raftplay/internal/testing/skip"
)

const (
	stepsBytesMax = 3 << 10
	slots         = 50
)

// step returns the n-th batch. It sets one of the slots to n, and the key "last" to n. Padding fills the memtables, so that tables are
// createTables and compacted meanwhile.
func step(n int) *engine.Batch {
	b := &engine.Batch{}
	value := append(fmt.Appendf(nil, "%d ", n), bytes.Repeat([]byte("x"), n*977%stepsBytesMax)...)
	b.Put(fmt.Appendf(nil, "slot-%02d", n%slots), value)
	b.Put([]byte("last"), fmt.Append(nil, n))
	return b
}

// lastStep returns the last batch that a reader has, and an error unless the reader has exactly the batches up to that one.
func lastStep(r engine.Reader) (last int, err error) {
	get := func(key string) (n int) {
		value, found, readErr := r.Get([]byte(key))
		if readErr != nil {
			err = readErr
		}
		if !found {
			return 0
		}
		number, _, _ := bytes.Cut(value, []byte(" "))
		n, _ = strconv.Atoi(string(number))
		return n
	}
	last = get("last")
	for n := last; n > 0 && n > last-slots && err == nil; n-- {
		if got := get(fmt.Sprintf("slot-%02d", n%slots)); got != n {
			err = fmt.Errorf("the last batch is %d, but the slot of batch %d has %d", last, n, got)
		}
	}
	return last, err
}

func TestACrashLeavesAPrefixThatIncludesEverythingSynced(t *testing.T) {
	skip.UnderRace(t)
	kept, lost := 0, 0
	enginetest.Seeds(t, pkg, 6, func(t *testing.T, draw *rand.Rand) {
		disk := vfs.NewCrashableMem()
		o := options(disk)
		o.MemTableBytes = 64 << 10
		e, n, synced, flushes, incarnation := mustOpen(t, o), 0, 0, int64(0), uint64(1)
		for crash := range 6 {
			for range 30 + draw.IntN(150) {
				n++
				sync := draw.IntN(10) == 0
				if err := e.Commit(step(n), sync); err != nil {
					t.Fatal(err)
				}
				if sync {
					synced = n
				}
			}
			flushes += e.db.Metrics().Flush.Count
			// Flushes and compactions are still running at the moment of the crash.
			disk = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 50 * draw.IntN(3), RNG: draw})
			o.FS = disk
			e = mustOpen(t, o)
			last, err := lastStep(e)
			if err != nil || last < synced || last > n {
				t.Fatalf("crash %d: the last batch is %d (%v), %d was synced and %d written", crash, last, err, synced, n)
			}
			if incarnation++; e.Incarnation() != incarnation {
				t.Fatalf("crash %d: the incarnation is %d, want %d", crash, e.Incarnation(), incarnation)
			}
			kept, lost = kept+last-synced, lost+n-last
			// What a crash has left will be read, so it must be durable from now on.
			n, synced = last, last
		}
		if flushes == 0 {
			t.Error("nothing was createTables: the test tries too little")
		}
	})
	if kept == 0 || lost == 0 {
		t.Errorf("of the batches that were not synced, crashes kept %d and lost %d: the test covers too little", kept, lost)
	}
}

func TestOpenCompletesAFolderWhoseCreationCrashed(t *testing.T) {
	skip.UnderRace(t)
	// A second start has to succeed whichever sync of the first start was the last before a crash.
	crashes := 0
	for syncs := 0; ; syncs++ {
		disk := vfs.NewCrashableMem()
		var crashed *vfs.MemFS
		left := syncs
		o := options(&syncHookFS{FS: disk, afterSync: func() {
			if left--; left == 0 {
				crashed = disk.CrashClone(vfs.CrashCloneCfg{})
			}
		}})
		mustCommit(t, mustOpen(t, o), true, "a", "1")
		if crashed == nil && syncs > 0 {
			break
		}
		if crashed == nil {
			crashed = disk.CrashClone(vfs.CrashCloneCfg{UnsyncedDataPercent: 0})
		}
		o.FS = crashed
		e := mustOpen(t, o)
		mustCommit(t, e, true, "b", "2")
		crashes++
	}
	if crashes < 10 {
		t.Errorf("a first start syncs %d times: the test covers too little", crashes)
	}
}
