package region

import (
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Replacement moves a region's replica from one store, which may be down, to another one. A client asks Next what to do, carries
// that out, and asks again.
//
// The new store first gets a learner. When that has caught up, a single membership change makes it a voter and removes the old
// replica (Raft dissertation, 4.3). So the region never has fewer working voters than before, and the loss of the new store at any
// point does no harm. The region itself shows what is left to do, so a replacement can be interrupted and repeated.
type Replacement struct{ From, To uint64 }

// ReplaceStep is what to do next in one region.
type ReplaceStep struct {
	Done    bool                    // the region does not list the old store
	Admin   *raftcmdpb.AdminRequest // to be executed for the epoch that Next has seen; nil: nothing can be done yet
	Message string                  // a clause such as "S4 has caught up"
	Waiting bool                    // nothing can be done until the cause in Message is over
}

// ImpossibleReplacement is the error for a region in which the new store cannot replace the old one until somebody changes the
// members.
type ImpossibleReplacement struct{ reason string }

func (e *ImpossibleReplacement) Error() string { return e.reason }

// UnreachableMicrosMax is how long a leader may lose contact with the new store before the replacement waits for it.
const UnreachableMicrosMax = 5_000_000

// Next decides how a region continues from its leader's status. before is the previous status, or nil. number is the region's
// position in the order of the work: it spreads the leaders over the stores.
func (r Replacement) Next(status *raftcmdpb.StatusResponse, before *raftcmdpb.RegionDetail, number int) (ReplaceStep, error) {
	detail := status.GetDetail()
	current := detail.GetRegion()
	from, to := PeerOn(current, r.From), PeerOn(current, r.To)
	isVoter := func(p *metapb.Peer) bool { return p != nil && p.GetRole() != metapb.PeerRole_PEER_ROLE_LEARNER }
	voters := len(Voters(current)[0])
	change := func(message string, changes ...*raftcmdpb.PeerChange) (ReplaceStep, error) {
		return changeStep(message, changes...), nil
	}
	switch {
	case from == nil && to != nil && !isVoter(to) && isVoter(PeerOn(before.GetRegion(), r.From)):
		return change(fmt.Sprintf("S%d has been replaced with another store; removing the learner on S%d", r.From, r.To),
			peerChange(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, to))
	case from == nil:
		return ReplaceStep{Done: true}, nil
	case current.GetJoint():
		// Raft leaves most joint configurations by itself, and then refuses this command.
		return ReplaceStep{Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{
			ChangePeers: &raftcmdpb.ChangePeersRequest{LeaveJoint: true}}}}, nil
	case !isVoter(from) && from.GetMovesFromStore() != 0:
		return RemovalStep(from), nil // an unfinished move of a balance needs no successor
	case isVoter(from) && isVoter(to) && voters%2 == 1:
		// With an odd number of voters, the region would survive one failure less without this one.
		return ReplaceStep{}, &ImpossibleReplacement{
			fmt.Sprintf("S%d already has one of its %d replicas and cannot take the place of S%d's as well", r.To, voters, r.From)}
	}
	leads := isVoter(from) && status.GetLeader().GetStoreId() == r.From
	if able := possibleLeaders(detail, r.From); leads && len(able) > 0 {
		return TransferStep(from, able[number%len(able)]), nil
	}
	if !isVoter(to) {
		if step, caughtUp := copyStep(detail, before, r.To); !caughtUp {
			return step, nil
		}
	}
	remove := peerChange(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, from)
	promote := peerChange(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, to)
	caughtUp := fmt.Sprintf("S%d has caught up", r.To)
	switch {
	case leads && voters == 1:
		return change(caughtUp, promote) // and then it takes over the leadership
	case leads:
		return ReplaceStep{Message: fmt.Sprintf("waiting for another voter that can take over the leadership from S%d", r.From)}, nil
	case isVoter(from) && !isVoter(to):
		return change(caughtUp, promote, remove)
	}
	return RemovalStep(from), nil
}

