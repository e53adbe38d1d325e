// Package recording turns a test of somebody's own Raft into a recording for the page.
package recording

import (
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	ownraftpb "raftplay/core/pb/ownraftpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/gateway"
	"raftplay/server/internal/ownraft/diagnosis"
	"raftplay/server/internal/ownraft/rules"
	"raftplay/server/internal/ownraft/trace"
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
	// Violation may be nil.
	Violation *rules.Violation
	Coverage  rules.Coverage
	// Handler names the function that has sent the wrong reply, with its file and line. Findings explain a test that has given up.
	Handler  string
	Findings []diagnosis.Finding
	// Notes are sentences on what has limited the test.
	Notes []string
}

// Build returns the recording of a test. Of a long test, it has the evidence and the part before the violation, or before the end.
func Build(t Test) *sessionpb.Recording {
	kept := choose(t.Trace, t.Violation)
	r := newRecorder(t, kept)
	for _, e := range t.Trace.Events[:kept.end] {
		r.record(e)
	}
	report, err := proto.Marshal(r.report())
	if err != nil {
		panic(err) // All texts have been made valid.
	}
	return &sessionpb.Recording{
		Version: core.Version,
		Hello: &sessionpb.Hello{
			ProtocolVersion: gateway.ProtocolVersion, Version: core.Version, SourceKind: sessionpb.SourceKind_SOURCE_KIND_RECORDING,
			Live: &sessionpb.LiveCluster{
				Hidden: "Roles, terms, votes and logs are inferred from messages, and may lag behind",
			},
		},
		WallMicros: max(0, t.Started.UnixMicro()),
		Segments:   []*sessionpb.RecordingSegment{{Keyframe: r.start, Events: r.events}},
		Report:     report,
	}
}

// Write writes a recording as a file.
func Write(out io.Writer, r *sessionpb.Recording) error { return gateway.WriteRecording(out, r) }

func (r *recorder) report() *ownraftpb.Report {
	report := &ownraftpb.Report{
		Program: printable(r.Program, 2*commandBytesMax), Phases: r.phases, Notes: sentences(slices.Concat(r.Notes, r.kept.describe(r.Trace))),
		Arose: sentences(r.Coverage.Arose), NeverArose: sentences(r.Coverage.NeverArose), Outputs: r.outputs(),
	}
	for _, rule := range r.Coverage.Checked {
		report.Checked = append(report.Checked, encodeRule(rule))
	}
	for _, u := range r.Coverage.Unchecked {
		report.Unchecked = append(report.Unchecked, &ownraftpb.UncheckedRule{Rule: encodeRule(u.Rule), Reason: sentence(u.Reason)})
	}
	if v := r.Violation; v != nil {
		found := &ownraftpb.Violation{Rule: encodeRule(v.Rule), Seq: r.violationSeq, StoreId: storeID(v.Node), What: sentence(v.What)}
		for _, e := range v.Evidence {
			found.Evidence = append(found.Evidence, &ownraftpb.Evidence{Seq: r.seqs[e.Seq], Note: sentence(e.Note)})
		}
		for _, entry := range v.Entries {
			if entry.Index > 0 {
				found.Indexes = append(found.Indexes, uint64(entry.Index))
			}
		}
		report.Violation = found
	}
	return report
}

func encodeRule(r *rules.Rule) *ownraftpb.Rule {
	return &ownraftpb.Rule{Name: r.Name, Statement: r.Statement, Section: r.Section, Consequence: r.Consequence, Lesson: r.Lesson}
}

// outputs returns the lines of each node that are closest to the violation, or to the end.
func (r *recorder) outputs() []*ownraftpb.Output {
	printed := make([][]int, len(r.nodes))
	for _, e := range r.Trace.Events[:r.kept.end] {
		if e.Kind == trace.Printed && e.Node != trace.None {
			printed[e.Node] = append(printed[e.Node], e.Seq)
		}
	}
	var outputs []*ownraftpb.Output
	for _, seqs := range printed {
		middle, _ := slices.BinarySearch(seqs, r.kept.middle)
		cost := func(i int) int { return lineBytesMin + min(len(r.Trace.Events[seqs[i]].Text), lineBytesMax) }
		from, to := around(middle, len(seqs), outputBytesMax/len(printed), cost)
		output := &ownraftpb.Output{LinesBefore: uint64(from), LinesAfter: uint64(len(seqs) - to)}
		for _, seq := range seqs[from:to] {
			e := r.Trace.Events[seq]
			output.Lines = append(output.Lines, &ownraftpb.Line{
				Seq: min(r.seqs[seq]+1, r.lastSeq()), TimeMicros: e.At.Microseconds(), Text: printable(e.Text, lineBytesMax),
			})
		}
		outputs = append(outputs, output)
	}
	return outputs
}

// describe says what is missing.
func (p part) describe(t *trace.Trace) (notes []string) {
	at := func(seq int) string { return fmt.Sprintf("%.3f", t.Events[seq].At.Seconds()) }
	if p.start > 0 && len(p.evidence) > 0 {
		notes = append(notes, fmt.Sprintf("The test was too long for a recording. Of the first %v s, it has only the evidence.", at(p.start)))
	} else if p.start > 0 {
		notes = append(notes, fmt.Sprintf("The test was too long for a recording, which lacks the first %v s.", at(p.start)))
	}
	if p.end < len(t.Events) {
		notes = append(notes, fmt.Sprintf("The recording ends at %v s, and the test went on until %v s.", at(p.end), at(len(t.Events)-1)))
	}
	return notes
}
