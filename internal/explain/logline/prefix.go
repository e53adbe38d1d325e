package logline

import (
	"bytes"
	"regexp"
	"slices"
)

const (
	// prefixBytesMax limits how far into a row a line may begin.
	prefixBytesMax = 2048
	// namesMax limits the words that name a writer. More than that are prose.
	namesMax = 5
	// keptEndMax is how much of the end of a line journalctl shows after its dots.
	keptEndMax = 29
)

// prefix is what the words before a line say, up to end.
type prefix struct {
	end  int
	time stamp
	// count is the number of names, and host the one by which people would call the writer, from 1, or 0.
	count, host int
	// journal means that it has syslog's host and program.
	journal bool
}

// prefixReader reads the beginning of a row word by word. Any words can be a prefix if a line in a known format follows them. Before bare
// text, only sure is one: it ends with a known sign, or names a writer that has written a line before.
type prefixReader struct {
	prefix
	sure prefix
	// names are the words that are the same in each line of a writer, and afterTime is how many of them came before the time.
	names     [namesMax][]byte
	afterTime int
	// syslog means that the time is in a style that a host and a program follow.
	syslog bool
	// learned means that the prefix is only sure because earlier lines have had it.
	learned bool
	// stream means that the last step has read what a container runtime writes, and partial that the line goes on in its next row.
	stream, partial bool
	labels          labels
	labelsEnd       int
}

// shortened returns a row without what closes its prefix, and without what pagers and editors put in place of the rest of a line.
func (p *prefixReader) shortened(text []byte, s *surroundings) []byte {
	if len(text) > 2*prefixBytesMax {
		return text
	}
	line := trimEnd(text)
	last, opening := at(line, len(line)-1), skip(text, 0, func(c byte) bool { return isOneOf(c, " >-*") })
	if isOneOf(last, "`|") && at(text, opening) == last || isOneOf(last, "`'") && at(text, p.end-1) == last {
		return text[:max(len(bytes.TrimRight(line, string(last))), p.sure.end)]
	}
	if !p.journal || len(line) > widthMax || len(line) <= p.sure.end {
		return text
	}
	if end := cutMark(line[p.sure.end:]); end >= 0 {
		text, s.cut = text[:p.sure.end+end], true
	}
	return text
}

// cutMark returns where journalctl or a pager has marked that it left something out, or -1.
func cutMark(message []byte) int {
	if end := bytes.Index(message, []byte("…")); end >= 0 {
		return end
	}
	last, tail := len(message)-1, max(len(message)-keptEndMax, 0)
	switch dots := tail + bytes.LastIndex(message[tail:], []byte("...")); {
	case dots >= tail && isLetter(at(message, dots-1)) && at(message, dots+3) > ' ':
		return dots
	case at(message, last) == '$', at(message, last) == '>' && bytes.Count(message, []byte(">")) > bytes.Count(message, []byte("<")):
		return last
	}
	return -1
}

// confirm makes all up to end a sure prefix.
func (p *prefixReader) confirm(end int) {
	p.end = end
	p.sure = p.prefix
}

// passed skips something that is no name. It is part of a sure prefix if it follows one.
func (p *prefixReader) passed(text []byte, end int) {
	follows := skip(text, p.sure.end, isSpace) >= p.end
	if p.end = end; follows {
		p.confirm(end)
	}
}

func (p *prefixReader) name(word []byte) {
	if p.count < namesMax {
		p.names[p.count] = word
	}
	p.count++
}

// endsWord has the bytes that end a word of a prefix.
var endsWord = func() (ends [256]bool) {
	for _, c := range []byte(" \t\n\r:,;|\"'`{}[]()<>=\\") {
		ends[c] = true
	}
	return ends
}()

// step reads the next word, time or sign.
func (p *prefixReader) step(c *calendar, text []byte) {
	i := p.end
	p.stream = false
	switch first := text[i]; {
	case p.readTime(c, text):
	case first == '|' && at(text, i+1) <= ' ' && p.count == p.sure.count+1: // Compose, or a column of a table
		if p.host == 0 || p.journal {
			p.host = p.count
		}
		p.confirm(i + 1)
	case has(text, i, "```") && len(text)-i < 32 && isFiller(trimEnd(text[i:])):
		p.end = len(text)
	case markEnd(text, i) > i:
		p.passed(text, markEnd(text, i))
	case numberEnd(text, i, "<>") > i:
		p.readPriority(c, text)
	case first == '[':
		p.readBracket(c, text)
	case first == '}' && p.labelsEnd > p.sure.end && slices.ContainsFunc(p.labels[:], func(name []byte) bool { return name != nil }): // logcli
		p.confirm(i + 1)
	case endsWord[first]:
		p.end++
	case !p.readNumber(text):
		p.readWord(c, text)
	}
}

