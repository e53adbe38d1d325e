package logtext

import (
	"cmp"
	"slices"

	"raftplay/core/givenlogs"
)

// Many pictures of logs, such as "[1][2][3]" or "[1:a][2:b]", show the index of each entry and leave out its term.

// doubtCountingTerms asks about numbers that count up if they are in such boxes, or if they make the logs impossible.
// The forms that Write uses must have one reading, so they get at most a note.
func (r *reader) doubtCountingTerms(q *question, legend []meaning) *ParseError {
	var entries []entry
	longest := 0
	for _, l := range q.listings {
		entries = append(entries, l.log.entries...)
		longest = max(longest, len(l.log.entries))
	}
	first, countsUp := countUpTogether(r.Servers)
	isFirstIndex := first == uint64(r.Servers[0].IndexOffset+1)
	hasOtherIndexes := q.indexRow != nil || len(q.facts.firstIndexes) > 0 && !isFirstIndex
	if !countsUp || hasOtherIndexes || legend != nil || slices.ContainsFunc(entries, showsItsTerm) {
		return nil
	}
	asIndexes := withOneTerm(r.Servers, first)
	logsDiffer := givenlogs.FindContradiction(givenlogs.WithoutRoles(asIndexes)) != nil
	isLong := longest >= ambiguousIndexesMin
	isInBoxes := entries[0].source[0].isSquare()
	hasOtherForm := slices.ContainsFunc(entries, func(e entry) bool { return !isAsWritten(e) })
	contradicts := givenlogs.FindContradiction(r.Servers) != nil
	isInDoubt := isInBoxes && (isLong || logsDiffer) || hasOtherForm && isLong && contradicts
	cause := fail(q.listings[0].line(), "the numbers count up like indexes: if they are indexes, write the term of each entry instead", nil)
	switch {
	case isInDoubt && logsDiffer:
		// Without terms, nobody can say which of two logs is newer.
		meanings := either("The numbers are indexes.", "The numbers are terms.", nil)
		if !r.takesSecond(cause, meanings, refused) {
			return cause
		}
	case isInDoubt:
		meanings := either("The numbers are terms.", "The numbers are indexes, and all entries have term 1.", nil)
		if r.takesSecond(cause, meanings, tolerated) {
			r.Servers = asIndexes
		}
	case (isFirstIndex || hasOtherForm) && (isLong || logsDiffer):
		r.note("The numbers in each log count up like indexes, but they are taken for terms. If they are indexes, write the terms instead.", nil)
	}
	return nil
}

// countUpTogether reports whether all logs count up from the same number, and one has more than that number.
func countUpTogether(servers []givenlogs.Server) (first uint64, ok bool) {
	for _, s := range servers {
		for at, term := range s.Log {
			first = cmp.Or(first, term)
			if term != first+uint64(at) {
				return 0, false
			}
			ok = ok || at > 0
		}
	}
	return first, ok
}

// showsItsTerm reports whether an entry has a key for its term, or another number that can be its index.
func showsItsTerm(e entry) bool { return e.hasTerm || e.hasIndex || e.countNumbers() > 1 }

// isAsWritten reports whether an entry has a form that Write uses. Those must have only one reading.
func isAsWritten(e entry) bool {
	hasQuotedCommand := e.source.at(1).is(":") && e.source.last().isQuoted()
	return e.source[0].kind == number && (len(e.source) == 1 || hasQuotedCommand)
}

// withOneTerm returns the servers with logs that begin at an index, and whose entries all have term 1.
func withOneTerm(servers []givenlogs.Server, firstIndex uint64) []givenlogs.Server {
	servers = slices.Clone(servers)
	for i, s := range servers {
		servers[i].Log = slices.Repeat(givenlogs.Log{1}, len(s.Log))
		servers[i].IndexOffset = int(firstIndex) - 1
	}
	return servers
}
