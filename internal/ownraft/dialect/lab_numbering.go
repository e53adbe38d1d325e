package dialect

import (
	"slices"

	"raftplay/internal/ownraft/trace"
)

// numberAll finds the index of an empty log in each call. The start of the run shows it, as all logs are empty then. But it may be a
// special value, such as -1 before the index 1. Only the indexes of the service's commands can show that.
func (l *lab) numberAll() {
	appends := l.ofKind(trace.Append)
	slices.SortStableFunc(appends, func(a, b *call) int { return oneIf(a.noEntries) - oneIf(b.noEntries) })
	empty, aligned := 0, false
	for i, c := range appends {
		if i > 0 && c.noEntries {
			// A heartbeat of its own kind may have the fields of an append, although nobody fills or checks them.
			c.set(indexField, "")
			c.set(logTermField, "")
		} else if c.has(indexField) {
			aligned = l.numberAppend(c, empty) || aligned
		}
		if empty = appends[0].number(emptyIndex); c.has(commitField) {
			c.setNumber(emptyCommit, min(max(empty, c.lowest(commitField)), empty+oneIf(i == 0 || empty < 0)))
		}
	}
	for _, c := range l.ofKind(trace.Vote, trace.PreVote) {
		if !c.has(indexField) {
			continue
		}
		start := min(max(c.n(c.messages[0], indexField), -1), 1)
		if c.setNumber(emptyIndex, start); aligned && start != empty {
			// If both fit, the longer log favours the candidate and its voters.
			l.chooseEmpty(c, start, min(start, empty), max(start, empty))
		} else if aligned && !appends[0].passesStart() {
			l.chooseEmpty(c, start, start, 0, -1)
		}
	}
	for _, c := range l.ofKind(trace.Snapshot) {
		asService := aligned && all(c.messages, func(m *message) bool { return l.compacted[c.n(m, indexField)] })
		c.setNumber(emptyIndex, empty*oneIf(!asService))
	}
}

// passesStart reports whether an append follows an entry, and so shows how entries are numbered.
func (g *group) passesStart() bool {
	return slices.ContainsFunc(g.messages, func(m *message) bool { return g.n(m, logTermField) > 0 })
}

func (g *group) lowest(s setting) int {
	return g.n(slices.MinFunc(g.messages, func(a, b *message) int { return g.n(a, s) - g.n(b, s) }), s)
}

// numberAppend reports whether the first entry is the service's first command, so that their indexes can be compared.
func (l *lab) numberAppend(c *call, usual int) (aligned bool) {
	start, sendsDummy := min(max(c.n(c.messages[0], indexField), -1), usual), false
	for _, m := range c.messages {
		entries, index := l.entries(c.form, m.Message, m.body), c.n(m, indexField)
		first := slices.IndexFunc(entries, func(e trace.Entry) bool { return e != dummy })
		if first < 0 || index < -1 || index > 1 {
			continue
		}
		if aligned = l.wasProposed(1, entries[first]); aligned && index < 1 || c.n(m, logTermField) <= 0 {
			start, sendsDummy = index+oneIf(first > 0 && index < 0), first > 0 && index == 0
			break
		}
	}
	if c.setNumber(emptyIndex, start); aligned && sendsDummy {
		without := l.misfits(c)
		c.repeatsPrevious = true
		c.repeatsPrevious = l.misfits(c) < without
	}
	if aligned {
		l.chooseEmpty(c, start, start, 0, -1)
	}
	// Another name, such as LastLogIndex, may as well stand for the end of the leader's log.
	if !fieldPhrase(c.settings[indexField]).has(beforeWords) && !c.corrected[indexField] && (!aligned || l.misfits(c) > 0) {
		c.set(indexField, "")
		c.set(logTermField, "")
	}
	return aligned
}

// chooseEmpty takes the first index of an empty log with which all messages fit the service's commands. If there is none, the program
// has made a mistake or has entries of its own, and the index stays what it was at the start.
func (l *lab) chooseEmpty(c *call, start int, candidates ...int) {
	if c.corrected[emptyIndex] {
		return
	}
	for _, empty := range append(candidates, start) {
		c.setNumber(emptyIndex, empty)
		if c.set(emptyAlias, ""); empty != start {
			c.setNumber(emptyAlias, start)
		}
		if l.misfits(c) == 0 {
			return
		}
	}
}

// misfits counts the requests that name an entry, or begin with a command, where no leader has accepted one.
func (l *lab) misfits(c *call) int {
	blankTerm := max(0, c.lowest(logTermField))
	return count(c.messages, func(m *message) bool {
		rpc := l.request(c.form, m.Message, m.body)
		if len(rpc.Entries) > 0 && rpc.Entries[0].Command != "" {
			return !l.wasProposed(rpc.Log.Index+1, rpc.Entries[0])
		}
		return c.n(m, logTermField) > blankTerm && l.proposed[rpc.Log] == ""
	})
}

func (l *lab) wasProposed(index int, e trace.Entry) bool {
	return e.Command != "" && l.proposed[trace.Position{Index: index, Term: e.Term}] == e.Command
}
