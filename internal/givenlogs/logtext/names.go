package logtext

import (
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"raftplay/core/givenlogs"
)

// identifier is a name that ends in a number or a letter, such as "S1", "node-2" or "Follower B".
type identifier struct {
	// prefix is the text before that end.
	prefix string
	end    token
	length int
	isRole bool
}

func (id identifier) String() string { return id.prefix + id.end.String() }

func identifierAt(ts tokens, at int) (id identifier, ok bool) {
	first := ts.at(at)
	isNoun := first.means(serverWord) || first.meaning.isPlural() || first.meaning.isRole()
	// A filler may be a name, as in "raft1".
	isFree := first.meaning == noMeaning || first.means(fillerWord) && !isChineseWord(first)
	if !first.isWord() || !isNoun && !isFree || continuesName(ts, at) {
		return id, false
	}
	next := at + 1
	if ts.at(next).is("-", "_", "#") && !ts.at(next+1).isApart && (isNoun || !ts[next].isApart) {
		next++
	}
	end := ts.at(next)
	switch {
	case end.kind == number && (isNoun || !end.isApart):
	case isNoun && end.isLetter() && ts.at(next+1).kind == number && !ts[next+1].isApart:
		// "Server S1"
		if first.meaning.isRole() {
			return id, false
		}
		next++
	case isNoun && end.isLetter():
	case isNoun && end.isGroup() && !end.isApart && len(end.inner) == 1 && end.inner[0].kind == number:
	default:
		return id, false
	}
	id = identifier{end: ts[next], length: next + 1 - at, isRole: first.meaning.isRole()}
	id.prefix = strings.TrimSuffix(ts[at:next+1].String(), id.end.String())
	// More of the same word may follow, as in "n1.example.com".
	after, further := ts.at(next+1), ts.at(next+2)
	isInWord := !after.isApart && (after.isWord() || after.is(".", "_") && !further.isApart && !further.meaning.isStatus())
	return id, !isInWord
}

// continuesName reports whether a token is in the middle of a name, as in "us-east1". In "Leader-S1", it is not.
func continuesName(ts tokens, at int) bool {
	before, first := ts.at(at-1), ts.at(at-2)
	isAfterHyphen := before.is("-") && first.isWord() && !first.meaning.isRole()
	return !ts[at].isApart && (before.kind != symbol || before.is(".", "_") || isAfterHyphen)
}

// shapeOf is the same for S1 and S2, for a and b, and for all roles.
func shapeOf(name string) string {
	name = strings.ToLower(strings.Trim(name, ` ()[]{}"'.`))
	if utf8.RuneCountInString(name) == 1 && !strings.ContainsFunc(name, isDigit) {
		return "a"
	}
	isVariable := func(c rune) bool { return unicode.IsDigit(c) || c == ' ' }
	words := strings.FieldsFunc(name, isVariable)
	if len(words) > 0 && lookUp(words[0]).isRole() {
		return "leader"
	}
	if len(words) == 2 && utf8.RuneCountInString(words[1]) == 1 {
		return words[0]
	}
	return strings.Join(words, "")
}

// named is a server as a label gives it.
type named struct {
	name string
	marks
	// isEvident means that the name is hardly anything but a server's.
	isEvident bool
	// isRole means that several servers may have the name, and isPlural that it stands for several.
	isRole, isPlural bool
	// leadsBySentence means that only a row without a log says so.
	leadsBySentence bool
}

func isConjunction(t token) bool { return t.is(",", "/", "&", "+") || t.means(andWord) }

