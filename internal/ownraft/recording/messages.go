package recording

import (
	"fmt"
	"slices"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/ownraft/trace"
)

var messageTypes = map[trace.Kind]sessionpb.MessageType{
	trace.Unknown: sessionpb.MessageType_MESSAGE_TYPE_UNSPECIFIED, trace.Other: sessionpb.MessageType_MESSAGE_TYPE_UNSPECIFIED,
	trace.PreVote: sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE, trace.PreVoteReply: sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE,
	trace.Vote: sessionpb.MessageType_MESSAGE_TYPE_VOTE, trace.VoteReply: sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE,
	trace.Append: sessionpb.MessageType_MESSAGE_TYPE_APPEND, trace.AppendReply: sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE,
	trace.Snapshot: sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT, trace.SnapshotReply: sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT_ACK,
}

// encodeMessage returns a message for the next event.
func (r *recorder) encodeMessage(m *trace.Message) *sessionpb.Message {
	rpc := &m.RPC
	encoded := &sessionpb.Message{
		Id: r.LastSeq() + 1, RegionId: regionID, FromStore: storeID(m.From), ToStore: storeID(m.To),
		Type: messageTypes[rpc.Kind], Term: orZero(rpc.Term), Index: orZero(max(rpc.Log.Index, rpc.Match)), LogTerm: orZero(rpc.Log.Term),
		Commit: orZero(rpc.Commit), Reject: rpc.Answer == trace.No, SizeBytes: uint32(len(m.Text)), SentMicros: r.NowMicros,
		Summary: r.summarize(rpc),
	}
	for _, entry := range rpc.Entries {
		encoded.EntryTerms = append(encoded.EntryTerms, orZero(entry.Term))
	}
	// The page counts every vote that is not refused for its term, which is that of the request.
	if rpc.Kind == trace.VoteReply && rpc.Answer == trace.Unclear {
		encoded.Term = 0
	} else if rpc.Kind == trace.VoteReply && rpc.Answer == trace.Yes && len(rpc.Requests) == 1 {
		encoded.Term = orZero(rpc.Requests[0].RPC.Term)
	}
	return encoded
}

// summarize says what is understood of a message, and no more.
func (r *recorder) summarize(rpc *trace.RPC) string {
	var facts []string
	if rpc.Term != trace.None {
		facts = append(facts, fmt.Sprintf("term %d", rpc.Term))
	}
	switch rpc.Kind {
	case trace.Unknown:
		return "not understood"
	case trace.Other:
		return "neither a vote nor an append"
	case trace.PreVote, trace.Vote, trace.Snapshot:
		facts = append(facts, r.describeEnd(rpc.Log))
	case trace.Append:
		facts = append(facts, r.describeEntries(rpc))
		if rpc.Log.Index > 0 {
			facts = append(facts, fmt.Sprintf("after %s", r.describeEntry(rpc.Log)))
		}
		if rpc.Commit > 0 {
			facts = append(facts, fmt.Sprintf("committed up to %d", rpc.Commit+r.EmptyIndex))
		}
	default:
		facts = append(facts, r.describeAnswer(rpc))
	}
	return strings.Join(slices.DeleteFunc(facts, func(fact string) bool { return fact == "" }), "; ")
}

func (r *recorder) describeEnd(last trace.Position) string {
	switch {
	case last.Index < 0:
		return ""
	case last.Index == 0:
		return "the log is empty"
	}
	return fmt.Sprintf("the log ends with %s", r.describeEntry(last))
}

func (r *recorder) describeEntries(rpc *trace.RPC) string {
	switch n := len(rpc.Entries); {
	case rpc.Log.Index == trace.None:
		return ""
	case n == 0:
		return "no entries"
	case n == 1:
		return r.describeEntry(rpc.End())
	}
	return fmt.Sprintf("entries %d to %d", rpc.Log.Index+1+r.EmptyIndex, rpc.End().Index+r.EmptyIndex)
}

func (r *recorder) describeEntry(at trace.Position) string {
	if at.Term == trace.None {
		return fmt.Sprintf("entry %d", at.Index+r.EmptyIndex)
	}
	return fmt.Sprintf("entry %d of term %d", at.Index+r.EmptyIndex, at.Term)
}

func (r *recorder) describeAnswer(rpc *trace.RPC) string {
	switch {
	case rpc.Answer == trace.Unclear:
		return "the answer is not understood"
	case rpc.Answer == trace.No:
		return "says no"
	case rpc.Match > 0:
		return fmt.Sprintf("says yes, up to entry %d", rpc.Match+r.EmptyIndex)
	}
	return "says yes"
}
