package process

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"raftplay/internal/files/input"
	"raftplay/internal/text/usertext"
	"raftplay/internal/wait"
)

// Limits for each node. A stream may be ahead of its rates by a burst.
const (
	lineBytesMax      = 8 << 20
	linesPerSecondMax = 20_000
	bytesPerSecondMax = 16 << 20
	burstLinesMax     = 50_000
	burstBytesMax     = 32 << 20
	// Standard error has larger bursts. Its longer lines are cut.
	logBurstLinesMax = 500_000
	logBurstBytesMax = 256 << 20
	logLineBytesMax  = 4 << 10
	// backlogBytesMax bounds what waits in memory, for each of the three streams.
	backlogBytesMax = 32 << 20
	// lineOverheadBytes is what a waiting line takes beside its text.
	lineOverheadBytes = 128
	lastLinesMax      = 200
)

// child is one life of a node.
type child struct {
	node  int
	group *group
	queue *queue[event]
	// stdin is the child's end of its input, which shows how much it has read.
	stdin          *os.File
	pipes          []*os.File
	input          *queue[byte]
	written        atomic.Int64
	stdout, stderr stream
	// tracebacks may be read once stderr has ended.
	tracebacks tracebacks
	exited     chan struct{}
	goroutines sync.WaitGroup

	// The rest belongs to the loop.
	killed, paused, spoke bool
	sent, read            int64
	// refused is the line that has broken the protocol.
	refused string
	// attentive is when it was last seen to read, or had no need to.
	attentive time.Duration
}

// stream is an output of a child.
type stream struct {
	name         string
	lines, bytes *rate.Limiter
	backlog      atomic.Int64
	// The fields below ended may be read when it is closed.
	ended        chan struct{}
	last         []string
	unterminated bool
}

// event is a line of a stream, or without a stream, a problem.
type event struct {
	child  *child
	stream *stream
	text   string
}

// queue passes items on without ever blocking the sender.
type queue[T any] struct {
	mu    sync.Mutex
	items []T
	ready wait.Signal
}

func newQueue[T any]() *queue[T] { return &queue[T]{ready: wait.NewSignal()} }

func (q *queue[T]) add(items ...T) {
	q.mu.Lock()
	q.items = append(q.items, items...)
	q.mu.Unlock()
	q.ready.Notify()
}

func (q *queue[T]) take(limit int) []T {
	q.mu.Lock()
	defer q.mu.Unlock()
	items := q.items
	if q.items = nil; len(items) > limit {
		items, q.items = items[:limit], items[limit:]
		q.ready.Notify()
	}
	return items
}

// startChild starts a command, whose standard error also goes to log.
func startChild(node int, command *exec.Cmd, events *queue[event], log io.Writer) (_ *child, err error) {
	c := &child{node: node, queue: events, input: newQueue[byte](), exited: make(chan struct{})}
	var readers, writers [3]*os.File
	for i := range readers {
		if readers[i], writers[i], err = os.Pipe(); err != nil {
			c.closePipes()
			return nil, err
		}
		c.pipes = append(c.pipes, readers[i], writers[i])
	}
	c.stdin, command.Stdin, command.Stdout, command.Stderr = readers[0], readers[0], writers[1], writers[2]
	if c.group, err = startGroup(command); err != nil {
		c.closePipes()
		return nil, err
	}
	_, _ = writers[1].Close(), writers[2].Close()
	c.stdout.init("standard output", burstLinesMax, burstBytesMax)
	c.stderr.init("standard error", logBurstLinesMax, logBurstBytesMax)
	c.goroutines.Go(func() { c.writeInput(writers[0]) })
	c.goroutines.Go(func() { c.readLines(&c.stderr, io.TeeReader(readers[2], log)) })
	c.goroutines.Go(func() {
		c.readLines(&c.stdout, readers[1])
		if !closedWithin(c.exited, 3*time.Second) {
			c.fail("closed its standard output")
		}
	})
	c.goroutines.Go(func() {
		err := command.Wait()
		close(c.exited)
		c.awaitLastLines(time.Second)
		if command.ProcessState == nil {
			c.fail("has ended: %v", err)
		} else {
			c.fail("%s %s", describeExit(command.ProcessState), tooEarly)
		}
	})
	return c, nil
}

