package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

func TestAStoppingLeaderTransfersLeadershipFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		first := c.leader()
		c.mustPut("a", "1")
		began := time.Now()
		if err := c.nodes[first].Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
		next := c.leader()
		if next == first {
			t.Fatalf("S%d still leads", first)
		}
		c.mustPut("a", "2")
		// The shortest election timeout is 1.5 s.
		if took := time.Since(began); took > time.Second {
			t.Errorf("it took %v until the next leader served: it was elected after a timeout", took)
		}
		if e := propose(c.nodes[first], put("a", "3")).GetHeader().GetError(); e.GetStoreStopped() == nil || e.GetOutcome() != notApplied {
			t.Errorf("a stopped store responds %v", e)
		}
		if d := c.nodes[first].Describe(0); d.GetStoreId() != first || len(d.GetRegions()) != 0 {
			t.Errorf("a stopped store is described as %v", d)
		}
		if got := c.mustGet("a"); got != "2" {
			t.Errorf("a is %q, want 2", got)
		}
	})
}

func TestAStoppingLeaderCompletesPendingCommands(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) { cfg.Disk.(*memoryDisk).syncTime = 20 * time.Millisecond })
		defer c.close()
		n := c.nodes[c.leader()]
		answers := make(chan *raftcmdpb.RaftCommandResponse, 100)
		for i := range 100 {
			n.Propose(put(fmt.Sprint("key", i), "1"), func(resp *raftcmdpb.RaftCommandResponse) { answers <- resp })
		}
		if err := n.Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
		for range 100 {
			if e := (<-answers).GetHeader().GetError(); e != nil {
				t.Fatalf("an accepted command failed: %v", e)
			}
		}
	})
}

func TestAStopWhoseContextEndsDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		for id, disk := range c.disks { // the others are reachable, but acknowledge nothing
			if id != leader {
				disk.update(func(d *memoryDisk) { d.syncTime = time.Minute })
			}
		}
		answer := make(chan *raftcmdpb.RaftCommandResponse, 1)
		c.nodes[leader].Propose(put("a", "1"), func(resp *raftcmdpb.RaftCommandResponse) { answer <- resp })
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		began := time.Now()
		if err := c.nodes[leader].Stop(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("the stop returns %v", err)
		}
		if took := time.Since(began); took > 150*time.Millisecond {
			t.Errorf("the stop took %v", took)
		}
		if e := (<-answer).GetHeader().GetError(); e.GetStoreStopped() == nil || e.GetOutcome() != mayApply {
			t.Errorf("the response is %v, want an unknown outcome", e)
		}
	})
}

func TestAStoppingStoreTransfersBothHalvesOfASplitRegion(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		c.mustPut("a", "1")
		c.mustPut("m", "1")
		region := c.nodes[leader].Describe(0).GetRegions()[0].GetRegion()
		split := &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: region.GetRegionEpoch()},
			Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{
				SplitKey: []byte("k"), NewRegionId: 2, NewPeerIds: []uint64{201, 202, 203}}}},
		}
		if e := propose(c.nodes[leader], split).GetHeader().GetError(); e != nil {
			t.Fatal(e)
		}
		time.Sleep(time.Second)
		if s := c.nodes[leader].Stats(); s.Regions != 2 || s.Leaders != 2 {
			t.Fatalf("the leader has %d regions and leads %d", s.Regions, s.Leaders)
		}
		if err := c.nodes[leader].Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
		synctest.Wait() // the next leader may not have updated its metrics yet
		led := 0
		for id, n := range c.nodes {
			if id != leader {
				led += n.Stats().Leaders
			}
		}
		if led != 2 {
			t.Errorf("the others lead %d regions, want both", led)
		}
	})
}

func TestStoresStoppingAtTheSameTimeDoNotWaitForEachOther(t *testing.T) {
	for _, led := range []int{1, 3} {
		t.Run(fmt.Sprintf("%d of them lead", led), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3, nil)
				defer c.close()
				first := c.leader()
				if led == 3 {
					c.spreadLeaders(first)
				}
				for id, took := range c.stopAll() {
					if took > 500*time.Millisecond {
						t.Errorf("S%d took %v to stop", id, took)
					}
				}
			})
		})
	}
}

// mustStopAtOnce checks that a store without a quorum does not wait for the response to a command, and reports its outcome as
// unknown.
func mustStopAtOnce(t *testing.T, n *Node) {
	t.Helper()
	answer := make(chan *raftcmdpb.RaftCommandResponse, 1)
	n.Propose(put("a", "1"), func(resp *raftcmdpb.RaftCommandResponse) { answer <- resp })
	synctest.Wait()
	began := time.Now()
	if err := n.Stop(context.Background()); err != nil {
		t.Fatal(err)
	}
	if took := time.Since(began); took > 50*time.Millisecond {
		t.Errorf("the stop took %v", took)
	}
	if e := (<-answer).GetHeader().GetError(); e.GetStoreStopped() == nil || e.GetOutcome() != mayApply {
		t.Errorf("the response is %v, want an unknown outcome", e)
	}
}

func TestAStoppingLeaderWithoutAQuorumDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		n := c.nodes[leader]
		c.network.setCut(func(uint64, uint64) bool { return true })
		mustStopAtOnce(t, n)
	})
}

