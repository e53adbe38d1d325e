package process

import (
	"regexp"
	"slices"
	"strings"
	"time"
)

// traceback is a stack trace or a panic that a node has printed. The node may have caught it, and be correct.
type traceback struct {
	lines []string
	// cause is the line that says what went wrong.
	cause   string
	gravity gravity
	printed time.Time
}

// gravity is what a traceback's own text says about its effect.
type gravity int

const (
	maybeCaught gravity = iota
	endsThread
	endsMainThread
)

// language is how one runtime prints a traceback.
type language struct {
	start *regexp.Regexp
	// preface matches the line before the start, if that belongs to it. proof matches a later line without which it is only a log line.
	// Both may be nil.
	preface, proof *regexp.Regexp
	// continues reports whether a line belongs to those so far.
	continues func(lines []string, line string) bool
	// causeAt is the position of the cause among the lines from the start on, or else atEnd or inPreface.
	causeAt int
}

const (
	atEnd     = -2
	inPreface = -1
)

var (
	pythonStart = regexp.MustCompile(`Traceback \(most recent call last\):$`)
	pythonChain = regexp.MustCompile(`^(During handling of the above exception|The above exception was the direct cause)`)
	// pythonClass matches the name of any exception, but also a log line such as "Leader: n1". pythonError is unmistakable.
	pythonClass = regexp.MustCompile(`^([\w<>]+\.)*[A-Z]\w*[a-z]\w*(: |$)`)
	pythonError = regexp.MustCompile(`^[\w<>.]*(Error|Exception)(: |$)`)

	goHeading = regexp.MustCompile(`^goroutine \d+ .*\]:$`)
	goLine    = regexp.MustCompile(`^(\t|\[signal |goroutine \d+ |created by |[\w./-]+(\.\(\*?\w+\))?[\w.\[\]]*\(.*\)$)`)
	// atFrame is a frame of Java, C# or JavaScript.
	atFrame = regexp.MustCompile(`^\s+at ([\w$<>/@-]+\.[\w.$<>/@\[\]-]+\(|.*([/\\]|node:|\[eval\]).*:\d+:\d+\)?( \{)?$|.*\(<anonymous>\)$)`)
	atLine  = regexp.MustCompile(`^(\s+at |\s*(Caused by|Suppressed): |\s+\.\.\. \d+ )`)

	rubyLine = regexp.MustCompile(`^\s+from .*:\d+`)
	rustLine = regexp.MustCompile(`^(\s|stack backtrace:|note: )`)
)

// languages has the least distinctive start last.
var languages = []*language{
	{start: pythonStart, preface: regexp.MustCompile(`Exception in thread .*:$`), continues: continuesPython, causeAt: atEnd},
	{start: regexp.MustCompile(`thread '.*'( \(\d+\))? panicked at .*:\d+:\d+:$`), continues: continuesRust, causeAt: 1},
	{start: regexp.MustCompile(`thread '.*'( \(\d+\))? (panicked at|has overflowed its stack)`), continues: matching(rustLine)},
	{start: regexp.MustCompile(`panic: |fatal error: `), proof: goHeading, continues: matching(goLine)},
	// Go's debug.PrintStack, after a line of the program's own.
	{start: regexp.MustCompile(`goroutine \d+ \[running\]:$`), preface: regexp.MustCompile(`(?i)panic|recover`), continues: matching(goLine), causeAt: inPreface},
	{start: regexp.MustCompile("^\\S.*:\\d+:in [`'].*': "), preface: regexp.MustCompile(`terminated with exception`), continues: matching(rubyLine)},
	{start: regexp.MustCompile(`(Error|Exception)\b`), proof: atFrame, continues: matching(atLine)},
}

// hints spare most lines the patterns. Every start has one.
var hints = []string{"Traceback", "panic", "overflowed", "fatal error", "[running]", ":in ", "Error", "Exception"}

