package record

import (
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/core/store"
)

var raftTypes = [...]sessionpb.MessageType{
	raftpb.MsgApp:           sessionpb.MessageType_MESSAGE_TYPE_APPEND,
	raftpb.MsgAppResp:       sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE,
	raftpb.MsgVote:          sessionpb.MessageType_MESSAGE_TYPE_VOTE,
	raftpb.MsgVoteResp:      sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE,
	raftpb.MsgPreVote:       sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE,
	raftpb.MsgPreVoteResp:   sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE,
	raftpb.MsgSnap:          sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT,
	raftpb.MsgHeartbeat:     sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT,
	raftpb.MsgHeartbeatResp: sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE,
	raftpb.MsgTimeoutNow:    sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW,
	raftpb.MsgReadIndex:     sessionpb.MessageType_MESSAGE_TYPE_READ_INDEX,
	raftpb.MsgReadIndexResp: sessionpb.MessageType_MESSAGE_TYPE_READ_INDEX_RESPONSE,
}

// MessageType returns the type of a message, which is raft's or the stores' own.
func MessageType(m *store.Message) sessionpb.MessageType {
	if t := m.Raft.GetType(); m.Raft != nil && int(t) < len(raftTypes) && raftTypes[t] != 0 {
		return raftTypes[t]
	}
	switch m.Extra.(type) {
	case *raftserverpb.PeerGone:
		return sessionpb.MessageType_MESSAGE_TYPE_PEER_GONE
	case *raftserverpb.PeerRemoved:
		return sessionpb.MessageType_MESSAGE_TYPE_PEER_REMOVED
	case *raftserverpb.CheckPeer:
		return sessionpb.MessageType_MESSAGE_TYPE_CHECK_PEER
	case *raftserverpb.SnapshotChunk:
		return sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT
	case *raftserverpb.SnapshotAck:
		return sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT_ACK
	case *raftserverpb.Hibernate:
		return sessionpb.MessageType_MESSAGE_TYPE_HIBERNATE
	case *raftserverpb.StoreHeartbeat:
		return sessionpb.MessageType_MESSAGE_TYPE_STORE_HEARTBEAT
	}
	return sessionpb.MessageType_MESSAGE_TYPE_OTHER
}

// fillMessage fills in all but the id and the times of a message. EntryTerms may have capacity.
func fillMessage(m *store.Message, out *sessionpb.Message) {
	out.RegionId, out.FromStore, out.ToStore = m.RegionID, m.FromStore, m.ToStore
	out.FromPeer, out.ToPeer = m.FromPeer, m.ToPeer
	out.Type, out.SizeBytes = MessageType(m), uint32(MessageBytes(m))
	if m.Raft != nil {
		fillRaftMessage(m.Raft, out)
		return
	}
	fillStoreMessage(m.Extra, out)
}

func fillRaftMessage(m *raftpb.Message, out *sessionpb.Message) {
	out.FromPeer, out.ToPeer = m.GetFrom(), m.GetTo()
	out.Term, out.LogTerm, out.Index, out.Commit = m.GetTerm(), m.GetLogTerm(), m.GetIndex(), m.GetCommit()
	out.Reject, out.RejectHint = m.GetReject(), m.GetRejectHint()
	for _, e := range m.Entries {
		out.EntryTerms = append(out.EntryTerms, e.GetTerm())
	}
	switch m.GetType() {
	case raftpb.MsgHeartbeat, raftpb.MsgHeartbeatResp, raftpb.MsgReadIndex, raftpb.MsgReadIndexResp:
		out.ReadContext = len(m.Context) > 0
	}
	if snapshot := m.GetSnapshot().GetMetadata(); snapshot != nil {
		out.SnapshotIndex, out.SnapshotTerm = snapshot.GetIndex(), snapshot.GetTerm()
	}
}

func fillStoreMessage(extra proto.Message, out *sessionpb.Message) {
	switch m := extra.(type) {
	case *raftserverpb.PeerRemoved:
		out.Index, out.LogTerm = m.GetIndex(), m.GetTerm()
	case *raftserverpb.SnapshotChunk:
		out.Chunk, out.LastChunk = m.GetNumber()+1, m.GetLast()
		out.SnapshotIndex, out.SnapshotTerm = m.GetIndex(), m.GetTerm()
		out.SnapshotBytes, out.SnapshotBytesTotal = m.GetBytesDone(), m.GetBytesTotal()
		if m.GetProbe() {
			out.SnapshotSignal = sessionpb.SnapshotSignal_SNAPSHOT_SIGNAL_PROBE
		}
	case *raftserverpb.SnapshotAck:
		out.Chunk, out.LastChunk, out.Reject = m.GetNext()+1, m.GetDone(), m.GetRefused() != ""
		if m.GetBusy() {
			out.SnapshotSignal = sessionpb.SnapshotSignal_SNAPSHOT_SIGNAL_BUSY
		} else if m.GetGap() {
			out.SnapshotSignal = sessionpb.SnapshotSignal_SNAPSHOT_SIGNAL_GAP
		}
	case *raftserverpb.Hibernate:
		out.Term, out.Index, out.Commit = m.GetTerm(), m.GetLastIndex(), m.GetCommit()
	}
}

// MessageBytes returns the encoded size of a message's content.
func MessageBytes(m *store.Message) int {
	if m.Raft != nil {
		return raftMessageBytes(m.Raft)
	}
	return proto.Size(m.Extra)
}

// raftMessageBytes returns proto.Size(m) in a fifth of the time: the simulated network and every event of a message need it.
// Snapshots and raft's local messages are left to proto.
func raftMessageBytes(m *raftpb.Message) int {
	if m.Snapshot != nil || len(m.Responses) > 0 {
		return proto.Size(m)
	}
	n := 0
	if m.Type != nil {
		n += 1 + protowire.SizeVarint(uint64(*m.Type))
	}
	n += numberBytes(m.To) + numberBytes(m.From) + numberBytes(m.Term) + numberBytes(m.LogTerm) + numberBytes(m.Index) +
		numberBytes(m.Commit) + numberBytes(m.RejectHint) + numberBytes(m.Vote)
	if m.Reject != nil {
		n += 2
	}
	if m.Context != nil {
		n += 1 + protowire.SizeBytes(len(m.Context))
	}
	for _, e := range m.Entries {
		n += 1 + protowire.SizeBytes(entryBytes(e))
	}
	return n
}

func entryBytes(e *raftpb.Entry) int {
	n := numberBytes(e.Term) + numberBytes(e.Index)
	if e.Type != nil {
		n += 1 + protowire.SizeVarint(uint64(*e.Type))
	}
	if e.Data != nil {
		n += 1 + protowire.SizeBytes(len(e.Data))
	}
	return n
}

// numberBytes returns the size of an optional field whose tag takes one byte.
func numberBytes(v *uint64) int {
	if v == nil {
		return 0
	}
	return 1 + protowire.SizeVarint(*v)
}
