package generate

import (
	"fmt"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Regions has several regions under load. It starts with three stores, of which one or all hold the first
// region, and adds more. Regions are split on command and by size; their members are added, promoted, demoted and removed,
// one at a time and jointly; logs are compacted and leaders transferred; and stores stay down until only a snapshot can
// bring them up to date. Clients write, read in every mode, and scan in both directions. Many actions and commands are
// refused, because the outcome of earlier ones is not known when the run is generated. Fifty seeds cover all of this (tested).
var Regions = Profile{stream: "exercise of regions", plan: (*builder).planRegions}

func (x *builder) planRegions() {
	x.newProposal = x.drawCommandAnywhere
	x.configureRegions()
	x.electionMicros = 2 * int64(x.config.Raft.ElectionTicksMin) * x.config.Raft.BaseTickMicros

	x.addTraffic(x.extendTo(2*x.electionMicros), x.electionMicros, 8)
	x.addStore()
	changes := []func(){
		x.splitAnywhere, x.splitAnywhere, x.splitAnywhere,
		x.changeOnePeer, x.changeOnePeer, x.changeOnePeer, x.changeOnePeer, x.changePeersJointly, x.changePeersJointly,
		x.compact, x.transfer, x.transfer, x.outageUntilSnapshot, x.outageUntilSnapshot, x.addStore, x.worsenNetwork,
	}
	for len(changes) > 0 {
		i := x.draw.Below(uint64(len(changes)))
		changes[i]()
		changes[i] = changes[len(changes)-1]
		changes = changes[:len(changes)-1]
		x.addTraffic(x.now, x.draw.Between(x.electionMicros/8, x.electionMicros), 5)
	}
	// Without losses, the stores catch up.
	x.add(x.now, &sessionpb.SetNetwork{Network: x.drawNetwork(0)})
	x.addTraffic(x.now+x.electionMicros, 2*x.electionMicros, 16)
	x.extendTo(x.now + x.electionMicros)
}

func (x *builder) configureRegions() {
	x.configureBusy()
	cfg := x.config
	cfg.Stores, x.stores = 3, 3
	if x.draw.OneIn(4) {
		cfg.Members = 1
	}
	raft := cfg.Raft
	raft.SnapshotChunkBytesMax = uint32(x.draw.Between(int64(sim.Limits().GetSnapshotChunkBytesMin()), int64(raft.SnapshotChunkBytesMax)))
	if x.draw.OneIn(3) {
		raft.RegionBytesMax = uint64(x.draw.Between(150, 600))
	}
	if x.draw.OneIn(2) {
		raft.LogEntriesMax = uint32(x.draw.Between(8, 30))
		raft.LogEntriesKept = uint32(x.draw.Below(uint64(raft.LogEntriesMax)))
	}
	if x.draw.OneIn(3) {
		raft.HibernateTicks = uint32(x.draw.Between(1, 2*int64(raft.ElectionTicksMin)))
	}
}

// addAdmin adds an admin command.
func (x *builder) addAdmin(regionID uint64, request *raftcmdpb.AdminRequest) {
	x.add(x.now, adminCommand(regionID, request))
}

// adminCommand returns a proposal for a region; 0 is the region that holds the command's key.
func adminCommand(regionID uint64, request *raftcmdpb.AdminRequest) *sessionpb.Propose {
	return &sessionpb.Propose{
		Request: &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: regionID}, Admin: request}}
}

func transferTo(storeID uint64) *raftcmdpb.AdminRequest {
	return &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{
		TransferLeader: &raftcmdpb.TransferLeaderRequest{Peer: &metapb.Peer{StoreId: storeID}}}}
}

func compactLog() *raftcmdpb.AdminRequest {
	return &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_CompactLog{CompactLog: &raftcmdpb.CompactLogRequest{}}}
}

func splitAt(key []byte) *raftcmdpb.AdminRequest {
	return &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: key}}}
}

// drawRegion returns one of the first four regions; the first one is the most likely.
func (x *builder) drawRegion() uint64 {
	if x.draw.OneIn(2) {
		return sim.FirstRegionID
	}
	return sim.FirstRegionID + x.draw.Below(4)
}

func (x *builder) addStore() {
	x.stores++
	x.add(x.now, &sessionpb.AddStore{})
}

func (x *builder) splitAnywhere() { x.addAdmin(0, splitAt(x.drawKey())) }
func (x *builder) compact()       { x.addAdmin(x.drawRegion(), compactLog()) }
func (x *builder) transfer()      { x.addAdmin(x.drawRegion(), transferTo(x.drawStore())) }

func (x *builder) changePeers(regionID uint64, change *raftcmdpb.ChangePeersRequest) {
	x.addAdmin(regionID, &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: change}})
}

