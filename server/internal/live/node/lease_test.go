package node

import (
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

func readsByLease(n *Node) bool {
	req := get("k")
	req.Header.ReadMode = raftcmdpb.ReadMode_READ_MODE_LEASE
	return propose(n, req).GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_LEASE
}

func TestALeaseEndsBeforeAnotherStoreAcknowledgesAWrite(t *testing.T) {
	for name, test := range map[string]struct {
		leaderTicks int
		pause       time.Duration
	}{
		"a late tick is followed by an early one": {leaderTicks: 15, pause: 180 * time.Millisecond},
		"the leader has a longer timeout":         {leaderTicks: 60},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, 3, func(cfg *Config) {
					timeout := map[uint64]int{1: 5, 2: 15, 3: 25}[cfg.Store.StoreID]
					cfg.Store.DrawElectionTicks = func(uint64) int { return timeout }
					if cfg.Store.StoreID == 1 {
						cfg.Store.ElectionTicksMin = test.leaderTicks
					}
				})
				defer c.close()
				began := time.Now()
				c.mustPut("k", "old")
				c.network.setCut(func(from, to uint64) bool { return from == 1 && to == 3 })
				time.Sleep(time.Until(began.Add(2*time.Second + time.Millisecond))) // just after a tick

				// S2 gets the round's heartbeat at the end of its pause, and then the tick that it has missed.
				resume := c.nodes[2].Pause()
				time.Sleep(test.pause)
				go readsByLease(c.nodes[1])
				synctest.Wait()
				resume()
				synctest.Wait()
				if !readsByLease(c.nodes[1]) {
					t.Fatal("S1 has no lease")
				}

				c.network.setCut(func(from, to uint64) bool { return from == 1 || to == 1 })
				for propose(c.nodes[2], put("k", "new")).GetHeader().GetError() != nil {
					time.Sleep(time.Millisecond)
				}
				if readsByLease(c.nodes[1]) {
					t.Error("S1 still reads from its lease")
				}
			})
		})
	}
}
