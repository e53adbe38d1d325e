package check

import (
	"cmp"
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// replicaRetention: a peer of the latest committed configuration never destroys its replica. A peer can only learn of its removal
// after some store has applied that, so the latest configuration that any store has applied decides.
const replicaRetention = "replica retention"

func (c *Checker) checkNoMemberDestroyed(storeID uint64, d *sessionpb.PeerDestroyed) {
	p := c.peer(storeID, d.GetRegionId())
	if c.runStartedSeq == 0 || c.isReplacedBySplit(p) {
		return
	}
	if p.state.meta.hasMember(d.GetPeerId()) {
		c.cases[caseDestroyedOnNotice]++
	}
	latest := p.region.latestMeta()
	if !latest.hasMember(d.GetPeerId()) {
		return
	}
	c.reportViolation(&sessionpb.Violation{
		Check:    replicaRetention,
		Message:  fmt.Sprintf("S%d deletes its replica of region %d, although it is still a member", storeID, p.region.id),
		RegionId: p.region.id, StoreIds: []uint64{storeID}, EvidenceSeqs: []uint64{latest.seq},
	})
}

// isReplacedBySplit reports whether a peer without data makes way for the one that the split in the previous event creates.
func (c *Checker) isReplacedBySplit(p *peer) bool {
	return p.state.meta == nil && slices.ContainsFunc(c.stores[p.storeID], func(parent *peer) bool {
		meta := parent.state.meta
		return meta != nil && meta.split && meta.seq == c.seq-1
	})
}

// latestMeta returns the region at the highest epoch that any store has had, or nil.
func (r *region) latestMeta() *regionMeta {
	var latest epochKey
	for epoch := range r.regionByEpoch {
		if cmp.Or(cmp.Compare(epoch.confVer, latest.confVer), cmp.Compare(epoch.version, latest.version)) > 0 {
			latest = epoch
		}
	}
	return r.regionByEpoch[latest]
}

func (m *regionMeta) hasMember(peerID uint64) bool {
	return m != nil && slices.ContainsFunc(m.region.GetPeers(), func(member *metapb.Peer) bool { return member.GetId() == peerID })
}

// snapshotIntegrity: a peer that has installed a snapshot has the keys, values and client sessions that its sender had at that index.
const snapshotIntegrity = "snapshot integrity"

// snapshotSource is the state of a store when it began to send a snapshot.
type snapshotSource struct {
	seq, storeID uint64
	digest       uint64
	// before is another state that was sent for the same index, as after a disk was corrupted, or nil.
	before *snapshotSource
}

func (s *snapshotSource) includes(digest uint64) bool {
	return s != nil && (s.digest == digest || s.before.includes(digest))
}

func (c *Checker) recordSnapshotSource(storeID uint64, sent *sessionpb.SnapshotProgress, digest uint64) {
	if digest == 0 {
		return
	}
	r, index := c.region(sent.GetRegionId()), sent.GetIndex()
	if known := r.snapshots[index]; !known.includes(digest) {
		r.snapshots[index] = &snapshotSource{seq: c.seq, storeID: storeID, digest: digest, before: known}
		c.recordFact(r, factSnapshot, index, 0)
	}
}

func (c *Checker) checkSnapshotEqualsSource(storeID uint64, state *sessionpb.PeerState, digest uint64) {
	r, index := c.region(state.GetRegion().GetId()), state.GetApplied()
	source := r.snapshots[index]
	if source == nil || digest == 0 {
		return
	}
	c.cases[caseSnapshotCompared]++
	if source.includes(digest) {
		return
	}
	c.reportViolation(&sessionpb.Violation{
		Check: snapshotIntegrity,
		Message: fmt.Sprintf("S%d has installed a snapshot of region %d, but its keys or client sessions differ from those of S%d at entry %d",
			storeID, r.id, source.storeID, index),
		RegionId: r.id, StoreIds: []uint64{source.storeID, storeID}, Index: index, EvidenceSeqs: []uint64{source.seq},
	})
}
