package engine

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/tidwall/btree"
)

// Overlay reads a base as if the overlay's writes had been applied to it. It lets commands that are applied in one batch
// see the writes of those before them.
type Overlay struct {
	base Reader
	// writes has the new values, and nil for removed keys.
	writes btree.Map[string, []byte]
	// removed are the ranges whose pairs in the base were removed. Writes since then are in writes.
	removed []keyRange
	// unsorted has the newest writes. They are sorted only when the overlay is read, because most overlays are reset before
	// that.
	unsorted []write
	// copies win over all of these.
	copies []*Copy
}

type keyRange struct{ from, to string }

type write struct {
	key, value []byte
	order      int
}

var (
	_ Reader  = (*Overlay)(nil)
	_ Toucher = (*Overlay)(nil)
)

// NewOverlay returns an empty overlay.
func NewOverlay(base Reader) *Overlay { return &Overlay{base: base} }

// Put sets key to value in the overlay, which owns both from then on.
func (o *Overlay) Put(key, value []byte) {
	if value == nil {
		value = []byte{}
	}
	o.unsorted = append(o.unsorted, write{key, value, len(o.unsorted)})
}

// Delete removes key in the overlay, which owns it from then on.
func (o *Overlay) Delete(key []byte) {
	o.unsorted = append(o.unsorted, write{key, nil, len(o.unsorted)})
}

// DeleteRange removes the keys in [from, to) in the overlay. to must not be empty.
func (o *Overlay) DeleteRange(from, to []byte) {
	if string(from) >= string(to) {
		return
	}
	o.sortWrites()
	var within []string
	o.writes.Ascend(string(from), func(key string, _ []byte) bool {
		if key < string(to) {
			within = append(within, key)
		}
		return key < string(to)
	})
	for _, key := range within {
		o.writes.Set(key, nil)
	}
	o.removed = append(o.removed, keyRange{string(from), string(to)})
}

// sortWrites moves the unsorted writes into writes.
func (o *Overlay) sortWrites() {
	if len(o.unsorted) == 0 {
		return // several goroutines may read a snapshot
	}
	for i := range o.unsorted {
		o.writes.Set(string(o.unsorted[i].key), o.unsorted[i].value)
	}
	o.clearUnsorted()
}

// unsortedKeptMax is the capacity of unsorted that is kept for later writes.
const unsortedKeptMax = 1 << 10

func (o *Overlay) clearUnsorted() {
	if clear(o.unsorted); cap(o.unsorted) > unsortedKeptMax {
		o.unsorted = nil
	}
	o.unsorted = o.unsorted[:0]
}

// VisitWrites visits the last write of each key, in binary order, with a nil value for a deletion. The overlay must have neither range
// deletions nor copies.
func (o *Overlay) VisitWrites(visit func(key, value []byte)) {
	if o.writes.Len() > 0 {
		o.sortWrites()
		o.writes.Scan(func(key string, value []byte) bool {
			visit([]byte(key), value)
			return true
		})
		return
	}
	// Sorting in place allocates nothing.
	slices.SortFunc(o.unsorted, func(a, b write) int { return cmp.Or(bytes.Compare(a.key, b.key), a.order-b.order) })
	for i, w := range o.unsorted {
		if i+1 == len(o.unsorted) || !bytes.Equal(w.key, o.unsorted[i+1].key) {
			visit(w.key, w.value)
		}
	}
}

// Snapshot returns the overlay's current writes on top of a snapshot of its base, which it then owns. The overlay must have no copies.
func (o *Overlay) Snapshot(base Snapshot) Snapshot {
	o.sortWrites()
	return overlaySnapshot{&Overlay{base: base, writes: *o.writes.Copy(), removed: slices.Clone(o.removed)}, base}
}

type overlaySnapshot struct {
	*Overlay
	frozen Snapshot
}

func (s overlaySnapshot) Close() { s.frozen.Close() }

// Reset discards the overlay's writes.
func (o *Overlay) Reset() {
	o.clearUnsorted()
	if o.writes.Len() > 0 {
		o.writes.Clear()
	}
	o.removed, o.copies = nil, nil
}

