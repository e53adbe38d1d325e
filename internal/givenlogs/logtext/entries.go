package logtext

import (
	"slices"

	"raftplay/core/givenlogs"
)

// writtenLog is a log before the layout of its entries is known.
type writtenLog struct {
	entries   []entry
	isUnknown bool
	// isBracketed means that the whole log is in brackets.
	isBracketed bool
	// beginsEarlier is set by dots before the first entry.
	beginsEarlier bool
	// hasPlaceholder is set by a mark for an empty entry before the first one.
	hasPlaceholder bool
	marks
}

// notation is what some logs of a text show about how all are written.
type notation struct {
	// entryBracket encloses each entry, and not a whole log.
	entryBracket string
	// cellsAreEntries means that a command may have spaces and numbers, because a separator ends it.
	cellsAreEntries bool
	// hasColumns means that each tab ends a cell, so that two leave an empty one.
	hasColumns bool
}

func findNotation(bodies []tokens) (n notation) {
	for _, body := range bodies {
		isEntry := func(t token) bool { return isList(t) && !t.isQuoted() && len(t.inner) > 1 }
		if body.count(isEntry) > 1 {
			n.entryBracket = body[slices.IndexFunc(body, isEntry)].text
		}
		if len(body) == 1 && body[0].isGroup() {
			body = body[0].inner
		}
		withWords := 0
		for _, cell := range body.split(token.isSeparator) {
			if cell.at(0).kind == number && cell.has(hasMeaning(noMeaning, fillerWord)) && cell.has(token.isWord) {
				withWords++
			}
		}
		n.cellsAreEntries = n.cellsAreEntries || withWords > 1
	}
	return n
}

// parseLog reads what follows a label.
func (n notation) parseLog(body tokens, line int) (log writtenLog, err *ParseError) {
	body = log.takeFromBody(log.dropMarksBetweenEntries(body))
	if !n.hasColumns {
		body = body.trimLeft(isSymbol("\t"))
	}
	if body.at(0).isSeparator() {
		// It ends the label's cell.
		body = body[1:]
	}
	body = body.trimRight(token.isSeparator)
	if filled := body.without(token.isSeparator); len(filled) > 0 && filled.all(token.isUnknownMark) {
		log.isUnknown = true
		return log, nil
	}
	if after := body[min(1, len(body)):]; isList(body.at(0)) && isRemark(after) {
		log.ignored = append(log.ignored, after.trimLeft(token.isSeparator).part())
		body = body[:1]
	}
	if len(body) != 1 || !body[0].isGroup() || body[0].text == n.entryBracket {
		return log, n.parseCells(&log, body, line)
	}
	if inner := body[0].inner; len(inner) == 1 && inner[0].text == "[" && inner[0].inner.has(token.isGroup) {
		// A program has put its own brackets around the list.
		body = inner
	}
	list := log
	list.isBracketed = !body[0].isQuoted()
	cells := list.take(body[0].inner, amongEntries)
	if err = n.parseCells(&list, cells, line); err == nil && !isOneEntry(list.entries, body[0]) {
		return list, nil
	}
	if e, ok := parseEntry(body); ok && (e.hasTerm || e.countNumbers() == 1) {
		log.entries = []entry{e}
		return log, nil
	}
	return list, err
}

// isRemark reports whether what follows a list has no further entries. Among words, a number is none.
func isRemark(after tokens) bool {
	isBlank := func(t token) bool { return t.isSeparator() || t.isEmptyMark() }
	if after.all(isBlank) || after.has(isList) {
		return false
	}
	isApart := after[0].isApart || after[0].isGroup() || after[0].isSeparator()
	mayBeEntries := after.countFreeNumbers() > 0 || after.has(token.isEllipsis) || after.has(token.isUnknownMark)
	return isApart && (after.has(token.isWord) || !mayBeEntries)
}

// isOneEntry reports whether what was read as a list in brackets is rather the fields of one entry, as in "(1, x=5)".
func isOneEntry(entries []entry, brackets token) bool {
	return len(entries) == 1 && len(entries[0].suffix) > 0 && !brackets.isQuoted()
}

