package shortrun

import (
	"cmp"
	"slices"

	"go.etcd.io/raft/v3"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/sim"
)

// In a run of short terms, one majority after the other elects a leader, which is cut off within a
// few round trips. So logs drift apart, as in the paper's Figures 7 and 8. After faults at random
// times, a new leader nearly always repairs the logs first. generate.Elections has the same idea,
// but must guess when a candidate has won.

const (
	termsMin, termsMax = 3, 6
	// campaignElectionsMax is enough for the voters' promise to their last leader to end, and for a timer to fire.
	campaignElectionsMax = 3
	// hurriedTimeoutsMax is by how many terms a candidate catches up at most.
	hurriedTimeoutsMax = 4
)

// shortTerms is how a run of short terms differs from others, and how far it has got.
type shortTerms struct {
	// hurries is false if the run leaves the timers alone.
	hurries bool
	// ignoresLogs lets any store campaign, as if there were no election restriction.
	ignoresLogs bool
	// hasRivals lets two stores take turns, so that their logs drift far apart.
	hasRivals bool
	// reignMicros is for how long each leader keeps its voters. If it is negative, that is drawn for each.
	reignMicros int64
	endings     []ending
	// extras is what else happens to the leaders.
	extras []move

	// count is the number of elections so far, and countMax that of the whole run.
	count, countMax int64
	// leader is that of the last term, and rival the one before it.
	leader, rival uint64
	// voters are those of the last election.
	voters      []uint64
	logEnds     map[uint64]logEnd
	lateReplies *lateReplies
}

// ending is what happens to a leader. It returns how much longer than usual that takes.
type ending func(leader uint64) (micros int64)

type logEnd struct{ term, index uint64 }

// lateReplies wait on a clogged link since one of the run's terms.
type lateReplies struct {
	from, leader uint64
	term         int64
}

func (g *generator) planShortTerms() {
	d := &g.dice
	// A cut just after a round trip lets the leader hear its voters, but not answer them.
	afterReplies := g.roundTripMicros() + g.latencyMicros()/2
	g.terms = shortTerms{
		hurries:     !g.OneIn(8),
		ignoresLogs: g.OneIn(6),
		hasRivals:   !g.OneIn(4),
		reignMicros: oneOf(d, 0, 0, afterReplies, afterReplies, -1),
		endings: oneOf(d,
			[]ending{g.isolateLeader},
			[]ending{g.isolateLeader},
			[]ending{g.isolateLeader, g.repairLogs, g.holdReplies},
			weigh[ending](d, g.isolateLeader, g.silenceLeader, g.crashLeader, g.pauseLeader, g.repairLogs)),
		countMax: g.Between(termsMin, termsMax),
		logEnds:  map[uint64]logEnd{},
	}
	if g.OneIn(4) {
		g.terms.extras = weigh[move](d, g.command, g.command, g.reboot, g.changeMembers, g.transfer, g.compact)
	}
	g.endMicros = g.w.Now() + (g.terms.countMax+1)*(campaignElectionsMax+1)*g.electionMicros()
	if leader := g.w.Leader(); leader != 0 && !g.OneIn(4) {
		g.after(0, func() { g.reign(leader) })
	} else {
		g.after(0, g.beginTerm)
	}
}

// beginTerm connects a majority, and waits until it has a new leader.
func (g *generator) beginTerm() {
	if g.terms.count == g.terms.countMax {
		g.act(&sessionpb.Heal{})
		g.endMicros = g.w.Now() + oneOf[int64](&g.dice, 1, 1, 1, campaignElectionsMax)*g.electionMicros()
		return
	}
	g.terms.count++
	g.noteLogEnds()
	candidate, voters := g.drawElection()
	g.terms.voters = voters
	g.connectOnly(voters)
	for _, id := range voters {
		g.revive(id)
	}
	hasEnded := false
	end := func(next func()) {
		if !hasEnded {
			hasEnded, g.cues.atElection = true, nil
			next()
		}
	}
	g.cues.atElection = func(leader uint64) { end(func() { g.reign(leader) }) }
	g.after(campaignElectionsMax*g.electionMicros(), func() { end(g.beginTerm) })
	if !g.terms.hurries {
		return
	}
	var waitMicros int64
	if raft := g.run.Config.Raft; raft.CheckQuorum && g.w.Now() > 0 {
		waitMicros = g.electionMicros()
	}
	var hurry func(timeoutsLeft int)
	hurry = func(timeoutsLeft int) {
		if hasEnded || timeoutsLeft == 0 {
			return
		}
		// A candidate that still leads an old term first has to hear of a newer one.
		if !g.leads(candidate) {
			g.act(&sessionpb.TimeOutStore{StoreId: candidate, RegionId: sim.FirstRegionID})
			timeoutsLeft--
		}
		g.after(3*g.roundTripMicros(), func() { hurry(timeoutsLeft) })
	}
	g.after(waitMicros, func() { hurry(hurriedTimeoutsMax) })
}

