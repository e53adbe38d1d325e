package main

import (
	"fmt"
	"slices"

	"raftplay/core/event/record"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
)

const (
	instantsPerRun = 3
	// laterMicros is how far the near future goes.
	laterMicros = 1_500_000
	// watchMicrosMax is how long a viewer has watched before the first instant.
	watchMicrosMax = 4_000_000
	// electionTicksMax is how long an election may take in ticks, with some failed attempts.
	electionTicksMax = 500
)

// play plays a run up to a random position, where a viewer joins, and then calls emit at several instants. Before each of them,
// a user intervenes in some of the runs. Some viewers have watched for longer, or from the start, and know the causes of more.
func play(seed uint64, emit func(*situation)) {
	defer func() {
		if reason := recover(); reason != nil {
			panic(fmt.Sprintf("seed %d: %v", seed, reason))
		}
	}()
	draw := random.New(seed, "claims")
	p := &position{run: drawRun(seed)}
	viewer := &eventLog{}
	joinMicros, watchMicros := draw.Between(0, draw.Between(0, p.run.NowMicros*9/10)), int64(0)
	if draw.OneIn(2) {
		watchMicros = draw.Between(0, watchMicrosMax)
	}
	// Given logs are soon repaired.
	fromStart := draw.OneIn(6) || len(p.run.Config.GivenLogs) > 0
	rafts := newRaftObserver()
	observers := []sim.Observer{rafts}
	if fromStart {
		joinMicros, observers = 0, append(observers, viewer)
	}
	w := p.start(observers...)
	rafts.world = w
	if !fromStart {
		w.Observe()
	}
	for w.Now() < joinMicros {
		// The viewer sees replies that raft has made earlier, and that have waited for the disk.
		rafts.keepsLines = w.Now() >= joinMicros-laterMicros
		p.move()
	}
	rafts.keepsLines = true
	frame := &sessionpb.Frame{}
	if !fromStart {
		w.Observe(viewer)
		frame.Keyframe = w.Keyframe()
	}
	for w.Now() < joinMicros+watchMicros {
		p.move()
	}
	for instant := range instantsPerRun {
		var applied []appliedEntry
		seen := len(viewer.events)
		readApplied := func() {
			applied = append(applied, appliedEntries(w, viewer.events[seen:])...)
			seen = len(viewer.events)
		}
		p.beforeMove = readApplied
		episode{position: p, world: w, rafts: rafts, draw: &draw}.play()
		readApplied()
		frame.Events = viewer.events
		s := &situation{
			Seed: seed, Instant: instant, Frame: encode(frame), Applied: applied, decisions: rafts.take(),
			Now: encode(w.Keyframe()), Durable: encode(&sessionpb.Keyframe{Stores: w.DurableStates()}),
		}
		viewer.events, frame = nil, &sessionpb.Frame{}
		ends := logEnds{}
		ends.askRunning(w)

		// What follows without intervention is seen in another world at the same position, except at the last instant.
		undisturbed := w
		if instant == instantsPerRun-1 {
			s.Inside = p.lookInside(seed)
			s.Lost, s.AfterLoss = p.loseStores(&draw)
		} else {
			undisturbed = p.replay()
		}
		future := &eventLog{wanted: decides}
		undisturbed.Observe(future)
		undisturbed.RunUntil(undisturbed.Now() + laterMicros)
		s.Future, s.Later = encode(&sessionpb.Frame{Events: future.events}), encode(undisturbed.Keyframe())
		ends.askOthers(undisturbed)
		s.Logs = ends.logs(ruleChanges(p.run.Config))
		emit(s)
	}
}

// position is how far a run has been played: the number of moves, which are steps and actions, and what a user did in between.
type position struct {
	run           *sessionpb.Run
	player        *sim.Player
	moves         int
	interventions []intervention
	// beforeMove is called before each move, unless nil.
	beforeMove func()
}

type intervention struct {
	afterMoves int
	action     *sessionpb.Action
}

