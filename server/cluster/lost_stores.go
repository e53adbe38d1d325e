package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	"raftplay/server/internal/live/disk"
)

// Before a repair gives keys a new region, the operator declares the stores lost that had their majority. If those came back, they would
// serve the same keys with other values. So each surviving store replaces their disk ids in its roster by lostDisk. Rosters are exchanged
// before any raft message, and from there the mark reaches every store, including a lost one that returns. That one then keeps it, too.

// lostDisk marks a store that an operator has declared lost for good. No folder has this disk id.
const lostDisk = 6

const declaredLost = "an operator has declared it lost for good, and has repaired the cluster without it"

// lostStores returns their ids in ascending order.
func (r *roster) lostStores() (ids []uint64) {
	for _, s := range r.list() {
		if s.DiskID == lostDisk && s.StoreID != r.self.StoreID {
			ids = append(ids, s.StoreID)
		}
	}
	return ids
}

// isSelfLost reports whether this store has been told that it is lost. `raftplay recover` ends that, by clearing all addresses.
func (r *roster) isSelfLost() bool {
	self := r.stores[r.self.StoreID]
	return self.DiskID == lostDisk && self.Address != ""
}

// acceptLoss takes this store out of its cluster for good, whatever other lost stores say.
func (s *Store) acceptLoss() error {
	s.standing.mu.Lock()
	s.displace(new(declaredLost), true)
	s.standing.mu.Unlock()
	_, err := s.registry.update(func(r *roster) bool { return r.learn(disk.KnownStore{StoreID: s.cfg.StoreID, DiskID: lostDisk}) })
	return err
}

// DeclareLost makes server/internal/live/api serve repairs, together with Replicas and Rebuild.
func (n nodeService) DeclareLost(ctx context.Context, storeIDs []uint64) error {
	s := n.s
	// The streams of a machine that has failed stay open for some seconds longer than it is heard.
	for poll := time.Tick(100 * time.Millisecond); ; {
		for _, id := range append(s.receiver.Heard(), s.cfg.StoreID) {
			if slices.Contains(storeIDs, id) {
				return fmt.Errorf("S%d is not lost: S%d still hears from it", id, s.cfg.StoreID)
			}
		}
		if !slices.ContainsFunc(storeIDs, s.receiver.IsConnected) {
			break
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-poll:
		}
	}
	changed, err := s.registry.update(func(r *roster) (changed bool) {
		for _, id := range storeIDs {
			changed = r.learn(disk.KnownStore{StoreID: id, DiskID: lostDisk}) || changed
		}
		return changed
	})
	if changed {
		s.cfg.Logger.Warn("an operator has declared stores lost for good: they are refused from now on", "store", s.cfg.StoreID, "lost", storeIDs)
		s.transport.Announce()
	}
	return err
}

func (n nodeService) Replicas(ctx context.Context) ([]*raftserverpb.ReplicaState, error) {
	if err := n.s.refused(); err != nil {
		return nil, err
	}
	return n.s.node.Replicas(ctx)
}

func (n nodeService) Rebuild(ctx context.Context, order *raftserverpb.RebuildOrder) error {
	if err := n.s.refused(); err != nil {
		return err
	}
	return n.s.node.Rebuild(ctx, order)
}
