package store

import (
	"cmp"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// raftLog is a peer's log and hard state. It implements raft.Storage on the engine and caches the newest entries. While a
// Ready is outstanding, it is ahead of the engine by that batch; those entries are always cached.
type raftLog struct {
	regionID       uint64
	stateKey       []byte // of raftState
	reader         engine.Reader
	bugs           Bugs
	createSnapshot func() (*raftpb.Snapshot, error) // peer.createSnapshot

	raftState      raftserverpb.RaftLocalState // term, vote, commit, last index
	truncatedIndex uint64                      // index and term of the entry before the first one
	truncatedTerm  uint64
	confState      *raftpb.ConfState

	// cache holds the entries from cacheFirst to the last one, without gaps. Its array is only appended to, never
	// overwritten: raft keeps slices of it.
	cache      []*raftpb.Entry
	cacheFirst uint64
	cacheBytes int
	// syncedIndex is the last entry that a crash would keep: it was in a batch that was synced, like all before it.
	syncedIndex uint64
	// applying are the entries that the outstanding Ready applies. Until Advance, raft considers them unapplied and reads
	// them before it campaigns, so they must remain available even if one of them compacts the log.
	applying []*raftpb.Entry
	// bytesRead counts the entries that Entries has read from the engine.
	bytesRead int
	// readAhead is 0, unless the last Ready could not apply all its entries. Then Entries reads at most this
	// many from the engine, and not megabytes of small ones for each few that are applied.
	readAhead uint64
	// deletedEntriesMax is how many entries are deleted one by one. More are deleted as a range.
	deletedEntriesMax int
}

// readAheadMin leaves enough for a follower that catches up meanwhile.
const readAheadMin = 256

var _ raft.Storage = (*raftLog)(nil)

// newLog returns an empty log, with a configuration that has no members.
func newLog(reader engine.Reader, regionID uint64, bugs Bugs) *raftLog {
	return &raftLog{
		regionID: regionID, stateKey: raftKey(regionID, raftSuffix), reader: reader, bugs: bugs,
		confState: &raftpb.ConfState{AutoLeave: new(false)}, cacheFirst: 1, deletedEntriesMax: stepPairsDefault,
	}
}

func openLog(reader engine.Reader, regionID uint64, bugs Bugs) (*raftLog, *raftserverpb.RaftApplyState, error) {
	l, apply := newLog(reader, regionID, bugs), &raftserverpb.RaftApplyState{}
	if err := l.loadPersistentState(apply); err != nil {
		return nil, nil, err
	}
	l.syncedIndex, l.cacheFirst = l.raftState.LastIndex, l.raftState.LastIndex+1
	if apply.GetAppliedIndex() > l.raftState.LastIndex {
		return nil, nil, fmt.Errorf("region %d: applied index %d is past the log's end %d",
			regionID, apply.GetAppliedIndex(), l.raftState.LastIndex)
	}
	// If only the commit index changed, it is not written: the applied index implies it (see writeRaftState).
	l.raftState.Commit = max(l.raftState.Commit, apply.GetAppliedIndex())
	return l, apply, nil
}

// loadPersistentState reads what a peer must not forget when it restarts: term, vote, the end of its log, its members, and how
// far it has applied the log.
func (l *raftLog) loadPersistentState(apply *raftserverpb.RaftApplyState) error {
	if err := cmp.Or(load(l.reader, l.stateKey, &l.raftState), load(l.reader, raftKey(l.regionID, applySuffix), apply)); err != nil {
		return err
	}
	l.truncatedIndex, l.truncatedTerm = apply.GetTruncatedIndex(), apply.GetTruncatedTerm()
	l.confState = &raftpb.ConfState{
		Voters: apply.GetVoters(), Learners: apply.GetLearners(), VotersOutgoing: apply.GetVotersOutgoing(),
		LearnersNext: apply.GetLearnersNext(), AutoLeave: new(apply.GetAutoLeave()),
	}
	l.bugsAtRestart(apply)
	return nil
}

// InitialState implements raft.Storage.
func (l *raftLog) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	return &raftpb.HardState{Term: new(l.raftState.Term), Vote: new(l.raftState.Vote), Commit: new(l.raftState.Commit)}, l.confState, nil
}

// FirstIndex implements raft.Storage.
func (l *raftLog) FirstIndex() (uint64, error) {
	first := l.truncatedIndex + 1
	if len(l.applying) > 0 {
		first = min(first, l.applying[0].GetIndex())
	}
	return first, nil
}

// beingApplied returns the entry at an index if the outstanding Ready applies it, or nil.
func (l *raftLog) beingApplied(index uint64) *raftpb.Entry {
	if n := uint64(len(l.applying)); n > 0 && index-l.applying[0].GetIndex() < n {
		return l.applying[index-l.applying[0].GetIndex()]
	}
	return nil
}

// LastIndex implements raft.Storage.
func (l *raftLog) LastIndex() (uint64, error) { return l.raftState.LastIndex, nil }

