package journal

import (
	"bytes"
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"raftplay/internal/ownraft/trace"
)

const (
	lineBytesMax = 2000
	// printedBytesMax is how much of the output a trace has. Each line counts lineOverheadBytes more.
	printedBytesMax        = 128 << 20
	lineOverheadBytes      = 100
	notesMax, lastLinesMax = 5, 8
	crashLinesMax          = 100
	raceBorder             = "=================="
)

// output reads what the test and its servers print.
type output struct {
	partial      []byte
	printedBytes int
	recent       []string
	// failed is the test's last complaint, panicked the first line of a panic, and last any line.
	failed, panicked, last line
	// concluded is set if package testing has given its verdict.
	concluded bool
	// block is what may become the Crash, and blockAt when it began. inStack is set once it has reached a goroutine.
	block   []string
	blockAt time.Duration
	inStack bool
}

type line struct {
	text string
	at   time.Duration
}

var (
	// complaint matches t.Fatalf, and the tester's own function of that name.
	complaint = regexp.MustCompile(`    ([\w.-]+\.go:\d+: .*)|Fatal: (.*)|\b(apply error: .*)`)
	warning   = regexp.MustCompile(`warning: term changed[a-z ]*failures|labgob (error|warning): .*`)
	// caller matches the lines that follow the latter.
	caller    = regexp.MustCompile(`^        .*/(\w*test\.go:\d+)$`)
	colour    = regexp.MustCompile("\x1b\\[[0-9;]*m")
	goroutine = regexp.MustCompile(`^goroutine \d+ .*\]:$`)
)

// Write takes what was printed.
func (r *reader) Write(text []byte) (int, error) {
	for part := range bytes.Lines(text) {
		// A long line keeps its start and its end, which may be the test's complaint.
		if r.partial = append(r.partial, part...); len(r.partial) > lineBytesMax {
			r.partial = slices.Replace(r.partial, lineBytesMax/2, len(r.partial)-lineBytesMax/2+len("…"), []byte("…")...)
		}
		if part[len(part)-1] == '\n' {
			r.line(string(bytes.TrimRight(r.partial, "\r\n")))
			r.partial = r.partial[:0]
		}
	}
	return len(text), nil
}

func (r *reader) line(text string) {
	if strings.Contains(text, "\x1b") {
		text = colour.ReplaceAllString(text, "")
	}
	r.followCrash(text)
	switch {
	case strings.HasPrefix(text, "--- SKIP: "):
		r.Skipped = true
	case strings.Contains(text, "--- FAIL: "):
		r.concluded = true
	case text == "", text == "PASS", text == "FAIL", strings.HasPrefix(text, "=== RUN "), strings.HasPrefix(text, "--- PASS: "):
	case r.failed.text != "" && caller.MatchString(text):
		if place := caller.FindStringSubmatch(text)[1]; strings.Contains(place, "_test.go:") && !strings.Contains(r.failed.text, ".go:") {
			r.failed.text = place + ": " + r.failed.text
		}
	default:
		if !strings.HasPrefix(text, "Test (") {
			r.last, r.recent = line{text, r.now}, append(r.recent[max(0, len(r.recent)+1-lastLinesMax):], text)
		}
		if (strings.Contains(text, "warning: ") || strings.Contains(text, "labgob ")) && len(r.Notes) < notesMax && warning.MatchString(text) {
			r.note(fmt.Sprintf("The course's code has printed this: %v", warning.FindString(text)))
		}
		r.noteComplaint(text)
		if r.printedBytes += len(text) + lineOverheadBytes; r.printedBytes > printedBytesMax {
			r.note("The test has printed too much for a recording. Its later lines are only in output.txt.")
		} else {
			r.add(trace.Event{Kind: trace.Printed, Node: trace.None, Text: text})
		}
	}
}

// noteComplaint keeps the last one before the cleanup, as a test may log other things first.
func (r *reader) noteComplaint(text string) {
	likely := strings.Contains(text, "    ") || strings.Contains(text, "Fatal: ") || strings.Contains(text, "apply error: ")
	if !likely || r.closed && r.failed.text != "" {
		return
	}
	if match := complaint.FindStringSubmatch(text); match != nil {
		r.failed = line{cmp.Or(match[1:]...), r.now}
	}
}

// followCrash collects a data race, or a panic up to the end of its goroutine.
func (r *reader) followCrash(text string) {
	// It may follow a print without a line break. After a tab, it continues another panic.
	start := strings.Index(text, "panic: ")
	if start < 0 {
		start = strings.Index(text, "fatal error: ")
	}
	switch {
	case r.inStack && (text == "" || len(r.Crash) >= crashLinesMax || !inTraceback(text)):
		r.inStack = false
	case r.inStack:
		r.Crash = append(r.Crash, text)
	case r.panicked.text != "":
	case start >= 0 && text[0] != '\t', r.Crash == nil && text == "WARNING: DATA RACE":
		r.block, r.blockAt = []string{text[max(0, start):]}, r.now
		if r.Exited == "" {
			r.keepLastLines()
		}
	case r.block == nil:
	case IsRace(r.block) && (text == raceBorder || len(r.block) == crashLinesMax):
		r.Crash, r.block = r.block, nil
	case len(r.block) == crashLinesMax:
		r.block = nil
	case goroutine.MatchString(text):
		r.Crash, r.inStack, r.panicked = append(r.block, text), true, line{r.block[0], r.blockAt}
	default:
		r.block = append(r.block, text)
	}
}

func (r *reader) keepLastLines() { r.LastLines = slices.Clone(r.recent) }

// inTraceback tells the end of a traceback from the next line of another process.
func inTraceback(text string) bool {
	return strings.HasPrefix(text, "\t") || strings.HasSuffix(text, ")") || strings.HasPrefix(text, "created by ") || strings.HasPrefix(text, "...")
}

// IsRace reports whether the Crash of a Run is a data race.
func IsRace(crash []string) bool { return len(crash) > 0 && strings.HasPrefix(crash[0], "WARNING") }

// reason returns why and when a test has failed.
func (r *reader) reason(exit Exit) line {
	switch {
	case r.failed.text != "" && (r.closed || !exit.Forced):
		return r.failed
	case r.panicked.text != "" && !exit.Forced:
		return line{r.panicked.text, r.now}
	case !exit.Forced && !r.concluded && r.last.text != "" && r.now-r.last.at < 100*time.Millisecond: // as after log.Fatalf
		return line{r.last.text, r.now}
	}
	return line{exit.Failure, r.now}
}
