package client_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
)

// splitCluster starts a cluster with stores 1 to 3, the spare stores 4 and 5, and four regions: 1, and those that begin at g, m
// and t.
func splitCluster(t *testing.T) (*clienttest.Cluster, *client.Client) {
	t.Helper()
	cluster := clienttest.Start(t, clienttest.Options{Spare: 2, InMemory: true})
	c := open(t, client.Config{Endpoints: cluster.Endpoints()[:1], Dial: cluster.Dial})
	for _, key := range []string{"t", "m", "g"} {
		_, _, err := c.Split(testContext(t), []byte(key))
		must(t, err)
	}
	return cluster, c
}

// runInBubble runs a subtest on the clock of synctest.
func runInBubble(t *testing.T, name string, test func(*testing.T)) {
	t.Run(name, func(t *testing.T) { synctest.Test(t, test) })
}

// replacing collects the progress of a replacement.
type replacing struct {
	mu    sync.Mutex
	lines []string
	on    func(client.ReplaceProgress)
}

func (r *replacing) report(p client.ReplaceProgress) {
	r.mu.Lock()
	r.lines = append(r.lines, p.String())
	on := r.on
	r.mu.Unlock()
	if on != nil {
		on(p)
	}
}

func (r *replacing) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return strings.Join(r.lines, "\n")
}

// replace replaces a store and checks that every region then has the wanted voters, and no other members.
func replace(t *testing.T, c *client.Client, from, to uint64, want string) *replacing {
	t.Helper()
	r := &replacing{}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err := c.ReplaceStore(ctx, from, to, r.report)
	if err != nil {
		t.Fatalf("%v\n%s", err, r)
	}
	for id, members := range membersOfRegions(t, c) {
		if members != want {
			t.Errorf("region %d is on %s, not on %s\n%s", id, members, want, r)
		}
	}
	return r
}

// membersOfRegions returns the stores of every region, as its leader knows them. Learners are marked.
func membersOfRegions(t *testing.T, c *client.Client) map[uint64]string {
	t.Helper()
	regions, err := c.Regions(testContext(t))
	must(t, err)
	all := map[uint64]string{}
	for _, r := range regions {
		status, err := c.Status(testContext(t), r.Region.GetId())
		must(t, err)
		var names [10]string
		for _, p := range status.GetDetail().GetRegion().GetPeers() {
			names[p.GetStoreId()] = fmt.Sprintf("S%d ", p.GetStoreId())
			if role := p.GetRole(); role != metapb.PeerRole_PEER_ROLE_VOTER {
				names[p.GetStoreId()] = fmt.Sprintf("S%d:%v ", p.GetStoreId(), role)
			}
		}
		all[r.Region.GetId()] = strings.TrimSpace(strings.Join(names[:], ""))
	}
	return all
}

// load writes to all regions until stop is called, which checks that nothing acknowledged was lost.
func load(t *testing.T, c *client.Client) (stop func()) {
	t.Helper()
	var ended atomic.Bool
	var writing sync.WaitGroup
	var last [4]int
	for i, key := range []string{"a", "h", "n", "u"} {
		writing.Go(func() {
			for n := 1; !ended.Load(); n++ {
				if err := c.Put(testContext(t), []byte(key), fmt.Append(nil, n)); err != nil {
					t.Errorf("write %d of %s: %v", n, key, err)
					return
				}
				last[i] = n
				// The clock only advances while everybody waits. The next write begins together with a tick of the stores.
				const interval = 10 * time.Millisecond
				time.Sleep(time.Until(time.Now().Truncate(interval).Add(interval)))
			}
		})
	}
	return func() {
		t.Helper()
		ended.Store(true)
		writing.Wait()
		for i, key := range []string{"a", "h", "n", "u"} {
			if got := read(t, c, key); got != fmt.Sprint(last[i]) || last[i] < 3 {
				t.Errorf("%s is %s after %d writes", key, got, last[i])
			}
		}
	}
}

