package logline

import "bytes"

// entry is a line with its time as the program wrote it.
type entry struct {
	Line
	time stamp
	// body is where the part after the time and the level begins. The functions that recognise a format read up to there.
	body int
}

// header reports whether a line in a format of text begins at text[i], and reads it up to its body.
func (c *calendar) header(e *entry, text []byte, i int) bool {
	switch first := text[i]; {
	case isDigit(first):
		s, end := c.numeric(text, i)
		return end > 0 && e.afterTime(s, text, end)
	case first == '[':
		s, end := c.dated(text, i+1)
		if end > 0 && at(text, end) == ']' {
			i = skip(text, end+1, isSpace)
		}
		return e.levelInBrackets(s, text, i)
	case has(text, i, "raft"):
		s, end := c.dated(text, skip(text, i+4, isSpace))
		if end > 0 && e.standard(s, text, skip(text, end, isSpace)) {
			e.Logger = text[i : i+4]
			return true
		}
	case isUpper(first):
		return e.capnslog(stamp{}, text, i) || c.glog(e, text, i)
	}
	return false
}

func (e *entry) begin(format Format, level Level, time stamp, body int) bool {
	*e = entry{Line: Line{Format: format, Level: level}, time: time, body: body}
	return true
}

// afterTime recognises the formats that begin with a time, which ends at text[end].
func (e *entry) afterTime(s stamp, text []byte, end int) bool {
	i := skip(text, end, isSpace)
	if i == end || i == len(text) {
		return false
	}
	if e.capnslog(s, text, i) || e.standard(s, text, i) {
		return true
	}
	if text[i] == '[' {
		if !e.levelInBrackets(stamp{}, text, i) || e.Format != Hclog {
			return false
		}
		e.time = s
		return true
	}
	if colon := callerEnd(text, i); colon > 0 && has(text, colon, ": [") { // TiKV 1, and PD of that time with etcd's lines
		end = skip(text, colon+3, isLetter)
		if level := levelOf(text[colon+3 : end]); level != NoLevel && at(text, end) == ']' {
			e.begin(OldTiKV, level, s, end+1)
			if e.Caller = text[i:colon]; bytes.Contains(e.Caller, []byte(".go:")) {
				e.Format = Capnslog
			}
			return true
		}
	}
	// etcd 2.0 and gRPC write a package after the time of Go's logger, which has whole seconds.
	if colon := loggerEnd(text, i, false); colon > 0 && !s.fine && at(text, end-len("/01/02 15:04:05")) == '/' && !isRuntimes(text, i) {
		e.begin(Bare, NoLevel, s, colon+1)
		if e.Logger = text[i:colon]; string(e.Logger) == "raft" {
			e.Format = Standard
		}
		return true
	}
	end = skip(text, i, isLetter)
	level := levelOf(text[i:end])
	if level == NoLevel || !isSpace(at(text, end)) {
		return false
	}
	i = skip(text, end, isSpace)
	if end = callerEnd(text, i); end > 0 && at(text, end) == ':' {
		e.begin(OldTiKV, level, s, end+1)
		e.Caller = text[i:end]
		return true
	}
	return e.begin(Console, level, s, i)
}

// callerEnd returns the end of a place in the source at text[i:], such as raft.go:12, or 0.
func callerEnd(text []byte, i int) int {
	colon := skip(text[:min(len(text), i+200)], i, func(c byte) bool { return c > ' ' && c != ':' && c != '"' })
	if at(text, colon) != ':' || !isDigit(at(text, colon+1)) || !has(text, colon-3, ".go") && !has(text, colon-3, ".rs") && !has(text, i, "<unknown>:") {
		return 0
	}
	return skip(text, colon+1, isDigit)
}

func (e *entry) capnslog(s stamp, text []byte, i int) bool {
	if !has(text, i+1, " |") || at(text, i+3) > ' ' {
		return false
	}
	level := levelOfLetter(text[i])
	return level != NoLevel && e.begin(Capnslog, level, s, i+3)
}

func (e *entry) standard(s stamp, text []byte, i int) bool {
	var caller []byte
	if end := callerEnd(text, i); end > 0 && has(text, end, ": ") {
		caller, i = text[i:end], end+2
	}
	end := skip(text, i, isUpper)
	level := levelOf(text[i:end])
	if level == NoLevel || at(text, end) != ':' {
		return false
	}
	e.begin(Standard, level, s, end+1)
	e.Caller = caller
	return true
}

// levelInBrackets recognises [INFO], which TiKV follows with more brackets and hclog with the name of a logger.
func (e *entry) levelInBrackets(s stamp, text []byte, i int) bool {
	end := skip(text, i+1, isLetter)
	if at(text, i) != '[' || at(text, end) != ']' {
		return false
	}
	level := levelOf(text[i+1 : end])
	i = skip(text, end+1, isSpace)
	switch {
	case level == NoLevel:
		return false
	case s.at != 0 || at(text, i) == '[' && (callerEnd(text, i+1) > 0 || has(text, i, "[<unknown>]")):
		return e.begin(Bracketed, level, s, i)
	}
	return loggerEnd(text, i, true) > 0 && e.begin(Hclog, level, s, i)
}

// loggerEnd returns the position of the colon after the name of a logger at text[i:], or 0.
func loggerEnd(text []byte, i int, dots bool) int {
	end := skip(text, i, func(c byte) bool {
		return isLetter(c) || isDigit(c) || c == '/' || c == '_' || c == '-' || c == '.' && dots
	})
	if !isLetter(at(text, i)) || at(text, end) != ':' || at(text, end+1) > ' ' {
		return 0
	}
	return end
}

