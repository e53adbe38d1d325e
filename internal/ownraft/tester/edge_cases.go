package tester

import "raftplay/internal/ownraft/trace"

// edgeCases are requests that Maelstrom's small keys and values bring about all the time, and unique values would not: those on missing
// keys, and with a 0, which many languages take for false or for missing. They replace random requests, one after the other.
type edgeCases struct {
	// left begins with the case that is under way, on key. done counts its steps that have a result.
	left           []edgeCase
	key            *key
	done, attempts int
	// last is the request of the next step, once it is sent.
	last *request
}

type edgeCase struct {
	// key is nil if each attempt needs a new one, because it writes 0.
	key   *key
	steps []step
}

// step is a request. A write or cas sets a new value, and a cas expects the current one, unless the step has its own.
type step struct {
	function trace.Function
	from, to string
}

const (
	// missingKey is never written by any test, so no program can have kept a value for it. It fits in 16 bits.
	missingKey = 30_000
	// attemptsMax ends a case that a program does not serve.
	attemptsMax = 5
)

func newEdgeCases() edgeCases {
	read, write, cas := step{function: trace.Read}, step{function: trace.Write}, step{function: trace.CompareAndSet}
	casFromZero := step{function: trace.CompareAndSet, from: "0"}
	casToZero := step{function: trace.CompareAndSet, to: "0"}
	writeZero := step{function: trace.Write, to: "0"}
	return edgeCases{left: []edgeCase{
		// This one comes first, so that even a test with few requests reads a 0.
		{steps: []step{writeZero, read, casFromZero, read}},
		{key: &key{number: missingKey, known: true}, steps: []step{read}},
		{key: &key{number: 0}, steps: []step{read, casFromZero, read, write, casFromZero, read, cas, read}},
		{steps: []step{read, write, casToZero, read}},
	}}
}

// send sends the next step to a node, and reports whether there was one.
func (e *edgeCases) send(c *clients, node int) bool {
	if e.last != nil && !e.last.ended {
		return false
	}
	// A node that has lost its leadership would refuse all attempts at once. The next waits until a write has succeeded again.
	if !e.takeResult() {
		c.serving = none
		return false
	}
	if len(e.left) == 0 {
		return false
	}
	if e.done == 0 {
		e.key = e.left[0].key
	}
	if e.key == nil {
		e.key = c.newKey()
	}
	e.last = c.sendStep(node, e.left[0].steps[e.done], e.key)
	return true
}

// takeResult moves on after a step that was served, and otherwise begins the case again and reports false.
func (e *edgeCases) takeResult() (served bool) {
	if e.last == nil {
		return true
	}
	if served = isServed(e.last.Result); served {
		e.done++
	} else {
		e.done = 0
		e.attempts++
	}
	e.last = nil
	if e.done == len(e.left[0].steps) || e.attempts == attemptsMax {
		*e = edgeCases{left: e.left[1:]}
	}
	return served
}
