package history

import (
	"fmt"
	"maps"
	"slices"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/live/journal"
)

// overdueMicros is how long a journal that is being read may send nothing, and still be believed to have no news.
const overdueMicros = 3 * int64(journal.HeartbeatInterval/time.Microsecond)

// coverage says which times the reader has of one store.
type coverage struct {
	// own is the store's own journal, and starts its parts. It is nil if the reader has only observed the store.
	own    *journal.Copy
	starts []*start
	// covered has the times for which that journal would say if the store had not run.
	covered []span
	// observedFrom is since when the reader has recorded the store's events itself.
	observedFrom int64
	// keptFrom has the time of the oldest record of each class, if older ones have given way.
	keptFrom [journal.Classes]int64
	// wholeFrom is since when no record was damaged or refused, and none about stores was folded.
	wholeFrom int64
	// isNew says that the journal begins with the store's first start.
	isNew bool
}

func (s *History) coverageOf(storeID uint64) *coverage {
	if c := s.coverages[storeID]; c != nil {
		return c
	}
	return &coverage{observedFrom: forever}
}

func (s *History) addCoverage(of *journal.Copy, starts []*start) {
	c := s.coverageOf(of.StoreID)
	s.coverages[of.StoreID] = c
	for _, part := range starts {
		for _, it := range part.items {
			if it.GetIsOldest() {
				c.keptFrom[journal.ClassOf(it.Record)] = it.at
			}
			if it.is(journalpb.RecordKind_RECORD_KIND_GAP) || it.GetFolded() > 0 && it.GetRegionId() == 0 {
				c.wholeFrom = it.at
			}
		}
	}
	if of.IsObserved {
		if len(starts) > 0 {
			c.observedFrom = starts[0].firstMicros
		}
		return
	}
	c.own, c.starts = of, starts
	for i, part := range starts {
		if i == 0 || starts[i-1].next != part {
			c.covered = append(c.covered, span{from: part.firstMicros + part.offset})
		}
		c.covered[len(c.covered)-1].to = part.end()
	}
	if last := len(c.covered) - 1; last >= 0 {
		c.covered[last].to = max(c.covered[last].to, of.ReadMicros)
		c.isNew = starts[0].incarnation == 1
	}
}

// covers reports whether the store's own journal has a time.
func (c *coverage) covers(at int64) bool {
	return at >= c.keptFrom[journal.OfStore] && slices.ContainsFunc(c.covered, func(s span) bool { return s.has(at) })
}

// hasVotes reports whether the store's roles and ballots at a time are known.
func (c *coverage) hasVotes(at int64) bool {
	isObserved := at >= c.observedFrom && !c.isRead()
	return at >= c.keptFrom[journal.OfVotes] && (c.covers(at) || c.isBeforeFirstStart(at) || isObserved)
}

func (c *coverage) isBeforeFirstStart(at int64) bool { return c.isNew && at < c.covered[0].from }

// isCurrent reports whether the store is known to be still running since one of its starts.
func (c *coverage) isCurrent(part *start) bool {
	return c.isRead() && part == c.starts[len(c.starts)-1]
}

// isRead reports whether the reader gets the store's journal at present.
func (c *coverage) isRead() bool { return c.own != nil && c.own.Problem == "" }

// isRefused reports whether the store's address has refused the reader since it last answered.
func (c *coverage) isRefused() bool { return c.own != nil && c.own.FirstRefusalMicros != 0 }

func (s *History) isUpToDate(c *coverage) bool {
	return c.isRead() && s.now-c.own.ReadMicros <= overdueMicros
}

// knownUntil returns the last time at which a start is known to have run.
func (s *History) knownUntil(part *start) int64 {
	if starts := s.coverageOf(part.of.StoreID).starts; len(starts) > 0 && part == starts[len(starts)-1] {
		return max(part.end(), part.of.ReadMicros)
	}
	return part.end()
}

// trustedFrom returns since when a journal lacks nothing but votes.
func (c *coverage) trustedFrom() int64 {
	return max(c.wholeFrom, c.keptFrom[journal.OfStore], c.keptFrom[journal.OfRegions])
}

// trustedSpans returns the times for which the lack of a record proves something.
func (s *History) trustedSpans(c *coverage) []span {
	spans := slices.Clone(c.covered)
	for i := range spans {
		spans[i].from = max(spans[i].from, c.trustedFrom())
	}
	if len(spans) > 0 && s.isUpToDate(c) {
		spans[len(spans)-1].to = forever
	}
	return spans
}

