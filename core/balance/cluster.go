package balance

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// Cluster is what a client has found out about a cluster.
type Cluster struct {
	Stores  []Store  // by ascending id. A store that only regions name counts as down.
	Regions []Region // in key order
}

// Store is a store of a Cluster.
type Store struct {
	ID uint64
	Up bool
	// Drained has the effect of the store's id in a region's drained_stores.
	Drained bool
	// NoLeaders and NoReplicas are why it should get no leader, and no new replica. They are empty if it may.
	NoLeaders, NoReplicas string
	// RoomBytes is how much new replicas may bring. 0: there is no known limit.
	RoomBytes uint64
	// excluded is a Balancer's reason to leave out a store that is up.
	excluded reason
}

// Region is a region of a Cluster.
type Region struct {
	Region *metapb.Region            // that of Status, if there is one
	Status *raftcmdpb.StatusResponse // from the leader, with the region's size; nil without a leader
	stuck  bool
}

type reason = sessionpb.BalanceReason

const (
	none           = sessionpb.BalanceReason_BALANCE_REASON_UNSPECIFIED
	storeDown      = sessionpb.BalanceReason_BALANCE_REASON_STORE_DOWN
	storeRestarted = sessionpb.BalanceReason_BALANCE_REASON_STORE_RESTARTED
	storeDrained   = sessionpb.BalanceReason_BALANCE_REASON_STORE_DRAINED
	noLeader       = sessionpb.BalanceReason_BALANCE_REASON_NO_LEADER
	voterDown      = sessionpb.BalanceReason_BALANCE_REASON_VOTER_DOWN
	voterBehind    = sessionpb.BalanceReason_BALANCE_REASON_VOTER_BEHIND
	changing       = sessionpb.BalanceReason_BALANCE_REASON_CHANGING
	stuck          = sessionpb.BalanceReason_BALANCE_REASON_STUCK
	keepsLearner   = sessionpb.BalanceReason_BALANCE_REASON_LEARNER
	noReplicas     = sessionpb.BalanceReason_BALANCE_REASON_NO_REPLICAS
	noLeaders      = sessionpb.BalanceReason_BALANCE_REASON_NO_LEADERS
)

func isLearner(p *metapb.Peer) bool { return p.GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER }

func isVoter(p *metapb.Peer) bool { return p != nil && !isLearner(p) }

// isOperators reports whether a peer is a learner that no balance has added.
func isOperators(p *metapb.Peer) bool { return isLearner(p) && p.GetMovesFromStore() == 0 }

// isAdded reports whether a balance has added a peer to give its region one more voter.
func isAdded(p *metapb.Peer) bool { return p != nil && p.GetMovesFromStore() == p.GetStoreId() }

func countVoters(r *metapb.Region) int { return len(region.Voters(r)[0]) }

// arriving returns the peer to which a balance is copying a region, or nil.
func arriving(r *metapb.Region) *metapb.Peer {
	for _, p := range r.GetPeers() {
		// Only a region's single voter is joined by the new one before it leaves. If there are more than two, an operator has taken over.
		joined := p.GetRole() == metapb.PeerRole_PEER_ROLE_VOTER
		if from := p.GetMovesFromStore(); from != 0 && (!joined || countVoters(r) == 2 && isVoter(region.PeerOn(r, from))) {
			return p
		}
	}
	return nil
}

// isJointForOthers reports whether a region has a joint configuration that is no part of a balance's move.
func isJointForOthers(r *metapb.Region) bool {
	return r.GetJoint() && arriving(r).GetRole() != metapb.PeerRole_PEER_ROLE_INCOMING_VOTER
}

// silence returns how long a leader has not heard from a member, or 0 if that is less than an election timeout.
func silence(leader *raftcmdpb.RegionDetail, member *metapb.Peer) (micros int64) {
	for _, down := range leader.GetDownPeers() {
		if down.GetPeer().GetId() == member.GetId() {
			return max(down.GetDownMicros(), 1)
		}
	}
	return 0
}

// isBehind reports whether a member lacks more than the entries that are on their way to it.
func isBehind(leader *raftcmdpb.RegionDetail, member *metapb.Peer) bool {
	return slices.ContainsFunc(leader.GetProgress(), func(p *raftcmdpb.PeerProgress) bool {
		return p.GetPeerId() == member.GetId() && p.GetState() != raftcmdpb.ProgressState_PROGRESS_STATE_REPLICATE && p.GetMatch() < leader.GetCommit()
	}) || slices.ContainsFunc(leader.GetBacklogs(), func(b *raftcmdpb.Backlog) bool { return b.GetPeerId() == member.GetId() && b.GetBehind() })
}