// Get implements Reader.
func (o *Overlay) Get(key []byte) ([]byte, bool, error) {
	for _, c := range o.copies {
		if string(key) >= string(c.From) && string(key) < string(c.To) {
			return c.Source.Get(slices.Concat(c.Prefix, key))
		}
	}
	o.sortWrites()
	if o.writes.Len() > 0 {
		if value, found := o.writes.Get(string(key)); found {
			return value, value != nil, nil
		}
	}
	for _, r := range o.removed {
		if string(key) >= r.from && string(key) < r.to {
			return nil, false, nil
		}
	}
	return o.base.Get(key)
}

// Ascend implements Reader.
func (o *Overlay) Ascend(from, to []byte, visit func(key, value []byte) bool) error {
	_, err := o.Touch(from, to, false, withoutDeleted(visit))
	return err
}

// Descend implements Reader.
func (o *Overlay) Descend(from, to []byte, visit func(key, value []byte) bool) error {
	_, err := o.Touch(from, to, true, withoutDeleted(visit))
	return err
}

func withoutDeleted(visit func(key, value []byte) bool) func(key, value []byte) bool {
	return func(key, value []byte) bool { return value == nil || visit(key, value) }
}

// Touch implements Toucher.
func (o *Overlay) Touch(from, to []byte, reverse bool, visit func(key, value []byte) bool) (hidden int, err error) {
	return o.walk(o.copies, from, to, reverse, visit)
}

// merge visits the writes and the keys of the base in order. It reads no further in either than visit asks for.
func (o *Overlay) merge(from, to []byte, reverse bool, visit func(key, value []byte) bool) (hidden int, err error) {
	o.sortWrites()
	if o.writes.Len() == 0 && len(o.removed) == 0 {
		return touch(o.base, from, to, reverse, visit)
	}
	writes, rest := o.writesIn(keyRange{string(from), string(to)}, reverse), o.notRemoved(from, to)
	if reverse {
		slices.Reverse(rest)
	}
	going := true
	visitBase := func(key, value []byte) bool {
		for going && writes.isBefore(key) {
			going = visit(writes.take())
		}
		if going && writes.isValid && writes.at.Key() == string(key) {
			_, value = writes.take()
		}
		going = going && visit(key, value)
		return going
	}
	for i := 0; i < len(rest) && going; i++ {
		passed, err := touch(o.base, []byte(rest[i].from), []byte(rest[i].to), reverse, visitBase)
		if hidden += passed; err != nil {
			return hidden, err
		}
	}
	for going && writes.isValid {
		going = visit(writes.take())
	}
	return hidden, nil
}

// writeCursor stands at the next of an overlay's writes in a range, if isValid.
type writeCursor struct {
	at      btree.MapIter[string, []byte]
	within  keyRange
	reverse bool
	isValid bool
}

func (o *Overlay) writesIn(within keyRange, reverse bool) *writeCursor {
	c := &writeCursor{at: o.writes.Iter(), within: within, reverse: reverse}
	switch {
	case !reverse:
		c.moved(c.at.Seek(within.from))
	case within.to != "" && c.at.Seek(within.to):
		c.moved(c.at.Prev())
	default:
		c.moved(c.at.Last())
	}
	return c
}

func (c *writeCursor) moved(found bool) {
	c.isValid = found && c.at.Key() >= c.within.from && (c.within.to == "" || c.at.Key() < c.within.to)
}

// isBefore reports whether the walk reaches the cursor's write before a key.
func (c *writeCursor) isBefore(key []byte) bool {
	if c.reverse {
		return c.isValid && c.at.Key() > string(key)
	}
	return c.isValid && c.at.Key() < string(key)
}

// take returns the cursor's write, and moves on.
func (c *writeCursor) take() (key, value []byte) {
	key, value = []byte(c.at.Key()), c.at.Value()
	if c.reverse {
		c.moved(c.at.Prev())
	} else {
		c.moved(c.at.Next())
	}
	return key, value
}

// notRemoved returns the parts of [from, to) that no range deletion covers, in order. An empty to means no end.
func (o *Overlay) notRemoved(from, to []byte) []keyRange {
	rest := []keyRange{{string(from), string(to)}}
	for _, gone := range o.removed {
		var left []keyRange
		for _, r := range rest {
			if before := (keyRange{r.from, gone.from}); r.from < gone.from {
				if r.to != "" {
					before.to = min(r.to, gone.from)
				}
				left = append(left, before)
			}
			if r.to == "" || gone.to < r.to {
				left = append(left, keyRange{max(r.from, gone.to), r.to})
			}
		}
		rest = left
	}
	return rest
}
