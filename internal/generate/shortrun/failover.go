package shortrun

import (
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// failOver lets a leader fail in the middle of a change, so that each member knows something else of
// it. All other faults end, and the leader crashes at once or after a lull. It returns only once the rest
// works again. A crash alone rarely tests that: the leader has told everybody the same, or is back too soon.
func (g *generator) failOver(t target) {
	leader := g.w.LeaderOf(t.region)
	if g.faults.isFailingOver || !g.isSettled(t.region) {
		return
	}
	g.faults.isFailingOver = true
	oneOf(&g.dice, g.changeMembers, g.changeMembers, g.changeMembers, g.split)(t)
	span := oneOf[int64](&g.dice, 1, 1, 1, 2, 3) * g.roundTripMicros()
	for range oneOf(&g.dice, 0, 1, 2, 3) {
		g.after(g.Between(0, span), func() {
			g.act(&sessionpb.Propose{Request: sim.NewCommand(g.put(g.keyIn(t, g.clients.keys))), WithoutSession: true})
		})
	}
	for id := uint64(1); id <= uint64(g.w.Stores()); id++ {
		if id != leader && !g.OneIn(8) {
			g.after(g.Between(0, span), func() { g.muffle(leader, id) })
		}
	}
	heartbeatMicros := int64(g.run.Config.Raft.HeartbeatTicks) * g.run.Config.Raft.BaseTickMicros
	g.after(span+g.Between(0, 4*heartbeatMicros), func() { g.replaceLeader(leader) })
}

// muffle drops what one store sends another, or only its appends, as a link does that loses large packets.
func (g *generator) muffle(from, to uint64) {
	filter := &sessionpb.Filter{FromStore: from, ToStore: to, Action: sessionpb.FilterAction_FILTER_ACTION_DROP}
	filter.Type = oneOf(&g.dice, 0, sessionpb.MessageType_MESSAGE_TYPE_APPEND)
	g.faults.filters = append(g.faults.filters, filter)
	g.act(&sessionpb.SetFilters{Filters: slices.Clone(g.faults.filters)})
}

func (g *generator) replaceLeader(leader uint64) {
	for _, f := range slices.Clone(g.faults.active) {
		g.end(f)
	}
	g.faults.filters = nil
	g.act(&sessionpb.SetFilters{})
	if g.OneIn(3) && !g.lull() {
		return
	}
	g.act(g.crashOf(leader))
	// Followers that still apply what has arrived would look like progress.
	g.after(2*g.roundTripMicros(), func() {
		if g.outwait(g.lags()) {
			g.act(&sessionpb.RestartStore{StoreId: leader})
			g.returned(leader)
			g.faults.isFailingOver = false
		}
	})
}
