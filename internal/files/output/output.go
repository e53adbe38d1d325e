// Package output keeps a server running whatever happens to the program that reads its output.
package output

import (
	"bytes"
	"io"
	"sync"
	"time"
)

const (
	// queueBytesMax bounds what waits for a reader that is stuck. It holds thousands of lines of a log.
	queueBytesMax = 1 << 20
	// writeWait is how long Write waits for a reader that has kept up so far. While it does, lines are written in the order of their calls
	// even across two Writers, and a crash loses none.
	writeWait = 10 * time.Millisecond
)

// Writer passes lines on to a writer that may block or fail. It never fails itself, and drops lines when too many are waiting.
type Writer struct {
	out    io.Writer
	notice func(lost int) []byte

	mu          sync.Mutex
	queue       []line
	queuedBytes int
	// dropped counts the lines that were dropped after the last one in the queue.
	dropped int
	// drained is closed when the queue is empty. It is nil while nothing is being written.
	drained chan struct{}

	// lost counts the lines that out has not got and has not been told about. Only drain uses it.
	lost int
}

type line struct {
	text          []byte
	droppedBefore int
}

// New returns a Writer for out. When out works again after lines were lost, it first gets the line that notice returns.
func New(out io.Writer, notice func(lost int) []byte) *Writer {
	return &Writer{out: out, notice: notice}
}

// Write implements io.Writer.
func (w *Writer) Write(text []byte) (int, error) {
	w.mu.Lock()
	if w.drained != nil && w.queuedBytes+len(text) > queueBytesMax {
		w.dropped++
		w.mu.Unlock()
		return len(text), nil
	}
	w.queue = append(w.queue, line{bytes.Clone(text), w.dropped})
	w.queuedBytes, w.dropped = w.queuedBytes+len(text), 0
	idle := w.drained == nil
	if idle {
		w.drained = make(chan struct{})
		go w.drain()
	}
	w.mu.Unlock()
	if idle {
		w.Flush(writeWait)
	}
	return len(text), nil
}

// Flush waits until all lines are written, but no longer than wait.
func (w *Writer) Flush(wait time.Duration) {
	w.mu.Lock()
	drained := w.drained
	w.mu.Unlock()
	if drained != nil {
		select {
		case <-drained:
		case <-time.After(wait):
		}
	}
}

func (w *Writer) drain() {
	for next, more := w.next(); more; next, more = w.next() {
		if w.lost += next.droppedBefore; w.lost > 0 {
			if _, err := w.out.Write(w.notice(w.lost)); err == nil {
				w.lost = 0
			}
		}
		if len(next.text) == 0 {
			continue
		}
		if _, err := w.out.Write(next.text); err != nil {
			w.lost++
		}
	}
}

// next takes a line from the queue, or reports that drain has nothing more to do.
func (w *Writer) next() (next line, more bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case len(w.queue) > 0:
		next, w.queue[0], w.queue = w.queue[0], line{}, w.queue[1:]
		w.queuedBytes -= len(next.text)
	case w.dropped > 0:
		next.droppedBefore, w.dropped = w.dropped, 0
	default:
		close(w.drained)
		w.drained = nil
		return line{}, false
	}
	return next, true
}
