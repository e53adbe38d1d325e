package gateway

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// observeTicks makes a store report perSecond ticks a second for some time.
func (c *fakeCluster) observeTicks(id uint64, perSecond int, d time.Duration) {
	go func() {
		for end := time.Now().Add(d); time.Now().Before(end); {
			observed := make([]*rpcpb.ObservedEvent, perSecond/100)
			for i := range observed {
				observed[i] = ticked(0)
			}
			c.observe(id, observed...)
			time.Sleep(10 * time.Millisecond)
		}
	}()
}

func TestTooManyEventsAreShownInWindowsAndTheRestIsCounted(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{EventsPerSecondMax: 500}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.requestFor(1100 * time.Millisecond)
		keys := v.keyframes
		c.observeTicks(1, 2_000, 10*time.Second)
		for range 10 {
			before := v.seq
			v.requestFor(time.Second)
			if shown := v.seq - before; shown > 1_000 || shown < 250 {
				t.Errorf("%d events in a second", shown)
			}
		}
		l := v.status.Live
		if l.Events < 1_500 || l.Events > 2_500 || l.EventsShown != 500 {
			t.Errorf("the status counts %d of %d events", l.EventsShown, l.Events)
		}
		v.requestFor(3 * time.Second)
		if n := v.keyframes - keys; n < 8 || n > 11 {
			t.Errorf("%d keyframes", n)
		}
		if all := v.seq + v.missed; all != 20_000 {
			t.Errorf("%d shown and %d missed are not the 20,000 there were", v.seq, v.missed)
		}
	})
}

func TestASlightlySlowViewerMissesNothing(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{EventsPerSecondMax: 500}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.requestFor(1100 * time.Millisecond)
		c.observeTicks(1, 600, time.Second)
		v.requestFor(4 * time.Second)
		if v.seq != 600 || v.missed != 0 || v.keyframes != 1 {
			t.Errorf("%d events shown, %d missed, %d keyframes", v.seq, v.missed, v.keyframes)
		}
	})
}

func TestASlowViewerSkipsToAKeyframeAndIsFinallyDisconnected(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{LogEventsMax: 1_000}, func(t *testing.T, g *Gateway) {
		v, quick := attach(t, g, viewer, nil), attach(t, g, viewer, nil)
		v.request()
		done := make(chan struct{})
		go func() {
			defer close(done)
			for quick.closed == "" {
				quick.take(decoded(quick.s.Handle(t.Context(), nil)))
			}
		}()
		for i := 1; i <= overflowsMax; i++ {
			if i == 4 {
				time.Sleep(5 * time.Second)
			}
			c.observeTicks(1, 3_000, time.Second)
			time.Sleep(1100 * time.Millisecond)
			f := v.request()
			if i == overflowsMax {
				if !strings.Contains(f.Closed, "too slow 5 times within 1m0s") {
					t.Errorf("closed: %q", f.Closed)
				}
				break
			}
			v.requestFor(300 * time.Millisecond)
			if v.keyframes != i+1 || v.missed != uint64(i)*3_000 || v.closed != "" {
				t.Errorf("time %d: %d keyframes, %d missed, closed %q", i, v.keyframes, v.missed, v.closed)
			}
		}
		time.Sleep(time.Second)
		quick.s.Close()
		<-done
		if quick.missed != 0 || quick.seq < 14_000 {
			t.Errorf("the fast viewer missed %d of %d events", quick.missed, quick.seq)
		}
	})
}

func TestEventsLeftOutByStoresAreCounted(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.requestFor(1050 * time.Millisecond)
		c.observe(1, stateReported(1, 0, 900))
		v.requestFor(time.Second)
		if l := v.status.Live; l.Events != 901 || l.EventsShown != 1 {
			t.Errorf("the status counts %d of %d events", l.EventsShown, l.Events)
		}
	})
}

