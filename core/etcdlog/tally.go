package etcdlog

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"unicode"

	"raftplay/core/internal/logline"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// tallyKey is what lines must have in common to be counted together.
type tallyKey struct {
	trouble trouble
	failure failure
	// member has written the lines, or is 0 if they do not say. peer and subject are what they are about.
	member, peer uint64
	subject      string
}

// tally counts the lines about a trouble, and keeps a few as evidence.
type tally struct {
	tallyKey
	count       int
	first, last int64
	// latest is at most a second older than the last line.
	earliest, worst, latest *event
	regions                 map[uint64]bool
}

// talliesMax is how many tallies a source has before further peers and subjects are counted together.
const talliesMax = 500

func (t *tally) samples() []*event { return slices.Compact([]*event{t.earliest, t.worst, t.latest}) }

// sampleIn returns the worst of the kept lines from a period. If none is, but the lines are so frequent that some must be, it returns
// the worst of all. Otherwise, it returns nil.
func (t *tally) sampleIn(from, to int64) *event {
	for _, e := range [...]*event{t.worst, t.latest, t.earliest} {
		if e.at >= from && e.at-e.took.Microseconds() <= to {
			return e
		}
	}
	if t.first <= to && t.last >= from && (t.last-t.first)/int64(t.count) <= min(to-from, 10*second) {
		return t.worst
	}
	return nil
}

// count adds a line about a trouble to its tally.
func (s *source) count(e *event, line *logline.Line, f *fact) {
	key := tallyKey{trouble: f.trouble, member: e.member, peer: e.peer}
	subject := f.values[subjectSlot]
	if f.program == tikv {
		key.member = 0
	}
	switch {
	case f.trouble == clientErrors && e.trouble != noSpace && e.trouble != learnerBehind: // It may be the client's own fault.
	case e.trouble != 0:
		key.trouble = e.trouble
	case f.trouble == unreachablePeer:
		if key.failure = e.failure; e.failure == localStop || f.kind == disconnected && f.values[errorSlot] == nil {
			return
		}
	case f.trouble == droppedMessages && string(f.values[voteSlot]) == "false":
		key.failure = inactive
	case f.trouble == otherWarnings:
		subject = gist(line.Message)
	}
	if f.trouble == rejectedConnections { // The port is another one each time.
		subject = bytes.Trim(subject[:max(bytes.LastIndexByte(subject, ':'), 0)], "[]")
	}
	if len(s.tallies) >= talliesMax {
		key.member, key.peer, subject = 0, 0, nil
	}
	t := s.tallies[tallyKey{key.trouble, key.failure, key.member, key.peer, string(subject)}]
	if t == nil {
		key.subject = string(subject)
		t = &tally{tallyKey: key, first: e.at}
		s.tallies = put(s.tallies, key, t)
		s.file.logs.kept += 4*eventBytes + 3*textBytesMax + int64(len(subject))
	}
	t.count++
	t.first, t.last = min(t.first, e.at), max(t.last, e.at)
	if f.region != 0 && !t.regions[f.region] {
		t.regions = put(t.regions, f.region, true)
		s.file.logs.kept += 32
	}
	if isWorst := t.worst == nil || e.took > t.worst.took; isWorst || e.at >= t.latest.at+second {
		sample := *e
		sample.text = quote(line, f)
		t.earliest, t.latest = cmp.Or(t.earliest, &sample), &sample
		if isWorst {
			t.worst = &sample
		}
	}
}

// gist returns how a message begins, up to where values may begin.
func gist(message []byte) []byte {
	const bytesMax = 60
	message = message[:min(len(message), bytesMax)]
	if end := bytes.IndexAny(message, `0123456789"`); end >= 0 {
		return message[:end]
	}
	return message
}

// textBytesMax is how much of a line is evidence, and nameBytesMax how much of a name counts.
const textBytesMax, nameBytesMax = 500, 253

// quote returns a line as evidence: its message, and the fields that its wording uses.
func quote(line *logline.Line, f *fact) string {
	text := append(make([]byte, 0, textBytesMax), line.Message[:min(len(line.Message), textBytesMax+1)]...)
	add := func(name string, value []byte) {
		if len(value) > 0 {
			text = append(append(append(append(text, ' '), name...), '='), value[:min(len(value), textBytesMax)]...)
		}
	}
	for _, p := range f.fieldParts {
		isSetting := p.slot == nameSlot || p.slot >= timeoutSlot || p.slot == listSlot && f.kind != requested
		if f.isField[p.slot] && !isSetting && p.slot != errorSlot {
			add(p.name, f.values[p.slot])
		}
	}
	if f.isField[errorSlot] {
		add("error", f.values[errorSlot])
	}
	if len(text) <= textBytesMax && !slices.ContainsFunc(text, func(c byte) bool { return c < ' ' || c > '~' }) {
		return string(text)
	}
	return shortened(printable(string(text)), textBytesMax)
}

// printable replaces what could move the cursor of a terminal, or change the order in which text is shown.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r >= ' ' && r <= '~':
			return r
		case r == '\t' || r == '\n' || r == '\r' || r == '\u2028' || r == '\u2029':
			return ' '
		case unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r):
			return unicode.ReplacementChar
		}
		return r
	}, text)
}

// plainName makes a name fit into sentences, in which backticks mark commands.
func plainName(name []byte) string {
	text := printable(string(name[:min(len(name), nameBytesMax+1)]))
	return shortened(strings.TrimSpace(strings.ReplaceAll(text, "`", "'")), nameBytesMax)
}

func shortened(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return raftcmdpb.Cut(text, bytesMax) + "…"
}
