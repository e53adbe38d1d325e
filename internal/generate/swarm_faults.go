package generate

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// drawFaults chooses the kinds of faults and changes of this run; each function returned adds one episode. Crashes and
// leader transfers are always included, because most bugs need a change of leaders; so are the scenarios in
// swarm_scenarios.go, which purely random faults hardly ever produce.
func (x *builder) drawFaults() []func() {
	all := []func(){
		// Network
		x.loseMessages, x.slowMessages, x.duplicateMessages, x.reorderMessages, x.limitBandwidth, x.degradeLink,
		x.partitionSymmetric, x.partitionOneWay, x.partitionRing, x.partitionBridge, x.clogLinks, x.filterMessages,
		// Disks
		x.slowDisk, x.crashBeforeSync, x.failDisk,
		// Processes and clocks
		x.crashSeveral, x.pauseMinority, x.jitterTicks, x.skewClock,
		// Regions
		x.split, x.changeOnePeer, x.changeSeveralPeers, x.changePeersTwice, x.compact, x.addStoreIfRoom,
	}
	// Leases do not survive these.
	if !x.config.Raft.LeaseReads || x.unsafe {
		all = append(all, x.jumpClock, x.fireElectionTimer)
	}
	if x.unsafe {
		all = append(all, x.wipeStore, x.corruptDisk, x.breakClock)
	}
	kinds := []func(){x.crashStore, x.transfer, x.isolateLeader, x.readFromIsolatedLeader, x.readAroundTransfer, x.retryAcrossSnapshot}
	return append(kinds, x.drawHalf(all...)...)
}

// drawHalf returns each kind of episode with a chance of one half.
func (x *builder) drawHalf(all ...func()) (kinds []func()) {
	for _, kind := range all {
		if x.draw.OneIn(2) {
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// anyFault returns a kind of episode that stands for all those of drawFaults.
func (x *builder) anyFault() func() {
	kinds := x.drawFaults()
	return func() { kinds[x.draw.Below(uint64(len(kinds)))]() }
}

// Faults of the network.

// changeNetwork changes one setting of the network for the length of the episode.
func (x *builder) changeNetwork(change func(n *sessionpb.Network)) {
	n := proto.CloneOf(x.config.GetNetwork())
	change(n)
	x.atStart(&sessionpb.SetNetwork{Network: n})
	x.atEnd(&sessionpb.SetNetwork{Network: x.config.GetNetwork()})
}

func (x *builder) loseMessages() {
	x.changeNetwork(func(n *sessionpb.Network) { n.LossPpm = uint32(x.draw.Between(10_000, 200_000)) })
}

func (x *builder) slowMessages() {
	x.changeNetwork(func(n *sessionpb.Network) {
		n.SlowPpm, n.SlowMicros = uint32(x.draw.Between(10_000, 100_000)), x.draw.Between(50_000, 2*x.electionMicros)
	})
}

func (x *builder) duplicateMessages() {
	x.changeNetwork(func(n *sessionpb.Network) { n.DuplicatePpm = uint32(x.draw.Between(50_000, 300_000)) })
}

// duplicateLate lets duplicates arrive when elections, restarts and membership changes have outdated them.
func (x *builder) duplicateLate() {
	x.changeNetwork(func(n *sessionpb.Network) {
		n.DuplicatePpm = uint32(x.draw.Between(100_000, 1_000_000))
		n.DuplicateDelayMicros = x.draw.Between(x.electionMicros/4, 4*x.electionMicros)
	})
}

func (x *builder) reorderMessages() {
	x.changeNetwork(func(n *sessionpb.Network) { n.ReorderPpm = uint32(x.draw.Between(50_000, 300_000)) })
}

func (x *builder) limitBandwidth() {
	x.changeNetwork(func(n *sessionpb.Network) { n.BytesPerSecond = uint64(x.draw.Between(2_000, 100_000)) })
}

// changeLinks gives links settings of their own for the length of the episode.
func (x *builder) changeLinks(links ...*sessionpb.Link) {
	plain := make([]*sessionpb.Link, len(links))
	for i, l := range links {
		plain[i] = &sessionpb.Link{FromStore: l.GetFromStore(), ToStore: l.GetToStore()}
	}
	x.atStart(&sessionpb.SetLinks{Links: links})
	x.atEnd(&sessionpb.SetLinks{Links: plain})
}

// degradeLink cuts a link in one direction, or makes it slow and lossy.
func (x *builder) degradeLink() {
	from := x.drawStore()
	link := &sessionpb.Link{FromStore: from, ToStore: 1 + (from+x.draw.Below(x.stores-1))%x.stores}
	if link.Cut = x.draw.OneIn(2); !link.Cut {
		link.Network = proto.CloneOf(x.config.GetNetwork())
		link.Network.LatencyMicros = x.draw.Between(20_000, min(x.electionMicros, sim.Limits().GetLatencyMicrosMax()))
		link.Network.LossPpm = uint32(x.draw.Between(100_000, 600_000))
	}
	x.changeLinks(link)
}

// clogLinks clogs some of the links to a store.
func (x *builder) clogLinks() {
	var links []*sessionpb.Link
	to := x.drawStore()
	for from := uint64(1); from <= x.stores; from++ {
		if from != to && x.draw.OneIn(2) {
			links = append(links, &sessionpb.Link{FromStore: from, ToStore: to, Clogged: true})
		}
	}
	if len(links) > 0 {
		x.changeLinks(links...)
	}
}

// addPartition partitions the network for the length of the episode.
func (x *builder) addPartition(kind sessionpb.PartitionKind, groups ...[]uint64) {
	p := &sessionpb.Partition{Kind: kind}
	for _, ids := range groups {
		p.Groups = append(p.Groups, &sessionpb.PartitionGroup{StoreIds: ids})
	}
	x.atStart(p)
	x.atEnd(&sessionpb.Partition{})
}

func (x *builder) partitionSymmetric() {
	some, others := x.splitStores()
	x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, some, others)
}

func (x *builder) partitionOneWay() {
	some, others := x.splitStores()
	x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_ONE_WAY, some, others)
}

func (x *builder) partitionRing() {
	order := make([]uint64, 0, x.stores)
	for id := uint64(1); id <= x.stores; id++ {
		i := x.draw.Below(uint64(len(order)) + 1)
		order = append(order, 0)
		copy(order[i+1:], order[i:])
		order[i] = id
	}
	x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_RING, order)
}

