package journal

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"raftplay/internal/ownraft/gobjson"
	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/trace"
)

type record = probe.Record

// server starts one of two. All its objects have the id, and its end to the other is named after that.
func server(node, id int64) []record {
	ends := []string{fmt.Sprint(id), fmt.Sprint(id)}
	ends[node] = "itself"
	return []record{
		{Kind: probe.Making, ID: id, A: node, B: id, Name: strings.Join(ends, "\n")}, {Kind: probe.ServerAdded, ID: id, Name: fmt.Sprint("server-0-", node)},
	}
}

func link(end string, on int64) record { return record{Kind: probe.Enabled, Name: end, A: on} }

type files struct {
	records, output []byte
	ticks           []record
}

// write returns a journal of records, texts and pauses. It begins with the servers 10 and 11.
func write(parts ...any) (journal files) {
	journal.records = make([]byte, probe.WordBytes)
	now := int64(time.Hour)
	for _, part := range append([]any{server(0, 10), server(1, 11), link("10", 1), link("11", 1), time.Second}, parts...) {
		records, _ := part.([]record)
		switch part := part.(type) {
		case string:
			journal.output = append(journal.output, part...)
		case time.Duration:
			now += int64(part)
			journal.ticks = append(journal.ticks, record{Kind: probe.Tick, Nanos: now, Printed: int64(len(journal.output))})
		case record:
			records = []record{part}
		}
		for _, r := range records {
			r.Nanos, r.Printed = now, int64(len(journal.output))
			b := make([]byte, r.Size())
			r.Encode(b)
			journal.records = append(journal.records, b...)
		}
	}
	return journal
}

