package node

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync/atomic"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/region"
	"raftplay/server/internal/live/health"
)

// regionMonitor finds the regions that an operator should know about: those without a leader, those in which this store is behind and, if
// it leads them, those with members that are down or behind.
type regionMonitor struct {
	l *loop
	// These belong to the loop.
	// troubled has these regions, each since a time on the node's clock.
	troubled    map[uint64]troubledRegion
	lastChecked int // index of the region that was checked last
	reportAt    int64
	// layouts are those of the last complete pass over the regions, and passing those of the current one, which has checked so many.
	layouts, passing layouts
	passed           int

	// describing is true while another goroutine puts a report into words, which takes too long for the loop if there are many regions. These
	// fields belong to it: logged is what the log said last, at loggedAt, and troubledAt is when there was a troubled region last.
	describing           atomic.Bool
	logged               health.Report
	loggedAt, troubledAt int64
}

type troubledRegion struct {
	health.Region
	since int64
	// downSince has, for each store in Down, when it was first found to be down.
	downSince map[uint64]int64
}

func (r *troubledRegion) votes(storeID uint64) bool {
	return slices.Contains(region.Voters(r.Region.Region)[0], storeID)
}

const (
	// handoverMicros is how long a region may be without a leader before watchers are told. A transfer of leadership takes less.
	handoverMicros     = 500_000
	regionReportMicros = 1_000_000
	// regionPatienceMicros is how long something may be wrong before it is logged, or lets a put be refused for good. An
	// election takes less.
	regionPatienceMicros = 5_000_000
	// repeatedLogMicros keeps problems that come and go from flooding the log.
	repeatedLogMicros = 60_000_000
)

// init checks all regions, so that a store with many of them does not seem ready before they have leaders.
func (m *regionMonitor) init(l *loop) {
	m.l, m.troubled = l, map[uint64]troubledRegion{}
	m.passing = layouts{}
	for _, id := range l.store.RegionIDs() {
		m.check(id)
	}
	m.endPass()
	m.describe(m.collect(l.n.now()))
}

// tick checks some regions, and reports once a second, or as soon as all is well again.
func (m *regionMonitor) tick() {
	ids, wasTroubled := m.l.store.RegionIDs(), len(m.troubled) > 0
	for range min(len(ids), regionsPerTick) {
		m.lastChecked = (m.lastChecked + 1) % len(ids)
		m.check(ids[m.lastChecked])
	}
	if m.passed >= len(ids) {
		m.endPass()
	}
	if now := m.l.n.now(); now >= m.reportAt || wasTroubled && len(m.troubled) == 0 {
		m.reportAt = now + regionReportMicros
		if r := m.collect(now); m.describing.CompareAndSwap(false, true) {
			go func() {
				defer m.describing.Store(false)
				m.describe(r)
			}()
		}
	}
}

func (m *regionMonitor) endPass() {
	m.layouts, m.passing = m.passing, layouts{}
	m.passed = 0
}

func (m *regionMonitor) check(regionID uint64) {
	view, _ := m.l.store.PeerStatus(regionID)
	r := health.Region{Region: m.l.store.Region(regionID), HasLeader: view.Leader != 0 || view.Uninitialized}
	if r.HasLeader {
		if r.Down = m.l.store.InactiveStores(regionID); len(r.Down) > 0 {
			_, lacking, _ := health.LostVoters(r.Region, func(id uint64) bool { return slices.Contains(r.Down, id) })
			r.HasLeader = lacking == 0 // otherwise it is about to step down
		}
	} else {
		for _, p := range r.Region.GetPeers() {
			if !m.l.isReachable(p.GetStoreId()) {
				r.Down = append(r.Down, p.GetStoreId())
			}
		}
	}
	m.l.lags.check(&r, &view)
	m.passing.add(r.Region, r.HasLeader)
	m.passed++
	if r.HasLeader && len(r.Down) == 0 && len(r.Receiving) == 0 {
		delete(m.troubled, regionID)
		return
	}
	m.recordTrouble(regionID, r)
}

// recordTrouble stores the state of a troubled region. Each problem that goes on keeps the time at which it began.
func (m *regionMonitor) recordTrouble(regionID uint64, r health.Region) {
	now := m.l.n.now()
	trouble, known := m.troubled[regionID]
	if !known || trouble.HasLeader != r.HasLeader {
		trouble = troubledRegion{since: now, downSince: map[uint64]int64{}}
	}
	maps.DeleteFunc(trouble.downSince, func(storeID uint64, _ int64) bool { return !slices.Contains(r.Down, storeID) })
	for _, storeID := range r.Down {
		if !slices.Contains(trouble.Down, storeID) {
			trouble.downSince[storeID] = now
		}
	}
	trouble.Region = r
	m.troubled[regionID] = trouble
}

// staysDown reports whether a region's member on a store has been down for regionPatienceMicros.
func (m *regionMonitor) staysDown(regionID, storeID uint64) bool {
	since, isDown := m.troubled[regionID].downSince[storeID]
	return isDown && m.l.n.now()-since >= regionPatienceMicros
}

