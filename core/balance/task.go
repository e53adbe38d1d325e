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
	request        *sessionpb.Balance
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
	if confVer := current.GetRegionEpoch().GetConfVer(); confVer != t.confVer || Copies(m) && isLearner(to) && isBehind(leader, to) {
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
	case m.GetKind() == moveAdd:
		return t.nextForAddition(leader, before)
	case m.GetKind() == moveRemove:
		return t.nextForRemoval(status)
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
	case moveRemove:
		return region.PeerOn(current, m.GetFromStore()) == nil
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
		fits = fits && !t.arrived && !t.lacksVoter(status.GetDetail())
	}
	step, err := region.Replacement{From: m.GetFromStore(), To: m.GetToStore()}.Next(status, before, int(m.GetRegionId()%1024))
	if !fits || err != nil || step.Waiting {
		return region.ReplaceStep{}, errPlanAgain
	}
	for _, change := range step.Admin.GetChangePeers().GetChanges() {
		if change.GetPeer().GetStoreId() == m.GetToStore() {
			change.MovesFromStore = m.GetFromStore()
		} else {
			change.Drains = t.empties(m.GetFromStore())
		}
	}
	return step, nil
}

func (t *Task) empties(storeID uint64) bool {
	return slices.Contains(t.request.GetWithoutStoreIds(), storeID)
}

// lacksVoter reports whether a voter is down that is meant to stay.
func (t *Task) lacksVoter(leader *raftcmdpb.RegionDetail) bool {
	return slices.ContainsFunc(leader.GetDownPeers(), func(down *raftcmdpb.DownPeer) bool {
		return isVoter(down.GetPeer()) && !t.empties(down.GetPeer().GetStoreId())
	})
}

// nextForAddition is nextForReplica for one more voter. Each step checks the number, so that two balances together do not exceed it.
func (t *Task) nextForAddition(leader, before *raftcmdpb.RegionDetail) (region.ReplaceStep, error) {
	current, storeID := leader.GetRegion(), t.Move().GetToStore()
	to := region.PeerOn(current, storeID)
	fits := arriving(current) == to && countVoters(current) < int(t.request.GetVoters())
	if to != nil {
		fits, t.arrived = fits && isAdded(to), true
	} else {
		fits = fits && !t.arrived && !t.lacksVoter(leader)
	}
	step := region.AdditionStep(leader, before, storeID)
	if !fits || step.Waiting {
		return region.ReplaceStep{}, errPlanAgain
	}
	if to == nil {
		step.Admin.GetChangePeers().GetChanges()[0].MovesFromStore = storeID
	}
	return step, nil
}

// nextForRemoval removes a voter if the region still has too many. It takes none that works while another is down.
func (t *Task) nextForRemoval(status *raftcmdpb.StatusResponse) (region.ReplaceStep, error) {
	leader, storeID := status.GetDetail(), t.Move().GetFromStore()
	current := leader.GetRegion()
	from := region.PeerOn(current, storeID)
	isSurplus := isVoter(from) && arriving(current) == nil && countVoters(current) > int(t.request.GetVoters())
	isNeeded := status.GetLeader().GetStoreId() == storeID || silence(leader, from) == 0 && t.lacksVoter(leader)
	if !isSurplus || isNeeded {
		return region.ReplaceStep{}, errPlanAgain
	}
	step := region.RemovalStep(from)
	step.Admin.GetChangePeers().GetChanges()[0].Drains = t.empties(storeID)
	return step, nil
}
