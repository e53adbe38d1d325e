package lab

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"
	"time"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/lab/checkout"
	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/lab/standin"
	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/testing/skip"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func contents(dir string) map[string]string {
	files := map[string]string{}
	_ = filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		text, _ := os.ReadFile(path)
		files[path] = string(text)
		return nil
	})
	return files
}

// build fails the test if the checkout has changed by its end.
func build(t testing.TB, dir string, race bool) *Analysis {
	t.Helper()
	root := filepath.Join(dir, "..", "..")
	before := contents(root)
	t.Cleanup(func() {
		if !maps.Equal(before, contents(root)) {
			t.Error("the checkout has changed")
		}
	})
	built, err := checkout.Build(t.Context(), must(checkout.Find(root)), t.TempDir(), race)
	if err != nil {
		t.Fatalf("%#v", err)
	}
	return &Analysis{Lab: built, Course: report.Course{Site: fstest.MapFS{}}}
}

func runOnce(t testing.TB, a *Analysis, test string, timeout time.Duration, ended func(*Ended)) {
	t.Helper()
	s := Series{
		Lab: a.Lab, Tests: []string{test}, Count: 1, Parallel: 1, Timeout: timeout, Scratch: t.TempDir(),
		Began: func(Job) {}, Ended: func(e *Ended) error { ended(e); return nil },
	}
	if err := s.Run(t.Context()); err != nil || len(contents(s.Scratch)) > 1 {
		t.Fatal(err, contents(s.Scratch))
	}
}

func run(t testing.TB, a *Analysis, test string) (o *Outcome) {
	t.Helper()
	runOnce(t, a, test, TimeoutDefault, func(e *Ended) { o = must(a.Check(e)) })
	return o
}

func lineOf(a *Analysis, file, text string) int {
	before, _, _ := strings.Cut(string(must(os.ReadFile(filepath.Join(a.Lab.Dir, file)))), text)
	return 1 + strings.Count(before, "\n")
}

// story returns what has happened at a node, apart from appends that arrive and what it saves.
func story(t *trace.Trace, node int) string {
	verbs := map[trace.EventKind]string{
		trace.Proposed: "proposed", trace.Reported: "reported", trace.Applied: "applied", trace.Restored: "restored", trace.Compacted: "compacted",
		trace.Killed: "killed", trace.Restarted: "restarted", trace.Lost: "lost", trace.Delivered: "got",
	}
	var steps []string
	for _, e := range t.Events {
		step := verbs[e.Kind]
		if e.Node != node || step == "" || e.Kind == trace.Delivered && e.Message.Method == "AppendEntries" {
			continue
		} else if e.Message != nil {
			step += fmt.Sprintf(" %s of %d", e.Message.Method, e.Message.From)
		} else if e.Item != nil && e.Item.Index != trace.None {
			step += strings.TrimSuffix(fmt.Sprintf(" %d=%s", e.Item.Index, e.Item.Command), "=")
		}
		steps = append(steps, step)
	}
	return strings.Join(steps, ", ")
}

func checkRecorded(t *testing.T, a *Analysis, year int) {
	o := run(t, a, "TestEverything3A")
	if r := o.Report; r.Result != report.Passed || len(r.Warnings) > 0 || !slices.Contains(r.Checked, "persist-before-reply") {
		t.Error(r.Text())
	}
	want := []string{
		"got RequestVote of 1, applied 1=101, proposed 1=101, reported, applied 2=102, compacted 2, proposed 2=102, got InstallSnapshot of 2, applied 3=103, proposed 3=103",
		"got RequestVote of 0, applied 1=101, applied 2=102, compacted 2, killed, restarted 2, applied 3=103",
		"applied 1=101, lost AppendEntries of 0, lost InstallSnapshot of 0, lost AppendEntries of 0, got InstallSnapshot of 0, restored 2, applied 3=103",
	}
	differences := strings.NewReplacer()
	if year == 2021 {
		differences = strings.NewReplacer("restarted 2", "restarted")
	} else if year < 2021 {
		differences = strings.NewReplacer("compacted 2, ", "", "got InstallSnapshot of 2, ", "", "lost InstallSnapshot of 0, ", "",
			"restarted 2", "restarted 0, applied 1=101, applied 2=102", "got InstallSnapshot of 0, restored 2", "applied 2=102")
	}
	for node := range want {
		if got, want := story(o.Recording.Trace, node), differences.Replace(want[node]); got != want {
			t.Errorf("S%d:\n got %s\nwant %s", node, got, want)
		}
	}
	processes := 0
	for _, e := range o.Recording.Trace.Events {
		var pid int
		if n, _ := fmt.Sscanf(e.Text, "process %d", &pid); n == 1 {
			if processes++; must(os.FindProcess(pid)).Signal(syscall.Signal(0)) == nil {
				t.Errorf("process %d is left", pid)
			}
		}
	}
	if (processes == 4) != (year == 2026) {
		t.Errorf("%d servers were processes", processes)
	}
}

