package node

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// tell gives all stores the same facts about some of them.
func (c *cluster) tell(facts *rpcpb.StoreFacts, about ...uint64) {
	byStore := map[uint64]*rpcpb.StoreFacts{}
	for _, id := range about {
		byStore[id] = facts
	}
	for _, n := range c.nodes {
		n.SetFacts(byStore)
	}
}

func TestALeaderRefusesPutsOnlyWhileNoMajorityHasRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		full := &rpcpb.StoreFacts{Space: &rpcpb.DiskSpace{FreeBytes: 1 << 10, ReservedBytes: 1 << 20, Full: true, NearlyFull: true}}
		c.tell(full, leader%3+1)
		c.mustPut("a", "1")

		c.tell(full, leader%3+1, (leader+1)%3+1)
		refusal := propose(c.nodes[leader], put("a", "2")).GetHeader().GetError()
		if len(refusal.GetDiskFull().GetStoreIds()) != 2 || refusal.GetOutcome() != notApplied || c.mustGet("a") != "1" {
			t.Errorf("a put: %v", refusal)
		}
		deletion := &raftcmdpb.Request{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: []byte("a")}}}
		request := put("a", "")
		request.Requests = []*raftcmdpb.Request{deletion}
		if e := propose(c.nodes[leader], request).GetHeader().GetError(); e != nil {
			t.Errorf("a delete: %v", e)
		}

		c.tell(nil)
		c.mustPut("a", "3")
	})
}

func TestWritesTakeTurnsWithLittleRoomAndOneThatCannotFitIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.nodes[c.leader()]
		c.tell(&rpcpb.StoreFacts{Space: &rpcpb.DiskSpace{FreeBytes: 5 << 20, ReservedBytes: 3 << 20, TotalBytes: 20 << 20}}, 1, 2, 3)
		write := func(bytes int) *errorpb.Error {
			return propose(leader, put("a", strings.Repeat("x", bytes))).GetHeader().GetError()
		}
		if e := write(1 << 20); !strings.HasPrefix(e.GetMessage(), "region 1 refuses a write of this size: there is too little room on S1, S2 and S3") {
			t.Errorf("a large write: %v", e)
		}
		// The first has a response, but the facts do not include it yet.
		if first, second := write(100<<10), write(100<<10); first != nil || second.GetServerIsBusy() == nil {
			t.Errorf("two writes: %v, %v", first, second)
		}
		time.Sleep(2 * reportMicros * time.Microsecond)
		if e := write(100 << 10); e != nil {
			t.Errorf("a later write: %v", e)
		}
	})
}

func TestALeaderHandsOverOnlyForALastingCauseAndToAStoreWithoutOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		first := c.leader()
		fit, slow := first%3+1, &rpcpb.StoreFacts{DiskSlow: true}
		for _, step := range []struct {
			name   string
			unfit  []uint64
			lasts  time.Duration
			leader uint64
		}{
			{"a hiccup", []uint64{first}, time.Second / 2, first},
			{"none", nil, time.Minute, first},
			{"a cause that all have", []uint64{1, 2, 3}, time.Minute, first},
			{"a cause that two have", []uint64{first, fit%3 + 1}, time.Minute, fit},
		} {
			c.tell(slow, step.unfit...)
			time.Sleep(step.lasts)
			if leader := c.leader(); leader != step.leader {
				t.Errorf("after %s, S%d leads instead of S%d", step.name, leader, step.leader)
			}
		}
	})
}
