package logtext

import (
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"
)

type kind int

const (
	// none is the kind of what lies beyond the last token.
	none kind = iota
	number
	word
	symbol
	// group is what stands in brackets or quotation marks.
	group
	// remark is the rest of a line after an arrow or a comment's mark.
	remark
)

type token struct {
	kind kind
	// text is only the opening mark of a group or a remark, and inner has the rest.
	text    string
	inner   tokens
	meaning meaning
	// line counts from 1, and column from 0.
	line, column int
	// isSpaced means that space comes before it. isApart is also set where Chinese needs none between words.
	isSpaced, isApart bool
	startsLine        bool
	// wasQuoted is set for the first token of a quotation whose marks have been removed.
	wasQuoted bool
}

type tokens []token

// value returns that of a number. One that is too large becomes the largest.
func (t token) value() uint64 {
	n, _ := strconv.ParseUint(t.text, 10, 64)
	return n
}

func (t token) is(symbols ...string) bool {
	return t.kind == symbol && slices.Contains(symbols, t.text)
}

func (t token) means(meanings ...meaning) bool { return slices.Contains(meanings, t.meaning) }

func (t token) isNumber() bool { return t.kind == number }

func (t token) isWord() bool { return t.kind == word }

func (t token) isGroup() bool { return t.kind == group }

func (t token) isQuoted() bool { return t.kind == group && (t.text == `"` || t.text == "'") }

func (t token) isLetter() bool {
	return t.kind == word && utf8.RuneCountInString(t.text) == 1 && !t.means(andWord, toWord, fillerWord, emptyWord)
}

func (t token) isDash() bool { return t.kind == symbol && strings.Trim(t.text, "-–—−") == "" }

func (t token) isArrow() bool { return t.is("->", "-->", "=>", "→") }

func (t token) isEllipsis() bool { return t.is("..", "...", "…") }

// isSquare reports whether it is a group in square brackets.
func (t token) isSquare() bool { return t.kind == group && t.text == "[" }

// end returns the column after it.
func (t token) end() int { return t.column + utf8.RuneCountInString(t.String()) }

// isSeparator reports whether it ends a cell.
func (t token) isSeparator() bool { return t.is(",", "|", ";", "\t") }

// isAssignment reports whether it stands between a key and a value.
func (t token) isAssignment() bool { return t.is(":", "=") }

// isEmptyMark reports whether it stands for an empty log, or for a cell after the end of one.
func (t token) isEmptyMark() bool {
	switch {
	case t.kind == group:
		return len(t.inner) == 0 || len(t.inner) == 1 && t.inner[0].isEmptyMark()
	case t.kind == symbol:
		return t.isDash() || t.is("_", "∅")
	}
	return t.means(emptyWord)
}

func (t token) isUnknownMark() bool {
	return t.is("?") || t.means(unknownWord) || t.kind == group && len(t.inner) > 0 && t.inner.all(token.isUnknownMark)
}

var closers = map[string]string{"(": ")", "[": "]", "{": "}", "<": ">", `"`: `"`, "'": "'"}

func (t token) String() string {
	switch t.kind {
	case group:
		return t.text + t.inner.String() + closers[t.text]
	case remark:
		return t.inner.String()
	}
	return t.text
}

// String returns the text, with one space wherever it had any.
func (ts tokens) String() string {
	var text strings.Builder
	for i, t := range ts {
		if i > 0 && t.isSpaced {
			text.WriteByte(' ')
		}
		text.WriteString(t.String())
	}
	return text.String()
}

func (ts tokens) part() Part { return Part{Line: ts.at(0).line, Text: ts.String()} }

// at returns a token of the kind none for a position outside of ts.
func (ts tokens) at(i int) token {
	if i < 0 || i >= len(ts) {
		return token{isSpaced: true, isApart: true}
	}
	return ts[i]
}

func (ts tokens) last() token { return ts.at(len(ts) - 1) }

func (ts tokens) has(is func(token) bool) bool { return slices.ContainsFunc(ts, is) }

func (ts tokens) all(is func(token) bool) bool {
	return !ts.has(func(t token) bool { return !is(t) })
}

func (ts tokens) count(is func(token) bool) (count int) {
	for _, t := range ts {
		if is(t) {
			count++
		}
	}
	return count
}

func (ts tokens) without(is func(token) bool) tokens { return slices.DeleteFunc(slices.Clone(ts), is) }

func (ts tokens) trimLeft(is func(token) bool) tokens {
	for len(ts) > 0 && is(ts[0]) {
		ts = ts[1:]
	}
	return ts
}

func (ts tokens) trimRight(is func(token) bool) tokens {
	for len(ts) > 0 && is(ts.last()) {
		ts = ts[:len(ts)-1]
	}
	return slices.Clip(ts)
}

func (ts tokens) trim(is func(token) bool) tokens { return ts.trimLeft(is).trimRight(is) }

// split returns what stands between some tokens, also where that is nothing.
func (ts tokens) split(isBetween func(token) bool) []tokens {
	var parts []tokens
	start := 0
	for i, t := range ts {
		if isBetween(t) {
			parts = append(parts, ts[start:i:i])
			start = i + 1
		}
	}
	return append(parts, slices.Clip(ts[start:]))
}

// splitBefore begins a new part at each chosen position.
func (ts tokens) splitBefore(begins func(at int) bool) []tokens {
	var parts []tokens
	start := 0
	for i := 1; i <= len(ts); i++ {
		if i == len(ts) || begins(i) {
			parts = append(parts, ts[start:i:i])
			start = i
		}
	}
	return parts
}

// chunkLength returns how many tokens stand together with the first one.
func (ts tokens) chunkLength() int {
	length := min(1, len(ts))
	for length < len(ts) && !ts[length].isApart && !ts[length].isSeparator() {
		length++
	}
	return length
}

// unquoted removes quotation marks around the whole.
func (ts tokens) unquoted() tokens {
	if len(ts) == 1 && ts[0].isQuoted() {
		return ts[0].opened()
	}
	return ts
}

// opened returns the tokens within a group, so that they can take its place.
func (t token) opened() tokens {
	inner := slices.Clone(t.inner)
	if len(inner) > 0 {
		inner[0].isSpaced, inner[0].isApart, inner[0].startsLine = t.isSpaced, true, t.startsLine
		inner[0].wasQuoted = t.isQuoted()
	}
	return inner
}

// made returns a token that the text does not have, at the place of one that it has.
func made(kind kind, text string, at token) token {
	return token{
		kind: kind, text: text, meaning: lookUp(text),
		line: at.line, column: at.column, isApart: true, isSpaced: kind != symbol,
	}
}

// isSymbol returns a test for some symbols.
func isSymbol(symbols ...string) func(token) bool {
	return func(t token) bool { return t.is(symbols...) }
}

// hasMeaning returns a test for some meanings.
func hasMeaning(meanings ...meaning) func(token) bool {
	return func(t token) bool { return t.means(meanings...) }
}
