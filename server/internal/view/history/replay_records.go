package history

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/event"
	journalpb "raftplay/core/pb/journalpb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/journal"
)

// unarrivedMicros is how long a ballot is shown in flight if no journal has its arrival.
const unarrivedMicros = second / 1_000

// plan plans the events for a record of the region.
func (r *replayer) plan(it *item) {
	if r.state.Store(it.store) == nil {
		return
	}
	r.at(it.at, func(at int64) {
		r.wake(at, it.store)
		r.show(at, it)
	})
	if it.is(journalpb.RecordKind_RECORD_KIND_SENT) && it.effect == nil {
		r.at(it.at+unarrivedMicros, func(at int64) { r.lose(at, it) })
	}
}

// wake shows that a store answers again, because it has done something. The others may notice that later.
func (r *replayer) wake(at int64, storeID uint64) {
	if o := r.s.outageAt(storeID, at); o != nil && o.kind == silent && at > o.anchor.at {
		r.resume(at, storeID)
	}
}

var snapshotStages = map[journalpb.RecordKind]sessionpb.SnapshotStage{
	journalpb.RecordKind_RECORD_KIND_SNAPSHOT_STARTED: sessionpb.SnapshotStage_SNAPSHOT_STAGE_STARTED,
	journalpb.RecordKind_RECORD_KIND_SNAPSHOT_DONE:    sessionpb.SnapshotStage_SNAPSHOT_STAGE_DONE,
	journalpb.RecordKind_RECORD_KIND_SNAPSHOT_FAILED:  sessionpb.SnapshotStage_SNAPSHOT_STAGE_FAILED,
}

func (r *replayer) show(at int64, it *item) {
	switch it.GetKind() {
	case journalpb.RecordKind_RECORD_KIND_ROLE:
		r.showRole(at, it)
	case journalpb.RecordKind_RECORD_KIND_SENT:
		r.showSent(at, it)
	case journalpb.RecordKind_RECORD_KIND_RECEIVED:
		r.showReceived(at, it)
	case journalpb.RecordKind_RECORD_KIND_TRANSFER:
		to := it.GetOtherStore()
		r.emit(at, it.store, "", &sessionpb.TransferStarted{RegionId: r.regionID, ToStore: to, ToPeer: r.peerIDs[to]})
	case journalpb.RecordKind_RECORD_KIND_MEMBERS:
		r.emit(at, it.store, "", r.regionChanged(it, sessionpb.RegionChangeReason_REGION_CHANGE_REASON_CONF_CHANGE))
	case journalpb.RecordKind_RECORD_KIND_SPLIT:
		text := fmt.Sprintf("S%d splits region %d off region %d", it.store, it.GetNewRegionId(), r.regionID)
		r.emit(at, it.store, text, r.regionChanged(it, sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT))
	case journalpb.RecordKind_RECORD_KIND_SNAPSHOT_RESTORED:
		peer := event.ShallowCopy(r.peerOn(at, it.store))
		peer.Region, peer.Uninitialized = r.withPeerIDs(it.GetRegion()), false
		text := fmt.Sprintf("S%d applies the snapshot of region %d at entry %d", it.store, r.regionID, it.GetIndex())
		r.emit(at, it.store, text, &sessionpb.SnapshotRestored{Peer: peer})
	case journalpb.RecordKind_RECORD_KIND_REPAIR:
		peer := &sessionpb.PeerState{Region: r.withPeerIDs(it.GetRegion()), PeerId: r.peerIDs[it.store], Role: sessionpb.Role_ROLE_FOLLOWER}
		r.emit(at, it.store, "", &sessionpb.PeerCreated{Peer: peer, Origin: sessionpb.PeerOrigin_PEER_ORIGIN_REPAIR})
	case journalpb.RecordKind_RECORD_KIND_PEER_DESTROYED:
		r.emit(at, it.store, "", &sessionpb.PeerDestroyed{RegionId: r.regionID, PeerId: r.peerIDs[it.store], Reason: it.GetText()})
	default:
		if stage, isSnapshot := snapshotStages[it.GetKind()]; isSnapshot {
			r.showSnapshot(at, it, stage)
		}
	}
}

func (r *replayer) regionChanged(it *item, reason sessionpb.RegionChangeReason) *sessionpb.RegionChanged {
	return &sessionpb.RegionChanged{
		Region: r.withPeerIDs(it.GetRegion()), RegionBefore: r.withPeerIDs(it.GetRegionBefore()), Reason: reason, Index: it.GetIndex(),
	}
}

