// Package test is `raftplay test` and `raftplay lab`, which test somebody's own Raft.
package test

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/input"
	"raftplay/server/internal/output"
	"raftplay/server/internal/ownraft/dialect"
	"raftplay/server/internal/ownraft/process"
	"raftplay/server/internal/ownraft/recording"
	"raftplay/server/internal/ownraft/report"
	"raftplay/server/internal/ownraft/tester"
	"raftplay/server/internal/ownraft/trace"
	"raftplay/server/raftplay/internal/cli"
)

const dialectBytesMax = 64 << 10

//go:embed skeleton/raft.py skeleton/raft.go
var skeletons embed.FS

// series is the tests of one command.
type series struct {
	options
	printer
	args    []string
	program process.Program
}

// Command returns `raftplay test`.
func (page Page) Command(p *cli.Program) *cobra.Command {
	s := &series{printer: printer{p: p, page: page}}
	command := &cobra.Command{
		Use:   "test [flags] -- PROGRAM [ARGS...]",
		Short: "Test your own Raft under faults, and name its first mistake",
		Long: "test starts a program once for each node, with your rights, and is their network and their clients. The program speaks\n" +
			"Maelstrom's lin-kv protocol: one JSON message a line, on standard input and output. --skeleton prints one to start from.\n\n" +
			"The test works out which messages are votes and appends, checks Raft's rules on them, and reports the first violation.\n" +
			"The exit code is 0 if nothing was found, 1 if something was, and 2 if the program exits or does not keep to the protocol.",
		Example: "  raftplay test --skeleton python > raft.py\n  raftplay test --open -- python3 raft.py\n" +
			"  raftplay test -w lin-kv --bin ./raft --node-count 3 --concurrency 4n --rate 30 --time-limit 60 --nemesis partition",
		RunE: func(_ *cobra.Command, args []string) error {
			s.args = args
			return s.refuse(s.schedule())
		},
	}
	s.define(command.Flags())
	s.defineOutput(command, func(err error) error {
		if strings.HasPrefix(err.Error(), "unknown ") && !slices.Contains(p.Args, "--") {
			err = fmt.Errorf("%w; if it is for your program, put -- before the program's arguments", err)
		}
		return err
	})
	return command
}

func (s *series) schedule() error {
	if s.flags.Changed("skeleton") {
		text, err := skeletons.ReadFile("skeleton/raft." + strings.Replace(word(s.skeleton), "python", "py", 1))
		if err != nil || s.flags.NFlag() > 1 || len(s.args) > 0 {
			return errors.New("--skeleton takes python or go and nothing else, as in `raftplay test --skeleton python > raft.py`")
		}
		return s.p.Schedule(func(context.Context) error { _, err := s.p.Stdout.Write(text); return err })
	}
	config, err := s.config()
	switch {
	case err != nil:
		return err
	case s.bin == "" && s.flags.ArgsLenAtDash() > 0:
		return fmt.Errorf("%.40q is neither a flag nor its value: separate a list with commas, and put the whole command after --", s.args[0])
	case s.bin == "" && (len(s.args) == 0 || s.args[0] == ""):
		return errors.New("name the program to test, as in `raftplay test -- python3 raft.py`")
	}
	return s.p.Schedule(func(ctx context.Context) error { return s.run(ctx, config) })
}

func (s *series) readFiles(config *tester.Config) (err error) {
	if s.bin != "" {
		s.program, err = process.FindBinary(s.bin, s.args)
	} else {
		s.program, err = process.Find(s.args[0], s.args[1:])
	}
	if err == nil {
		config.Corrections, err = readDialect(s.dialect)
	}
	return err
}

// readDialect returns nil for no path.
func readDialect(path string) (*dialect.Corrections, error) {
	if path == "" {
		return nil, nil
	}
	text, err := input.ReadText(path, dialectBytesMax)
	if err != nil {
		return nil, fmt.Errorf("--dialect: %w", err)
	}
	corrections, err := dialect.ParseCorrections(text)
	if err != nil {
		return nil, fmt.Errorf("--dialect %s: %w", path, err)
	}
	return corrections, nil
}

// endOnSignals lets a command clean up after Ctrl-\, and when its terminal closes.
func endOnSignals(ctx context.Context) (context.Context, func()) {
	if signal.Ignored(syscall.SIGHUP) { // as it is under nohup
		return signal.NotifyContext(ctx, syscall.SIGQUIT)
	}
	return signal.NotifyContext(ctx, syscall.SIGQUIT, syscall.SIGHUP)
}

