package client

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
	"raftplay/server/internal/live/health"
)

// questionsMax is how many regions are asked at a time for what their stores have in memory.
const questionsMax = 512

// regionSurvey finds the leaders of all regions. It asks only stores that answer, and all regions in each round, so that neither a silent
// store nor the number of regions without a leader adds to its time.
type regionSurvey struct {
	c      *Client
	stores map[uint64]StoreHealth
	// observed has the same stores, as package health sees them.
	observed map[uint64]health.Store
	// reads has the result of a read, as a func() error, for each leader and set of voters whose quorum is in doubt in this round.
	reads sync.Map
}

// surveyedRegion is a region, and what its members have said.
type surveyedRegion struct {
	*RegionHealth
	// next is the store to ask first.
	next uint64
	// leaderless has the members that know no leader, or only one that is down or has lost its quorum.
	leaderless []uint64
	// confirmed is set if a quorum has answered the leader just now.
	confirmed bool
}

// surveyRegions returns the known regions as their leaders see them.
func (c *Client) surveyRegions(ctx context.Context, stores []StoreHealth) []RegionHealth {
	s := &regionSurvey{c: c, stores: map[uint64]StoreHealth{}, observed: map[uint64]health.Store{}}
	for i, store := range observations(stores) {
		s.stores[store.ID], s.observed[store.ID] = stores[i], store
	}
	routes := c.regions.all()
	regions, all := make([]RegionHealth, len(routes)), make([]*surveyedRegion, len(routes))
	for i, route := range routes {
		regions[i].Region.Region = route.region
		all[i] = &surveyedRegion{RegionHealth: &regions[i], next: route.leader}
	}
	// A quarter of the time is left for findLags.
	if deadline, has := ctx.Deadline(); has {
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/4))
		defer cancel()
	}
	pending, began := slices.Clone(all), time.Now()
	for pause := c.cfg.BackoffMin; ; pause = min(2*pause, pollInterval) {
		s.reads.Clear()
		inParallel(len(pending), questionsMax, func(i int) { s.askMembers(ctx, pending[i]) })
		waited := time.Since(began)
		pending = slices.DeleteFunc(pending, func(r *surveyedRegion) bool { return r.HasLeader || waited >= s.patience(r) })
		if len(pending) == 0 || c.sleep(ctx, pause) != nil {
			break
		}
	}
	for _, r := range all {
		s.conclude(r)
	}
	return regions
}

// serves reports whether a store takes commands.
func (s *regionSurvey) serves(storeID uint64) bool { return s.stores[storeID].Load != nil }

func (s *regionSurvey) isOut(storeID uint64) bool {
	store, known := s.observed[storeID]
	return !known || store.IsOut()
}

func (s *regionSurvey) patience(r *surveyedRegion) time.Duration {
	if region.HasQuorum(r.Region.Region, s.serves) {
		return electionPatience
	}
	return quorumPatience
}

// askMembers asks the members of a region until one of them leads it.
func (s *regionSurvey) askMembers(ctx context.Context, r *surveyedRegion) {
	ids := []uint64{r.next}
	for _, member := range r.Region.Region.GetPeers() {
		ids = append(ids, member.GetStoreId())
	}
	for i := 0; i < len(ids) && !r.HasLeader && ctx.Err() == nil; i++ {
		id := ids[i]
		if !s.serves(id) || slices.Contains(ids[:i], id) {
			continue
		}
		status, err := s.c.askMember(ctx, id, r.Region.Region)
		if err != nil {
			continue
		}
		if newer := status.GetDetail().GetRegion(); newer != nil && region.CompareEpochs(newer, r.Region.Region) > 0 {
			r.Region.Region = newer
		}
		named := status.GetLeader().GetStoreId()
		if leads(status) && s.hasQuorum(ctx, r, status) {
			r.Region.Region, r.HasLeader, r.Status = status.GetDetail().GetRegion(), true, status
			s.c.regions.add(r.Region.Region, id, status.GetDetail().GetTerm())
			return
		}
		r.leaderless = slices.DeleteFunc(r.leaderless, func(other uint64) bool { return other == id })
		if named == 0 || named == id || s.isOut(named) || slices.Contains(r.leaderless, named) {
			r.leaderless = append(r.leaderless, id)
		} else {
			ids = slices.Insert(ids, i+1, named)
		}
	}
}

