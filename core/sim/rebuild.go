package sim

import (
	"errors"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// Rebuild lets a store carry out an order of a repair (core/repair), and runs the world until it has. That is no action: no run can
// repeat it, and the checks would report it, because it breaks Raft's rules. The swarm does it at the end of a replay.
func (w *World) Rebuild(order *raftserverpb.RebuildOrder) error {
	m, err := w.runningStore(order.GetReplica().GetStoreId())
	if err != nil {
		return err
	}
	w.kept.isRebuilt = true
	isDone, err := false, errors.New("the store has not carried out the order")
	m.runGuarded(func() {
		m.store.Rebuild(order, func(result error) { isDone, err = true, result })
		m.processReady()
	})
	w.RunWhile(w.now+w.recoveryMicros(), func() bool { return !isDone })
	return err
}
