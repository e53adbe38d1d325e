package testraft

import (
	"fmt"
	"time"

	"raftplay/internal/ownraft/trace"
)

// Message is a request or reply between nodes. The first entry has the index 1.
type Message struct {
	Kind     trace.Kind
	From, To int
	// ID is unique for its sender, also across restarts. InReplyTo is 0 in a request.
	ID, InReplyTo int
	Term          int
	// Log is as in trace.RPC. A node that follows the leader returns it.
	Log     trace.Position
	Entries []Entry
	Commit  int
	// Data is a snapshot's.
	Data map[int]string
	// Stamp is when the leader has sent the request, if reads need that. A node that follows the leader returns it.
	Stamp time.Duration

	// Sender is the sender's state when it decided on the message. No program sends it.
	Sender State
	// Asked is the term of a reply's request. The receiver knows it if it pairs replies with requests; otherwise it is 0.
	Asked int
	OK    bool
	// Match is where an accepted request has ended. Hint is the index to try after a rejection, or 0.
	Match, Hint int
}

var replyKinds = map[trace.Kind]trace.Kind{
	trace.PreVote: trace.PreVoteReply, trace.Vote: trace.VoteReply, trace.Append: trace.AppendReply, trace.Snapshot: trace.SnapshotReply,
}

// IsRequest reports whether m is not a reply.
func (m Message) IsRequest() bool { return replyKinds[m.Kind] != trace.Unknown }

// RPC returns what m truly means, without the Requests.
func (m Message) RPC() trace.RPC {
	rpc := trace.NewRPC(m.Kind)
	rpc.Term = m.Term
	switch {
	case m.Kind == trace.Append:
		rpc.Log, rpc.Commit = m.Log, m.Commit
		for _, entry := range m.Entries {
			rpc.Entries = append(rpc.Entries, trace.Entry{Term: entry.Term, Command: entry.Command.String()})
		}
	case m.IsRequest():
		rpc.Log = m.Log
	case !m.OK:
		rpc.Answer = trace.No
	case m.Kind == trace.AppendReply, m.Kind == trace.SnapshotReply:
		rpc.Answer, rpc.Match = trace.Yes, m.Match
	default:
		rpc.Answer = trace.Yes
	}
	return rpc
}

// Entry is an entry of the log.
type Entry struct {
	Term    int
	Command Command
}

// Command is a client's request. The zero value is the no-op.
type Command struct {
	// Client and ID identify the request.
	Client   string
	ID       int
	Function trace.Function
	Key      int
	// From and Value are JSON.
	From, Value string
}

func (c Command) String() string {
	switch {
	case c == Command{}:
		return "no-op"
	case c.Function == trace.Read:
		return fmt.Sprintf("read %d", c.Key)
	case c.Function == trace.Write:
		return fmt.Sprintf("write %d %s", c.Key, c.Value)
	}
	return fmt.Sprintf("cas %d %s %s", c.Key, c.From, c.Value)
}

// Response answers a Command. A node that does not lead answers trace.Failed.
type Response struct {
	Command Command
	Result  trace.Result
	// Value is what a read has found.
	Value string
}

func (c Command) applyTo(data map[int]string) Response {
	value, exists := data[c.Key]
	switch {
	case c.Function != trace.Write && !exists:
		return Response{c, trace.NoSuchKey, ""}
	case c.Function == trace.Read:
		return Response{c, trace.Done, value}
	case c.Function == trace.CompareAndSet && value != c.From:
		return Response{c, trace.Mismatch, ""}
	}
	data[c.Key] = c.Value
	return Response{c, trace.Done, ""}
}
