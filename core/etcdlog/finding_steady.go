package etcdlog

import (
	"cmp"
	"slices"
)

// stretch is a time in which a member followed one leader, by its own log.
type stretch struct {
	from *event
	to   int64
}

// steadyUntil returns the longest time in which a member ran and knew the leader. Its from is nil if there is none.
func (m *member) steadyUntil() stretch {
	var best, now stretch
	end := func(at int64) {
		if now.to = at; now.from != nil && (best.from == nil || at-now.from.at > best.to-best.from.at) {
			best = now
		}
		now = stretch{}
	}
	for _, e := range m.events {
		switch e.kind {
		case found, becameLeader:
			now.from = cmp.Or(now.from, e)
		case started, missing:
			end(e.at - e.took.Microseconds())
		case lost, campaigned, higherTerm, steppedDown, restored, signaled, closed, crashed:
			end(e.at)
		}
	}
	end(m.last)
	return best
}

// awakeUntil returns until when a member has surely noticed what happened. After it was frozen, it needs a moment.
func (m *member) awakeUntil() int64 {
	last := m.last
	for _, s := range m.sources {
		if s.lastSilence.to+m.shift > m.last-m.cluster.timeout {
			last = min(last, s.lastSilence.from+m.shift)
		}
	}
	return last
}

// findSteady says who leads a cluster whose logs show no change, and for what time they show that.
func (f *finder) findSteady(c *cluster) {
	history := c.histories[len(c.histories)-1]
	if len(history) != 1 {
		return
	}
	l, leader := *history[0], c.members[history[0].leader]
	isFirstSign := l.shown.kind == found || l.shown.kind == becameLeader
	if !isFirstSign {
		i := slices.IndexFunc(c.events, func(e *event) bool { return e.kind == found && e.peer == l.leader && e.term == l.term })
		if i < 0 {
			return
		}
		l.shown, l.at = c.events[i], c.events[i].at
	}
	// A minority notices only after two timeouts that the others have elected another leader.
	end, ends := int64(0), []int64(nil)
	for _, m := range c.sorted() {
		if s := m.steadyUntil(); s.from != nil && s.from.term == l.term {
			end, ends = max(end, min(s.to, m.awakeUntil())-2*c.timeout), append(ends, s.to)
		}
	}
	if majority := max(c.voters, 2)/2 + 1; len(ends) >= majority {
		slices.Sort(ends)
		end = max(end, ends[len(ends)-majority])
	}
	opening := f.clock.opening(l.at, 0, false)
	found := Finding{Kind: "leader", First: l.at, Evidence: c.evidence(cmp.Or(l.won, l.shown)), rank: steadyRank, cluster: c}
	switch {
	case isTime(l.at) && (end > l.at+c.timeout || l.first && l.won != nil):
		if found.Kind, found.Last = "no_change", max(end, l.at); l.first && l.won != nil {
			found.First = c.events[0].at // The first election of a new cluster is no change.
		}
		found.add(sentence("These logs show no change of leader between {first} and {last}.", f.clock.stamp(found.First), f.clock.stamp(found.Last)),
			sentence("{member} leads in term {term}.", leader, l.term))
	case !isFirstSign:
		return
	case l.first && l.won != nil:
		found.add(sentence("{opening}{member} became the first leader of a new cluster, in term {term}.", opening, leader, l.term))
	case l.shown.member == l.leader:
		found.isUndecided = true
		found.add(sentence(becameLeaderIn, opening, leader, l.term), sentence(beginsTooLate))
	default:
		found.isUndecided = true
		found.add(sentence("{opening}{member} learned that {leader} leads in term {term}.", opening, c.members[l.shown.member], leader, l.term),
			sentence("The logs do not show whether that is a new leader."))
	}
	f.add(found)
}

// findNothing is the answer about logs that show neither a leader nor a trouble.
func (f *finder) findNothing() {
	lines := 0
	for _, s := range f.sources {
		lines += s.lines
	}
	for _, c := range f.found {
		if i := slices.IndexFunc(c.events, func(e *event) bool {
			return e.kind >= granted && e.kind <= transferring && !c.members[e.member].anonymous
		}); i >= 0 {
			f.addFragment(c, c.events[i:])
			return
		}
	}
	f.add(Finding{
		Kind: "nothing", Count: lines, First: f.clock.first, Last: f.clock.last, rank: steadyRank, isUndecided: true,
		words: paragraph(plural{
			"This line{when} shows no election, and no trouble that raftplay knows.", "These {count} lines{when} show no election, and no trouble that raftplay knows.",
		}.of(lines, f.clock.during(f.clock.first, f.clock.last)), sentence("Nothing says who leads, because raft logs that only when it changes.")),
	})
}

