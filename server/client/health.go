package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/health"
	"raftplay/server/internal/words"
)

// ClusterHealth is the state of a cluster with the stores and regions that it follows from.
type ClusterHealth struct {
	health.Report
	Stores  []StoreHealth
	Regions []RegionHealth // in key order
}

// StoreHealth is a store and its load, which is only known if the store answers.
type StoreHealth struct {
	StoreInfo
	Load *raftcmdpb.StoreStats
	// Retired: the store does not answer, and no region needs it any more.
	Retired bool
}

// RegionHealth is a region as its leader sees it or, without a leader, as the other stores do.
type RegionHealth struct {
	health.Region
	Status *raftcmdpb.StatusResponse // of the leader, or nil
	Err    error                     // why there is no status, or nil
}

const (
	// electionPatience is how long a region may take to elect a leader before it counts as one without.
	electionPatience = 3 * time.Second
	// quorumPatience is the same for a region whose voters do not answer: it may still have a leader that reaches them.
	quorumPatience = time.Second
	// silencePatience is how long a leader may have heard nothing from a store that answers this client before it counts as down at once.
	silencePatience = 5 * time.Second
	// pollInterval is the longest pause between two looks at a replica that is catching up.
	pollInterval = 200 * time.Millisecond
	// healthChecksMax is how many stores or regions are asked at a time.
	healthChecksMax = 64
)

// Health asks every store and the leader of every region how they are. It fails if no store answers or the client is refused. Everything else
// that is wrong is part of the result.
func (c *Client) Health(ctx context.Context) (*ClusterHealth, error) {
	infos, err := c.Stores(ctx)
	if err == nil && !c.regions.coverAllKeys() {
		infos, err = c.Stores(ctx) // a region may have been split while the stores described theirs
	}
	if err != nil {
		return nil, err
	}
	h := &ClusterHealth{Stores: make([]StoreHealth, len(infos))}
	inParallel(len(infos), healthChecksMax, func(i int) { h.Stores[i] = c.storeHealth(ctx, infos[i]) })
	answers, refuses, starting := map[uint64]bool{}, map[uint64]bool{}, map[uint64]bool{}
	var stores []health.Store
	for _, s := range h.Stores {
		answers[s.ID], starting[s.ID] = s.Err == nil, s.Load.GetStarting()
		refuses[s.ID] = s.Err != nil && strings.Contains(s.Err.Error(), "connection refused") // gRPC keeps only the text
		stores = append(stores, health.Store{ID: s.ID, Version: s.Release(), Answers: s.Err == nil, Problems: s.Problems})
	}
	routes := c.regions.all()
	h.Regions = make([]RegionHealth, len(routes))
	inParallel(len(routes), healthChecksMax, func(i int) { h.Regions[i] = c.regionHealth(ctx, routes[i].region, answers, refuses, starting) })
	c.findLags(ctx, h.Regions)
	var regions []health.Region
	for _, r := range h.Regions {
		regions = append(regions, r.Region)
	}
	for i := range h.Stores {
		h.Stores[i].Retired = health.IsRetired(stores[i], regions)
	}
	h.Report = health.Check(stores, regions)
	return h, nil
}

// inParallel calls do for 0 to n-1, for some at a time.
func inParallel(n, atOnce int, do func(i int)) {
	var work sync.WaitGroup
	slots := make(chan struct{}, atOnce)
	for i := range n {
		slots <- struct{}{}
		work.Go(func() {
			defer func() { <-slots }()
			do(i)
		})
	}
	work.Wait()
}

// storeHealth asks a store for its load.
func (c *Client) storeHealth(ctx context.Context, info StoreInfo) StoreHealth {
	c.awaitDescription(ctx, &info)
	s := StoreHealth{StoreInfo: info}
	if s.Err == nil {
		s.Load, s.Err = c.StoreStats(ctx, s.ID)
	}
	if s.Err != nil && len(s.Problems) > 0 {
		s.Err = nil // It describes itself, but its disk hangs or the others refuse it.
	}
	return s
}

