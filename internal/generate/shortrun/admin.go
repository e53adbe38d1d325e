package shortrun

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// Administrative commands mostly fit the region as it is when they are drawn. Some wait for the
// one before them, and the others race.

const (
	// regionsMax keeps runs quick.
	regionsMax = 5
	// peerIDStep keeps the ids that commands name ahead of those that stores allocate.
	peerIDStep = 1 << 16
)

const (
	addVoter   = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER
	addLearner = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
	remove     = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE
)

// settleElectionsMax is how long a change waits for its region.
const settleElectionsMax = 2

// whenSettled waits until a region would take a change: it has a healthy leader, which has applied its log.
func (g *generator) whenSettled(t target, do func()) {
	deadline := g.w.Now() + settleElectionsMax*g.electionMicros()
	var look func()
	look = func() {
		if g.isSettled(t.region) || g.w.Now() >= deadline {
			do()
			return
		}
		g.after(g.roundTripMicros()/2, look)
	}
	look()
}

func (g *generator) isSettled(regionID uint64) bool {
	leader := g.w.LeaderOf(regionID)
	if !g.isHealthy(leader) {
		return false
	}
	status, _ := g.w.Store(leader).PeerStatus(regionID)
	return status.Applied == status.LastIndex && !status.AutoLeave
}

func (g *generator) sendAdmin(t target, admin *raftcmdpb.AdminRequest) {
	command := &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: t.region}, Admin: admin}
	p := &sessionpb.Propose{Request: command, Retry: g.mayRetry()}
	if !p.Retry && g.OneIn(12) {
		p.StoreId = t.store
	}
	// Without a leader, nearly all would be refused at once.
	if p.Retry || g.w.LeaderOf(t.region) != 0 {
		g.act(p)
	}
}

func (g *generator) split(t target) {
	if len(g.cues.regions) >= regionsMax && g.continuation == nil {
		return
	}
	split := &raftcmdpb.SplitRequest{SplitKey: g.splitKey(g.regionOf(t))}
	if g.OneIn(6) {
		// So few ids are often taken, or are about to be.
		split.NewRegionId = uint64(len(g.cues.regions)) + g.Below(3)
		for range g.regionOf(t).GetPeers() {
			g.lastPeerID += peerIDStep
			split.NewPeerIds = append(split.NewPeerIds, g.lastPeerID)
		}
	}
	g.sendAdmin(t, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: split}})
}

// splitKey mostly returns a key at which a region can be split.
func (g *generator) splitKey(r *metapb.Region) []byte {
	choices := keys[:]
	if g.continuation != nil {
		choices = typedSplitKeys[:]
	}
	inside := slices.DeleteFunc(slices.Clone(choices), func(key string) bool {
		return key == string(r.GetStartKey()) || !region.Contains(r, []byte(key))
	})
	if len(inside) == 0 || g.OneIn(16) {
		inside = choices
	}
	return []byte(oneOf(&g.dice, inside...))
}

func (g *generator) compact(t target) {
	compact := &raftcmdpb.CompactLogRequest{CompactIndex: uint64(oneOf(&g.dice, 0, 0, 0, g.scale(1, 64)))}
	g.sendAdmin(t, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_CompactLog{CompactLog: compact}})
}

func (g *generator) transfer(t target) {
	to := &metapb.Peer{StoreId: t.store}
	if t.store == g.w.LeaderOf(t.region) {
		to.StoreId = t.other
	}
	transfer := &raftcmdpb.TransferLeaderRequest{Peer: to}
	g.sendAdmin(t, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{TransferLeader: transfer}})
}

func (g *generator) changeMembers(t target) {
	r := g.regionOf(t)
	change := &raftcmdpb.ChangePeersRequest{LeaveJoint: r.GetJoint() != g.OneIn(16)}
	if !change.LeaveJoint {
		change.Force = g.OneIn(3)
		change.Transition = oneOf[raftcmdpb.ConfTransition](&g.dice, 0, 0, 0, 0, 1, 2)
		g.lastPeerID += peerIDStep
		stores := []uint64{g.movingStore(t), t.other, g.anyStore()}
		for _, id := range slices.Compact(stores[:oneOf(&g.dice, 1, 1, 1, 1, 1, 1, 2, 2, 3)]) {
			change.Changes = append(change.Changes, g.changeOf(r, id))
		}
	}
	g.sendAdmin(t, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: change}})
}

// movingStore returns the target, unless its region needs a voter first. Regions would otherwise
// shrink until any fault stops them.
func (g *generator) movingStore(t target) uint64 {
	voters := region.Voters(g.regionOf(t))[0]
	id := t.store
	for range g.w.Stores() {
		if len(voters) < g.mix.voters && slices.Contains(voters, id) {
			id = g.anyStore()
		}
	}
	return id
}

// changeOf gives a store another part in a region than it has.
func (g *generator) changeOf(r *metapb.Region, storeID uint64) *raftcmdpb.PeerChange {
	change := &raftcmdpb.PeerChange{Peer: &metapb.Peer{StoreId: storeID}}
	member := region.PeerOn(r, storeID)
	switch {
	case member == nil:
		change.Type = oneOf(&g.dice, addVoter, addLearner)
		if g.OneIn(8) {
			change.Peer.Id = g.namePeer(r, storeID)
		}
	case member.GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER:
		change.Type = oneOf(&g.dice, addVoter, addVoter, addVoter, remove)
	default:
		change.Type = oneOf(&g.dice, remove, remove, addLearner)
	}
	if change.Type == remove && g.OneIn(4) {
		change.Peer = &metapb.Peer{Id: member.GetId()}
		change.Drains = true
	}
	return change
}

// namePeer returns an id that an operator might choose: the one that the store has just had, or a
// new one, which is the same for the whole command.
func (g *generator) namePeer(r *metapb.Region, storeID uint64) uint64 {
	if former := region.PeerOn(g.cues.before, storeID); former != nil && g.cues.before.GetId() == r.GetId() {
		return former.GetId()
	}
	return g.lastPeerID
}