var (
	mainThreadEnded = regexp.MustCompile(`^(panic: |fatal error: |Exception in thread "main"|thread 'main'|.*Traceback .*\n.*, in <module>)`)
	threadEnded     = regexp.MustCompile(`^.*(Exception in thread |terminated with exception|thread '.*panicked)`)
)

func matching(pattern *regexp.Regexp) func([]string, string) bool {
	return func(_ []string, line string) bool { return pattern.MatchString(line) }
}

func continuesPython(lines []string, line string) bool {
	switch last := lines[len(lines)-1]; {
	case pythonChain.MatchString(last):
		return pythonStart.MatchString(line)
	case pythonError.MatchString(last):
		return pythonChain.MatchString(line)
	case pythonClass.MatchString(last):
		return pythonChain.MatchString(line) || pythonError.MatchString(line) || strings.HasPrefix(line, `  File "`)
	}
	return strings.HasPrefix(line, "  ") || pythonClass.MatchString(line)
}

// continuesRust takes any second line, which is the panic's message.
func continuesRust(lines []string, line string) bool {
	return len(lines) == 1 || rustLine.MatchString(line)
}

const (
	// foreignLinesMax is how many other lines may come between two of a traceback, as other threads log on.
	foreignLinesMax = 5
	// A long traceback keeps its first and its last lines, since languages differ in where the cause is.
	firstLinesMax, tracebackLinesMax = 60, 100
)

// tracebacks finds those in one life of a node. It keeps two, however many there are.
type tracebacks struct {
	// gravest is the first of those that have ended the most. Of those that may have been caught, it is the last.
	gravest, last *traceback
	count         int

	previous string
	open     *draft
}

// draft is a traceback that may go on.
type draft struct {
	*language
	// before has the preface, if there is one.
	before, lines []string
	proven        bool
	foreignLines  int
	printed       time.Time
}

// take takes a line of standard error that is not blank.
func (t *tracebacks) take(line string) {
	previous := t.previous
	t.previous = line
	if d := t.open; d != nil && d.continues(d.lines, line) {
		d.add(line)
	} else if l := startedBy(line); l != nil {
		t.finish()
		t.open = &draft{language: l, lines: []string{line}, proven: l.proof == nil, printed: time.Now()}
		if l.preface != nil && l.preface.MatchString(previous) {
			t.open.before = []string{previous}
		}
	} else if d != nil {
		d.foreignLines++
		if d.foreignLines > foreignLinesMax {
			t.finish()
		}
	}
}

func startedBy(line string) *language {
	if !slices.ContainsFunc(hints, func(hint string) bool { return strings.Contains(line, hint) }) {
		return nil
	}
	for _, l := range languages {
		if l.start.MatchString(line) {
			return l
		}
	}
	return nil
}

func (d *draft) add(line string) {
	d.foreignLines = 0
	d.proven = d.proven || d.proof.MatchString(line)
	if len(d.lines) == tracebackLinesMax {
		d.lines = slices.Replace(d.lines, firstLinesMax, firstLinesMax+2, "…")
	}
	d.lines = append(d.lines, line)
}

// finish ends the traceback that is open, if there is one.
func (t *tracebacks) finish() {
	d := t.open
	t.open = nil
	if d == nil || !d.proven {
		return
	}
	found := &traceback{lines: slices.Concat(d.before, d.lines), printed: d.printed}
	at := len(found.lines) - 1
	if d.causeAt != atEnd {
		at = min(at, max(0, len(d.before)+d.causeAt))
	}
	found.cause = strings.TrimSpace(found.lines[at])
	switch head := strings.Join(found.lines[:min(2, len(found.lines))], "\n"); {
	case len(d.before) == 0 && mainThreadEnded.MatchString(head):
		found.gravity = endsMainThread
	case threadEnded.MatchString(head):
		found.gravity = endsThread
	}
	t.count++
	t.last = found
	if t.gravest == nil || t.gravest.gravity == maybeCaught || found.gravity > t.gravest.gravity {
		t.gravest = found
	}
}
