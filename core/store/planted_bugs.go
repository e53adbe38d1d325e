package store

import (
	"fmt"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/confchange"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// Bugs are faults planted in a store on purpose, a bit set. Each is a mistake that a real store could make or has made. They
// demonstrate the effects of a bug, and test that the invariant checks detect it. See docs/bugs.md.
type Bugs uint32

// Has reports whether b includes a bug.
func (b Bugs) Has(bug Bugs) bool { return b&bug != 0 }

const (
	// BugSendBeforeSync: acknowledgements and votes are sent before what they promise is durable. Implemented by the
	// driver.
	BugSendBeforeSync Bugs = 1 << iota
	// BugNoFsync: nothing is ever synced, but everything counts as durable. Implemented by the driver.
	BugNoFsync
	// BugForgetVote: a restarted peer does not know for whom it voted in its term, and votes again.
	BugForgetVote
	// BugForgetTerm: the term is not stored; after a restart it is that of the last entry in the log.
	BugForgetTerm
	// BugTornWriteKept: a write torn by a crash is not detected, and its first part is kept. Implemented by the driver.
	BugTornWriteKept
	// BugKeepConflictingTail: a leader's entries replace conflicting ones only in memory; on disk the old ones remain, and
	// return after a restart.
	BugKeepConflictingTail
	// BugForgetApplied: the applied index is not stored; after a restart the whole log counts as applied, and what was not
	// applied is missing from the data. etcd 3.5.0 to 3.5.2 could reach the same state: its consistent index could reach
	// the disk before the data (etcd-io/etcd#13766).
	BugForgetApplied

	// BugWrongQuorum: exactly half of the voters count as a quorum.
	BugWrongQuorum
	// BugAnswerBeforeCommit: a client's puts are acknowledged once they are in the leader's own log, as with asynchronous
	// replication.
	BugAnswerBeforeCommit
	// BugApplyBeforeCommit: a leader applies entries as soon as they are in its own log.
	BugApplyBeforeCommit
	// BugTwoConfChanges: a membership change may be proposed while another, possibly an earlier leader's, is not applied.
	// Then two quorums need not intersect (Raft dissertation, 4.1, and its author's correction of 2015).
	BugTwoConfChanges
	// BugStaleConfState: a membership change is not stored for raft; after a restart it counts the previous voters.
	BugStaleConfState
	// BugTombstoneForgotten: a removed peer leaves no tombstone, and a late message creates it again, with an empty log and
	// no record of its votes.
	BugTombstoneForgotten

	// BugSkipEpochCheck: a command is executed whatever epoch it was made for, even for keys that a split has moved to
	// another region.
	BugSkipEpochCheck
	// BugSplitKeepsVersion: a split does not raise the version of the two regions.
	BugSplitKeepsVersion
	// BugSplitForgetsHardState: a peer that was created by a message before its split was applied may have voted; the split
	// resets its term and vote. TiKV's early raftserver skipped the hard state of such a peer.
	BugSplitForgetsHardState
	// BugCompactWithoutSnapshot: a follower that needs compacted entries is moved past them without receiving the data.
	BugCompactWithoutSnapshot
	// BugSnapshotAppliedHalf: a snapshot counts as complete after its first chunk.
	BugSnapshotAppliedHalf
	// BugSnapshotKeepsOldKeys: applying a snapshot does not delete the old data, so deleted keys return.
	BugSnapshotKeepsOldKeys

	// BugStaleRead: a leader serves reads without confirming that it still leads. etcd and Consul did, as Jepsen showed in
	// 2014.
	BugStaleRead
	// BugReadBeforeApply: a new leader serves reads before it has applied an entry of its own term, and may miss committed
	// writes. etcd's ReadIndex once did (etcd-io/etcd#7331).
	BugReadBeforeApply
	// BugLeaseWithoutQuorum: leases are used without CheckQuorum. A leader renews its lease without hearing from anyone,
	// and no follower holds back its vote.
	BugLeaseWithoutQuorum
	// BugLeaseKeptAtTransfer: a leader keeps using its lease after it has transferred its leadership.
	BugLeaseKeptAtTransfer
	// BugCallbackTwice: commands that failed because their leader stepped down get a second response when they are applied.
	BugCallbackTwice
	// BugRetryAppliedAgain: client sessions are ignored, and a retried command is applied again.
	BugRetryAppliedAgain
	// BugSnapshotForgetsClients: a snapshot does not include the client sessions.
	BugSnapshotForgetsClients
	// BugCompareAtPropose: compares are checked when a command is proposed, not when it is applied.
	BugCompareAtPropose
)

// Each bug takes one line in the function whose rule it breaks: a condition with Bugs.Has, or a call of one of the functions below.
// Without its bug, such a function does nothing, and returns its argument, false or nil.

func (p *peer) bugWrongQuorum(log *raftLog) raft.Storage {
	if p.cfg.Bugs.Has(BugWrongQuorum) {
		return halfQuorumStorage{log, p.id}
	}
	return log
}

// halfQuorumStorage implements BugWrongQuorum. It shows raft so few voters, this peer and the ones after it, that their
// majority is half of all voters. The others appear as learners.
type halfQuorumStorage struct {
	*raftLog
	self uint64
}

// InitialState implements raft.Storage.
func (h halfQuorumStorage) InitialState() (*raftpb.HardState, *raftpb.ConfState, error) {
	hard, conf, err := h.raftLog.InitialState()
	if len(conf.GetVotersOutgoing()) == 0 {
		conf = halfQuorumConf(conf, h.self)
	}
	return hard, conf, err
}

// halfQuorumConf returns a configuration with so few of the voters that their majority is half of all voters. For a joint
// configuration it starts from the incoming voters.
func halfQuorumConf(conf *raftpb.ConfState, self uint64) *raftpb.ConfState {
	voters, counted := conf.GetVoters(), len(conf.GetVoters())
	if at := slices.Index(voters, self); at >= 0 {
		voters = slices.Concat(voters[at:], voters[:at])
		counted = max(1, counted/2*2-1)
	}
	return &raftpb.ConfState{
		Voters: voters[:counted], Learners: slices.Concat(voters[counted:], conf.GetLearners(), conf.GetLearnersNext()),
		AutoLeave: conf.AutoLeave,
	}
}

// applyConfChangeHalfQuorum applies a conf change with half of the resulting voters to raft, and returns the full
// configuration.
func applyConfChangeHalfQuorum(p *peer, change *raftpb.ConfChangeV2) *raftpb.ConfState {
	before := p.log.confState
	conf := confAfterChange(before, change)
	if change.LeaveJoint() {
		p.raft.ApplyConfChange(change)
	}
	counted := halfQuorumConf(conf, p.id)
	step := &raftpb.ConfChangeV2{Transition: raftpb.ConfChangeTransitionJointExplicit.Enum()}
	if conf.GetAutoLeave() {
		step.Transition = raftpb.ConfChangeTransitionJointImplicit.Enum()
	}
	add := func(t raftpb.ConfChangeType, ids ...uint64) {
		for _, id := range ids {
			step.Changes = append(step.Changes, &raftpb.ConfChangeSingle{Type: t.Enum(), NodeId: new(id)})
		}
	}
	add(raftpb.ConfChangeAddNode, counted.Voters...)
	add(raftpb.ConfChangeAddLearnerNode, counted.Learners...)
	for _, id := range slices.Concat(before.GetVoters(), before.GetLearners(), before.GetVotersOutgoing()) {
		if !slices.Contains(counted.Voters, id) && !slices.Contains(counted.Learners, id) {
			add(raftpb.ConfChangeRemoveNode, id)
		}
	}
	p.raft.ApplyConfChange(step)
	if len(conf.GetVotersOutgoing()) == 0 {
		p.raft.ApplyConfChange(&raftpb.ConfChangeV2{})
	}
	return conf
}

// confAfterChange computes the configuration after a change, because raft has a different one.
func confAfterChange(conf *raftpb.ConfState, change *raftpb.ConfChangeV2) *raftpb.ConfState {
	t := tracker.MakeProgressTracker(1, 0)
	var err error
	if t.Config, t.Progress, err = confchange.Restore(confchange.Changer{Tracker: t}, conf); err == nil {
		changer := confchange.Changer{Tracker: t}
		if autoLeave, joint := change.EnterJoint(); joint {
			t.Config, _, err = changer.EnterJoint(autoLeave, change.GetChanges()...)
		} else if change.LeaveJoint() {
			t.Config, _, err = changer.LeaveJoint()
		} else {
			t.Config, _, err = changer.Simple(change.GetChanges()...)
		}
	}
	if err != nil {
		panic(fmt.Sprintf("the configuration %v does not allow the change %v: %v", conf, change, err))
	}
	return t.ConfState()
}

// bugApplyBeforeCommit returns the entries to apply: on a leader, all in its log up to the next conf
// change or admin command, which raft must have committed. Other peers apply committed entries, except those they applied
// as leader.
func (p *peer) bugApplyBeforeCommit(committed []*raftpb.Entry) []*raftpb.Entry {
	if !p.cfg.Bugs.Has(BugApplyBeforeCommit) {
		return committed
	}
	committed = slices.DeleteFunc(slices.Clone(committed), func(e *raftpb.Entry) bool { return e.GetIndex() <= p.applied.index })
	if p.raft.electionState().role != raft.StateLeader {
		return committed
	}
	from := p.applied.index + uint64(len(committed)) + 1
	if from > p.log.raftState.LastIndex {
		return committed
	}
	ahead, err := p.log.Entries(from, p.log.raftState.LastIndex+1, p.cfg.Limits.ApplyBytesMax)
	mustRead(err)
	waits := func(e *raftpb.Entry) bool {
		return e.GetType() != raftpb.EntryNormal || p.proposals.requestOf(e).GetAdmin() != nil
	}
	if at := slices.IndexFunc(ahead, waits); at >= 0 {
		ahead = ahead[:at]
	}
	return append(committed, ahead...)
}

// bugAnswerBeforeCommit responds to a command that consists of puts, whose response is known before it is applied.
func (p *peer) bugAnswerBeforeCommit(w *proposal) {
	if !p.cfg.Bugs.Has(BugAnswerBeforeCommit) || w.request.GetAdmin() != nil || len(w.request.GetCompares()) > 0 {
		return
	}
	header := w.request.GetHeader()
	resp := &response{Header: &raftcmdpb.ResponseHeader{
		Client: header.GetClient(), Sequence: header.GetSequence(), RegionId: p.region.GetId(),
		Term: w.term, Index: w.index, ReadMode: logRead,
	}}
	for _, r := range w.request.GetRequests() {
		if r.GetPut() == nil {
			return
		}
		resp.Responses = append(resp.Responses, putResponse)
	}
	p.s.queueResponse(w.command, resp)
	w.command = command{request: w.request, callback: func(*response) {}}
}

// bugCallbackTwice keeps the proposals that have an index, and reports whether it did.
func (p *peer) bugCallbackTwice() bool {
	if q := &p.proposals; p.cfg.Bugs.Has(BugCallbackTwice) {
		*q = proposalQueue{waiting: q.waiting[:q.indexed], indexed: q.indexed}
		return true
	}
	return false
}

// bugCompareAtPropose returns the response to a command whose compare fails now.
func (p *peer) bugCompareAtPropose(req *raftcmdpb.RaftCommandRequest) *response {
	if p.cfg.Bugs.Has(BugCompareAtPropose) {
		if failed := p.machine.failedCompare(req.GetCompares()); failed != nil {
			return &response{Header: &raftcmdpb.ResponseHeader{RegionId: p.region.GetId(), Term: p.term}, CompareFailed: failed}
		}
	}
	return nil
}

// bugLeaseWithoutQuorum renews the lease without a round.
func (p *peer) bugLeaseWithoutQuorum() {
	if p.cfg.Bugs.Has(BugLeaseWithoutQuorum) && p.appliedOwnTerm() && p.lease.transferredTerm != p.term {
		p.lease.extend(p.cfg.leaseNow(), p.cfg.promiseMicros())
	}
}

// bugLeaseKeptAtTransfer reports whether a former leader takes a read because its lease has not expired.
func (p *peer) bugLeaseKeptAtTransfer(mode raftcmdpb.ReadMode) bool {
	return p.cfg.Bugs.Has(BugLeaseKeptAtTransfer) && mode == leaseRead && p.lease.isValid()
}

// bugUnfoundedRead reports whether a bug has let a read rely on a confirmation or a lease that no quorum has given. It is then labelled
// as stale, because viewers explain a response by its mode.
func (p *peer) bugUnfoundedRead(mode raftcmdpb.ReadMode) bool {
	tooFewAsked := p.cfg.Bugs.Has(BugWrongQuorum) && len(p.region.GetPeers()) > 1
	noLease := p.cfg.Bugs.Has(BugLeaseWithoutQuorum) || p.cfg.Bugs.Has(BugLeaseKeptAtTransfer) && (!p.isLeader() || p.raft.transferee() != 0)
	return tooFewAsked || mode == leaseRead && noLease
}

// bugTombstoneForgotten deletes the region's state, and reports whether it did.
func (p *peer) bugTombstoneForgotten(batch *engine.Batch) bool {
	if p.cfg.Bugs.Has(BugTombstoneForgotten) {
		p.s.deleteRange(batch, regionKey(p.region.GetId()), regionKey(p.region.GetId()+1))
	}
	return p.cfg.Bugs.Has(BugTombstoneForgotten)
}

// bugCompactWithoutSnapshot empties the ranges of a snapshot.
func (p *peer) bugCompactWithoutSnapshot(ranges [2][2][]byte) [2][2][]byte {
	if p.cfg.Bugs.Has(BugCompactWithoutSnapshot) {
		return [2][2][]byte{}
	}
	return ranges
}

// bugKeepConflictingTail writes only the entries after the log's end, and reports whether it did.
func (l *raftLog) bugKeepConflictingTail(entries []*raftpb.Entry, batch *engine.Batch) bool {
	if !l.bugs.Has(BugKeepConflictingTail) {
		return false
	}
	for _, e := range entries {
		if e.GetIndex() > l.raftState.LastIndex {
			batch.Put(encodeLogEntry(l.regionID, e))
		}
	}
	return true
}

// bugsAtRestart changes the log and its states as they are opened.
func (l *raftLog) bugsAtRestart(apply *raftserverpb.RaftApplyState) {
	if l.bugs == 0 {
		return
	}
	if l.bugs.Has(BugKeepConflictingTail) {
		for l.hasEntry(l.raftState.LastIndex + 1) {
			l.raftState.LastIndex++
		}
	}
	if l.bugs.Has(BugForgetVote) {
		l.raftState.Vote = 0
	}
	l.cache = entryCache{first: l.raftState.LastIndex + 1}
	if term, err := l.Term(l.raftState.LastIndex); l.bugs.Has(BugForgetTerm) && err == nil && term < l.raftState.Term {
		l.raftState.Term, l.raftState.Vote = term, 0
	}
	if l.bugs.Has(BugForgetApplied) {
		apply.AppliedIndex = l.raftState.LastIndex
	}
}

// hasEntry reports whether the engine holds an entry.
func (l *raftLog) hasEntry(index uint64) bool {
	_, err := l.readEntry(index)
	return err == nil
}
