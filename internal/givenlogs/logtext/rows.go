package logtext

import (
	"slices"

	"raftplay/core/givenlogs"
)

// document is a text as rows, each of which is about one thing.
type document struct {
	rows    []row
	ignored []Part
	// legend has the keys of an entry's fields in their order, if the text says that, as in "(index, term)".
	legend []meaning
}

type row struct {
	tokens
	lineForm
}

// lineForm is what the tokens of a line no longer show.
type lineForm struct {
	// isTableHead is set if the rule of a Markdown table follows.
	isTableHead bool
	hasBullet   bool
	// isStamped means that it begins with a time, so that it is one of many things that a program has printed.
	isStamped bool
}

func (r row) line() int { return r.at(0).line }

func (r row) indent() int { return r.trimLeft(isSymbol("\t")).at(0).column }

// splitText ignores comments, unless the logs are in them, as when they are copied from a program's source.
func splitText(text string, isInComments bool) (document, *ParseError) {
	var doc document
	all, forms := doc.scanLines(text, isInComments)
	lines := all.splitBefore(func(at int) bool { return all[at].startsLine })
	for _, line := range lines {
		if isTooLong(line) {
			v := values{"max": givenlogs.LogEntriesMax}
			return doc, fail(line[0].line, "this is too long for a log, which can have at most {max} entries", v)
		}
	}
	doc.legend = findLegend(all)
	lines = withoutFrames(lines)
	linesWithLogs := 0
	for _, line := range lines {
		if !isFact(line) && (findLogStart(line) < len(line) || line.has(token.isSeparator)) {
			linesWithLogs++
		}
	}
	var parts []tokens
	for _, line := range lines {
		parts = append(parts, splitLine(line.unquoted(), linesWithLogs <= 1)...)
	}
	withLogs := 0
	for _, part := range parts {
		if _, isName := identifierAt(part, 0); isName || part.has(isList) {
			withLogs++
		}
	}
	for _, part := range parts {
		for _, ts := range expand(part, withLogs == 1) {
			doc.rows = append(doc.rows, row{ts, forms[ts[0].line]})
		}
	}
	if len(doc.rows) > rowsMax {
		v := values{"max": rowsMax}
		return doc, fail(doc.rows[rowsMax].line(), "the text has more than {max} rows, which is too much for logs", v)
	}
	err := doc.readTables()
	doc.rows = joinEntryRows(doc.rows)
	return doc, err
}

// Reading looks ahead within a row, and compares rows with each other. These limits keep that quick.
const (
	// rowsMax allows a row for each entry of the largest logs.
	rowsMax = 2000
	// rowTokensMax allows the longest log with a command in each entry, or all logs in one line.
	rowTokensMax = 4000
)

func isTooLong(ts tokens) bool {
	return len(ts) > rowTokensMax || ts.has(func(t token) bool { return isTooLong(t.inner) })
}

// splitLine returns the sentences of a line, and the logs that stand side by side in it.
func splitLine(line tokens, isOnlyLine bool) []tokens {
	parts := []tokens{line}
	if between := line.split(isSymbol(";")); separatesRows(between, isOnlyLine) {
		parts = between
	}
	var rows []tokens
	for _, part := range parts {
		// The dot of a label such as "2." ends no sentence.
		followsStop := func(at int) bool {
			return at > 2 && part[at-1].is(".") && part[at].isSpaced && (part[at].isWord() || part[at].text == "(")
		}
		for _, sentence := range part.splitBefore(followsStop) {
			rows = append(rows, splitServers(sentence.trimRight(isSymbol(".")))...)
		}
	}
	return rows
}

// separatesRows reports whether semicolons stand between rows. In the spreadsheets of much of Europe, they stand between cells.
func separatesRows(parts []tokens, isOnlyLine bool) bool {
	hasColon := func(part tokens) bool { return part.has(isSymbol(":")) }
	hasSeveral := func(part tokens) bool { return part[findColon(part)+1:].countFreeNumbers() > 1 || part.has(isList) }
	hasNameAndLog := func(part tokens) bool {
		start := findLogStart(part)
		return start > 0 && start < len(part) && part[0].isWord() && lookUpField(part[0]) == noMeaning
	}
	first := parts[0]
	switch {
	case len(parts) == 1:
		return false
	case slices.ContainsFunc(parts, isFact):
		return true
	case slices.ContainsFunc(parts[1:], hasColon) || slices.ContainsFunc(parts[1:], hasNameAndLog):
		return true
	case findLogStart(first) == len(first) && !(isOnlyLine && slices.ContainsFunc(parts, hasSeveral)):
		return false
	}
	return isOnlyLine && !hasColon(first) || slices.ContainsFunc(parts, hasSeveral)
}

// splitServers splits before each name that follows a log, has a log of its own, and is of the same kind as the first name.
func splitServers(ts tokens) []tokens {
	var rows []tokens
	shape, start, hasLog := "", 0, false
	for at, t := range ts {
		name := nameAt(ts, at)
		isNextServer := func() bool { return !ts.isValue(at) && beginsOwnLog(ts[at+len(name):], len(name) > 1) }
		switch {
		case len(name) == 0:
			hasLog = hasLog || isList(t) || ts.isFreeNumber(at) || t.isEmptyMark() && ts.at(at-1).is(":")
		case shape == "":
			shape = shapeOf(name.String())
		case hasLog && shape == shapeOf(name.String()) && isNextServer():
			rows = append(rows, ts[start:at].trimRight(isConjunction))
			start, hasLog = at, false
		}
	}
	return slices.DeleteFunc(append(rows, ts[start:]), func(row tokens) bool { return len(row) == 0 })
}

// nameAt returns the identifier, the letter or the role at a position, or nothing.
func nameAt(ts tokens, at int) tokens {
	id, isName := identifierAt(ts, at)
	switch t := ts.at(at); {
	case t.isApart && isName:
		return ts[at : at+id.length]
	case t.isApart && (t.isLetter() || t.meaning.isRole()):
		return ts[at : at+1]
	}
	return nil
}

// beginsOwnLog reports whether the name before some tokens is a label. A letter may also be a variable of a command.
func beginsOwnLog(after tokens, isNumbered bool) bool {
	after = after.trimLeft(func(t token) bool { return isMarkGroup(t) || t.means(logKey, fillerWord) })
	value := after.trimLeft(token.isAssignment).at(0)
	switch {
	case isList(value):
		return true
	case after.at(0).is(":"):
		return isNumbered || value.isSpaced
	}
	return isNumbered && value.kind == number
}

// findLegend looks for keys without values, such as "(index, term)" or "term.index".
func findLegend(ts tokens) []meaning {
	keyAt := func(at int) meaning {
		t := ts.at(at)
		if t.isGroup() && len(t.inner) == 1 {
			t = t.inner[0]
		}
		if t.means(termKey, indexKey, commandKey) {
			return t.meaning
		}
		return noMeaning
	}
	for at, t := range ts {
		if legend := findLegend(t.inner); legend != nil {
			return legend
		}
		var legend []meaning
		next := at
		for ; keyAt(next) != noMeaning && (next == at || ts[next-1].is(",", ".", ":", "/", "-")); next += 2 {
			legend = append(legend, keyAt(next))
		}
		endsLine := ts.at(next).startsLine || ts.at(next).kind == none
		hasValue := ts.at(next-1).isNumber() || ts.at(next-1).isAssignment() && !endsLine
		if len(legend) > 1 && slices.Contains(legend, termKey) && !hasValue {
			return legend
		}
	}
	return nil
}
