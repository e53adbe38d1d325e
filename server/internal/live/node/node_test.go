package node

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestThreeStoresElectALeaderAndServe(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		c.mustPut("a", "1")
		c.mustPut("a", "2")
		if got := c.mustGet("a"); got != "2" {
			t.Errorf("a is %q, want 2", got)
		}
		for id, n := range c.nodes {
			d := n.Describe(0)
			if d.GetStoreId() != id || d.GetClusterId() != 7 || len(d.GetRegions()) != 1 || d.GetVersion() != "test" ||
				len(d.GetStores()) != 1 || d.GetRegions()[0].GetTerm() == 0 {
				t.Errorf("S%d is described as %v", id, d)
			}
			if id == c.leader() {
				continue
			}
			e := propose(n, put("a", "3")).GetHeader().GetError()
			if e.GetNotLeader().GetLeader().GetStoreId() != c.leader() || e.GetOutcome() != notApplied {
				t.Errorf("a follower responds %v", e)
			}
		}
		if s := c.nodes[c.leader()].Stats(); s.Applied < 2 || s.Answered < 3 || s.Syncs == 0 || s.Leaders != 1 ||
			s.MessagesSent == 0 || s.MessagesDelivered == 0 || s.Pending != 0 {
			t.Errorf("the leader's metrics are %+v", s)
		}
	})
}

func TestADiskOfAnotherStoreOrClusterIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		c.kill(1)
		other := c.config(1)
		other.ClusterID = 8
		if _, err := Open(other); err == nil || !strings.Contains(err.Error(), "belongs to cluster 7, not to cluster 8") {
			t.Errorf("another cluster: %v", err)
		}
		other = c.config(1)
		other.Store.StoreID = 2
		if _, err := Open(other); err == nil || !strings.Contains(err.Error(), "belongs to store 1") {
			t.Errorf("another store: %v", err)
		}
		withoutPeer := c.config(1)
		withoutPeer.Disk, withoutPeer.Store.StoreID = newMemoryDisk(), 9
		if _, err := Open(withoutPeer); err == nil || !strings.Contains(err.Error(), "the first region has no peer on it") {
			t.Errorf("no peer in the first region: %v", err)
		}
		joining := c.config(1)
		joining.Disk, joining.Bootstrap = newMemoryDisk(), nil
		n, err := Open(joining)
		if err != nil {
			t.Fatal(err)
		}
		if d := n.Describe(0); len(d.GetRegions()) != 0 {
			t.Errorf("a joining store has regions: %v", d)
		}
		n.Kill()
	})
}

func TestAcknowledgedWritesSurviveKillingEveryStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		for i := range 20 {
			c.mustPut(fmt.Sprint("key", i), fmt.Sprint(i))
		}
		for id := range c.nodes {
			c.kill(id)
		}
		for id := range c.disks {
			c.open(id)
		}
		for i := range 20 {
			if got := c.mustGet(fmt.Sprint("key", i)); got != fmt.Sprint(i) {
				t.Errorf("key%d is %q after the crash", i, got)
			}
		}
	})
}

func TestAKilledStoreWritesNothingMoreAndLeavesOutcomesUnknown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		c.network.setCut(func(uint64, uint64) bool { return true })
		answers := make(chan *raftcmdpb.RaftCommandResponse, 2)
		c.nodes[leader].Propose(put("a", "1"), func(resp *raftcmdpb.RaftCommandResponse) { answers <- resp })
		synctest.Wait()
		c.nodes[leader].Kill()
		disk := c.disks[leader]
		before := disk.commits
		time.Sleep(time.Minute)
		if disk.commits != before {
			t.Errorf("%d batches were written after the kill", disk.commits-before)
		}
		if e := (<-answers).GetHeader().GetError(); e.GetStoreStopped() == nil || e.GetOutcome() != mayApply {
			t.Errorf("the response is %v, want an unknown outcome", e)
		}
		if err := c.nodes[leader].Err(); err != nil {
			t.Errorf("a killed store reports the error %v", err)
		}
	})
}

func TestADiskErrorStopsTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		n := c.nodes[leader]
		w, err := n.Watch(0)
		if err != nil {
			t.Fatal(err)
		}
		full := errors.New("no space left on device")
		c.disks[leader].update(func(d *memoryDisk) { d.commitError = full })
		e := propose(n, put("a", "1")).GetHeader().GetError()
		if e.GetStoreStopped() == nil || e.GetOutcome() != errorpb.Outcome_OUTCOME_MAY_APPLY ||
			!strings.Contains(e.GetMessage(), "no space left on device") {
			t.Errorf("the response is %v", e)
		}
		<-n.Done()
		if !errors.Is(n.Err(), full) || !strings.HasPrefix(n.Err().Error(), "the disk failed: ") {
			t.Errorf("the store stopped with the error %v", n.Err())
		}
		if err := n.Stop(context.Background()); !errors.Is(err, full) {
			t.Errorf("Stop returns %v", err)
		}
		ended := ""
		drain(t, w, func(r *rpcpb.WatchResponse) bool { ended = r.GetEndReason(); return ended != "" })
		if !strings.Contains(ended, "no space left") {
			t.Errorf("watchers receive the reason %q", ended)
		}
		c.mustPut("b", "1") // the other stores continue
	})
}

func TestAReadErrorStopsTheStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		corrupt := errors.New("checksum mismatch")
		c.disks[1].readError.Store(&corrupt)
		e := propose(n, get("a")).GetHeader().GetError()
		<-n.Done()
		if err := n.Err(); err == nil || !strings.Contains(err.Error(), "checksum mismatch") {
			t.Errorf("the store stopped with the error %v", err)
		}
		if e.GetStoreStopped() == nil || !strings.Contains(e.GetMessage(), "checksum mismatch") {
			t.Errorf("the response to the read is %v", e)
		}
		if _, err := Open(c.config(1)); err == nil || !strings.Contains(err.Error(), "checksum mismatch") {
			t.Errorf("opening the corrupt disk returns %v", err)
		}
	})
}

func TestAPanicStopsTheStoreWithAnError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		n.Propose(put("a", "1"), func(*raftcmdpb.RaftCommandResponse) { panic("a callback panics") })
		<-n.Done()
		if err := n.Err(); err == nil || !strings.Contains(err.Error(), "a callback panics") {
			t.Errorf("the store stopped with the error %v", err)
		}
	})
}
