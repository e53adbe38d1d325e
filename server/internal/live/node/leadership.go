package node

import (
	"context"
	"log/slog"
	"slices"

	"go.etcd.io/raft/v3"
)

// leadershipTracker tracks which regions the store has peers in and which of them it leads, without an observer. Each iteration of
// the loop checks the regions that it may have changed. Ticks check the others, some at a time.
type leadershipTracker struct {
	l *loop
	// led has the regions that the store leads, with their terms.
	led map[uint64]uint64
	// regions are those with a peer on this store at the last update, ascending.
	regions []uint64

	changed    []uint64
	allChanged bool
	ticked     bool // since the last update
	lastTicked int  // index of the region that a tick checked last
}

const (
	// regionsPerTick is how many regions a tick checks.
	regionsPerTick = 1_000
	// changedMax is how many changed regions are tracked one by one; if there are more, all are checked.
	changedMax = 64
	// logLeaderChangesMax is the number of regions up to which changes of leadership are logged at level info.
	logLeaderChangesMax = 16
)

func (t *leadershipTracker) init(l *loop) {
	t.l, t.led = l, map[uint64]uint64{}
	t.regions = slices.Clone(l.store.RegionIDs())
}

// markChanged has the next update check a region.
func (t *leadershipTracker) markChanged(regionID uint64) {
	switch {
	case regionID == 0 || t.allChanged || slices.Contains(t.changed, regionID):
	case len(t.changed) == changedMax:
		t.allChanged = true
	default:
		t.changed = append(t.changed, regionID)
	}
}

// update runs at the end of each iteration of the loop.
func (t *leadershipTracker) update() {
	t.updateRegions()
	regions := t.changed
	if t.allChanged {
		regions = t.l.store.RegionIDs()
	}
	for _, id := range regions {
		t.updateLeadership(id)
		t.l.events.progressChanged(id)
	}
	t.changed, t.allChanged = t.changed[:0], false
	t.ticked = false
}

func (t *leadershipTracker) tick() {
	t.ticked = true
	ids := t.l.store.RegionIDs()
	if len(ids) <= regionsPerTick {
		t.allChanged = true
		return
	}
	for range regionsPerTick {
		t.lastTicked = (t.lastTicked + 1) % len(ids)
		t.updateLeadership(ids[t.lastTicked])
		t.l.events.progressChanged(ids[t.lastTicked])
	}
}

func (t *leadershipTracker) updateLeadership(regionID uint64) {
	role, term, ok := t.l.store.Role(regionID)
	termBefore, led := t.led[regionID]
	leads := ok && role == raft.StateLeader
	if leads == led && (!leads || term == termBefore) {
		return
	}
	t.l.description = nil
	message := "the store no longer leads a region"
	if leads {
		message = "the store leads a region"
		t.led[regionID] = term
		t.l.n.stats.leaderChanges.Add(1)
	} else {
		delete(t.led, regionID)
	}
	t.l.n.stats.leaders.Store(int64(len(t.led)))
	level := slog.LevelInfo
	if len(t.regions) > logLeaderChangesMax {
		level = slog.LevelDebug
	}
	t.l.n.log.Log(context.Background(), level, message, "region", regionID, "term", term)
}

// updateRegions finds peers that were created or destroyed. Comparing all ids in each iteration would
// cost too much, so a change that keeps their number is found at the next tick.
func (t *leadershipTracker) updateRegions() {
	ids := t.l.store.RegionIDs()
	t.l.n.stats.regions.Store(int64(len(ids)))
	if len(ids) == len(t.regions) && (!t.ticked || slices.Equal(ids, t.regions)) {
		return
	}
	t.l.description = nil
	for _, id := range ids {
		if _, found := slices.BinarySearch(t.regions, id); !found {
			t.l.n.log.Info("a peer was created", "region", id)
		}
	}
	for _, id := range t.regions {
		if _, found := slices.BinarySearch(ids, id); !found {
			t.l.n.log.Info("a peer was destroyed", "region", id)
			t.updateLeadership(id)
			delete(t.l.monitor.troubled, id)
			delete(t.l.lags.regions, id)
		}
	}
	t.regions = append(t.regions[:0], ids...)
}