// lacksRecordsAfter reports whether a journal has lost or only counted some records since a time.
func (s *History) lacksRecordsAfter(at int64) bool {
	for _, c := range s.coverages {
		if c.wholeFrom > at {
			return true
		}
	}
	return false
}

func (s *History) hasJournals() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(s.coverages)), func(c *coverage) bool { return len(c.starts) > 0 })
}

// knowsDowntimes reports whether the journals would show any downtime during a fault of some stores.
// That takes the journals of all other members: a store that was away has not seen them fail.
func (s *History) knowsDowntimes(during span, faulty []uint64) bool {
	for id, c := range s.coverages {
		if during.from < max(c.trustedFrom(), c.keptFrom[journal.OfVotes]) {
			return false
		}
		isKnown := c.covers(during.from) && c.covers(during.to)
		if !isKnown && !slices.Contains(faulty, id) && s.regionOn([]uint64{id}, during.from) != 0 {
			return false
		}
	}
	return s.hasJournals() && during.from >= s.layout.completeFrom
}

// Offset returns what to add to the times that a store has recorded in one of its starts.
func (s *History) Offset(storeID, incarnation uint64) int64 {
	for _, part := range slices.Backward(s.coverageOf(storeID).starts) {
		if part.incarnation == incarnation {
			return part.offset
		}
	}
	return 0
}

// Uncounted returns a function that reports whether a store that holds a region may have run at a time, without its journal having that time.
func (s *History) Uncounted() func(micros int64) bool {
	members := map[uint64]bool{}
	for _, id := range s.regionIDs {
		for _, peer := range s.regionAt(id, s.now).GetPeers() {
			members[peer.GetStoreId()] = true
		}
	}
	return func(at int64) bool {
		for id := range members {
			c := s.coverageOf(id)
			isOnItsWay := c.isRead() && c.own.ReadMicros != 0 && at > c.own.ReadMicros
			isKnown := c.covers(at) || c.isBeforeFirstStart(at) || isOnItsWay
			if !isKnown && s.outageAt(id, at) == nil {
				return true
			}
		}
		return false
	}
}

// writeNotes says whose journal is missing, and how far back the others reach.
func (s *History) writeNotes() {
	var keptFrom int64
	unread := map[string][]uint64{}
	for _, id := range slices.Sorted(maps.Keys(s.coverages)) {
		c := s.coverages[id]
		keptFrom = max(keptFrom, c.keptFrom[journal.OfStore], c.keptFrom[journal.OfRegions])
		switch {
		case c.own == nil, c.observedFrom != forever && len(c.starts) == 0:
		case c.own.Problem != "" && s.isRetired(id):
			// Nobody waits for it.
		case c.own.Problem != "":
			unread[c.own.Problem] = append(unread[c.own.Problem], id)
		case c.own.WriteProblem != "":
			text := fmt.Sprintf("S%d cannot write its journal, so a restart may lose the newest events: %s", id, c.own.WriteProblem)
			s.Notes = append(s.Notes, say(text))
		}
	}
	for _, problem := range slices.Sorted(maps.Keys(unread)) {
		s.Notes = append(s.Notes, s.describeUnread(unread[problem], problem))
	}
	s.noteObserved()
	if keptFrom != 0 {
		s.Notes = append(s.Notes, sayAt(keptFrom, fmt.Sprintf("Some events before %s have made room for newer ones", timeValue(keptFrom))))
	}
}

func (s *History) describeUnread(storeIDs []uint64, problem string) Sentence {
	if len(storeIDs) > 1 {
		return say(fmt.Sprintf("The journals of %s cannot be read at present: %s", listStores(storeIDs), problem))
	}
	covered := s.coverages[storeIDs[0]].covered
	if len(covered) == 0 {
		return say(fmt.Sprintf("The journal of S%d cannot be read at present: %s", storeIDs[0], problem))
	}
	end := covered[len(covered)-1].to
	return sayAt(end, fmt.Sprintf("The journal of S%d cannot be read from %s on: %s", storeIDs[0], timeValue(end), problem))
}

func (s *History) noteObserved() {
	var ids []uint64
	var since int64
	for _, id := range slices.Sorted(maps.Keys(s.coverages)) {
		if c := s.coverages[id]; id != 0 && c.observedFrom != forever && len(c.starts) == 0 {
			ids, since = append(ids, id), max(since, c.observedFrom)
		}
	}
	if len(ids) > 0 {
		text := fmt.Sprintf("There is no journal on %s, so this is what this server has seen since %s", listStores(ids), timeValue(since))
		s.Notes = append(s.Notes, sayAt(since, text))
	}
}
