package dialect

import (
	"slices"

	"raftplay/internal/ownraft/trace"
)

// findReplies decides which groups are replies, and to what. A group whose names do not say so is a reply if there are enough
// unanswered requests before each of its messages.
func (s *sample) findReplies() {
	var unsure []*group
	for _, g := range s.groups {
		g.client = g.isClients()
		switch {
		case g.fixed:
			g.reply = isReply(g.kind)
		case g.client || g.isPlainAppend() || g == s.groups[0] || g.carriesLog() && !g.phrase.has(replyWords):
		case g.phrase.has(replyWords) || g.hasField(replyIDWords, true) && s.isPrompted(g):
			g.reply = true
		case g.hasField("candidate", true) && g.hasField("last", true):
		case !g.phrase.has(requestWords+" _read_ _ping_") && !g.hasCargo() && !s.isLikeCampaign(g) && !g.hasField("include", true) || g.hasField(grantWords, true):
			unsure = append(unsure, g)
		}
	}
	for _, g := range s.groups {
		if !g.reply && !slices.Contains(unsure, g) {
			continue
		}
		// Groups that come later may yet turn out to be replies, so they are the second choice.
		requests := filter(s.requests(), func(q *group) bool { return q != g && (g.reply || !q.client) })
		earlier := filter(requests, func(q *group) bool { return q.messages[0].Seq < g.messages[0].Seq })
		var enough bool
		if g.answers, enough = s.cover(g, earlier); len(g.answers) > oneIf(enough) {
			g.answers, enough = s.cover(g, requests)
		}
		if !g.reply {
			g.reply, g.mayReply = true, enough
			g.reply = enough && s.surplus(g, nil) <= g.sent.total()/10 || s.isPrompted(g) && g.hasField(grantWords, true)
		}
	}
	for _, g := range s.groups {
		if g.answers = nil; g.reply {
			g.answers, _ = s.cover(g, filter(s.requests(), func(q *group) bool { return !q.client || !g.mayReply }))
		}
	}
}

// isLikeCampaign reports whether a group has the numbers of a run's first message, and those leave no room for an outcome.
func (s *sample) isLikeCampaign(g *group) bool {
	return s.beginsLikeTheRun(g) && g.quantities() >= 3 &&
		all(g.columns, func(c *column) bool { return c.sort == number || c.sort == text || c.sort == object })
}

// beginsLikeTheRun reports whether a group's first message has the same numbers as the first of all, which asks for votes.
func (s *sample) beginsLikeTheRun(g *group) bool {
	isNumber := func(f field) bool { return f.sort == number }
	own, first := filter(g.messages[0].body, isNumber), s.messages[0].body
	return len(own) == count(first, isNumber) && all(own, func(f field) bool {
		return slices.ContainsFunc(first, func(other field) bool { return isNumber(other) && keyOf(other.path) == keyOf(f.path) })
	})
}

// isPrompted reports whether a group's messages only go to nodes that the sender has heard from.
func (s *sample) isPrompted(g *group) bool {
	return all(g.messages, func(m *message) bool { return len(s.recent(m)) > 0 })
}

// carriesLog reports whether the names of a group's fields are those of an append. A struct for all messages has them too.
func (g *group) carriesLog() bool {
	hasEntries := slices.ContainsFunc(g.columns, func(c *column) bool { return c.sort != number && c.phrase.has(entriesWords) })
	return !g.hasField(grantWords+" reject candidate _ok_", false) &&
		oneIf(hasEntries)+oneIf(g.hasField(previousWords, false))+oneIf(g.hasField(commitWords, false)) >= 2
}

// isPlainAppend reports whether a group's fields leave no doubt that it is an append, whatever its type is called.
func (g *group) isPlainAppend() bool {
	return g.carriesLog() && g.hasField(previousWords, true) && g.hasField(commitWords, false) && g.hasField(termWords, true) && g.hasField(entriesWords, true) && g.hasCargo()
}

func (g *group) isClients() bool {
	if g.isPlainAppend() || g.carriesLog() && g.hasField(termWords, true) && !g.phrase.has(clientWords) {
		return false
	}
	if g.phrase.has(clientWords + " _read_ok_ _write_ok_ _cas_ok_") {
		return true
	}
	return g.phrase.topic() == trace.Unknown && all(g.messages, func(m *message) bool {
		return slices.ContainsFunc(m.body, func(f field) bool {
			return f.function() != "" || keyOf(f.path) == "key" && f.n > 0 || f.text == "read_ok" || f.text == "write_ok" || f.text == "cas_ok"
		})
	})
}