func TestAStoreIsReplacedUnderLoad(t *testing.T) {
	for _, dead := range []bool{false, true} {
		runInBubble(t, fmt.Sprintf("dead=%v", dead), func(t *testing.T) {
			cluster, c := splitCluster(t)
			stop := load(t, c)
			for id := range membersOfRegions(t, c) {
				cluster.Transfer(id, 3) // the old store leads everything
			}
			if dead {
				cluster.Crash(3)
			}
			progress := replace(t, c, 3, 4, "S1 S2 S4").String()
			stop()
			for _, want := range []string{"region 1 (1 of 4): copying the data to S4", "(4 of 4): S4 has caught up", "(4 of 4): S4 has replaced S3"} {
				if !strings.Contains(progress, want) {
					t.Errorf("%q is missing in\n%s", want, progress)
				}
			}
			for _, successor := range []string{"S1", "S2"} {
				if !dead && !strings.Contains(progress, "transferring the leadership from S3 to "+successor) {
					t.Errorf("%s takes over no region in\n%s", successor, progress)
				}
			}
			if dead {
				cluster.Restart(3) // it learns that it was replaced
			}
			cluster.Eventually("S3 has no regions", func() bool {
				stats, err := c.StoreStats(testContext(t), 3)
				return err == nil && stats.GetRegions() == 0
			})
			if again := replace(t, c, 3, 4, "S1 S2 S4").String(); again != "" {
				t.Errorf("the repetition did something: %s", again)
			}
			replace(t, c, 4, 3, "S1 S2 S3") // and back
		})
	}
}

func TestInvalidReplacementsChangeNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := splitCluster(t)
		cluster.Crash(5)
		hasty := open(t, client.Config{Endpoints: cluster.Endpoints(), Dial: cluster.Dial, ConnectTimeout: 400 * time.Millisecond})
		for _, step := range []struct {
			from, to uint64
			invalid  bool
			want     string
		}{
			{3, 3, true, "S3 cannot replace itself"},
			{3, 9, true, "there is no store S9: start it first"},
			{9, 4, true, "there is no store S9; the cluster has S1, S2, S3, S4 and S5"},
			{3, 5, false, "S5 cannot replace S3 while it does not answer"},
			{3, 2, false, "S2 already has one of its 3 replicas"},
		} {
			_, err := hasty.ReplaceStore(testContext(t), step.from, step.to, func(client.ReplaceProgress) {})
			if err == nil || errors.As(err, new(*client.InvalidReplacement)) != step.invalid || !strings.Contains(err.Error(), step.want) {
				t.Errorf("S%d with S%d: %v; want %q", step.from, step.to, err, step.want)
			}
		}
		for id, members := range membersOfRegions(t, c) {
			if members != "S1 S2 S3" {
				t.Errorf("region %d is on %s", id, members)
			}
		}
	})
}

// change changes the members of a region.
func change(t *testing.T, c *client.Client, regionID uint64, request *raftcmdpb.ChangePeersRequest) {
	t.Helper()
	_, err := c.ChangePeers(testContext(t), regionID, request)
	must(t, err)
}

func addVoter(storeID uint64) *raftcmdpb.ChangePeersRequest {
	return clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_VOTER, storeID)
}

func addLearner(storeID uint64) *raftcmdpb.ChangePeersRequest {
	return clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, storeID)
}

func remove(storeID uint64) *raftcmdpb.ChangePeersRequest {
	return clienttest.Change(raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, storeID)
}

// jointly makes several changes at once and stays in the joint configuration.
func jointly(changes ...*raftcmdpb.ChangePeersRequest) *raftcmdpb.ChangePeersRequest {
	all := &raftcmdpb.ChangePeersRequest{Transition: raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT}
	for _, each := range changes {
		all.Changes = append(all.Changes, each.GetChanges()...)
	}
	return all
}

