package store

import (
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// read is a read-only command served without a log entry (Raft dissertation, 6.4). It waits until a quorum confirms the
// leader, which determines the index to read at, and then until that index is applied.
type read struct {
	request    *raftcmdpb.RaftCommandRequest
	callback   Callback
	mode       raftcmdpb.ReadMode // how it is served, which may differ from the requested mode
	round      uint64             // of readIndexRounds
	index      uint64
	indexKnown bool
	soleVoter  bool // the leader had no other voter to ask
}

// readIndexRounds are the leader's requests for a quorum's confirmation in the current term.
type readIndexRounds struct {
	last uint64
	// startedAt has the start times of the unconfirmed rounds, on the clock of Config.Now; the last one belongs to round
	// last.
	startedAt []int64
}

// startRead accepts a read that needs no log entry. A valid lease replaces the quorum's confirmation. Even then the read
// waits until everything committed is applied, because a committed split may have taken its keys away.
func (p *peer) startRead(req *raftcmdpb.RaftCommandRequest, mode raftcmdpb.ReadMode, callback Callback) *response {
	if resp := p.checkOverload(); resp != nil {
		return resp
	}
	r := read{request: req, callback: callback, mode: raftcmdpb.ReadMode_READ_MODE_READ_INDEX}
	if p.s.cfg.Bugs.Has(BugStaleRead) || p.s.cfg.Bugs.Has(BugReadBeforeApply) && p.appliedTerm != p.term {
		return p.serveRead(req, raftcmdpb.ReadMode_READ_MODE_STALE) // nobody was asked
	}
	if mode == raftcmdpb.ReadMode_READ_MODE_LEASE {
		if !p.s.leasesEnabled() {
			return leaseNotOffered()
		}
		if p.s.cfg.Bugs.Has(BugLeaseWithoutQuorum) && p.appliedTerm == p.term {
			p.lease.renew(p.term, p.s.cfg.Now()+p.s.leaseMicros())
		}
		if p.lease.valid(p.s.cfg.Now()) {
			r.mode, r.index, r.indexKnown = mode, p.rn.BasicStatus().GetCommit(), true
			if r.index <= p.applied {
				return p.serveRead(req, p.modeServed(mode))
			}
			p.pendingReads = append(p.pendingReads, r)
			return nil
		}
	}
	p.queuedReads = append(p.queuedReads, r)
	p.afterStep()
	return nil
}

// requestReadIndex requests one confirmation for all reads that arrived since the last round. Raft responds only after an
// entry of the leader's own term is committed.
func (p *peer) requestReadIndex() {
	if len(p.queuedReads) == 0 || p.appliedTerm != *p.internals.term || *p.internals.state != raft.StateLeader {
		return
	}
	p.readRounds.last++
	p.readRounds.startedAt = append(p.readRounds.startedAt, p.s.cfg.Now())
	soleVoter := !slices.ContainsFunc(p.region.GetPeers(), func(m *metapb.Peer) bool { return m.GetId() != p.id && isVoter(m) })
	for _, r := range p.queuedReads {
		r.round, r.soleVoter = p.readRounds.last, soleVoter
		p.pendingReads = append(p.pendingReads, r)
	}
	p.queuedReads = nil
	p.rn.ReadIndex(binary.LittleEndian.AppendUint64(nil, p.readRounds.last))
}

// onReadStates sets the index of the reads that a quorum has confirmed.
func (p *peer) onReadStates(states []raft.ReadState) {
	for _, state := range states {
		round := binary.LittleEndian.Uint64(state.RequestCtx)
		p.renewLease(round)
		for i := range p.pendingReads {
			if p.pendingReads[i].round == round && round > 0 {
				p.pendingReads[i].index, p.pendingReads[i].indexKnown = state.Index, true
			}
		}
	}
}

// renewLease extends the lease after a round is confirmed: the quorum will not vote for another leader for a time that
// began with the round.
func (p *peer) renewLease(round uint64) {
	left := p.readRounds.last - round
	if round > p.readRounds.last || left >= uint64(len(p.readRounds.startedAt)) {
		return
	}
	at := len(p.readRounds.startedAt) - 1 - int(left)
	if p.state == raft.StateLeader {
		p.lease.renew(p.term, p.readRounds.startedAt[at]+p.s.leaseMicros())
	}
	p.readRounds.startedAt = p.readRounds.startedAt[at+1:]
}

// serveReads responds to the reads whose index is applied.
func (p *peer) serveReads() {
	kept := p.pendingReads[:0]
	for _, r := range p.pendingReads {
		if !r.indexKnown || r.index > p.applied {
			kept = append(kept, r)
			continue
		}
		resp := p.serveRead(r.request, p.modeServed(r.mode))
		resp.Header.SoleVoter = r.soleVoter && resp.Header.ReadMode == raftcmdpb.ReadMode_READ_MODE_READ_INDEX
		p.s.queueResponse(r.request, r.callback, resp)
	}
	p.pendingReads = kept
}

// modeServed returns the mode that a response may claim. With some planted bugs, a leader relies on a confirmation or a lease
// that no quorum has given it.
func (p *peer) modeServed(mode raftcmdpb.ReadMode) raftcmdpb.ReadMode {
	bugs := p.s.cfg.Bugs
	tooFewAsked := bugs.Has(BugWrongQuorum) && len(p.region.GetPeers()) > 1
	noLease := mode == raftcmdpb.ReadMode_READ_MODE_LEASE && (bugs.Has(BugLeaseWithoutQuorum) ||
		bugs.Has(BugLeaseKeptAtTransfer) && (p.state != raft.StateLeader || p.rn.BasicStatus().LeadTransferee != 0))
	if tooFewAsked || noLease {
		return raftcmdpb.ReadMode_READ_MODE_STALE
	}
	return mode
}

// serveRead reads this peer's applied state.
func (p *peer) serveRead(req *raftcmdpb.RaftCommandRequest, mode raftcmdpb.ReadMode) *response {
	if resp := p.s.checkKeysInRegion(req, p.region); resp != nil {
		return resp
	}
	reader := p.s.overlay
	header := &raftcmdpb.ResponseHeader{
		Client: req.GetHeader().GetClient(), Sequence: req.GetHeader().GetSequence(), RegionId: p.region.GetId(),
		Term: *p.internals.term, Index: p.applied, ReadMode: mode,
	}
	if failed := p.failedCompare(reader, req.GetCompares()); failed != nil {
		return &response{Header: header, CompareFailed: failed}
	}
	resp := &response{Header: header}
	scanBytes := scanBytesMax
	for _, r := range req.GetRequests() {
		resp.Responses = append(resp.Responses, p.executeRead(reader, r.GetRequest(), &scanBytes))
	}
	return resp
}
