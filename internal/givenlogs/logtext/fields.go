package logtext

import (
	"slices"
	"strings"

	"raftplay/core/givenlogs"
)

// entry is one as it is written. Which of its fields is the term depends on all entries; see layout.go.
type entry struct {
	source tokens
	// term and index are those that have a key, as in "term=3" or "t3".
	term, index       uint64
	hasTerm, hasIndex bool
	fields            []field
	// command is the value of a key such as "cmd".
	command string
	// joint stands between its first two numbers, as in "3.1".
	joint string
	// suffix is text that follows it without a joint. That may be its command, a remark or a mistake.
	suffix  tokens
	ignored []Part
}

// field has no key.
type field struct {
	text     string
	value    uint64
	isNumber bool
}

func (e entry) countNumbers() (count int) {
	for _, f := range e.fields {
		if f.isNumber {
			count++
		}
	}
	return count
}

// isPlain reports whether it is only a term.
func (e entry) isPlain() bool { return !e.hasTerm && len(e.fields) == 1 && e.command == "" }

func (e entry) hasCommand() bool { return e.command != "" || len(e.fields) > e.countNumbers() }

// lookUpField also knows the letters that only stand for a key within an entry.
func lookUpField(t token) meaning {
	switch {
	case t.means(termKey, indexKey, commandKey):
		return t.meaning
	case t.isWord() && strings.EqualFold(t.text, "t"):
		return termKey
	case t.isWord() && strings.EqualFold(t.text, "i"), t.means(entryKey):
		return indexKey
	}
	return noMeaning
}

// parseEntry reads tokens that stand together.
func parseEntry(chunk tokens) (e entry, ok bool) {
	first, last := chunk[0], chunk.last()
	isKeyed := lookUpField(first) == termKey || lookUpField(first) == indexKey
	// The command may come first, as in "x=5(3)" and "x=5@3".
	termStart := len(chunk) - 1
	switch {
	case chunk.at(termStart - 1).is("@"):
		termStart--
	case chunk.at(termStart-2).is(":", "@") && lookUpField(chunk.at(termStart-1)) == termKey:
		termStart -= 2
	}
	switch {
	case len(chunk) == 1 && first.isGroup():
		e, ok = parseFields(first.inner)
	case first.isWord() && !isKeyed && termStart > 0 && (last.isGroup() || chunk[termStart].is("@", ":")):
		e, ok = parseFields(chunk[termStart:])
		e.fields = slices.Insert(e.fields, 0, field{text: commandText(chunk[:termStart])})
	case first.kind == number || first.isGroup() || isKeyed:
		e, ok = parseFields(chunk)
	case first.is("*") && len(chunk) > 1:
		e, ok = parseFields(chunk[1:])
		e.ignored = append(e.ignored, chunk[:1].part())
	}
	e.source = chunk
	return e, ok
}

// beginsWithCommand reports whether some tokens begin with an entry such as "x=5@3", "x=5(3)" or "A:T3".
func beginsWithCommand(ts tokens) bool {
	chunk := ts[:ts.chunkLength()]
	if chunk.at(0).isLetter() && chunk.at(1).is(":") {
		key, _, _ := keyedNumber(chunk[2:], entry{})
		return key == termKey
	}
	if !chunk.at(0).isLetter() || !chunk.at(1).is("=", "←", "<-") || !chunk.has(isSymbol("@")) && !chunk.last().isGroup() {
		return false
	}
	_, isEntry := parseEntry(chunk)
	return isEntry && chunk.at(2).kind == number
}

func isJoint(t token) bool { return t.isSeparator() || t.is(":", ".", "/", "-", "@", "_", "#") }

// parseFields reports whether some tokens are one entry.
func parseFields(ts tokens) (e entry, ok bool) {
	for at := 0; at < len(ts); {
		t, rest := ts[at], ts[at:]
		isNegative := t.is("-") && t.isApart && !ts.at(at+1).isApart
		length := 1
		switch key, value, keyLength := keyedNumber(rest, e); {
		case key == termKey && e.hasTerm, key == indexKey && e.hasIndex:
			return e, false
		case key == termKey:
			e.term, e.hasTerm, length = value, true, keyLength
		case key == indexKey:
			e.index, e.hasIndex, length = value, true, keyLength
		case isJoint(t) && !isNegative:
			if len(e.fields) == 1 && ts.at(at+1).kind == number && !t.isApart {
				e.joint = t.text
			}
		case t.kind == number:
			e.fields = append(e.fields, field{text: t.text, value: t.value(), isNumber: true})
		case t.isGroup() && !t.isQuoted() && isNumbering(t.inner):
			inner, _ := parseFields(t.inner)
			e.merge(inner)
		case at > 0 && !t.isApart && ts[at-1].kind == number && !t.isGroup():
			// "1x3" and "1*3" may be three entries.
			if length = rest.chunkLength(); rest[:length].has(token.isNumber) {
				return e, false
			}
			e.suffix = rest[:length]
		default:
			length = textLength(rest, e.hasTerm || e.countNumbers() > 0 || rest.has(hasMeaning(termKey)))
			e.addText(rest[:length], ts.has(hasMeaning(termKey)))
		}
		at += length
	}
	return e, e.hasTerm || e.countNumbers() > 0
}