// dropMarksBetweenEntries ignores them, because they tell what happened when those entries were made.
func (m *marks) dropMarksBetweenEntries(body tokens) tokens {
	var rest tokens
	for at, t := range body {
		isBetween := isMarkGroup(t) && !isTermGroup(t) && rest.countFreeNumbers() > 0 && body.isFreeNumber(at+1)
		if isBetween {
			m.ignored = append(m.ignored, tokens{t}.part())
		} else {
			rest = append(rest, t)
		}
	}
	return rest
}

// takeFromBody records the marks beside a log, and returns the log.
func (m *marks) takeFromBody(body tokens) tokens {
	rest := m.take(body, amongEntries)
	namesTerm := func(t token) bool { return t.means(termKey) || isTermGroup(t) && isMarkGroup(t) }
	isInParentheses := func(t token) bool { return t.text == "(" && isTermGroup(t) }
	last := rest.last()
	switch {
	case len(rest) > 1 && namesTerm(last) && isInParentheses(last) && rest.count(isInParentheses) == 1:
		// It has another form than the entries.
		m.takePhrases(last.inner)
		rest = rest[:len(rest)-1]
	case rest.count(namesTerm) == 1:
		// A single term is the server's if a log or a role stands beside it.
		var found marks
		others := found.take(rest, besideLog)
		isLog := func(t token) bool { return t.kind == number || isList(t) || t.isEmptyMark() || t.isUnknownMark() }
		hasLog := others.has(isLog) && !others.has(hasMeaning(indexKey, commandKey))
		if len(found.terms) > 0 && (hasLog || body.has(func(t token) bool { return t.meaning.isStatus() })) {
			m.add(found)
			rest = others
		}
	}
	if len(rest) < len(body) {
		return rest.trimRight(isLeftover)
	}
	return rest
}

// isLeftover reports whether a token may only have led to a mark, as in "1 2 -> is down".
func isLeftover(t token) bool { return t.means(fillerWord, andWord) || t.isArrow() }

func (n notation) parseCells(log *writtenLog, body tokens, line int) *ParseError {
	// While a log is being typed, its bracket is still open.
	body = body.without(isLoneBracket)
	hasEnded := false
	cells, severalInOne := 0, false
	for _, cell := range body.split(func(t token) bool { return t.isSeparator() || t.isArrow() }) {
		before := len(log.entries)
		hasEnded = hasEnded || len(cell) == 0
		for _, chunk := range n.chunksOf(cell) {
			last := len(log.entries) - 1
			v := values{"word": quote(chunk.String()), "index": len(log.entries) + 1, "max": givenlogs.LogEntriesMax}
			e, isEntry := parseEntry(chunk)
			isEmpty := len(chunk) == 1 && chunk[0].isEmptyMark()
			isFirst := last < 0 && !log.hasPlaceholder
			switch {
			case isEmpty && isFirst && !chunk[0].isDash() && !chunk[0].isQuoted():
				log.hasPlaceholder = true
			case isEmpty:
				hasEnded = true
			case len(chunk) == 1 && chunk[0].isEllipsis() && last < 0:
				log.beginsEarlier = true
			case chunk.all(token.isUnknownMark):
				return fail(line, "entry {index} is unknown: ? can only stand for a whole log", v)
			case !isEntry && last >= 0 && !chunk.has(token.isEllipsis) && chunk[0].kind != number:
				log.entries[last].suffix = slices.Concat(log.entries[last].suffix, chunk)
			case !isEntry:
				return notATerm(chunk)
			case hasEnded:
				return fail(line, "entry {index} is missing, but a later one is there: a log has no gaps", v)
			// One more may be a placeholder.
			case len(log.entries) > givenlogs.LogEntriesMax:
				return fail(line, "a log can have at most {max} entries", v)
			default:
				log.entries = append(log.entries, e)
			}
		}
		if added := log.entries[before:]; len(added) > 0 {
			cells++
			severalInOne = severalInOne || len(added) > 1 && !slices.ContainsFunc(added, isInBrackets)
			if mixesBrackets(added) {
				return severalGroups(line)
			}
		}
	}
	// Tabs may only align the entries.
	setsApart := func(t token) bool { return t.isArrow() || t.isSeparator() && !t.is("\t") }
	if cells > 1 && severalInOne && body.has(setsApart) {
		return severalGroups(line)
	}
	return nil
}

