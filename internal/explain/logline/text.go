package logline

import (
	"bytes"
	"cmp"
)

// entry is a line with its time as the program wrote it.
type entry struct {
	Line
	time stamp
	// body is where the part after the time and the level begins. The functions that recognise a format read up to there.
	body int
}

// layout is what a format writes between its time and its body. In the pattern, a space stands for any white space, and these letters
// for values: L a level, U a level in upper case, I its initial, C a caller, and N a logger. _ is the end of a
// word, W a word with a colon, and ? anything. What follows ^ belongs to the body.
type layout struct {
	format  Format
	pattern string
}

// The layouts, by how a line begins. The first one that fits counts.
var (
	afterTime = []layout{
		{Capnslog, "I |_"}, {Standard, "C:_ U:"}, {Standard, "U:"}, {OldTiKV, "C:_ [L]"}, {OldTiKV, "L_ C:"}, {Console, "L^_?"}, {Console, "[L] ^W"},
	}
	afterRaft     = []layout{{Standard, "C:_ U:"}, {Standard, "U:"}}
	afterBrackets = []layout{{Bracketed, "[L] "}}
	// etcd 2.0 and gRPC write a package after the time of Go's logger, which has slashes and whole seconds.
	afterGosTime = []layout{{Bare, "N:_"}}
	withoutTime  = []layout{{Capnslog, "I |_"}, {Bracketed, "[L] ^[C"}, {Bracketed, "[L] ^[<unknown>]"}}
)

// header reports whether a line in a format of text begins at text[i], and reads it up to its body.
func (c *calendar) header(e *entry, text []byte, i int) bool {
	switch first := text[i]; {
	case isDigit(first):
		s, end := c.numeric(text, i)
		return end > 0 && isSpace(at(text, end)) && e.readAfterTime(s, text, end)
	case first == '[':
		if s, end := c.dated(text, i+1); end > 0 {
			return at(text, end) == ']' && e.readLayout(afterBrackets, s, text, end+1)
		}
		return e.readLayout(withoutTime, stamp{}, text, i)
	case has(text, i, "raft"):
		if s, end := c.dated(text, skip(text, i+4, isSpace)); end > 0 && e.readLayout(afterRaft, s, text, end) {
			e.Logger = text[i : i+4]
			return true
		}
	case isUpper(first):
		return c.glog(e, text, i) || e.readLayout(withoutTime, stamp{}, text, i)
	}
	return false
}

// readAfterTime recognises the formats that begin with a time, which ends at text[end].
func (e *entry) readAfterTime(s stamp, text []byte, end int) bool {
	isGosTime := !s.fine && at(text, end-len("/01/02 15:04:05")) == '/' && !isRuntimes(text, skip(text, end, isSpace))
	if !e.readLayout(afterTime, s, text, end) && !(isGosTime && e.readLayout(afterGosTime, s, text, end)) {
		return false
	}
	if e.Format == OldTiKV && Contains(e.Caller, ".go:") { // PD of that time, with etcd's lines
		e.Format = Capnslog
	} else if e.Format == Bare && string(e.Logger) == "raft" {
		e.Format = Standard
	}
	return true
}

func (e *entry) readLayout(layouts []layout, time stamp, text []byte, i int) bool {
	for _, l := range layouts {
		if *e = (entry{Line: Line{Format: l.format}, time: time}); e.readPattern(l.pattern, text, skip(text, i, isSpace)) {
			return true
		}
	}
	return false
}

func (e *entry) readPattern(pattern string, text []byte, i int) bool {
	for _, sign := range []byte(pattern) {
		end, fits := i, true
		switch sign {
		case ' ':
			end = skip(text, i, isSpace)
		case '_':
			fits = at(text, i) <= ' '
		case '?':
			fits = i < len(text)
		case 'W':
			fits = at(text, wordEnd(text[:min(len(text), i+200)], i)-1) == ':'
		case '^':
			e.body = i
		case 'I':
			e.Level = levelOfLetter(at(text, i))
			end, fits = i+1, e.Level != NoLevel
		case 'L', 'U':
			end = skip(text, i, isLetter)
			e.Level = levelOf(text[i:end])
			fits = e.Level != NoLevel && (sign == 'L' || isUpper(text[end-1]))
		case 'C':
			end = max(callerEnd(text, i), i)
			e.Caller, fits = text[i:end], end > i
		case 'N':
			end = max(loggerEnd(text, i), i)
			e.Logger, fits = text[i:end], end > i
		default:
			end, fits = i+1, at(text, i) == sign
		}
		if i = end; !fits {
			return false
		}
	}
	e.body = cmp.Or(e.body, i)
	return true
}

