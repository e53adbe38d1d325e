package logtext

import (
	"slices"
	"strings"

	"raftplay/core/givenlogs"
)

// readTerms returns the log and the commands of each listing, and what to add to a position to get an index.
func (r *reader) readTerms(q *question, legend []meaning) (servers []givenlogs.Server, offset int, err *ParseError) {
	var logs []*writtenLog
	for _, l := range q.listings {
		logs = append(logs, &l.log)
	}
	if err := r.settleSuffixes(logs); err != nil {
		return nil, 0, err
	}
	r.splitSingleEntries(logs)
	r.splitLongTerms(logs)
	layout, err := r.chooseLayout(logs, legend, q.facts.firstIndexes)
	if err != nil {
		return nil, 0, err
	}
	first, isGiven, err := findFirstIndex(q, layout)
	if err != nil {
		return nil, 0, err
	}
	if err := r.checkStarts(q, first); err != nil {
		return nil, 0, err
	}
	hasPlaceholder := func(log *writtenLog) bool { return log.hasPlaceholder && len(log.entries) > 0 }
	if first == 0 && slices.ContainsFunc(logs, hasPlaceholder) {
		first = 1
	}
	for _, l := range q.listings {
		s := givenlogs.Server{Unknown: l.log.isUnknown}
		for _, e := range l.log.entries {
			s.Log = append(s.Log, layout.termOf(e))
			s.Commands = append(s.Commands, layout.commandOf(e))
		}
		r.addCommandRow(&s, l.commands)
		servers = append(servers, s)
	}
	if hasPlaceholders(servers) && (first == 0 || !isGiven) {
		r.note("The first entry of each log has term 0, so it is taken for a placeholder at index 0.", nil)
		first = 1
		for i, s := range servers {
			if len(s.Log) > 0 {
				servers[i].Log, servers[i].Commands = s.Log[1:], s.Commands[1:]
			}
		}
	}
	for i, l := range q.listings {
		if err := r.checkTerms(q, servers, i, l.line()); err != nil {
			return nil, 0, err
		}
		if strings.Join(servers[i].Commands, "") == "" {
			servers[i].Commands = nil
		}
	}
	return servers, int(first) - 1, nil
}

// checkStarts accepts dots or an empty entry at the start of a log only if the other logs have them, too.
func (r *reader) checkStarts(q *question, first uint64) *ParseError {
	filled := slices.DeleteFunc(slices.Clone(q.listings), func(l *listing) bool { return len(l.log.entries) == 0 })
	lacksDots := slices.ContainsFunc(filled, func(l *listing) bool { return !l.log.beginsEarlier })
	lacksPlaceholder := slices.ContainsFunc(filled, func(l *listing) bool { return !l.log.hasPlaceholder })
	for _, l := range filled {
		switch {
		case l.log.beginsEarlier && first <= 1 && lacksDots:
			return fail(l.line(), "the dots leave out entries: write them, or add a line such as first index: 10", nil)
		case l.log.hasPlaceholder && lacksPlaceholder:
			return fail(l.line(), "entry {index} is missing, but a later one is there: a log has no gaps", values{"index": first})
		}
	}
	if len(filled) > 0 && !lacksDots && first <= 1 {
		r.note("The dots are taken for entries that all servers have. Indexes count from the first entry that is shown.", nil)
	}
	if len(filled) > 0 && !lacksPlaceholder {
		r.note("Each log begins with an empty entry, which is taken for a placeholder.", nil)
	}
	return nil
}

// splitLongTerms offers a term for each digit if a number is too large for one term.
func (r *reader) splitLongTerms(logs []*writtenLog) {
	all := allEntries(logs)
	at := slices.IndexFunc(all, func(e entry) bool { return e.isPlain() && e.fields[0].value > givenlogs.TermMax })
	cannotBeSplit := func(e entry) bool { return !e.isPlain() || strings.Contains(e.fields[0].text, "0") }
	if at < 0 || slices.ContainsFunc(all, cannotBeSplit) {
		return
	}
	line := all[at].source[0].line
	meanings := either("Each number is a term.", "Each digit is a term.", nil)
	if r.takesSecond(termTooHigh(line), meanings, refused) {
		splitEntries(logs, digitsOf)
	}
}

// joinedTermsMin is the lowest number that is more likely three entries than one term.
const joinedTermsMin = 111

