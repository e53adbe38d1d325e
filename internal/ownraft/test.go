package ownraft

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft/diagnosis"
	"raftplay/internal/ownraft/process"
	"raftplay/internal/ownraft/recording"
	"raftplay/internal/ownraft/report"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/tester"
	"raftplay/internal/ownraft/trace"
)

// Config has the nodes, the load and the faults of a Test.
type Config = tester.Config

// TestRules returns the rules that a Test checks.
func TestRules() []*Rule { return rules.All }

// Faults is a set of the faults that a Test may cause.
type Faults = tester.Faults

// The faults.
const (
	Partition     = tester.Partition
	Delay         = tester.Delay
	Loss          = tester.Loss
	Kill          = tester.Kill
	Pause         = tester.Pause
	DefaultFaults = tester.DefaultFaults
)

// CanPause reports whether this system has the fault Pause.
const CanPause = process.CanPause

// Distribution is how the latencies of messages vary.
type Distribution = tester.Distribution

// The distributions.
const (
	Constant    = tester.Constant
	Uniform     = tester.Uniform
	Exponential = tester.Exponential
)

// Program is what each node runs.
type Program = process.Program

// FindCommand finds a command as a shell does. It runs in the current folder.
func FindCommand(name string, args []string) (Program, error) { return process.Find(name, args) }

// FindBinary finds a file as Maelstrom's --bin does. It runs in a new, empty folder.
func FindBinary(name string, args []string) (Program, error) { return process.FindBinary(name, args) }

// Test is one run of a program under faults.
type Test struct {
	Program Program
	Config  Config
	// Output is the folder in which the test gets a new one for its files.
	Output string

	// Name is the program's name in the recording.
	Name string
	// Number counts the tests of a series, from 1.
	Number int
	// Repeat is the command that runs this test again.
	Repeat string
	Course Course

	// Progress and Log may be nil. They must return at once, or they delay the nodes' messages.
	Progress func(Progress)
	Log      func(Line)
}

// Progress is how far a Test is.
type Progress struct {
	At time.Duration
	// Doing is a short phrase about the current fault.
	Doing string
	// Leader is the name of the node that leads Term, or empty.
	Leader string
	Term   int
	// Served counts the requests that were answered.
	Served int
}

// Line is what a node has printed, sent or received.
type Line struct {
	At     time.Duration
	Node   string
	Stream Stream
	Text   string
}

// Stream is one of a node's standard streams.
type Stream int

// A node receives messages on Stdin, and sends them on Stdout.
const (
	Stdin Stream = iota
	Stdout
	Stderr
)

// Result is the outcome of a Test that has begun.
type Result struct {
	Report    *Report
	Recording *sessionpb.Recording
	// SaveError says why the files are incomplete. What was found counts, even if the disk is full.
	SaveError error
}

// Run runs the test and saves it. An error means that it has not begun.
func (t Test) Run(ctx context.Context) (*Result, error) {
	started := time.Now()
	saved, err := createFolder(t.Output, started, fmt.Sprint("seed-", t.Config.Seed), t.Config.Nodes)
	if err != nil {
		return nil, err
	}
	result, err := t.runNodes(ctx, saved)
	saved.closeLogs()
	if result == nil {
		saved.remove()
		return nil, err
	}
	run := result.Run()
	run.Explained = err != nil || result.Crash != nil
	found := diagnosis.Diagnose(run)
	r := t.report(result, found, err)
	earlyEnd := ""
	if err != nil {
		earlyEnd = fmt.Sprintf("The test has ended early: %s.", r.Error)
	}
	recorded := recording.Build(recording.Test{
		Program: t.Name, Started: started, Trace: result.Trace, EmptyIndex: result.Dialect.EmptyIndex(),
		Diagnosis: found, Coverage: result.Coverage, Crash: result.Crash, Notes: slices.Concat(result.Warnings, result.Notes),
		EarlyEnd: earlyEnd, Gaps: r.Gaps(),
	})
	err = saved.save(r, recorded, result.Dialect.File())
	return &Result{Report: r, Recording: recorded, SaveError: err}, nil
}

func (t Test) runNodes(ctx context.Context, saved *folder) (*tester.Result, error) {
	config := t.Config
	options := process.Options{Program: t.Program, Logs: saved.logs()}
	if t.Log != nil {
		config.Observe = func(e trace.Event) {
			if stream, text := lineOf(e); text != "" {
				t.Log(Line{At: e.At, Node: config.Nodes[e.Node], Stream: stream, Text: text})
			}
		}
	}
	if t.Progress != nil {
		options.Progress = func(now time.Duration, status tester.Status) {
			progress := Progress{At: now, Doing: status.Doing, Term: status.Term, Served: status.Served}
			if status.Leader != trace.None {
				progress.Leader = config.Nodes[status.Leader]
			}
			t.Progress(progress)
		}
	}
	return process.Run(ctx, config, options)
}

// lineOf returns no text for an event that is on none of a node's streams.
func lineOf(e trace.Event) (stream Stream, text string) {
	switch e.Kind {
	case trace.Printed:
		return Stderr, e.Text
	case trace.Sent:
		return Stdout, e.Message.Text
	case trace.Returned:
		return Stdout, e.Operation.Reply
	case trace.AnsweredAgain:
		return Stdout, e.Text
	case trace.Delivered:
		return Stdin, e.Message.Text
	case trace.Called:
		return Stdin, e.Operation.Request
	}
	return 0, ""
}

// report describes a test. earlyEnd is why it has ended early, or nil.
func (t Test) report(result *tester.Result, found diagnosis.Diagnosis, earlyEnd error) *Report {
	r := report.New(report.Test{
		Seed: t.Config.Seed, Tests: t.Number, TimeMicros: result.Duration.Microseconds(), Messages: result.Messages, Requests: result.Requests,
		Served: result.Served, Notes: result.Notes, Dialect: result.Dialect.Describe(), Repeat: t.Repeat,
	}, result.Trace, found, result.Coverage, t.Course)
	r.WarnOfForm(result.Warnings)
	if result.Crash != nil {
		r.Crash, r.CrashNode = result.Crash, t.Config.Nodes[result.CrashNode]
	}
	if failure, ok := errors.AsType[*process.Failure](earlyEnd); ok {
		r.Result, r.Error = Failed, failure.Error()
		r.Node = failure.Node
		r.Stdout, r.Stderr = failure.Stdout, failure.Stderr
	} else if earlyEnd != nil {
		r.Result, r.Error = Interrupted, fmt.Sprintf("interrupted after %.1f s, in which nothing was found", result.Duration.Seconds())
	}
	return r
}
