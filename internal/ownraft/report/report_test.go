package report

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"
	"unicode"

	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

var course = Course{URL: "http://127.0.0.1:8080/", Site: fstest.MapFS{"lessons/en/14-forgotten-vote.md": {Data: []byte("# A lost vote\n\nText")}}}

var nothing diagnosis.Diagnosis

// violated returns a report with six messages as evidence, in which everything from a node contains a text.
func violated(text string) *Report {
	t := &trace.Trace{Nodes: []string{"n1", "n2"}}
	v := &rules.Violation{Rule: rules.OneVote, Node: 1, What: "n2 voted twice: " + text}
	for i := range 6 {
		t.Add(trace.Event{Kind: trace.Printed, Node: 1, Text: fmt.Sprint("before ", i, text)})
		t.Add(trace.Event{Kind: trace.Printed, Node: 0, Text: "elsewhere"})
		v.Seq = t.Add(trace.Event{Kind: trace.Sent, Node: 1, Message: &trace.Message{From: 1, Text: `{"body": {"type": "` + text + `"}}`}}).Seq
		v.Evidence = append(v.Evidence, rules.Evidence{Seq: v.Seq, Note: "n2 votes"})
	}
	t.Add(trace.Event{At: time.Second, Kind: trace.Printed, Node: 1, Text: "afterwards"})
	coverage := rules.Coverage{Checked: rules.All[:1], Unchecked: []rules.Unchecked{{Rule: rules.Progress, Reason: "no time"}}, NeverArose: []rules.Situation{"a restart"}}
	return New(Test{Dialect: slices.Repeat([]string{"votes are " + text}, 4), Repeat: "raftplay test"}, t, diagnosis.Diagnosis{Violation: v}, coverage, course)
}

