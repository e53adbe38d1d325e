package record

import (
	"go.etcd.io/raft/v3"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/core/store"
)

// Bounds limit how much of a peer its state includes, and how much is read for it.
type Bounds struct {
	// EntriesMax of the log's newest, and KeysMax of the region's first, are included.
	EntriesMax, KeysMax int
	// KeysCountedMax are counted; for a region that has more of them, keys_total is this, and has_more_keys is set. 0: all.
	KeysCountedMax int
	// BytesMax is about how large the entries may be, and the keys. 0: no bound.
	BytesMax int
}

// KeyframeBounds are those of a keyframe.
var KeyframeBounds = Bounds{EntriesMax: 1_000, KeysMax: 1_000}

// ValueBytesMax is how much of a value events and states include.
const ValueBytesMax = 1 << 10

// PeerState returns the state of a region's peer.
func PeerState(s *store.Store, regionID uint64, entries *EntryCache, b Bounds) *sessionpb.PeerState {
	v, _ := s.PeerStatus(regionID)
	p := &sessionpb.PeerState{
		Region: s.Region(regionID), PeerId: v.PeerID, Role: roles[v.Role], Term: v.Term, Vote: v.Vote, Leader: v.Leader,
		Commit: v.Commit, Applied: v.Applied, FirstIndex: v.FirstIndex, LastIndex: v.LastIndex,
		SyncedIndex: v.SyncedIndex, Timer: Timer(regionID, v.Timer), Votes: v.Votes,
		Uninitialized: v.Uninitialized, LeaseUntilMicros: v.LeaseExpiresAt, SizeBytes: v.SizeBytes, SnapshotTerm: v.SnapshotTerm,
	}
	s.VisitProgress(regionID, func(of store.PeerProgress) { p.Progress = append(p.Progress, of.ToProto(&raftcmdpb.PeerProgress{})) })
	from := v.FirstIndex
	if most := uint64(b.EntriesMax); v.LastIndex >= from+most {
		from = v.LastIndex - most + 1
	}
	// A store that cannot read its log or its keys stops by itself; the state then leaves out what cannot be read.
	if log, err := s.Entries(regionID, from, v.LastIndex+1); err == nil {
		p.Entries = b.newest(entries.All(regionID, log))
	}
	bytes := 0
	err := s.VisitPairs(regionID, func(key, value []byte, revision uint64) bool {
		if b.KeysCountedMax != 0 && int(p.KeysTotal) == b.KeysCountedMax {
			p.HasMoreKeys = true
			return false
		}
		p.KeysTotal++
		bytes += len(key) + min(len(value), ValueBytesMax) + keyOverheadBytes
		if int(p.KeysTotal) <= b.KeysMax && (b.BytesMax == 0 || bytes <= b.BytesMax) {
			p.Keys = append(p.Keys, keyChange(key, value, revision, false, &sessionpb.KeyChange{}))
		}
		return true
	})
	p.HasMoreKeys = p.HasMoreKeys || err != nil
	return p
}

// About how large an entry is without its command, and a key without its name and value.
const (
	entryOverheadBytes = 40
	keyOverheadBytes   = 16
)

// newest returns the newest entries that fit.
func (b Bounds) newest(entries []*sessionpb.LogEntry) []*sessionpb.LogEntry {
	if b.BytesMax == 0 {
		return entries
	}
	bytes := 0
	for i := len(entries) - 1; i >= 0; i-- {
		if bytes += len(entries[i].Command) + entryOverheadBytes; bytes > b.BytesMax {
			return entries[i+1:]
		}
	}
	return entries
}

// Snapshots returns the state of the snapshots that a store is sending.
func Snapshots(s *store.Store) []*sessionpb.SnapshotProgress {
	var out []*sessionpb.SnapshotProgress
	for _, p := range s.OutgoingSnapshots() {
		out = append(out, snapshotProgress(p))
	}
	return out
}

var snapshotStages = [...]sessionpb.SnapshotStage{
	store.SnapshotStarted: sessionpb.SnapshotStage_SNAPSHOT_STAGE_STARTED,
	store.SnapshotSending: sessionpb.SnapshotStage_SNAPSHOT_STAGE_SENDING,
	store.SnapshotDone:    sessionpb.SnapshotStage_SNAPSHOT_STAGE_DONE,
	store.SnapshotFailed:  sessionpb.SnapshotStage_SNAPSHOT_STAGE_FAILED,
}

func snapshotProgress(p store.SnapshotProgress) *sessionpb.SnapshotProgress {
	return &sessionpb.SnapshotProgress{
		SnapshotId: p.ID, RegionId: p.RegionID, ToStore: p.To.GetStoreId(), ToPeer: p.To.GetId(), Index: p.Index, Term: p.Term,
		Stage: snapshotStages[p.Stage], BytesDone: p.BytesDone, BytesTotal: p.BytesTotal, Reason: p.Reason,
	}
}

var roles = [...]sessionpb.Role{
	raft.StateFollower:     sessionpb.Role_ROLE_FOLLOWER,
	raft.StatePreCandidate: sessionpb.Role_ROLE_PRE_CANDIDATE,
	raft.StateCandidate:    sessionpb.Role_ROLE_CANDIDATE,
	raft.StateLeader:       sessionpb.Role_ROLE_LEADER,
}

// Timer returns the election timer of a region's peer.
func Timer(regionID uint64, t store.ElectionTimer) *sessionpb.PeerTimer {
	return &sessionpb.PeerTimer{RegionId: regionID, ElapsedTicks: uint32(t.Elapsed), TimeoutTicks: uint32(t.Timeout)}
}

// keyChange fills in a key as the entry at revision left it, and returns it.
func keyChange(key, value []byte, revision uint64, deleted bool, out *sessionpb.KeyChange) *sessionpb.KeyChange {
	out.Key, out.Deleted, out.Revision = key, deleted, revision
	out.Value, out.ValueSizeBytes = value[:min(len(value), ValueBytesMax)], uint32(len(value))
	return out
}
