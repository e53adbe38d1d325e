package store

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
)

// Observer is notified of changes inside a Store, synchronously, within the call that caused them.
type Observer interface {
	RoleChanged(RoleChange)
	Committed(regionID, before, index uint64)
	Applied(AppliedEntry)
	// The Store already shows the peer's new state when it calls PeerCreated or SnapshotRestored.
	PeerCreated(PeerCreated)
	PeerDestroyed(regionID, peerID uint64, reason string)
	RegionChanged(RegionChange)
	LogCompacted(regionID, firstBefore, first uint64)
	SnapshotProgress(SnapshotProgress)
	SnapshotRestored(regionID uint64)
	TransferStarted(regionID uint64, to *metapb.Peer)
}

// RareObserver is the part of an Observer that no read or write calls, so a store can afford to have one all the time.
type RareObserver interface {
	RoleChanged(RoleChange)
	PeerCreated(PeerCreated)
	PeerDestroyed(regionID, peerID uint64, reason string)
	RegionChanged(RegionChange)
	SnapshotProgress(SnapshotProgress)
	SnapshotRestored(regionID uint64)
	TransferStarted(regionID uint64, to *metapb.Peer)
}

// listObservers returns those that are notified of rare changes.
func (c *Config) listObservers() (observers []RareObserver) {
	if c.Observer != nil {
		observers = append(observers, c.Observer)
	}
	if c.RareObserver != nil {
		observers = append(observers, c.RareObserver)
	}
	return observers
}

// RaftLogger receives the lines that the raft of one peer logs, and what has caused them. It must only read its arguments.
type RaftLogger interface {
	raft.Logger
	// Receiving precedes the step for a message of another peer.
	Receiving(*raftpb.Message)
	// Stepped follows the start of raft, and every call into it.
	Stepped(*raft.RawNode)
}

// PeerCreated describes a peer that is new on the store.
type PeerCreated struct {
	RegionID, PeerID uint64
	// Parent is the region that was split; 0 if a message caused the peer's creation, and the peer waits for its first
	// snapshot.
	Parent uint64
}

// RegionChange is a region before and after a log entry changed its members or its range. Read only.
type RegionChange struct {
	Region, Before *metapb.Region
	Split          bool // otherwise a membership change
	Index          uint64
}

// SnapshotProgress is the state of a snapshot transfer as its sender knows it.
type SnapshotProgress struct {
	ID, RegionID          uint64
	To                    *metapb.Peer
	Index, Term           uint64
	Stage                 SnapshotStage
	BytesDone, BytesTotal uint64
	Reason                string // why it failed
}

// SnapshotStage is a stage of a snapshot transfer.
type SnapshotStage uint8

const (
	SnapshotStarted SnapshotStage = iota + 1
	SnapshotSending
	SnapshotDone
	SnapshotFailed
)

// RoleChange is a peer's role, term, vote and leader after any of them changed. Vote, Leader and Votes are peer ids.
type RoleChange struct {
	RegionID   uint64
	Role       raft.StateType
	RoleBefore raft.StateType
	Term       uint64
	TermBefore uint64
	Vote       uint64
	Leader     uint64
	Timer      ElectionTimer
	Votes      []uint64 // set for a new candidate or leader: the peers whose (pre-)votes it won, including its own
}

// AppliedEntry is one committed entry that a peer has applied.
type AppliedEntry struct {
	RegionID uint64
	Entry    *raftpb.Entry
	Changes  []KeyChange
	// RefusalReason is empty unless the command was refused and changed nothing.
	RefusalReason string
}

// KeyChange is the new state of one user key after an entry was applied.
type KeyChange struct {
	Key, Value []byte
	Deleted    bool
}

// ElectionTimer is the state of an election timer, in ticks.
type ElectionTimer struct{ Elapsed, Timeout int }
