package health_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/core/sim"
	"raftplay/internal/testing/skip"
	"raftplay/server/internal/live/health"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

var (
	onlySeed = flag.Uint64("seed", 0, "run the simulated clusters with this seed only")
	seeds    = flag.Uint64("seeds", 60, "how many simulated clusters to run")
)

const (
	second = 1_000_000
	// settleMicros is enough for several elections in a row.
	settleMicros = 20 * second
)

// regionKeys has a key of each region, whose id is its position from 1 on.
var regionKeys = []string{"a", "m"}

// faultyCluster is a simulated cluster with random faults that have settled.
type faultyCluster struct {
	t        *testing.T
	w        *sim.World
	cut      map[[2]uint64]bool
	answered map[uint64]bool // by operation
}

func (c *faultyCluster) Event(e *sessionpb.Event) {
	if ended := e.GetOperationEnded(); ended.GetResponse() != nil && ended.GetResponse().GetHeader().GetError() == nil {
		c.answered[ended.GetId()] = true
	}
}

func (c *faultyCluster) act(action proto.Message) (operation uint64) {
	c.t.Helper()
	operation, err := c.w.Act(sim.NewAction(action))
	if err != nil {
		c.t.Fatal(err)
	}
	return operation
}

func (c *faultyCluster) pass(micros int64) { c.w.RunUntil(c.w.Now() + micros) }

// executes sends a command to every running store, and reports whether one has succeeded.
func (c *faultyCluster) executes(request *raftcmdpb.RaftCommandRequest) bool {
	var operations []uint64
	for id := uint64(1); id <= uint64(c.w.Stores()); id++ {
		if c.runs(id) {
			operations = append(operations, c.act(&sessionpb.Propose{StoreId: id, Request: proto.CloneOf(request)}))
		}
	}
	c.pass(second)
	return slices.ContainsFunc(operations, func(id uint64) bool { return c.answered[id] })
}

func (c *faultyCluster) writes(key string) bool {
	put := &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte("1")}}}
	return c.executes(&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{put}})
}

func (c *faultyCluster) runs(id uint64) bool { return c.w.Store(id) != nil && !c.w.Paused(id) }

func newFaultyCluster(t *testing.T, seed uint64) *faultyCluster {
	draw, cfg := rand.New(rand.NewPCG(seed, 0)), sim.DefaultConfig()
	cfg.Seed, cfg.Stores = seed, 3+draw.Uint32N(3)
	cfg.Members = max(cfg.Stores-draw.Uint32N(2), 2)
	c := &faultyCluster{t: t, cut: map[[2]uint64]bool{}, answered: map[uint64]bool{}}
	var err error
	if c.w, err = sim.New(cfg, c); err != nil {
		t.Fatal(err)
	}
	c.pass(settleMicros / 2)
	split := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte(regionKeys[1])}}}
	if !c.executes(&raftcmdpb.RaftCommandRequest{Admin: split}) {
		t.Fatal("the region is not split")
	}
	c.pass(settleMicros / 2)
	for range draw.IntN(5) {
		c.addFault(draw)
		c.writes(regionKeys[draw.IntN(len(regionKeys))]) // so that the logs differ
	}
	c.pass(settleMicros)
	return c
}

func (c *faultyCluster) addFault(draw *rand.Rand) {
	stores := draw.Perm(c.w.Stores())
	a, b := uint64(stores[0]+1), uint64(stores[1]+1)
	switch kind := draw.IntN(6); {
	case kind == 0 && c.runs(a):
		c.act(&sessionpb.CrashStore{StoreId: a})
	case kind == 1 && c.runs(a):
		c.act(&sessionpb.PauseStore{StoreId: a})
	default:
		c.cut[[2]uint64{a, b}] = true
		c.cut[[2]uint64{b, a}] = c.cut[[2]uint64{b, a}] || kind%2 == 0
		c.act(&sessionpb.SetLinks{Links: []*sessionpb.Link{{FromStore: a, ToStore: b, Cut: true}, {FromStore: b, ToStore: a, Cut: c.cut[[2]uint64{b, a}]}}})
	}
}