func (x *builder) partitionBridge() {
	middle := x.drawStore()
	some, others := x.splitStores()
	isMiddle := func(id uint64) bool { return id == middle }
	some, others = slices.DeleteFunc(some, isMiddle), slices.DeleteFunc(others, isMiddle)
	if len(some) > 0 && len(others) > 0 {
		x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_BRIDGE, []uint64{middle}, some, others)
	}
}

// filterMessages drops, delays, duplicates or holds all messages of one type, from one store or from all.
func (x *builder) filterMessages() {
	types := []sessionpb.MessageType{
		sessionpb.MessageType_MESSAGE_TYPE_APPEND, sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE,
		sessionpb.MessageType_MESSAGE_TYPE_VOTE, sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE,
		sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT, sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE,
		sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT, sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT_ACK,
		sessionpb.MessageType_MESSAGE_TYPE_PEER_GONE, sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW,
	}
	actions := []sessionpb.FilterAction{
		sessionpb.FilterAction_FILTER_ACTION_DROP, sessionpb.FilterAction_FILTER_ACTION_DELAY,
		sessionpb.FilterAction_FILTER_ACTION_DUPLICATE, sessionpb.FilterAction_FILTER_ACTION_HOLD,
	}
	f := &sessionpb.Filter{Type: types[x.draw.Below(uint64(len(types)))], Action: actions[x.draw.Below(uint64(len(actions)))]}
	if !x.draw.OneIn(3) {
		f.FromStore = x.drawStore()
	}
	if f.Action == sessionpb.FilterAction_FILTER_ACTION_DELAY {
		f.DelayMicros = x.draw.Between(20_000, x.electionMicros)
	}
	x.atStart(&sessionpb.SetFilters{Filters: []*sessionpb.Filter{f}})
	x.atEnd(&sessionpb.SetFilters{})
}

// Faults of disks, processes and clocks.

func (x *builder) slowDisk() {
	id := x.drawStore()
	slow := &sessionpb.Disk{
		WriteMicros: x.draw.Between(1_000, 50_000), FsyncMicros: x.draw.Between(5_000, 300_000), JitterMicros: x.draw.Between(0, 100_000)}
	x.atStart(&sessionpb.SetDisk{StoreId: id, Disk: slow})
	x.atEnd(&sessionpb.SetDisk{StoreId: id})
}

// drawDurability returns how much unsynced data a crash keeps.
func (x *builder) drawDurability() sessionpb.CrashDurability {
	return sessionpb.CrashDurability(x.draw.Below(3))
}

func (x *builder) crashStore() { x.outage(x.drawStore(), x.now, x.episodeEnd) }

func (x *builder) outage(id uint64, crashMicros, restartMicros int64) {
	x.addAt(crashMicros, &sessionpb.CrashStore{StoreId: id, Durability: x.drawDurability()})
	x.addAt(restartMicros, &sessionpb.RestartStore{StoreId: id})
}

// crashBeforeSync crashes a store between a write and its sync.
func (x *builder) crashBeforeSync() {
	id := x.drawStore()
	x.atStart(&sessionpb.CrashStore{StoreId: id, Durability: x.drawDurability(), Moment: sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC})
	// If nothing had to be synced, the store is still up.
	x.atEnd(&sessionpb.CrashStore{StoreId: id, Durability: x.drawDurability()})
	x.atEnd(&sessionpb.RestartStore{StoreId: id})
}

