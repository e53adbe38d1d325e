package dialect

import (
	"slices"
	"strings"

	"raftplay/internal/ownraft/trace"
)

// findKinds gives each request its kind and its term. Appends are the easiest to recognise. They show who leads, and that shows
// which messages are votes and heartbeats.
func (s *sample) findKinds() {
	s.makeGroups()
	s.findReplies()
	for _, g := range s.requests() {
		g.set(termField, g.namedTerm())
	}
	s.findUnnamedTerms()
	undecided := func() []*group {
		return filter(s.requests(trace.Unknown), func(g *group) bool { return !g.fixed })
	}
	for _, g := range undecided() {
		switch topic := g.phrase.topic(); {
		case g.client:
			g.kind = trace.Other
		case topic == trace.PreVote:
			g.kind = topic
		case !g.has(termField), topic == trace.Vote && !g.isPlainAppend():
		case g.isPlainAppend():
			g.kind = trace.Append
		case topic == trace.Snapshot || topic == trace.Unknown && g.hasField("include snap", true) && g.entriesColumn() == "":
			if s.fromCampaigners(g) {
				g.kind = trace.Snapshot
			}
		case g.carriesLog() && (topic == trace.Append || g.hasField(previousWords, false) && !g.hasField("last", false)),
			(g.phrase.has("append _app_") || g.entriesColumn() != "") && s.fromCampaigners(g):
			g.kind = trace.Append
		}
	}
	for _, g := range undecided() {
		if g.has(termField) && !s.mayBeVote(g) && s.isHeartbeat(g) {
			g.kind = trace.Append
		}
	}
	s.findVotes(filter(undecided(), s.mayBeVote))
	for _, g := range undecided() {
		switch {
		case g.has(termField) && s.isHeartbeat(g):
			g.kind = trace.Append
		case g.has(termField) && len(g.numbers()) >= 2 && s.fromLeaders(g) && g.hasCargo():
			g.kind = trace.Snapshot
		case s.isHarmless(g):
			g.kind = trace.Other
		}
	}
	for _, g := range s.requests(trace.Unknown, trace.Other) {
		g.settings = [settingCount]string{}
	}
}

// namedTerm returns the field that is called like the sender's term. If a request has several, the lower ones are those of entries.
func (g *group) namedTerm() string {
	named := filter(g.numbers(), func(c *column) bool {
		isBlank := c.filled == 0 && g.hasCargo() && g.phrase.topic() == trace.Unknown
		isOthers := c.phrase.has(previousWords+" "+lastWords+" "+hintWords+" "+commitWords+" entry snap match") ||
			g.reply && c.phrase.has("_req _sent_ _for_ orig echo")
		return c.phrase.has(termWords) && !isBlank && !isOthers
	})
	above := func(a, b *column) int {
		return count(g.messages, func(m *message) bool { return m.get(a.path).n > m.get(b.path).n })
	}
	return best(named, func(c *column) int {
		if !g.reply && slices.ContainsFunc(named, func(other *column) bool { return other.phrase == c.phrase && above(other, c) > above(c, other) }) {
			return 0
		}
		return 1 + 2*oneIf(c.phrase.has("term")) + oneIf(c.phrase == "_term_") + 2*oneIf(c.phrase.has("_cur _my_ voter follower")) + 8*oneIf(c.filled > 0)
	})
}

