package store

import (
	"errors"
	"maps"
	"math"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/quorum"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"
)

// RuleChanges is a set of changes to the rules of the paper's Figure 2, as exams ask about them. See docs/rules.md.
type RuleChanges uint32

// Has reports whether c includes a change.
func (c RuleChanges) Has(change RuleChanges) bool { return c&change != 0 }

const (
	// IgnoreLogsInVotes: voters do not compare the candidate's log with their own.
	IgnoreLogsInVotes RuleChanges = 1 << iota
	// PreferTheLongerLog: voters compare only the lengths of the logs.
	PreferTheLongerLog
	// DemandANewerLog: voters refuse a candidate whose log is exactly as up to date as their own.
	DemandANewerLog
	// CommitOlderTerms: a leader commits an entry that a majority has, whatever its term. That only shows if an append has one entry;
	// otherwise the leader's own first entry arrives together with the older ones.
	CommitOlderTerms
	// CommitNeedsAll: a leader commits an entry only when every voter has it.
	CommitNeedsAll
	// IgnorePrevLogTerm: a follower accepts an append if it has any entry at prevLogIndex.
	IgnorePrevLogTerm
	// AppendClearsTheVote: a store forgets its vote when it hears from the leader of its term.
	AppendClearsTheVote
	// AcceptOldReplies: a leader counts acknowledgements that were meant for an earlier term.
	AcceptOldReplies
	// CorruptNextIndex: somebody sets a follower's nextIndex to anything from matchIndex + 1 to just after the end of the log.
	CorruptNextIndex
	// RaiseMatchIndex: somebody sets a follower's matchIndex to the end of the log.
	RaiseMatchIndex

	// AnswerOldTerms is no mistake, but stands for the paper's own rules. A request of an older term is answered with the
	// current one, and the election timer restarts only where Figure 2 says so.
	AnswerOldTerms
)

// ChangedRules makes a correct Store follow other rules, from outside: its driver calls Step and Advance here instead of the store's
// own, and AfterTick in addition. They change what raft gets to see, or what it remembers. Nothing else in this package knows of it, and
// no Config can turn it on, so a live store cannot have a changed rule.
type ChangedRules struct {
	Changes RuleChanges
	// Draw returns a random number below n.
	Draw func(n uint64) uint64
	// Corrupting is called just before a leader's progress is overwritten.
	Corrupting func(ProgressCorruption)

	// corruptedAt has, for each follower, where the leader's log ended when its progress was last corrupted.
	corruptedAt map[recipient]entryID
}

// ProgressCorruption is a change of a follower's match index, or else of its next index.
type ProgressCorruption struct {
	RegionID, FollowerStore uint64
	IsMatch                 bool
	Index, IndexBefore      uint64
}

// Step is Store.Step with the changed rules.
func (c *ChangedRules) Step(s *Store, m Message) error {
	if s.stopped || m.Extra != nil {
		return s.Step(m)
	}
	c.renewOldReply(s.peers.get(m.RegionID), m.Raft)
	p, err := s.admit(m)
	if err != nil {
		return err
	}
	if m.Raft.GetTerm() < p.term {
		c.answerOldTerm(p, m)
		return p.step(m)
	}
	defer c.keepTimerRunning(p)()
	switch m.Raft.GetType() {
	case raftpb.MsgVote, raftpb.MsgPreVote:
		return c.stepVote(p, m)
	case raftpb.MsgApp, raftpb.MsgHeartbeat:
		c.ignorePrevLogTerm(p, m.Raft)
		c.clearVote(p)
	case raftpb.MsgAppResp:
		return c.stepAcknowledgement(p, m)
	}
	return p.step(m)
}

// Advance is Store.Advance with the changed rules. A leader acknowledges its own entries in it, and may commit them.
func (c *ChangedRules) Advance(s *Store) {
	for _, p := range s.loop.peers {
		defer c.waitForAll(p, p.id)()
	}
	s.Advance()
}

// Elections.

