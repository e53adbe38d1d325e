package history

import (
	"cmp"
	"maps"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/live/journal"
)

// conditions is what is known about all stores from one time to the next change.
type conditions struct {
	from   int64
	stores map[uint64]storeCondition
}

// storeCondition is what is known about one store. Nothing is known about the zero value.
type storeCondition struct {
	// These count the reasons to say that the store does not run, and that it may not.
	down, mayBeDown int
	// mayBeBack says that a store which counts as down may have restarted since its address last refused
	// the reader. unreachedBy has the stores that still had no link to it then.
	mayBeBack   bool
	unreachedBy []uint64
	// Its journal has all its victories since victoriesFrom, and all leaders that it has followed
	// since leadersFrom. Each is 0 if the journal lacks that for the present.
	victoriesFrom, leadersFrom int64
	// isUnread says that the reader has its journal only up to an earlier time.
	isUnread bool
	// unseenSince is where the reader's copy of its journal ends, even if that is up to date. It is 0
	// before that time, and once others would have noticed a fault that began then.
	unseenSince int64
	// isOverdue says that the rest of its journal is late meanwhile, and that no outage explains that.
	isOverdue bool
	// startedAt is its last known start, and mayHaveStartedAt one that only other stores suggest.
	startedAt, mayHaveStartedAt int64
	// unheard has the stores from which it gets no message, and mayBeUnheard those from which it got
	// none when its journal ended.
	unheard, mayBeUnheard []uint64
	// full is the record that says that its disk is full, or nil.
	full *item
}

// conditionChange changes the condition of a store.
type conditionChange struct {
	at    int64
	store uint64
	apply func(*storeCondition)
}

type conditionChanges []conditionChange

// addSpan calls change with 1 at the beginning of a span, and with -1 at its end.
func (c *conditionChanges) addSpan(storeID uint64, during span, change func(of *storeCondition, by int)) {
	if during.from >= during.to {
		return
	}
	*c = append(*c, conditionChange{during.from, storeID, func(of *storeCondition) { change(of, 1) }})
	if during.to != forever {
		*c = append(*c, conditionChange{during.to, storeID, func(of *storeCondition) { change(of, -1) }})
	}
}

// findConditions returns them in the order of their times, beginning at 0.
func (s *History) findConditions() []conditions {
	var changes conditionChanges
	for _, o := range s.outages {
		changes.addSpan(o.store, o.down, func(of *storeCondition, by int) { of.down += by })
		changes.addSpan(o.store, o.possible(), func(of *storeCondition, by int) { of.mayBeDown += by })
		if o.to != forever && o.suggestsRestart() {
			note := func(of *storeCondition) { of.mayHaveStartedAt = o.to }
			changes = append(changes, conditionChange{o.to, o.store, note})
		}
	}
	for id, c := range s.coverages {
		if c.isRefused() {
			s.addTimeSinceRefusal(&changes, id, c)
		}
		trusted := s.trustedSpans(c)
		if len(trusted) > 0 {
			unread := span{trusted[len(trusted)-1].to, forever}
			changes.addSpan(id, unread, func(of *storeCondition, _ int) { of.isUnread = true })
			s.addUnseen(&changes, id, c)
		}
		for _, known := range trusted {
			changes.addSpan(id, known, func(of *storeCondition, by int) { of.victoriesFrom = known.fromIf(by > 0) })
			votes := span{max(known.from, c.keptFrom[journal.OfVotes]), known.to}
			changes.addSpan(id, votes, func(of *storeCondition, by int) { of.leadersFrom = votes.fromIf(by > 0) })
		}
		for _, part := range c.starts {
			at := part.begin()
			changes = append(changes, conditionChange{at, id, func(of *storeCondition) { of.startedAt = at }})
		}
	}
	s.addSilences(&changes)
	s.addFullDisks(&changes)
	slices.SortStableFunc(changes, func(a, b conditionChange) int { return cmp.Compare(a.at, b.at) })

	all := []conditions{{stores: map[uint64]storeCondition{}}}
	for _, change := range changes {
		if last := all[len(all)-1]; change.at > last.from {
			all = append(all, conditions{change.at, maps.Clone(last.stores)})
		}
		stores := all[len(all)-1].stores
		changed := stores[change.store]
		change.apply(&changed)
		stores[change.store] = changed
	}
	return all
}

// addTimeSinceRefusal marks the time since a store last refused the reader's connection, in which it may have restarted.
func (s *History) addTimeSinceRefusal(changes *conditionChanges, storeID uint64, c *coverage) {
	unchecked := span{c.own.LastRefusalMicros - cachedErrorMicrosMax, forever}
	changes.addSpan(storeID, unchecked, func(of *storeCondition, by int) { of.mayBeBack = by > 0 })
	for _, l := range s.lossesOf[storeID] {
		if l.isOfLink() && l.overlaps(unchecked) {
			changes.addSpan(storeID, l.span, func(of *storeCondition, by int) {
				of.unreachedBy = withStore(of.unreachedBy, l.observer, by > 0)
			})
		}
	}
}

