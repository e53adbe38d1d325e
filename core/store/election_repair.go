package store

import (
	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// electionRepair ends the situations in which a region has a quorum, but cannot elect a leader that all members follow. Each begins
// when a peer misses a membership change. In etcd's raft, a change takes effect when it is applied, so peers can disagree about who
// votes. Only a leader would tell them what is committed, and there is none.
//
// It is all about liveness. A region whose members agree never gets here, so you can skip this file when you follow an election.
type electionRepair struct {
	p *peer
	// hintSender is a peer that raft has taken for its leader since the last Ready, because of a commit hint; see stepCommitHint.
	hintSender uint64
}

// commitHint says that entries are committed. The schema calls it PeerRemoved, after one such entry: the one that has removed its sender.
// The notice that the receiver was removed is PeerGone.
type commitHint = raftserverpb.PeerRemoved

// inspect looks at each raft message before raft does, which would ignore most of those that matter here.
func (r *electionRepair) inspect(m Message) {
	p := r.p
	switch {
	case m.ConfVer < p.confVer():
		r.sendCommitHint(m)
	case m.ConfVer > p.confVer():
		r.yieldToUnknownVoter(m)
	}
	// A candidate that takes this learner for a voter may have raised its term. The learner then ignores its leader for good, since only
	// a voter would pass that term on, with a campaign.
	if m.Raft.GetTerm() < p.term && p.isLearner() {
		r.tellLeaderTerm(m)
	}
}

// sendCommitHint tells a peer that has missed a membership change what is committed. There are two cases:
//
//   - S1 has become a learner. S2 does not know that, and needs S1's vote. S1 has the longer log and refuses, but never campaigns itself.
//   - S3 has become a voter, but does not know that. It refuses its vote to S1, whose log is shorter, and never campaigns itself.
//
// In both, this peer is S1.
func (r *electionRepair) sendCommitHint(m Message) {
	p := r.p
	kind := m.Raft.GetType()
	asksForVote := kind == raftpb.MsgVote || kind == raftpb.MsgPreVote
	refusesVote := m.Raft.GetReject() && (kind == raftpb.MsgVoteResp || kind == raftpb.MsgPreVoteResp)
	index := p.applied.index
	switch {
	case !p.initialized():
		return
	case asksForVote && p.isLearner():
		index = min(index, m.Raft.GetIndex())
	case refusesVote && p.lead == raft.None:
	default:
		return
	}
	// If the entry is compacted, the other peer needs a snapshot.
	if term, err := p.log.Term(index); err == nil {
		p.s.loop.send(p.replyTo(m), &commitHint{Index: index, Term: term})
	}
}

// tellAdminHistory answers a member that has no leader, if it has missed a membership change. This peer may be the only one that knows
// the change to be committed, and a learner, which no candidate asks for a vote.
func (r *electionRepair) tellAdminHistory(m Message) {
	if p := r.p; p.initialized() && m.ConfVer < p.confVer() {
		hint := &commitHint{AdminHistory: p.s.adminHistory(p.region.GetId())}
		p.s.loop.send(p.messageTo(m.FromPeer, p.activity.storeOf(m.FromPeer)), hint)
	}
}

// stepCommitHint handles the notice that entries are committed: the one that removed the sender, or ones that the sender has applied.
// If this log has such an entry, everything before it is committed as well (log matching), whoever sent the notice.
func (r *electionRepair) stepCommitHint(m Message, hint *commitHint) (err error) {
	p, entry := r.p, entryID{hint.GetIndex(), hint.GetTerm()}
	canFollow := p.initialized() && !p.isLeader() && p.term > 0
	isNews := entry.index > p.raft.commitIndex() && m.ConfVer > p.confVer()
	if canFollow && isNews && p.raft.hasEntry(entry) {
		p.idle.wake()
		r.hintSender = m.FromPeer
		err = r.commitAsFollowerOf(m.FromPeer, entry.index)
	}
	p.s.commitAdminEntries(hint.GetAdminHistory())
	return err
}

// isResponseToHint reports whether raft answers the heartbeat that stood for a commit hint. Nobody has sent that.
func (r *electionRepair) isResponseToHint(m *raftpb.Message) bool {
	return m.GetTo() == r.hintSender && m.GetType() == raftpb.MsgHeartbeatResp
}

// forgetHint follows the messages of a Ready.
func (r *electionRepair) forgetHint() { r.hintSender = 0 }

// commitTo commits an entry of raft's log that another store knows to be committed.
func (r *electionRepair) commitTo(index uint64) {
	p := r.p
	p.idle.wake()
	if p.role == raft.StateCandidate || p.role == raft.StatePreCandidate {
		// Its voters may be about to change, so it must give up. Raft does that for any leader of its term.
		_ = r.commitAsFollowerOf(raft.None, index)
		return
	}
	p.raft.commitTo(index)
	p.afterStep()
}

// commitAsFollowerOf gives raft a heartbeat from a leader that it forgets at once.
func (r *electionRepair) commitAsFollowerOf(leader, index uint64) error {
	p := r.p
	err := p.raft.Step(&raftpb.Message{
		Type: raftpb.MsgHeartbeat.Enum(), From: new(leader), To: new(p.id), Term: new(p.term), Commit: new(index)})
	if err == nil {
		err = p.raft.ForgetLeader()
	}
	p.afterStep()
	return err
}

// yieldToUnknownVoter handles a request from a newer epoch.
//
// Suppose that PreVote is off, that S4 has been added, and that S2 has missed this. S2 campaigns again and again, and raises its term.
// It never asks S4, so S4 does not learn that term, and S2 ignores S4's requests as outdated. If S4 needs S2's vote, their terms may
// never meet. So S2 restarts its timer, which lets S4 catch up. If S4 already leads, S2 tells it the term.
func (r *electionRepair) yieldToUnknownVoter(m Message) {
	p := r.p
	isCandidate := p.role == raft.StateCandidate
	// A candidate that a quorum rejects becomes a follower until its next timeout.
	waitsToCampaign := p.role == raft.StateFollower && p.lead == raft.None && p.initialized() && !p.isLearner()
	if m.Raft.GetTerm() > p.term || !canCreatePeer(m) || !isCandidate && !waitsToCampaign {
		return
	}
	if sender := p.member(m.FromPeer); sender != nil && isVoter(sender) {
		return
	}
	// A follower waits only for a candidate that can get its vote. Otherwise it may be the one that has to win.
	if isCandidate || m.Raft.GetType() == raftpb.MsgVote && isUpToDate(m.Raft, p.raft.lastEntry()) {
		p.raft.setElectionElapsed(0)
	}
	r.tellLeaderTerm(m)
}

// isUpToDate reports whether the log of a candidate is at least as up to date as one that ends with an entry.
func isUpToDate(request *raftpb.Message, last entryID) bool {
	return request.GetLogTerm() > last.term || request.GetLogTerm() == last.term && request.GetIndex() >= last.index
}

// tellLeaderTerm answers a heartbeat of an older term, as raft itself does only with PreVote or CheckQuorum.
func (r *electionRepair) tellLeaderTerm(m Message) {
	p := r.p
	if m.Raft.GetType() == raftpb.MsgHeartbeat && m.Raft.GetTerm() < p.term && !p.cfg.PreVote && !p.cfg.CheckQuorum {
		reply := p.replyTo(m)
		reply.Raft = &raftpb.Message{Type: raftpb.MsgAppResp.Enum(), From: new(p.id), To: new(m.FromPeer), Term: new(p.term)}
		p.s.loop.sendAfterSync(reply, nil)
	}
}
