package balance_test

import (
	"flag"
	"fmt"
	"maps"
	"math/bits"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftplay/core/balance"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
)

var onlySeed = flag.Uint64("seed", 0, "run the properties with this seed only")

const (
	voter   = metapb.PeerRole_PEER_ROLE_VOTER
	learner = metapb.PeerRole_PEER_ROLE_LEARNER
)

func forSeeds(t *testing.T, seeds uint64, property func(*rand.Rand)) {
	seed, last := uint64(1), seeds
	if *onlySeed != 0 {
		seed, last = *onlySeed, *onlySeed
	}
	defer func() {
		if t.Failed() {
			t.Logf("replay: go test ./core/balance -run %s -seed %d", t.Name(), seed)
		}
	}()
	for ; seed <= last; seed++ {
		property(rand.New(rand.NewPCG(seed, 0)))
	}
}

func addRegion(c *balance.Cluster, size uint64, peers []*metapb.Peer) {
	r := &metapb.Region{Id: uint64(len(c.Regions) + 1), RegionEpoch: &metapb.RegionEpoch{ConfVer: 1}, Peers: peers}
	var status *raftcmdpb.StatusResponse
	isUp := func(id uint64) bool { return c.Stores[id-1].Up }
	if i := slices.IndexFunc(peers, func(p *metapb.Peer) bool { return isUp(p.StoreId) }); region.HasQuorum(r, isUp) {
		status = &raftcmdpb.StatusResponse{Leader: peers[i], Detail: &raftcmdpb.RegionDetail{Region: r, SizeBytes: size}}
	}
	c.Regions = append(c.Regions, balance.Region{Region: r, Status: status})
}

// parse returns a cluster with a store for each letter: u is up, d is down. In a region, 1 is a voter on S1, L4 an operator's learner,
// 2>4 the learner of a move, and -3 a store that was drained. The first voter that is up leads. Later regions are larger.
func parse(stores string, regions ...string) (c balance.Cluster) {
	for i, state := range stores {
		c.Stores = append(c.Stores, balance.Store{ID: uint64(i + 1), Up: state == 'u'})
	}
	for i, text := range regions {
		var peers []*metapb.Peer
		var drained []uint64
		for word := range strings.FieldsSeq(text) {
			id := uint64(word[len(word)-1] - '0')
			switch {
			case len(word) == 1:
				peers = append(peers, &metapb.Peer{Id: id, StoreId: id, Role: voter})
			case word[0] == '-':
				drained = append(drained, id)
			case word[0] == 'L':
				peers = append(peers, &metapb.Peer{Id: id, StoreId: id, Role: learner})
			default:
				peers = append(peers, &metapb.Peer{Id: id, StoreId: id, Role: learner, MovesFromStore: uint64(word[0] - '0')})
			}
		}
		addRegion(&c, uint64(i), peers)
		c.Regions[i].Region.DrainedStores = drained
	}
	return c
}

func describe(moves []*sessionpb.BalanceMove, notes []*sessionpb.BalanceNote) string {
	var parts []string
	for _, m := range moves {
		parts = append(parts, fmt.Sprintf("r%d %s %d>%d", m.RegionId, strings.TrimPrefix(m.Kind.String(), "BALANCE_MOVE_KIND_"), m.FromStore, m.ToStore))
	}
	for _, n := range notes {
		parts = append(parts, fmt.Sprintf("%s %d %v", strings.TrimPrefix(n.Reason.String(), "BALANCE_REASON_"), n.StoreId, n.RegionIds))
	}
	return strings.Join(parts, ", ")
}

func without(ids ...uint64) *sessionpb.Balance { return &sessionpb.Balance{WithoutStoreIds: ids} }

func voters(n uint32, without ...uint64) *sessionpb.Balance {
	return &sessionpb.Balance{Voters: n, WithoutStoreIds: without}
}

// restrict changes a store, but not its id.
func restrict(c balance.Cluster, id uint64, s balance.Store) balance.Cluster {
	s.ID, s.Up = id, true
	c.Stores[id-1] = s
	return c
}