// addUnseen adds the time just after the end of a store's journal.
func (s *History) addUnseen(changes *conditionChanges, storeID uint64, c *coverage) {
	unseen := s.doubtAfter(c.covered[len(c.covered)-1].to, linkTimeoutMicros)
	isExplained := slices.ContainsFunc(s.outagesOf[storeID], func(o *outage) bool { return o.to > unseen.from })
	changes.addSpan(storeID, unseen, func(of *storeCondition, by int) {
		of.unseenSince = unseen.fromIf(by > 0)
		of.isOverdue = by > 0 && !s.isUpToDate(c) && !isExplained
	})
}

// fromIf returns the beginning of a span while it lasts, and 0 afterwards.
func (s span) fromIf(lasts bool) int64 {
	if lasts {
		return s.from
	}
	return 0
}

// suggestsRestart reports whether the store's process has probably ended, while its journal lacks the
// next start.
func (o *outage) suggestsRestart() bool {
	wasRefused := slices.ContainsFunc(o.losses, func(l *loss) bool { return l.refusedAt != 0 })
	hasEnded := o.kind == stopped || o.kind == failed || wasRefused || o.down != span{}
	return hasEnded && !o.hasOwnEnd
}

// possible returns the longest time for which the store may not have run.
func (o *outage) possible() span {
	possible := span{o.downAt, o.to}
	if o.to == forever && !o.isOngoing() {
		possible.to = slices.MaxFunc(o.losses, func(a, b *loss) int { return cmp.Compare(a.to, b.to) }).to
	}
	return possible
}

// addSilences adds each one up to the next message, whether or not it is told as a fault.
func (s *History) addSilences(changes *conditionChanges) {
	silences := map[channel]*item{}
	add := func(on channel, until int64) {
		changes.addSpan(on.start.of.StoreID, span{silences[on].since(), until}, func(of *storeCondition, by int) {
			of.unheard = withStore(of.unheard, on.other, by > 0)
		})
		delete(silences, on)
	}
	for _, it := range s.ofStores {
		on := it.channel()
		switch _, isSilent := silences[on]; {
		case it.at < s.coverageOf(it.store).wholeFrom:
		case it.is(journalpb.RecordKind_RECORD_KIND_SILENCE) && !isSilent:
			silences[on] = it
		case it.is(journalpb.RecordKind_RECORD_KIND_HEARD) && isSilent:
			add(on, it.at)
		}
	}
	for on, silence := range silences {
		if next := on.start.next; next != nil {
			add(on, next.begin())
			continue
		}
		end := s.holdsUntil(on.start)
		add(on, end)
		unseen := s.doubtAfter(end, s.stepDownMicrosMax(silence))
		changes.addSpan(on.start.of.StoreID, unseen, func(of *storeCondition, by int) {
			of.mayBeUnheard = withStore(of.mayBeUnheard, on.other, by > 0)
		})
	}
}

// withStore returns a copy of a list that has a store once more, or once less.
func withStore(storeIDs []uint64, storeID uint64, isAdded bool) []uint64 {
	storeIDs = slices.Clone(storeIDs)
	if isAdded {
		return append(storeIDs, storeID)
	}
	at := slices.Index(storeIDs, storeID)
	return slices.Delete(storeIDs, at, at+1)
}

// stepDownMicrosMax returns how long a leader can last if a silence has taken its majority. That is two
// election timeouts, and noticing the silence has taken one, unless its observer was suspended.
func (s *History) stepDownMicrosMax(silence *item) int64 {
	noticing := span{silence.since(), silence.at}
	if slices.ContainsFunc(s.outagesOf[silence.store], func(o *outage) bool { return o.overlaps(noticing) }) {
		return linkTimeoutMicros
	}
	return max(2*noticing.lengthAt(forever), linkTimeoutMicros)
}

// doubtAfter returns the span of a doubt that passes by itself. While it lasts, it ends with forever.
func (s *History) doubtAfter(from, lengthMicros int64) span {
	if from > s.now-lengthMicros {
		return span{from, forever}
	}
	return span{from, from + lengthMicros}
}

// holdsUntil returns up to when the last records of a start describe its store.
func (s *History) holdsUntil(part *start) int64 {
	if c := s.coverageOf(part.of.StoreID); c.isCurrent(part) && s.isUpToDate(c) {
		return forever
	}
	return s.knownUntil(part)
}
