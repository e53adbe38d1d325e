package node

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"raftplay/core/region"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// replicaReports has a few facts about each initialized replica of the store, by region. Nothing in it changes later, and a report that
// says the same as the previous one is the same pointer.
type replicaReports map[uint64]*rpcpb.ReplicaReport

// replicaReporter makes these reports while the store is watched. It belongs to the loop.
type replicaReporter struct {
	l    *loop
	last replicaReports
	// commands counts those of each region since the last reports.
	commands map[uint64]uint64
	// sizes are those of the regions that the store leads. nextMeasured is the index of the region whose turn it is.
	sizes        map[uint64]measuredSize
	nextMeasured int
}

// measuredSize is the size of a region, and the entry that it had applied when the measurement began.
type measuredSize struct {
	bytes            *uint64
	applied, beganAt uint64
	// nextMicros is when it may be measured again, on the node's clock.
	nextMicros int64
}

// Reading a region stops the loop, so one that keeps changing is measured again only after a rest that grows with its size.
const (
	restMicrosPerByte = 4
	restMicrosMax     = 10_000_000
)

// measuredPerTick is how many regions a tick may read. The store also bounds how much it reads of them.
const measuredPerTick = 64

func newReplicaReporter(l *loop) *replicaReporter {
	return &replicaReporter{l: l, commands: map[uint64]uint64{}, sizes: map[uint64]measuredSize{}}
}

// measure reads some regions that have changed. The store's own estimate counts overwritten and deleted pairs too.
func (r *replicaReporter) measure() {
	ids, measured := r.l.store.RegionIDs(), 0
	now := r.l.n.now()
	for left := min(len(ids), regionsPerTick); left > 0 && measured < measuredPerTick; left-- {
		r.nextMeasured %= len(ids)
		id := ids[r.nextMeasured]
		view, _ := r.l.store.PeerStatus(id)
		if size := r.sizes[id]; view.Leader != view.PeerID {
			delete(r.sizes, id)
		} else if size.applied != view.Applied && now >= size.nextMicros {
			bytes, done := r.l.store.MeasureSize(id, size.beganAt == 0)
			if size.beganAt == 0 {
				size.beganAt = view.Applied
			}
			if !done {
				r.sizes[id] = size
				return
			}
			rest := int64(min(bytes*restMicrosPerByte, restMicrosMax))
			r.sizes[id] = measuredSize{bytes: &bytes, applied: size.beganAt, nextMicros: now + rest}
			measured++
		}
		r.nextMeasured++
	}
}

// collect makes the next reports.
func (r *replicaReporter) collect() {
	all := make(replicaReports, len(r.last))
	next := &rpcpb.ReplicaReport{}
	for _, id := range r.l.store.RegionIDs() {
		view, _ := r.l.store.PeerStatus(id)
		if view.Uninitialized {
			continue
		}
		of := r.l.store.Region(id)
		*next = rpcpb.ReplicaReport{Region: of, Term: view.Term, LeaderStore: region.Peer(of, view.Leader).GetStoreId(), Commands: r.commands[id]}
		if view.Leader == view.PeerID {
			trouble := r.l.monitor.troubled[id]
			next.SizeBytes, next.SilentStores, next.BehindStores = r.sizes[id].bytes, slices.Clone(trouble.Down), slices.Clone(trouble.Receiving)
			for _, storeID := range trouble.Receiving {
				if trouble.Lags[storeID].Snapshots > 0 {
					next.SnapshotStores = append(next.SnapshotStores, storeID)
				}
			}
		}
		if all[id] = r.last[id]; !sameReport(all[id], next) {
			all[id], next = next, &rpcpb.ReplicaReport{}
		}
	}
	r.last = all
	clear(r.commands)
}

// sameReport takes a fraction of the time of proto.Equal. The store replaces a region that changes.
func sameReport(a, b *rpcpb.ReplicaReport) bool {
	return a != nil && a.Region == b.Region && a.Term == b.Term && a.LeaderStore == b.LeaderStore && a.Commands == b.Commands && a.SizeBytes == b.SizeBytes &&
		slices.Equal(a.SilentStores, b.SilentStores) && slices.Equal(a.BehindStores, b.BehindStores) && slices.Equal(a.SnapshotStores, b.SnapshotStores)
}

// update brings what a watcher has received up to date, as far as that fits into a response, and returns the changes.
func (sent replicaReports) update(now replicaReports) (changes *rpcpb.ReplicaChanges, complete bool) {
	changes = &rpcpb.ReplicaChanges{}
	for id := range sent {
		if now[id] == nil {
			changes.RemovedRegionIds = append(changes.RemovedRegionIds, id)
			delete(sent, id)
		}
	}
	bytes := 0
	for id, report := range now {
		if sent[id] == report {
			continue
		}
		if bytes > responseBytesMax {
			return changes, false
		}
		bytes += proto.Size(report)
		changes.Reports, sent[id] = append(changes.Reports, report), report
	}
	return changes, true
}
