package etcdlog

import (
	"bytes"
	"slices"
	"strconv"

	"raftplay/core/internal/logline"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// raftWordings are those of etcd's raft, from etcd 3.0 on, after the ID with which each begins. raft-rs had the same ones until 2019.
var raftWordings = []wording{
	{text: "[peers: [{list}], term: {term}, commit: {}, lastindex: {ownindex}", kind: restored},
	{text: "switched to configuration voters={list}", kind: configured},
	{text: "is starting a new election at term {term}", kind: campaigned},
	{text: "became pre-candidate at term {term}", kind: becamePre},
	{text: "became candidate at term {term}", kind: becameCandidate},
	{text: "became follower at term {term}", kind: becameFollower},
	{text: "became leader at term {term}", kind: becameLeader},
	{text: "elected leader {peer} at term {term}", kind: found},
	{text: "changed leader from {before} to {peer} at term {term}", kind: found},
	{text: "lost leader {peer} at term {term}", kind: lost},
	{text: "[logterm: {logterm}, index: {index}] sent {type} request to {peer} at term {term}", kind: requested},
	{text: ownVote + "cast {type} for " + candidate + " at term {term}", kind: granted},
	{text: ownVote + "voted for " + candidate + " at term {term}", kind: granted},
	{text: ownVote + "rejected {type} from " + candidate + " at term {term}", kind: refused},
	{text: ownVote + "ignored {type} from " + candidate + " at term {term}", kind: ignored},
	{text: "received {type} from {peer} at term {term}", kind: answered},
	{text: "received {type} {vote} from {peer} at term {term}", kind: answered},
	{text: "[term: {ownterm}] received a {type} message with higher term from {peer} [term: {term}", kind: higherTerm},
	{text: "[term: {term}] ignored entry appends from a ", kind: staleWrite},
	{text: "stepped down to follower since quorum is not active", kind: steppedDown},
	{text: "[term {term}] received MsgTimeoutNow from {peer} and starts an election", kind: toldToCampaign},
	{text: "[term {term}] starts to transfer leadership to {peer}", kind: transferring},
	{text: "no leader at term {term}; dropping ", trouble: noLeader},
	{text: "A tick missed to fire. Node blocks too long", trouble: missedTicks},
	{text: "has received {} vote rejections"},
	{text: "[quorum:{}] has received "},
	{text: "[q:{}] has received "},
	{text: "[term: {term}] ignored a MsgApp message with lower term from {peer}", trouble: ignoredLeader},
	{text: "[term: {term}] ignored a MsgHeartbeat message with lower term from {peer}", trouble: ignoredLeader},
	{text: "[term: {}] ignored a "},
	{text: "[term {}] transfer leadership to "},
	{text: "[term {}] abort previous transferring leadership"},
	{text: "[commit: {}] restored snapshot"},
	{text: "[commit: {}] starts to restore snapshot"},
	{text: "sends MsgTimeoutNow to "},
	{text: "sent MsgTimeoutNow to "},
	{text: "cannot campaign at term {term} since there are still"},
	{text: "is unpromotable and can not campaign"},

	// The server of etcd 3.4 and older begins these with its ID, too.
	{text: "starts leadership transfer from {} to {peer}", kind: transferring},
	{text: "finished leadership transfer from {} to {peer}", trouble: handover},
	{text: "failed to transfer leadership ("},
	{text: "initialzed peer connection; fast-forwarding"},
	{text: "initialized peer connection; fast-forwarding"},
	{text: "as single-node; fast-forwarding", kind: alone},
	{text: "found data inconsistency with peers", trouble: corruption},
}

const (
	ownVote   = "[logterm: {ownlogterm}, index: {ownindex}, vote: {}] "
	candidate = "{peer} [logterm: {logterm}, index: {index}]"
)

var raftTable = newTable(raftWordings)

// understandRaft reads a message that begins with the ID of the member.
func understandRaft(message []byte, f *fact) bool {
	for _, prefix := range [...]string{"raft.node: ", "newRaft "} {
		message = bytes.TrimPrefix(message, []byte(prefix))
	}
	end := digits(message, true)
	if end == 0 || end == len(message) || message[end] != ' ' || !raftTable.match(message[end+1:], f) {
		return false
	}
	f.values[memberSlot] = message[:end]
	return true
}

// memberIDs reads the members of a configuration. They are decimal until raft 3.6, and hexadecimal since.
func memberIDs(list []byte, f *fact) []uint64 {
	isOwn := func(id []byte) bool { return bytes.Equal(id, f.values[memberSlot]) }
	texts := bytes.Fields(list[:min(len(list), 21*membersMax)])
	if !bytes.ContainsAny(list, "abcdef") && !slices.ContainsFunc(texts, isOwn) {
		return numbers(list)
	}
	var ids []uint64
	for _, text := range texts[:min(len(texts), membersMax)] {
		id, _ := strconv.ParseUint(string(text), 16, 64)
		ids = append(ids, id)
	}
	return ids
}

// messageTypes has the names of raft's messages in Go and in Rust. etcd 3.0 calls requests for votes and their answers "vote".
var messageTypes = map[string]sessionpb.MessageType{
	"vote":                      sessionpb.MessageType_MESSAGE_TYPE_VOTE,
	"MsgVote":                   sessionpb.MessageType_MESSAGE_TYPE_VOTE,
	"MsgRequestVote":            sessionpb.MessageType_MESSAGE_TYPE_VOTE,
	"MsgVoteResp":               sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE,
	"MsgRequestVoteResponse":    sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE,
	"MsgPreVote":                sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE,
	"MsgRequestPreVote":         sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE,
	"MsgPreVoteResp":            sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE,
	"MsgRequestPreVoteResponse": sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE,
	"MsgApp":                    sessionpb.MessageType_MESSAGE_TYPE_APPEND,
	"MsgAppend":                 sessionpb.MessageType_MESSAGE_TYPE_APPEND,
	"MsgAppResp":                sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE,
	"MsgAppendResponse":         sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE,
	"MsgHeartbeat":              sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT,
	"MsgHeartbeatResp":          sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE,
	"MsgHeartbeatResponse":      sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE,
	"MsgSnap":                   sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT,
	"MsgSnapshot":               sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT,
	"MsgTimeoutNow":             sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW,
}

// hashicorpWords occur in the logs of HashiCorp's raft, and of Consul, Vault and Nomad around it.
var hashicorpWords = [][]byte{
	[]byte("entering follower state"), []byte("entering candidate state"), []byte("entering leader state"),
	[]byte("entering Follower state"), []byte("entering Candidate state"), []byte("entering Leader state"),
	[]byte("eartbeat timeout reached"), []byte("Heartbeat timeout from"), []byte("Election timeout reached"), []byte("lection won"),
	[]byte("ailed to make requestVote RPC"), []byte("Failed to make RequestVote RPC"), []byte("ailed to contact quorum"),
	[]byte("failed to appendEntries to"), []byte("Failed to AppendEntries to"), []byte("pipelining replication"), []byte("No cluster leader"),
}

// isHashicorp reports whether a line whose wording is not known is from HashiCorp's raft.
func isHashicorp(line *logline.Line) bool {
	for _, module := range [...]string{"agent.server", "storage.raft", "nomad"} {
		if bytes.HasPrefix(line.Logger, []byte(module)) {
			return true
		}
	}
	if line.Format == logline.Hclog && bytes.HasSuffix(line.Logger, []byte("raft")) {
		return true
	}
	message := line.Message[:min(len(line.Message), 200)]
	for _, words := range hashicorpWords {
		if bytes.Contains(message, words) {
			return true
		}
	}
	return false
}
