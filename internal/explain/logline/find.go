package logline

import (
	"bytes"
	"cmp"
	"regexp"
)

// depthMax limits how many times a line may be wrapped in quotes or in other lines.
const depthMax = 6

// surroundings is what is known about a text from outside of it.
type surroundings struct {
	origin, host []byte
	time         stamp
	level        Level
	depth        int
	// cut means that the end of the text is missing.
	cut bool
	// optional means that only lines in a known format are passed on.
	optional bool
	// unsure means that the origin has words that may be prose.
	unsure bool
	// glued means that a line came before the text in the same row, and document that the text is inside a JSON document.
	glued, document bool
}

// inner returns the surroundings of a text inside this one.
func (s surroundings) inner(optional bool) surroundings {
	s.depth++
	s.cut, s.optional, s.document = false, optional, false
	return s
}

// within adds names to the origin, which is valid until the next call for the same depth. host is the index of one of them, or -1.
func (r *Reader) within(s surroundings, host int, names ...[]byte) surroundings {
	for i, name := range names {
		if name = name[:min(len(name), 256)]; len(name) == 0 {
			continue
		} else if i == host {
			s.host = name
		}
		separator := " "[:min(len(s.origin), 1)]
		r.origins[s.depth] = append(append(append(r.origins[s.depth][:0], s.origin...), separator...), name...)
		s.origin, s.glued = r.origins[s.depth], false
	}
	return s
}

func (r *Reader) labelled(s surroundings, l *labels) surroundings {
	first, second := l.names()
	return r.within(s, 0, first, second)
}

// behind returns the surroundings of what follows a prefix.
func (r *Reader) behind(s surroundings, p *prefixReader, upTo prefix) surroundings {
	s.time = better(s.time, upTo.time)
	if upTo.count > namesMax || upTo.journal {
		upTo = p.sure
	}
	host := upTo.host - 1
	s.unsure = s.unsure || upTo.count > p.sure.count
	if words := upTo.count - p.sure.count; host < 0 && words > 0 { // stern: [NAMESPACE] POD CONTAINER
		host = max(p.sure.count, upTo.count-2)
	} else if host < 0 && s.host == nil {
		host = 0
	}
	if s = r.within(s, host, p.names[:min(upTo.count, namesMax)]...); p.labelsEnd == 0 || upTo.end < p.labelsEnd {
		return s
	}
	return r.labelled(s, &p.labels)
}

// spend reports whether a search that may be in vain can be afforded. Each row allows work in proportion to its length.
func (r *Reader) spend(bytes int) bool {
	r.credit -= bytes
	return r.credit >= 0
}

// read passes on all lines in text, and reports whether there were any.
func (r *Reader) read(text []byte, s surroundings) bool {
	before := r.passed
	for len(text) > 0 {
		text = text[r.readFirst(text, &s):]
		if s.optional, s.glued = true, true; r.probing {
			r.shape.ended = r.shape.ended && len(trim(text)) <= len(",")
			break
		}
	}
	return r.passed > before
}

// readInner reads a text that was in quotes. It may have line ends and colours of its own.
func (r *Reader) readInner(text []byte, s surroundings) (found bool) {
	if s.depth > depthMax || !r.spend(len(text)) {
		return false
	}
	if at(text, 0) == '{' && at(text, 1) == '\n' {
		return r.read(text, s)
	}
	for row := range bytes.Lines(text) {
		found = r.read(unescapeRow(clean(trimEnd(row))), s) || found
	}
	return found
}

// readFirst passes on the first line in text and returns where it ends.
func (r *Reader) readFirst(text []byte, s *surroundings) int {
	if s.document {
		n, _ := r.readDocument(text, 0, s)
		return n
	}
	if n := r.readLineAt(text, 0, s); n > 0 {
		return n
	}
	var p prefixReader
	for p.end = skip(text, 0, isSpace); p.end < min(len(text), prefixBytesMax) && p.count <= 4*namesMax; p.end = skip(text, p.end, isSpace) {
		if n := r.readBehind(text, &p, s); n > 0 {
			return n
		}
		if n := r.readHeadless(text, p.end, *s); n > 0 {
			return n
		}
		count, journal := p.count, p.journal
		if p.step(&r.calendar, text); p.journal && !journal {
			text = text[:r.nextPrefix(text, p.end)]
		}
		if p.count > count {
			r.confirmKnown(text, &p, s)
		}
		if p.stream && r.joinParts(text[p.end:], r.behind(*s, &p, p.sure), p.partial) {
			return len(text)
		}
	}
	if !s.optional || p.journal {
		inner := r.behind(*s, &p, p.sure)
		r.passBare(p.shortened(text, &inner)[p.sure.end:], NoLevel, inner)
	} else if end := bytes.Index(text[min(p.end, len(text)):], []byte(`{"`)); end >= 0 && s.glued {
		return max(p.end+end, 1)
	}
	return len(text)
}

