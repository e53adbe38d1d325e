package swarm

import (
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/generate/shortrun"
)

// profiles take turns by seed in long runs. Odd seeds mix all faults, and even ones aim at moments that such a mix rarely hits.
var profiles = [...]generate.Profile{generate.Snapshots, generate.Faults, generate.Members, generate.Faults}

// One seed in eight has short terms instead of a mix of all faults.
const (
	electionSeedsEvery = 8
	electionSeed       = 5
)

// The seeds come in blocks, each of which begins with long runs. Those take ten times as long as short ones, and so a sixth of the time.
// They come first because they find every planted bug within a few dozen seeds.
const (
	seedsPerBlock     = 2_000
	longSeedsPerBlock = 40
)

// One seed in a hundred is a long run in which sessions expire. So they do in a quarter of the short runs.
const (
	sessionSeedsEvery     = 100
	sessionSeed           = 99
	shortSessionRunsEvery = 4
)

// isShort reports whether a seed stands for a short run.
func (o *Options) isShort(seed uint64) bool {
	if o.Long || o.Unsafe || o.Balance {
		return false
	}
	return o.Short || seed%seedsPerBlock >= longSeedsPerBlock && seed%sessionSeedsEvery != sessionSeed
}

// Plan returns the run of a seed.
func (o *Options) Plan(seed uint64) *sessionpb.Run {
	if !o.isShort(seed) {
		run := o.longRun(seed)
		o.configure(run.Config)
		return run
	}
	cfg := o.shortConfig(seed)
	w, err := sim.New(cfg)
	if err != nil {
		return &sessionpb.Run{Config: cfg} // Playing it gives the same error.
	}
	run, _ := shortrun.Generate(w)
	return run
}

func (o *Options) shortConfig(seed uint64) *sessionpb.Config {
	cfg := shortrun.Config(seed)
	o.configure(cfg)
	if draw := random.New(seed, "sessions"); draw.OneIn(shortSessionRunsEvery) {
		cfg.Raft.SessionTicks = uint32(draw.Between(1, 2*int64(cfg.Raft.ElectionTicksMin)))
	}
	if len(cfg.Raft.Optimizations) == len(sessionpb.Optimizations()) {
		// A live store also asks its members before it changes them.
		cfg.Raft.Live, cfg.Raft.Optimizations = true, nil
	}
	return cfg
}

func (o *Options) longRun(seed uint64) *sessionpb.Run {
	profile := profiles[seed%uint64(len(profiles))]
	if seed%electionSeedsEvery == electionSeed {
		profile = generate.Elections
	}
	if seed%sessionSeedsEvery == sessionSeed {
		profile = generate.Sessions
	}
	if o.Balance {
		profile = generate.Balances
	}
	return profile.Unsafe(o.Unsafe).Run(seed)
}

func (o *Options) configure(cfg *sessionpb.Config) {
	cfg.Bugs, cfg.Raft.Live = o.Bugs, o.Live
	if o.Paper {
		sim.FollowThePaper(cfg.Raft)
	}
	if !o.Live {
		cfg.Raft.Optimizations = drawOptimizations(cfg.Seed)
	}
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
