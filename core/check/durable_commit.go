package check

import (
	"fmt"
	"sort"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// durableCommit: a committed entry is on the disks of a quorum of the voters, in a joint configuration of a quorum of
// both the old and the new ones (Raft dissertation, sections 3.5 and 4.3). A violation means that an acknowledged write
// is lost, or can be after the next crash.
const durableCommit = "durable commit"

// committedEntry is the newest entry of a region that is known to be committed. It is never changed.
type committedEntry struct {
	seq, storeID uint64
	index, term  uint64 // the term is 0 if unknown
	// region is what the committing store had applied when it committed the entry. It is nil if the entry was not checked, or
	// was found not to be durable.
	region *metapb.Region
}

// CommitPoints returns the newest committed entry of each region in which a store has committed one, ordered by region.
func (c *Checker) CommitPoints() []*sessionpb.CommitPoint {
	var points []*sessionpb.CommitPoint
	for id, r := range c.regions {
		if r.commit != nil && r.commit.storeID != 0 {
			points = append(points, &sessionpb.CommitPoint{RegionId: id, Index: r.commit.index, Term: r.commit.term})
		}
	}
	sort.Slice(points, func(i, j int) bool { return points[i].RegionId < points[j].RegionId })
	return points
}

// committed checks a peer's commit index, and the region's if this is the first peer to reach it.
func (c *Checker) committed(storeID uint64, e *sessionpb.Committed) {
	p := c.peer(storeID, e.GetRegionId())
	s := c.modify(p)
	if before := max(s.commit, e.GetIndexBefore()); e.GetIndex() < before {
		c.reportRegression(p, "commit index", before, e.GetIndex(), s.commitSeq)
	}
	s.commit, s.commitSeq = e.GetIndex(), c.seq
	c.onCommitAdvanced(p, e.GetIndex())
}

// onCommitAdvanced checks the newest committed entry when its index is first reached. By log matching this covers all
// entries before it. Later the entry may be on fewer disks, because the members can change.
func (c *Checker) onCommitAdvanced(p *peer, index uint64) {
	r := p.region
	if r.commit != nil && index <= r.commit.index {
		return
	}
	commit := &committedEntry{seq: c.seq, storeID: p.storeID, index: index}
	commit.term, _ = p.state.log.term(index)
	if p.state.meta != nil {
		commit.region = p.state.meta.region
	}
	c.checkDurableCommit(r, commit)
	c.setCommittedEntry(r, commit)
}

// recheckCommitted checks the newest committed entry again after a crash or restart, if the members are still those that
// committed it.
func (c *Checker) recheckCommitted(p *peer) {
	r := p.region
	if r.commit == nil || r.commit.region == nil || !p.state.durable.lacks(r.commit) {
		return
	}
	for _, other := range r.peers {
		if s := other.state.meta; s != nil && s.region.GetRegionEpoch().GetConfVer() != r.commit.region.GetRegionEpoch().GetConfVer() {
			return
		}
	}
	commit := *r.commit
	if c.checkDurableCommit(r, &commit); commit.region == nil {
		c.setCommittedEntry(r, &commit)
	}
}

// recordCommitted records that the entries of a region up to an index are committed, without checking that.
func (c *Checker) recordCommitted(r *region, index uint64) {
	if r.commit == nil || r.commit.index < index {
		c.setCommittedEntry(r, &committedEntry{seq: c.seq, index: index})
	}
}

func (c *Checker) setCommittedEntry(r *region, commit *committedEntry) {
	c.addFactUndo(factUndo{seq: c.seq, region: r, fact: factCommit, commit: r.commit})
	r.commit = commit
}

// checkDurableCommit compares a committed entry with the disks as they are. It clears the region of an entry that is not
// durable, so that this is reported once.
func (c *Checker) checkDurableCommit(r *region, commit *committedEntry) {
	if commit.region == nil {
		return
	}
	for _, voters := range voterSets(commit.region) {
		var missingPeers []*peer
		var storeIDs, missing []uint64
		for _, member := range voters {
			storeIDs = append(storeIDs, member.GetStoreId())
			p, lacks := c.lacks(r, member, commit)
			if !lacks {
				continue
			}
			missing = append(missing, member.GetStoreId())
			if p != nil {
				missingPeers = append(missingPeers, p)
			}
		}
		if len(missing) > 0 {
			c.cases[caseQuorumWithoutOne]++
		}
		if len(voters) == 0 || len(voters)-len(missing) > len(voters)/2 {
			continue
		}
		c.reportViolation(durableCommitViolation(r, commit, storeIDs, missing, missingPeers))
		commit.region = nil
		return
	}
}

// voterSets returns the voters of a region: the new ones and, in a joint configuration, the old ones. core/check does
// not use core/region for quorums and key ranges on purpose: a mistake there would otherwise be invisible here.
func voterSets(region *metapb.Region) (sets [2][]*metapb.Peer) {
	for _, member := range region.GetPeers() {
		switch member.GetRole() {
		case metapb.PeerRole_PEER_ROLE_VOTER:
			sets[0] = append(sets[0], member)
			if region.GetJoint() {
				sets[1] = append(sets[1], member)
			}
		case metapb.PeerRole_PEER_ROLE_INCOMING_VOTER:
			sets[0] = append(sets[0], member)
		case metapb.PeerRole_PEER_ROLE_DEMOTING_VOTER, metapb.PeerRole_PEER_ROLE_LEAVING_VOTER:
			sets[1] = append(sets[1], member)
		}
	}
	return sets
}

// lacks reports whether a committed entry is certainly not on a member's disk, and returns the member's peer, if there
// is one. Nothing is certain about a peer that was replaced by a newer one, or about unseen peers of a run whose start
// was not seen.
func (c *Checker) lacks(r *region, member *metapb.Peer, commit *committedEntry) (p *peer, lacks bool) {
	for _, p := range r.peers {
		if p.storeID != member.GetStoreId() {
			continue
		}
		switch s := &p.state; {
		case s.peerID == member.GetId():
			return p, s.durable.lacks(commit)
		case s.peerID > member.GetId():
			return p, false
		}
	}
	return nil, c.runStartedSeq != 0
}

func (s *diskState) lacks(commit *committedEntry) bool {
	return s != nil && s.log.lacks(commit.index, commit.term)
}

func durableCommitViolation(r *region, commit *committedEntry, storeIDs, missing []uint64, missingPeers []*peer) *sessionpb.Violation {
	entry := fmt.Sprintf("entry %d", commit.index)
	if commit.term != 0 {
		entry += fmt.Sprintf(" of term %d", commit.term)
	}
	v := &sessionpb.Violation{
		Check: durableCommit,
		Message: fmt.Sprintf("%s of region %d, which S%d has committed, is not on the disks of a quorum of %s: it is missing from %s",
			entry, r.id, commit.storeID, storeNames(storeIDs), storeNames(missing)),
		RegionId: r.id, StoreIds: missing, Term: commit.term, Index: commit.index, EvidenceSeqs: []uint64{commit.seq},
	}
	var wiped, unsynced []uint64
	for _, p := range missingPeers {
		s := &p.state
		if s.pendingWrite != nil && !s.pendingWrite.log.lacks(commit.index, commit.term) {
			v.EvidenceSeqs = append(v.EvidenceSeqs, s.pendingWrite.logSeq)
		}
		v.EvidenceSeqs = append(v.EvidenceSeqs, s.downSeq)
		if s.wiped {
			wiped = append(wiped, p.storeID)
		}
		if s.unsyncedAckIndex >= commit.index {
			v.EvidenceSeqs = append(v.EvidenceSeqs, s.unsyncedAckSeq)
			unsynced = append(unsynced, p.storeID)
		}
	}
	if len(wiped) > 0 {
		v.Message += fmt.Sprintf("; disks wiped: %s", storeNames(wiped))
	}
	if len(unsynced) > 0 {
		v.Message += fmt.Sprintf("; acknowledged before it was synced by %s", storeNames(unsynced))
	}
	return v
}
