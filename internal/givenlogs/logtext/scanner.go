package logtext

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
)

// normalize decodes escapes last, so that an escaped curly quotation mark does not become a straight one.
func normalize(text string) string { return jsonEscape.ReplaceAllStringFunc(simplify(text), unescape) }

// simplify turns what input methods and word processors write into what the grammar looks for.
func simplify(text string) string {
	const firstWide, lastWide = '！', '～'
	return strings.Map(func(c rune) rune {
		switch {
		case c >= firstWide && c <= lastWide:
			return c - firstWide + '!'
		case c != '\n' && c != '\t' && unicode.IsSpace(c):
			return ' '
		}
		return c
	}, punctuation.Replace(text))
}

// jsonEscape matches one character as Python writes all that is not ASCII, and Go writes < and &. An emoji takes two escapes.
// It also matches an escaped backslash, whose second half begins no escape.
var jsonEscape = regexp.MustCompile(`\\\\|(\\u[dD][89abAB][[:xdigit:]]{2})?\\u[[:xdigit:]]{4}`)

// stringSyntax has the characters that end a JSON string, or hide its end.
const stringSyntax = `"\`

// unescape decodes and simplifies a jsonEscape, as far as that is possible without yielding stringSyntax.
func unescape(escape string) string {
	var units []uint16
	for _, digits := range strings.Split(escape, `\u`)[1:] {
		unit, _ := strconv.ParseUint(digits, 16, 16)
		units = append(units, uint16(unit))
	}
	decoded := string(utf16.Decode(units))
	if decoded == "" || strings.ContainsAny(decoded, stringSyntax) || strings.ContainsFunc(decoded, unicode.IsControl) {
		return escape
	}
	if simple := simplify(decoded); !strings.ContainsAny(simple, stringSyntax) {
		return simple
	}
	return decoded
}

var punctuation = strings.NewReplacer(
	"\r\n", "\n", "\r", "\n", "\f", "", "\ufeff", "", "\u200b", "", "\ufe0f", "",
	"、", ",", "。", ". ", "│", "|", "┃", "|", "║", "|", "【", "[", "】", "]", "⟨", "(", "⟩", ")",
	"“", `"`, "”", `"`, "‘", "'", "’", "'", "⬅", "←",
	"₀", "0", "₁", "1", "₂", "2", "₃", "3", "₄", "4", "₅", "5", "₆", "6", "₇", "7", "₈", "8", "₉", "9",
	// The source of Markdown and of web pages.
	"**", "", "`", "", "<br>", " ", "<br/>", " ", "<br />", " ",
	"<p>", "   ", "</p>", "", "<pre>", "", "</pre>", "", "<code>", "", "</code>", "",
	"&nbsp;", " ", "&ensp;", " ", "&emsp;", " ", "&lt;", "<", "&gt;", ">", "&quot;", `"`,
)

// longSymbols are tried in this order.
var longSymbols = []string{"<---", "<--", "<-", "-->", "->", "=>", "//", "...", "..", "--"}

// depthMax is twice what JSON needs for commands in entries of servers.
const depthMax = 16

// scanner turns one line into tokens. Quotation marks and remarks end within it, but brackets need not.
type scanner struct {
	text []rune
	line int
	// depth counts the quotations and remarks around the part that is being scanned.
	depth int
}

func isHan(c rune) bool { return unicode.Is(unicode.Han, c) }

func isLetter(c rune) bool { return (unicode.IsLetter(c) || unicode.IsMark(c)) && !isHan(c) }

func isDigit(c rune) bool { return c >= '0' && c <= '9' }

func (s *scanner) scan(at, end int) tokens {
	var ts tokens
	open := 0
	for at < end {
		start := at
		at = s.skip(at, end, func(c rune) bool { return c == ' ' })
		if at == end {
			break
		}
		before := ts.last()
		t := token{line: s.line, column: at, isSpaced: at > start || before.is("\t")}
		at = s.scanToken(&t, before, end, open == 0)
		t.isApart = t.isSpaced || isChineseWord(t) || endsChunk(before)
		switch {
		case t.is("(", "[", "{"):
			open++
		case t.is(")", "]", "}"):
			open = max(0, open-1)
		}
		if t.kind != none {
			ts = joinPhrase(append(ts, t))
		}
	}
	return ts
}