func wantAll(t *testing.T, text string, wanted ...string) {
	t.Helper()
	for _, want := range wanted {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
}

func TestAViolationIsExplained(t *testing.T) {
	text := violated("x").Screen()
	wantAll(t, text, "n2 broke the rule one-vote-per-term", "voted twice", rules.OneVote.Statement, "§5.2", rules.OneVote.Consequence, "n2 → n1: n2 votes",
		`{"body": {"type": "x"}}`, "| before 5", `"A lost vote"`, "/#learn/14-forgotten-vote", "votes are x", "progress: no time", "a restart")
	if strings.Contains(text, "elsewhere") || strings.Contains(text, "afterwards") {
		t.Errorf("lines of another node or time in\n%s", text)
	}
}

func TestLongTextsFitOneScreen(t *testing.T) {
	text, used := violated(strings.Repeat("long ", 10_000)).Screen(), 0
	for line := range strings.Lines(text) {
		used += max(1, (length(line)+columns-2)/columns)
	}
	if used > rows {
		t.Errorf("%d rows:\n%s", used, text)
	}
}

func TestANodesTextStaysText(t *testing.T) {
	const text = "\x1b[2J\r\u009b\u202e\x7f\U000e0041中"
	r := violated(text + "\xff")
	var object strings.Builder
	var read Report
	if r.WriteJSON(&object) != nil || json.Unmarshal([]byte(object.String()), &read) != nil || !strings.Contains(read.What, text) {
		t.Errorf("the text is not in %s", &object)
	}
	wantAll(t, r.Screen(), `\x1b[2J\r\u009b\u202e\x7f\U000e0041中\xff`)
	if all := r.Screen() + r.LastLines() + object.String(); strings.ContainsFunc(all, func(c rune) bool { return c != '\n' && !unicode.IsGraphic(c) }) {
		t.Errorf("a control character in %q", all)
	}
}

func TestALongTracebackComesFirstAndKeepsBothEnds(t *testing.T) {
	crash := strings.Split("panic: nil map\n"+strings.Repeat("frame\n", 50)+"created by main", "\n")
	failed := &Report{Stdout: []string{"a message"}, Stderr: slices.Concat(crash, []string{"exit status 2"}), Crash: crash, CrashNode: "n2"}
	const beginning = "n2 has printed this traceback or panic:\n  | panic: nil map\n"
	if text := failed.LastLines(); !strings.HasPrefix(text, beginning) || strings.Count(text, "nil map") > 1 {
		t.Error(text)
	}
	wantAll(t, failed.LastLines(), "created by main", "exit status 2")
	stalled := violated("x")
	stalled.Crash, stalled.CrashNode = crash, "n2"
	wantAll(t, stalled.Screen(), " s.\n"+beginning, "created by main\nWhat ")
	var object strings.Builder
	if err := stalled.WriteJSON(&object); err != nil {
		t.Fatal(err)
	}
	wantAll(t, object.String(), `"crash":["panic: nil map",`, `"crashNode":"n2"`)
}

func TestALabsReportIsOneJSONObject(t *testing.T) {
	r := &Report{Diagnosis: Diagnosis{Findings: []Finding{{Name: "no-leader"}}}}
	r.AddLab(Lab{Handler: &Place{}, Blocked: []Blocked{{}}, Crash: []string{"panic: nil map"}, Output: "output.txt"}, &trace.Trace{})
	var text strings.Builder
	if err := r.WriteJSON(&text); err != nil {
		t.Fatal(err)
	}
	var object map[string]any
	if err := json.Unmarshal([]byte(text.String()), &object); err != nil {
		t.Fatal(err)
	}
	for _, field := range []string{"course", "handler", "findings", "blocked", "crash", "output"} {
		if object[field] == nil {
			t.Errorf("%s lacks %s", &text, field)
		}
	}
}

func TestAShortenedMessageKeepsItsFields(t *testing.T) {
	message := `{"body": {"payload": {"entries": [[1,"first"],` + strings.Repeat(`[2,"中"],`, 300) + `[3,"last"]], "prev": {"index": 7, "term": 1}, "data": {` +
		strings.Repeat(`"k":1,`, 300) + `"z":1}, "commit": 5, "pad": "` + strings.Repeat("x", 900) + `"}}}`
	short := shortenMessage(message, 200)
	wantAll(t, short, `"entries": [[1,"first"]`, `[3,"last"]], "prev": {"index": 7, "term": 1}`, `"commit": 5`)
	if length(short) != 200 {
		t.Errorf("%d characters: %s", length(short), short)
	}
}

func TestAPassSaysFirstIfItMeansLittle(t *testing.T) {
	run := &trace.Trace{Nodes: []string{"n1", "n2", "n3"}}
	run.Add(trace.Event{Kind: trace.Sent, Message: &trace.Message{}})
	all := rules.Coverage{Checked: rules.All}
	for want, r := range map[string]*Report{
		"1 of 2 messages were not understood": New(Test{Messages: 2, Requests: 9, Served: 9}, run, nothing, all, course),
		"Only 1 of 99 requests":               New(Test{Messages: 99, Requests: 99, Served: 1}, run, nothing, all, course),
		"Some rules were off":                 New(Test{Messages: 99}, run, nothing, rules.Coverage{Checked: rules.All, Unchecked: []rules.Unchecked{{Rule: rules.OneVote, Reason: "the replies were not understood"}}}, course),
		"Only 0 of 1 rules":                   New(Test{Messages: 99}, run, nothing, rules.Coverage{Unchecked: []rules.Unchecked{{Rule: rules.OneVote}}}, course),
	} {
		wantAll(t, r.Screen(), "Nothing was found, BUT THE TEST WAS INCOMPLETE.\nWarning      "+want)
	}
	wantAll(t, New(Test{Messages: 99, Requests: 99, Served: 20}, run, nothing, all, course).Screen(), "Nothing was found.\n")
}

func TestAPassSaysFirstIfNobodyWasElected(t *testing.T) {
	stalled := diagnosis.Diagnosis{Findings: []diagnosis.Finding{{Name: "no-election", Node: trace.None, What: "Nobody campaigned."}}}
	r := New(Test{Messages: 99}, &trace.Trace{Nodes: []string{"n1", "n2"}}, stalled, rules.Coverage{Checked: rules.All}, course)
	wantAll(t, r.Screen(), "No rule was broken, BUT THE CLUSTER STALLED.\n", "Nobody campaigned.")
}

func TestAFaultOfFormIsShownWithAnyResultAndLeavesATestComplete(t *testing.T) {
	passed := New(Test{Messages: 99, Requests: 99, Served: 20}, &trace.Trace{Nodes: []string{"n1"}}, nothing, rules.Coverage{Checked: rules.All}, course)
	for want, r := range map[string]*Report{"Nothing was found.\n": passed, "broke the rule": violated("x")} {
		r.WarnOfForm([]string{"n1 sent an extra field."})
		wantAll(t, r.Screen(), want, "Warning      n1 sent an extra field.")
	}
}