func isLoneBracket(t token) bool { return t.is("[", "]", "(", ")", "{", "}", `"`) }

func isInBrackets(e entry) bool { return e.source[0].isGroup() }

// mixesBrackets reports whether a number in brackets stands among plain ones. It may be a current term or an index.
func mixesBrackets(entries []entry) bool {
	bare := slices.DeleteFunc(slices.Clone(entries), isInBrackets)
	return len(bare) > 1 && len(bare) < len(entries)
}

func notATerm(chunk tokens) *ParseError {
	v := values{"word": quote(chunk.String())}
	return fail(chunk[0].line, "{word} is not a term: keep only a name and the terms of one log in each line, as in S1: 1 1 2", v)
}

func severalGroups(line int) *ParseError {
	return fail(line, "the numbers are in several groups: write one line for each server, with only the terms of its log", nil)
}

// chunksOf splits a cell into what may be entries.
func (n notation) chunksOf(cell tokens) []tokens {
	if len(cell) == 0 {
		return nil
	}
	hasKeys := cell.count(hasMeaning(termKey)) == 1 && cell.has(hasMeaning(indexKey, commandKey))
	hasCommand := n.cellsAreEntries && cell[0].kind == number && cell.at(1).isWord() && cell[1].isApart
	if hasKeys || hasCommand {
		return []tokens{cell}
	}
	isInfix := func(t token) bool { return t.is(":", "=", "←", "<-") }
	return cell.splitBefore(func(at int) bool {
		t, before := cell[at], cell[at-1]
		isValue := before.means(termKey, indexKey) && t.kind == number
		return (t.isApart || t.isGroup() && before.isGroup()) && !isValue && !isInfix(t) && !isInfix(before)
	})
}

// settleSuffixes decides what the text after entries is. It is a command if it looks like one, or if every entry has one.
func (r *reader) settleSuffixes(logs []*writtenLog) *ParseError {
	allHaveCommands, allHaveSuffixes, isBracketUsual := true, true, false
	for _, log := range logs {
		for i, e := range log.entries {
			allHaveCommands = allHaveCommands && (e.hasCommand() || len(e.suffix) > 0)
			allHaveSuffixes = allHaveSuffixes && len(e.suffix) > 0
			isBracketUsual = isBracketUsual || e.suffix.at(0).isGroup() && i < len(log.entries)-1
		}
	}
	for _, log := range logs {
		for i := range log.entries {
			e := &log.entries[i]
			isLast := i == len(log.entries)-1
			isInBrackets := e.suffix.at(0).isGroup()
			isAssignment := e.suffix.has(isSymbol("=", "←", "<-")) && e.suffix[0].isLetter()
			isSign := e.suffix.all(func(t token) bool { return t.kind == symbol })
			isWords := countWordsIn(e.suffix) > 1 || e.suffix.has(token.isAssignment) || isSignWithWord(e.suffix)
			isComment := isLast && (isWords || isInBrackets && !isBracketUsual)
			switch {
			case len(e.suffix) == 0:
			case e.hasCommand() && !isAssignment && (isInBrackets || !allHaveSuffixes):
				r.ignore(e.suffix.part())
			case isSign, isComment && !isAssignment && (!allHaveCommands || len(log.entries) == 1 && isInBrackets):
				r.ignore(e.suffix.part())
			case isAssignment || isInBrackets || allHaveCommands:
				e.command = commandText(e.suffix)
			default:
				return notATerm(e.suffix)
			}
			r.ignore(e.ignored...)
		}
	}
	return nil
}

// isSignWithWord reports whether some tokens are like "✓ matches".
func isSignWithWord(ts tokens) bool { return ts.at(0).kind == symbol && ts.at(1).isWord() }

// chineseWordLength is the usual number of characters in a word.
const chineseWordLength = 2

func countWordsIn(ts tokens) (count int) {
	for at, t := range ts {
		characters := []rune(t.text)
		switch {
		case !t.isWord() || !ts.at(at+1).isApart && ts[at+1].kind == number:
		case isHan(characters[0]):
			count += (len(characters) + 1) / chineseWordLength
		default:
			count++
		}
	}
	return count
}
