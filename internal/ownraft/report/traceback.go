package report

import (
	"fmt"
	"slices"
)

// layOutTraceback shows what a node of a test has printed. A long one keeps both ends, since languages differ in where the cause is.
func (r *Report) layOutTraceback(s *screen, level brevity) {
	if r.CrashNode == "" {
		return
	}
	linesMax := 24
	if level >= fewLogLines {
		linesMax = 12
	}
	lines := r.Crash
	if len(lines) > linesMax+1 {
		lines = slices.Concat(lines[:linesMax/2], []string{"…"}, last(lines, linesMax/2))
	}
	s.quote(fmt.Sprintf("%s has printed this traceback or panic:", r.CrashNode), lines)
}

// besideTraceback returns the node's last lines that are not part of the Crash.
func (r *Report) besideTraceback() []string {
	return slices.DeleteFunc(slices.Clone(r.Stderr), func(line string) bool { return slices.Contains(r.Crash, line) })
}
