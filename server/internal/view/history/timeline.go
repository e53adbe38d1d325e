package history

import (
	"math"
	"slices"

	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/journal"
)

// item is a record on the reader's clock.
type item struct {
	*journalpb.Record
	// store is 0 for what the reader has seen of its own connections.
	store uint64
	start *start
	at    int64
	// cause is a record of another store that must come first. effect is the arrival of a ballot.
	cause, effect *item
	isPlaced      bool
}

// since returns Record.SinceMicros on the reader's clock or, if it has none, the time of the record.
func (it *item) since() int64 {
	if it.GetSinceMicros() == 0 {
		return it.at
	}
	return it.at - max(it.GetMicros()-it.GetSinceMicros(), 0)
}

func (it *item) is(kind journalpb.RecordKind) bool { return it.GetKind() == kind }

// start is the part of a journal from one start of its store. It has a clock of its own.
type start struct {
	of          *journal.Copy
	incarnation uint64
	// next is the start that has followed it, or nil if the journal lacks that.
	next *start
	// resumed bounds when the store ran again, if only other journals know of that start.
	resumed span
	// items lacks the counts. firstMicros and lastMicros include them, and are on the start's clock.
	items                   []*item
	firstMicros, lastMicros int64

	// offset is what to add to its clock. It is a guess until isSettled, and should lie between the bounds.
	offset, offsetMin, offsetMax int64
	isMeasured, isSettled        bool
	precedes, follows            []precedence
}

// precedence says that something in one start happened before something in another. lead is the first time minus the second, each on its own
// clock.
type precedence struct {
	other *start
	lead  int64
}

// begin returns the time of its first record.
func (s *start) begin() int64 {
	if len(s.items) > 0 && s.items[0].GetMicros() == s.firstMicros {
		return s.items[0].at
	}
	return s.firstMicros + s.offset
}

// end returns the time of its last record.
func (s *start) end() int64 {
	if len(s.items) == 0 {
		return s.lastMicros + s.offset
	}
	return max(s.lastMicros+s.offset, s.items[len(s.items)-1].at)
}

// endedBy returns when it had ended at the latest, by its own journal. That is forever if it is unknown.
func (s *start) endedBy() int64 {
	if stop := s.find(journalpb.RecordKind_RECORD_KIND_STOP); stop != nil {
		return stop.at
	}
	if s.next == nil {
		return forever
	}
	// A record after the last stamp shows that the stamps were not renewed to the end.
	began := s.next.find(journalpb.RecordKind_RECORD_KIND_START)
	if began != nil && began.GetEndedByMicros() > s.lastMicros {
		return began.GetEndedByMicros() + s.offset
	}
	return forever
}

// readStarts divides a journal into its starts.
func readStarts(of *journal.Copy) (starts []*start) {
	items := make([]item, 0, len(of.Records))
	var last *start
	for _, r := range of.Records {
		if last == nil || last.incarnation != r.GetIncarnation() {
			last = &start{of: of, incarnation: r.GetIncarnation(), firstMicros: r.GetMicros(), offsetMin: math.MinInt64, offsetMax: math.MaxInt64}
			// The store's time of day was probably as wrong then as it is now.
			last.offset = of.SkewMicros
			starts = append(starts, last)
		}
		last.lastMicros = r.GetMicros()
		if r.GetKind() == journalpb.RecordKind_RECORD_KIND_CLOCK {
			last.offset = of.SkewMicros + r.GetWallMicros() - r.GetMicros()
		}
		if journal.ClassOf(r) != journal.OfCounts {
			items = append(items, item{Record: r, store: of.StoreID, start: last})
			last.items = append(last.items, &items[len(items)-1])
		}
	}
	for i, s := range starts {
		if offset, isMeasured := of.Offsets[s.incarnation]; isMeasured || of.IsObserved {
			s.offset, s.isMeasured = offset, true
		}
		if i > 0 {
			addPrecedence(starts[i-1], starts[i-1].lastMicros, s, s.firstMicros)
		}
		if i > 0 && starts[i-1].incarnation+1 == s.incarnation {
			starts[i-1].follow(s)
		}
	}
	return starts
}

// follow connects a start with the next one, which may know how long it has run.
func (s *start) follow(next *start) {
	s.next = next
	if began := next.find(journalpb.RecordKind_RECORD_KIND_START); began != nil {
		s.lastMicros = max(s.lastMicros, began.GetRanUntilMicros())
	}
}

func addPrecedence(first *start, firstMicros int64, second *start, secondMicros int64) {
	if first != second {
		first.precedes = append(first.precedes, precedence{second, firstMicros - secondMicros})
		second.follows = append(second.follows, precedence{first, firstMicros - secondMicros})
	}
}

// causeKey identifies a record that those of other stores can refer to: a ballot, a start, or the election of a leader.
type causeKey struct {
	store, incarnation, ballot uint64
	regionID, term             uint64
}

