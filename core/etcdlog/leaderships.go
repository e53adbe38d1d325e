package etcdlog

import "slices"

// leadership is a term with a leader.
type leadership struct {
	leader, term uint64
	at           int64
	// won is the line that shows the beginning. Without it, the leadership began before the logs.
	won *event
	// shown is the first line that shows the leader.
	shown *event
	// first is set for the first leader of a new cluster.
	first bool
	// atMost means that the term may have been a lower one.
	atMost bool
}

// standing is what the lines of a member have said about its term.
type standing struct {
	// before is the term before the last change of role, or 0 if that is not known.
	term, before uint64
	// fresh: it has started without a log, and has not had a leader yet.
	fresh bool
	// isNew: it has been in term 1, in which a new cluster begins, and has not had a leader yet.
	isNew bool
}

// succession follows who leads.
type succession struct {
	// all has the histories that have ended.
	all     [][]*leadership
	history []*leadership
	// lowest is the lowest term in the logs of running members.
	lowest uint64
}

// leaderships returns the leaders in order. Each element is the history of one cluster: a member that has lost its data may be part of a
// new cluster, whose terms begin again.
func (c *cluster) leaderships() [][]*leadership {
	s := succession{}
	members := make(map[uint64]*standing, len(c.members))
	for id := range c.members {
		members[id] = &standing{}
	}
	for _, e := range c.events {
		m := members[e.member]
		switch e.kind {
		case restored:
			*m = standing{term: e.term, fresh: e.empty}
		case higherTerm:
			m.term = e.before
		case missing:
			m.fresh, m.isNew = false, false
			continue
		case campaigned:
			m.term = e.term
		case becameCandidate:
			m.before, m.term = max(e.term, 1)-1, e.term
			s.lower(m.before, m)
		case becamePre:
			m.before, m.term = e.term, e.term
		case becameFollower:
			m.before, m.term = m.term, e.term
		case toldToCampaign:
			s.led(&leadership{leader: e.peer, term: e.term, shown: e})
		case transferring:
			s.led(&leadership{leader: e.member, term: max(e.term, m.term), shown: e})
		case lost:
			if !m.fresh {
				term := e.term
				if m.before != 0 && m.before <= term { // It has followed this leader until its role changed.
					term = m.before
				}
				s.led(&leadership{leader: e.peer, term: term, shown: e, atMost: m.before == 0 || m.before > e.term})
			}
		case becameLeader, found:
			s.leads(e, m)
			*m = standing{term: e.term}
		}
		s.lower(m.term, m)
		m.isNew = m.isNew || e.kind != found && e.kind != becameLeader && (m.term == 1 || m.before == 1)
	}
	return append(s.all, s.history)
}

func (s *succession) lower(term uint64, m *standing) {
	if term != 0 && !m.fresh && (s.lowest == 0 || term < s.lowest) {
		s.lowest = term
	}
}

func (s *succession) current() *leadership {
	if n := len(s.history); n > 0 {
		return s.history[n-1]
	}
	return nil
}

// led notes a leadership of which a line shows only the end.
func (s *succession) led(l *leadership) {
	current := s.current()
	if current == nil {
		s.history = append(s.history, l)
	} else if current.term == 0 && current.leader == l.leader {
		current.term, current.atMost = l.term, l.atMost
	} else if l.term > current.term+uint64(oneIf(l.atMost)) && l.leader != current.leader {
		l.at = current.at
		s.history = append(s.history, l)
	}
}

// leads notes a line that says who leads.
func (s *succession) leads(e *event, m *standing) {
	next := &leadership{leader: e.peer, term: e.term, at: e.at, won: e, shown: e}
	if e.kind == becameLeader {
		next.leader = e.member
	}
	current := s.current()
	if current != nil && current.atMost && current.term >= e.term && e.term > 0 && (current.leader != next.leader || e.kind == becameLeader) {
		current.term = e.term - 1
	}
	switch {
	case current == nil:
		if e.kind == found && e.before != 0 {
			s.history = append(s.history, &leadership{leader: e.before, term: max(e.term, 1) - 1, shown: e, atMost: true})
		} else if e.kind == found && (s.lowest == 0 || s.lowest >= e.term || m.fresh) {
			next.won = nil
		}
		next.first = m.fresh || m.isNew
		s.history = append(s.history, next)
	case current.term == 0 && current.leader == next.leader && e.kind == found:
		current.term = e.term
	case e.term > current.term:
		s.history = append(s.history, next)
	case e.term == current.term && current.won != nil && current.won.implied && !e.implied:
		current.leader, current.at, current.won = next.leader, e.at, e
	case e.term == current.term && next.leader == current.leader && (e.kind == found || current.won == nil || current.won.kind == found):
		if e.kind == becameLeader {
			current.won, current.first = e, current.first || m.fresh || m.isNew
		}
	case m.fresh && (e.kind == becameLeader || e.term < current.term): // all data is gone: a new cluster
		next.first = true
		s.all, s.history, s.lowest = append(s.all, s.history), []*leadership{next}, 0
	}
}

