package oracle

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/testraft"
	"raftplay/internal/ownraft/trace"
)

// statement is a sentence of a report, and the event that it is about.
type statement struct {
	text string
	seq  int
}

func (r *run) statements() (all []statement) {
	add := func(text string, seq int, evidence []rules.Evidence) {
		if text != "" {
			all = append(all, statement{text, seq})
		}
		for _, e := range evidence {
			all = append(all, statement{e.Note, e.Seq})
		}
	}
	end := len(r.Events) - 1
	if r.waitTo > 0 {
		end = r.waitTo
	}
	if v := r.Violation; v != nil {
		add(v.Contradiction, v.Seq, nil)
		add(v.What, v.Seq, v.Evidence)
	}
	for _, warning := range r.warnings {
		add(warning, end, nil)
	}
	if w := r.Window; w != nil {
		add(w.What, w.Wrong, nil)
	}
	if r.Progress != nil {
		add(r.Progress.What, end, nil)
	}
	for _, f := range r.Findings {
		add(f.What, end, f.Evidence)
	}
	for _, f := range r.Hints {
		add(f.What, len(r.Events)-1, f.Evidence)
	}
	return all
}

// claim is a sentence with its values, in their order. Indexes count from 1.
type claim struct {
	*run
	trace.Event
	// m is what the event's message truly was.
	m       testraft.Message
	nodes   []int
	groups  [][]int
	numbers []int
	indexes []int
	entries []trace.Position
	spans   []time.Duration
	texts   []string
}

// form is a sentence with placeholders, and what must be true if a report has it.
type form struct {
	pattern *regexp.Regexp
	kinds   []string
	isTrue  func(claim) bool
}

var (
	placeholder = regexp.MustCompile(`\\\{\w+\\\}`)
	values      = map[string]string{
		"node": `(n\d+)`, "nodes": `((?:n\d+(?:, | and )?)+)`, "number": `(-?\d+)`, "index": `(-?\d+)`, "span": `([\d.]+ (?:µs|ms|s))`, "text": `(.+?)`,
		"answer": `(a success|no value|the (?:error|value) \d+)`,
		"entry":  `(entry -?\d+ of term -?\d+)`, "log": `(an empty log|a log that ends with entry -?\d+ of term -?\d+)`,
	}
	numbers = regexp.MustCompile(`-?\d+`)
	forms   = compile(notes, violations, waits, answers)
)

func compile(tables ...map[string]func(claim) bool) (all []form) {
	for _, table := range tables {
		for sentence, isTrue := range table {
			f := form{isTrue: isTrue}
			pattern := placeholder.ReplaceAllStringFunc(regexp.QuoteMeta(sentence), func(name string) string {
				f.kinds = append(f.kinds, strings.Trim(name, `\{}`))
				return values[strings.Trim(name, `\{}`)]
			})
			f.pattern = regexp.MustCompile("^" + pattern + "$")
			all = append(all, f)
		}
	}
	return all
}

func (c *claim) add(kind, text string) {
	var found []int
	for _, digits := range numbers.FindAllString(text, -1) {
		number, _ := strconv.Atoi(digits)
		found = append(found, number)
	}
	switch kind {
	case "node":
		c.nodes = append(c.nodes, found[0])
	case "nodes":
		c.groups = append(c.groups, found)
	case "number":
		c.numbers = append(c.numbers, found[0])
	case "index":
		c.indexes = append(c.indexes, found[0]-c.emptyIndex)
	case "entry", "log":
		found = append(found, c.emptyIndex, 0)
		c.entries = append(c.entries, trace.Position{Index: found[0] - c.emptyIndex, Term: found[1]})
	case "span":
		span, _ := time.ParseDuration(strings.ReplaceAll(text, " ", ""))
		c.spans = append(c.spans, span)
	default:
		c.texts = append(c.texts, text)
	}
}

// untrueStatements also returns those that no form matches, so that a new sentence cannot go unchecked.
func (r *run) untrueStatements() (faults []string) {
	for _, s := range r.statements() {
		for sentence := range strings.SplitSeq(strings.TrimSuffix(s.text, "."), ". ") {
			known := false
			for _, f := range forms {
				match := f.pattern.FindStringSubmatch(sentence)
				if match == nil {
					continue
				}
				c := claim{run: r, Event: r.Events[s.seq], m: r.messages[r.Events[s.seq].Message]}
				if s.seq == r.waitTo {
					c.At = max(c.At, r.waitEnded)
				}
				for i, kind := range f.kinds {
					c.add(kind, match[i+1])
				}
				if known = true; !f.isTrue(c) {
					faults = append(faults, "untrue: "+sentence)
				}
			}
			if !known {
				faults = append(faults, "unknown to the oracle: "+sentence)
			}
		}
	}
	return faults
}
