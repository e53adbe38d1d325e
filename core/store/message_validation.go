package store

import (
	"encoding/binary"
	"errors"
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
	"google.golang.org/protobuf/proto"
)

// Raft trusts its callers: some messages make it panic, others set its term to any value. So every message is validated
// here first. FuzzStep starts from messages that caused such failures.

// errDataMissing is part of the error if a leader relies on data that this peer does not have; see reportLostData.
var errDataMissing = errors.New("this peer does not have the data that the leader relies on")

// validateMessage returns an error if a message must not reach a peer's raft.
func validateMessage(p *peer, r *raftpb.Message) error {
	if err := validateForm(p, r); err != nil {
		return err
	}
	switch r.GetType() {
	case raftpb.MsgApp:
		return checkAppend(p, r)
	case raftpb.MsgAppResp:
		return checkAppendResponse(p, r)
	case raftpb.MsgHeartbeat:
		return checkHeartbeat(p, r)
	case raftpb.MsgHeartbeatResp:
		return checkHeartbeatResponse(p, r)
	case raftpb.MsgSnap:
		return errors.New("a snapshot must be sent in chunks")
	case raftpb.MsgVote, raftpb.MsgPreVote, raftpb.MsgVoteResp, raftpb.MsgPreVoteResp, raftpb.MsgTimeoutNow:
		return nil
	default:
		return fmt.Errorf("stores do not exchange messages of type %s", r.GetType())
	}
}

// validateForm checks the fields that all raft messages have in common.
func validateForm(p *peer, r *raftpb.Message) error {
	limits := &p.cfg.Limits
	switch {
	case r.GetTerm() == 0:
		return errors.New("the message has no term")
	case r.GetTerm() > p.term+limits.TermJumpMax:
		return fmt.Errorf("the message's term %d is too far ahead of this peer's term %d", r.GetTerm(), p.term)
	case r.GetLogTerm() > r.GetTerm():
		return fmt.Errorf("the message's log term %d is higher than its term %d", r.GetLogTerm(), r.GetTerm())
	case len(r.GetResponses()) > 0 || r.GetVote() != 0:
		return errors.New("the message has fields that only local messages use")
	case len(r.GetContext()) > 64:
		return fmt.Errorf("the message's context is too long: %d bytes", len(r.GetContext()))
	case len(r.GetEntries()) > 0 && r.GetType() != raftpb.MsgApp:
		return fmt.Errorf("a %s must not contain entries", r.GetType())
	case r.GetType() != raftpb.MsgSnap && !raft.IsEmptySnap(r.GetSnapshot()):
		return fmt.Errorf("a %s must not contain a snapshot", r.GetType())
	}
	return nil
}

// checkAppend requires entries without gaps, whose terms never decrease and do not exceed the message's.
func checkAppend(p *peer, r *raftpb.Message) error {
	if (r.GetIndex() == 0) != (r.GetLogTerm() == 0) {
		return fmt.Errorf("the append follows entry %d of term %d, which cannot exist", r.GetIndex(), r.GetLogTerm())
	}
	if r.GetIndex() == 0 && !p.initialized() {
		return fmt.Errorf("the append starts at the first entry, but this peer needs a snapshot: %w", errDataMissing)
	}
	index, term := r.GetIndex(), r.GetLogTerm()
	if index+uint64(len(r.GetEntries())) < index {
		return errors.New("the indexes of the entries overflow")
	}
	for _, e := range r.GetEntries() {
		index++
		switch {
		case e == nil:
			return errors.New("the append contains an empty entry")
		case e.GetIndex() != index:
			return fmt.Errorf("the append contains entry %d where entry %d should be", e.GetIndex(), index)
		case e.GetTerm() < term || e.GetTerm() == 0 || e.GetTerm() > r.GetTerm():
			return fmt.Errorf("entry %d of term %d follows an entry of term %d in a message of term %d", index, e.GetTerm(), term, r.GetTerm())
		case e.GetType() == raftpb.EntryConfChangeV2 && !parsesAsConfChange(e):
			return fmt.Errorf("entry %d is a membership change that cannot be parsed", index)
		case e.GetType() != raftpb.EntryNormal && e.GetType() != raftpb.EntryConfChangeV2:
			return fmt.Errorf("entry %d has type %s, which this store does not support", index, e.GetType())
		}
		term = e.GetTerm()
	}
	return nil
}

func parsesAsConfChange(e *raftpb.Entry) bool {
	return proto.Unmarshal(e.GetData(), &raftpb.ConfChangeV2{}) == nil
}

func checkAppendResponse(p *peer, r *raftpb.Message) error {
	switch {
	case !p.isLeader() || r.GetTerm() != p.term:
		return nil // raft ignores it or learns of a newer term
	case r.GetIndex() == 0 && !r.GetReject() && p.log.truncatedIndex > 0:
		// This is how raft answers a late message of an earlier term. The leader would take it for an empty log, and send a
		// snapshot that the follower does not need.
		return errors.New("the response acknowledges no entry")
	case r.GetIndex() > lastSharedIndex(p):
		return fmt.Errorf("the response acknowledges entry %d, but the leader's log ends at entry %d", r.GetIndex(), lastSharedIndex(p))
	case r.GetReject() && r.GetRejectHint() > r.GetIndex():
		return fmt.Errorf("the response rejects an append with hint %d, which is after the rejected entry %d", r.GetRejectHint(), r.GetIndex())
	case r.GetReject() && probesFrom(p, r.GetFrom(), r.GetIndex()):
		// Raft never takes back an acknowledgement, and would send the same append again forever.
		return fmt.Errorf("the response rejects entry %d, which its sender has already acknowledged", r.GetIndex())
	}
	return nil
}

// probesFrom reports whether the leader is probing a peer right after an entry that the peer has acknowledged.
func probesFrom(p *peer, id, index uint64) bool {
	pr, isMember := p.raft.progress(id)
	return isMember && pr.State == tracker.StateProbe && pr.Match == index && pr.Next == index+1 && index > 0
}

// lastSharedIndex returns the last index that raft has, and that a peer can have sent or acknowledged.
func lastSharedIndex(p *peer) uint64 { return min(p.log.raftState.LastIndex, p.raft.lastIndex()) }

// checkHeartbeat: a leader never sends a follower a commit index beyond what the follower has acknowledged.
func checkHeartbeat(p *peer, r *raftpb.Message) error {
	if r.GetCommit() > lastSharedIndex(p) {
		return fmt.Errorf("the heartbeat commits entry %d, but the log ends at entry %d: %w", r.GetCommit(), lastSharedIndex(p), errDataMissing)
	}
	return nil
}

func checkHeartbeatResponse(p *peer, r *raftpb.Message) error {
	context := r.GetContext()
	switch {
	case len(context) == 0:
		return nil
	case len(context) != 8:
		return fmt.Errorf("the response's read context has %d bytes, not 8", len(context))
	case p.isLeader() && r.GetTerm() == p.term && binary.LittleEndian.Uint64(context) > p.reads.lastContext:
		return fmt.Errorf("the response confirms read %d, but the last read is %d", binary.LittleEndian.Uint64(context), p.reads.lastContext)
	}
	return nil
}
