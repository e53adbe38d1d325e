package gateway

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	viewer   = sessionpb.ViewerRole_VIEWER_ROLE_VIEWER
	operator = sessionpb.ViewerRole_VIEWER_ROLE_OPERATOR
)

// withFakeTime runs a test in a synctest bubble, which also fails it if a goroutine is left. The gateway is connected to a
// fake cluster.
func withFakeTime(t *testing.T, c *fakeCluster, limits Limits, test func(t *testing.T, g *Gateway)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		g, err := Open(Config{Cluster: c, Operator: c, Embedded: true, Version: "0.1.0-test", Limits: limits})
		if err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := g.Close(); err != nil {
				t.Error(err)
			}
		}()
		c.heartbeat(t)
		test(t, g)
	})
}

func TestTheFirstFrameShowsTheCurrentState(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		f := v.request()
		if f.Hello == nil || f.Keyframe == nil {
			t.Fatalf("the first frame is %v", f)
		}
		h := f.Hello
		if h.SourceKind != sessionpb.SourceKind_SOURCE_KIND_LIVE || h.Live.ClusterId != 7 || len(h.Live.Stores) != 3 || !h.Live.Embedded ||
			h.Live.Role != viewer || h.ConfigDefault.Stores != 3 || h.ConfigDefault.Raft.ElectionTicksMin != 15 || h.Limits.KeyBytesMax != 4096 {
			t.Errorf("the hello is %v", h)
		}
		if len(f.Keyframe.Stores) != 3 || f.Keyframe.Stores[2].Peers[0].PeerId != 103 || !f.Keyframe.Stores[0].Up {
			t.Errorf("the keyframe is %v", f.Keyframe)
		}
		c.observe(1, messageSent(0, 2, 5))
		c.observe(2, messageDelivered(0, 1, 1, 5))
		v.requestFor(time.Second)
		if want := []string{"S1 0ms sent 1", "S2 0ms delivered 1"}; !slices.Equal(v.events, want) {
			t.Errorf("got the events %q, want %q", v.events, want)
		}
	})
}

func TestCapabilitiesDependOnTheRole(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		for role, want := range map[sessionpb.ViewerRole]int{viewer: 3, operator: 7} {
			if v := attach(t, g, role, nil); len(v.request().Hello.Capabilities) != want {
				t.Errorf("%v has the capabilities %v", role, v.hello.Capabilities)
			}
		}
		g.cfg.Operator = nil
		if v := attach(t, g, operator, nil); len(v.request().Hello.Capabilities) != 5 {
			t.Errorf("without an operator: %v", v.hello.Capabilities)
		}
	})
}

func TestAFrameWaitsForNewEvents(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.requestFor(time.Second)
		began := time.Now()
		go func() {
			time.Sleep(100 * time.Millisecond)
			c.observe(1, ticked(0))
		}()
		v.request()
		if took := time.Since(began); took < 100*time.Millisecond || took > 120*time.Millisecond || len(v.events) != 1 {
			t.Errorf("a frame with %q after %v", v.events, took)
		}
		began = time.Now()
		frames := 0
		go func() {
			for time.Since(began) < time.Second {
				c.observe(1, ticked(0))
				time.Sleep(time.Millisecond)
			}
		}()
		for ; time.Since(began) < time.Second; frames++ {
			v.request()
		}
		if frames < 28 || frames > 31 {
			t.Errorf("%d frames in a busy second", frames)
		}
	})
}

func TestStoresAreWatchedOnlyWhileThereAreViewers(t *testing.T) {
	c := newFakeCluster(1, 2)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		if c.opened != 0 {
			t.Error("the stores are watched although there is no viewer yet")
		}
		v := attach(t, g, viewer, nil)
		c.observeLater(t, 1, messageSent(0, 2, 5))
		v.requestFor(time.Second)
		if c.opened != 2 || c.streams[1].limit != 5_000 {
			t.Errorf("%d streams, %d events a second", c.opened, c.streams[1].limit)
		}
		v.s.Close()
		time.Sleep(4 * time.Second)
		again := attach(t, g, viewer, nil)
		again.request()
		if c.opened != 2 {
			t.Error("the watch ended at once")
		}
		again.s.Close()
		time.Sleep(6 * time.Second)
		synctest.Wait()
		select {
		case <-c.streams[1].closed:
		default:
			t.Error("the stores are still watched although there is no viewer")
		}
		// IDs are not reused by the next watch.
		v = attach(t, g, viewer, nil)
		c.observeLater(t, 1, messageSent(0, 2, 6))
		v.requestFor(time.Second)
		if want := []string{"S1 0ms sent 2"}; !slices.Equal(v.events, want) {
			t.Errorf("got the events %q, want %q", v.events, want)
		}
	})
}

