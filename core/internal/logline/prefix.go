package logline

import "bytes"

const (
	// prefixBytesMax limits how far into a row a line may begin.
	prefixBytesMax = 2048
	// namesMax limits the words that name a writer. More than that are prose.
	namesMax = 5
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
	last, opening := at(line, len(line)-1), skip(text, 0, func(c byte) bool { return c == ' ' || c == '>' || c == '-' || c == '*' })
	if (last == '`' || last == '|') && at(text, opening) == last || (last == '`' || last == '\'') && at(text, p.end-1) == last {
		return text[:max(len(bytes.TrimRight(line, string(last))), p.sure.end)]
	}
	if !p.journal || len(line) > widthMax || len(line) <= p.sure.end {
		return text
	}
	message := line[p.sure.end:]
	end := bytes.Index(message, []byte("…"))
	if dots := bytes.LastIndex(message, []byte("...")); end < 0 && dots > 0 && dots+3 < len(message) && len(message)-dots < 30 && isLetter(message[dots-1]) && message[dots+3] != ' ' {
		end = dots
	}
	if end < 0 && (last == '$' || last == '>' && bytes.Count(message, []byte(">")) > bytes.Count(message, []byte("<"))) {
		end = len(message) - 1
	}
	if end < 0 {
		return text
	}
	s.cut = true
	return text[:p.sure.end+end]
}

// confirm makes all that has been read a sure prefix.
func (p *prefixReader) confirm() { p.sure = p.prefix }

