package lab

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftplay/server/internal/ownraft/report"
	"raftplay/server/internal/ownraft/rules"
	"raftplay/server/internal/ownraft/trace"
)

// handler returns the handler that went wrong, or else the last one of the node at fault that the evidence shows at work, or nil.
func (a *Analysis) handler(t *trace.Trace, v *rules.Violation) *report.Place {
	if v.Cause > 0 {
		return a.function(t.Events[v.Cause])
	}
	if v.Cause == trace.None {
		return nil
	}
	for _, step := range slices.Backward(v.Evidence) {
		if e := t.Events[step.Seq]; e.Node == v.Node && e.Message != nil && (e.Kind == trace.Sent) == (e.Message.Request != nil) {
			return a.function(e)
		}
	}
	return nil
}

// function returns the one that a message or a Stuck call belongs to, or nil.
func (a *Analysis) function(e trace.Event) *report.Place {
	name := e.Text
	if e.Message != nil {
		name = e.Message.Method
	}
	if f, found := a.Lab.Functions[name]; found {
		return &report.Place{Name: name, File: shortPath(f.File), Line: f.Line}
	}
	return nil
}

// shortPath is relative to the current folder if the file is in it.
func shortPath(file string) string {
	here, _ := os.Getwd()
	here, _ = filepath.EvalSymlinks(here)
	if relative, err := filepath.Rel(here, file); err == nil && filepath.IsLocal(relative) {
		return relative
	}
	return file
}

// pathEnd returns the folder and the name of a file, which is what a stack has even with -trimpath.
func pathEnd(file string) string {
	return filepath.Join(filepath.Base(filepath.Dir(file)), filepath.Base(file))
}

var (
	// waiting matches the states of a deadlock. To wait for a condition or a timer is usual.
	waiting = regexp.MustCompile(`^goroutine \d+ \[(chan send|chan receive|select|semacquire|sync\.[\w.]+|sleep|runnable)`)
	frame   = regexp.MustCompile(`(?m)^.*?\.(?:\(.*?\)\.)?([^/()\n]+)\([^()\n]*\)\n\t(.+):(\d+)`)
)

// blocked returns the student's lines at which goroutines wait for a lock or to send, or at which a call of the test waits for anything.
// Those that may hold the lock come first.
func (a *Analysis) blocked(stacks string) (lines []report.Blocked) {
	const linesMax = 6
	own := map[string]string{}
	for _, f := range a.Lab.Functions {
		own[pathEnd(f.File)] = f.File
	}
	locks := func(state string) bool { return state == "semacquire" || strings.HasSuffix(state, "Lock") }
	depths := map[report.Place]int{}
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		state := waiting.FindStringSubmatch(stack)
		called := strings.Contains(stack, ").dispatch(") || strings.Contains(stack, "raftplayprobe.")
		if state == nil || !called && !locks(state[1]) && state[1] != "chan send" {
			continue
		}
		frames := slices.DeleteFunc(frame.FindAllStringSubmatch(stack, -1), func(f []string) bool { return own[pathEnd(f[2])] == "" })
		if len(frames) == 0 {
			continue
		}
		at := report.Place{Name: frames[0][1], File: own[pathEnd(frames[0][2])]}
		at.Line, _ = strconv.Atoi(frames[0][3])
		if _, seen := depths[at]; !seen {
			lines = append(lines, report.Blocked{Place: at, State: state[1]})
		}
		if depths[at] = max(depths[at], len(frames)); !locks(state[1]) {
			depths[at] = len(stacks)
		}
		lines[slices.IndexFunc(lines, func(b report.Blocked) bool { return b.Place == at })].Goroutines++
	}
	slices.SortStableFunc(lines, func(a, b report.Blocked) int {
		return cmp.Or(cmp.Compare(depths[b.Place], depths[a.Place]), cmp.Compare(a.Goroutines, b.Goroutines))
	})
	lines = lines[:min(len(lines), linesMax)]
	for i := range lines {
		lines[i].File = shortPath(lines[i].File)
	}
	return lines
}
