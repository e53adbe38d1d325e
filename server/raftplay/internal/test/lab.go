package test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"raftplay/server/internal/ownraft/lab"
	"raftplay/server/internal/ownraft/lab/checkout"
	"raftplay/server/internal/ownraft/recording"
	"raftplay/server/internal/ownraft/report"
	"raftplay/server/internal/tempdir"
	"raftplay/server/raftplay/internal/cli"
)

const (
	// keptFailuresMax is how many failures of one test are saved.
	keptFailuresMax = 20
	// passedSuffix ends the folder of a run that has passed. In the default place, it is removed after passedAgeMax.
	passedSuffix = "-passed"
	passedAgeMax = 24 * time.Hour
)

var errFound = errors.New("a run has failed")

// labSeries is the runs of one `raftplay lab`.
type labSeries struct {
	labOptions
	printer
	series   lab.Series
	analysis lab.Analysis
	summary  *lab.Summary
	board    *board
	// shown is the run to report on: the first that has broken a rule, or else the first that has failed, or else the last.
	shown    *lab.Outcome
	failures map[string]int
}

// LabCommand returns `raftplay lab`.
func (page Page) LabCommand(p *cli.Program) *cobra.Command {
	s := &labSeries{printer: printer{p: p, page: page}, failures: map[string]int{}}
	command := &cobra.Command{
		Use:   "lab [DIR]",
		Short: "Run the tests of MIT's Raft lab (6.5840), and show why one fails",
		Long: "lab runs the course's own Raft tests in your checkout of 6.5840 or 6.824, with your rights, and records the RPCs between the\n" +
			"servers. It changes nothing there. DIR is any folder of the checkout, or the current one.\n\n" +
			"It reports the first rule of Raft that is broken, even in a test that passes, or else what the cluster was doing when a test gave up.\n" +
			"The exit code is 0 if nothing was found, 1 if a rule was broken or a test has failed, and 2 if the tests cannot be run.",
		Example: "  raftplay lab --run 3A\n  raftplay lab --run 3C --count 200 --parallel 8\n  raftplay lab ~/6.5840 --run Figure8Unreliable --race --open",
		RunE: func(_ *cobra.Command, args []string) error {
			if err := s.read(args); err != nil {
				return s.refuse(err)
			}
			return p.Schedule(s.run)
		},
	}
	s.define(command.Flags())
	s.defineOutput(command, func(err error) error {
		if strings.HasPrefix(err.Error(), "unknown shorthand") {
			return fmt.Errorf("%w; unlike those of go test, these flags have two dashes, as in --run 3A", err)
		}
		return err
	})
	return command
}

func (s *labSeries) run(ctx context.Context) error {
	ctx, stop := endOnSignals(ctx)
	defer stop()
	err := s.runTests(ctx)
	if refusal, ok := errors.AsType[*checkout.CompileError](err); ok {
		s.printJSON(&report.Report{Result: report.Failed, Error: err.Error(), Stderr: refusal.Lines})
		s.p.Warnf("%s:", report.Visible(err.Error()))
		for _, line := range refusal.Lines {
			fmt.Fprintln(s.p.Stderr, report.Visible(line))
		}
		return cli.Usage(cli.ErrPrinted)
	}
	r := &report.Report{Result: report.Passed}
	if s.shown != nil {
		r = s.shown.Report
		s.summary.Complete(r)
	}
	switch found := r.Result != report.Passed; {
	case err == nil, errors.Is(err, errFound), found && ctx.Err() != nil:
	case found:
		s.p.Warnf("%s", report.Visible(err.Error()))
	case ctx.Err() != nil:
		r.Result, r.Error = report.Interrupted, "interrupted before anything was found"
	default:
		return s.refuse(err)
	}
	if r.Lab != nil && !s.json && table(r.Runs) != nil {
		fmt.Fprintln(s.p.Stdout, strings.Join(table(r.Runs), "\n")+"\n")
	}
	verdict := s.print(r)
	if s.open && ctx.Err() == nil {
		s.show(ctx, recording.Build(s.shown.Recording))
	}
	return verdict
}

