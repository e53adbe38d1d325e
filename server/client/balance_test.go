package client_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

// balance runs a balance to its end. afterMove may be nil.
func balance(t *testing.T, c *client.Client, request *sessionpb.Balance, afterMove func(done uint32)) (last *sessionpb.BalanceProgress) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	err := c.Balance(ctx, request, func(p *sessionpb.BalanceProgress) {
		if last = p; p.GetMoved() != nil && afterMove != nil {
			afterMove(p.GetMovesDone())
		}
	})
	if err != nil || last.GetStage() != sessionpb.BalanceStage_BALANCE_STAGE_DONE {
		t.Errorf("%v: %v", err, last)
	}
	return last
}

// wantBalanced checks that every region has three voters and no more members, and that some stores share them and the leaders evenly.
func wantBalanced(t *testing.T, c *client.Client, stores ...uint64) {
	t.Helper()
	replicas, leaders := make([]int, len(stores)), make([]int, len(stores))
	for id, members := range membersOfRegions(t, c) {
		status, err := c.Status(testContext(t), id)
		must(t, err)
		for _, p := range status.GetDetail().GetRegion().GetPeers() {
			if len(members) != len("S1 S2 S3") || !slices.Contains(stores, p.GetStoreId()) {
				t.Fatalf("region %d is on %s", id, members)
			}
			replicas[slices.Index(stores, p.GetStoreId())]++
		}
		leaders[slices.Index(stores, status.GetLeader().GetStoreId())]++
	}
	if slices.Max(replicas)-slices.Min(replicas) > 1 || slices.Max(leaders)-slices.Min(leaders) > 1 {
		t.Errorf("the stores have %v replicas and %v leaders", replicas, leaders)
	}
}

func TestABalanceFinishesDespiteACrashAndASplit(t *testing.T) {
	for _, victim := range []uint64{1, 4, 5} {
		runInBubble(t, fmt.Sprintf("S%d", victim), func(t *testing.T) {
			cluster, c := splitCluster(t)
			defer load(t, c)()
			var restart sync.WaitGroup
			defer restart.Wait()
			balance(t, c, &sessionpb.Balance{}, func(done uint32) {
				if done == 1 {
					cluster.Crash(victim)
					if _, _, err := c.Split(testContext(t), []byte("c")); err != nil {
						t.Error(err)
					}
					restart.Go(func() { time.Sleep(time.Second); cluster.Restart(victim) })
				}
			})
			wantBalanced(t, c, 1, 2, 3, 4, 5)
		})
	}
}

func TestABalanceLeavesNoLearnerOnAStoreThatIsLost(t *testing.T) {
	for name, lose := range map[string]func(*clienttest.Cluster){
		"crashed": func(c *clienttest.Cluster) { c.Crash(5) },
		"cut off": func(c *clienttest.Cluster) { c.Cut(5, true) },
	} {
		runInBubble(t, name, func(t *testing.T) {
			cluster, c := splitCluster(t)
			once := sync.OnceFunc(func() { lose(cluster) })
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			must(t, c.Balance(ctx, &sessionpb.Balance{}, func(*sessionpb.BalanceProgress) { once() }))
			must(t, ctx.Err())
			wantBalanced(t, c, 1, 2, 3, 4)
		})
	}
}

func TestBalancesAtTheSameTimeAllFinish(t *testing.T) {
	for _, delay := range []time.Duration{0, 15 * time.Millisecond} {
		for _, drained := range [][]uint64{nil, {1}} {
			runInBubble(t, fmt.Sprint(delay, drained), func(t *testing.T) {
				_, c := splitCluster(t)
				defer load(t, c)()
				var both sync.WaitGroup
				both.Go(func() { balance(t, c, &sessionpb.Balance{}, nil) })
				time.Sleep(delay)
				both.Go(func() { balance(t, c, &sessionpb.Balance{WithoutStoreIds: drained}, nil) })
				both.Wait()
				wantBalanced(t, c, []uint64{1, 2, 3, 4, 5}[len(drained):]...)
				regions, err := c.Regions(testContext(t))
				if must(t, err); slices.ContainsFunc(regions, func(r client.RegionInfo) bool { return r.Term > 20 }) {
					t.Errorf("they have fought over a leader: %v", regions)
				}
			})
		}
	}
}

