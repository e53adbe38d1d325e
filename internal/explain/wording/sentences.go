package wording

import (
	"bytes"
	"strings"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain/trouble"
)

// Kind says what a line reports. The tables of wordings have the lines.
type Kind uint8

// The kinds.
const (
	_ Kind = iota

	// Lines of raft. Fact.Peer is the other member, Fact.Term the term.
	Restored // the process has read its log from the disk
	Campaigned
	BecamePre
	BecameCandidate
	BecameFollower
	BecameLeader
	Found // it knows the leader
	Lost  // it no longer does
	Requested
	Granted
	Refused
	Ignored // a vote request, because it still hears the leader
	Answered
	HigherTerm
	LowerTerm  // it ignored a message of an earlier term
	StaleWrite // a write ended after its term
	SteppedDown
	ToldToCampaign
	Declined // it cannot campaign yet
	Transferring
	Configured
	Missing // no line: lines before the next one are missing; Fact.Took is how long the member wrote nothing

	// Lines of the server.
	Named   // Fact.Text has the member's name
	Started // Fact.Took is the time since the last line of the process before
	Signaled
	Closed
	Crashed
	Disconnected // only what the reader of a stream reports
	Connected
	Unreachable
	Removed
	LateBeat // Fact.Took
	SlowSync // Fact.Took
	Alone    // it is the only voter

	// These are no facts of their own.
	Launched // Started, unless a clearer line follows
	Located  // the peer URL of a member
	Listed   // the names and peer URLs of all members
)

// IsRafts reports whether raft logs lines of a kind.
func (k Kind) IsRafts() bool { return k > 0 && k < Missing }

