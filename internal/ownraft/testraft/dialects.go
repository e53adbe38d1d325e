package testraft

// Dialect is a way to write Raft's messages. Copy one of Dialects to vary it.
type Dialect struct {
	Name string
	// EmptyIndex is the index of an empty log, EmptyVoteIndex the same in votes, and EmptyTerm its term.
	EmptyIndex, EmptyVoteIndex, EmptyTerm int
	// Types are those of trace.PreVote to trace.SnapshotReply. If Fields has PreVote, votes and pre-votes may share theirs.
	Types  [8]string
	Fields Fields
	// Prefix comes before the names of all Fields but ID and InReplyTo.
	Prefix string
	// Entry names an entry's parts. Those called "term" and "index", in any case, are that, and the other is the command.
	Entry  []string
	Tuples bool
	// OmitEmpty leaves out 0, false and empty lists.
	OmitEmpty        bool
	SilentHeartbeats bool
	Followers        Followers
}

// Fields are names, in which a dot nests. A field without a name is left out. A leader needs InReplyTo, or Match, or both echoes.
type Fields struct {
	ID, InReplyTo, Term                           string
	Candidate, LastIndex, LastTerm, PreVote       string
	Leader, PrevIndex, PrevTerm, Entries, Commit  string
	SnapshotIndex, SnapshotTerm, Data             string
	Granted, Success, Match, EchoIndex, EchoCount string
	Hint, Stamp                                   string
}

// Followers is what a follower does with a client's request.
type Followers uint8

const (
	Refuse  Followers = iota // with error 11
	Proxy                    // asks the leader, and passes its answer on
	Forward                  // sends the envelope on, with the client as its source
)

// Dialects differ in the ways that people's programs do.
var Dialects = []Dialect{
	{
		Name: "paper", Entry: []string{"term", "command"},
		Types: [8]string{"pre_vote", "pre_vote_ok", "request_vote", "request_vote_ok", "append_entries", "append_entries_ok", "install_snapshot", "install_snapshot_ok"},
		Fields: Fields{
			ID: "msg_id", InReplyTo: "in_reply_to", Term: "term", Candidate: "candidate_id", LastIndex: "last_log_index", LastTerm: "last_log_term",
			Leader: "leader_id", PrevIndex: "prev_log_index", PrevTerm: "prev_log_term", Entries: "entries", Commit: "leader_commit",
			SnapshotIndex: "last_included_index", SnapshotTerm: "last_included_term", Data: "data",
			Granted: "vote_granted", Success: "success", Hint: "conflict_index", Stamp: "sent_at",
		},
	},
	{
		Name: "dummy", EmptyIndex: 1, EmptyVoteIndex: 1, Entry: []string{"op", "term"}, Followers: Forward,
		Types: [8]string{"prevote", "prevote_res", "vote", "vote_res", "replicate", "replicate_res", "snapshot", "snapshot_res"},
		Fields: Fields{
			ID: "msg_id", InReplyTo: "in_reply_to", Term: "term", LastIndex: "last_idx", LastTerm: "last_term",
			PrevIndex: "prev_idx", PrevTerm: "prev_term", Entries: "log", Commit: "commit_idx",
			SnapshotIndex: "snapshot_idx", SnapshotTerm: "snapshot_term", Data: "state",
			Granted: "granted", Success: "ok", Hint: "next_idx", Stamp: "round",
		},
	},
	{
		Name: "camel", EmptyIndex: -1, EmptyVoteIndex: -1, EmptyTerm: -1, Entry: []string{"command", "term"}, Tuples: true, Followers: Proxy,
		Types: [8]string{"preVote", "preVoteResult", "requestVote", "voteResult", "appendEntries", "appendResult", "installSnapshot", "appendResult"},
		Fields: Fields{
			Term: "currentTerm", Candidate: "candidateId", LastIndex: "lastLogIndex", LastTerm: "lastLogTerm",
			Leader: "leaderId", PrevIndex: "prevLogIndex", PrevTerm: "prevLogTerm", Entries: "entries", Commit: "commitIndex",
			SnapshotIndex: "lastIncludedIndex", SnapshotTerm: "lastIncludedTerm", Data: "store",
			Granted: "voteGranted", Success: "success", Match: "matchIndex", Hint: "nextIndex", Stamp: "sentAt",
		},
	},
	{
		Name: "nested", Prefix: "payload.", Entry: []string{"Index", "Term", "Cmd"}, OmitEmpty: true, Followers: Proxy,
		Types: [8]string{"RV", "RVReply", "RV", "RVReply", "AE", "AEReply", "IS", "ISReply"},
		Fields: Fields{
			ID: "msg_id", InReplyTo: "in_reply_to", Term: "Term", Candidate: "CandidateID", LastIndex: "LastLogIndex", LastTerm: "LastLogTerm", PreVote: "PreVote",
			Leader: "LeaderID", PrevIndex: "PrevLogIndex", PrevTerm: "PervLogTerm", Entries: "Logs", Commit: "LeaderCommitIndex",
			SnapshotIndex: "LastIncludeIndex", SnapshotTerm: "LastIncludeTerm", Data: "Data",
			Granted: "IsVoteGranted", Success: "Success", Hint: "XIndex", Stamp: "Context",
		},
	},
	{
		Name: "mixed", EmptyVoteIndex: 1, Entry: []string{"index", "term", "command"}, Tuples: true, SilentHeartbeats: true,
		Types: [8]string{"pre_election", "pre_ballot", "election", "ballot", "log_request", "log_response", "state_request", "state_response"},
		Fields: Fields{
			ID: "msg_id", Term: "term", Candidate: "candidate", LastIndex: "last_log_index", LastTerm: "last_log_term",
			Leader: "leader", PrevIndex: "previous_log_index", PrevTerm: "previous_log_term", Entries: "entries", Commit: "committed",
			SnapshotIndex: "snapshot.index", SnapshotTerm: "snapshot.term", Data: "snapshot.data",
			Granted: "voted", Success: "accepted", EchoIndex: "previous_log_index", EchoCount: "count", Hint: "retry_from", Stamp: "clock",
		},
	},
	{
		Name: "terse", Entry: []string{"term", "command"}, Tuples: true, Followers: Forward,
		Types: [8]string{"poll", "polled", "elect", "elected", "sync", "synced", "restore", "restored"},
		Fields: Fields{
			ID: "ticket", InReplyTo: "for", Term: "term", LastIndex: "lastLog.index", LastTerm: "lastLog.term",
			PrevIndex: "prevLog.index", PrevTerm: "prevLog.term", Entries: "items", Commit: "commit",
			SnapshotIndex: "snap.index", SnapshotTerm: "snap.term", Data: "kv",
			Granted: "ok", Success: "ok", Hint: "hint", Stamp: "at",
		},
	},
}
