package sim_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftplay/core/check/history"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// typed sends a command as the page does when the user names no store.
func (c *cluster) typed(requests ...*raftcmdpb.Request) uint64 {
	c.t.Helper()
	return c.act(sim.NewAction(&sessionpb.Propose{Retry: true, Request: &raftcmdpb.RaftCommandRequest{Requests: requests}}))
}

// sentTo is an observer that records where the client sent an operation: a store, or 0 while it waits for a leader.
type sentTo struct {
	operation uint64
	stores    []uint64
}

func (s *sentTo) Event(e *sessionpb.Event) {
	if op := e.GetOperationStarted().GetOperation(); op != nil {
		s.operation, s.stores = op.GetId(), []uint64{op.GetToStore()}
	}
	if sent := e.GetOperationSent(); sent.GetId() == s.operation && sent != nil {
		s.stores = append(s.stores, sent.GetToStore())
	}
}

func TestCommandWaitsForTheFirstLeader(t *testing.T) {
	seen := &sentTo{}
	c := newCluster(t, sim.DefaultConfig(), func(v *sessionpb.Violation) { t.Error(v) })
	c.observer = seen
	first, next := c.typed(putRequest("k", "v1")), c.typed(putRequest("k", "v2"))
	read := c.typed(getRequest("k"))
	leader := c.mustLeader()
	for _, operation := range []uint64{first, next, read} {
		if answer := c.wait(operation); reason(answer) != "" || c.ended[operation] != 1 {
			t.Errorf("operation %d ends %d times, with %v", operation, c.ended[operation], answer)
		}
	}
	if !slices.Equal(seen.stores, []uint64{0, leader}) {
		t.Errorf("the client went to %d; S%d leads", seen.stores, leader)
	}
	if n := c.w.Counts().OperationsStarted; n < 3 || len(c.w.Keyframe().GetOperations()) != int(n) {
		t.Errorf("%d operations, %d in the keyframe", n, len(c.w.Keyframe().GetOperations()))
	}
	c.mustGet("k", "v2") // in the order in which they were typed
}

func TestClientOfASlowClusterIsPatient(t *testing.T) {
	cfg := sim.DefaultConfig()
	cfg.Raft.BaseTickMicros *= 10
	c := newCluster(t, cfg, func(v *sessionpb.Violation) { t.Error(v) })
	operation := c.typed(putRequest("k", "v"))
	c.must("a response", 60*second, func() bool { return c.answers[operation] != nil })
	if answer := c.answers[operation]; reason(answer) != "" || c.w.Now() < 10*second {
		t.Errorf("after %d µs the response is %v", c.w.Now(), answer)
	}
}

// The write succeeds only if the key is absent, so a second application would show.
func TestCommandSurvivesTheLossOfItsLeaderAndIsAppliedOnce(t *testing.T) {
	for name, lose := range map[string]func(c *cluster, leader uint64){
		"crash":     func(c *cluster, leader uint64) { c.crash(leader) },
		"partition": func(c *cluster, leader uint64) { c.cut = c.isolate(leader) },
		"pause":     func(c *cluster, leader uint64) { c.act(sim.NewAction(&sessionpb.PauseStore{StoreId: leader})) },
		"transfer":  func(c *cluster, leader uint64) { c.start(leader, 1, adminCommand(transferTo(c.others(leader)[0]))) },
	} {
		t.Run(name, func(t *testing.T) {
			for after := int64(0); after < 100_000; after += 10_000 {
				onCluster(t, func(cfg *sessionpb.Config) { cfg.ClientTimeoutMicros = 20 * second }, func(c *cluster) {
					c.mustPut("other", "v")
					leader := c.mustLeader()
					create := &raftcmdpb.RaftCommandRequest{
						Requests: []*raftcmdpb.Request{putRequest("k", "v")},
						Compares: []*raftcmdpb.Compare{{Key: []byte("k"), Expect: &raftcmdpb.Compare_Absent{Absent: true}}},
					}
					operation := c.act(sim.NewAction(&sessionpb.Propose{Retry: true, Request: create}))
					c.pass(after)
					lose(c, leader)
					answer := c.wait(operation)
					if reason(answer) != "" || answer.GetCompareFailed() != nil || c.ended[operation] != 1 {
						c.t.Errorf("%d µs later the leader is lost: the response is %v", after, answer)
					}
				})
			}
		})
	}
}