// wordings has the sentences that matter for elections, by their author. Those that only show a trouble are in its declaration.
var wordings = [][]wording{
	raft: { // from etcd 3.0 on
		{Text: "[peers: [{list}], term: {term}, commit: {}, lastindex: {ownindex}, lastterm: {ownlogterm}", Kind: Restored},
		{Text: "switched to configuration voters={list}", Kind: Configured},
		{Text: "is starting a new election at term {term}", Kind: Campaigned},
		{Text: "became pre-candidate at term {term}", Kind: BecamePre},
		{Text: "became candidate at term {term}", Kind: BecameCandidate},
		{Text: "became follower at term {term}", Kind: BecameFollower},
		{Text: "became leader at term {term}", Kind: BecameLeader},
		{Text: "elected leader {peer} at term {term}", Kind: Found},
		{Text: "changed leader from {before} to {peer} at term {term}", Kind: Found},
		{Text: "lost leader {peer} at term {term}", Kind: Lost},
		{Text: "[logterm: {logterm}, index: {index}] sent {type} request to {peer} at term {term}", Kind: Requested},
		{Text: ownVote + "cast {type} for " + candidate + " at term {term}", Fields: "type=msg type", Kind: Granted},
		{Text: ownVote + "voted for " + candidate + " at term {term}", Kind: Granted},
		{Text: ownVote + "rejected {type} from " + candidate + " at term {term}", Fields: "type=msg type", Kind: Refused},
		{Text: ownVote + "ignored {type} from " + candidate + " at term {term}", Kind: Ignored},
		{Text: "received {type} from {peer} at term {term}", Kind: Answered},
		{Text: "received {type} rejection from {peer} at term {term}", Kind: Answered},
		{Text: "[term: {ownterm}] received a {type} message with higher term from {peer} [term: {term}", Kind: HigherTerm},
		{Text: "[term: {term}] ignored entry appends from a ", Kind: StaleWrite},
		{Text: "stepped down to follower since quorum", Kind: SteppedDown},
		{Text: "[term {term}] received MsgTimeoutNow from {peer} and", Kind: ToldToCampaign},
		{Text: "cannot campaign at term {} since there are still", Kind: Declined},
		{Text: "is unpromotable and can not campaign", Kind: Declined},
		{Text: "[term {term}] starts to transfer leadership to {peer}", Kind: Transferring},
		{Text: "[term: {ownterm}] ignored a {type} message with lower term from {peer} [term: {term}", Kind: LowerTerm},
		// The server of etcd 3.4 and older begins these with its ID, too.
		{Text: "starts leadership transfer from {} to {peer}", Kind: Transferring},
		{Text: "as single-node; fast-forwarding", Kind: Alone},
	},
	raftRs: { // as far as they differ
		{Text: "newRaft [peers: {}, term: {term}, commit: {}, last_index: {ownindex}, last_term: {ownlogterm}", Kind: Restored},
		{Text: "newRaft", Fields: "term=term,ownindex=last index,ownlogterm=last term", Kind: Restored},
		{Text: "switched to configuration", Fields: "list=config", Kind: Configured},
		{Text: "starting a new election", Fields: "term=term", Kind: Campaigned},
		{Text: "broadcasting vote request", Fields: "list=to,type=type,term=term,logterm=log_term,index=log_index", Kind: Requested},
		{Text: "[logterm: {logterm}, index: {index}] sent request to {peer}", Fields: "type=msg,term=term", Kind: Requested},
		{Text: ownVote + "ignored {type} vote from " + candidate + " at term {term}", Kind: Ignored},
		{Text: ownVote + "ignored vote from " + candidate + ": lease is not expired", Fields: "type=msg type,term=term", Kind: Ignored},
		{Text: strings.ReplaceAll(ownVote+"rejected {type} from "+candidate+" at term {term}", "[logterm", "[log_term"), Kind: Refused},
		{Text: "received votes response", Fields: "peer=from,vote=vote,type=type,term=term", Kind: Answered},
		{Text: "received from {peer}", Fields: "type=msg type,term=term", Kind: Answered},
		{Text: "received rejection from {peer}", Fields: "type=msg type,term=term", Kind: Answered},
		{Text: "received a message with higher term from {peer}", Fields: "type=msg type,ownterm=term,term=message_term", Kind: HigherTerm},
		{Text: "received a message with higher term", Fields: "peer=from,type=msg type,ownterm=term,term=message_term", Kind: HigherTerm},
		{Text: "ignored a message with lower term from {peer}", Fields: "type=msg type,ownterm=term,term=msg term", Kind: LowerTerm},
	},
	raftLog: {
		{Text: "tocommit({}) is out of range [lastIndex(", Kind: Crashed, Trouble: trouble.LogLost},
		{Text: "to_commit {} is out of range [last_index ", Kind: Crashed, Trouble: trouble.LogLost},
	},
	etcd: {
		// etcd 3.5 and newer, and 3.4 with --logger=zap
		{Text: "starting an etcd server", Fields: "name=name,list=initial-cluster,timeout=election-timeout,heartbeat=heartbeat-interval", Kind: Started},
		{Text: "published local member to cluster through raft", Fields: "name=local-member-attributes"},
		{Text: "recovered/added member from store", Fields: "peer=recovered-remote-peer-id,list=recovered-remote-peer-urls", Kind: Located},
		{Text: "started as single-node; fast-forwarding election ticks", Kind: Alone},
		{Text: "received signal; shutting down", Fields: "subject=signal", Kind: Signaled},
		{Text: "closing etcd server", Fields: "name=name", Kind: Closed},
		{Text: "closed etcd server", Fields: "name=name", Kind: Closed},
		{Text: "skipped leadership transfer for single ", Kind: Alone},
		{Text: "leadership transfer starting", Fields: "peer=transferee-member-id", Kind: Transferring},
		{Text: "lost TCP streaming connection with remote peer", Fields: "peer=remote-peer-id", Kind: Disconnected, Trouble: trouble.UnreachablePeer},
		{Text: "established TCP streaming connection with remote peer", Fields: "peer=remote-peer-id", Kind: Connected},
		{Text: "peer became active", Fields: "peer=peer-id", Kind: Connected},
		{Text: "failed to reach the peer URL", Fields: "peer=remote-member-id", Kind: Unreachable, Trouble: trouble.UnreachablePeer},
		{Text: "prober detected unhealthy status", Fields: "peer=remote-peer-id", Kind: Unreachable, Trouble: trouble.UnreachablePeer},
		{Text: "leader failed to send out heartbeat on time", Fields: "peer=to,took=exceeded-duration", Kind: LateBeat, Trouble: trouble.LateHeartbeats},
		{Text: "slow fdatasync", Fields: "took=took", Kind: SlowSync, Trouble: trouble.SlowDisk},
		{Text: "failed to recover v3 backend from snapshot", Kind: Crashed, Trouble: trouble.DamagedData},
		{Text: "discovery failed", Kind: Crashed, Trouble: trouble.Crash},
		{Text: "failed to start etcd", Kind: Crashed, Trouble: trouble.Crash},
		{Text: "failed to verify flags", Kind: Crashed, Trouble: trouble.Crash},
		// etcd 3.4 and older
		{Text: "etcd Version: ", Kind: Started},
		{Text: "initial cluster = {list}", Kind: Listed},
		{Text: "published {name} ClientURLs"},
		{Text: "restarting member {member} in cluster "},
		{Text: "starting member {member} in cluster "},
		{Text: "received {subject} signal, shutting down", Kind: Signaled},
		{Text: "lost the TCP streaming connection with peer {peer} (stream {} reader)", Kind: Disconnected},
		{Text: "lost the TCP streaming connection with peer "},
		{Text: "established a TCP streaming connection with peer {peer}", Kind: Connected},
		{Text: "peer {peer} became active", Kind: Connected},
		{Text: "failed to read {peer} on stream {} ({error}", Kind: Disconnected, Trouble: trouble.UnreachablePeer},
		{Text: "health check for peer {peer} could not connect: {error}", Kind: Unreachable, Trouble: trouble.UnreachablePeer},
		{Text: "health check for peer {peer} ", Kind: Unreachable, Trouble: trouble.UnreachablePeer},
		{Text: "the connection to peer {peer} is unhealthy", Kind: Unreachable, Trouble: trouble.UnreachablePeer},
		{Text: "failed to reach the peerURL({}) of member {peer} ({error}", Kind: Unreachable, Trouble: trouble.UnreachablePeer},
		{Text: "failed to send out heartbeat on time (exceeded the {} timeout for {took}, to {peer}", Kind: LateBeat, Trouble: trouble.LateHeartbeats},
		{Text: "failed to send out heartbeat on time (exceeded the {} timeout for {took})", Kind: LateBeat, Trouble: trouble.LateHeartbeats},
		{Text: "failed to send out heartbeat on time (deadline exceeded for {took})", Kind: LateBeat, Trouble: trouble.LateHeartbeats},
		{Text: "sync duration of {took}, expected less than ", Kind: SlowSync, Trouble: trouble.SlowDisk},
		{Text: "member {} has already been bootstrapped", Kind: Crashed, Trouble: trouble.AlreadyBootstrapped},
		{Text: "error verifying flags, {error}", Kind: Crashed, Trouble: trouble.Crash},
		{Text: "added member {peer} [{list}] to cluster ", Kind: Located, Trouble: trouble.Addition},
		{Text: "removed member {peer} from cluster ", Kind: Removed, Trouble: trouble.Removal},
	},
	pd: {{Text: "Welcome to Placement Driver", Kind: Launched}},
	anybody: {
		{Text: "Running: ", Kind: Launched},
		{Text: "added member", Fields: "peer=added-peer-id,list=added-peer-peer-urls,vote=added-peer-is-learner", Kind: Located,
			Trouble: trouble.Addition},
		{Text: "removed member", Fields: "peer=removed-remote-peer-id", Kind: Removed, Trouble: trouble.Removal},
		{Text: "name = {name}"},
		{Text: "election = {timeout}"},
		{Text: "heartbeat = {heartbeat}"},
		{Text: "got signal to exit", Fields: "subject=signal", Kind: Signaled},
		{Text: "Got signal to exit", Fields: "subject=signal", Kind: Signaled},
	},
	tikv: {
		{Text: "starts destroy", Kind: Closed},
		{Text: "Welcome to TiKV", Kind: Started},
		{Text: "receive signal {subject}, stopping server", Kind: Signaled},
		{Text: "receive signal", Kind: Signaled},
		{Text: "start raft store thread", Fields: "name=store_id"},
		{Text: "start store", Fields: "name=store_id"},
		{Text: "replicate peer", Fields: "name=store_id"},
		{Text: "[store {name}] handle {} pending peers {} [takes {took}]", Kind: SlowSync, Trouble: trouble.SlowStore},
		{Text: "[store {name}] handle {} pending peers", Fields: "took=takes", Kind: SlowSync, Trouble: trouble.SlowStore},
		{Text: "[store {name}] async write too slow", Fields: "took=takes", Kind: SlowSync, Trouble: trouble.SlowStore},
	},
}