func TestAFilterSelectsEventsButKeepsStateChanges(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		beats := sessionpb.MessageType_MESSAGE_TYPE_APPEND
		viewers := map[string]*testViewer{
			"all":    attach(t, g, viewer, nil),
			"region": attach(t, g, viewer, &sessionpb.EventFilter{RegionIds: []uint64{2}}),
			"store":  attach(t, g, viewer, &sessionpb.EventFilter{StoreIds: []uint64{3}}),
			"type":   attach(t, g, viewer, &sessionpb.EventFilter{ExcludeTypes: []sessionpb.MessageType{beats}}),
			"ticks":  attach(t, g, viewer, &sessionpb.EventFilter{ExcludeTicks: true}),
		}
		for _, v := range viewers {
			v.request()
		}
		c.observe(1, messageSent(0, 2, 1), ticked(0), observedAt(0, &sessionpb.Event{Body: &sessionpb.Event_Committed{
			Committed: &sessionpb.Committed{RegionId: 1, Index: 9}}}))
		c.observe(2, messageDelivered(0, 1, 1, 1))
		for name, v := range viewers {
			v.requestFor(300 * time.Millisecond)
			if v.state.Store(1).Peers[0].Commit != 9 {
				t.Errorf("%s did not get the change of state", name)
			}
		}
		for name, want := range map[string]int{"all": 4, "region": 1, "store": 1, "type": 2, "ticks": 3} {
			if got := viewers[name].events; len(got) != want {
				t.Errorf("%s got the events %q", name, got)
			}
		}
		// Without the filter again, the viewer gets a keyframe with the messages in flight.
		c.observe(1, messageSent(0, 2, 2))
		narrow := viewers["region"]
		narrow.requestFor(100 * time.Millisecond)
		narrow.request(&sessionpb.Command{Id: 1, Command: &sessionpb.Command_SetEventFilter{SetEventFilter: &sessionpb.EventFilter{}}})
		narrow.requestFor(500 * time.Millisecond)
		if narrow.keyframes != 2 || narrow.missed != 0 || len(narrow.inFlight) != 1 || narrow.replies[1].GetFailure() != "" {
			t.Errorf("%d keyframes, in flight %v, replies %v", narrow.keyframes, narrow.inFlight, narrow.replies)
		}
		c.observe(2, messageDelivered(0, 1, 1, 2))
		narrow.requestFor(300 * time.Millisecond)
		if !slices.Contains(narrow.events, "S2 0ms delivered 2") {
			t.Errorf("got the events %q", narrow.events)
		}
	})
}

func TestARefusedFilterLeavesThePreviousOneInPlace(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, &sessionpb.EventFilter{ExcludeTicks: true})
		v.request()
		v.request(&sessionpb.Command{Id: 7, Command: &sessionpb.Command_SetEventFilter{
			SetEventFilter: &sessionpb.EventFilter{RegionIds: make([]uint64, filterIDsMax+1)}}})
		v.requestFor(100 * time.Millisecond)
		if got, want := v.replies[7].GetFailure(), "each list of an event filter can have at most 1024 entries, not 1025"; got != want {
			t.Errorf("refused with %q, want %q", got, want)
		}
		c.observe(1, ticked(0), messageSent(0, 2, 1))
		v.requestFor(300 * time.Millisecond)
		if len(v.events) != 1 || v.keyframes != 1 {
			t.Errorf("got the events %q and %d keyframes", v.events, v.keyframes)
		}
	})
}

func TestViewersShareRoundsOfStateReports(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		var all []*testViewer
		for range 50 {
			all = append(all, attach(t, g, viewer, nil))
		}
		for _, v := range all {
			if f := v.request(); f.Keyframe == nil {
				t.Fatal("no keyframe")
			}
		}
		// Viewers that attached during the first round are served by the second one.
		if n := c.stateRequestsMade(); n > 6 {
			t.Errorf("%d state reports for 50 viewers of three stores", n)
		}
		before := c.stateRequestsMade()
		began := time.Now()
		for i := range 20 {
			all[0].request(&sessionpb.Command{Id: uint64(i + 1), Command: &sessionpb.Command_GetKeyframe{GetKeyframe: &sessionpb.GetKeyframe{}}})
			all[0].request()
		}
		if rounds, most := (c.stateRequestsMade()-before)/3, int(time.Since(began)/(250*time.Millisecond))+1; rounds > most || rounds == 0 {
			t.Errorf("%d rounds in %v", rounds, time.Since(began))
		}
		all[0].requestFor(time.Second)
		if len(all[0].replies) != 20 || all[0].replies[20].Failure != "" {
			t.Errorf("replies: %v", all[0].replies)
		}
	})
}

