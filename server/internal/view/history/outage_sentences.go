package history

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
)

const (
	// pauseMicrosMin is how long a pause must last to be told if nobody has noticed it.
	pauseMicrosMin = 3 * second
	// sameMomentMicros is how far apart the outages of one entry may begin.
	sameMomentMicros = 2 * second
)

// tellOutages makes one incident of the outages that begin together, as when a whole cluster fails.
func (s *History) tellOutages() {
	told := slices.DeleteFunc(slices.Clone(s.outages), func(o *outage) bool {
		isUnnoticed := o.kind == paused && len(o.losses) == 0 && o.to-o.from < pauseMicrosMin
		// The end of the outage before has told of this start.
		isTold := o.kind == started && slices.ContainsFunc(s.outagesOf[o.store], func(before *outage) bool {
			return before.kind != started && before.from < o.from && before.to >= o.from-noticeMicros
		})
		return isUnnoticed && s.isWitnessed(o) || isTold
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

// isWitnessed reports whether another store ran that could have noticed an outage.
func (s *History) isWitnessed(o *outage) bool {
	middle := (o.from + o.to) / 2
	for id, c := range s.coverages {
		if c.covers(middle) && s.outageAt(id, middle) == nil {
			return true
		}
	}
	return false
}

// appearance returns the kind of an outage as it looks while it lasts.
func (o *outage) appearance() outageKind {
	if o.kind == crashed {
		return silent
	}
	return o.kind
}

func (o *outage) joins(others []*outage) bool {
	first := others[0]
	isRepeated := slices.ContainsFunc(others, func(other *outage) bool { return other.store == o.store })
	switch {
	case o.appearance() != first.appearance() || o.kind == failed || isRepeated:
		return false
	case o.kind == started:
		return o.from-first.from <= togetherMicros
	}
	return o.from-first.latest <= sameMomentMicros && o.from < first.to
}

var anyNumber = regexp.MustCompile(`\d+`)

func (s *History) tellOutage(outages []*outage) {
	first := outages[0]
	in := s.addFault(first.anchor, span{first.from, first.from})
	in.outages, in.stores = outages, storesWith(outages, func(*outage) bool { return true })
	in.isFault = first.kind != started && first.kind != stopped
	for _, o := range outages {
		o.of = in
		s.addOutageEvents(o)
	}
	// What is known of one store's time must not be lost in what is unknown of another's.
	for _, isVague := range []bool{false, true} {
		alike := slices.DeleteFunc(slices.Clone(outages), func(o *outage) bool { return o.isVague() != isVague })
		if len(alike) > 0 {
			in.addLine(in.from, describeOutage(alike))
		}
	}
	if first.kind == started {
		in.faultTo = outages[len(outages)-1].to
		return
	}
	in.topic = fmt.Sprint(first.appearance(), in.stores)
	if first.kind == failed {
		// The same error names another file each time.
		in.topic += anyNumber.ReplaceAllString(first.anchor.GetText(), "")
	}
	in.tellReturns()
	s.tellAbsences(in)
	in.tellCauses()
}

// storesWith returns the stores of the outages that have a property, in ascending order.
func storesWith(outages []*outage, has func(*outage) bool) (storeIDs []uint64) {
	for _, o := range outages {
		if has(o) {
			storeIDs = append(storeIDs, o.store)
		}
	}
	slices.Sort(storeIDs)
	return slices.Compact(storeIDs)
}

// isVague reports whether the time of an entry would be a poor guess of when the outage began.
func (o *outage) isVague() bool { return o.latest-o.downAt > aboutMicrosMax }

// length returns that of an outage that has ended.
func (o *outage) length() length { return length{max(o.to-o.endError-o.latest, 0), o.to - o.downAt} }

// tellReturns gives one sentence to the stores that have come back together.
func (in *incident) tellReturns() {
	ended := slices.DeleteFunc(slices.Clone(in.outages), func(o *outage) bool { return o.to == forever })
	slices.SortStableFunc(ended, func(a, b *outage) int { return cmp.Compare(a.to, b.to) })
	for len(ended) > 0 {
		stores := storesWith(ended, func(o *outage) bool { return o.to-ended[0].to <= second })
		var away length
		for _, o := range ended[:len(stores)] {
			away = away.hull(o.length())
		}
		end := ended[len(stores)-1].to
		text := fmt.Sprintf("%s came back at %s, after %s", listStores(stores), timeValue(end), away.words())
		in.addLine(end, sayAt(end, text))
		in.faultTo = end
		in.lastReturn = line{end, describeReturn(stores, away)}
		ended = ended[len(stores):]
	}
}

// tellAbsences says what has become of the stores that are not known to be back.
func (s *History) tellAbsences(in *incident) {
	for _, o := range in.outages {
		if o.to == forever && s.isRetired(o.store) {
			s.tellRetirement(in, o.store)
			text := fmt.Sprintf("No region needs S%d", o.store)
			at := max(s.layout.leftAt[o.store], o.downAt)
			in.addEvent(Event{Micros: at, Kind: KindRetired, Sentence: say(text), StoreID: o.store})
		} else if o.to == forever {
			in.faultTo = forever
		}
	}
	isMissing := func(o *outage) bool { return o.isOngoing() && !s.isRetired(o.store) }
	missing := storesWith(in.outages, isMissing)
	in.isOngoing = len(missing) > 0
	if len(missing) == 1 {
		in.addLine(forever, say(fmt.Sprintf("S%d has not come back", missing[0])))
	} else if len(missing) > 1 {
		in.addLine(forever, say(fmt.Sprintf("%s have not come back", listStores(missing))))
	}
	unknown := storesWith(in.outages, func(o *outage) bool { return isMissing(o) && o.isOnlySilent() })
	if len(unknown) > 0 {
		in.addLine(forever, say(fmt.Sprintf("%s may be down, suspended or cut off", listStores(unknown))))
	}
}

// isOngoing reports whether the store is known not to be back.
func (o *outage) isOngoing() bool {
	isMissed := slices.ContainsFunc(o.losses, func(l *loss) bool { return l.isOpen })
	return o.to == forever && (o.kind != silent || isMissed)
}

// isOnlySilent reports whether the store may have run all the time.
func (o *outage) isOnlySilent() bool { return o.kind == silent && o.down == span{} }

// isOnlyUnreachable reports whether the fault may be the reader's own.
func (o *outage) isOnlyUnreachable() bool {
	return o.isOnlySilent() && !slices.ContainsFunc(o.losses, func(l *loss) bool { return l.observer != 0 })
}

// tellCauses says what the stores' own journals suggest.
func (in *incident) tellCauses() {
	var text string
	switch stores := storesWith(in.outages, func(o *outage) bool { return o.kind == crashed }); {
	case len(stores) == 1:
		text = fmt.Sprintf("S%d had probably crashed or been killed: its journal records no shutdown", stores[0])
	case len(stores) > 1:
		text = fmt.Sprintf("%s had probably crashed or been killed: their journals record no shutdown", listStores(stores))
	case in.outages[0].kind == paused:
		text = fmt.Sprintf("%s had been suspended, or the machine was asleep or overloaded", listStores(in.stores))
	default:
		return
	}
	in.addLine(forever, say(text))
}

func (s *History) addOutageEvents(o *outage) {
	in := o.of
	for _, l := range o.losses {
		l.whole.toldIn = append(l.whole.toldIn, in)
	}
	p := period{span: span{o.downAt, o.to}}
	p.begin = Event{Micros: o.from, Kind: KindDown, Sentence: describeOutage([]*outage{o}), StoreID: o.store}
	switch o.kind {
	case started:
		p.begin.Kind = KindStart
		in.addEvent(p.begin)
		return
	case stopped, failed:
		p.begin.Kind = KindStop
	case crashed, paused, silent:
		p.begin.setTime(span{o.from, o.latest})
	}
	if o.to != forever {
		back := describeReturn([]uint64{o.store}, o.length())
		p.end = Event{Micros: o.to, Kind: KindBack, Sentence: back, StoreID: o.store}
	}
	s.addPeriod(p, in, in)
	if o.kind != crashed {
		return
	}
	if o.latest > o.from {
		// Scripts may know a crash that nobody has noticed only by this event.
		text := fmt.Sprintf("S%d started again", o.store)
		in.addEvent(Event{Micros: o.to, Kind: KindStart, Sentence: say(text), StoreID: o.store})
	}
	text := fmt.Sprintf("The journal of S%d records no shutdown before this start, and may have lost the last second before a crash", o.store)
	in.addEvent(Event{Micros: o.to, Kind: KindGap, Sentence: say(text), StoreID: o.store})
}

// describeOutage says how some outages of one appearance have begun.
func describeOutage(outages []*outage) Sentence {
	o := slices.MaxFunc(outages, func(a, b *outage) int { return cmp.Compare(a.latest, b.latest) })
	stores := listStores(storesWith(outages, func(*outage) bool { return true }))
	isOnlyUnreachable := len(storesWith(outages, (*outage).isOnlyUnreachable)) == len(outages)
	switch {
	case o.kind == started:
		return say(fmt.Sprintf("%s started", stores))
	case o.kind == stopped && len(outages) > 1:
		return say(fmt.Sprintf("%s were stopped", stores))
	case o.kind == stopped:
		return say(fmt.Sprintf("S%d was stopped", o.store))
	case o.kind == failed:
		return say(fmt.Sprintf("S%d stopped because of an error: %s", o.store, o.anchor.GetText()))
	case o.kind == paused:
		return say(fmt.Sprintf("%s stopped running", stores))
	case o.isVague() || o.isUndated:
		return sayAt(o.latest, fmt.Sprintf("%s stopped answering at some time before %s", stores, timeValue(o.latest)))
	case isOnlyUnreachable && o.anchor.start.of.IsOfCommand:
		return say(fmt.Sprintf("%s stopped answering this command", stores))
	case isOnlyUnreachable:
		return say(fmt.Sprintf("%s stopped answering this server", stores))
	}
	return say(fmt.Sprintf("%s stopped answering", stores))
}

func describeReturn(storeIDs []uint64, away length) Sentence {
	if len(storeIDs) > 1 {
		return say(fmt.Sprintf("%s are back after %s", listStores(storeIDs), away.words()))
	}
	return say(fmt.Sprintf("S%d is back after %s", storeIDs[0], away.words()))
}
