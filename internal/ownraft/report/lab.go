package report

import (
	"fmt"
	"slices"
	"strings"

	"raftplay/internal/ownraft/trace"
)

// Lab is what the tests of a course add to a report.
type Lab struct {
	Course Verdict `json:"course"`
	// Handler is set only if the evidence places the mistake in it.
	Handler *Place    `json:"handler,omitempty"`
	Blocked []Blocked `json:"blocked,omitempty"`
	// Crash is a panic or a data race, as Go has printed it. AddLab passes it on to the Report.
	Crash []string `json:"-"`
	// Output is the path of all that the test has printed.
	Output string  `json:"output,omitempty"`
	Runs   []Tally `json:"runs"`
}

// Verdict is what a test of the course has made of one run.
type Verdict struct {
	Test   string `json:"test"`
	Run    int    `json:"run"`
	Passed bool   `json:"passed"`
	// Hung or Interrupted is set if it did not end by itself. Said may then be our own sentence.
	Hung        bool   `json:"hung,omitempty"`
	Interrupted bool   `json:"interrupted,omitempty"`
	Said        string `json:"said,omitempty"`
	// LaterMicros is the time since the violation.
	LaterMicros int64 `json:"laterMicros,omitempty"`
}

func (v Verdict) title() string {
	if v.Run > 1 {
		return fmt.Sprintf("%s (run %d)", v.Test, v.Run)
	}
	return v.Test
}

// Place is a line in a function of the student's.
type Place struct {
	Name string `json:"name"`
	File string `json:"file"`
	Line int    `json:"line"`
}

// String returns "" for nil.
func (p *Place) String() string {
	if p == nil {
		return ""
	}
	return fmt.Sprintf("%s (%s:%d)", p.Name, p.File, p.Line)
}

// Blocked is a line at which goroutines wait. State is Go's word, such as "chan send".
type Blocked struct {
	Place
	State      string `json:"state"`
	Goroutines int    `json:"goroutines"`
}

// Tally counts the runs of one test. Passed, Failed and Skipped are the course's verdicts.
type Tally struct {
	Test    string `json:"test"`
	Passed  int    `json:"passed"`
	Failed  int    `json:"failed"`
	Skipped int    `json:"skipped,omitempty"`
	// Broken counts the runs that have broken each rule, and Crashes those with a panic or a data race.
	Broken  map[string]int `json:"broken,omitempty"`
	Crashes int            `json:"crashes,omitempty"`
	// Recordings are the paths of those that were kept.
	Recordings []string `json:"recordings,omitempty"`
}

// Runs returns how many have ended.
func (t Tally) Runs() int { return t.Passed + t.Failed + t.Skipped }

// AddLab completes the report on a run of a course's test.
func (r *Report) AddLab(lab Lab, t *trace.Trace) {
	r.Crash = lab.Crash
	if r.Lab = &lab; r.Violation != nil {
		r.Stderr = lab.ownLines(r.Stderr)
		r.Course.LaterMicros = max(0, r.TimeMicros-r.AtMicros)
		return
	} else if lab.Course.Passed && lab.Crash == nil {
		return
	}
	if r.Result = TestFailed; lab.Crash == nil {
		r.Stderr = lab.ownLines(printed(t, trace.None, len(t.Events)-1))
	}
}

// ownLines leaves out the test's heading and its complaint.
func (l *Lab) ownLines(lines []string) []string {
	return slices.DeleteFunc(lines, func(line string) bool {
		return strings.HasPrefix(line, "Test (") || strings.HasSuffix(l.Course.Said, strings.TrimPrefix(strings.TrimSpace(line), "Fatal: "))
	})
}

// layOutVerdict follows the evidence of a violation.
func (r *Report) layOutVerdict(s *screen) {
	s.line("")
	switch later := seconds(r.Course.LaterMicros); {
	case r.Course.Passed:
		s.paragraphs("The test", fmt.Sprintf("passed all the same. To look past this rule, add --ignore %s.", *r.Rule))
	case r.Course.Interrupted:
		s.paragraphs("The test", "was interrupted.")
	case later < 0.05:
		s.paragraphs("The test", "failed at once: "+r.Course.Said)
	default:
		s.paragraphs("The test", fmt.Sprintf("failed %.1f s later: %s", later, r.Course.Said))
	}
	r.layOutCrash(s)
}

func (r *Report) layOutCrash(s *screen) {
	if r.Crash != nil {
		s.line("")
		s.line("Go printed:")
	}
	for _, line := range r.Crash {
		s.line("  | %s", line)
	}
}

func (r *Report) layOutFailure(s *screen, level brevity) {
	switch title := r.Course.title(); {
	case r.Course.Passed:
		s.line("%s passed, but a server had a panic or a data race that the test did not notice.", title)
	case r.Course.Interrupted:
		s.line("%s was interrupted after %.1f s. No rule was seen to be broken.", title, seconds(r.TimeMicros))
	case r.Course.Hung:
		s.line("%s hung or was too slow. No rule was seen to be broken.", title)
	default:
		s.line("%s failed after %.1f s. No rule was seen to be broken.", title, seconds(r.TimeMicros))
	}
	if !r.Course.Interrupted && !slices.Contains(r.Crash, r.Course.Said) {
		s.paragraphs("Failure", r.Course.Said)
	}
	s.paragraphs("Warning", r.Warnings...)
	s.paragraphs("How far", r.HowFar)
	r.layOutCrash(s)
	r.layOutWait(s, level)
	for i, b := range r.Blocked {
		label := ""
		if i == 0 {
			s.line("")
			label = "Waiting"
		}
		s.unbroken(label, fmt.Sprintf("%s: %s in %s", &b.Place, Count(b.Goroutines, "goroutine"), b.State))
	}
	r.layOutLog(s, level)
}

func (r *Report) layOutLabPass(s *screen) {
	tests := r.Course.Test
	if len(r.Runs) > 1 {
		tests = Count(len(r.Runs), "test")
	}
	heading := fmt.Sprintf("Nothing was found in %s of %s", Count(r.Tests, "run"), tests)
	if len(r.Warnings) > 0 {
		heading += ", BUT THE CHECK WAS INCOMPLETE"
	}
	s.line("%s.", heading)
	s.paragraphs("Warning", r.Warnings...)
}

// Count returns a number with its noun.
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}
