// Package diagnosis says what can be known about the cause of a failure, for `raftplay test` and `raftplay lab` alike.
//
// It keeps three things apart. What was seen is stated as a fact. Mistakes that fit it are only candidates. A handler is the culprit only
// if every candidate is in it.
//
//	past.go, suspects*.go          a broken rule: when the node was last right, and which mistakes fit what has happened since
//	cluster.go and the findings    a wait in vain: what the connected nodes were doing
//	steps.go, timers.go            how far a write gets, and a hint about timers
//	mistakes.go                    the candidates
package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/words"
)

const findingsMax = 3

const (
	lessonCommit      = "02-write-done"
	lessonTimers      = "04-who-starts"
	lessonVotes       = "05-tie"
	lessonHeartbeats  = "08-impatient"
	lessonRepair      = "09-logs-disagree"
	lessonProgress    = "10-who-has-what"
	lessonCommitIndex = "11-who-knows"
	lessonSnapshots   = "16-snapshot"
	lessonDeposed     = "26-deposed-leader"
)

// Finding is something that was seen, and that can explain a failure.
type Finding struct {
	// Name is for scripts, and never changes.
	Name string
	// Node may be trace.None.
	Node int
	// What says what happened, in a sentence or two.
	What string
	// Lesson is the file name of the lesson about it, without .md, or empty.
	Lesson string
	// Evidence has up to three events, in their order.
	Evidence []rules.Evidence
	// Mistakes are those that fit.
	Mistakes []*Mistake
}

// Wait is a time in which a test of processes has waited in vain, for a write or for a leader.
type Wait struct {
	// It lasts from one time to another. To is its last event, which may be much earlier if the nodes are silent.
	Began, Ended time.Duration
	To           int
	// Connected is the majority that it has waited for, and ElectionTimeout the program's typical one.
	Connected       []int
	ElectionTimeout time.Duration
}

// Run is a test that has ended.
type Run struct {
	// Trace has been decoded. EmptyIndex is the program's index of an empty log.
	Trace      *trace.Trace
	EmptyIndex int
	// Violation and Wait may be nil. A lab needs no Wait, since its trace ends with GaveUp if the test has failed.
	Violation *rules.Violation
	Wait      *Wait
	// Explained is set if something else explains a lack of progress, such as a panic. No mistake is then suspected for that.
	Explained bool
}

// Diagnosis is what is known about a Run. Each part may be missing.
type Diagnosis struct {
	// Violation is that of the Run, with the evidence that the Window and the Candidates add.
	Violation *rules.Violation
	// Culprit is a request for the handler that has the mistake. If there is none, Window is when the node has gone wrong.
	Culprit *trace.Message
	Window  *Window
	// Candidates are the known mistakes that fit, the likeliest first.
	Candidates []Candidate
	Progress   *Progress
	// Findings are about the last wait, the likeliest cause first. Hints are about the whole run, and may be harmless.
	Findings, Hints []Finding
}

// Diagnose examines a run.
func Diagnose(run Run) Diagnosis {
	t, v := run.Trace, run.Violation
	d := Diagnosis{Violation: v}
	gaveUp := len(t.Events) > 0 && t.Events[len(t.Events)-1].Kind == trace.GaveUp
	switch {
	case len(t.Nodes) == 0, run.Explained && v == nil:
		return d
	case v != nil && v.Symptom != rules.Stalled:
		d.examineViolation(run)
		return d
	case run.Wait != nil || gaveUp:
		d.examineWait(run)
	default:
		d.Progress = overallProgress(t)
	}
	if hint := postponedElections(t); hint != nil {
		d.Hints = []Finding{*hint}
	}
	return d
}

func (d *Diagnosis) examineWait(run Run) {
	c := observe(run)
	// Without clients, the test has only waited for a leader, and there may be one that the messages do not show.
	if !c.visible() && !c.Lab && c.lastWrite == nil {
		return
	}
	d.Progress, d.Findings = c.progress(), c.findings()
	var mistakes []*Mistake
	for _, f := range d.Findings {
		mistakes = append(mistakes, f.Mistakes...)
	}
	// A lab's test can fail for reasons that have nothing to do with the steps of a write.
	if mistakes == nil && (d.Progress != nil || !c.Lab) {
		mistakes = slices.Clone(d.Progress.mistakes())
	}
	// A lab has no clients.
	if c.Lab {
		mistakes = slices.DeleteFunc(mistakes, func(m *Mistake) bool { return m == neverAnswers })
	}
	if !run.Explained {
		d.Candidates = anywhere(mistakes...)
	}
	if run.Violation != nil {
		stalled := *run.Violation
		stalled.Evidence = d.Findings[0].Evidence
		d.Violation = &stalled
	}
}

