package disk

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"raftplay/core/engine"
)

// keySpace is the prefix of every key in Pebble. It avoids empty keys, which not all of Pebble supports, and leaves room for other
// kinds of keys.
const keySpace = 'k'

// engineKey returns a key with its prefix.
func engineKey(key []byte) []byte {
	return append(append(make([]byte, 0, 1+len(key)), keySpace), key...)
}

// Get implements engine.Reader.
func (e *Engine) Get(key []byte) (value []byte, found bool, err error) { return e.get(nil, key) }

// Ascend implements engine.Reader. visit may use the engine, but not close it.
func (e *Engine) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	return e.visitPairs(nil, from, to, false, visit)
}

// Descend implements engine.Reader. visit may use the engine, but not close it.
func (e *Engine) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return e.visitPairs(nil, from, to, true, visit)
}

// Touch implements engine.Toucher.
func (e *Engine) Touch(from, to []byte, reverse bool, visit func(key, value []byte) bool) (hidden int, err error) {
	return e.walk(nil, from, to, &walker{reverse: reverse, showsDeleted: true, visit: visit})
}

// acquireReader returns a snapshot for reading, or the present state if s is nil. The caller releases the engine.
func (e *Engine) acquireReader(s *snapshot) (pebble.Reader, error) {
	if err := e.acquire(); err != nil || s == nil {
		return e.db, err
	}
	e.mu.RLock()
	defer e.mu.RUnlock()
	if s.frozen == nil {
		e.release()
		return nil, ErrClosed
	}
	return s.frozen, nil
}

func (e *Engine) get(s *snapshot, key []byte) (value []byte, found bool, err error) {
	r, err := e.acquireReader(s)
	if err != nil {
		return nil, false, err
	}
	defer e.release()
	borrowed, closer, err := r.Get(engineKey(key))
	if errors.Is(err, pebble.ErrNotFound) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, e.failure.fail(err)
	}
	value = slices.Clone(borrowed)
	if err := closer.Close(); err != nil {
		return nil, false, e.failure.fail(err)
	}
	return value, true, nil
}

func (e *Engine) visitPairs(s *snapshot, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	_, err := e.walk(s, from, to, &walker{reverse: reverse, visit: visit})
	return err
}

func (e *Engine) walk(s *snapshot, from, to []byte, w *walker) (hidden int, err error) {
	r, err := e.acquireReader(s)
	if err != nil {
		return 0, err
	}
	defer e.release()
	options := pebble.IterOptions{LowerBound: engineKey(from), UpperBound: []byte{keySpace + 1}}
	if len(to) > 0 {
		if bytes.Compare(from, to) >= 0 {
			return 0, nil
		}
		options.UpperBound = engineKey(to)
	}
	if w.showsDeleted {
		options.SkipPoint = w.arriveAt
	}
	pairs, err := r.NewIter(&options)
	if err != nil {
		return 0, e.failure.fail(err)
	}
	defer func() { // also if visit panics
		if closeErr := pairs.Close(); closeErr != nil {
			err = e.failure.fail(closeErr)
		}
	}()
	w.run(pairs, &options)
	return max(int(pairs.Stats().InternalStats.PointCount)-w.visited, 0), nil
}

// walker moves an iterator of Pebble, and can show the deleted keys that this skips.
//
// Pebble has no call for that, but two features add up to one. It asks IterOptions.SkipPoint about each key before it looks whether the
// key is deleted. So if it asks about another key next, without having returned the first, that one was deleted. And it compares each key
// with the limit of a call such as NextWithLimit. So a walker stops it in the middle of a call by moving the limit behind it.
type walker struct {
	reverse, showsDeleted bool
	visit                 func(key, value []byte) bool

	visited   int
	isStopped bool
	// limit lies beyond all keys until the walker is stopped.
	limit [1]byte
	// undecided is the key that Pebble has last asked about, unless it has returned that key since.
	undecided []byte
}

