package shortrun

import (
	"slices"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/sim"
	"raftplay/internal/generate/typed"
)

// Continuation says how to go on with somebody's run. All actions that are drawn for it can be
// typed on the page, and Raft tolerates them.
type Continuation struct {
	// Seed and Number determine what is drawn.
	Seed, Number uint64
	// Stores, Keys and Values are preferred. Stores that do not exist yet are added, up to StoresMin.
	Stores       []uint64
	Keys, Values []string
	StoresMin    int
	// IsBrief asks for a few moves only, because the run is near its goal.
	IsBrief bool
	// Before are the actions that earlier continuations have added.
	Before []*sessionpb.Action
	// IsOver ends the run.
	IsOver func() bool
}

// typedActionsMax bounds what has to be shrunk.
const typedActionsMax = 150

// Continue plays a world on, and returns the actions that it has drawn, at their times. The
// observers are those of the world. If a store panics, the world must not go on.
func Continue(w *sim.World, c Continuation, observers ...sim.Observer) []*sessionpb.Action {
	g := &generator{
		dice:         dice{random.New(c.Seed, "continuation", c.Number)},
		w:            w,
		run:          &sessionpb.Run{Config: w.Config()},
		continuation: &c,
	}
	g.cues.inFlight = map[uint64]*sessionpb.Message{}
	g.faults.atReturn = map[uint64][]proto.Message{}
	now := w.Keyframe()
	for _, m := range now.GetMessages() {
		g.cues.inFlight[m.GetId()] = m
	}
	for _, s := range now.GetStores() {
		for _, p := range s.GetPeers() {
			if !p.GetUninitialized() {
				g.cues.learn(p.GetRegion())
			}
		}
	}
	if len(g.cues.regions) == 0 {
		return nil // Every disk was wiped.
	}
	w.Observe(append(slices.Clip(observers), &g.cues)...)
	g.beginContinuation()
	g.play(typedActionsMax)
	g.guarded(func() { w.Observe(observers...) })
	return g.run.Actions
}

func (g *generator) beginContinuation() {
	g.focus = g.anyTarget()
	g.beginTypedClients()
	g.after(0, g.addMissingStores)
	plan := oneOf(&g.dice, g.planSingleMoves, g.planShortTerms, g.planShortTerms, g.planTheme)
	if g.continuation.IsBrief && !g.OneIn(3) {
		plan = g.planSingleMoves
	}
	plan()
}

func (g *generator) addMissingStores() {
	for range g.continuation.StoresMin - g.w.Stores() {
		g.act(&sessionpb.AddStore{})
	}
}

// planTheme plans what a run of the swarm does, with the faults that can be typed.
func (g *generator) planTheme() {
	d, election := &g.dice, g.electionMicros()
	t := oneOf(d, mixed, snapshots, membership, leadership, leadership, failovers)
	g.mix = g.drawMix(t)
	g.mix.faults = weigh[move](d, g.crash, g.crash, g.partitionForAWhile, g.partitionForAWhile, g.cutFromLeader,
		g.pause, g.stallDisk, g.filterMessages, g.failPower)
	g.mix.faultMicros = min(g.mix.faultMicros, 2*election)
	g.faults.activeMax = oneOf(d, 1, 2, 3, 4)
	g.endMicros = g.w.Now() + g.Between(4, 10)*election
	if g.OneIn(2) {
		g.after(g.Between(0, election), g.mend)
	}
	g.awaitLeader(func() {
		g.beginCues()
		g.beginMoves()
		if t == membership && g.OneIn(2) {
			g.act(&sessionpb.AddStore{})
		}
	})
}

// awaitLeader lets something happen once there is a leader, or no longer any hope of one.
func (g *generator) awaitLeader(do func()) {
	g.whenSettled(target{region: sim.FirstRegionID}, func() { g.after(0, do) })
}

// planSingleMoves plans a few moves that nothing undoes, and then only waits.
func (g *generator) planSingleMoves() {
	d, election := &g.dice, g.electionMicros()
	acts := func(body func(t target) proto.Message) move {
		return func(t target) { g.act(body(t)) }
	}
	moves := weigh[move](d,
		g.command, g.command, g.command, g.burst, g.partition, g.partition, g.transfer, g.compact, g.split, g.changeMembers,
		g.changeMembers, g.slowDisk, g.cutOneLink,
		func(target) { g.mend() },
		func(target) { g.mend() },
		acts(func(t target) proto.Message { return g.crashOf(t.store) }),
		acts(func(t target) proto.Message {
			return &sessionpb.CrashStore{StoreId: t.store, Moment: sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC}
		}),
		acts(func(t target) proto.Message { return &sessionpb.PauseStore{StoreId: t.store} }),
		acts(func(t target) proto.Message { return &sessionpb.TimeOutStore{StoreId: t.store, RegionId: t.region} }),
		acts(func(target) proto.Message {
			return oneOf[proto.Message](d, &sessionpb.Balance{}, &sessionpb.AddStore{})
		}),
	)
	if g.OneIn(2) {
		moves = []move{oneOf(d, moves...), oneOf(d, moves...), oneOf(d, moves...)}
	}
	count := g.scale(1, 24)
	if g.continuation.IsBrief {
		count = oneOf[int64](d, 0, 1, 1, 1, 2, 2, 3, 6, 12)
	}
	gapMicrosMax := oneOf(d, g.roundTripMicros(), 4*g.roundTripMicros(), election, 3*election)
	plan := func() {
		var micros int64
		for range count {
			micros += oneOf(d, 0, g.scale(g.latencyMicros()/2, gapMicrosMax), g.Between(0, gapMicrosMax))
			g.after(micros, func() { oneOf(d, moves...)(oneOf(d, g.anyTarget(), g.near(g.focus))) })
		}
		g.endMicros = g.w.Now() + micros + g.scale(election/2, 6*election)
	}
	g.endMicros = g.w.Now() + (settleElectionsMax+1)*election
	if g.continuation.IsBrief || g.OneIn(4) {
		plan()
	} else {
		g.awaitLeader(plan)
	}
}

