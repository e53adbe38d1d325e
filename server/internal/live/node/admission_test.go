package node

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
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
	c.tell(&rpcpb.StoreFacts{Space: &rpcpb.DiskSpace{FreeBytes: 1 << 20, ReservedBytes: 2 << 20, Full: true}}, ids...)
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
