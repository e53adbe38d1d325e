package disk

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"syscall"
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

func TestASnapshotHoldsBackOnlyTheSpaceOfWhatItCanSee(t *testing.T) {
	skip.UnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		e := mustOpen(t, options(vfs.NewMem()))
		frozen := e.Snapshot()
		defer frozen.Close()
		fill(t, e, 100, func(int) int { return 100_000 })
		check(t, e.db.Compact(t.Context(), []byte(allKeys.from), []byte(allKeys.to), false))
		time.Sleep(time.Minute)
		deleteKeys(t, e, 100, func(n int) bool { return n%10 > 0 })
		if folder, live := bytesAfterAMinute(t, e); folder > live+1<<20 {
			t.Errorf("the folder has %d bytes for %d of keys and values", folder, live)
		}
	})
}

func deleteKeys(t *testing.T, e *Engine, keys int, which func(n int) bool) {
	b := &engine.Batch{}
	for n := range keys {
		if which(n) {
			b.Delete(numberedKey(n))
		}
	}
	check(t, e.Commit(b, true))
}

// smallFS has a size, of which only the data folder takes any. Writes beyond it fail.
type smallFS struct {
	vfs.FS
	files      dataDir
	totalBytes atomic.Uint64
}

func newSmallFS(totalBytes uint64) *smallFS {
	memory := vfs.NewMem()
	fs := &smallFS{files: dataDir{memory, options(memory).Dir}}
	fs.totalBytes.Store(totalBytes)
	fs.FS = errorfs.Wrap(memory, errorfs.InjectorFunc(func(op errorfs.Op) error {
		if op.Kind == errorfs.OpFileWrite && fs.usedBytes() >= fs.totalBytes.Load() {
			return syscall.ENOSPC
		}
		return nil
	}))
	return fs
}

func (f *smallFS) usedBytes() uint64 { return f.files.fileBytes(func(string) bool { return true }) }

func (f *smallFS) GetDiskUsage(string) (vfs.DiskUsage, error) {
	total := f.totalBytes.Load()
	return vfs.DiskUsage{AvailBytes: total - min(f.usedBytes(), total), TotalBytes: total}, nil
}

func TestACompactionThatDoesNotFitIsGivenUpAndALaterOneShrinksTheDisk(t *testing.T) {
	skip.UnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		const keys = 120
		fs := newSmallFS(1 << 40)
		e := mustOpen(t, options(fs))
		fill(t, e, keys, func(int) int { return 100_000 })
		check(t, e.db.Compact(t.Context(), []byte(allKeys.from), []byte(allKeys.to), false))
		before, _ := bytesAfterAMinute(t, e)
		fs.totalBytes.Store(fs.usedBytes() + 3<<20)
		deleteKeys(t, e, keys, func(n int) bool { return n%2 == 0 })
		if bytesAfterAMinute(t, e); e.db.Metrics().Compact.FailedCount == 0 {
			t.Error("no compaction was given up")
		}
		deleteKeys(t, e, keys, func(n int) bool { return n%20 != 1 })
		if after, _ := bytesAfterAMinute(t, e); after > before/4 {
			t.Errorf("the folder had %d bytes, and has %d", before, after)
		}
	})
}

func TestAnEngineThatHasFilledItsDiskStartsAgainAndShrinks(t *testing.T) {
	skip.UnderRace(t)
	synctest.Test(t, func(t *testing.T) {
		fs := newSmallFS(64 << 20)
		o := options(fs)
		o.MemTableBytes = 1 << 20 // in proportion to the disk
		e, random, keys := mustOpen(t, o), rand.NewChaCha8([32]byte{}), 0
		for ; e.Err() == nil; keys++ {
			b, value := &engine.Batch{}, make([]byte, 100_000)
			_, _ = random.Read(value)
			b.Put(numberedKey(keys), value)
			_ = e.Commit(b, true)
		}
		if check(t, e.Close()); !errors.Is(e.Err(), ErrFull) {
			t.Fatal(e.Err())
		}
		fs.totalBytes.Store(fs.usedBytes()) // whatever the engine has removed when it stopped
		e = mustOpen(t, o)
		deleteKeys(t, e, keys, func(n int) bool { return n%50 > 0 })
		if folder, _ := bytesAfterAMinute(t, e); folder > 16<<20 {
			t.Errorf("the folder still has %d bytes", folder)
		}
	})
}

// Version 0.4 kept no ballast, and could fill a disk with copies of the same sessions.
func TestAnEngineWithoutABallastStartsIfItsLogCanBeCompressed(t *testing.T) {
	fs := newSmallFS(1 << 40)
	e, value := mustOpen(t, options(fs)), make([]byte, 4000)
	fill(t, e, 200, func(int) int { return 100_000 }) // so that the memtables have grown
	check(t, e.db.Flush())
	_, _ = rand.NewChaCha8([32]byte{}).Read(value)
	b := &engine.Batch{}
	for n := range 1500 {
		b.Put(numberedKey(n), value)
	}
	check(t, e.Commit(b, true))
	e.reclaimer.logs.trim()
	check(t, e.Close())
	fs.totalBytes.Store(fs.usedBytes() + 2<<20)
	check(t, mustOpen(t, options(fs)).Sync())
}
