package report

import (
	"cmp"
	"fmt"
	"strings"
)

// The size of a screen.
const (
	columns = 120
	rows    = 44
	// labelColumns is the indentation of a paragraph.
	labelColumns = 13
)

// brevity is how much is left out so that a report fits. Each level includes those before it.
type brevity int

const (
	complete brevity = iota
	fewLogLines
	countedRules
	shortMessages
	countedSituations
	noDialect
)

// Screen returns the report on a test that has passed, or found a violation.
func (r *Report) Screen() string {
	level := complete
	if r.Lab != nil && r.Result != Passed {
		level = countedRules
	}
	for ; ; level++ {
		if s := r.layOut(level); s.rows <= rows || level == noDialect {
			return s.String()
		}
	}
}

// Text is Screen without its limit of lines.
func (r *Report) Text() string { return r.layOut(complete).String() }

// LastLines returns what a node has written before an Error, and where to find a test that had got under way.
func (r *Report) LastLines() string {
	var s screen
	r.layOutTraceback(&s, complete)
	s.quote("Its last lines on stdout:", last(r.Stdout, 5))
	if r.Crash == nil {
		s.quote("Its last lines on stderr:", last(r.Stderr, 24))
	} else {
		s.quote("Its last lines on stderr, apart from that:", last(r.besideTraceback(), 8))
	}
	if r.Test != nil {
		s.paragraphs("Warning", r.formWarningTexts()...)
		s.paragraphs("Note", r.Notes...)
	}
	if r.Test != nil && r.Served > 0 {
		s.unbroken("Recording", r.Recording)
		s.unbroken("Repeat", r.Repeat)
	}
	return s.String()
}

func (r *Report) layOut(level brevity) *screen {
	s := &screen{}
	switch {
	case r.Violation != nil:
		r.layOutViolation(s, level)
		s.paragraphs("Warning", r.formWarningTexts()...)
	case r.Result == TestFailed:
		r.layOutFailure(s, level)
	case r.Lab != nil:
		r.layOutLabPass(s)
	default:
		r.layOutPass(s, level)
	}
	r.layOutHints(s, level)
	s.line("")
	if level < noDialect {
		s.paragraphs("Understood", r.Dialect...)
	} else {
		s.paragraphs("Understood", "see the dialect file")
	}
	r.layOutCoverage(s, level)
	s.paragraphs("Note", r.Notes...)
	s.unbroken("Dialect file", r.DialectFile)
	if r.Lab != nil {
		s.unbroken("Output", r.Output)
	}
	s.unbroken("Recording", r.Recording)
	s.unbroken("Repeat", r.Repeat)
	return s
}

func (r *Report) layOutPass(s *screen, level brevity) {
	heading, label := "Nothing was found", "Test"
	if r.Findings != nil {
		heading = "No rule was broken"
	}
	if r.Tests > 1 {
		heading, label = fmt.Sprintf("%s in %d tests", heading, r.Tests), "Last test"
	}
	if r.Findings != nil {
		heading += ", BUT THE CLUSTER STALLED"
	} else if len(r.Gaps()) > 0 {
		heading += ", BUT THE TEST WAS INCOMPLETE"
	}
	s.line("%s.", heading)
	s.paragraphs("Warning", r.Warnings...)
	s.paragraphs(label, r.Figures())
	s.paragraphs("How far", r.HowFar)
	r.layOutWait(s, level)
}

// Figures returns the size of a test, as a phrase.
func (t *Test) Figures() string {
	return fmt.Sprintf("seed %d, %.1f s, %d messages between nodes, %d of %d requests served", t.Seed, seconds(t.TimeMicros), t.Messages, t.Served, t.Requests)
}

func seconds(micros int64) float64 { return float64(micros) / 1e6 }

func (r *Report) layOutViolation(s *screen, level brevity) {
	during := ""
	if r.Lab != nil {
		during = " of " + r.Course.title()
	}
	s.line("%s broke the rule %s after %.3f s%s.", cmp.Or(r.Node, "The cluster"), *r.Rule, seconds(r.AtMicros), during)
	r.layOutTraceback(s, level)
	s.paragraphs("What", r.What)
	s.paragraphs("How far", r.HowFar)
	if r.Findings != nil {
		r.layOutWait(s, level)
		r.layOutLog(s, level)
		return
	}
	r.layOutCause(s)
	s.paragraphs("Rule", fmt.Sprintf("%s (Raft paper, %s)", r.Statement, r.Section))
	s.paragraphs("Danger", r.Consequence)
	s.lesson(r.Lesson)
	s.line("")
	s.evidence(r.Evidence, level)
	r.layOutWindow(s, level)
	if r.Lab != nil {
		r.layOutVerdict(s)
	}
	r.layOutLog(s, level)
}

