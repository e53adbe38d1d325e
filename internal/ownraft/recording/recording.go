// Package recording turns a test of somebody's own Raft into a recording for the page.
package recording

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	ownraftpb "raftplay/core/pb/ownraftpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/recording"
)

// NodesMax is how many nodes a recording can have.
const NodesMax = 64

// Test is a test that has ended.
type Test struct {
	Program string
	Started time.Time
	// Trace has been decoded. EmptyIndex is the program's own index of an empty log.
	Trace      *trace.Trace
	EmptyIndex int
	diagnosis.Diagnosis
	Coverage rules.Coverage
	// Handler names the function that has the mistake, with its file and line. CandidateHandlers has one for each candidate of a lab.
	Handler           string
	CandidateHandlers []string
	// Crash has the lines of a panic or a data race.
	Crash []string
	// Notes are sentences on what has limited the test.
	Notes []string
	// EarlyEnd is a sentence on why the test could not go on, or empty.
	EarlyEnd string
	// Gaps are sentences on why a pass means little.
	Gaps []string
}

// These name the findings that have the EarlyEnd and the Gaps. The page knows these names.
const endedEarly, incomplete = "ended-early", "incomplete"

// Build returns the recording of a test. Of a long test, it has the evidence and the part before the violation, or before the end.
func Build(t Test) *sessionpb.Recording {
	kept := choose(t)
	r := newRecorder(t, kept)
	for _, e := range t.Trace.Events[:kept.end] {
		r.record(e)
	}
	report, err := proto.Marshal(r.report())
	if err != nil {
		panic(err) // All texts have been made valid.
	}
	built := recording.New(max(0, t.Started.UnixMicro()), "Roles, terms, votes and logs are inferred from messages, and may lag behind", r.Segment)
	built.Version, built.Hello.Version, built.Report = core.Version, core.Version, report
	return built
}

func (r *recorder) report() *ownraftpb.Report {
	report := &ownraftpb.Report{
		Program: printable(r.Program, 2*commandBytesMax), Phases: r.phases, Notes: sentences(slices.Concat(r.Notes, r.kept.describe(r.Trace))),
		Arose: sentences(r.Coverage.Arose), NeverArose: sentences(r.Coverage.NeverArose),
	}
	report.Diagnosis = r.diagnosis()
	if r.Trace.Lab {
		report.Lab = r.lab()
	} else {
		for node := range r.nodes {
			report.Outputs = append(report.Outputs, r.output(node, outputBytesMax/len(r.nodes)))
		}
	}
	for _, rule := range r.Coverage.Checked {
		report.Checked = append(report.Checked, encodeRule(rule))
	}
	for _, u := range r.Coverage.Unchecked {
		report.Unchecked = append(report.Unchecked, &ownraftpb.UncheckedRule{Rule: encodeRule(u.Rule), Reason: sentence(u.Reason)})
	}
	if v := r.Violation; v != nil {
		found := &ownraftpb.Violation{Rule: encodeRule(v.Rule), Seq: r.violationSeq, StoreId: storeID(v.Node), What: sentence(v.What)}
		// The page translates each line by itself.
		if v.Contradiction != "" {
			found.What = sentence(v.Contradiction) + "\n" + found.What
		}
		found.Evidence = r.encodeEvidence(v.Evidence)
		for _, entry := range v.Entries {
			if entry.Index > 0 {
				found.Indexes = append(found.Indexes, uint64(entry.Index))
			}
		}
		report.Violation = found
	}
	return report
}

func (r *recorder) lab() *ownraftpb.Lab {
	lab := &ownraftpb.Lab{Handler: sentence(r.Handler), Output: r.output(trace.None, outputBytesMax)}
	if n := len(r.Trace.Events); n > 0 && r.Trace.Events[n-1].Kind == trace.GaveUp {
		last := r.Trace.Events[n-1]
		lab.Failure = &ownraftpb.Failure{Text: sentence(strings.Join(strings.Fields(last.Text), " ")), TimeMicros: last.At.Microseconds(), Crash: sentences(r.Crash)}
	}
	lab.Findings = r.findings()
	return lab
}

