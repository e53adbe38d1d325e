// Package processes runs raftplay as real processes on this machine, for the torture tests and the benchmarks. No process outlives the
// program that has started it.
package processes

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"raftplay/internal/wait"
)

// StartsWithin is how long a store may take to serve or to stop, even on a busy machine.
const StartsWithin = time.Minute

// Command says how to start a process.
type Command struct {
	Program string
	Args    []string
	// Env adds to the environment of this program.
	Env []string
	// Log is the file to which the standard error is appended.
	Log string
	// LogsThroughPipe makes the log pass through a pipe, as it does to a log collector.
	LogsThroughPipe bool
}

// Process is a program that has been started.
type Process struct {
	// Ended is closed when the process has ended.
	Ended chan struct{}

	command *exec.Cmd
	log     string
	// lines has the standard output, as far as there is room, and is closed at the end.
	lines chan string
	// outputs are this program's ends of the pipes.
	outputs     []io.Closer
	endExpected atomic.Bool
}

// unreadLinesMax is more than any command prints until it serves.
const unreadLinesMax = 64

// Start starts the process, and does not wait for it.
func (c Command) Start() (*Process, error) {
	p := &Process{Ended: make(chan struct{}), command: exec.Command(c.Program, c.Args...), log: c.Log, lines: make(chan string, unreadLinesMax)}
	p.command.Env = append(os.Environ(), c.Env...)
	if err := Confine(p.command); err != nil {
		return nil, err
	}
	stderr, err := p.openLog(c.LogsThroughPipe)
	if err != nil {
		return nil, err
	}
	defer stderr.Close() // The process has its own descriptor.
	p.command.Stderr = stderr
	stdout, err := p.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := p.command.Start(); err != nil {
		return nil, err
	}
	p.outputs = append(p.outputs, stdout)
	go p.watch(bufio.NewScanner(stdout))
	return p, nil
}

func (p *Process) openLog(throughPipe bool) (*os.File, error) {
	file, err := os.OpenFile(p.log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil || !throughPipe {
		return file, err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	p.outputs = append(p.outputs, reader)
	go func() {
		_, _ = io.Copy(file, reader)
		_ = errors.Join(file.Close(), reader.Close())
	}()
	return writer, nil
}

func (p *Process) watch(stdout *bufio.Scanner) {
	for stdout.Scan() {
		select {
		case p.lines <- stdout.Text():
		default:
		}
	}
	_ = p.command.Wait() // ProcessState has the result.
	close(p.Ended)
	close(p.lines)
}

// AwaitLine reads the standard output up to a line that contains a text, and returns what follows that text.
func (p *Process) AwaitLine(text string) (string, error) {
	for timeout := time.After(StartsWithin); ; {
		select {
		case line, isOpen := <-p.lines:
			if !isOpen {
				return "", p.describeEnd()
			}
			if _, rest, found := strings.Cut(line, text); found {
				return rest, nil
			}
		case <-timeout:
			return "", fmt.Errorf("%v has not printed %q within %v: %s", p.command, text, StartsWithin, lastLines(p.log))
		}
	}
}

// AwaitServing waits until a store says that it serves. It says that once.
func (p *Process) AwaitServing() error {
	_, err := p.AwaitLine(" serves at ")
	return err
}

func (p *Process) describeEnd() error {
	return fmt.Errorf("%v has ended with %v: %s", p.command, p.command.ProcessState, lastLines(p.log))
}

func lastLines(log string) string {
	const linesMax = 5
	text, err := os.ReadFile(log)
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-linesMax):], "\n")
}

// HasEnded reports whether Ended is closed.
func (p *Process) HasEnded() bool { return wait.IsClosed(p.Ended) }

// ExitCode is -1 if the process still runs, or if a signal has ended it.
func (p *Process) ExitCode() int {
	if !p.HasEnded() {
		return -1
	}
	return p.command.ProcessState.ExitCode()
}

// ExpectEnd tells UnexpectedExit that the process is meant to end.
func (p *Process) ExpectEnd() { p.endExpected.Store(true) }

// UnexpectedExit returns an error if the process has ended without being told to.
func (p *Process) UnexpectedExit() error {
	if p.HasEnded() && !p.endExpected.Load() {
		return p.describeEnd()
	}
	return nil
}

// CloseOutputs closes the pipes of the process, as the end of the program that reads them does.
func (p *Process) CloseOutputs() {
	for _, pipe := range p.outputs {
		_ = pipe.Close() // It may have been closed before.
	}
}

// Signal sends a signal to the process, unless it has ended.
func (p *Process) Signal(s syscall.Signal) error {
	if err := p.command.Process.Signal(s); !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	return nil
}

// Kill ends the process as kill -9 does.
func (p *Process) Kill() error {
	p.ExpectEnd()
	if err := p.Signal(syscall.SIGKILL); err != nil {
		return err
	}
	<-p.Ended
	return nil
}

// Stop ends the process gracefully. It kills one that takes too long.
func (p *Process) Stop() error {
	p.ExpectEnd()
	if err := p.Signal(syscall.SIGTERM); err != nil {
		return err
	}
	select {
	case <-p.Ended:
		if p.ExitCode() != 0 {
			return p.describeEnd()
		}
		return nil
	case <-time.After(StartsWithin):
		return errors.Join(fmt.Errorf("%v has not exited within %v after SIGTERM", p.command, StartsWithin), p.Kill())
	}
}