// findUnnamedTerms looks for the number that a node keeps from its campaign to its appends.
func (s *sample) findUnnamedTerms() {
	requests := filter(s.requests(), func(g *group) bool { return !g.client })
	candidates := map[*group][]*column{}
	for _, g := range requests {
		candidates[g] = filter(g.columns, func(c *column) bool {
			if g.has(termField) {
				return c.path == g.settings[termField]
			}
			return c.sort == number && c.path != "msg_id" && !c.phrase.has(indexWords+" "+nodeWords) && !g.namesNode(c) && !g.isSerial(c) &&
				all(g.messages, func(m *message) bool { return m.get(c.path).n > 0 })
		})
	}
	for _, g := range requests {
		if g.has(termField) || g.entriesColumn() == "" && !g.carriesLog() && g.phrase.topic() != trace.Append {
			continue
		}
		var highest []int
		var campaign *group
		var campaignTerm string
		for _, v := range requests[:slices.Index(requests, g)] {
			for _, a := range candidates[g] {
				for _, b := range candidates[v] {
					kept := count(g.messages, func(m *message) bool {
						last := s.lastSent(v, m)
						return last != nil && last.get(b.path).n == m.get(a.path).n
					})
					score := []int{oneIf(b.varies), oneIf(a.path == b.path), kept, -v.messages[0].get(b.path).n}
					if 4*kept >= 3*len(g.messages) && slices.Compare(score, highest) > 0 {
						highest, campaign, campaignTerm = score, v, b.path
						g.set(termField, a.path)
					}
				}
			}
		}
		if campaign != nil {
			campaign.set(termField, campaignTerm)
		}
	}
	for _, g := range requests {
		// The term of a snapshot may have a plainer name than that of the message.
		if path := requests[0].settings[termField]; parentOf(path) == "" && parentOf(g.settings[termField]) != "" && g.messages[0].get(path).n > 0 {
			g.set(termField, path)
		}
		if !g.has(termField) {
			g.set(termField, best(candidates[g], func(c *column) int {
				return count(requests, func(other *group) bool { return keyOf(other.settings[termField]) == keyOf(c.path) })
			}))
		}
	}
}

// isSerial reports whether a column is an id: no node repeats a value, not even for another receiver.
func (g *group) isSerial(c *column) bool {
	values, links, senders := map[[2]int]bool{}, map[[2]int]bool{}, map[int]bool{}
	for _, m := range g.messages {
		values[[2]int{m.From, m.get(c.path).n}], links[[2]int{m.From, m.To}], senders[m.From] = true, true, true
	}
	return len(values) == len(g.messages) && len(links) > len(senders)
}

// namesNode reports whether a column is the number of the sender or the receiver.
func (g *group) namesNode(c *column) bool {
	first := g.messages[0]
	offset := func(m *message) int { return m.get(c.path).n - first.get(c.path).n }
	return c.varies && (all(g.messages, func(m *message) bool { return offset(m) == m.To-first.To }) ||
		all(g.messages, func(m *message) bool { return offset(m) == m.From-first.From }) && c.phrase.has(nodeWords+" candidate leader"))
}

// reigns returns a group's first message from each node in each term.
func (g *group) reigns() []*message {
	seen := map[[2]int]bool{}
	return filter(g.messages, func(m *message) bool {
		key := [2]int{m.From, g.n(m, termField)}
		isNew := !seen[key]
		seen[key] = true
		return isNew
	})
}

// follows reports whether m's sender had last sent a message of q in m's term.
func (s *sample) follows(m *message, q *group) bool {
	last := s.lastSent(q, m)
	return last != nil && q.has(termField) && q.n(last, termField) == m.group.n(m, termField)
}

// fromCampaigners reports whether a group comes from nodes that have campaigned in its term. Exceptions may be the program's mistake.
func (s *sample) fromCampaigners(g *group) bool {
	campaigns := filter(s.requests(), func(q *group) bool { return q != g && s.mayBeVote(q) })
	reigns := g.reigns()
	campaigned := func(m *message) bool {
		return slices.ContainsFunc(campaigns, func(q *group) bool { return s.follows(m, q) })
	}
	return campaigned(reigns[0]) && 2*count(reigns, campaigned) > len(reigns)
}

// isHeartbeat reports whether only leaders send a group, and it has no room for entries or a snapshot.
func (s *sample) isHeartbeat(g *group) bool {
	if isVoting(g.phrase.topic()) || g.hasCargo() || !s.fromCampaigners(g) {
		return false
	}
	_, answersClients := s.cover(g, filter(s.requests(), func(q *group) bool { return q.client }))
	if answersClients && g.phrase.topic() == trace.Unknown {
		return false
	}
	terms := map[int]bool{}
	for _, m := range g.reigns() {
		terms[g.n(m, termField)] = true
	}
	return g.phrase.has(heartbeatWords) && len(g.reigns()) <= len(terms)+1 || s.fromLeaders(g)
}

