package raftwatch

import (
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// The newest entries are shown, up to this number and size.
const (
	logEntriesMax = 1_000
	logBytesMax   = 1 << 20
)

// remembered is what a new watcher is told. An idle node may have no Ready for hours, and a RawNode and its storage must not be asked
// from the watcher's goroutine, so it is taken from each Ready. It shares the entries with raft, which never changes them.
type remembered struct {
	// status is nil until the first Ready. Its members are out of date if membersChanged.
	status             *raft.Status
	membersChanged     bool
	term, vote, commit uint64
	applied            uint64
	first, last        uint64
	entries            []*raftpb.Entry // up to last
	bytes              int
}

// load reads what raft has saved before the first Ready.
func (r *remembered) load(cfg *Config) {
	r.refresh(cfg)
	r.term, r.vote, r.commit, r.applied = r.status.GetTerm(), r.status.GetVote(), r.status.GetCommit(), r.status.Applied
	r.last, _ = cfg.Storage.LastIndex()
	if from := max(r.first, r.last+1-min(r.last+1, logEntriesMax)); from <= r.last {
		entries, _ := cfg.Storage.Entries(from, r.last+1, logBytesMax)
		if n := len(entries); n > 0 && entries[n-1].GetIndex() == r.last {
			r.append(entries)
		}
	}
}

func (r *remembered) refresh(cfg *Config) {
	status := cfg.Status()
	r.status, r.membersChanged = &status, false
	r.first, _ = cfg.Storage.FirstIndex()
}

// saved follows a Ready. It asks for the status only if roles or members have changed.
func (r *remembered) saved(rd *raft.Ready, cfg *Config) {
	if rd.SoftState != nil || r.membersChanged || !raft.IsEmptySnap(rd.Snapshot) {
		r.refresh(cfg)
	}
	if !raft.IsEmptyHardState(rd.HardState) {
		r.term, r.vote, r.commit = rd.HardState.GetTerm(), rd.HardState.GetVote(), rd.HardState.GetCommit()
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		index := rd.Snapshot.GetMetadata().GetIndex()
		r.entries, r.bytes, r.first, r.last, r.applied = nil, 0, index+1, index, index
	}
	r.append(rd.Entries)
	for _, e := range rd.CommittedEntries {
		r.applied, r.membersChanged = e.GetIndex(), r.membersChanged || e.GetType() != raftpb.EntryNormal
	}
}

// append adds entries, which replace those from the same index on.
func (r *remembered) append(entries []*raftpb.Entry) {
	for _, e := range entries {
		for n := len(r.entries); n > 0 && r.entries[n-1].GetIndex() >= e.GetIndex(); n-- {
			r.bytes -= len(r.entries[n-1].GetData())
			r.entries = r.entries[:n-1]
		}
		r.entries, r.bytes, r.last = append(r.entries, e), r.bytes+len(e.GetData()), e.GetIndex()
		for len(r.entries) > logEntriesMax || len(r.entries) > 1 && r.bytes > logBytesMax {
			r.bytes -= len(r.entries[0].GetData())
			r.entries[0], r.entries = nil, r.entries[1:]
		}
	}
}

// rememberedState describes the node. Before its first Ready, it is only known to be running. The caller holds the mutex.
// describe is nil outside the program's loop, whose state Config.Describe may use.
func (w *Watched) rememberedState(describe func([]byte) string) *sessionpb.StoreState {
	r, state := &w.remembered, &sessionpb.StoreState{Id: w.cfg.ID, Up: true}
	w.undescribed = describe == nil && w.cfg.Describe != nil && len(r.entries) > 0
	if r.status != nil {
		entries := slices.DeleteFunc(slices.Clone(r.entries), func(e *raftpb.Entry) bool { return e.GetIndex() < r.first })
		state.Peers = []*sessionpb.PeerState{{
			Region: regionOf(r.status, nil), PeerId: w.cfg.ID, Role: roles[r.status.RaftState], Leader: r.status.Lead, Term: r.term, Vote: r.vote,
			Commit: r.commit, Applied: r.applied, FirstIndex: r.first, LastIndex: r.last, SyncedIndex: r.last, Entries: w.describe(entries, describe),
		}}
	}
	return state
}
