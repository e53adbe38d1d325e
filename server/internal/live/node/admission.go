package node

import (
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
	"raftplay/core/sizes"
	"raftplay/core/store"
	"raftplay/server/internal/live/evidence"
	"raftplay/server/internal/live/health"
)

// admission lets nothing onto a disk without room for it, unless it frees space. What is committed must be applied whatever the space,
// so the rule holds where data enters a store:
//
//   - A leader admits a command before it is in the log, if a majority has room (admit).
//   - A follower drops entries for which it has no room, unless the region needs it to commit them (admitEntries). It falls behind, and
//     later catches up, if necessary by a snapshot.
//   - A snapshot is dropped unless it fits (admitSnapshot).
//
// It belongs to the loop.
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

// splitBytesMin is about what a split writes besides sessions.
const splitBytesMin = 1 << 10

// admit is store.Config.Admit.
func (l *loop) admit(r *metapb.Region, req *raftcmdpb.RaftCommandRequest) *errorpb.Error {
	a := &l.admission
	switch admin, c := req.GetAdmin(), a.proposing; {
	case admin.GetChangePeers() != nil:
		return l.admitPeers(r, admin.GetChangePeers())
	case admin.GetSplit() != nil:
		bytes := splitBytesMin + l.store.SplitBytes(r.GetId(), admin.GetSplit())
		refusal := l.checkRoom(r, bytes)
		if refusal == nil && len(admin.GetSplit().GetSplitKey()) > 0 { // Without a key, the store only asks before it searches for one.
			a.currentBytes += bytes
		}
		return refusal
	case admin != nil || c == nil:
		return nil
	case addsData(req):
		refusal := l.checkRoom(r, c.bytes)
		if c.grows = refusal == nil; c.grows {
			a.pendingBytes += c.bytes
		}
		return refusal
	case len(req.GetCompares()) > 0:
		return l.admitCompares(r, req, c.bytes)
	}
	return nil
}

// addsData reports whether a command can leave more on a disk than its entry, which a compaction removes again.
func addsData(req *raftcmdpb.RaftCommandRequest) bool {
	isPut := func(request *raftcmdpb.Request) bool { return request.GetPut() != nil }
	return req.GetAdmin().GetSplit() != nil || slices.ContainsFunc(req.GetRequests(), isPut)
}

// admitCompares is for a command with compares and no put. One that fails frees nothing, but its expected values go into the log, and the
// value that it finds into a session. So beyond the reserve, its compares must hold now.
func (l *loop) admitCompares(r *metapb.Region, req *raftcmdpb.RaftCommandRequest, bytes int) *errorpb.Error {
	bytes += sizes.SessionBytesMax
	hasRoom := func(storeID uint64) bool {
		return health.KeepsReserve(l.n.facts.Load().of(storeID).GetSpace(), growthCost*uint64(bytes))
	}
	if region.HasQuorum(r, hasRoom) || l.store.ComparesHold(r.GetId(), req.GetCompares()) {
		return nil
	}
	return l.checkRoom(r, bytes)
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
	if own := l.n.cfg.Store.StoreID; l.isOutOfRoom(own) {
		return shortOfRoom(fmt.Sprintf("the store is busy: the disk of S%d is full, so another store has to lead region %d", own, r.GetId()))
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

// isOutOfRoom is store.Config.IsOutOfRoom.
func (l *loop) isOutOfRoom(storeID uint64) bool {
	return !health.KeepsReserve(l.n.facts.Load().of(storeID).GetSpace(), 0)
}

// admitMessage refuses a message for which the disk has no room. The leader sends it again later.
func (l *loop) admitMessage(m *store.Message) error {
	if chunk, isChunk := m.Extra.(*raftserverpb.SnapshotChunk); isChunk {
		return l.admitSnapshot(m.RegionID, chunk)
	}
	if len(m.Raft.GetEntries()) > 0 && l.n.ownFacts().GetSpace().GetFull() {
		return l.admitEntries(m.RegionID, m.Raft)
	}
	return nil
}

// admitEntries takes entries that the region cannot commit without this store, even beyond the reserve. All later reads and deletes would
// wait behind them.
func (l *loop) admitEntries(regionID uint64, m *raftpb.Message) error {
	own, facts := l.n.cfg.Store.StoreID, l.n.facts.Load()
	r := l.store.Region(regionID)
	isOther := func(storeID uint64) bool { return storeID != own && health.Reaches(facts.of(own), storeID) }
	if r == nil || !region.HasQuorum(r, isOther) {
		return nil
	}
	othersHaveRoom := region.HasQuorum(r, func(storeID uint64) bool { return isOther(storeID) && !facts.of(storeID).GetSpace().GetFull() })
	var bytes uint64
	for _, e := range m.GetEntries() {
		req := &raftcmdpb.RaftCommandRequest{}
		isOptional := othersHaveRoom || e.GetIndex() <= m.GetCommit()
		if isOptional && e.GetType() == raftpb.EntryNormal && proto.Unmarshal(e.GetData(), req) == nil && addsData(req) {
			bytes += uint64(len(e.GetData()))
		}
	}
	if bytes == 0 || health.KeepsReserve(facts.of(own).GetSpace(), growthCost*bytes) {
		return nil
	}
	return errors.New(evidence.LackOfRoom(own, true, facts.of(own).GetSpace().GetLimitedByInodes()))
}

// admitSnapshot refuses a snapshot that does not fit. The leader may not have known that.
func (l *loop) admitSnapshot(regionID uint64, chunk *raftserverpb.SnapshotChunk) error {
	space := l.n.ownFacts().GetSpace()
	if chunk.GetNumber() > 0 && !space.GetFull() {
		return nil // It was admitted, and has used up some of the room itself.
	}
	reason := health.WhyNoRoom(l.n.cfg.Store.StoreID, space, chunk.GetBytesTotal())
	if reason == "" {
		return nil
	}
	replicaBytes := func() uint64 {
		bytes, _ := l.store.MeasureSize(regionID, true)
		return bytes
	}
	view, exists := l.store.PeerStatus(regionID)
	if exists && !view.Uninitialized && health.FitsSnapshot(space, chunk.GetBytesTotal(), chunk.GetBytesDone(), replicaBytes) {
		return nil
	}
	return errors.New(reason)
}
