package main

import (
	"fmt"
	"testing"
)

func TestRawAndSimulatedClusterSendTheSameMessages(t *testing.T) {
	const commands = 200
	b, w := newRawCluster(), newSimCluster(true)
	before := w.world.Counts().MessagesSent
	for range commands {
		b.propose(commandBytes())
		w.propose()
	}
	if err := w.checkApplied(); err != nil {
		t.Error(err)
	}
	bare, whole := b.messages/commands, (w.world.Counts().MessagesSent-before)/commands
	if bare != 16 || whole < 16 || whole > 17 {
		t.Errorf("a command takes %d messages bare and %d in the store: they do not compare", bare, whole)
	}
	if len(w.recorder.bytes) == 0 {
		t.Error("nothing was recorded")
	}
}

func TestALiveStoreWritesFewerKeysForEachPut(t *testing.T) {
	for _, c := range []struct {
		live    bool
		clients int
		want    string
	}{
		{false, 1, "5.0 keys, 2.0 batches"}, // entry, raft state, pair, client record and apply state
		{true, 1000, "4.0 keys, 1.0 batches"},
		{true, 1, "3.0 keys, 1.0 batches"},
	} {
		cost := countPutCost(c.live, c.clients)
		if got := fmt.Sprintf("%.1f keys, %.1f batches", cost.keys, cost.batches); got != c.want {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestMedian(t *testing.T) {
	if got := median([]float64{9, 1, 5}); got != 5 {
		t.Errorf("of three: %v", got)
	}
	if got := median([]float64{4, 1, 2, 9}); got != 3 {
		t.Errorf("of four: %v", got)
	}
}
