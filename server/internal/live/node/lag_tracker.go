package node

import (
	"bytes"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
	"raftplay/server/internal/live/health"
)

// lagTracker finds the replicas that lack committed data: this store's own, and the members of the regions that it leads. It belongs to
// the loop.
type lagTracker struct {
	l       *loop
	regions map[uint64]*regionLag
	// starting is set until all of the store's replicas have caught up. Until then, each is behind unless it is known not to be.
	starting bool
	// doubtsEnd is when the store stops waiting for news that may never come, on the node's clock. A region that was split off while
	// the store was down may have moved away.
	doubtsEnd int64
}

// doubtMicros is how long the store waits for such news while no snapshot arrives.
const doubtMicros = 30_000_000

type regionLag struct {
	own health.Pace
	// commit is the highest commit index that a leader has named; 0 if none has.
	commit uint64
	// endKey is where the region ended when the store started, if existed is set.
	endKey  []byte
	existed bool
	members map[uint64]health.Pace // by peer; only those that lack entries
}

func (t *lagTracker) init(l *loop) {
	*t = lagTracker{l: l, regions: map[uint64]*regionLag{}, starting: true, doubtsEnd: l.n.now() + doubtMicros}
	for _, id := range l.store.RegionIDs() {
		view, _ := l.store.PeerStatus(id)
		r := t.region(id)
		r.endKey, r.existed = l.store.Region(id).GetEndKey(), !view.Uninitialized
	}
}

func (t *lagTracker) region(id uint64) *regionLag {
	r := t.regions[id]
	if r == nil {
		r = &regionLag{own: health.Pace{Behind: t.starting}}
		t.regions[id] = r
	}
	return r
}

func (t *lagTracker) now() time.Duration { return time.Duration(t.l.n.now()) * time.Microsecond }

// leaderCommit returns the commit index that goes with a message to another store, or 0.
func (t *lagTracker) leaderCommit(m *store.Message) uint64 {
	if m.Raft.GetType() != raftpb.MsgHeartbeat {
		return 0
	}
	view, _ := t.l.store.PeerStatus(m.RegionID)
	return view.Commit
}

// stepped learns a region's commit index from a message that the store has accepted.
func (t *lagTracker) stepped(in *inboundMessage) {
	m, commit, snapshot := &in.message, in.leaderCommit, false
	switch extra := m.Extra.(type) {
	case *raftserverpb.SnapshotChunk:
		commit, snapshot, t.doubtsEnd = extra.GetIndex(), true, t.l.n.now()+doubtMicros
	case *raftserverpb.Hibernate:
		commit = extra.GetCommit()
	case nil:
		if m.Raft.GetType() == raftpb.MsgApp {
			commit = m.Raft.GetCommit()
		}
	}
	if commit == 0 || t.l.store.Region(m.RegionID) == nil {
		return
	}
	r := t.region(m.RegionID)
	r.commit = max(r.commit, commit)
	if snapshot {
		r.own = health.Pace{Behind: true}
	}
}

// check adds to a region the replicas that are behind.
func (t *lagTracker) check(h *health.Region, view *store.PeerStatus) {
	id := h.Region.GetId()
	r := t.region(id)
	if r.commit == 0 && !h.HasLeader {
		t.doubtsEnd = t.l.n.now() + doubtMicros
		return
	}
	doubts := t.starting && t.l.n.now() < t.doubtsEnd
	if view.Role == raft.StateLeader {
		r.own, r.commit = health.Pace{}, view.Commit
	} else if r.commit > 0 || !doubts {
		r.own.Observe(t.now(), view.Applied, r.commit)
	}
	if r.own.Behind || doubts && r.existed && !t.hasKeys(h.Region.GetEndKey(), r.endKey) {
		h.AddLag(t.l.n.cfg.Store.StoreID, health.Lag{})
	}
	r.members = t.checkMembers(h, r.members)
}

// hasKeys reports whether the store has the regions from the end of one region to that of another.
func (t *lagTracker) hasKeys(from, to []byte) bool {
	for len(from) > 0 && (len(to) == 0 || bytes.Compare(from, to) < 0) {
		next := t.l.store.RegionForKey(from)
		if next == nil {
			return false
		}
		from = next.GetEndKey()
	}
	return true
}

// checkMembers does so for the other members, if the store leads the region.
func (t *lagTracker) checkMembers(h *health.Region, before map[uint64]health.Pace) map[uint64]health.Pace {
	backlogs := t.l.store.Backlogs(h.Region.GetId())
	if len(backlogs) == 0 {
		return nil
	}
	leader, paces := t.l.store.LeaderStatus(h.Region.GetId()).GetDetail(), map[uint64]health.Pace{}
	leader.Backlogs = backlogs
	for _, member := range leader.GetProgress() {
		peer := region.Peer(h.Region, member.GetPeerId())
		if peer == nil || health.BacklogOf(leader, peer.GetId()) == nil {
			continue
		}
		pace := before[peer.GetId()]
		pace.ObserveMember(t.now(), leader, member)
		if paces[peer.GetId()] = pace; pace.Behind {
			h.AddLag(peer.GetStoreId(), health.LagOf(leader, member))
		}
	}
	return paces
}

// completeStatus adds what only a live store knows to the response to a status command.
func (t *lagTracker) completeStatus(status *raftcmdpb.StatusResponse) {
	if stats := status.GetStats(); stats != nil {
		stats.Starting = t.starting
	}
	if detail := status.GetDetail(); detail != nil {
		id := detail.GetRegion().GetId()
		if view, _ := t.l.store.PeerStatus(id); detail.SizeBytes == 0 {
			detail.SizeBytes = view.SizeBytes // an estimate, for those who do not ask for a measurement
		}
		for _, backlog := range detail.Backlogs {
			backlog.Behind = t.region(id).members[backlog.GetPeerId()].Behind
		}
	}
}

// caughtUp reports whether the store's own replica of a region has been checked, and is not behind.
func (t *lagTracker) caughtUp(regionID uint64) bool { return !t.region(regionID).own.Behind }
