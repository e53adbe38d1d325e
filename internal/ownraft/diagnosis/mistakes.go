package diagnosis

// Mistake is a way in which a Raft can be wrong. A report lists those that fit what was seen, and never states one as a fact.
type Mistake struct {
	// Name is for scripts, and never changes.
	Name string
	What string
}

// Terms and votes.
var (
	takesOldReply = &Mistake{"takes-term-of-old-reply",
		"A node adopts a reply's term although it is not newer. Often, it is compared with the request's term instead of the current one."}
	acceptsOldTerm = &Mistake{"accepts-old-term", "A handler does not reject a request of an older term, or even takes that term."}
	keepsOldTerm   = &Mistake{"keeps-old-term", "A handler does not adopt a request's newer term."}
	reusesTerm     = &Mistake{"reuses-term", "A candidate does not begin a new term for each election."}
	ignoresVote    = &Mistake{"ignores-vote", "A voter does not record its vote, or does not check it."}
	clearsVote     = &Mistake{"clears-vote", "The vote is cleared although the term stays the same, for example when the node changes its role."}
	keepsVote      = &Mistake{"keeps-vote", "The vote is not cleared when a new term begins."}
	forgetsOwnVote = &Mistake{"forgets-own-vote", "A candidate does not record its vote for itself."}
	comparesLogs   = &Mistake{"compares-logs-wrongly", "A voter compares the candidate's log with its own wrongly, or not at all."}
	describesLog   = &Mistake{"describes-log-wrongly", "A leader or a candidate puts the wrong index, term or entries of its log into a request."}
	countsLateVote = &Mistake{"counts-late-votes", "A candidate counts a vote from an earlier term."}
	miscountsVotes = &Mistake{"miscounts-votes", "A candidate counts the votes wrongly, or expects the wrong number."}
	keepsLeading   = &Mistake{"keeps-leading", "A deposed leader goes on sending appends, with its new term."}
)

// Logs.
var (
	skipsCheck     = &Mistake{"skips-check", "A follower accepts an append, such as one without entries, without checking the previous entry."}
	checksWrongly  = &Mistake{"checks-wrongly", "A follower stores entries at the wrong index, or looks for the previous entry there."}
	storesTwice    = &Mistake{"stores-twice", "A follower adds an entry that it already has to its log a second time."}
	keepsConflicts = &Mistake{"keeps-conflicts", "A follower keeps a conflicting entry, or the entries after it."}
	truncates      = &Mistake{"truncates", "A follower cuts its log after an append although nothing conflicts."}
	snapshotDrops  = &Mistake{"snapshot-drops-entries", "A follower discards the entries that follow a snapshot that it receives."}
	compactsTooFar = &Mistake{"compacts-wrongly", "When the service makes a snapshot, the log loses entries after it, or their indexes and terms."}
	rewritesEntry  = &Mistake{"rewrites-entry", "A leader overwrites or removes an entry of its own log."}
)

// Committing and applying.
var (
	matchFromOwnLog = &Mistake{"match-from-own-log",
		"After a success, matchIndex is not taken from the end of that request, but from the leader's log, the follower's log or nextIndex."}
	countsLateAck    = &Mistake{"counts-late-acks", "A leader counts an acknowledgement from an earlier term."}
	keepsMatch       = &Mistake{"keeps-match", "A new leader keeps matchIndex from the last time that it led."}
	miscountsCopies  = &Mistake{"miscounts-copies", "A leader counts the copies of an entry wrongly, or does not wait for them."}
	commitsOldTerm   = &Mistake{"commits-old-term", "A leader commits an entry of an earlier term by counting its copies."}
	trustsCommit     = &Mistake{"commits-too-far", "As a follower, a node commits beyond the leader's commit index, or beyond the last entry that the append has checked."}
	lowersCommit     = &Mistake{"lowers-commit", "A follower takes a leader's commit index although its own is higher."}
	appliesEarly     = &Mistake{"applies-uncommitted", "Entries are applied without regard to the commit index."}
	appliesUnordered = &Mistake{"applies-out-of-order", "lastApplied is wrong, or several goroutines apply entries and snapshots at once."}
	appliesOther     = &Mistake{"applies-wrong-entry", "The command that is applied is taken from the wrong place in the log."}
	withholds        = &Mistake{"withholds-snapshot", "A follower skips the entries of a snapshot before its service has got that snapshot."}
	restoresOld      = &Mistake{"restores-old-snapshot", "A follower installs a snapshot although it has already applied more."}
	readsFromMemory  = &Mistake{"reads-from-memory", "A node answers from its own data, without making sure that it leads and has applied all that is committed."}
	answersEarly     = &Mistake{"answers-early", "A request is answered before it is committed, or with an error although it can still take effect."}
	skipsApplying    = &Mistake{"skips-applying", "A node skips entries when it applies them, for example while it is a follower."}
	executesWrongly  = &Mistake{"executes-wrongly", "The state machine executes a command wrongly, for example with a missing key or the value 0."}
	answersTwice     = &Mistake{"answers-twice",
		"A request is answered twice, for example because a handler goes on after an error, or because an entry is applied again."}
	omitsZero    = &Mistake{"omits-zero", "An answer leaves out the value 0, as Go's omitempty does."}
	answersOther = &Mistake{"answers-other-request",
		"A client gets the result of another request, for example because a deposed leader looks up waiting clients by index alone."}
)

