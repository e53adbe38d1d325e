// Package wait has the ways in which goroutines wait for each other and for time.
package wait

import (
	"context"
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

// Sleep waits for d, and reports whether that was over before ctx was done.
func Sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-ctx.Done():
		return false
	}
}
