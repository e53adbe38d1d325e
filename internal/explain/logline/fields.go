package logline

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"iter"
	"math/bits"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// syntax is how fields are written.
type syntax uint8

const (
	members  syntax = iota // "key":"value","key":1}
	pairs                  // key="value" key=1
	brackets               // [key="value"] [key=1]
)

// next returns the field at text[i:] with its quotes, and where it ends, or 0 if no complete field is there.
func (s syntax) next(text []byte, i int) (key, value []byte, end int) {
	switch s {
	case members:
		return nextMember(text, i)
	case pairs:
		return nextPair(text, i)
	}
	return nextBracket(text, i)
}

// Field returns the value of a field without quotes and escapes, or nil. Numbers, lists and objects are as they were written.
func (l *Line) Field(name string) []byte {
	if len(l.fields) == 0 || l.absent&keyBit(name) != 0 {
		return nil
	}
	for key, value, end := l.syntax.next(l.fields, l.leading); end > 0; key, value, end = l.syntax.next(l.fields, end) {
		if string(unquote(key)) == name && !l.isTaken(end) {
			return unquote(value)
		}
	}
	return nil
}

// Fields returns all fields but those that Line has on its own, in their order.
func (l *Line) Fields() iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		for key, value, end := l.syntax.next(l.fields, l.leading); end > 0 && (l.isTaken(end) || yield(unquote(key), unquote(value))); {
			key, value, end = l.syntax.next(l.fields, end)
		}
	}
}

func (l *Line) isTaken(end int) bool {
	return l.syntax != brackets && slices.Contains(l.taken[:], int32(end))
}

func keyBit[T string | []byte](key T) uint64 { return 1 << ((5*len(key) + int(key[0])) % 64) }

// bracketValueEnd returns the position of the bracket that closes the value at text[i:], or 0.
func bracketValueEnd(text []byte, i int) int {
	if at(text, i) == '"' {
		end := stringEnd(text, i)
		for end > 0 && end < len(text) && text[end] != ']' { // Web pages remove the backslashes of the quotes inside it.
			end = stringEnd(text, end-1)
		}
		return end
	}
	if end := skip(text, i, func(c byte) bool { return c != '[' && c != ']' }); at(text, end) == ']' {
		return end
	}
	return max((&nesting{depth: 1}).read(text, min(i, len(text)))-1, 0)
}

// nextBracket reads [key=value].
func nextBracket(text []byte, i int) (key, value []byte, end int) {
	if i = skip(text, i, isSpace); at(text, i) != '[' {
		return nil, nil, 0
	}
	i++
	equals := skip(text, i, func(c byte) bool { return c != '=' && c != ']' })
	if at(text, i) == '"' {
		equals = stringEnd(text, i)
	}
	end = bracketValueEnd(text, equals+1)
	if equals == 0 || at(text, equals) != '=' || end == 0 {
		return nil, nil, 0
	}
	return text[i:equals], text[equals+1 : end], min(end+1, len(text))
}

// keyEnd returns the position of the equals sign after a key at text[i:], or 0.
func keyEnd(text []byte, i int) int {
	end := skip(text, i, func(c byte) bool { return isLetter(c) || isDigit(c) || isOneOf(c, "_.-@") })
	if end == i || at(text, end) != '=' {
		return 0
	}
	return end
}

// nextPair reads key=value. If only the closing quote is missing, it returns what is there.
func nextPair(text []byte, i int) (key, value []byte, end int) {
	i = skip(text, i, isSpace)
	equals := keyEnd(text, i)
	if equals == 0 {
		return nil, nil, 0
	}
	end = equals + 1
	if at(text, end) == '"' {
		end = stringEnd(text, end)
		return text[i:equals], text[equals+1 : cmp.Or(end, len(text))], end
	}
	for at(text, end) > ' ' && !has(text, end, `time="`) && !has(text, end, `\ntime=`) { // The next line may be glued to the value.
		end++
	}
	return text[i:equals], text[equals+1 : end], end
}