func TestPlans(t *testing.T) {
	const tooFew = "there are too few stores: the voters of region 1 need 3, and the cluster has 2 for them"
	for _, test := range []struct {
		name    string
		cluster balance.Cluster
		request *sessionpb.Balance
		want    string
	}{
		{"one region stays", parse("uuuuu", "1 2 3"), nil, ""},
		{"the smaller region moves", parse("uu", "1", "1"), nil, "r1 REPLICA 1>2, r1 LEADER 1>2"},
		{"one transfer is enough", parse("uuuuuu", "1 2 3", "1 2 3"), nil, "r1 REPLICA 2>4, r1 REPLICA 3>5, r1 LEADER 1>4, r1 REPLICA 1>6"},
		{"an emptied store stays empty", parse("uu", "1 -2", "1"), nil, "STORE_DRAINED 2 []"},
		{"unless it is named", parse("uu", "1 -2", "1"), &sessionpb.Balance{WithStoreIds: []uint64{2}}, "r1 REPLICA 1>2, r1 LEADER 1>2"},
		{"or was named before", parse("uu", "1 -2", "1 1>2"), nil, "r2 REPLICA 1>2, r2 LEADER 1>2"},
		{"a retired store is not worth a note", parse("ud", "1 -2"), nil, ""},
		{"a store that is down keeps its replicas", parse("uuduu", "1 2 3", "1 2 3"), nil, "STORE_DOWN 3 [], VOTER_DOWN 3 [1 2]"},
		{"unless it is drained", parse("uudu", "1 2 3"), without(3), "r1 REPLICA 3>4"},
		{"an operator's learner stays", parse("uuuuu", "1 2 3 L4"), without(3), "r1 REPLICA 3>5, LEARNER 4 [1]"},
		{"even on a drained store", parse("uuuuu", "1 2 3 L4"), without(4), "LEARNER 4 [1]"},
		{"a begun move is finished", parse("uuuu", "1 2 3 3>4"), nil, "r1 REPLICA 3>4"},
		{"or undone if its store is down", parse("uuud", "1 2 3 3>4"), nil, "r1 UNDO 3>4, STORE_DOWN 4 []"},
		{"or if its voter is gone", parse("uuuuu", "1 2 5 3>4"), nil, "r1 UNDO 3>4"},
		{"but not without a leader", parse("udduu", "1 2 3 3>4"), nil, "STORE_DOWN 2 [], STORE_DOWN 3 [], NO_LEADER 0 [1]"},
		{"too few stores", parse("uuu", "1 2 3"), without(3), tooFew + "; add a store first"},
		{"too few are up", parse("uuud", "1 2 3"), without(3), tooFew + " while S4 is down"},
		{"too few are in use", parse("uuuu", "1 2 3 -4"), without(3), tooFew + " unless you name S4, which was emptied on purpose"},
		{"one voter becomes three", parse("uuu", "1"), voters(3), "r1 ADD 0>2, r1 ADD 0>3"},
		{"but not on two stores", parse("uu", "1"), voters(3), tooFew + "; add a store first"},
		{"five become three", parse("uuuuu", "1 2 3 4 5"), voters(3, 4, 5), "r1 REMOVE 4>0, r1 REMOVE 5>0"},
		{"a leader hands over first", parse("uuu", "1 2 3"), voters(2, 1), "r1 LEADER 1>2, r1 REMOVE 1>0"},
		{"voters that are down go first", parse("ududu", "1 2 3 4 5"), voters(3), "r1 REMOVE 2>0, r1 REMOVE 4>0, STORE_DOWN 2 [], STORE_DOWN 4 []"},
		{"unless one of them would stay", parse("ududuu", "1 2 3 4 5"), voters(4), "STORE_DOWN 2 [], STORE_DOWN 4 [], VOTER_DOWN 4 [1]"},
		{"a begun addition is finished", parse("uuu", "1 2 3>3"), voters(3), "r1 ADD 0>3"},
		{"or undone if nobody asks for it", parse("uuu", "1 2 3>3"), nil, "r1 UNDO 0>3"},
		{"a full store gets nothing", restrict(parse("uu", "1", "1"), 2, balance.Store{NoReplicas: "full"}), nil, "NO_REPLICAS 2 []"},
		{"but gives", restrict(parse("uu", "1", "1"), 1, balance.Store{NoReplicas: "full"}), nil, "r1 REPLICA 1>2, r1 LEADER 1>2, NO_REPLICAS 1 []"},
		{"and is named", restrict(parse("uuuu", "1 2 3"), 4, balance.Store{NoReplicas: "it is full"}), without(3), tooFew + " while it is full"},
		{"room counts for all regions", restrict(parse("uu", "1", "1", "1", "1", "1", "1"), 2, balance.Store{RoomBytes: 2}), nil,
			"r1 REPLICA 1>2, r1 LEADER 1>2, r2 REPLICA 1>2, r2 LEADER 1>2, NO_REPLICAS 2 []"},
		{"a slow store leads nothing", restrict(parse("uu", "1 2", "1 2"), 1, balance.Store{NoLeaders: "slow"}), nil,
			"r1 LEADER 1>2, r2 LEADER 1>2, NO_LEADERS 1 []"},
		{"unless it has to", restrict(parse("uu", "1", "1"), 2, balance.Store{NoLeaders: "slow"}), nil, "r1 REPLICA 1>2, r1 LEADER 1>2, NO_LEADERS 2 []"},
		{"an unknown store", parse("uuu", "1 2 3"), without(7), "the cluster has no store S7"},
		{"a contradiction", parse("uu", "1"), &sessionpb.Balance{WithStoreIds: []uint64{2}, WithoutStoreIds: []uint64{2}}, "S2 cannot be both filled and emptied"},
	} {
		plan, err := balance.NewPlan(test.cluster, test.request)
		got := fmt.Sprint(err)
		if err == nil {
			got = describe(plan.Moves, plan.Notes)
		}
		if got != test.want {
			t.Errorf("%s:\n got %s\nwant %s", test.name, got, test.want)
		}
	}
}

