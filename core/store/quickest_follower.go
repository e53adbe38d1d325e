package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	metapb "raftplay/core/pb/metapb/v1"
)

// quickestFollowers knows, by region, which follower has been the first to confirm a read. Of three voters, the leader and one follower
// are a quorum, so the other follower can be asked later. The outbox forgets all of it after each period and with each write, which
// may keep that follower's disk busy.
type quickestFollowers map[uint64]confirmationRace

// confirmationRace is a round of read confirmations that went to both followers.
type confirmationRace struct {
	context uint64 // of its heartbeats; see readContext
	winner  uint64 // a peer id; 0 until one has responded
}

// isSpare reports whether a heartbeat with a read context goes to the follower that the leader does not need.
func (q quickestFollowers) isSpare(m *Message, context uint64, region *metapb.Region) bool {
	peers := region.GetPeers()
	if len(peers) != 3 || region.GetJoint() || slices.ContainsFunc(peers, isNoVoter) {
		return false
	}
	race, started := q[m.RegionID]
	if !started {
		q[m.RegionID] = confirmationRace{context: context}
	}
	return race.winner != 0 && race.winner != m.ToPeer
}

func isNoVoter(p *metapb.Peer) bool { return p.GetRole() != metapb.PeerRole_PEER_ROLE_VOTER }

// observe takes a message that the store has accepted.
func (q quickestFollowers) observe(m *Message) {
	context, confirms := readContext(m.Raft, raftpb.MsgHeartbeatResp)
	if !confirms {
		return
	}
	if race, started := q[m.RegionID]; started && race.winner == 0 && context >= race.context {
		q[m.RegionID] = confirmationRace{race.context, m.FromPeer}
	}
}
