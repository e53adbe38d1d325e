// Package process runs a test on real time, with a process for each node. No process outlives the test.
package process

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"time"

	"raftplay/internal/files/input"
	"raftplay/internal/files/tempdir"
	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/tester"
)

const (
	// unreadMax is how long a node may leave its input unread.
	unreadMax = 10 * time.Second
	// watchInterval is how often the loop looks at that, and reports progress.
	watchInterval = 100 * time.Millisecond
	// stepMax is the most that the test's time advances at once. The nodes are not to blame if this process was suspended.
	stepMax = 500 * time.Millisecond
	// batchLinesMax keeps messages moving while a node writes a lot.
	batchLinesMax = 256
)

// Options are what Run needs beside the test's Config.
type Options struct {
	Program Program
	// Logs, if set, get the standard error of each node. They must be safe for concurrent use, and never fail.
	Logs []io.Writer
	// Progress, if set, is called several times a second.
	Progress func(now time.Duration, status tester.Status)

	// unreadMax replaces the constant in tests.
	unreadMax time.Duration
}

// Failure means that a node has ended, or has not kept to the protocol.
type Failure struct {
	// Problem follows the name of the Node in a sentence.
	Node, Problem string
	// Stdout and Stderr are its last lines.
	Stdout, Stderr []string
}

func (f *Failure) Error() string { return f.Node + " " + f.Problem }

// Run runs one test. The result is nil if the nodes could not be started. Otherwise, an error is a *Failure or that of ctx, and there is
// either an error or a violation, or neither.
func Run(ctx context.Context, config tester.Config, options Options) (*tester.Result, error) {
	folder, remove, err := tempdir.Create()
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary folder for the nodes: %w", err)
	}
	defer remove()
	defer adoptOrphans()()
	options.unreadMax = cmp.Or(options.unreadMax, unreadMax)
	c := &cluster{Options: options, events: newQueue[event](), children: make([]*child, len(config.Nodes))}
	if c.folder, err = os.MkdirTemp(folder, ""); err != nil {
		return nil, fmt.Errorf("cannot create a temporary folder for the nodes: %w", err)
	}
	defer c.stop()
	before := c.Program.stateFiles(config.Nodes)
	for node := range c.children {
		if err := c.start(node); err != nil {
			return nil, err
		}
	}
	c.ticked = time.Now()
	config.FirstClient = firstClient(c.ticked)
	test := tester.New(config, c)
	err = c.drive(ctx, test)
	if err != nil {
		c.stop()
	}
	result := test.Finish()
	if name := firstChanged(before); name != "" {
		result.Notes = append(result.Notes, fmt.Sprintf("The nodes may have begun with the state of an earlier test, in files such as %s. With --bin, they begin in an empty folder.", name))
	}
	switch {
	case result.Violation != nil && result.Violation.Rule != rules.Progress:
		err = nil
	case err != nil: // A node that has failed is the better explanation for a lack of progress.
		result.Violation = nil
	default:
		err = c.awaitReaders(ctx)
		deadlocked := err != nil && strings.HasPrefix(err.Error(), stoppedReading) && hasWorked(result.Status)
		if err != nil && !deadlocked {
			result.Violation = nil
		}
	}
	c.stop()
	return result, c.conclude(result, err)
}

// firstClient gives each test clients of its own. A program that has kept its log answers the earlier test's clients again, and one that
// has kept their sessions would take new requests for repeats. The numbers have six digits, and come round after two and a half hours.
func firstClient(now time.Time) int {
	const lowest, perSecond, periodSeconds = 100_000, 100, 9000
	return lowest + perSecond*int(now.Unix()%periodSeconds)
}

// hasWorked reports whether the nodes have elected a leader and served clients.
func hasWorked(s tester.Status) bool { return s.Term > 0 && s.Served > 0 }

// failure describes a child that has been stopped.
func (c *child) failure(name, problem string) *Failure {
	switch {
	case c.spoke || !strings.Contains(problem, "init_ok"):
	case c.stdout.unterminated:
		problem += ": what it wrote lacks the line break that ends a message"
	case c.read == 0:
		problem += ": it has not read its standard input; if it compiles first, build it before the test"
	default:
		problem += ": nothing came from its standard output, which must be flushed after each message"
	}
	stdout := c.stdout.last
	if c.refused != "" { // More may have been read since.
		stdout = append(stdout[:max(0, slices.Index(stdout, c.refused))], c.refused)
	}
	return &Failure{Node: name, Problem: problem, Stdout: stdout, Stderr: c.stderr.last}
}

// cluster implements tester.Cluster.
type cluster struct {
	Options
	folder string
	// children has the last life of each node, and lives all of them.
	children, lives []*child
	events          *queue[event]
	dying           sync.WaitGroup
	// now is the test's time, as of ticked.
	now    time.Duration
	ticked time.Time
	// failed is the first error of a method that cannot return it.
	failed error
}