// addFragment describes lines from the middle of an election that show neither its beginning nor its end.
func (f *finder) addFragment(c *cluster, events []*event) {
	e, count := events[0], 0
	for _, other := range slices.Backward(events) {
		if other.kind == granted || other.kind == refused || other.kind == ignored {
			e = other
			break
		}
	}
	first := e.at
	for _, other := range events {
		if other.kind == e.kind && other.member == e.member && other.peer == e.peer {
			count, first = count+1, min(first, other.at)
		}
	}
	opening, who, peer, often := c.opening(clock{}, 0), c.members[e.member], phrase{}, f.clock.often(count, first, e.at)
	if e.peer != 0 {
		peer = c.members[e.peer].phrase()
	}
	what := sentence("{opening}{member} took part in an election{often}.", opening, who, often)
	switch {
	case e.kind == granted:
		what = sentence("{opening}{member} gave its vote to {candidate}{often}.", opening, who, peer, often)
	case e.kind == higherTerm:
		what = sentence("{opening}{member} learned from {sender} of the higher term {term}{often}.", opening, who, peer, e.term, often)
	case e.kind == transferring && e.peer != 0:
		what = sentence("{opening}{member} began to hand over its leadership to {successor}{often}.", opening, who, peer, often)
	case e.kind == toldToCampaign:
		what = sentence("{opening}{member} was asked by {leader} to take over its leadership{often}.", opening, who, peer, often)
	}
	f.add(Finding{
		Kind: "election", words: paragraph(what, sentence("The logs show neither the beginning of that election nor a winner.")),
		Count: count, First: first, Last: e.at, Evidence: c.evidence(e), rank: electionRank, cluster: c, isUndecided: true,
	})
}

// findUnwanted says who asks for votes in vain, as far as only the logs of those whom it asks show it.
func (f *finder) findUnwanted(c *cluster) {
	for _, m := range c.sorted()[:min(len(c.members), membersMax)] {
		if found, ok := f.unwanted(c, m); ok {
			f.add(found)
		}
	}
}

func (f *finder) unwanted(c *cluster, m *member) (Finding, bool) {
	if m.hasLog() {
		return Finding{}, false
	}
	var last *event
	counts, first := map[uint64]int{}, int64(0)
	for _, e := range c.requestsOf(m) {
		last, first, counts[e.member] = e, cmp.Or(first, e.at), counts[e.member]+1
	}
	if last == nil {
		return Finding{}, false
	}
	count, voter := counts[last.member], c.members[last.member]
	why := paragraph(sentence("{voter} still hears a leader, so it ignores that.", voter),
		sentence("{member} does not hear the leader: it is cut off, one of the two has stalled, or it is no longer a member.", m))
	if last.kind == refused && last.isBehind() {
		why = sentence("{voter} refuses, because the log of {member} is behind its own ({comparison}).", voter, m, last.behind())
	} else if last.kind == refused {
		why = sentence("{voter} refuses, because it has voted for another or has a higher term.", voter)
	}
	text := sentence("{opening}{member} asked for votes in vain{often}.", c.opening(clock{}, 0), m, f.clock.often(count, first, last.at))
	return Finding{
		Kind: "votes_in_vain", words: paragraph(text, why), Count: count, First: first, Last: last.at, Evidence: c.evidence(last),
		rank: troubleRank, advice: advice{"Read the log of the one that asks. If it has been removed from the cluster, stop it.", ""}, cluster: c, isUndecided: true,
	}, true
}

// isBehind reports whether the log of a candidate is behind that of a voter.
func (e *event) isBehind() bool { return slices.Compare(e.lastLog[:], e.ownLog[:]) < 0 }

// behind says by how much. It is empty if it is not.
func (e *event) behind() phrase {
	switch {
	case !e.isBehind():
		return phrase{}
	case e.lastLog[0] < e.ownLog[0] && e.lastLog[1] >= e.ownLog[1]:
		return say("its last entry is of term {term}, against {voterTerm}", e.lastLog[0], e.ownLog[0])
	}
	return say("index {index} against {voterIndex}", e.lastLog[1], e.ownLog[1])
}

// requestsOf returns the lines about a member's requests for votes that were turned down since the last leader was elected.
func (c *cluster) requestsOf(m *member) []*event {
	from := int64(0)
	if history := c.histories[len(c.histories)-1]; len(history) > 0 && history[len(history)-1].won != nil {
		from = history[len(history)-1].at + c.timeout
	}
	var requests []*event
	for _, e := range since(c.events, from) {
		if e.peer == m.id && (e.kind == ignored || e.kind == refused) {
			requests = append(requests, e)
		} else if e.peer == m.id && e.kind == granted {
			requests = nil
		}
	}
	return requests
}
