package testraft

import (
	"maps"
	"math/rand/v2"
	"slices"
	"time"
)

// Options choose a variant of Raft. All are correct unless there is a Mistake. The zero value is Figure 2 of the paper.
type Options struct {
	// A node campaigns after one to two ElectionTimeouts, by default of 150 ms. Heartbeat is a third of that by default.
	ElectionTimeout, Heartbeat time.Duration
	PreVote                    bool
	// NoOp makes a new leader append an empty entry.
	NoOp  bool
	Reads Reads
	// OwnTermAnswers makes a node use its own, older term when it grants a pre-vote, or refuses a vote because of a lease. Otherwise it
	// grants with the request's term, and refuses in silence.
	OwnTermAnswers bool
	// BatchMax limits the entries of an append, unless it is 0.
	BatchMax int
	// Pipeline sends each entry once, and again only with a heartbeat or after a rejection.
	Pipeline bool
	// TimerOnly sends appends only when a heartbeat is due.
	TimerOnly bool
	// FastBackup skips a term with each rejection, instead of an entry.
	FastBackup bool
	// SilentHeartbeats leaves a successful append without entries unanswered, unless reads need the answer.
	SilentHeartbeats bool
	// SnapshotEvery is the number of applied entries at which the log is compacted, unless it is 0.
	SnapshotEvery int
	// AnswersBeforeAdopting fills in a reply's term before it adopts the request's.
	AnswersBeforeAdopting bool
	// NotesLeaderAsVote replaces the vote with the term's leader, and so grants that leader's late request.
	NotesLeaderAsVote bool
	// Threads is the longest that a message waits to be handled, and to be sent.
	Threads time.Duration
	Habits
	Mistake Mistake
}

// Reads is how a leader serves reads.
type Reads uint8

const (
	ThroughLog Reads = iota
	ReadIndex
	// Lease also makes followers stick to their leader, and a leader without a quorum step down.
	Lease
)

// Variant returns a correct Raft with the default timers, and other options that depend on the seed.
func Variant(seed uint64) Options {
	random := rand.New(rand.NewPCG(seed, 0))
	oneIn := func(n int) bool { return random.IntN(n) == 0 }
	o := Options{
		PreVote: oneIn(2), NoOp: oneIn(2), Reads: Reads(random.IntN(3)), OwnTermAnswers: oneIn(2), Pipeline: oneIn(2),
		FastBackup: oneIn(2), SilentHeartbeats: oneIn(4),
	}
	// With one entry for each heartbeat, a follower would hardly ever catch up.
	if oneIn(4) {
		o.TimerOnly, o.FastBackup = true, true
	} else if oneIn(2) {
		o.BatchMax = 1 << random.IntN(5)
	}
	if oneIn(3) {
		o.SnapshotEvery = 3 + random.IntN(40)
	}
	if oneIn(2) {
		o.Threads = time.Duration(1+random.IntN(10)) * time.Millisecond
	}
	o.AnswersBeforeAdopting, o.NotesLeaderAsVote = oneIn(3), oneIn(3)
	return o
}

// Mistake is a planted bug, or empty.
type Mistake string

const (
	IgnoresVote         Mistake = "ignores-vote"
	ClearsVote          Mistake = "clears-vote" // on an append of the same term
	NoLogComparison     Mistake = "no-log-comparison"
	ComparesIndexOnly   Mistake = "compares-index-only"
	ComparesTermOnly    Mistake = "compares-term-only"
	AcceptsOldTerm      Mistake = "accepts-old-term"
	KeepsOldTerm        Mistake = "keeps-old-term" // on an append
	TakesAnyTerm        Mistake = "takes-any-term" // of an append, even a lower one
	KeepsVote           Mistake = "keeps-vote"     // in a new term
	ForgetsOwnVote      Mistake = "forgets-own-vote"
	AcceptsHeartbeats   Mistake = "accepts-heartbeats" // at once, without taking their commit index
	StoresTwice         Mistake = "stores-twice"       // adds an append's entries to the end of its log, even those that it has
	KeepsConflicts      Mistake = "keeps-conflicts"    // adds only the entries beyond the end of its log
	NeverReplicates     Mistake = "never-replicates"
	NeverCommits        Mistake = "never-commits"
	NeverAnswers        Mistake = "never-answers"
	AnswersByIndex      Mistake = "answers-by-index"  // with the result of whatever is committed where it had put the request
	ResetsOnRefusal     Mistake = "resets-on-refusal" // the timer, unless the request for a vote is of an old term
	UncheckedHeartbeats Mistake = "unchecked-heartbeats"
	AlwaysTruncates     Mistake = "always-truncates"
	MatchFromOwnLog     Mistake = "match-from-own-log"
	CommitsOldTerm      Mistake = "commits-old-term" // Figure 8
	CountsLateVotes     Mistake = "counts-late-votes"
	CountsLateAcks      Mistake = "counts-late-acks"
	RewritesEntry       Mistake = "rewrites-entry" // a new command replaces the leader's last one, if that is not committed
	ReadsFromMemory     Mistake = "reads-from-memory"
	NeverRetries        Mistake = "never-retries"      // a candidate has no timer
	ResetsOnAnyVote     Mistake = "resets-on-any-vote" // the timer, also if it refuses
	ResetsOnAnyAppend   Mistake = "resets-on-any-append"
	GrantsOldTerm       Mistake = "grants-old-term"    // but rejects old appends
	KeepsMatch          Mistake = "keeps-match"        // from the last time that it led
	IgnoresHeartbeats   Mistake = "ignores-heartbeats" // they do not reset the timer
	DeadlocksOnStepDown Mistake = "deadlocks-on-step-down"
	PersistsNothing     Mistake = "persists-nothing" // shows only after a restart
)

