// Package diagnosis says what a cluster was doing when a test gave up on it, although it had broken no rule.
package diagnosis

import "raftplay/server/internal/ownraft/rules"

// Finding is something that was seen, and that can explain a failure.
type Finding struct {
	// Name is for scripts, and never changes.
	Name string
	// Node may be trace.None.
	Node int
	// What says what happened, in a sentence or two.
	What string
	// Lesson is the file name of the lesson about it, without .md, or empty.
	Lesson string
	// Evidence has up to three events, in their order.
	Evidence []rules.Evidence
}