func TestAClusterIsNotEvenIfItsLeadersCannotMove(t *testing.T) {
	slow := balance.Store{NoLeaders: "slow"}
	plan, err := balance.NewPlan(restrict(restrict(parse("uu", "1 2", "1 2"), 1, slow), 2, slow), nil)
	if err != nil || plan.Even || len(plan.Moves) > 0 {
		t.Errorf("%+v, %v", plan, err)
	}
}

// drawCluster crowds the first stores. A messy cluster has stores that are down or drained, learners, and different numbers of voters.
func drawCluster(draw *rand.Rand, stores, regions int, messy bool) (c balance.Cluster, request *sessionpb.Balance) {
	request = without()
	for id := uint64(1); id <= uint64(stores); id++ {
		c.Stores = append(c.Stores, balance.Store{ID: id, Up: !messy || draw.IntN(7) > 0})
		if messy && draw.IntN(7) == 0 {
			request.WithoutStoreIds = append(request.WithoutStoreIds, id)
		}
	}
	voters, crowded := 1+draw.IntN(min(stores, 5)), 1+draw.IntN(stores)
	for range regions {
		if messy {
			voters = 1 + draw.IntN(min(stores, 3))
		}
		var peers []*metapb.Peer
		for i, number := range draw.Perm(max(voters, 1+draw.IntN(crowded))) {
			if id := uint64(number + 1); i < voters {
				peers = append(peers, &metapb.Peer{Id: id, StoreId: id, Role: voter})
			} else if messy && draw.IntN(2*stores) == 0 {
				peers = append(peers, &metapb.Peer{Id: id, StoreId: id, Role: learner})
			}
		}
		addRegion(&c, draw.Uint64N(1<<draw.IntN(26)), peers)
	}
	return c, request
}

func takesPart(c balance.Cluster, request *sessionpb.Balance, id uint64) bool {
	return c.Stores[id-1].Up && !slices.Contains(request.WithoutStoreIds, id)
}

func isInTrouble(c balance.Cluster, request *sessionpb.Balance, r balance.Region) bool {
	return r.Status == nil || slices.ContainsFunc(region.Voters(r.Region)[0], func(id uint64) bool {
		return !c.Stores[id-1].Up && !slices.Contains(request.WithoutStoreIds, id)
	})
}

// apply makes the moves, and fails if one is not allowed at its turn.
func apply(t *testing.T, c balance.Cluster, request *sessionpb.Balance, moves []*sessionpb.BalanceMove) {
	for _, m := range moves {
		r := c.Regions[m.RegionId-1]
		from, to := region.PeerOn(r.Region, m.FromStore), region.PeerOn(r.Region, m.ToStore)
		switch {
		case isInTrouble(c, request, r) || !takesPart(c, request, m.ToStore):
			t.Fatalf("%v touches what it should leave alone", m)
		case m.Kind == sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_LEADER && to.GetRole() == voter:
			r.Status.Leader = to
		case m.Kind == sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_REPLICA && from.GetRole() == voter && to == nil:
			from.Id, from.StoreId = m.ToStore, m.ToStore
		default:
			t.Fatalf("%v does not fit %v", m, r.Region)
		}
	}
}

func loads(c balance.Cluster) (replicas, leaders map[uint64]int) {
	replicas, leaders = map[uint64]int{}, map[uint64]int{}
	for _, s := range c.Stores {
		replicas[s.ID], leaders[s.ID] = 0, 0
	}
	for _, r := range c.Regions {
		for _, p := range r.Region.Peers {
			replicas[p.StoreId]++
		}
		if r.Status != nil {
			leaders[r.Status.Leader.StoreId]++
		}
	}
	return replicas, leaders
}

