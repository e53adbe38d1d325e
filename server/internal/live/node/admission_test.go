package node

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/store"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// These lie on either side of the five seconds that the manual names.
const (
	shortSilence = 4 * time.Second
	longSilence  = 8 * time.Second
)

// fullFollower is a cluster in which one follower has a full disk.
type fullFollower struct {
	*cluster
	leaderID, fullID uint64
	others           []uint64
}

func newFullFollower(t *testing.T, stores int) fullFollower {
	c := fullFollower{cluster: newCluster(t, stores, nil)}
	c.leaderID = c.leader()
	c.fullID = c.leaderID%uint64(stores) + 1
	for id := uint64(1); id <= uint64(stores); id++ {
		if id != c.leaderID && id != c.fullID {
			c.others = append(c.others, id)
		}
	}
	c.fill(c.fullID)
	c.mustPut("a", "1")
	return c
}

func (c fullFollower) fill(ids ...uint64) {
	c.tell(&rpcpb.StoreFacts{Space: &rpcpb.DiskSpace{FreeBytes: 1 << 20, TotalBytes: 40 << 20, ReservedBytes: 2 << 20, Full: true}}, ids...)
}

func (c fullFollower) putAfter(d time.Duration) *errorpb.Error {
	time.Sleep(d)
	return propose(c.nodes[c.leaderID], put("a", "2")).GetHeader().GetError()
}

func (c fullFollower) leaderHibernates() bool {
	result := make(chan bool, 1)
	return c.nodes[c.leaderID].waitToRunOnLoop(func(l *loop) { result <- l.store.Hibernates(1) }) && <-result
}

func TestBesideAFullDiskOnlyALongSilenceRefusesAPutForGood(t *testing.T) {
	for name, idle := range map[string]time.Duration{"awake": 0, "hibernating": time.Minute} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newFullFollower(t, 3)
				defer c.close()
				silent := c.others[0]
				want := fmt.Sprintf("region 1 refuses writes that add data: the disk of S%d is full, with 1.0 MiB left; "+
					"free some space, or delete keys; also, there is no answer from S%d", c.fullID, silent)
				for range 2 { // Each silence is counted from its own start.
					time.Sleep(idle)
					if c.leaderHibernates() != (idle > 0) {
						t.Fatalf("after %v without a command, the leader should be %s", idle, name)
					}
					c.kill(silent)
					e := c.putAfter(shortSilence)
					if e.GetServerIsBusy().GetLimit() != "Room" || e.GetOutcome() != notApplied || e.GetMessage() != want {
						t.Fatalf("after a short silence: %v", e)
					}
					e = c.putAfter(longSilence - shortSilence)
					if !slices.Equal(e.GetDiskFull().GetStoreIds(), []uint64{c.fullID}) || e.GetMessage() != want {
						t.Fatalf("after a long silence: %v", e)
					}
					c.open(silent)
					if e = c.putAfter(shortSilence); e != nil {
						t.Fatalf("after its return: %v", e)
					}
				}
			})
		})
	}
}

func TestTheSilenceOfEachVoterIsCountedByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFullFollower(t, 5)
		defer c.close()
		c.kill(c.others[0])
		if e := c.putAfter(longSilence); e != nil {
			t.Fatalf("three voters have room: %v", e)
		}
		c.kill(c.others[1])
		if e := c.putAfter(shortSilence); e.GetServerIsBusy() == nil {
			t.Errorf("the second voter may return: %v", e)
		}
		c.fill(c.fullID, c.others[2])
		if e := c.putAfter(0); e.GetDiskFull() == nil {
			t.Errorf("its return would not be enough: %v", e)
		}
	})
}

func TestFullDisksRefuseSplitsAndFailingComparesButNoDelete(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newFullFollower(t, 3)
		defer c.close()
		c.mustPut("b", "1")
		c.tell(exhausted, 1, 2, 3)
		deleteIf := func(key string, compares ...*raftcmdpb.Compare) *request {
			req := get(key)
			req.Requests[0].Request, req.Compares = &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: []byte(key)}}, compares
			return req
		}
		aIs := func(value string) *raftcmdpb.Compare {
			return &raftcmdpb.Compare{Key: []byte("a"), Expect: &raftcmdpb.Compare_Value{Value: []byte(value)}}
		}
		split := &request{Header: &raftcmdpb.RequestHeader{}, Admin: &raftcmdpb.AdminRequest{
			Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte("m"), NewRegionId: 2, NewPeerIds: []uint64{201, 202, 203}}}}}
		for _, req := range []*request{split, deleteIf("a", aIs("2"))} {
			if response := propose(c.nodes[c.leaderID], req); response.GetHeader().GetError().GetDiskFull() == nil {
				t.Errorf("%v: %v", req, response)
			}
		}
		for _, req := range []*request{deleteIf("a", aIs("1")), deleteIf("b")} {
			if response := propose(c.nodes[c.leaderID], req); response.GetHeader().GetError() != nil {
				t.Errorf("%v: %v", req, response)
			}
		}
	})
}

// exhausted is a disk that has used up most of its reserve.
var exhausted = &rpcpb.StoreFacts{Space: &rpcpb.DiskSpace{FreeBytes: 1 << 20, ReservedBytes: 8 << 20, Full: true, NearlyFull: true}}

func TestAFullFollowerTakesNoPutsAndOnlyASnapshotThatShrinksIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) { cfg.Store.Limits = cfg.Store.Limits.Live(store.LiveChunkBytes) })
		defer c.close()
		full := c.leader()%3 + 1
		valueOnFullStore := func(key string) string {
			time.Sleep(time.Minute)
			req := get(key)
			req.Header.ReadMode = raftcmdpb.ReadMode_READ_MODE_STALE
			return string(propose(c.nodes[full], req).GetResponses()[0].GetGet().GetValue())
		}
		c.mustPut("old", strings.Repeat("v", 10_000))
		valueOnFullStore("old")
		c.tell(exhausted, full)
		c.mustPut("new", strings.Repeat("v", 100_000))
		if valueOnFullStore("new") != "" {
			t.Fatal("the full store has taken the put, from the log or in a snapshot")
		}
		c.mustPut("new", "small")
		c.mustPut("old", "small")
		if valueOnFullStore("old") != "small" {
			t.Error("the full store has not caught up with the smaller region")
		}
	})
}