func (g *generator) revive(storeID uint64) {
	switch {
	case g.w.Store(storeID) == nil:
		g.act(&sessionpb.RestartStore{StoreId: storeID})
	case g.w.Paused(storeID):
		g.act(&sessionpb.ResumeStore{StoreId: storeID})
	}
}

func (g *generator) leads(storeID uint64) bool {
	s := g.w.Store(storeID)
	if s == nil {
		return false
	}
	role, _, _ := s.Role(sim.FirstRegionID)
	return role == raft.StateLeader
}

// drawElection returns a candidate, and a majority that it is part of. Mostly these would all vote
// for it. Any store that can win is as likely as the one with the newest log.
func (g *generator) drawElection() (candidate uint64, majority []uint64) {
	var voters []uint64
	for _, id := range region.Voters(g.cues.region(sim.FirstRegionID))[0] {
		voters = slices.Insert(voters, int(g.Below(uint64(len(voters)+1))), id)
	}
	if !g.OneIn(4) {
		// The stores that lead come last, so that they go on by themselves.
		voters = putLast(voters, g.leads)
	}
	candidates := voters
	if terms := &g.terms; terms.hasRivals {
		candidates = putLast(voters, func(id uint64) bool { return terms.logEnds[id] == terms.logEnds[terms.leader] })
		candidates = putLast(candidates, func(id uint64) bool { return id != terms.rival })
	}
	quorum := len(voters)/2 + 1
	size := quorum + oneOf(&g.dice, 0, 0, 0, 0, 0, 1)
	for _, id := range candidates {
		isAhead := func(other uint64) bool { return other == id || g.hasNewerLog(other, id) }
		supporters := append([]uint64{id}, slices.DeleteFunc(slices.Clone(voters), isAhead)...)
		if g.terms.ignoresLogs {
			supporters = putLast(voters, func(other uint64) bool { return other != id })
		}
		if len(supporters) >= quorum && id != g.terms.leader {
			return id, supporters[:min(size, len(supporters))]
		}
	}
	return g.anyStore(), voters
}

// putLast returns a list in which some stores come after the others, in their old order.
func putLast(ids []uint64, isLast func(uint64) bool) []uint64 {
	first := slices.DeleteFunc(slices.Clone(ids), isLast)
	return append(first, slices.DeleteFunc(slices.Clone(ids), func(id uint64) bool { return !isLast(id) })...)
}

// hasNewerLog goes by what was last seen of stores that are down.
func (g *generator) hasNewerLog(a, b uint64) bool {
	ends := g.terms.logEnds
	return cmp.Or(cmp.Compare(ends[a].term, ends[b].term), cmp.Compare(ends[a].index, ends[b].index)) > 0
}

func (g *generator) noteLogEnds() {
	for id := uint64(1); id <= uint64(g.w.Stores()); id++ {
		if s := g.w.Store(id); s != nil {
			index, term := s.LogEnd(sim.FirstRegionID)
			g.terms.logEnds[id] = logEnd{term: term, index: index}
		}
	}
}

// connectOnly isolates every other store.
func (g *generator) connectOnly(ids []uint64) {
	groups := [][]uint64{ids}
	for id := uint64(1); id <= uint64(g.w.Stores()); id++ {
		groups = append(groups, []uint64{id})
	}
	if !g.act(g.partitionOf(groups...)) {
		g.act(&sessionpb.Heal{}) // All stores are on one side.
	}
}

