package node

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
)

func (c *cluster) messagesSent() (n uint64) {
	for _, node := range c.nodes {
		n += node.stats.messagesSent.Load()
	}
	return n
}

func TestAPutTakesFourMessagesAndFollowersApplyTheLastOneSoon(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		c.mustPut("city", "Oslo")
		time.Sleep(2 * holdPeriod)
		synctest.Wait()
		leader, before := c.nodes[c.leader()], c.messagesSent()
		for i := range 100 {
			propose(leader, put("city", fmt.Sprint(i)))
			synctest.Wait()
		}
		if n := c.messagesSent() - before; n != 400 {
			t.Errorf("100 puts took %d messages", n)
		}
		time.Sleep(2 * holdPeriod)
		synctest.Wait()
		for id, node := range c.nodes {
			stale := get("city")
			stale.Header.ReadMode = raftcmdpb.ReadMode_READ_MODE_STALE
			if got := string(propose(node, stale).GetResponses()[0].GetGet().GetValue()); got != "99" {
				t.Errorf("S%d has the city %q", id, got)
			}
		}
	})
}

func TestFollowersLearnOfASplitAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		last := uint64(1000)
		c := newCluster(t, 3, func(cfg *Config) {
			cfg.Store.AllocateID = func(store.IDKind) uint64 {
				mu.Lock()
				defer mu.Unlock()
				last++
				return last
			}
		})
		c.mustPut("city", "Oslo")
		response := propose(c.nodes[c.leader()], &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: c.region.GetRegionEpoch()},
			Admin:  &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte("m")}}},
		})
		if err := response.GetHeader().GetError(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait() // no time passes
		for id, node := range c.nodes {
			if n := len(node.Describe(0).GetRegions()); n != 2 {
				t.Errorf("S%d has %d regions", id, n)
			}
		}
	})
}

func TestReadsInQuickSuccessionAskOneFollowerAndOutliveIt(t *testing.T) {
	for _, lost := range []uint64{1, 2} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, 3, nil)
			c.mustPut("city", "Oslo")
			id := c.leader()
			read := func() (messages uint64, took time.Duration) {
				before, began := c.messagesSent(), time.Now()
				if err := propose(c.nodes[id], get("city")).GetHeader().GetError(); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()
				return c.messagesSent() - before, time.Since(began)
			}
			for range 2 {
				time.Sleep(2 * holdPeriod)
				synctest.Wait()
				for i, want := range []uint64{4, 2, 2} {
					if messages, _ := read(); messages != want {
						t.Errorf("read %d after a pause took %d messages, want %d", i+1, messages, want)
					}
				}
			}
			c.network.setCut(func(from, _ uint64) bool { return from == (id+lost-1)%3+1 })
			var waited time.Duration
			for range 20 {
				_, took := read()
				waited += took
			}
			if waited > holdPeriod {
				t.Errorf("without a follower, 20 reads waited for %v", waited)
			}
		})
	}
}

func TestReadsAskEveryFollowerOfFiveVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5, nil)
		c.mustPut("city", "Oslo")
		began := time.Now()
		for range 20 {
			c.mustGet("city")
		}
		if took := time.Since(began); took != 0 {
			t.Errorf("20 reads waited for %v", took)
		}
	})
}