// stepVote lets the changed rule compare the logs, and gives raft a candidate's log for which its own rule has the same result.
func (c *ChangedRules) stepVote(p *peer, m Message) error {
	if !c.Changes.Has(IgnoreLogsInVotes | PreferTheLongerLog | DemandANewerLog | AppendClearsTheVote) {
		return p.step(m)
	}
	request := m.Raft
	if !c.acceptsLog(entryID{request.GetIndex(), request.GetLogTerm()}, p.raft.lastEntry()) {
		if request.GetType() == raftpb.MsgPreVote && p.term == 0 {
			// Raft would panic, because its refusal would have no term.
			return errors.New("by the changed rule, the candidate's log is not new enough")
		}
		request.Index, request.LogTerm = new(uint64(0)), new(uint64(0))
		// No log is behind an empty one, so for this message the place before the first entry gets a term.
		if p.log.truncatedIndex == 0 {
			p.log.truncatedTerm = 1
			defer func() { p.log.truncatedTerm = 0 }()
		}
		return p.step(m)
	}
	request.Index, request.LogTerm = new(uint64(math.MaxUint64)), new(uint64(math.MaxUint64))
	// Unlike the paper, raft also refuses while it knows a leader of the term. That would hide a cleared vote.
	if c.Changes.Has(AppendClearsTheVote) && request.GetType() == raftpb.MsgVote && request.GetTerm() == p.term && p.vote == 0 {
		p.raft.forgetLead()
	}
	return p.step(m)
}

func (c *ChangedRules) acceptsLog(candidate, own entryID) bool {
	switch {
	case c.Changes.Has(IgnoreLogsInVotes):
		return true
	case c.Changes.Has(PreferTheLongerLog) || candidate.term == own.term:
		return candidate.index > own.index || candidate.index == own.index && !c.Changes.Has(DemandANewerLog)
	}
	return candidate.term > own.term
}

func (c *ChangedRules) clearVote(p *peer) {
	if c.Changes.Has(AppendClearsTheVote) && !p.isLeader() {
		p.raft.forgetVote()
	}
}

// answerOldTerm sends the reply that raft leaves out. With pre-vote or CheckQuorum, raft answers a leader by itself.
func (c *ChangedRules) answerOldTerm(p *peer, m Message) {
	if !c.Changes.Has(AnswerOldTerms) {
		return
	}
	reply := p.replyTo(m)
	reply.Raft = &raftpb.Message{From: new(p.id), To: new(m.FromPeer), Term: new(p.term)}
	isFromLeader := m.Raft.GetType() == raftpb.MsgApp || m.Raft.GetType() == raftpb.MsgHeartbeat
	switch {
	case m.Raft.GetType() == raftpb.MsgVote:
		reply.Raft.Type = raftpb.MsgVoteResp.Enum()
		reply.Raft.Reject = new(true)
	case isFromLeader && !p.cfg.PreVote && !p.cfg.checksQuorum():
		reply.Raft.Type = raftpb.MsgAppResp.Enum()
	default:
		return
	}
	p.s.loop.sendAfterSync(reply, nil)
}

// keepTimerRunning undoes the restarts of the election timer that Figure 2 does not have, until restore is called.
// Raft restarts the timer whenever it becomes a follower: also at a vote request that it then refuses, at a reply of a
// later term, and when it has lost an election. A candidate that cannot win could thus keep all others from standing.
//
// A leader has no election timer to keep, so it starts one when it steps down. A pre-candidate is not in the paper.
func (c *ChangedRules) keepTimerRunning(p *peer) (restore func()) {
	hasPapersTimer := p.role == raft.StateFollower || p.role == raft.StateCandidate
	if !c.Changes.Has(AnswerOldTerms) || !hasPapersTimer {
		return func() {}
	}
	running := p.raft.electionTimer()
	draw := p.cfg.DrawElectionTicks
	// The peer draws after each of raft's restarts, and before any observer sees the timer.
	p.cfg.DrawElectionTicks = func(regionID uint64) int {
		switch {
		case !paperRestartsTimer(p):
			p.raft.setElectionElapsed(running.Elapsed)
			return running.Timeout
		case draw == nil:
			return p.raft.electionTimer().Timeout
		}
		return draw(regionID)
	}
	return func() { p.cfg.DrawElectionTicks = draw }
}

// paperRestartsTimer reports whether Figure 2 restarts the timer of a peer whose term or role has just changed.
func paperRestartsTimer(p *peer) bool {
	now := p.raft.electionState()
	standsOrLeads := now.role != raft.StateFollower
	hearsLeader := now.lead != raft.None
	hasGrantedVote := now.vote != raft.None && now.vote != p.id
	return standsOrLeads || hearsLeader || hasGrantedVote
}

// Replication.

// ignorePrevLogTerm replaces prevLogTerm by the term that the follower has at prevLogIndex.
func (c *ChangedRules) ignorePrevLogTerm(p *peer, m *raftpb.Message) {
	if !c.Changes.Has(IgnorePrevLogTerm) || m.GetType() != raftpb.MsgApp {
		return
	}
	if term, has := p.raft.termAt(m.GetIndex()); has {
		m.LogTerm = new(term)
	}
}

