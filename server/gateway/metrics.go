package gateway

import (
	"cmp"
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/latency"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// pointMicros is the minimum time that a point covers. If a store is late, the point waits for it up to pointMicrosMax.
	pointMicros    = 1_000_000
	pointMicrosMax = 1_500_000
	// pointsMax is how many past points a new viewer gets.
	pointsMax = 60
	// bucketsMax bounds how many buckets of a store's histograms are used.
	bucketsMax = 256
)

// clusterMetrics adds up the counters of all stores into one point a second.
type clusterMetrics struct {
	stores        map[uint64]*storeCounters
	startedMicros int64
	points        []*sessionpb.MetricsPoint
	// pointsMade counts all points since the watch began. points holds the newest.
	pointsMade uint64
}

// storeCounters holds the counters of one store at the last point and now.
type storeCounters struct {
	before, now *rpcpb.StoreMetrics
	// perSecond is the store's event rate over about the last second. ratedMicros and ratedEvents are where its measurement
	// began.
	perSecond, ratedEvents uint64
	ratedMicros            int64
}

// count updates the event rate. It does not use points, because the store's metrics may arrive just before or just after one.
func (c *storeCounters) count(events uint64, now int64) {
	if span := now - c.ratedMicros; span >= pointMicros/2 {
		c.perSecond = counterDelta(c.ratedEvents, events) * secondMicros / uint64(span)
		c.ratedMicros, c.ratedEvents = now, events
	}
}

func newClusterMetrics(now int64) clusterMetrics {
	return clusterMetrics{stores: map[uint64]*storeCounters{}, startedMicros: now}
}

// update records the counters that a store has sent. The first ones of a stream are only the baseline.
func (m *clusterMetrics) update(storeID uint64, metrics *rpcpb.StoreMetrics, now int64) {
	if c := m.stores[storeID]; c != nil {
		c.now = metrics
		c.count(metrics.GetEvents(), now)
	} else {
		m.stores[storeID] = &storeCounters{before: metrics, ratedMicros: now, ratedEvents: metrics.GetEvents()}
	}
}

// forget removes a store whose stream has ended.
func (m *clusterMetrics) forget(storeID uint64) { delete(m.stores, storeID) }

// tick adds a point when it is due, and reports whether it did.
func (m *clusterMetrics) tick(now int64) bool {
	span, complete := now-m.startedMicros, len(m.stores) > 0
	for _, c := range m.stores {
		complete = complete && c.now != nil
	}
	if span < pointMicros || !complete && span < pointMicrosMax {
		return false
	}
	m.startedMicros = now
	p := &sessionpb.MetricsPoint{TimeMicros: now, SpanMicros: span}
	var commands, syncs []uint64
	for _, c := range m.stores {
		if c.now == nil {
			continue
		}
		a, b := c.before, c.now
		p.Answered += counterDelta(a.GetAnswered(), b.GetAnswered())
		p.Applied = max(p.Applied, counterDelta(a.GetApplied(), b.GetApplied()))
		p.LeaderChanges += counterDelta(a.GetLeaderChanges(), b.GetLeaderChanges()) // Each store counts when it becomes leader.
		p.Events += counterDelta(a.GetEvents(), b.GetEvents())
		p.EventsLeftOut += counterDelta(a.GetEventsLeftOut(), b.GetEventsLeftOut())
		commands = addBuckets(commands, a.GetLatencyBuckets(), b.GetLatencyBuckets())
		syncs = addBuckets(syncs, a.GetSyncBuckets(), b.GetSyncBuckets())
		if member := b.GetMember(); member != nil {
			p.Members = append(p.Members, member)
		}
		c.before, c.now = b, nil
	}
	p.LatencyP50Micros, p.LatencyP99Micros = latency.Percentile(commands, latency.MetricsResolution, 50), latency.Percentile(commands, latency.MetricsResolution, 99)
	p.SyncP50Micros, p.SyncP99Micros = latency.Percentile(syncs, latency.MetricsResolution, 50), latency.Percentile(syncs, latency.MetricsResolution, 99)
	slices.SortFunc(p.Members, func(a, b *sessionpb.MemberMetrics) int { return cmp.Compare(a.GetStoreId(), b.GetStoreId()) })
	m.pointsMade++
	if m.points = append(m.points, p); len(m.points) > pointsMax {
		m.points = append(m.points[:0:0], m.points[1:]...)
	}
	return true
}

// lostReplicas returns what the connected stores have last reported.
func (m *clusterMetrics) lostReplicas() (all []*sessionpb.LostReplicas) {
	for _, c := range m.stores {
		all = append(all, cmp.Or(c.now, c.before).GetLostReplicas()...)
	}
	return all
}

// facts returns what a connected store has last reported about itself, or nil.
func (m *clusterMetrics) facts(storeID uint64) *rpcpb.StoreFacts {
	if c := m.stores[storeID]; c != nil {
		return cmp.Or(c.now, c.before).GetFacts()
	}
	return nil
}

// rate returns how many events a store had in the last second, whether it sent them or not. It returns 0 if that is not
// known.
func (m *clusterMetrics) rate(storeID uint64) uint64 {
	if c := m.stores[storeID]; c != nil {
		return c.perSecond
	}
	return 0
}

// total returns the event rate of all stores.
func (m *clusterMetrics) total() (perSecond uint64) {
	for _, c := range m.stores {
		perSecond += c.perSecond
	}
	return perSecond
}

// after returns the kept points from number from on, and the number of the next point.
func (m *clusterMetrics) after(from uint64) ([]*sessionpb.MetricsPoint, uint64) {
	kept := m.pointsMade - uint64(len(m.points))
	return m.points[min(max(from, kept), m.pointsMade)-kept:], m.pointsMade
}

// counterDelta returns how much a counter has grown. A counter that has shrunk was reset to 0 in between.
func counterDelta(before, now uint64) uint64 {
	if now < before {
		return now
	}
	return now - before
}

// addBuckets adds to sum by how much each of a store's buckets grew.
func addBuckets(sum, before, now []uint64) []uint64 {
	for i, n := range now[:min(len(now), bucketsMax)] {
		if i == len(sum) {
			sum = append(sum, 0)
		}
		earlier := uint64(0)
		if i < len(before) {
			earlier = before[i]
		}
		sum[i] += counterDelta(earlier, n)
	}
	return sum
}
