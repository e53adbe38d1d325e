package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sort"
)

// period is something that one event begins and another ends: an outage, a lost link or a downtime.
type period struct {
	span
	// end has no kind while none is known.
	begin, end Event
	// provenTo is up to when it is known to have lasted.
	provenTo int64
	// isTold is false if it is too short or too doubtful for that. It may have been told before.
	isTold bool
}

// addPeriod adds its events to two incidents, which are nil if it is not told.
func (s *History) addPeriod(p period, ofBegin, ofEnd *incident) {
	p.isTold = ofBegin != nil
	p.to = max(p.to, p.from)
	p.provenTo = cmp.Or(p.provenTo, p.to)
	s.periods = append(s.periods, p)
	if !p.isTold {
		return
	}
	ofBegin.addEvent(p.begin)
	if p.end.Kind != "" {
		ofEnd.addEvent(p.end)
	}
}

// periodKinds are those of the events that a Follower takes from periods. A stop is news even if its
// store is known to be down, because it has the reason.
var periodKinds = []Kind{KindDown, KindBack, KindLinkLost, KindLinkBack, KindUnavailable, KindAvailable}

// sameEventMicros is how far the time of an event may move when another journal adds to it.
const sameEventMicros = 2 * second

// Follower finds the new events in each version of a history. What has begun is ended exactly once,
// however a later version tells it. The zero value has seen nothing.
type Follower struct {
	// times has those of the single events that it has returned, and periods the periods, ascending.
	times   map[subject][]int64
	periods map[subject][]*followedPeriod
	version int
}

// subject is what stays the same when the history learns more about an event.
type subject struct {
	kind                              Kind
	regionID, store, otherStore, term uint64
}

func (e *Event) subject() subject {
	return subject{e.Kind, e.RegionID, e.StoreID, e.OtherStore, e.Term}
}

type followedPeriod struct {
	span
	hasEnded bool
	// version is that of the last history that had it.
	version int
}

// news collects the events up to a time.
type news struct {
	until   int64
	events  []Event
	hasMore bool
}

// take adds an event, unless it has to wait.
func (n *news) take(e Event) (isTaken bool) {
	if e.Micros > n.until {
		n.hasMore = true
		return false
	}
	n.events = append(n.events, e)
	return true
}

// Next returns the new events up to a time, oldest first, and whether there are later ones.
func (f *Follower) Next(s *History, untilMicros int64) (events []Event, hasMore bool) {
	if f.version == 0 {
		f.times, f.periods = map[subject][]int64{}, map[subject][]*followedPeriod{}
	}
	f.version++
	n := &news{until: untilMicros}
	f.followEvents(s, n)
	for _, p := range s.periods {
		f.followPeriod(p, n)
	}
	f.endWithdrawn(s, n)
	slices.SortStableFunc(n.events, compareEvents)
	return n.events, n.hasMore
}

func compareEvents(a, b Event) int { return cmp.Compare(a.Micros, b.Micros) }

// followEvents lets each known event stand for only one of the history, so that one which repeats
// quickly is still new.
func (f *Follower) followEvents(s *History, n *news) {
	var all []Event
	for _, entry := range s.Entries {
		all = append(all, entry.Events...)
	}
	all = slices.DeleteFunc(all, func(e Event) bool { return slices.Contains(periodKinds, e.Kind) })
	slices.SortStableFunc(all, compareEvents)
	unmatched := maps.Clone(f.times)
	for _, e := range all {
		times := unmatched[e.subject()]
		first, _ := slices.BinarySearch(times, e.Micros-sameEventMicros)
		isNear := first < len(times) && times[first] <= e.Micros+sameEventMicros
		if isNear || e.Kind == KindLeader && len(times) > 0 {
			unmatched[e.subject()] = times[min(first+1, len(times)):]
		} else {
			n.take(e)
		}
	}
	for _, e := range n.events {
		at, _ := slices.BinarySearch(f.times[e.subject()], e.Micros)
		f.times[e.subject()] = slices.Insert(f.times[e.subject()], at, e.Micros)
	}
}

// followPeriod takes the periods of one subject in the order of their times.
func (f *Follower) followPeriod(p period, n *news) {
	of := p.begin.subject()
	if of.kind == KindStop {
		of.kind = KindDown
	}
	all := f.periods[of]
	next := sort.Search(len(all), func(i int) bool { return all[i].from > p.to })
	known := f.match(all[:next], p.span)
	if known != nil && known.hasEnded && min(p.provenTo, n.until)-sameEventMicros > known.to {
		// It has gone on after what seemed to be its end.
		p.from = known.to
		p.begin.Micros, p.begin.EarliestMicros = max(p.begin.Micros, known.to), 0
		known = nil
	}
	if known == nil {
		if !p.isTold || p.begin.Kind != KindStop && !n.take(p.begin) {
			return
		}
		known = &followedPeriod{span: p.span}
		f.periods[of] = slices.Insert(all, next, known)
	}
	known.version = f.version
	if !known.hasEnded {
		known.to = p.to
		known.hasEnded = p.end.Kind != "" && n.take(p.end)
	}
}

// match returns the known period that a time stands for, or nil.
func (f *Follower) match(known []*followedPeriod, during span) *followedPeriod {
	candidates := f.unmatchedSince(known, during.from)
	if len(candidates) == 0 {
		return nil
	}
	for _, p := range candidates {
		if p.to == during.to {
			return p
		}
	}
	for _, p := range candidates {
		// One that begins only at the end of the time may be the next period.
		if p.from <= max(during.from, during.to-noticeMicros) {
			return p
		}
	}
	return candidates[len(candidates)-1]
}

// unmatchedSince returns the periods that last until a time or longer, and that stand for none of the
// present history yet. The newest comes first.
func (f *Follower) unmatchedSince(known []*followedPeriod, since int64) (found []*followedPeriod) {
	for _, p := range slices.Backward(known) {
		if p.to < since {
			break
		}
		if p.version != f.version {
			found = append(found, p)
		}
	}
	return found
}

// endWithdrawn ends the periods that a history no longer has, such as the silence of a store whose
// journal shows that it was only cut off.
//
//raftplay:untranslated
func (f *Follower) endWithdrawn(s *History, n *news) {
	for of, all := range f.periods {
		last := all[len(all)-1]
		if last.hasEnded || last.version == f.version {
			continue
		}
		end := Event{Micros: min(s.now, n.until), RegionID: of.regionID, StoreID: of.store}
		switch {
		case of.kind == KindDown && s.coverageOf(of.store).isRead():
			end.Kind, end.Text = KindBack, fmt.Sprintf("S%d answers again, and its journal shows no outage", of.store)
		case of.kind == KindUnavailable && !slices.ContainsFunc(s.troubled, span{s.now, s.now}.overlaps):
			end.Kind, end.Text = KindAvailable, "Keys are served again"
			if of.regionID != 0 {
				end.Text = fmt.Sprintf("Region %d has a working leader again", of.regionID)
			}
			end.EarliestMicros = last.from
		default:
			continue
		}
		last.to, last.hasEnded = end.Micros, n.take(end)
	}
}
