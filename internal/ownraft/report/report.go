// Package report says what a test of somebody's Raft has found, on one screen or as JSON. It knows nothing of processes or of a protocol.
package report

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"slices"
	"strings"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/usertext"
)

// Result is the outcome of a test in a word.
type Result string

const (
	Passed      Result = "passed"
	Violated    Result = "violation"
	Failed      Result = "error"
	Interrupted Result = "interrupted"
	// TestFailed means that a test of the course has failed, panicked or had a data race, and no rule was broken.
	TestFailed Result = "failed"
)

// Report is a test's outcome. Its texts are as the nodes wrote them; the methods that write it make them safe for a terminal.
type Report struct {
	Result Result `json:"result"`
	// Rule is the name of the broken rule.
	Rule *string `json:"rule"`
	// Node has broken the rule, or caused the Error. Stdout and Stderr are its last lines at that time.
	Node  string `json:"node,omitempty"`
	Error string `json:"error,omitempty"`
	*Violation
	Stdout []string `json:"stdout,omitempty"`
	Stderr []string `json:"stderr,omitempty"`
	// Crash is a traceback, a panic or a data race. CrashNode has printed it, unless the nodes share a log.
	Crash     []string `json:"crash,omitempty"`
	CrashNode string   `json:"crashNode,omitempty"`
	// Test is nil if none has begun.
	*Test
	Diagnosis
	*Lab
}

// Violation explains a broken rule.
type Violation struct {
	AtMicros    int64      `json:"atMicros"`
	What        string     `json:"what"`
	Statement   string     `json:"statement"`
	Section     string     `json:"section"`
	Consequence string     `json:"consequence"`
	Lesson      Lesson     `json:"lesson"`
	Evidence    []Evidence `json:"evidence"`
}

// Lesson is a lesson of the course.
type Lesson struct {
	Name    string `json:"name"`
	Title   string `json:"title"`
	Address string `json:"address"`
}

// Evidence is a step of a proof. A restart has no To and no Message, and a timeout has the request.
type Evidence struct {
	AtMicros int64  `json:"atMicros"`
	From     string `json:"from"`
	To       string `json:"to,omitempty"`
	Note     string `json:"note"`
	Method   string `json:"method,omitempty"`
	Message  string `json:"message,omitempty"`
}

// Test describes a test, whatever it has found.
type Test struct {
	Seed uint64 `json:"seed"`
	// Tests counts those of a series, of which this is the last.
	Tests      int      `json:"tests"`
	Nodes      []string `json:"nodes"`
	TimeMicros int64    `json:"timeMicros"`
	Messages   int      `json:"messages"`
	Requests   int      `json:"requests"`
	Served     int      `json:"served"`
	// Warnings say why a pass means little or what Maelstrom would refuse, and Notes what else has limited the test.
	Warnings   []string          `json:"warnings"`
	Notes      []string          `json:"notes"`
	Dialect    []string          `json:"dialect"`
	Checked    []string          `json:"checked"`
	Unchecked  []Unchecked       `json:"unchecked"`
	Arose      []rules.Situation `json:"arose"`
	NeverArose []rules.Situation `json:"neverArose"`
	// Recording and DialectFile are paths, and Repeat is a command.
	Recording   string `json:"recording,omitempty"`
	DialectFile string `json:"dialectFile,omitempty"`
	Repeat      string `json:"repeat"`

	// formWarnings counts the Warnings that do not make the test incomplete.
	formWarnings int
}

// Unchecked is a rule that was off.
type Unchecked struct {
	Rule   string `json:"rule"`
	Reason string `json:"reason"`
}

// Course is where lessons are found.
type Course struct {
	// Site is the built page or nil, and URL where `raftplay serve` has it.
	Site fs.FS
	URL  string
}

func (c Course) lesson(name string) Lesson {
	var text []byte
	if c.Site != nil {
		text, _ = fs.ReadFile(c.Site, "lessons/en/"+name+".md") // A program can be built without the page.
	}
	heading, _, _ := strings.Cut(string(text), "\n")
	return Lesson{Name: name, Title: cmp.Or(strings.TrimPrefix(heading, "# "), name), Address: c.URL + "#learn/" + name}
}

