package gateway

import (
	"cmp"
	"maps"
	"slices"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/journal"
	"raftplay/server/internal/live/latency"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

const (
	// pointMicros is the minimum time that a point covers. If a store is late, the point waits for it up to pointMicrosMax.
	pointMicros    = 1_000_000
	pointMicrosMax = 1_500_000
	// pointsMax is how many past points a new viewer gets, and rememberedPointsMax how many if the gateway remembers.
	pointsMax           = 60
	rememberedPointsMax = journal.CountsMicrosMax / pointMicros
	// leadsMax is how many reports of a store measure its usual delay.
	leadsMax = 30
	// reportMicrosMax is how far apart two reports are if they are in time.
	reportMicrosMax = 1_200_000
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
	pointsMax  int
}

// storeCounters holds the counters of one store at the last point and now.
type storeCounters struct {
	before, now *rpcpb.StoreMetrics
	// perSecond is the store's event rate over about the last second. ratedMicros and ratedEvents are where its measurement
	// began.
	perSecond, ratedEvents uint64
	ratedMicros            int64
	// leads has how far the session clock was ahead of the store's when its last reports arrived.
	leads []int64
}

// last returns the newest counters.
func (c *storeCounters) last() *rpcpb.StoreMetrics { return cmp.Or(c.now, c.before) }

// count updates the event rate. It does not use points, because the store's metrics may arrive just before or just after one.
func (c *storeCounters) count(events uint64, now int64) {
	if span := now - c.ratedMicros; span >= pointMicros/2 {
		c.perSecond = counterDelta(c.ratedEvents, events) * secondMicros / uint64(span)
		c.ratedMicros, c.ratedEvents = now, events
	}
}

func newClusterMetrics(now int64) clusterMetrics {
	return clusterMetrics{stores: map[uint64]*storeCounters{}, startedMicros: now, pointsMax: pointsMax}
}

// update records the counters that a store has sent. The first ones of a stream are only the baseline.
func (m *clusterMetrics) update(storeID uint64, metrics *rpcpb.StoreMetrics, now int64) {
	if c := m.stores[storeID]; c != nil {
		c.now = metrics
		c.count(metrics.GetEvents(), now)
	} else {
		m.stores[storeID] = &storeCounters{before: metrics, ratedMicros: now, ratedEvents: metrics.GetEvents()}
	}
	c := m.stores[storeID]
	c.leads = append(c.leads[max(0, len(c.leads)+1-leadsMax):], now-metrics.GetWallMicros())
}

// lateMicros returns by how much the newest report of the slowest store is older than one that is in time.
func (m *clusterMetrics) lateMicros(now int64) (late int64) {
	for _, c := range m.stores {
		if reported := c.last().GetWallMicros(); reported != 0 {
			late = max(late, now-slices.Min(c.leads)-reported-reportMicrosMax)
		}
	}
	return late
}

// storeStatuses returns what the connected stores have last reported about themselves.
func (m *clusterMetrics) storeStatuses() (all []*sessionpb.StoreStatus) {
	for _, id := range slices.Sorted(maps.Keys(m.stores)) {
		if facts := m.facts(id); facts != nil {
			space := facts.GetSpace()
			all = append(all, &sessionpb.StoreStatus{
				StoreId: id, UptimeMicros: facts.GetUptimeMicros(), FreeBytes: space.GetFreeBytes(), TotalBytes: space.GetTotalBytes(),
			})
		}
	}
	return all
}

// firstMicros returns the time from which there are points, or will be.
func (m *clusterMetrics) firstMicros() int64 {
	if len(m.points) == 0 {
		return m.startedMicros
	}
	return m.points[0].GetTimeMicros() - m.points[0].GetSpanMicros()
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
	failed, countsFailures := uint64(0), true
	for _, c := range m.stores {
		p.Waiting += c.last().GetWaiting()
		countsFailures = countsFailures && c.last().Failed != nil
		// Unlike a counter, a member's report still holds while the next one is late.
		if member := c.last().GetMember(); member != nil {
			p.Members = append(p.Members, member)
		}
		if c.now == nil {
			continue
		}
		a, b := c.before, c.now
		p.Answered += counterDelta(a.GetAnswered(), b.GetAnswered())
		failed += counterDelta(a.GetFailed(), b.GetFailed())
		p.Applied = max(p.Applied, counterDelta(a.GetApplied(), b.GetApplied()))
		p.LeaderChanges += counterDelta(a.GetLeaderChanges(), b.GetLeaderChanges()) // Each store counts when it becomes leader.
		p.Events += counterDelta(a.GetEvents(), b.GetEvents())
		p.EventsLeftOut += counterDelta(a.GetEventsLeftOut(), b.GetEventsLeftOut())
		commands = addBuckets(commands, a.GetLatencyBuckets(), b.GetLatencyBuckets())
		syncs = addBuckets(syncs, a.GetSyncBuckets(), b.GetSyncBuckets())
		c.before, c.now = b, nil
	}
	p.LatencyP50Micros, p.LatencyP99Micros = latency.Percentile(commands, latency.MetricsResolution, 50), latency.Percentile(commands, latency.MetricsResolution, 99)
	p.SyncP50Micros, p.SyncP99Micros = latency.Percentile(syncs, latency.MetricsResolution, 50), latency.Percentile(syncs, latency.MetricsResolution, 99)
	slices.SortFunc(p.Members, func(a, b *sessionpb.MemberMetrics) int { return cmp.Compare(a.GetStoreId(), b.GetStoreId()) })
	if countsFailures {
		p.Failed = &failed
	}
	m.add(p)
	return true
}

// add keeps a point. Frames share the list, so it is replaced, never changed.
func (m *clusterMetrics) add(p *sessionpb.MetricsPoint) {
	m.pointsMade++
	m.points = slices.Concat(m.points[max(0, len(m.points)+1-m.pointsMax):], []*sessionpb.MetricsPoint{p})
	// Viewers only need the newest reports of members, which take most of a point.
	if old := len(m.points) - 1 - pointsMax; old >= 0 && len(m.points[old].Members) > 0 {
		m.points[old] = event.ShallowCopy(m.points[old])
		m.points[old].Members = nil
	}
}

// lostReplicas returns what the connected stores have last reported.
func (m *clusterMetrics) lostReplicas() (all []*sessionpb.LostReplicas) {
	for _, c := range m.stores {
		all = append(all, c.last().GetLostReplicas()...)
	}
	return all
}

// facts returns what a connected store has last reported about itself, or nil.
func (m *clusterMetrics) facts(storeID uint64) *rpcpb.StoreFacts {
	if c := m.stores[storeID]; c != nil {
		return c.last().GetFacts()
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
