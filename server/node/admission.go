package node

import (
	"errors"
	"fmt"
	"slices"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
	"raftplay/core/store"
	"raftplay/server/health"
)

// admission refuses data for which disks have no room, before it is in a log: what is committed must be applied whatever the space. It
// belongs to the loop.
type admission struct {
	// proposing is the client's command that the store is being given, or nil.
	proposing *command
	// growingBytes is the size of the admitted writes that add data and have no response yet. No disk has reported their space.
	growingBytes int
}

// growthCost is how many bytes of room a write needs for each of its own. It is logged and then applied, both are flushed, and other stores
// lead regions on the same disks.
const growthCost = 8

func (a *admission) forget(c *command) {
	if c.grows {
		a.growingBytes -= c.bytes
	}
}

// admit is store.Config.Admit.
func (l *loop) admit(r *metapb.Region, req *raftcmdpb.RaftCommandRequest) *errorpb.Error {
	if change := req.GetAdmin().GetChangePeers(); change != nil {
		return l.admitPeers(r, change)
	}
	isPut := func(request *raftcmdpb.Request) bool { return request.GetPut() != nil }
	c := l.admission.proposing
	if c == nil || !slices.ContainsFunc(req.GetRequests(), isPut) {
		return nil
	}
	if refusal := l.checkRoom(r); refusal != nil {
		return refusal
	}
	c.grows = true
	l.admission.growingBytes += c.bytes
	return nil
}

// checkRoom refuses a write if no majority has room. If one has little, writes take turns, so that they do not overshoot it together.
func (l *loop) checkRoom(r *metapb.Region) *errorpb.Error {
	facts, needed := l.n.facts.Load(), uint64(growthCost*l.admission.growingBytes)
	if facts.leastRoom > needed {
		return nil
	}
	inactive := l.store.InactiveStores(r.GetId())
	isDown := func(storeID uint64) bool { return !l.isReachable(storeID) || slices.Contains(inactive, storeID) }
	if full := health.FullVoters(r, isDown, facts.of); full != nil {
		return diskFull(health.DescribeRefusal(r.GetId(), full, facts.of), full...)
	}
	hasRoom := func(storeID uint64) bool {
		return !isDown(storeID) && health.WriteRoom(facts.of(storeID).GetSpace()) >= needed
	}
	if needed == 0 || region.HasQuorum(r, hasRoom) {
		return nil
	}
	return shortOfRoom("the store is busy: its disks have little room, so writes take turns")
}

// admitPeers refuses a change that adds a replica to a store without room for it.
func (l *loop) admitPeers(r *metapb.Region, change *raftcmdpb.ChangePeersRequest) *errorpb.Error {
	view, _ := l.store.PeerStatus(r.GetId())
	for _, c := range change.GetChanges() {
		id := c.GetPeer().GetStoreId()
		space := l.n.facts.Load().of(id).GetSpace()
		isNew := c.GetType() != raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE && region.PeerOn(r, id) == nil
		if !isNew || health.WhyNoRoom(id, space, view.SizeBytes) == "" {
			continue
		}
		// The estimate also counts what was overwritten or deleted.
		bytes, measured := l.store.MeasureSize(r.GetId(), true)
		if reason := health.WhyNoRoom(id, space, bytes); reason != "" {
			return diskFull(fmt.Sprintf("S%d cannot take a replica of region %d: %s", id, r.GetId(), reason), id)
		}
		if !measured {
			return shortOfRoom(fmt.Sprintf("the store is busy: it is measuring whether region %d fits on S%d", r.GetId(), id))
		}
	}
	return nil
}

// shortOfRoom makes the client try again.
func shortOfRoom(message string) *errorpb.Error {
	return &errorpb.Error{Message: message, Outcome: notApplied, Reason: &errorpb.Error_ServerIsBusy{ServerIsBusy: &errorpb.ServerIsBusy{Limit: "Room"}}}
}

func diskFull(message string, storeIDs ...uint64) *errorpb.Error {
	return &errorpb.Error{Message: message, Outcome: notApplied, Reason: &errorpb.Error_DiskFull{DiskFull: &errorpb.DiskFull{StoreIds: storeIDs}}}
}

// admitSnapshot refuses the first snapshot of a replica if it does not fit. The leader may not have known that, or may run an earlier
// version. It sends the snapshot again later.
func (l *loop) admitSnapshot(m *store.Message) error {
	chunk, isChunk := m.Extra.(*raftserverpb.SnapshotChunk)
	if !isChunk {
		return nil
	}
	if view, exists := l.store.PeerStatus(m.RegionID); exists && !view.Uninitialized {
		return nil
	}
	space := l.n.ownFacts().GetSpace()
	if chunk.GetNumber() > 0 && !space.GetFull() {
		return nil // It was admitted, and has used up some of the room itself.
	}
	if reason := health.WhyNoRoom(l.n.cfg.Store.StoreID, space, chunk.GetBytesTotal()); reason != "" {
		return errors.New(reason)
	}
	return nil
}