// splitSingleEntries asks whether logs that all have one entry, such as "112" or "[{1 2}]", are meant to have several.
func (r *reader) splitSingleEntries(logs []*writtenLog) {
	all := allEntries(logs)
	if len(all) == 0 || slices.ContainsFunc(logs, func(log *writtenLog) bool { return len(log.entries) > 1 }) {
		return
	}
	example := slices.MaxFunc(all, func(a, b entry) int { return len(a.source.String()) - len(b.source.String()) })
	line, text := example.source[0].line, example.source.String()
	isBracketed := slices.ContainsFunc(logs, func(log *writtenLog) bool { return log.isBracketed && len(log.entries) > 0 })
	isNumbers := func(e entry) bool { return !e.hasTerm && !e.hasCommand() && e.joint == "" }
	// Entries with an index would all have the same number of fields.
	hasOtherSize := func(e entry) bool { return e.countNumbers() > numbersMax || e.countNumbers() != example.countNumbers() }
	isChain := example.joint == "-" && !slices.ContainsFunc(all, entry.hasCommand) && slices.ContainsFunc(all, hasOtherSize)
	switch {
	case isChain:
		splitEntries(logs, func(e entry) []field { return e.fields })
	case slices.ContainsFunc(all, func(e entry) bool { return !isNumbers(e) }):
	case isInBrackets(example) && example.countNumbers() > 1:
		v := values{"entry": quote(text), "count": example.countNumbers()}
		cause := fail(line, "{entry} may be several entries or one", v)
		meanings := either("{entry} are the terms of {count} entries.", "{entry} is one entry.", v)
		if !r.takesSecond(cause, meanings, tolerated) {
			splitEntries(logs, func(e entry) []field { return e.fields })
		}
	case !isBracketed && len(text) > 1 && !slices.ContainsFunc(all, func(e entry) bool { return !canBeJoined(e) }):
		v := values{"number": text, "count": len(text)}
		cause := fail(line, "{number} may be one term or several: put spaces between terms, or write [{number}]", v)
		wasRefused := slices.ContainsFunc(all, func(e entry) bool {
			digits := e.fields[0].text
			return e.fields[0].value >= joinedTermsMin && digits[0] == '1' && slices.IsSorted([]byte(digits))
		})
		meanings := either("{number} is one term.", "{number} are the terms of {count} entries.", v)
		if r.takesSecond(cause, meanings, !wasRefused) {
			splitEntries(logs, digitsOf)
		}
	}
}

// canBeJoined reports whether an entry can be the shorthand of whiteboards, with a digit for each entry.
func canBeJoined(e entry) bool {
	digits := e.source.unquoted().String()
	const pair = 2
	return e.isPlain() && strings.Trim(digits, "123456789") == "" && !strings.Contains(digits, "0") &&
		(len(digits) > pair || slices.IsSorted([]byte(digits)))
}

func digitsOf(e entry) []field {
	var digits []field
	for _, digit := range e.fields[0].text {
		digits = append(digits, field{text: string(digit), value: uint64(digit - '0'), isNumber: true})
	}
	return digits
}

func splitEntries(logs []*writtenLog, termsOf func(entry) []field) {
	for _, log := range logs {
		var entries []entry
		for _, e := range log.entries {
			for _, term := range termsOf(e) {
				entries = append(entries, entry{source: e.source, fields: []field{term}})
			}
		}
		log.entries = entries
	}
}

// findFirstIndex returns the index at which all logs begin, and whether the text gives it.
func findFirstIndex(q *question, l layout) (first uint64, isGiven bool, err *ParseError) {
	claims := slices.Clone(q.facts.firstIndexes)
	hasSnapshot := slices.ContainsFunc(q.listings, func(l *listing) bool { return l.names[0].snapshot+l.log.snapshot > 0 })
	for _, server := range q.listings {
		claims = slices.Concat(claims, server.names[0].firstIndexes, server.log.firstIndexes)
		hasIndexes := false
		for i, e := range server.log.entries {
			index, ok := l.indexOf(e)
			switch {
			case !ok:
			case hasIndexes && index != claims[len(claims)-1].index+uint64(i), index < uint64(i):
				return 0, false, fail(e.source[0].line, "the indexes do not count up one by one, but a log has no gaps", nil)
			case !hasIndexes:
				claims, hasIndexes = append(claims, firstIndex{line: server.line(), index: index - uint64(i)}), true
			}
		}
		if hasSnapshot && !hasIndexes {
			snapshot := max(server.names[0].snapshot, server.log.snapshot)
			claims = append(claims, firstIndex{line: server.line(), index: snapshot + 1})
		}
	}
	first = 1
	for i, claim := range claims {
		v := values{"first": first, "second": claim.index, "max": givenlogs.FirstIndexMax}
		switch {
		case claim.index > givenlogs.FirstIndexMax:
			return 0, false, fail(claim.line, "the first index can be at most {max}", v)
		case i > 0 && claim.index != first:
			return 0, false, fail(claim.line, "the logs begin at index {first} and at {second}: show them all from the same index", v)
		}
		first = claim.index
	}
	return first, len(claims) > 0, checkColumns(q)
}

