package history

import (
	"cmp"
	"slices"
	"sort"
	"time"

	journalpb "raftplay/core/pb/journalpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/evidence"
)

// This file reads what the stores have observed of each other. faults.go draws the conclusions.

const (
	linkTimeoutMicros  = int64(evidence.LinkTimeout / time.Microsecond)
	linkPatienceMicros = int64(evidence.LinkPatience / time.Microsecond)
	// silenceNoticeMicros is how long a store with the usual timers takes to record a silence.
	silenceNoticeMicros = 5 * second / 2
)

// loss is a time in which one store could not send to another, or waited in vain for its messages.
type loss struct {
	// observer is 0 for the reader itself.
	observer, other uint64
	begin           *item
	span
	// hasEnded says that the observer stopped missing the other store at span.to, and isOpen that it
	// still misses it. With neither, the observer's journal ends there.
	hasEnded, isOpen bool
	noticedAt        int64
	// restoredAt is when a message or a new connection showed contact again, or 0. A silence can end
	// without that, when its observer stops expecting messages.
	restoredAt int64
	// isFromStart says that the link has not worked since its observer started, so it does not show
	// when the other store went away.
	isFromStart bool
	// refusedAt is when the other store's address first refused a connection, or 0.
	refusedAt int64
	// lapsedAt is when the observer of a silence stopped expecting messages, or 0.
	lapsedAt int64

	// whole is the loss as it was observed. This one may be what is left of it after an outage.
	whole *loss
	after *outage
	// toldIn has the incidents that tell a whole loss.
	toldIn []*incident
}

// isOfLink reports whether a connection was lost. Otherwise the other store has only been silent.
func (l *loss) isOfLink() bool { return l.begin.isOfLink() }

func (it *item) isOfLink() bool {
	return it.is(journalpb.RecordKind_RECORD_KIND_LINK_LOST) || it.is(journalpb.RecordKind_RECORD_KIND_LINK_BACK)
}

func (l *loss) endAt(at int64) {
	l.to = max(at, l.from)
	l.hasEnded, l.isOpen = true, false
}

func (l *loss) restoreAt(at int64) {
	l.endAt(at)
	l.restoredAt = l.to
}

// channel is what one start of a store observes of another store.
type channel struct {
	start *start
	other uint64
}

func (it *item) channel() channel { return channel{it.start, it.GetOtherStore()} }

// replica is a region in one start of a store.
type replica struct {
	start    *start
	regionID uint64
}

// contactReader goes through the records of all stores.
type contactReader struct {
	s      *History
	losses []*loss
	// links has the losses of each link, and silences the silence that has not ended.
	links     map[channel][]*loss
	silences  map[channel]*loss
	hasWorked map[channel]bool
	// expects counts the replicas that expect messages on a channel. Two followers have nothing to
	// say to each other, so a silence between them is no fault.
	expects  map[channel]int
	expected map[replica][]uint64
	leads    map[replica]bool
	// messages has some of the times at which a store has heard another one.
	messages map[channel][]int64
	// wakes has the times at which a store has started, or has continued after a pause.
	wakes map[uint64][]int64
}

// findLosses returns them by their beginnings. It also finds the times at which stores have returned.
func (s *History) findLosses(timeline []*item) []*loss {
	r := &contactReader{
		s: s, links: map[channel][]*loss{}, silences: map[channel]*loss{}, hasWorked: map[channel]bool{},
		expects: map[channel]int{}, expected: map[replica][]uint64{}, leads: map[replica]bool{},
		messages: map[channel][]int64{}, wakes: map[uint64][]int64{},
	}
	for _, it := range timeline {
		r.read(it)
	}
	slices.SortStableFunc(r.losses, func(a, b *loss) int { return cmp.Compare(a.from, b.from) })
	for _, l := range r.losses {
		s.lossesOf[l.other] = append(s.lossesOf[l.other], l)
		s.noticeDelayMax = max(s.noticeDelayMax, l.noticedAt-l.from)
	}
	for _, l := range r.losses {
		if l.lapsedAt != 0 {
			r.endLapsed(l)
		}
	}
	r.addHeardReturns()
	for _, times := range s.returns {
		slices.Sort(times)
	}
	return r.losses
}