// mayBegin is a quick test of whether a line can begin at text[i].
func mayBegin(text []byte, i int) bool {
	c := text[i]
	if !isLetter(c) {
		return c == '{' || c == '[' || c == '"' || isDigit(c)
	}
	return isUpper(c) && at(text, i+1) <= '9' || has(text, i, "raft") || beginsLogfmt(text[i:])
}

// isRuntimes reports whether the runtime of Go or Rust has printed why it ends the program at text[i:].
func isRuntimes(text []byte, i int) bool {
	return hasAny(text, i, "panic: ", "fatal error: ") || has(text, i, "thread '") && Contains(text[i:], "' panicked at ")
}

// readBehind reads a line that begins where the prefix ends, like readLineAt.
func (r *Reader) readBehind(text []byte, p *prefixReader, s *surroundings) int {
	if (p.end == 0 || !mayBegin(text, p.end)) && !isRuntimes(text, p.end) {
		return 0
	}
	inner := r.behind(*s, p, p.prefix)
	line := p.shortened(text, &inner)
	if p.end >= len(line) {
		return 0
	}
	if isRuntimes(line, p.end) {
		if p.count > p.sure.count {
			return 0
		}
		r.passBare(line[p.end:], Fatal, inner)
		return len(text)
	}
	late := skip(line, p.sure.end, isSpace) < p.end
	inner.optional = inner.optional || late
	n := r.readLineAt(line, p.end, &inner)
	r.shape.late = r.shape.late || (late || p.learned) && n > 0
	if s.document = inner.document; n == len(line) {
		return len(text)
	}
	return n
}

// readLineAt passes on a line that begins at text[i], and returns where it ends. It returns 0 if none begins there.
func (r *Reader) readLineAt(text []byte, i int, s *surroundings) int {
	switch e := &r.entries[s.depth]; {
	case r.header(e, text, i):
		return r.readText(e, text, i, *s)
	case !r.spend(0):
	case text[i] == '{':
		return r.readJSON(text, i, s)
	case text[i] == '"':
		return r.readQuoted(text, i, *s)
	case beginsLogfmt(text[i:]):
		return r.readLogfmt(text, i, *s)
	}
	return 0
}

func beginsLogfmt(text []byte) bool {
	end := keyEnd(text[:min(len(text), len("@timestamp="))], 0)
	return end > 0 && (roleOf(text[:end]) <= levelRole || roleOf(text[:end]).isText())
}

// readText reads a line of which e has the header.
func (r *Reader) readText(e *entry, text []byte, start int, s surroundings) int {
	next, format := r.nextLine(text, e.body)
	if e.Format == Console && format != Console && format != Bare && !Contains(text[e.body:next], ".go:") {
		return 0 // A collector has put a time and a level before the line.
	}
	end, glued := next, next < len(text)
	if glued && next-start >= e.body && isLike(text[next-start:next], text[:start]) { // The next line has a prefix, too.
		end -= start
	}
	s.cut = s.cut && !glued
	line := trimEnd(text[:end])
	if has(line, len(line)-2, `\n`) && (glued || s.glued) {
		line = line[:len(line)-2]
	}
	open := e.readBody(line)
	switch isEmpty := len(e.Message) == 0 && !open && end == next; {
	case isEmpty && glued && s.depth < depthMax: // One logger writes through another.
		s.time = better(s.time, e.time)
		r.read(text[next:], s.inner(false))
	case !open || glued || !r.keepOpen(text, e.body, s):
		e.Cut, e.Text = open, line
		r.passText(e, s)
		return end
	}
	return len(text)
}

// passText passes on a line of text. If it has been cut, its last word may be incomplete, unless quotes or brackets would show that.
func (r *Reader) passText(e *entry, s surroundings) {
	if s.cut && e.fields == nil && e.Format != Bracketed {
		e.Message = trimEnd(withoutLastWord(e.Message))
	}
	e.Cut = e.Cut || s.cut
	r.pass(e, s)
}

