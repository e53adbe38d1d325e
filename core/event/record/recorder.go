package record

import (
	"slices"

	"go.etcd.io/raft/v3"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/core/store"
)

// Recorder turns what happens inside a store into events, in the order in which it happens. The store's driver sets the
// exported fields, adds the events of its own (see events.go), and detaches the recorder when nobody wants events: then none
// is built or counted.
type Recorder struct {
	// Wanted is called once for each event, before it is built, and reports whether to build it.
	Wanted func() bool
	// WantedIn, if it is set, is called instead for the events of one region, except for the progress of snapshots.
	WantedIn func(regionID uint64) bool
	// Add takes an event that was built.
	Add func(*sessionpb.Event)
	// PeerState returns a region's peer as an event includes it.
	PeerState func(regionID uint64) *sessionpb.PeerState
	Entries   *EntryCache
	// StateDigests adds a digest to the events at both ends of a snapshot, for which the whole region is read.
	StateDigests bool

	store *store.Store
	// progress is what events have said of each region's progress while the store leads it.
	progress map[uint64][]store.PeerProgress
	// current and changed are diffProgress's; their memory is used again.
	current, changed []store.PeerProgress
}

var _ store.Observer = (*Recorder)(nil)

// Observe attaches the recorder to a store. Events say what changes from now on: whoever receives them knows the store's
// present state.
func (r *Recorder) Observe(s *store.Store) {
	r.store, r.progress = s, map[uint64][]store.PeerProgress{}
	s.SetObserver(r)
	for _, id := range s.RegionIDs() {
		r.diffProgress(id)
	}
}

func (r *Recorder) wantedIn(regionID uint64) bool {
	if r.WantedIn != nil {
		return r.WantedIn(regionID)
	}
	return r.Wanted()
}

// RoleChanged implements store.Observer.
func (r *Recorder) RoleChanged(c store.RoleChange) {
	if r.wantedIn(c.RegionID) {
		r.Add(&sessionpb.Event{Body: &sessionpb.Event_RoleChanged{RoleChanged: &sessionpb.RoleChanged{
			RegionId: c.RegionID, Role: roles[c.Role], RoleBefore: roles[c.RoleBefore],
			Term: c.Term, TermBefore: c.TermBefore, Vote: c.Vote, Leader: c.Leader,
			Timer: Timer(c.RegionID, c.Timer), Votes: c.Votes,
		}}})
	}
}

// Committed implements store.Observer.
func (r *Recorder) Committed(regionID, before, index uint64) {
	if !r.wantedIn(regionID) {
		return
	}
	e := &eventOf[sessionpb.Event_Committed, sessionpb.Committed]{}
	e.message.RegionId, e.message.Index, e.message.IndexBefore = regionID, index, before
	e.body.Committed = &e.message
	e.event.Body = &e.body
	r.Add(&e.event)
}

// Applied implements store.Observer.
func (r *Recorder) Applied(a store.AppliedEntry) {
	if !r.wantedIn(a.RegionID) {
		return
	}
	e := &struct {
		eventOf[sessionpb.Event_Applied, sessionpb.Applied]
		// Nearly every command changes one key.
		changes [1]*sessionpb.KeyChange
		change  sessionpb.KeyChange
	}{}
	entry, applied := r.Entries.One(a.RegionID, a.Entry), &e.message
	applied.RegionId, applied.Index, applied.Term = a.RegionID, entry.Index, entry.Term
	applied.Type, applied.Digest, applied.Refused = entry.Type, entry.Digest, a.RefusalReason
	if len(a.Changes) > 0 {
		applied.Changes = e.changes[:0]
	}
	for i, c := range a.Changes {
		change := &e.change
		if i > 0 {
			change = &sessionpb.KeyChange{}
		}
		applied.Changes = append(applied.Changes, keyChange(c.Key, c.Value, entry.Index, c.Deleted, change))
	}
	e.body.Applied = applied
	e.event.Body = &e.body
	r.Add(&e.event)
}

// PeerCreated implements store.Observer.
func (r *Recorder) PeerCreated(c store.PeerCreated) {
	if !r.wantedIn(c.RegionID) {
		return
	}
	origin := sessionpb.PeerOrigin_PEER_ORIGIN_MESSAGE
	if c.IsRebuilt {
		origin = sessionpb.PeerOrigin_PEER_ORIGIN_REPAIR
	} else if c.Parent != 0 {
		origin = sessionpb.PeerOrigin_PEER_ORIGIN_SPLIT
	}
	r.Add(&sessionpb.Event{Body: &sessionpb.Event_PeerCreated{PeerCreated: &sessionpb.PeerCreated{
		Peer: r.PeerState(c.RegionID), Origin: origin, ParentRegionId: c.Parent}}})
}

// PeerDestroyed implements store.Observer.
func (r *Recorder) PeerDestroyed(regionID, peerID uint64, reason string) {
	delete(r.progress, regionID)
	if r.wantedIn(regionID) {
		r.Add(&sessionpb.Event{Body: &sessionpb.Event_PeerDestroyed{PeerDestroyed: &sessionpb.PeerDestroyed{
			RegionId: regionID, PeerId: peerID, Reason: reason}}})
	}
}

