package store

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// A linearizable read must see every write that was acknowledged before the read began. ReadIndex achieves that without a log entry
// (Raft dissertation, 6.4):
//
//  1. The leader waits until it has applied an entry of its own term (appliedOwnTerm). From then on, its commit index covers all
//     that earlier leaders have committed.
//  2. After the read has arrived, the leader notes its commit index, the read index, and sends a round of heartbeats
//     (requestReadIndex, raft.ReadOnlySafe). A read never joins a round that has already begun.
//  3. A quorum responds in the leader's term (confirmReads). A newer leader needs the vote of one of them, so there was none when
//     the read arrived, and every write that was acknowledged by then is at or below the read index.
//  4. The leader waits until it has applied the read index, and reads its keys (serveReads).
//
// The result is at least as new as the read's beginning. It contains only committed writes, so no later read, on this leader or
// another, returns something older. A leader that is deposed before step 4 fails the read (failPending). A lease stands in for the
// heartbeats of steps 2 and 3, and for nothing else; see lease.go.

const (
	indexRead = raftcmdpb.ReadMode_READ_MODE_READ_INDEX
	leaseRead = raftcmdpb.ReadMode_READ_MODE_LEASE
	logRead   = raftcmdpb.ReadMode_READ_MODE_LOG   // is proposed and applied like a write
	staleRead = raftcmdpb.ReadMode_READ_MODE_STALE // any peer returns what it has applied; not linearizable
)

// read is a command that only reads, and needs no entry.
type read struct {
	command
	mode      raftcmdpb.ReadMode // indexRead or leaseRead: how it is served, which may differ from what was requested
	round     uint64             // that confirms it; 0 while it is queued, and with a lease
	confirmed bool               // by its round or by the lease
	index     uint64             // the read index, once it is confirmed
	soleVoter bool               // the leader had no other voter to ask; the response says so, since the members may change
}

// readQueue has the reads that wait. Each is either queued or pending, and there are none unless the peer leads.
type readQueue struct {
	// queued have arrived since the last round began, and wait for the next.
	queued []read
	// pending wait for the confirmation of their round, and then until their index is applied.
	pending []read
	// lastRound counts the rounds of the current leadership. Raft drops its own when a leadership ends, and counts only responses
	// of the current term, so a round of an earlier leadership with the same number is never confirmed later.
	lastRound uint64
	// roundStarts has the rounds that are not confirmed yet. Rounds are confirmed
	// in order, so these are the newest ones, and the last belongs to lastRound.
	roundStarts []roundStart
	// lastContext is the number that raft has put into the heartbeats of the last round. It counts like
	// lastRound, but leaves out the rounds of a sole voter, which need no heartbeats.
	lastContext uint64
}

type roundStart struct {
	at      leaseTime
	context uint64
}

func (q *readQueue) forgetRounds() { *q = readQueue{queued: q.queued, pending: q.pending} }

// takeAll removes all reads, and returns them.
func (q *readQueue) takeAll() []read {
	all := append(q.pending, q.queued...)
	q.pending, q.queued = nil, nil
	return all
}

// startRead accepts a read that needs no log entry. It returns the response, or nil if the read waits.
func (p *peer) startRead(cmd command) *response {
	mode := cmd.request.GetHeader().GetReadMode()
	if resp := p.checkRead(cmd, mode); resp != nil {
		return resp
	}
	switch {
	case p.mayReadUnconfirmed(mode):
		return p.serveRead(cmd.request, staleRead)
	case mode == leaseRead && !p.leasesEnabled():
		return leaseNotOffered()
	case mode == leaseRead && p.holdsLease():
		return p.startLeaseRead(cmd)
	}
	p.reads.queued = append(p.reads.queued, read{command: cmd, mode: indexRead})
	p.afterStep()
	return nil
}

// checkRead returns an error response if this peer cannot take a read.
func (p *peer) checkRead(cmd command, mode raftcmdpb.ReadMode) *response {
	if mode == staleRead {
		return nil
	}
	if !p.mayConfirmRead(mode) {
		return p.notLeader(notApplied)
	}
	if resp := p.checkKeysInRegion(cmd.request); resp != nil {
		return resp
	}
	return p.checkOverload(cmd)
}

// mayConfirmRead reports whether this peer leads. No other can know that it has the newest state.
func (p *peer) mayConfirmRead(mode raftcmdpb.ReadMode) bool {
	return p.role == raft.StateLeader || p.bugLeaseKeptAtTransfer(mode)
}

// mayReadUnconfirmed reports whether a read skips the four steps, which only its client may ask for. To lead is not enough: a
// leader may have been replaced without knowing it, and a new one may not have applied what its predecessor has acknowledged.
func (p *peer) mayReadUnconfirmed(mode raftcmdpb.ReadMode) bool {
	return mode == staleRead || p.has(BugStaleRead) || p.has(BugReadBeforeApply) && !p.appliedOwnTerm()
}

// startLeaseRead takes the commit index as the read index, without asking anybody. Step 4 remains: among other things, a
// committed split may have taken the read's keys away.
func (p *peer) startLeaseRead(cmd command) *response {
	r := read{command: cmd, mode: leaseRead, confirmed: true, index: p.commitIndex()}
	if p.isDue(&r) {
		return p.serveConfirmedRead(&r)
	}
	p.reads.pending = append(p.reads.pending, r)
	return nil
}

