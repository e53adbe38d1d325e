package engine

import (
	"fmt"
	"slices"

	"github.com/tidwall/btree"
)

// Memory is an engine in memory that simulates crashes: Crash undoes the batches written after the last Sync. Taking a
// snapshot is O(1). It is not safe for concurrent use.
type Memory struct {
	reader
	// undo has what the operations since the last Sync replaced, in their order.
	undo     []undoRecord
	unsynced []unsyncedBatch
}

// unsyncedBatch is a batch that a crash may undo.
type unsyncedBatch struct {
	ops       int
	sizeBytes int
}

type undoRecord struct {
	key   string
	value []byte
	found bool
}

var (
	_ Engine   = (*Memory)(nil)
	_ Snapshot = (*memorySnapshot)(nil)
)

// NewMemory returns an empty engine.
func NewMemory() *Memory { return &Memory{reader: reader{&btree.Map[string, []byte]{}}} }

// Write implements Engine. It never fails.
func (m *Memory) Write(b *Batch) error {
	if b.Len() == 0 {
		return nil
	}
	before := len(m.undo)
	for _, o := range b.allOps() {
		if o.end != nil {
			m.deleteRange(o.key, o.end)
			continue
		}
		p := undoRecord{key: string(o.key)}
		if o.remove {
			p.value, p.found = m.tree.Delete(p.key)
		} else {
			p.value, p.found = m.tree.Set(p.key, o.value)
		}
		m.undo = append(m.undo, p)
	}
	m.unsynced = append(m.unsynced, unsyncedBatch{ops: len(m.undo) - before, sizeBytes: b.sizeBytes})
	return nil
}

func (m *Memory) deleteRange(from, to []byte) {
	first := len(m.undo)
	_ = m.Ascend(from, to, func(key, value []byte) bool {
		m.undo = append(m.undo, undoRecord{key: string(key), value: value, found: true})
		return true
	})
	for _, p := range m.undo[first:] {
		m.tree.Delete(p.key)
	}
}

// Sync implements Engine.
func (m *Memory) Sync() error {
	m.clearUndo()
	return nil
}

// clearUndo makes everything written so far durable.
func (m *Memory) clearUndo() {
	clear(m.undo)
	m.undo, m.unsynced = m.undo[:0], m.unsynced[:0]
}

// Snapshot implements Engine.
func (m *Memory) Snapshot() Snapshot { return &memorySnapshot{reader{m.tree.Copy()}} }

// Unsynced returns the number and the total size of the batches that a crash could undo now.
func (m *Memory) Unsynced() (batches, sizeBytes int) {
	for _, b := range m.unsynced {
		sizeBytes += b.sizeBytes
	}
	return len(m.unsynced), sizeBytes
}

// Crash undoes the batches written after the last Sync, newest first, except for the first keep of them, which become
// durable. It returns the total size of the lost batches.
func (m *Memory) Crash(keep int) (lostBytes int) {
	ops := 0
	for _, b := range m.unsynced[:min(keep, len(m.unsynced))] {
		ops += b.ops
	}
	return m.undoTo(keep, ops)
}

// CrashTorn is like Crash, but keeps the first half of the operations of the oldest lost batch: a torn write on an engine
// without checksums.
func (m *Memory) CrashTorn(keep int) (lostBytes int) {
	ops := 0
	for i, b := range m.unsynced[:min(keep+1, len(m.unsynced))] {
		if i == keep {
			b.ops /= 2
		}
		ops += b.ops
	}
	return m.undoTo(keep, ops)
}

// undoTo undoes all but the first ops operations. Batches from keep on count as lost.
func (m *Memory) undoTo(keep, ops int) (lostBytes int) {
	for _, b := range m.unsynced[min(keep, len(m.unsynced)):] {
		lostBytes += b.sizeBytes
	}
	for i := len(m.undo) - 1; i >= ops; i-- {
		if p := m.undo[i]; p.found {
			m.tree.Set(p.key, p.value)
		} else {
			m.tree.Delete(p.key)
		}
	}
	m.clearUndo()
	return lostBytes
}

// Durable returns an engine with what a crash would leave of this one now.
func (m *Memory) Durable() *Memory {
	left := &Memory{reader: reader{m.tree.Copy()}, undo: slices.Clone(m.undo), unsynced: slices.Clone(m.unsynced)}
	left.Crash(0)
	return left
}

// Corrupt replaces the value of an existing key, as a faulty disk does: it is not a write and needs no Sync.
func (m *Memory) Corrupt(key, value []byte) {
	if _, found := m.tree.Get(string(key)); found {
		m.tree.Set(string(key), value)
	}
}

// String returns the number of keys, and of batches that a crash could undo.
func (m *Memory) String() string {
	return fmt.Sprintf("%d keys, %d batches not synced", m.tree.Len(), len(m.unsynced))
}

type memorySnapshot struct{ reader }

func (s *memorySnapshot) Close() { s.tree = nil }

// reader implements Reader on a tree.
type reader struct{ tree *btree.Map[string, []byte] }

func (r *reader) Get(key []byte) ([]byte, bool, error) {
	value, found := r.tree.Get(string(key))
	return value, found, nil
}

func (r *reader) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	end := string(to)
	r.tree.Ascend(string(from), func(key string, value []byte) bool {
		if end != "" && key >= end {
			return false
		}
		return visit([]byte(key), value)
	})
	return nil
}

func (r *reader) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	start, end := string(from), string(to)
	each := func(key string, value []byte) bool {
		if end != "" && key >= end {
			return true
		}
		return key >= start && visit([]byte(key), value)
	}
	if end == "" {
		r.tree.Reverse(each)
	} else {
		r.tree.Descend(end, each)
	}
	return nil
}