const (
	ownVote   = "[logterm: {ownlogterm}, index: {ownindex}, vote: {voted}] "
	candidate = "{peer} [logterm: {logterm}, index: {index}]"
)

// IsRejection reports whether the answer to a request for a vote says no.
func (m *Match) IsRejection() bool {
	return string(m.Values[Vote]) == "false" || strings.Contains(m.wording.Text, "rejection")
}

// MessageType returns the Type of the line, by its name in Go or in Rust. etcd 3.0 calls requests for votes and their answers "vote".
func (m *Match) MessageType() sessionpb.MessageType {
	return messageTypes[string(bytes.TrimSuffix(bytes.TrimPrefix(bytes.TrimPrefix(m.Values[Type], []byte("Msg")), []byte("Request")), []byte("onse")))]
}

var messageTypes = map[string]sessionpb.MessageType{
	"vote": sessionpb.MessageType_MESSAGE_TYPE_VOTE, "Vote": sessionpb.MessageType_MESSAGE_TYPE_VOTE,
	"VoteResp": sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE,
	"PreVote":  sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE, "PreVoteResp": sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE,
	"App": sessionpb.MessageType_MESSAGE_TYPE_APPEND, "AppResp": sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE,
	"Append": sessionpb.MessageType_MESSAGE_TYPE_APPEND, "AppendResp": sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE,
	"Heartbeat": sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT, "HeartbeatResp": sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE,
	"Snap": sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT, "Snapshot": sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT,
	"TimeoutNow": sessionpb.MessageType_MESSAGE_TYPE_TIMEOUT_NOW,
}

