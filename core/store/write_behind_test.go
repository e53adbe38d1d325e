package store

import (
	"fmt"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// stored returns the pairs that a store without write-behind finds in an engine, before it applies anything.
func (c *cluster) stored(id uint64) string {
	cfg := DefaultConfig()
	cfg.StoreID, cfg.Engine, cfg.Now = id, c.engines[id], func() int64 { return 0 }
	s, err := Open(cfg)
	must(c.t, err)
	return (&cluster{t: c.t, stores: map[uint64]*Store{id: s}}).data(id)
}

func TestResultsAreReadAtOnceAndWrittenLater(t *testing.T) {
	for name, cause := range map[string]func(*cluster){
		"ticks":        func(c *cluster) { c.tick(writeBehindTicks) },
		"many bytes":   func(c *cluster) { c.putBytes("large", writeBehindBytesMin) },
		"a compaction": func(c *cluster) { c.mustCall(adminRequest(c.stores[1].Region(1), compactRequest(0))) },
		"a split":      func(c *cluster) { c.splitAtDigits(2) },
		"hibernation":  func(c *cluster) { c.stores[1].peers.get(1).idle.hibernate() },
		"a stop":       func(c *cluster) { c.stores[1].PrepareStop() },
	} {
		t.Run(name, func(t *testing.T) {
			c := newLiveCluster(t)
			c.mustCall(commandOf(put("0", "old"), put("00", "gone")))
			c.mustCall(commandOf(put("0", "new"), del("00")))
			wantEqual(t, "applied", c.data(1), "0=new@3 ")
			wantEqual(t, "stored at first", c.stored(1), "")
			cause(c)
			c.settle()
			wantEqual(t, "stored", c.stored(1), c.data(1))
		})
	}
}

func TestAfterACrashOfAllStoresEachCommandIsAppliedOnce(t *testing.T) {
	// Each command takes effect only on the result of the one before it.
	increment := func(n uint64) *raftcmdpb.RaftCommandRequest {
		req := withSequence(commandOf(put("n", fmt.Sprint(n))), 9, n)
		req.Compares = []*raftcmdpb.Compare{{Key: []byte("n"), Expect: &raftcmdpb.Compare_Value{Value: fmt.Append(nil, n-1)}}}
		return req
	}
	for last := uint64(1); last <= 30; last++ {
		c := newLiveCluster(t)
		c.mustCall(commandOf(put("n", "0")))
		for n := range last {
			c.mustCall(increment(n + 1))
		}
		c.restart(1)
		c.configure = nil // the others come back as stores that hold nothing back
		c.restart(2)
		c.restart(3)
		c.elect(2)
		if retry := c.call(2, increment(last)); !retry.GetHeader().GetRepeatedResponse() || retry.GetCompareFailed() != nil {
			t.Fatalf("the retry of command %d got %v", last, retry)
		}
		for id := range c.stores {
			wantEqual(t, "pairs", c.data(id), fmt.Sprintf("n=%d@%d ", last, last+2))
		}
	}
}

func TestAnExportHasWhatIsHeldBackAndNothingLater(t *testing.T) {
	c := newLiveCluster(t)
	c.mustCall(commandOf(put("a", "1"), put("b", "1")))
	c.tick(writeBehindTicks)
	c.mustCall(commandOf(del("b"), put("c", "2")))
	export := c.stores[1].Export(nil)
	defer export.Close()
	c.mustCall(commandOf(put("a", "3"), del("c")))
	c.tick(writeBehindTicks)
	var got []string
	for pairs, err := range export.Chunks(1) {
		must(t, err)
		got = append(got, fmt.Sprintf("%s=%s", pairs[0].Key, pairs[0].Value))
	}
	wantEqual(t, "exported", strings.Join(got, " "), "a=1 c=2")
}

func TestASnapshotHasTheSendersResultsAndReplacesTheReceivers(t *testing.T) {
	c := newLiveCluster(t)
	c.tick(writeBehindTicks - 1) // the next flush is a whole period away
	c.mustCall(commandOf(put("old", "1")))
	c.drop = func(m Message) bool { return m.ToStore == 3 }
	c.mustCall(commandOf(del("old")))
	c.mustCall(adminRequest(c.stores[1].Region(1), compactRequest(0)))
	c.mustCall(withSequence(commandOf(put("new", "2")), 9, 1))
	c.drop = func(Message) bool { return false }
	c.tick(3)
	wantEqual(t, "stored by the sender", c.stored(1), "")
	wantEqual(t, "stored by the receiver", c.stored(3), "new=2@5 ")
	wantEqual(t, "the receiver's sessions", len(c.stores[3].peers.get(1).sessions.records), 1)
}
