package store

import (
	"fmt"
	"testing"
)

const testLogBytesMax = 64 * testChunkBytes

// wantLogsWithin checks the size of all entries in each store's engine.
func (c *cluster) wantLogsWithin(limit int) {
	c.t.Helper()
	for id, s := range c.stores {
		bytes := 0
		for _, r := range s.RegionIDs() {
			must(c.t, c.engines[id].Ascend(logKey(r, 0), raftKey(r, logSuffix+1), func(key, value []byte) bool {
				bytes += len(key) + len(value)
				return true
			}))
		}
		if bytes > limit {
			c.t.Fatalf("the logs of S%d have %d bytes, more than %d", id, bytes, limit)
		}
	}
}

func TestTheLogsOfAllRegionsShareALimit(t *testing.T) {
	for _, regions := range []int{1, 8} {
		c := newLiveCluster(t)
		c.splitAtDigits(regions)
		for i := range 200 {
			c.putBytes(fmt.Sprint(i%regions), 4000)
			c.wantLogsWithin(testLogBytesMax)
		}
		wantEqual(t, "snapshots", c.stores[1].senders.lastID, uint64(snapshotIDsPerIncarnation))
	}
}

func TestAnIdleRegionGivesUpALargeLogAndHibernates(t *testing.T) {
	c := newLiveCluster(t)
	c.putBytes("a", testLogBytesMax/2)
	c.tick(60)
	c.wantLogsWithin(100)
	wantEqual(t, "hibernating", c.stores[1].peers.get(1).idle.isHibernating, true)
}

func TestALargeLogFromBeforeTheStartIsCompactedWithoutAWrite(t *testing.T) {
	c := newLiveCluster(t, 1, 2, 3)
	for range 90 {
		c.putBytes("a", 20_000)
	}
	c.configure = func(cfg *Config) { cfg.Limits = cfg.Limits.Live(testChunkBytes) }
	c.open(1)
	c.open(2)
	c.elect(1)
	c.tick(3)
	c.wantLogsWithin(testLogBytesMax)
}

func TestALogIsNotKeptWithoutBoundForAFollowerThatNeverCatchesUp(t *testing.T) {
	c := newLiveCluster(t)
	c.drop = func(m Message) bool { return m.ToStore == 3 && (m.Raft == nil || len(m.Raft.GetEntries()) > 0) }
	for range 300 {
		c.putBytes("a", 4000)
		c.tick(1)
		c.wantLogsWithin(4*testLogBytesMax + 3*4000)
	}
}