// RegionChanged implements store.Observer.
func (r *Recorder) RegionChanged(c store.RegionChange) {
	if !r.wantedIn(c.Region.GetId()) {
		return
	}
	reason := sessionpb.RegionChangeReason_REGION_CHANGE_REASON_CONF_CHANGE
	if c.Split {
		reason = sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT
	}
	r.Add(&sessionpb.Event{Body: &sessionpb.Event_RegionChanged{RegionChanged: &sessionpb.RegionChanged{
		Region: c.Region, RegionBefore: c.Before, Reason: reason, Index: c.Index}}})
}

// LogCompacted implements store.Observer.
func (r *Recorder) LogCompacted(regionID, firstBefore, first uint64) {
	if r.wantedIn(regionID) {
		status, _ := r.store.PeerStatus(regionID)
		r.Add(&sessionpb.Event{Body: &sessionpb.Event_LogCompacted{LogCompacted: &sessionpb.LogCompacted{
			RegionId: regionID, FirstIndex: first, FirstIndexBefore: firstBefore, SnapshotTerm: status.SnapshotTerm}}})
	}
}

// SnapshotProgress implements store.Observer.
func (r *Recorder) SnapshotProgress(p store.SnapshotProgress) {
	if !r.Wanted() {
		return
	}
	e := &sessionpb.Event{Body: &sessionpb.Event_SnapshotProgress{SnapshotProgress: snapshotProgress(p)}}
	if p.Stage == store.SnapshotStarted {
		e.StateDigest = r.stateDigest(p.RegionID) // the peer has applied nothing since raft asked for the snapshot
	}
	r.Add(e)
}

func (r *Recorder) stateDigest(regionID uint64) uint64 {
	if !r.StateDigests {
		return 0
	}
	return r.store.StateDigest(regionID)
}

// SnapshotRestored implements store.Observer.
func (r *Recorder) SnapshotRestored(regionID uint64) {
	if r.wantedIn(regionID) {
		r.Add(&sessionpb.Event{Body: &sessionpb.Event_SnapshotRestored{SnapshotRestored: &sessionpb.SnapshotRestored{
			Peer: r.PeerState(regionID)}}, StateDigest: r.stateDigest(regionID)})
	}
}

// TransferStarted implements store.Observer.
func (r *Recorder) TransferStarted(regionID uint64, to *metapb.Peer) {
	if r.wantedIn(regionID) {
		r.Add(&sessionpb.Event{Body: &sessionpb.Event_TransferStarted{TransferStarted: &sessionpb.TransferStarted{
			RegionId: regionID, ToStore: to.GetStoreId(), ToPeer: to.GetId()}}})
	}
}

// Tick ticks the store. The event comes before those that follow from the tick, and shows the timers of these regions as the
// tick left them.
func (r *Recorder) Tick(regionIDs []uint64) {
	if !r.Wanted() {
		r.store.Tick()
		return
	}
	e := &eventOf[sessionpb.Event_Ticked, sessionpb.Ticked]{}
	e.message.Timers = make([]*sessionpb.PeerTimer, 0, len(regionIDs))
	e.body.Ticked = &e.message
	e.event.Body = &e.body
	r.Add(&e.event)
	r.store.Tick()
	for _, id := range regionIDs {
		e.message.Timers = append(e.message.Timers, Timer(id, r.store.ElectionTimer(id)))
	}
}

// ProgressChanged records what has changed in the leader's view of a region's peers, if the store leads it.
func (r *Recorder) ProgressChanged(regionID uint64) {
	if r.diffProgress(regionID); len(r.changed) == 0 || !r.wantedIn(regionID) {
		return
	}
	e := &eventOf[sessionpb.Event_ProgressChanged, sessionpb.ProgressChanged]{}
	peers := make([]raftcmdpb.PeerProgress, len(r.changed))
	e.message.RegionId, e.message.Progress = regionID, make([]*raftcmdpb.PeerProgress, len(peers))
	for i, p := range r.changed {
		e.message.Progress[i] = p.ToProto(&peers[i])
	}
	e.body.ProgressChanged = &e.message
	e.event.Body = &e.body
	r.Add(&e.event)
}

// diffProgress sets changed to what differs from the last call for the region.
func (r *Recorder) diffProgress(regionID uint64) {
	r.current, r.changed = r.current[:0], r.changed[:0]
	if role, _, _ := r.store.Role(regionID); role != raft.StateLeader {
		delete(r.progress, regionID)
		return
	}
	before := r.progress[regionID]
	r.store.VisitProgress(regionID, func(p store.PeerProgress) {
		at := len(r.current)
		r.current = append(r.current, p)
		// A peer has another place only after a membership change.
		isSame := at < len(before) && before[at] == p || slices.Contains(before, p)
		if !isSame {
			r.changed = append(r.changed, p)
		}
	})
	if len(r.changed) > 0 || len(r.current) != len(before) {
		r.progress[regionID] = append(before[:0], r.current...)
	}
}
