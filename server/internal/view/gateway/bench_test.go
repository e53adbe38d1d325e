package gateway

import (
	"fmt"
	"testing"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// largeStore returns a store whose region has 300 entries and 300 keys with values of 128 bytes.
func largeStore(id uint64) *sessionpb.StoreState {
	p := &sessionpb.PeerState{Region: &metapb.Region{Id: 1, RegionEpoch: &metapb.RegionEpoch{ConfVer: 1, Version: 1}}, PeerId: 100 + id, Term: 6}
	for i := range uint64(300) {
		p.Keys = append(p.Keys, &sessionpb.KeyChange{Key: fmt.Appendf(nil, "bench-%05d", i), Value: make([]byte, 128), Revision: i + 1})
		p.Entries = append(p.Entries, &sessionpb.LogEntry{Index: i + 1, Term: 6, Command: make([]byte, 170), Digest: i})
	}
	return &sessionpb.StoreState{Id: id, Up: true, Peers: []*sessionpb.PeerState{p}}
}

func gatewayWithoutCluster(limits Limits) *Gateway {
	return &Gateway{
		cfg: Config{Now: time.Now}, limits: limits, opened: time.Now(), sessions: map[*Session]struct{}{}, replacer: newStoreReplacer(nil, time.Now),
	}
}

// BenchmarkWindow measures one sampling window: a keyframe of three stores, a thousand events, and a frame with both for each
// viewer.
func BenchmarkWindow(b *testing.B) {
	const events = 1_000
	for _, viewers := range []int{1, 200} {
		b.Run(fmt.Sprintf("viewers=%d", viewers), func(b *testing.B) {
			limits := Limits{FrameInterval: time.Nanosecond, FramesPerSecondMax: 1 << 30, EventsPerSecondMax: 1 << 30}.withDefaults()
			g := gatewayWithoutCluster(limits)
			w := &watch{
				g: g, log: newEventLog(limits.LogEventsMax, limits.LogBytesMax), merger: newMerger(&g.limits, &g.ids),
				metrics: newClusterMetrics(0), hello: &sessionpb.Hello{ConfigDefault: &sessionpb.Config{}}, changed: make(chan struct{}), eventsAdded: make(chan struct{}),
			}
			for id := range uint64(3) {
				w.merger.addStore(id + 1)
				w.merger.state.SetStore(largeStore(id + 1))
			}
			all := make([]*Session, viewers)
			for i := range all {
				all[i] = newSession(g, w, viewer, nil)
				all[i].helloVersion = 1
			}
			var buffer []byte
			bytes := 0
			b.ReportAllocs()
			for b.Loop() {
				w.rounds++
				w.takeKeyframe(w.rounds)
				for i := range events {
					w.log.append(typicalEvent(i), eventSubject{}, 0)
				}
				for _, s := range all {
					s.needsKeyframe, s.afterRound = true, w.rounds-1
					own, shared := s.nextFrame().Append(buffer[:0])
					buffer, bytes = own, bytes+len(own)+len(shared)
				}
			}
			b.ReportMetric(float64(bytes)/float64(b.N*viewers), "bytes/frame")
		})
	}
}

// BenchmarkFrame measures a frame of 170 events, which is 5,000 events a second, for one of many viewers.
func BenchmarkFrame(b *testing.B) {
	for _, encoded := range []bool{false, true} {
		b.Run(fmt.Sprintf("encoded=%t", encoded), func(b *testing.B) {
			limits := Limits{FrameInterval: time.Nanosecond, FrameWait: time.Nanosecond, EventsPerSecondMax: 1 << 30}.withDefaults()
			g := gatewayWithoutCluster(limits)
			w := &watch{g: g, log: newEventLog(1<<10, 1<<20), merger: newMerger(&g.limits, &g.ids), hello: &sessionpb.Hello{}, changed: make(chan struct{}), eventsAdded: make(chan struct{})}
			for i := range 170 {
				w.merger.addStore(1)
				w.log.append(typicalEvent(i), eventSubject{}, 0)
			}
			s := newSession(g, w, viewer, nil)
			s.needsKeyframe, s.helloVersion = false, 1
			b.ReportAllocs()
			for b.Loop() {
				s.position = 0
				if encoded {
					s.Handle(b.Context(), nil).Append(nil)
				} else {
					appendProto(nil, decoded(s.Handle(b.Context(), nil)))
				}
			}
		})
	}
}

// BenchmarkMerge measures an event on its way from a store's stream to the log, in batches of a hundred from each of three
// stores.
func BenchmarkMerge(b *testing.B) {
	limits := DefaultLimits()
	g := gatewayWithoutCluster(limits)
	w := &watch{g: g, log: newEventLog(limits.LogEventsMax, limits.LogBytesMax), merger: newMerger(&g.limits, &g.ids)}
	w.merger.onEvent = w.log.append
	for id := range uint64(3) {
		w.merger.addStore(id + 1)
		w.merger.connected(id+1, &rpcpb.WatchHello{StoreId: id + 1, Incarnation: 1}, 0)
		w.merger.observe(id+1, stateReported(id+1, 0, 0), 0)
	}
	b.ReportAllocs()
	now, events, next := int64(0), 0, uint64(0)
	for b.Loop() {
		b.StopTimer()
		now += 10_000
		batch := [3][]*rpcpb.ObservedEvent{}
		for i := range 50 {
			next++
			from := i % 3
			to := (from + 1) % 3
			batch[from] = append(batch[from], messageSent(now+int64(i), uint64(to+1), next))
			batch[to] = append(batch[to], messageDelivered(now+int64(i), uint64(from+1), 1, next))
		}
		b.StartTimer()
		for from := range batch {
			for _, observed := range batch[from] {
				w.merger.observe(uint64(from+1), observed, now)
				events++
			}
			w.merger.drain(now)
		}
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(events), "ns/event")
}

// typicalEvent returns one of the most frequent events.
func typicalEvent(i int) *sessionpb.Event {
	var observed *rpcpb.ObservedEvent
	switch i % 3 {
	case 0:
		observed = messageSent(int64(i), 2, uint64(i+1))
	case 1:
		observed = messageDelivered(int64(i), 1, 1, uint64(i))
	default:
		observed = observedAt(int64(i), &sessionpb.Event{Body: &sessionpb.Event_Committed{Committed: &sessionpb.Committed{RegionId: 1, Index: 9, IndexBefore: 8}}})
	}
	return observed.Event
}
