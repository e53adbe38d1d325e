package client

import (
	"context"
	"slices"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/internal/live/health"
)

// findLags finds the replicas that are behind. One status cannot tell them from those of a busy region, nor a store that is cut off from
// one on a busy machine. So it asks the leaders again while there is doubt, for at most a normal lag.
func (c *Client) findLags(ctx context.Context, regions []RegionHealth) {
	ctx, cancel := context.WithTimeout(ctx, health.NormalLag)
	defer cancel()
	began := time.Now()
	checks := make([]lagCheck, len(regions))
	var doubtful []*lagCheck
	for i := range regions {
		checks[i] = lagCheck{RegionHealth: &regions[i], paces: map[uint64]health.Pace{}}
		doubtful = append(doubtful, &checks[i])
	}
	for pause := c.cfg.BackoffMin; ; pause = min(2*pause, pollInterval) {
		doubtful = slices.DeleteFunc(doubtful, func(check *lagCheck) bool { return check.observe(min(time.Since(began), health.NormalLag)) })
		if len(doubtful) == 0 || c.sleep(ctx, pause) != nil {
			break
		}
		inParallel(len(doubtful), questionsMax, func(i int) {
			check := doubtful[i]
			status, _ := c.askMember(ctx, check.Status.GetLeader().GetStoreId(), check.Region.Region)
			if named := status.GetLeader().GetStoreId(); named != 0 && !leads(status) {
				status, _ = c.askMember(ctx, named, check.Region.Region)
			}
			if leads(status) {
				check.Status = status
			}
		})
	}
	for i := range checks {
		checks[i].conclude()
	}
}

// lagCheck follows the members of a region. Each counts as behind until it has shown that it is not.
type lagCheck struct {
	*RegionHealth
	paces map[uint64]health.Pace // by store
}

// members yields the members that are not known to be down, by store.
func (c *lagCheck) members(yield func(uint64, *raftcmdpb.PeerProgress) bool) {
	for _, member := range c.Status.GetDetail().GetProgress() {
		id := region.Peer(c.Region.Region, member.GetPeerId()).GetStoreId()
		if id != 0 && id != c.Status.GetLeader().GetStoreId() && !slices.Contains(c.Down, id) && !yield(id, member) {
			return
		}
	}
}

// observe takes the latest status, and reports whether it leaves no doubt.
func (c *lagCheck) observe(now time.Duration) (certain bool) {
	leader, certain := c.Status.GetDetail(), true
	for id, member := range c.members {
		pace, seen := c.paces[id]
		pace.Behind = pace.Behind || !seen
		pace.ObserveMember(now, leader, member)
		c.paces[id] = pace
		confirmed := health.BacklogOf(leader, member.GetPeerId()).GetBehind() || health.LagOf(leader, member).Snapshots > 0
		certain = certain && silence(leader, id) == 0 && (!pace.Behind || confirmed)
	}
	return certain
}

func (c *lagCheck) conclude() {
	leader := c.Status.GetDetail()
	for id, member := range c.members {
		if silence(leader, id) > health.NormalLag {
			c.Down = append(c.Down, id)
			continue
		}
		if silence(leader, id) > 0 {
			c.Silent = append(c.Silent, id)
		}
		if c.paces[id].Behind {
			c.AddLag(id, health.LagOf(leader, member))
		}
	}
}