func checkReported(t *testing.T, a *Analysis) {
	handler := report.Place{Name: "RequestVote", File: filepath.Join(a.Lab.Dir, "raft.go"), Line: lineOf(a, "raft.go", ") RequestVote(")}
	for test, said := range map[string]string{
		"TestTwoVotes3B": "", "TestTwoVotesNoticed3B": fmt.Sprintf("raft_test.go:%d: two leaders", lineOf(a, "raft_test.go", "two leaders")),
	} {
		r := run(t, a, test).Report
		if r.Rule == nil || *r.Rule != "one-vote-per-term" || r.Node != "S1" || *r.Handler != handler || r.Course.Said != said ||
			r.Course.Passed != (said == "") || !strings.HasSuffix(r.Stderr[len(r.Stderr)-1], " S1 votes") {
			t.Error(r.Text())
		}
	}
	r := run(t, a, "TestPanic3C").Report
	for _, want := range []string{
		"| panic: runtime error: index out of range [7]", fmt.Sprintf("raft.go:%d", lineOf(a, "raft.go", "Entries[7]")),
	} {
		if r.Result == report.Passed || !strings.Contains(r.Screen(), want) {
			t.Errorf("no %q in\n%s", want, r.Screen())
		}
	}
}

func TestEachLayoutIsRecordedAndReported(t *testing.T) {
	skip.Long(t)
	for _, year := range standin.Years {
		t.Run(fmt.Sprint(year), func(t *testing.T) {
			t.Parallel()
			a := build(t, must(standin.Write(t.TempDir(), year)), false)
			checkRecorded(t, a, year)
			checkReported(t, a)
		})
	}
}

func TestACheckoutAsAStudentHasChangedAndSavedItIsRecorded(t *testing.T) {
	t.Setenv("GOFLAGS", os.Getenv("GOFLAGS")+" -mod=mod") // Go would add the missing line to go.mod.
	root := filepath.Join(t.TempDir(), "my labs @ 100% 作业")
	dir := must(standin.Write(root, 2024, "go 1.12", "", "src/go.mod", "go.mod", "module 6.5840", "module example.org/mine", `"6.5840/`, `"example.org/mine/src/`,
		"for m := range messages {", "for { m, open := <-messages; if !open { return }", "question reqMsg) replyMsg", "question request) (named replyMsg)",
		" Make(", " NewNode(", "{ rf.disk.Compacted = index; rf.save() }", "bool { rf.disk.Compacted = index; rf.save(); return true }",
		"select { case e.ch <- question: }", "pass := func(r request) { e.ch <- r }; pass(question)",
		"reqMsg", "request", "endname", "id", "svcMeth", "called", "replyCh", "back"))
	for path, text := range contents(root) {
		if strings.HasSuffix(path, ".go") {
			must(0, os.WriteFile(path, []byte("\ufeff"+strings.ReplaceAll(text, "\n", "\r\n")), 0o666))
		}
	}
	a := build(t, dir, false)
	checkRecorded(t, a, 2024)
	checkReported(t, a)
}

func TestNoRecordIsLostWhetherTheJournalIsMappedOrAppendedTo(t *testing.T) {
	a := build(t, must(standin.Write(t.TempDir(), 2024)), false)
	defer func() { prepare = probe.Prepare }()
	for _, prepare = range []func(*os.File) error{probe.Prepare, func(f *os.File) error { return f.Truncate(probe.WordBytes) }} {
		checkRecorded(t, a, 2024)
		checkReported(t, a)
		events := run(t, a, "TestCrowd3D").Recording.Trace.Events
		if n := len(slices.DeleteFunc(events, func(e trace.Event) bool { return e.Kind != trace.Reported })); n != 15_000 {
			t.Errorf("%d calls were recorded", n)
		}
	}
}

func TestACheckoutThatHasLostItsGoModIsRecorded(t *testing.T) {
	t.Parallel()
	checkRecorded(t, build(t, must(standin.Write(t.TempDir(), 2022, "go.mod", "notes.txt")), false), 2022)
}

func TestASnapshotThatAChangedCondInstallSnapshotRefusesIsNotRestored(t *testing.T) {
	t.Parallel()
	a := build(t, must(standin.Write(t.TempDir(), 2022, "_ []byte) bool { return true", "_ []byte, id int) bool { return false", "Index, nil)", "Index, nil, 7)")), false)
	if got := story(run(t, a, "TestEverything3A").Recording.Trace, 2); !strings.HasSuffix(got, "got InstallSnapshot of 0, applied 3=103") {
		t.Error(got)
	}
}

