package lab

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/rules"
)

// Summary is what a series has done so far. It is safe for concurrent use.
type Summary struct {
	series *Series

	mu      sync.Mutex
	tallies []report.Tally
	took    []time.Duration
	running map[Job]time.Time
	// all joins what the runs have understood and checked.
	all report.Test
	// hints are those of the first run that had any.
	hints []report.Finding
	// unclear has the rules that were off in some run because messages did not say enough.
	unclear map[string]bool
}

// NewSummary returns the summary of a series that has not begun.
func NewSummary(series *Series) *Summary {
	s := &Summary{series: series, took: make([]time.Duration, len(series.Tests)), running: map[Job]time.Time{}, unclear: map[string]bool{}}
	for _, test := range series.Tests {
		s.tallies = append(s.tallies, report.Tally{Test: test, Broken: map[string]int{}})
	}
	return s
}

// Began notes the start of a job.
func (s *Summary) Began(job Job, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.running[job] = now
}

// Add counts a run.
func (s *Summary) Add(e *Ended, o *Outcome) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.running, e.Job)
	i, r := slices.Index(s.series.Tests, e.Test), o.Report
	s.took[i] += e.Took
	tally := &s.tallies[i]
	switch {
	case e.Interrupted:
	case !r.Course.Passed:
		tally.Failed++
	case o.Skipped:
		tally.Skipped++
	default:
		tally.Passed++
	}
	if r.Rule != nil {
		tally.Broken[*r.Rule]++
	}
	if r.Crash != nil {
		tally.Crashes++
	}
	if r.Recording != "" {
		tally.Recordings = append(tally.Recordings, r.Recording)
	}
	if s.hints == nil {
		s.hints = r.Hints
	}
	all := &s.all
	all.Tests, all.Messages = all.Tests+1, all.Messages+r.Messages
	all.Checked, all.Arose = union(all.Checked, r.Checked), union(all.Arose, r.Arose)
	all.Warnings, all.Notes = union(all.Warnings, r.Warnings), union(all.Notes, r.Notes)
	if len(strings.Join(r.Dialect, "")) >= len(strings.Join(all.Dialect, "")) {
		all.Dialect = r.Dialect
	}
	for _, off := range o.Recording.Coverage.Unchecked {
		s.unclear[off.Rule.Name] = s.unclear[off.Rule.Name] || off.Unclear() && r.Served > 0
	}
}

// union is never nil.
func union[T comparable](a, b []T) []T {
	return append(append([]T{}, a...), slices.DeleteFunc(slices.Clone(b), func(item T) bool { return slices.Contains(a, item) })...)
}

// Tallies returns the counts of each test.
func (s *Summary) Tallies() []report.Tally {
	s.mu.Lock()
	defer s.mu.Unlock()
	tallies := slices.Clone(s.tallies)
	for i := range tallies {
		tallies[i].Broken = maps.Clone(tallies[i].Broken)
	}
	return tallies
}

// Progress returns how many runs have ended, and an estimate of the time left. That is 0 before the first has ended.
func (s *Summary) Progress(now time.Time) (ended int, left time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.all.Tests == 0 {
		return 0, 0
	}
	// The course's later tests take longer, so one that has never ended is taken for as long as the longest so far.
	typical, longest := map[string]time.Duration{}, time.Duration(0)
	for i, tally := range s.tallies {
		typical[tally.Test] = s.took[i] / time.Duration(max(1, tally.Runs()))
		longest = max(longest, typical[tally.Test])
	}
	for _, began := range s.running {
		longest = max(longest, now.Sub(began))
	}
	var work time.Duration
	for _, tally := range s.tallies {
		work += cmp.Or(typical[tally.Test], longest) * time.Duration(s.series.Count-tally.Runs())
	}
	for job, began := range s.running {
		whole := cmp.Or(typical[job.Test], longest)
		work -= min(whole, now.Sub(began))
		left = max(left, whole-now.Sub(began))
	}
	return s.all.Tests, max(time.Second, left, work/time.Duration(s.series.Parallel))
}

// Complete adds the counts to the report on one run. If that has passed, it then speaks for all.
func (s *Summary) Complete(r *report.Report) {
	r.Runs = s.Tallies()
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Tests = s.all.Tests; r.Result != report.Passed {
		return
	}
	// How far the last run has got says nothing about the others.
	r.Diagnosis = report.Diagnosis{Hints: s.hints}
	r.Checked, r.Arose, r.Warnings, r.Notes, r.Dialect = s.all.Checked, s.all.Arose, s.all.Warnings, s.all.Notes, s.all.Dialect
	r.Unchecked = slices.DeleteFunc(r.Unchecked, func(off report.Unchecked) bool { return slices.Contains(r.Checked, off.Rule) })
	r.NeverArose = slices.DeleteFunc(r.NeverArose, func(one rules.Situation) bool { return slices.Contains(r.Arose, one) })
	if s.all.Messages == 0 {
		r.Warnings = append(r.Warnings, "No RPC between servers was seen.")
	} else if len(r.Warnings) == 0 && slices.ContainsFunc(r.Unchecked, func(off report.Unchecked) bool { return s.unclear[off.Rule] }) {
		r.Warnings = append(r.Warnings, report.PartlyUnderstood)
	}
}