// markEnd returns the end of what marks a quotation, an item of a list or a cell at text[i:], or i.
func markEnd(text []byte, i int) int {
	if isOneOf(text[i], ">`") || at(text, i+1) <= ' ' && isOneOf(text[i], "|-*+:") {
		return i + 1
	}
	return max(past(text, i, `\n`), past(text, i, "•"), past(text, i, "│"))
}

// numberEnd returns the end of a number between two brackets at text[i:], or i.
func numberEnd(text []byte, i int, brackets string) int {
	if end := skip(text, i+1, isDigit); at(text, i) == brackets[0] && end > i+1 && at(text, end) == brackets[1] {
		return end + 1
	}
	return i
}

func (p *prefixReader) readTime(c *calendar, text []byte) bool {
	i := p.end
	s, end := c.numeric(text, i)
	if end > 0 && (isLetter(at(text, end)) || isDigit(at(text, end))) {
		return false
	}
	syslog := false
	if end == 0 && at(text, i+3) == ' ' && hasAny(text, i, "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun") {
		// journalctl -o short-full. The names of zones are ambiguous.
		if s, end = c.dated(text, i+4); end > 0 && !s.zoned {
			if zone := skip(text, end+1, isUpper); zone > end+2 && at(text, zone) == ' ' {
				end = zone
			}
		}
		syslog = true
	}
	if end == 0 {
		s, end = c.named(text, i)
		syslog = s.noYear
	}
	if end == 0 {
		return false
	}
	if syslog && !p.journal { // The host follows, so words before the time are prose.
		p.count, p.sure.end = p.sure.count, i
	}
	p.time, p.afterTime, p.syslog = better(p.time, s), p.count, p.syslog || syslog
	p.passed(text, end)
	// A container runtime writes the stream, and whether the line is full or partial.
	if at(text, end+9) <= ' ' && hasAny(text, end, " stderr F", " stdout F", " stderr P", " stdout P") {
		p.stream, p.partial = true, text[end+8] == 'P'
		p.confirm(min(end+10, len(text)))
	}
	return true
}

// rfc5424 is what may follow syslog's <PRIORITY>: 1 TIME HOST PROGRAM PID ID [DATA].
var rfc5424 = regexp.MustCompile(`^1 (\S+) +(\S+) +(\S+) +\S+ +\S+ +(?:\[(?:[^]"]|"(?:[^"\\]|\\.)*")*\])*`)

func (p *prefixReader) readPriority(c *calendar, text []byte) {
	p.passed(text, numberEnd(text, p.end, "<>"))
	p.syslog = true
	if parts := rfc5424.FindSubmatch(text[p.end:min(len(text), prefixBytesMax+p.end)]); parts != nil {
		p.name(parts[2])
		p.time, p.host, p.journal = c.value(parts[1]), p.count, true
		p.name(parts[3])
		p.confirm(p.end + len(parts[0]))
	}
}

// readBracket reads [pod/NAME/CONTAINER] of kubectl, a time in brackets and the seconds since boot. Other brackets are only signs.
func (p *prefixReader) readBracket(c *calendar, text []byte) {
	i := p.end + 1
	end := i + max(bytes.IndexByte(text[i:min(len(text), i+400)], ']'), 0)
	inside := text[i:end]
	if s, n := c.dated(inside, 0); n == len(inside) && n > 0 {
		p.time, p.afterTime = better(p.time, s), p.count
		p.passed(text, end+1)
	} else if pod, ok := bytes.CutPrefix(inside, []byte("pod/")); ok {
		pod, container, _ := bytes.Cut(pod, []byte("/"))
		p.name(pod)
		p.host = p.count
		p.name(container)
		p.confirm(end + 1)
	} else if len(bytes.Trim(inside, " .0123456789")) == 0 && bytes.Count(inside, []byte(".")) == 1 {
		p.afterTime, p.syslog = p.count, true
		p.passed(text, end+1)
	} else {
		p.end++
	}
}

// addressEnd returns the end of an IP address at text[i:], or 0.
func addressEnd(text []byte, i int) int {
	end := skip(text[:min(len(text), i+41)], i, func(c byte) bool { return isDigit(c) || c-'a' < 6 || c == '.' || c == ':' })
	if end-i < 4 || at(text, end) > ' ' {
		return 0
	}
	address := bytes.TrimSuffix(text[i:end], []byte(":"))
	colons := bytes.Count(address, []byte(":"))
	if colons == 0 && bytes.Count(address, []byte(".")) == 3 || colons == 7 || bytes.Contains(address, []byte("::")) {
		return i + len(address)
	}
	return 0
}