func (r *replayer) showSnapshot(at int64, it *item, stage sessionpb.SnapshotStage) {
	// A leader sends a store one snapshot of a region at a time.
	progress := &sessionpb.SnapshotProgress{
		SnapshotId: it.GetOtherStore(), RegionId: r.regionID, ToStore: it.GetOtherStore(), ToPeer: r.peerIDs[it.GetOtherStore()],
		Index: it.GetIndex(), Stage: stage, BytesTotal: it.GetSizeBytes(),
	}
	// The usual sentences have the size, which a live store only estimates.
	switch stage {
	case sessionpb.SnapshotStage_SNAPSHOT_STAGE_STARTED:
		r.emit(at, it.store, fmt.Sprintf("S%d starts to send S%d a snapshot of region %d", it.store, it.GetOtherStore(), r.regionID), progress)
	case sessionpb.SnapshotStage_SNAPSHOT_STAGE_DONE:
		r.emit(at, it.store, fmt.Sprintf("S%d learns that S%d has received the whole snapshot", it.store, it.GetOtherStore()), progress)
	default:
		r.emit(at, it.store, fmt.Sprintf("The snapshot from S%d to S%d fails: %s", it.store, it.GetOtherStore(), it.GetText()), progress)
	}
}

// peerOn returns a store's peer, after it has shown its creation if there is none yet.
func (r *replayer) peerOn(at int64, storeID uint64) *sessionpb.PeerState {
	if event.Peer(r.state.Store(storeID), r.regionID) == nil {
		peer := &sessionpb.PeerState{Region: &metapb.Region{Id: r.regionID}, PeerId: r.peerIDs[storeID], Role: sessionpb.Role_ROLE_FOLLOWER, Uninitialized: true}
		r.emit(at, storeID, "", &sessionpb.PeerCreated{Peer: peer, Origin: sessionpb.PeerOrigin_PEER_ORIGIN_MESSAGE})
	}
	return event.Peer(r.state.Store(storeID), r.regionID)
}

func (r *replayer) showRole(at int64, it *item) {
	role := it.GetRole()
	if leader := role.GetLeaderStore(); leader != 0 {
		r.showUnrecordedLeader(at, it)
	}
	r.showMembers(at, it)
	before := r.peerOn(at, it.store)
	change := &sessionpb.RoleChanged{
		RegionId: r.regionID, Role: role.GetRole(), RoleBefore: role.GetRoleBefore(), Term: it.GetTerm(), TermBefore: role.GetTermBefore(),
		Vote: r.peerIDs[role.GetVoteStore()], Leader: r.peerIDs[role.GetLeaderStore()],
	}
	for _, id := range role.GetVoteStores() {
		change.Votes = append(change.Votes, r.peerIDs[id])
	}
	description := ""
	if role.GetIsFound() {
		change.RoleBefore = cmp.Or(before.GetRole(), change.Role)
		description = fmt.Sprintf("The role of S%d in term %d is seen, but not how it got there", it.store, it.GetTerm())
	}
	if r.followsSplit(it) {
		description = fmt.Sprintf("S%d campaigns at once, because it led the region from which this one was split", it.store)
	}
	if r.s.lostMajority[it] {
		r.emit(at, it.store, fmt.Sprintf("S%d checks whether a majority has answered", it.store), &sessionpb.Ticked{})
	}
	r.emit(at, it.store, description, change)
}

// showMembers brings a peer's region up to that of a record, if no record has shown the change.
func (r *replayer) showMembers(at int64, it *item) {
	if len(it.GetRegion().GetPeers()) == 0 {
		return
	}
	state := event.CopyStore(r.state.Store(it.store))
	peer := &sessionpb.PeerState{PeerId: r.peerIDs[it.store], Role: it.GetRole().GetRoleBefore(), Term: it.GetRole().GetTermBefore()}
	if before := event.Peer(state, r.regionID); before != nil {
		if proto.Equal(before.GetRegion().GetRegionEpoch(), it.GetRegion().GetRegionEpoch()) {
			return
		}
		peer = event.ShallowCopy(before)
	}
	peer.Region, peer.Uninitialized = r.withPeerIDs(it.GetRegion()), false
	state.Peers = []*sessionpb.PeerState{peer}
	text := fmt.Sprintf("The members of the region are shown as S%d knows them now", it.store)
	r.emit(at, it.store, text, &sessionpb.StoreStateReported{Store: state})
}

// followsSplit reports whether a store begins a campaign in the step in which it has created the region.
func (r *replayer) followsSplit(it *item) bool {
	role := it.GetRole()
	if r.s.splits[r.regionID] == nil || role.GetRoleBefore() != sessionpb.Role_ROLE_FOLLOWER || role.GetRole() == role.GetRoleBefore() {
		return false
	}
	own := it.start.items
	return slices.ContainsFunc(own[firstFrom(own, it.at-sameStepMicros):firstFrom(own, it.at+1)], func(other *item) bool {
		return other.GetNewRegionId() == r.regionID
	})
}

