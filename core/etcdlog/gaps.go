package etcdlog

import (
	"cmp"
	"fmt"
	"slices"
)

// gapsMax is how many gaps of a log are marked. One from which lines were filtered has many.
const gapsMax = 100

// silence is a time in which a process wrote no line.
type silence struct{ from, to int64 }

func (s silence) length() int64 { return s.to - s.from }

// logState is what the lines of a member say about its term and its leader. Raft logs each change of them, so a line that does not fit those
// before it proves that lines are missing. A long silence proves nothing: a healthy member may have nothing to log for hours.
type logState struct {
	// term is 0 if it is not known, and higher is the newest one that another member has told.
	term, higher uint64
	// leader is 0 if there is none.
	leader      uint64
	leaderKnown bool
	// starting: the process may have logged that it is starting, and has not logged yet what it has read from the disk.
	starting bool
	// These are the last lines that confirm the term and the leader, and the last one that no process writes while it starts.
	termAt, leaderAt, runningAt int
}

// contradiction is a line that does not fit those before it.
type contradiction struct {
	why string
	// Lines are missing between the events with these indexes.
	after, until int
	// They were about this term, or this leader.
	term, leader uint64
}

// isOrdered reports whether the lines are in the order in which they were written. Sorted by time, lines of the same millisecond may not be.
func (m *member) isOrdered() bool {
	for i, e := range m.events {
		if before := m.events[max(i-1, 0)]; before.source == e.source && before.at > e.at+second/20 {
			return false
		}
	}
	return true
}

// findGaps finds the lines of a member that contradict those before them. etcd says that a process logs when it starts, which other programs
// do not.
func (m *member) findGaps(etcd bool) {
	c := logState{starting: true}
	for i, e := range m.events {
		// If two files have the same lines, their order may be lost.
		if e.thinned || i > 0 && m.events[i-1].source != e.source && m.events[i-1].source.newest > e.source.first {
			c = logState{starting: true}
		}
		if x := c.next(e, i, etcd); x.why != "" && len(m.contradictions) < gapsMax {
			x.until = i
			m.contradictions = append(m.contradictions, x)
		}
	}
}

// next follows a line. If it does not fit those before it, the result says why.
func (c *logState) next(e *event, i int, etcd bool) (x contradiction) {
	if e.kind < named && e.kind != becameFollower && e.kind != configured && e.kind != restored {
		defer func() { c.starting, c.runningAt = false, i }()
	}
	term := e.term // before the line
	switch e.kind {
	case started:
		*c = logState{leaderKnown: true, leaderAt: i, starting: true}
		return x
	case restored:
		if etcd && !c.starting {
			x = contradiction{why: "its process was started again", after: c.runningAt}
		}
		*c = logState{term: e.term, termAt: i, leaderKnown: true, leaderAt: i}
		return x
	case higherTerm:
		c.higher = max(c.higher, e.term)
		return x
	case becamePre, becameCandidate, becameFollower, becameLeader:
		if e.kind == becameCandidate {
			term--
		} else if e.kind == becameFollower && e.term <= c.higher {
			term = c.term
		}
		c.higher = 0
	case found, lost:
		before := e.before
		if e.kind == lost {
			before = e.peer
		}
		if c.leaderKnown && before != c.leader {
			x = contradiction{why: "its leader changed", after: c.leaderAt, leader: before}
		}
		c.leaderKnown, c.leader, c.leaderAt = true, e.peer, i
		if e.kind == lost {
			c.leader = 0
		}
	case campaigned, requested, granted, refused, ignored, answered:
	default:
		return x
	}
	if c.term != 0 && term > c.term {
		x = contradiction{why: fmt.Sprintf("its term went from %d to %d", c.term, term), after: c.termAt, term: term}
	}
	c.term, c.termAt = e.term, i
	return x
}

