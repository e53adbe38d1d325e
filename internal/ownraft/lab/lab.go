// Package lab runs the tests of the Raft lab of MIT's 6.5840, and judges each run.
//
// The package checkout builds them with the probe, which writes a journal. That becomes a trace, to which the dialect and the rules of
// `raftplay test` apply.
package lab

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"time"

	"raftplay/internal/ownraft/lab/checkout"
	"raftplay/internal/ownraft/lab/journal"
	"raftplay/internal/ownraft/lab/probe"
	"raftplay/internal/ownraft/process"
)

const (
	// TimeoutDefault is a little more than the 120 s after which the course fails a test.
	TimeoutDefault = 130 * time.Second
	// outputBytesMax ends a test that prints without end.
	outputBytesMax = 1 << 30
	// tickInterval is how exactly the time of a printed line is known.
	tickInterval = 50 * time.Millisecond
	// stepMax is the most that counts towards the timeout at once. The test is not to blame if the machine was suspended.
	stepMax = time.Second
)

var errHung, errFlooded = errors.New("hung"), errors.New("flooded")

// Job is one run of a test. The first has the Number 1.
type Job struct {
	Test   string
	Number int
}

// Ended is a job whose processes have ended.
type Ended struct {
	Job
	Started time.Time
	Took    time.Duration
	// Interrupted is set if the series was canceled while the job ran.
	Interrupted     bool
	exit            journal.Exit
	hung            bool
	records, output *os.File
	ticks           []probe.Record
}

func fromStart(file *os.File) io.Reader { return io.NewSectionReader(file, 0, 1<<62) }

func (e *Ended) read() journal.Journal {
	return journal.Journal{Records: fromStart(e.records), Output: fromStart(e.output), Ticks: e.ticks}
}

// WriteOutput writes all that the test has printed.
func (e *Ended) WriteOutput(to io.Writer) error {
	_, err := io.Copy(to, fromStart(e.output))
	return err
}

func (e *Ended) createJournal(folder string) (err error) {
	if e.output, err = os.OpenFile(filepath.Join(folder, probe.OutputFile), os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600); err != nil {
		return err
	}
	if e.records, err = os.Create(filepath.Join(folder, probe.RecordsFile)); err != nil {
		return err
	}
	return prepare(e.records)
}

// prepare is replaced in a test.
var prepare = probe.Prepare

// Series runs each test a number of times, in rounds.
type Series struct {
	Lab             *checkout.Lab
	Tests           []string
	Count, Parallel int
	Timeout         time.Duration
	// Scratch is a folder for temporary files.
	Scratch string
	// Began and Ended are called for each job. Calls of Ended never overlap, so that judging takes one core and one run's memory.
	// The job's files are gone when it returns, and an error ends the series.
	Began func(Job)
	Ended func(*Ended) error
}

// Run returns when no process is left.
func (s *Series) Run(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var jobs sync.WaitGroup
	var judging sync.Mutex
	var failure error
	// A run takes a workspace, and gives it back when it has been judged.
	free := make(chan *checkout.Workspace, s.Parallel)
	for i := range s.Parallel {
		workspace := s.Lab.NewWorkspace(filepath.Join(s.Scratch, fmt.Sprint("work-", i)))
		defer workspace.Remove()
		free <- workspace
	}
	for i := range s.Count * len(s.Tests) {
		workspace := <-free
		if ctx.Err() != nil {
			break
		}
		job := Job{s.Tests[i%len(s.Tests)], 1 + i/len(s.Tests)}
		s.Began(job)
		jobs.Go(func() {
			defer func() { free <- workspace }()
			ended, remove, err := s.run(ctx, job, workspace)
			defer remove()
			judging.Lock()
			defer judging.Unlock()
			if failure = cmp.Or(failure, err); failure == nil {
				failure = s.Ended(ended)
			}
			if failure != nil {
				stop(failure)
			}
		})
	}
	jobs.Wait()
	return context.Cause(ctx)
}

func (s *Series) run(ctx context.Context, job Job, workspace *checkout.Workspace) (_ *Ended, remove func(), err error) {
	if err := workspace.Reset(); err != nil {
		return nil, func() {}, fmt.Errorf("cannot prepare a folder for %s: %w", job.Test, err)
	}
	e := &Ended{Job: job, Started: time.Now()}
	folder, err := os.MkdirTemp(s.Scratch, "")
	if err == nil {
		err = e.createJournal(folder)
	}
	remove = func() { _, _, _ = e.records.Close(), e.output.Close(), os.RemoveAll(folder) }
	if err != nil {
		return nil, remove, fmt.Errorf("cannot record a test: %w", err)
	}
	// Go's own timeout is never reached. Its timer keeps a test that waits for ever from ending with "all goroutines are asleep".
	command := exec.Command(s.Lab.Program, "-test.run=^"+job.Test+"$", "-test.v", "-test.paniconexit0", "-test.timeout=1000h")
	command.Dir, command.Stdout, command.Stderr = workspace.Dir, e.output, e.output
	command.Env = append(command.Environ(), probe.JournalVariable+"="+folder, "TMPDIR="+folder, "TMP="+folder)
	if os.Getenv("VIS_FILE") == "" { // The course's own picture would be removed with the folder.
		command.Env = append(command.Env, "VIS_ENABLE=never")
	}
	running, end := context.WithCancelCause(ctx)
	var clock sync.WaitGroup
	clock.Go(func() { end(e.keepTime(running, s.Timeout)) })
	exit, err := process.RunCommand(running, command)
	end(nil)
	clock.Wait()
	// A full disk loses records or crashes the test, for which the student is not to blame.
	err = cmp.Or(os.WriteFile(filepath.Join(folder, "room"), make([]byte, 16<<10), 0o600), err)
	switch e.Took = time.Since(e.Started); {
	case errors.Is(err, errHung):
		e.hung, e.exit = true, journal.Exit{Forced: true, Failure: fmt.Sprintf("The test had not finished after %v s, and was ended.", s.Timeout.Seconds())}
	case errors.Is(err, errFlooded):
		e.exit = journal.Exit{Forced: true, Failure: "The test printed without end, and was ended."}
	case err != nil && ctx.Err() != nil:
		e.Interrupted, e.exit = true, journal.Exit{Forced: true, Failure: "The test was interrupted."}
	case err != nil:
		return nil, remove, fmt.Errorf("cannot run %s: %w", job.Test, err)
	case exit != "":
		e.exit.Failure = "The test " + exit + "."
	}
	return e, remove, nil
}

// keepTime notes how much has been printed when, until ctx is done or the test must end.
func (e *Ended) keepTime(ctx context.Context, left time.Duration) error {
	for ticks := time.Tick(tickInterval); left > 0; {
		info, err := e.output.Stat()
		if err != nil || info.Size() > outputBytesMax {
			return cmp.Or(err, errFlooded)
		}
		now := time.Now()
		e.ticks = append(e.ticks, probe.Record{Kind: probe.Tick, Nanos: now.UnixNano(), Printed: info.Size()})
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
			left -= min(time.Since(now), stepMax)
		}
	}
	return errHung
}