func TestCommandThatGivesUpKnowsItsOutcome(t *testing.T) {
	forSeeds(t, nil, func(c *cluster) {
		c.mustPut("k", "v")
		leader := c.mustLeader()
		gaveUp := func(operation uint64, outcome errorpb.Outcome, want string) {
			c.t.Helper()
			e := c.wantReason(c.wait(operation), "timeout", outcome)
			if !strings.Contains(e.GetMessage(), want) {
				c.t.Errorf("the client says %q, want %q", e.GetMessage(), want)
			}
		}
		for _, id := range c.others(leader)[:3] {
			c.crash(id)
		}
		gaveUp(c.typed(putRequest("k", "v2")), mayApply, "the outcome is unknown")
		c.must("the leader steps down", 10*second, func() bool { return c.w.Leader() == 0 })
		gaveUp(c.typed(putRequest("k", "v3")), notApplied, "region 1 had no leader for 6000 ms, so nothing was done")
		gaveUp(c.typed(getRequest("k")), notApplied, "region 1 had no leader")
		// What was certainly not applied stays so.
		for _, id := range c.others(leader)[:3] {
			c.restart(id)
		}
		if got := string(c.wait(c.typed(getRequest("k"))).GetResponses()[0].GetGet().GetValue()); got != "v" && got != "v2" {
			c.t.Errorf("k = %q", got)
		}
	})
}

func TestReadsContinueInTheNextRegion(t *testing.T) {
	forSeeds(t, nil, func(c *cluster) {
		c.mustPut("a", "1")
		c.mustPut("m", "3")
		c.mustSplit("m")
		c.mustSplit("f") // [f, m) is empty
		c.pass(second)
		scan := func(start, end string, limit uint32, reverse bool) *raftcmdpb.Request {
			return &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{
				StartKey: []byte(start), EndKey: []byte(end), Limit: limit, Reverse: reverse}}}
		}
		text := func(operation uint64) string {
			c.t.Helper()
			answer := c.wait(operation)
			if reason(answer) != "" {
				return answer.GetHeader().GetError().GetMessage()
			}
			r := answer.GetResponses()[0]
			if seek := r.GetSeek(); seek != nil {
				return fmt.Sprintf("%s=%s", seek.GetKey(), seek.GetValue())
			}
			all := ""
			for _, pair := range r.GetScan().GetPairs() {
				all += fmt.Sprintf("%s=%s ", pair.GetKey(), pair.GetValue())
			}
			return fmt.Sprint(all, r.GetScan().GetMore())
		}
		for _, s := range []struct {
			request *raftcmdpb.Request
			want    string
		}{
			{seekRequest("c"), "m=3"}, {seekRequest("n"), "="}, {seekRequest("m"), "m=3"},
			{scan("a", "z", 10, false), "a=1 m=3 false"}, {scan("", "", 10, false), "a=1 m=3 false"},
			{scan("a", "z", 10, true), "m=3 a=1 false"}, {scan("", "", 1, true), "m=3 true"}, {scan("", "", 1, false), "a=1 true"},
			{scan("b", "m", 10, false), "false"}, {scan("a", "m", 10, true), "a=1 false"}, {scan("m", "n", 1, false), "m=3 false"},
		} {
			operation := c.typed(s.request)
			if got := text(operation); got != s.want || c.ended[operation] != 1 {
				c.t.Errorf("%v returns %q, want %q", s.request, got, s.want)
			}
		}
		// A region without a leader is named, and nothing is returned.
		third := c.regionWith("m").GetId()
		c.act(sim.NewAction(&sessionpb.SetFilters{Filters: []*sessionpb.Filter{{RegionId: third, Action: sessionpb.FilterAction_FILTER_ACTION_DROP}}}))
		c.must("the last region has no leader", 20*second, func() bool { return c.w.LeaderOf(third) == 0 })
		if got, want := text(c.typed(seekRequest("c"))), fmt.Sprintf("region %d had no leader for 6000 ms", third); !strings.HasPrefix(got, want) {
			c.t.Errorf("seek c returns %q, want %q", got, want)
		}
		if got := text(c.typed(scan("a", "m", 10, false))); got != "a=1 false" {
			c.t.Errorf("a scan that does not need the region returns %q", got)
		}
	})
}

