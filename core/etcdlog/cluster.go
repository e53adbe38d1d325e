package etcdlog

import (
	"cmp"
	"slices"
	"strings"
	"time"
)

// The election timeouts of etcd, PD and TiKV, unless they were changed.
const (
	defaultTimeout = time.Second
	pdTimeout      = 3 * time.Second
	tikvTimeout    = 10 * time.Second
)

// cluster is a set of members that mention each other, or a region of TiKV.
type cluster struct {
	program program
	region  uint64
	members map[uint64]*member
	byName  []*member
	events  []*event // of all members, by the common clock
	// slowSyncs and refusals are some of them, which may explain a change long before.
	slowSyncs, refusals []*event
	removals            []*tally
	histories           [][]*leadership
	voters              int
	timeout             int64
	preVote             bool // members ask for votes in advance
	// logsConnections: the logs say when connections begin and end. Those of other programs do not, nor do logs that have been filtered.
	logsConnections bool
	names           *strings.Replacer
}

func (c *cluster) add(m *member) {
	c.members, c.byName, m.cluster = put(c.members, m.id, m), append(c.byName, m), c
}

// sorted returns the members by name.
func (c *cluster) sorted() []*member { return c.byName }

func byTime(a, b *event) int { return cmp.Compare(a.at, b.at) }

// sortEvents also removes the lines that are in two files.
func (m *member) sortEvents() {
	slices.SortStableFunc(m.events, byTime)
	type key struct {
		kind kind
		peer uint64
		text string
	}
	var sources map[key]*source // of the events with the same time
	at := int64(0)
	if !slices.ContainsFunc(m.events, func(e *event) bool { return e.source != m.events[0].source }) {
		return
	}
	m.events = slices.DeleteFunc(m.events, func(e *event) bool {
		if e.at != at {
			at, sources = e.at, nil
		}
		first := sources[key{e.kind, e.peer, e.text}]
		if first == nil {
			sources = put(sources, key{e.kind, e.peer, e.text}, e.source)
		}
		return first != nil && first != e.source
	})
}

// prepare aligns the clocks of the members, sorts their events and finds the leaders.
func (c *cluster) prepare() {
	slices.SortFunc(c.byName, func(a, b *member) int {
		if c.program == tikv {
			return cmp.Compare(a.id, b.id)
		}
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.id, b.id))
	})
	logsStarts := slices.ContainsFunc(c.byName, func(m *member) bool {
		return slices.ContainsFunc(m.events, func(e *event) bool { return e.kind == started })
	})
	configuredAt := int64(0)
	for _, m := range c.byName {
		ordered := m.isOrdered()
		m.sortEvents()
		if ordered && c.program != tikv { // Its logger drops lines when it is busy.
			m.findGaps(logsStarts)
		}
		for _, e := range m.events {
			c.preVote = c.preVote || e.preVote
			c.logsConnections = c.logsConnections || e.kind >= disconnected && e.kind <= unreachable
			if e.kind == configured && len(e.config.voters) > 0 && e.at >= configuredAt {
				c.voters, configuredAt = len(e.config.voters), e.at
			}
		}
		if n := len(m.events); n > 0 {
			m.first, m.last = min(cmp.Or(m.first, m.events[0].at), m.events[0].at), max(m.last, m.events[n-1].at)
		}
	}
	if c.voters == 0 {
		c.voters = len(c.members)
	}
	if c.program != tikv {
		c.alignClocks()
		for _, m := range c.byName {
			m.move()
		}
		c.markGaps()
	}
	for _, m := range c.byName {
		m.addImplied()
		for _, t := range m.tallies {
			if (t.trouble == removedPeer || t.trouble == removedMember) && len(c.removals) < talliesMax {
				c.removals = append(c.removals, t)
			}
		}
	}
	c.events = mergeEvents(c.byName)
	for _, e := range c.events {
		if e.kind == slowSync {
			c.slowSyncs = append(c.slowSyncs, e)
		} else if e.kind == unreachable && e.failure == connectRefused {
			c.refusals = append(c.refusals, e)
		}
	}
	c.histories = c.leaderships()
}

// mergeEvents returns the events of members in order of time, and else in that of the members.
func mergeEvents(members []*member) []*event {
	if len(members) == 1 {
		return members[0].events
	}
	a, b := mergeEvents(members[:len(members)/2]), mergeEvents(members[len(members)/2:])
	merged := make([]*event, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if b[0].at < a[0].at {
			merged, b = append(merged, b[0]), b[1:]
		} else {
			merged, a = append(merged, a[0]), a[1:]
		}
	}
	return append(append(merged, a...), b...)
}

