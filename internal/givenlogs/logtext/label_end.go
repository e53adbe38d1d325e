package logtext

import "slices"

// Where a label ends and its log begins. A word such as "log" shows that best, then a colon, and then the first number.

// splitLabel finds where the log of a row begins.
func splitLabel(ts tokens) (label, body tokens, hasColon bool) {
	if at := findLogKey(ts); at >= 0 {
		body = ts[at+1:].trimLeft(isExplanation)
		explanation := ts[at+1 : len(ts)-len(body)]
		for body.at(0).isAssignment() || body.at(0).means(fillerWord) || isHeadingOfTerms(body) {
			body = body[1:]
		}
		return slices.Concat(ts[:at], explanation), body, true
	}
	if last := len(ts) - 1; endsWithAnnouncedList(ts) {
		return ts[:last:last], ts[last:], true
	}
	if at := findColon(ts); at >= 0 {
		return ts[:at:at], ts[at+1:], true
	}
	start := findLogStart(ts)
	label = ts[:start].trimRight(token.isSeparator)
	if name := findLastName(ts); len(label) == 0 && name > 0 {
		return ts[name:], ts[:name:name], true
	}
	return label, ts[len(label):], false
}

// endsWithAnnouncedList reports whether a row is like "S1 has updated its log from 1 to 2 entries: [1 1]".
func endsWithAnnouncedList(ts tokens) bool {
	isBracketed := func(t token) bool { return t.text == "[" && isList(t) }
	key := slices.IndexFunc(ts, hasMeaning(logKey))
	hasOneList := key >= 0 && isBracketed(ts.last()) && ts[key:].count(isBracketed) == 1
	return hasOneList && ts[key+1:].has(token.isWord) && mentionsServer(ts[:key])
}

// findLastName returns the position of a name that ends a row, apart from its marks, or -1.
func findLastName(ts tokens) int {
	for at := range ts {
		id, isName := identifierAt(ts, at)
		isMark := func(t token) bool { return isMarkGroup(t) || t.kind == remark || t.isSeparator() }
		isCommand := ts[:at].has(token.isWord) || lookUpField(ts[at]) != noMeaning
		if isName && ts[at].isApart && !isCommand && ts[at+id.length:].all(isMark) {
			return at
		}
	}
	return -1
}

// isHeadingOfTerms reports whether some tokens begin with a word for terms that is not part of an entry such as "term 1".
func isHeadingOfTerms(ts tokens) bool {
	return ts.at(0).means(termKey) && !ts.at(1).isNumber() && !ts.at(1).is("=")
}

// findLogKey returns the position of a word that announces the log, as in "S1 term=3 log=[1 1]", or -1.
func findLogKey(ts tokens) int {
	for at, t := range ts {
		if !t.means(logKey, entryKey, termKey) {
			continue
		}
		after := ts[at+1:].trimLeft(isExplanation).trimLeft(hasMeaning(fillerWord))
		isAssigned := after.at(0).isAssignment() || after.at(0).isSeparator()
		value := after.trimLeft(func(t token) bool { return t.isAssignment() || t.isSeparator() })
		first := value.at(0)
		// "Log 1:" is a name.
		isName := !isAssigned && value.at(1).is(":") && value.at(2).isApart || beginsWithLabel(value)
		switch {
		case isName || ts[:at].has(isList) && ts[:at].last().isGroup() && t.means(termKey):
		case t.means(termKey):
			hasSeveral := first.kind == number && value[1:].trimLeft(token.isSeparator).at(0).kind == number
			isRowOfTerms := hasSeveral && (after.at(0).is(":") || after.at(0).isSeparator() || at == 0 && !isAssigned)
			if isRowOfTerms || isList(first) && !first.isQuoted() || first.kind == number && after.at(0).isSeparator() {
				return at
			}
		case isList(first) || isMarkGroup(first) && isTermGroup(first):
			return at
		case t.means(entryKey) && (first.kind == number || !after.at(0).isAssignment()):
		case first.kind == none && ts.last().means(fillerWord):
			return at
		case isAssigned || first.kind == number && first.isApart || first.isEmptyMark() || first.isUnknownMark():
			return at
		}
	}
	return -1
}

// isExplanation reports whether a group after the word for a log is not the log, as in "log (terms only)".
func isExplanation(t token) bool {
	return t.text == "(" && t.isGroup() && !isList(t) && !isTermGroup(t) && !t.isEmptyMark() && !t.isUnknownMark()
}

