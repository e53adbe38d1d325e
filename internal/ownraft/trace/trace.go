// Package trace is what can be seen of somebody else's Raft from the outside: its messages, its clients' operations, what it prints, and
// the faults that it meets. It knows nothing of processes or of a protocol.
package trace

import (
	"slices"
	"time"
)

// Trace is one run. A node is known by its position in Nodes.
type Trace struct {
	Nodes  []string
	Events []Event
	// Lab is set if the nodes are called as a library, as in the lab of 6.5840. The trace then has no Operations, but every event from
	// Proposed on, and each message has its Method.
	Lab bool
}

// Add appends an event, and returns it with its number.
func (t *Trace) Add(e Event) Event {
	// append alone would copy a long trace far more often.
	if e.Seq = len(t.Events); e.Seq == cap(t.Events) {
		t.Events = slices.Grow(t.Events, e.Seq)
	}
	t.Events = append(t.Events, e)
	return e
}

// Event is one observation. A message is Sent no earlier than the node has decided on it, and Delivered no later than the node reads it.
type Event struct {
	// Seq is the position in Trace.Events, and At the time since the start of the run.
	Seq  int
	At   time.Duration
	Kind EventKind
	// Node is where it happened, or None.
	Node      int
	Message   *Message
	Operation *Operation
	Item      *Item
	Text      string
	Cut       []Link
}

// EventKind says which fields of an Event are set.
type EventKind uint8

const (
	Sent          EventKind = iota + 1 // Message, at its sender
	Delivered                          // Message, at its receiver; again for each duplicate
	Lost                               // Message, at its receiver
	Called                             // Operation, at the node that was asked
	Returned                           // Operation, at the node that answered, or after a timeout at the one that was asked
	AnsweredAgain                      // Operation, at the node whose answer in Text contradicts the one that the client has taken
	Printed                            // Text is a line of the node's log, or of a log that all share
	Killed                             // the node sends nothing until it is Restarted
	Restarted                          // Item, if it is known, has the index at which the state machine begins: that of the saved snapshot, or 0
	Paused
	Resumed
	Partitioned // Cut replaces the links that were cut before
	Announced   // Text says what the test does from here on

	Proposed  // Item is a command that the node has accepted as leader; it may have sent the entry already
	Reported  // Item has the term that the node has told the test, and whether it leads
	Applied   // Item is a command that has reached the state machine, without its term
	Restored  // Item is the end of a snapshot that has replaced the state machine
	Compacted // Item has the index up to which the node may discard its log from here on
	Saved     // the node is about to write something new to its disk; Item may have its Numbers
	Stuck     // Text names a function of the node that was called here and has never returned
	GaveUp    // Text is why the test has failed; it is the last event
)

// Item is what a node and its service tell each other. The first command has the Index 1. A program that hides entries of its own from
// the service counts differently in its messages. A number that is not told is None.
type Item struct {
	Index, Term int
	// Command is JSON, and the same text as in a message.
	Command string
	Leads   bool
	// Unsaved is set if the node has Saved nothing while it accepted a command.
	Unsaved bool
	// Numbers are what a Saved state has beside the log, such as the term and the vote. They are nil unless all of that is known.
	Numbers []int
}

// Link is one direction between two nodes.
type Link struct{ From, To int }

// Message is a message from one node to another.
type Message struct {
	// Seq is that of the event that sent it.
	Seq      int
	From, To int
	// Text is the message as the program wrote it. Body is the JSON object in it that the program is free to shape.
	Text, Body string
	// Method is the name of the handler, for its requests and its replies, and Request is what a reply answers. Only a Lab has them.
	Method  string
	Request *Message
	// Zombie marks a request from a goroutine that has outlived its node's crash. It says nothing about that node, but its receiver
	// cannot know. No reply reaches it.
	Zombie bool
	// RPC is what it means. The package dialect sets it.
	RPC RPC
	// Shape is a hash that the package dialect keeps here, so that it need not read the Body each time.
	Shape uint64
}

// Operation is a client's request on one key. No value is written to a key twice.
type Operation struct {
	Client   int
	Function Function
	Key      int
	// From is what a compare-and-set expects, and Value what it or a write sets, or what a read has returned. Both are JSON.
	From, Value string
	Result      Result
	// MayInherit is set if the key may still have had a value from an earlier test when the operation began.
	MayInherit bool
	// Request and Reply are the messages as they were written. Reply is empty after a timeout.
	Request, Reply string
	// Relayed is the answer of another node that Reply passes on, or nil.
	Relayed *Message
	// ValueOmitted is set if a read has succeeded without a value. The client then takes the key for missing.
	ValueOmitted bool
}

// Function is what an Operation does.
type Function uint8

const (
	Read Function = iota
	Write
	CompareAndSet
)

// Result is what a client knows about its Operation.
type Result uint8

const (
	Indefinite Result = iota // It may have taken effect, or still do.
	Done
	NoSuchKey
	Mismatch // A compare-and-set has found another value.
	Failed   // It has had no effect, and never will.
)