// addImplied adds that the member has found or lost a leader where its other lines show that. Only raft's Node logs it, which TiKV and
// some other programs do not use, and an excerpt may end before it does.
func (m *member) addImplied() {
	logged := len(m.events)
	for logged > 0 && m.events[logged-1].kind != found && m.events[logged-1].kind != lost {
		logged--
	}
	events := slices.Clone(m.events[:logged])
	var leader, last, term uint64 // last is the leader of term, whether the member still follows it or not
	imply := func(e *event, kind kind, peer uint64) {
		implied := *e
		implied.kind, implied.peer, implied.before, implied.implied, implied.campaigns, implied.message = kind, peer, 0, true, 0, 0
		if events, leader = append(events, &implied), 0; kind == found {
			leader, last, term = peer, peer, e.term
		}
	}
	for i, e := range m.events {
		switch {
		case e.kind == found:
			leader, last, term = e.peer, e.peer, e.term
		case e.kind == becameLeader:
			leader, last, term = m.id, m.id, e.term
		case e.kind == lost || e.kind == started || e.kind == restored || e.kind == missing && leader != m.id:
			leader = 0
		case e.kind == steppedDown || e.kind == transferring && e.term != 0 || e.kind == higherTerm && e.isResponse():
			leader = m.id
		}
		if i < logged {
			continue
		}
		events = append(events, e)
		if i+1 < len(m.events) && m.events[i+1].kind == becameFollower && (e.kind == higherTerm || e.kind == steppedDown) {
			continue // That line is the better place.
		}
		cause := e
		if e.kind == becameFollower && i > 0 {
			cause = m.events[i-1]
		}
		switch {
		case cause.kind == higherTerm && cause.isFromLeader():
			if leader != 0 && leader != cause.peer && term == 0 {
				imply(e, lost, leader)
			}
			imply(e, found, cause.peer)
		case m.heardLeader(i) && e.term == term && last != 0:
			imply(e, found, last)
		case e.kind == granted && m.decidedElection(i):
			imply(e, found, e.peer)
		case leader != 0 && (e.isNewRole() && e.kind != becameLeader || e.kind == steppedDown || e.kind == higherTerm):
			imply(e, lost, leader)
		}
	}
	m.events = events
}

// heardLeader reports whether an event is that of a candidate that gives up because the term has a leader.
func (m *member) heardLeader(i int) bool {
	if i == 0 || m.events[i].kind != becameFollower || i+1 < len(m.events) && m.events[i+1].kind == restored {
		return false
	}
	before := m.events[i-1]
	return before.term == m.events[i].term && (before.kind == requested || before.kind == answered && !before.rejected)
}

// decidedElection reports whether a vote has made a leader whose own log is missing. TiKV's followers do not log who has won. But of three
// peers, the candidate needs no other vote, and without a leader, the voter would have campaigned soon.
func (m *member) decidedElection(i int) bool {
	vote, c := m.events[i], m.cluster
	if c.program != tikv || vote.preVote || c.voters > 3 || c.members[vote.peer].hasLog() {
		return false
	}
	end := m.last
	for _, e := range m.events[i+1 : min(i+1+peerMarginEvents, len(m.events))] {
		if e.kind == toldToCampaign || e.kind == ignored {
			return e.term == vote.term
		}
		if e.isNewRole() {
			end = e.at
			break
		}
	}
	for _, e := range since(m.store.events, vote.at) {
		if e.kind == started || e.kind == signaled || e.kind == crashed || e.at > end {
			end = min(end, e.at-e.took.Microseconds())
			break
		}
	}
	return end-vote.at > 2*c.timeout
}