// runTests leaves no process and no temporary file.
func (s *labSeries) runTests(ctx context.Context) error {
	corrections, err := readDialect(s.dialect)
	if err != nil {
		return err
	}
	dir, err := checkout.Find(cmp.Or(s.dir, "."))
	if err != nil {
		return err
	}
	_ = tempdir.RemoveLeftovers() // of a command that was killed
	scratch, remove, err := tempdir.Create()
	if err != nil {
		return fmt.Errorf("cannot create a temporary folder: %w", err)
	}
	defer remove()
	s.board = newBoard(s.p.Stderr)
	defer s.board.close()
	s.board.show(func() []string { return []string{"Building the tests in " + dir} })
	built, err := checkout.Build(ctx, dir, scratch, s.race)
	if err != nil {
		return err
	}
	tests, err := s.choose(built.Tests)
	if err != nil {
		return err
	}
	if err := s.prepareOutput(); err != nil {
		return fmt.Errorf("cannot save recordings, so name another folder with --output: %w", err)
	}
	s.analysis = lab.Analysis{Lab: built, Corrections: corrections, Ignored: s.ignored, Course: report.Course{Site: s.p.Site, URL: s.page.URL}}
	s.series = lab.Series{
		Lab: built, Tests: tests, Count: s.count, Parallel: s.parallel, Timeout: s.timeout, Scratch: scratch,
		Began: func(job lab.Job) { s.summary.Began(job, time.Now()) }, Ended: s.ended,
	}
	s.summary = lab.NewSummary(&s.series)
	s.board.show(func() []string {
		ended, left := s.summary.Progress(time.Now())
		return append(table(s.summary.Tallies()), progressLine(ended, s.count*len(tests), left))
	})
	return s.series.Run(ctx)
}

// prepareOutput chooses a folder outside of the checkout, unless the user has named one.
func (s *labSeries) prepareOutput() error {
	if s.output == "" {
		cache, err := os.UserCacheDir()
		if err != nil { // A container may have no home.
			s.output, err = os.MkdirTemp("", "lab-recordings-")
			return err
		}
		s.output = filepath.Join(cache, "raftplay", "lab")
		entries, _ := os.ReadDir(s.output)
		for _, e := range entries {
			if info, err := e.Info(); err == nil && strings.HasSuffix(e.Name(), passedSuffix) && time.Since(info.ModTime()) > passedAgeMax {
				_ = os.RemoveAll(filepath.Join(s.output, e.Name()))
			}
		}
	}
	return os.MkdirAll(s.output, 0o777)
}

func (s *labSeries) ended(e *lab.Ended) error {
	o, err := s.analysis.Check(e)
	if err != nil || e.Interrupted && !o.Telling() {
		return err
	}
	r := o.Report
	r.Tests, r.Repeat = 1, s.repeat(e.Test, r.Result == report.Passed)
	if s.shown == nil || len(s.failures) == 0 || r.Violation != nil && s.shown.Report.Violation == nil {
		s.shown = o
	}
	before, _ := s.summary.Progress(time.Now())
	if r.Result != report.Passed {
		if s.failures[e.Test]++; s.failures[e.Test] <= keptFailuresMax || s.shown == o {
			s.save(e, o, fmt.Sprint("-run-", e.Number))
		}
	} else if s.shown == o && before+1 == s.count*len(s.series.Tests) {
		s.save(e, o, passedSuffix)
	}
	s.summary.Add(e, o)
	if r.Result != report.Passed && !s.keepGoing {
		return errFound
	}
	return nil
}

// save only notes an error, as what was found counts even if the disk is full.
func (s *labSeries) save(e *lab.Ended, o *lab.Outcome, suffix string) {
	saved, err := createFolder(s.output, e.Started, e.Test+suffix, nil)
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
