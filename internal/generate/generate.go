// Package generate plans random runs for tests, comparisons and the swarm. A run depends only on its profile and its seed, and never
// changes, because hashes of these runs are recorded.
//
// A plan is made before anything is played. The package shortrun draws its runs while it plays them, so that a fault can wait for a
// certain moment.
package generate

import (
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
)

// Profile is a kind of run. Busy and Regions follow a script with one change at a time. Faults, Balances, Elections, Members,
// Sessions and Snapshots, which the swarm uses, fill one minute with episodes that overlap.
type Profile struct {
	// stream names the random stream, and must never change.
	stream string
	plan   func(*builder)
	unsafe bool
}

// Unsafe returns the profile with or without the faults that Raft does not promise to survive. Busy and Regions have none of them.
func (p Profile) Unsafe(unsafe bool) Profile {
	p.unsafe = unsafe
	return p
}

// Run returns the run of a seed.
func (p Profile) Run(seed uint64) *sessionpb.Run {
	x := &builder{draw: random.New(seed, p.stream), config: sim.DefaultConfig(), unsafe: p.unsafe}
	x.config.Seed = seed
	p.plan(x)
	return &sessionpb.Run{Config: x.config, Actions: x.actions, NowMicros: x.now, ByTime: true}
}

// builder collects the actions of a run.
type builder struct {
	draw    random.Stream
	unsafe  bool
	config  *sessionpb.Config
	actions []*sessionpb.Action

	// now is the time up to which the run is planned. An episode begins at now and ends at episodeEnd.
	now, episodeEnd int64
	// electionMicros is longer than most elections take.
	electionMicros int64
	// stores is the number of stores at this point of the run.
	stores uint64

	// newProposal draws the commands of addTraffic.
	newProposal func() *sessionpb.Propose
	// writes counts the values written, so that each is different.
	writes uint64
	// retriedWrites counts the calls of retryAcrossSnapshot; each uses a client id of its own.
	retriedWrites uint64
}

// addAt adds an action at any time.
func (x *builder) addAt(micros int64, body proto.Message) {
	a := sim.NewAction(body)
	a.ByTime, a.AtMicros = true, micros
	x.actions = append(x.actions, a)
}

// add adds an action after all others: at the given time, or now if that is later.
func (x *builder) add(micros int64, body proto.Message) { x.addAt(x.extendTo(micros), body) }

// extendTo moves now forward to a time, never back.
func (x *builder) extendTo(micros int64) int64 {
	x.now = max(x.now, micros)
	return x.now
}

func (x *builder) drawStore() uint64 { return 1 + x.draw.Below(x.stores) }