func TestAStoppingLeaderWithoutAnOutgoingMajorityDoesNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5, nil)
		defer c.close()
		leader := c.leader()
		n := c.nodes[leader]
		other := func(i uint64) uint64 { return (leader+i-1)%5 + 1 }
		remove := &raftcmdpb.ChangePeersRequest{Transition: raftcmdpb.ConfTransition_CONF_TRANSITION_EXPLICIT}
		for _, id := range []uint64{other(3), other(4)} {
			remove.Changes = append(remove.Changes, &raftcmdpb.PeerChange{
				Type: raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_REMOVE, Peer: &metapb.Peer{StoreId: id},
			})
		}
		region := n.Describe(0).GetRegions()[0].GetRegion()
		resp := propose(n, &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: region.GetRegionEpoch()},
			Admin:  &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: remove}},
		})
		if e := resp.GetHeader().GetError(); e != nil {
			t.Fatal(e)
		}
		// Two of the three incoming voters stay reachable, and only two of the five outgoing ones.
		reachable := func(id uint64) bool { return id == leader || id == other(1) }
		c.network.setCut(func(from, to uint64) bool { return !reachable(from) || !reachable(to) })
		mustStopAtOnce(t, n)
	})
}

func TestAStoppingLeaderTransfersLeadershipToAReachableStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		gone := leader%3 + 1
		c.network.setCut(func(from, to uint64) bool { return from == gone || to == gone })
		c.nodes[gone].Kill()
		began := time.Now()
		if err := c.nodes[leader].Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took > 500*time.Millisecond {
			t.Errorf("the stop took %v", took)
		}
		synctest.Wait()
		if next := 6 - leader - gone; c.nodes[next].Stats().Leaders != 1 {
			t.Errorf("S%d, the only reachable store, does not lead", next)
		}
	})
}

// spreadLeaders splits the region in three, and has each store lead one of them.
func (c *cluster) spreadLeaders(leader uint64) {
	c.t.Helper()
	region := c.nodes[leader].Describe(0).GetRegions()[0].GetRegion()
	for i, key := range []string{"i", "r"} {
		id := uint64(2 + i)
		req := &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: region.GetRegionEpoch()},
			Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{
				SplitKey: []byte(key), NewRegionId: id, NewPeerIds: []uint64{100*id + 1, 100*id + 2, 100*id + 3}}}},
		}
		if i == 1 {
			req.Header.RegionId, req.Header.RegionEpoch = 2, c.nodes[leader].Describe(0).GetRegions()[1].GetRegion().GetRegionEpoch()
		}
		if e := propose(c.nodes[leader], req).GetHeader().GetError(); e != nil {
			c.t.Fatal(e)
		}
		time.Sleep(time.Second)
	}
	for _, seen := range c.nodes[leader].Describe(0).GetRegions()[1:] {
		to := (leader+seen.GetRegion().GetId()-2)%3 + 1
		req := &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: seen.GetRegion().GetId(), RegionEpoch: seen.GetRegion().GetRegionEpoch()},
			Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_TransferLeader{TransferLeader: &raftcmdpb.TransferLeaderRequest{
				Peer: seen.GetRegion().GetPeers()[to-1]}}},
		}
		if e := propose(c.nodes[leader], req).GetHeader().GetError(); e != nil {
			c.t.Fatal(e)
		}
	}
	time.Sleep(time.Second)
	for id, n := range c.nodes {
		if led := n.Stats().Leaders; led != 1 {
			c.t.Fatalf("S%d leads %d regions, want 1", id, led)
		}
	}
}

// stopAll stops all stores at the same time and returns how long each took. The others notice a stopped store as they would notice
// a closed connection.
func (c *cluster) stopAll() map[uint64]time.Duration {
	began := time.Now()
	stopped := map[uint64]bool{}
	c.network.setCut(func(_, to uint64) bool { return stopped[to] })
	took := map[uint64]time.Duration{}
	var work sync.WaitGroup
	for id, n := range c.nodes {
		work.Go(func() {
			if err := n.Stop(context.Background()); err != nil {
				c.t.Error(err)
			}
			duration := time.Since(began)
			time.Sleep(50 * time.Millisecond)
			c.network.mu.Lock()
			stopped[id], took[id] = true, duration
			c.network.mu.Unlock()
			for other, n := range c.nodes {
				if other != id {
					n.Unreachable(id)
				}
			}
		})
	}
	work.Wait()
	return took
}

func TestAFollowerStopsAlthoughItsDiskIsNeverIdle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		follower := leader%3 + 1
		const syncTime = 10 * time.Millisecond
		c.disks[follower].update(func(d *memoryDisk) { d.syncTime = syncTime })
		keepWriting := func() {
			for range 20 {
				propose(c.nodes[leader], put("k", "v"))
				time.Sleep(syncTime / 3)
			}
		}
		keepWriting()
		stopped := make(chan error, 1)
		go func() { stopped <- c.nodes[follower].Stop(context.Background()) }()
		keepWriting()
		if len(stopped) == 0 {
			t.Error("the follower still runs")
		}
	})
}
