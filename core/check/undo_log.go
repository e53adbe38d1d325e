package check

// undoLog remembers how to undo changes, oldest first. It consists of chunks, so that it grows without copying and
// forgets its oldest part cheaply.
type undoLog[T undo] struct {
	chunks [][]T
}

// undo reverts one change that an event made.
type undo interface {
	eventSeq() (seq uint64)
	revert()
}

const chunkLen = 1 << 12

func (log *undoLog[T]) add(u T) {
	last := len(log.chunks) - 1
	if last < 0 || len(log.chunks[last]) == chunkLen {
		log.chunks = append(log.chunks, make([]T, 0, chunkLen))
		last++
	}
	log.chunks[last] = append(log.chunks[last], u)
}

// rewind reverts all changes made by events after seq.
func (log *undoLog[T]) rewind(seq uint64) {
	for last := len(log.chunks) - 1; last >= 0; last-- {
		chunk := log.chunks[last]
		for len(chunk) > 0 && chunk[len(chunk)-1].eventSeq() > seq {
			chunk[len(chunk)-1].revert()
			chunk = chunk[:len(chunk)-1]
		}
		clear(chunk[len(chunk):cap(chunk)])
		log.chunks[last] = chunk
		if len(chunk) > 0 {
			return
		}
		log.chunks = log.chunks[:last]
	}
}

// trim forgets the oldest chunks beyond chunksMax, and returns the last event that they belonged to, or 0.
func (log *undoLog[T]) trim(chunksMax int) (forgotten uint64) {
	for len(log.chunks) > chunksMax {
		oldest := log.chunks[0]
		forgotten = oldest[len(oldest)-1].eventSeq()
		log.chunks = append(log.chunks[:0:0], log.chunks[1:]...)
	}
	return forgotten
}

// peerUndo restores the state that a peer had before an event.
type peerUndo struct {
	seq    uint64
	peer   *peer
	before peerState
}

func (u peerUndo) eventSeq() uint64 { return u.seq }

func (u peerUndo) revert() { u.peer.state, u.peer.savedSeq = u.before, 0 }

// factUndo removes the newest fact of one kind from a region.
type factUndo struct {
	seq    uint64
	region *region
	fact   factKind
	// at and version are the key of the fact: an index, a term, a version, a conf_ver and version, or a peer and term.
	at, version uint64
	commit      *committedEntry // the previous one, for factCommit
}

type factKind uint8

const (
	factLeader factKind = iota + 1
	factEntry
	factApplied
	factRange
	factMembers
	factVote
	factCommit
	factSnapshot
)

func (u factUndo) eventSeq() uint64 { return u.seq }

func (u factUndo) revert() { u.region.revert(u) }

// modify returns a peer's state to be changed, after saving it for Rewind.
func (c *Checker) modify(p *peer) *peerState {
	if p.savedSeq != c.seq && !c.forwardOnly {
		c.peerUndos.add(peerUndo{seq: c.seq, peer: p, before: p.state})
		p.savedSeq = c.seq
	}
	return &p.state
}

// recordIndexFact records that the current event revealed a fact about a log index.
func (c *Checker) recordIndexFact(r *region, fact factKind, at uint64) {
	c.recordFact(r, fact, at, 0)
	r.facts++
}

// recordFact records that the current event revealed a fact.
func (c *Checker) recordFact(r *region, fact factKind, at, version uint64) {
	c.addFactUndo(factUndo{seq: c.seq, region: r, fact: fact, at: at, version: version})
}

func (c *Checker) addFactUndo(u factUndo) {
	if !c.forwardOnly {
		c.factUndos.add(u)
	}
}

func (r *region) revert(u factUndo) {
	switch u.fact {
	case factLeader:
		delete(r.leaders, u.at)
	case factRange:
		delete(r.regionByVersion, u.at)
	case factMembers:
		delete(r.regionByEpoch, epochKey{u.at, u.version})
	case factVote:
		key := voteKey{u.at, u.version}
		if r.votes[key] = r.votes[key].before; r.votes[key] == nil {
			delete(r.votes, key)
		}
	case factCommit:
		r.commit = u.commit
	case factSnapshot:
		r.snapshots[u.at] = r.snapshots[u.at].before
		if r.snapshots[u.at] == nil {
			delete(r.snapshots, u.at)
		}
	default:
		r.revertSlot(u)
	}
}

func (r *region) revertSlot(u factUndo) {
	s := r.findSlot(u.at)
	switch {
	case u.fact == factApplied:
		s.applied = applied{}
	case len(s.others) > 0:
		s.others = s.others[:len(s.others)-1]
	default:
		s.first = entry{}
	}
	r.facts--
	for last := len(r.slots) - 1; last >= 0 && r.slots[last].empty(); last-- {
		r.slots = r.slots[:last]
	}
}
