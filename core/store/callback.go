package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// A callback stays in the memory of the store that got the command; it is not part of the log. It gets its response when the entry
// with its index and term is applied, when its read is served, or with the next Advance if the command needs neither, like a retry
// that has been applied. The response is an error in these cases, and its outcome says whether the command may still take effect:
//
//	when                                                        where                    outcome
//	the command is refused before it reaches the log            propose.go, read.go      not applied
//	raft turns a membership change into an empty entry          failDroppedConfChange    not applied
//	an entry of another term is applied at its index            completeProposals        not applied
//	it is refused when applied or read, as after a split        applyCommand, serveRead  not applied
//	its client's session is newer than the command, or evicted  earlierResponse          an earlier attempt may be
//	its peer stops leading or is destroyed, or the store stops  failPending              may apply, if raft has it
//
// The second and third case are safeguards. confChanges waits until raft accepts a change, and only another leader replaces
// entries, by which time failPending has run.
//
// The store has no timeout: while a leader that cannot commit stays the leader, its callbacks wait. After a crash they are never
// called. A compare that does not hold is a result, not an error.

// Callback receives the response to a command. It is called exactly once, inside Advance, Respond or Stop, or inside Propose if the
// Store has stopped. The response belongs to the Store and must not be modified.
type Callback func(*raftcmdpb.RaftCommandResponse)

// command is a request with the callback that waits for its response. It is in one place at a time: in a proposalQueue, a
// readQueue, confChanges or an idReservation, and finally in Store.responses. That is why its callback is called once.
type command struct {
	request  *raftcmdpb.RaftCommandRequest
	callback Callback
	// bytes is its share of the store's backlog.
	bytes int
}

func (c *command) isConfChange() bool { return c.request.GetAdmin().GetChangePeers() != nil }

// proposal is a command that raft has accepted as an entry of term.
type proposal struct {
	command
	term      uint64
	index     uint64 // 0 until a Ready returns the entry
	sizeBytes int
}

// isFor reports whether an entry is the proposal's. The index alone does not say so: another leader may have put its own entry
// there. Index and term together identify an entry (log matching).
func (w *proposal) isFor(e *raftpb.Entry) bool {
	return w.index == e.GetIndex() && w.term == e.GetTerm()
}

// assignProposalIndexes matches the new entries of a Ready to the proposals without an index. Only the leader of a term creates its
// entries, so those with data are this leader's proposals, in order.
func (p *peer) assignProposalIndexes(entries []*raftpb.Entry) {
	for _, e := range entries {
		if len(e.GetData()) == 0 {
			continue
		}
		if e.GetType() == raftpb.EntryNormal {
			p.failDroppedConfChange() // a safeguard, which does nothing for a put
		}
		p.awaitCommit(e)
	}
}

// awaitCommit gives a proposal its index, and no response: the entry is only in this log so far, and may still be replaced.
func (p *peer) awaitCommit(e *raftpb.Entry) {
	if w := p.proposals.assignIndex(e); w != nil {
		p.bugAnswerBeforeCommit(w)
	}
}

// failDroppedConfChange fails a membership change that is next in line for an index, when no entry can come for it any more. Raft
// replaces a change that it does not accept by an empty entry, without an error.
func (p *peer) failDroppedConfChange() {
	for q := &p.proposals; q.indexed < len(q.waiting) && q.waiting[q.indexed].isConfChange(); {
		p.s.queueResponse(q.take(q.indexed).command, confChangePending(p.region, p.region.GetJoint()))
	}
}

// completeProposals responds to the proposals whose place in the log is decided by an applied entry. A follower has none.
func (p *peer) completeProposals(e *raftpb.Entry, resp *response) {
	for q := &p.proposals; q.indexed > 0 && q.waiting[0].index <= e.GetIndex(); {
		if w := q.take(0); w.isFor(e) {
			p.s.queueResponse(w.command, resp)
		} else {
			p.s.queueResponse(w.command, staleCommand())
		}
	}
}

// failPending responds to all pending commands with an error. Proposals are in the log and may still be applied under
// another leader. TiKV lets them wait for their entries instead, which can take as long as a partition.
func (p *peer) failPending(with func(errorpb.Outcome) *response) {
	for _, w := range p.proposals.waiting {
		p.s.queueResponse(w.command, with(mayApply))
	}
	p.forgetProposals()
	for _, cmd := range slices.Concat(p.confChanges.takeAll(), p.reservation.takeAll()) {
		p.s.queueResponse(cmd, with(notApplied))
	}
	for _, r := range p.reads.takeAll() {
		p.s.queueResponse(r.command, with(notApplied))
	}
}

