package dialect

import (
	"slices"

	"raftplay/internal/ownraft/trace"
)

// numberAppends finds the index of an empty log. It goes by the start of the run, when all logs are empty, so that a later mistake
// cannot pass for a way of counting.
func (s *sample) numberAppends(appends []*group) {
	indexed := filter(appends, func(g *group) bool { return g.has(indexField) })
	if len(indexed) == 0 || !s.findEmptyIndex(indexed[0]) {
		for _, g := range appends {
			g.set(indexField, "")
			g.set(commitField, "")
		}
		return
	}
	main := indexed[0]
	main.repeatsPrevious = s.resendsPrevious(main)
	for _, g := range indexed {
		g.set(emptyIndex, main.settings[emptyIndex])
		g.set(emptyAlias, main.settings[emptyAlias])
	}
	committing := filter(appends, func(g *group) bool { return g.has(commitField) })
	for i, g := range committing {
		if i == 0 {
			g.setNumber(emptyCommit, s.firstCommit(g, main.number(emptyIndex)))
		}
		g.set(emptyCommit, committing[0].settings[emptyCommit])
	}
}

// findEmptyIndex sets where an empty log ends. It reports false if that is in doubt, and the user has not asked for the index.
func (s *sample) findEmptyIndex(g *group) bool {
	empty, source := s.firstIndex(g)
	if source != nil && s.beginsWithPlaceholder(g, source) {
		chosen, known := s.emptyWithPlaceholder(g, empty)
		if !known && !g.corrected[emptyIndex] && !g.corrected[indexField] {
			return false
		}
		g.setNumber(emptyIndex, chosen)
		return true
	}
	g.setNumber(emptyIndex, empty)
	if !g.corrected[emptyIndex] && s.countsFromAlias(g) {
		g.setNumber(emptyIndex, empty-1)
		g.setNumber(emptyAlias, empty)
	}
	return true
}

// startsWithLogs reports whether the first candidate has entries already: a configuration, or those of an earlier run.
func (s *sample) startsWithLogs() bool {
	return slices.ContainsFunc(s.requests(trace.Vote), func(v *group) bool {
		first := v.messages[0]
		return v.n(first, indexField) > 1 && v.n(first, logTermField) > 0 && !s.hasHeardLeader(first)
	})
}

// firstIndex returns the index before the first entry that a leader has made. A dummy is part of the empty log. source is the append
// from the start of the log that shows it, or nil.
func (s *sample) firstIndex(g *group) (index int, source *message) {
	var campaign trace.Position
	votes := filter(s.requests(trace.Vote), func(v *group) bool { return v.has(indexField) })
	if len(votes) > 0 {
		v := votes[0]
		campaign = trace.Position{Index: v.n(v.messages[0], indexField), Term: v.n(v.messages[0], logTermField)}
	}
	blankTerm := min(max(0, campaign.Term), g.n(g.messages[0], termField)-1)
	if s.startsWithLogs() {
		blankTerm, campaign = 0, trace.Position{}
	}
	blank := filter(g.messages, func(m *message) bool { return g.has(logTermField) && g.n(m, logTermField) <= blankTerm })
	for _, m := range blank {
		entries := s.reader.entries(g.form, m.body)
		if dummies := slices.IndexFunc(entries, func(e trace.Entry) bool { return e.Term > blankTerm }); dummies >= 0 {
			return g.n(m, indexField) + dummies, m
		}
	}
	if len(blank) > 0 {
		first := blank[0]
		dummies := count(s.reader.entries(g.form, first.body), func(e trace.Entry) bool { return e.Term == 0 || g.isPlaceholder(e) })
		return g.n(first, indexField) + dummies, first
	}
	lowest := g.n(g.messages[0], indexField)
	for _, m := range g.messages {
		lowest = min(lowest, g.n(m, indexField))
	}
	// The leader may have begun after its own no-op.
	if len(votes) > 0 && g.has(logTermField) && campaign.Term <= blankTerm && lowest > 0 {
		return min(lowest, campaign.Index), nil
	}
	return lowest, nil
}