// fromLeaders reports whether a group's senders also send appends in its term.
func (s *sample) fromLeaders(g *group) bool {
	appends := s.requests(trace.Append)
	leads := func(m *message) bool {
		return slices.ContainsFunc(appends, func(a *group) bool { return s.follows(m, a) })
	}
	// A leader may have nothing to append, but then nobody else does in its term.
	leaders := map[int]int{}
	for _, a := range append(appends, g) {
		for _, m := range a.reigns() {
			if _, ok := leaders[a.n(m, termField)]; !ok {
				leaders[a.n(m, termField)] = m.From
			}
		}
	}
	return slices.ContainsFunc(g.messages, leads) && all(g.reigns(), func(m *message) bool {
		return leaders[g.n(m, termField)] == m.From || leads(m) || slices.ContainsFunc(appends, func(a *group) bool { return s.precedes(m, a) })
	})
}

// precedes reports whether the next message of q that goes m's way is in m's term.
func (s *sample) precedes(m *message, q *group) bool {
	events := q.sent[s.link(m.From, m.To)]
	events = events[len(before(events, m.Seq)):]
	return len(events) > 0 && q.n(s.at(events[0]), termField) == m.group.n(m, termField)
}

// hasCargo reports whether a group has values that were not looked into.
func (g *group) hasCargo() bool {
	return slices.ContainsFunc(g.columns, func(c *column) bool {
		if c.sort == text {
			return !c.phrase.has("context ctx "+nodeWords) && slices.ContainsFunc(g.messages, func(m *message) bool { return len(m.get(c.path).text) > 12 })
		}
		return c.sort >= list && c.filled > 0 && !slices.ContainsFunc(g.columns, func(inner *column) bool { return parentOf(inner.path) == c.path })
	})
}

// isHarmless reports whether a group can neither vote, acknowledge nor carry entries.
func (s *sample) isHarmless(g *group) bool {
	if (g.mayReply && g.has(termField) || g.phrase.topic() != trace.Unknown) && !g.phrase.has(heartbeatWords) {
		return false
	}
	// If votes and appends have their replies, they need no other way.
	for _, kind := range []trace.Kind{trace.Vote, trace.Append} {
		if all(s.requests(kind), func(q *group) bool { return len(s.repliesTo(q)) == 0 }) {
			return false
		}
	}
	hasIndex := slices.ContainsFunc(g.numbers(), func(c *column) bool { return c.varies && !c.phrase.has(nodeWords+" seq time _key_ value code") })
	if g.hasCargo() && !s.goesToLeaders(g) {
		return false
	}
	return !hasIndex || !g.has(termField) && !g.hasField(indexWords+" "+matchWords, true)
}

// goesToLeaders reports whether a group's messages mostly go to a node that has sent appends more recently than their sender.
func (s *sample) goesToLeaders(g *group) bool {
	lastAppend := func(from, to, seq int) (last int) {
		for _, a := range s.requests(trace.Append) {
			if events := before(a.sent[s.link(from, to)], seq); len(events) > 0 {
				last = max(last, events[len(events)-1])
			}
		}
		return last
	}
	return 2*count(g.messages, func(m *message) bool { return lastAppend(m.To, m.From, m.Seq) > lastAppend(m.From, m.To, m.Seq) }) > len(g.messages)
}

// mayBeVote reports whether a group looks like a request for votes or pre-votes.
func (s *sample) mayBeVote(g *group) bool {
	if g.kind != trace.Unknown || !g.has(termField) {
		return isVoting(g.kind)
	}
	if topic := g.phrase.topic(); topic != trace.Unknown {
		return isVoting(topic)
	}
	if g.client || g.hasCargo() || g.phrase.has(victoryWords+" _ping_ elected") {
		return false
	}
	hasLog := g.quantities() >= 2 && !g.hasField(commitWords, true)
	return g.hasField("candidate", true) || oneIf(len(s.repliesTo(g)) > 0)+oneIf(s.beginsLikeTheRun(g))+oneIf(hasLog) >= 2
}