// keyedNumber reads a term or an index with its key, after the fields that an entry already has.
func keyedNumber(ts tokens, before entry) (key meaning, value uint64, length int) {
	key, length = lookUpField(ts.at(0)), 1
	if ts.at(1).isAssignment() {
		// In "1:t=5", the letter is a variable.
		if ts[0].isLetter() && len(before.fields) > 0 {
			return noMeaning, 0, 0
		}
		length++
	}
	digits := tokens{ts.at(length)}.unquoted()
	if key != termKey && key != indexKey || len(digits) != 1 || digits[0].kind != number {
		return noMeaning, 0, 0
	}
	return key, digits[0].value(), length + 1
}

// isNumbering reports whether a group within an entry has only a number, or only numbers with keys.
func isNumbering(ts tokens) bool {
	isPart := func(t token) bool {
		return t.kind == number || isJoint(t) || t.is("=") || lookUpField(t) == termKey || lookUpField(t) == indexKey
	}
	return len(ts) > 0 && ts.all(isPart) && (len(ts) == 1 || ts[0].isWord())
}

func (e *entry) merge(other entry) {
	if other.hasTerm {
		e.term, e.hasTerm = other.term, true
	}
	if other.hasIndex {
		e.index, e.hasIndex = other.index, true
	}
	e.fields = append(e.fields, other.fields...)
}

// numbersAfterTextMax allows for a term and an index after a command, as Go prints them.
const numbersAfterTextMax = 2

// textLength returns how many tokens belong to a text. If the entry has no number yet, the last ones are not part of it.
func textLength(ts tokens, hasNumber bool) int {
	for at := 1; at < len(ts); at++ {
		t := ts[at]
		isKey := t.isWord() && t.isApart && (ts.at(at+1).is(":") || t.meaning.isKey() && ts.at(at+1).is("="))
		isTerm := t.isApart && t.means(termKey, indexKey) && ts.at(at+1).kind == number
		areLastNumbers := !hasNumber && t.isApart && len(ts)-at <= numbersAfterTextMax && ts[at:].all(token.isNumber)
		isValue := ts[at-1].isAssignment() || ts[at-1].is("←", "<-")
		if t.isSeparator() || !isValue && (isKey || isTerm || areLastNumbers) {
			return at
		}
	}
	return len(ts)
}

// addText adds a command, or a field with a key that no answer uses.
func (e *entry) addText(ts tokens, hasKeys bool) {
	key, isKeyed := ts[0], ts.at(1).isAssignment()
	switch {
	case key.means(commandKey) && isKeyed:
		e.command = strings.TrimSpace(e.command + " " + commandText(ts[2:]))
	case isKeyed && (key.means(otherKey, statusKey) || hasKeys && ts[1].is(":")):
		e.ignored = append(e.ignored, ts[:1].part())
	case isMarkGroup(key) || key.means(otherKey):
		e.ignored = append(e.ignored, ts.part())
	default:
		e.fields = append(e.fields, field{text: commandText(ts)})
	}
}

// commandText returns a command as a cell shows it: short, and without quotation marks or brackets around it.
func commandText(ts tokens) string {
	if len(ts) == 1 && ts[0].isEmptyMark() && !ts[0].isQuoted() {
		return ""
	}
	if len(ts) == 1 && ts[0].isGroup() {
		ts = ts[0].inner
	}
	text := strings.Map(func(c rune) rune {
		switch {
		case c == '"' || c == '\\':
			return -1
		case c == '\t':
			return ' '
		case !givenlogs.CanBeShown(string(c)):
			return '\ufffd'
		}
		return c
	}, ts.String())
	return shorten(strings.Join(strings.Fields(text), " "), givenlogs.CommandCharactersMax)
}