// FindField returns the value of a field wherever it is in a line: "key":"value", key=value, or Rust's ", key: value". It returns nil
// if there is none, or if it may have been cut. It is for lines whose format is unknown or damaged; Field is faster and more exact.
func (l *Line) FindField(name string) []byte {
	text, i := l.Text[:min(len(l.Text), 2*prefixBytesMax)], 0
	for i == 0 || !isKey(text, i-len(name), i) {
		n := bytes.Index(text[i:], []byte(name))
		if i += n + len(name); n < 0 {
			return nil
		}
	}
	i = skip(text, past(text, i, `"`)+1, isSpace)
	end := skip(text, i, func(c byte) bool { return c > ' ' && !isOneOf(c, `,]}"\`) })
	isCut := l.Cut && end == len(text)
	if at(text, i) == '"' {
		end, isCut = stringEnd(text, i), false
	} else if at(text, i) == '[' || has(text, end, " { ") {
		end = nestedEnd(text, i)
	}
	if end <= i || isCut {
		return nil
	}
	return unquote(text[i:end])
}

// isKey reports whether text[i:end] is a whole key. Those of raft-rs may have two words, such as "msg term".
func isKey(text []byte, i, end int) bool {
	if at(text, end) == '=' {
		return isOneOf(at(text, i-1), " \t[{,\"") && !has(text, i-4, "msg ") && !has(text, i-5, "last ")
	}
	return at(text, i-1) == '"' && hasAny(text, end, `":`, `"=`) || has(text, i-2, ", ") && at(text, end) == ':'
}

// readCell returns the content of the quoted cell at text[i], in which quotes are doubled, and where it ends, or 0 if it does not end.
func readCell(text []byte, i int) (content []byte, end int) {
	content = make([]byte, 0, min(len(text)-i, 512))
	for end = i + 1; ; end++ {
		n := bytes.IndexByte(text[end:], '"')
		if n < 0 {
			return append(content, text[end:]...), 0
		}
		if content, end = append(content, text[end:end+n+1]...), end+n+1; at(text, end) != '"' {
			return content[:len(content)-1], end
		}
	}
}

// stringEnd returns the position after the string whose opening quote is text[i], or 0 if it does not end.
func stringEnd(text []byte, i int) int {
	for i++; i < len(text); i++ {
		// Most strings are too short to be worth a call of IndexByte.
		for ; i+8 <= len(text); i += 8 {
			word := binary.LittleEndian.Uint64(text[i:])
			if found := ((word ^ '"'*ones - ones) | (word ^ '\\'*ones - ones)) &^ word & (0x80 * ones); found != 0 {
				i += bits.TrailingZeros64(found) / 8
				break
			}
		}
		if c := at(text, i); c == '"' {
			return i + 1
		} else if c == '\\' {
			i++
		}
	}
	return 0
}

// nesting follows the brackets of JSON, outside of its strings.
type nesting struct {
	depth           int
	quoted, escaped bool
}

// read returns the position after the bracket that closes the outermost one, or 0 if text ends before it.
func (n *nesting) read(text []byte, from int) int {
	for i, c := range text[from:] {
		switch {
		case n.escaped:
			n.escaped = false
		case c == '"':
			n.quoted = !n.quoted
		case n.quoted:
			n.escaped = c == '\\'
		case c == '{' || c == '[':
			n.depth++
		case c == '}' || c == ']':
			if n.depth--; n.depth == 0 {
				return from + i + 1
			}
		}
	}
	return 0
}

// nestedEnd returns the position after the bracket that closes the first one from text[i] on, or 0.
func nestedEnd(text []byte, i int) int { return new(nesting).read(text, i) }

// readAll reads all of text, and reports whether nothing is open then.
func (n *nesting) readAll(text []byte) bool {
	for end := n.read(text, 0); end > 0; {
		end = n.read(text, end)
	}
	return n.depth <= 0 && !n.quoted
}

// nextMember reads a member of a JSON object, with the comma before it. If there is none, the key is nil if text is no JSON, and not nil
// if it only ends too early.
func nextMember(text []byte, i int) (key, value []byte, end int) {
	if i = skip(text, i, func(c byte) bool { return c == ',' || isSpace(c) }); i < len(text) && text[i] != '"' {
		return nil, nil, 0
	}
	if end = stringEnd(text, i); end == 0 {
		return text[:0], nil, 0
	}
	key = text[i:end]
	if i = skip(text, end, isSpace); i < len(text) && text[i] != ':' {
		return nil, nil, 0
	}
	switch i = min(skip(text, i+1, isSpace), len(text)); at(text, i) {
	case '"':
		end = stringEnd(text, i)
	case '{', '[':
		end = nestedEnd(text, i)
	default:
		end = skip(text, i, func(c byte) bool { return isDigit(c) || isLetter(c) || isOneOf(c, ".-+") })
		if end == len(text) { // digits may be missing
			end = 0
		} else if end == i {
			return nil, nil, 0
		}
	}
	if end == 0 {
		return key, text[i:], 0
	}
	// If anything else follows, the closing quote belongs to another line that begins in the middle of this one.
	if c := at(text, skip(text, end, isSpace)); c != ',' && c != '}' && c != 0 {
		return nil, text[i:end], 0
	}
	return key, text[i:end], end
}

// unquote returns a string without its quotes and escapes, and any other value as it is.
func unquote(value []byte) []byte {
	if len(value) < 2 || value[0] != '"' {
		return value
	}
	value = value[1 : len(value)-1]
	if bytes.IndexByte(value, '\\') < 0 {
		return value
	}
	return unescape(make([]byte, 0, len(value)), value)
}

// unescape appends text without the escapes of JSON and of Go. Others stay as they are.
func unescape(out, text []byte) []byte {
	for {
		i := bytes.IndexByte(text, '\\')
		if i < 0 || i == len(text)-1 {
			return append(out, text...)
		}
		out, text = append(out, text[:i]...), text[i:]
		length := 2
		if n := bytes.IndexByte([]byte(`"\/'nrtbf`), text[1]); n >= 0 {
			out = append(out, "\"\\/'\n\r\t\b\f"[n])
		} else if r := escapedCode(text, `\u`, 4); r >= 0 {
			length = 6
			if pair := utf16.DecodeRune(r, escapedCode(text[6:], `\u`, 4)); pair != utf8.RuneError {
				r, length = pair, 12
			}
			out = utf8.AppendRune(out, r)
		} else if r := escapedCode(text, `\x`, 2); r >= 0 {
			out, length = append(out, byte(r)), 4
		} else {
			out = append(out, text[:2]...)
		}
		text = text[length:]
	}
}

// escapedCode returns the hexadecimal number after an escape at the beginning of text, or -1.
func escapedCode(text []byte, escape string, digits int) rune {
	if has(text, 0, escape) && len(text) >= 2+digits {
		if code, err := strconv.ParseUint(string(text[2:2+digits]), 16, 16); err == nil {
			return rune(code)
		}
	}
	return -1
}

// byteList reads a text that journalctl has written as a list of bytes, because it has control characters.
func byteList(list []byte) (text []byte) {
	for digits := range bytes.FieldsFuncSeq(list, func(r rune) bool { return !isDigit(byte(r)) }) {
		text = append(text, byte(number(digits, 0, len(digits))))
	}
	return text
}