// hasQuorum reports whether a leader can serve. If too many voters are silent, either it has not noticed yet that it has lost its quorum, or
// only this client cannot reach them. A read shows which.
func (s *regionSurvey) hasQuorum(ctx context.Context, r *surveyedRegion, status *raftcmdpb.StatusResponse) bool {
	leader, of := status.GetDetail(), status.GetDetail().GetRegion()
	if region.HasQuorum(of, func(id uint64) bool { return s.serves(id) && silence(leader, id) == 0 }) {
		return true
	}
	read, _ := s.reads.LoadOrStore(fmt.Sprint(status.GetLeader().GetStoreId(), region.Voters(of)), sync.OnceValue(func() error {
		ctx, cancel := context.WithTimeout(ctx, quorumPatience)
		defer cancel()
		_, _, err := s.c.readRegion(ctx, byReadIndex(), of, smallRead(of, of.GetStartKey()))
		return err
	}))
	err := read.(func() error)()
	r.confirmed = err == nil || errors.Is(err, errRegionChanged)
	return r.confirmed
}

// conclude decides which members are down, and whether a region without a leader may have one that has not answered.
func (s *regionSurvey) conclude(r *surveyedRegion) {
	of := r.Region.Region
	if !r.HasLeader {
		r.Unknown = region.HasQuorum(of, func(id uint64) bool { return !s.isOut(id) && !slices.Contains(r.leaderless, id) })
		if r.Err = fmt.Errorf("region %d has no leader", of.GetId()); r.Unknown {
			r.Err = fmt.Errorf("no leader of region %d answered before the timeout", of.GetId())
			return
		}
	}
	for _, member := range of.GetPeers() {
		id := member.GetStoreId()
		store, known := s.stores[id]
		// The leader may be about to reach a store that has just started, and findLags waits for that.
		if store.Load.GetStarting() {
			continue
		}
		refuses := known && s.observed[id].IsDown()
		if isDown(id, known && store.Err == nil, refuses && !r.confirmed, r.Status.GetDetail()) || store.Facts.GetRefusal() != "" {
			r.Down = append(r.Down, id)
		}
	}
}

// askMember returns what one store knows about a region. Unlike Status, that neither wakes nor measures the region.
func (c *Client) askMember(ctx context.Context, storeID uint64, r *metapb.Region) (*raftcmdpb.StatusResponse, error) {
	status, err := c.askStore(ctx, storeID, r, raftcmdpb.StatusType_STATUS_TYPE_PEER)
	if isInvalid(err) { // The earliest stores do not know that question.
		status, err = c.askStore(ctx, storeID, r, raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL)
	}
	if refused, is := errors.AsType[*NotApplied](err); is && refused.StoreError.GetNotLeader() != nil {
		return &raftcmdpb.StatusResponse{Leader: refused.StoreError.GetNotLeader().GetLeader()}, nil
	}
	return status, err
}

// askStore sends a status command about a region to one store, once.
func (c *Client) askStore(ctx context.Context, storeID uint64, r *metapb.Region, kind raftcmdpb.StatusType) (*raftcmdpb.StatusResponse, error) {
	response, err := c.callStore(ctx, storeID, &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: r.GetId(), RegionEpoch: r.GetRegionEpoch()},
		Status: &raftcmdpb.StatusRequest{Type: kind},
	})
	if e := response.GetHeader().GetError(); e != nil {
		err = &NotApplied{StoreError: e, Cause: &storeError{e}}
	}
	return response.GetStatus(), err
}

// leads reports whether a status is from a region's leader, the only member that knows the progress of all.
func leads(status *raftcmdpb.StatusResponse) bool { return len(status.GetDetail().GetProgress()) > 0 }