// Term implements raft.Storage.
func (l *raftLog) Term(index uint64) (uint64, error) {
	switch {
	case index == l.truncatedIndex:
		return l.truncatedTerm, nil
	case index < l.truncatedIndex:
		if e := l.beingApplied(index); e != nil {
			return e.GetTerm(), nil
		}
		return 0, raft.ErrCompacted
	case index > l.raftState.LastIndex:
		return 0, raft.ErrUnavailable
	case index >= l.cacheFirst:
		return l.cache[index-l.cacheFirst].GetTerm(), nil
	}
	e, err := l.readEntry(index)
	if err != nil {
		return 0, err
	}
	return e.GetTerm(), nil
}

// Entries implements raft.Storage.
func (l *raftLog) Entries(lo, hi, maxSize uint64) ([]*raftpb.Entry, error) {
	if lo <= l.truncatedIndex && l.beingApplied(lo) == nil {
		return nil, raft.ErrCompacted
	}
	if hi > l.raftState.LastIndex+1 {
		return nil, raft.ErrUnavailable
	}
	if lo >= l.cacheFirst {
		found := l.cache[lo-l.cacheFirst : hi-l.cacheFirst : hi-l.cacheFirst]
		n := countWithin(found, maxSize)
		return found[:n:n], nil
	}
	if l.readAhead > 0 {
		hi = min(hi, lo+l.readAhead)
	}
	var found []*raftpb.Entry
	var size uint64
	for index := lo; index < hi; index++ {
		e, err := l.entry(index)
		if err != nil {
			return nil, err
		}
		if size += uint64(proto.Size(e)); len(found) > 0 && size > maxSize {
			break
		}
		found = append(found, e)
		l.bytesRead += len(e.GetData())
	}
	return found, nil
}

// countWithin returns how many of the entries fit into maxSize; at least one, if there are any.
func countWithin(entries []*raftpb.Entry, maxSize uint64) int {
	var size uint64
	for i, e := range entries {
		// An upper bound of the encoded size, cheaper than the exact one.
		if size += uint64(len(e.GetData())) + 32; i > 0 && size > maxSize {
			return i
		}
	}
	return len(entries)
}

// Snapshot implements raft.Storage. Raft calls it when a follower needs an entry that has been compacted away.
func (l *raftLog) Snapshot() (*raftpb.Snapshot, error) { return l.createSnapshot() }

// compact removes the entries up to index, which must exist.
func (l *raftLog) compact(index uint64, batch *engine.Batch) error {
	term, err := l.Term(index)
	if err != nil {
		return fmt.Errorf("compact region %d to entry %d: %w", l.regionID, index, err)
	}
	l.deleteTo(index, batch)
	l.truncatedIndex, l.truncatedTerm = index, term
	return nil
}

// deleteTo deletes the entries up to index from the engine.
func (l *raftLog) deleteTo(index uint64, batch *engine.Batch) {
	if index > l.truncatedIndex+uint64(l.deletedEntriesMax) {
		batch.DeleteRange(logKey(l.regionID, l.truncatedIndex+1), logKey(l.regionID, index+1))
		return
	}
	for i := l.truncatedIndex + 1; i <= index; i++ {
		batch.Delete(logKey(l.regionID, i))
	}
}

// restore replaces the log by a snapshot at index.
func (l *raftLog) restore(index, term uint64, batch *engine.Batch) {
	l.deleteTo(l.raftState.LastIndex, batch)
	l.truncatedIndex, l.truncatedTerm = index, term
	l.raftState.LastIndex, l.raftState.Commit = index, max(l.raftState.Commit, index)
	l.cache, l.cacheFirst, l.cacheBytes, l.syncedIndex = nil, index+1, 0, min(l.syncedIndex, index)
}

func (l *raftLog) entry(index uint64) (*raftpb.Entry, error) {
	if index >= l.cacheFirst {
		return l.cache[index-l.cacheFirst], nil
	}
	if e := l.beingApplied(index); e != nil {
		return e, nil
	}
	return l.readEntry(index)
}

func (l *raftLog) readEntry(index uint64) (*raftpb.Entry, error) {
	stored, found, err := l.reader.Get(logKey(l.regionID, index))
	if err != nil {
		return nil, fmt.Errorf("read entry %d of region %d: %w", index, l.regionID, err)
	}
	if !found || len(stored) < 9 {
		return nil, fmt.Errorf("entry %d of region %d is not in the engine", index, l.regionID)
	}
	return decodeLogEntry(index, stored), nil
}

// append replaces the log from the first entry's index on, and writes the entries to the batch.
func (l *raftLog) append(entries []*raftpb.Entry, batch *engine.Batch) {
	first, last := entries[0].GetIndex(), entries[len(entries)-1].GetIndex()
	switch {
	case first < l.cacheFirst:
		l.cache, l.cacheFirst, l.cacheBytes = nil, first, 0
	case first <= l.raftState.LastIndex:
		kept := l.cache[:first-l.cacheFirst]
		l.cache, l.cacheBytes = append([]*raftpb.Entry(nil), kept...), 0
		for _, e := range kept {
			l.cacheBytes += entryMemoryBytes(e)
		}
	}
	for _, e := range entries {
		l.cache = append(l.cache, e)
		l.cacheBytes += entryMemoryBytes(e)
	}
	l.replaceStoredTail(entries, batch)
	l.raftState.LastIndex = last
	l.syncedIndex = min(l.syncedIndex, first-1)
}