// mend ends a fault that the run has, whoever has caused it.
func (g *generator) mend() {
	mends := []proto.Message{&sessionpb.Heal{}}
	for id := uint64(1); id <= uint64(g.w.Stores()); id++ {
		switch {
		case g.w.Store(id) == nil:
			mends = append(mends, &sessionpb.RestartStore{StoreId: id})
		case g.w.Paused(id):
			mends = append(mends, &sessionpb.ResumeStore{StoreId: id})
		}
	}
	g.act(oneOf(&g.dice, mends...))
}

func (g *generator) slowDisk(t target) {
	micros := g.scale(g.roundTripMicros(), sim.Limits().GetDiskMicrosMax())
	g.act(&sessionpb.SetDisk{StoreId: t.store, Disk: &sessionpb.Disk{FsyncMicros: micros}})
}

func (g *generator) cutOneLink(t target) {
	clogs := g.OneIn(4)
	g.act(&sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: t.store, ToStore: t.other, Cut: !clogs, Clogged: clogs}}})
}

func (g *generator) partition(t target) { g.act(g.drawPartition(t)) }

func (g *generator) partitionForAWhile(t target) {
	g.lasting(t, g.drawPartition(t), g.then(&sessionpb.Heal{}))
}

// drawPartition mostly leaves the target alone, or with one other store.
func (g *generator) drawPartition(t target) *sessionpb.Partition {
	side := []uint64{t.store}
	for range oneOf(&g.dice, 0, 0, 0, 1, 1, 2) {
		side = append(side, g.anyStore())
	}
	p := g.partitionOf(side)
	if len(p.Groups) == 2 && g.OneIn(5) {
		p.Kind = sessionpb.PartitionKind_PARTITION_KIND_ONE_WAY
		if g.OneIn(2) {
			slices.Reverse(p.Groups)
		}
	}
	return p
}

// partitionOf returns the partition with some groups, and one more for the remaining stores. A
// store that is named twice is in the first of its groups.
func (g *generator) partitionOf(groups ...[]uint64) *sessionpb.Partition {
	members := make([][]uint64, len(groups)+1)
	for id := uint64(1); id <= uint64(g.w.Stores()); id++ {
		at := slices.IndexFunc(groups, func(group []uint64) bool { return slices.Contains(group, id) })
		if at < 0 {
			at = len(groups)
		}
		members[at] = append(members[at], id)
	}
	p := &sessionpb.Partition{Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC}
	for _, ids := range members {
		if len(ids) > 0 {
			p.Groups = append(p.Groups, &sessionpb.PartitionGroup{StoreIds: ids})
		}
	}
	return p
}

// roundUp returns a time that the page shows exactly, unless the network is too fast for that.
func (g *generator) roundUp(micros int64) int64 {
	const millisecond = 1_000
	if g.latencyMicros() < 2*millisecond {
		return micros
	}
	return (micros + millisecond - 1) / millisecond * millisecond
}

// makeTypable changes an action of the swarm into the nearest one that can be typed. It reports
// whether there is one, and whether Raft and the leases tolerate it.
func (g *generator) makeTypable(action *sessionpb.Action) bool {
	cfg := g.w.Config()
	switch a := action.GetAction().(type) {
	case *sessionpb.Action_Propose:
		request := a.Propose.GetRequest()
		a.Propose = typed.Propose(a.Propose.GetStoreId(), request, g.cues.region(request.GetHeader().GetRegionId()))
	case *sessionpb.Action_SetDisk:
		if disk := a.SetDisk.GetDisk(); disk != nil {
			a.SetDisk.Disk = typed.SlowDisk(cfg, g.roundUp(disk.GetFsyncMicros()))
		}
	case *sessionpb.Action_SetFilters:
		// A command adds one filter, or removes all.
		drawn := a.SetFilters.GetFilters()
		a.SetFilters = &sessionpb.SetFilters{}
		if len(drawn) > len(cfg.GetFilters()) {
			added := proto.CloneOf(drawn[len(drawn)-1])
			added.DelayMicros = g.roundUp(added.DelayMicros)
			a.SetFilters.Filters = append([]*sessionpb.Filter{added}, cfg.GetFilters()...)
		}
	}
	isTolerated := len(sim.ViolatedAssumptions(cfg, action)) == 0 && !g.endangersLease(action)
	return isTolerated && typed.Line(action, cfg) != ""
}

// endangersLease reports whether the run would both fire a timer early and read by lease. A lease
// relies on the timers.
func (g *generator) endangersLease(action *sessionpb.Action) bool {
	firesTimer := func(a *sessionpb.Action) bool { return a.GetTimeOutStore() != nil }
	readsByLease := func(a *sessionpb.Action) bool {
		return a.GetPropose().GetRequest().GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_LEASE
	}
	has := func(is func(*sessionpb.Action) bool) bool {
		return slices.ContainsFunc(g.continuation.Before, is) || slices.ContainsFunc(g.run.Actions, is)
	}
	return firesTimer(action) && has(readsByLease) || readsByLease(action) && has(firesTimer)
}
