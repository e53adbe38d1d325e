package shortrun

import (
	"maps"
	"slices"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/sim"
	"raftplay/core/store"
)

// faults are those that Raft and the leases tolerate; see docs/decisions/simulated-faults.md.
type faults struct {
	// A cluster with many faults at once does nothing, so there are at most activeMax.
	active    []*activeFault
	activeMax int
	// credit grows with each tick in which all regions work, and falls by outageCost with each other
	// one. Without credit, no fault may stop a region. Most runs would otherwise spend most of their
	// time without a leader.
	credit, outageCost int
	// network is what the run has between its faults.
	network *sessionpb.Network
	filters []*sessionpb.Filter
	// atReturn has, by store, the actions that wait for the end of its next fault.
	atReturn map[uint64][]proto.Message
	// No other fault begins during a failOver.
	isFailingOver bool
}

type activeFault struct {
	victim uint64
	undo   func()
}

func (g *generator) beginFaults() {
	g.faults.atReturn = map[uint64][]proto.Message{}
	g.faults.activeMax = oneOf(&g.dice, 1, 2, 2, 3, 4)
	g.faults.outageCost = oneOf(&g.dice, 1, 3, 3, 8)
	g.after(g.electionMicros()/4, g.countCredit)
	g.faults.network = g.run.Config.Network
	// Duplicates and a slow disk hardly hinder a cluster, so they can last for the whole run.
	if g.OneIn(3) {
		g.faults.network = proto.CloneOf(g.faults.network)
		g.faults.network.DuplicatePpm = uint32(g.Between(million/8, million))
		g.faults.network.DuplicateDelayMicros = g.scale(g.roundTripMicros(), 4*g.electionMicros())
		g.act(&sessionpb.SetNetwork{Network: g.faults.network})
	}
	if g.OneIn(3) {
		micros := g.scale(g.latencyMicros(), g.electionMicros()/6)
		g.act(&sessionpb.SetDisk{StoreId: g.anyStore(), Disk: &sessionpb.Disk{WriteMicros: micros, FsyncMicros: micros}})
	}
}

func (g *generator) fault(t target) {
	if !g.faults.isFailingOver && len(g.faults.active) < g.faults.activeMax && g.mayHit(t.store) {
		oneOf(&g.dice, g.mix.faults...)(t)
	}
}

func (g *generator) countCredit() {
	if g.worksWithout(0) {
		g.faults.credit++
	} else {
		g.faults.credit -= g.faults.outageCost
	}
	g.after(g.run.Config.Raft.BaseTickMicros, g.countCredit)
}

// hasCredit requires enough for an outage of half an election timeout, or that one has begun.
// A continuation always has credit, because an outage may be what a search is for.
func (g *generator) hasCredit() bool {
	if g.continuation != nil {
		return true
	}
	needed := g.faults.outageCost * int(g.run.Config.Raft.ElectionTicksMin) / 2
	return g.faults.credit >= needed || g.faults.credit > 0 && !g.worksWithout(0)
}

func (g *generator) mayHit(storeID uint64) bool { return g.hasCredit() || g.worksWithout(storeID) }

// worksWithout reports whether every region has a leader and a quorum among the other healthy stores.
func (g *generator) worksWithout(storeID uint64) bool {
	remains := func(id uint64) bool { return id != storeID && g.isHealthy(id) }
	return !slices.ContainsFunc(g.cues.regions, func(r *metapb.Region) bool {
		return !remains(g.w.LeaderOf(r.GetId())) || !region.HasQuorum(r, remains)
	})
}