// observeLater makes a store report an event once it is being watched.
func (c *fakeCluster) observeLater(t *testing.T, id uint64, observed *rpcpb.ObservedEvent) {
	t.Helper()
	go func() {
		time.Sleep(300 * time.Millisecond)
		c.observe(id, observed)
	}()
}

func TestAnUnreachableStoreKeepsItsStateUntilItReconnects(t *testing.T) {
	c := newFakeCluster(1, 2)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.requestFor(time.Second)
		c.fail(2, errors.New("the connection was refused"))
		v.requestFor(2 * time.Second)
		u := v.status.Live.Unreachable
		if len(u) != 1 || u[0].StoreId != 2 || u[0].Reason != "the connection was refused" {
			t.Errorf("unreachable: %v", u)
		}
		if s := v.state.Store(2); s.Up || len(s.Peers) != 1 {
			t.Errorf("S2 is shown as %v", s)
		}
		newViewer := attach(t, g, viewer, nil)
		newViewer.requestFor(2 * time.Second)
		if s := newViewer.state.Store(2); s.Up || len(s.Peers) != 1 {
			t.Errorf("a new viewer is shown S2 as %v", s)
		}
		c.repair(2)
		v.requestFor(4 * time.Second)
		if !v.state.Store(2).Up || len(v.status.Live.Unreachable) != 0 {
			t.Errorf("the store did not reconnect: %v", v.status)
		}
		if want := []string{"S2 0ms shown up=false: the connection was refused", "S2 0ms shown up=true: it is reachable again"}; !slices.Equal(v.events, want) {
			t.Errorf("got the events %q, want %q", v.events, want)
		}
	})
}

func TestAStoreThatSendsNothingCountsAsUnreachable(t *testing.T) {
	c := newFakeCluster(1, 2)
	synctest.Test(t, func(t *testing.T) {
		g, err := Open(Config{Cluster: c})
		if err != nil {
			t.Fatal(err)
		}
		v := attach(t, g, viewer, nil)
		silent := map[uint64]string{}
		for end := time.Now().Add(6 * time.Second); time.Now().Before(end); {
			for _, u := range v.request().Status.Live.Unreachable {
				silent[u.StoreId] = u.Reason
			}
		}
		if reason := "it has sent nothing for 5s"; silent[1] != reason || silent[2] != reason {
			t.Errorf("unreachable: %v", silent)
		}
		if err := g.Close(); err != nil {
			t.Error(err)
		}
	})
}

func TestTheFirstFrameListsUnreachableStores(t *testing.T) {
	c := newFakeCluster(1, 2)
	c.down[1], c.down[2] = errors.New("no route to it"), errors.New("no route to it")
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		if f := v.request(); f.Hello == nil || f.Keyframe == nil || len(f.Keyframe.Stores) != 2 || len(f.Status.Live.Unreachable) != 2 {
			t.Errorf("the first frame is %v", f)
		}
	})
}

func TestAStoreThatJoinsIsShown(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.request()
		c.mu.Lock()
		c.ids = append(c.ids, 2)
		c.mu.Unlock()
		v.requestFor(6 * time.Second)
		if len(v.events) != 2 || !strings.Contains(v.events[0], "StoreAdded") || len(v.hello.Live.Stores) != 2 || len(v.state.Store(2).Peers) != 1 {
			t.Errorf("got the events %q", v.events)
		}
	})
}

func TestAStoreWithAWrongIdentityIsRefused(t *testing.T) {
	c := newFakeCluster(1, 2)
	c.incarnations[2] = 1
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.request()
		w := v.s.w
		for want, hello := range map[string]*rpcpb.WatchHello{
			"it did not say which store it is":  nil,
			"S3 answered at its address":        {StoreId: 3, ClusterId: 7},
			"it belongs to cluster 8, not to 7": {StoreId: 2, ClusterId: 8},
		} {
			if err := w.onHello(2, hello); err == nil || err.Error() != want {
				t.Errorf("%v: %v", hello, err)
			}
		}
	})
}