// reign lets a new leader write, and ends its term in one of the run's ways.
func (g *generator) reign(leader uint64) {
	d, terms, roundTrip := &g.dice, &g.terms, g.roundTripMicros()
	endMicros := terms.reignMicros
	// A leader that returns has old entries to send, and can be stopped after any of them.
	if endMicros < 0 || leader == terms.rival && g.OneIn(3) {
		endMicros = oneOf(d, 0, g.Between(0, 4*roundTrip), g.Between(2*roundTrip, 4*roundTrip), g.Between(0, g.electionMicros()/2))
	}
	terms.leader, terms.rival = leader, terms.leader
	for range oneOf(d, 0, 0, 1, 1, 3) {
		g.after(oneOf(d, endMicros, g.Between(0, endMicros)), func() { g.writeAt(leader) })
	}
	g.after(endMicros, func() {
		nextMicros := oneOf(d, terms.endings...)(leader)
		nextMicros += oneOf(d, 4*roundTrip, g.Between(0, 5*roundTrip), g.Between(0, g.electionMicros()/2))
		if late := terms.lateReplies; late != nil && late.leader == leader && late.term < terms.count {
			terms.lateReplies = nil
			repaired := &sessionpb.Link{FromStore: late.from, ToStore: leader}
			g.after(nextMicros, g.then(&sessionpb.SetLinks{Links: []*sessionpb.Link{repaired}}))
		}
		for range min(len(terms.extras), int(g.Below(4))) {
			t := target{store: leader, other: g.anyStore(), region: sim.FirstRegionID}
			g.after(g.Between(0, nextMicros), func() { oneOf(d, terms.extras...)(g.near(t)) })
		}
		g.after(nextMicros, g.beginTerm)
	})
}

func (g *generator) writeAt(storeID uint64) {
	key := oneOf(&g.dice, g.clients.keys...)
	g.act(&sessionpb.Propose{StoreId: storeID, Request: sim.NewCommand(g.put([]byte(key)))})
}

// isolateLeader leaves a leader alone, or with one other store: mostly one that has much to learn.
func (g *generator) isolateLeader(leader uint64) int64 {
	g.connectOnly([]uint64{leader, oneOf(&g.dice, leader, g.drawFriend(leader))})
	return 0
}

func (g *generator) drawFriend(leader uint64) uint64 {
	friend := g.anyStore()
	for range oneOf(&g.dice, 0, 2, 2) * g.w.Stores() {
		if other := g.anyStore(); other != leader && (friend == leader || g.hasNewerLog(friend, other)) {
			friend = other
		}
	}
	return friend
}

// silenceLeader still lets a leader hear what was on its way.
func (g *generator) silenceLeader(leader uint64) int64 {
	p := g.partitionOf([]uint64{leader})
	p.Kind = sessionpb.PartitionKind_PARTITION_KIND_ONE_WAY
	g.act(p)
	return 0
}

func (g *generator) crashLeader(leader uint64) int64 {
	g.noteLogEnds()
	g.act(g.crashOf(leader))
	g.maybeLoseMessagesFrom(leader)
	return 0
}

func (g *generator) pauseLeader(leader uint64) int64 {
	g.act(&sessionpb.PauseStore{StoreId: leader})
	return 0
}

// repairLogs lets a leader notice the stores that follow its rival, and replace their entries.
func (g *generator) repairLogs(leader uint64) int64 {
	g.connectOnly(append([]uint64{leader, g.terms.rival}, g.terms.voters...))
	raft := g.run.Config.Raft
	return int64(raft.HeartbeatTicks)*raft.BaseTickMicros + 2*g.roundTripMicros()
}

// holdReplies leaves a leader with one other store, whose replies arrive when it leads again.
func (g *generator) holdReplies(leader uint64) int64 {
	if g.terms.lateReplies != nil {
		return oneOf(&g.dice, g.terms.endings...)(leader)
	}
	friend := g.drawFriend(leader)
	g.connectOnly([]uint64{leader, friend})
	g.terms.lateReplies = &lateReplies{from: friend, leader: leader, term: g.terms.count}
	// Until the first reply, a leader sends no further entries.
	probeMicros := 2 * g.roundTripMicros()
	g.after(probeMicros, func() {
		g.act(&sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: friend, ToStore: leader, Clogged: true}}})
		for range g.Between(1, 4) {
			g.writeAt(leader)
		}
	})
	return probeMicros
}
