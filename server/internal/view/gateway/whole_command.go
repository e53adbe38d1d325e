package gateway

import (
	"context"
	"time"

	"raftplay/internal/wait"
)

// While a viewer's own command is executed, the stores leave out none of their events (see server/internal/live/node). The gateway then has to pass them on:
// it begins no window, and the viewer's budget does not apply.

const (
	// wholeMicros is how long that lasts after the command was sent, and again after its response, for the events to arrive and be shown.
	wholeMicros = 400_000
	// heldMicrosMax is how much longer commands can make a window.
	heldMicrosMax = secondMicros
	// keyframePatience is how long a command waits for its viewer to get the keyframe of a window that has just begun.
	keyframePatience = 400 * time.Millisecond
)

// prepareWhole returns when the viewer is in step with the log, so that it would miss nothing of a command that is sent now.
func (s *Session) prepareWhole(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, keyframePatience)
	defer cancel()
	for !s.extendWhole() && wait.Sleep(ctx, advanceInterval/2) {
		continue
	}
}

// extendWhole lifts the limits from now on, and reports whether the viewer is in step.
func (s *Session) extendWhole() (isInStep bool) {
	w := s.w
	w.mu.Lock()
	defer w.mu.Unlock()
	until := s.g.micros() + wholeMicros
	w.window.heldUntilMicros, s.wholeUntilMicros = until, until
	if s.budget.remaining() == 0 {
		w.notifyAll() // It has stopped waiting for events.
	}
	return !w.window.previousLimited || !s.needsKeyframe && s.budget.window == w.window.number
}
