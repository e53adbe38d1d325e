// Package wait has the ways in which goroutines wait for each other and for time.
package wait

import (
	"context"
	"math/rand/v2"
	"time"
)

// Signal wakes a goroutine that may have something to do. It has a capacity of one: notifications are never lost, and those that the
// goroutine has not yet received count as one. Notifying a nil Signal does nothing.
type Signal chan struct{}

// NewSignal returns a Signal that has not been notified.
func NewSignal() Signal { return make(Signal, 1) }

// Notify never blocks.
func (s Signal) Notify() {
	select {
	case s <- struct{}{}:
	default:
	}
}

// IsClosed reports whether a channel has been closed. Nothing may ever be sent on it.
func IsClosed(done <-chan struct{}) bool {
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// Sleep waits for d, and reports whether that was over before ctx was done.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}

// Backoff computes the pauses between attempts, which double from Min to Max.
type Backoff struct {
	Min, Max time.Duration
	last     time.Duration
}

// Next returns how long to wait after an attempt. One that has worked for longer than Max resets the pauses. Half of a pause is random, so
// that those who have failed together do not retry in lockstep.
func (b *Backoff) Next(workedFor time.Duration) time.Duration {
	if b.last = min(2*b.last, b.Max); b.last == 0 || workedFor > b.Max {
		b.last = b.Min
	}
	return b.last/2 + rand.N(b.last/2+1)
}
