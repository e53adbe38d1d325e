package disk

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/core/engine"
)

// Pebble's own count of records shows that a pause really ends its work.
func TestAWalkOverDeletedKeysTouchesNoMoreThanItsBudget(t *testing.T) {
	const keys, budget = 5000, 100
	e := mustOpen(t, options(vfs.NewMem()))
	e.scheduler.stop() // After a compaction, Pebble skips tombstones by the block.
	fill(t, e, keys, func(int) int { return 1 })
	before := e.Snapshot() // which keeps the tombstones
	defer before.Close()
	b := &engine.Batch{}
	for n := 1; n < keys-1; n++ {
		b.Delete(numberedKey(n))
	}
	check(t, e.Write(b))
	for _, place := range []string{"memtable", "table"} {
		for reverse, want := range map[bool][]byte{false: numberedKey(keys - 1), true: numberedKey(0)} {
			walk := engine.Walk{From: numberedKey(1)}
			if reverse {
				walk = engine.Walk{To: numberedKey(keys - 1), Reverse: true}
			}
			var found []byte
			for paused, steps := true, 1; paused; steps++ {
				left, err := budget, error(nil)
				paused, err = walk.Continue(e, &left, func(key, _ []byte) bool { found = key; return false })
				// Each deleted key has two records.
				if check(t, err); budget-left > 2*budget+10 || !paused && steps < keys/budget {
					t.Fatalf("%s, reverse %v: step %d has touched %d records", place, reverse, steps, budget-left)
				}
			}
			if !bytes.Equal(found, want) {
				t.Errorf("%s, reverse %v: found %q", place, reverse, found)
			}
		}
		check(t, e.db.Flush())
	}
}

func TestAWalkPaysForOverwrittenVersions(t *testing.T) {
	const versions = 1000
	e := mustOpen(t, options(vfs.NewMem()))
	for range versions {
		mustCommit(t, e, false, "a", "1")
	}
	budget := 0
	_, err := new(engine.Walk).Continue(e, &budget, func(_, _ []byte) bool { return true })
	if check(t, err); budget > -versions/2 {
		t.Errorf("%d versions have cost %d", versions, -budget)
	}
}
