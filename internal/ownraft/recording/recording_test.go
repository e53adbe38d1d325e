package recording

import (
	"bytes"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check/history"
	ownraftpb "raftplay/core/pb/ownraftpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/export"
	"raftplay/internal/files/recordingfile"
	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// script writes a trace with one event each millisecond.
type script struct{ trace.Trace }

func newScript(nodes int) *script {
	s := &script{}
	for i := range nodes {
		s.Nodes = append(s.Nodes, fmt.Sprint("n", i))
	}
	return s
}

func (s *script) add(e trace.Event) {
	e.At = time.Duration(len(s.Events)) * time.Millisecond
	s.Add(e)
}

func (s *script) deliver(from, to int, rpc trace.RPC) *trace.Message {
	m := &trace.Message{Seq: len(s.Events), From: from, To: to, RPC: rpc, Text: fmt.Sprintf(`{"id":%d}`, len(s.Events))}
	if s.Lab {
		if m.Method = "Handle"; rpc.Requests != nil {
			m.Request = rpc.Requests[0]
		}
	}
	s.add(trace.Event{Kind: trace.Sent, Node: from, Message: m})
	s.add(trace.Event{Kind: trace.Delivered, Node: to, Message: m})
	return m
}

// accept delivers a request, and a reply that says yes.
func (s *script) accept(from, to int, request trace.RPC, replyKind trace.Kind) {
	reply := trace.NewRPC(replyKind)
	reply.Term, reply.Answer, reply.Requests = request.Term, trace.Yes, []*trace.Message{s.deliver(from, to, request)}
	s.deliver(to, from, reply)
}

func (s *script) vote(candidate, voter, term int, last trace.Position) {
	rpc := trace.NewRPC(trace.Vote)
	rpc.Term, rpc.Log = term, last
	s.accept(candidate, voter, rpc, trace.VoteReply)
}

func (s *script) replicate(leader, follower, term int, previous trace.Position, commit int, commands ...string) {
	rpc := trace.NewRPC(trace.Append)
	rpc.Term, rpc.Log, rpc.Commit = term, previous, commit
	for _, command := range commands {
		rpc.Entries = append(rpc.Entries, trace.Entry{Term: term, Command: command})
	}
	s.accept(leader, follower, rpc, trace.AppendReply)
}

// saved is a recording that was written and read again.
type saved struct {
	*sessionpb.RecordingSegment
	report    *ownraftpb.Report
	violation *rules.Violation
}

func (s *script) save(t *testing.T, emptyIndex int, findings ...diagnosis.Finding) saved {
	t.Helper()
	checker := rules.NewFor(&s.Trace, emptyIndex, rules.PersistFirst)
	for _, e := range s.Events {
		checker.Event(e)
	}
	var file bytes.Buffer
	found := diagnosis.Diagnosis{Violation: checker.Violation(), Findings: findings}
	if err := recordingfile.Write(&file, Build(Test{Program: "./raft\xff", Trace: &s.Trace, EmptyIndex: emptyIndex, Diagnosis: found})); err != nil {
		t.Fatal(err)
	}
	r, err := recordingfile.Read(&file)
	if err != nil {
		t.Fatal(err)
	}
	report := &ownraftpb.Report{}
	if err := proto.Unmarshal(r.Report, report); err != nil {
		t.Fatal(err)
	}
	return saved{r.Segments[0], report, checker.Violation()}
}

func (s saved) event(seq uint64) *sessionpb.Event { return s.Events[seq-s.Keyframe.Seq-1] }

func (s saved) descriptions() (all []string) {
	for _, e := range s.Events {
		if e.Description != "" {
			all = append(all, e.Description)
		}
	}
	return all
}

func (s saved) export(t *testing.T, format string) string {
	t.Helper()
	var out strings.Builder
	x, err := export.New(format, export.Selection{}, &out)
	if err != nil {
		t.Fatal(err)
	}
	x.Keyframe(s.Keyframe, nil)
	for _, e := range s.Events {
		x.Event(e)
	}
	if err := x.Close(); err != nil {
		t.Fatalf("%s: %v", format, err)
	}
	return out.String()
}

// lastIndexAt returns how long a node's log is drawn at an event.
func (s saved) lastIndexAt(node int, seq uint64) (last uint64) {
	for _, e := range s.Events {
		if log := e.GetLogInferred(); log != nil && e.StoreId == storeID(node) && e.Seq <= seq {
			last = log.LastIndex
		}
	}
	return last
}

func wantAll(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
}

func TestSentencesAndExportsCountEntriesAsTheProgramDoes(t *testing.T) {
	for _, empty := range []int{-1, 0, 1} {
		s := newScript(3)
		s.vote(0, 1, 1, trace.Position{})
		s.replicate(0, 1, 1, trace.Position{}, 0, "a")
		s.replicate(0, 1, 1, trace.Position{Index: 1, Term: 1}, 1)
		r, first := s.save(t, empty), fmt.Sprint(empty+1)
		wantAll(t, strings.Join(r.descriptions(), "\n"),
			"n1 votes for n0 in term 1 (inferred)", "The log of n1 reaches entry "+first+" of term 1", "n0 has heard n1 acknowledge entry "+first)
		wantAll(t, r.export(t, "mermaid"), "entry "+first+" of term 1", "takes entries up to "+first+" as committed", "leads term 1 (inferred)")
		wantAll(t, r.export(t, "json"), `"text":"{\"id\":0}"`, `"description":"n0 leads term 1 (inferred)"`)
		if got := r.Keyframe.Stores[0].IndexOffset; int(got) != empty {
			t.Errorf("the offset is %d, want %d", got, empty)
		}
	}
}

func TestALogIsReplacedFromWhereItDiffers(t *testing.T) {
	s, first := newScript(3), trace.Position{Index: 1, Term: 1}
	s.vote(0, 1, 1, trace.Position{})
	s.replicate(0, 1, 1, trace.Position{}, 0, "a")
	lost := trace.NewRPC(trace.Append)
	lost.Term, lost.Log, lost.Entries = 1, first, []trace.Entry{{Term: 1, Command: "b"}, {Term: 1, Command: "c"}}
	s.deliver(0, 2, lost)
	s.vote(1, 2, 2, first)
	s.replicate(1, 0, 2, first, 0, "d")
	var got []string
	for _, e := range s.save(t, 0).Events {
		if log := e.GetLogInferred(); log != nil && e.StoreId == 1 {
			got = append(got, fmt.Sprint(log.FirstIndex, log.Entries[0].Text, log.LastIndex))
		}
	}
	if want := []string{"1a1", "2b3", "2d2"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestARewrittenEntryDiffersInTheLogs(t *testing.T) {
	s := newScript(3)
	s.vote(0, 1, 1, trace.Position{})
	s.replicate(0, 1, 1, trace.Position{}, 0, "a")
	s.replicate(0, 1, 1, trace.Position{}, 0, "b")
	commands := map[uint64]string{}
	for _, e := range s.save(t, 0).Events {
		if log := e.GetLogInferred(); log != nil {
			commands[e.StoreId] += log.Entries[0].Text
		}
	}
	if commands[1] != "ab" || commands[2] != "a" {
		t.Errorf("the stores have had %v", commands)
	}
}

func TestAMessageThatArrivesAgainIsACopy(t *testing.T) {
	s := newScript(2)
	m := s.deliver(0, 1, trace.NewRPC(trace.Other))
	s.add(trace.Event{Kind: trace.Delivered, Node: 1, Message: m})
	r := s.save(t, 0)
	sent := r.event(r.Events[len(r.Events)-1].GetMessageDelivered().GetId())
	if sent.Text != m.Text || sent.GetMessageSent().GetMessage().GetCopyOf() != r.Events[0].Seq {
		t.Errorf("the last delivery is that of %v", sent)
	}
}

func TestALongTestKeepsItsEvidenceAndSaysWhatIsMissing(t *testing.T) {
	s := newScript(3)
	chatter := func(messages int) {
		for range messages {
			s.deliver(0, 1, trace.NewRPC(trace.Other))
			s.add(trace.Event{Kind: trace.Printed, Node: 1, Text: "chatter"})
		}
	}
	s.vote(0, 1, 1, trace.Position{})
	s.add(trace.Event{Kind: trace.Partitioned, Node: trace.None, Cut: []trace.Link{{From: 0, To: 2}}})
	chatter(30_000)
	s.add(trace.Event{Kind: trace.Printed, Node: 1, Text: "the last line before"})
	s.vote(2, 1, 1, trace.Position{})
	chatter(5_000)
	r := s.save(t, 0)
	if n := len(r.Events); n < 40_000 || n > 42_100 {
		t.Errorf("it has %d events", n)
	}
	found := r.report.Violation
	if r.event(found.Seq).GetViolation().GetCheck() != rules.OneVote.Name || r.violation.Evidence[0].Seq > 3 {
		t.Fatalf("the violation is %v", found)
	}
	for i, e := range r.violation.Evidence {
		shown := r.event(found.Evidence[i].Seq)
		if delivered := shown.GetMessageDelivered(); delivered != nil {
			shown = r.event(delivered.Id)
		}
		if want := s.Events[e.Seq].Message.Text; shown.Text != want {
			t.Errorf("evidence %d is %v, want %s", i, shown, want)
		}
	}
	if !slices.ContainsFunc(r.Events, func(e *sessionpb.Event) bool { return len(e.GetSettingsChanged().GetLinks()) == 1 }) {
		t.Error("the link that was cut in the missing part is not cut")
	}
	wantAll(t, strings.Join(r.report.Notes, "\n"), "it has only the evidence", "the test went on until 105.009 s")
	output := r.report.Outputs[1]
	after := slices.IndexFunc(output.Lines, func(l *ownraftpb.Line) bool { return l.Seq > found.Seq })
	if output.Lines[after-1].Text != "the last line before" || int(output.LinesBefore)+after != 30_001 {
		t.Errorf("stderr has %v before the violation, and lacks %d and %d lines", output.Lines[after-1], output.LinesBefore, output.LinesAfter)
	}
}

func TestNothingIsInferredFromMessagesThatAreNotUnderstood(t *testing.T) {
	for _, nodes := range []int{1, 9, NodesMax} {
		s := newScript(nodes)
		s.deliver(0, nodes-1, trace.NewRPC(trace.Unknown)).Text = "\xff" + strings.Repeat("界", 1<<20) + "end"
		for _, kind := range []trace.EventKind{trace.Paused, trace.Resumed, trace.Killed, trace.Restarted} {
			s.add(trace.Event{Kind: kind})
		}
		s.add(trace.Event{Kind: trace.Printed, Text: "\x1b[31mred\x1b[0m\t\u202e\x00\xff\r"})
		r := s.save(t, 0)
		if got, want := r.descriptions(), []string{"n0 is paused", "n0 is killed", "n0 is started again"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		wantAll(t, r.Events[0].Text, "界[… 3141636 B …]界", "界end")
		if got := r.report.Outputs[0].Lines[0].Text; got != "red\t���" {
			t.Errorf("the line is %q", got)
		}
	}
}

func TestAnExportedHistoryHasNoAccusationOfItsOwn(t *testing.T) {
	s := newScript(1)
	for _, op := range []trace.Operation{
		{Function: trace.Write, Value: "1", Result: trace.Done},
		{Function: trace.CompareAndSet, From: "7", Value: "2", Result: trace.Mismatch},
		{Function: trace.Write, Value: "3", Result: trace.Indefinite},
		{Function: trace.Read, Value: "3", Result: trace.Done},
		{Function: trace.Write, Value: "4", Result: trace.Failed},
		{Function: trace.Read, Value: "3", Result: trace.Done},
	} {
		s.add(trace.Event{Kind: trace.Called, Operation: &op})
		s.add(trace.Event{Kind: trace.Returned, Operation: &op})
	}
	r := s.save(t, 0)
	collector := history.NewCollector()
	for _, e := range r.Events {
		collector.Event(e)
	}
	if v := history.Check(collector.History(0)); v.Kind != sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE || v.Checked < 4 {
		t.Errorf("the verdict is %v", v)
	}
	for _, format := range export.Formats() {
		r.export(t, format)
	}
}

func TestALongLabKeepsItsFailureAndEvidenceOfEveryKind(t *testing.T) {
	s, finding := newScript(3), diagnosis.Finding{}
	s.Lab = true
	s.vote(0, 1, 1, trace.Position{})
	s.replicate(0, 1, 1, trace.Position{}, 0, "7")
	for kind := trace.Proposed; kind <= trace.Stuck; kind++ {
		finding.Evidence = append(finding.Evidence, rules.Evidence{Seq: len(s.Events)})
		s.add(trace.Event{Kind: kind, Text: "Start", Item: &trace.Item{Index: 1, Term: 1, Command: "7", Leads: true}})
	}
	for index := 1; index < 5; index++ {
		s.replicate(0, 1, 1, trace.Position{Index: index, Term: 1}, index, "8")
	}
	s.replicate(0, 1, 1, trace.Position{}, 0)
	for range 21_000 {
		s.deliver(0, 1, trace.NewRPC(trace.Other))
	}
	s.add(trace.Event{Kind: trace.Printed, Node: trace.None, Text: "a line"})
	s.add(trace.Event{Kind: trace.GaveUp, Node: trace.None, Text: "no\nagreement\n"})
	r := s.save(t, 0, finding)
	lab := r.report.Lab
	if lab.Failure.Text != "no agreement" || lab.Output.Lines[0].Text != "a line" || r.violation != nil {
		t.Fatalf("the report is %v", r.report)
	}
	for i, want := range []string{"command 7 for index 1", "leads term 1", "applies the command 7", "applies a snapshot", "gives n0", "saves", "calls Start"} {
		wantAll(t, r.event(lab.Findings[0].Evidence[i].Seq).Description, want)
	}
	wantAll(t, r.export(t, "json"), `"method":"Handle"`, "n0 has applied the commands up to index 1", "The test fails",
		"The log of n1 reaches entry 5", "n0 has heard n1 acknowledge entry 5")
}

func TestALabCanEndBeforeItHasServers(t *testing.T) {
	s := &script{trace.Trace{Lab: true}}
	if lab := s.save(t, 0).report.Lab; lab == nil || lab.Failure != nil {
		t.Errorf("a test that has passed is %v", lab)
	}
	s.add(trace.Event{Kind: trace.GaveUp, Node: trace.None})
	if s.save(t, 0).report.Lab.Failure == nil {
		t.Error("a failure without words is lost")
	}
}

func BenchmarkBuildLab(b *testing.B) {
	s, last := newScript(3), trace.Position{}
	s.Lab = true
	for s.vote(0, 1, 1, last); last.Index < 100_000; last = (trace.Position{Index: last.Index + 1, Term: 1}) {
		s.replicate(0, 1, 1, last, last.Index, "7")
		s.add(trace.Event{Kind: trace.Applied, Item: &trace.Item{Index: last.Index + 1, Command: "7"}})
	}
	for b.Loop() {
		Build(Test{Trace: &s.Trace})
	}
}

func BenchmarkBuild(b *testing.B) {
	for _, events := range []int{100_000, 1_000_000} {
		s, last := newScript(3), trace.Position{}
		for s.vote(0, 1, 1, last); len(s.Events) < events; last = (trace.Position{Index: last.Index + 1, Term: 1}) {
			s.replicate(0, 1, 1, last, last.Index, "a")
		}
		b.Run(fmt.Sprint(events), func(b *testing.B) {
			for b.Loop() {
				Build(Test{Trace: &s.Trace})
			}
		})
	}
}

func TestAFollowerIsNotDrawnWithTheEntryThatItLacks(t *testing.T) {
	empty, second := trace.Position{}, trace.Position{Index: 2, Term: 1}
	for name, c := range map[string]struct {
		play func(*script)
		want uint64
	}{
		"it has lost the entry": {func(s *script) {
			s.replicate(0, 1, 1, empty, 0, "a", "b")
			s.replicate(0, 1, 1, empty, 0, "a")
			request, reply := trace.NewRPC(trace.Append), trace.NewRPC(trace.AppendReply)
			request.Term, request.Log, request.Commit, request.Entries = 1, second, 0, []trace.Entry{{Term: 1, Command: "c"}}
			reply.Term, reply.Answer, reply.Requests = 1, trace.No, []*trace.Message{s.deliver(0, 1, request)}
			s.deliver(1, 0, reply)
		}, 1},
		"it has never had the entry": {func(s *script) {
			s.replicate(0, 2, 1, empty, 0, "a", "b")
			s.replicate(0, 1, 1, second, 0)
		}, 0},
	} {
		s := newScript(3)
		s.vote(0, 1, 1, empty)
		c.play(s)
		r := s.save(t, 0)
		if r.violation == nil {
			t.Fatalf("%s: nothing was found", name)
		}
		if got := r.lastIndexAt(1, r.report.Violation.Seq); got != c.want {
			t.Errorf("%s: its log is drawn up to index %d", name, got)
		}
		s.replicate(0, 1, 1, empty, 0, "a", "b")
		if got := s.save(t, 0).lastIndexAt(1, math.MaxUint64); got != 2 {
			t.Errorf("%s: after the entry has arrived, its log is drawn up to index %d", name, got)
		}
	}
}
