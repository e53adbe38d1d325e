package sim

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// CatchUp checks that a cluster without faults gets all its replicas back: every region has a leader, and every member applies all that is
// committed. Recovery cannot see a replica that is lost for good, as long as the others are a quorum.
type CatchUp struct {
	w                *World
	deadline, lookAt int64
	lagging          []string
	copied           SnapshotProgress
}

// StartCatchUp ends all faults and workloads, and starts the check. It changes the world: use a copy to leave the original alone.
func (w *World) StartCatchUp() (*CatchUp, error) {
	for _, action := range []proto.Message{&sessionpb.Heal{}, &sessionpb.SetWorkloads{}} {
		if _, err := w.Act(NewAction(action)); err != nil {
			return nil, err
		}
	}
	// Messages that were held until now may still do harm.
	lookAt := w.now + w.electionMicros()
	return &CatchUp{w: w, deadline: w.now + w.recoveryMicros(), lookAt: lookAt, copied: SnapshotProgress{}}, nil
}

// Next does one step. It returns false when every member has caught up or the time is up.
func (c *CatchUp) Next() (more bool) {
	w := c.w
	if due, ok := w.NextDue(); ok && due <= c.lookAt {
		return w.Step()
	}
	c.lookAt += w.electionMicros()
	c.lagging = nil
	for _, r := range w.newestRegions() {
		c.lagging = append(c.lagging, w.laggingMembers(r)...)
	}
	if c.copied.Grows(w) {
		c.deadline = w.now + w.recoveryMicros()
	}
	return len(c.lagging) > 0 && c.lookAt <= c.deadline
}

// Lagging returns a clause for each member that has not caught up, after Next has returned false.
func (c *CatchUp) Lagging() []string { return c.lagging }

// SnapshotProgress has the most bytes that a snapshot has brought to each peer. A check of liveness starts its time limit again while
// that grows, because a large region may take any time.
type SnapshotProgress map[uint64]uint64

// Grows reports whether a snapshot has come further than at any earlier call.
func (p SnapshotProgress) Grows(w *World) (hasGrown bool) {
	for _, m := range w.machines {
		if m.store == nil {
			continue
		}
		for _, sent := range m.store.OutgoingSnapshots() {
			if to := sent.To.GetId(); sent.BytesDone > p[to] {
				p[to] = sent.BytesDone
				hasGrown = true
			}
		}
	}
	return hasGrown
}

func (w *World) laggingMembers(r *metapb.Region) (lagging []string) {
	regionID := r.GetId()
	leader := w.Store(w.LeaderOf(regionID))
	if leader == nil {
		return []string{fmt.Sprintf("region %d stays without a leader", regionID)}
	}
	led, _ := leader.PeerStatus(regionID)
	for _, member := range r.GetPeers() {
		storeID := member.GetStoreId()
		s := w.Store(storeID)
		if s == nil {
			lagging = append(lagging, fmt.Sprintf("S%d is a member of region %d, but cannot run", storeID, regionID))
			continue
		}
		switch own, _ := s.PeerStatus(regionID); {
		case own.PeerID != member.GetId() || own.Uninitialized:
			lagging = append(lagging, fmt.Sprintf("S%d is a member of region %d, but gets no replica of it", storeID, regionID))
		case own.Applied != led.LastIndex:
			lagging = append(lagging, fmt.Sprintf("S%d stays at entry %d of region %d, while the leader is at entry %d",
				storeID, own.Applied, regionID, led.LastIndex))
		}
	}
	return lagging
}
