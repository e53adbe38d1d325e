package check

// region is what is known of a region as a whole: facts that hold on every store and at all times.
type region struct {
	id              uint64
	leaders         map[uint64]leader // by term
	regionByVersion map[uint64]*regionMeta
	regionByEpoch   map[epochKey]*regionMeta
	votes           map[voteKey]*recordedVote
	snapshots       map[uint64]*snapshotSource // by index
	// commit is the newest entry known to be committed, or nil.
	commit *committedEntry
	// peers are the replicas on all stores, in the order in which they were first seen.
	peers []*peer
	// slots holds one slot for each log index from base on; facts counts their entries.
	slots []slot
	base  uint64
	facts int
}

// leader is the first store seen leading in a term, with the peers that voted for it.
type leader struct {
	storeID, seq uint64
	votes        []uint64
}

// slot is what is known of one log index.
type slot struct {
	// first and others are the entries seen at this index, one for each term. There is usually only one.
	first   entry
	others  []entry
	applied applied
}

// entry is an entry as it was first seen on a store. A seq of 0 means none.
type entry struct {
	seq, storeID uint64
	term, digest uint64
	// before is the term of the entry before it, if beforeKnown.
	before      uint64
	beforeKnown bool
}

// applied is an entry as a store first applied it. A seq of 0 means none.
type applied struct {
	seq, storeID uint64
	term, digest uint64
	effect       uint64
	// storeTerm is the term that the store was in, or 0 if unknown. The entry was committed in that term or earlier.
	storeTerm uint64
}

// slot returns the slot of an index, to be changed. It returns nil if the index is too old or too far ahead to be
// remembered.
func (r *region) slot(index uint64) *slot {
	if len(r.slots) == 0 && r.facts == 0 {
		r.base = index
	}
	if index < r.base || index-r.base > uint64(len(r.slots)+indexesMax) {
		return nil
	}
	for uint64(len(r.slots)) <= index-r.base {
		r.slots = append(r.slots, slot{})
	}
	return &r.slots[index-r.base]
}

// findSlot returns the slot of an index, to be read, or nil if nothing is known.
func (r *region) findSlot(index uint64) *slot {
	if index < r.base || index-r.base >= uint64(len(r.slots)) {
		return nil
	}
	return &r.slots[index-r.base]
}

// entry returns the entry with a term, or nil.
func (s *slot) entry(term uint64) *entry {
	if s.first.seq != 0 && s.first.term == term {
		return &s.first
	}
	for i := range s.others {
		if s.others[i].term == term {
			return &s.others[i]
		}
	}
	return nil
}

func (s *slot) add(e entry) {
	if s.first.seq == 0 {
		s.first = e
	} else {
		s.others = append(s.others, e)
	}
}

func (s *slot) empty() bool { return s.first.seq == 0 && s.applied.seq == 0 }

// trim forgets the older half of the slots once there are too many, and reports whether it did.
func (r *region) trim(indexesMax int) bool {
	if len(r.slots) <= indexesMax {
		return false
	}
	drop := len(r.slots) - indexesMax/2
	r.base += uint64(drop)
	for i := range r.slots[:drop] {
		r.facts -= r.slots[i].facts()
	}
	kept := copy(r.slots, r.slots[drop:])
	clear(r.slots[kept:])
	r.slots = r.slots[:kept]
	return true
}

func (s *slot) facts() int {
	n := len(s.others)
	if s.first.seq != 0 {
		n++
	}
	if s.applied.seq != 0 {
		n++
	}
	return n
}
