package swarm

import (
	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
	"raftplay/core/sim/generate"
)

// generators take turns by seed. Odd seeds mix all faults, and even ones aim at moments that such a mix rarely hits.
var generators = [...]func(seed uint64, unsafe bool) *sessionpb.Run{
	generate.SnapshotRun, generate.SwarmRun, generate.MembershipRun, generate.SwarmRun,
}

// One seed in eight has short terms instead of a mix of all faults, unless it repeats a run of version 0.2.
const (
	electionSeedsEvery = 8
	electionSeed       = 5
)

// Plan returns the run of a seed.
func (o *Options) Plan(seed uint64) *sessionpb.Run {
	plan := generators[seed%uint64(len(generators))]
	if seed%electionSeedsEvery == electionSeed && (o.Revision == nil || *o.Revision >= core.Revision03) {
		plan = generate.ElectionRun
	}
	if o.Balance {
		plan = generate.BalanceRun
	}
	run := plan(seed, o.Unsafe)
	cfg := run.Config
	cfg.Bugs, cfg.Raft.Live = o.Bugs, o.Live
	if o.Paper {
		sim.FollowThePaper(cfg.Raft)
	}
	if o.Revision != nil {
		cfg.Revision = *o.Revision
	}
	if !o.Live && cfg.Revision >= core.Revision03 {
		cfg.Raft.Optimizations = drawOptimizations(seed)
	}
	return run
}

// drawOptimizations gives a quarter of the seeds the playground's store, a quarter the live one, and the rest a mix of the two.
func drawOptimizations(seed uint64) (drawn []sessionpb.Optimization) {
	draw := random.New(seed, "optimizations")
	chancePPM := []uint32{0, 500_000, 500_000, 1_000_000}[draw.Below(4)]
	for _, o := range sessionpb.Optimizations() {
		if draw.ChancePPM(chancePPM) {
			drawn = append(drawn, o)
		}
	}
	return drawn
}