func (s *series) run(ctx context.Context, config tester.Config) error {
	ctx, stop := endOnSignals(ctx)
	defer stop()
	if err := s.readFiles(&config); err != nil {
		return s.refuse(err)
	}
	for _, name := range ignoredFlags {
		if s.flags.Changed(name) {
			s.p.Warnf("--%s has no effect here", name)
		}
	}
	for number := 1; ; number++ {
		r, recorded, err := s.test(ctx, config, number)
		if err != nil {
			return s.refuse(err)
		}
		if r.Result == report.Passed && number < s.testCount {
			fmt.Fprintln(s.p.Stderr, strings.TrimSpace(fmt.Sprintf("Test %d of %d found nothing: %s. %s", number, s.testCount, r.Figures(), strings.Join(r.Warnings, " "))))
			config.Seed++
			continue
		}
		verdict := s.print(r)
		if s.open && ctx.Err() == nil && r.Messages+r.Requests > 0 {
			s.show(ctx, recorded)
		}
		return verdict
	}
}

// test runs one test and saves it. An error means that it has not begun.
func (s *series) test(ctx context.Context, config tester.Config, number int) (*report.Report, *sessionpb.Recording, error) {
	started := time.Now()
	saved, err := createFolder(s.output, started, fmt.Sprint("seed-", config.Seed), config.Nodes)
	if err != nil {
		return nil, nil, err
	}
	result, err := s.watch(ctx, config, number, saved.logs())
	saved.closeLogs()
	if result == nil {
		saved.remove()
		return nil, nil, err
	}
	r := report.New(report.Test{
		Seed: config.Seed, Tests: number, TimeMicros: result.Duration.Microseconds(), Messages: result.Messages, Requests: result.Requests,
		Served: result.Served, Notes: result.Notes, Dialect: result.Dialect.Describe(), Repeat: s.repeat(config.Seed, s.args),
	}, result.Trace, result.Violation, result.Coverage, report.Course{Site: s.p.Site, URL: s.page.URL})
	if failure, ok := errors.AsType[*process.Failure](err); ok {
		r.Result, r.Error, r.Node, r.Stdout, r.Stderr = report.Failed, failure.Error(), failure.Node, failure.Stdout, failure.Stderr
	} else if err != nil {
		r.Result, r.Error = report.Interrupted, fmt.Sprintf("interrupted after %.1f s, in which nothing was found", result.Duration.Seconds())
	}
	if err != nil {
		result.Notes = append(result.Notes, fmt.Sprintf("The test has ended early: %s.", r.Error))
	}
	words := s.args
	if s.bin != "" {
		words = append([]string{s.bin}, words...)
	}
	recorded := recording.Build(recording.Test{
		Program: commandLine(words), Started: started, Trace: result.Trace, EmptyIndex: result.Dialect.EmptyIndex(),
		Violation: result.Violation, Coverage: result.Coverage, Notes: result.Notes,
	})
	// What was found counts, even if the disk is full.
	if err := saved.save(r, recorded, result.Dialect.File()); err != nil {
		s.p.Warnf("cannot save the test: %v", err)
	}
	return r, recorded, nil
}

// watch runs a test, and shows either its progress or what --log-… asks for.
func (s *series) watch(ctx context.Context, config tester.Config, number int, logs []io.Writer) (*tester.Result, error) {
	options := process.Options{Program: s.program, Logs: logs}
	if s.logStderr || s.logSent || s.logDelivered {
		// A slow terminal must not delay the nodes' messages.
		out := output.New(s.p.Stderr, func(lost int) []byte { return fmt.Appendf(nil, "(%d lines were left out)\n", lost) })
		defer out.Flush(time.Second)
		config.Observe = func(e trace.Event) {
			if what, text := s.logged(e); text != "" {
				fmt.Fprintf(out, "%8.3f %s %s %s\n", e.At.Seconds(), config.Nodes[e.Node], what, report.Visible(text))
			}
		}
		return process.Run(ctx, config, options)
	}
	bar := s.p.Progress()
	defer bar.Clear()
	options.Progress = func(now time.Duration, status tester.Status) {
		bar.Note(func() string {
			count, leader := "", "no leader"
			if s.testCount > 1 {
				count = fmt.Sprintf("%d/%d, ", number, s.testCount)
			}
			if status.Leader != trace.None {
				leader = fmt.Sprintf("%s leads term %d", config.Nodes[status.Leader], status.Term)
			}
			// A line that wraps could not be erased.
			return fmt.Sprintf("%.76s", fmt.Sprintf("%s%.0f s, %s, %d served: %s", count, now.Seconds(), leader, status.Served, status.Doing))
		})
	}
	return process.Run(ctx, config, options)
}

func (o *options) logged(e trace.Event) (what, text string) {
	switch {
	case e.Kind == trace.Printed && o.logStderr:
		return "|", e.Text
	case e.Kind == trace.Sent && o.logSent:
		return "send", e.Message.Text
	case e.Kind == trace.Returned && o.logSent:
		return "send", e.Operation.Reply
	case e.Kind == trace.Delivered && o.logDelivered:
		return "recv", e.Message.Text
	case e.Kind == trace.Called && o.logDelivered:
		return "recv", e.Operation.Request
	}
	return "", ""
}