// judge collects what a client would be told.
func (c *faultyCluster) judge() health.Report {
	var stores []health.Store
	for id := uint64(1); id <= uint64(c.w.Stores()); id++ {
		s := health.Store{ID: id, Answers: c.runs(id), TimedOut: c.w.Paused(id)}
		if s.Answers {
			s.Facts = c.factsOf(id)
		}
		stores = append(stores, s)
	}
	var regions []health.Region
	for at := range regionKeys {
		if r, known := c.regionOf(uint64(at + 1)); known {
			regions = append(regions, r)
		}
	}
	return health.Check(stores, regions)
}

func (c *faultyCluster) factsOf(id uint64) *rpcpb.StoreFacts {
	facts := &rpcpb.StoreFacts{UptimeMicros: c.w.Now()}
	for other := uint64(1); other <= uint64(c.w.Stores()); other++ {
		if c.runs(other) && !c.cut[[2]uint64{id, other}] {
			facts.ReachedStores = append(facts.ReachedStores, other)
		} else {
			facts.UnreachedStores = append(facts.UnreachedStores, other)
		}
	}
	return facts
}

func (c *faultyCluster) regionOf(regionID uint64) (r health.Region, known bool) {
	var leader *raftcmdpb.RegionDetail
	for id := uint64(1); id <= uint64(c.w.Stores()); id++ {
		if !c.runs(id) {
			r.Down = append(r.Down, id)
		} else if of := c.w.Store(id).Region(regionID); of != nil {
			r.Region = of
			if status := c.w.Store(id).LeaderStatus(regionID); status.GetDetail().GetTerm() > leader.GetTerm() {
				leader = status.GetDetail()
			}
		}
	}
	for _, silent := range leader.GetDownPeers() {
		r.Down = append(r.Down, silent.GetPeer().GetStoreId())
	}
	r.Down = slices.DeleteFunc(r.Down, func(id uint64) bool { return region.PeerOn(r.Region, id) == nil })
	for _, member := range leader.GetProgress() {
		if member.GetMatch() < leader.GetCommit() {
			r.AddLag(region.Peer(r.Region, member.GetPeerId()).GetStoreId(), health.LagOf(leader, member))
		}
	}
	r.HasLeader = leader != nil && region.HasQuorum(r.Region, func(id uint64) bool { return !slices.Contains(r.Down, id) })
	return r, r.Region != nil
}

func TestTheSimulatorAgreesWithWhatIsServedAndWhatMayStop(t *testing.T) {
	skip.UnderRace(t)
	first, last := uint64(1), *seeds
	if *onlySeed != 0 {
		first, last = *onlySeed, *onlySeed
	}
	seen := map[string]int{}
	for seed := first; seed <= last && !t.Failed(); seed++ {
		checkSeed(t, seed, seen)
		if t.Failed() {
			t.Logf("replay: go test ./server/internal/live/health -run %s -seed %d", t.Name(), seed)
		}
	}
	t.Log(seen)
	for _, kind := range []string{"unavailable", "may stop while degraded", "must not stop while degraded"} {
		if seen[kind] == 0 && *onlySeed == 0 {
			t.Errorf("no cluster has the case %q", kind)
		}
	}
}

func checkSeed(t *testing.T, seed uint64, seen map[string]int) {
	c := newFaultyCluster(t, seed)
	report := c.judge()
	seen[report.State.String()]++
	writesAll := func(c *faultyCluster) bool {
		return !slices.ContainsFunc(regionKeys, func(key string) bool { return !c.writes(key) })
	}
	if writes := writesAll(c); writes == (report.State == health.Unavailable) {
		t.Errorf("all regions write: %v, but %s", writes, report.Summary)
	}
	for id := uint64(1); id <= uint64(c.w.Stores()); id++ {
		if report.Stores[id].Needed != "" || !c.runs(id) {
			seen[fmt.Sprint("must not stop while ", report.State)]++
			continue
		}
		seen[fmt.Sprint("may stop while ", report.State)]++
		same := newFaultyCluster(t, seed)
		same.act(&sessionpb.CrashStore{StoreId: id})
		if same.pass(settleMicros); !writesAll(same) {
			t.Errorf("writes stop without S%d, which was not needed: %s; cut: %v", id, report.Summary, c.cut)
		}
	}
}
