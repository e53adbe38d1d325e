// Package shortrun generates short runs on small clusters. It plays a run while it draws it, so a
// fault can wait for an election or a first chunk, and then hit the store concerned. The result is
// an ordinary run, which repeats without this package.
//
// It has no script for any bug, and four mechanisms:
//
//   - A move is a command (commands.go, admin.go) or a fault (faults.go, failover.go). Each seed gives the moves
//     other weights, and leaves many out, because faults mask each other (themes.go).
//   - A cue is an event that starts a move or ends a fault (cues.go). Rare events are preferred.
//   - A seed lowers the limits of the stores (config.go).
//   - The generator holds still while the cluster seems stuck (stalls.go).
//
// For the search behind `find`, it also continues somebody's run, with actions that they could have
// typed (continuation.go).
package shortrun

import (
	"math/bits"
	"slices"
	"sort"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
)

const (
	// A run lasts this many election timeouts.
	electionsMin, electionsMax = 6, 30
	// actionsMax ends a run in which moves and cues keep causing each other.
	actionsMax = 600
)

// generator draws one run.
type generator struct {
	dice
	w   *sim.World
	run *sessionpb.Run
	// hasPanicked means that the world must not go on.
	hasPanicked bool
	// isStalled ends the run early. A stall counts once it has lasted for stallPatienceMicros.
	isStalled           bool
	stallPatienceMicros int64

	// agenda is in the order of the times.
	agenda    []plannedStep
	endMicros int64
	mix       mix
	// focus is the target of the last move. The next one often has the same.
	focus target

	cues    cues
	clients clients
	faults  faults
	// lastPeerID is the last one that a command has named.
	lastPeerID uint64
	// continuation is nil in a run of the swarm.
	continuation *Continuation
	terms        shortTerms
}

type plannedStep struct {
	micros int64
	do     func()
}

// target is what a move aims at. Its other store is at the far end of a link or a message.
type target struct {
	store, other, region uint64
	messageType          sessionpb.MessageType
}

type move func(target)

// Generate plays a new world, and returns the run that it has drawn from its seed. The observers are
// those of the world. If a store panics, the run ends there, and the world must not go on.
func Generate(w *sim.World, observers ...sim.Observer) (run *sessionpb.Run, hasPanicked bool) {
	cfg := w.Config()
	g := &generator{
		dice: dice{random.New(cfg.GetSeed(), "short run")},
		w:    w,
		run:  &sessionpb.Run{Version: core.Version, Config: cfg, ByTime: true},
	}
	g.cues.inFlight = map[uint64]*sessionpb.Message{}
	g.cues.learn(w.Store(1).Region(sim.FirstRegionID))
	w.Observe(append(slices.Clip(observers), &g.cues)...)
	g.begin()
	g.play(actionsMax)
	// A run that ends without faults is quicker to check.
	if !g.isStalled && g.isCalm() && !g.OneIn(8) {
		g.act(&sessionpb.Heal{})
	}
	g.guarded(func() { w.RunUntil(w.Now()) })
	g.run.NowMicros = w.Now()
	g.guarded(func() { w.Observe(observers...) })
	return g.run, g.hasPanicked
}

// begin plans what needs no cue: a leader, some data and regions, and then steady traffic and moves.
func (g *generator) begin() {
	election := g.electionMicros()
	g.mix = g.drawMix(themeOf(g.run.Config.Seed))
	g.endMicros = g.mix.elections * election
	g.beginClients()
	g.beginFaults()
	g.focus = g.anyTarget()

	g.after(0, func() { g.act(&sessionpb.TimeOutStore{StoreId: 1}) })
	g.after(election/4, g.fillKeys)
	for range g.mix.splits {
		g.after(g.Between(election/2, election), func() { g.split(g.anyTarget()) })
	}
	g.after(election, g.beginCues)
	g.beginMoves()
	g.stallPatienceMicros = g.scale(election/2, 3*election)
	g.watchForStalls(nil)
}

func (g *generator) beginMoves() {
	g.every(g.mix.commandMicros, func() { g.command(g.anyTarget()) })
	g.every(g.mix.changeMicros, func() {
		t := g.near(g.focus)
		g.whenSettled(t, func() { g.change(t) })
	})
	g.every(g.mix.faultMicros, func() { g.fault(g.near(g.anyTarget())) })
}

// change sends one of the run's changes to the target's region, or to all regions at once.
func (g *generator) change(t target) {
	chosen := oneOf(&g.dice, g.mix.changes...)
	if !g.OneIn(4) {
		chosen(t)
		return
	}
	g.inAllRegions(chosen, t)
}

func (g *generator) inAllRegions(m move, t target) {
	for _, r := range slices.Clone(g.cues.regions) {
		t.region = r.GetId()
		m(t)
	}
}

