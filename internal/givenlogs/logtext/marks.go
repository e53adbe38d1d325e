package logtext

import (
	"cmp"
	"slices"
)

// marks are what a row says about its servers, apart from their logs.
type marks struct {
	isDown, leads, follows bool
	// hasStatus is set by any status, also by one that changes nothing, such as "up".
	hasStatus bool
	// terms has each current term that is named.
	terms []token
	// name is the value of a key such as "id".
	name tokens
	// firstIndexes and sizes are about the whole question.
	firstIndexes []firstIndex
	sizes        []token
	// snapshot is the last index in a snapshot, or 0.
	snapshot uint64
	ignored  []Part
}

// firstIndex is a claim about where the logs begin.
type firstIndex struct {
	line  int
	index uint64
}

func (m marks) isEmpty() bool {
	count := len(m.terms) + len(m.name) + len(m.firstIndexes) + len(m.sizes) + len(m.ignored)
	return !m.hasStatus && count == 0 && m.snapshot == 0
}

func (m *marks) add(other marks) {
	m.isDown = m.isDown || other.isDown
	m.leads = m.leads || other.leads
	m.follows = m.follows || other.follows
	m.hasStatus = m.hasStatus || other.hasStatus
	m.terms = slices.Concat(m.terms, other.terms)
	m.name = slices.Concat(m.name, other.name)
	m.firstIndexes = slices.Concat(m.firstIndexes, other.firstIndexes)
	m.sizes = slices.Concat(m.sizes, other.sizes)
	m.snapshot = cmp.Or(m.snapshot, other.snapshot)
	m.ignored = slices.Concat(m.ignored, other.ignored)
}

// place says where marks are looked for.
type place int

const (
	// inLabel leaves roles where they are, because they may be the name.
	inLabel place = iota
	besideLog
	// amongEntries leaves a plain term, because it is that of an entry.
	amongEntries
)

// take records the marks among some tokens, and returns the other tokens.
func (m *marks) take(ts tokens, where place) tokens {
	var rest tokens
	for at := 0; at < len(ts); {
		length := m.takeAt(ts, at, where)
		if length == 0 {
			rest = append(rest, ts[at])
			at++
			continue
		}
		at += length
		// A mark that fills a cell leaves no empty one.
		if ts.at(at).isSeparator() && rest.last().isSeparator() {
			at++
		}
	}
	return rest
}

// takeAt returns how many tokens from a position are a mark.
func (m *marks) takeAt(ts tokens, at int, where place) int {
	t := ts[at]
	isEntry := where == amongEntries && (t.means(termKey) || isTermGroup(t))
	switch {
	case isEntry:
		return 0
	case t.kind == remark || isMarkGroup(t):
		m.takePhrases(t.inner)
		return 1
	case !t.isApart && !ts.at(at-1).is(":", "-", "/", "_", "@"), !t.isApart && where != inLabel && ts.at(at-2).kind == number:
		// It is part of a name or of an entry.
		return 0
	}
	if length := storyLength(ts, at, where); length > 0 {
		m.ignored = append(m.ignored, ts[at:at+length].part())
		return length
	}
	if length := m.takeAttribute(ts, at); length > 0 {
		return length
	}
	if !t.meaning.isStatus() || !isAsserted(ts, at, where) {
		return 0
	}
	m.setStatus(t.meaning, true)
	if where == inLabel && t.meaning.isRole() {
		return 0
	}
	return 1
}

// storyLength returns how many tokens from a position name a term that need not be the current one, as "voted in term 1" does.
func storyLength(ts tokens, at int, where place) int {
	words := ts[at:]
	key := slices.IndexFunc(words, func(t token) bool { return !t.isWord() || t.means(termKey) })
	if key < 0 || !words[key].means(termKey) || !words.at(key+1).isNumber() {
		return 0
	}
	mayBeName := where == inLabel && !mentionsServer(ts[:at])
	mayBeEntry := where == amongEntries && (at == 0 || ts.count(hasMeaning(termKey)) > 1)
	// Programs print "my term 3" and "became leader in term 3" about the present.
	before := words[:key]
	hasPreposition := before.last().means(fillerWord) || isChineseWord(before.last())
	isEvent := hasPreposition && before.has(hasMeaning(noMeaning, otherKey)) && !before.has(hasMeaning(leaderWord, followerWord))
	if mayBeName || mayBeEntry || !isEvent && !before.has(hasMeaning(hedgeWord)) {
		return 0
	}
	isPlainWord := func(t token) bool { return t.isWord() && !t.meaning.isKey() && !t.means(downWord) }
	after := words[key+2:]
	return len(words) - len(after.trimLeft(isPlainWord))
}

