package etcdlog

import (
	"cmp"
	"slices"
)

// episode is a time in which a member had no leader.
type episode struct {
	member *member
	// last is its latest sign of having none. end is nil if it lasts until the log ends.
	begin, last, end *event
	// campaign is the beginning of the last one, and request its last request for a vote; or nil.
	campaign, request *event
	campaigns         int
	// leader is the one that it had lost, or 0.
	leader uint64
	asked  []uint64
	// answers are those of its last two campaigns.
	answers map[uint64]*event
	// vote is for another member, and came after its own last campaign. stop is the end of its process, if it has not started again.
	vote, stop *event
}

// episodes returns those of all members, in the order in which they began.
func (c *cluster) episodes() []*episode {
	var all []*episode
	for _, m := range c.sorted() {
		all = append(all, m.episodes()...)
	}
	slices.SortStableFunc(all, func(a, b *episode) int { return cmp.Compare(a.begin.at, b.begin.at) })
	return all
}

func (m *member) episodes() []*episode {
	var all []*episode
	var now *episode
	var counts map[[2]uint64]int // Each kind of line about a campaign counts them, because any may be missing.
	count := func(e *event, n int) {
		key := [2]uint64{uint64(e.kind), e.peer}
		if e.preVote {
			key[0] = 0
		}
		counts = put(counts, key, counts[key]+n)
		now.campaigns = max(now.campaigns, counts[key])
	}
	for i, e := range m.events {
		isCampaign := e.kind == campaigned || e.kind == becamePre || e.kind == becameCandidate || e.kind == requested
		if now == nil && (isCampaign || e.kind == lost || e.kind == steppedDown || e.kind == answered && i == 0) {
			now, counts = &episode{member: m, begin: e, last: e}, nil
			all = append(all, now)
		}
		if now == nil {
			continue
		}
		if e.campaigns > 0 {
			count(&event{kind: campaigned}, int(e.campaigns))
		}
		switch {
		case isCampaign:
			if e.kind != campaigned {
				count(e, 1)
			}
			if now.campaign == nil || e.kind == campaigned || e.at-now.campaign.at > m.cluster.timeout/2 {
				now.campaign = e
			}
			if e.kind == requested {
				now.ask(e.peer)
				now.request = e
			}
			now.last, now.vote, now.stop = e, nil, nil
		case e.kind == lost:
			now.leader = cmp.Or(now.leader, e.peer)
		case e.kind == answered && e.peer != m.id:
			now.answers, now.campaign, now.campaigns = put(now.answers, e.peer, e), cmp.Or(now.campaign, e), max(now.campaigns, 1)
			now.ask(e.peer)
		case e.kind == granted && !e.preVote:
			now.vote = e
		case e.kind == signaled || e.kind == crashed:
			now.stop = e
		case e.kind == started:
			now.stop = nil
		case e.kind == found || e.kind == becameLeader || e.kind == missing || e.kind == closed && m.store != nil ||
			m.heardLeader(i) && (i+1 == len(m.events) || m.events[i+1].kind != found):
			now.end, now = e, nil
		}
	}
	return all
}

// isOpen reports whether the member is still without a leader when its log ends. If it were for long, it would have campaigned again.
func (e *episode) isOpen() bool {
	history := e.member.cluster.histories[len(e.member.cluster.histories)-1]
	if n := len(history); n > 0 && history[n-1].won != nil && history[n-1].at > e.last.at {
		return false // Other logs go on.
	}
	return e.end == nil && (e.stop != nil || e.member.last-e.last.at < 30*e.member.cluster.timeout)
}

// isStuck reports whether the member has been without a leader for longer than an election takes.
func (e *episode) isStuck() bool {
	rejections := 0
	for _, answer := range e.answers {
		rejections += oneIf(answer.rejected)
	}
	return e.campaigns > 2 || e.vote == nil && (e.campaigns == 2 || rejections > 1 || e.emptyTerms() > 2)
}

// emptyTerms returns how many terms have passed since the member's last entry. Each leader adds one at once, so it has heard none of theirs.
func (e *episode) emptyTerms() int {
	if r := e.request; r != nil && r.termBefore() > r.lastLog[0] && r.lastLog[0] != 0 {
		return int(min(r.termBefore()-r.lastLog[0], 1<<30))
	}
	return 0
}

func (e *episode) ask(peer uint64) {
	if !slices.Contains(e.asked, peer) && len(e.asked) < membersMax {
		e.asked = append(e.asked, peer)
	}
}

// asking says how often and when the member asked for votes.
func (e *episode) asking(clock clock) phrase {
	if e.campaigns == 1 {
		return clock.during(e.last.at, e.last.at)
	}
	return clock.often(e.campaigns, e.begin.at, e.last.at)
}

// leaderAt returns whom a member follows at a time, or 0, and the line that says so.
func (m *member) leaderAt(at int64) (uint64, *event) {
	for _, e := range slices.Backward(m.events[:len(m.events)-len(since(m.events, at+1))]) {
		switch {
		case e.kind == found:
			return e.peer, e
		case e.kind == becameLeader:
			return m.id, e
		case e.kind == lost || e.kind == campaigned || e.kind == started || e.kind == restored || e.kind == signaled || e.kind == crashed || e.kind == missing:
			return 0, e
		}
	}
	return 0, nil
}

// hasNoMajority reports whether so many members are without a leader or not running, when the logs end, that the others cannot have one.
func (c *cluster) hasNoMajority() bool {
	if len(c.members) > 4*membersMax {
		return false // These are not the members of one time.
	}
	out, witnessed, end := 0, false, c.last()
	for _, m := range c.sorted() {
		leader, line := m.leaderAt(end)
		gone, _ := (&situation{cluster: c, old: &leadership{}, at: end}).down(m.id, end)
		isRefusing := slices.ContainsFunc(c.sorted(), func(other *member) bool {
			return slices.ContainsFunc(other.tallies, func(t *tally) bool {
				return t.peer == m.id && t.failure == connectRefused && t.last > max(m.last, end-15*c.timeout) && !other.hasPassed(t)
			})
		})
		switch {
		case leader == 0 && line != nil && line.kind != missing && (m.last >= end-2*c.timeout || line.kind == signaled || line.kind == crashed):
			out, witnessed = out+1, witnessed || m.last >= end-2*c.timeout
		case gone != nil && gone.failure != wasReset && gone.failure != otherFailure || isRefusing:
			out++
		}
	}
	return c.voters > 1 && c.voters-out <= c.voters/2 && out > 1 && witnessed
}
