package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/store"
)

func TestWatcherThatNeverReadsLearnsHowManyEventsItMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) {
			cfg.Limits.WatcherEventsMax, cfg.Limits.EventsPerSecond = 500, 10_000_000
		})
		defer c.close()
		leader := c.leader()
		quick, idle := newTestWatcher(t, c.nodes[leader], 0), newTestWatcher(t, c.nodes[leader], 0)
		// States are sent a few times a second, so the first ones may come at different times.
		requestSameState(c.nodes[leader], 1, idle, quick)
		quick.events, idle.events = 0, 0
		for range 50 {
			putMany(c, "a", 5)
			quick.receiveQueued()
		}
		synctest.Wait()
		quick.receiveQueued()
		if queued := len(idle.w.queue); queued > 501 {
			t.Errorf("%d events are queued for the watcher that does not read; the most is 500 and a state", queued)
		}
		idle.receiveQueued()
		time.Sleep(time.Second)
		synctest.Wait()
		requestSameState(c.nodes[leader], 2, idle, quick)
		if quick.leftOut != 0 {
			t.Errorf("%d events were left out for the watcher that reads", quick.leftOut)
		}
		if idle.leftOut == 0 || idle.events+idle.leftOut != quick.events {
			t.Errorf("the watcher that did not read got %d events and missed %d; there were %d", idle.events, idle.leftOut, quick.events)
		}
		if s := c.nodes[leader].Stats(); s.EventsLeftOut != uint64(idle.leftOut) {
			t.Errorf("%d events are counted as left out, want %d", s.EventsLeftOut, idle.leftOut)
		}
	})
}

func TestEventsBeyondTheRateLimitAreLeftOutAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) { cfg.Limits.EventsPerSecond = 10_000_000; cfg.Limits.WatcherEventsMax = 1_000_000 })
		defer c.close()
		n := c.nodes[c.leader()]
		all, few := newTestWatcher(t, n, 0), newTestWatcher(t, n, 0)
		requestSameState(n, 1, few, all)
		all.events, few.events, few.states = 0, 0, 1
		few.w.LimitRate(200, 0)
		began := time.Now()
		for range 100 {
			putMany(c, "a", 5)
			time.Sleep(20 * time.Millisecond)
			all.receiveQueued()
			few.receiveQueued()
		}
		seconds := time.Since(began).Seconds()
		time.Sleep(time.Second)
		requestSameState(n, 2, few, all)
		if rate := float64(few.events) / seconds; rate > 300 {
			t.Errorf("a watcher that wants 200 events a second gets %.0f", rate)
		}
		if few.leftOut == 0 || few.events+few.leftOut != all.events {
			t.Errorf("%d events received and %d left out, of %d", few.events, few.leftOut, all.events)
		}
		if most := int(seconds+1)*4 + 2; few.states > most {
			t.Errorf("%d states in %.1f s, more than %d", few.states, seconds, most)
		}
	})
}

func TestPausedWatcherReceivesNothingUntilItRequestsAStateOrThePauseEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		o := newTestWatcher(t, n, 0)
		o.w.LimitRate(50, 10*time.Second)
		work := func(d time.Duration) (events, states int) {
			events, states = o.events, o.states
			for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(100 * time.Millisecond) {
				putMany(c, "a", 2)
				o.receiveQueued()
			}
			return o.events - events, o.states - states
		}
		work(5 * time.Second)
		if o.events != 50 || o.states != 1 {
			t.Errorf("%d events and %d states before the request", o.events, o.states)
		}
		o.w.RequestState(1)
		if events, states := work(5 * time.Second); events != 50 || states != 1 || o.leftOut == 0 {
			t.Errorf("%d events and %d states after the request, %d left out", events, states, o.leftOut)
		}
		if events, states := work(6 * time.Second); events != 50 || states != 1 {
			t.Errorf("%d events and %d states after the pause", events, states)
		}
		time.Sleep(10 * time.Second)
		o.requestState(2)
		if s := n.Stats(); int(s.Events) != o.events+o.leftOut {
			t.Errorf("%d events happened, %d were received and %d left out", s.Events, o.events, o.leftOut)
		}
	})
}

func TestEventsThatNoWatcherTakesAreCountedButNotBuilt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, func(cfg *Config) { cfg.Limits.EventsPerSecond = 10 })
		defer c.close()
		n := c.nodes[c.leader()]
		o := newTestWatcher(t, n, 0)
		synctest.Wait()
		putMany(c, "a", 200)
		synctest.Wait()
		o.receiveQueued()
		if o.events > 10 {
			t.Errorf("%d events were received within one window", o.events)
		}
		time.Sleep(time.Second)
		o.requestState(1)
		if s := n.Stats(); s.Events < 500 || int(s.Events) != o.events+o.leftOut {
			t.Errorf("%d events happened, %d were received and %d left out", s.Events, o.events, o.leftOut)
		}
	})
}

