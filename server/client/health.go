package client

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/files/oserr"
	"raftplay/server/internal/live/health"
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
	// healthChecksMax is how many stores are asked at a time, or regions that their leaders have to measure.
	healthChecksMax = 64
	// assessmentTimeMax bounds one look of AwaitStoppable, so that a store that stays silent does not use up all its time.
	assessmentTimeMax = 15 * time.Second
)

// Health is Assess, after which the leaders measure their regions as far as there is time. The other sizes are estimates.
func (c *Client) Health(ctx context.Context) (*ClusterHealth, error) {
	h, err := c.Assess(ctx)
	if err != nil {
		return nil, err
	}
	ctx, cancel := withShare(ctx, 2, measureTimeMax)
	defer cancel()
	inParallel(len(h.Regions), healthChecksMax, func(i int) {
		if r := &h.Regions[i]; r.Status != nil && ctx.Err() == nil {
			status, _ := c.askStore(ctx, r.Status.GetLeader().GetStoreId(), r.Region.Region, raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL)
			if measured := status.GetDetail(); measured != nil {
				r.Status.Detail.SizeBytes = measured.GetSizeBytes()
			}
		}
	})
	return h, nil
}

// Assess asks every store and the leader of every region how they are, and lets package health judge that. It fails if no store answers or
// the client is refused. Everything else that is wrong is part of the result, and what cannot be asked before ctx's deadline is unknown.
// It wakes no region that hibernates.
func (c *Client) Assess(ctx context.Context) (*ClusterHealth, error) {
	h, err := c.assessOnce(ctx)
	if err == nil && len(health.Gaps(h.regions())) > 0 {
		// A region may have been split while the stores were asked.
		if again, err := c.assessOnce(ctx); err == nil {
			return again, nil
		}
	}
	return h, err
}

func (c *Client) assessOnce(ctx context.Context) (*ClusterHealth, error) {
	infos, err := c.awaitStores(ctx)
	if err != nil {
		return nil, err
	}
	h := &ClusterHealth{Stores: c.addLoads(ctx, infos)}
	h.Regions = c.surveyRegions(ctx, h.Stores)
	c.findLags(ctx, h.Regions)
	h.Report = health.Check(observations(h.Stores), h.regions())
	for i := range h.Stores {
		h.Stores[i].Retired = h.Report.Stores[h.Stores[i].ID].Retired
	}
	return h, nil
}

// observations returns what package health needs to know about the stores.
func observations(all []StoreHealth) (stores []health.Store) {
	for _, s := range all {
		observed := s.forJudging()
		observed.Starting = s.Load.GetStarting()
		observed.TimedOut = observed.TimedOut || s.Err == nil && s.Load == nil
		stores = append(stores, observed)
	}
	for i, s := range stores {
		// Connections end with a process, but outlast the beginning of a silence.
		stores[i].Reached = s.IsDown() && health.IsReached(s.ID, stores)
	}
	return stores
}

func (h *ClusterHealth) regions() (all []health.Region) {
	for _, r := range h.Regions {
		all = append(all, r.Region)
	}
	return all
}

func (s StoreInfo) forJudging() health.Store {
	return health.Store{
		ID: s.ID, Version: s.Version, Problems: s.Problems, Facts: s.Facts,
		Answers: s.Err == nil, TimedOut: isTimeout(s.Err), Unreachable: s.Err != nil && !isRefusal(s.Err), Lost: errors.Is(s.Err, errLost),
	}
}

// isRefusal reports whether an error shows that a store does not listen at its address.
func isRefusal(err error) bool {
	_, isTaken := errors.AsType[addressTakenError](err)
	return isTaken || errors.Is(err, errLost) || oserr.IsRefusal(err)
}

// addressTakenError means that another store has answered at the address.
type addressTakenError struct{ error }

