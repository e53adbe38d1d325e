package engine

import "slices"

// Copier is an engine that can replace a range by a copy of another one without holding the pairs in memory.
type Copier interface {
	// StartCopy prepares a Copy of the pairs as they are now. to must not be empty. The caller closes the copy's Source, but not while a
	// batch with the copy is being written.
	StartCopy(prefix, from, to []byte) *Copy
}

// Copy replaces the pairs in [From, To) by those that Source has in the same range behind Prefix.
type Copy struct {
	Prefix, From, To []byte
	Source           Snapshot
	// Prepared reports whether a batch with the copy would be written quickly.
	Prepared func() bool
}

// Copy adds a copy that the batch's engine has started. It wins over all other operations of the batch, and must not overlap another
// copy. Visit leaves it out.
func (b *Batch) Copy(c *Copy) { b.copies = append(b.copies, c) }

// Copies returns the batch's copies. Read only.
func (b *Batch) Copies() []*Copy { return b.copies }

// Copy adds a copy to the overlay, as Batch.Copy does to a batch.
func (o *Overlay) Copy(c *Copy) { o.copies = append(o.copies, c) }

// StartCopy implements Copier.
func (m *Memory) StartCopy(prefix, from, to []byte) *Copy {
	return &Copy{Prefix: prefix, From: from, To: to, Source: m.Snapshot(), Prepared: func() bool { return true }}
}

// Ascend visits the new pairs in [from, To), until visit returns false.
func (c *Copy) Ascend(from []byte, visit func(key, value []byte) bool) error {
	_, err := c.walk(keyRange{string(from), string(c.To)}, false, withoutDeleted(visit))
	return err
}

func (c *Copy) walk(r keyRange, reverse bool, visit func(key, value []byte) bool) (hidden int, err error) {
	prefix := string(c.Prefix)
	return touch(c.Source, []byte(prefix+r.from), []byte(prefix+r.to), reverse, func(key, value []byte) bool {
		return visit(key[len(prefix):], value)
	})
}

// allOps returns the batch's operations, with its copies as deletions and puts. Their sources are in memory, and cannot fail.
func (b *Batch) allOps() []op {
	ops := slices.Clip(b.ops)
	for _, c := range b.copies {
		ops = append(ops, op{key: c.From, remove: true, end: c.To})
		_ = c.Ascend(c.From, func(key, value []byte) bool {
			ops = append(ops, op{key: key, value: value})
			return true
		})
	}
	return ops
}

// walk reads the ranges of the copies from them, and all others from the writes and the base.
func (o *Overlay) walk(copies []*Copy, from, to []byte, reverse bool, visit func(key, value []byte) bool) (hidden int, err error) {
	if len(copies) == 0 {
		return o.merge(from, to, reverse, visit)
	}
	c, others := copies[0], copies[1:]
	copied := keyRange{max(string(from), string(c.From)), string(c.To)}
	if len(to) > 0 {
		copied.to = min(copied.to, string(to))
	}
	if copied.from >= copied.to {
		return o.walk(others, from, to, reverse, visit)
	}
	parts := []keyRange{{string(from), copied.from}, copied, {copied.to, string(to)}}
	if reverse {
		slices.Reverse(parts)
	}
	going := true
	each := func(key, value []byte) bool {
		going = visit(key, value)
		return going
	}
	for _, part := range parts {
		passed := 0
		switch {
		case err != nil || !going || part.from == part.to:
		case part == copied:
			passed, err = c.walk(part, reverse, each)
		default:
			passed, err = o.walk(others, []byte(part.from), []byte(part.to), reverse, each)
		}
		hidden += passed
	}
	return hidden, err
}