// New returns the report on a test, to which it adds the nodes, the coverage and warnings.
func New(test Test, t *trace.Trace, d diagnosis.Diagnosis, coverage rules.Coverage, course Course) *Report {
	v := d.Violation
	test.Nodes, test.Notes, test.Dialect = neverNil(t.Nodes), neverNil(test.Notes), neverNil(test.Dialect)
	test.Arose, test.NeverArose = neverNil(coverage.Arose), neverNil(coverage.NeverArose)
	test.Warnings, test.Checked, test.Unchecked = []string{}, []string{}, []Unchecked{}
	for _, rule := range coverage.Checked {
		test.Checked = append(test.Checked, rule.Name)
	}
	for _, off := range coverage.Unchecked {
		test.Unchecked = append(test.Unchecked, Unchecked{off.Rule.Name, off.Reason})
	}
	if v == nil {
		if !t.Lab {
			test.warn(t, d, coverage)
		}
		return &Report{Result: Passed, Test: &test, Diagnosis: newDiagnosis(t, d, course)}
	}
	what := strings.TrimSpace(v.Contradiction + " " + v.What)
	r := &Report{Result: Violated, Rule: &v.Rule.Name, Test: &test, Diagnosis: newDiagnosis(t, d, course), Violation: &Violation{
		AtMicros: t.Events[v.Seq].At.Microseconds(), What: what, Statement: v.Rule.Statement, Section: v.Rule.Section,
		Consequence: v.Rule.Consequence, Lesson: course.lesson(v.Rule.Lesson), Evidence: []Evidence{},
	}}
	for _, e := range v.Evidence {
		r.Evidence = append(r.Evidence, evidence(t, t.Events[e.Seq], e.Note))
	}
	if v.Node != trace.None {
		r.Node, r.Stderr = t.Nodes[v.Node], printed(t, v.Node, v.Seq)
		return r
	} else if t.Lab {
		r.Stderr = printed(t, trace.None, v.Seq)
		return r
	}
	for node, name := range t.Nodes {
		for _, line := range last(printed(t, node, v.Seq), 1) {
			r.Stderr = append(r.Stderr, name+": "+line)
		}
	}
	return r
}

func neverNil[T any](items []T) []T { return append([]T{}, items...) }

func last(lines []string, n int) []string { return lines[max(0, len(lines)-n):] }

func evidence(t *trace.Trace, e trace.Event, note string) Evidence {
	step := Evidence{AtMicros: e.At.Microseconds(), Note: note}
	switch {
	case e.Message != nil:
		step.From, step.To, step.Message = t.Nodes[e.Message.From], t.Nodes[e.Message.To], e.Message.Text
		step.Method = e.Message.Method
	case e.Kind == trace.Called, e.Kind == trace.Returned && e.Operation.Reply == "":
		step.From, step.To, step.Message = fmt.Sprint("c", e.Operation.Client), t.Nodes[e.Node], e.Operation.Request
	case e.Kind == trace.Returned:
		step.From, step.To, step.Message = t.Nodes[e.Node], fmt.Sprint("c", e.Operation.Client), e.Operation.Reply
	case e.Kind == trace.AnsweredAgain:
		step.From, step.To, step.Message = t.Nodes[e.Node], fmt.Sprint("c", e.Operation.Client), e.Text
	case e.Node != trace.None:
		step.From = t.Nodes[e.Node]
	}
	return step
}

// printed returns a node's last lines at an event. Lines and messages take different ways, so it includes a few that came just after.
func printed(t *trace.Trace, node, seq int) (lines []string) {
	const linesMax, lateLinesMax, lateMillisMax = 20, 2, 5
	late := 0
	if t.Lab { // The nodes share a log, which takes the way of the messages.
		node = trace.None
	}
	for _, e := range t.Events {
		if late == lateLinesMax || t.Lab && e.Seq > seq || (e.At-t.Events[seq].At).Milliseconds() > lateMillisMax {
			break
		}
		if e.Kind == trace.Printed && e.Node == node {
			if lines = append(lines, e.Text); e.Seq > seq {
				late++
			}
		}
	}
	return slices.Clone(last(lines, linesMax))
}

// WriteJSON writes one object on one line.
func (r *Report) WriteJSON(w io.Writer) error { return usertext.WriteJSON(w, r) }
