package generate

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Members has runs whose members change all the time, while stores miss those changes or fail in the middle of them. Their
// regions shrink down to one voter. In most of these runs, the clients stop early, because each write syncs the disks and wakes the regions, which
// repairs much by accident.
var Members = Profile{stream: "swarm of membership changes", plan: planMembers}

func planMembers(b *builder) {
	x := &membershipRun{builder: b}
	x.configureSwarm()
	x.drawWorkloads()
	x.config.Members = uint32(x.draw.Between(2, int64(x.stores)))
	x.membersWanted = int(x.draw.Between(2, int64(x.config.Members)))
	for id := range uint64(x.config.Members) {
		x.members = append(x.members, id+1)
	}
	if !x.draw.OneIn(3) {
		x.addAt(x.draw.Between(0, 2*x.electionMicros), &sessionpb.SetWorkloads{})
	}
	kinds := []func(){x.interruptChange, x.interruptChange, x.missChanges, x.missChanges}
	kinds = append(kinds, x.drawHalf(
		x.crashSeveral, x.isolatePair, x.duplicateLate, x.loseRemovalNotices, x.split, x.compact, x.transfer,
		x.changeSeveralPeers, x.slowDisk, x.anyFault())...)
	x.addEpisodes(kinds)
}

type membershipRun struct {
	*builder
	// members are the stores that would have a peer if every change succeeded. Their number stays near membersWanted.
	members       []uint64
	membersWanted int
}

// drawMoving returns the store that is to join or leave next.
func (x *membershipRun) drawMoving() uint64 {
	if len(x.members) >= x.membersWanted && !x.draw.OneIn(4) {
		return x.drawMember()
	}
	return x.drawStore()
}

func (x *membershipRun) drawMember() uint64 { return x.members[x.draw.Below(uint64(len(x.members)))] }

// changeMember adds a store to the first region and some of the others, or removes it. The client retries, so that most changes succeed.
func (x *membershipRun) changeMember(id uint64) {
	kind := raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER
	switch at := slices.Index(x.members, id); {
	case x.draw.OneIn(8):
		kind = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER
	case at < 0:
		x.members = append(x.members, id)
	case len(x.members) > 1:
		kind = raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE
		x.members = slices.Delete(x.members, at, at+1)
	}
	change := &raftcmdpb.ChangePeersRequest{Changes: []*raftcmdpb.PeerChange{{Type: kind, Peer: &metapb.Peer{StoreId: id}}}}
	admin := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: change}}
	for regionID := uint64(sim.FirstRegionID); regionID < sim.FirstRegionID+firstRegions; regionID++ {
		if regionID == sim.FirstRegionID || x.draw.OneIn(2) {
			command := adminCommand(regionID, admin)
			command.Retry = true
			x.atStart(command)
		}
	}
}

// interruptChange takes a store away while a change is replicated, committed or applied: mostly the one that joins or leaves. Sometimes
// the others restart after it has returned, before anything else is written.
func (x *membershipRun) interruptChange() {
	id := x.drawMoving()
	x.changeMember(id)
	if x.draw.OneIn(4) {
		id = x.drawStore()
	}
	x.now += x.draw.Between(0, 2*x.roundTripMicros())
	x.takeAway(id, x.now+x.draw.Between(0, x.electionMicros/2))
	if x.draw.OneIn(2) {
		x.now = x.episodeEnd + x.draw.Between(0, 2*x.electionMicros)
		for _, other := range x.storesBut(id) {
			x.outage(other, x.now, x.now+x.roundTripMicros())
		}
		x.now += x.electionMicros
	}
}

// missChanges takes two stores away, one before a change and one after it, and then changes the members again. The two return with
// different ideas of the members, and the second one meets the first before anybody else.
func (x *membershipRun) missChanges() {
	pause := x.draw.Between(x.electionMicros/8, x.electionMicros/2)
	first, second := x.drawMember(), x.drawStore()
	firstBack := x.now + 3*pause
	secondBack := firstBack + x.draw.Between(0, 2*x.electionMicros)
	x.takeAway(first, firstBack)
	x.changeMember(second)
	x.now += pause
	x.takeAway(second, secondBack)
	x.changeMember([]uint64{first, first, second, x.drawMoving()}[x.draw.Below(4)])
	x.now = secondBack
	x.episodeEnd = x.now + x.draw.Between(0, 2*x.electionMicros)
	x.isolateTogether(first, second)
}

// takeAway crashes a store, or cuts its links, from now until a time.
func (x *membershipRun) takeAway(id uint64, untilMicros int64) {
	x.episodeEnd = untilMicros
	if x.draw.OneIn(3) {
		x.isolateStore(id, x.draw.OneIn(2))
		return
	}
	x.outage(id, x.now, untilMicros)
}

func (x *membershipRun) isolatePair() { x.isolateTogether(x.drawStore(), x.drawStore()) }

// isolateTogether cuts two stores, which may be the same, off from the others.
func (x *membershipRun) isolateTogether(a, b uint64) {
	others := slices.DeleteFunc(x.storesBut(a), func(id uint64) bool { return id == b })
	x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, slices.Compact([]uint64{a, b}), others)
}

func (x *membershipRun) loseRemovalNotices() {
	notices := &sessionpb.Filter{Type: sessionpb.MessageType_MESSAGE_TYPE_PEER_GONE, Action: sessionpb.FilterAction_FILTER_ACTION_DROP}
	x.atStart(&sessionpb.SetFilters{Filters: []*sessionpb.Filter{notices}})
	x.atEnd(&sessionpb.SetFilters{})
}