func (r *contactReader) read(it *item) {
	on := it.channel()
	if it.GetFolded() > 0 {
		r.forgetFolded(it)
	}
	switch it.GetKind() {
	case journalpb.RecordKind_RECORD_KIND_START, journalpb.RecordKind_RECORD_KIND_PAUSE:
		r.wakes[it.store] = append(r.wakes[it.store], it.at)
		r.addReturn(it.store, it.at)
	case journalpb.RecordKind_RECORD_KIND_LINK_LOST:
		r.readLinkLost(it)
	case journalpb.RecordKind_RECORD_KIND_REFUSED:
		if l := r.lostLink(on); l != nil {
			l.refusedAt = it.since()
		}
	case journalpb.RecordKind_RECORD_KIND_LINK_BACK:
		if l := r.lostLink(on); l != nil {
			l.restoreAt(it.since())
		}
		r.hasWorked[on] = true
		r.addReturn(on.other, it.since())
	case journalpb.RecordKind_RECORD_KIND_SILENCE:
		if last := r.silences[on]; r.expects[on] > 0 && (last == nil || last.lapsedAt != 0) {
			r.silences[on] = r.beginLoss(it)
		}
	case journalpb.RecordKind_RECORD_KIND_HEARD:
		if l := r.silences[on]; l != nil {
			l.restoreAt(it.at)
			delete(r.silences, on)
		}
		r.messages[on] = append(r.messages[on], it.at)
	case journalpb.RecordKind_RECORD_KIND_RECEIVED:
		if known := r.messages[on]; len(known) == 0 || it.at-known[len(known)-1] > noticeMicros {
			r.messages[on] = append(known, it.at)
		}
	case journalpb.RecordKind_RECORD_KIND_ROLE, journalpb.RecordKind_RECORD_KIND_PEER_DESTROYED:
		r.readRole(it)
	case journalpb.RecordKind_RECORD_KIND_MEMBERS:
		if r.leads[replica{it.start, it.GetRegionId()}] {
			r.expect(it, storesOf(it.GetRegion()))
		}
	default:
	}
}

// forgetFolded drops the open loss that an item would end or continue, because its true end may be
// among the repetitions that the journal has only counted.
func (r *contactReader) forgetFolded(it *item) {
	on := it.channel()
	l := r.silences[on]
	if it.isOfLink() {
		l = r.lostLink(on)
	} else if !it.is(journalpb.RecordKind_RECORD_KIND_SILENCE) && !it.is(journalpb.RecordKind_RECORD_KIND_HEARD) {
		return
	}
	if l == nil || l.begin.GetFolded() > 0 {
		return
	}
	r.losses = slices.DeleteFunc(r.losses, func(other *loss) bool { return other == l })
	if it.isOfLink() {
		r.links[on] = r.links[on][:len(r.links[on])-1]
	} else {
		delete(r.silences, on)
	}
}

func (r *contactReader) addReturn(storeID uint64, at int64) {
	r.s.returns[storeID] = append(r.s.returns[storeID], at)
}

// lostLink returns the loss of a link that has not come back, or nil.
func (r *contactReader) lostLink(on channel) *loss {
	if losses := r.links[on]; len(losses) > 0 && !losses[len(losses)-1].hasEnded {
		return losses[len(losses)-1]
	}
	return nil
}

func (r *contactReader) readLinkLost(it *item) {
	on := it.channel()
	if r.lostLink(on) != nil {
		return
	}
	l := r.beginLoss(it)
	r.links[on] = append(r.links[on], l)
	// A journal may lack the first connection. But a store records the end of a connection
	// at once, and waits before it records that there has been none.
	hasWaited := it.at-l.from >= linkPatienceMicros && l.from-it.start.begin() <= togetherMicros
	hasNeverWorked := hasWaited || l.from-it.start.begin() <= sameStepMicros
	if it.store != 0 && !r.hasWorked[on] && hasNeverWorked {
		l.from, l.isFromStart = it.start.begin(), true
	}
}

// beginLoss adds a loss that lasts as long as its observer's journal.
func (r *contactReader) beginLoss(it *item) *loss {
	l := &loss{observer: it.store, other: it.GetOtherStore(), begin: it, noticedAt: it.at}
	l.whole = l
	l.span = span{it.since(), r.s.knownUntil(it.start)}
	if it.start.of.IsObserved || r.s.coverageOf(it.store).isCurrent(it.start) {
		l.to, l.isOpen = max(r.s.now, it.at), true
	}
	r.losses = append(r.losses, l)
	return l
}

// readRole notes that a follower expects messages from its leader, and any other role from all members.
func (r *contactReader) readRole(it *item) {
	role := it.GetRole()
	r.leads[replica{it.start, it.GetRegionId()}] = role.GetRole() == sessionpb.Role_ROLE_LEADER
	switch {
	case role == nil || role.GetRole() == sessionpb.Role_ROLE_FOLLOWER:
		r.expect(it, []uint64{role.GetLeaderStore()})
	case it.GetRegion() != nil:
		r.expect(it, storesOf(it.GetRegion()))
	}
}