func TestABalanceThatIsInterruptedAgainAndAgainFinishes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := splitCluster(t)
		learners := 0
		for n := range 8 {
			ctx, cancel := context.WithTimeout(t.Context(), time.Duration(1+7*n)*time.Millisecond)
			_ = c.Balance(ctx, &sessionpb.Balance{}, func(*sessionpb.BalanceProgress) {}) // it may not even begin
			cancel()
			learners += strings.Count(fmt.Sprint(membersOfRegions(t, c)), "LEARNER")
		}
		if balance(t, c, &sessionpb.Balance{}, nil); learners == 0 {
			t.Error("no move was interrupted")
		}
		wantBalanced(t, c, 1, 2, 3, 4, 5)
	})
}

func TestABalanceLeavesAnOperatorsLearnerAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := splitCluster(t)
		_, err := c.ChangePeers(testContext(t), 1, clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, 4))
		must(t, err)
		notes := balance(t, c, &sessionpb.Balance{WithoutStoreIds: []uint64{3}}, nil).GetNotes()
		if got := membersOfRegions(t, c)[1]; got != "S1 S2 S4:PEER_ROLE_LEARNER S5" || len(notes) != 1 || notes[0].GetStoreId() != 4 {
			t.Errorf("region 1 is on %s; notes: %v", got, notes)
		}
	})
}

func TestAReplacedStoreThatComesBackIsOnlyRefilledIfItIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := splitCluster(t)
		cluster.Crash(3)
		replace(t, c, 3, 4, "S1 S2 S4")
		cluster.Restart(3)
		balance(t, c, &sessionpb.Balance{}, nil)
		wantBalanced(t, c, 1, 2, 4, 5)
		balance(t, c, &sessionpb.Balance{WithStoreIds: []uint64{3}}, nil)
		wantBalanced(t, c, 1, 2, 3, 4, 5)
	})
}

func TestKeepFollowsSplitsAndLetsAnotherBalanceEmptyAStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := splitCluster(t)
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error)
		go func() { ended <- c.Balance(ctx, &sessionpb.Balance{Keep: true}, func(*sessionpb.BalanceProgress) {}) }()
		for _, key := range []string{"c", "b"} {
			time.Sleep(2 * time.Second)
			wantBalanced(t, c, 1, 2, 3, 4, 5)
			_, _, err := c.Split(testContext(t), []byte(key))
			must(t, err)
		}
		balance(t, c, &sessionpb.Balance{WithoutStoreIds: []uint64{2}}, nil)
		time.Sleep(2 * time.Second)
		wantBalanced(t, c, 1, 3, 4, 5)
		stop()
		must(t, <-ended)
	})
}

// Each region has more pairs than a leader reads at a time.
func TestAPlanHasTheSizesOfRegionsThatWereJustSplit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Spare: 1, InMemory: true})
		c := open(t, client.Config{Endpoints: cluster.Endpoints(), Dial: cluster.Dial})
		for batch := range 70 {
			command := &raftcmdpb.RaftCommandRequest{}
			for i := range 100 {
				command.Requests = append(command.Requests, &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{
					Put: &raftcmdpb.PutRequest{Key: fmt.Appendf(nil, "%02d%02d", batch, i), Value: make([]byte, 100)}}})
			}
			_, err := c.Do(testContext(t), command)
			must(t, err)
		}
		_, _, err := c.Split(testContext(t), []byte("30"))
		must(t, err)
		var plan *sessionpb.BalanceProgress
		must(t, c.Balance(testContext(t), &sessionpb.Balance{DryRun: true}, func(p *sessionpb.BalanceProgress) { plan = p }))
		if size := plan.GetBytesLeft(); size < 300_000 || size >= 400_000 {
			t.Errorf("the plan does not move the 3,000 pairs of region 1: %v", plan)
		}
	})
}

func TestANewClientFindsRegionsThatItsEndpointDoesNotHave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := splitCluster(t)
		balance(t, c, &sessionpb.Balance{WithoutStoreIds: []uint64{1}}, nil)
		synctest.Wait()
		config := client.Config{Endpoints: cluster.Endpoints()[:1], Dial: cluster.Dial}
		_, err := open(t, config).Status(testContext(t), 1)
		must(t, err)
		if regions, err := open(t, config).Regions(testContext(t)); len(regions) != 4 {
			t.Errorf("%v, %v", regions, err)
		}
	})
}