// readNumber reads an IP address or the number of a line, and reports whether there is one.
func (p *prefixReader) readNumber(text []byte) bool {
	i := p.end
	if end := addressEnd(text, i); end > 0 {
		p.name(text[i:end])
		if p.end = end; at(text, end) == ':' && p.count == p.sure.count+1 && !p.journal { // talosctl
			p.host = p.count
			p.confirm(end + 1)
		}
	} else if end := skip(text, i, isDigit); end > i && hasAny(text, end, "-", ":", "\t", ". ", "  ") {
		p.passed(text, end+1)
	}
	return p.end > i
}

// nameEnd returns where a word at text[i:] ends, and whether it is a file. grep puts a hyphen after the file of a line of context.
func nameEnd(c *calendar, text []byte, i int) (end int, file bool) {
	for end = i; end < len(text) && !endsWord[text[end]] && !(file && text[end] == '-'); end++ {
		file = file && text[end] != '/' || text[end] == '.' && hasAny(text, end, ".log", ".txt", ".out")
		if end > i && at(text, end+13) == ':' {
			if _, n := c.dated(text, end); n > 0 {
				break
			}
		}
	}
	return end, file
}

func (p *prefixReader) readWord(c *calendar, text []byte) {
	i := p.end
	end, file := nameEnd(c, text, i)
	word, next := text[i:end], at(text, end)
	p.end = end
	if n := len(bytes.TrimRight(word[:max(len(word)-1, 0)], "0123456789")); n < len(word)-1 && at(word, n-1) == '-' && word[len(word)-1] == '-' {
		word, next = word[:n-1], ' ' // NAME-12-
	}
	switch {
	case isDigit(next): // Something is glued to a time, such as the end of "raft".
	case next == '=':
		p.readLabel(nextPair(text, i))
	case varies(word) || callerEnd(text, i) > 0:
	case file && isOneOf(next, ":-") && p.count == p.sure.count && p.time.at == 0:
		p.name(word)
		p.confirm(end + 1)
	case at(text, i-1) == '"' && next == '"' && at(text, skip(text, end+1, isSpace)) == ':': // a key of JSON
	default:
		if p.name(word); at(text, i-1) != '[' {
			p.readProgramEnd(text)
		}
	}
}

func (p *prefixReader) readLabel(key, value []byte, end int) {
	if p.end = max(p.end, end); end > 0 && !p.journal && (p.labelsEnd == 0 || p.labelsEnd > p.sure.end) {
		p.labels.set(roleOf(key), bytes.TrimRight(unquote(value), ",}"))
		p.labelsEnd = end
	}
}

// varies reports whether a word belongs to a line and not to its writer.
func varies(word []byte) bool {
	switch string(word) {
	case "stderr", "stdout", "AM", "PM", "am", "pm", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "上午", "下午":
		return true
	}
	hasLetters := slices.ContainsFunc(word, func(c byte) bool { return isLetter(c) || c >= 0x80 })
	isMonth := len(word) == 3 && isUpper(word[0]) && monthOf(word) > 0
	isDate := isDigit(at(word, 0)) && bytes.Count(word, []byte("/")) == 2 // 07/Apr/2026
	return !hasLetters || isMonth || isDate || levelOf(word) != NoLevel
}

// readProgramEnd reads what follows the program in syslog's HOST PROGRAM[PID]: LINE.
func (p *prefixReader) readProgramEnd(text []byte) {
	end, words := numberEnd(text, p.end, "[]"), p.count-max(p.afterTime, p.sure.count)
	pid := end > p.end
	// After a time in RFC 3339, any two words and a colon could be the beginning of a message.
	syslog := p.syslog || p.time.zoned && p.count <= namesMax && has(p.names[p.count-1], 0, "etcd")
	switch {
	case at(text, end) != ':' || at(text, end+1) > ' ':
	case p.journal && pid && words == 1: // One journal is written into another.
		p.count--
		p.confirm(end + 1)
	case !p.journal && (pid && words <= 2 || syslog && words == 2 && p.endsInTwoWords(text)):
		p.journal, p.host = true, p.count-words+1
		p.confirm(end + 1)
	}
}

// endsInTwoWords reports whether nothing but a space is between the last two names.
func (p *prefixReader) endsInTwoWords(text []byte) bool {
	return p.count <= namesMax && bytes.HasSuffix(trimEnd(text[:p.end-len(p.names[p.count-1])]), p.names[p.count-2])
}