// readLabel returns at least one server. That of an empty label has no name.
func readLabel(label tokens, hasColon bool) ([]named, *ParseError) {
	label = openNameGroups(label.trim(token.isSeparator))
	if label.at(0).means(termKey) && label.at(1).isGroup() {
		// "term (L)" heads the terms of L.
		label = label[1:]
	}
	// "S1, ..., S3" is a range.
	for at := len(label) - 2; at > 0; at-- {
		if label[at].isEllipsis() && label[at-1].is(",") && label[at+1].is(",") {
			label = slices.Concat(label[:at-1], label[at:at+1], label[at+2:])
			at--
		}
	}
	var list []named
	var prefix string
	for _, segment := range label.split(isConjunction) {
		found, err := readNames(segment, &prefix)
		switch {
		case err != nil:
			return nil, err
		case len(list) > 0 && (found[0].name == "" || found[0].isRole && list[0].isEvident && !list[0].isRole):
			list[len(list)-1].add(found[0].marks)
		case len(list) == 1 && (list[0].name == "" || isRoleOf(list[0], found[0])):
			found[0].add(list[0].marks)
			list = found
		default:
			list = append(list, found...)
		}
	}
	isPlain := func(n named) bool { return n.isEvident || hasColon && !strings.ContainsAny(n.name, " |:=") }
	if slices.ContainsFunc(list, func(n named) bool { return !isPlain(n) }) && len(list) > 1 {
		// It is one name, or a name among other things.
		return readNames(label, new(string))
	}
	// "S4 and S5 (down)" is about both.
	last, others := list[len(list)-1], list[:len(list)-1]
	if !slices.ContainsFunc(others, func(n named) bool { return !n.isEmpty() }) && !last.leads {
		for i := range others {
			others[i].isDown, others[i].hasStatus, others[i].terms = last.isDown, last.hasStatus, last.terms
		}
	}
	return list, nil
}

// isRoleOf reports whether a role is no server of its own, because a record goes on to give the name.
func isRoleOf(role, next named) bool {
	return role.isRole && role.hasStatus && len(next.marks.name) > 0
}

// openNameGroups removes the brackets and quotation marks around a name, as in "[S1]" or "Leader (S1)".
func openNameGroups(label tokens) tokens {
	var opened tokens
	isNamed := false
	for at := range label {
		id, ok := identifierAt(label, at)
		isNamed = isNamed || ok && !id.isRole
	}
	for _, t := range label {
		_, holdsName := identifierAt(t.inner, 0)
		isCall := !t.isApart && opened.last().isWord() && opened.last().meaning == noMeaning
		if t.isQuoted() || t.isGroup() && holdsName && !isNamed && !isCall {
			opened = append(opened, t.opened()...)
			isNamed = isNamed || holdsName
			continue
		}
		opened = append(opened, t)
	}
	return opened
}

// readNames reads a part of a label. prefix is that of the identifier before it, which "S1, 2" leaves out.
func readNames(ts tokens, prefix *string) ([]named, *ParseError) {
	var n named
	rest := n.take(ts, inLabel)
	isPadding := func(t token) bool {
		return t.isSeparator() || t.isAssignment() || t.isDash() && t.isApart || t.isArrow()
	}
	rest = rest.trimLeft(token.isSeparator).trimRight(isPadding)
	if len(n.marks.name) > 0 && !mentionsServer(rest) {
		n.name, n.isEvident = n.marks.name.String(), true
		n.ignoreLeftovers(rest)
		return []named{n}, nil
	}
	n.ignoreLeftovers(n.marks.name)
	if count, role, ok := readCount(rest); ok {
		n.name, n.isEvident, n.isRole = strings.TrimSuffix(role.text, "s"), true, true
		return repeat(n, count, role.line)
	}
	names, leftovers, err := findIdentifiers(rest, prefix)
	if err != nil {
		return nil, err
	}
	if len(names) == 0 {
		n.takeWholeName(rest)
		return []named{n}, nil
	}
	n.ignoreLeftovers(leftovers...)
	list := make([]named, len(names))
	for i, name := range names {
		list[i] = named{name: name, marks: n.marks, isEvident: true}
		n.ignored = nil
	}
	return list, nil
}