// expect replaces the stores from which the replica of an item expects messages.
func (r *contactReader) expect(it *item, storeIDs []uint64) {
	for _, id := range storeIDs {
		on := channel{it.start, id}
		r.expects[on]++
		if l := r.silences[on]; l != nil && it.at-l.lapsedAt < linkTimeoutMicros {
			r.silences[on] = r.resume(l, it.at)
		}
	}
	of := replica{it.start, it.GetRegionId()}
	for _, id := range r.expected[of] {
		on := channel{it.start, id}
		r.expects[on]--
		if l := r.silences[on]; l != nil && r.expects[on] == 0 {
			l.lapsedAt = cmp.Or(l.lapsedAt, it.at)
		}
	}
	r.expected[of] = storeIDs
}

// resume returns the silence that goes on when messages are expected again, as when a leader that has
// stepped down campaigns. If the other store woke about when the silence lapsed, its outage may explain
// all before, and so this is a new silence.
func (r *contactReader) resume(l *loss, at int64) *loss {
	if firstAfter(r.wakes[l.other], max(l.from, l.lapsedAt-reconnectMicros)) > at {
		l.lapsedAt = 0
		return l
	}
	next := *l
	next.whole, next.lapsedAt = &next, 0
	next.from, next.noticedAt = at, at
	r.losses = append(r.losses, &next)
	return &next
}

// endLapsed ends a silence that no message needs to end. If the network was its cause, a connection
// between the two stores has timed out, and the silence lasts as long as that is lost.
func (r *contactReader) endLapsed(l *loss) {
	timeout := span{l.from, l.noticedAt + linkTimeoutMicros}
	end, hasLostLink := l.lapsedAt, false
	for _, ends := range [][2]uint64{{l.observer, l.other}, {l.other, l.observer}} {
		for _, link := range r.s.lossesOf[ends[1]] {
			if link.observer != ends[0] || !link.overlaps(timeout) || !link.isOfLink() {
				continue
			}
			if !link.hasEnded && link.to >= l.to {
				return
			}
			end, hasLostLink = max(end, link.to), true
		}
	}
	switch wake := firstAfter(r.wakes[l.other], l.from); {
	case hasLostLink:
	case timeout.has(wake):
		end = max(end, wake)
	case timeout.has(l.to):
		r.s.IsProvisional = r.s.IsProvisional || l.isOpen
		return
	}
	if end < l.to {
		l.endAt(end)
	}
}

// addHeardReturns takes a message as a sign of life if contact with its sender has lasted. Otherwise
// it may have waited in a queue while its sender died, or was suspended.
func (r *contactReader) addHeardReturns() {
	for on, times := range r.messages {
		if on.start.of.IsObserved {
			continue
		}
		knownUntil, sender := r.s.knownUntil(on.start), r.s.coverageOf(on.other)
		for _, at := range times {
			later := at + noticeMicros
			isLost := slices.ContainsFunc(r.links[on], func(l *loss) bool { return l.has(later) })
			isSilenceKnown := sender.covers(later) || at+silenceNoticeMicros <= knownUntil
			switch {
			case isLost || r.fallsSilent(on, span{at, later}):
			case later <= knownUntil && isSilenceKnown:
				r.addReturn(on.other, at)
			case !sender.isRead() && r.s.coverageOf(on.start.of.StoreID).isCurrent(on.start):
				r.s.IsProvisional = true
			}
		}
	}
}

// fallsSilent reports whether a loss on a channel begins during a time.
func (r *contactReader) fallsSilent(on channel, during span) bool {
	return slices.ContainsFunc(r.s.lossesNear(on.other, during), func(l *loss) bool {
		return l.begin.start == on.start && during.has(l.from)
	})
}

// lossesNear returns the losses of a store that may have been noticed during a time, or have begun then.
func (s *History) lossesNear(storeID uint64, during span) []*loss {
	all := s.lossesOf[storeID]
	first := sort.Search(len(all), func(i int) bool { return all[i].from >= during.from-s.noticeDelayMax })
	end := sort.Search(len(all), func(i int) bool { return all[i].from > during.to })
	return all[first:max(first, end)]
}

// firstAfter returns the first of some ascending times that is after one, or forever.
func firstAfter(times []int64, after int64) int64 {
	if i, _ := slices.BinarySearch(times, after+1); i < len(times) {
		return times[i]
	}
	return forever
}