// regionAt returns the id of the region that begins at a key.
func regionAt(t *testing.T, c *client.Client, start string) uint64 {
	t.Helper()
	regions, err := c.Regions(testContext(t))
	must(t, err)
	for _, r := range regions {
		if string(r.Region.GetStartKey()) == start {
			return r.Region.GetId()
		}
	}
	t.Fatalf("no region begins at %q", start)
	return 0
}

func TestAReplacementContinuesFromAnyStateOfARegion(t *testing.T) {
	type changes []*raftcmdpb.ChangePeersRequest
	for name, before := range map[string]changes{
		"the new store has a learner":          {addLearner(4)},
		"both stores have voters":              {addLearner(4), addVoter(4)},
		"joint, with the new store as a voter": {addLearner(4), jointly(addVoter(4), remove(3))},
		"joint, demoting the old store":        {addLearner(4), jointly(addVoter(4), addLearner(3))},
		"joint, about another store":           {addLearner(4), jointly(addLearner(5))},
		"the old store is a learner by now":    {addLearner(4), addVoter(4), addLearner(3)},
		"the old store is gone":                {addLearner(4), addVoter(4), remove(3)},
	} {
		runInBubble(t, name, func(t *testing.T) {
			cluster, c := splitCluster(t)
			id := regionAt(t, c, "m")
			for _, each := range before {
				change(t, c, id, each)
			}
			want := "S1 S2 S4"
			if strings.Contains(name, "another") {
				want = "S1 S2 S4 S5:PEER_ROLE_LEARNER"
			}
			cluster.Crash(3)
			progress := &replacing{}
			_, err := c.ReplaceStore(testContext(t), 3, 4, progress.report)
			for region, got := range membersOfRegions(t, c) {
				if region != id && got != "S1 S2 S4" || region == id && got != want || err != nil {
					t.Errorf("region %d is on %s: %v\n%s", region, got, err, progress)
				}
			}
		})
	}
}

func TestAReplacedLearnerStaysALearner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, c := splitCluster(t)
		id := regionAt(t, c, "m")
		change(t, c, id, addLearner(5))
		_, err := c.ReplaceStore(testContext(t), 5, 4, func(client.ReplaceProgress) {})
		if got := membersOfRegions(t, c)[id]; err != nil || got != "S1 S2 S3 S4:PEER_ROLE_LEARNER" {
			t.Errorf("the region is on %s, %v", got, err)
		}
	})
}

func TestTheOnlyStoreOfARegionIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Spare: 1, InMemory: true})
		c := open(t, client.Config{Endpoints: cluster.Endpoints()[:1], Dial: cluster.Dial})
		must(t, c.Put(testContext(t), []byte("a"), []byte("1")))
		replace(t, c, 1, 2, "S2")
		if got := read(t, c, "a"); got != "1" {
			t.Errorf("a is %s", got)
		}
	})
}

// Each call ends one report later than the one before, so that the replacement is interrupted at every step.
func TestAnInterruptedReplacementIsContinued(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := splitCluster(t)
		stop := load(t, c)
		cluster.Transfer(1, 3)
		for calls := 1; ; calls++ {
			ctx, cancel := context.WithCancel(testContext(t))
			left := calls
			r := &replacing{on: func(client.ReplaceProgress) {
				if left--; left == 0 {
					cancel()
				}
			}}
			_, err := c.ReplaceStore(ctx, 3, 4, r.report)
			cancel()
			if err == nil {
				break
			}
			if !errors.Is(err, context.Canceled) || !strings.Contains(err.Error(), "S3 still has") || !strings.Contains(err.Error(), "repeat the command to continue") {
				t.Fatalf("call %d: %v\n%s", calls, err, r)
			}
		}
		replace(t, c, 3, 4, "S1 S2 S4")
		stop()
	})
}

