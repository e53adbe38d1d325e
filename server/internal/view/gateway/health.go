package gateway

import (
	"bytes"
	"cmp"
	"maps"
	"slices"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/internal/wait"
	"raftplay/server/client"
	"raftplay/server/internal/live/evidence"
	"raftplay/server/internal/live/health"
)

const (
	judgeInterval = 500 * time.Millisecond
	// judgeRestPerRegion keeps the judgments of a large cluster to about a tenth of a core. Their measured
	// time would not do: on a busy machine it includes waiting, and the shown health would go stale.
	judgeRestPerRegion = 200 * time.Microsecond
	// statePatience is how long another state has to last before viewers are told. The reports of a split or a transfer take less to arrive.
	statePatience = 1500 * time.Millisecond
	// answerPatience is how long a store counts as answering after its last response. It reports every second.
	answerPatience = 2 * time.Second
	// detailsMax bounds the problems that viewers get.
	detailsMax = 20
)

// judgeHealth keeps the watch's health up to date. It judges what the stores report anyway, so it sends them no commands.
func (w *watch) judgeHealth() {
	var steady steadyHealth
	for pause := judgeInterval; wait.Sleep(w.ctx, pause); {
		began := time.Now()
		w.mu.Lock()
		stores, regions, complete := w.reportedCluster()
		isUndecided := w.awaitsAnswers(stores, regions)
		unreachable := len(w.unreachable())
		isSilent := unreachable > 0 && unreachable >= len(w.connections)
		w.mu.Unlock()
		var judged *sessionpb.Health
		if isSilent {
			judged = &sessionpb.Health{State: sessionpb.HealthState_HEALTH_STATE_UNAVAILABLE, Summary: "no store answers"}
		} else if complete {
			judged = describeHealth(health.Check(stores, regions))
		}
		steady.noteUnreachable(unreachable)
		w.mu.Lock()
		if !isUndecided {
			steady.update(began, judged)
		}
		w.health = steady.shown
		w.mu.Unlock()
		pause = max(judgeInterval, time.Duration(len(regions))*judgeRestPerRegion)
	}
}

// awaitsAnswers reports whether a store is missed, and its signs of life are all older than that. The
// next reports show whether it runs. The caller holds the mutex.
func (w *watch) awaitsAnswers(stores []health.Store, regions []health.Region) (awaits bool) {
	isMissed := map[uint64]bool{}
	for _, r := range regions {
		for _, member := range r.Region.GetPeers() {
			if id := member.GetStoreId(); !r.HasLeader || slices.Contains(r.Down, id) {
				isMissed[id] = true
			}
		}
	}
	for _, s := range stores {
		c := w.connections[s.ID]
		if !isMissed[s.ID] {
			c.missedAt = time.Time{}
		} else if c.missedAt.IsZero() {
			c.missedAt = time.Now()
		}
		mayHaveStopped := s.Answers && c.answeredAt.Before(c.missedAt)
		mayRun := s.IsDown() && health.IsReached(s.ID, stores)
		awaits = awaits || mayHaveStopped || mayRun
	}
	return awaits
}

// steadyHealth hides states that pass by themselves. Nil is a state too: the health is not known.
type steadyHealth struct {
	shown *sessionpb.Health
	// agreedAt is when a judgment last had the state that is shown.
	agreedAt time.Time
	// unreachable is the number of stores that did not answer at the last judgment.
	unreachable int
}

// noteUnreachable ends the patience when another store stops answering. Viewers see that at once, and must not be told that all is well.
func (s *steadyHealth) noteUnreachable(stores int) {
	if stores > s.unreachable && s.shown.GetState() == sessionpb.HealthState_HEALTH_STATE_HEALTHY {
		s.shown = nil
	}
	s.unreachable = stores
}

func (s *steadyHealth) update(now time.Time, judged *sessionpb.Health) (shown *sessionpb.Health) {
	if s.shown == nil || judged.GetState() == s.shown.GetState() || now.Sub(s.agreedAt) >= statePatience {
		s.shown, s.agreedAt = judged, now
	}
	return s.shown
}

