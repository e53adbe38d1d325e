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
	"raftplay/server/internal/live/health"
)

// admission refuses data for which disks have no room, before it is in a log: what is committed must be applied whatever the space. It
// belongs to the loop.
type admission struct {
	// proposing is the client's command that the store is being given, or nil.
	proposing *command
	// These are the sizes of admitted writes that add data, and that the facts may not include yet: those without a response, and those that
	// got one in the current period of reportMicros, or in the one before.
	pendingBytes, currentBytes, previousBytes int
	period                                    int64
}

const (
	// growthCost is how many bytes of room a write needs for each of its own: it is logged and then applied, and both are flushed.
	growthCost = 4
	// reportMicros is how long the stores may take to measure their disks and tell each other.
	reportMicros = 250_000
)

func (a *admission) forget(c *command, now func() int64) {
	if c.grows {
		a.advance(now())
		a.pendingBytes -= c.bytes
		a.currentBytes += c.bytes
	}
}

// unreportedBytes returns the size of the writes that the facts may not include.
func (a *admission) unreportedBytes(now int64) int {
	a.advance(now)
	return a.pendingBytes + a.currentBytes + a.previousBytes
}

func (a *admission) advance(now int64) {
	switch period := now / reportMicros; period - a.period {
	case 0:
	case 1:
		a.period, a.previousBytes, a.currentBytes = period, a.currentBytes, 0
	default:
		a.period, a.previousBytes, a.currentBytes = period, 0, 0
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
	if refusal := l.checkRoom(r, c.bytes); refusal != nil {
		return refusal
	}
	c.grows = true
	l.admission.pendingBytes += c.bytes
	return nil
}

// checkRoom refuses a write if no majority has room. If one has little, writes take turns, so that they do not overshoot it together.
func (l *loop) checkRoom(r *metapb.Region, bytes int) *errorpb.Error {
	facts, unreported := l.n.facts.Load(), l.admission.unreportedBytes(l.n.now())
	// The stores of the other members lead regions on the same disks, and may admit as much.
	cost := func(bytes int) uint64 { return uint64(growthCost * len(r.GetPeers()) * bytes) }
	if facts.leastRoom > cost(unreported+bytes) {
		return nil
	}
	inactive := l.store.InactiveStores(r.GetId())
	isDown := func(storeID uint64) bool { return !l.isReachable(storeID) || slices.Contains(inactive, storeID) }
	if full := health.FullVoters(r, isDown, facts.of, cost(bytes)); full != nil {
		message := health.WithSilentVoters(health.DescribeRefusal(r.GetId(), full, facts.of), r, isDown)
		// Clients do not retry after diskFull, and a voter that has just fallen silent may only be slow.
		staysDown := func(storeID uint64) bool { return isDown(storeID) && l.monitor.staysDown(r.GetId(), storeID) }
		if health.FullVoters(r, staysDown, facts.of, cost(bytes)) == nil {
			return shortOfRoom(message)
		}
		return diskFull(message, full...)
	}
	hasRoom := func(storeID uint64) bool {
		return !isDown(storeID) && health.WriteRoom(facts.of(storeID).GetSpace()) >= cost(unreported+bytes)
	}
	if unreported == 0 || region.HasQuorum(r, hasRoom) {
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
	busy := &errorpb.ServerIsBusy{Limit: raftcmdpb.RoomLimit}
	return &errorpb.Error{Message: message, Outcome: notApplied, Reason: &errorpb.Error_ServerIsBusy{ServerIsBusy: busy}}
}

func diskFull(message string, storeIDs ...uint64) *errorpb.Error {
	return &errorpb.Error{Message: message, Outcome: notApplied, Reason: &errorpb.Error_DiskFull{DiskFull: &errorpb.DiskFull{StoreIds: storeIDs}}}
}

// admitSnapshot refuses the first snapshot of a replica if it does not fit. The leader may not have known that.
// It sends the snapshot again later.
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