func (p *position) start(observers ...sim.Observer) *sim.World {
	p.player = mustGet(sim.NewPlayer(p.run, observers...))
	return p.player.World
}

func (p *position) move() {
	if p.beforeMove != nil {
		p.beforeMove()
	}
	p.moves++
	mustGet(p.player.Next())
}

// intervene does what a user could do now. The action may be refused.
func (p *position) intervene(a *sessionpb.Action) {
	_, _ = p.player.World.Act(a)
	p.interventions = append(p.interventions, intervention{p.moves, a})
}

// replay returns another world at the same position.
func (p *position) replay() *sim.World {
	again := &position{run: p.run}
	w := again.start()
	again.catchUp(p)
	return w
}

// catchUp plays a run that has just started up to the position of another.
func (p *position) catchUp(other *position) {
	for _, next := range other.interventions {
		for p.moves < next.afterMoves {
			p.move()
		}
		p.intervene(next.action)
	}
	for p.moves < other.moves {
		p.move()
	}
}

// loseStores loses a minority of the stores in another world at the same position, ends all faults of the others, and lets them
// recover.
func (p *position) loseStores(draw *random.Stream) (lost []uint64, after []byte) {
	w := p.replay()
	count := 1 + draw.Below(uint64(max(1, w.Stores()/2)))
	var others []uint64
	for id := uint64(1); id <= uint64(w.Stores()); id++ {
		// Each store is among the lost ones with the same chance.
		if draw.Below(uint64(w.Stores())-id+1) >= count-uint64(len(lost)) {
			others = append(others, id)
			continue
		}
		lost = append(lost, id)
		if w.Store(id) != nil {
			must(w.Crash(id))
		}
	}
	must(w.Heal(others...))
	recovery := mustGet(w.StartRecovery(0, true))
	for mustGet(recovery.Next()) {
	}
	// While the last region recovers, an election may begin in another.
	for range electionTicksMax {
		if !slices.ContainsFunc(recovery.Result().Regions, func(r *sessionpb.RegionRecovery) bool { return r.Serves && r.LeaderStore == 0 }) {
			break
		}
		w.RunUntil(w.Now() + p.run.Config.Raft.BaseTickMicros)
	}
	return lost, encode(w.Keyframe())
}

// eventLog is an observer that keeps the events that are wanted, or all.
type eventLog struct {
	events []*sessionpb.Event
	wanted func(*sessionpb.Event) bool
}

func (l *eventLog) Event(e *sessionpb.Event) {
	if l.wanted == nil || l.wanted(e) {
		l.events = append(l.events, e)
	}
}

// decides reports whether a future event can confirm or refute a claim.
func decides(e *sessionpb.Event) bool {
	switch e.Body.(type) {
	case *sessionpb.Event_MessageDelivered, *sessionpb.Event_MessageLost, *sessionpb.Event_MessageHeld, *sessionpb.Event_Synced, *sessionpb.Event_Committed,
		*sessionpb.Event_StoreCrashed, *sessionpb.Event_StoreStopped:
		return true
	case *sessionpb.Event_MessageSent:
		return len(e.GetMessageSent().GetMessage().GetEntryTerms()) > 0
	}
	return false
}

// appliedEntries returns the entries that were applied in some events, as the stores' logs have them now.
func appliedEntries(w *sim.World, events []*sessionpb.Event) (entries []appliedEntry) {
	cache := record.EntryCache{Given: sim.GivenEntries(w.Config())}
	for _, e := range events {
		a := e.GetApplied()
		if a == nil || w.Store(e.StoreId) == nil {
			continue
		}
		log, err := w.Store(e.StoreId).Entries(a.RegionId, a.Index, a.Index+1)
		if err != nil || len(log) != 1 {
			continue // compacted since
		}
		entries = append(entries, appliedEntry{Seq: e.Seq, Entry: encode(cache.One(a.RegionId, log[0]))})
	}
	return entries
}
