package store

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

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

// The modes in which a client can ask to read.
const (
	indexRead = raftcmdpb.ReadMode_READ_MODE_READ_INDEX
	leaseRead = raftcmdpb.ReadMode_READ_MODE_LEASE
	logRead   = raftcmdpb.ReadMode_READ_MODE_LOG   // is proposed and applied like a write
	staleRead = raftcmdpb.ReadMode_READ_MODE_STALE // any peer returns what it has applied; not linearizable
)

// read is a command that only reads, and needs no entry.
type read struct {
	command
	mode      raftcmdpb.ReadMode // how it is served, which may differ from what was requested
	round     uint64             // that confirms it; 0 while it is queued, and with a lease
	confirmed bool               // by its round or by the lease
	index     uint64             // the read index, once it is confirmed
	soleVoter bool               // the leader had no other voter to ask; the response says so, since the members may change
}

// isDue reports whether a read may be served (step 4).
func (r *read) isDue(applied uint64) bool { return r.confirmed && r.index <= applied }

// startRead accepts a read that needs no log entry. It returns the response, or nil if the read waits.
func (p *peer) startRead(cmd command) *response {
	mode := cmd.request.GetHeader().GetReadMode()
	if resp := p.checkRead(cmd, mode); resp != nil {
		return resp
	}
	switch {
	case p.mayReadUnconfirmed(mode):
		return p.serveRead(read{command: cmd, mode: staleRead})
	case mode == leaseRead && !p.cfg.offersLeases():
		return leaseNotOffered()
	case mode == leaseRead && p.holdsLease():
		return p.startLeaseRead(cmd)
	}
	// A lease read without a valid lease takes this way, too. Its round renews the lease.
	p.reads.enqueue(cmd)
	p.markDirty()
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
	return p.isLeader() || p.bugLeaseKeptAtTransfer(mode)
}

// mayReadUnconfirmed reports whether a read skips the four steps, which only its client may ask for. To lead is not enough: a
// leader may have been replaced without knowing it, and a new one may not have applied what its predecessor has acknowledged.
func (p *peer) mayReadUnconfirmed(mode raftcmdpb.ReadMode) bool {
	return mode == staleRead || p.cfg.Bugs.Has(BugStaleRead) || p.cfg.Bugs.Has(BugReadBeforeApply) && !p.appliedOwnTerm()
}

// startLeaseRead takes the commit index as the read index, without asking anybody. Step 4 remains: among other things, a
// committed split may have taken the read's keys away.
func (p *peer) startLeaseRead(cmd command) *response {
	r := read{command: cmd, mode: leaseRead, confirmed: true, index: p.raft.commitIndex()}
	if r.isDue(p.applied.index) {
		return p.serveConfirmedRead(r)
	}
	p.reads.addConfirmed(r)
	return nil
}

// requestReadIndex begins one round for all reads that have arrived since the last (steps 1 and 2). Each Ready calls it.
func (p *peer) requestReadIndex() (confirmedAtOnce bool) {
	if len(p.reads.queued) == 0 || !p.isLeader() || !p.appliedOwnTerm() {
		return false
	}
	isSoleVoter := !slices.ContainsFunc(p.region.GetPeers(), func(m *metapb.Peer) bool { return m.GetId() != p.id && isVoter(m) })
	if isSoleVoter && p.region.GetJoint() {
		// Raft does not see that one voter is a quorum of a joint configuration, and would wait for a response to its heartbeats.
		p.reads.confirmAlone(p.raft.commitIndex())
		return true
	}
	// Raft confirms the round of any other sole voter at once. It returns the round's number together with the read index.
	sendsHeartbeats := !p.raft.isSingleton()
	round := p.reads.beginRound(p.cfg.leaseNow(), isSoleVoter, sendsHeartbeats)
	p.raft.ReadIndex(binary.LittleEndian.AppendUint64(nil, round))
	return false
}

// confirmReads takes raft's report of each round to which a quorum has responded (step 3).
func (p *peer) confirmReads(states []raft.ReadState) {
	for _, state := range states {
		round := binary.LittleEndian.Uint64(state.RequestCtx)
		p.reads.confirm(round, state.Index)
		if start, found := p.reads.endRound(round); found {
			p.renewLease(start)
		}
	}
}

// serveReads responds to the reads that are due (step 4).
func (p *peer) serveReads() {
	p.reads.takeDue(p.applied.index, func(r *read) {
		if resp := p.serveConfirmedRead(*r); resp != nil {
			p.s.queueResponse(r.command, resp)
		}
	})
}

// serveConfirmedRead serves a read with a response that names what stands behind it, a quorum or the lease.
func (p *peer) serveConfirmedRead(r read) *response {
	if p.bugUnfoundedRead(r.mode) {
		r.mode = staleRead
	}
	return p.serveRead(r)
}

