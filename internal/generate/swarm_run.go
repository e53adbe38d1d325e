package generate

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// swarmMicros is the length of a swarm run: one minute.
const swarmMicros = 60_000_000

// firstRegions is how many regions get a command that is meant for all. A plan cannot know which ones will exist.
const firstRegions = 4

// Faults lets clients work while faults begin and end, several at a time. Each seed enables a random
// half of the kinds of faults, so that many seeds together meet every combination (Groce et al., "Swarm Testing", 2012).
// Faults that begin near the end of the run stay.
var Faults = Profile{stream: "swarm", plan: (*builder).planFaults}

func (x *builder) planFaults() {
	x.configureSwarm()
	x.drawWorkloads()
	x.addEpisodes(x.drawFaults())
}

func (x *builder) configureSwarm() {
	cfg := x.config
	cfg.Stores = []uint32{3, 4, 5, 5, 5, 5, 6, 7}[x.draw.Below(8)]
	x.stores = uint64(cfg.Stores)
	if x.draw.OneIn(4) {
		cfg.Members = 3
	}
	raft := cfg.Raft
	raft.BaseTickMicros = x.draw.Between(50_000, 120_000)
	raft.HeartbeatTicks = uint32(x.draw.Between(1, 3))
	raft.ElectionTicksMin = uint32(x.draw.Between(8, 15))
	raft.PreVote = !x.draw.OneIn(4)
	raft.CheckQuorum = !x.draw.OneIn(5)
	raft.LeaseReads = raft.CheckQuorum && x.draw.OneIn(2)
	raft.SnapshotChunkBytesMax = uint32(x.draw.Between(int64(sim.Limits().GetSnapshotChunkBytesMin()), 2*int64(raft.SnapshotChunkBytesMax)))
	if x.draw.OneIn(3) {
		raft.RegionBytesMax = uint64(x.draw.Between(200, 2_000))
	}
	if x.draw.OneIn(2) {
		raft.LogEntriesMax = uint32(x.draw.Between(5, 100))
		raft.LogEntriesKept = uint32(x.draw.Below(uint64(raft.LogEntriesMax)))
	}
	if x.draw.OneIn(3) {
		raft.HibernateTicks = uint32(x.draw.Between(1, 2*int64(raft.ElectionTicksMin)))
	}
	latency := x.draw.Between(500, 15_000)
	cfg.Network = &sessionpb.Network{LatencyMicros: latency, JitterMicros: x.draw.Between(0, latency)}
	cfg.Disk = &sessionpb.Disk{
		WriteMicros: x.draw.Between(0, 1_000), FsyncMicros: x.draw.Between(0, 5_000), JitterMicros: x.draw.Between(0, 2_000)}
	x.electionMicros = 2 * int64(raft.ElectionTicksMin) * raft.BaseTickMicros
}

// drawWorkloads always includes clients of registers; each other kind has a chance of one half.
func (x *builder) drawWorkloads() {
	timeout := x.draw.Between(x.electionMicros/2, 2*x.electionMicros)
	for kind := sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS; kind <= sessionpb.WorkloadKind_WORKLOAD_KIND_BANK; kind++ {
		if kind != sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS && x.draw.OneIn(2) {
			continue
		}
		work := &sessionpb.Workload{
			Kind: kind, Clients: uint32(x.draw.Between(1, 4)), Objects: uint32(x.draw.Between(1, 3)),
			ThinkMicros: x.draw.Between(100_000, 500_000), TimeoutMicros: timeout,
			AttemptsMax: uint32(x.draw.Between(1, 5)), MisroutePpm: uint32(x.draw.Below(4)) * 50_000,
			LateDuplicatePpm: uint32(x.draw.Below(3)) * 100_000,
		}
		for mode := raftcmdpb.ReadMode_READ_MODE_READ_INDEX; mode <= raftcmdpb.ReadMode_READ_MODE_STALE; mode++ {
			offered := mode != raftcmdpb.ReadMode_READ_MODE_LEASE || x.config.Raft.LeaseReads
			if offered && x.draw.OneIn(2) {
				work.ReadModes = append(work.ReadModes, mode)
			}
		}
		x.config.Workloads = append(x.config.Workloads, work)
	}
}

// addEpisodes adds episodes of the given kinds, after a few seconds without faults, and ends the run. The actions of an
// episode may be added in any order.
func (x *builder) addEpisodes(kinds []func()) {
	for x.now = 3_000_000; x.now < swarmMicros; x.now += x.draw.Between(0, x.electionMicros) {
		x.episodeEnd = x.now + x.draw.Between(x.electionMicros/4, 3*x.electionMicros)
		kinds[x.draw.Below(uint64(len(kinds)))]()
	}
	x.actions = slices.DeleteFunc(x.actions, func(a *sessionpb.Action) bool { return a.GetAtMicros() > swarmMicros })
	slices.SortStableFunc(x.actions, func(a, b *sessionpb.Action) int { return cmp.Compare(a.GetAtMicros(), b.GetAtMicros()) })
	x.now = swarmMicros
}

// roundTripMicros is about how long a store waits for the acknowledgement of something that has to be synced.
func (x *builder) roundTripMicros() int64 {
	disk := x.config.Disk
	return 2*x.config.Network.LatencyMicros + disk.WriteMicros + disk.FsyncMicros
}

// atStart and atEnd add an action with which the episode begins or ends.
func (x *builder) atStart(body proto.Message) { x.addAt(x.now, body) }

func (x *builder) atEnd(body proto.Message) { x.addAt(x.episodeEnd, body) }

// splitStores divides the stores into two groups, neither of them empty.
func (x *builder) splitStores() (some, others []uint64) {
	for {
		some, others = nil, nil
		for id := uint64(1); id <= x.stores; id++ {
			if x.draw.OneIn(2) {
				some = append(some, id)
			} else {
				others = append(others, id)
			}
		}
		if len(some) > 0 && len(others) > 0 {
			return some, others
		}
	}
}
