package generate

import (
	"fmt"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Busy has one region under load: three or five stores on a lossy network, and a client that writes,
// reads, deletes and compares, mostly at the leader. Meanwhile every store crashes once and restarts, election timers are
// fired, and the network gets worse and better. Every run has at least one crash, one restart, one lost message, two terms
// and twenty acknowledged writes (tested), which makes it worth comparing between platforms. Some of its actions are
// refused: the store to crash may be down already, for example.
var Busy = Profile{stream: "exercise", plan: (*builder).planBusy}

func (x *builder) planBusy() {
	x.newProposal = func() *sessionpb.Propose {
		return &sessionpb.Propose{StoreId: x.drawTarget(), Request: x.drawCommand()}
	}
	x.configureBusy()
	election := int64(x.config.Raft.ElectionTicksMin) * x.config.Raft.BaseTickMicros

	// The first leader is elected after one or two election timeouts.
	x.addTraffic(x.extendTo(3*election), 3*election, 10)
	first := x.draw.Below(uint64(x.config.Stores))
	for i := range uint64(x.config.Stores) {
		x.addOutage(1+(first+i)%uint64(x.config.Stores), election)
	}
	// Without losses, the stores catch up.
	x.add(x.now, &sessionpb.SetNetwork{Network: x.drawNetwork(0)})
	x.addTraffic(x.now+3*election, 3*election, 16)
	x.extendTo(x.now + election)
}

func (x *builder) configureBusy() {
	cfg := x.config
	cfg.Stores = 3 + 2*uint32(x.draw.Below(2))
	cfg.Raft.BaseTickMicros = x.draw.Between(20_000, 100_000)
	cfg.Raft.HeartbeatTicks = uint32(x.draw.Between(1, 3))
	cfg.Raft.ElectionTicksMin = uint32(x.draw.Between(10, 15))
	cfg.Raft.PreVote = !x.draw.OneIn(4)
	cfg.Raft.CheckQuorum = !x.draw.OneIn(4)
	cfg.Raft.LeaseReads = cfg.Raft.CheckQuorum
	cfg.Disk.WriteMicros = x.draw.Between(0, 2_000)
	cfg.Disk.FsyncMicros = x.draw.Between(0, 8_000)
	cfg.ClientTimeoutMicros = x.draw.Between(500_000, 3_000_000)
	x.stores = uint64(cfg.Stores)
	cfg.Network = x.drawNetwork(uint32(x.draw.Between(5_000, 50_000)))
}

// drawNetwork returns a network whose latency is short compared to the base tick.
func (x *builder) drawNetwork(lossPPM uint32) *sessionpb.Network {
	latency := x.draw.Between(1_000, x.config.Raft.BaseTickMicros/4)
	return &sessionpb.Network{LatencyMicros: latency, JitterMicros: x.draw.Between(0, latency), LossPpm: lossPPM}
}

// addTraffic adds commands, spread over a period.
func (x *builder) addTraffic(from, length int64, commands int64) {
	for i := range commands {
		gap := length / commands
		x.add(from+i*gap+x.draw.Between(0, gap-1), x.newProposal())
	}
	x.extendTo(from + length)
}

// drawTarget returns 0, the leader, most of the time, and otherwise a random store.
func (x *builder) drawTarget() uint64 {
	if x.draw.OneIn(6) {
		return x.drawStore()
	}
	return 0
}

// addOutage crashes a store under load, perhaps with one more fault, and restarts it.
func (x *builder) addOutage(storeID uint64, election int64) {
	x.addTraffic(x.now, x.draw.Between(election/4, election), 4)
	x.add(x.now, &sessionpb.CrashStore{StoreId: storeID})
	switch x.draw.Below(4) {
	case 0:
		x.add(x.now, &sessionpb.TimeOutStore{StoreId: x.drawStore()})
	case 1:
		x.add(x.now, &sessionpb.SetNetwork{Network: x.drawNetwork(uint32(x.draw.Between(5_000, 50_000)))})
	case 2:
		x.add(x.now, &sessionpb.SetDisk{
			Disk: &sessionpb.Disk{WriteMicros: x.draw.Between(0, 2_000), FsyncMicros: x.draw.Between(0, 8_000)}})
	}
	// If the store was the leader, this is long enough for the others to elect one.
	x.addTraffic(x.now, 3*election, 6)
	x.add(x.now, &sessionpb.RestartStore{StoreId: storeID})
	x.addTraffic(x.now, x.draw.Between(election, 2*election), 3)
}

// drawCommand returns a put most of the time, and otherwise a read, a delete, a conditional put, or several at once.
func (x *builder) drawCommand() *raftcmdpb.RaftCommandRequest {
	x.writes++
	key := fmt.Appendf(nil, "key-%d", x.draw.Below(12))
	value := fmt.Appendf(nil, "value-%d", x.writes)
	put, get, remove := sim.Put(key, value), sim.Get(key), sim.Delete(key)
	request := &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{}}
	switch x.draw.Below(10) {
	case 0:
		request.Requests = []*raftcmdpb.Request{get}
	case 1:
		request.Requests = []*raftcmdpb.Request{get}
		request.Header.ReadMode = raftcmdpb.ReadMode_READ_MODE_LOG
	case 2:
		request.Requests = []*raftcmdpb.Request{remove}
	case 3:
		request.Requests = []*raftcmdpb.Request{put}
		request.Compares = []*raftcmdpb.Compare{{Key: key, Expect: &raftcmdpb.Compare_Absent{Absent: true}}}
	case 4:
		request.Requests = []*raftcmdpb.Request{get, put, remove}
	default:
		request.Requests = []*raftcmdpb.Request{put}
	}
	return request
}