// lasting begins a fault, which ends after some time or at a cue. It may outlast the run.
func (g *generator) lasting(t target, begin proto.Message, end func()) {
	if !g.act(begin) {
		return
	}
	f := &activeFault{victim: t.store, undo: end}
	g.faults.active = append(g.faults.active, f)
	finish := func() {
		if g.end(f) && g.OneIn(4) {
			g.after(g.scale(g.latencyMicros(), g.electionMicros()), func() { g.hitLeader(t) })
		}
	}
	if !g.hasQuorums() && !g.OneIn(4) {
		// Little happens without a quorum.
		g.endLater(t, min(g.mix.faultMicrosMax, 2*g.electionMicros()), finish)
		return
	}
	g.changeWithout(t, g.Between(g.mix.missedMin, g.mix.missedMax), func() {
		g.endLater(t, g.mix.faultMicrosMax, finish)
	})
}

// end reports whether a fault was still active.
func (g *generator) end(f *activeFault) bool {
	at := slices.Index(g.faults.active, f)
	if at >= 0 {
		g.faults.active = slices.Delete(g.faults.active, at, at+1)
		f.undo()
		g.returned(f.victim)
	}
	return at >= 0
}

// returned takes the actions that have waited for the end of a store's fault.
func (g *generator) returned(storeID uint64) {
	for _, action := range g.faults.atReturn[storeID] {
		g.act(action)
	}
	delete(g.faults.atReturn, storeID)
}

// hitLeader follows the end of a fault, so that its victim is needed before it has caught up.
func (g *generator) hitLeader(t target) {
	if leader := g.w.LeaderOf(t.region); leader != 0 && leader != t.store {
		g.fault(target{store: leader, other: t.store, region: t.region})
	}
}

func (g *generator) hasQuorums() bool {
	return slices.ContainsFunc(g.cues.regions, func(r *metapb.Region) bool { return region.HasQuorum(r, g.isHealthy) })
}

func (g *generator) endLater(t target, microsMax int64, end func()) {
	if g.OneIn(2) {
		end = g.awaitCue(oneOf(&g.dice, t.store, t.other, g.anyStore()), end)
	}
	g.after(g.scale(g.mix.faultMicrosMin, microsMax), end)
}

// changeWithout makes some changes, one after the other, that the victim of a fault misses. If the
// logs are then compacted, only a snapshot can tell it.
func (g *generator) changeWithout(victim target, changes int64, done func()) {
	if changes == 0 {
		done()
		return
	}
	g.whenSettled(victim, func() {
		if changes == 1 && (g.mix.compacts || g.OneIn(2)) {
			g.inAllRegions(g.compact, victim)
		} else {
			g.change(g.missedBy(victim))
		}
		g.after(g.roundTripMicros(), func() { g.changeWithout(victim, changes-1, done) })
	})
}

// missedBy returns the target of a change during a fault. A victim that is to get a snapshot mostly stays a member.
func (g *generator) missedBy(victim target) target {
	if g.mix.compacts {
		return target{store: g.anyStore(), other: victim.other, region: victim.region}
	}
	return oneOf(&g.dice, victim, g.near(victim))
}

func (g *generator) then(actions ...proto.Message) func() {
	return func() {
		for _, a := range actions {
			g.act(a)
		}
	}
}

// Processes, disks and clocks.

func (g *generator) crashOf(storeID uint64) *sessionpb.CrashStore {
	return &sessionpb.CrashStore{StoreId: storeID, Durability: oneOf[sessionpb.CrashDurability](&g.dice, 0, 0, 1, 2)}
}

func (g *generator) crash(t target) {
	crash, restart := g.crashOf(t.store), &sessionpb.RestartStore{StoreId: t.store}
	if !g.OneIn(4) {
		g.lasting(t, crash, g.then(restart))
		g.maybeLoseMessagesFrom(t.store)
		return
	}
	crash.Moment = sessionpb.CrashMoment_CRASH_MOMENT_BEFORE_SYNC
	// If nothing has to be synced, the store is still up at the end.
	g.lasting(t, crash, g.then(g.crashOf(t.store), restart))
}