// With a hundred viewers, a window lasts five seconds. Within that time the log may drop the position of a viewer that waits
// for the next window. That viewer must not be treated as too slow.
func TestAViewerThatWaitsForItsWindowIsNotDisconnected(t *testing.T) {
	c := newFakeCluster(1)
	limits := Limits{EventsPerSecondMax: 500, LogEventsMax: 2_000, IdleMax: 10 * time.Minute}
	withFakeTime(t, c, limits, func(t *testing.T, g *Gateway) {
		for range 99 {
			attach(t, g, viewer, nil).request()
		}
		v := attach(t, g, viewer, nil)
		v.requestFor(1100 * time.Millisecond)
		keys := v.keyframes
		c.observeTicks(1, 2_000, 40*time.Second)
		v.requestFor(45 * time.Second)
		if v.closed != "" {
			t.Fatalf("disconnected: %s", v.closed)
		}
		if all := v.seq + v.missed; all != 80_000 {
			t.Errorf("%d shown and %d missed are not the 80,000 there were", v.seq, v.missed)
		}
		if reports := v.keyframes - keys; reports < 6 || reports > 10 {
			t.Errorf("%d keyframes in 40 s", reports)
		}
	})
}

func TestStoresShareTheEventLimitInProportionToTheirEvents(t *testing.T) {
	c := newFakeCluster(1, 2, 3)
	withFakeTime(t, c, Limits{EventsPerSecondMax: 1_600}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		requestedRates := func() (limits []uint32, rest time.Duration) {
			synctest.Wait()
			c.mu.Lock()
			defer c.mu.Unlock()
			for id := uint64(1); id <= 3; id++ {
				limits, rest = append(limits, c.streams[id].limit), c.streams[id].pause
			}
			return limits, rest
		}
		v.requestFor(time.Second)
		if limits, rest := requestedRates(); !slices.Equal(limits, []uint32{1_600, 1_600, 1_600}) || rest != 1250*time.Millisecond {
			t.Errorf("at first the limits are %v, with a pause of %v", limits, rest)
		}
		busy := func(seconds int, perSecond ...uint64) {
			c.busy(perSecond...)
			for range seconds {
				v.requestFor(time.Second)
			}
			synctest.Wait()
		}
		// The stores have five times as many events as the limit allows, so the limit is lowered to a fifth.
		busy(3, 6_000, 1_900, 100)
		if limits, _ := requestedRates(); limits[0] < 230 || limits[0] > 250 || limits[1] < 66 || limits[1] > 86 || limits[2] < 20 || limits[2] > 30 {
			t.Errorf("for 6,000, 1,900 and 100 events a second the limits are %v", limits)
		}
		shows := c.stateRequestsMade()
		busy(5, 6_000, 1_900, 100)
		if reports := (c.stateRequestsMade() - shows) / 3; reports < 4 || reports > 6 {
			t.Errorf("%d rounds in five windows", reports)
		}
		busy(3, 100, 100, 100)
		if limits, _ := requestedRates(); !slices.Equal(limits, []uint32{1_600, 1_600, 1_600}) {
			t.Errorf("with few events the limits are %v", limits)
		}
		shows = c.stateRequestsMade()
		busy(5, 100, 100, 100)
		if reports := c.stateRequestsMade() - shows; reports != 0 {
			t.Errorf("%d state reports with few events", reports)
		}
	})
}

func TestAllViewersShareTheSameSamplingWindows(t *testing.T) {
	c := newFakeCluster(1)
	withFakeTime(t, c, Limits{EventsPerSecondMax: 500, LogEventsMax: 10_000}, func(t *testing.T, g *Gateway) {
		const viewers, seconds, perSecond = 4, 6, 2_000
		var asking sync.WaitGroup
		all := make([]*testViewer, viewers)
		ctx, stop := context.WithCancel(t.Context())
		for i := range all {
			v := attach(t, g, viewer, nil)
			all[i] = v
			asking.Go(func() {
				for ctx.Err() == nil {
					v.take(decoded(v.s.Handle(ctx, nil)))
				}
				v.take(decoded(v.s.Handle(t.Context(), nil)))
			})
			time.Sleep(270 * time.Millisecond)
		}
		time.Sleep(2 * time.Second)
		shows := c.stateRequestsMade()
		c.observeTicks(1, perSecond, seconds*time.Second)
		time.Sleep((seconds + 3) * time.Second)
		stop()
		asking.Wait()
		if rounds := c.stateRequestsMade() - shows; rounds < seconds-2 || rounds > seconds+1 {
			t.Errorf("%d rounds in %d windows of %d viewers", rounds, seconds, viewers)
		}
		for i, v := range all {
			if shown := v.seq + v.missed; shown != seconds*perSecond || v.closed != "" {
				t.Errorf("viewer %d: %d events shown and %d missed are not the %d there were, closed %q", i, v.seq, v.missed, seconds*perSecond, v.closed)
			}
			if v.keyframes != all[0].keyframes {
				t.Errorf("viewer %d was given %d keyframes, the first one %d", i, v.keyframes, all[0].keyframes)
			}
		}
	})
}