// forgetProposals empties the queue once its callbacks have failed, so that none is called again when its entry is applied.
func (p *peer) forgetProposals() {
	if !p.bugCallbackTwice() {
		p.proposals = proposalQueue{}
	}
}

// pendingCommands returns how many commands wait for an entry or as reads.
func (p *peer) pendingCommands() int {
	return len(p.proposals.waiting) + len(p.reads.queued) + len(p.reads.pending)
}

// dueResponse is a command whose response is known.
type dueResponse struct {
	command
	response *response
}

// queueResponse keeps a response for runCallbacks, so that no callback runs while a peer is partly updated.
func (s *Store) queueResponse(cmd command, resp *response) {
	s.backlog.release(cmd)
	// A write's response is also in its client's session, which must be the same on all replicas.
	if h := cmd.request.GetHeader(); h.GetWantsRegion() && !raftcmdpb.IsWriteOrAdmin(cmd.request) && resp.Header.GetError() == nil {
		resp.Header.Region = s.Region(h.GetRegionId())
	}
	s.responses = append(s.responses, dueResponse{cmd, resp})
}

func (s *Store) runCallbacks() {
	due := s.responses
	s.responses = nil
	s.backlog.releaseReads()
	for _, d := range due {
		d.callback(d.response)
	}
}

// proposalQueue has the commands that wait for their entries. It is empty unless the peer leads.
type proposalQueue struct {
	// waiting is in the order of the log. All have the leader's term, and none is applied.
	waiting []proposal
	// The first indexed proposals have an index, and the others do not.
	indexed int
	// bytes is the sum of their sizes.
	bytes int
	// hasConfChange is set if one of them is a membership change. At most one is.
	hasConfChange bool
}

func (q *proposalQueue) add(w proposal) {
	q.waiting = append(q.waiting, w)
	q.bytes += w.sizeBytes
	q.hasConfChange = q.hasConfChange || w.isConfChange()
}

// assignIndex gives an entry's index to the first proposal without one, and returns that. It returns nil for an entry of another leader.
func (q *proposalQueue) assignIndex(e *raftpb.Entry) *proposal {
	if q.indexed == len(q.waiting) || q.waiting[q.indexed].term != e.GetTerm() {
		return nil
	}
	w := &q.waiting[q.indexed]
	w.index = e.GetIndex()
	q.indexed++
	return w
}

// requestOf returns the request of an entry that was proposed on this store, which saves decoding it; nil for other entries.
func (q *proposalQueue) requestOf(e *raftpb.Entry) *raftcmdpb.RaftCommandRequest {
	for i := range q.waiting[:q.indexed] {
		if w := &q.waiting[i]; w.isFor(e) {
			return w.request
		} else if w.index >= e.GetIndex() {
			break
		}
	}
	return nil
}

// take removes the proposal at a position, and returns it.
func (q *proposalQueue) take(at int) proposal {
	w := q.waiting[at]
	copy(q.waiting[1:], q.waiting[:at])
	q.waiting[0] = proposal{} // the array would keep its request in memory
	q.waiting = q.waiting[1:]
	if at < q.indexed {
		q.indexed--
	}
	q.bytes -= w.sizeBytes
	q.hasConfChange = q.hasConfChange && !w.isConfChange()
	return w
}

// joinEarlierAttempt lets a retry share the proposal with its client and sequence number, and reports whether there is one.
func (q *proposalQueue) joinEarlierAttempt(retry command) bool {
	if !hasSession(retry.request) {
		return false
	}
	h := retry.request.GetHeader()
	at := slices.IndexFunc(q.waiting, func(w proposal) bool {
		earlier := w.request.GetHeader()
		return earlier.GetClient() == h.GetClient() && earlier.GetSequence() == h.GetSequence() && hasSession(w.request)
	})
	if at < 0 {
		return false
	}
	w := &q.waiting[at]
	first, second := w.callback, retry.callback
	w.bytes += retry.bytes // its callback may hold the request
	w.callback = func(resp *response) {
		first(resp)
		second(resp)
	}
	return true
}