// requestReadIndex begins one round for all reads that have arrived since the last (steps 1 and 2).
func (p *peer) requestReadIndex() {
	q := &p.reads
	if len(q.queued) == 0 || p.role != raft.StateLeader || !p.appliedOwnTerm() {
		return
	}
	q.lastRound++
	q.roundStarts = append(q.roundStarts, roundStart{at: p.s.leaseNow(), context: q.lastContext + 1})
	if !p.internals.progress.IsSingleton() {
		q.lastContext++
	}
	soleVoter := p.isSoleVoter()
	for _, r := range q.queued {
		r.round, r.soleVoter = q.lastRound, soleVoter
		q.pending = append(q.pending, r)
	}
	q.queued = nil
	p.rn.ReadIndex(binary.LittleEndian.AppendUint64(nil, q.lastRound))
}

func (p *peer) isSoleVoter() bool {
	return !slices.ContainsFunc(p.region.GetPeers(), func(m *metapb.Peer) bool { return m.GetId() != p.id && isVoter(m) })
}

// isJointAlone reports whether this peer is the only voter of a joint configuration. Raft does not
// see that this is a quorum, and would wait for a response to its heartbeats.
func (p *peer) isJointAlone() bool {
	return p.region.GetJoint() && p.isSoleVoter() && !p.s.oldJointSoleVoterWaits()
}

// confirmReadsAlone stands in for steps 2 and 3 if isJointAlone, and reports whether there were reads.
func (p *peer) confirmReadsAlone() bool {
	q := &p.reads
	if len(q.queued) == 0 || !p.isJointAlone() || !p.appliedOwnTerm() {
		return false
	}
	for _, r := range q.queued {
		q.pending = append(q.pending, read{command: r.command, mode: r.mode, confirmed: true, index: p.commitIndex(), soleVoter: true})
	}
	q.queued = nil
	return true
}

// requeueReadsOfSoleVoter follows a membership change. Raft looks at a round again only when a follower
// responds, and there may be none left.
func (p *peer) requeueReadsOfSoleVoter() {
	if !p.internals.progress.IsSingleton() || p.s.oldIdleRegionFinishesNothing() {
		return
	}
	q := &p.reads
	for _, r := range q.takeAll() {
		if r.confirmed {
			q.pending = append(q.pending, r)
		} else {
			q.queued = append(q.queued, read{command: r.command, mode: r.mode})
		}
	}
}

// confirmReads gives the read index to the reads of each round to which a quorum has responded (step 3).
func (p *peer) confirmReads(states []raft.ReadState) {
	for _, state := range states {
		round := binary.LittleEndian.Uint64(state.RequestCtx)
		if start, found := p.reads.endRound(round); found {
			p.renewLease(start)
		}
		for i := range p.reads.pending {
			if r := &p.reads.pending[i]; r.round == round && round > 0 {
				r.confirmed, r.index = true, state.Index
			}
		}
	}
}

// endRound forgets a round and those before it, and returns when it began.
func (q *readQueue) endRound(round uint64) (start roundStart, found bool) {
	later := q.lastRound - round
	if round > q.lastRound || later >= uint64(len(q.roundStarts)) {
		return roundStart{}, false
	}
	at := len(q.roundStarts) - 1 - int(later)
	start, q.roundStarts = q.roundStarts[at], q.roundStarts[at+1:]
	return start, true
}

// isDue reports whether a read may be served (step 4).
func (p *peer) isDue(r *read) bool { return r.confirmed && r.index <= p.applied.index }

// serveReads responds to the reads that are due.
func (p *peer) serveReads() {
	q := &p.reads
	kept := q.pending[:0]
	for i := range q.pending {
		if r := &q.pending[i]; p.isDue(r) {
			p.s.queueResponse(r.command, p.serveConfirmedRead(r))
		} else {
			kept = append(kept, *r)
		}
	}
	clear(q.pending[len(kept):])
	q.pending = kept
}

// serveConfirmedRead returns a response that names what stands behind it, a quorum or the lease.
func (p *peer) serveConfirmedRead(r *read) *response {
	resp := p.serveRead(r.request, p.bugUnfoundedRead(r.mode))
	resp.Header.SoleVoter = r.soleVoter && resp.Header.ReadMode == indexRead
	return resp
}

// serveRead reads this peer's applied state.
func (p *peer) serveRead(req *raftcmdpb.RaftCommandRequest, mode raftcmdpb.ReadMode) *response {
	if resp := p.checkKeysInRegion(req); resp != nil {
		return resp
	}
	if resp := p.s.checkReadBudget(); resp != nil {
		return resp
	}
	resp := &response{Header: p.header(), CompareFailed: p.failedCompare(req.GetCompares())}
	defer func() { p.s.readBytes += raftcmdpb.ResponseBytes(resp) }()
	resp.Header.Client, resp.Header.Sequence, resp.Header.ReadMode = req.GetHeader().GetClient(), req.GetHeader().GetSequence(), mode
	if resp.CompareFailed != nil {
		return resp
	}
	scanBytes := p.s.cfg.Limits.ScanBytesMax
	for _, r := range req.GetRequests() {
		resp.Responses = append(resp.Responses, p.executeRead(r.GetRequest(), &scanBytes))
	}
	return resp
}
