package etcdlog

import (
	"bytes"
	"slices"
	"strings"
	"time"

	"raftplay/core/internal/logline"
)

// wording is one thing that a program logs, and what it means.
type wording struct {
	// text is how the message begins, as in the program's source. {NAME} stands for a value; see slots. {} stands for anything.
	text string
	// fields lists the values that are in fields, as NAME=FIELD, with commas between them.
	fields  string
	kind    kind
	trouble trouble
	// weak means that other programs write it as well, so it does not show whose log this is.
	weak bool

	parts, fieldParts []part
}

// part is a value and the text before it, or a value and the name of its field.
type part struct {
	text []byte
	name string
	slot slot
}

// slot is a value of a line.
type slot uint8

const (
	noSlot slot = iota
	// Numbers. IDs are hexadecimal, except in TiKV.
	memberSlot
	peerSlot
	beforeSlot // the leader before
	termSlot
	ownTermSlot // the term before a message with a higher one
	logTermSlot // the last entry of a candidate
	logIndexSlot
	ownLogTermSlot // the last entry of the member that writes
	ownLogIndexSlot
	// Text.
	typeSlot // of a message of raft
	tookSlot
	errorSlot
	subjectSlot // what a trouble is about, such as an address
	nameSlot    // of the member that writes
	listSlot
	voteSlot
	timeoutSlot
	heartbeatSlot
	anySlot
	slotCount
)

var slots = map[string]slot{
	"member": memberSlot, "peer": peerSlot, "before": beforeSlot, "term": termSlot, "ownterm": ownTermSlot, "logterm": logTermSlot,
	"index": logIndexSlot, "ownlogterm": ownLogTermSlot, "ownindex": ownLogIndexSlot, "type": typeSlot, "took": tookSlot, "error": errorSlot,
	"subject": subjectSlot, "name": nameSlot, "list": listSlot, "vote": voteSlot, "timeout": timeoutSlot, "heartbeat": heartbeatSlot, "": anySlot,
}

// fact is a line whose wording is known. Its values are only valid as long as the line is.
type fact struct {
	*wording
	program program
	region  uint64
	values  [slotCount][]byte
	isField [slotCount]bool
}

// setField sets a value that the message does not have.
func (f *fact) setField(p part, value []byte) {
	if len(f.values[p.slot]) == 0 && value != nil {
		f.values[p.slot], f.isField[p.slot] = value, true
	}
}

// distinctBytesMin is the length from which words are unlikely to occur by chance.
const distinctBytesMin = 18

// table finds wordings by their first word. Of those that fit a message, the first one counts.
type table map[string][]*wording

func newTable(lists ...[]wording) table {
	t := table{}
	for _, list := range lists {
		for i := range list {
			w := &list[i]
			for rest := w.text; rest != ""; {
				text, after, found := strings.Cut(rest, "{")
				p := part{text: []byte(text)}
				if rest = after; found {
					p.name, rest, _ = strings.Cut(after, "}")
					p.slot = slots[p.name]
				}
				w.parts = append(w.parts, p)
			}
			for pair := range strings.SplitSeq(w.fields, ",") {
				if name, field, found := strings.Cut(pair, "="); found {
					w.fieldParts = append(w.fieldParts, part{name: field, slot: slots[name]})
				}
			}
			key := string(firstWord(w.parts[0].text))
			t[key] = append(t[key], w)
		}
	}
	return t
}

// firstWord ends before a space, a bracket, a parenthesis or a colon, because a value may follow those at once.
func firstWord(text []byte) []byte {
	const bytesMax = 24
	for i := 1; i < min(len(text), bytesMax); i++ {
		if c := text[i]; c == ' ' || c == '(' || c == '[' || c == ':' {
			return text[:i]
		}
	}
	return text[:min(len(text), bytesMax)]
}

// match reports whether the table has a message. If so, it sets the wording of f, and the values that are in the message.
func (t table) match(message []byte, f *fact) bool {
	for _, w := range t[string(firstWord(message))] {
		if !bytes.HasPrefix(message, w.parts[0].text) {
			continue
		}
		if !w.match(message, &f.values) {
			clear(f.values[memberSlot+1:])
			continue
		}
		f.wording = w
		return true
	}
	return false
}

// hasBeginning reports whether a message that fits no wording begins like one, as it does when it has been cut.
func (t table) hasBeginning(message []byte) bool {
	return len(message) >= distinctBytesMin && slices.ContainsFunc(t[string(firstWord(message))], func(w *wording) bool {
		text := w.parts[0].text
		return bytes.HasPrefix(text, message) || len(text) >= distinctBytesMin && bytes.HasPrefix(message, text)
	})
}

