package story

import (
	"fmt"
	"maps"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
)

// outageKind is how a store came not to run, as far as that is known.
type outageKind int

const (
	// started: its journal begins with a start, and has nothing about the time before.
	started outageKind = iota
	stopped
	// failed: an error has stopped it.
	failed
	// crashed: its journal has a start without a stop before. The other stores have noticed when, unless it is undated.
	crashed
	undated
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
	anchor *item
	// losses are those that it explains.
	losses []*loss
	of     *incident
}

const (
	// pauseMicrosMin is how long a pause must last to be told if nobody has noticed it.
	pauseMicrosMin = 3 * second
	// sameMomentMicros is how far apart the outages of one entry may begin.
	sameMomentMicros = 2 * second
)

// isRestart reports whether the store's process is known to have ended. After a pause or a silence, the same one may go on.
func (o *outage) isRestart() bool { return o.kind != paused && o.kind != silent }

// listedAt returns the time of its entry.
func (o *outage) listedAt() int64 {
	if o.kind == started || o.kind == undated {
		return o.to
	}
	return o.from
}

func (s *Story) addOutage(o *outage) {
	o.downAt = max(o.downAt, o.from)
	s.outages = append(s.outages, o)
	s.outagesOf[o.store] = append(s.outagesOf[o.store], o)
}

// outageAt returns the outage that a store had at a time, or nil.
func (s *Story) outageAt(storeID uint64, at int64) *outage {
	for _, o := range s.outagesOf[storeID] {
		if o.downAt <= at && at < o.to {
			return o
		}
	}
	return nil
}

// SilentSince returns since when a store has been stopped or silent, or 0 if it is not known to be.
func (s *Story) SilentSince(storeID uint64) int64 {
	if o := s.outageAt(storeID, s.now); o != nil && o.to == forever {
		return o.downAt
	}
	return 0
}