func repeat(n named, count uint64, line int) ([]named, *ParseError) {
	if count == 0 || count > givenlogs.ServersMax {
		return nil, badServerCount(line, count)
	}
	return slices.Repeat([]named{n}, int(count)), nil
}

func badServerCount(line int, count uint64) *ParseError {
	return fail(line, "there can be 1 to {max} servers, not {count}", values{"max": givenlogs.ServersMax, "count": count})
}

// readCount reads "3 followers" and "follower ×3".
func readCount(ts tokens) (count uint64, role token, ok bool) {
	isTimes := func(t token) bool { return t.is("×", "*") || strings.EqualFold(t.text, "x") }
	if len(ts) == 2 && ts[1].isGroup() {
		ts = slices.Concat(ts[:1], ts[1].inner)
	}
	hasTimes := ts.has(isTimes)
	ts = ts.without(func(t token) bool { return isTimes(t) || t.means(fillerWord) })
	if len(ts) == 2 && hasTimes && ts[1].kind == number {
		ts = tokens{ts[1], ts[0]}
	}
	count, ok = countOf(ts.at(0))
	return count, ts.at(1), ok && len(ts) == 2 && ts[1].means(followerWord, serverWord, serversWord, othersWord)
}

// findIdentifiers returns the names in a part of a label, with ranges written out, and what else it has.
func findIdentifiers(ts tokens, prefix *string) (names []string, leftovers []tokens, err *ParseError) {
	// A role with a number, as in "Follower 1 S2", yields to a name.
	hasOther := false
	for at := range ts {
		id, ok := identifierAt(ts, at)
		hasOther = hasOther || ok && !id.isRole
	}
	start := 0
	for at := 0; at < len(ts); at++ {
		id, ok := identifierAt(ts, at)
		if !ok && at == 0 {
			id, ok = bareIdentifier(ts, *prefix)
		}
		// Further names are listed with the first one, unless words stand between them.
		isListed := len(names) == 0 || id.prefix == *prefix && !ts[start:at].has(token.isWord)
		if !ok || id.isRole && hasOther || !isListed {
			continue
		}
		*prefix = id.prefix
		if plural := ts[at]; plural.meaning.isPlural() {
			id.prefix = strings.TrimSuffix(plural.text, "s") + strings.TrimPrefix(id.prefix, plural.text)
			*prefix = id.prefix
		}
		inRange, length, err := readRange(id, ts[at+id.length:])
		if err != nil {
			return nil, nil, err
		}
		end := at + id.length + length
		joint, further := ts.at(end), ts.at(end+1)
		if joint.is(":", "-", ".") && !joint.isApart && !further.isApart && !further.meaning.isStatus() {
			// It is the start of a longer name, such as a host with a port.
			continue
		}
		names = append(names, inRange...)
		leftovers = append(leftovers, ts[start:at])
		start, at = end, end-1
	}
	return names, append(leftovers, ts[start:]), nil
}

// bareIdentifier reads a number or a letter that is all of a name, or that begins a range.
func bareIdentifier(ts tokens, prefix string) (id identifier, ok bool) {
	end := ts[0]
	isBare := end.kind == number || end.isLetter() || end.isGroup() && len(end.inner) == 1 && end.inner[0].isLetter()
	isAlone := ts[1:].all(func(t token) bool { return t.isApart && (t.means(fillerWord) || t.meaning.isRole()) })
	id = identifier{prefix: prefix, end: end, length: 1}
	_, length, _ := readRange(id, ts[1:])
	return id, isBare && (isAlone || length > 0)
}