// drawPeerChange returns a change of a region's members; three in four add a member.
func (x *builder) drawPeerChange(storeID uint64) *raftcmdpb.PeerChange {
	kinds := []raftcmdpb.PeerChangeType{
		raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER,
		raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE,
	}
	return &raftcmdpb.PeerChange{Type: kinds[x.draw.Below(uint64(len(kinds)))], Peer: &metapb.Peer{StoreId: storeID}}
}

func (x *builder) changeOnePeer() {
	x.changePeers(x.drawRegion(), &raftcmdpb.ChangePeersRequest{Changes: []*raftcmdpb.PeerChange{x.drawPeerChange(x.drawStore())}})
}

// changePeersJointly changes two or three members at once. A joint configuration that does not end by itself is left after
// some traffic.
func (x *builder) changePeersJointly() {
	if regionID, staysJoint := x.startJointChange(); staysJoint {
		x.addTraffic(x.now, x.draw.Between(x.electionMicros/2, x.electionMicros), 4)
		x.changePeers(regionID, &raftcmdpb.ChangePeersRequest{LeaveJoint: true})
	}
}

func (x *builder) startJointChange() (regionID uint64, staysJoint bool) {
	regionID, first := x.drawRegion(), x.draw.Below(x.stores)
	change := &raftcmdpb.ChangePeersRequest{Transition: raftcmdpb.ConfTransition(x.draw.Below(3))}
	for i := range 2 + x.draw.Below(2) {
		change.Changes = append(change.Changes, x.drawPeerChange(1+(first+i)%x.stores))
	}
	x.changePeers(regionID, change)
	return regionID, change.Transition == raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT
}

// outageUntilSnapshot crashes a store and restarts it after the others have compacted their logs.
func (x *builder) outageUntilSnapshot() {
	storeID := x.drawStore()
	x.add(x.now, &sessionpb.CrashStore{StoreId: storeID})
	x.addTraffic(x.now+x.electionMicros, x.electionMicros, 10)
	for regionID := uint64(sim.FirstRegionID); regionID < sim.FirstRegionID+4; regionID++ {
		x.addAdmin(regionID, compactLog())
	}
	x.addTraffic(x.now, x.draw.Between(x.electionMicros/4, x.electionMicros), 4)
	x.add(x.now, &sessionpb.RestartStore{StoreId: storeID})
	x.addTraffic(x.now, x.electionMicros, 6)
}

// worsenNetwork makes the network lose more messages, and sometimes fires an election timer.
func (x *builder) worsenNetwork() {
	if x.draw.OneIn(2) {
		x.add(x.now, &sessionpb.TimeOutStore{StoreId: x.drawStore(), RegionId: x.draw.Below(3)})
	}
	x.add(x.now, &sessionpb.SetNetwork{Network: x.drawNetwork(uint32(x.draw.Between(20_000, 100_000)))})
}

// drawKey returns a key that begins with one of two letters, so that both halves of a split hold some.
func (x *builder) drawKey() []byte {
	return fmt.Appendf(nil, "%c%d", 'a'+rune(x.draw.Below(2)), x.draw.Below(10))
}

// drawCommandAnywhere returns a command of any kind. One that writes two keys may concern two regions, which is refused.
func (x *builder) drawCommandAnywhere() *sessionpb.Propose {
	x.writes++
	key, value := x.drawKey(), fmt.Appendf(nil, "value-%d", x.writes)
	p := &sessionpb.Propose{Request: &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}}}
	if x.draw.OneIn(8) {
		p.StoreId = x.drawStore()
	}
	switch x.draw.Below(10) {
	case 0, 1, 2:
		p.Request.Requests = []*raftcmdpb.Request{x.drawRead(key)}
		p.Request.Header.ReadMode = raftcmdpb.ReadMode(x.draw.Below(5))
		if p.Request.Header.ReadMode == raftcmdpb.ReadMode_READ_MODE_STALE {
			p.StoreId = x.drawStore()
		}
	case 3:
		p.Request.Requests = []*raftcmdpb.Request{sim.Delete(key)}
	case 4:
		p.Request.Requests = []*raftcmdpb.Request{sim.Put(key, value), sim.Put(x.drawKey(), value)}
	case 5:
		p.Request.Status = &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType(1 + x.draw.Below(3))}
		p.Request.Header.RegionId = x.drawRegion()
	default:
		p.Request.Requests = []*raftcmdpb.Request{sim.Put(key, value)}
	}
	return p
}

// drawRead returns a get, a seek, or a scan in either direction.
func (x *builder) drawRead(key []byte) *raftcmdpb.Request {
	switch x.draw.Below(4) {
	case 0:
		return &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: key}}}
	case 1, 2:
		return &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{
			StartKey: key, Limit: uint32(1 + x.draw.Below(5)), Reverse: x.draw.OneIn(2)}}}
	}
	return sim.Get(key)
}
