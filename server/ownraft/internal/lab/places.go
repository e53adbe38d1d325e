package lab

import (
	"cmp"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftplay/server/ownraft/internal/report"
	"raftplay/server/ownraft/internal/trace"
)

// handler returns the one that has got a request, or nil.
func (a *Analysis) handler(request *trace.Message) *report.Place {
	if request == nil {
		return nil
	}
	return a.function(trace.Event{Message: request})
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
	resolved, _ := filepath.EvalSymlinks(here)
	for _, dir := range []string{here, resolved} {
		if relative, err := filepath.Rel(dir, file); err == nil && filepath.IsLocal(relative) {
			return relative
		}
	}
	return file
}

// pathEnd returns the folder and the name of a file, which is what a stack has even with -trimpath.
func pathEnd(file string) string {
	return filepath.Join(filepath.Base(filepath.Dir(file)), filepath.Base(file))
}

var (
	state = regexp.MustCompile(`^goroutine \d+ \[([^,\]]+)`)
	// called matches a handler, or a call from the test.
	called = regexp.MustCompile(`\)\.dispatch\(|raftplayprobe\.|\.Make\(`)
	frame  = regexp.MustCompile(`(?m)^.*?\.(?:\(.*?\)\.)?([^/()\n]+)\([^()\n]*\)\n\t(.+):(\d+)`)
)

// suspicion returns what a goroutine waits in, and how likely it is to hold up the others. That is 0 for a usual wait, as for a timer.
// depth is its number of the student's functions, any of which may have taken the lock before.
func suspicion(stack string, depth int) (waitsIn string, rank int) {
	switch match := state.FindStringSubmatch(stack); {
	case match == nil || depth == 0:
		return "", 0
	case match[1] == "semacquire" || strings.HasSuffix(match[1], "Lock"):
		return match[1], 1 + depth
	case strings.Contains(stack, "ClientEnd).Call("):
		return "Call", 1
	case strings.HasPrefix(match[1], "chan send") || called.MatchString(stack):
		return match[1], math.MaxInt
	}
	return "", 0
}

// blocked returns the student's lines at which goroutines wait, the most suspicious first.
func (a *Analysis) blocked(stacks string) (lines []report.Blocked) {
	const linesMax = 8
	own := map[string]string{}
	for _, f := range a.Lab.Functions {
		own[pathEnd(f.File)] = shortPath(f.File)
	}
	ranks := map[report.Place]int{}
	for stack := range strings.SplitSeq(stacks, "\n\n") {
		frames := slices.DeleteFunc(frame.FindAllStringSubmatch(stack, -1), func(f []string) bool { return own[pathEnd(f[2])] == "" })
		waitsIn, rank := suspicion(stack, len(frames))
		if rank == 0 {
			continue
		}
		at := report.Place{Name: frames[0][1], File: own[pathEnd(frames[0][2])]}
		at.Line, _ = strconv.Atoi(frames[0][3])
		if ranks[at] == 0 {
			lines = append(lines, report.Blocked{Place: at, State: waitsIn})
		}
		ranks[at] = max(ranks[at], rank)
		lines[slices.IndexFunc(lines, func(b report.Blocked) bool { return b.Place == at })].Goroutines++
	}
	slices.SortStableFunc(lines, func(a, b report.Blocked) int {
		return cmp.Or(cmp.Compare(ranks[b.Place], ranks[a.Place]), cmp.Compare(a.Goroutines, b.Goroutines))
	})
	return lines[:min(len(lines), linesMax)]
}
