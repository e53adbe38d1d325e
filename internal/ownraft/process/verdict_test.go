//go:build unix

package process

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/tester"
	"raftplay/internal/ownraft/trace"
)

// printTraceback prints one, and then more lines than a node's last lines have.
const printTraceback = `printf 'Traceback (most recent call last):\n  File "raft.py", line 9, in <module>\nKeyError: 7\n' >&2; seq 500 >&2; `

func TestATracebackReplacesTheGuessAtADeadlock(t *testing.T) {
	for _, c := range []struct {
		script, problem        string
		shown, noted, deadlock bool
	}{
		{script: printTraceback + answerInit + `sleep 600`, problem: "stopped reading", shown: true, noted: true},
		{script: printTraceback + `exit 1`, problem: "exited with code 1", shown: true, noted: true},
		{script: printTraceback + `echo hello; sleep 600`, problem: "not JSON", noted: true},
		{script: answerInit + `sleep 600`, problem: "stopped reading", deadlock: true},
	} {
		result, err := Run(t.Context(), oneNode, Options{Program: shell(t, c.script), unreadMax: time.Millisecond})
		problem := fmt.Sprint(err)
		shown, noted := slices.Contains(result.Crash, "KeyError: 7"), strings.Contains(fmt.Sprint(result.Notes), "KeyError: 7")
		if !strings.Contains(problem, c.problem) || strings.Contains(problem, "deadlock") != c.deadlock || shown != c.shown || noted != c.noted {
			t.Errorf("%s: %v, %q, %q", c.script, err, result.Crash, result.Notes)
		}
	}
}

func TestATracebackIsShownWithAStallAndOtherwiseOnlyNoted(t *testing.T) {
	c := &cluster{Options: Options{Program: shell(t, printTraceback)}, events: newQueue[event](), children: make([]*child, 2)}
	for node := range c.children {
		if err := c.start(node); err != nil {
			t.Fatal(err)
		}
		<-c.children[node].stderr.ended
	}
	c.stop()
	stuck := &tester.NodeError{Node: 1, Problem: stoppedReading}
	for _, test := range []struct {
		violation *rules.Violation
		err       error
		shown     bool
		node      int
	}{
		{violation: &rules.Violation{Rule: rules.Progress}, shown: true},
		{violation: &rules.Violation{Rule: rules.Progress}, err: stuck, shown: true, node: 1},
		{violation: &rules.Violation{Rule: rules.OneVote}},
		{},
	} {
		result := &tester.Result{Trace: &trace.Trace{Nodes: []string{"n1", "n2"}}, Violation: test.violation}
		err := c.conclude(result, test.err)
		notes := fmt.Sprint(result.Notes)
		if err != nil || (result.Crash != nil) != test.shown || result.CrashNode != test.node || !strings.Contains(notes, "2 tracebacks") || strings.Contains(notes, "deadlock") {
			t.Errorf("%+v: %v, %+v", test, err, result)
		}
	}
}