func TestARefusedViewerIsToldTheReason(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{ViewersMax: 1}, func(t *testing.T, g *Gateway) {
		refused := func(want string, role sessionpb.ViewerRole, a *sessionpb.Attach) {
			t.Helper()
			if _, err := g.Open(role, a); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
		good := &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion}
		refused("has no role", 0, good)
		refused("uses version 9", viewer, &sessionpb.Attach{ProtocolVersion: 9})
		refused("at most 1024", viewer, &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion, EventFilter: &sessionpb.EventFilter{StoreIds: make([]uint64, 2_000)}})
		attach(t, g, viewer, nil)
		refused("1 viewers are connected", viewer, good)
		s, err := g.Watch(good)
		if err != nil {
			t.Fatalf("viewers keep a watcher out: %v", err)
		}
		if _, err := g.Watch(good); !errors.Is(err, ErrTooManyViewers) {
			t.Errorf("a second watcher got %v", err)
		}
		s.Close()
		if _, err := g.Watch(good); err != nil {
			t.Errorf("after the first watcher has left: %v", err)
		}
		g.Close()
		refused("shutting down", viewer, good)
	})
}

func TestAnIdleSessionEnds(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.request()
		time.Sleep(29 * time.Second)
		if v.request(); v.closed != "" {
			t.Fatal(v.closed)
		}
		time.Sleep(32 * time.Second)
		select {
		case <-v.s.Ended():
		default:
			t.Error("the session has not ended")
		}
		if v.request(); v.closed != "the page has requested nothing for 30s: reconnect to continue" || g.Viewers() != 0 {
			t.Errorf("closed: %q, %d viewers", v.closed, g.Viewers())
		}
	})
}

const (
	crowdViewers = 60
	crowdSilent  = 55
)

// Of 60 viewers, 55 never send a request. The others receive all events, and together the viewers need no more memory than
// the one log.
func TestSilentViewersDoNotAffectTheOthers(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	limits := Limits{LogEventsMax: 2_000, IdleMax: 10 * time.Minute}
	withFakeTime(t, c, limits, func(t *testing.T, g *Gateway) {
		var mute []*testViewer
		for range crowdSilent {
			v := attach(t, g, viewer, nil)
			v.request()
			mute = append(mute, v)
		}
		before := heapBytes()
		var asking sync.WaitGroup
		viewers := make([]*testViewer, crowdViewers-crowdSilent)
		ctx, stop := context.WithCancel(t.Context())
		for i := range viewers {
			v := attach(t, g, viewer, nil)
			viewers[i] = v
			asking.Go(func() {
				for ctx.Err() == nil {
					v.take(decoded(v.s.Handle(ctx, nil)))
				}
				v.take(decoded(v.s.Handle(t.Context(), nil)))
			})
		}
		time.Sleep(2 * time.Second)
		const seconds, perSecond = 6, 600
		for i := range uint64(3) {
			c.observeTicks(i+1, perSecond/3, seconds*time.Second)
		}
		time.Sleep((seconds + 1) * time.Second)
		stop()
		asking.Wait()
		for i, v := range viewers {
			if v.seq != seconds*perSecond || v.missed != 0 || v.closed != "" {
				t.Fatalf("viewer %d got %d of %d events, missed %d, closed %q", i, v.seq, seconds*perSecond, v.missed, v.closed)
			}
			v.events = nil
		}
		grown := heapBytes() - before
		t.Logf("%d viewers, %d events in the log: %d KiB more", crowdViewers, g.watch.log.next-g.watch.log.first, grown>>10)
		if grown > 16<<20 {
			t.Errorf("the heap grew by %d MiB", grown>>20)
		}
		for _, v := range mute {
			v.request()
		}
		time.Sleep(time.Second)
		for _, v := range mute {
			if v.request(); v.missed < seconds*perSecond-1_000 || v.closed != "" {
				t.Errorf("a silent viewer missed %d events, closed %q", v.missed, v.closed)
			}
		}
	})
}

func heapBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
