package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestEventsAddUpToTheReportedState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, func(cfg *Config) {
			unlimited(cfg)
			cfg.Disk.(*memoryDisk).syncTime = time.Millisecond
			cfg.Store.LogEntriesMax, cfg.Store.LogEntriesKept = 60, 20
			cfg.Store.Limits.SnapshotChunkBytes = 1_000
		})
		defer c.close()
		var all []*testWatcher
		for id := uint64(1); id <= 3; id++ {
			all = append(all, newTestWatcher(t, c.nodes[id], 0))
		}
		requestID := uint64(0)
		compare := func() {
			t.Helper()
			requestID++
			for _, o := range all {
				o.requestState(requestID)
			}
		}
		leader := c.leader()
		compare()
		putMany(c, "a", 30)
		compare()
		split(t, c, leader)
		time.Sleep(500 * time.Millisecond)
		compare()

		// A follower falls so far behind that it needs snapshots.
		behind := leader%3 + 1
		c.network.setCut(func(from, to uint64) bool { return from == behind || to == behind })
		putMany(c, "b", 300)
		compare()
		c.network.setCut(nil)
		time.Sleep(10 * time.Second)
		compare()
		if err := c.nodes[c.leader()].Stop(context.Background()); err != nil {
			t.Fatal(err)
		}
		for _, o := range all {
			o.receiveQueued()
			if o.wrong != "" {
				t.Fatal(o.wrong)
			}
		}
		kinds := map[string]int{}
		for _, o := range all {
			for kind, n := range o.kinds {
				kinds[kind] += n
			}
		}
		for _, body := range []any{
			&sessionpb.Event_MessageSent{}, &sessionpb.Event_MessageDelivered{}, &sessionpb.Event_MessageLost{},
			&sessionpb.Event_WriteStarted{}, &sessionpb.Event_Written{}, &sessionpb.Event_Synced{},
			&sessionpb.Event_RoleChanged{}, &sessionpb.Event_Committed{}, &sessionpb.Event_Applied{},
			&sessionpb.Event_ProgressChanged{}, &sessionpb.Event_Ticked{}, &sessionpb.Event_OperationStarted{},
			&sessionpb.Event_OperationEnded{}, &sessionpb.Event_PeerCreated{}, &sessionpb.Event_RegionChanged{},
			&sessionpb.Event_LogCompacted{}, &sessionpb.Event_SnapshotProgress{}, &sessionpb.Event_SnapshotRestored{},
			&sessionpb.Event_TransferStarted{},
		} {
			if kinds[fmt.Sprintf("%T", body)] == 0 {
				t.Errorf("no event is a %T", body)
			}
		}
		checkDeliveries(t, all)
	})
}

func TestWatcherReceivesHelloThenState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		defer c.close()
		leader := c.leader()
		c.mustPut("a", "1")
		o := newTestWatcher(t, c.nodes[leader], 0)
		r, err := o.w.Next(context.Background())
		if err != nil {
			t.Fatal(err)
		}
		h := r.GetHello()
		if h.GetStoreId() != leader || h.GetClusterId() != 7 || h.GetIncarnation() != 1 || h.GetTiming().GetBaseTickMicros() != 100_000 ||
			h.GetTiming().GetElectionTicksMin() != 15 || !h.GetTiming().GetPreVote() || len(h.GetStores()) != 1 {
			t.Errorf("the hello is %v", h)
		}
		for o.receive(r); o.states == 0; o.receive(r) {
			if r, err = o.w.Next(context.Background()); err != nil {
				t.Fatal(err)
			}
		}
		p := o.store().GetPeers()[0]
		if o.wrong != "" || p.GetRole() != sessionpb.Role_ROLE_LEADER || len(p.GetKeys()) != 1 || p.GetCommit() == 0 {
			t.Errorf("%s; the state is %v", o.wrong, o.store())
		}
		if wall := time.Now().UnixMicro(); p.GetLeaseUntilMicros() != 0 && (p.GetLeaseUntilMicros() < wall-10_000_000 || p.GetLeaseUntilMicros() > wall+10_000_000) {
			t.Errorf("the lease ends at %d, now is %d", p.GetLeaseUntilMicros(), wall)
		}
		time.Sleep(3500 * time.Millisecond)
		drain(t, o.w, func(r *rpcpb.WatchResponse) bool { o.receive(r); return len(o.metrics) > 0 })
		if m := o.metrics[0]; m.GetApplied() == 0 || m.GetAnswered() == 0 || m.GetSyncs() == 0 || m.GetWatchers() != 1 || len(m.GetLatencyBuckets()) == 0 {
			t.Errorf("the metrics are %v", m)
		}
	})
}

func TestSecondWatcherMissesNoEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, unlimited)
		defer c.close()
		n := c.nodes[c.leader()]
		first := newTestWatcher(t, n, 0)
		putMany(c, "a", 40)
		second := newTestWatcher(t, n, 0) // its state may have to wait for StatePeriod
		putMany(c, "b", 40)
		requestSameState(n, 1, first, second)
		if first.leftOut != 0 || second.leftOut != 0 {
			t.Errorf("%d and %d events were left out", first.leftOut, second.leftOut)
		}
		if p := second.store().GetPeers()[0]; len(p.GetKeys()) != 80 {
			t.Errorf("the second watcher knows %d keys, want 80", len(p.GetKeys()))
		}
	})
}

func TestWatchersBeyondTheLimitAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, func(cfg *Config) { cfg.Limits.WatchersMax = 2 })
		defer c.close()
		n := c.nodes[1]
		a, b := newTestWatcher(t, n, 0), newTestWatcher(t, n, 0)
		if _, err := n.Watch(0); !errors.Is(err, ErrWatchersMax) {
			t.Errorf("a third watcher: %v", err)
		}
		a.w.Close()
		synctest.Wait()
		again := newTestWatcher(t, n, 0)
		n.Kill()
		ended := ""
		for _, o := range []*testWatcher{b, again} {
			drain(t, o.w, func(r *rpcpb.WatchResponse) bool { ended = r.GetEndReason(); return ended != "" })
			if _, err := o.w.Next(context.Background()); !errors.Is(err, io.EOF) || ended != "it was killed" {
				t.Errorf("the watcher ended with %q, %v", ended, err)
			}
		}
		if _, err := n.Watch(0); !errors.Is(err, ErrStopped) {
			t.Errorf("a stopped store can be watched: %v", err)
		}
	})
}

func TestNextReturnsWhenItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, func(cfg *Config) { cfg.Store.TickMicros = 3_600_000_000 })
		defer c.close()
		o := newTestWatcher(t, c.nodes[1], 0)
		synctest.Wait()
		o.receiveQueued()
		ctx, cancel := context.WithTimeout(context.Background(), 500*time.Millisecond)
		defer cancel()
		for {
			if _, err := o.w.Next(ctx); err != nil {
				if !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("the error is %v", err)
				}
				return
			}
		}
	})
}
