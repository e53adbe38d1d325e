package recording

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/usertext"
)

// What a recording keeps, so that the page opens it quickly.
const (
	// Of the events before the violation. Each counts as at least eventBytesMin, so there are at most 40,000.
	eventsBytesMax = 16 << 20
	eventBytesMin  = eventsBytesMax/40_000 + 1
	// An entry in an append counts as so much.
	entryBytes = 32
	// Of the lines that all nodes have printed before the violation. Each counts as lineBytesMin more than it has.
	outputBytesMax = 4 << 20
	lineBytesMin   = 64
	// What follows the violation gets this fraction of those limits.
	afterDivisor = 20

	messageBytesMax  = 4 << 10
	evidenceBytesMax = 64 << 10
	lineBytesMax     = 2 << 10
	commandBytesMax  = 120

	// A change of a log lists at most entriesMax entries, which is what the page keeps. After entriesTotalMax, it lists entriesMin.
	entriesMax      = 1_000
	entriesMin      = 4
	entriesTotalMax = 200_000
)

// part is the events of a trace that a recording has.
type part struct {
	// It has those from start to before end. middle is the first after the violation.
	start, middle, end int
	// evidence has those that support the violation or the findings, and their messages and operations.
	evidence   map[int]bool
	messages   map[*trace.Message]bool
	operations map[*trace.Operation]bool
	// superseded is indexed by the Seq of an append that is left out.
	superseded []bool
}

func choose(test Test) part {
	t := test.Trace
	p := part{middle: len(t.Events), evidence: map[int]bool{}, messages: map[*trace.Message]bool{}, operations: map[*trace.Operation]bool{}}
	var evidence []rules.Evidence
	if v := test.Violation; v != nil {
		p.middle, evidence = v.Seq+1, slices.Clone(v.Evidence)
	}
	for _, f := range test.Findings {
		evidence = append(evidence, f.Evidence...)
	}
	for _, proof := range evidence {
		e := t.Events[proof.Seq]
		p.middle = max(p.middle, e.Seq+1)
		p.evidence[e.Seq], p.messages[e.Message], p.operations[e.Operation] = true, e.Message != nil, e.Operation != nil
	}
	p.start, p.end = around(p.middle, len(t.Events), eventsBytesMax, func(i int) int { return cost(t.Events[i]) })
	p.findSuperseded(t)
	return p
}

// findSuperseded finds the appends of a lab whose answers tell nothing: before the recording shows anything, the same follower
// acknowledges at least as much in the same term. Most of a long test consists of these.
func (p *part) findSuperseded(t *trace.Trace) {
	p.superseded = make([]bool, p.end)
	later := map[trace.Link]*trace.RPC{}
	for seq := p.start - 1; seq >= 0; seq-- {
		switch e, m := &t.Events[seq], t.Events[seq].Message; {
		case p.proves(*e):
			clear(later)
		case e.Kind == trace.Delivered && m.Request != nil && m.RPC.Kind == trace.AppendReply:
			link, request := trace.Link{From: m.From, To: m.To}, &m.Request.RPC
			if next := later[link]; next != nil && next.Term == m.RPC.Term && next.End().Index >= request.End().Index {
				p.superseded[m.Request.Seq] = true
			} else if m.RPC.Answer == trace.Yes {
				later[link] = request
			}
		}
	}
}

// informs reports whether an event is needed to infer the states that the recording shows.
func (p *part) informs(e trace.Event) bool {
	switch m := e.Message; {
	case m == nil:
		return e.Kind != trace.Applied
	case m.Request != nil:
		return !p.superseded[m.Request.Seq]
	default:
		return e.Kind == trace.Sent || !p.superseded[m.Seq]
	}
}

func (p *part) proves(e trace.Event) bool {
	return p.evidence[e.Seq] || p.messages[e.Message] || p.operations[e.Operation]
}

func cost(e trace.Event) int {
	bytes := 0
	switch e.Kind {
	case trace.Printed, trace.Saved:
		return 0
	case trace.Sent:
		bytes = min(len(e.Message.Text), messageBytesMax) + entryBytes*len(e.Message.RPC.Entries)
	case trace.Returned:
		bytes = 2 * min(len(e.Operation.Reply), messageBytesMax)
	case trace.AnsweredAgain:
		bytes = min(len(e.Text), messageBytesMax)
	case trace.Partitioned:
		bytes = entryBytes * len(e.Cut)
	}
	return max(bytes, eventBytesMin)
}

// around returns the range of n items that a budget pays for before middle, and a fraction of it from there on.
func around(middle, n, budget int, cost func(i int) int) (from, to int) {
	from, to = middle, middle
	for left := budget; from > 0 && left > 0; from-- {
		left -= cost(from - 1)
	}
	for left := budget / afterDivisor; to < n && left > 0; to++ {
		left -= cost(to)
	}
	return from, to
}

var colours = regexp.MustCompile("\x1b\\[[0-9;]*m")

// printable returns a program's text as valid UTF-8 in which nothing is hidden or reordered. Escapes could make it four times as long, so
// it replaces such characters instead. A long text loses its middle, because fields may follow a long list of entries.
func printable(text string, bytesMax int) string {
	if len(text) > bytesMax {
		head, tail := runeStart(text, bytesMax/2), runeStart(text, len(text)-bytesMax/2)
		text = fmt.Sprintf("%s[… %d B …]%s", text[:head], tail-head, text[tail:])
	}
	return strings.Map(func(r rune) rune {
		if r != '\t' && !usertext.IsVisible(r) {
			return utf8.RuneError
		}
		return r
	}, colours.ReplaceAllString(strings.TrimSuffix(text, "\r"), ""))
}

func runeStart(text string, i int) int {
	for n := 1; n < utf8.UTFMax && i > 0 && !utf8.RuneStart(text[i]); n++ {
		i--
	}
	return i
}

// sentence is printable for a sentence, which may quote the program.
func sentence(text string) string { return printable(text, lineBytesMax) }

func sentences[S ~string](texts []S) (all []string) {
	for _, text := range texts {
		all = append(all, sentence(string(text)))
	}
	return all
}
