package trace

// None stands for a node, term or index that a message does not have, or that is not understood beyond doubt.
const None = -1

// RPC is a message in the terms of the Raft paper. Whatever the program does, the first entry has the index 1, and an empty log ends
// at Position{0, 0}.
type RPC struct {
	Kind Kind
	Term int
	// Log is the candidate's last entry, the entry before an append's Entries, or a snapshot's last entry.
	Log     Position
	Entries []Entry
	// Commit is the leader's commit index. Where its numbering is in doubt, it is the lowest that can be meant.
	Commit int

	// The rest is for replies.
	Answer Answer
	// Match is the index up to which a successful reply itself says that the logs agree.
	Match int
	// Requests has every delivered request that the reply may answer. It is empty if they cannot be listed.
	Requests []*Message
}

// NewRPC returns an RPC of which only the kind is known.
func NewRPC(kind Kind) RPC {
	return RPC{Kind: kind, Term: None, Log: Position{None, None}, Commit: None, Match: None}
}

// End returns the last entry that an append or snapshot vouches for.
func (r *RPC) End() Position {
	if len(r.Entries) == 0 || r.Log.Index == None {
		return r.Log
	}
	return Position{r.Log.Index + len(r.Entries), r.Entries[len(r.Entries)-1].Term}
}

// Carries reports whether an append has this entry.
func (r *RPC) Carries(p Position) bool {
	i := p.Index - r.Log.Index - 1
	return r.Log.Index != None && i >= 0 && i < len(r.Entries) && r.Entries[i].Term == p.Term
}

// Position names an entry, and with it the whole log up to there.
type Position struct{ Index, Term int }

// Known reports whether both numbers are known.
func (p Position) Known() bool { return p.Index >= 0 && p.Term >= 0 }

// Behind reports whether a log that ends at p is less up to date than one that ends at other (§5.4.1).
func (p Position) Behind(other Position) bool {
	return p.Term < other.Term || p.Term == other.Term && p.Index < other.Index
}

// Entry is an entry in an append.
type Entry struct {
	Term int
	// Command is short and readable, and the same whichever node sends the entry, and whenever. It is empty if that cannot be ensured.
	Command string
}

// Kind is the purpose of a message. A request always has its Term.
type Kind uint8

const (
	// Unknown may be anything, such as a vote, an acknowledgement or a snapshot. Rules that rest on what its receiver has not
	// received are off.
	Unknown Kind = iota
	// Other neither votes, acknowledges nor changes a follower's log. A client's request that is passed on is an example.
	Other
	PreVote
	PreVoteReply
	Vote
	VoteReply
	// Append without Log and Entries is a heartbeat that says nothing about the log.
	Append
	AppendReply
	Snapshot
	SnapshotReply
)

// IsReply reports whether messages of this kind answer a request.
func (k Kind) IsReply() bool {
	return k == PreVoteReply || k == VoteReply || k == AppendReply || k == SnapshotReply
}

// Answer is whether a reply grants the vote or accepts the entries.
type Answer uint8

const (
	Unclear Answer = iota
	Yes
	No
)