func (r *recorder) diagnosis() *ownraftpb.Diagnosis {
	d := &ownraftpb.Diagnosis{}
	if r.Progress != nil {
		d.HowFar = sentence(r.Progress.What)
	}
	if r.Window != nil {
		d.Window = sentence(r.Window.What)
	}
	for i, c := range r.Candidates {
		d.Candidates = append(d.Candidates, &ownraftpb.Candidate{Name: c.Name, What: c.What})
		if r.Handler == "" && i < len(r.CandidateHandlers) {
			d.Candidates[i].Handler = sentence(r.CandidateHandlers[i])
		}
	}
	for _, hint := range r.Hints {
		d.Hints = append(d.Hints, sentence(hint.What))
	}
	if !r.Trace.Lab {
		d.Findings, d.Crash = r.findings(), sentences(r.Crash)
	}
	if r.EarlyEnd != "" {
		d.Findings = append(d.Findings, &ownraftpb.Finding{Name: endedEarly, What: sentence(r.EarlyEnd)})
	} else if r.Violation == nil && len(d.Findings) == 0 {
		for _, gap := range r.Gaps {
			d.Findings = append(d.Findings, &ownraftpb.Finding{Name: incomplete, What: sentence(gap)})
		}
	}
	return d
}

func (r *recorder) findings() (encoded []*ownraftpb.Finding) {
	for _, f := range r.Findings {
		encoded = append(encoded, &ownraftpb.Finding{
			Name: f.Name, StoreId: storeID(f.Node), What: sentence(f.What), Lesson: f.Lesson, Evidence: r.encodeEvidence(f.Evidence),
		})
	}
	return encoded
}

func (r *recorder) encodeEvidence(evidence []rules.Evidence) (encoded []*ownraftpb.Evidence) {
	for _, e := range evidence {
		encoded = append(encoded, &ownraftpb.Evidence{Seq: r.seqs[e.Seq], Note: sentence(e.Note)})
	}
	return encoded
}

func encodeRule(r *rules.Rule) *ownraftpb.Rule {
	return &ownraftpb.Rule{Name: r.Name, Statement: r.Statement, Section: r.Section, Consequence: r.Consequence, Lesson: r.Lesson}
}

// output returns the lines of a node that are closest to the violation, or to the end.
func (r *recorder) output(node, bytesMax int) *ownraftpb.Output {
	var seqs []int
	for seq := range r.kept.end {
		if e := &r.Trace.Events[seq]; e.Kind == trace.Printed && e.Node == node {
			seqs = append(seqs, seq)
		}
	}
	middle, _ := slices.BinarySearch(seqs, r.kept.middle)
	cost := func(i int) int { return lineBytesMin + min(len(r.Trace.Events[seqs[i]].Text), lineBytesMax) }
	from, to := around(middle, len(seqs), bytesMax, cost)
	output := &ownraftpb.Output{LinesBefore: uint64(from), LinesAfter: uint64(len(seqs) - to)}
	for _, seq := range seqs[from:to] {
		e := r.Trace.Events[seq]
		output.Lines = append(output.Lines, &ownraftpb.Line{
			Seq: min(r.seqs[seq]+1, r.LastSeq()), TimeMicros: e.At.Microseconds(), Text: printable(e.Text, lineBytesMax),
		})
	}
	return output
}

// describe says what is missing.
func (p *part) describe(t *trace.Trace) (notes []string) {
	at := func(seq int) string { return fmt.Sprintf("%.3f", t.Events[seq].At.Seconds()) }
	if p.start > 0 && len(p.evidence) > 0 {
		notes = append(notes, fmt.Sprintf("The test was too long for a recording. Of the first %v s, it has only the evidence.", at(p.start)))
	} else if p.start > 0 {
		notes = append(notes, fmt.Sprintf("The test was too long for a recording, which lacks the first %v s.", at(p.start)))
	}
	if len(t.Nodes) == 0 {
		notes = append(notes, "The test ended before it had started any server.")
	}
	if p.end < len(t.Events) {
		notes = append(notes, fmt.Sprintf("The recording ends at %v s, and the test went on until %v s.", at(p.end), at(len(t.Events)-1)))
	}
	return notes
}