func (m *marks) setStatus(status meaning, holds bool) {
	m.hasStatus = true
	m.isDown = m.isDown || status == downWord && holds || status == upWord && !holds
	m.leads = m.leads || status == leaderWord && holds
	m.follows = m.follows || status == followerWord && holds
}

// isAsserted reports whether a status is said of the row's server, as it is now.
func isAsserted(ts tokens, at int, where place) bool {
	if before := ts.at(at - 2); !ts[at].isApart && before.isWord() && ts[at-1].is("-", "_") {
		// It ends a name such as "count-down".
		return false
	}
	start, end := at, at+1
	for ts.at(start - 1).isWord() {
		start--
	}
	for ts.at(end).isWord() {
		end++
	}
	phrase := ts[start:end]
	isQuestion := ts.at(end).is("?") && !ts[end].isSpaced
	isAfterName := where == inLabel && start == 0
	if isAfterName && at == 1 && ts[at].means(downWord) {
		// The first word is the name, whatever it means.
		phrase = phrase[1:]
	}
	// Other words may change its meaning, as in "stepped down" and "append failed".
	hasOtherWords := !isAfterName && phrase.has(hasMeaning(noMeaning, logKey, entryKey, messageWord))
	return !isQuestion && !hasOtherWords && !phrase.has(hasMeaning(hedgeWord, recoveryWord, fromWord, toWord))
}

// takeAttribute returns how many tokens from a position are a key with its value.
func (m *marks) takeAttribute(ts tokens, at int) int {
	key := ts[at]
	if !key.meaning.isKey() && !key.meaning.isStatus() {
		return 0
	}
	after := ts[at+1:]
	rest := after.trimLeft(func(t token) bool { return t.isAssignment() || t.means(fillerWord) })
	isAssigned := after.at(0).isAssignment()
	length := rest.chunkLength()
	if id, isName := identifierAt(rest, 0); isName {
		length = max(length, id.length)
	}
	if rest.at(0).isSeparator() || rest.at(0).kind == remark {
		length = 0
	}
	value := rest[:length].trimRight(isSymbol(":"))
	if value.at(0).kind == number && value.at(1).is(":") {
		// The label ends after the number.
		value = value[:1]
	}
	whole := ts[at : len(ts)-len(rest)+len(value)]
	value = value.unquoted()
	isNumber := len(value) == 1 && value[0].kind == number
	switch {
	case key.means(termKey, currentTermKey) && isNumber:
		m.terms = append(m.terms, value[0])
	case key.means(firstIndexKey) && isNumber:
		m.firstIndexes = append(m.firstIndexes, firstIndex{line: key.line, index: value[0].value()})
	case key.means(sizeKey) && isNumber:
		m.sizes = append(m.sizes, value[0])
	case key.means(snapshotKey) && isNumber:
		m.snapshot = value[0].value()
	case key.means(nameKey) && isAssigned && len(value) > 0:
		m.name = value
	case key.means(statusKey) && len(value) == 1 && value[0].meaning.isStatus():
		m.setStatus(value[0].meaning, true)
	case key.meaning.isStatus() && isAssigned && len(value) == 1 && value[0].means(yesWord, noWord):
		m.setStatus(key.meaning, value[0].means(yesWord))
	case key.means(otherKey) && !isAssigned && (!isNumber || rest.isFreeNumber(length)):
		m.ignored = append(m.ignored, tokens{key}.part())
		return 1
	case key.means(otherKey, statusKey, snapshotKey) && (isAssigned || isNumber),
		key.meaning.isStatus() && isAssigned && at > 0 && len(value) > 0 && !value[0].meaning.isKey() && !isList(value[0]):
		m.ignored = append(m.ignored, whole.part())
	default:
		return 0
	}
	return len(whole)
}

