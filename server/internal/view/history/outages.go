package history

import (
	"maps"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/server/internal/live/journal"
)

// outageKind is how a store came not to run, as far as that is known.
type outageKind int

const (
	// started: its journal begins with a start, and has nothing about the time before.
	started outageKind = iota
	stopped
	// failed: an error has stopped it.
	failed
	// crashed: its journal has a start without a stop before.
	crashed
	paused
	// silent: its journal is missing, and others have lost contact with it.
	silent
)

// outage is a time in which a store did not run, or did not answer. It ends with forever if no end is known.
type outage struct {
	store uint64
	kind  outageKind
	span
	// downAt is later than span.from for a store that hands over its regions first.
	downAt int64
	// latest is the time by which it had begun, if downAt is only the earliest. With isUndated, it may be older even than that.
	latest    int64
	isUndated bool
	// endError is how much earlier than span.to it may have ended.
	endError int64
	// hasOwnEnd says that the store's own journal has its end.
	hasOwnEnd bool
	// down is the part in which the store is known not to have run, or zero.
	down   span
	anchor *item
	// losses are those that it explains.
	losses []*loss
	of     *incident
}

// isRestart reports whether the store's process is known to have ended. After a pause or a silence, the same one may go on.
func (o *outage) isRestart() bool { return o.kind != paused && o.kind != silent }

// dateAt gives an outage an exact beginning, unless its store is known to have run later.
func (o *outage) dateAt(at int64) {
	o.from = max(o.from, at)
	o.downAt, o.latest = o.from, o.from
}

func (s *History) addOutage(o *outage) {
	o.downAt = max(o.downAt, o.from)
	o.latest = min(max(o.latest, o.downAt), o.to)
	s.outages = append(s.outages, o)
	s.outagesOf[o.store] = append(s.outagesOf[o.store], o)
}

// outageAt returns the outage that a store had at a time, or nil.
func (s *History) outageAt(storeID uint64, at int64) *outage {
	for _, o := range s.outagesOf[storeID] {
		if o.downAt <= at && at < o.to {
			return o
		}
	}
	return nil
}

// SilentSince returns since when a store has been stopped or silent, or 0 if it is not known to be.
func (s *History) SilentSince(storeID uint64) int64 {
	if o := s.outageAt(storeID, s.now); o != nil && o.to == forever {
		return o.downAt
	}
	return 0
}

// findOwnOutages finds those that the journals of their stores have.
func (s *History) findOwnOutages() {
	for _, id := range slices.Sorted(maps.Keys(s.coverages)) {
		starts := s.coverages[id].starts
		for i, part := range starts {
			began := part.find(journalpb.RecordKind_RECORD_KIND_START)
			follows := i > 0 && starts[i-1].next == part
			switch {
			case began == nil:
			case follows && starts[i-1].find(journalpb.RecordKind_RECORD_KIND_STOP) == nil:
				s.addCrash(starts[i-1], began)
			case !follows:
				s.addOutage(&outage{store: id, kind: started, span: span{began.at, began.at}, anchor: began})
			}
			s.addPauses(part)
			s.addStop(part)
		}
	}
}

// find returns the first item of a kind, or nil.
func (s *start) find(kind journalpb.RecordKind) *item {
	if i := slices.IndexFunc(s.items, func(it *item) bool { return it.is(kind) }); i >= 0 {
		return s.items[i]
	}
	return nil
}

func (s *History) addStop(part *start) {
	stop := part.find(journalpb.RecordKind_RECORD_KIND_STOP)
	if stop == nil {
		return
	}
	o := &outage{store: stop.store, kind: stopped, span: span{from: stop.at}, downAt: stop.at, anchor: stop}
	if stop.GetText() != "" {
		o.kind = failed
	} else if stopping := part.find(journalpb.RecordKind_RECORD_KIND_STOPPING); stopping != nil {
		o.from = stopping.at
	}
	if part.next != nil {
		o.to, o.hasOwnEnd = max(part.next.begin(), stop.at), true
	} else if part.resumed != (span{}) {
		o.to, o.endError = part.resumed.to, part.resumed.lengthAt(forever)
	} else {
		// Its last messages arrive after it has stopped.
		o.to = firstAfter(s.returns[stop.store], stop.at+noticeMicros)
	}
	s.addOutage(o)
}

// addCrash dates a crash by those who have noticed it. Without a witness, it has only bounds.
func (s *History) addCrash(ended *start, began *item) {
	o := &outage{store: began.store, kind: crashed, anchor: began, hasOwnEnd: true}
	o.span = span{min(ended.end(), began.at), began.at}
	o.latest = min(began.at, ended.endedBy())
	var witnessed []*loss
	brokenAt := int64(forever)
	for _, l := range s.lossesNear(o.store, span{o.from, o.latest}) {
		if l.noticedAt < o.from || l.from > o.latest || l.hasEnded && l.to < o.to-noticeMicros || wasCut(ended, l.observer) {
			continue
		}
		if l.isFromStart || l.followsPause() {
			o.latest = min(o.latest, max(l.from, o.from+second))
			continue
		}
		witnessed = append(witnessed, l)
		if l.isOfLink() {
			brokenAt = min(brokenAt, l.from)
		}
	}
	// A silence says when it stopped answering its observer. It may have gone on with the others.
	endedBy := min(o.latest, brokenAt)
	if len(witnessed) > 0 {
		o.dateAt(dateOf(witnessed))
	}
	s.addOutage(o)
	o.down = span{max(endedBy, o.latest), o.to}
}

// followsPause reports whether the observer had just been suspended, so that the loss may be older.
func (l *loss) followsPause() bool {
	items := l.begin.start.items
	around := items[firstFrom(items, l.from-noticeMicros):firstFrom(items, l.noticedAt+1)]
	return slices.ContainsFunc(around, func(it *item) bool { return it.is(journalpb.RecordKind_RECORD_KIND_PAUSE) })
}

// wasCut reports whether a start ended without a connection to another store, which then could not notice its end.
func wasCut(ended *start, storeID uint64) bool {
	for _, it := range slices.Backward(ended.items) {
		if it.isOfLink() && it.GetOtherStore() == storeID {
			return it.is(journalpb.RecordKind_RECORD_KIND_LINK_LOST)
		}
	}
	return false
}

// addPauses narrows each pause to the longest time in it without a record: a store notices one only when it next looks at its clock.
func (s *History) addPauses(part *start) {
	for i, it := range part.items {
		if !it.is(journalpb.RecordKind_RECORD_KIND_PAUSE) {
			continue
		}
		var longest span
		for next := i; next >= 0 && part.items[next].at > it.since(); next-- {
			between := span{it.since(), part.items[next].at}
			if next > 0 {
				between.from = max(between.from, part.items[next-1].at)
			}
			if between.to-between.from > longest.to-longest.from {
				longest = between
			}
		}
		if longest != (span{}) {
			latest := longest.from + journal.ClockInterval.Microseconds()
			s.addOutage(&outage{store: it.store, kind: paused, span: longest, latest: latest, hasOwnEnd: true, anchor: it})
		}
	}
}
