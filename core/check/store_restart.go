package check

import (
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// durability: a store that restarts has every entry that it had synced, unless its disk was wiped.
const durability = "durability"

// storeCrashed clears what was only in memory. If the event contains the state on disk, it is checked too.
func (c *Checker) storeCrashed(storeID uint64, store *sessionpb.StoreState) {
	for _, p := range c.stores[storeID] {
		if p.state != (peerState{}) {
			s := c.modify(p)
			s.downSeq, s.leading = c.seq, false
		}
	}
	for _, state := range store.GetPeers() {
		p := c.peer(storeID, state.GetRegion().GetId())
		if p.state.destroyed || p.state.peerID != state.GetPeerId() {
			continue
		}
		now := c.compareWithSynced(p, state, p.state)
		if before := p.state.durable; before != nil {
			now.meta = before.meta
		}
		s := c.modify(p)
		s.pendingWrite, s.written, s.durable = now, now, now
	}
	for _, p := range c.stores[storeID] {
		c.recheckCommitted(p)
	}
}

// storeStopped handles a store that gave up: what it had written but not synced may or may not survive.
func (c *Checker) storeStopped(storeID uint64) {
	for _, p := range c.stores[storeID] {
		if p.state != (peerState{}) {
			s := c.modify(p)
			s.downSeq, s.leading, s.stopped = c.seq, false, true
		}
	}
}

// storeStarted compares the peers of a store that starts with what it had synced. A wiped store has promised nothing.
func (c *Checker) storeStarted(store *sessionpb.StoreState, wiped bool) {
	up := map[uint64]bool{}
	for _, state := range store.GetPeers() {
		up[state.GetRegion().GetId()] = true
	}
	for _, p := range c.stores[store.GetId()] {
		if !up[p.region.id] {
			c.peerMissing(p, wiped)
		}
	}
	for _, state := range store.GetPeers() {
		p := c.peer(store.GetId(), state.GetRegion().GetId())
		before := p.state
		if wiped || before.destroyed || before.peerID != 0 && before.peerID != state.GetPeerId() {
			before = peerState{}
		}
		now := c.compareWithSynced(p, state, before)
		*c.modify(p) = peerState{peerID: state.GetPeerId(), termSeq: c.seq, commitSeq: c.seq, appliedSeq: c.seq, downSeq: before.downSeq}
		var synced *regionMeta
		if before.durable != nil {
			synced = before.durable.meta
		}
		c.loadPeerState(p, state, synced)
		s := c.modify(p)
		now.meta = s.meta
		s.pendingWrite, s.written, s.durable, s.syncedSeq = now, now, now, c.seq
		if before.stopped {
			// Some of what survived may not have been synced, and can still be lost in the next crash.
			s.durable, s.syncedSeq = before.durable, before.syncedSeq
		}
	}
	for _, state := range store.GetPeers() {
		c.checkNoOverlap(c.peer(store.GetId(), state.GetRegion().GetId()))
	}
	for _, p := range c.stores[store.GetId()] {
		c.recheckCommitted(p)
	}
}

// peerMissing handles a peer that is gone when its store restarts. That is a violation if the peer had synced entries
// and the disk was not wiped.
func (c *Checker) peerMissing(p *peer, wiped bool) {
	s := p.state
	switch {
	case s.destroyed && s.durable != nil:
		// A crash may have undone both its creation and its tombstone. Only what it had synced still binds it.
		kept := c.modify(p)
		kept.term, kept.vote, kept.termSeq = s.durable.term, s.durable.vote, s.durable.termSeq
	case s.destroyed || s == (peerState{}):
	case wiped:
		*c.modify(p) = peerState{peerID: s.peerID, downSeq: c.seq, wiped: true}.withEmptyDisk(c.seq)
	case s.durable != nil && s.durable.log.last > 0:
		c.reportLostEntries(p, &s, 1, s.durable.log.last)
		*c.modify(p) = peerState{peerID: s.peerID, downSeq: s.downSeq}.withEmptyDisk(c.seq)
	default:
		*c.modify(p) = peerState{}
	}
}

// compareWithSynced returns what a peer's disk holds after a crash, and compares it with what was synced before.
func (c *Checker) compareWithSynced(p *peer, state *sessionpb.PeerState, before peerState) *diskState {
	now := &diskState{
		termSeq: c.seq, term: state.GetTerm(), vote: state.GetVote(), commit: state.GetCommit(), applied: state.GetApplied(),
		logSeq: c.seq, log: logOf(state),
	}
	if before.appliedKnown && now.applied > before.applied {
		c.reportViolation(&sessionpb.Violation{
			Check: stateMachineSafety,
			Message: fmt.Sprintf("S%d restarts with the entries of region %d applied up to %d, but had applied only those up to %d",
				p.storeID, p.region.id, now.applied, before.applied),
			RegionId: p.region.id, StoreIds: []uint64{p.storeID}, Index: now.applied,
			EvidenceSeqs: []uint64{before.appliedSeq, before.downSeq},
		})
	}
	durable := before.durable
	if durable == nil {
		return now
	}
	c.cases[caseRestartCompared]++
	if durable.vote != 0 {
		c.cases[caseRestartWithVote]++
	}
	c.compareHardState(p, durable, now, before.syncedSeq, before.downSeq)
	if now.applied < durable.applied && !c.writesBehind {
		c.reportRegression(p, "applied index", durable.applied, now.applied, before.syncedSeq, before.downSeq)
	}
	if durable.log.known && durable.log.last > 0 {
		c.cases[caseLogCompared]++
	}
	// Entries that an unfinished write replaces may be there or not.
	certain := durable.log.last
	for _, later := range []*diskState{before.written, before.pendingWrite} {
		if later != nil && later.log.known {
			certain = min(certain, durable.log.shared(&later.log))
		}
	}
	if kept := durable.log.shared(&now.log); durable.log.known && kept < certain {
		c.reportLostEntries(p, &before, kept+1, certain)
	}
	return now
}

func (c *Checker) reportLostEntries(p *peer, before *peerState, first, last uint64) {
	entries := fmt.Sprintf("entry %d", first)
	if last > first {
		entries = fmt.Sprintf("entries %d to %d", first, last)
	}
	term, _ := before.durable.log.term(first)
	c.reportViolation(&sessionpb.Violation{
		Check:    durability,
		Message:  fmt.Sprintf("S%d has lost %s of region %d, which it had synced", p.storeID, entries, p.region.id),
		RegionId: p.region.id, StoreIds: []uint64{p.storeID}, Term: term, Index: first,
		EvidenceSeqs: []uint64{before.durable.logSeq, before.syncedSeq, before.downSeq},
	})
}

// monotonicState: term, commit index and applied index never decrease. After a crash this holds for the values that were
// synced. Events do not show which applied index a store that writes behind has synced.
const monotonicState = "monotonic state"

// compareHardState checks that the term, vote and commit on disk do not go back.
func (c *Checker) compareHardState(p *peer, before, now *diskState, evidence ...uint64) {
	evidence = append(evidence, before.termSeq)
	if now.term < before.term {
		c.reportRegression(p, "term", before.term, now.term, evidence...)
	}
	if now.commit < before.commit {
		c.reportRegression(p, "commit index", before.commit, now.commit, evidence...)
	}
	if now.term == before.term && before.vote != 0 && now.vote != before.vote {
		c.reportSecondVote(p, now.term, before.vote, now.vote, evidence...)
	}
}

// checkHardStateKept compares a peer's term and vote with those that it had in memory.
func (c *Checker) checkHardStateKept(p *peer, state *sessionpb.PeerState) {
	before := &p.state
	if state.GetTerm() < before.term {
		c.reportRegression(p, "term", before.term, state.GetTerm(), before.termSeq)
	}
	if state.GetTerm() == before.term && before.vote != 0 && state.GetVote() != before.vote {
		c.reportSecondVote(p, state.GetTerm(), before.vote, state.GetVote(), before.termSeq)
	}
}

func (c *Checker) reportRegression(p *peer, what string, before, now uint64, evidence ...uint64) {
	v := &sessionpb.Violation{
		Check:    monotonicState,
		Message:  fmt.Sprintf("the %s of S%d in region %d goes back from %d to %d", what, p.storeID, p.region.id, before, now),
		RegionId: p.region.id, StoreIds: []uint64{p.storeID}, EvidenceSeqs: evidence,
	}
	if what == "term" {
		v.Term = now
	} else {
		v.Index = now
	}
	c.reportViolation(v)
}