// These mistakes have no rule of their own. They show through their consequences, often at a node that has done nothing wrong.
const (
	MisnamesPrevious Mistake = "misnames-previous" // an append has the leader's term in place of the previous entry's
	OverstatesLog    Mistake = "overstates-log"    // a candidate gives its former term in place of its last entry's
	UnderstatesLog   Mistake = "understates-log"   // a candidate names its last committed entry
	KeepsLeading     Mistake = "keeps-leading"     // in the new term that a reply has brought
	NeedsAllCopies   Mistake = "needs-all-copies"
	AppliesAsLeader  Mistake = "applies-as-leader" // a follower leaves its data as it is
	MissesZero       Mistake = "misses-zero"       // takes a key with the value 0 for a missing one
	NeedsLongerLog   Mistake = "needs-longer-log"  // a voter refuses a log that equals its own
)

// These mistakes are in the answers to clients.
const (
	RefusesButProposes Mistake = "refuses-but-proposes" // while an entry is open, and answers again when it applies the command
	ExecutesTwice      Mistake = "executes-twice"       // and answers twice, so that a cas gets a success and then an error
	OmitsZero          Mistake = "omits-zero"           // from the answer to a read
)

// These mistakes make a candidate step down within its term, and clear its vote. They need an election with two candidates.
const (
	YieldsToRival   Mistake = "yields-to-rival"
	YieldsOnRefusal Mistake = "yields-on-refusal"
)

var breaks = map[Mistake][]string{
	IgnoresVote:         {"one-vote-per-term"},
	ClearsVote:          {"one-vote-per-term"},
	NoLogComparison:     {"election-restriction"},
	ComparesIndexOnly:   {"election-restriction"},
	ComparesTermOnly:    {"election-restriction"},
	AcceptsOldTerm:      {"reject-old-term"},
	KeepsOldTerm:        {"adopt-new-term"},
	TakesAnyTerm:        {"reject-old-term"},
	KeepsVote:           {"progress"},
	ForgetsOwnVote:      {"one-vote-per-term"},
	AcceptsHeartbeats:   {"consistency-check"},
	StoresTwice:         {"consistency-check", "keep-acknowledged", "log-matching"},
	KeepsConflicts:      {"keep-acknowledged", "election-restriction"},
	NeverReplicates:     {"progress"},
	NeverCommits:        {"progress"},
	NeverAnswers:        {"progress"},
	UncheckedHeartbeats: {"consistency-check"},
	AlwaysTruncates:     {"keep-acknowledged"},
	MatchFromOwnLog:     {"commit-needs-majority"},
	CommitsOldTerm:      {"commit-own-term"},
	CountsLateVotes:     {"leader-needs-majority"},
	CountsLateAcks:      {"commit-needs-majority"},
	RewritesEntry:       {"log-matching"},
	ReadsFromMemory:     {"linearizability"},
	NeverRetries:        {"progress"},
	ResetsOnAnyVote:     {"progress"},
	ResetsOnAnyAppend:   {"progress"},
	GrantsOldTerm:       {"reject-old-term"},
	KeepsMatch:          {"commit-needs-majority"},
	IgnoresHeartbeats:   {"progress"},
	DeadlocksOnStepDown: {"progress"},
	PersistsNothing:     {"survive-restart", "election-restriction"},
}

// Mistakes lists those that `raftplay test` finds.
var Mistakes = slices.Sorted(maps.Keys(breaks))

// NeedsHeartbeatReplies reports whether the mistake leaves no message to judge in a dialect that does not answer heartbeats.
func (m Mistake) NeedsHeartbeatReplies() bool {
	return m == UncheckedHeartbeats || m == AcceptsHeartbeats || m == IgnoresHeartbeats
}

// Breaks returns the names of the rules that point at the mistake itself, rather than at a consequence.
func (m Mistake) Breaks() []string { return slices.Concat(breaks[m], breaksInLab[m]) }