// beginsWithLabel reports whether some tokens begin with a name, its marks and a colon.
func beginsWithLabel(ts tokens) bool {
	ts = ts.trimLeft(isMarkGroup)
	id, isName := identifierAt(ts, 0)
	return isName && lookUpField(ts[0]) == noMeaning && ts[id.length:].trimLeft(isMarkGroup).at(0).is(":")
}

// findColon returns the position of what ends a label, or -1. A colon with a space after it is
// preferred, because one without may belong to a name, as in "db:2379".
func findColon(ts tokens) int {
	start := findLogStart(ts)
	spaced, other := -1, -1
	for at, t := range ts {
		after := ts.at(at + 1)
		isDash := t.isDash() && t.isApart && after.isApart && (after.kind == number || isList(after))
		isColon := t.is(":") && !isInEntry(ts, at, start)
		isLikeColon := (t.is("=") || t.isArrow() || isDash) && at > 0 && at <= start
		switch {
		case !isColon && !isLikeColon, isAfterKey(ts, at), other >= 0 && at > start && ts[other].is("="):
		case isColon && (after.isApart || after.isGroup() || after.isSeparator()):
			spaced = at
			// What a program prints before the name may end with a colon, too.
			if !beginsWithLabel(ts[at+1:]) {
				return at
			}
		case other < 0:
			other = at
		}
	}
	if spaced >= 0 {
		return spaced
	}
	return other
}

// isAfterKey reports whether a colon or an equals sign is that of a mark, as in "S1 term: 3".
func isAfterKey(ts tokens, at int) bool {
	key := ts.at(at - 1)
	hasValue := at+1 < len(ts) && ts.isValue(at+1)
	return hasValue && key.meaning.isKey() && !key.means(indexKey, commandKey) && (at > 1 || key.means(nameKey))
}

// isInEntry reports whether a colon is that of an entry such as "1:x=5". start is where the log would begin without a colon.
func isInEntry(ts tokens, colon, start int) bool {
	after := ts.at(colon + 1)
	isField := after.kind == number || after.isQuoted() || after.isWord() && !after.means(emptyWord, unknownWord)
	if colon < start || after.isApart || !isField {
		return false
	}
	// In "1:1 2 3", the first number is a name.
	return after.kind != number || ts[colon+1:].has(isSymbol(":")) || colon > start+1 || mentionsServer(ts[:start])
}

// findLogStart returns the position at which a log begins if no colon shows it, or the length of the row.
func findLogStart(ts tokens) int {
	for at, t := range ts {
		before, after := ts.at(at-1), ts.at(at+1)
		isMark := t.isEmptyMark() && !t.isGroup() || t.isUnknownMark() || t.isEllipsis()
		isAlone := (t.isApart || before.isAssignment()) && (after.isApart || after.isSeparator())
		switch {
		case ts.isFreeNumber(at) && !isNumberOfName(ts, at), isList(t) && !isBracketedName(ts, at):
			return at
		case beginsWithEntry(ts, at), t.isApart && t.isLetter() && beginsWithCommand(ts[at:]):
			return at
		case before.means(serverWord) && t.kind == number && isHeadingOfIndexes(ts, at):
			return at
		case t.is("-", "+") && t.isApart && after.kind == number && !after.isApart:
			// What begins like a number is a mistake in the log.
			return at
		case isMark && isAlone && !ts.isValue(at) && !isRange(ts, at):
			return at
		case lookUpField(t) == termKey && t.isApart && beginsKeyedEntries(ts, at):
			return at
		}
	}
	return len(ts)
}

// beginsWithEntry reports whether a group such as "[term 1]" is an entry, because no plain log follows it.
func beginsWithEntry(ts tokens, at int) bool {
	if !isTermGroup(ts[at]) {
		return false
	}
	rest := ts[at+1:]
	showsLog := func(t token) bool { return isList(t) || t.isAssignment() || t.isEmptyMark() || t.isUnknownMark() }
	hasOtherLog := rest.countFreeNumbers() > 0 || rest.has(showsLog)
	return !hasOtherLog && (at == 0 || rest.has(isTermGroup))
}

// isRange reports whether a dash or dots link two parts of a label.
func isRange(ts tokens, at int) bool {
	_, isName := identifierAt(ts, at+1)
	isLink := ts[at].isDash() || ts[at].isEllipsis()
	return at > 0 && isLink && (isName || ts.at(at+1).meaning.isRole() || ts.at(at+1).isLetter())
}

