package story

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
)

const (
	// reconnectMicros is how long after the end of an outage the contacts of its store may still be lost because of it.
	reconnectMicros = 5 * second
	// noticeMicros is how much earlier than an outage a loss may seem to be noticed, because times are not exact.
	noticeMicros = second / 2
	// lossMicrosMin is how long a loss must last to be told. A reconnect takes less.
	lossMicrosMin = second
	// togetherMicros is how far apart the beginnings of cuts, or the ends of outages, may be in one entry.
	togetherMicros = 10 * second
)

// loss is a time in which one store could not send to another, or waited in vain for its messages.
type loss struct {
	// observer is 0 for the reader itself.
	observer, other uint64
	begin           *item
	span
	// hasEnded says that contact was restored at span.to, and isOpen that it has not been. With neither, the observer's journal ends there.
	hasEnded, isOpen bool
}

// isOfLink reports whether a connection was lost. Otherwise the other store has only been silent.
func (l *loss) isOfLink() bool { return l.begin.isOfLink() }

// noticedAt returns when it was recorded, or the end of the outage that explains its beginning.
func (l *loss) noticedAt() int64 { return max(l.from, l.begin.at) }

func (it *item) isOfLink() bool {
	return it.is(journalpb.RecordKind_RECORD_KIND_LINK_LOST) || it.is(journalpb.RecordKind_RECORD_KIND_LINK_BACK)
}

// findLosses returns them by their beginnings.
func (s *Story) findLosses() (losses []*loss) {
	for _, it := range s.ofStores {
		if id := it.returningStore(); id != 0 {
			s.returns[id] = append(s.returns[id], it.at)
		}
	}
	type channel struct {
		start  *start
		other  uint64
		isLink bool
	}
	open := map[channel]*loss{}
	for _, it := range s.ofStores {
		on := channel{it.start, it.GetOtherStore(), it.isOfLink()}
		switch last := open[on]; it.GetKind() {
		case journalpb.RecordKind_RECORD_KIND_LINK_LOST, journalpb.RecordKind_RECORD_KIND_SILENCE:
			if last == nil || last.hasEnded && last.to <= it.at {
				open[on] = s.beginLoss(it)
				losses = append(losses, open[on])
			}
		case journalpb.RecordKind_RECORD_KIND_LINK_BACK:
			if last != nil && !last.hasEnded {
				last.to, last.hasEnded, last.isOpen = it.at, true, false
			}
		default:
		}
	}
	slices.SortStableFunc(losses, func(a, b *loss) int { return cmp.Compare(a.from, b.from) })
	return losses
}

// beginLoss returns a loss that lasts as long as its observer's journal, unless it is a silence that has ended.
func (s *Story) beginLoss(it *item) *loss {
	l := &loss{observer: it.store, other: it.GetOtherStore(), begin: it, span: span{it.since(), it.start.end()}}
	if it.start.of.IsObserved || s.coverageOf(it.store).isCurrent(it.start) {
		l.to, l.isOpen = max(s.now, it.at), true
	}
	// Two followers have nothing to say to each other, so a silence also ends when any other store hears from the silent one.
	if back := s.firstReturn(l.other, it.at); !l.isOfLink() && back <= l.to {
		l.to, l.hasEnded, l.isOpen = back, true, false
	}
	return l
}

// findFaults finds the outages, and the cuts between stores that were both running.
func (s *Story) findFaults() {
	losses := s.findLosses()
	s.findOwnOutages(losses)
	for _, l := range losses {
		if s.isExplained(l) {
			continue
		}
		other := s.coverageOf(l.other)
		switch isCovered := other.covers(l.noticedAt() + noticeMicros); {
		case l.to-l.from < lossMicrosMin && l.hasEnded:
		case !isCovered:
			// Its journal may be about to show that it runs.
			s.IsProvisional = s.IsProvisional || other.isRead() && l.begin.at+noticeMicros > other.own.ReadMicros
			s.addSilentOutage(l)
		case l.observer != 0:
			s.cuts = append(s.cuts, l)
		}
	}
	s.dateSilentOutages()
	slices.SortStableFunc(s.outages, func(a, b *outage) int { return cmp.Compare(a.listedAt(), b.listedAt()) })
	s.tellOutages()
	s.tellCuts()
}

