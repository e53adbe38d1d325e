package gateway

import (
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/wait"
)

// attendanceInterval is how often a watch checks that the load still has an operator.
const attendanceInterval = 250 * time.Millisecond

// setWorkloads replaces the load. The caller holds g.operating.
func (g *Gateway) setWorkloads(w *watch, workloads []*sessionpb.Workload) error {
	if err := g.cfg.Load.Set(workloads); err != nil {
		return err
	}
	settings := g.copySettings()
	settings.Workloads = workloads
	g.publishSettings(w, settings)
	return nil
}

func (g *Gateway) hasLoad() bool { return len(g.settings.Load().GetWorkloads()) > 0 }

// stopUnattendedLoad stops the load whenever no operator has been there for LoadLinger, until the watch ends.
func (w *watch) stopUnattendedLoad() {
	g := w.g
	for wait.Sleep(w.ctx, attendanceInterval) {
		if !g.hasLoad() || g.isAttended() {
			continue
		}
		g.operating.Lock()
		// An operator may have come, and started another load, while an action held the lock.
		if !g.isAttended() && g.setWorkloads(w, nil) == nil {
			g.log.Info("the load has stopped, because no operator is left")
		}
		g.operating.Unlock()
	}
}

// isAttended reports whether an operator is attached, or has only just left.
func (g *Gateway) isAttended() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.operators > 0 || g.cfg.Now().Sub(g.operatorLeftAt) < g.limits.LoadLinger
}