func (c *calendar) glog(e *entry, text []byte, i int) bool {
	s, end := timeOfDay(text, i+6)
	if end == 0 || number(text, i+1, 4) < 0 || levelOfLetter(text[i]) == NoLevel {
		return false
	}
	start := skip(text, end, func(c byte) bool { return isSpace(c) || isDigit(c) })
	end, s = wordEnd(text[:min(len(text), start+200)], start), c.inYear(s, number(text, i+1, 2), number(text, i+3, 2))
	*e = entry{Line{Format: Glog, Level: levelOfLetter(text[i]), Caller: text[start:max(end-1, start)]}, s, end}
	return text[end-1] == ']'
}

// callerEnd returns the end of a place in the source at text[i:], such as raft.go:12, or 0.
func callerEnd(text []byte, i int) int {
	colon := skip(text[:min(len(text), i+200)], i, func(c byte) bool { return c > ' ' && c != ':' && c != '"' })
	if at(text, colon) != ':' || !isDigit(at(text, colon+1)) || !hasAny(text, colon-3, ".go", ".rs") && !has(text, i, "<unknown>:") {
		return 0
	}
	return skip(text, colon+1, isDigit)
}

// loggerEnd returns the position of the colon after the name of a logger at text[i:], or 0.
func loggerEnd(text []byte, i int) int {
	end := skip(text, i, func(c byte) bool { return isLetter(c) || isDigit(c) || isOneOf(c, "/_-") })
	if !isLetter(at(text, i)) || at(text, end) != ':' || at(text, end+1) > ' ' {
		return 0
	}
	return end
}

// readBody reads what follows the header. text ends where the line does. It reports whether the line ends inside quotes or brackets.
func (e *entry) readBody(text []byte) (open bool) {
	body := trim(text[min(e.body, len(text)):])
	switch e.Format {
	case Bracketed:
		return e.readBrackets(body)
	case Console:
		return e.readColumns(body)
	case Capnslog:
		if end := loggerEnd(body, 0); end > 0 {
			e.Logger, body = body[:end], trim(body[end+1:])
		}
		if e.Caller != nil && at(body, 0) == '[' && body[len(body)-1] == ']' { // PD
			body = body[1 : len(body)-1]
		}
	}
	e.Message = body
	return false
}

// readColumns reads the columns of zap's console encoder: logger, caller, message and fields. Only the message is always there.
func (e *entry) readColumns(body []byte) (open bool) {
	first := wordEnd(body, 0)
	next := skip(body, first, isSpace)
	if end := callerEnd(body, 0); end > 0 && end == first {
		e.Caller, body = body[:first], body[next:]
	} else if end := callerEnd(body, next); end > 0 {
		e.Logger, e.Caller, body = body[:first], body[next:end], trim(body[end:])
	} else if (next-first > 1 || at(body, first) == '\t') && at(body, next) != '{' {
		e.Logger, body = body[:first], body[next:]
	}
	e.Message = body
	// The message may have braces of its own, so a few places are tried.
	for i, tries := 1, 0; i < len(body) && tries < 4; i++ {
		if body[i] != '{' || !isSpace(body[i-1]) || at(body, i+1) != '"' {
			continue
		}
		tries++
		if end := nestedEnd(body, i); end == 0 || end == len(body) {
			e.Message, e.fields = trimEnd(body[:i]), body[i+1:]
			return end == 0
		}
	}
	return false
}

// readBrackets reads [caller] [message] [key=value].
func (e *entry) readBrackets(body []byte) (open bool) {
	end := bytes.IndexByte(body, ']')
	if at(body, 0) == '[' && end > 0 && isCaller(body[1:end]) {
		e.Caller, body = body[1:end], body[skip(body, end+1, isSpace):]
	}
	if len(body) > 0 && body[0] != '[' {
		e.Message = body
		return false
	}
	if end = bracketValueEnd(body, 1); end == 0 {
		return true
	}
	e.Message, e.fields, e.syntax = unquote(body[1:end]), body[min(end+1, len(body)):], brackets
	return body[len(body)-1] != ']'
}

// isCaller reports whether the first brackets have the place in the source, which may be empty or <unknown>, and not the message.
func isCaller(text []byte) bool {
	return len(text) == 0 || text[0] == '<' || text[0] != '"' && Contains(text, ":")
}