func (s *stream) init(name string, burstLines, burstBytes int) {
	s.name, s.ended = name, make(chan struct{})
	s.lines, s.bytes = rate.NewLimiter(linesPerSecondMax, burstLines), rate.NewLimiter(bytesPerSecondMax, burstBytes)
}

func (c *child) fail(format string, values ...any) {
	c.queue.add(event{child: c, text: fmt.Sprintf(format, values...)})
}

func (c *child) writeInput(pipe io.Writer) {
	for {
		select {
		case <-c.exited:
			return
		case <-c.input.ready:
			n, err := pipe.Write(c.input.take(16 << 10))
			if c.written.Add(int64(n)); err != nil {
				return
			}
		}
	}
}

// readLines never waits for the loop, so that the rates are those of the child.
func (c *child) readLines(s *stream, pipe io.Reader) {
	defer close(s.ended)
	var line []byte
	defer func() {
		s.unterminated = c.remember(s, line) != ""
		if s == &c.stderr {
			c.tracebacks.finish()
		}
	}()
	for reader := bufio.NewReaderSize(pipe, 64<<10); ; {
		part, err := reader.ReadSlice('\n')
		if line = append(line, part...); s == &c.stderr && len(line) > logLineBytesMax {
			line = []byte(beginning(string(line)))
		}
		now, full := time.Now(), s.backlog.Load() > backlogBytesMax
		switch {
		case len(line) > lineBytesMax:
			c.fail("wrote a line of more than the limit of %s to its %s", input.Size(lineBytesMax), s.name)
		case !s.bytes.AllowN(now, len(part)):
			c.fail("floods its %s with more than the limit of %s a second", s.name, input.Size(bytesPerSecondMax))
		case !s.lines.AllowN(now, 1):
			c.fail("floods its %s with more than the limit of %d lines a second", s.name, linesPerSecondMax)
		case full && s == &c.stdout:
			c.fail("floods its %s, so that more than the limit of %s wait to be checked", s.name, input.Size(backlogBytesMax))
		case err == bufio.ErrBufferFull:
			continue
		case err == nil:
			if text := c.remember(s, line); (text != "" || s == &c.stdout) && !full {
				s.backlog.Add(int64(len(text) + lineOverheadBytes))
				c.queue.add(event{c, s, text})
			}
			line = line[:0]
			continue
		}
		return
	}
}

// remember returns the text of a line, and keeps its beginning unless it is blank.
func (c *child) remember(s *stream, line []byte) string {
	text := string(bytes.TrimRight(bytes.TrimPrefix(line, []byte("\ufeff")), " \t\r\n"))
	if text != "" {
		s.last = append(s.last[max(0, len(s.last)+1-lastLinesMax):], beginning(text))
	}
	if text != "" && s == &c.stderr {
		c.tracebacks.take(text)
	}
	return text
}

func beginning(text string) string { return usertext.Shorten(text, logLineBytesMax) }

// unreadFor returns for how long the child has left its input alone. Until it has answered init, that has its own limit.
func (c *child) unreadFor(now time.Duration) time.Duration {
	if c.killed {
		return 0
	}
	// In this order, a write in between does not look like a read.
	read := c.written.Load()
	read -= int64(unreadBytes(c.stdin))
	if read > c.read || read == c.sent || c.paused || !c.spoke {
		c.read, c.attentive = max(c.read, read), now
	}
	return now - c.attentive
}

// kill does not wait. The goroutines end soon after it.
func (c *child) kill() {
	if c.killed {
		return
	}
	c.killed = true
	c.goroutines.Go(func() {
		c.group.kill()
		<-c.exited
		c.awaitLastLines(150 * time.Millisecond)
		c.closePipes()
	})
}

// awaitLastLines has a limit, because a process that the child has started may keep the pipes open.
func (c *child) awaitLastLines(limit time.Duration) {
	closedWithin(c.stdout.ended, limit)
	closedWithin(c.stderr.ended, limit)
}

func (c *child) closePipes() {
	for _, pipe := range c.pipes {
		_ = pipe.Close()
	}
}

func closedWithin(done <-chan struct{}, d time.Duration) bool {
	select {
	case <-done:
		return true
	case <-time.After(d):
		return false
	}
}