// run visits keys until there are no more, visit returns false, or the iterator fails.
func (w *walker) run(pairs *pebble.Iterator, bounds *pebble.IterOptions) {
	seek, next, start := pairs.SeekGEWithLimit, pairs.NextWithLimit, bounds.LowerBound
	w.limit[0] = keySpace + 1
	if w.reverse {
		seek, next, start = pairs.SeekLTWithLimit, pairs.PrevWithLimit, bounds.UpperBound
		w.limit[0] = keySpace - 1
	}
	for state := seek(start, w.limit[:]); state == pebble.IterValid && !w.isStopped; state = next(w.limit[:]) {
		value, err := pairs.ValueAndErr()
		if err != nil {
			return // Close returns it too
		}
		w.undecided = w.undecided[:0]
		// Pebble reuses the memory of key and value in the next step.
		key := pairs.Key()[1:]
		n := len(key)
		pair := append(append(make([]byte, 0, n+len(value)), key...), value...)
		if w.show(pair[:n:n], pair[n:]); w.isStopped {
			return
		}
	}
	if pairs.Error() == nil {
		w.showUndecided()
	}
}

// arriveAt is IterOptions.SkipPoint, and skips nothing. In reverse, Pebble calls it for each version of a key.
func (w *walker) arriveAt(key []byte) (skip bool) {
	if !bytes.Equal(key, w.undecided) {
		w.showUndecided()
		w.undecided = append(w.undecided[:0], key...)
	}
	return false
}

func (w *walker) showUndecided() {
	if len(w.undecided) > 0 && !w.isStopped {
		w.show(bytes.Clone(w.undecided[1:]), nil)
	}
}

func (w *walker) show(key, value []byte) {
	w.visited++
	if w.isStopped = !w.visit(key, value); !w.isStopped {
		return
	}
	w.limit[0] = keySpace - 1
	if w.reverse {
		w.limit[0] = keySpace + 1
	}
}

// snapshot implements engine.Snapshot. It can be read until the engine is closed or fails.
type snapshot struct {
	e *Engine
	// frozen is nil if the snapshot is closed or the engine had stopped before. The engine's mu guards it.
	frozen *pebble.Snapshot
}

// Snapshot implements engine.Snapshotter in constant time. Until the snapshot is closed, the disk keeps everything that it contains.
// Any goroutine may read it, but it must not be closed during a read. Reading a snapshot of an engine that has stopped returns the
// error that stopped it.
func (e *Engine) Snapshot() engine.Snapshot {
	s := &snapshot{e: e}
	if e.acquire() != nil {
		return s
	}
	defer e.release()
	s.frozen = e.db.NewSnapshot()
	e.mu.Lock()
	defer e.mu.Unlock()
	e.snapshots[s] = struct{}{}
	return s
}

func (e *Engine) openSnapshots() []*snapshot {
	e.mu.RLock()
	defer e.mu.RUnlock()
	return slices.Collect(maps.Keys(e.snapshots))
}

// newIter returns an iterator over a snapshot that its owner may close at any time, or over the present state if s is nil. It returns
// nil if the snapshot is closed already.
func (e *Engine) newIter(s *snapshot, bounds *pebble.IterOptions) (*pebble.Iterator, error) {
	if s == nil {
		return e.db.NewIter(bounds)
	}
	e.mu.RLock()
	defer e.mu.RUnlock()
	if s.frozen == nil {
		return nil, nil
	}
	return s.frozen.NewIter(bounds)
}

// Get implements engine.Reader.
func (s *snapshot) Get(key []byte) (value []byte, found bool, err error) { return s.e.get(s, key) }

// Ascend implements engine.Reader.
func (s *snapshot) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	return s.e.visitPairs(s, from, to, false, visit)
}

// Descend implements engine.Reader.
func (s *snapshot) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return s.e.visitPairs(s, from, to, true, visit)
}

// Touch implements engine.Toucher.
func (s *snapshot) Touch(from, to []byte, reverse bool, visit func(key, value []byte) bool) (hidden int, err error) {
	return s.e.walk(s, from, to, &walker{reverse: reverse, showsDeleted: true, visit: visit})
}

// Close implements engine.Snapshot. A second Close does nothing.
func (s *snapshot) Close() {
	s.e.mu.Lock()
	defer s.e.mu.Unlock()
	s.closeLocked()
}

// closeLocked closes the snapshot. The caller holds the engine's mu.
func (s *snapshot) closeLocked() {
	if s.frozen != nil {
		// It never returns an error.
		_ = s.frozen.Close()
		s.frozen = nil
	}
	delete(s.e.snapshots, s)
}