func TestWithoutWatchersNoEventIsCountedOrBuilt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		putMany(c, "a", 50)
		if s := n.Stats(); s.Events != 0 {
			t.Errorf("%d events without a watcher", s.Events)
		}
		o := newTestWatcher(t, n, 0)
		synctest.Wait()
		putMany(c, "a", 50)
		o.receiveQueued()
		o.w.Close()
		if _, err := o.w.Next(context.Background()); !errors.Is(err, io.EOF) {
			t.Errorf("Next returns %v after Close", err)
		}
		synctest.Wait()
		before := n.Stats()
		if before.Events == 0 || before.Watchers != 0 {
			t.Fatalf("%d events, %d watchers", before.Events, before.Watchers)
		}
		putMany(c, "a", 50)
		if s := n.Stats(); s.Events != before.Events {
			t.Errorf("%d events after the last watcher was closed", s.Events-before.Events)
		}
	})
}

func TestLargeCommandsAreTruncatedInEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		o := newTestWatcher(t, n, 0)
		synctest.Wait()
		c.mustPut("large", strings.Repeat("x", 1<<20))
		c.mustGet("large")
		synctest.Wait()
		ops := 0
		for r := o.w.take(); r != nil; r = o.w.take() {
			for _, observed := range r.GetEvents() {
				if started := observed.GetEvent().GetOperationStarted(); started != nil {
					ops++
					for _, one := range started.GetOperation().GetRequest().GetRequests() {
						if n := len(one.GetPut().GetValue()); n > 1<<10 {
							t.Errorf("the event has %d bytes of the value", n)
						}
					}
				}
				if ended := observed.GetEvent().GetOperationEnded(); ended != nil {
					for _, one := range ended.GetResponse().GetResponses() {
						if n := len(one.GetGet().GetValue()); n > 1<<10 {
							t.Errorf("the event has %d bytes of the value read", n)
						}
					}
				}
			}
		}
		if ops != 2 {
			t.Errorf("%d operations were reported", ops)
		}
	})
}

func TestStateOfManyRegionsIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		next := uint64(1_000)
		c := newCluster(t, 1, func(cfg *Config) {
			cfg.Limits.StateRegionsMax = 3
			cfg.Store.AllocateID = func(store.IDKind) uint64 { next++; return next }
		})
		defer c.close()
		n := c.nodes[c.leader()]
		putMany(c, "a", 10)
		for i := range 5 {
			regions := n.Describe(0).GetRegions()
			last := regions[len(regions)-1].GetRegion()
			e := propose(n, &raftcmdpb.RaftCommandRequest{
				Header: &raftcmdpb.RequestHeader{RegionId: last.GetId(), RegionEpoch: last.GetRegionEpoch()},
				Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{
					SplitKey: fmt.Appendf(nil, "a%03d", i+1)}}},
			}).GetHeader().GetError()
			if e != nil {
				t.Fatal(e)
			}
			time.Sleep(5 * time.Second) // the new region elects its leader
		}
		o := newTestWatcher(t, n, 0)
		r, err := o.w.Next(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		for ; len(r.GetEvents()) == 0; r, err = o.w.Next(context.Background()) {
			if err != nil {
				t.Fatal(err)
			}
		}
		reported := r.GetEvents()[0].GetEvent().GetStoreStateReported()
		if len(reported.GetStore().GetPeers()) != 3 || !strings.Contains(reported.GetReason(), "only 3 of the store's 6 regions are shown") {
			t.Errorf("the state has %d regions: %s", len(reported.GetStore().GetPeers()), reported.GetReason())
		}
	})
}

func TestWatcherThatNeverEmptiesItsQueueNeedsNoMoreMemory(t *testing.T) {
	n := &Node{}
	n.cfg.Limits = DefaultLimits()
	w := &Watcher{n: n, ready: make(chan struct{}, 1)}
	const eventBytes = 96
	event := builtEvent{&rpcpb.ObservedEvent{Event: &sessionpb.Event{}}, eventBytes, anyRegion}
	queued := 0
	for range 300 {
		added, _ := w.enqueue(slices.Repeat([]builtEvent{event}, responseEventsMax+3), 1<<30)
		queued += added
		if len(w.queue)-w.head <= responseEventsMax {
			continue // so that the queue is never empty
		}
		queued -= len(w.take().GetEvents())
	}
	if got := len(w.queue) - w.head; got != queued || got == 0 || w.bytes != got*eventBytes {
		t.Errorf("%d events of %d bytes are queued, want %d", got, w.bytes, queued)
	}
	if most := 4 * n.cfg.Limits.WatcherEventsMax; cap(w.queue) > most {
		t.Errorf("the queue has capacity for %d events, more than %d", cap(w.queue), most)
	}
}