// regionReport has the troubled regions at a time, and those that have been troubled for long enough to be logged.
type regionReport struct {
	at               int64
	current, lasting []health.Region
	layouts          layouts
	total            int // regions of the store
}

// collect updates the metrics, and returns the troubled regions.
func (m *regionMonitor) collect(now int64) regionReport {
	all := m.l.store.RegionIDs()
	report := regionReport{at: now, layouts: m.layouts, total: len(all)}
	leaderless, behind, catchingUp, down := 0, 0, 0, map[uint64]bool{}
	self := m.l.n.cfg.Store.StoreID
	for _, id := range all {
		r, is := m.troubled[id]
		if slices.Contains(r.Receiving, self) || m.l.lags.starting && !m.l.lags.caughtUp(id) {
			catchingUp++
		}
		if !is {
			continue
		}
		report.current = append(report.current, r.Region)
		if now-r.since >= regionPatienceMicros {
			report.lasting = append(report.lasting, r.Region)
		}
		if !r.HasLeader {
			leaderless++
		}
		for _, storeID := range r.Down {
			down[storeID] = true
		}
		for _, storeID := range r.Receiving {
			if storeID != self && r.votes(storeID) {
				behind++
			}
		}
	}
	m.l.lags.starting = m.l.lags.starting && catchingUp > 0
	m.l.n.stats.catchingUp.Store(int64(catchingUp))
	m.l.n.stats.replicasBehind.Store(int64(behind))
	m.l.n.stats.leaderless.Store(int64(leaderless))
	m.l.n.stats.membersDown.Store(int64(len(down)))
	return report
}

// lostReplicas returns what watchers are told about some regions.
func (m *regionMonitor) lostReplicas(regionIDs []uint64) (all []*sessionpb.LostReplicas) {
	self := m.l.n.cfg.Store.StoreID
	for _, id := range regionIDs {
		r := m.troubled[id]
		add := func(storeID uint64, behind bool) {
			if !r.votes(storeID) {
				return
			}
			at := slices.IndexFunc(all, func(l *sessionpb.LostReplicas) bool { return l.StoreId == storeID && l.Behind == behind })
			if at < 0 {
				at, all = len(all), append(all, &sessionpb.LostReplicas{StoreId: storeID, Behind: behind})
			}
			all[at].RegionIds, all[at].BytesLeft = append(all[at].RegionIds, id), all[at].BytesLeft+r.Lags[storeID].Bytes
		}
		if r.HasLeader {
			for _, storeID := range r.Down {
				add(storeID, false)
			}
			for _, storeID := range r.Receiving {
				add(storeID, true)
			}
		} else if r.Region.Region != nil && m.l.n.now()-r.since >= handoverMicros {
			add(self, false)
		}
	}
	return all
}

// describe updates what Partners and MissingLeader return, the metrics of health, and the log.
func (m *regionMonitor) describe(r regionReport) {
	m.l.n.partners.Store(r.layouts.partners(m.l.n.cfg.Store.StoreID))
	m.l.n.viewHealth.Store(new(m.l.n.judgeView(r)))
	current := health.CheckTroubled(r.current, r.total)
	m.l.n.regionHealth.Store(&current)
	m.log(current, health.CheckTroubled(r.lasting, r.total), r.at)
}

// log logs problems that have lasted and are not in the log yet. If they keep changing or come and go, it does so once a minute, unless they get
// worse. It logs their end when that has lasted for a minute.
func (m *regionMonitor) log(current, lasting health.Report, now int64) {
	log := m.l.n.log
	if len(current.Problems) > 0 {
		m.troubledAt = now
	}
	switch {
	case len(current.Problems) == 0:
		if len(m.logged.Problems) > 0 && now-m.troubledAt >= repeatedLogMicros {
			log.Info(seenFromHere + "all regions have a leader and their replicas again")
			m.logged = health.Report{}
		}
	case lasting.State < current.State: // there is something worse, which may not last
	case lasting.State > m.logged.State || now-m.loggedAt >= repeatedLogMicros:
		for _, p := range lasting.Problems {
			if !slices.Contains(m.logged.Problems, p) {
				log.Warn(seenFromHere + p.Text)
				m.loggedAt = now
			}
		}
		m.logged = lasting
	}
}

// seenFromHere begins sentences that may be wrong if this store is cut off.
const seenFromHere = "seen from this store, "

// MissingLeader returns an error if a region of this store had no leader during the last second, as far as the store knows. It never waits.
func (n *Node) MissingLeader() error {
	if r := n.regionHealth.Load(); r.State == health.Unavailable {
		return errors.New(seenFromHere + r.Summary)
	}
	return nil
}

// CatchingUp returns an error from the store's start until all its replicas have caught up, and later while one of them lacks committed data
// beyond a normal lag. It never waits.
func (n *Node) CatchingUp() error {
	if count := n.stats.catchingUp.Load(); count > 0 {
		return fmt.Errorf("the store is catching up in %d of its regions: `raftplay ctl status` says what it lacks", count)
	}
	return nil
}