// move corrects the times of a member whose clock is off.
func (m *member) move() {
	if m.shift == 0 {
		return
	}
	for _, e := range m.events {
		e.move(m.shift)
	}
	for _, t := range m.tallies {
		t.first, t.last = t.first+m.shift, t.last+m.shift
		for _, e := range t.samples() {
			e.move(m.shift)
		}
	}
	m.first, m.last = m.first+m.shift, m.last+m.shift
}

// message identifies what one member has sent to another one, as far as the logs show.
type message struct {
	kind           kind
	preVote        bool
	from, to, term uint64
	lastLog        [2]uint64
}

// sent returns the vote or the request that a line says was sent, or a message without a kind.
func (e *event) sent() message {
	switch e.kind {
	case requested:
		return message{kind: requested, preVote: e.preVote, from: e.member, to: e.peer, lastLog: e.lastLog}
	case granted, refused, ignored:
		return message{kind: answered, preVote: e.preVote, from: e.member, to: e.peer, term: e.term}
	}
	return message{}
}

// received returns the vote or the request that a line says has arrived, or a message without a kind.
func (e *event) received() message {
	switch e.kind {
	case granted, refused, ignored:
		return message{kind: requested, preVote: e.preVote, from: e.peer, to: e.member, lastLog: e.lastLog}
	case answered:
		return message{kind: answered, preVote: e.preVote, from: e.peer, to: e.member, term: e.term}
	}
	return message{}
}

// inTermOf tells the requests of one election from those of the next. The term of a pre-vote differs from member to member.
func (m message) inTermOf(e *event) message {
	if !m.preVote {
		m.term = e.term
	}
	return m
}

// alignClocks computes how far each clock is off. A message cannot arrive before it was sent, which gives a lower bound for the difference
// of two clocks, and an answer gives an upper one. Without answers, at least one message should have arrived within a minute. Clocks that
// may be right are left alone; the others follow the majority.
func (c *cluster) alignClocks() {
	const tolerance, slowest = second / 20, 60 * second
	sent, received, repeated := map[message]int64{}, map[message]int64{}, int64(0)
	for _, m := range c.members {
		// Pre-votes repeat. Which is the first one is only known after a line that shows the time before, and never for their answers.
		sawBeginning := false
		for _, e := range m.events {
			if sawBeginning = sawBeginning || e.isLandmark(); e.preVote && (!sawBeginning || e.kind == answered) || e.kind == ignored && !e.preVote {
				continue
			}
			if id := e.sent().inTermOf(e); id.kind != 0 {
				sent[id] = cmp.Or(sent[id], e.at)
				repeated = max(repeated, e.at-sent[id])
			}
			if id := e.received().inTermOf(e); id.kind != 0 {
				received[id] = cmp.Or(received[id], e.at+second*int64(oneIf(e.coarse)))
			}
		}
	}
	// least is by how much the clock of the second member must be moved forward, relative to the first.
	least := map[[2]uint64]int64{}
	for id, at := range sent {
		if arrived, ok := received[id]; ok && id.from != id.to {
			pair := [2]uint64{id.from, id.to}
			if difference, ok := least[pair]; !ok || at-arrived > difference {
				least[pair] = at - arrived
			}
		}
	}
	members := slices.DeleteFunc(slices.Clone(c.sorted()), func(m *member) bool { return len(m.events) == 0 || !isTime(m.first) })
	if len(members) > membersMax {
		return
	}
	for _, via := range members {
		for _, a := range members {
			for _, b := range members {
				first, ok1 := least[[2]uint64{a.id, via.id}]
				second, ok2 := least[[2]uint64{via.id, b.id}]
				direct, ok := least[[2]uint64{a.id, b.id}]
				if ok1 && ok2 && a != b && (!ok || first+second > direct) {
					least[[2]uint64{a.id, b.id}] = first + second
				}
			}
		}
	}
	agree := func(a, b *member) bool {
		for _, pair := range [][2]uint64{{a.id, b.id}, {b.id, a.id}} {
			if forward, ok := least[pair]; ok && (forward > tolerance || forward < -slowest-repeated) {
				return false
			}
		}
		return true
	}
	var reference *member
	most := 0
	for _, m := range members {
		count := 0
		for _, other := range members {
			if agree(m, other) {
				count++
			}
		}
		if count > most {
			reference, most = m, count
		}
	}
	for _, m := range members {
		if agree(reference, m) {
			continue
		}
		forward, ok1 := least[[2]uint64{reference.id, m.id}]
		back, ok2 := least[[2]uint64{m.id, reference.id}]
		switch {
		case ok1 && ok2:
			m.shift = (forward - back) / 2
		case ok1:
			m.shift = forward
		default:
			m.shift = -back
		}
	}
}