// regionHealth asks a region's leader for the region's state.
func (c *Client) regionHealth(ctx context.Context, r *metapb.Region, answers, refuses, starting map[uint64]bool) RegionHealth {
	patience := quorumPatience
	if region.HasQuorum(r, func(id uint64) bool { return answers[id] }) {
		patience = electionPatience
	}
	asking, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	status, err := c.Status(asking, r.GetId())
	leader := status.GetDetail()
	if err == nil {
		r = leader.GetRegion()
	}
	isSilent := func(id uint64) bool { return !answers[id] || silence(leader, id) > 0 }
	if _, needed, _ := health.LostVoters(r, isSilent); err == nil && needed > 0 {
		// Either the leader has not noticed yet that it has lost its quorum, or only this client cannot reach the others. A read shows which.
		_, _, failed := c.readRegion(asking, &raftcmdpb.RequestHeader{ReadMode: raftcmdpb.ReadMode_READ_MODE_READ_INDEX}, r,
			&raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: r.GetStartKey()}}})
		if failed == nil || errors.Is(failed, errRegionChanged) {
			refuses = nil
		} else {
			leader, status, err = nil, nil, failed
		}
	}
	h := RegionHealth{Region: health.Region{Region: r, HasLeader: err == nil}, Status: status, Err: err}
	for _, member := range r.GetPeers() {
		// The leader may be about to reach a store that has just started, and findLags waits for that.
		if id := member.GetStoreId(); !starting[id] && isDown(id, answers[id], refuses[id], leader) {
			h.Down = append(h.Down, id)
		}
	}
	return h
}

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
		inParallel(len(doubtful), healthChecksMax, func(i int) {
			if status, err := c.Status(ctx, doubtful[i].Region.Region.GetId()); err == nil {
				doubtful[i].Status = status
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
		} else if c.paces[id].Behind {
			c.AddLag(id, health.LagOf(leader, member))
		}
	}
}

// AwaitStoppable waits until each region with a voter on a store has a majority of other voters that work and have caught up. If ctx ends
// first, the error says why the store is needed.
func (c *Client) AwaitStoppable(ctx context.Context, storeID uint64) error {
	var reason error
	for {
		h, err := c.Health(ctx)
		if err == nil {
			err = h.needs(storeID)
		}
		if err == nil || isPermanent(err) {
			return err
		}
		// A check that was cut short finds problems that do not exist.
		if deadline, has := ctx.Deadline(); reason == nil || ctx.Err() == nil && (!has || time.Now().Before(deadline)) {
			reason = err
		}
		if c.sleep(ctx, c.cfg.BackoffMax) != nil {
			return reason
		}
	}
}

// needs returns why the cluster cannot do without a store, or nil.
func (h *ClusterHealth) needs(storeID uint64) error {
	if h.State == health.Unavailable {
		return errors.New(h.Summary)
	}
	loads := map[uint64]*raftcmdpb.StoreStats{}
	for _, s := range h.Stores {
		loads[s.ID] = s.Load
	}
	for _, r := range h.Regions {
		var reasons []string
		lost := map[uint64]bool{}
		for _, member := range r.Region.Region.GetPeers() {
			id := member.GetStoreId()
			switch lag, behind := r.Lags[id]; {
			case id == storeID || member.GetRole() == metapb.PeerRole_PEER_ROLE_LEARNER:
			case loads[id] == nil || slices.Contains(r.Down, id) || silence(r.Status.GetDetail(), id) > 0:
				reasons = append(reasons, fmt.Sprintf("S%d is down or cut off", id))
			case behind:
				reasons = append(reasons, fmt.Sprintf("S%d lacks %v", id, lag))
			case loads[id].GetStarting():
				reasons = append(reasons, fmt.Sprintf("S%d has not caught up since it started", id))
			default:
				continue
			}
			lost[id] = true
		}
		if down, _, _ := health.LostVoters(r.Region.Region, func(id uint64) bool { return lost[id] }); slices.Contains(down, storeID) {
			return fmt.Errorf("region %d needs it for a majority, because %s", r.Region.Region.GetId(), cmp.Or(words.List(reasons), "it has fewer than 3 voters"))
		}
	}
	return nil
}

// isDown reports whether a store's replica does not work. The region's leader knows that best, but notices a crash late. Without a leader, it
// depends on whether the store answers this client.
func isDown(storeID uint64, answers, refuses bool, leader *raftcmdpb.RegionDetail) bool {
	switch {
	case leader == nil:
		return !answers
	case answers:
		return silence(leader, storeID) > silencePatience
	}
	return refuses || silence(leader, storeID) > 0
}

// silence returns how long a region's leader has not heard from a store, or 0 if that is less than an election timeout.
func silence(leader *raftcmdpb.RegionDetail, storeID uint64) time.Duration {
	for _, down := range leader.GetDownPeers() {
		if down.GetPeer().GetStoreId() == storeID {
			return time.Duration(down.GetDownMicros()) * time.Microsecond
		}
	}
	return 0
}
