package gateway

import (
	"slices"
	"testing"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestMetricsOfAllStoresAreAddedUpEachSecond(t *testing.T) {
	c := newFakeCluster(1, 2)
	withFakeTime(t, c, Limits{}, func(t *testing.T, g *Gateway) {
		v := attach(t, g, viewer, nil)
		v.request()
		buckets := func(at map[int]uint64) []uint64 {
			b := make([]uint64, 60)
			for i, n := range at {
				b[i] = n
			}
			return b
		}
		c.measure(1, &rpcpb.StoreMetrics{Answered: 1_000, Applied: 100, LatencyBuckets: buckets(map[int]uint64{50: 1_000})})
		c.measure(2, &rpcpb.StoreMetrics{Applied: 90})
		v.requestFor(500 * time.Millisecond)
		c.measure(1, &rpcpb.StoreMetrics{Answered: 1_100, Applied: 160, LeaderChanges: 1, Events: 500, EventsLeftOut: 20,
			LatencyBuckets: buckets(map[int]uint64{40: 98, 48: 2, 50: 1_000})})
		c.measure(2, &rpcpb.StoreMetrics{Applied: 140, LeaderChanges: 1})
		v.requestFor(1500 * time.Millisecond)
		i := slices.IndexFunc(v.metrics, func(p *sessionpb.MetricsPoint) bool { return p.Answered > 0 })
		if i < 0 {
			t.Fatalf("the points are %v", v.metrics)
		}
		p := v.metrics[i]
		if p.Answered != 100 || p.Applied != 60 || p.LeaderChanges != 2 || p.LatencyP50Micros != 1_024 || p.LatencyP99Micros != 4_096 || p.Events != 500 || p.EventsLeftOut != 20 {
			t.Errorf("the point is %v", p)
		}
		v.requestFor(90 * time.Second)
		newViewer := attach(t, g, viewer, nil)
		if newViewer.request(); len(newViewer.metrics) != pointsMax {
			t.Errorf("a new viewer got %d points", len(newViewer.metrics))
		}
		if n := len(v.metrics); n < 80 || n > 95 {
			t.Errorf("%d points in 92 seconds", n)
		}
	})
}

func TestAPointHasTheNewestReportOfEachConnectedMember(t *testing.T) {
	m := newClusterMetrics(0)
	now := int64(0)
	report := func(storeID, databaseBytes uint64) {
		member := &sessionpb.MemberMetrics{StoreId: storeID, DatabaseBytes: databaseBytes}
		m.update(storeID, &rpcpb.StoreMetrics{Member: member}, now)
	}
	expectSizes := func(when string, want ...uint64) {
		t.Helper()
		now += pointMicrosMax
		if !m.tick(now) {
			t.Fatalf("%s, there is no point", when)
		}
		var got []uint64
		for _, member := range m.points[len(m.points)-1].GetMembers() {
			got = append(got, member.GetDatabaseBytes())
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s, the databases have the sizes %v, want %v", when, got, want)
		}
	}

	report(1, 10)
	report(2, 20)
	expectSizes("after the first reports", 10, 20)
	report(1, 11)
	expectSizes("while the second member is late", 11, 20)
	report(2, 21)
	expectSizes("while the first member is late", 11, 21)
	m.forget(2)
	expectSizes("after the second member's stream has ended", 11)
}