// silenceOf returns where the missing lines probably were: when another member learned of the same term or leader, or in the longest silence.
func (c *cluster) silenceOf(m *member, x contradiction) silence {
	begin, end := m.events[x.after].at, m.events[x.until].at
	first := end
	for _, other := range c.members {
		for _, e := range since(other.events, begin) {
			if other == m || e.at >= first {
				break
			}
			if (e.kind == found && e.peer == x.leader || e.kind == becameLeader && e.member == x.leader || x.term != 0 && e.term == x.term) && e.kind <= answered {
				first = e.at
				break
			}
		}
	}
	if first < end {
		return m.silenceAt(first)
	}
	return m.longestSilence(x.after, x.until)
}

// silenceAt returns a time around another one in which a member has logged nothing that matters, or nothing at all.
func (m *member) silenceAt(at int64) silence {
	i := len(m.events) - len(since(m.events, at))
	s := m.silenceBefore(i)
	if s.from > at || s.to < at {
		return silence{m.events[max(i-1, 0)].at, m.events[i].at}
	}
	return s
}

// longestSilence returns when a member was silent for longest between two of its events.
func (m *member) longestSilence(after, until int) silence {
	longest := silence{m.events[until].at, m.events[until].at}
	for i := after + 1; i <= until; i++ {
		if quiet := m.silenceBefore(i); quiet.length() > longest.length() {
			longest = quiet
		}
	}
	return longest
}

// silenceBefore returns the longest silence between an event and the one before it.
func (m *member) silenceBefore(i int) silence {
	before, e := m.events[max(i-1, 0)], m.events[i]
	quiet := e.quiet
	if before.source != e.source {
		quiet = silence{before.source.newest, e.source.first}
	}
	if quiet.from < before.at || quiet.to > e.at || quiet.length() <= 0 {
		return silence{before.at, e.at}
	}
	return quiet
}

func (m *member) addGap(s silence, why string) {
	if len(m.gaps) < gapsMax && !m.hasGap(s.from-second, s.to+second) {
		// It comes before the line that ends the silence.
		m.gaps = append(m.gaps, &event{kind: missing, member: m.id, at: max(s.to-1, s.from), took: duration(s.length()), text: why})
	}
}

// hasGap reports whether lines of a member are missing at some time in a period.
func (m *member) hasGap(from, to int64) bool {
	return slices.ContainsFunc(m.gaps, func(e *event) bool { return e.at >= from && e.at-e.took.Microseconds() <= to })
}

// markGaps compares the votes and requests that members have received with what the others have logged, and adds all gaps to the events.
func (c *cluster) markGaps() {
	sent, thinned := map[message]int64{}, map[*member]bool{}
	for _, m := range c.members {
		for _, e := range m.events {
			if e.thinned || !isTime(e.at) {
				thinned[m] = true
			}
			if id := e.sent().anyTerm(); id.kind != 0 && (sent[id] == 0 || e.at < sent[id]) {
				sent[id] = e.at
			}
		}
	}
	for _, m := range c.members {
		for _, x := range m.contradictions {
			m.addGap(c.silenceOf(m, x), x.why)
		}
	}
	for _, other := range c.sorted() {
		for _, e := range other.events {
			id := e.received().anyTerm()
			m := c.members[id.from]
			if m == nil || m == other || len(m.events) == 0 || len(m.gaps) == gapsMax || thinned[m] || e.at < m.first ||
				sent[id] != 0 && sent[id] <= e.at+second {
				continue
			}
			s := silence{m.last, c.last()} // after its last line
			if e.at <= m.events[len(m.events)-1].at {
				s = m.silenceAt(e.at)
			}
			m.addGap(s, other.called+map[kind]string{requested: " received a vote request", answered: " received a vote"}[id.kind]+" from it")
		}
	}
	for _, m := range c.members {
		if len(m.gaps) == 0 {
			continue
		}
		slices.SortFunc(m.gaps, func(a, b *event) int { return cmp.Compare(a.at, b.at) })
		m.events = append(m.events, m.gaps...)
		slices.SortStableFunc(m.events, func(a, b *event) int { return cmp.Compare(a.at, b.at) })
	}
}

// anyTerm makes pre-votes equal whose terms differ: the voter's need not be the candidate's.
func (m message) anyTerm() message {
	if m.preVote {
		m.term = 0
	}
	return m
}