func read(t *testing.T, journal files, exit Exit) *Run {
	run, err := Read(Journal{iotest.OneByteReader(bytes.NewReader(journal.records)), bytes.NewReader(journal.output), journal.ticks}, Service{AsksToInstall: true}, exit)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestOnlyWhatLivingServersDoIsInTheTrace(t *testing.T) {
	request, handling := record{Kind: probe.Requested, ID: 1, Name: "Raft.M10", A: 6}, record{Kind: probe.Handling, ID: 1, A: 11}
	handled, returned, failed := record{Kind: probe.Handled, ID: 1}, record{Kind: probe.Returned, ID: 1, A: 1}, record{Kind: probe.Returned, ID: 1}
	applied, saved := record{Kind: probe.Applied, ID: 10, A: 5}, record{Kind: probe.Saved, ID: 10, A: 7}
	overdue, done := record{Kind: probe.Overdue, ID: 10, A: int64(time.Hour)}, record{Kind: probe.OverdueDone, ID: 10, A: int64(time.Hour)}
	words := map[trace.EventKind]string{
		trace.Sent: "sent", trace.Delivered: "got", trace.Lost: "lost", trace.Killed: "killed", trace.Restarted: "restarted", trace.Partitioned: "cut",
		trace.Applied: "applied", trace.Restored: "restored", trace.Saved: "saved", trace.Stuck: "stuck",
	}
	for _, c := range []struct {
		name, want string
		parts      []any
	}{
		{"an RPC", "sent got sent got", []any{request, handling, handled, returned}},
		{"a handler that runs after Call has failed", "sent got sent lost", []any{request, failed, handling, handled}},
		{"a cut link", "cut sent lost saved", []any{link("10", 0), link("11", 0), request, saved, failed}},
		{"a request that reaches the old receiver", "sent killed restarted lost", []any{request, server(1, 21), handling, handled, failed}},
		{"a reply from the old receiver", "sent got killed restarted", []any{request, handling, server(1, 21), handled, failed}},
		{"a reply to the old sender", "sent got sent killed restarted lost", []any{request, handling, handled, server(0, 20), returned}},
		{"old goroutines", "killed restarted", []any{server(0, 20), request, failed, applied, saved}},
		{"old goroutines that are connected", "killed restarted zombie got sent lost", []any{server(0, 20), request, handling, handled, returned}},
		{"the cleanup", "sent got", []any{request, handling, record{Kind: probe.Finished}, handled, applied}},
		{"a record that was never completed", "applied", []any{record{ID: 10}, applied}},
		{"a limit", "saved", []any{saved, record{Kind: probe.Full}, applied}},
		{"the same state again", "saved", []any{saved, saved}},
		{"a refused snapshot", "applied", []any{record{Kind: probe.Offered, ID: 10, A: 9}, applied}},
		{"a command that a snapshot has overtaken", "restored", []any{record{Kind: probe.Offered, ID: 10, A: 9}, record{Kind: probe.Installed, ID: 10}, applied}},
		{"a call that never returns", "stuck saved", []any{saved, overdue}},
		{"a slow call", "saved", []any{saved, overdue, done}},
	} {
		var got []string
		for i, e := range read(t, write(c.parts...), Exit{}).Trace.Events {
			if got = append(got, words[e.Kind]); e.Kind == trace.Sent && e.Message.Zombie {
				got[i] = "zombie"
			}
			if e.Seq != i || e.Kind == trace.Sent && e.Message.Seq != i {
				t.Errorf("%s: event %d has the wrong number", c.name, i)
			}
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: got %v, want %s", c.name, got, c.want)
		}
	}
}

func TestTheReasonOfAFailureIsFoundAmongOtherLines(t *testing.T) {
	const (
		verdict  = "--- FAIL: TestX (1s)\nFAIL\n"
		panicked = "panic: oh\n\ngoroutine 7 [running]:\nraft.f()\n\t/raft.go:1 +0x1"
		race     = "WARNING: DATA RACE\nRead at 0x1\n\nPrevious write"
	)
	for _, c := range []struct {
		said, crash string
		parts       []any
	}{
		{"config.go:5: no leader", "", []any{"    a_test.go:1: a remark\n    config.go:5: no leader\n", record{Kind: probe.Finished}, time.Second, "mine\n", verdict}},
		{"config.go:5: no leader", "", []any{"no line break    config.go:5: no leader\r\n12:00:00 raft.go:9: mine\n", verdict}},
		{"raft_test.go:8: no leader", "", []any{"Fatal: no ", time.Duration(0), "leader\n        /src/raft1/test.go:5\n        /src/raft1/raft_test.go:8\n", verdict}},
		{"apply error: out of order", "", []any{"12:00:00 apply error: out of order\nmine\n"}},
		{"12:00:00 my own exit", "", []any{"12:00:00 my own exit"}},
		{"It exited.", "", []any{"panic: only a word of mine\n", verdict}},
		{"panic: oh", panicked, []any{"no line break ", panicked}},
		{"config.go:5: no leader", "", []any{strings.Repeat(". ", 3000), "    config.go:5: no leader\n", verdict}},
		{"It exited.", "", []any{"Test (3A): an election ...\n"}},
		{"panic: oh", panicked, []any{panicked, "\n\ngoroutine 8 [sleep]:\n"}},
		{"no leader", panicked, []any{race, "\n", raceBorder, "\n", panicked, "\nanother process\nFatal: no leader\n", verdict}},
		{"testing.go:1: race detected", race, []any{strings.Repeat(raceBorder+"\n"+race+"\n"+raceBorder+"\n", 2), "    testing.go:1: race detected\n", verdict}},
	} {
		run := read(t, write(c.parts...), Exit{Failure: "It exited."})
		last := run.Trace.Events[len(run.Trace.Events)-1]
		if run.Said != c.said || strings.Join(run.Crash, "\n") != c.crash || last.Kind != trace.GaveUp || last.At != time.Second {
			t.Errorf("%v: said %q at %v, with %q", c.parts, run.Said, last.At, run.Crash)
		}
	}
}

func TestTheCoursesWarningsArePassedOn(t *testing.T) {
	notes := read(t, write("warning: mine\n", "warning: term changed without failures  ... Passed\n", "labgob error: a field\n"), Exit{}).Notes
	if len(notes) != 2 || !strings.HasSuffix(notes[0], "without failures") || !strings.HasSuffix(notes[1], "labgob error: a field") {
		t.Errorf("%q", notes)
	}
}

func TestAJournalCanEndAnywhere(t *testing.T) {
	long := strings.Repeat("x", 100)
	journal := write("one\n", record{Kind: probe.Applied, ID: 10, A: 1, Data: []byte(`"` + long + `"`)}, "two")
	size := len(journal.records)
	padded := append(journal.records, make([]byte, 20)...)
	for end := range padded {
		journal.records = padded[:end]
		got, want := "", "onetwo"
		for _, e := range read(t, journal, Exit{}).Trace.Events {
			if got += e.Text; e.Kind == trace.Applied {
				got += e.Item.Command
			}
		}
		if end >= size {
			want = "one" + gobjson.String(long) + "two"
		}
		if got != want {
			t.Errorf("%d of %d bytes: %s", end, size, got)
		}
	}
}