// routine has the lines that show whose log this is, and nothing else. Some are warnings that every healthy member writes, or that only
// repeat the line before them.
var routine = [][]trouble.Pattern{
	anybody: {
		"saved snapshot", "check file permission", "unrecognized environment variable", "scheme is ", "WARNING: Deprecated ",
		"[WARNING] Deprecated ", "failed to close connection",
	},
	raft: {
		"has received {} vote rejections", "[quorum:{}] has received ", "[q:{}] has received ",
		"[term {}] transfer leadership to ", "[term {}] abort previous transferring leadership", "[commit: {} snapshot [index: ",
		"[commit: {}] fast-forwarded commit to ", "sends MsgTimeoutNow to ", "sent MsgTimeoutNow to ",
		"initialzed peer connection; fast-forwarding", "initialized peer connection; fast-forwarding", "received message from ",
		"received MsgTimeoutNow from {} but is not promotable", "not forwarding to leader ", "failed to transfer leadership (",
	},
	raftLog: {"found conflict at index ", "replace the unstable entries from ", "truncate the unstable entries before ", "log [committed={}] starts"},
	etcd: {
		"trace[{}] ", "compact tree index", "finished scheduled compaction", "storing new hash", "store.index: compact ", "triggering snapshot",
		"compacted Raft logs", "compacted raft log at ", "ready to serve client requests", "serving client traffic ",
		"serving insecure client requests", "peer {} became inactive", "set message encoder", "closed TCP streaming connection",
		"closed an existing TCP streaming connection", "closed the TCP streaming connection", "stopped TCP streaming connection",
		"stopped streaming with peer", "starting etcd server", "restarting local member", "starting local member", "skipped leadership transfer",
		"server is likely overloaded", "avoid queries with large range/delete range", "/health OK", "Running http and grpc server on single port",
		"simple token is not cryptographically signed", "it isn't recommended to use default name", "'data-dir' was empty", "no data-dir provided",
		"The scheme of ", "stopping {} grpc server due to error", "stopped {} grpc server due to error",
		"setting up serving from embedded etcd failed", "server has stopped", "stopped publish because server is",
		"failed to receive {} request from gRPC stream", "failed to send {} response to gRPC stream", "Failed to detect storage schema version",
		"failed to update storage version", "leader found higher-versioned member", "grpc service status changed",
		"failed to process Raft message", "failed to process raft message", "Failed to detect schema version",
		"skipped attributes update of removed member", "leadership transfer failed", "failed to update cluster version",
	},
}