// findOwnOutages finds those that the journals of their stores have.
func (s *Story) findOwnOutages(losses []*loss) {
	for _, id := range slices.Sorted(maps.Keys(s.coverages)) {
		starts := s.coverages[id].starts
		for i, part := range starts {
			began := part.find(journalpb.RecordKind_RECORD_KIND_START)
			follows := i > 0 && starts[i-1].incarnation+1 == part.incarnation
			switch {
			case began == nil:
			case follows && starts[i-1].find(journalpb.RecordKind_RECORD_KIND_STOP) == nil:
				s.addCrash(starts[i-1], began, losses)
			case !follows:
				s.addOutage(&outage{store: id, kind: started, span: span{began.at, began.at}, anchor: began})
			}
			s.addPauses(part)
			s.addStop(part, starts[i+1:])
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

func (s *Story) addStop(part *start, later []*start) {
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
	if len(later) > 0 && later[0].incarnation == part.incarnation+1 {
		o.to = max(later[0].begin(), stop.at)
	} else {
		// Its last messages arrive after it has stopped.
		o.to = s.firstReturn(stop.store, stop.at+noticeMicros)
	}
	s.addOutage(o)
}

// addCrash dates a crash by the first store that has noticed it.
func (s *Story) addCrash(ended *start, began *item, losses []*loss) {
	o := &outage{store: began.store, kind: undated, span: span{min(ended.end(), began.at), began.at}, anchor: began}
	var first *loss
	for _, l := range losses {
		if l.other != o.store || l.begin.at < o.from || l.from > o.to || wasCut(ended, l.observer) {
			continue
		}
		if first == nil || l.isExacterThan(first) {
			first = l
		}
	}
	if first != nil {
		o.kind, o.from = crashed, max(o.from, first.from)
	}
	s.addOutage(o)
}

// isExacterThan reports whether a later loss dates an outage better. A connection breaks when its process ends, while a silence begins with the
// last message before.
func (l *loss) isExacterThan(earlier *loss) bool {
	return l.isOfLink() && !earlier.isOfLink() && l.from < earlier.begin.at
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
func (s *Story) addPauses(part *start) {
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
			s.addOutage(&outage{store: it.store, kind: paused, span: longest, anchor: it})
		}
	}
}

func (s *Story) addSilentOutage(l *loss) {
	o := &outage{store: l.other, kind: silent, anchor: l.begin, losses: []*loss{l}}
	o.from, o.to = l.from, s.firstReturn(l.other, l.noticedAt())
	// What its own journal has, it has lived to write.
	for _, part := range s.coverageOf(l.other).starts {
		if end := part.end(); end < min(o.to, l.begin.at+noticeMicros) {
			o.from = max(o.from, end)
		}
	}
	s.addOutage(o)
}

// dateSilentOutages corrects their beginnings, now that all their losses are known.
func (s *Story) dateSilentOutages() {
	for _, o := range s.outages {
		if o.kind != silent {
			continue
		}
		if i := slices.IndexFunc(o.losses, func(l *loss) bool { return l.isExacterThan(o.losses[0]) }); i >= 0 {
			o.from = min(max(o.from, o.losses[i].from), o.to)
			o.downAt = o.from
		}
	}
}

// tellOutages makes one incident of the outages that begin and end together, as when a whole cluster is restarted.
func (s *Story) tellOutages() {
	told := slices.DeleteFunc(slices.Clone(s.outages), func(o *outage) bool {
		isUnnoticed := o.kind == paused && len(o.losses) == 0 && o.to-o.from < pauseMicrosMin
		// The end of the outage before has told of this start.
		isTold := o.kind == started && slices.ContainsFunc(s.outagesOf[o.store], func(before *outage) bool {
			return before.kind != started && before.from < o.from && before.to >= o.from-noticeMicros
		})
		return isUnnoticed || isTold
	})
	for len(told) > 0 {
		count := 1
		for count < len(told) && told[count].joins(told[:count]) {
			count++
		}
		s.tellOutage(told[:count])
		told = told[count:]
	}
}

func (o *outage) joins(others []*outage) bool {
	first := others[0]
	if o.kind != first.kind || o.kind == failed || slices.ContainsFunc(others, func(other *outage) bool { return other.store == o.store }) {
		return false
	}
	endsTogether := max(o.to, first.to)-togetherMicros <= min(o.to, first.to)
	beginsTogether := o.listedAt() == o.to || o.from-first.from <= sameMomentMicros
	return endsTogether && beginsTogether
}

func (s *Story) tellOutage(outages []*outage) {
	first := outages[0]
	in := s.addFault(first.anchor, first.span)
	in.from, in.outages = first.listedAt(), outages
	in.isFault = first.kind != started && first.kind != stopped
	for _, o := range outages {
		o.of = in
		in.stores = append(in.stores, o.store)
		in.faultFrom, in.faultTo = min(in.faultFrom, o.from), max(in.faultTo, o.to)
		in.isOngoing = in.isOngoing || o.isOngoing()
		o.addEvents()
	}
	slices.Sort(in.stores)
	in.addLine(in.from, describeOutage(first, in.stores, isOnlyUnreachable(outages)))

	end, stores := in.faultTo, listStores(in.stores)
	switch {
	case in.isOngoing && len(outages) == 1:
		in.addLine(forever, say(fmt.Sprintf("S%d has not come back", first.store)))
	case in.isOngoing:
		in.addLine(forever, say(fmt.Sprintf("%s have not come back", stores)))
	case end != forever && first.listedAt() != first.to:
		in.addLine(end, sayAt(end, fmt.Sprintf("%s came back at %s, after %s", stores, timeValue(end), duration(end-in.from))))
	}
	if cause := describeCause(first, len(outages) > 1); cause.Text != "" {
		in.addLine(forever, cause)
	}
}

// isOngoing reports whether the store is known not to be back.
func (o *outage) isOngoing() bool {
	return o.to == forever && (o.kind != silent || slices.ContainsFunc(o.losses, func(l *loss) bool { return l.isOpen }))
}

// isOnlyUnreachable reports whether only the reader has missed the stores.
func isOnlyUnreachable(outages []*outage) bool {
	return !slices.ContainsFunc(outages, func(o *outage) bool {
		return o.kind != silent || slices.ContainsFunc(o.losses, func(l *loss) bool { return l.observer != 0 })
	})
}

func (o *outage) addEvents() {
	kind := KindDown
	switch o.kind {
	case started, undated:
		kind = KindStart
	case stopped, failed:
		kind = KindStop
	case crashed, paused, silent:
	}
	began := describeOutage(o, []uint64{o.store}, isOnlyUnreachable([]*outage{o}))
	o.of.addEvent(Event{Micros: o.listedAt(), Kind: kind, Sentence: began, StoreID: o.store})
	// A loss that has outlasted the outage is told as a cut.
	o.of.addLosses(slices.DeleteFunc(slices.Clone(o.losses), func(l *loss) bool { return l.from >= o.to }))
	if o.to != forever && kind != KindStart {
		o.of.addEvent(Event{Micros: o.to, Kind: KindBack, Sentence: describeReturn([]uint64{o.store}, o.to-o.from), StoreID: o.store})
	}
	if o.kind == crashed || o.kind == undated {
		text := fmt.Sprintf("The journal of S%d records no shutdown before this start, and may have lost the last second before a crash", o.store)
		o.of.addEvent(Event{Micros: o.to, Kind: KindGap, Sentence: say(text), StoreID: o.store})
	}
}

func describeOutage(o *outage, storeIDs []uint64, isOnlyUnreachable bool) Sentence {
	stores := listStores(storeIDs)
	switch {
	case o.kind == started:
		return say(fmt.Sprintf("%s started", stores))
	case o.kind == undated:
		return say(fmt.Sprintf("%s started again", stores))
	case o.kind == stopped && len(storeIDs) > 1:
		return say(fmt.Sprintf("%s were stopped", stores))
	case o.kind == stopped:
		return say(fmt.Sprintf("S%d was stopped", o.store))
	case o.kind == failed:
		return say(fmt.Sprintf("S%d stopped because of an error: %s", o.store, o.anchor.GetText()))
	case o.kind == paused:
		return say(fmt.Sprintf("%s stopped running", stores))
	case isOnlyUnreachable:
		return say(fmt.Sprintf("%s stopped answering this server", stores))
	}
	return say(fmt.Sprintf("%s stopped answering", stores))
}

func describeReturn(storeIDs []uint64, afterMicros int64) Sentence {
	if len(storeIDs) > 1 {
		return say(fmt.Sprintf("%s are back after %s", listStores(storeIDs), duration(afterMicros)))
	}
	return say(fmt.Sprintf("S%d is back after %s", storeIDs[0], duration(afterMicros)))
}

// describeCause returns what a store's own journal suggests about an outage, or nothing.
func describeCause(o *outage, areSeveral bool) Sentence {
	switch {
	case o.kind == crashed && areSeveral:
		return say("They had probably crashed or been killed: their journals record no shutdown, and may have lost their last second")
	case o.kind == crashed:
		return say("It had probably crashed or been killed: its journal records no shutdown, and may have lost its last second")
	case o.kind == undated && areSeveral:
		return sayAt(o.from, fmt.Sprintf("They had probably crashed or been killed after %s: their journals record no shutdown", timeValue(o.from)))
	case o.kind == undated:
		return sayAt(o.from, fmt.Sprintf("It had probably crashed or been killed after %s: its journal records no shutdown", timeValue(o.from)))
	case o.kind == paused:
		return say("The process was suspended, or its machine was asleep or overloaded")
	}
	return Sentence{}
}
