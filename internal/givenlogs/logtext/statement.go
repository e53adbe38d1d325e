package logtext

import (
	"slices"
	"strings"
)

type statementKind int

const (
	// serverStatement has a name or a log, and usually both.
	serverStatement statementKind = iota
	indexStatement
	commandStatement
	// factStatement has only marks.
	factStatement
	proseStatement
)

// statement is what one row says.
type statement struct {
	row
	kind statementKind
	// label and body are the parts before and after the start of a log.
	label, body tokens
	// hasColon means that a colon, or something as clear, ends the label.
	hasColon bool
	// facts are about all servers, or about the one whose lines they are part of.
	facts marks
}

func parseStatement(r row) statement {
	s := statement{row: r}
	ts := openRecords(r.trimLeft(isSymbol("\t")).unquoted())
	if ts.at(0).is("|") {
		ts = ts[1:]
	}
	if isAxis := ts.at(0).is("--") && ts.count(isSymbol("--")) > 2; isAxis {
		ts = ts.without(func(t token) bool { return t.isDash() || t.isArrow() || t.is(">", "+") })
		s.kind, s.body = indexStatement, ts
		return s
	}
	if first := ts.trimLeft(token.isSeparator).at(0); isPointer(first) || isAside(ts) {
		s.kind = proseStatement
		return s
	}
	if ts = s.takeFacts(ts); len(ts) == 0 {
		s.kind = factStatement
		return s
	}
	if len(ts) == 2 && ts[0].means(indexKey) && ts[1].kind == number {
		s.kind, s.body = indexStatement, ts[1:]
		return s
	}
	s.label, s.body, s.hasColon = splitLabel(ts)
	keys := s.label.trim(func(t token) bool { return t.kind == symbol && !t.is("#") || t.kind == remark })
	if len(keys) == 1 && keys[0].isGroup() {
		keys = keys[0].inner
	}
	isIndexKey := func(t token) bool { return t.means(indexKey, entryKey) || t.is("#") }
	isAboutIndexes := func(t token) bool {
		return (t.kind == remark || t.isGroup()) && t.inner.has(isIndexKey) || t.means(indexKey)
	}
	_, indexes := countUp(s.body.without(isAboutIndexes))
	switch {
	case keys.last().means(indexKey) && len(keys) == 1, indexes > 1 && isNameHeading(keys):
		s.kind = indexStatement
	case indexes > 0 && keys.has(isIndexKey) && (isHeading(keys) || indexes >= ambiguousIndexesMin),
		indexes > 0 && len(keys) == 0 && s.body.has(isAboutIndexes):
		s.kind = indexStatement
		s.body = s.body.without(isAboutIndexes)
	case s.hasColon && keys.last().means(indexKey):
		s.kind = proseStatement
	case ts.at(0).means(commandKey) && (s.hasColon || ts.at(1).isApart && len(ts) > 1):
		s.kind, s.body = commandStatement, ts[1:].trimLeft(token.isAssignment)
	case keys.last().means(commandKey) && s.hasColon:
		s.kind = commandStatement
	case areAssignments(ts):
		s.kind, s.body = commandStatement, ts
	case keys.at(0).means(otherKey) && !mentionsServer(keys) && !keys.has(token.isAssignment), ts.all(isSign):
		s.kind = proseStatement
	case keys.has(hasMeaning(messageWord)) && !ts.has(hasMeaning(logKey)):
		s.kind = proseStatement
	case s.hasColon && len(keys) > 0 && isOnlyStatus(keys) && namesServers(s.body):
		// "down: S4, S5"
		s.label, s.body, s.hasColon = slices.Concat(s.body, keys), nil, false
		s.label[0].isApart = true
	}
	return s
}

// isAside reports whether a row is only a sentence in parentheses.
func isAside(ts tokens) bool {
	if len(ts) != 1 || ts[0].text != "(" || isMarkGroup(ts[0]) {
		return false
	}
	return countWordsIn(ts[0].inner) >= sentenceWordsMin && !ts[0].inner.namesTerm() && !ts[0].inner.has(token.isSeparator)
}

