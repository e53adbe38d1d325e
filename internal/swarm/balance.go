package swarm

import (
	"cmp"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/balance"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/sim"
)

// BalanceCheck is an observer that holds the balances of a run to their promises.
type BalanceCheck struct {
	failure *Failure                 // the first
	moves   []*sessionpb.BalanceMove // in progress
	voters  int                      // that it was asked for, or 0
	regions map[regionVersion]*metapb.Region
}

type regionVersion struct{ id, confVer uint64 }

const balanceName = "balance asked for"

var moveNames = map[sessionpb.BalanceMoveKind]string{
	sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_REPLICA: "balance moves a replica",
	sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_LEADER:  "balance moves a leader",
	sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_UNDO:    "balance undoes a move",
}

// Event implements sim.Observer.
func (c *BalanceCheck) Event(e *sessionpb.Event) {
	if err := c.check(e); err != nil && c.failure == nil {
		c.failure = &Failure{Check: checkBalance, Message: err.Error(), Seq: e.GetSeq(), Micros: e.GetTimeMicros()}
	}
}

// Finish returns the first failure, or nil. If the run has had a balance, it continues with another one.
func (c *BalanceCheck) Finish(w *sim.World) *Failure {
	if c.failure == nil && w.Balance() != nil {
		if err := checkFinishes(w); err != nil {
			return &Failure{Check: checkBalance, Message: err.Error()}
		}
	}
	return c.failure
}

func (c *BalanceCheck) remember(r *metapb.Region) {
	if c.regions == nil {
		c.regions = map[regionVersion]*metapb.Region{}
	}
	c.regions[regionVersion{r.GetId(), r.GetRegionEpoch().GetConfVer()}] = r
}

// check checks each change of members that a balance asks for, against the region for which it was made.
func (c *BalanceCheck) check(e *sessionpb.Event) error {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_BalanceProgress:
		c.moves, c.voters = b.BalanceProgress.GetMoves(), int(b.BalanceProgress.GetRequest().GetVoters())
	case *sessionpb.Event_RegionChanged:
		c.remember(b.RegionChanged.GetRegion())
	case *sessionpb.Event_PeerCreated:
		if b.PeerCreated.GetOrigin() == sessionpb.PeerOrigin_PEER_ORIGIN_SPLIT {
			c.remember(b.PeerCreated.GetPeer().GetRegion())
		}
	case *sessionpb.Event_OperationStarted:
		op := b.OperationStarted.GetOperation()
		h := op.GetRequest().GetHeader()
		if op.GetAnyStore() && slices.ContainsFunc(c.moves, func(m *sessionpb.BalanceMove) bool { return m.GetRegionId() == h.GetRegionId() }) {
			if r := c.regions[regionVersion{h.GetRegionId(), h.GetRegionEpoch().GetConfVer()}]; r != nil {
				return checkChange(r, op.GetRequest().GetAdmin().GetChangePeers(), c.voters)
			}
		}
	}
	return nil
}

func checkChange(r *metapb.Region, change *raftcmdpb.ChangePeersRequest, voters int) error {
	before := len(region.Voters(r)[0])
	after := before
	for _, c := range change.GetChanges() {
		member := region.PeerOn(r, c.GetPeer().GetStoreId())
		switch learns := member.GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER; {
		case learns && member.GetMovesFromStore() == 0:
			return fmt.Errorf("region %d: a balance changes an operator's learner on S%d", r.GetId(), member.GetStoreId())
		case c.GetType() == raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER:
			after++
		case member != nil && !learns:
			after--
		}
	}
	// A single voter leads, so its successor votes before it leaves.
	succeeded := slices.ContainsFunc(r.GetPeers(), func(p *metapb.Peer) bool {
		return p.GetRole() == metapb.PeerRole_PEER_ROLE_VOTER && p.GetMovesFromStore() != 0
	})
	isAskedFor := voters != 0 && after-before == cmp.Compare(voters, before)
	if after == before || isAskedFor || before == 1 && after == 2 || before == 2 && after == 1 && succeeded {
		return nil
	}
	return fmt.Errorf("region %d: a balance changes the number of voters from %d to %d", r.GetId(), before, after)
}

// checkFinishes ends all faults, and requires that one more balance finishes what the others have begun. Only a joint configuration that
// the run has not left may be in its way.
func checkFinishes(w *sim.World) error {
	const micros = 120_000_000
	all := &sessionpb.Balance{}
	for id := range uint64(w.Stores()) {
		all.WithStoreIds = append(all.WithStoreIds, id+1)
	}
	_, _ = w.Act(sim.NewAction(&sessionpb.Balance{Stop: true})) // there may be none
	for _, action := range []proto.Message{&sessionpb.Heal{}, &sessionpb.SetWorkloads{}} {
		if _, err := w.Act(sim.NewAction(action)); err != nil {
			return err
		}
	}
	for deadline := w.Now() + micros; ; w.RunUntil(w.Now() + 1_000_000) {
		_, err := w.Act(sim.NewAction(all))
		if err == nil {
			w.RunWhile(deadline, func() bool { return balance.InProgress(w.Balance()) })
			err = unfinished(w.Balance())
		}
		// The cluster may need longer to recover than a balance waits.
		if err == nil || w.Now() >= deadline {
			return err
		}
	}
}

func unfinished(p *sessionpb.BalanceProgress) error {
	finished := p.GetStage() == sessionpb.BalanceStage_BALANCE_STAGE_DONE
	for _, n := range p.GetNotes() {
		switch n.GetReason() {
		case sessionpb.BalanceReason_BALANCE_REASON_LEARNER:
		case sessionpb.BalanceReason_BALANCE_REASON_CHANGING:
			finished = !balance.InProgress(p)
		default:
			return fmt.Errorf("without faults, a balance still leaves something alone: %v", n)
		}
	}
	if !finished {
		return fmt.Errorf("without faults, a balance does not finish: %v", p)
	}
	return nil
}