func (w *wording) match(message []byte, values *[slotCount][]byte) bool {
	for i, p := range w.parts {
		rest, ok := bytes.CutPrefix(message, p.text)
		if !ok {
			return false
		}
		length := len(rest)
		switch {
		case p.slot == noSlot:
			return true
		case p.slot < typeSlot:
			if length = digits(rest, p.slot < termSlot); length == 0 {
				return false
			}
		case p.slot == typeSlot:
			length = bytes.IndexByte(rest, ' ')
		case i+1 < len(w.parts):
			length = bytes.Index(rest, w.parts[i+1].text)
		}
		if length < 0 {
			return false
		}
		values[p.slot], message = rest[:length], rest[length:]
	}
	return true
}

// digits returns the length of the number at the beginning of text. It is 0 if a word begins there.
func digits(text []byte, isID bool) int {
	end := 0
	for end < len(text) && (text[end] >= '0' && text[end] <= '9' || isID && text[end] >= 'a' && text[end] <= 'f') {
		end++
	}
	if isID && end < len(text) && text[end] >= 'g' && text[end] <= 'z' {
		return 0
	}
	return end
}

// number reads the decimal number at the beginning of text. It returns 0 if there is none.
func number(text []byte) uint64 {
	value := uint64(0)
	for _, c := range text[:digits(text, false)] {
		value = 10*value + uint64(c-'0')
	}
	return value
}

// numbers reads the decimal IDs of a list.
func numbers(list []byte) []uint64 {
	var all []uint64
	for text := range bytes.FieldsFuncSeq(list, func(r rune) bool { return r < '0' || r > '9' }) {
		if len(all) == membersMax {
			break
		}
		if n := number(text); n != 0 {
			all = append(all, n)
		}
	}
	return all
}

// id returns a member, or 0.
func (f *fact) id(s slot) uint64 {
	text := f.values[s]
	if f.program == tikv || len(text) == 0 {
		return number(text)
	}
	const digitsMax = 16
	value, length := uint64(0), digits(text, true)
	for _, c := range text[:length*oneIf(length <= digitsMax)] {
		value = value<<4 | uint64(c&15+9*(c>>6))
	}
	return value
}

func (f *fact) number(s slot) uint64 { return number(f.values[s]) }

// duration reads a time as Go and Rust print it. Without a unit, it is in milliseconds in TiKV, and else in seconds, as zap may write it.
func (f *fact) duration(s slot) time.Duration {
	text := f.values[s]
	if len(text) == 0 || len(text) > 40 {
		return 0
	}
	var buffer [42]byte
	written := append(buffer[:0], text...)
	if last := text[len(text)-1]; last >= '0' && last <= '9' {
		if f.program == tikv {
			written = append(written, 'm')
		}
		written = append(written, 's')
	}
	d, _ := time.ParseDuration(string(written))
	return d.Abs()
}

// after returns what follows the first occurrence of word, or nil.
func after(text []byte, word string) []byte {
	_, rest, _ := bytes.Cut(text, []byte(word))
	return rest
}

// between returns what is between the first occurrence of a word and the next one of another, or the end.
func between(text []byte, begin, end string) []byte {
	text, _, _ = bytes.Cut(after(text, begin), []byte(end))
	return text
}

// understand finds the wording of a line, and reports whether there is one.
func understand(line *logline.Line, f *fact) bool {
	*f = fact{}
	if isTiKV(line) {
		f.program = tikv
		return understandTiKV(line.Message, line, f)
	}
	if understandMessage(line.Message, line, f) {
		return true
	}
	if (line.Format == logline.Bare || bytes.HasPrefix(line.Message, []byte("["))) && understandAfterPrefix(line, f) {
		return true
	}
	*f = fact{}
	if i := bytes.Index(line.Message, []byte(clientError.text)); i > 0 && line.Level != logline.Fatal && line.Level != logline.Info && !isEtcd(line) {
		f.wording, f.values[errorSlot] = &clientError, line.Message[i:]
	}
	return f.wording != nil
}

// understandAfterPrefix looks for a wording after something unknown. Short ones also occur inside other sentences.
func understandAfterPrefix(line *logline.Line, f *fact) bool {
	const prefixBytesMax = 300
	for i, c := range line.Message[:min(len(line.Message), prefixBytesMax)] {
		if c != ' ' && c != '\t' && c != '"' {
			continue
		}
		*f = fact{}
		if understandMessage(line.Message[i+1:], line, f) && !f.weak && len(f.text) >= distinctBytesMin {
			line.Message = line.Message[i+1:]
			return true
		}
	}
	return false
}

func understandMessage(message []byte, line *logline.Line, f *fact) bool {
	if bytes.HasPrefix(message, []byte("[region ")) {
		f.program = tikv
		return understandTiKV(message, line, f)
	}
	if !understandRaft(message, f) && !etcdTable.match(message, f) {
		return false
	}
	for _, p := range f.fieldParts {
		f.setField(p, line.Field(p.name))
	}
	return true
}
