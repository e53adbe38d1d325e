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
	createSnapshot func() (*raftpb.Snapshot, error)

	raftState      raftserverpb.RaftLocalState // term, vote, commit, last index
	truncatedIndex uint64                      // index and term of the entry before the first one
	truncatedTerm  uint64
	confState      *raftpb.ConfState

	cache entryCache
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
		confState: &raftpb.ConfState{AutoLeave: new(false)}, cache: entryCache{first: 1}, deletedEntriesMax: stepPairsDefault,
	}
}

// attach makes the log that of a peer.
func (l *raftLog) attach(p *peer) {
	l.createSnapshot = func() (*raftpb.Snapshot, error) { return p.s.senders.create(p) }
	l.deletedEntriesMax = p.cfg.Limits.StepPairsMax
}

func openLog(reader engine.Reader, regionID uint64, bugs Bugs) (*raftLog, *raftserverpb.RaftApplyState, error) {
	l, apply := newLog(reader, regionID, bugs), &raftserverpb.RaftApplyState{}
	if err := l.loadPersistentState(apply); err != nil {
		return nil, nil, err
	}
	l.syncedIndex, l.cache = l.raftState.LastIndex, entryCache{first: l.raftState.LastIndex + 1}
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
	case l.cache.has(index):
		return l.cache.at(index).GetTerm(), nil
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
	if l.cache.has(lo) {
		return l.cache.slice(lo, hi, maxSize), nil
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

// restore replaces the log and the members by those of a snapshot.
func (l *raftLog) restore(snapshot *raftpb.SnapshotMetadata, batch *engine.Batch) {
	index := snapshot.GetIndex()
	l.deleteTo(l.raftState.LastIndex, batch)
	l.truncatedIndex, l.truncatedTerm = index, snapshot.GetTerm()
	l.raftState.LastIndex, l.raftState.Commit = index, max(l.raftState.Commit, index)
	l.confState = snapshot.GetConfState()
	l.cache, l.syncedIndex = entryCache{first: index + 1}, min(l.syncedIndex, index)
}

func (l *raftLog) entry(index uint64) (*raftpb.Entry, error) {
	if l.cache.has(index) {
		return l.cache.at(index), nil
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
	l.cache.append(entries)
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

func (l *raftLog) setHardState(hard *raftpb.HardState) {
	l.raftState.Term, l.raftState.Vote, l.raftState.Commit = hard.GetTerm(), hard.GetVote(), hard.GetCommit()
}

func (l *raftLog) setConfState(conf *raftpb.ConfState) { l.confState = conf }

func (l *raftLog) setSyncedIndex(index uint64) { l.syncedIndex = index }

// putRaftState writes term, vote, commit index and the end of the log, after a Ready has appended these entries.
func (l *raftLog) putRaftState(ready *Ready, appended []*raftpb.Entry) {
	ready.Batch.Put(l.stateKey, encodeRaftState(&l.raftState))
	ready.Writes = append(ready.Writes, describeWrite(l.regionID, &l.raftState, appended))
}

func describeWrite(regionID uint64, state *raftserverpb.RaftLocalState, appended []*raftpb.Entry) PeerWrite {
	return PeerWrite{RegionID: regionID, Term: state.Term, Vote: state.Vote, Commit: state.Commit, LastIndex: state.LastIndex, Entries: appended}
}

// beginApplying keeps the committed entries of a Ready available until endApplying.
func (l *raftLog) beginApplying(entries []*raftpb.Entry) { l.applying, l.readAhead = entries, 0 }

func (l *raftLog) endApplying() { l.applying = nil }

// limitReadAhead follows a Ready that could apply only this many of its entries.
func (l *raftLog) limitReadAhead(applied int) { l.readAhead = max(2*uint64(applied), readAheadMin) }
