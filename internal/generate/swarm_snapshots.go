package generate

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Snapshots has runs in which snapshots of many chunks are nearly always on their way, and faults hit them there. In other runs, a
// transfer takes milliseconds, and hardly ever meets one.
var Snapshots = Profile{stream: "swarm of snapshots", plan: (*builder).planSnapshots}

func (x *builder) planSnapshots() {
	x.configureSwarm()
	x.drawWorkloads()
	chunkBytesMin := int64(sim.Limits().GetSnapshotChunkBytesMin())
	x.config.Raft.SnapshotChunkBytesMax = uint32(x.draw.Between(chunkBytesMin, 2*chunkBytesMin))
	if x.draw.OneIn(2) {
		// While its disk is busy, a store takes several messages before it acts on any of them.
		x.config.Disk.FsyncMicros = x.draw.Between(10_000, 60_000)
	}
	faults := append(x.drawHalf(x.split, x.transfer, x.compact, x.changeOnePeer, x.anyFault()), func() {})
	x.addEpisodes([]func(){func() { x.disturbSnapshots(faults) }})
}

// transferRoundTrips is about how long a snapshot takes in this profile.
const transferRoundTrips = 16

// disturbSnapshots makes a store need snapshots. While they arrive over a bad network, it restarts a few times, and one more fault begins.
func (x *builder) disturbSnapshots(faults []func()) {
	id := x.drawStore()
	back := x.now + x.electionMicros/2
	x.outage(id, x.now, back)
	for regionID := uint64(sim.FirstRegionID); regionID < sim.FirstRegionID+firstRegions; regionID++ {
		x.addAt(back-x.electionMicros/8, adminCommand(regionID, compactLog()))
	}
	// The leader notices the store with its next heartbeat.
	transferMicros := transferRoundTrips*x.roundTripMicros() + int64(x.config.Raft.HeartbeatTicks)*x.config.Raft.BaseTickMicros
	lastStart := back
	for range x.draw.Below(8) {
		crash := lastStart + x.draw.Between(0, transferMicros/2)
		lastStart = crash + x.draw.Between(0, x.config.Network.LatencyMicros)
		x.outage(id, crash, lastStart)
	}
	x.now, x.episodeEnd = back, lastStart+transferMicros
	x.changeNetwork(func(n *sessionpb.Network) {
		n.DuplicatePpm = uint32(x.draw.Between(0, 1_000_000))
		n.DuplicateDelayMicros = x.draw.Between(0, transferMicros)
		n.LossPpm = uint32(x.draw.Below(3)) * 30_000
		n.ReorderPpm = uint32(x.draw.Below(2)) * 200_000
	})
	x.now = x.draw.Between(back, lastStart)
	faults[x.draw.Below(uint64(len(faults)))]()
	x.now = max(x.now, lastStart)
}
