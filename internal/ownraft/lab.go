package ownraft

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/tempdir"
	"raftplay/internal/ownraft/lab"
	"raftplay/internal/ownraft/lab/checkout"
	"raftplay/internal/ownraft/recording"
	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/rules"
)

// LabTimeoutDefault is a Timeout that is long enough for the course's longest tests.
const LabTimeoutDefault = lab.TimeoutDefault

const (
	// keptFailuresMax is how many failures of one test are saved.
	keptFailuresMax = 20
	// passedSuffix ends the folder of a run that has passed. In the default place, it is removed after passedAgeMax.
	passedSuffix = "-passed"
	passedAgeMax = 24 * time.Hour
)

var errFound = errors.New("a run has failed")

// Rule is a rule of Raft that is checked on messages.
type Rule = rules.Rule

// LabRules returns the rules that a Lab checks.
func LabRules() []*Rule { return rules.Lab }

// Tally counts the runs of one of the course's tests.
type Tally = report.Tally

// CompileError is the compiler's refusal of the student's own files.
type CompileError = checkout.CompileError

// Lab is a series of runs of the course's tests, in a student's checkout. None of its functions may be nil.
type Lab struct {
	// Dir is any folder or file of the checkout.
	Dir  string
	Race bool
	// Choose returns those of the course's tests that are to run.
	Choose func(tests []string) ([]string, error)
	// Each test runs Count times, and Parallel runs go on at once.
	Count, Parallel int
	// Timeout is when a run counts as hung.
	Timeout time.Duration
	// KeepGoing goes on after a failure.
	KeepGoing bool

	Corrections *Corrections
	Ignored     []*Rule

	// Output is the folder for the saved runs. If it is empty, they go to the user's cache folder.
	Output string
	// Repeat returns the command that runs a test again.
	Repeat func(test string, passed bool) string
	Course Course

	// Building is called with the folder of the Raft package, before its tests are compiled.
	Building func(dir string)
	// Running is called before the first run. Any goroutine may then call progress.
	Running func(progress func() LabProgress)
}

// LabProgress is how far a Lab is.
type LabProgress struct {
	Tallies      []Tally
	Ended, Total int
	// Left is an estimate, or 0 while there is none.
	Left time.Duration
}

// LabResult is about one run: the first that has broken a rule, or else the first that has failed, or else the last.
type LabResult struct {
	// Report is nil if no run has ended.
	Report *Report
	test   recording.Test
}

// Recording returns the recording of the run that the Report is about.
func (r LabResult) Recording() *sessionpb.Recording { return recording.Build(r.test) }

// Run builds and runs the tests, and leaves no process and no temporary file. With an error, the result has what was found until then.
func (l Lab) Run(ctx context.Context) (LabResult, error) {
	s := &labRun{Lab: l, failures: map[string]int{}}
	err := s.run(ctx)
	if errors.Is(err, errFound) {
		err = nil
	}
	if s.shown == nil {
		return LabResult{}, err
	}
	s.summary.Complete(s.shown.Report)
	return LabResult{Report: s.shown.Report, test: s.shown.Recording}, err
}

// labRun is the state of a Lab while it runs.
type labRun struct {
	Lab
	series   lab.Series
	analysis lab.Analysis
	summary  *lab.Summary
	// shown is the run for the LabResult.
	shown    *lab.Outcome
	failures map[string]int
}

func (s *labRun) run(ctx context.Context) error {
	dir, err := checkout.Find(s.Dir)
	if err != nil {
		return err
	}
	_ = tempdir.RemoveLeftovers() // of a command that was killed
	scratch, remove, err := tempdir.Create()
	if err != nil {
		return fmt.Errorf("cannot create a temporary folder: %w", err)
	}
	defer remove()
	s.Building(dir)
	built, err := checkout.Build(ctx, dir, scratch, s.Race)
	if err != nil {
		return err
	}
	tests, err := s.Choose(built.Tests)
	if err != nil {
		return err
	}
	if err := s.prepareOutput(); err != nil {
		return fmt.Errorf("cannot save recordings, so name another folder with --output: %w", err)
	}
	s.analysis = lab.Analysis{Lab: built, Corrections: s.Corrections, Ignored: s.Ignored, Course: s.Course}
	s.series = lab.Series{
		Lab: built, Tests: tests, Count: s.Count, Parallel: s.Parallel, Timeout: s.Timeout, Scratch: scratch,
		Began: func(job lab.Job) { s.summary.Began(job, time.Now()) }, Ended: s.ended,
	}
	s.summary = lab.NewSummary(&s.series)
	s.Running(s.progress)
	return s.series.Run(ctx)
}

func (s *labRun) progress() LabProgress {
	ended, left := s.summary.Progress(time.Now())
	return LabProgress{Tallies: s.summary.Tallies(), Ended: ended, Total: s.Count * len(s.series.Tests), Left: left}
}

// prepareOutput chooses a folder outside of the checkout, unless the user has named one.
func (s *labRun) prepareOutput() error {
	if s.Output == "" {
		cache, err := os.UserCacheDir()
		if err != nil { // A container may have no home.
			s.Output, err = os.MkdirTemp("", "lab-recordings-")
			return err
		}
		s.Output = filepath.Join(cache, "raftplay", "lab")
		entries, _ := os.ReadDir(s.Output)
		for _, e := range entries {
			if info, err := e.Info(); err == nil && strings.HasSuffix(e.Name(), passedSuffix) && time.Since(info.ModTime()) > passedAgeMax {
				_ = os.RemoveAll(filepath.Join(s.Output, e.Name()))
			}
		}
	}
	return os.MkdirAll(s.Output, 0o777)
}

func (s *labRun) ended(e *lab.Ended) error {
	o, err := s.analysis.Check(e)
	if err != nil || e.Interrupted && !o.Telling() {
		return err
	}
	r := o.Report
	r.Tests, r.Repeat = 1, s.Repeat(e.Test, r.Result == Passed)
	if s.shown == nil || len(s.failures) == 0 || r.Violation != nil && s.shown.Report.Violation == nil {
		s.shown = o
	}
	before, _ := s.summary.Progress(time.Now())
	if r.Result != Passed {
		if s.failures[e.Test]++; s.failures[e.Test] <= keptFailuresMax || s.shown == o {
			s.save(e, o, fmt.Sprint("-run-", e.Number))
		}
	} else if s.shown == o && before+1 == s.Count*len(s.series.Tests) {
		s.save(e, o, passedSuffix)
	}
	s.summary.Add(e, o)
	if r.Result != Passed && !s.KeepGoing {
		return errFound
	}
	return nil
}

// save only notes an error, as what was found counts even if the disk is full.
func (s *labRun) save(e *lab.Ended, o *lab.Outcome, suffix string) {
	saved, err := createFolder(s.Output, e.Started, e.Test+suffix, nil)
	if err == nil {
		err = saved.save(o.Report, recording.Build(o.Recording), o.Dialect.File())
	}
	if err == nil {
		o.Report.Output, err = saved.write("output.txt", e.WriteOutput)
	}
	if err != nil {
		o.Report.Notes = append(o.Report.Notes, fmt.Sprintf("The run could not be saved: %v.", err))
	}
}
