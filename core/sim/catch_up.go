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
	// copied has the most that a snapshot has brought to each peer. The time limit starts again while that grows, because a large region
	// may take any time.
	copied map[uint64]uint64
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
	return &CatchUp{w: w, deadline: w.now + w.recoveryMicros(), lookAt: lookAt, copied: map[uint64]uint64{}}, nil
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
	c.allowForSnapshots()
	return len(c.lagging) > 0 && c.lookAt <= c.deadline
}

// Lagging returns a clause for each member that has not caught up, after Next has returned false.
func (c *CatchUp) Lagging() []string { return c.lagging }

func (c *CatchUp) allowForSnapshots() {
	for _, m := range c.w.machines {
		if m.store == nil {
			continue
		}
		for _, sent := range m.store.OutgoingSnapshots() {
			if to := sent.To.GetId(); sent.BytesDone > c.copied[to] {
				c.copied[to] = sent.BytesDone
				c.deadline = c.w.now + c.w.recoveryMicros()
			}
		}
	}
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
