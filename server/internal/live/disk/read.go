package disk

import (
	"bytes"
	"errors"
	"slices"
	"time"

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
	return e.walk(nil, from, to, visit, (*pebble.Iterator).First, (*pebble.Iterator).Next)
}

// Descend implements engine.Reader. visit may use the engine, but not close it.
func (e *Engine) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return e.walk(nil, from, to, visit, (*pebble.Iterator).Last, (*pebble.Iterator).Prev)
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

func (e *Engine) walk(s *snapshot, from, to []byte, visit func(key, value []byte) bool, first, next func(*pebble.Iterator) bool) (err error) {
	r, err := e.acquireReader(s)
	if err != nil {
		return err
	}
	defer e.release()
	bounds := pebble.IterOptions{LowerBound: engineKey(from), UpperBound: []byte{keySpace + 1}}
	if len(to) > 0 {
		if bytes.Compare(from, to) >= 0 {
			return nil
		}
		bounds.UpperBound = engineKey(to)
	}
	pairs, err := r.NewIter(&bounds)
	if err != nil {
		return e.failure.fail(err)
	}
	defer func() { // also if visit panics
		if closeErr := pairs.Close(); closeErr != nil {
			err = e.failure.fail(closeErr)
		}
	}()
	for ok := first(pairs); ok; ok = next(pairs) {
		value, err := pairs.ValueAndErr()
		if err != nil {
			break // Close returns it too
		}
		// Pebble reuses the memory of key and value in the next step.
		key := pairs.Key()[1:]
		n := len(key)
		pair := append(append(make([]byte, 0, n+len(value)), key...), value...)
		if !visit(pair[:n:n], pair[n:]) {
			break
		}
	}
	return nil
}

// snapshot implements engine.Snapshot. It can be read until the engine is closed or fails.
type snapshot struct {
	e *Engine
	// frozen is nil if the snapshot is closed or the engine had stopped before. The engine's mu guards it.
	frozen *pebble.Snapshot
	taken  time.Time
}

// Snapshot implements engine.Snapshotter in constant time. Until the snapshot is closed, the disk keeps everything that it contains.
// Any goroutine may read it, but it must not be closed during a read. Reading a snapshot of an engine that has stopped returns the
// error that stopped it.
func (e *Engine) Snapshot() engine.Snapshot {
	s := &snapshot{e: e, taken: time.Now()}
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

// oldestSnapshot returns the age of the oldest open snapshot.
func (e *Engine) oldestSnapshot() (age time.Duration, found bool) {
	e.mu.RLock()
	defer e.mu.RUnlock()
	for s := range e.snapshots {
		age = max(age, time.Since(s.taken))
	}
	return age, len(e.snapshots) > 0
}

// Get implements engine.Reader.
func (s *snapshot) Get(key []byte) (value []byte, found bool, err error) { return s.e.get(s, key) }

// Ascend implements engine.Reader.
func (s *snapshot) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	return s.e.walk(s, from, to, visit, (*pebble.Iterator).First, (*pebble.Iterator).Next)
}

// Descend implements engine.Reader.
func (s *snapshot) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	return s.e.walk(s, from, to, visit, (*pebble.Iterator).Last, (*pebble.Iterator).Prev)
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
