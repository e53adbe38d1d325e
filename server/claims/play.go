package main

import (
	"fmt"
	"slices"

	"raftplay/core/event/record"
	"raftplay/core/givenlogs"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
	"raftplay/core/sim/generate"
)

const (
	instantsPerRun = 3
	// laterMicros is how far the near future goes.
	laterMicros = 1_500_000
	// watchMicrosMax is how long a viewer has watched before the first instant.
	watchMicrosMax = 4_000_000
	// movesBetween is the average number of moves between two instants. Most moves happen while something is going on, and so
	// do most instants.
	movesBetween = 150
	// electionTicksMax is how long an election may take in ticks, with some failed attempts.
	electionTicksMax = 500
	// Of givenLogsEvery runs, one starts with given logs.
	givenLogsEvery = 10
	// Of electionRunEvery runs, one has short terms, so that logs conflict.
	electionRunEvery = 8
	// Of asInThePaperEvery runs, one has the paper's settings.
	asInThePaperEvery = 5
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
	p := &position{run: generate.SwarmRun(seed, true)}
	if seed%electionRunEvery == 5 {
		p.run = generate.ElectionRun(seed, true)
	}
	if seed%4 == 0 {
		p.run = generate.BalanceRun(seed, true)
	}
	if draw.OneIn(8) {
		p.run.Config.Bugs = []sessionpb.Bug{readBugs[draw.Below(uint64(len(readBugs)))]}
	}
	if draw.OneIn(8) {
		p.run.Config.Members = 1 // and more join during the run
	}
	viewer := &eventLog{}
	joinMicros, watchMicros := draw.Between(0, draw.Between(0, p.run.NowMicros*9/10)), int64(0)
	if draw.OneIn(2) {
		watchMicros = draw.Between(0, watchMicrosMax)
	}
	fromStart := draw.OneIn(6)
	if seed%givenLogsEvery == 1 {
		giveLogs(seed, p.run.Config)
		fromStart = true // They are soon repaired.
	}
	if seed%asInThePaperEvery == 2 {
		sim.FollowThePaper(p.run.Config.Raft)
	}
	decisions := &raftLines{}
	observers := []sim.Observer{decisions}
	if fromStart {
		joinMicros, observers = 0, append(observers, viewer)
	}
	w := p.start(observers...)
	if !fromStart {
		w.Observe()
	}
	for w.Now() < joinMicros {
		p.move()
	}
	decisions.world = w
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
		moves := draw.Between(1, 2*movesBetween)
		intervention := draw.Between(-moves, moves) // in half of the cases there is none
		for i := range moves {
			seen := len(viewer.events)
			if i == intervention {
				p.intervene(drawIntervention(&draw, w))
			}
			p.move()
			applied = append(applied, appliedEntries(w, viewer.events[seen:])...)
		}
		frame.Events = viewer.events
		s := &situation{
			Seed: seed, Instant: instant, Frame: encode(frame), Applied: applied, RaftLines: decisions.take(),
			Now: encode(w.Keyframe()), Durable: encode(&sessionpb.Keyframe{Stores: w.DurableStates()}),
		}
		viewer.events, frame = nil, &sessionpb.Frame{}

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
		emit(s)
	}
}

func giveLogs(seed uint64, cfg *sessionpb.Config) {
	draw := random.New(seed, "given")
	cfg.Members = 0
	for _, s := range givenlogs.Random(&draw, givenlogs.Size{Servers: int(cfg.Stores), Entries: 8, Terms: 8}) {
		given := &sessionpb.GivenLog{}
		for _, term := range s.Log {
			given.Terms = append(given.Terms, uint32(term))
		}
		cfg.GivenLogs = append(cfg.GivenLogs, given)
	}
}

// readBugs let a store read without asking a quorum. The page must not claim that a quorum was asked.
var readBugs = []sessionpb.Bug{
	sessionpb.Bug_BUG_STALE_READ, sessionpb.Bug_BUG_READ_BEFORE_APPLY, sessionpb.Bug_BUG_LEASE_WITHOUT_QUORUM, sessionpb.Bug_BUG_LEASE_KEPT_AT_TRANSFER,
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
			mustGet(w.Act(sim.NewAction(&sessionpb.CrashStore{StoreId: id})))
		}
	}
	mustGet(w.Act(sim.NewAction(&sessionpb.Heal{StoreIds: others})))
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

// drawIntervention returns an action that the generated runs hardly contain.
func drawIntervention(draw *random.Stream, w *sim.World) *sessionpb.Action {
	leader := w.Leader()
	storeID := 1 + draw.Below(uint64(w.Stores()))
	if leader == 0 {
		leader = storeID
	}
	messages := w.Keyframe().Messages
	messageID := uint64(1)
	if len(messages) > 0 {
		messageID = messages[draw.Below(uint64(len(messages)))].Id
	}
	switch draw.Below(9) {
	case 0, 1, 2:
		filter := &sessionpb.Filter{Type: sessionpb.MessageType(draw.Below(9)), Action: sessionpb.FilterAction(1 + draw.Below(4)), DelayMicros: draw.Between(1_000, 500_000)}
		if draw.OneIn(3) {
			filter.FromStore = storeID
		}
		return sim.NewAction(&sessionpb.SetFilters{Filters: []*sessionpb.Filter{filter}})
	case 3:
		return sim.NewAction(&sessionpb.PauseStore{StoreId: leader})
	case 4:
		return sim.NewAction(&sessionpb.CrashStore{StoreId: storeID, Moment: sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC, Durability: sessionpb.CrashDurability(draw.Below(3))})
	case 5:
		return sim.NewAction(&sessionpb.FailDisk{StoreId: storeID, Fault: sessionpb.DiskFault(1 + draw.Below(3))})
	case 6:
		return sim.NewAction(&sessionpb.HoldMessage{MessageId: messageID})
	case 7:
		return sim.NewAction(&sessionpb.DelayMessage{MessageId: messageID, DelayMicros: draw.Between(1_000, 500_000)})
	default:
		return sim.NewAction(&sessionpb.TimeOutStore{StoreId: storeID})
	}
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