// findVotes decides between rounds of voting. The one that directly precedes leading is real.
func (s *sample) findVotes(rounds []*group) {
	appends := s.requests(trace.Append)
	// What leaders send more often than not, or in the middle of their term, is no campaign.
	rounds = filter(rounds, func(g *group) bool {
		return g.phrase.topic() == trace.Vote || !s.sentWhileLeading(g) && 2*count(g.messages, func(m *message) bool {
			return slices.ContainsFunc(appends, func(a *group) bool { return s.follows(m, a) })
		}) <= len(g.messages)
	})
	wins, preludes := map[*group]int{}, map[*group]int{}
	voting := slices.Concat(rounds, s.requests(trace.Vote))
	for _, a := range appends {
		for _, m := range a.reigns() {
			var winner *group
			for _, g := range voting {
				if s.follows(m, g) && (winner == nil || s.lastSent(g, m).Seq > s.lastSent(winner, m).Seq) {
					winner = g
				}
			}
			if winner != nil && (winner.isPlainVote() || !s.asksAgain(s.lastSent(winner, m), m)) {
				wins[winner]++
			}
			for _, g := range rounds {
				if last := s.lastSent(g, m); winner != nil && g != winner && last != nil && g.n(last, termField) >= a.n(m, termField)-1 {
					preludes[g]++
				}
			}
		}
	}
	for _, g := range rounds {
		switch {
		case g.phrase.topic() != trace.Vote && wins[g] > preludes[g] && slices.ContainsFunc(voting, (*group).isPlainVote):
			// Names and behaviour disagree.
		case wins[g] > preludes[g], len(voting) == 1 && g.isPlainVote():
			g.kind = trace.Vote
		case preludes[g] > 2*wins[g]:
			g.kind = trace.PreVote
		}
	}
}

// asksAgain reports whether a node has sent something unexplained between a request and its first append. That may be the real vote.
func (s *sample) asksAgain(request, first *message) bool {
	return slices.ContainsFunc(s.requests(trace.Unknown), func(g *group) bool {
		last := s.lastSent(g, first)
		return last != nil && last.Seq > request.Seq && !g.phrase.has(victoryWords+" leader elected")
	})
}

// sentWhileLeading reports whether a leader keeps sending a group between its appends.
func (s *sample) sentWhileLeading(g *group) bool {
	for _, a := range s.requests(trace.Append) {
		for link, appends := range a.sent {
			if len(appends) == 0 {
				continue
			}
			term := a.n(s.at(appends[0]), termField)
			// A thread may be late with a request for a vote, but not three times.
			later := g.sent[link][len(before(g.sent[link], appends[0])):]
			if len(later) < 3 {
				continue
			}
			if next := appends[len(before(appends, later[2])):]; len(next) > 0 && a.n(s.at(next[0]), termField) == term {
				return true
			}
		}
	}
	return false
}

// isPlainVote reports whether nothing in a group could mark it as a pre-vote.
func (g *group) isPlainVote() bool {
	rest := strings.NewReplacer("_", "", "request", "", "req", "", "votes", "", "vote", "", "raft", "", "msg", "", "rpc", "", "args", "").Replace(string(g.phrase))
	return rest == "" && g.phrase.has("vote") && all(g.columns, func(c *column) bool { return !g.isUnexplained(c) })
}

// isUnexplained reports whether a field of a vote request is none of those in the paper.
func (g *group) isUnexplained(c *column) bool {
	if c.sort == text {
		return g.messages[0].get(c.path).canTag()
	}
	return c.sort == boolean && (c.filled > 0 || !c.phrase.has(preVoteWords+" "+grantWords)) ||
		c.sort == number && !g.uses(c.path) && !c.phrase.has(termWords+" "+indexWords+" "+lastWords+" "+nodeWords+" "+commitWords+" candidate")
}

// tagRoundsOfVoting makes a tag of each unexplained flag that varies in vote requests, and reports whether there was one.
func (s *sample) tagRoundsOfVoting() (found bool) {
	for _, g := range s.requests(trace.Vote) {
		for _, c := range g.columns {
			if !c.varies || !g.isUnexplained(c) || c.sort == number && !s.isPhase(g, c) {
				continue
			}
			found = s.addTag(g.messages[0].typeName(), tag{c.path, true}) || found
			for _, r := range s.repliesTo(g) {
				if len(c.path) > 1 || count(r.columns, func(c *column) bool { return c.sort == boolean }) > 1 {
					s.addTag(r.messages[0].typeName(), tag{c.path, true})
				}
			}
		}
	}
	return found
}

// isPhase reports whether a number takes two small values, and does so before there is any log that it could describe.
func (s *sample) isPhase(g *group, c *column) bool {
	appends := s.requests(trace.Append)
	values, changes := map[int]bool{}, false
	for _, m := range g.messages {
		n, last := m.get(c.path).n, s.previous(m)
		values[n] = true
		changes = changes || last != nil && last.get(c.path).n != n && n <= 2 && len(appends) > 0 && m.Seq < appends[0].messages[0].Seq
	}
	return changes && len(values) == 2
}