// isHeadingOfIndexes reports whether a row is like "Server 1 2 3", and not like "Server 1  2 3".
func isHeadingOfIndexes(ts tokens, at int) bool {
	from, count := countUp(ts[at:])
	isPlain := ts[at].isApart && ts.at(at+1).kind == number
	return at == 1 && from <= 1 && count > 1 && isPlain && !endsColumn(ts, at)
}

// endsColumn reports whether a number is set apart from a log after it: by a bar, by brackets, or by more space than elsewhere.
func endsColumn(ts tokens, at int) bool {
	after := ts.at(at + 1)
	isWholeLog := isList(after) && !after.isQuoted() && len(after.inner) != 1 && ts[at+1:].count(isList) == 1
	if isWholeLog && after.isApart {
		return true
	}
	isWideAfter := func(at int) bool { return ts.at(at+1).column > ts.at(at).end()+1 }
	isBeforeTerms := after.isNumber() && ts.at(at+2).isNumber()
	isSetApart := isBeforeTerms && isWideAfter(at) && !isWideAfter(at-1) && !isWideAfter(at+1)
	return at > 0 && (after.is("\t", "|") || isSetApart)
}

// isNumberOfName reports whether a number is part of a label such as "Rack 7", "2." or "1a".
func isNumberOfName(ts tokens, at int) bool {
	before, after := ts.at(at-1), ts.at(at+1)
	isAfterWord := before.isWord() && !before.means(logKey, entryKey, downWord, upWord)
	rest := ts[at+1:].trimLeft(isMarkGroup)
	if at > 0 {
		// Marks stand between a name and its log.
		isBeforeMarks := isMarkGroup(after) && (rest.has(token.isNumber) || rest.has(isList))
		endsLabel := rest.at(0).is("=") || rest.at(0).is(":") && !hasNumberedEntries(rest[1:]) || isBeforeMarks
		return isAfterWord && (endsLabel || endsColumn(ts, at)) && !mentionsServer(ts[:at]) && !before.isLetter()
	}
	isItem := !after.isApart && (after.is(".", ")") || after.isLetter()) && ts.at(2).isApart && ts.at(2).kind != none
	hasPlainLog := ts.at(3).isApart || ts.at(3).isSeparator() || !after.isLetter()
	isAssigned := rest.at(0).is("=") && (rest[0].isSpaced || rest.at(1).isSquare())
	return isItem && hasPlainLog || isAssigned || endsColumn(ts, 0)
}

// hasNumberedEntries reports whether some tokens begin in the middle of an entry such as "1:x=5", and have another one.
func hasNumberedEntries(ts tokens) bool {
	return !ts.at(0).isApart && !ts[:ts.chunkLength()].has(isSymbol(":")) && ts.has(isSymbol(":")) && !ts[0].isGroup()
}

// isBracketedName reports whether a group is a label such as "(1)" or "peer[0]", and no list.
func isBracketedName(ts tokens, at int) bool {
	t, after := ts[at], ts.at(at+1)
	if isCall := t.text == "(" && len(t.inner) == 0 && !t.isApart && ts.at(at-1).isWord(); isCall {
		return true
	}
	if len(t.inner) != 1 || t.inner[0].kind != number || t.isQuoted() {
		return false
	}
	isIndexed := ts.at(at-1).means(serverWord) && !t.isApart
	isBeforeLog := after.isNumber() || isList(after) && len(after.inner) != 1
	isBeforeText := after.isWord() && !after.means(downWord)
	return isIndexed || at == 0 && after.isApart && (isBeforeLog || isBeforeText)
}

// beginsKeyedEntries reports whether entries such as "t1 t2" begin at a position. "T1" before plain numbers is a name.
func beginsKeyedEntries(ts tokens, at int) bool {
	key, _, length := keyedNumber(ts[at:], entry{})
	if key != termKey {
		return false
	}
	rest := ts[at+length:]
	if ts[at].isLetter() {
		isBeforeEmptyLog := at == 0 && rest.without(token.isSeparator).trimLeft(isMarkGroup).at(0).isEmptyMark()
		isBeforeLog := rest.countFreeNumbers() > 0 || rest.has(isList) || rest.at(0).is(":")
		return !isBeforeLog && !isBeforeEmptyLog
	}
	return rest.has(hasMeaning(termKey))
}