// replaceStoredTail writes entries over those that they conflict with, and deletes all after them, so that no entry which a leader
// has replaced returns after a restart.
func (l *raftLog) replaceStoredTail(entries []*raftpb.Entry, batch *engine.Batch) {
	if l.bugKeepConflictingTail(entries, batch) {
		return
	}
	for _, e := range entries {
		batch.Put(encodeLogEntry(l.regionID, e))
	}
	for index := entries[len(entries)-1].GetIndex() + 1; index <= l.raftState.LastIndex; index++ {
		batch.Delete(logKey(l.regionID, index))
	}
}

// lastEvictableIndex keeps the entries in the cache that have yet to be applied, unless they are too many
// for the next Readies.
func (p *peer) lastEvictableIndex() uint64 {
	if p.s.boundsReady() && p.log.cacheBytes > p.s.cfg.Limits.ReadyBytesMax {
		return p.log.raftState.Commit
	}
	return p.applied.index
}

// evictCache removes the oldest entries from the cache if it is too large. All entries must be in the engine.
func (l *raftLog) evictCache(upTo uint64, bytesMax int) {
	if l.cacheBytes <= bytesMax {
		return
	}
	// Evict down to half the limit, so that the copy below is needed only rarely.
	drop := 0
	for l.cacheBytes > bytesMax/2 && drop < len(l.cache) && l.cacheFirst+uint64(drop) <= upTo {
		l.cacheBytes -= entryMemoryBytes(l.cache[drop])
		drop++
	}
	if drop > 0 {
		l.cache = append([]*raftpb.Entry(nil), l.cache[drop:]...)
		l.cacheFirst += uint64(drop)
	}
}

// The regions that are awake share the cache of regionsWithFullCache regions, but each gets at least 1/cacheSharesMax of its own limit.
const (
	regionsWithFullCache = 2
	cacheSharesMax       = 128
)

// entryCacheBytesMax returns how much the region may cache now. Its last entry fits if the limit allows, because every append needs that
// entry's term.
func (p *peer) entryCacheBytesMax() int {
	limit := p.s.cfg.Limits.EntryCacheBytesMax
	share := limit / min(max(len(p.s.hibernation.awake)/regionsWithFullCache, 1), cacheSharesMax)
	if n := len(p.log.cache); n > 0 {
		share = max(share, 2*entryMemoryBytes(p.log.cache[n-1]))
	}
	return min(share, limit)
}

// entryMemoryBytes estimates the memory used by a cached entry.
func entryMemoryBytes(e *raftpb.Entry) int { return len(e.GetData()) + 256 }

// Raft's own log differs from raftLog by what has arrived since the last Ready. That may have replaced
// entries, or with a snapshot all of them. Whatever decides in raft's place asks the functions below.

type entryID struct{ index, term uint64 }

// snapshotInRaft returns where the snapshot ends that raft has taken since the last Advance, or zero.
func (p *peer) snapshotInRaft() entryID {
	if p.s.oldStoredLogDecides() {
		return entryID{}
	}
	meta := (*p.internals.unstableSnapshot).GetMetadata()
	return entryID{meta.GetIndex(), meta.GetTerm()}
}

func (p *peer) lastIndexInRaft() uint64 {
	if unstable := *p.internals.unstable; len(unstable) > 0 {
		return unstable[len(unstable)-1].GetIndex()
	}
	return cmp.Or(p.snapshotInRaft().index, p.log.raftState.LastIndex)
}

func (p *peer) lastEntryInRaft() entryID {
	index := p.lastIndexInRaft()
	term, _ := p.termInRaft(index)
	return entryID{index, term}
}

func (p *peer) termInRaft(index uint64) (term uint64, has bool) {
	unstable, snapshot := *p.internals.unstable, p.snapshotInRaft()
	switch {
	case index > p.lastIndexInRaft() || index < snapshot.index:
		return 0, false
	case len(unstable) > 0 && index >= unstable[0].GetIndex():
		return unstable[index-unstable[0].GetIndex()].GetTerm(), true
	case snapshot.index > 0:
		return snapshot.term, true
	}
	term, err := p.log.Term(index)
	return term, err == nil
}

// hasEntryInRaft reports whether raft's log has an entry, and so all that came before it (log matching).
func (p *peer) hasEntryInRaft(e entryID) bool {
	if p.s.oldStoredLogDecides() {
		return p.oldHasEntry(e)
	}
	term, has := p.termInRaft(e.index)
	return has && term == e.term
}

// lastSharedIndex returns the last index that raft has, and that this peer can have sent or acknowledged.
func (p *peer) lastSharedIndex() uint64 {
	if p.s.oldStoredLogDecides() {
		return p.oldLastIndex()
	}
	return min(p.log.raftState.LastIndex, p.lastIndexInRaft())
}