func (g *generator) play(actionsMax int) {
	for len(g.run.Actions) < actionsMax && !g.isStalled && g.isCalm() {
		next := g.endMicros
		if len(g.agenda) > 0 {
			next = min(g.agenda[0].micros, next)
		}
		if !g.guarded(func() { g.w.RunWhile(next, g.cues.isEmpty) }) {
			return
		}
		if !g.cues.isEmpty() {
			g.reactToCues()
			continue
		}
		g.w.RunUntil(next)
		if next == g.endMicros {
			break
		}
		step := g.agenda[0]
		g.agenda = g.agenda[1:]
		step.do()
	}
}

// isCalm reports whether the run may go on.
func (g *generator) isCalm() bool {
	return !g.w.IsFlooded() && (g.continuation == nil || !g.continuation.IsOver())
}

// guarded calls into the world, unless that has panicked. A panic of the generator is not caught.
func (g *generator) guarded(call func()) (isIntact bool) {
	if g.hasPanicked {
		return false
	}
	defer func() { g.hasPanicked = recover() != nil }()
	call()
	return true
}

// act takes an action now, and reports whether the world has accepted it.
func (g *generator) act(body proto.Message) (isAccepted bool) {
	action := sim.NewAction(body)
	if g.continuation != nil && !g.makeTypable(action) {
		return false
	}
	action.ByTime, action.AtMicros = true, g.w.Now()
	g.guarded(func() {
		// A replay takes the action after all that is due at its time.
		g.w.RunUntil(g.w.Now())
		g.run.Actions = append(g.run.Actions, action)
		_, err := g.w.Act(action)
		isAccepted = err == nil
		if !isAccepted {
			g.run.Actions = g.run.Actions[:len(g.run.Actions)-1]
		}
	})
	return isAccepted
}

func (g *generator) after(micros int64, do func()) {
	due := g.w.Now() + micros
	if g.continuation != nil {
		due = g.roundUp(due)
	}
	at := sort.Search(len(g.agenda), func(i int) bool { return g.agenda[i].micros > due })
	g.agenda = slices.Insert(g.agenda, at, plannedStep{due, do})
}

func (g *generator) every(meanMicros int64, do func()) {
	g.after(g.Between(1, 2*meanMicros), func() {
		do()
		g.every(meanMicros, do)
	})
}

func (g *generator) electionMicros() int64 {
	raft := g.run.Config.Raft
	return int64(raft.ElectionTicksMin) * raft.BaseTickMicros
}

func (g *generator) latencyMicros() int64 { return g.run.Config.Network.LatencyMicros }

// roundTripMicros is about how long an entry takes to be committed.
func (g *generator) roundTripMicros() int64 {
	cfg := g.run.Config
	return 2*(g.latencyMicros()+cfg.Raft.ReadyDelayMicros) + cfg.Disk.WriteMicros + cfg.Disk.FsyncMicros + cfg.Disk.JitterMicros
}

func (g *generator) anyStore() uint64 {
	if c := g.continuation; c != nil && len(c.Stores) > 0 && g.OneIn(2) {
		return min(oneOf(&g.dice, c.Stores...), uint64(g.w.Stores()))
	}
	return 1 + g.Below(uint64(g.w.Stores()))
}

func (g *generator) anyTarget() target {
	return target{store: g.anyStore(), other: g.anyStore(), region: oneOf(&g.dice, g.cues.regions...).GetId()}
}

// near returns a target that is mostly the given one, and makes it the focus.
func (g *generator) near(t target) target {
	fallback := g.anyTarget()
	if g.cues.region(t.region) == nil || g.OneIn(8) {
		t.region = fallback.region
	}
	leader := g.w.LeaderOf(t.region)
	if t.other == 0 || t.other == t.store {
		t.other = oneOf(&g.dice, leader, fallback.other)
	}
	if chosen := oneOf(&g.dice, t.store, t.store, t.store, t.other, leader, fallback.store); chosen != 0 && chosen != t.store {
		t.store, t.other = chosen, t.store
	}
	if t.other == 0 || t.other == t.store {
		t.other = 1 + t.store%uint64(g.w.Stores())
	}
	g.focus = t
	return t
}

func (g *generator) regionOf(t target) *metapb.Region { return g.cues.region(t.region) }

// dice adds to a random stream the draws that this package needs.
type dice struct{ random.Stream }

// scale returns a number in [least, most], least > 0. Each order of magnitude is equally likely.
func (d *dice) scale(least, most int64) int64 {
	doublings := bits.Len64(uint64(max(most-1, least) / least))
	from := least << d.Below(uint64(doublings))
	return d.Between(from, max(from, min(2*from, most)))
}

func oneOf[T any](d *dice, choices ...T) T { return choices[d.Below(uint64(len(choices)))] }

// weigh returns some of the choices, and some of those several times.
func weigh[T any](d *dice, choices ...T) (weighted []T) {
	for len(weighted) == 0 {
		for _, choice := range choices {
			for range oneOf(d, 0, 0, 1, 1, 4) {
				weighted = append(weighted, choice)
			}
		}
	}
	return weighted
}