// Many commands of the user at once, with crashes: every answer is explained by one order, and nothing stays open.
func TestHistoryOfRetriedCommandsIsLinearizable(t *testing.T) {
	forSeeds(t, func(cfg *sessionpb.Config) { cfg.ClientTimeoutMicros = 4 * second }, func(c *cluster) {
		collector := history.NewCollector()
		c.observer = collector
		draw := rand.New(rand.NewPCG(c.w.Config().GetSeed(), 1))
		for i := range 150 {
			key := string(rune('a' + draw.IntN(3)))
			switch n := draw.IntN(20); {
			case n == 0:
				if leader := c.w.Leader(); leader != 0 {
					c.crash(leader)
				}
			case n < 4:
				for _, id := range c.stores() {
					if c.w.Store(id) == nil {
						c.restart(id)
					}
				}
			case n < 12:
				c.typed(putRequest(key, fmt.Sprint(i)))
			default:
				c.typed(getRequest(key))
			}
			c.pass(draw.Int64N(second / 5))
		}
		c.pass(10 * second)
		h, ok := collector.History(c.w.Now()), 0
		for _, op := range h.GetOperations() {
			if op.GetResponse() == nil {
				c.t.Errorf("operation %d gets no response", op.GetId())
			} else if op.GetResponse().GetHeader().GetError() == nil {
				ok++
			}
		}
		if v := history.Check(h); v.GetKind() != sessionpb.VerdictKind_VERDICT_KIND_LINEARIZABLE || ok < 60 {
			c.t.Errorf("%d of %d succeed; %s", ok, len(h.GetOperations()), v.GetMessage())
		}
	})
}

func (c *cluster) followKey(request *raftcmdpb.RaftCommandRequest) uint64 {
	c.t.Helper()
	return c.act(sim.NewAction(&sessionpb.Propose{Retry: true, FollowKey: true, Request: request}))
}

// commandsAt returns a command of each kind for a key, after a split there.
func commandsAt(key string) []*raftcmdpb.RaftCommandRequest {
	return []*raftcmdpb.RaftCommandRequest{
		split(key).GetPropose().GetRequest(), sim.NewCommand(deleteRequest(key)), sim.NewCommand(putRequest(key, "v")),
		sim.NewCommand(getRequest(key)), sim.NewCommand(seekRequest(key)),
	}
}

func TestCommandsFollowTheirKeysThroughSplits(t *testing.T) {
	for _, keys := range []string{"bcdefghijklmnopqrstu", "tsrqponmlk", "mdtbxfq"} {
		for _, apart := range []int64{0, 30_000, 130_000} {
			t.Run(fmt.Sprintf("%s, %d µs apart", keys, apart), func(t *testing.T) {
				c := newCluster(t, sim.DefaultConfig(), func(v *sessionpb.Violation) { t.Error(v) })
				var operations []uint64
				for _, key := range keys {
					for _, request := range commandsAt(string(key)) {
						operations = append(operations, c.followKey(request))
					}
					c.pass(apart)
				}
				c.must("all responses", 60*second, func() bool { return len(c.answers) == len(operations) })
				for _, op := range c.w.Keyframe().GetOperations() {
					request, h := op.GetRequest(), op.GetResponse().GetHeader()
					if h.GetError() != nil || raftcmdpb.IsWriteOrAdmin(request) && request.GetHeader().GetRegionId() != h.GetRegionId() {
						t.Errorf("%v ends with %v", request, h)
					}
				}
			})
		}
	}
}

func TestCommandWaitsWhileNoRunningStoreHasItsKey(t *testing.T) {
	onCluster(t, membersOf(2, 1), func(c *cluster) {
		_, right := c.mustSplit("m")
		c.mustChange(right.GetId(), addVoter(2))
		c.mustTransfer(right.GetId(), 2)
		c.mustChange(right.GetId(), removePeer(1))
		c.mustBeGone(1, right.GetId())
		c.crash(2)
		operation := c.followKey(sim.NewCommand(putRequest("x", "v")))
		c.pass(second)
		c.restart(2)
		if answer := c.wait(operation); reason(answer) != "" {
			c.t.Errorf("the put ends with %v", answer)
		}
	})
}