// isExplained reports whether an outage of either store is the reason for a loss. If the loss lasts longer, it begins when the outage ends.
func (s *Story) isExplained(l *loss) bool {
	for _, storeID := range []uint64{l.other, l.observer} {
		for _, o := range s.outagesOf[storeID] {
			if noticed := l.noticedAt(); noticed < o.from-noticeMicros || noticed-reconnectMicros > o.to {
				continue
			}
			if storeID == l.other {
				o.losses = append(o.losses, l)
			}
			if l.to-reconnectMicros <= o.to {
				s.IsProvisional = s.IsProvisional || l.isOpen && o.to != forever
				return true
			}
			l.from = max(l.from, o.to)
		}
	}
	return false
}

// tellCuts makes one incident of the cuts that begin together.
func (s *Story) tellCuts() {
	slices.SortStableFunc(s.cuts, func(a, b *loss) int { return cmp.Compare(a.from, b.from) })
	for rest := s.cuts; len(rest) > 0; {
		count, end := 1, rest[0].to
		for ; count < len(rest) && rest[count].from <= min(end, rest[0].from+togetherMicros); count++ {
			end = max(end, rest[count].to)
		}
		s.tellCut(rest[:count], end)
		rest = rest[count:]
	}
}

func (s *Story) tellCut(losses []*loss, end int64) {
	from := losses[0].from
	in := s.addFault(losses[0].begin, span{from, end})
	others := map[uint64][]uint64{}
	for _, l := range losses {
		if !slices.Contains(others[l.observer], l.other) {
			others[l.observer] = append(others[l.observer], l.other)
			others[l.other] = append(others[l.other], l.observer)
		}
	}
	in.addLosses(losses)
	in.stores = slices.Sorted(maps.Keys(others))
	for {
		// The store that has lost most contacts is the likeliest to be cut off.
		most := slices.MaxFunc(in.stores, func(a, b uint64) int { return cmp.Compare(len(others[a]), len(others[b])) })
		lost := slices.Sorted(slices.Values(others[most]))
		if len(lost) == 0 {
			break
		}
		in.addLine(from, say(fmt.Sprintf("S%d lost contact with %s, although they were running", most, listStores(lost))))
		for _, id := range lost {
			others[id] = slices.DeleteFunc(others[id], func(other uint64) bool { return other == most })
		}
		delete(others, most)
	}
	switch {
	case slices.ContainsFunc(losses, func(l *loss) bool { return l.isOpen }):
		in.isOngoing, in.faultTo = true, forever
		in.addLine(forever, say("Contact has not been restored"))
	case slices.ContainsFunc(losses, func(l *loss) bool { return l.hasEnded && l.to == end }):
		in.addLine(end, sayAt(end, fmt.Sprintf("Contact was restored at %s, after %s", timeValue(end), duration(end-from))))
	}
}

// addLosses adds their events. A silence says nothing new if the connection was lost too.
func (in *incident) addLosses(losses []*loss) {
	for _, l := range losses {
		isSameLink := func(other *loss) bool {
			return other.isOfLink() && other.observer == l.observer && other.other == l.other
		}
		if l.observer == 0 || !l.isOfLink() && slices.ContainsFunc(losses, isSameLink) {
			continue
		}
		lost := Event{Micros: max(l.from, in.faultFrom), Kind: KindLinkLost, StoreID: l.observer, OtherStore: l.other}
		back := Event{Micros: l.to, Kind: KindLinkBack, StoreID: l.observer, OtherStore: l.other}
		if l.isOfLink() {
			lost.Text = fmt.Sprintf("S%d lost its connection to S%d", l.observer, l.other)
			back.Text = fmt.Sprintf("S%d was connected to S%d again", l.observer, l.other)
		} else {
			lost.Text = fmt.Sprintf("S%d heard nothing more from S%d", l.observer, l.other)
			back.Text = fmt.Sprintf("S%d was heard again", l.other)
		}
		in.addEvent(lost)
		if l.hasEnded {
			in.addEvent(back)
		}
	}
}
