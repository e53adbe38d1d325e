package balance

import (
	"cmp"
	"errors"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// Task is the moves of one region. A client asks Next what to do, carries that out and asks again. When a move is done or has failed, it
// tells Balancer.Finish. Tasks of different regions may run at the same time.
type Task struct {
	moves          []*sessionpb.BalanceMove // those that are left
	planned        *metapb.Region           // nil after the first step
	without        []uint64
	patienceMicros int64

	// These are about the current move.
	confVer      uint64 // at the last step
	progressAt   int64
	arrived      bool   // the new peer has been a member
	transferTerm uint64 // the only term in which it asks for a transfer
	bytesDone    uint64
}

// errPlanAgain is the error of a move that no longer fits its region, or makes no progress.
//
//raftplay:untranslated
var errPlanAgain = errors.New("the move needs a new plan")

// Move returns the current move.
func (t *Task) Move() *sessionpb.BalanceMove { return t.moves[0] }

// Next is region.Replacement.Next for the current move. After an error, the move has failed. It has left the region in a state from which
// any later balance can go on.
func (t *Task) Next(nowMicros int64, status *raftcmdpb.StatusResponse, before *raftcmdpb.RegionDetail) (region.ReplaceStep, error) {
	step, err := t.next(nowMicros, status, before)
	if step.Admin.GetTransferLeader() != nil {
		// Otherwise two balances would take the leadership from each other's choice again and again.
		if t.transferTerm = cmp.Or(t.transferTerm, status.GetDetail().GetTerm()); t.transferTerm != status.GetDetail().GetTerm() {
			return region.ReplaceStep{}, errPlanAgain
		}
	}
	return step, err
}

func (t *Task) next(nowMicros int64, status *raftcmdpb.StatusResponse, before *raftcmdpb.RegionDetail) (region.ReplaceStep, error) {
	m, leader := t.Move(), status.GetDetail()
	current := leader.GetRegion()
	to := region.PeerOn(current, m.GetToStore())
	if t.planned != nil && !slices.Equal(region.Voters(t.planned)[0], region.Voters(current)[0]) {
		return region.ReplaceStep{}, errPlanAgain
	}
	t.planned = nil
	// Copying takes as long as it needs.
	if confVer := current.GetRegionEpoch().GetConfVer(); confVer != t.confVer || m.GetKind() == moveReplica && isLearner(to) && isBehind(leader, to) {
		t.confVer, t.progressAt = confVer, nowMicros
	}
	switch {
	case isDone(m, status):
		return region.ReplaceStep{Done: true}, nil
	case isJointForOthers(current) || nowMicros-t.progressAt > t.patienceMicros:
	case current.GetJoint():
		return region.ReplaceStep{}, nil // raft leaves it by itself
	case m.GetKind() == moveReplica:
		return t.nextForReplica(status, before)
	case m.GetKind() == moveUndo && isLearner(to) && !isOperators(to):
		return region.RemovalStep(to), nil
	case m.GetKind() == moveLeader && isVoter(to) && silence(leader, to) == 0:
		if isBehind(leader, to) {
			return region.ReplaceStep{}, nil // the region would refuse writes while it catches up
		}
		return region.TransferStep(status.GetLeader(), to), nil
	}
	return region.ReplaceStep{}, errPlanAgain
}

func isDone(m *sessionpb.BalanceMove, status *raftcmdpb.StatusResponse) bool {
	current := status.GetDetail().GetRegion()
	switch m.GetKind() {
	case moveLeader:
		return status.GetLeader().GetStoreId() == m.GetToStore()
	case moveUndo:
		return region.PeerOn(current, m.GetToStore()) == nil
	}
	return region.PeerOn(current, m.GetFromStore()) == nil && isVoter(region.PeerOn(current, m.GetToStore()))
}

// nextForReplica takes the step of a replacement, but only with a peer that was added for this move, and one move at a time.
func (t *Task) nextForReplica(status *raftcmdpb.StatusResponse, before *raftcmdpb.RegionDetail) (region.ReplaceStep, error) {
	m, current := t.Move(), status.GetDetail().GetRegion()
	to := region.PeerOn(current, m.GetToStore())
	fits := arriving(current) == to && isVoter(region.PeerOn(current, m.GetFromStore()))
	if to != nil {
		fits, t.arrived = fits && to.GetMovesFromStore() == m.GetFromStore(), true
	} else {
		fits = fits && !t.arrived && !slices.ContainsFunc(status.GetDetail().GetDownPeers(), func(down *raftcmdpb.DownPeer) bool {
			return isVoter(down.GetPeer()) && !slices.Contains(t.without, down.GetPeer().GetStoreId())
		})
	}
	step, err := region.Replacement{From: m.GetFromStore(), To: m.GetToStore()}.Next(status, before, int(m.GetRegionId()%1024))
	if !fits || err != nil || step.Waiting {
		return region.ReplaceStep{}, errPlanAgain
	}
	for _, change := range step.Admin.GetChangePeers().GetChanges() {
		if change.GetPeer().GetStoreId() == m.GetToStore() {
			change.MovesFromStore = m.GetFromStore()
		} else {
			change.Drains = slices.Contains(t.without, m.GetFromStore())
		}
	}
	return step, nil
}