// serveRead reads this peer's applied state. It returns nil if the read takes too long for this turn; see reading.go.
func (p *peer) serveRead(r read) *response {
	resp, isComplete := p.beginRead(&r)
	if isComplete {
		return resp
	}
	g := newReading(p.region, r.request, &p.cfg.Limits)
	if !p.s.longReads.readAtOnce(&g, p.data.overlay) {
		p.s.longReads.add(p, r)
		return nil
	}
	return p.endRead(resp, &g)
}

// beginRead checks a read and its compares. The response is complete unless seeks or scans are left to do.
func (p *peer) beginRead(r *read) (resp *response, isComplete bool) {
	req := r.request
	if resp := p.checkKeysInRegion(req); resp != nil {
		return resp, true
	}
	if resp := p.s.backlog.checkRead(); resp != nil {
		return resp, true
	}
	resp = &response{Header: p.header(), CompareFailed: p.machine.failedCompare(req.GetCompares())}
	h := resp.Header
	h.Client, h.Sequence = req.GetHeader().GetClient(), req.GetHeader().GetSequence()
	h.ReadMode, h.SoleVoter = r.mode, r.soleVoter && r.mode == indexRead
	if resp.CompareFailed == nil {
		if walksOverKeys(req) {
			return resp, false
		}
		for _, request := range req.GetRequests() {
			resp.Responses = append(resp.Responses, getResponse(p.data.overlay, request.GetGet()))
		}
	}
	p.s.backlog.addRead(resp)
	return resp, true
}

// endRead completes the response of beginRead.
func (p *peer) endRead(resp *response, done *reading) *response {
	resp.Responses = done.responses
	p.s.backlog.addRead(resp)
	return resp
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
	// Raft does not put our number into the heartbeats of a round, but one of its own, called their context. A lease has to match
	// responses to rounds, so lastContext mirrors that counter. It leaves out the rounds of a sole voter, which need no heartbeats.
	lastContext uint64
	// roundStarts has the rounds that are not confirmed yet. Rounds are confirmed
	// in order, so these are the newest ones, and the last belongs to lastRound.
	roundStarts []roundStart
}

// roundStart is what a lease needs to know about a round: when it began, and the number in its heartbeats.
type roundStart struct {
	at      leaseTime
	context uint64
}

// readContext returns the number in a heartbeat, or in a response, of a round. Raft's periodic heartbeats have none, unless a round is
// waiting for its quorum.
func readContext(m *raftpb.Message, kind raftpb.MessageType) (context uint64, ok bool) {
	if m.GetType() != kind || len(m.GetContext()) != 8 {
		return 0, false
	}
	return binary.LittleEndian.Uint64(m.GetContext()), true
}

func (q *readQueue) enqueue(cmd command) {
	q.queued = append(q.queued, read{command: cmd, mode: indexRead})
}

func (q *readQueue) addConfirmed(r read) { q.pending = append(q.pending, r) }

// beginRound lets all queued reads wait for a new round, and returns its number.
func (q *readQueue) beginRound(now leaseTime, soleVoter, sendsHeartbeats bool) uint64 {
	q.lastRound++
	q.roundStarts = append(q.roundStarts, roundStart{at: now, context: q.lastContext + 1})
	if sendsHeartbeats {
		q.lastContext++
	}
	for _, r := range q.queued {
		r.round, r.soleVoter = q.lastRound, soleVoter
		q.pending = append(q.pending, r)
	}
	q.queued = nil
	return q.lastRound
}

// confirm gives the reads of a round their read index.
func (q *readQueue) confirm(round, index uint64) {
	for i := range q.pending {
		if r := &q.pending[i]; r.round == round && round > 0 {
			r.confirmed, r.index = true, index
		}
	}
}

// confirmAlone gives all queued reads their read index, without a round.
func (q *readQueue) confirmAlone(index uint64) {
	for _, r := range q.queued {
		r.confirmed, r.index, r.soleVoter = true, index, true
		q.pending = append(q.pending, r)
	}
	q.queued = nil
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

// takeDue removes the reads that may be served once an index is applied, and passes each to serve.
func (q *readQueue) takeDue(applied uint64, serve func(*read)) {
	kept := q.pending[:0]
	for i := range q.pending {
		if r := &q.pending[i]; r.isDue(applied) {
			serve(r)
		} else {
			kept = append(kept, *r)
		}
	}
	clear(q.pending[len(kept):])
	q.pending = kept
}

// takeAll removes all reads, and returns them.
func (q *readQueue) takeAll() []read {
	all := append(q.pending, q.queued...)
	q.pending, q.queued = nil, nil
	return all
}

// requeueUnconfirmed lets the reads that wait for a quorum begin again.
func (q *readQueue) requeueUnconfirmed() {
	for _, r := range q.takeAll() {
		if r.confirmed {
			q.addConfirmed(r)
		} else {
			q.enqueue(r.command)
		}
	}
}

func (q *readQueue) forgetRounds() { *q = readQueue{queued: q.queued, pending: q.pending} }
