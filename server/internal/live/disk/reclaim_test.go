package disk

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"raftplay/core/engine"
	"raftplay/internal/testing/skip"
)

func numberedKey(n int) []byte { return fmt.Appendf(nil, "key%06d", n) }

// fill gives incompressible values to the keys below a number.
func fill(t *testing.T, e *Engine, keys int, size func(n int) int) {
	t.Helper()
	random, b := rand.NewChaCha8([32]byte{}), &engine.Batch{}
	for n := range keys {
		value := make([]byte, size(n))
		_, _ = random.Read(value)
		if b.Put(numberedKey(n), value); b.SizeBytes() > 1<<20 || n == keys-1 {
			check(t, e.Write(b))
			b = &engine.Batch{}
		}
	}
}

// bytesAfterAMinute returns the size of the folder and that of its keys and values. It runs in a synctest bubble.
func bytesAfterAMinute(t *testing.T, e *Engine) (folder, live int) {
	t.Helper()
	time.Sleep(time.Minute)
	synctest.Wait()
	d := e.folder.dataDir
	names, err := d.fs.List(d.dir)
	check(t, err)
	for _, name := range names {
		info, err := d.fs.Stat(d.path(name))
		check(t, err)
		folder += int(info.Size())
	}
	check(t, e.Ascend(nil, nil, func(key, value []byte) bool { live += len(key) + len(value); return true }))
	return folder, live
}

func TestSpaceReturnsWithinAMinute(t *testing.T) {
	skip.UnderRace(t)
	const keys = 4000
	small := func(int) int { return 2000 }
	fewLarge := func(n int) int { return []int{200_000, 10}[min(n%100, 1)] }
	each := func(step int, change func(b *engine.Batch, key []byte)) *engine.Batch {
		b := &engine.Batch{}
		for n := 0; n < keys; n += step {
			change(b, numberedKey(n))
		}
		return b
	}
	most := &engine.Batch{}
	most.DeleteRange(numberedKey(10), numberedKey(keys))
	for name, c := range map[string]struct {
		size   func(int) int
		change *engine.Batch
		live   int
	}{
		"a range is deleted":           {small, most, 10 * 2009},
		"every other key is deleted":   {small, each(2, (*engine.Batch).Delete), keys / 2 * 2009},
		"large values are deleted":     {fewLarge, each(100, (*engine.Batch).Delete), (keys - keys/100) * 19},
		"large values are overwritten": {fewLarge, each(100, func(b *engine.Batch, key []byte) { b.Put(key, make([]byte, 10)) }), keys * 19},
	} {
		for _, when := range []string{"at once", "later", "before a restart", "during a snapshot"} {
			t.Run(name+" "+when, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					o := options(vfs.NewMem())
					e := mustOpen(t, o)
					if fill(t, e, keys, c.size); when != "at once" {
						check(t, e.db.Compact(t.Context(), []byte(allKeys.from), []byte(allKeys.to), false))
						time.Sleep(time.Minute)
					}
					frozen := e.Snapshot()
					check(t, e.Commit(c.change, true))
					switch when {
					case "before a restart":
						check(t, e.Close())
						e = mustOpen(t, o)
					case "during a snapshot":
						check(t, e.db.Compact(t.Context(), []byte(allKeys.from), []byte(allKeys.to), false))
						time.Sleep(time.Minute)
					}
					frozen.Close()
					if folder, live := bytesAfterAMinute(t, e); live != c.live || folder > live+1<<20 {
						t.Errorf("the folder has %d bytes for %d of keys and values, of which there should be %d", folder, live, c.live)
					}
				})
			})
		}
	}
}

func TestOnlySpansWithGarbageAreRewrittenAndAnIdleEngineReadsNothing(t *testing.T) {
	skip.UnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		var operations atomic.Int64
		e := mustOpen(t, options(errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
			if op.Kind != errorfs.OpStat {
				operations.Add(1)
			}
			return nil
		}))))
		fill(t, e, 800, func(int) int { return 100_000 })
		check(t, e.db.Compact(t.Context(), []byte(allKeys.from), []byte(allKeys.to), false)) // tables in level 0 are compacted together
		before, _ := bytesAfterAMinute(t, e)
		compacted := e.db.Metrics().Total().TableBytesCompacted
		b := &engine.Batch{}
		b.DeleteRange(numberedKey(400), numberedKey(500))
		check(t, e.Commit(b, true))
		after, _ := bytesAfterAMinute(t, e)
		if compacted = e.db.Metrics().Total().TableBytesCompacted - compacted; before-after < 7e6 || compacted > 30e6 {
			t.Errorf("deleting 10 MB of %d bytes has freed %d, and rewritten %d", before, before-after, compacted)
		}
		operations.Store(0)
		time.Sleep(10 * time.Minute)
		if n := operations.Load(); n > 0 {
			t.Errorf("an idle engine has used its disk %d times", n)
		}
	})
}
