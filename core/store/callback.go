package store

import (
	"slices"

	"go.etcd.io/raft/v3/raftpb"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Callback receives the response to a command. It is called exactly once, inside Advance, Respond or Stop. The response
// belongs to the Store and must not be modified.
type Callback func(*raftcmdpb.RaftCommandResponse)

type pendingCallback struct {
	request  *raftcmdpb.RaftCommandRequest
	callback Callback
	response *response
}

func (s *Store) queueResponse(req *raftcmdpb.RaftCommandRequest, callback Callback, resp *response) {
	s.pendingCallbacks = append(s.pendingCallbacks, pendingCallback{req, callback, resp})
}

func (s *Store) runCallbacks() {
	callbacks := s.pendingCallbacks
	s.pendingCallbacks = nil
	for _, c := range callbacks {
		c.callback(c.response)
	}
}

// proposal is a proposed command whose callback waits until it is applied. Its index is known once Ready returns its entry.
type proposal struct {
	index, term uint64
	sizeBytes   int
	request     *raftcmdpb.RaftCommandRequest
	callback    Callback
}

func (w *proposal) isConfChange() bool { return w.request.GetAdmin().GetChangePeers() != nil }

// assignProposalIndexes matches new entries to the proposals without an index. Only the leader of a term creates its
// entries, so entries with data are this leader's proposals, in order. Raft replaces a conf change that it does not accept
// by an empty entry; such a proposal fails.
func (p *peer) assignProposalIndexes(entries []*raftpb.Entry) {
	for _, e := range entries {
		if len(e.GetData()) == 0 {
			continue
		}
		for p.indexedProposals < len(p.proposals) && p.proposals[p.indexedProposals].isConfChange() && e.GetType() == raftpb.EntryNormal {
			refused := p.proposals[p.indexedProposals]
			p.proposals = slices.Delete(p.proposals, p.indexedProposals, p.indexedProposals+1)
			p.proposalBytes -= refused.sizeBytes
			p.pendingConfChange = false
			p.s.queueResponse(refused.request, refused.callback, confChangePending(p.region, p.region.GetJoint()))
		}
		if p.indexedProposals == len(p.proposals) {
			return
		}
		if next := &p.proposals[p.indexedProposals]; e.GetTerm() == next.term {
			next.index = e.GetIndex()
			p.indexedProposals++
			if p.s.cfg.Bugs.Has(BugAnswerBeforeCommit) {
				p.answerBeforeCommit(next)
			}
		}
	}
}

// trackProposal records a command that raft has accepted and whose callback is due when it is applied.
func (p *peer) trackProposal(req *raftcmdpb.RaftCommandRequest, bytes int, callback Callback) {
	p.proposals = append(p.proposals, proposal{term: p.term, sizeBytes: bytes, request: req, callback: callback})
	p.proposalBytes += bytes
}

// proposedCommand returns the command of an entry that was proposed on this store, which saves decoding it; nil for other
// entries.
func (p *peer) proposedCommand(e *raftpb.Entry) *raftcmdpb.RaftCommandRequest {
	for i := range p.proposals[:p.indexedProposals] {
		if w := &p.proposals[i]; w.index >= e.GetIndex() {
			if w.index == e.GetIndex() && w.term == e.GetTerm() {
				return w.request
			}
			return nil
		}
	}
	return nil
}

// completeProposals responds to the proposals whose place in the log is decided by an applied entry.
func (p *peer) completeProposals(e *raftpb.Entry, resp *response) {
	for p.indexedProposals > 0 && p.proposals[0].index <= e.GetIndex() {
		waiting := p.proposals[0]
		p.proposals = p.proposals[1:]
		p.indexedProposals--
		p.proposalBytes -= waiting.sizeBytes
		if waiting.isConfChange() {
			p.pendingConfChange = false
		}
		if waiting.index == e.GetIndex() && waiting.term == e.GetTerm() {
			p.s.queueResponse(waiting.request, waiting.callback, resp)
		} else {
			p.s.queueResponse(waiting.request, waiting.callback, staleCommand())
		}
	}
}

// failPending responds to all pending commands with an error. Proposals are in the log and may still be applied under
// another leader.
func (p *peer) failPending(with func(errorpb.Outcome) *response) {
	for _, waiting := range p.proposals {
		p.s.queueResponse(waiting.request, waiting.callback, with(mayApply))
	}
	if p.s.cfg.Bugs.Has(BugCallbackTwice) {
		p.proposals = p.proposals[:p.indexedProposals]
	} else {
		p.proposals, p.indexedProposals = nil, 0
	}
	p.proposalBytes = 0
	if p.deferredConfChange != nil {
		p.s.queueResponse(p.deferredConfChange.request, p.deferredConfChange.callback, with(notApplied))
	}
	p.pendingConfChange, p.deferredConfChange = false, nil
	for _, waiting := range p.pendingReads {
		p.s.queueResponse(waiting.request, waiting.callback, with(notApplied))
	}
	for _, waiting := range p.queuedReads {
		p.s.queueResponse(waiting.request, waiting.callback, with(notApplied))
	}
	p.pendingReads, p.queuedReads = nil, nil
}