// Restarts.
var (
	unsavedChange = &Mistake{"unsaved-change", "The term, the vote or the log is changed without being persisted."}
	incomplete    = &Mistake{"incomplete-state", "The term, the vote, the log or the snapshot is missing from what is persisted, or from what is read back."}
	resumes       = &Mistake{"resumes-applying", "After a restart, lastApplied does not begin at the end of the saved snapshot."}
)

// Progress.
var (
	neverCampaigns  = &Mistake{"timer-never-fires", "A follower or a candidate has no running election timer."}
	resetsOnRefusal = &Mistake{"resets-timer-on-refusal",
		"A request that the node refuses resets its election timer. Only a granted vote or the current leader may do that."}
	ignoresHeartbeats = &Mistake{"ignores-heartbeats", "A heartbeat does not reset the election timer."}
	impatient         = &Mistake{"timeout-too-short", "The election timeout is too short for the time that messages take, or for the time between heartbeats."}
	sameTimeouts      = &Mistake{"timeouts-too-similar", "The election timeouts are not random enough for one node to be first."}
	blocks            = &Mistake{"blocks", "A node is stuck, for example on a lock or a channel."}
	waitsForCall      = &Mistake{"waits-for-call", "A node waits for one call before it sends the next. A call to a disconnected node can take seconds to fail."}
	noHeartbeat       = &Mistake{"no-heartbeats", "A leader does not send heartbeats to every follower for as long as it leads."}
	neverBacksUp      = &Mistake{"never-backs-up", "A leader does not lower nextIndex after a rejection."}
	neverReplicates   = &Mistake{"never-replicates", "A leader does not add a command to its log, or does not put new entries into its appends."}
	neverAcknowledges = &Mistake{"never-acknowledges", "A follower does not answer an append with a success."}
	neverCommits      = &Mistake{"never-commits", "A leader does not raise matchIndex after a success, or its commit index after that."}
	hidesCommit       = &Mistake{"never-sends-commit", "A leader does not put its commit index into its appends."}
	ignoresCommit     = &Mistake{"ignores-commit", "A follower does not take the commit index of an append, such as one without entries."}
	neverApplies      = &Mistake{"never-applies", "Committed entries are not applied."}
	invalidCommand    = &Mistake{"command-not-valid", "The messages on applyCh do not have CommandValid set."}
	neverAnswers      = &Mistake{"never-answers", "A command is applied, but its client gets no answer with the right in_reply_to."}
)

// What only the tests of a lab ask for.
var (
	misnumbers         = &Mistake{"numbers-commands-wrongly", "Start and CommandIndex count the entries differently. The first command has the index 1."}
	deniesLeading      = &Mistake{"denies-leading", "GetState or Start does not report that the server leads."}
	ignoresKill        = &Mistake{"ignores-kill", "A loop goes on after Kill."}
	neverSendsSnapshot = &Mistake{"never-sends-snapshot", "A leader does not send its snapshot to a follower whose next entry it has discarded."}
	savesTooMuch       = &Mistake{"saves-too-much", "The saved state still has the entries that a snapshot covers, or has the snapshot itself."}
	backsUpSlowly      = &Mistake{"backs-up-slowly", "After a rejection, a leader goes back by too few entries, or waits for the next heartbeat."}
	sendsTooOften      = &Mistake{"sends-too-often", "A timer is too short, or a request is repeated without a pause."}
	resendsEntries     = &Mistake{"resends-entries", "A leader sends entries again that a follower has acknowledged, or that are still on their way."}
	waitsForTimer      = &Mistake{"waits-for-timer", "A new entry waits for a timer before it is sent, committed or applied."}
)