// nextLine returns where the next line with a time begins if lines are glued together, or the end of text.
func (r *Reader) nextLine(text []byte, from int) (int, Format) {
	from = min(from, len(text))
	// Every time has colons, and so has JSON.
	for i := from; ; i++ {
		n := bytes.IndexByte(text[i:], ':')
		if n < 0 {
			return len(text), Bare
		}
		i += n
		if start := i - len(`{"level"`); at(text, i-1) == '"' {
			start = skip(text[:i], max(start, from), func(c byte) bool { return c != '{' })
			if hasAny(text, start, `{"level"`, `{"ts"`, `{"time"`) && r.isLine(text[start+1:]) {
				return start, JSON
			}
		}
		if at(text, i+3) != ':' || !isDigit(at(text, i+1)) {
			continue
		}
		date := i - len("2026-04-07 09")
		for _, start := range [...]int{date - len("raft "), date - len("raft"), date - len("["), date, i - len("I0407 09")} {
			if e := &r.trial; start >= from && r.header(e, text, start) && e.time.at != 0 && e.body > i {
				return start, e.Format
			}
		}
	}
}

// nextPrefix returns where a prefix like text[:end] comes again if rows are glued together, or the end of text.
func (r *Reader) nextPrefix(text []byte, end int) int {
	tail := min(end, 4)
	again := end + bytes.Index(text[end:min(len(text), end+prefixBytesMax)], text[end-tail:end]) + tail
	if start := skip(text, 0, isSpace); again >= 2*end-start && isLike(text[again-end+start:again], text[start:end]) {
		return again - end + start
	}
	return len(text)
}

// isLine reports whether the members of a JSON object have a time and a message.
func (r *Reader) isLine(members []byte) bool {
	var o record
	if r.spend(0) {
		o.readObject(members)
		r.spend(o.scanned)
	}
	return o.values[timeRole] != nil && (o.values[messageRole] != nil || o.values[textRole] != nil)
}

// isLike reports whether two prefixes of the same length differ in little but their digits.
func isLike(a, b []byte) bool {
	different := 0
	for i := range a {
		if a[i] != b[i] && !(isDigit(a[i]) && isDigit(b[i])) {
			different++
		}
	}
	return different <= len(a)/8
}

// withoutLastWord returns a text without the word in which it was cut. journalctl leaves out the middle of a line.
func withoutLastWord(text []byte) []byte {
	if end := cutMark(text); end >= max(len(text)-keptEndMax, 0) {
		text = text[:end]
	}
	return text[:bytes.LastIndexAny(text, ` "])`)+1]
}

// readQuoted reads a string in the style of JSON, Go or CSV that has lines in it.
func (r *Reader) readQuoted(text []byte, i int, s surroundings) int {
	var content []byte
	end := stringEnd(text, i)
	if first := i + 1 + bytes.IndexByte(text[i+1:], '"'); first > i+1 && text[first-1] != '\\' && at(text, first+1) == '"' {
		content, end = readCell(text, i)
	} else if end == 0 {
		content = unescape(nil, text[i+1:])
	} else if at(text, skip(text, end, isSpace)) != ':' {
		content = unquote(text[i:end])
	} else {
		r.spend(end - i)
		return 0
	}
	cut, end := end == 0, cmp.Or(end, len(text))
	inner := s.inner(s.optional || cut || skip(text, end, func(c byte) bool { return c == ',' || c == ' ' }) < len(text))
	inner.cut = cut && s.cut // A quote that is never closed is more often a stray one than the sign of a cut.
	if !r.readInner(content, inner) {
		return 0
	}
	return end
}

func (r *Reader) passBare(text []byte, level Level, s surroundings) {
	if text = trim(text); isFiller(text) {
		r.shape.blank = true
		r.notePrefix(&s)
		return
	}
	r.entries[s.depth] = entry{Line: Line{Level: level, Message: text, Text: text}}
	r.passText(&r.entries[s.depth], s)
}

// isFiller reports whether text is empty, a fence of Markdown, or only brackets and separators.
func isFiller(text []byte) bool {
	return len(bytes.TrimLeft(text, "[]{},-`>\" ")) == 0 || fence.Match(text)
}

var fence = regexp.MustCompile("^[`~]{3,}[A-Za-z]*$")
