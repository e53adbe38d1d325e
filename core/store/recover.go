package store

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/core/region"
)

// Recovery is how a store goes on alone after a majority of the stores is lost for good: its peer becomes the only voter of each
// region.
type Recovery struct {
	// Regions are the regions afterwards, in key order. They cover all keys that Missing does not.
	Regions []RecoveredRegion
	// Missing are the key ranges of which the store has no data. Only their keys are set.
	Missing []*metapb.Region
	// Batch must be written atomically and synced. Until then, nothing has changed.
	Batch *engine.Batch
}

// RecoveredRegion is a region with its members before the recovery.
type RecoveredRegion struct {
	Region *metapb.Region
	// Applied is the last entry that was applied before the recovery, and LastIndex and LastTerm are those of the last entry of the log.
	// The entries in between are applied by the recovery, although not all of them may have been committed.
	Applied, LastIndex, LastTerm uint64
	// Created means that the region did not exist, and begins without keys.
	Created bool
}

// Recover returns the recovery of a store from the contents of its engine. The store then belongs to the cluster with the new id, so that
// the lost stores cannot take part again if they come back. With allocateID, missing key ranges get empty regions.
//
// The entries of the log that are not applied yet may have been acknowledged by a quorum, so all of them are applied first. They may
// split regions and change members, and later entries depend on that.
func Recover(reader engine.Reader, clusterID uint64, allocateID func(IDKind) uint64) (*Recovery, error) {
	ident, err := Identity(reader)
	switch {
	case err != nil:
		return nil, err
	case ident == nil:
		return nil, errors.New("the engine has no store")
	case ident.GetFormatVersion() != formatVersion:
		return nil, fmt.Errorf("the engine's format is %d, this store knows %d", ident.GetFormatVersion(), formatVersion)
	}
	before, err := regionStates(reader)
	if err != nil {
		return nil, err
	}
	r := &recovery{reader: reader, storeID: ident.GetStoreId(), skipped: map[uint64][]uint64{}}
	for again := true; again; {
		if err := r.applyLogs(before); err != nil {
			return nil, fmt.Errorf("recover store %d: %w", r.storeID, err)
		}
		if again, err = r.skipOwnRemovals(before); err != nil {
			return nil, err
		}
	}
	result, err := r.rewriteRegions(before)
	if err != nil {
		return nil, err
	}
	r.put(identKey, encode(&raftserverpb.StoreIdent{ClusterId: clusterID, StoreId: r.storeID, FormatVersion: formatVersion}))
	result.Batch = r.batch
	result.findMissing()
	if allocateID != nil {
		result.createMissing(r.storeID, allocateID)
	}
	return result, nil
}

// recovery collects the writes of a recovery in a batch, and in an overlay that shows their result.
type recovery struct {
	reader  engine.Reader
	storeID uint64
	overlay *engine.Overlay
	batch   *engine.Batch
	// skipped are the entries, by region, that would remove this store's peer.
	skipped map[uint64][]uint64
}

func (r *recovery) put(key, value []byte) {
	r.overlay.Put(key, value)
	r.batch.Put(key, value)
}

func (r *recovery) delete(key []byte) {
	r.overlay.Delete(key)
	r.batch.Delete(key)
}

func (r *recovery) deleteRange(from, to []byte) {
	r.overlay.DeleteRange(from, to)
	r.batch.DeleteRange(from, to)
}

// applyLogs marks all entries as committed, and lets a Store apply them. Without ticks and messages it does nothing else.
func (r *recovery) applyLogs(before []*raftserverpb.RegionLocalState) error {
	r.overlay, r.batch = engine.NewOverlay(r.reader), &engine.Batch{}
	for _, state := range before {
		if state.GetState() != raftserverpb.PeerState_PEER_STATE_NORMAL {
			continue
		}
		id, hard := state.GetRegion().GetId(), &raftserverpb.RaftLocalState{}
		if err := load(r.reader, raftKey(id, raftSuffix), hard); err != nil {
			return fmt.Errorf("region %d: %w", id, err)
		}
		if hard.GetCommit() < hard.GetLastIndex() {
			hard.Commit = hard.GetLastIndex()
			r.put(raftKey(id, raftSuffix), encodeRaftState(hard))
		}
		for _, index := range r.skipped[id] {
			stored, _, err := r.reader.Get(logKey(id, index))
			if err != nil {
				return err
			}
			r.put(logKey(id, index), append(slices.Clone(stored[:8]), 0)) // an empty entry of the same term
		}
	}
	cfg := DefaultConfig()
	cfg.StoreID, cfg.Engine, cfg.Now = r.storeID, r.overlay, func() int64 { return 0 }
	s, err := Open(cfg)
	if err != nil {
		return err
	}
	for p := range s.peers.all {
		p.markDirty() // otherwise the first tick would do this
	}
	for {
		ready, ok := s.Ready()
		if !ok {
			return nil
		}
		ready.Batch.Visit(r.put, r.delete, r.deleteRange)
		s.Advance()
	}
}