// showUnrecordedLeader updates the stores without a journal, when a record names a leader: that one leads, and the role of an earlier leader
// is no longer known.
func (r *replayer) showUnrecordedLeader(at int64, it *item) {
	for _, store := range r.state.Stores {
		id, peer := store.GetId(), event.Peer(store, r.regionID)
		if !store.GetJournalMissing() || peer == nil || peer.GetTerm() >= it.GetTerm() || id == it.store {
			continue
		}
		change := &sessionpb.RoleChanged{RegionId: r.regionID, RoleBefore: peer.GetRole(), TermBefore: peer.GetTerm()}
		switch {
		case id == it.GetRole().GetLeaderStore():
			change.Role, change.Term = sessionpb.Role_ROLE_LEADER, it.GetTerm()
			change.Vote, change.Leader = r.peerIDs[id], r.peerIDs[id]
			r.emit(at, id, fmt.Sprintf("S%d has become the leader of term %d, as the journal of S%d shows", id, it.GetTerm(), it.store), change)
		case peer.GetRole() == sessionpb.Role_ROLE_LEADER && store.GetUp():
			r.emit(at, id, fmt.Sprintf("The role of S%d is unknown from here on", id), change)
		}
	}
}

// send shows that a ballot leaves its store, and returns its id.
func (r *replayer) send(at int64, it *item, from, to uint64, description string) uint64 {
	r.sentAt = append(r.sentAt, max(at, r.built.NowMicros))
	id := uint64(len(r.sentAt))
	ballot := it.GetBallot()
	message := &sessionpb.Message{
		Id: id, RegionId: r.regionID, FromStore: from, ToStore: to, FromPeer: r.peerIDs[from], ToPeer: r.peerIDs[to],
		Type: ballot.GetType(), Term: it.GetTerm(), Index: ballot.GetIndex(), LogTerm: ballot.GetLogTerm(), Reject: ballot.GetReject(),
	}
	r.emit(at, from, description, &sessionpb.MessageSent{Message: message})
	return id
}

func (r *replayer) showSent(at int64, it *item) {
	to := it.GetOtherStore()
	if r.state.Store(to) == nil {
		return
	}
	description := ""
	if it.GetBallot().GetReject() {
		description = describeRefusal(it, r.requests[[2]uint64{it.store, to}])
	}
	r.messageIDs[it] = r.send(at, it, it.store, to, description)
}

// describeRefusal returns "" unless the candidate's log was behind. A viewer finds the other reasons in the roles, but a replay has no logs.
func describeRefusal(refusal, request *item) string {
	if request == nil {
		return ""
	}
	b := request.GetBallot()
	if slices.Compare([]uint64{b.GetLogTerm(), b.GetIndex()}, []uint64{b.GetReceiverLogTerm(), b.GetReceiverIndex()}) >= 0 {
		return ""
	}
	vote := "vote"
	if b.GetType() == sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE {
		vote = "pre-vote"
	}
	return fmt.Sprintf("S%d refuses its %s to S%d, whose log is behind: it ends at entry %d of term %d, and that of S%d at entry %d of term %d",
		refusal.store, vote, refusal.GetOtherStore(), b.GetIndex(), b.GetLogTerm(), refusal.store, b.GetReceiverIndex(), b.GetReceiverLogTerm())
}

// flightMicrosMin is for ballots that were quicker than the clocks are exact. One that arrived when it was sent would not be seen.
const flightMicrosMin = 100

func (r *replayer) showReceived(at int64, it *item) {
	from := it.GetOtherStore()
	if r.state.Store(from) == nil {
		return
	}
	if journal.IsVoteRequest(it.GetBallot().GetType()) {
		r.requests[[2]uint64{it.store, from}] = it
	}
	id := r.messageIDs[it.cause]
	delete(r.messageIDs, it.cause)
	if id == 0 {
		// What has arrived was sent, although it is not known when.
		r.wake(at, from)
		id = r.send(at, it, from, it.store, "")
	}
	at = max(at, r.sentAt[id-1]+flightMicrosMin)
	r.emit(at, it.store, "", &sessionpb.MessageDelivered{Id: id})
}

// lose ends a ballot whose arrival no journal has.
func (r *replayer) lose(at int64, it *item) {
	lost := &sessionpb.MessageLost{Id: r.messageIDs[it], Reason: sessionpb.LossReason_LOSS_REASON_UNCONFIRMED}
	if lost.Id == 0 {
		return
	}
	if it.GetBallot().GetIsUnsent() {
		lost.Reason, lost.Detail = sessionpb.LossReason_LOSS_REASON_UNSENT, "there is no connection"
	}
	r.emit(at, it.GetOtherStore(), "", lost)
}
