package rules

import "slices"

// Rule is something that every correct Raft does.
type Rule struct {
	// Name is for scripts, and never changes.
	Name string
	// Statement is the rule in a sentence, and Section where the Raft paper has it.
	Statement, Section string
	// Consequence is what can go wrong without it.
	Consequence string
	// Lesson is the file name of the lesson that teaches it, without .md.
	Lesson string
}

// The rules.
var (
	OneVote = &Rule{
		Name: "one-vote-per-term", Section: "§5.2", Lesson: "14-forgotten-vote",
		Statement:   "A node votes for at most one candidate in a term.",
		Consequence: "Two candidates can each get a majority, and then overwrite each other's entries.",
	}
	MajorityOfVotes = &Rule{
		Name: "leader-needs-majority", Section: "§5.2", Lesson: "05-tie",
		Statement:   "A node leads a term only after a majority has voted for it in that term.",
		Consequence: "Another node can win the same term, and the two then overwrite each other's entries.",
	}
	OneLeader = &Rule{
		Name: "one-leader-per-term", Section: "§5.2", Lesson: "05-tie",
		Statement:   "A term has at most one leader.",
		Consequence: "Both can create entries with the same index and term, which followers cannot tell apart.",
	}
	ElectionRestriction = &Rule{
		Name: "election-restriction", Section: "§5.4.1", Lesson: "06-missed-write",
		Statement:   "A node votes only for a candidate whose last entry has a later term than its own, or the same term and at least the same index.",
		Consequence: "A node that lacks a committed entry can become leader and erase it.",
	}
	RejectOldTerm = &Rule{
		Name: "reject-old-term", Section: "§5.1", Lesson: "03-network-splits",
		Statement:   "A node rejects a request whose term is older than its own.",
		Consequence: "A deposed leader can still commit, and overwrite what its successor has committed.",
	}
	AdoptNewTerm = &Rule{
		Name: "adopt-new-term", Section: "§5.1", Lesson: "03-network-splits",
		Statement:   "A node adopts a request's newer term first, and answers with that term.",
		Consequence: "The sender may discard the answer as outdated, and a node that stays in the old term still obeys the old leader.",
	}
	TermNeverDecreases = &Rule{
		Name: "term-never-decreases", Section: "Figure 2", Lesson: "03-network-splits",
		Statement:   "A node's term only ever increases.",
		Consequence: "The node can vote a second time in a term, or obey a leader that was deposed.",
	}
	ConsistencyCheck = &Rule{
		Name: "consistency-check", Section: "§5.3", Lesson: "09-logs-disagree",
		Statement:   "A follower accepts an append, even one without entries, only if it has the previous entry.",
		Consequence: "The leader counts entries that the follower lacks, and the follower can apply entries that were never committed.",
	}
	KeepAcknowledged = &Rule{
		Name: "keep-acknowledged", Section: "§5.3", Lesson: "09-logs-disagree",
		Statement:   "A follower deletes entries only if they conflict with a leader's.",
		Consequence: "An entry that was committed on the strength of this copy can be lost.",
	}
	MajorityOfCopies = &Rule{
		Name: "commit-needs-majority", Section: "§5.3", Lesson: "10-who-has-what",
		Statement:   "A leader commits an entry only after a majority has acknowledged it in the leader's term.",
		Consequence: "A node without the entry can win the next election, and a write that a client saw succeed is lost.",
	}
	CommitOwnTerm = &Rule{
		Name: "commit-own-term", Section: "§5.4.2", Lesson: "12-figure-8",
		Statement:   "A leader counts copies only for entries of its own term. Earlier entries are committed along with those.",
		Consequence: "As in Figure 8, another node can still win and overwrite the entry, although a majority has it.",
	}
	LogMatching = &Rule{
		Name: "log-matching", Section: "§5.3", Lesson: "09-logs-disagree",
		Statement:   "A leader only adds to its log, so an index and a term identify one entry and all entries before it.",
		Consequence: "Logs that differ pass the consistency check, and nodes apply different commands.",
	}
	LeaderCompleteness = &Rule{
		Name: "leader-completeness", Section: "§5.4", Lesson: "06-missed-write",
		Statement:   "A leader has every entry that was committed in an earlier term.",
		Consequence: "The leader erases the entry on the other nodes, and a write that a client saw succeed is lost.",
	}
	Linearizability = &Rule{
		Name: "linearizability", Section: "§8", Lesson: "18-read-from-memory",
		Statement:   "Each operation takes effect once, at some moment between its request and its answer.",
		Consequence: "Clients read outdated values, or lose writes that they saw succeed.",
	}
	Progress = &Rule{
		Name: "progress", Section: "§5.2, §5.6", Lesson: "04-who-starts",
		Statement:   "While a majority is connected, it elects a leader, keeps it, and serves clients.",
		Consequence: "The cluster is unavailable, although enough nodes are running.",
	}
	PersistFirst = &Rule{
		Name: "persist-before-reply", Section: "Figure 2", Lesson: "13-before-sync",
		Statement:   "A node persists its term, its vote and its entries before anything relies on them: before it agrees to a request, leads or commits.",
		Consequence: "If the node crashes just then, it can vote twice in a term, or lose its copy of a committed entry.",
	}
	SurviveRestart = &Rule{
		Name: "survive-restart", Section: "Figure 2", Lesson: "14-forgotten-vote",
		Statement:   "A node persists its term, vote, log and snapshot whenever they change, and reads them back when it restarts.",
		Consequence: "A term can get two leaders, and committed entries can be lost.",
	}
	SnapshotForward = &Rule{
		Name: "snapshot-moves-forward", Section: "§7", Lesson: "16-snapshot",
		Statement:   "A snapshot never takes a node back: the node keeps what it has applied, and the entries that follow the snapshot.",
		Consequence: "The service returns to an old state, or a committed entry loses one of its copies.",
	}
	ApplyInOrder = &Rule{
		Name: "apply-in-order", Section: "§5.3", Lesson: "28-advance",
		Statement:   "A node applies each entry once, in the order of the log. After a snapshot, it continues with the next entry.",
		Consequence: "The service misses a command or runs one twice, so its state differs from that of the other nodes.",
	}
	ApplyCommitted = &Rule{
		Name: "apply-only-committed", Section: "§5.3", Lesson: "02-write-done",
		Statement:   "A node applies an entry only after it has learned that this very entry is committed.",
		Consequence: "A leader can still replace the entry, but the service cannot undo the command.",
	}
	StateMachineSafety = &Rule{
		Name: "state-machine-safety", Section: "§5.4.3", Lesson: "09-logs-disagree",
		Statement:   "All nodes apply the same command at an index.",
		Consequence: "The nodes' states differ for good, and a client's answer depends on which node it asks.",
	}
)

var (
	onMessages = []*Rule{
		OneVote, MajorityOfVotes, OneLeader, ElectionRestriction, RejectOldTerm, AdoptNewTerm, TermNeverDecreases, ConsistencyCheck,
		KeepAcknowledged, MajorityOfCopies, CommitOwnTerm, LogMatching, LeaderCompleteness,
	}
	// All lists the rules for a program with clients, and Lab those for a lab, in the order of reports.
	All = slices.Concat(onMessages, []*Rule{SurviveRestart, Linearizability, Progress})
	Lab = slices.Concat(onMessages, []*Rule{PersistFirst, SurviveRestart, SnapshotForward, ApplyInOrder, ApplyCommitted, StateMachineSafety})
)