// skipOwnRemovals finds the entries that have removed this store's own peers. The peer is all that is left of its region, so the logs
// have to be applied again without them.
func (r *recovery) skipOwnRemovals(before []*raftserverpb.RegionLocalState) (found bool, err error) {
	for _, state := range before {
		if state.GetState() != raftserverpb.PeerState_PEER_STATE_NORMAL {
			continue
		}
		id, after := state.GetRegion().GetId(), &raftserverpb.RegionLocalState{}
		if err := load(r.overlay, regionKey(id), after); err != nil {
			return false, err
		}
		if after.GetState() == raftserverpb.PeerState_PEER_STATE_TOMBSTONE {
			r.skipped[id] = append(r.skipped[id], after.GetRemovedIndex())
			found = true
		}
	}
	return found, nil
}

// rewriteRegions makes this store's peers the only voters of their regions, and deletes those without data.
func (r *recovery) rewriteRegions(before []*raftserverpb.RegionLocalState) (*Recovery, error) {
	applied := map[uint64]uint64{}
	for _, state := range before {
		if id := state.GetRegion().GetId(); state.GetState() == raftserverpb.PeerState_PEER_STATE_NORMAL {
			apply := &raftserverpb.RaftApplyState{}
			if err := load(r.reader, raftKey(id, applySuffix), apply); err != nil {
				return nil, err
			}
			applied[id] = apply.GetAppliedIndex()
		}
	}
	states, err := regionStates(r.overlay)
	if err != nil {
		return nil, err
	}
	result := &Recovery{}
	for _, state := range states {
		switch id := state.GetRegion().GetId(); state.GetState() {
		case raftserverpb.PeerState_PEER_STATE_UNINITIALIZED:
			err = r.deletePeer(id)
		case raftserverpb.PeerState_PEER_STATE_NORMAL:
			recovered := RecoveredRegion{Region: state.GetRegion(), Applied: applied[id]}
			recovered.LastIndex, recovered.LastTerm, err = r.makeOnlyVoter(state.GetRegion())
			result.Regions = append(result.Regions, recovered)
		}
		if err != nil {
			return nil, err
		}
	}
	result.sort()
	return result, nil
}

// deletePeer deletes a peer that has no data yet.
func (r *recovery) deletePeer(regionID uint64) error {
	keys := [][]byte{regionKey(regionID)}
	err := r.overlay.Ascend(raftKey(regionID, 0), raftKey(regionID, 0xff), func(key, _ []byte) bool {
		keys = append(keys, key)
		return true
	})
	for _, key := range keys {
		r.delete(key)
	}
	return err
}

// makeOnlyVoter makes this store's peer the only member of a region, and returns index and term of its last entry, which is applied.
func (r *recovery) makeOnlyVoter(of *metapb.Region) (index, term uint64, err error) {
	log, apply, err := openLog(r.overlay, of.GetId(), 0)
	if err != nil {
		return 0, 0, err
	}
	peerID := region.PeerOn(of, r.storeID).GetId()
	alone := proto.Clone(of).(*metapb.Region)
	alone.RegionEpoch.ConfVer++
	alone.Joint = false
	alone.Peers = []*metapb.Peer{{Id: peerID, StoreId: r.storeID, Role: metapb.PeerRole_PEER_ROLE_VOTER}}
	next := newApplyState(newConfState(alone), apply.GetTruncatedIndex(), apply.GetTruncatedTerm())
	next.AppliedIndex, next.ClientFloor, next.SplitFloor = apply.GetAppliedIndex(), apply.GetClientFloor(), apply.GetSplitFloor()
	r.put(regionKey(of.GetId()), encode(normalState(alone, peerID)))
	r.put(raftKey(of.GetId(), applySuffix), encode(next))
	term, err = log.Term(apply.GetAppliedIndex())
	return apply.GetAppliedIndex(), term, err
}

// sort sorts the regions by their start keys.
func (r *Recovery) sort() {
	slices.SortFunc(r.Regions, func(a, b RecoveredRegion) int {
		return bytes.Compare(a.Region.GetStartKey(), b.Region.GetStartKey())
	})
}

// findMissing sets Missing to the gaps between the regions.
func (r *Recovery) findMissing() {
	var next []byte
	for _, recovered := range r.Regions {
		if start := recovered.Region.GetStartKey(); !bytes.Equal(start, next) {
			r.Missing = append(r.Missing, &metapb.Region{StartKey: next, EndKey: start})
		}
		if next = recovered.Region.GetEndKey(); len(next) == 0 {
			return
		}
	}
	r.Missing = append(r.Missing, &metapb.Region{StartKey: next})
}

// createMissing creates an empty region for each of Missing.
func (r *Recovery) createMissing(storeID uint64, allocateID func(IDKind) uint64) {
	for _, missing := range r.Missing {
		missing.Id = r.unusedRegionID(allocateID)
		missing.RegionEpoch = &metapb.RegionEpoch{ConfVer: 1, Version: 1}
		missing.Peers = []*metapb.Peer{{Id: allocateID(PeerID), StoreId: storeID, Role: metapb.PeerRole_PEER_ROLE_VOTER}}
		putNewRegion(r.Batch, storeID, missing)
		r.Regions = append(r.Regions, RecoveredRegion{Region: missing, Created: true})
	}
	r.Missing = nil
	r.sort()
}

// unusedRegionID skips the ids that splits have named.
func (r *Recovery) unusedRegionID(allocateID func(IDKind) uint64) uint64 {
	for {
		id := allocateID(RegionID)
		if !slices.ContainsFunc(r.Regions, func(kept RecoveredRegion) bool { return !kept.Created && kept.Region.GetId() == id }) {
			return id
		}
	}
}