// passed skips something that is no name. It is part of a sure prefix if it follows one.
func (p *prefixReader) passed(text []byte, end int) {
	follows := skip(text, p.sure.end, isSpace) >= p.end
	if p.end = end; follows {
		p.confirm()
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
	if p.readTime(c, text) {
		return
	}
	switch first, spaced := text[i], at(text, i+1) <= ' '; {
	case first == '|' && spaced && p.count == p.sure.count+1: // Compose, or a column of a table
		if p.end = i + 1; p.host == 0 || p.journal {
			p.host = p.count
		}
		p.confirm()
	case has(text, i, "```") && len(text)-i < 32 && isFiller(trimEnd(text[i:])):
		p.end = len(text)
	case has(text, i, `\n`):
		p.passed(text, i+2)
	case first == '>' || first == '`' || spaced && (first == '|' || first == '-' || first == '*' || first == '+' || first == ':'):
		p.passed(text, i+1)
	case has(text, i, "•") || has(text, i, "│"):
		p.passed(text, i+len("•"))
	case first == '<' && isDigit(at(text, i+1)) && at(text, skip(text, i+1, isDigit)) == '>': // syslog's priority and version
		end := skip(text, i+1, isDigit) + 1
		if p.syslog = true; has(text, end, "1 ") {
			p.readRFC5424(c, text, end+2)
		} else {
			p.passed(text, end)
		}
	case first == '[':
		p.readBracket(c, text)
	case first == '}' && p.labels.any() && p.labelsEnd > p.sure.end: // logcli
		p.end++
		p.confirm()
	case endsWord[first]:
		p.end++
	default:
		p.readWord(c, text)
	}
}

func (p *prefixReader) readTime(c *calendar, text []byte) bool {
	i := p.end
	s, end := c.numeric(text, i)
	if end > 0 && (isLetter(at(text, end)) || isDigit(at(text, end))) {
		return false
	}
	syslog := false
	if end == 0 && isUpper(text[i]) && at(text, i+3) == ' ' && bytes.Contains([]byte("Mon Tue Wed Thu Fri Sat Sun "), text[i:i+4]) {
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
	if has(text, end, " stderr ") || has(text, end, " stdout ") {
		if flag := at(text, end+8); (flag == 'F' || flag == 'P') && at(text, end+9) <= ' ' {
			p.end, p.stream, p.partial = min(end+10, len(text)), true, flag == 'P'
			p.confirm()
		}
	}
	return true
}

// readRFC5424 reads TIME HOST PROGRAM PID ID [DATA].
func (p *prefixReader) readRFC5424(c *calendar, text []byte, i int) {
	for column := range 5 {
		end := wordEnd(text, i)
		if column == 0 {
			p.time, _ = c.dated(text, i)
		} else if column < 3 {
			p.name(text[i:end])
		}
		i = skip(text, end, isSpace)
	}
	if has(text, i, "- ") {
		i++
	}
	for at(text, i) == '[' {
		n := new(nesting).read(text[i:min(len(text), i+prefixBytesMax)])
		if n == 0 {
			break
		}
		i += n
	}
	p.end, p.host, p.journal = i, p.count-1, true
	p.confirm()
}

// readBracket reads [pod/NAME/CONTAINER] of kubectl, a time in brackets and the seconds since boot. Other brackets are only signs.
func (p *prefixReader) readBracket(c *calendar, text []byte) {
	i := p.end + 1
	end := i + bytes.IndexByte(text[i:min(len(text), i+400)], ']')
	if end < i {
		p.end++
		return
	}
	inside := text[i:end]
	if s, n := c.dated(inside, 0); n == len(inside) && n > 0 {
		p.time, p.afterTime = better(p.time, s), p.count
		p.passed(text, end+1)
	} else if pod, ok := bytes.CutPrefix(inside, []byte("pod/")); ok {
		pod, container, _ := bytes.Cut(pod, []byte("/"))
		p.name(pod)
		p.end, p.host = end+1, p.count
		p.name(container)
		p.confirm()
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

func (p *prefixReader) readWord(c *calendar, text []byte) {
	i := p.end
	if end := addressEnd(text, i); end > 0 {
		p.name(text[i:end])
		if p.end = end; at(text, end) == ':' && p.count == p.sure.count+1 && !p.journal { // talosctl
			p.end, p.host = end+1, p.count
			p.confirm()
		}
		return
	}
	// grep puts a hyphen after the file and the number of a line that is only context.
	if end := skip(text, i, isDigit); end > i && (at(text, end) == '-' || at(text, end) == ':' || at(text, end) == '\t' ||
		has(text, end, ". ") || has(text, end, "  ")) {
		p.passed(text, end+1)
		return
	}
	end, letters, file := i, false, false
	for ; end < len(text) && !endsWord[text[end]] && !(file && text[end] == '-'); end++ {
		letters = letters || isLetter(text[end]) || text[end] >= 0x80
		if text[end] == '/' {
			file = false
		} else if text[end] == '.' {
			file = file || has(text, end, ".log") || has(text, end, ".txt") || has(text, end, ".out")
		}
		if end > i && at(text, end+13) == ':' {
			if _, n := c.dated(text, end); n > 0 {
				break
			}
		}
	}
	word, next := text[i:end], at(text, end)
	p.end = end
	if n := len(bytes.TrimRight(word[:max(len(word)-1, 0)], "0123456789")); n < len(word)-1 && at(word, n-1) == '-' && word[len(word)-1] == '-' {
		word, next = word[:n-1], ' ' // NAME-12-
	}
	switch {
	case isDigit(next): // Something is glued to a time, such as the end of "raft".
	case next == '=': // a label
		f, n := nextPair(text, i)
		if n > 0 {
			p.end = n
		}
		if n > 0 && !p.journal && (p.labelsEnd == 0 || p.labelsEnd > p.sure.end) {
			p.labels.set(roleOf(f.key), bytes.TrimRight(unquote(f.value), ",}"))
			p.labelsEnd = n
		}
	case !letters || varies(word) || callerEnd(text, i) > 0:
	case file && (next == ':' || next == '-') && p.count == p.sure.count && p.time.at == 0:
		p.name(word)
		p.end++
		p.confirm()
	case at(text, i-1) == '"' && next == '"' && at(text, skip(text, end+1, isSpace)) == ':': // a key of JSON
	case at(text, i-1) == '[': // no program
		p.name(word)
	default:
		p.name(word)
		p.readProgramEnd(text)
	}
}

// varies reports whether a word belongs to a line and not to its writer.
func varies(word []byte) bool {
	switch string(word) {
	case "stderr", "stdout", "AM", "PM", "am", "pm", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun", "上午", "下午":
		return true
	}
	return levelOf(word) != NoLevel || len(word) == 3 && isUpper(word[0]) && monthOf(word) > 0 ||
		isDigit(word[0]) && bytes.Count(word, []byte("/")) == 2 // 07/Apr/2026
}

// readProgramEnd reads what follows the program in syslog's HOST PROGRAM[PID]: LINE.
func (p *prefixReader) readProgramEnd(text []byte) {
	end, words := p.end, p.count-max(p.afterTime, p.sure.count)
	pid := at(text, end) == '[' && isDigit(at(text, end+1)) && at(text, skip(text, end+1, isDigit)) == ']'
	if pid {
		end = skip(text, end+1, isDigit) + 1
	}
	// After a time in RFC 3339, any two words and a colon could be the beginning of a message.
	syslog := p.syslog || p.time.zoned && p.count <= namesMax && has(p.names[p.count-1], 0, "etcd")
	switch {
	case at(text, end) != ':' || at(text, end+1) > ' ':
	case p.journal && pid && words == 1: // One journal is written into another.
		p.end, p.count = end+1, p.count-1
		p.confirm()
	case !p.journal && (pid && words <= 2 || syslog && words == 2):
		p.end, p.journal, p.host = end+1, true, p.count-words+1
		p.confirm()
	}
}