func TestRegionsMayChangeDuringAReplacement(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := splitCluster(t)
		stop := load(t, c)
		for id := range membersOfRegions(t, c) {
			cluster.Transfer(id, 3)
		}
		splits := []string{"c", "i", "p", "w"}
		r := &replacing{on: func(p client.ReplaceProgress) {
			ctx := testContext(t)
			if len(splits) > 0 {
				_, _, err := c.Split(ctx, []byte(splits[0]))
				must(t, err)
				splits = splits[1:]
			}
			_, _ = c.TransferLeader(ctx, p.RegionID, uint64(len(splits))%3+1) // may be refused
		}}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		_, err := c.ReplaceStore(ctx, 3, 4, r.report)
		must(t, err)
		stop()
		regions := membersOfRegions(t, c)
		for id, members := range regions {
			if members != "S1 S2 S4" {
				t.Errorf("region %d is on %s\n%s", id, members, r)
			}
		}
		if len(regions) != 8 {
			t.Errorf("%d regions", len(regions))
		}
	})
}

func TestARegionWithoutAQuorumDoesNotHoldUpTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := splitCluster(t)
		lost := regionAt(t, c, "g")
		change(t, c, lost, addLearner(5))
		change(t, c, lost, addVoter(5))
		cluster.Transfer(lost, 1)
		change(t, c, lost, remove(2)) // on S1, S3 and S5
		cluster.Crash(3)
		cluster.Crash(5)
		r := &replacing{}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		done := make(chan error, 1)
		go func() {
			_, err := c.ReplaceStore(ctx, 3, 4, r.report)
			done <- err
		}()
		cluster.Eventually("the other regions are moved", func() bool { return strings.Count(r.String(), "S4 has replaced S3") == 3 })
		want := "the region has lost its quorum, because 2 of its 3 voters, S3 and S5, do not answer: start one of them again to continue"
		cluster.Eventually("the reason is reported", func() bool { return strings.Contains(r.String(), want) })
		cluster.Restart(5)
		must(t, <-done)
		if got := membersOfRegions(t, c)[lost]; got != "S1 S4 S5" {
			t.Errorf("the region is on %s\n%s", got, r)
		}
	})
}

func TestTwoReplacementsAtATime(t *testing.T) {
	for name, step := range map[string]struct{ fromA, toA, fromB, toB uint64 }{
		"of two stores":     {1, 4, 3, 5},
		"of the same store": {3, 4, 3, 5},
		"with the same one": {3, 4, 3, 4},
		"one after another": {3, 4, 4, 5},
		"there and back":    {3, 4, 4, 3},
	} {
		runInBubble(t, name, func(t *testing.T) {
			_, c := splitCluster(t)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			var a, b replacing
			var both sync.WaitGroup
			both.Go(func() {
				if _, err := c.ReplaceStore(ctx, step.fromA, step.toA, a.report); err != nil {
					t.Errorf("%v\n%s", err, &a)
				}
			})
			both.Go(func() {
				if _, err := c.ReplaceStore(ctx, step.fromB, step.toB, b.report); err != nil {
					t.Errorf("%v\n%s", err, &b)
				}
			})
			both.Wait()
			for id, members := range membersOfRegions(t, c) {
				if len(strings.Fields(members)) != 3 || strings.Contains(members, "LEARNER") {
					t.Errorf("region %d is on %s\n%s\nand\n%s", id, members, &a, &b)
				}
			}
		})
	}
}

// The machine that was to replace another one is lost as well. A third one replaces both.
func TestALostReplacementIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster, c := splitCluster(t)
		cluster.Crash(3)
		change(t, c, regionAt(t, c, "m"), addLearner(4))
		cluster.Crash(4)
		progress := &replacing{}
		for _, lost := range []uint64{3, 4} {
			_, err := c.ReplaceStore(testContext(t), lost, 5, progress.report)
			must(t, err)
		}
		for id, members := range membersOfRegions(t, c) {
			if members != "S1 S2 S5" {
				t.Errorf("region %d is on %s\n%s", id, members, progress)
			}
		}
	})
}