// endsChunk reports whether the token after one stands apart even without a space.
func endsChunk(t token) bool {
	isLeadingDots := t.isEllipsis() && t.isApart
	return t.kind == none || t.isSeparator() || t.is("(", "[", "{") || isLeadingDots || isChineseWord(t)
}

func isChineseWord(t token) bool {
	return t.meaning != noMeaning && strings.ContainsFunc(t.text, isHan)
}

func (s *scanner) skip(at, end int, is func(rune) bool) int {
	for at < end && is(s.text[at]) {
		at++
	}
	return at
}

// scanToken fills in the token that begins at its column, and returns where it ends.
func (s *scanner) scanToken(t *token, before token, end int, canBeRemark bool) int {
	at := t.column
	next := at + 1
	followsName := !t.isSpaced && before.kind != symbol && before.kind != none
	switch c := s.text[at]; {
	case isDigit(c):
		t.kind = number
		next = s.skip(at, end, isDigit)
	case isHan(c):
		t.kind = word
		next = s.endOfChineseWord(at, end)
	case isLetter(c):
		t.kind = word
		next = s.endOfWord(at, end)
	case c == '\'' && followsName && string(s.text[next:s.endOfWord(next, end)]) == "s":
		// The ending of "S1's log".
		return next + 1
	default:
		return s.scanSymbol(t, before, end, canBeRemark)
	}
	t.text = string(s.text[at:next])
	t.meaning = meaningOf(t.text)
	return next
}

func (s *scanner) endOfWord(at, end int) int {
	at = s.skip(at, end, isLetter)
	for at+1 < end && s.text[at] == '_' && isLetter(s.text[at+1]) {
		at = s.skip(at+1, end, isLetter)
	}
	return at
}

// chineseWordMax is the length of the longest Chinese word in the vocabulary.
const chineseWordMax = 5

// endOfChineseWord takes the longest word of the vocabulary, or else all characters before the next such word.
func (s *scanner) endOfChineseWord(at, end int) int {
	knownEnd := func(from int) int {
		last := s.skip(from, min(end, from+chineseWordMax), isHan)
		for last > from && vocabulary[string(s.text[from:last])] == noMeaning {
			last--
		}
		return last
	}
	if known := knownEnd(at); known > at {
		return known
	}
	next := at + 1
	for next < end && isHan(s.text[next]) && knownEnd(next) == next {
		next++
	}
	return next
}

func (s *scanner) scanSymbol(t *token, before token, end int, canBeRemark bool) int {
	at := t.column
	t.kind, t.text = symbol, string(s.text[at])
	ahead := string(s.text[at:min(end, at+len(longSymbols[0]))])
	if long := slices.IndexFunc(longSymbols, func(text string) bool { return strings.HasPrefix(ahead, text) }); long >= 0 {
		t.text = longSymbols[long]
	}
	next := at + len([]rune(t.text))
	if s.depth == depthMax {
		return next
	}
	s.depth++
	defer func() { s.depth-- }()
	if closer := s.findCloser(*t, before, end); closer >= 0 {
		t.kind, t.inner = group, nest(s.scan(next, closer))
		return closer + 1
	}
	if canBeRemark && s.beginsRemark(*t, before, end) {
		last := s.endOfRemark(next, end)
		t.kind, t.inner = remark, nest(s.scan(next, last))
		return last
	}
	return next
}

// quotationCharactersMax bounds the search for a closing mark, which may be missing.
const quotationCharactersMax = 4096

// findCloser returns where a quotation or a group in angle brackets ends, or -1.
func (s *scanner) findCloser(t, before token, end int) int {
	isApostrophe := t.is("'") && !t.isSpaced && (before.kind == word || before.kind == number)
	if !t.is(`"`, "'", "<") || isApostrophe {
		return -1
	}
	closer := rune(closers[t.text][0])
	for at := t.column + 1; at < min(end, t.column+quotationCharactersMax); at++ {
		switch s.text[at] {
		case '\\':
			at++
		case closer:
			return at
		}
	}
	return -1
}

