package store

import (
	"testing"
)

func TestLateChunksLeaveNoTurnsWithHibernatingPeers(t *testing.T) {
	wantNoHarm(t, asLive, func(c *cluster) bool {
		l := c.leaveBehind(2)
		late := []Message{l.waiting[0], l.waiting[1]}
		l.finish()
		c.heal()
		c.tick(100)
		c.wantHibernating(3)
		for _, m := range late {
			must(c.t, c.stores[3].Step(m))
		}
		c.tick(2)
		return len(c.stores[3].receiverTurns.peers) > 0
	})
}

func TestASnapshotThatWaitedForTheLeadersDiskIsSentLater(t *testing.T) {
	wantNoHarm(t, asDefault, func(c *cluster) bool {
		leader := c.stores[1]
		c.cutOff(3)
		c.putBytes("a", 1)
		wantDone(c.t, c.admin(1, compactAll()))
		c.heal()
		for range leader.cfg.HeartbeatTicks {
			leader.Tick()
		}
		c.handleReady(1)
		c.deliverTo(2, 3)
		c.start(1, routedByKey(put("b", "1")))
		c.duringWrite(1, func() {
			leader.ReportUnreachable(3)
			c.deliverTo(1)
			wantEqual(c.t, "snapshots", len(leader.senders.active), 1)
			for range leader.cfg.ElectionTicksMin {
				leader.Tick()
			}
		})
		c.tick(100)
		return c.data(3) != c.data(1)
	})
}
