package store

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// One batch installs a staged snapshot, so a crash leaves the old region or the new one. The pairs of a small snapshot are in that
// batch. Those of a large one are copied by the engine, which prepares that while the store goes on.

// prepareInstall reports whether a completely staged snapshot can be installed without holding up the store.
func (p *peer) prepareInstall(in *snapshotReceiver) bool {
	copier, copies := p.s.cfg.Engine.(engine.Copier)
	if limit := p.s.cfg.Limits.SnapshotBatchBytesMax; !copies || limit == 0 || in.sizeBytes <= limit {
		return true
	}
	if in.pairs == nil {
		from, to := regionBounds(in.state.GetRegion())
		in.pairs = copier.StartCopy(stagedKey(p.region.GetId(), nil), from, to)
	}
	return in.pairs.Prepared()
}

// restoreSnapshot replaces the peer's state by a snapshot that checkSnapshot has validated and whose pairs are staged in
// the engine. All changes are in one batch.
func (p *peer) restoreSnapshot(s *raftpb.Snapshot, ready *Ready) {
	state := &raftserverpb.RegionSnapshot{}
	if err := proto.Unmarshal(s.GetData(), state); err != nil || p.incoming.receiver == nil {
		panic(fmt.Sprintf("region %d: raft restores a snapshot that was not received: %v", p.region.GetId(), err))
	}
	batch, meta := ready.Batch, s.GetMetadata()
	p.flushResults(batch)
	p.deleteOldPairs(batch, state.GetRegion())
	p.initialize(state.GetRegion())
	p.sessions.deleteAll(batch)
	p.sessions.floor = state.GetClientFloor()
	p.moveStagedPairs(batch)
	p.log.restore(meta.GetIndex(), meta.GetTerm(), batch)
	p.logSize.compact(meta.GetIndex())
	p.log.confState = meta.GetConfState()
	p.applied.moveTo(meta.GetIndex(), meta.GetTerm())
	p.refreshApplyState()
	p.putApplyState(batch)
	p.putRegionState(batch, raftserverpb.PeerState_PEER_STATE_NORMAL, p.toldOrOwnLandmarks(state.GetLandmarks()))
	p.size.invalidate()
	p.incoming.receiver.stage = snapshotRestored
	for _, o := range p.s.observers {
		o.SnapshotRestored(p.region.GetId())
	}
}

// deleteOldPairs empties the region's old and new range. A snapshot lists the keys that exist, not those that were deleted.
func (p *peer) deleteOldPairs(batch *engine.Batch, next *metapb.Region) {
	if p.has(BugSnapshotKeepsOldKeys | BugCompactWithoutSnapshot) {
		return
	}
	if p.initialized() {
		p.deletePairs(batch, p.region)
	}
	p.deletePairs(batch, next)
}

// restoreSession keeps a client's session from a snapshot. Without it, this replica alone would apply a retry again.
func (p *peer) restoreSession(batch *engine.Batch, key, stored []byte) {
	if p.has(BugSnapshotForgetsClients) {
		return
	}
	if err := p.addStoredSession(lastNumber(key), stored, batch); err != nil {
		panic(fmt.Sprintf("region %d: a client record that was checked does not parse: %v", p.region.GetId(), err))
	}
}

// moveStagedPairs moves the staged pairs to their final keys.
func (p *peer) moveStagedPairs(batch *engine.Batch) {
	from, to := stagedBounds(p.region.GetId())
	if pairs := p.incoming.receiver.pairs; pairs != nil {
		p.s.overlay.Copy(pairs)
		batch.Copy(pairs)
		batch.DeleteRange(from, to)
		to = stagedKey(p.region.GetId(), pairs.From) // the client records are left
	}
	moved := 0
	err := p.s.cfg.Engine.Ascend(from, to, func(staged, value []byte) bool {
		if moved++; moved <= p.s.cfg.Limits.StepPairsMax {
			batch.Delete(staged)
		}
		if key := staged[stagedPrefixBytes:]; key[0] == dataPrefix {
			p.s.put(batch, key, value)
		} else {
			p.restoreSession(batch, key, value)
		}
		return true
	})
	p.must(err)
	if moved > p.s.cfg.Limits.StepPairsMax {
		batch.DeleteRange(from, to)
	}
}
