package sim

import (
	"fmt"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// A simulated store differs from a live one in its sizes, and in these optimizations, which would clutter the picture. A run may turn on
// any of them.
const (
	joinedMessages   = sessionpb.Optimization_OPTIMIZATION_JOINED_MESSAGES
	flowControl      = sessionpb.Optimization_OPTIMIZATION_FLOW_CONTROL
	writeBehind      = sessionpb.Optimization_OPTIMIZATION_WRITE_BEHIND
	compactionBySize = sessionpb.Optimization_OPTIMIZATION_COMPACTION_BY_SIZE
	snapshotWindow   = sessionpb.Optimization_OPTIMIZATION_SNAPSHOT_WINDOW
	snapshotTurns    = sessionpb.Optimization_OPTIMIZATION_SNAPSHOT_TURNS
	snapshotCopy     = sessionpb.Optimization_OPTIMIZATION_SNAPSHOT_COPY
	earlyResponses   = sessionpb.Optimization_OPTIMIZATION_EARLY_RESPONSES
	transportReports = sessionpb.Optimization_OPTIMIZATION_TRANSPORT_REPORTS
)

func validateOptimizations(listed []sessionpb.Optimization) error {
	for i, o := range listed {
		if !slices.Contains(sessionpb.Optimizations(), o) {
			return fmt.Errorf("unknown optimization %d", o)
		}
		if slices.Contains(listed[:i], o) {
			return fmt.Errorf("the optimization %s is listed twice", o)
		}
	}
	return nil
}

func (w *World) uses(o sessionpb.Optimization) bool {
	return w.config.Raft.Uses(o)
}

// optimizeLimits takes over the limits of a live store that belong to the run's optimizations.
func (w *World) optimizeLimits(l *store.Limits) {
	live := l.Live(l.SnapshotChunkBytes)
	if w.uses(flowControl) {
		l.MessageBytesMax = live.MessageBytesMax
		l.InflightBytesMax = live.InflightBytesMax
	}
	if w.uses(writeBehind) {
		l.WriteBehindBytesMax = live.WriteBehindBytesMax
	}
	if w.uses(compactionBySize) {
		l.LogBytesMax = live.LogBytesMax
	}
	if w.uses(snapshotWindow) {
		l.SnapshotWindowBytes = live.SnapshotWindowBytes
	}
	if w.uses(snapshotTurns) {
		l.SnapshotsReceivingMax = live.SnapshotsReceivingMax
	}
	if w.uses(snapshotCopy) {
		l.SnapshotBatchBytesMax = live.SnapshotBatchBytesMax
		l.SnapshotBytesMax = live.SnapshotBytesMax
	}
}

// reportLinks tells the store what a live transport would have noticed since the last tick.
func (m *machine) reportLinks() {
	for _, other := range m.w.machines {
		out, in := m.w.network.link(m.id, other.id), m.w.network.link(other.id, m.id)
		if out.broken {
			out.broken = false
			m.store.ReportUnreachable(other.id)
		}
		if !m.w.canReach(m.id, other.id) {
			continue
		}
		if out.sendingChunkUntil > m.w.now {
			m.store.ReportSnapshotTraffic(other.id, true)
		}
		if in.sendingChunkUntil > m.w.now {
			m.store.ReportSnapshotTraffic(other.id, false)
		}
	}
}

// hasConnectionTo is store.Config.CanReach. A crash closes a connection, and a live transport also notices a broken link.
func (m *machine) hasConnectionTo(storeID uint64) bool {
	return m.w.Store(storeID) != nil && (!m.w.uses(transportReports) || m.w.canReach(m.id, storeID))
}
