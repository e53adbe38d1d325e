package store

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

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

// SetObserver replaces Config.Observer. Nil removes it.
func (s *Store) SetObserver(o Observer) {
	s.cfg.Observer = o
	s.observers = s.cfg.listObservers()
	for p := range s.peers.all {
		p.observed.skipPastCommits()
	}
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
	// IsRebuilt means that a repair has made the peer from a replica of Parent or, without one, from nothing.
	IsRebuilt bool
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

// peerObservation tells the observers and the RaftLogger what happens in a peer. Nothing in the store depends on it.
type peerObservation struct {
	p      *peer
	logger RaftLogger // or nil
	// commit is the commit index that the Observer knows. It is kept up only while there is one.
	commit uint64
	// members is the result of memberIDs for the configuration membersOf, which is replaced whenever raft's members change.
	members   []uint64
	membersOf *raftpb.ConfState
}

// openRaftLogger returns the logger of a raft that is about to start.
func (o *peerObservation) openRaftLogger() raft.Logger {
	if cfg := o.p.cfg; cfg.LogRaft != nil {
		o.logger = cfg.LogRaft(cfg.StoreID, o.p.region.GetId(), o.p.id)
		return o.logger
	}
	return discardLogger{}
}

func (o *peerObservation) skipPastCommits() { o.commit = o.p.raft.commitIndex() }

func (o *peerObservation) receiving(m *raftpb.Message) {
	if o.logger != nil {
		o.logger.Receiving(m)
	}
}

// stepped follows every call into raft.
func (o *peerObservation) stepped() {
	p := o.p
	if before := o.commit; p.cfg.Observer != nil && p.raft.commitIndex() != before {
		o.commit = p.raft.commitIndex()
		p.cfg.Observer.Committed(p.region.GetId(), before, o.commit)
	}
	if o.logger != nil {
		o.logger.Stepped(p.raft.RawNode)
	}
}

func (o *peerObservation) roleChanged(before electionState, won []uint64) {
	p := o.p
	for _, observer := range p.s.observers {
		observer.RoleChanged(RoleChange{
			RegionID: p.region.GetId(), Role: p.role, RoleBefore: before.role, Term: p.term, TermBefore: before.term,
			Vote: p.vote, Leader: p.lead, Timer: p.raft.electionTimer(), Votes: won,
		})
	}
}

func (o *peerObservation) applied(e *raftpb.Entry, resp *response, changes []KeyChange) {
	if p := o.p; p.cfg.Observer != nil {
		p.cfg.Observer.Applied(AppliedEntry{RegionID: p.region.GetId(), Entry: e, Changes: changes, RefusalReason: refusalReason(resp)})
	}
}

func (o *peerObservation) logCompacted(firstBefore uint64) {
	if p := o.p; p.cfg.Observer != nil {
		p.cfg.Observer.LogCompacted(p.region.GetId(), firstBefore, p.log.truncatedIndex+1)
	}
}

func (o *peerObservation) regionChanged(before *metapb.Region, e *raftpb.Entry) {
	for _, observer := range o.p.s.observers {
		observer.RegionChanged(RegionChange{Region: o.p.region, Before: before, Split: e.GetType() == raftpb.EntryNormal, Index: e.GetIndex()})
	}
}

func (o *peerObservation) created(parentRegionID uint64) {
	for _, observer := range o.p.s.observers {
		observer.PeerCreated(PeerCreated{RegionID: o.p.region.GetId(), PeerID: o.p.id, Parent: parentRegionID})
	}
}

func (o *peerObservation) rebuilt(fromRegionID uint64) {
	for _, observer := range o.p.s.observers {
		observer.PeerCreated(PeerCreated{RegionID: o.p.region.GetId(), PeerID: o.p.id, Parent: fromRegionID, IsRebuilt: true})
	}
}

func (o *peerObservation) destroyed(reason string) {
	for _, observer := range o.p.s.observers {
		observer.PeerDestroyed(o.p.region.GetId(), o.p.id, reason)
	}
}

func (o *peerObservation) snapshotRestored() {
	for _, observer := range o.p.s.observers {
		observer.SnapshotRestored(o.p.region.GetId())
	}
}

func (o *peerObservation) transferStarted(to *metapb.Peer) {
	for _, observer := range o.p.s.observers {
		observer.TransferStarted(o.p.region.GetId(), to)
	}
}

// memberIDs returns the ids of raft's members in ascending order. Observers ask after every input, and raft would sort them each time.
func (o *peerObservation) memberIDs() []uint64 {
	if o.membersOf != o.p.log.confState {
		o.members, o.membersOf = nil, o.p.log.confState
		o.p.raft.WithProgress(func(id uint64, _ raft.ProgressType, _ tracker.Progress) { o.members = append(o.members, id) })
	}
	return o.members
}

// raftTracer is the TraceLogger of one region.
type raftTracer struct {
	regionID uint64
	trace    func(regionID uint64, e *raft.TracingEvent)
}

func (t raftTracer) TraceEvent(e *raft.TracingEvent) { t.trace(t.regionID, e) }

// traceLogger returns nil unless raft is to be traced.
func (c *Config) traceLogger(regionID uint64) raft.TraceLogger {
	if c.TraceRaft == nil {
		return nil
	}
	return raftTracer{regionID, c.TraceRaft}
}

// discardLogger is raft's logger. Observers show what raft would log; fatal errors still panic.
type discardLogger struct{}

func (discardLogger) Debug(...any)            {}
func (discardLogger) Debugf(string, ...any)   {}
func (discardLogger) Error(...any)            {}
func (discardLogger) Errorf(string, ...any)   {}
func (discardLogger) Info(...any)             {}
func (discardLogger) Infof(string, ...any)    {}
func (discardLogger) Warning(...any)          {}
func (discardLogger) Warningf(string, ...any) {}

// RaftRefusal is the value of a panic with which raft stops rather than break one of its invariants. It has raft's own words.
type RaftRefusal string

func (r RaftRefusal) Error() string { return string(r) }

func (discardLogger) Fatal(v ...any)                 { panic(RaftRefusal(fmt.Sprint(v...))) }
func (discardLogger) Fatalf(format string, v ...any) { panic(RaftRefusal(fmt.Sprintf(format, v...))) }
func (discardLogger) Panic(v ...any)                 { panic(RaftRefusal(fmt.Sprint(v...))) }
func (discardLogger) Panicf(format string, v ...any) { panic(RaftRefusal(fmt.Sprintf(format, v...))) }
