package gateway

import (
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/journal"
	"raftplay/server/internal/live/latency"
	"raftplay/server/internal/view/history"
)

// historyPoints returns a point for each second of the last hour that the journals have, up to a session time.
func (g *Gateway) historyPoints(copies []journal.Copy, s *history.History, untilMicros int64) []*sessionpb.MetricsPoint {
	now := g.micros()
	zero := g.wallMicros(0)
	first, last := (zero+now-journal.CountsMicrosMax)/secondMicros+1, (zero+untilMicros)/secondMicros
	seconds := make([][]*journalpb.Counts, max(last-first+1, 0))
	oldest := last + 1
	for _, of := range copies {
		if of.IsObserved {
			continue
		}
		var incarnation uint64
		var offset int64
		for _, r := range of.Records {
			if r.GetIncarnation() != incarnation {
				incarnation = r.GetIncarnation()
				offset = s.Offset(of.StoreID, incarnation)
			}
			// A store counts just after each second of its own clock, so rounding the offset keeps one record in each second.
			second := r.GetMicros()/secondMicros + roundedSeconds(offset)
			oldest = min(oldest, second)
			if r.GetCounts() != nil && second >= first && second <= last {
				seconds[second-first] = append(seconds[second-first], r.GetCounts())
			}
		}
	}
	isUncounted := s.Uncounted()
	var points []*sessionpb.MetricsPoint
	for second := max(first, oldest+1); second <= last; second++ {
		p := sumCounts(seconds[second-first])
		p.TimeMicros, p.IsPartial = second*secondMicros-zero, isUncounted(second*secondMicros-secondMicros/2)
		points = append(points, p)
	}
	return points
}

func roundedSeconds(micros int64) int64 {
	if micros < 0 {
		return -roundedSeconds(-micros)
	}
	return (micros + secondMicros/2) / secondMicros
}

// sumCounts returns the point for what the stores have counted in one second.
func sumCounts(all []*journalpb.Counts) *sessionpb.MetricsPoint {
	p := &sessionpb.MetricsPoint{SpanMicros: secondMicros}
	var failed uint64
	var latencies []uint64
	for _, c := range all {
		p.Answered += c.GetAnswered()
		p.Applied = max(p.Applied, c.GetApplied())
		p.LeaderChanges += c.GetLeaderChanges()
		failed += c.GetFailed()
		latencies = addBuckets(latencies, nil, slices.Concat(make([]uint64, min(c.GetFirstBucket(), bucketsMax)), c.GetLatencyBuckets()))
	}
	p.Failed = &failed
	p.LatencyP50Micros = latency.Percentile(latencies, latency.MetricsResolution, 50)
	p.LatencyP99Micros = latency.Percentile(latencies, latency.MetricsResolution, 99)
	return p
}

// hasMoreCounts reports whether some points have what earlier ones lack, because another journal has been read. Otherwise they are only fewer.
func hasMoreCounts(points, earlier []*sessionpb.MetricsPoint) bool {
	if len(points) > len(earlier) {
		return true
	}
	earlier = earlier[len(earlier)-len(points):]
	return !slices.EqualFunc(points, earlier, func(a, b *sessionpb.MetricsPoint) bool {
		return a.GetAnswered() == b.GetAnswered() && a.GetIsPartial() == b.GetIsPartial()
	})
}
