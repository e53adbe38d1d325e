package node

import (
	"context"

	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// Replicas returns all peers and tombstones of the store.
func (n *Node) Replicas(ctx context.Context) ([]*raftserverpb.ReplicaState, error) {
	var replicas []*raftserverpb.ReplicaState
	err := n.awaitOnLoop(ctx, func(l *loop, done func(error)) {
		var err error
		replicas, err = l.store.Replicas()
		done(err)
	})
	if err != nil {
		return nil, err
	}
	return replicas, nil
}

// Rebuild carries out an order of a repair, and returns once the result is durable.
func (n *Node) Rebuild(ctx context.Context, order *raftserverpb.RebuildOrder) error {
	return n.awaitOnLoop(ctx, func(l *loop, done func(error)) {
		l.store.Rebuild(order, func(err error) {
			if err == nil {
				l.description = nil
				n.log.Warn("an operator has repaired a region", "region", order.GetReplica().GetRegion().GetId(),
					"lastIndex", order.GetReplica().GetLastIndex(), "newRegions", len(order.GetRegions()))
			}
			done(err)
		})
	})
}

// awaitOnLoop lets the loop begin some work, and waits until that calls done.
func (n *Node) awaitOnLoop(ctx context.Context, begin func(l *loop, done func(error))) error {
	result := make(chan error, 1)
	n.waitToRunOnLoop(func(l *loop) {
		if l != nil {
			begin(l, func(err error) { result <- err })
		}
	})
	select {
	case err := <-result:
		return err
	case <-n.done:
		return ErrStopped
	case <-ctx.Done():
		return ctx.Err()
	}
}