func TestAPlanLeavesABalancedClusterThatGetsNoMoves(t *testing.T) {
	planned := 0
	forSeeds(t, 2000, func(draw *rand.Rand) {
		messy := draw.IntN(2) == 0
		c, request := drawCluster(draw, 1+draw.IntN(14), 1+draw.IntN(80), messy)
		plan, err := balance.NewPlan(c, request)
		if err != nil {
			if !messy || !strings.Contains(err.Error(), "too few stores") {
				t.Fatal(err)
			}
			return
		}
		planned++
		apply(t, c, request, plan.Moves)
		even := true
		replicas, leaders := loads(c)
		for _, load := range []map[uint64]int{replicas, leaders} {
			maps.DeleteFunc(load, func(id uint64, _ int) bool { return !takesPart(c, request, id) })
			counts := slices.Sorted(maps.Values(load))
			even = even && counts[len(counts)-1]-counts[0] <= 1
		}
		if even != plan.Even || !even && !messy {
			t.Fatalf("replicas %v, leaders %v; even: %v", replicas, leaders, plan.Even)
		}
		for _, r := range c.Regions {
			for _, id := range request.WithoutStoreIds {
				if region.PeerOn(r.Region, id).GetRole() == voter && !isInTrouble(c, request, r) {
					t.Fatalf("S%d is not drained of %v", id, r.Region)
				}
			}
		}
		if again, err := balance.NewPlan(c, request); err != nil || len(again.Moves) > 0 {
			t.Fatalf("the second plan: %v, %v", again, err)
		}
	})
	if *onlySeed == 0 && planned < 1500 {
		t.Errorf("only %d clusters could be balanced", planned)
	}
}

// choice is a set of stores, with a bit for each id, and what it costs.
type choice struct {
	stores uint
	price  int
}

func squares(load map[uint64]int) (sum int) {
	for _, n := range load {
		sum += n * n
	}
	return sum
}

// best tries every combination of one choice for each region. It returns the least sum of the loads' squares, and its least price.
func best(choices [][]choice, load [8]int) (result []int) {
	if len(choices) == 0 {
		sum := 0
		for _, n := range load {
			sum += n * n
		}
		return []int{sum, 0}
	}
	for _, c := range choices[0] {
		next := load
		for id := range next {
			next[id] += int(c.stores >> id & 1)
		}
		found := best(choices[1:], next)
		if found[1] += c.price; result == nil || slices.Compare(found, result) < 0 {
			result = found
		}
	}
	return result
}

func TestNoPlacementIsMoreEvenOrCheaperThanThePlans(t *testing.T) {
	const overhead = 1 << 10
	forSeeds(t, 1500, func(draw *rand.Rand) {
		c, request := drawCluster(draw, 2+draw.IntN(4), 2+draw.IntN(4), draw.IntN(3) > 0)
		plan, err := balance.NewPlan(c, request)
		if err != nil {
			return
		}
		var open uint
		for _, s := range c.Stores {
			if takesPart(c, request, s.ID) {
				open |= 1 << s.ID
			}
		}
		places, led := make([][]choice, len(c.Regions)), map[int]uint64{}
		for i, r := range c.Regions {
			has := map[metapb.PeerRole]uint{}
			for _, p := range r.Region.Peers {
				has[p.Role] |= 1 << p.StoreId
			}
			led[i] = r.Status.GetLeader().GetStoreId()
			allowed := open &^ has[learner]
			if isInTrouble(c, request, r) {
				allowed = has[voter]
			}
			for set := range allowed + 1 {
				if set&^allowed == 0 && bits.OnesCount(set) == bits.OnesCount(has[voter]) {
					places[i] = append(places[i], choice{set | has[learner], bits.OnesCount(set&^has[voter]) * int(r.Status.GetDetail().GetSizeBytes()+overhead)})
				}
			}
		}
		apply(t, c, request, plan.Moves)
		leads := make([][]choice, len(c.Regions))
		for i, r := range c.Regions {
			if r.Status == nil {
				leads[i] = []choice{{}}
			}
			for _, id := range region.Voters(r.Region)[0] {
				if id == led[i] {
					leads[i] = append(leads[i], choice{1 << id, 0})
				} else if !isInTrouble(c, request, r) {
					leads[i] = append(leads[i], choice{1 << id, 1})
				}
			}
		}
		bytes, transfers := 0, 0
		for _, m := range plan.Moves {
			if m.Kind == sessionpb.BalanceMoveKind_BALANCE_MOVE_KIND_LEADER {
				transfers++
			} else {
				bytes += int(m.SizeBytes + overhead)
			}
		}
		replicas, leaders := loads(c)
		got, want := []int{squares(replicas), bytes, squares(leaders), transfers}, append(best(places, [8]int{}), best(leads, [8]int{})...)
		if !slices.Equal(got, want) {
			t.Fatalf("squares and price of replicas and of leaders: %v, not %v", got, want)
		}
	})
}