// readRange returns the names from an identifier to the end of a range, if one follows, and how many tokens that takes.
func readRange(from identifier, after tokens) (names []string, length int, err *ParseError) {
	isRange := func(t token) bool { return t.isDash() || t.isEllipsis() || t.is("~") || t.means(toWord) }
	only := []string{from.String()}
	if !isRange(after.at(0)) || len(after) < 2 {
		return only, 0, nil
	}
	rest := slices.Clone(after[1:])
	rest[0].isApart = true
	to, ok := identifierAt(rest, 0)
	if !ok {
		to = identifier{prefix: from.prefix, end: rest[0], length: 1}
	}
	first, write := ordinalOf(from.end)
	last, _ := ordinalOf(to.end)
	isSameKind := strings.EqualFold(to.prefix, from.prefix) && to.end.kind == from.end.kind && rest.at(to.length).isApart
	if ok {
		// Only with both names is "S3-S1" a range. "db2-1" is one name.
		first, last = min(first, last), max(first, last)
	}
	if !isSameKind || first < 0 || last <= first {
		return only, 0, nil
	}
	if last-first >= givenlogs.ServersMax {
		return only, 1 + to.length, badServerCount(from.end.line, uint64(last-first+1))
	}
	for ordinal := first; ordinal <= last; ordinal++ {
		names = append(names, from.prefix+write(ordinal))
	}
	return names, 1 + to.length, nil
}

// ordinalOf returns the place of a number or a Latin letter in its sequence, or -1, and how to write others like it.
func ordinalOf(t token) (ordinal int, write func(int) string) {
	switch {
	case t.kind == number && t.value() <= givenlogs.TermMax:
		return int(t.value()), strconv.Itoa
	case t.isLetter() && len(t.text) == 1:
		return int(t.text[0]), func(letter int) string { return string(rune(letter)) }
	case t.isGroup() && len(t.inner) == 1:
		ordinal, writeInner := ordinalOf(t.inner[0])
		return ordinal, func(other int) string { return t.text + writeInner(other) + closers[t.text] }
	}
	return -1, nil
}

// ignoreLeftovers records what stands around a name, unless it only joins the parts of the label.
func (n *named) ignoreLeftovers(leftovers ...tokens) {
	isUnderstood := func(t token) bool {
		isPunctuation := t.isSeparator() || t.isAssignment() || t.isDash() || t.isArrow() || t.is("/", "_") || isLoneBracket(t)
		return isPunctuation || t.means(fillerWord, serverWord, logKey) || t.meaning.isRole() && n.hasStatus
	}
	for _, ts := range leftovers {
		for len(ts) > 0 && ts[:ts.chunkLength()].all(isUnderstood) {
			ts = ts[ts.chunkLength():]
		}
		if ts = ts.trimRight(isUnderstood); len(ts) > 0 {
			n.ignored = append(n.ignored, ts.part())
		}
	}
}

// takeWholeName reads a name of any other form. Brackets after it, and keys with values, are no part of it.
func (n *named) takeWholeName(ts tokens) {
	end := slices.IndexFunc(ts[min(1, len(ts)):], func(t token) bool { return t.isGroup() && t.isApart }) + 1
	if end > 0 {
		n.ignoreLeftovers(ts[end:])
		ts = ts[:end]
	}
	ts = ts.without(isSymbol("\t"))
	if len(ts) > 1 && !n.isEmpty() {
		ts = ts.trimRight(hasMeaning(fillerWord))
	}
	if ts.all(hasMeaning(fillerWord)) && !n.isEmpty() {
		ts = nil
	}
	n.name = ts.String()
	words := ts.without(hasMeaning(fillerWord))
	n.isRole = len(words) == 1 && words[0].meaning.isRole()
	n.isPlural = words.has(hasMeaning(serversWord, othersWord))
	n.isEvident = n.isRole || n.isPlural && words.all(hasMeaning(othersWord, serverWord, serversWord, followerWord))
	n.isPlural = n.isPlural && n.isEvident
	n.isEvident = n.isEvident || isListItem(ts)
}

// isListItem reports whether a name is like "2.", "b)" or "(b)".
func isListItem(ts tokens) bool {
	if len(ts) == 1 {
		return len(ts[0].inner) == 1
	}
	return len(ts) == 2 && (ts[0].isNumber() || ts[0].isLetter()) && ts[1].is(".", ")")
}
