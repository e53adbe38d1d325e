package generate

import (
	"fmt"
	"slices"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Episodes that test one guarantee, with faults and commands at the moments that matter.

// isolateLeader makes a store a leader, and then stops its messages to the others.
func (x *builder) isolateLeader() {
	id, regionID := x.drawStore(), x.drawRegion()
	x.addAdmin(regionID, transferTo(id))
	x.now += x.draw.Between(x.electionMicros/8, x.electionMicros/2)
	x.episodeEnd = max(x.episodeEnd, x.now+x.electionMicros)
	switch x.draw.Below(4) {
	case 0:
		x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_ONE_WAY, []uint64{id}, x.storesBut(id))
	case 1:
		x.atStart(&sessionpb.PauseStore{StoreId: id})
		x.atEnd(&sessionpb.ResumeStore{StoreId: id})
	default:
		x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, []uint64{id}, x.storesBut(id))
	}
}

func (x *builder) storesBut(id uint64) (others []uint64) {
	for other := uint64(1); other <= x.stores; other++ {
		if other != id {
			others = append(others, other)
		}
	}
	return others
}

// transferLeadersTo makes a store the leader of the first four regions.
func (x *builder) transferLeadersTo(micros int64, id uint64) {
	for regionID := uint64(sim.FirstRegionID); regionID < sim.FirstRegionID+firstRegions; regionID++ {
		x.addAt(micros, adminCommand(regionID, transferTo(id)))
	}
}

// drawRegister returns the key of a register that the workload writes.
func (x *builder) drawRegister() []byte {
	return fmt.Appendf(nil, "r/%02d", 1+x.draw.Below(uint64(x.config.Workloads[0].GetObjects())))
}

// readFrom reads a key from a store, with a lease read if leases are on. The store may no longer be the leader, and must
// not return an old value then.
func (x *builder) readFrom(micros int64, id uint64, key []byte) {
	header := &raftcmdpb.RequestHeader{}
	if x.config.Raft.LeaseReads {
		header.ReadMode = raftcmdpb.ReadMode_READ_MODE_LEASE
	}
	x.addAt(micros, &sessionpb.Propose{
		StoreId: id, Request: &raftcmdpb.RaftCommandRequest{Header: header, Requests: []*raftcmdpb.Request{sim.Get(key)}}})
}

// isolateStore partitions a store from the others until the episode ends: in both directions, or only its incoming messages.
// It removes the actions of earlier episodes that would end the partition.
func (x *builder) isolateStore(id uint64, incomingOnly bool) {
	x.actions = slices.DeleteFunc(x.actions, func(a *sessionpb.Action) bool {
		return a.GetPartition() != nil && a.GetAtMicros() > x.now && a.GetAtMicros() <= x.episodeEnd
	})
	if incomingOnly {
		x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_ONE_WAY, x.storesBut(id), []uint64{id})
		return
	}
	x.addPartition(sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, []uint64{id}, x.storesBut(id))
}

// writeKey writes a key at its region's leader.
func (x *builder) writeKey(micros int64, key []byte) {
	x.addAt(micros, &sessionpb.Propose{
		Request: sim.NewCommand(sim.Put(key, fmt.Appendf(nil, "at %d", micros)))})
}

// readFromIsolatedLeader makes a store a leader and isolates it for so long that the others elect a new one and clients
// write there, while reads still go to the old one. No other episode begins in the meantime.
func (x *builder) readFromIsolatedLeader() {
	id := x.drawStore()
	x.transferLeadersTo(x.now, id)
	x.now += x.draw.Between(x.electionMicros/8, x.electionMicros/2)
	x.episodeEnd = x.now + x.draw.Between(2*x.electionMicros, 4*x.electionMicros)
	x.isolateStore(id, false)
	for at := x.now + x.draw.Between(0, x.electionMicros); at < x.episodeEnd; at += x.draw.Between(x.electionMicros/16, x.electionMicros/2) {
		x.readFrom(at, id, x.drawRegister())
	}
	x.now = x.episodeEnd
}

// readAroundTransfer makes a store a leader, gives it a lease by reading from it, and transfers leadership right after a
// write. It reads from the new leader at once, before that may have applied the write; and from the old one, which does not
// learn of the new leader, while its lease would still be valid.
func (x *builder) readAroundTransfer() {
	id, to, key, latency := x.drawStore(), x.drawStore(), x.drawRegister(), x.config.Network.GetLatencyMicros()
	x.transferLeadersTo(x.now, id)
	x.now += x.draw.Between(x.electionMicros/4, x.electionMicros)
	for at := x.now - x.electionMicros/4; at <= x.now; at += x.electionMicros / 16 {
		x.readFrom(at, id, key)
	}
	x.writeKey(x.now, key)
	x.now += x.draw.Between(latency, 8*latency)
	x.transferLeadersTo(x.now, to)
	x.episodeEnd = x.now + x.draw.Between(x.electionMicros/2, 2*x.electionMicros)
	x.isolateStore(id, true)
	for at := x.now + latency; at < x.now+12*latency; at += x.draw.Between(latency/4, latency) {
		x.readFrom(at, to, key)
	}
	// One write only: the history of many unacknowledged writes takes too long to check.
	written := x.now + x.draw.Between(4*latency, x.electionMicros/4)
	x.writeKey(written, key)
	for at := written; at < x.now+x.electionMicros/2; at += x.draw.Between(x.electionMicros/64, x.electionMicros/16) {
		x.readFrom(at, id, key)
	}
}

// retryAcrossSnapshot crashes a store until the others have compacted their logs, so that it needs a snapshot, and then makes
// it the leader. Meanwhile a write is retried with the same request id; it must take effect once.
func (x *builder) retryAcrossSnapshot() {
	id := x.drawStore()
	x.retriedWrites++
	write := &sessionpb.Propose{Request: &raftcmdpb.RaftCommandRequest{
		Header:   &raftcmdpb.RequestHeader{Client: retriedClientIDs + x.retriedWrites, Sequence: 1},
		Requests: []*raftcmdpb.Request{sim.Put(x.drawRegister(), fmt.Appendf(nil, "again %d", x.retriedWrites))}}}
	x.atStart(&sessionpb.CrashStore{StoreId: id, Durability: x.drawDurability()})
	x.addAt(x.now, write)
	for regionID := uint64(sim.FirstRegionID); regionID < sim.FirstRegionID+firstRegions; regionID++ {
		x.atEnd(adminCommand(regionID, compactLog()))
	}
	x.atEnd(&sessionpb.RestartStore{StoreId: id})
	for back := x.episodeEnd + x.draw.Between(x.electionMicros/8, x.electionMicros); back < x.episodeEnd+3*x.electionMicros; back += x.electionMicros {
		x.transferLeadersTo(back, id)
		x.addAt(back+x.draw.Between(x.electionMicros/8, x.electionMicros/2), write)
	}
}

// retriedClientIDs is the number after which the client ids of retryAcrossSnapshot begin. They lie between the user's client
// id and those of workload clients.
const retriedClientIDs = 100