// isPointer reports whether a token points at the row above, as "^" does.
func isPointer(t token) bool { return t.is("^", "↑", "▲", "⬆", "↓", "▼", "⬇") }

// isSign reports whether a token says nothing about a log by itself, as an arrow below one does.
func isSign(t token) bool {
	return t.kind == remark || t.kind == symbol && !t.isEmptyMark() && !t.isUnknownMark() && !t.isSeparator()
}

// isNameHeading reports whether a label heads the column of names, as in "Server 1 2 3".
func isNameHeading(label tokens) bool {
	return len(label) == 1 && label[0].means(serverWord, serversWord, nameKey)
}

// isHeading reports whether a label has only words such as those of "S1 log index" or "Server/Entry".
func isHeading(label tokens) bool {
	if id, isName := identifierAt(label, 0); isName {
		label = label[id.length:]
	}
	return label.all(func(t token) bool {
		return t.kind == symbol || lookUpField(t) == indexKey || t.means(logKey, serverWord, serversWord, fillerWord)
	})
}

func isOnlyStatus(label tokens) bool {
	words := label.without(hasMeaning(fillerWord, serverWord, serversWord))
	return len(words) == 1 && words[0].meaning.isStatus()
}

func namesServers(body tokens) bool {
	first := body.unquoted().at(0)
	if !first.isWord() || !first.means(noMeaning, serverWord, serversWord) {
		return false
	}
	_, isEntry := parseEntry(body[:body.chunkLength()])
	return !isEntry && !body.has(isList) && body.countFreeNumbers() == 0
}

// areAssignments reports whether a row has only commands, such as "x←3 y←1".
func areAssignments(ts tokens) bool {
	ts = ts.without(token.isSeparator)
	const length = 3
	for at := 0; at < len(ts); at += length {
		if !ts[at].isLetter() || !ts.at(at+1).is("=", "←", "<-") || ts.at(at+2).kind != number && !ts.at(at+2).isWord() {
			return false
		}
	}
	return len(ts) > length || len(ts) == length && !ts[1].is("=")
}

// openRecords puts the fields of a record, such as {"term": 3, "log": [1]}, in its place.
func openRecords(ts tokens) tokens {
	var opened tokens
	for _, t := range ts {
		if isRecord(t) {
			opened = append(opened, t.opened()...)
		} else {
			opened = append(opened, t)
		}
	}
	return opened
}

// takeFacts reads the clauses that name no server, such as "5 servers" and "current term: 3", from a row without a log.
func (s *statement) takeFacts(ts tokens) (rest tokens) {
	if _, isName := identifierAt(ts, 0); isName && ts.has(isSymbol(",")) {
		// "Servers 1, 2 and 3" is a label.
		return ts
	}
	var facts marks
	for _, clause := range ts.split(isSymbol(",")) {
		found, ok := readFact(clause)
		// By itself, "2 down" is a server with one entry.
		isCount := countsStatus(clause) && (len(clause) > 2 || ts.has(func(t token) bool { return t.meaning.isPlural() }))
		// Such as "5 servers, 2 are partitioned".
		followsSize := len(facts.sizes) > 0 && !ok && clause.at(0).isNumber() && clause.at(1).isWord() && !clause.has(isSymbol(":"))
		switch {
		case len(rest) == 0 && (isCount || followsSize):
			facts.ignored = append(facts.ignored, clause.part())
		case len(rest) == 0 && ok:
			facts.add(found)
		default:
			rest = slices.Concat(rest, clause, tokens{made(symbol, ",", clause.last())})
		}
	}
	rest = rest.trimRight(isSymbol(","))
	// A term before a log is that server's, but a size is never part of a label.
	isOfServer := len(facts.sizes) == 0 && (findLogStart(rest) < len(rest) || rest.has(hasMeaning(logKey, entryKey)))
	if facts.isEmpty() || len(facts.terms) > 1 || isOfServer {
		return ts
	}
	s.facts = facts
	return rest
}