func (d *Diagnosis) examineViolation(run Run) {
	switch v := run.Violation; v.Symptom {
	case rules.ImpossibleAnswer:
		d.Candidates = impossibleAnswer(run.Trace, v)
		if p := overallProgress(run.Trace); p != nil && p.Reached == NoStep {
			d.Progress = p
		}
	case rules.NeedlessElection:
		d.Candidates = anywhere(ignoresHeartbeats, impatient)
	default:
		p := newPast(run.Trace, run.EmptyIndex, v)
		p.findSuspects()
		if d.Candidates, d.Culprit = p.candidates, culprit(p.candidates); d.Culprit == nil {
			d.Window = p.window()
		}
		// Only a lab names a candidate's handler. Without that, a mistake that fits several would be the same line again.
		if !run.Trace.Lab {
			d.Candidates = distinct(d.Candidates)
		}
		completed := *v
		completed.Evidence = rules.InOrder(slices.Concat(v.Evidence, p.citations(d.Window != nil)))
		d.Violation = &completed
	}
}

// findings returns one to three.
func (c *cluster) findings() []Finding {
	// Each of these explains all that the others would find.
	for _, find := range []func() *Finding{c.blockedServer, c.onlyNode, c.noRPCs, c.sentAfterKill, c.wrongIndex, c.wrongCommand, c.snapshotNeverSent} {
		if f := find(); f != nil {
			return []Finding{*f}
		}
	}
	var found []Finding
	for _, find := range []func() *Finding{
		c.tooManyRPCs, c.tooManyBytes, c.logTooLarge, c.slowAgreement, c.neverApplied, c.silentNode, c.noHeartbeats, c.noWinner, c.noElection,
		c.slowBackup, c.repeatedRejection, c.deposedLeaders, c.neverCommitted, c.neverSent, c.neverAppended, c.neverAcknowledged, c.neverAnswered,
		c.deniedLeadership, c.interruptedCommand, c.blockedHandler,
	} {
		if f := find(); f != nil && len(found) < findingsMax {
			found = append(found, *f)
		}
	}
	if found == nil {
		return []Finding{*c.state()}
	}
	return found
}

// state says who was connected, who led, and how far each had applied.
func (c *cluster) state() *Finding {
	f := &Finding{Name: "state", Node: trace.None}
	if p := c.proposal; p != nil {
		f.cite(p, fmt.Sprintf("%v accepts the last command, for index %d", c.Nodes[p.Node], p.Item.Index))
	}
	if len(c.connected) < 2 {
		f.What = "In the end, no two servers were connected."
		return f
	}
	if l := c.leader; l != nil {
		f.cite(l.last, "the last append")
	}
	if !c.Lab {
		f.What = fmt.Sprintf("In the end, %s were connected, and %s.", c.list(c.connected), c.describeLeader())
		return c.citeLastFailedWrite(f)
	}
	f.What = fmt.Sprintf("In the end, %s were connected, and %s. They had applied %s.", c.list(c.connected), c.describeLeader(), c.describeApplied())
	return f
}

func (c *cluster) describeLeader() string {
	switch {
	case c.opaque:
		return "not all of their messages were understood"
	case c.leader == nil:
		return "none of them had sent an append in the latest term"
	}
	return fmt.Sprintf("%v was the leader of term %d", c.Nodes[c.leader.node], c.leader.term)
}

func (c *cluster) describeApplied() string {
	var indexes, named []string
	for _, node := range c.connected {
		indexes = append(indexes, strconv.Itoa(c.servers[node].applied))
		named = append(named, fmt.Sprintf("%d (%v)", c.servers[node].applied, c.Nodes[node]))
	}
	switch {
	case len(slices.Compact(slices.Clone(indexes))) > 1:
		return fmt.Sprintf("the commands up to index %v", strings.Join(named, ", "))
	case indexes[0] == "0":
		return "no command"
	}
	return fmt.Sprintf("the commands up to index %v", indexes[0])
}

// cite adds an event to the evidence, unless it is nil or there already.
func (f *Finding) cite(e *trace.Event, note string) *Finding {
	if e == nil {
		return f
	}
	if i, found := slices.BinarySearchFunc(f.Evidence, e.Seq, func(e rules.Evidence, seq int) int { return cmp.Compare(e.Seq, seq) }); !found {
		f.Evidence = slices.Insert(f.Evidence, i, rules.Evidence{Seq: e.Seq, Note: note})
	}
	return f
}

func (c *cluster) list(nodes []int) string {
	var names []string
	for _, node := range nodes {
		names = append(names, c.Nodes[node])
	}
	return words.List(names)
}

// span returns "140 ms" or "9.8 s".
//
//raftplay:untranslated
func span(d time.Duration) string {
	if d < time.Millisecond {
		return fmt.Sprintf("%d µs", d.Microseconds())
	}
	if d < time.Second {
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}