func (r *Report) layOutCause(s *screen) {
	var named *Place
	if r.Lab != nil {
		named = r.Handler
	}
	s.unbroken("Handler", named.String())
	if r.Window != nil {
		s.paragraphs("When", r.Window.What)
	}
	s.candidates(r.Candidates, named)
}

func (s *screen) lesson(l Lesson) {
	s.paragraphs("Lesson", fmt.Sprintf(`"%s" in raftplay serve, at %s`, l.Title, l.Address))
}

func (s *screen) evidence(steps []Evidence, level brevity) {
	room := 3 * columns
	if level >= shortMessages {
		room = 2 * columns
	}
	for _, e := range steps {
		text := e.Note
		if e.To != "" {
			text = e.From + " → " + e.To + ": " + text
		} else if e.From != "" && !strings.HasPrefix(text, e.From+" ") {
			text = e.From + ": " + text
		}
		s.paragraphs(fmt.Sprintf("%.3f s", seconds(e.AtMicros)), text)
		if method := strings.TrimPrefix(e.Method+" ", " "); e.Message != "" {
			s.line("  %s%s", method, shortenMessage(e.Message, room-2-len(method)))
		}
	}
}

func (r *Report) layOutLog(s *screen, level brevity) {
	heading, lines := fmt.Sprintf("The stderr of %s at that moment:", cmp.Or(r.Node, "the nodes")), 8
	if r.Lab != nil && r.Violation != nil {
		heading = "The last lines that were printed before the mistake:"
	} else if r.Lab != nil {
		heading = "The last lines that were printed before that:"
	}
	if level >= fewLogLines {
		lines = 4
	}
	if len(r.Stderr) > 0 {
		s.line("")
		s.quote(heading, last(r.Stderr, lines))
	}
}

func (r *Report) layOutCoverage(s *screen, level brevity) {
	checked := fmt.Sprintf("%d of %d rules", len(r.Checked), len(r.Checked)+len(r.Unchecked))
	if level < countedRules && len(r.Checked) > 0 {
		checked += ": " + strings.Join(r.Checked, ", ")
	}
	s.paragraphs("Checked", checked)
	if r.Lab != nil && r.Result != Passed && level >= countedRules {
		return // One test of the course is not meant to cover everything.
	}
	var reasons, situations []string
	names := map[string][]string{}
	for _, off := range r.Unchecked {
		if names[off.Reason] == nil {
			reasons = append(reasons, off.Reason)
		}
		names[off.Reason] = append(names[off.Reason], off.Rule)
	}
	for i, reason := range reasons {
		reasons[i] = strings.Join(names[reason], ", ") + ": " + reason
	}
	s.paragraphs("Not checked", reasons...)
	for _, situation := range r.NeverArose {
		situations = append(situations, string(situation))
	}
	if level >= countedSituations && len(situations) > 1 {
		situations = []string{fmt.Sprintf("%d situations, listed in report.txt beside the recording", len(situations))}
	}
	s.paragraphs("Never arose", strings.Join(situations, "; "))
}

// screen collects lines. All pass through Visible.
type screen struct {
	strings.Builder
	rows int
}

func (s *screen) line(format string, values ...any) {
	text := Visible(fmt.Sprintf(format, values...))
	s.WriteString(text + "\n")
	s.rows += 1 + (length(text)-1)/columns
}

// paragraphs wraps each text beside a label. It leaves out empty ones.
func (s *screen) paragraphs(label string, texts ...string) {
	const width = columns - labelColumns
	for _, text := range texts {
		indent := ""
		if strings.HasPrefix(text, " ") {
			indent = "  "
		}
		isItem := strings.HasPrefix(text, "- ")
		for words := strings.Fields(shorten(Visible(text), 5*width)); len(words) > 0; label = "" {
			line := indent + shorten(words[0], width-len(indent))
			for words = words[1:]; len(words) > 0 && length(line)+1+length(words[0]) <= width; words = words[1:] {
				line += " " + words[0]
			}
			s.line("%-*s%s", labelColumns, label, line)
			if isItem {
				indent = "  "
			}
		}
	}
}

// unbroken is for a text that is to be copied.
func (s *screen) unbroken(label, text string) {
	if text != "" {
		s.line("%-*s%s", labelColumns, label, text)
	}
}

// quote marks a node's lines, so that none can pass for the report's own.
func (s *screen) quote(heading string, lines []string) {
	if len(lines) > 0 {
		s.line("%s", heading)
	}
	for _, line := range lines {
		s.line("  | %s", shorten(Visible(line), columns-4))
	}
}
