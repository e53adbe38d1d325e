package disk

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2/objstorage/objstorageprovider"
	"github.com/cockroachdb/pebble/v2/sstable"
	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/core/engine"
	"raftplay/internal/wait"
)

// A Pebble batch is in memory. So the pairs of an engine.Copy are written to tables instead, in the background. Commit writes the rest of
// the batch to further tables, and Pebble adopts all of them atomically. Until then they have the names of Pebble's temporary files,
// which every version of the store removes when it starts.

var _ engine.Copier = (*Engine)(nil)

const temporarySuffix = ".dbtmp"

// tableBytesMax limits a copy's tables, because a table's index and filter are in memory while it is written.
const tableBytesMax = 8 << 20

// copyTables is the source of a copy, with the tables that are made of it.
type copyTables struct {
	engine.Snapshot
	e      *Engine
	closed atomic.Bool
	// paths and err are set when done is closed.
	done  chan struct{}
	paths []string
	err   error
}

// StartCopy implements engine.Copier. Commit returns its errors.
func (e *Engine) StartCopy(prefix, from, to []byte) *engine.Copy {
	t := &copyTables{Snapshot: e.Snapshot(), e: e, done: make(chan struct{})}
	c := &engine.Copy{Prefix: prefix, From: from, To: to, Source: t, Prepared: func() bool { return wait.IsClosed(t.done) }}
	go func() {
		defer close(t.done)
		for next := from; t.err == nil && !bytes.Equal(next, to) && !t.closed.Load(); {
			t.err = e.writeTable(&t.paths, func(w *sstable.Writer) (err error) {
				next, err = copyPart(w, c, next)
				return err
			})
		}
	}()
	return c
}

// copyPart fills a table that replaces the range from a key up to the one that it returns. A table's range deletions do not affect its
// own pairs.
func copyPart(w *sstable.Writer, c *engine.Copy, from []byte) (to []byte, err error) {
	to, size := c.To, 0
	readErr := c.Ascend(from, func(key, value []byte) bool {
		if size >= tableBytesMax {
			to = key
			return false
		}
		size += len(key) + len(value)
		err = w.Set(engineKey(key), value)
		return err == nil
	})
	return to, errors.Join(err, readErr, w.DeleteRange(engineKey(from), engineKey(to)))
}

// Close implements engine.Snapshot. It waits for the table that is being written.
func (t *copyTables) Close() {
	t.closed.Store(true)
	<-t.done
	t.Snapshot.Close()
	if t.e.acquire() == nil {
		defer t.e.release()
		for _, path := range t.paths {
			_ = t.e.options.FS.Remove(path) // Pebble has removed those that it has adopted
		}
	}
}

// writeTable writes and syncs a table, and adds it to paths.
func (e *Engine) writeTable(paths *[]string, fill func(*sstable.Writer) error) error {
	if err := e.acquire(); err != nil {
		return err
	}
	defer e.release()
	path := e.options.FS.PathJoin(e.folder.dataDir.dir, fmt.Sprintf("temporary.%06d%s", e.lastTable.Add(1), temporarySuffix))
	file, err := e.options.FS.Create(path, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	*paths = append(*paths, path)
	w := sstable.NewWriter(objstorageprovider.NewFileWritable(file), e.options.MakeWriterOptions(0, e.db.TableFormat()))
	return errors.Join(fill(w), w.Close())
}

// ingest commits a batch that has copies, durably.
func (e *Engine) ingest(b *engine.Batch) error {
	copies := slices.SortedFunc(slices.Values(b.Copies()), func(a, b *engine.Copy) int { return bytes.Compare(a.From, b.From) })
	// Tables must not overlap, so the other operations get one for each range between the copies.
	var paths []string
	var err error
	from := allKeys.from
	for _, c := range copies {
		t := c.Source.(*copyTables)
		<-t.done
		err = errors.Join(err, t.err, e.writeOperations(&paths, b, keyRange{from, string(engineKey(c.From))}))
		paths, from = append(paths, t.paths...), string(engineKey(c.To))
	}
	// Tables bypass the write-ahead log, and must not survive a crash without the batches before them.
	if err := e.checked(errors.Join(err, e.writeOperations(&paths, b, keyRange{from, allKeys.to}), e.Sync())); err != nil {
		return err
	}
	if err := e.checked(e.db.Ingest(context.Background(), paths)); err != nil {
		return err
	}
	return e.Sync()
}

// keyRange is a range of Pebble's keys, [from, to).
type keyRange struct{ from, to string }

func (r keyRange) has(key string) bool { return r.from <= key && key < r.to }

// writeOperations writes a table with the result of a batch's operations within a range, if there are any.
func (e *Engine) writeOperations(paths *[]string, b *engine.Batch, within keyRange) error {
	values := map[string][]byte{} // nil for a deleted key
	var deleted []keyRange
	set := func(key, value []byte) {
		if key := string(engineKey(key)); within.has(key) {
			values[key] = value
		}
	}
	b.Visit(func(key, value []byte) { set(key, append([]byte{}, value...)) }, func(key []byte) { set(key, nil) }, func(from, to []byte) {
		if r := (keyRange{max(within.from, string(engineKey(from))), min(within.to, string(engineKey(to)))}); r.from < r.to {
			maps.DeleteFunc(values, func(key string, _ []byte) bool { return r.has(key) })
			deleted = append(deleted, r)
		}
	})
	if len(values)+len(deleted) == 0 {
		return nil
	}
	return e.writeTable(paths, func(w *sstable.Writer) (err error) {
		for _, key := range slices.Sorted(maps.Keys(values)) {
			if value := values[key]; value == nil {
				err = cmp.Or(err, w.Delete([]byte(key)))
			} else {
				err = cmp.Or(err, w.Set([]byte(key), value))
			}
		}
		// Range deletions must be in order, and must not overlap.
		slices.SortFunc(deleted, func(a, b keyRange) int { return cmp.Compare(a.from, b.from) })
		end := ""
		for _, r := range deleted {
			if r.to > end {
				err, end = cmp.Or(err, w.DeleteRange([]byte(max(r.from, end)), []byte(r.to))), r.to
			}
		}
		return err
	})
}