// countsFromAlias reports whether the first entry has the same index as an empty log, as with unsigned or optional indexes from 0.
func (s *sample) countsFromAlias(g *group) bool {
	empty := g.number(emptyIndex)
	if empty != 0 || !g.has(logTermField) {
		return false
	}
	for _, m := range g.messages {
		if g.n(m, logTermField) <= 0 {
			continue
		}
		// Find the first append that went on from the start of the log, and compare it with those before it.
		var lengths []int
		var longest []trace.Entry
		events := before(g.sent[s.link(m.From, m.To)], m.Seq)
		for _, seq := range events[max(0, len(events)-4*recentMax):] {
			if a := s.at(seq); g.n(a, logTermField) <= 0 && g.n(a, indexField) == empty {
				entries := g.withoutResent(a.body, s.reader.entries(g.form, a.body))
				if lengths = append(lengths, len(entries)); len(entries) > len(longest) {
					longest = entries
				}
			}
		}
		if len(longest) == 0 {
			continue
		}
		index, entries := g.n(m, indexField), s.reader.entries(g.form, m.body)
		if index < 0 || index >= len(longest) || !slices.Contains(lengths, index+1) {
			return false
		}
		isNew := len(entries) > 0 && entries[0] != longest[index]
		if isNew || index == 0 || len(entries) == 0 && !slices.Contains(lengths, index) {
			return true
		}
	}
	return false
}

// firstCommit returns the commit index that stands for an empty log. The first one sent need not be it: many programs start at 0,
// however they count. So where the two differ, an idle leader decides, which has committed its whole log.
func (s *sample) firstCommit(g *group, empty int) int {
	start := g.messages[0].get(g.settings[commitField])
	low, high := min(start.n, empty), max(start.n, empty)
	if s.startsWithLogs() {
		low, high = empty, empty+1
	}
	if high > empty+1 {
		return empty
	}
	if low == high || !g.has(indexField) {
		return high
	}
	level, idle := map[int]bool{}, false
	for _, st := range s.steps(g) {
		commit := g.n(st.b, commitField)
		if commit == start.n || len(st.bEntries) > 0 || g.n(st.b, termField) != g.n(g.messages[0], termField) {
			continue
		}
		switch commit - g.n(st.b, indexField) + empty {
		case high:
			return high
		case low:
			level[commit] = true
			idle = idle || len(st.aEntries) == 0 && st.growth(g.settings[commitField]) == 0
		}
	}
	if (len(level) >= 4 || idle && low == empty) && (low >= 0 || g.has(emptyAlias)) {
		return low
	}
	return high
}

// emptyByFirstLeader returns the index that votes would give an empty log. A leader's first append follows the entry that it has
// campaigned with.
func (s *sample) emptyByFirstLeader(g *group, appends []*group) int {
	if len(appends) == 0 {
		return 0
	}
	a, first := appends[0], appends[0].messages[0]
	offset := 0
	if vote := s.lastSent(g, first); vote != nil {
		offset = g.n(vote, indexField) - a.n(first, indexField) + oneIf(a.n(first, logTermField) == a.n(first, termField))
	}
	return a.number(emptyIndex) + offset*oneIf(offset >= -1 && offset <= 1)
}

// numberVotes takes the empty log from the first campaign. If appends differ, later campaigns show whether that is only a special
// value for an empty log.
func (s *sample) numberVotes(g *group) {
	if !g.has(indexField) {
		return
	}
	empty := g.n(g.messages[0], indexField)
	appends := filter(s.requests(trace.Append), func(a *group) bool { return a.has(emptyIndex) })
	if s.startsWithLogs() {
		empty = s.emptyByFirstLeader(g, appends)
	} else if len(appends) > 0 && appends[0].number(emptyIndex) != empty && !g.corrected[emptyIndex] {
		other, balance := appends[0].number(emptyIndex), 0
		for _, m := range g.reigns() {
			if last := s.lastEntry(m); last.Index > 0 {
				balance += oneIf(g.n(m, indexField)-other == last.Index) - oneIf(g.n(m, indexField)-empty == last.Index)
			}
		}
		if s.lastEntry(g.messages[0]).Index > 0 {
			empty = other
		} else if balance > 0 || appends[0].has(emptyAlias) && balance == 0 {
			g.setNumber(emptyAlias, empty)
			empty = other
		}
	}
	g.setNumber(emptyIndex, empty)
}