// UnreachableStore returns what follows from the error of a connection to a store.
func UnreachableStore(id uint64, err error) health.Store {
	info := StoreInfo{ID: id}
	info.describe(nil, err)
	return info.forJudging()
}

// withShare returns a context that ends after one part in divisor of the time that ctx has left, and after limit at the latest. Each step of
// an assessment gets such a share, so that a silent store leaves time to ask the others.
func withShare(ctx context.Context, divisor int, limit time.Duration) (context.Context, context.CancelFunc) {
	if deadline, has := ctx.Deadline(); has {
		limit = min(limit, time.Until(deadline)/time.Duration(divisor))
	}
	return context.WithTimeout(ctx, limit)
}

// awaitStores is Stores with more time for those that are slower than the others, unless they are retired.
func (c *Client) awaitStores(ctx context.Context) ([]StoreInfo, error) {
	infos, err := c.Stores(ctx)
	if err != nil {
		return nil, err
	}
	regions := c.knownRegions()
	// A store that is in no known region may have one that is still unknown.
	lacksRegions := !c.regions.coverAllKeys()
	var awaited []*StoreInfo
	for i, s := range infos {
		// An empty store that another one reaches is new, and may be about to get replicas.
		isReached := slices.ContainsFunc(infos, func(other StoreInfo) bool { return other.Err == nil && health.Reaches(other.Facts, s.ID) })
		if s.Err != nil && (isReached || lacksRegions || !health.IsRetired(s.forJudging(), regions)) {
			awaited = append(awaited, &infos[i])
		}
	}
	ctx, cancel := withShare(ctx, 3, c.cfg.ConnectTimeout)
	defer cancel()
	inParallel(len(awaited), healthChecksMax, func(i int) { c.awaitDescription(ctx, awaited[i]) })
	return infos, nil
}

// knownRegions returns the regions as the stores have described them, without asking their leaders.
func (c *Client) knownRegions() (regions []health.Region) {
	for _, route := range c.regions.all() {
		regions = append(regions, health.Region{Region: route.region, HasLeader: route.leader != 0})
	}
	return regions
}

// judgeStores returns what the stores can take, by id. Whether they are needed takes an assessment.
func (c *Client) judgeStores(infos []StoreInfo) map[uint64]health.Verdict {
	var stores []health.Store
	for _, s := range infos {
		stores = append(stores, s.forJudging())
	}
	return health.Check(stores, c.knownRegions()).Stores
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

// addLoads asks the stores that answer for their load.
func (c *Client) addLoads(ctx context.Context, infos []StoreInfo) []StoreHealth {
	ctx, cancel := withShare(ctx, 3, c.cfg.AttemptTimeout+storeReplyGrace)
	defer cancel()
	stores := make([]StoreHealth, len(infos))
	inParallel(len(infos), healthChecksMax, func(i int) {
		s := &stores[i]
		if s.StoreInfo = infos[i]; s.Err != nil {
			return
		}
		var err error
		// With problems, it describes itself, but its disk hangs or the others refuse it.
		if s.Load, err = c.StoreStats(ctx, s.ID); len(s.Problems) == 0 {
			s.Err = err
		}
	})
	return stores
}

// AwaitStoppable waits until each region with a voter on a store has a majority of other voters that have answered, have caught up and reach
// each other. If ctx ends first, the error says why the store is needed.
func (c *Client) AwaitStoppable(ctx context.Context, storeID uint64) error {
	var reason error
	for {
		looking, cancel := context.WithTimeout(ctx, assessmentTimeMax)
		h, err := c.Assess(looking)
		cancel()
		if err == nil {
			err = h.needs(storeID)
		}
		if err == nil || isPermanent(err) {
			return err
		}
		// A look with little time left only finds that time is short.
		if deadline, has := ctx.Deadline(); reason == nil || ctx.Err() == nil && (!has || time.Until(deadline) > health.NormalLag) {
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
	if reason := h.Report.Stores[storeID].Needed; reason != "" {
		return errors.New(reason)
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
