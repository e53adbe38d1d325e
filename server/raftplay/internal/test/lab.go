package test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"raftplay/internal/ownraft"
	"raftplay/server/raftplay/internal/cli"
)

// labSeries is the runs of one `raftplay lab`.
type labSeries struct {
	labOptions
	printer
}

// LabCommand returns `raftplay lab`.
func (page Page) LabCommand(p *cli.Program) *cobra.Command {
	s := &labSeries{printer: printer{p: p, page: page}}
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
	result, err := s.runTests(ctx)
	if refusal, ok := errors.AsType[*ownraft.CompileError](err); ok {
		s.printJSON(&ownraft.Report{Result: ownraft.Failed, Error: err.Error(), Stderr: refusal.Lines})
		s.p.Warnf("%s:", ownraft.Visible(err.Error()))
		for _, line := range refusal.Lines {
			fmt.Fprintln(s.p.Stderr, ownraft.Visible(line))
		}
		return cli.Usage(cli.ErrPrinted)
	}
	r := cmp.Or(result.Report, &ownraft.Report{Result: ownraft.Passed})
	switch found := r.Result != ownraft.Passed; {
	case err == nil, found && ctx.Err() != nil:
	case found:
		s.p.Warnf("%s", ownraft.Visible(err.Error()))
	case ctx.Err() != nil:
		r.Result, r.Error = ownraft.Interrupted, "interrupted before anything was found"
	default:
		return s.refuse(err)
	}
	if r.Lab != nil && !s.json && table(r.Runs) != nil {
		fmt.Fprintln(s.p.Stdout, strings.Join(table(r.Runs), "\n")+"\n")
	}
	verdict := s.print(r)
	if s.open && ctx.Err() == nil {
		s.show(ctx, result.Recording())
	}
	return verdict
}

// runTests shows the progress while the tests are built and run.
func (s *labSeries) runTests(ctx context.Context) (ownraft.LabResult, error) {
	corrections, err := readDialect(s.dialect)
	if err != nil {
		return ownraft.LabResult{}, err
	}
	board := newBoard(s.p.Stderr)
	defer board.close()
	lab := ownraft.Lab{
		Dir: cmp.Or(s.dir, "."), Race: s.race, Choose: s.choose,
		Count: s.count, Parallel: s.parallel, Timeout: s.timeout, KeepGoing: s.keepGoing,
		Corrections: corrections, Ignored: s.ignored,
		Output: s.output, Repeat: s.repeat, Course: s.course(),
	}
	lab.Building = func(dir string) {
		board.show(func() []string { return []string{"Building the tests in " + dir} })
	}
	lab.Running = func(progress func() ownraft.LabProgress) {
		board.show(func() []string {
			now := progress()
			return append(table(now.Tallies), progressLine(now.Ended, now.Total, now.Left))
		})
	}
	return lab.Run(ctx)
}