// crashSeveral crashes most of the stores at once, perhaps all, as a power failure does.
func (x *builder) crashSeveral() {
	for id := uint64(1); id <= x.stores; id++ {
		if !x.draw.OneIn(4) {
			x.atStart(&sessionpb.CrashStore{StoreId: id, Durability: x.drawDurability()})
			x.atEnd(&sessionpb.RestartStore{StoreId: id})
		}
	}
}

// failDisk makes a disk fail, which stops its store. At the end the disk is repaired and the store restarted.
func (x *builder) failDisk() {
	id := x.drawStore()
	x.atStart(&sessionpb.FailDisk{StoreId: id, Fault: sessionpb.DiskFault(1 + x.draw.Below(3))})
	x.atEnd(&sessionpb.FailDisk{StoreId: id})
	x.atEnd(&sessionpb.RestartStore{StoreId: id})
}

func (x *builder) pauseMinority() {
	minority, others := x.splitStores()
	if len(minority) > len(others) {
		minority = others
	}
	for _, id := range minority {
		x.atStart(&sessionpb.PauseStore{StoreId: id})
		x.atEnd(&sessionpb.ResumeStore{StoreId: id})
	}
}

// changeClock makes a store's clock jump, and changes its rate for the length of the episode.
func (x *builder) changeClock(clock *sessionpb.Clock, jumpMicros int64) {
	id := x.drawStore()
	x.atStart(&sessionpb.SetClock{StoreId: id, Clock: clock, JumpMicros: jumpMicros})
	x.atEnd(&sessionpb.SetClock{StoreId: id, Clock: &sessionpb.Clock{}})
}

func (x *builder) jitterTicks() {
	x.changeClock(&sessionpb.Clock{TickJitterMicros: x.draw.Between(1_000, 2*x.config.Raft.BaseTickMicros)}, 0)
}

// skewClock makes a clock run too fast or too slow: within the limit that leases allow for, or, without leases, far beyond.
func (x *builder) skewClock() {
	if x.config.Raft.LeaseReads {
		x.changeClock(&sessionpb.Clock{RatePpm: uint32(x.draw.Between(999_000, 1_001_000))}, 0)
		return
	}
	x.changeClock(&sessionpb.Clock{RatePpm: uint32(x.draw.Between(300_000, 3_000_000))}, 0)
}

// jumpClock moves a clock forward.
func (x *builder) jumpClock() {
	x.changeClock(&sessionpb.Clock{}, x.draw.Between(1_000, 4*x.electionMicros))
}

// breakClock makes a clock jump and run at a rate that leases do not allow for.
func (x *builder) breakClock() {
	x.changeClock(&sessionpb.Clock{RatePpm: uint32(x.draw.Between(100_000, 5_000_000))}, x.draw.Between(-x.electionMicros, x.electionMicros))
}

func (x *builder) fireElectionTimer() {
	x.atStart(&sessionpb.TimeOutStore{StoreId: x.drawStore(), RegionId: x.draw.Below(3)})
}

// wipeStore crashes a store and restarts it with an empty disk.
func (x *builder) wipeStore() {
	id := x.drawStore()
	x.atStart(&sessionpb.CrashStore{StoreId: id})
	x.atEnd(&sessionpb.RestartStore{StoreId: id, Wiped: true})
}

func (x *builder) corruptDisk() { x.atStart(&sessionpb.CorruptDisk{StoreId: x.drawStore()}) }

// Changes of regions.

// split splits the keys of one workload, or separates two workloads.
func (x *builder) split() {
	x.addAdmin(0, splitAt(fmt.Appendf(nil, "%c/%d", "bcrs"[x.draw.Below(4)], x.draw.Below(4))))
}

// changeSeveralPeers changes two or three members at once. A joint configuration that does not end by itself is left when
// the episode ends.
func (x *builder) changeSeveralPeers() {
	if regionID, staysJoint := x.startJointChange(); staysJoint {
		x.atEnd(adminCommand(regionID, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{
			ChangePeers: &raftcmdpb.ChangePeersRequest{LeaveJoint: true}}}))
	}
}

// changePeersTwice proposes two changes at once; one of them has to wait.
func (x *builder) changePeersTwice() {
	regionID := x.drawRegion()
	for range 2 {
		x.changePeers(regionID, &raftcmdpb.ChangePeersRequest{Changes: []*raftcmdpb.PeerChange{x.drawPeerChange(x.drawStore())}})
	}
}

func (x *builder) addStoreIfRoom() {
	if x.stores < uint64(sim.Limits().GetStoresMax()) {
		x.addStore()
	}
}
