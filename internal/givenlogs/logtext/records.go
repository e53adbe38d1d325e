package logtext

import (
	"slices"
	"strings"
)

// Programs print servers and entries as lists and records, often over several lines.

// expand returns the members of a row that holds several servers, as JSON does, and otherwise the row itself.
// isAlone means that no other row has a list, so that a list of lists has a log in each.
func expand(ts tokens, isAlone bool) []tokens {
	value := ts.trimRight(isSymbol(",", ";", ")"))
	label := value[:max(0, len(value)-1)].trimRight(token.isAssignment)
	isCollective := len(label) == 0 || len(label) == 1 && isCollectiveName(label[0])
	// "const logs = {…}"
	isDeclaration := len(label) > 1 && label.all(token.isWord) && value.at(len(label)).is("=")
	var members tokens
	switch {
	case len(value) == 0:
		return []tokens{ts}
	case isAlone && len(value) > 1 && value.has(isSymbol(",")) && areLogs(value):
		members = value
	case isCollective && holdsServers(value.last(), isAlone):
		members = value.last().inner
	case isDeclaration && holdsServers(value.last(), false):
		return append([]tokens{label}, expand(value[len(value)-1:], false)...)
	default:
		return []tokens{ts}
	}
	begins := func(at int) bool {
		t, before := members[at], members[at-1]
		isAfterMember := before.is(",", ";") || before.isGroup()
		isKey := members[at:].has(isSymbol(":")) && !members.isFreeNumber(at) || members.at(at+1).is(":")
		canBegin := t.kind != remark && !t.is(",", ";", ":")
		isNewLine := t.startsLine && !before.isAssignment()
		return canBegin && (isNewLine || isAfterMember && (t.isGroup() || isKey))
	}
	var parts []tokens
	for _, part := range members.splitBefore(begins) {
		parts = append(parts, splitServers(part)...)
	}
	var rows []tokens
	for _, part := range parts {
		rows = append(rows, expand(part, isAlone && members.count(isList) == 1 && part.has(token.isAssignment))...)
	}
	return rows
}

//raftplay:untranslated
func isCollectiveName(t token) bool {
	return t.means(serversWord) || slices.Contains([]string{"logs", "cluster", "map"}, strings.ToLower(t.text))
}

func holdsServers(t token, isAlone bool) bool {
	if !t.isGroup() || t.isQuoted() {
		return false
	}
	inner := t.inner
	for at, member := range inner {
		value := inner.at(at + 2)
		hasKey := inner.at(at + 1).isAssignment()
		switch {
		case hasKey && isCollectiveName(member) && holdsServers(value, isAlone && !inner.has(hasMeaning(nameKey))):
			return true
		case hasKey && member.means(logKey, entryKey):
			return false
		}
	}
	for at, member := range inner {
		isCommand := member.kind == number && inner.at(at+2).isQuoted()
		isNamedList := inner.at(at+1).isAssignment() && isList(inner.at(at+2)) && !member.meaning.isKey() && !isCommand
		id, isName := identifierAt(inner, at)
		next := inner.at(at + id.length)
		isLabel := isName && lookUpField(member) == noMeaning && (next.is(":") || next.isSquare() && next.isApart)
		if isRecord(member) || isNamedList || isLabel {
			return true
		}
	}
	return isAlone && areLogs(inner)
}

// areLogs reports whether all members of a list are lists without commands of their own.
func areLogs(members tokens) bool {
	isPlain := func(t token) bool { return t.kind == number || t.isGroup() && !t.isQuoted() || t.isSeparator() }
	isLog := func(t token) bool { return t.isGroup() && t.text == "[" && t.inner.all(isPlain) }
	return members.has(isLog) && members.all(func(t token) bool { return isLog(t) || t.is(",") || t.kind == remark })
}

// isRecord reports whether a group is about one server, and has its log in a field.
func isRecord(t token) bool {
	for at, member := range t.inner {
		if t.isGroup() && member.means(logKey, entryKey) && t.inner.at(at+1).isAssignment() && !t.inner.isValue(at) {
			return true
		}
	}
	return false
}

// joinEntryRows appends each row that has only an entry, or a field of one, to the row that begins its log.
func joinEntryRows(rows []row) []row {
	var joined []row
	for _, r := range rows {
		if len(joined) == 0 {
			joined = append(joined, r)
			continue
		}
		owner := &joined[len(joined)-1]
		opening := owner.trimRight(token.isGroup).trimRight(token.isAssignment)
		isOpen := findLogStart(opening) == len(opening)
		isInLog := opening.last().means(logKey, entryKey) && r.at(0).means(termKey, indexKey, commandKey) && r.at(1).is(":")
		fields := r.trimRight(isSymbol(","))
		if len(fields) == 1 && fields[0].isGroup() {
			fields = fields[0].inner
		}
		switch {
		case isInLog && r.indent() > owner.indent() && !r.hasBullet && owner.last().isGroup() && !isWholeEntry(fields):
			last := &owner.tokens[len(owner.tokens)-1]
			last.inner = slices.Concat(last.inner, tokens{made(symbol, ",", r.at(0))}, fields)
		case isOpen && (isWholeEntry(fields) || isInLog && r.hasBullet):
			entry := made(group, "{", r.at(0))
			entry.inner = fields
			owner.tokens = append(slices.Clip(owner.tokens), entry)
		default:
			joined = append(joined, r)
		}
	}
	return joined
}

// isWholeEntry reports whether some tokens name a term, and an index or a command, and nothing about a server.
func isWholeEntry(ts tokens) bool {
	if _, isName := identifierAt(ts, 0); isName || ts.has(hasMeaning(logKey, nameKey)) || !ts.has(hasMeaning(termKey)) {
		return false
	}
	e, ok := parseFields(ts)
	return ok && e.hasTerm && (e.hasIndex || ts.has(hasMeaning(commandKey)))
}