func TestAFailureWithoutABrokenRuleIsExplained(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	a := build(t, must(standin.Write(t.TempDir(), 2025)), false)
	if r := run(t, a, "TestIdle3C").Report; r.Result != report.TestFailed || !strings.HasSuffix(r.Course.Said, ": nobody leads") || len(r.Findings) == 0 {
		t.Error(r.Text())
	}
	if r := run(t, a, "TestExit3C").Report; r.Result != report.TestFailed || !strings.Contains(r.Screen(), "no such entry") {
		t.Error(r.Text())
	}
	r := run(t, a, "TestDeadlock3D").Report
	if r.Findings[0].Name != diagnosis.NeverReturned || r.Handler == nil ||
		!strings.Contains(r.Screen(), fmt.Sprintf("raft.go:%d): 1 goroutine in sync.Mutex.Lock", lineOf(a, "raft.go", "// again"))) {
		t.Error(r.Text())
	}
	runOnce(t, a, "TestHang3D", time.Second/10, func(e *Ended) { r = must(a.Check(e)).Report })
	if r.Result != report.TestFailed || !r.Course.Hung || !strings.Contains(r.Screen(), "had not finished after 0.1 s") {
		t.Error(r.Text())
	}
}

func TestAServerWhoseProcessExitsIsNotTakenForStuck(t *testing.T) {
	t.Parallel()
	a := build(t, must(standin.Write(t.TempDir(), 2026, `"exit").propose(0, 101)`, `"exit").propose(0, 101); t.Fail()`)), false)
	a.Ignored = rules.Lab // The script commits without replies.
	if text := run(t, a, "TestExit3C").Report.Screen(); !strings.Contains(text, "process of S1 had ended") || !strings.Contains(text, "no such entry") {
		t.Error(text)
	}
}

func TestAnInterruptedRunIsStillChecked(t *testing.T) {
	t.Parallel()
	waits := filepath.Join(t.TempDir(), "waits")
	a := build(t, must(standin.Write(t.TempDir(), 2024, `t.Fatal("two leaders")`, fmt.Sprintf(`os.WriteFile(%q, nil, 0666); select {}`, waits))), false)
	ctx, interrupt := context.WithCancel(t.Context())
	go func() {
		for ticks := time.Tick(time.Millisecond); ctx.Err() == nil; <-ticks {
			if _, err := os.Stat(waits); err == nil {
				interrupt()
			}
		}
	}()
	var o *Outcome
	s := Series{
		Lab: a.Lab, Tests: []string{"TestTwoVotesNoticed3B"}, Count: 9, Parallel: 1, Timeout: TimeoutDefault, Scratch: t.TempDir(),
		Began: func(Job) {}, Ended: func(e *Ended) error { o = must(a.Check(e)); return nil },
	}
	if err := s.Run(ctx); !errors.Is(err, context.Canceled) || !o.Telling() || !strings.Contains(o.Report.Screen(), "was interrupted") {
		t.Error(err, o.Report.Text())
	}
}

func TestRecordingHidesNoDataRaceAndAddsNone(t *testing.T) {
	skip.Long(t)
	skip.WithoutTool(t, "gcc")
	t.Setenv("CGO_ENABLED", "1")
	t.Setenv("GORACE", "atexit_sleep_ms=0")
	a := build(t, must(standin.Write(t.TempDir(), 2024)), true)
	checkRecorded(t, a, 2024)
	if r := run(t, a, "TestRace3D").Report; r.Result != report.TestFailed || r.Findings != nil || !strings.Contains(r.Screen(), "| Previous write at") {
		t.Error(r.Text())
	}
}

func TestWhatCannotBeBuiltIsNamed(t *testing.T) {
	t.Parallel()
	for want, edits := range map[string][]string{
		"undefined: nothing":                   {"rf.disk.Last++", "nothing++"},
		"syntax error":                         {"func Encode(", "func Encode(("},
		"cannot find a method Server.dispatch": {"dispatch", "deliver"},
		"does not fit them (labrpc/labrpc.go":  {"on bool)       { n.on[end] = on }", "on interface{}) {}"},
	} {
		_, err := checkout.Build(t.Context(), must(standin.Write(t.TempDir(), 2024, edits...)), t.TempDir(), false)
		got := fmt.Sprint(err)
		if refusal, ok := errors.AsType[*checkout.CompileError](err); ok {
			got = strings.Join(refusal.Lines, "\n")
		}
		if !strings.Contains(got, want) || strings.Contains(got, "overlay") {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTheTimeLeftFollowsEachTestsOwnRuns(t *testing.T) {
	s, now := NewSummary(&Series{Tests: []string{"short", "long"}, Count: 11, Parallel: 2}), time.Now()
	for test, took := range map[string]time.Duration{"short": time.Second, "long": 9 * time.Second} {
		s.Add(&Ended{Job: Job{test, 1}, Took: took}, &Outcome{Report: &report.Report{Test: &report.Test{}, Lab: &report.Lab{}}})
	}
	s.Began(Job{"long", 2}, now)
	if ended, left := s.Progress(now.Add(4 * time.Second)); ended != 2 || left != 48*time.Second {
		t.Errorf("%d have ended, and %v is left", ended, left)
	}
}