// copyStep adds a learner on a store that has no voter, and waits until it has caught up.
func copyStep(detail, before *raftcmdpb.RegionDetail, storeID uint64) (step ReplaceStep, caughtUp bool) {
	copying := fmt.Sprintf("copying the data to S%d", storeID)
	learner := PeerOn(detail.GetRegion(), storeID)
	if learner == nil {
		return changeStep(copying, peerChange(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, &metapb.Peer{StoreId: storeID})), false
	}
	caughtUp, waits := hasCaughtUp(detail, learner, before.GetCommit())
	if waits != "" {
		return ReplaceStep{Message: waits, Waiting: true}, false
	}
	return ReplaceStep{Message: copying}, caughtUp
}

// AdditionStep is the next step towards a voter on a store that has none: a learner, which is promoted when it has caught up. before is the
// leader's previous status, or nil.
func AdditionStep(detail, before *raftcmdpb.RegionDetail, storeID uint64) ReplaceStep {
	if step, caughtUp := copyStep(detail, before, storeID); !caughtUp {
		return step
	}
	promote := peerChange(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, PeerOn(detail.GetRegion(), storeID))
	return changeStep(fmt.Sprintf("S%d has caught up", storeID), promote)
}

// MarkDrained lets a step record in its region that the old store was emptied on purpose, so that no balance fills it again.
func (r Replacement) MarkDrained(step ReplaceStep) {
	for _, change := range step.Admin.GetChangePeers().GetChanges() {
		change.Drains = change.GetPeer().GetStoreId() == r.From
	}
}

// RemovalStep removes a member.
func RemovalStep(member *metapb.Peer) ReplaceStep {
	return changeStep(fmt.Sprintf("removing the replica on S%d", member.GetStoreId()), peerChange(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, member))
}

// TransferStep asks a leader to hand over to another voter.
func TransferStep(leader, successor *metapb.Peer) ReplaceStep {
	return ReplaceStep{Message: fmt.Sprintf("transferring the leadership from S%d to S%d", leader.GetStoreId(), successor.GetStoreId()),
		Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{
			TransferLeader: &raftcmdpb.TransferLeaderRequest{Peer: successor}}}}
}

func changeStep(message string, changes ...*raftcmdpb.PeerChange) ReplaceStep {
	return ReplaceStep{Message: message, Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{
		ChangePeers: &raftcmdpb.ChangePeersRequest{Changes: changes}}}}
}

func peerChange(kind raftcmdpb.PeerChangeType, peer *metapb.Peer) *raftcmdpb.PeerChange {
	return &raftcmdpb.PeerChange{Type: kind, Peer: peer}
}

// hasCaughtUp reports whether a learner has all entries that were committed when the region was last looked at, so that it lags
// by less than the time since then. The string says why it cannot get them, if so.
func hasCaughtUp(detail *raftcmdpb.RegionDetail, learner *metapb.Peer, committed uint64) (caughtUp bool, waits string) {
	for _, down := range detail.GetDownPeers() {
		if down.GetPeer().GetId() != learner.GetId() {
			continue
		}
		if down.GetDownMicros() > UnreachableMicrosMax {
			return false, fmt.Sprintf("waiting for S%d, which the region's leader cannot reach", learner.GetStoreId())
		}
		return false, ""
	}
	for _, p := range detail.GetProgress() {
		if p.GetPeerId() == learner.GetId() {
			return committed > 0 && p.GetMatch() >= committed && p.GetState() == raftcmdpb.ProgressState_PROGRESS_STATE_REPLICATE, ""
		}
	}
	return false, ""
}

// possibleLeaders returns the working voters that can take over from the leader on a store.
func possibleLeaders(detail *raftcmdpb.RegionDetail, from uint64) (able []*metapb.Peer) {
	for _, p := range detail.GetProgress() {
		peer := Peer(detail.GetRegion(), p.GetPeerId())
		isDown := slices.ContainsFunc(detail.GetDownPeers(), func(d *raftcmdpb.DownPeer) bool { return d.GetPeer().GetId() == p.GetPeerId() })
		if peer.GetStoreId() != from && peer.GetRole() == metapb.PeerRole_PEER_ROLE_VOTER && !isDown &&
			p.GetState() == raftcmdpb.ProgressState_PROGRESS_STATE_REPLICATE {
			able = append(able, peer)
		}
	}
	return able
}