func (c *calendar) glog(e *entry, text []byte, i int) bool {
	month, date := number(text, i+1, 2), number(text, i+3, 2)
	if month < 0 || date < 0 || at(text, i+5) != ' ' || levelOfLetter(text[i]) == NoLevel {
		return false
	}
	s, end := timeOfDay(text, i+6)
	if end == 0 {
		return false
	}
	start := skip(text, end, func(c byte) bool { return isSpace(c) || isDigit(c) })
	end = wordEnd(text[:min(len(text), start+200)], start)
	if text[end-1] != ']' {
		return false
	}
	e.begin(Glog, levelOfLetter(text[i]), c.inYear(s, month, date), end)
	e.Caller = text[start : end-1]
	return true
}

// readBody reads what follows the header. text ends where the line does. It reports whether the line ends inside quotes or brackets.
func (e *entry) readBody(text []byte) (open bool) {
	body := trim(text[min(e.body, len(text)):])
	switch e.Format {
	case Bracketed:
		return e.readBrackets(body)
	case Console:
		return e.readColumns(body)
	case Capnslog, Hclog:
		if end := loggerEnd(body, 0, e.Format == Hclog); end > 0 {
			e.Logger, body = body[:end], trim(body[end+1:])
		}
		if e.Caller != nil && at(body, 0) == '[' && body[len(body)-1] == ']' { // PD
			body = body[1 : len(body)-1]
		}
	}
	e.Message = body
	switch {
	case e.Format == Hclog: // message: key=value
		for i := range body {
			if has(body, i, ": ") && body[i+1] == ' ' && keyEnd(body, i+2) > 0 {
				e.Message, e.fields, e.syntax = body[:i], body[i+1:], pairs
				break
			}
		}
	case e.Format == Glog && at(body, 0) == '"': // "message" key="value"
		end := stringEnd(body, 0)
		if end == 0 {
			e.Message = nil
			return true
		}
		if end == len(body) || keyEnd(body, end+1) > 0 {
			e.Message, e.fields, e.syntax = unquote(body[:end]), body[end:], pairs
		}
	}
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
		if end := new(nesting).read(body[i:]); end == 0 || i+end == len(body) {
			e.Message, e.fields = trimEnd(body[:i]), body[i+1:]
			return end == 0
		}
	}
	return false
}

// readBrackets reads [caller] [message] [key=value].
func (e *entry) readBrackets(body []byte) (open bool) {
	end := bytes.IndexByte(body, ']')
	if at(body, 0) != '[' || end < 0 {
		e.Message = body
		if open = len(body) == 0 || body[0] == '['; open {
			e.Message = nil
		}
		return open
	}
	if caller := body[1:end]; callerEnd(caller, 0) > 0 || len(caller) == 0 || caller[0] == '<' || caller[0] != '"' && bytes.IndexByte(caller, ':') > 0 {
		e.Caller, body = caller, body[skip(body, end+1, isSpace):]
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

// bracketValueEnd returns the position of the bracket that closes the value at text[i:], or 0.
func bracketValueEnd(text []byte, i int) int {
	if at(text, i) == '"' {
		return stringEnd(text, i)
	}
	for depth := 1; i < len(text); i++ {
		if text[i] == '[' {
			depth++
		} else if text[i] == ']' {
			if depth--; depth == 0 {
				return i
			}
		}
	}
	return 0
}

// nextBracket reads [key=value].
func nextBracket(text []byte, i int) (field, int) {
	if i = skip(text, i, isSpace); at(text, i) != '[' {
		return field{}, 0
	}
	i++
	equals := skip(text, i, func(c byte) bool { return c != '=' && c != ']' })
	if at(text, i) == '"' {
		equals = stringEnd(text, i)
	}
	if equals == 0 || at(text, equals) != '=' {
		return field{}, 0
	}
	end := bracketValueEnd(text, equals+1)
	if end == 0 {
		return field{}, 0
	}
	return field{text[i:equals], text[equals+1 : end]}, min(end+1, len(text))
}

// keyEnd returns the position of the equals sign after a key at text[i:], or 0.
func keyEnd(text []byte, i int) int {
	end := skip(text, i, func(c byte) bool { return isLetter(c) || isDigit(c) || c == '_' || c == '.' || c == '-' || c == '@' })
	if end == i || at(text, end) != '=' {
		return 0
	}
	return end
}

// nextPair reads key=value. If only the closing quote is missing, it returns what is there.
func nextPair(text []byte, i int) (field, int) {
	i = skip(text, i, isSpace)
	equals := keyEnd(text, i)
	if equals == 0 {
		return field{}, 0
	}
	var end int
	if at(text, equals+1) != '"' {
		// The next line may be glued to the value.
		for end = equals + 1; end < len(text) && !isSpace(text[end]) && !has(text, end, `time="`) && !has(text, end, `\ntime=`); {
			end++
		}
	} else if end = stringEnd(text, equals+1); end == 0 {
		return field{text[i:equals], text[equals+1:]}, 0
	}
	return field{text[i:equals], text[equals+1 : end]}, end
}

// readPairs reads a line of logfmt, up to the next one if they are glued.
func (o *record) readPairs(text []byte) ending {
	for {
		f, end := nextPair(text, o.end)
		if end == 0 {
			if o.scanned = o.end; f.key != nil {
				o.last, o.scanned = f, len(text)
				return short
			}
			return closed
		}
		if o.values[messageRole] != nil && has(text, 0, string(f.key)) && at(text, len(f.key)) == '=' {
			if next, _ := nextPair(text, end); roleOf(next.key) < roles {
				return closed
			}
		}
		if len(f.value) > 0 {
			o.add(f, f.key, end)
		}
		o.end = end
	}
}
