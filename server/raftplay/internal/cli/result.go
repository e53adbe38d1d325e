package cli

import (
	"errors"
	"fmt"
	"io"
)

// resultWriter is standard output. It remembers the first error, so that a command fails if it cannot write its result, whether or not it
// checks its writes. Nothing is written after an error, so the result has no gaps.
type resultWriter struct {
	to  io.Writer
	err error
}

func (w *resultWriter) Write(p []byte) (n int, err error) {
	if w.err == nil && len(p) > 0 {
		n, w.err = w.to.Write(p)
	}
	return n, w.err
}

// outcome returns the error of a command whose work has ended with err. A failed write is never wrong usage.
func (w *resultWriter) outcome(err error) error {
	switch {
	case w.err == nil:
		return err
	case err == nil || errors.Is(err, ErrPrinted) || errors.Is(err, w.err):
		return fmt.Errorf("cannot write the result: %w", w.err)
	}
	return fmt.Errorf("%v; cannot write the result: %w", err, w.err)
}

// BeginServing is called by the commands that run until they are stopped. Their output is not a result, and may be lost.
func (p *Program) BeginServing() {
	if result, ok := p.Stdout.(*resultWriter); ok {
		p.Stdout = result.to
	}
	if p.BeforeServing != nil {
		p.BeforeServing()
	}
}