// takePhrases reads what stands in brackets or in a remark. A phrase counts only if all of it is understood.
func (m *marks) takePhrases(ts tokens) {
	isPadding := func(t token) bool { return t.means(fillerWord, andWord, serverWord) || t.kind == symbol && !t.is("?") }
	for _, phrase := range ts.split(token.isSeparator) {
		var found marks
		isUnderstood := found.take(phrase, besideLog).all(isPadding) && !found.isEmpty()
		isOver := found.isDown && ts.has(hasMeaning(recoveryWord))
		numbers := phrase.without(func(t token) bool { return !t.isNumber() })
		switch {
		case len(phrase) == 0:
		case isUnderstood && !isOver:
			m.add(found)
		case phrase.has(hasMeaning(snapshotKey)) && len(numbers) > 0 && !phrase.has(hasMeaning(termKey)):
			// "snapshot up to 5"
			m.snapshot = numbers.last().value()
		default:
			m.ignored = append(m.ignored, phrase.part())
		}
	}
}

func mentionsServer(ts tokens) bool {
	for at := range ts {
		if _, isName := identifierAt(ts, at); isName {
			return true
		}
	}
	return false
}

// isMarkGroup reports whether a group is about a server, such as "(leader, term 3)", and is neither a log nor an entry.
func isMarkGroup(t token) bool {
	isMark := func(t token) bool {
		return t.meaning.isStatus() || t.means(currentTermKey, otherKey, snapshotKey, nameKey)
	}
	isOfEntry := func(t token) bool {
		return t.means(indexKey, commandKey) || t.isGroup() && !t.isQuoted() && t.inner.has(hasMeaning(termKey))
	}
	hasMarks := t.isGroup() && (t.inner.has(isMark) || t.inner.namesTerm())
	if !hasMarks || isRecord(t) || t.inner.has(isOfEntry) || t.inner.count(hasMeaning(termKey)) > 1 {
		return false
	}
	hasStatus := t.inner.has(func(t token) bool { return t.meaning.isStatus() || t.means(snapshotKey) })
	return !t.inner.isFreeNumber(0) && (hasStatus || t.inner.countFreeNumbers() == 0)
}

// isTermGroup reports whether a group names a term, and can be an entry as well as a mark.
func isTermGroup(t token) bool {
	return t.isGroup() && t.inner.namesTerm() && !t.inner.has(func(t token) bool { return t.meaning.isStatus() })
}

// namesTerm reports whether some tokens have the word for the term, and a number.
func (ts tokens) namesTerm() bool {
	return ts.has(hasMeaning(termKey)) && ts.has(func(t token) bool { return tokens{t}.unquoted().at(0).kind == number })
}

// isValue reports whether the token at a position belongs to a key before it.
func (ts tokens) isValue(at int) bool {
	isSign := func(t token) bool { return t.is("-") && !ts[at].isApart }
	before := ts[:at].trimRight(func(t token) bool { return t.isAssignment() || t.means(fillerWord) || isSign(t) })
	key := before.last()
	if !key.meaning.isKey() || key.means(logKey, entryKey) {
		return false
	}
	// Several numbers after a colon are a row of terms or indexes.
	after := ts[at+1:].trimLeft(token.isSeparator)
	hasSeveral := ts[at].kind == number && after.at(0).kind == number && !after.at(0).startsLine
	return !hasSeveral || !ts.at(len(before)).is(":") && !key.means(indexKey)
}

// isFreeNumber reports whether a number at a position is part of neither a name nor a mark.
func (ts tokens) isFreeNumber(at int) bool {
	t := ts.at(at)
	if t.kind != number || ts.isValue(at) {
		return false
	}
	before := ts.at(at - 1)
	isInWord := !t.isApart && (before.isWord() || before.is("-", "_", "#", ".", "~") && !before.isApart)
	return !isInWord && !before.means(serverWord)
}

func (ts tokens) countFreeNumbers() (count int) {
	for at := range ts {
		if ts.isFreeNumber(at) {
			count++
		}
	}
	return count
}

// isList reports whether a group can be a log or a part of one.
func isList(t token) bool {
	if !t.isGroup() || t.isQuoted() && len(t.inner) == 0 || isMarkGroup(t) {
		return false
	}
	first := t.inner.at(0)
	return len(t.inner) == 0 || t.inner.isFreeNumber(0) || first.isGroup() && !t.isQuoted() || t.inner.has(isList) ||
		t.inner.namesTerm() || beginsWithCommand(t.inner) || lookUpField(first) != noMeaning && t.inner.at(1).kind == number
}