// keys returns under which key an item is a cause, and the key of its own cause. Each is zero if there is none.
func (it *item) keys() (own, cause causeKey) {
	switch it.GetKind() {
	case journalpb.RecordKind_RECORD_KIND_START:
		own = causeKey{store: it.store, incarnation: it.GetIncarnation()}
	case journalpb.RecordKind_RECORD_KIND_HEARD:
		cause = causeKey{store: it.GetOtherStore(), incarnation: it.GetOtherIncarnation()}
	case journalpb.RecordKind_RECORD_KIND_SENT:
		own = causeKey{it.store, it.GetIncarnation(), it.GetBallot().GetId(), it.GetRegionId(), it.GetTerm()}
	case journalpb.RecordKind_RECORD_KIND_RECEIVED:
		cause = causeKey{it.GetOtherStore(), it.GetOtherIncarnation(), it.GetBallot().GetId(), it.GetRegionId(), it.GetTerm()}
	case journalpb.RecordKind_RECORD_KIND_ROLE:
		key := causeKey{regionID: it.GetRegionId(), term: it.GetTerm()}
		if it.isVictory() {
			own = key
		} else if it.GetRole().GetLeaderStore() != 0 && !it.GetRole().GetIsFound() {
			cause = key
		}
	default:
	}
	return own, cause
}

// isVictory reports whether a store records that it has become leader.
func (it *item) isVictory() bool {
	return it.GetRole().GetRole() == sessionpb.Role_ROLE_LEADER && !it.GetRole().GetIsFound()
}

// linkCauses connects the records of different stores.
func linkCauses(starts []*start) {
	causes := map[causeKey]*item{}
	for _, s := range starts {
		for _, it := range s.items {
			if own, _ := it.keys(); own != (causeKey{}) {
				causes[own] = it
			}
		}
	}
	for _, s := range starts {
		for _, it := range s.items {
			_, key := it.keys()
			cause := causes[key]
			if cause == nil || cause.store == it.store {
				continue
			}
			it.cause = cause
			if cause.effect == nil {
				cause.effect = it
			}
			addPrecedence(cause.start, cause.GetMicros(), s, it.GetMicros())
		}
	}
}

// alignClocks settles the offsets one after another, each as near to its guess as the ballots to and from settled starts allow. Ballots go both
// ways within a millisecond, so they correct a clock that was wrong at an earlier start, which nobody can measure any more.
func alignClocks(starts []*start) {
	var bounded, reached []*start
	settle := func(s *start) {
		if s.isSettled {
			return
		}
		s.isSettled, s.offset = true, s.bestOffset()
		note := func(other *start) {
			reached = append(reached, other)
			if other.offsetMin != math.MinInt64 && other.offsetMax != math.MaxInt64 {
				bounded = append(bounded, other)
			}
		}
		for _, p := range s.precedes {
			p.other.offsetMin = max(p.other.offsetMin, s.offset+p.lead)
			note(p.other)
		}
		for _, p := range s.follows {
			p.other.offsetMax = min(p.other.offsetMax, s.offset-p.lead)
			note(p.other)
		}
	}
	for _, s := range starts {
		if s.isMeasured {
			settle(s)
		}
	}
	for _, first := range slices.Backward(starts) {
		for len(bounded) > 0 || len(reached) > 0 || !first.isSettled {
			next := first
			if len(bounded) > 0 {
				next, bounded = bounded[0], bounded[1:]
			} else if len(reached) > 0 {
				next, reached = reached[0], reached[1:]
			}
			settle(next)
		}
	}
}

func (s *start) bestOffset() int64 {
	// Clocks that have drifted apart during the start leave no offset that suits all ballots. Anything between the bounds suits some.
	low, high := min(s.offsetMin, s.offsetMax), max(s.offsetMin, s.offsetMax)
	if s.isMeasured {
		return min(max(min(max(s.offset, low), high), s.offset-journal.SameClockMicros), s.offset+journal.SameClockMicros)
	}
	return min(max(s.offset, low), high)
}

// merge returns the items of all journals in one order. It keeps the order of each, and an effect follows its cause. Where the clocks say
// otherwise, an item gets the time of its predecessor.
func merge(journals [][]*start) (timeline []*item) {
	queues := make([][]*item, len(journals))
	for i, starts := range journals {
		for _, s := range starts {
			for _, it := range s.items {
				it.at = it.GetMicros() + s.offset
			}
			queues[i] = append(queues[i], s.items...)
		}
	}
	for last := int64(math.MinInt64); ; {
		next := -1
		for i, queue := range queues {
			if len(queue) > 0 && (next < 0 || queue[0].comesBefore(queues[next][0])) {
				next = i
			}
		}
		if next < 0 {
			return timeline
		}
		it := queues[next][0]
		queues[next] = queues[next][1:]
		last = max(last, it.at)
		it.at, it.isPlaced = last, true
		timeline = append(timeline, it)
	}
}

// comesBefore prefers an item that waits for no cause. All wait only if a journal is false.
func (it *item) comesBefore(other *item) bool {
	if waits := it.waits(); waits != other.waits() {
		return !waits
	}
	return it.at < other.at
}

func (it *item) waits() bool { return it.cause != nil && !it.cause.isPlaced }
