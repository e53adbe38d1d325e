package dialect

import (
	"regexp"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// Many logs begin with a placeholder, and some leaders send it. It then either follows the append's previous index, or is itself the
// previous entry, which is sent again. The two readings differ by one in every index.

// isPlaceholder reports whether an entry is older than every term, and has no client's command. A term of 0 may be left out.
func (f *form) isPlaceholder(e trace.Entry) bool {
	return (f.has(entryTermField) || f.has(termsField)) && e.Term <= 0 && blankCommand.MatchString(e.Command)
}

// blankCommand matches the commands that have nothing but zeros, as an unused struct has.
var blankCommand = regexp.MustCompile(`^(|no-op|(key|read|write|cas)( 0)*)$`)

// withoutResent returns the entries of an append that come after its previous entry.
func (f *form) withoutResent(b body, entries []trace.Entry) []trace.Entry {
	if len(entries) == 0 || !f.has(indexField) {
		return entries
	}
	followsEmptyLog := b.get(f.settings[indexField]).n == f.number(emptyIndex)
	// A leader of term 0 makes real entries that look like a placeholder.
	if f.repeatsPrevious || followsEmptyLog && f.isPlaceholder(entries[0]) && b.get(f.settings[termField]).n > 0 {
		return entries[1:]
	}
	return entries
}

// afterPlaceholders returns the real entries of an append. It reports false unless that begins with a placeholder.
func (s *sample) afterPlaceholders(g *group, m *message) (entries []trace.Entry, found bool) {
	entries = s.reader.entries(g.form, m.body)
	for len(entries) > 0 && g.isPlaceholder(entries[0]) && g.n(m, termField) > 0 {
		entries, found = entries[1:], true
	}
	return entries, found
}

func (s *sample) beginsWithPlaceholder(g *group, m *message) bool {
	_, found := s.afterPlaceholders(g, m)
	return found
}

// placeholderIndexMax is the highest index at which a log usually begins.
const placeholderIndexMax = 1

// emptyWithPlaceholder chooses between the two readings. after is where an empty log ends if the placeholder follows the previous
// index. It reports false if the messages do not settle that.
func (s *sample) emptyWithPlaceholder(g *group, after int) (empty int, known bool) {
	resent := after - 1
	// The first candidate names the end of an empty log, or its length, which may be higher.
	campaignsWith := func(index int) bool {
		return !s.startsWithLogs() && slices.ContainsFunc(s.requests(trace.Vote), func(v *group) bool {
			return v.has(indexField) && v.n(v.messages[0], indexField) == index
		})
	}
	hasRealEntryThere := slices.ContainsFunc(g.messages, func(m *message) bool {
		return g.n(m, logTermField) > 0 && g.n(m, indexField) == after
	})
	// A leader usually goes on after the last entry that it has sent, unless threads reorder its appends.
	steps := s.steps(g)
	goingOn := func(empty int) int {
		return count(steps, func(st step) bool {
			sent, found := s.afterPlaceholders(g, st.a)
			return found && len(sent) > 0 && g.n(st.b, indexField) == empty+len(sent)
		})
	}
	goesOnFromThere := goingOn(after) > goingOn(resent)
	if campaignsWith(resent) || hasRealEntryThere {
		return resent, !goesOnFromThere
	}
	return after, goesOnFromThere || campaignsWith(after) || after <= placeholderIndexMax
}

// resendsPrevious reports whether a leader that resends its placeholder does the same with every previous entry.
func (s *sample) resendsPrevious(g *group) bool {
	empty := g.number(emptyIndex)
	// starts has what is known of the start of each leader's log, by its term.
	starts := map[int][]trace.Entry{}
	for _, m := range g.messages {
		term := g.n(m, termField)
		if start, found := s.afterPlaceholders(g, m); found && g.n(m, indexField) == empty && len(start) > len(starts[term]) {
			starts[term] = start
		}
	}
	// Entries whose commands are not understood all look the same.
	resends, understood := false, false
	for _, m := range g.messages {
		entries, start := s.reader.entries(g.form, m.body), starts[g.n(m, termField)]
		previous := g.n(m, indexField) - empty - 1
		understood = understood || slices.ContainsFunc(entries, func(e trace.Entry) bool { return e.Command != "" })
		switch {
		case len(entries) == 0 || previous < 0:
		case entries[0].Term != g.n(m, logTermField):
			return false
		case previous >= len(start):
		case entries[0] != start[previous]:
			return false
		default:
			resends = true
		}
	}
	return resends && understood
}
