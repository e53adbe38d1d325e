package rules

import "raftplay/server/ownraft/internal/trace"

// Violation is a broken rule with its proof. Its sentences count entries as the program's appends do.
type Violation struct {
	Rule *Rule
	// Seq is the event that completes the proof.
	Seq int
	// Node has made the mistake. It is trace.None if no single node can be named.
	Node int
	// What says what happened, in a sentence.
	What string
	// Evidence has a few events, in their order: a message that was Sent or Delivered, an operation that was Called or has Returned,
	// a node that was Restarted, or what a node of a lab and its service have told each other.
	Evidence []Evidence
	// Cause is the request or reply of the handler that went wrong, if later evidence only reveals that. It is trace.None if
	// the mistake is in none of the handlers that the evidence shows, and otherwise 0.
	Cause int
	// Entries are those that it concerns.
	Entries []trace.Position
}

// Evidence is an event, and what it contributes to a proof.
type Evidence struct {
	Seq  int
	Note string
}