// maybeLoseMessagesFrom follows a crash: what a store has sent may not have left its machine.
func (g *generator) maybeLoseMessagesFrom(storeID uint64) {
	spared := g.Below(2 * uint64(g.w.Stores()))
	if g.OneIn(3) {
		return
	}
	for _, id := range slices.Sorted(maps.Keys(g.cues.inFlight)) {
		m := g.cues.inFlight[id]
		isRecent := m.GetSentMicros()+2*g.latencyMicros() >= g.w.Now()
		if m.GetFromStore() == storeID && m.GetToStore() != spared && isRecent {
			g.act(&sessionpb.DropMessage{MessageId: id})
		}
	}
}

// reboot is so quick that the store gets the messages which were on their way.
func (g *generator) reboot(t target) {
	if g.mayHit(t.store) && g.act(g.crashOf(t.store)) {
		g.maybeLoseMessagesFrom(t.store)
		g.act(&sessionpb.RestartStore{StoreId: t.store})
	}
}

func (g *generator) failPower(target) {
	for id := range uint64(g.w.Stores()) {
		g.reboot(target{store: id + 1})
	}
}

func (g *generator) failDisk(t target) {
	fault := &sessionpb.FailDisk{StoreId: t.store, Fault: sessionpb.DiskFault(g.Between(1, 3))}
	g.lasting(t, fault, g.then(&sessionpb.FailDisk{StoreId: t.store}, &sessionpb.RestartStore{StoreId: t.store}))
}

func (g *generator) stallDisk(t target) {
	// Half of the stalls outlast the store's timers.
	least := oneOf(&g.dice, 2*g.latencyMicros(), g.electionMicros())
	micros := g.scale(least, sim.Limits().GetDiskMicrosMax())
	disk := &sessionpb.Disk{WriteMicros: oneOf(&g.dice, 0, micros), FsyncMicros: micros}
	g.lasting(t, &sessionpb.SetDisk{StoreId: t.store, Disk: disk}, g.then(&sessionpb.SetDisk{StoreId: t.store}))
}

func (g *generator) pause(t target) {
	g.lasting(t, &sessionpb.PauseStore{StoreId: t.store}, g.then(&sessionpb.ResumeStore{StoreId: t.store}))
}

const million = 1_000_000

func (g *generator) skewClock(t target) {
	skew := &sessionpb.SetClock{StoreId: t.store}
	driftPPM := store.DefaultConfig().ClockDriftPPMMax
	if !g.run.Config.Raft.LeaseReads {
		driftPPM = million / 2
		skew.JumpMicros = oneOf(&g.dice, 0, g.Between(0, 4*g.electionMicros()))
	}
	skew.Clock = &sessionpb.Clock{
		RatePpm:          uint32(million + oneOf(&g.dice, -driftPPM, driftPPM)),
		TickJitterMicros: oneOf(&g.dice, 0, g.Between(0, g.electionMicros())),
	}
	g.lasting(t, skew, g.then(&sessionpb.SetClock{StoreId: t.store, Clock: &sessionpb.Clock{}}))
}

// hurryElection lets a peer campaign as early as the leases allow.
func (g *generator) hurryElection(t target) {
	if raft := g.run.Config.Raft; raft.LeaseReads && g.continuation == nil {
		g.act(&sessionpb.SetElectionTimeout{StoreId: t.store, RegionId: t.region, TimeoutTicks: raft.ElectionTicksMin})
		return
	}
	if g.run.Config.Raft.PreVote || g.hasCredit() {
		g.act(&sessionpb.TimeOutStore{StoreId: t.store, RegionId: t.region})
	}
}

// The network.

// blockLinks cuts or clogs the links between two sides, in one direction or in both.
func (g *generator) blockLinks(t target) {
	inside := []uint64{t.store}
	if g.hasCredit() && g.OneIn(3) {
		inside = append(inside, t.other)
	}
	isOneLink := len(inside) == 1 && g.OneIn(6)
	isOneWay, isInward := g.OneIn(4), g.OneIn(2)
	clogs := g.OneIn(6)
	blocked, restored := &sessionpb.SetLinks{}, &sessionpb.SetLinks{}
	block := func(from, to uint64) {
		blocked.Links = append(blocked.Links, &sessionpb.Link{FromStore: from, ToStore: to, Cut: !clogs, Clogged: clogs})
		restored.Links = append(restored.Links, &sessionpb.Link{FromStore: from, ToStore: to})
	}
	for outer := uint64(1); outer <= uint64(g.w.Stores()); outer++ {
		if slices.Contains(inside, outer) || isOneLink && outer != t.other {
			continue
		}
		for _, inner := range inside {
			if !isOneWay || isInward {
				block(outer, inner)
			}
			if !isOneWay || !isInward {
				block(inner, outer)
			}
		}
	}
	g.lasting(t, blocked, g.then(restored))
}