func (c *cluster) tick() time.Duration {
	before := c.ticked
	c.ticked = time.Now()
	c.now += min(c.ticked.Sub(before), stepMax)
	return c.now
}

func (c *cluster) drive(ctx context.Context, test *tester.Test) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for watchAt := time.Duration(0); ctx.Err() == nil; {
		next, err := test.Advance(c.tick())
		if err = cmp.Or(c.failed, err); err != nil || test.Done() {
			return err
		}
		if c.now >= watchAt {
			watchAt = c.now + watchInterval
			// In a Raft that has worked, it is a deadlock, and the test shows whether that stops the cluster.
			if _, err := c.watchReaders(); err != nil && !hasWorked(test.Status()) {
				return err
			}
			if c.Progress != nil {
				c.Progress(c.now, test.Status())
			}
		}
		timer.Reset(min(next, watchAt) - c.tick())
		select {
		case <-timer.C:
		case <-c.events.ready:
		}
		if err := c.pass(c.events.take(batchLinesMax), test); err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (c *cluster) pass(events []event, test *tester.Test) error {
	now := c.tick()
	for _, e := range events {
		switch {
		case e.child.killed:
			continue
		case e.stream == nil:
			return &tester.NodeError{Node: e.child.node, Problem: e.text}
		case e.stream == &e.child.stderr:
			test.Log(now, e.child.node, e.text)
		default:
			e.child.spoke = e.child.spoke || e.text != ""
			if err := test.Output(now, e.child.node, e.text); err != nil {
				e.child.refused = beginning(e.text)
				return err
			}
		}
		e.stream.backlog.Add(-int64(len(e.text) + lineOverheadBytes))
	}
	return nil
}

// watchReaders returns the longest time for which a node has left its input unread.
func (c *cluster) watchReaders() (longest time.Duration, err error) {
	for node, child := range c.children {
		if longest = max(longest, child.unreadFor(c.now)); longest >= c.unreadMax && err == nil {
			err = &tester.NodeError{Node: node, Problem: fmt.Sprintf("%s %.0f s ago", stoppedReading, longest.Seconds())}
		}
	}
	return longest, err
}

// awaitReaders finds out, after a test, whether a node that has not read for a while has stopped for good, or fails meanwhile.
func (c *cluster) awaitReaders(ctx context.Context) error {
	for ; ctx.Err() == nil; time.Sleep(watchInterval) {
		if longest, err := c.watchReaders(); err != nil || longest < stepMax {
			return err
		}
		for _, e := range c.events.take(math.MaxInt) {
			if e.stream == nil && !e.child.killed {
				return &tester.NodeError{Node: e.child.node, Problem: e.text}
			}
		}
		c.tick()
	}
	return ctx.Err()
}

func (c *cluster) start(node int) error {
	command := exec.Command(c.Program.path, c.Program.args...)
	if c.Program.isolated {
		command.Dir = c.folder
	}
	// Killed programs cannot remove their temporary files, and the next test must not find them.
	command.Env = append(command.Environ(), "TMPDIR="+c.folder, "TMP="+c.folder, "TEMP="+c.folder)
	log := io.Discard
	if c.Logs != nil {
		log = c.Logs[node]
	}
	child, err := startChild(node, command, c.events, log)
	if err != nil {
		return c.Program.explain(err)
	}
	child.attentive, c.children[node] = c.now, child
	c.lives = append(c.lives, child)
	return nil
}

func (c *cluster) stop() {
	for node, child := range c.children {
		if child != nil {
			c.Kill(node)
		}
	}
	c.dying.Wait()
}

func (c *cluster) fail(node int, problem string) {
	c.failed = cmp.Or[error](c.failed, &tester.NodeError{Node: node, Problem: problem})
}

func (c *cluster) Send(node int, line string) {
	switch child := c.children[node]; {
	case child.killed:
	case child.sent-child.written.Load() <= backlogBytesMax:
		child.sent += int64(len(line) + 1)
		child.input.add([]byte(line + "\n")...)
	case !child.paused: // For a paused node, the message is lost.
		c.fail(node, "has more than the limit of "+input.Size(backlogBytesMax)+" waiting on its standard input: it has stopped reading, or a node floods it")
	}
}

func (c *cluster) Kill(node int) {
	c.children[node].kill()
	c.dying.Go(c.children[node].goroutines.Wait)
}

func (c *cluster) Restart(node int) {
	c.Kill(node)
	if err := c.start(node); err != nil {
		c.fail(node, "could not be restarted: "+err.Error())
	}
}

func (c *cluster) Pause(node int) {
	if child := c.children[node]; !child.killed {
		child.paused = true
		child.group.pause()
	}
}

func (c *cluster) Resume(node int) {
	if child := c.children[node]; !child.killed {
		child.paused = false
		child.group.resume()
	}
}