// reportedCluster returns the input of health.Check. It is not complete while a store has neither failed nor sent its reports, which other
// programs may never do. The caller holds the mutex.
func (w *watch) reportedCluster() (stores []health.Store, regions []health.Region, complete bool) {
	byID := map[uint64]health.Store{}
	for _, id := range slices.Sorted(maps.Keys(w.connections)) {
		c := w.connections[id]
		switch facts := w.metrics.facts(id); {
		case c.cause != nil:
			byID[id] = client.UnreachableStore(id, c.cause)
		case w.merger.paused[id]:
			byID[id] = health.Store{ID: id, Version: c.version, Paused: true}
		case facts == nil || w.overview.reports[id] == nil:
			return nil, nil, false
		case time.Since(c.answeredAt) > answerPatience:
			byID[id] = health.Store{ID: id, Version: c.version, TimedOut: true}
		default:
			byID[id] = health.Store{ID: id, Version: c.version, Answers: true, Facts: facts}
		}
		stores = append(stores, byID[id])
	}
	for i, s := range stores {
		stores[i].Reached = w.staysReached(s, stores)
		byID[s.ID] = stores[i]
	}
	for _, r := range w.overview.regions {
		regions = append(regions, w.overview.healthOf(r.newest, byID))
	}
	slices.SortFunc(regions, func(a, b health.Region) int {
		return cmp.Or(bytes.Compare(a.Region.GetStartKey(), b.Region.GetStartKey()), cmp.Compare(a.Region.GetId(), b.Region.GetId()))
	})
	return stores, regions, len(regions) > 0
}

// staysReached reports whether other stores have reached an unreachable one for so long that neither
// their reports nor the watch's last attempt can be out of date.
func (w *watch) staysReached(s health.Store, stores []health.Store) bool {
	c := w.connections[s.ID]
	if c.cause == nil || !health.IsReached(s.ID, stores) {
		c.reachedAt = time.Time{}
		return false
	}
	if c.reachedAt.IsZero() {
		c.reachedAt = time.Now()
	}
	if min(time.Since(c.answeredAt), time.Since(c.soughtAt)) > answerPatience {
		c.soughtAt = time.Now()
		w.wantsStores.Notify() // It may be back at another address.
	}
	// Connections end with a process, but outlast the beginning of a silence.
	if s.IsDown() {
		return time.Since(c.reachedAt) > answerPatience
	}
	return time.Since(c.reachedAt) > evidence.LinkTimeout
}

// healthOf returns a region as its members have reported it.
func (o *overview) healthOf(of *metapb.Region, stores map[uint64]health.Store) health.Region {
	leader, _ := o.leaderOf(of)
	if stores[leader].TimedOut {
		leader = 0 // Its last report may no longer hold.
	}
	led := o.reports[leader][of.GetId()]
	r := health.Region{Region: of}
	for _, member := range of.GetPeers() {
		switch id := member.GetStoreId(); {
		case stores[id].IsOut() || slices.Contains(led.GetSilentStores(), id):
			r.Down = append(r.Down, id)
		case slices.Contains(led.GetSnapshotStores(), id):
			r.AddLag(id, health.Lag{Snapshots: 1, Bytes: led.GetSizeBytes()})
		case slices.Contains(led.GetBehindStores(), id):
			r.AddLag(id, health.Lag{})
		}
	}
	r.HasLeader = leader != 0 && region.HasQuorum(of, func(id uint64) bool { return !slices.Contains(r.Down, id) })
	// The leader may be on a store that only the gateway cannot reach.
	r.Unknown = leader == 0 && region.HasQuorum(of, func(id uint64) bool {
		named := o.reports[id][of.GetId()].GetLeaderStore()
		return !stores[id].IsOut() && (!stores[id].Answers || named != 0 && !stores[named].IsOut() && !stores[named].Answers)
	})
	return r
}

var healthStates = map[health.State]sessionpb.HealthState{
	health.Healthy:     sessionpb.HealthState_HEALTH_STATE_HEALTHY,
	health.Degraded:    sessionpb.HealthState_HEALTH_STATE_DEGRADED,
	health.Unavailable: sessionpb.HealthState_HEALTH_STATE_UNAVAILABLE,
}

func describeHealth(report health.Report) *sessionpb.Health {
	h := &sessionpb.Health{State: healthStates[report.State], Summary: report.Summary}
	for _, problem := range report.Problems[:min(len(report.Problems), detailsMax)] {
		h.Details = append(h.Details, problem.Text)
	}
	if report.Risk != "" {
		h.Details = append(h.Details, report.Risk)
	}
	for _, id := range slices.Sorted(maps.Keys(report.Stores)) {
		if report.Stores[id].Retired {
			h.RetiredStores = append(h.RetiredStores, id)
		}
	}
	return h
}
