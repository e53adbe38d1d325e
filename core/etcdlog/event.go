package etcdlog

import (
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// program is who has written a log. It decides the wordings, the rules and the advice.
type program uint8

const (
	etcd program = iota
	tikv
	// otherProgram is built on etcd's raft, and has only raft's lines in common with etcd.
	otherProgram
)

// kind says what a line reports. The tables of wordings have the lines.
type kind uint8

const (
	_ kind = iota

	// Lines of raft. event.peer is the other member, event.term the term.
	restored // the process has read its log from the disk
	campaigned
	becamePre
	becameCandidate
	becameFollower
	becameLeader
	found // it knows the leader
	lost  // it no longer does
	requested
	granted
	refused
	ignored // a vote request, because it still hears the leader
	answered
	higherTerm
	staleWrite // a write ended after its term
	steppedDown
	toldToCampaign
	transferring
	configured
	missing // no line: lines before the next one are missing; event.took is how long the member wrote nothing

	// Lines of the server.
	named   // event.text has the member's name
	started // event.took is the time since the last line of the process before
	signaled
	closed
	crashed
	disconnected // only what the reader of a stream reports
	connected
	unreachable
	removed
	lateBeat // event.took
	slowSync // event.took
	alone    // it is the only voter

	// These are no events of their own.
	launched // started, unless a clearer line follows
	located  // the peer URL of a member
	listed   // the names and peer URLs of all members
)

// failure says how a connection to a member ended.
type failure uint8

const (
	otherFailure   failure = iota
	endedInOrder           // EOF
	endedAbruptly          // unexpected EOF
	wasReset               // connection reset by peer
	connectRefused         // connection refused: the machine answers, the process does not
	timedOut               // i/o timeout
	noRoute                // no route to host
	noName                 // the DNS does not have the host, or does not answer
	localStop              // context canceled: the member itself is stopping
	inactive               // there was no connection to send a message on
)

// isSilence reports whether nothing came back from the other machine, so that its process may be running.
func (f failure) isSilence() bool { return f == timedOut || f == noRoute }

// event is a line that may help to explain a change of leader, or that is evidence of a trouble.
type event struct {
	kind    kind
	failure failure
	// trouble is what the line's error shows.
	trouble trouble
	// preVote is set if a vote is only asked for in advance, and rejected if an answer says no.
	preVote, rejected bool
	// empty is set if a member starts without a log of its own.
	empty bool
	// coarse means that the line has whole seconds only.
	coarse bool
	// thinned means that the member's events before this one were not kept; see stream.thin.
	thinned bool
	// implied means that raft did not log this, but the line shows it; see member.addImplied.
	implied bool
	message sessionpb.MessageType
	// campaigns is how many times the member began to campaign in this line and in those before it that were not kept.
	campaigns int32
	// at is in microseconds since 1970, and member's clock until the clocks are aligned.
	at int64
	// member wrote the line, or is 0 if the line does not say.
	member, peer, term uint64
	// before is the leader that peer replaced, or the term that a higher one replaced.
	before uint64
	// lastLog identifies the last entry of the log of a candidate: its term and index. ownLog is that of the member.
	lastLog, ownLog [2]uint64
	config          *configuration
	took            time.Duration
	source          *source
	line            int
	offset          int64 // where the line begins in the file
	// quiet is when the process was silent for longest since the event before.
	quiet silence
	text  string
}

type configuration struct{ voters, learners []uint64 }

// isVote reports whether a message asks for a vote.
func (e *event) isVote() bool { return e.message == sessionpb.MessageType_MESSAGE_TYPE_VOTE }

// isResponse reports whether a message answers a heartbeat or an entry: the member that gets it was leading.
func (e *event) isResponse() bool {
	return e.message == sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE || e.message == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE
}

// isFromLeader reports whether only a leader sends a message.
func (e *event) isFromLeader() bool {
	return e.message == sessionpb.MessageType_MESSAGE_TYPE_APPEND || e.message == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT ||
		e.message == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT
}

func (e *event) isNewRole() bool { return e.kind >= becamePre && e.kind <= becameLeader }

// duration converts a difference of two times in microseconds.
func duration(micros int64) time.Duration { return time.Duration(micros) * time.Microsecond }
