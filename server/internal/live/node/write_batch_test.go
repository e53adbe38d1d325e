package node

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

func TestCommandsThatArriveDuringAWriteShareTheNextBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) { cfg.Disk.(*memoryDisk).syncTime = 10 * time.Millisecond })
		defer c.close()
		leader := c.leader()
		n, before := c.nodes[leader], c.nodes[leader].Stats()
		answers := make(chan *raftcmdpb.RaftCommandResponse, 200)
		began := time.Now()
		for i := range 200 {
			n.Propose(put(fmt.Sprint("key", i), "1"), func(r *raftcmdpb.RaftCommandResponse) { answers <- r })
		}
		for range 200 {
			if e := (<-answers).GetHeader().GetError(); e != nil {
				t.Fatal(e)
			}
		}
		after := n.Stats()
		if syncs := after.Syncs - before.Syncs; syncs > 4 {
			t.Errorf("200 commands at once took %d syncs", syncs)
		}
		if took := time.Since(began); took > 40*time.Millisecond {
			t.Errorf("200 commands at once took %v, a sync takes 10 ms", took)
		}
	})
}

func TestAHangingDiskDoesNotStopTicks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) { cfg.Limits.CommandTimeout = time.Second })
		defer c.close()
		leader := c.leader()
		c.disks[leader].update(func(d *memoryDisk) { d.syncTime = time.Minute })
		before := c.nodes[leader].Stats().Ticks
		if e := propose(c.nodes[leader], put("a", "1")).GetHeader().GetError(); e.GetTimeout() == nil {
			t.Errorf("with a hanging disk the response is %v", e)
		}
		if ticks := c.nodes[leader].Stats().Ticks - before; ticks < 9 {
			t.Errorf("%d ticks in a second", ticks)
		}
		time.Sleep(5 * time.Second)
		others := 0
		for id, n := range c.nodes {
			if id != leader {
				others += n.Stats().Leaders
			}
		}
		if others != 1 {
			t.Errorf("%d of the others lead", others)
		}
	})
}