// checkColumns refuses a log that begins below a later index than the others do.
func checkColumns(q *question) *ParseError {
	if q.indexRow == nil || q.indexRow.body.has(token.isSeparator) {
		return nil
	}
	columnOf := func(l *listing) int {
		if len(l.log.entries) == 0 || l.body.has(isSymbol("\t")) || l.isBlock {
			return -1
		}
		start := l.log.entries[0].source[0]
		return slices.IndexFunc(q.indexRow.body, func(index token) bool {
			return start.column >= index.column && start.column < index.column+len(index.text)
		})
	}
	aligned := slices.IndexFunc(q.listings, func(l *listing) bool { return columnOf(l) == 0 })
	for _, l := range q.listings {
		if at := columnOf(l); aligned >= 0 && at > 0 && isPushedRight(l) {
			v := values{"index": q.indexRow.body[at].text}
			return fail(l.line(), "this log begins below index {index}, but a log has no gaps", v)
		}
	}
	return nil
}

// isPushedRight reports whether spaces have moved a log to its column, and not a long label.
func isPushedRight(l *listing) bool {
	const usualSpacesMax = 2
	start := l.log.entries[0].source[0]
	before := l.at(slices.IndexFunc(l.tokens, func(t token) bool { return t.column == start.column }) - 1)
	return before.kind != none && start.column-before.end() > usualSpacesMax
}

// addCommandRow takes a row of commands if it has one for each entry.
func (r *reader) addCommandRow(s *givenlogs.Server, row *statement) {
	if row == nil {
		return
	}
	body := row.body.trim(token.isSeparator)
	if len(body) == 1 && body[0].isGroup() && !body[0].isQuoted() {
		body = body[0].inner
	}
	cells := body.split(token.isSeparator)
	if len(cells) == 1 && len(s.Log) > 1 {
		cells = notation{}.chunksOf(body)
	}
	if len(cells) != len(s.Log) {
		r.ignore(row.part())
		return
	}
	for i, cell := range cells {
		s.Commands[i] = commandText(cell)
	}
}

// hasPlaceholders reports whether each log begins with one entry of term 0, as those of many programs do.
func hasPlaceholders(servers []givenlogs.Server) bool {
	hasEntries := func(s givenlogs.Server) bool { return len(s.Log) > 0 }
	lacks := func(s givenlogs.Server) bool {
		return len(s.Log) > 0 && (s.Log[0] != 0 || slices.Contains(s.Log[1:], 0))
	}
	return slices.ContainsFunc(servers, hasEntries) && !slices.ContainsFunc(servers, lacks)
}

// checkTerms refuses a log that is beyond a limit. If terms begin at 0, it offers to raise them all.
func (r *reader) checkTerms(q *question, servers []givenlogs.Server, at, line int) *ParseError {
	if zero := slices.Index(servers[at].Log, 0); zero >= 0 {
		v := values{"index": zero + 1}
		cause := fail(line, "entry {index} has term 0, but terms begin at 1: leave out a placeholder, or add 1 to all terms", v)
		meanings := either("Terms begin at 0.", "Each term is raised by 1.", nil)
		if zero > 0 || !r.takesSecond(cause, meanings, refused) {
			return cause
		}
		raiseTerms(q, servers)
	}
	log := servers[at].Log
	if len(log) > givenlogs.LogEntriesMax {
		return fail(line, "a log can have at most {max} entries", values{"max": givenlogs.LogEntriesMax})
	}
	if len(log) > 0 && slices.Max(log) > givenlogs.TermMax {
		return termTooHigh(line)
	}
	return nil
}

func raiseTerms(q *question, servers []givenlogs.Server) {
	raise := func(terms tokens) tokens {
		terms = slices.Clone(terms)
		for i, t := range terms {
			terms[i].text = itoa(min(t.value(), givenlogs.TermMax) + 1)
		}
		return terms
	}
	q.facts.terms = raise(q.facts.terms)
	for at, l := range q.listings {
		for i := range servers[at].Log {
			servers[at].Log[i] = min(servers[at].Log[i], givenlogs.TermMax) + 1
		}
		l.log.terms = raise(l.log.terms)
		for i := range l.names {
			l.names[i].terms = raise(l.names[i].terms)
		}
	}
}

func termTooHigh(line int) *ParseError {
	return fail(line, "a term can be at most {max}", values{"max": givenlogs.TermMax})
}
