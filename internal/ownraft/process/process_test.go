//go:build unix

package process

import (
	"cmp"
	"errors"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"raftplay/internal/ownraft/tester"
)

// answerInit begins the script of a cluster's only node.
const answerInit = `read -r line; echo '{"src":"n1","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'; `

func shell(t *testing.T, script string) Program {
	program, err := Find("sh", []string{"-c", script})
	if err != nil {
		t.Fatal(err)
	}
	return program
}

var oneNode = tester.Config{Nodes: []string{"n1"}}

func TestANodeThatMisbehavesIsNamedWithItsLastLines(t *testing.T) {
	for _, c := range []struct {
		script, problem, lastLine string
		unreadMax                 time.Duration
	}{
		{script: `printf 'no line break' >&2; exit 3`, problem: "exited with code 3", lastLine: "no line break"},
		{script: answerInit + `kill -9 $$`, problem: "SIGKILL", lastLine: "init_ok"},
		{script: `echo "hello$(seq 1000)"`, problem: "not JSON", lastLine: "hello"},
		{script: `cat`, problem: "answered init to itself", lastLine: "init"},
		{script: `printf '\357\273\277{"src":"n1","dest":"c9","body":{}}\r\n\r\n \n'`, problem: "exited with code 0", lastLine: "c9"},
		{script: `cat /dev/zero`, problem: "a line of more than the limit of 8 MiB", lastLine: "…"},
		{script: answerInit + `cat /dev/zero >&2`, problem: "floods its standard error", lastLine: "…"},
		{script: answerInit + `yes ''`, problem: "floods its standard output", lastLine: "init_ok"},
		{script: answerInit + `sleep 600`, problem: "stopped reading", lastLine: "init_ok", unreadMax: time.Millisecond},
	} {
		_, err := Run(t.Context(), oneNode, Options{Program: shell(t, c.script), unreadMax: cmp.Or(c.unreadMax, time.Hour)})
		failure, ok := errors.AsType[*Failure](err)
		if !ok || !strings.Contains(failure.Problem, c.problem) || !strings.Contains(strings.Join(slices.Concat(failure.Stdout, failure.Stderr), "\n"), c.lastLine) {
			t.Errorf("%s: %v", c.script, err)
		}
	}
}

func TestAFileThatCannotRunIsExplained(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, c := range []struct {
		name, text, want string
		mode             os.FileMode
	}{
		{name: "no-such-program", want: "not found on the PATH"},
		{name: "./none", want: "no such file"},
		{name: "sh raft.sh", want: "without quotes"},
		{name: ".", want: "is a folder"},
		{name: "plain", text: "#!/bin/sh\n", mode: 0o600, want: "chmod +x"},
		{name: "crlf", text: "#!/usr/bin/env sh\r\n", want: "CRLF"},
		{name: "bom", text: "\ufeff#!/bin/sh\n", want: "byte order mark"},
		{name: "source", text: "import sys\n", want: "name its interpreter"},
		{name: "lost", text: "#!/no/python\n", want: "not found: #!/no/python"},
		{name: "with a space", text: "#!/bin/sh\nexit 7\n", want: "exited with code 7"},
	} {
		if c.text != "" {
			writeFile(t, c.name, c.text, cmp.Or(c.mode, 0o700))
		}
		for _, find := range []func(string, []string) (Program, error){Find, FindBinary} {
			program, err := find(c.name, nil)
			if err == nil {
				_, err = Run(t.Context(), oneNode, Options{Program: program})
			}
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%s: %v", c.name, err)
			}
		}
	}
}

func writeFile(t *testing.T, name, text string, mode os.FileMode) {
	if err := cmp.Or(os.WriteFile(name, []byte(text), mode), os.Chtimes(name, time.Time{}, time.Unix(1e9, 0))); err != nil {
		t.Fatal(err)
	}
}

func TestEarlierStateIsOutOfReachOrMentioned(t *testing.T) {
	t.Chdir(t.TempDir())
	writeFile(t, "raft.sh", "echo term >>n1.state; exit $(wc -l <n1.state)", 0o600)
	writeFile(t, "n1.state", "term\n", 0o600)
	program, _ := FindBinary("sh", []string{"raft.sh"})
	for range 2 {
		if result, err := Run(t.Context(), oneNode, Options{Program: program}); !strings.Contains(err.Error(), "code 1 ") || len(result.Notes) > 0 {
			t.Errorf("in a folder of its own: %v, %q", err, result.Notes)
		}
	}
	result, err := Run(t.Context(), oneNode, Options{Program: shell(t, ". ./raft.sh")})
	if !strings.Contains(err.Error(), "code 2 ") || !strings.Contains(strings.Join(result.Notes, ""), "n1.state") {
		t.Errorf("in the current folder: %v, %q", err, result.Notes)
	}
}

func TestAPausedNodeNeedNotReadAndCanBeRestarted(t *testing.T) {
	c := &cluster{Options: Options{Program: shell(t, "exec cat")}, events: newQueue[event](), children: make([]*child, 1)}
	defer c.stop()
	if err := c.start(0); err != nil {
		t.Fatal(err)
	}
	wantEcho := func(want string) {
		for {
			<-c.events.ready
			for _, e := range c.events.take(1) {
				if !e.child.killed {
					if e.child.spoke = true; e.text != want {
						t.Errorf("got %q, want %q", e.text, want)
					}
					return
				}
			}
		}
	}
	c.Send(0, "first")
	wantEcho("first")
	c.Pause(0)
	c.Send(0, "waits")
	if c.children[0].unreadFor(time.Minute); c.children[0].unreadFor(time.Hour) > 0 {
		t.Error("a pause counts as not reading")
	}
	c.Resume(0)
	wantEcho("waits")
	c.Pause(0)
	c.Send(0, "lost")
	c.Restart(0)
	c.Send(0, "again")
	wantEcho("again")
}