// cover returns the fewest requests that explain a group of replies, and whether they explain all of it.
func (s *sample) cover(g *group, requests []*group) (answered []*group, enough bool) {
	if g.to != nil {
		return filter(requests, g.names), true
	}
	topic := g.phrase.topic()
	requests = filter(requests, func(q *group) bool {
		other := q.phrase.topic()
		return topic == trace.Unknown || !q.client && (other == trace.Unknown || isVoting(topic) == isVoting(other))
	})
	// Where requests of clients are passed on, an error without a term is theirs. If it is not, it still grants nothing.
	if clients := filter(requests, func(q *group) bool { return q.client }); len(clients) > 0 && g.name == "error" && !g.hasField(termWords, true) {
		return clients, true
	}
	if id := best(g.columns, func(c *column) int { return oneIf(c.phrase.has(replyIDWords)) }); id != "" {
		for _, m := range g.messages {
			value := m.get(id).value()
			found := filter(s.recent(m), func(q *message) bool { return q.get("msg_id").value() == value && slices.Contains(requests, q.group) })
			if value != "" && len(found) == 1 && !slices.Contains(answered, found[0].group) {
				answered = append(answered, found[0].group)
			}
		}
	}
	deliveries := func(q *group, m *message) int { return len(before(q.delivered[s.link(m.To, m.From)], m.Seq)) }
	lacking := func(m *message) int {
		n := len(before(g.sent[s.link(m.From, m.To)], m.Seq)) + 1
		for _, q := range answered {
			n -= deliveries(q, m)
		}
		return n
	}
	replies := slices.Clone(g.messages)
	for _, events := range filter(g.sent, func(events []int) bool { return len(events) > 0 }) {
		replies = append(replies, s.at(events[len(events)-1]))
	}
	for {
		open := filter(replies, func(m *message) bool { return lacking(m) > 0 })
		if len(open) == 0 {
			return answered, true
		}
		var next *group
		var highest []int
		for _, q := range requests {
			if slices.Contains(answered, q) || all(open, func(m *message) bool { return deliveries(q, m) == 0 }) {
				continue
			}
			// A request that is older than g and has a reply of its own hardly needs g.
			isFree := all(s.repliesTo(q), func(r *group) bool { return r == g })
			score := []int{
				oneIf(topic != trace.Unknown && topic == q.phrase.topic()),
				oneIf(topic != trace.Unknown || g.phrase.has(replyWords)) * g.phrase.likeness(q.phrase),
				oneIf(!q.client && q.hasField(termWords, true) || !g.hasField(termWords, true)),
				oneIf(len(answered) > 0 && (isFree || q.messages[0].Seq > g.messages[0].Seq)),
				oneIf(len(answered) > 0) * count(replies, func(m *message) bool { return s.isWaiting(q, g, m) }),
				oneIf(len(answered) > 0 && isFree),
				count(open, func(m *message) bool { return deliveries(q, m) >= lacking(m) }),
				count(open, func(m *message) bool { return len(s.recent(m)) > 0 && s.recent(m)[0].group == q }),
			}
			if slices.Compare(score, highest) > 0 {
				next, highest = q, score
			}
		}
		if next == nil {
			return answered, false
		}
		answered = append(answered, next)
	}
}

// isWaiting reports whether the last delivery before m, a reply of g, was a request of q that no other group has answered since.
func (s *sample) isWaiting(q, g *group, m *message) bool {
	if len(s.recent(m)) == 0 || s.recent(m)[0].group != q {
		return false
	}
	delivered := before(q.delivered[s.link(m.To, m.From)], m.Seq)
	return all(s.repliesTo(q), func(r *group) bool {
		sent := r.sent[s.link(m.From, m.To)]
		return r == g || len(before(sent, m.Seq)) == len(before(sent, delivered[len(delivered)-1]))
	})
}

// siblings returns the replies that share a request with g, and g.
func (s *sample) siblings(g *group) []*group {
	return filter(s.groups, func(r *group) bool {
		return r.reply && slices.ContainsFunc(r.answers, func(q *group) bool { return slices.Contains(g.answers, q) })
	})
}

// unanswered returns, for each link, how many more requests than replies there are of g and its siblings, if they also answer others.
func (s *sample) unanswered(g *group, others []*group) (counts []int) {
	replies := s.siblings(g)
	requests := filter(s.groups, func(q *group) bool {
		return slices.Contains(others, q) || slices.ContainsFunc(replies, func(r *group) bool { return slices.Contains(r.answers, q) })
	})
	for from := range s.trace.Nodes {
		for to := range s.trace.Nodes {
			n := 0
			for _, q := range requests {
				n += len(q.delivered[s.link(from, to)])
			}
			for _, r := range replies {
				n -= len(r.sent[s.link(to, from)])
			}
			counts = append(counts, n)
		}
	}
	return counts
}

// surplus counts the replies for which there is no request.
func (s *sample) surplus(g *group, others []*group) (n int) {
	for _, unanswered := range s.unanswered(g, others) {
		n += max(0, -unanswered)
	}
	return n
}

func (s *sample) repliesTo(q *group) []*group {
	return filter(s.groups, func(r *group) bool { return r.reply && slices.Contains(r.answers, q) })
}

// mayAnswer adds to the requests that g is known to answer those like them, unless they clearly get other replies or none.
func (s *sample) mayAnswer(g *group) []*group {
	siblings, slack := s.siblings(g), slices.Max(s.unanswered(g, nil))
	refusesAny := g.phrase.topic() == trace.Unknown && g.phrase.has(noWords) && g.hasField(termWords, true) && !g.hasField(replyIDWords, true)
	return filter(s.requests(), func(q *group) bool {
		if known := slices.Contains(g.answers, q); known || g.to != nil {
			return known
		}
		if refusesAny {
			return isRequest(q.kind)
		}
		if !isRequest(q.kind) || !slices.ContainsFunc(g.answers, func(a *group) bool { return isRequest(a.kind) && isVoting(a.kind) == isVoting(q.kind) }) {
			return false
		}
		if own := s.repliesTo(q); len(own) > 0 {
			return slices.ContainsFunc(own, func(r *group) bool {
				return slices.Contains(siblings, r) && (r.answers[0] == g.answers[0] || g.phrase.has(noWords) || g.hasField(replyIDWords, true))
			})
		}
		return isVoting(q.kind) || s.surplus(g, nil) > 0 || all(q.delivered, func(events []int) bool { return len(events) < 2*slack+recentMax })
	})
}
