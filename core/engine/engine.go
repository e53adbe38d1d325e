// Package engine defines the ordered key-value engine that a store keeps its state in. Memory implements it in memory and can
// simulate crashes; server/internal/live/disk implements it on a disk.
package engine

// Reader reads key-value pairs. Returned slices belong to the engine: they stay valid and must not be modified.
type Reader interface {
	// Get returns the value of key, and whether key exists.
	Get(key []byte) (value []byte, found bool, err error)
	// Ascend visits the pairs in [from, to) in binary order until visit returns false. An empty to means no end.
	Ascend(from, to []byte, visit func(key, value []byte) bool) error
	// Descend visits the pairs in [from, to) in reverse binary order until visit returns false.
	Descend(from, to []byte, visit func(key, value []byte) bool) error
}

// Snapshotter is a Reader that can take snapshots of itself.
type Snapshotter interface {
	Reader
	// Snapshot returns the current state, unaffected by later writes. The caller must close it.
	Snapshot() Snapshot
}

// Engine is a Reader that can also be written.
type Engine interface {
	Snapshotter
	// Write applies a batch atomically. A crash may undo it until the next Sync. Batches are undone newest first, so that a
	// prefix of what was written remains.
	Write(b *Batch) error
	// Sync makes everything written so far durable.
	Sync() error
}

// Snapshot is an immutable state of an engine.
type Snapshot interface {
	Reader
	Close()
}

// Batch is a list of puts, deletes and range deletions; later ones win. The zero Batch is empty and ready to use. A batch owns the slices
// passed to it.
type Batch struct {
	ops       []op
	copies    []*Copy
	sizeBytes int
}

type op struct {
	key, value []byte
	remove     bool
	// end is set for the deletion of a range, which begins at key.
	end []byte
}

// Put sets key to value.
func (b *Batch) Put(key, value []byte) {
	b.ops = append(b.ops, op{key: key, value: value})
	b.sizeBytes += len(key) + len(value)
}

// Delete removes key if it exists.
func (b *Batch) Delete(key []byte) {
	b.ops = append(b.ops, op{key: key, remove: true})
	b.sizeBytes += len(key)
}

// DeleteRange removes the keys in [from, to), whose number does not matter. Many range deletions make reading slower, so
// single keys are deleted with Delete. Unlike elsewhere, to must not be empty.
func (b *Batch) DeleteRange(from, to []byte) {
	b.ops = append(b.ops, op{key: from, remove: true, end: to})
	b.sizeBytes += len(from) + len(to)
}

// Reset empties the batch and keeps its memory.
func (b *Batch) Reset() {
	clear(b.ops)
	b.ops, b.copies, b.sizeBytes = b.ops[:0], nil, 0
}

// Len returns the number of operations.
func (b *Batch) Len() int { return len(b.ops) + len(b.copies) }

// SizeBytes returns the total length of keys and values.
func (b *Batch) SizeBytes() int { return b.sizeBytes }

// Visit calls put, remove or removeRange for each operation, in order.
func (b *Batch) Visit(put func(key, value []byte), remove func(key []byte), removeRange func(from, to []byte)) {
	for _, o := range b.ops {
		if o.end != nil {
			removeRange(o.key, o.end)
		} else if o.remove {
			remove(o.key)
		} else {
			put(o.key, o.value)
		}
	}
}
