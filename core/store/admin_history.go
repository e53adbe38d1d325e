package store

import (
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// adminHistory has the index and term of a region's last splits and membership changes, oldest first. All of them are committed.
//
// A peer can have such an entry in its log without knowing that it is committed. Normally its leader tells it. In these cases, none does:
//
//   - S3 has a split in its log, and crashes before it learns the commit index. The leader compacts its log, and later sends S3 a
//     snapshot of the left region. Installing it would delete the split, and the keys of the right region. But the right region
//     counts S3 as one of its copies.
//   - S3 has missed a split, and S2 has not. S3 refuses snapshots of the right region, because its own region still has those keys.
//     S2 refuses those that S3 sends of the whole region, for the same reason. If S1 is down, neither region can commit.
//   - S1 has removed itself and left. S2 has that entry, but does not know that it is committed, and so waits for S1's vote.
//
// So each peer stores its history, and passes it on in snapshots, in refusals of them, and in notices of a removal. The receiver
// commits those entries that its log has. The right region of a split begins with the history of the left one.
type adminHistory []*raftserverpb.AdminEntry

// adminEntriesMax is how many splits a peer can miss, and still be told of the first. Membership changes
// are counted apart, so that they displace no split.
const adminEntriesMax = 32

// adminHistory returns that of a region's peer or tombstone. It is rarely needed, and so is not kept in memory.
func (s *Store) adminHistory(regionID uint64) adminHistory {
	state, err := s.regionState(regionID)
	mustRead(err)
	return state.GetAdminHistory()
}

// with adds the entry that has turned one description of a region into the next.
func (h adminHistory) with(e entryID, before, after *metapb.Region) adminHistory {
	added := &raftserverpb.AdminEntry{RegionId: before.GetId(), Index: e.index, Term: e.term}
	added.Split = after.GetRegionEpoch().GetVersion() != before.GetRegionEpoch().GetVersion()
	for _, member := range removedMembers(before, after) {
		added.RemovedPeerIds = append(added.RemovedPeerIds, member.GetId())
	}
	return append(h, added)
}

// removedMembers returns the members of a region that a change has removed.
func removedMembers(before, after *metapb.Region) (removed []*metapb.Peer) {
	for _, member := range before.GetPeers() {
		if region.Peer(after, member.GetId()) == nil {
			removed = append(removed, member)
		}
	}
	return removed
}

// latest returns the last adminEntriesMax splits and the last adminEntriesMax membership changes.
func (h adminHistory) latest() adminHistory {
	var latest adminHistory
	counts := map[bool]int{}
	for _, e := range slices.Backward(h) {
		counts[e.GetSplit()]++
		if counts[e.GetSplit()] <= adminEntriesMax {
			latest = append(latest, e)
		}
	}
	slices.Reverse(latest)
	return latest
}

// or returns another history if this one is empty.
func (h adminHistory) or(other adminHistory) adminHistory {
	if len(h) == 0 {
		return other
	}
	return h
}

// hasRemoved reports whether one of the changes has removed a peer from a region.
func (h adminHistory) hasRemoved(regionID, peerID uint64) bool {
	return slices.ContainsFunc(h, func(e *raftserverpb.AdminEntry) bool {
		return e.GetRegionId() == regionID && slices.Contains(e.GetRemovedPeerIds(), peerID)
	})
}

// commitAdminEntries commits the entries of another store's history that this store's logs have, and so all before them (log matching).
func (s *Store) commitAdminEntries(told adminHistory) {
	for _, e := range slices.Backward(told.latest()) {
		p := s.peers.get(e.GetRegionId())
		if p == nil || !p.initialized() || e.GetIndex() <= p.raft.commitIndex() {
			continue
		}
		if p.raft.hasEntry(entryID{e.GetIndex(), e.GetTerm()}) {
			p.repair.commitTo(e.GetIndex())
		}
	}
}

// mustApplySplitsFirst precedes the deletion of the peer's log, and reports whether that has to wait. The store that causes the
// deletion has told the region's version and history.
func (p *peer) mustApplySplitsFirst(version uint64, told adminHistory) bool {
	if p.mayHaveUnappliedSplit(version, p.raft.lastIndex()) {
		p.s.commitAdminEntries(told)
	}
	return p.mayHaveUnappliedSplit(version, p.raft.commitIndex())
}

// mayHaveUnappliedSplit looks at the log up to an index, given that the region has reached a version elsewhere.
func (p *peer) mayHaveUnappliedSplit(version, index uint64) bool {
	hasMissedSplit := p.initialized() && p.region.GetRegionEpoch().GetVersion() < version
	return hasMissedSplit && p.applied.index < index
}