// renewOldReply gives an acknowledgement of an earlier term the leader's current one.
func (c *ChangedRules) renewOldReply(p *peer, m *raftpb.Message) {
	if !c.Changes.Has(AcceptOldReplies) || p == nil || !p.isLeader() {
		return
	}
	if m.GetType() == raftpb.MsgAppResp && !m.GetReject() && m.GetTerm() < p.term {
		m.Term = new(p.term)
	}
}

func (c *ChangedRules) stepAcknowledgement(p *peer, m Message) error {
	defer c.waitForAll(p, m.FromPeer)()
	if err := p.step(m); err != nil {
		return err
	}
	if c.Changes.Has(CommitOlderTerms) && p.isLeader() {
		p.raft.commitAnyTerm()
		p.afterStep()
	}
	return nil
}

// waitForAll shows raft at most two voters while it handles an acknowledgement: its sender, and the slowest of the others. What a
// majority of these two has, all voters have. The result shows raft the real voters again.
func (c *ChangedRules) waitForAll(p *peer, sender uint64) (restore func()) {
	if !c.Changes.Has(CommitNeedsAll) || !p.isLeader() {
		return func() {}
	}
	voters := p.raft.voters()
	match := func(id uint64) uint64 {
		progress, _ := p.raft.progress(id)
		return progress.Match
	}
	counted := quorum.MajorityConfig{}
	var slowest uint64
	for _, id := range quorum.MajorityConfig(voters.IDs()).Slice() {
		if id == sender {
			counted[id] = struct{}{}
		} else if slowest == 0 || match(id) < match(slowest) {
			slowest = id
		}
	}
	if slowest != 0 {
		counted[slowest] = struct{}{}
	}
	p.raft.setIncomingVoters(counted)
	return func() {
		if maps.Equal(p.raft.voters()[0], counted) { // unless a snapshot has brought other voters
			p.raft.setIncomingVoters(voters[0])
		}
	}
}

// Corrupted progress.

// ticksPerCorruption is how long a follower lags, on average, before its progress is corrupted.
const ticksPerCorruption = 3

// AfterTick may corrupt the progress of followers that lag. It does so once for each end of the leader's log, so that a viewer can
// see what comes of it.
func (c *ChangedRules) AfterTick(s *Store) {
	if !c.Changes.Has(CorruptNextIndex | RaiseMatchIndex) {
		return
	}
	if c.corruptedAt == nil {
		c.corruptedAt = map[recipient]entryID{}
	}
	for p := range s.peers.all {
		if !p.isLeader() {
			continue
		}
		end := p.raft.lastEntry()
		for _, id := range p.observed.memberIDs() {
			follower := recipient{p.region.GetId(), id}
			progress, _ := p.raft.progress(id)
			lags := id != p.id && progress.Match < end.index && progress.State != tracker.StateSnapshot
			if lags && c.corruptedAt[follower] != end && c.Draw(ticksPerCorruption) == 0 {
				c.corruptedAt[follower] = end
				c.corrupt(p, id, end.index)
			}
		}
	}
}

func (c *ChangedRules) corrupt(p *peer, id, lastIndex uint64) {
	progress, _ := p.raft.progress(id)
	change := ProgressCorruption{RegionID: p.region.GetId(), FollowerStore: p.member(id).GetStoreId()}
	raisesMatch := c.Changes.Has(RaiseMatchIndex) && (!c.Changes.Has(CorruptNextIndex) || c.Draw(2) == 0)
	if !raisesMatch {
		// Any value but the present one.
		change.IndexBefore = progress.Next
		change.Index = progress.Match + 1 + c.Draw(lastIndex-progress.Match)
		if change.Index >= progress.Next {
			change.Index++
		}
		c.Corrupting(change)
		p.raft.setNextIndex(id, change.Index)
		return
	}
	change.IsMatch = true
	change.IndexBefore = progress.Match
	change.Index = lastIndex
	c.Corrupting(change)
	// Raft counts again only after an acknowledgement, so it gets one. That must not pass for a sign of life.
	defer c.waitForAll(p, id)()
	_ = p.raft.Step(&raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(id), To: new(p.id), Term: new(p.term), Index: new(lastIndex)})
	p.raft.setRecentActive(id, progress.RecentActive)
	p.afterStep()
}
