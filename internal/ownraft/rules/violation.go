package rules

import "raftplay/internal/ownraft/trace"

// Violation is a broken rule with its proof. Its sentences count entries as the program's appends do.
type Violation struct {
	Rule *Rule
	// Seq is the event that completes the proof.
	Seq int
	// Node has shown the mistake. It is trace.None if no single node can be named.
	Node int
	// What says what happened, in a sentence.
	What string
	// Evidence has a few events, in their order: a message that was Sent or Delivered, an operation that was Called or has Returned,
	// a node that was Restarted, or what a node of a lab and its service have told each other.
	Evidence []Evidence
	Symptom  Symptom
	// Term is the one that the node had reached, if the symptom is about its term, or else the one in which it has gone wrong, or 0.
	Term int
	// Entries are those that it concerns.
	Entries []trace.Position
	// Contradiction is a sentence on a request that has got contradictory answers, or empty. Reports have it before What.
	Contradiction string
	// Answered is the event at which Node gave an impossible answer, which may have reached the client through another node.
	Answered int
}

// Symptom is what a node has shown. One rule can have several, and one symptom can follow from several mistakes, between which the
// package diagnosis decides.
type Symptom uint8

const (
	ImpossibleAnswer Symptom = iota // to a client
	TermWentBack
	TermNotAdopted
	TermForgotten // in a restart
	OldRequestAccepted
	VotedTwice
	VotedForOlderLog
	LedWithoutVotes
	CampaignedWithNewEntry // of the campaign's own term
	CampaignedWithoutEntry
	RejectedHeldEntry
	AcknowledgedMissingEntry
	CommittedTooEarly
	LogChanged
	LedWithoutCommitted
	UnsavedTerm
	UnsavedVote
	UnsavedEntry
	UnsavedProposal
	SnapshotForgotten // in a restart
	OldSnapshotRestored
	AppliedOutOfOrder
	AppliedUncommitted
	AppliedOtherCommand
	NeedlessElection
	Stalled
)

// Evidence is an event, and what it contributes to a proof.
type Evidence struct {
	Seq  int
	Note string
}
