package client_test

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"testing"

	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestAWatcherReceivesTheStateItRequests(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	c := open(t, client.Config{Endpoints: cluster.Endpoints()})
	w, err := c.Watch(testContext(t), 1, 50)
	must(t, err)
	first, err := w.Recv()
	if err != nil || first.GetHello().GetStoreId() != 1 {
		t.Fatalf("%v, %v", first, err)
	}
	must(t, w.RequestState(42))
	must(t, w.LimitRate(20, 0))
	for shown := false; !shown; {
		response, err := w.Recv()
		must(t, err)
		shown = slices.ContainsFunc(response.GetEvents(), func(s *rpcpb.ObservedEvent) bool { return s.GetStateRequestId() == 42 })
	}
	cluster.Eventually("the store uses the new limit", func() bool { return slices.Equal(cluster.WatchersLimits(1), []uint32{20}) })
	cluster.Crash(1)
	for err == nil {
		_, err = w.Recv()
	}
	if err == io.EOF {
		t.Error("a store that crashed has ended its stream normally")
	}
	w.Close()
}

// While the slow watcher reads nothing, commands are not delayed, and the store queues a bounded number of events.
func TestASlowWatcherDelaysNeitherStoreNorCommands(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	c := open(t, client.Config{Endpoints: cluster.Endpoints()})
	ctx := testContext(t)
	w, err := c.Watch(ctx, 1, 0)
	must(t, err)
	cluster.Eventually("the store has a watcher", func() bool { return cluster.Watchers(1) == 1 })
	cluster.Flood(1, 64<<10, 400) // far more than flow-control windows and buffers hold
	for i := range 100 {
		must(t, c.Put(ctx, fmt.Appendf(nil, "k%d", i), bytes.Repeat([]byte("v"), 100)))
	}
	must(t, w.RequestState(1))
	flooded := 0
	for shown := false; !shown; {
		response, err := w.Recv()
		must(t, err)
		for _, s := range response.GetEvents() {
			shown = shown || s.GetStateRequestId() == 1
			if s.GetEvent().GetMessageLost() != nil {
				flooded++
			}
		}
	}
	if flooded == 0 || flooded >= 400 {
		t.Errorf("a watcher that did not read received %d of 400 events", flooded)
	}
	w.Close()
	cluster.Eventually("the store has no watcher", func() bool { return cluster.Watchers(1) == 0 })
}