// countsStatus reports whether a clause says how many servers have a status, but not which, as in "2 servers are down".
func countsStatus(clause tokens) bool {
	words := clause.without(hasMeaning(fillerWord, serverWord, serversWord))
	_, isCount := countOf(words.at(0))
	isStatus := func(t token) bool { return t.meaning.isStatus() || t.means(othersWord) }
	return isCount && !clause[0].means(serverWord, serversWord) && len(words) > 1 && words[1:].all(isStatus)
}

func isFact(clause tokens) bool {
	_, ok := readFact(clause)
	return ok
}

func readFact(clause tokens) (facts marks, ok bool) {
	isPadding := func(t token) bool {
		return t.means(fillerWord) || t.isAssignment() || t.is("-", "\t") || t.isWord() && strings.EqualFold(t.text, "a")
	}
	if clause.at(0).meaning.isRole() || isTermGroup(clause.at(0)) {
		// It is a server's name, or an entry.
		return facts, false
	}
	var numbers, words tokens
	for _, t := range facts.take(clause, besideLog) {
		_, isCount := countOf(t)
		switch {
		case t.isGroup() && (!isList(t) || countsStatus(t.inner)):
			facts.ignored = append(facts.ignored, tokens{t}.part())
		case isCount:
			numbers = append(numbers, t)
		case !isPadding(t):
			words = append(words, t)
		}
	}
	if len(numbers) != 1 {
		// A name may be made of padding, as "a" is, and a row of marks may be that of an unnamed server.
		return facts, len(numbers)+len(words) == 0 && !facts.isEmpty() && len(facts.name) == 0 && isMarkKey(clause)
	}
	count, _ := countOf(numbers[0])
	isAboutStart := words.has(hasMeaning(fromWord)) && words.has(hasMeaning(indexKey))
	switch {
	case isAboutStart && words.all(hasMeaning(fromWord, indexKey, logKey, entryKey)):
		facts.firstIndexes = append(facts.firstIndexes, firstIndex{line: numbers[0].line, index: count})
	case isSize(clause, words, numbers[0]):
		facts.sizes = append(facts.sizes, made(number, itoa(count), numbers[0]))
	default:
		return facts, false
	}
	return facts, true
}

// isMarkKey reports whether a clause begins with a key, apart from words such as "the".
func isMarkKey(clause tokens) bool {
	return clause.trimLeft(hasMeaning(fillerWord)).at(0).meaning.isKey()
}

// isSize reports whether a clause with one number and some words gives the size of the cluster.
//
//raftplay:untranslated
func isSize(clause, words tokens, count token) bool {
	if len(words) == 0 {
		return clause.has(func(t token) bool { return strings.EqualFold(t.text, "cluster") }) && !clause.has(isSymbol(":"))
	}
	noun := words[0]
	if len(words) > 1 {
		return false
	}
	isAssigned := clause.last().isNumber() && clause.at(len(clause)-2).is("=")
	// "n = 1" may be the log of a server called n.
	isVariable := isAssigned && (noun.text == "N" || noun.text == "n" && !count.isSpaced && count.value() > 1)
	// "Server 1" is a name.
	isAfterCount := noun.line == count.line && noun.column > count.column
	return noun.means(serverWord) && isAfterCount || noun.means(serversWord) || isVariable
}

// countUp returns the first of some numbers that count upwards, and how many there are. That is 0 if they do not.
func countUp(ts tokens) (from uint64, count int) {
	for _, t := range ts {
		switch {
		case t.isSeparator() || t.isEllipsis() || t.kind == remark || t.isAssignment():
		case t.isGroup():
			first, inGroup := countUp(t.inner)
			if count == 0 {
				from = first
			}
			if len(t.inner) > 0 && (inGroup == 0 || first != from+uint64(count)) {
				return 0, 0
			}
			count += inGroup
		case t.kind == number && count == 0:
			from, count = t.value(), 1
		case t.kind == number && t.value() == from+uint64(count):
			count++
		default:
			return 0, 0
		}
	}
	return from, count
}