func (s *scanner) beginsRemark(t, before token, end int) bool {
	next := t.column + 1
	switch {
	case before.kind == none:
		return false
	case t.is("//"):
		return !before.is(":") || t.isSpaced
	case t.is("#"):
		return t.isSpaced && next < end && !isDigit(s.text[next]) && !before.means(entryKey, indexKey)
	}
	// After a variable, an arrow is part of a command.
	isAfterVariable := before.kind == word && before.meaning == noMeaning
	return t.is("<---", "<--", "<-", "←") && !isAfterVariable
}

// endOfRemark leaves out the logs that follow on the same line.
func (s *scanner) endOfRemark(at, end int) int {
	semicolon := s.skip(at, end, func(c rune) bool { return c != ';' })
	if s.skip(semicolon, end, func(c rune) bool { return !isDigit(c) && c != ':' }) < end {
		return semicolon
	}
	return end
}

// phraseWordsMax is the length of the longest phrase in the vocabulary.
const phraseWordsMax = 3

// joinPhrase makes one token of the last words if the vocabulary has them together, as in "current term".
func joinPhrase(ts tokens) tokens {
	for length := phraseWordsMax; length > 1; length-- {
		phrase := ts[max(0, len(ts)-length):]
		if len(phrase) < length || !phrase.all(token.isWord) {
			continue
		}
		// The headings of a table are further apart. "S1 is leader" has a verb.
		text := phrase.String()
		width := phrase.last().column + len([]rune(phrase.last().text)) - phrase[0].column
		if m := lookUp(text); m.isKey() && width == len([]rune(text)) {
			phrase[0].text, phrase[0].meaning = text, m
			return ts[:len(ts)-length+1]
		}
	}
	return ts
}

// nest makes a group of each pair of brackets. One without a partner stays a symbol.
func nest(flat tokens) tokens {
	var ts tokens
	var open []int
	for _, t := range flat {
		innermost := len(open) - 1
		isInBraces := innermost >= 0 && ts[open[innermost]].text == "{"
		switch {
		case t.is("(", "[", "{") && len(open) < depthMax:
			open = append(open, len(ts))
		case innermost >= 0 && t.is(closers[ts[open[innermost]].text]):
			at := open[innermost]
			open = open[:innermost]
			ts[at].kind, ts[at].inner = group, slices.Clone(ts[at+1:])
			ts = withoutTypeName(ts[:at+1])
			continue
		case t.isQuoted() && len(t.inner) > 0 && !t.isApart && ts.last().is(":") && endsWithTerm(ts[:len(ts)-1]):
			// The words of a command mean nothing to the grammar.
			t.inner = tokens{{kind: word, text: t.inner.String(), line: t.line, column: t.column, isApart: true}}
		case t.isWord() && !t.isApart && ts.last().is(":") && ts.last().isApart && isInBraces:
			// A key of Clojure.
			t.isApart, t.isSpaced, t.startsLine = true, ts.last().isSpaced, ts.last().startsLine
			ts = ts[:len(ts)-1]
		case t.isAssignment() && ts.last().isQuoted():
			// A key of JSON.
			ts = append(ts[:len(ts)-1], ts.last().opened()...)
		}
		ts = append(ts, t)
	}
	return ts
}

// endsWithTerm reports whether the last token is a number that stands alone, and is no key of JSON.
func endsWithTerm(ts tokens) bool {
	last := ts.last()
	return last.kind == number && last.isApart && !last.wasQuoted && !ts.at(len(ts)-2).means(serverWord)
}

// withoutTypeName removes what a program prints before the last token if that is an entry, such as "raft.Entry".
func withoutTypeName(ts tokens) tokens {
	last, name := ts.last(), ts.at(len(ts)-2)
	hasFields := !last.isSquare() && (len(last.inner) > 1 || last.inner.has(token.isGroup))
	isType := hasFields && name.isWord() && strings.HasSuffix(strings.ToLower(name.text), "entry")
	if !isType && !name.is("&") {
		return ts
	}
	start := len(ts) - 2
	isQualifier := func(t token) bool { return t.isWord() || t.is(".", "*", "&") || t.isGroup() && len(t.inner) == 0 }
	for !ts[start].isApart && isQualifier(ts.at(start-1)) {
		start--
	}
	last.isSpaced, last.isApart, last.startsLine = ts[start].isSpaced, ts[start].isApart, ts[start].startsLine
	return append(ts[:start], last)
}