// cutFromLeader lets a store miss its leader, while it still reaches the others.
func (g *generator) cutFromLeader(t target) {
	leader := g.w.LeaderOf(t.region)
	if t.store == leader {
		t.store, t.other = t.other, t.store
	}
	cut := &sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: leader, ToStore: t.store, Cut: true}}}
	g.lasting(t, cut, g.then(&sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: leader, ToStore: t.store}}}))
}

// cutRegion hides one region from a store.
func (g *generator) cutRegion(t target) {
	g.addFilter(t, &sessionpb.Filter{ToStore: t.store, RegionId: t.region, Action: sessionpb.FilterAction_FILTER_ACTION_DROP})
}

// filterMessages drops or delays what a store gets of one type.
func (g *generator) filterMessages(t target) {
	filter := &sessionpb.Filter{ToStore: t.store, Action: sessionpb.FilterAction_FILTER_ACTION_DROP}
	filter.Type = oneOf(&g.dice, t.messageType, sessionpb.MessageType_MESSAGE_TYPE_APPEND)
	if g.OneIn(3) {
		filter.Action = sessionpb.FilterAction_FILTER_ACTION_DELAY
		filter.DelayMicros = g.scale(g.latencyMicros(), 2*g.electionMicros())
	}
	g.addFilter(t, filter)
}

func (g *generator) addFilter(t target, filter *sessionpb.Filter) {
	f := &g.faults
	f.filters = append(f.filters, filter)
	g.lasting(t, &sessionpb.SetFilters{Filters: slices.Clone(f.filters)}, func() {
		f.filters = slices.DeleteFunc(f.filters, func(other *sessionpb.Filter) bool { return other == filter })
		g.act(&sessionpb.SetFilters{Filters: slices.Clone(f.filters)})
	})
}

func (g *generator) disturbNetwork(t target) {
	usual := g.faults.network
	sometimes := func(mostPPM int64) uint32 { return uint32(oneOf(&g.dice, 0, g.Between(0, mostPPM))) }
	disturbed := &sessionpb.Network{
		LatencyMicros:        usual.LatencyMicros,
		JitterMicros:         usual.JitterMicros,
		LossPpm:              sometimes(million / 3),
		ReorderPpm:           sometimes(million / 2),
		DuplicatePpm:         sometimes(million),
		DuplicateDelayMicros: g.scale(g.latencyMicros(), 2*g.electionMicros()),
		BytesPerSecond:       uint64(oneOf(&g.dice, 0, 0, g.scale(2*valueBytesMax, 32*valueBytesMax))),
	}
	g.lasting(t, &sessionpb.SetNetwork{Network: disturbed}, g.then(&sessionpb.SetNetwork{Network: usual}))
}

// deliverLate holds a message, or a copy of it, until a later cue for its receiver, or until that
// returns from a fault. It then arrives together with other news.
func (g *generator) deliverLate(sent cue) {
	id := sent.messageID
	if !g.OneIn(4) {
		g.act(&sessionpb.DuplicateMessage{MessageId: id})
	}
	if !g.act(&sessionpb.HoldMessage{MessageId: id}) {
		return
	}
	deliver := &sessionpb.DeliverMessage{MessageId: id}
	if g.OneIn(4) {
		g.faults.atReturn[sent.other] = append(g.faults.atReturn[sent.other], deliver)
	} else {
		g.awaitCue(sent.other, g.then(deliver))
	}
}
