// Package test is `raftplay test` and `raftplay lab`, which test somebody's own Raft.
package test

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"raftplay/internal/files/input"
	"raftplay/internal/files/output"
	"raftplay/internal/ownraft"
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
	program ownraft.Program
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
			"The exit code is 0 if nothing was found, 1 if something was, and 2 if the program exits or does not keep to the protocol.\n\n" +
			"These flags of Maelstrom are accepted, but have no effect:\n--" + strings.Join(ignoredFlags, ", --") + ".",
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

func (s *series) readFiles(config *ownraft.Config) (err error) {
	if s.bin != "" {
		s.program, err = ownraft.FindBinary(s.bin, s.args)
	} else {
		s.program, err = ownraft.FindCommand(s.args[0], s.args[1:])
	}
	if err == nil {
		config.Corrections, err = readDialect(s.dialect)
	}
	return err
}

// readDialect returns nil for no path.
func readDialect(path string) (*ownraft.Corrections, error) {
	if path == "" {
		return nil, nil
	}
	text, err := input.ReadText(path, dialectBytesMax)
	if err != nil {
		return nil, fmt.Errorf("--dialect: %w", err)
	}
	corrections, err := ownraft.ParseCorrections(text)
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

func (s *series) run(ctx context.Context, config ownraft.Config) error {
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
		result, err := s.test(ctx, config, number)
		if err != nil {
			return s.refuse(err)
		}
		if result.SaveError != nil {
			s.p.Warnf("cannot save the test: %v", result.SaveError)
		}
		r := result.Report
		if r.Result == ownraft.Passed && number < s.testCount {
			summary := fmt.Sprintf("Test %d of %d found nothing: %s. %s", number, s.testCount, r.Figures(), strings.Join(r.Warnings, " "))
			fmt.Fprintln(s.p.Stderr, ownraft.Visible(strings.TrimSpace(summary)))
			config.Seed++
			continue
		}
		verdict := s.print(r)
		if s.open && ctx.Err() == nil && r.Messages+r.Requests > 0 {
			s.show(ctx, result.Recording)
		}
		return verdict
	}
}

// test runs one test, and shows either its progress or what --log-… asks for. An error means that it has not begun.
func (s *series) test(ctx context.Context, config ownraft.Config, number int) (*ownraft.Result, error) {
	words := s.args
	if s.bin != "" {
		words = append([]string{s.bin}, words...)
	}
	test := ownraft.Test{
		Program: s.program, Config: config, Output: s.output,
		Name: commandLine(words), Number: number, Repeat: s.repeat(config.Seed, s.args), Course: s.course(),
	}
	if s.logStderr || s.logSent || s.logDelivered {
		// A slow terminal must not delay the nodes' messages.
		out := output.New(s.p.Stderr, func(lost int) []byte { return fmt.Appendf(nil, "(%d lines were left out)\n", lost) })
		defer out.Flush(time.Second)
		test.Log = func(line ownraft.Line) {
			if label, wanted := s.logLabel(line.Stream); wanted {
				fmt.Fprintf(out, "%8.3f %s %s %s\n", line.At.Seconds(), line.Node, label, ownraft.Visible(line.Text))
			}
		}
		return test.Run(ctx)
	}
	bar := s.p.Progress()
	defer bar.Clear()
	test.Progress = func(progress ownraft.Progress) {
		bar.Note(func() string { return s.progressNote(progress, number) })
	}
	return test.Run(ctx)
}

func (o *options) progressNote(progress ownraft.Progress, number int) string {
	count, leader := "", "no leader"
	if o.testCount > 1 {
		count = fmt.Sprintf("%d/%d, ", number, o.testCount)
	}
	if progress.Leader != "" {
		leader = fmt.Sprintf("%s leads term %d", progress.Leader, progress.Term)
	}
	// A line that wraps could not be erased.
	return fmt.Sprintf("%.76s", fmt.Sprintf("%s%.0f s, %s, %d served: %s", count, progress.At.Seconds(), leader, progress.Served, progress.Doing))
}

func (o *options) logLabel(stream ownraft.Stream) (label string, wanted bool) {
	switch stream {
	case ownraft.Stdin:
		return "recv", o.logDelivered
	case ownraft.Stdout:
		return "send", o.logSent
	}
	return "|", o.logStderr
}
