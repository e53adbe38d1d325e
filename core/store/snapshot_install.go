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

// prepareInstall reports whether the staged snapshot can be installed without holding up the store.
func (r *snapshotReceiver) prepareInstall() bool {
	p, in := r.p, r.incoming
	copier, copies := p.cfg.Engine.(engine.Copier)
	if limit := p.cfg.Limits.SnapshotBatchBytesMax; !copies || limit == 0 || in.sizeBytes <= limit {
		return true
	}
	if in.copy == nil {
		from, to := regionBounds(in.state.GetRegion())
		in.copy = copier.StartCopy(stagedKey(p.region.GetId(), nil), from, to)
	}
	return in.copy.Prepared()
}

// install replaces the peer's state by the snapshot in raft's Ready, whose pairs are staged.
func (r *snapshotReceiver) install(snapshot *raftpb.Snapshot, ready *Ready) {
	p, batch, meta := r.p, ready.Batch, snapshot.GetMetadata()
	state := &raftserverpb.RegionSnapshot{}
	if err := proto.Unmarshal(snapshot.GetData(), state); err != nil || r.incoming == nil {
		panic(fmt.Sprintf("region %d: raft restores a snapshot that was not received: %v", p.region.GetId(), err))
	}

	// The keys and the sessions.
	p.data.flush(batch)
	r.deleteOldPairs(batch, state.GetRegion())
	p.life.initialize(state.GetRegion())
	p.sessions.resetTo(floorsOf(state), batch)
	r.moveStagedPairs(batch)
	p.size.invalidate()

	// The log, which is now empty and begins after the snapshot. The Ready goes on to write the raft state.
	p.log.restore(meta, batch)
	p.logSize.compact(meta.GetIndex())

	// The apply state, and the region's description.
	p.applied.moveTo(meta.GetIndex(), meta.GetTerm())
	p.applied.refresh(p.log)
	p.putApplyState(batch)
	p.life.putRegion(batch, adminHistory(state.GetAdminHistory()).or(p.s.adminHistory(p.region.GetId())))

	r.incoming.stage = snapshotInstalled
	p.observed.snapshotRestored()
}

// deleteOldPairs empties the region's old and new range. A snapshot lists the keys that exist, not those that were deleted.
func (r *snapshotReceiver) deleteOldPairs(batch *engine.Batch, next *metapb.Region) {
	p := r.p
	if p.cfg.Bugs.Has(BugSnapshotKeepsOldKeys | BugCompactWithoutSnapshot) {
		return
	}
	if p.initialized() {
		p.s.deletePairs(batch, p.region)
	}
	p.s.deletePairs(batch, next)
}

// moveStagedPairs moves the staged pairs to their final keys.
func (r *snapshotReceiver) moveStagedPairs(batch *engine.Batch) {
	p, pairsMax := r.p, r.p.cfg.Limits.StepPairsMax
	from, to := stagedBounds(p.region.GetId())
	if userPairs := r.incoming.copy; userPairs != nil {
		p.s.overlay.Copy(userPairs)
		batch.Copy(userPairs)
		batch.DeleteRange(from, to)
		to = stagedKey(p.region.GetId(), userPairs.From) // the client records are left
	}
	moved := 0
	mustRead(p.cfg.Engine.Ascend(from, to, func(staged, value []byte) bool {
		moved++
		if moved <= pairsMax {
			batch.Delete(staged)
		}
		if key := staged[stagedPrefixBytes:]; key[0] == dataPrefix {
			p.s.put(batch, key, value)
		} else {
			r.restoreSession(batch, key, value)
		}
		return true
	}))
	if moved > pairsMax {
		batch.DeleteRange(from, to)
	}
}

// restoreSession keeps a client's session from a snapshot. Without it, this replica alone would apply a retry again.
func (r *snapshotReceiver) restoreSession(batch *engine.Batch, key, stored []byte) {
	if !r.p.cfg.Bugs.Has(BugSnapshotForgetsClients) {
		r.p.sessions.restore(lastNumber(key), stored, batch)
	}
}
