// Package balance spreads the replicas and leaders of a cluster over its stores, for the simulation and for live clusters alike. It
// does no I/O and has no clock.
//
// [NewPlan] is a pure function from a [Cluster] to moves. A [Task] turns the moves of one region into commands. A [Balancer] decides
// when to plan, to wait and to give up. See docs/decisions/membership-changes.md.
package balance

import (
	"cmp"
	"fmt"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

// Plan is what makes a cluster balanced.
type Plan struct {
	// Moves are grouped by region. Those of one region must be made in their order.
	Moves []*sessionpb.BalanceMove
	Notes []*sessionpb.BalanceNote
	// Even means that afterwards, the stores that take part differ by at most one in replicas and in leaders.
	Even bool
	// SingleReplicas is the number of regions with one voter, if the plan spreads those, or leaves them so although there are stores for three.
	SingleReplicas int
}

// InvalidRequest is the error for a request that names the wrong stores.
type InvalidRequest struct{ reason string }

func (e *InvalidRequest) Error() string { return e.reason }

const (
	moveReplica = sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_REPLICA
	moveLeader  = sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_LEADER
	moveUndo    = sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_UNDO
	moveAdd     = sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_ADD
	moveRemove  = sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_REMOVE

	// moveOverheadBytes is added to the size of each region, so that moving an empty one is not free.
	moveOverheadBytes = 1 << 10
)

// NewPlan makes the numbers of replicas as even as possible while copying the least data. It then does the same for leaders, with the
// fewest transfers. Moves that were begun earlier are finished or, if that is not possible, undone. Regions in trouble and the learners
// of operators count for their stores, but stay where they are. No store gets more than it has room for.
func NewPlan(c Cluster, request *sessionpb.Balance) (*Plan, error) {
	// Each round gives at least one more store a quota.
	for limited := (quotas{}); ; {
		p := &planner{numbers: map[uint64]int{}, voters: int(request.GetVoters()), quotas: limited}
		if err := p.plan(c, request); err != nil {
			return nil, err
		}
		if !p.limitOverfilledStores() {
			return &p.Plan, nil
		}
	}
}

type planner struct {
	Plan
	stores            []plannedStore
	numbers           map[uint64]int // by id: the position in stores
	replicas, leaders spread
	voters            int // of each region; 0: as many as it has
	quotas            quotas
}

func (p *planner) plan(c Cluster, request *sessionpb.Balance) error {
	if err := p.addStores(c, request); err != nil {
		return err
	}
	regions := make([]placement, len(c.Regions))
	p.replicas.items, p.leaders.items = make([]*item, 0, len(regions)), make([]*item, 0, len(regions))
	fewest := 0
	for i, r := range c.Regions {
		regions[i] = p.addReplicas(r)
		if err := p.checkStoreCount(&regions[i]); err != nil {
			return err
		}
		if n := regions[i].needs; i == 0 || n < fewest {
			fewest = n
		}
	}
	if fewest > len(p.replicas.open) {
		return p.tooFewStores(&regions[0], len(p.replicas.open))
	}
	p.replicas.solve()
	for i := range regions {
		p.addLeader(&regions[i])
	}
	p.leaders.solve()
	for i := range regions {
		p.addMoves(&regions[i])
	}
	p.liftRestrictions()
	p.Even = p.replicas.isEven() && p.leaders.isEven()
	p.countSingleReplicas(regions)
	return nil
}

type plannedStore struct {
	Store
	inUse    bool // it has a voter, or is about to
	draining bool
}

func (s *plannedStore) isOpen() bool { return s.excluded == none && !s.draining }

// placement is where a region's voters and its leader are, and where they go.
type placement struct {
	Region
	begun          *sessionpb.BalanceMove // finishes or undoes an earlier move; voters.home is the result
	voters, leader item
	needs          int // voters
	fixed          bool
}

func (p *planner) store(id uint64) *plannedStore {
	number, known := p.numbers[id]
	if !known {
		number, p.numbers[id] = len(p.stores), len(p.stores)
		p.stores = append(p.stores, plannedStore{Store: Store{ID: id}})
	}
	return &p.stores[number]
}

func (p *planner) note(why reason, storeID uint64, regionIDs ...uint64) {
	for _, n := range p.Notes {
		if n.Reason == why && n.StoreId == storeID {
			n.RegionIds = append(n.RegionIds, regionIDs...)
			return
		}
	}
	p.Notes = append(p.Notes, &sessionpb.BalanceNote{Reason: why, StoreId: storeID, RegionIds: regionIDs})
}

// addStores decides which stores take part.
func (p *planner) addStores(c Cluster, request *sessionpb.Balance) error {
	for _, s := range c.Stores {
		p.store(s.ID).Store = s
	}
	for _, r := range c.Regions {
		for _, member := range r.Region.GetPeers() {
			s := p.store(member.GetStoreId())
			s.inUse = s.inUse || !isOperators(member)
		}
		for _, id := range r.Region.GetDrainedStores() {
			p.store(id).Drained = true
		}
	}
	with, without := request.GetWithStoreIds(), request.GetWithoutStoreIds()
	for _, id := range slices.Concat(with, without) {
		if _, known := p.numbers[id]; !known {
			return &InvalidRequest{fmt.Sprintf("the cluster has no store S%d", id)}
		}
		if slices.Contains(with, id) && slices.Contains(without, id) {
			return &InvalidRequest{fmt.Sprintf("S%d cannot be both filled and emptied", id)}
		}
	}
	p.replicas.loads = make([]int64, len(p.stores))
	for number := range p.stores {
		s := &p.stores[number]
		retired := s.Drained && !s.inUse && !slices.Contains(with, s.ID)
		if retired {
			s.excluded = storeDrained
		} else if !s.Up {
			s.excluded = storeDown
		}
		switch s.draining = slices.Contains(without, s.ID); {
		case s.draining:
			p.replicas.loads[number] = overload
		case s.isOpen():
			p.replicas.open = append(p.replicas.open, number)
		default:
			p.replicas.loads[number] = -overload
			if s.Up || !retired {
				p.note(s.excluded, s.ID)
			}
		}
	}
	p.leaders.loads = slices.Clone(p.replicas.loads)
	p.addRestrictions()
	return nil
}

// trouble returns why a region must be left alone, if so, and the store that is the cause.
func (p *planner) trouble(r Region) (reason, uint64) {
	leader := r.Status.GetDetail()
	switch {
	case leader == nil:
		return noLeader, 0
	case r.stuck:
		return stuck, 0
	case isJointForOthers(r.Region):
		return changing, 0
	}
	surplus := p.surplus(r.Region)
	for _, member := range r.Region.GetPeers() {
		s := p.store(member.GetStoreId())
		down := !s.Up || s.excluded == storeDown || s.excluded == storeRestarted || silence(leader, member) > 0
		switch {
		case isOperators(member) && !down && isBehind(leader, member):
			return changing, 0 // this is how a replacement begins
		case isLearner(member) || s.draining:
		case !s.Up && surplus > 0:
			surplus-- // it is the first to go
		case down:
			return voterDown, s.ID
		case isBehind(leader, member):
			return voterBehind, s.ID
		}
	}
	return none, 0
}

// begunMove returns the move that finishes or undoes the one that a region is in, or nil.
func (p *planner) begunMove(r Region) *sessionpb.BalanceMove {
	to := arriving(r.Region)
	if to == nil {
		return nil
	}
	m := &sessionpb.BalanceMove{Kind: moveReplica, RegionId: r.Region.GetId(), FromStore: to.GetMovesFromStore(), ToStore: to.GetStoreId()}
	needed := isVoter(region.PeerOn(r.Region, m.FromStore))
	if isAdded(to) {
		m.Kind, m.FromStore, needed = moveAdd, 0, countVoters(r.Region) < p.voters
	}
	leader, destination := r.Status.GetDetail(), p.store(m.ToStore)
	switch {
	case !isLearner(to):
	case !needed || !destination.isOpen() || silence(leader, to) > region.UnreachableMicrosMax:
		m.Kind = moveUndo
	case isBehind(leader, to) && !destination.hasRoomFor(leader.GetSizeBytes()):
		m.Kind = moveUndo
	default:
		m.SizeBytes = leader.GetSizeBytes()
	}
	return m
}

// addReplicas counts a region's replicas as they are after a begun move.
func (p *planner) addReplicas(r Region) placement {
	why, storeID := p.trouble(r)
	place := placement{Region: r, begun: p.begunMove(r), fixed: why != none}
	gone := place.begun.GetFromStore()
	if place.begun.GetKind() == moveUndo {
		gone = place.begun.GetToStore()
	}
	voters := item{
		home: make([]int, 0, 2*len(r.Region.GetPeers())), price: int64(r.Status.GetDetail().GetSizeBytes()) + moveOverheadBytes, allowed: p.replicas.open}
	for _, member := range r.Region.GetPeers() {
		switch id, number := member.GetStoreId(), p.numbers[member.GetStoreId()]; {
		case id == gone:
		case isLearner(member) && id != place.begun.GetToStore():
			p.note(keepsLearner, id, r.Region.GetId())
			p.replicas.loads[number]++
			voters.allowed = except(voters.allowed, []int{number})
		case member.GetRole() != metapb.PeerRole_PEER_ROLE_LEAVING_VOTER:
			voters.home = append(voters.home, number)
		}
	}
	voters.allowed = p.withoutFullStores(&voters, r.Region.GetId())
	voters.at = append(voters.home[len(voters.home):], voters.home...)
	place.needs = cmp.Or(p.voters, len(voters.home))
	if !place.fixed {
		p.resize(&voters, place.needs)
	}
	place.voters = voters
	if place.fixed {
		p.note(why, storeID, r.Region.GetId())
		voters.allowed = nil
	}
	if why == noLeader || why == stuck || isJointForOthers(r.Region) {
		place.begun = nil
	}
	p.replicas.add(&voters) // it shares at with place.voters
	return place
}

// except returns the stores that are not among the others.
func except(stores, others []int) []int {
	return slices.DeleteFunc(slices.Clone(stores), func(s int) bool { return slices.Contains(others, s) })
}

// addLeader counts a region's leader. If its replica moves, any voter is as good as another.
func (p *planner) addLeader(r *placement) {
	if r.Status == nil {
		return
	}
	it := &r.leader
	it.allowed = make([]int, 0, len(r.voters.at))
	it.home, it.price = []int{p.numbers[r.Status.GetLeader().GetStoreId()]}, 1
	for _, number := range r.voters.at {
		if p.stores[number].mayLead() && !r.fixed {
			it.allowed = append(it.allowed, number)
		}
	}
	slices.Sort(it.allowed)
	at := it.home[0]
	switch {
	case r.fixed || slices.Contains(r.voters.at, at):
	case len(it.allowed) > 0:
		at = p.leaders.emptiest(it)
	default:
		at = r.voters.at[0] // none of them should lead, but one has to
	}
	it.at = []int{at}
	p.leaders.add(it)
}

// addMoves lists a region's moves. Replicas on stores that are down go first. The leader's goes last, and the next leader's arrives
// first, so that one transfer is enough wherever that is possible. Surplus voters go before any are copied, and further ones come last.
func (p *planner) addMoves(r *placement) {
	if r.begun != nil {
		p.Moves = append(p.Moves, r.begun)
	}
	if r.fixed {
		return
	}
	add := func(kind sessionpb.BalanceMoveKind, from, to, size uint64) {
		p.Moves = append(p.Moves, &sessionpb.BalanceMove{Kind: kind, RegionId: r.Region.Region.GetId(), FromStore: from, ToStore: to, SizeBytes: size})
	}
	id := func(number int) uint64 { return p.stores[number].ID }
	size := r.Status.GetDetail().GetSizeBytes()
	leader, next := r.leader.home[0], r.leader.at[0]
	rank := func(number int) int {
		switch {
		case number == leader:
			return 1
		case number == next || !p.stores[number].Up:
			return -1
		}
		return 0
	}
	from, to := except(r.voters.home, r.voters.at), except(r.voters.at, r.voters.home)
	for _, stores := range [][]int{from, to} {
		slices.SortFunc(stores, func(a, b int) int { return cmp.Or(rank(a)-rank(b), a-b) })
	}
	transfer := func() {
		add(moveLeader, id(leader), id(next), 0)
		leader = next
	}
	for ; len(from) > len(to); from = from[1:] {
		if from[0] == leader {
			transfer()
		}
		add(moveRemove, id(from[0]), 0, 0)
	}
	for i := range from {
		if from[i] == leader && to[i] != next {
			transfer()
		}
		add(moveReplica, id(from[i]), id(to[i]), size)
	}
	for _, number := range to[len(from):] {
		add(moveAdd, 0, id(number), size)
	}
	if leader != next {
		transfer()
	}
}
