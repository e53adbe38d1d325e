// Package generate returns random runs for tests, comparisons and the swarm. A run depends only on its seed, and never
// changes: hashes of these runs are recorded. The exception is ShortRun, which reacts to the store.
package generate

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
)

// BusyRun returns a run with one region under load: three or five stores on a lossy network, and a client that writes,
// reads, deletes and compares, mostly at the leader. Meanwhile every store crashes once and restarts, election timers are
// fired, and the network gets worse and better. Every run has at least one crash, one restart, one lost message, two terms
// and twenty acknowledged writes (tested), which makes it worth comparing between platforms. Some of its actions are
// refused: the store to crash may be down already, for example.
func BusyRun(seed uint64) *sessionpb.Run {
	x := &busyRun{draw: random.New(seed, "exercise")}
	x.newProposal = func() *sessionpb.Propose {
		return &sessionpb.Propose{StoreId: x.drawTarget(), Request: x.drawCommand()}
	}
	x.configure(seed)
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
	return &sessionpb.Run{Config: x.config, Actions: x.actions, NowMicros: x.now, ByTime: true}
}

// busyRun builds a run.
type busyRun struct {
	draw    random.Stream
	config  *sessionpb.Config
	actions []*sessionpb.Action
	// now is the time up to which the run is planned.
	now int64
	// writes counts the values written, so that each is different.
	writes      uint64
	newProposal func() *sessionpb.Propose
}

func (x *busyRun) configure(seed uint64) {
	cfg := sim.DefaultConfig()
	cfg.Seed = seed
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
	x.config = cfg
	cfg.Network = x.drawNetwork(uint32(x.draw.Between(5_000, 50_000)))
}

// drawNetwork returns a network whose latency is short compared to the base tick.
func (x *busyRun) drawNetwork(lossPPM uint32) *sessionpb.Network {
	latency := x.draw.Between(1_000, x.config.Raft.BaseTickMicros/4)
	return &sessionpb.Network{LatencyMicros: latency, JitterMicros: x.draw.Between(0, latency), LossPpm: lossPPM}
}

// extendTo moves now forward to a time, never back.
func (x *busyRun) extendTo(micros int64) int64 {
	x.now = max(x.now, micros)
	return x.now
}

// add adds an action. Actions must be added in the order of their times.
func (x *busyRun) add(micros int64, body proto.Message) {
	a := sim.NewAction(body)
	a.ByTime, a.AtMicros = true, x.extendTo(micros)
	x.actions = append(x.actions, a)
}

// addTraffic adds commands, spread over a period.
func (x *busyRun) addTraffic(from, length int64, commands int64) {
	for i := range commands {
		gap := length / commands
		x.add(from+i*gap+x.draw.Between(0, gap-1), x.newProposal())
	}
	x.extendTo(from + length)
}

// drawTarget returns 0, the leader, most of the time, and otherwise a random store.
func (x *busyRun) drawTarget() uint64 {
	if x.draw.OneIn(6) {
		return x.drawStore()
	}
	return 0
}

func (x *busyRun) drawStore() uint64 { return 1 + x.draw.Below(uint64(x.config.Stores)) }

// addOutage crashes a store under load, perhaps with one more fault, and restarts it.
func (x *busyRun) addOutage(storeID uint64, election int64) {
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
func (x *busyRun) drawCommand() *raftcmdpb.RaftCommandRequest {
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
