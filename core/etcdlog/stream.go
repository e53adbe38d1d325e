package etcdlog

import (
	"slices"
)

// stream has the events of a member, or of several whose lines are mixed.
type stream struct {
	events []*event
	// plain is how many events at the end are no landmarks.
	plain int
}

// repeats reports whether a warning says nothing that one within the last second has not said.
func (s *stream) repeats(e *event) bool {
	if e.kind != lateBeat && e.kind != slowSync && e.kind != unreachable && e.kind != ignored {
		return false
	}
	return slices.ContainsFunc(s.events[max(len(s.events)-4, 0):], func(old *event) bool {
		return old.kind == e.kind && old.member == e.member && old.peer == e.peer && old.took >= e.took && old.failure == e.failure &&
			e.at-old.at < second && e.at >= old.at
	})
}

func (s *source) add(to *stream, e *event) {
	if e.kind != named {
		e.quiet, s.quiet = s.quiet, silence{}
	}
	to.events = append(to.events, e)
	s.file.logs.kept += e.size()
	if to.plain++; e.isLandmark() {
		to.plain, s.file.keptAt = 0, e.offset
	}
	margin := marginEvents
	if to != &s.own {
		margin = peerMarginEvents
	}
	if to.plain > 3*margin {
		s.file.logs.kept -= to.thin(margin)
	}
}

func (e *event) size() int64 {
	size := eventBytes + len(e.text)
	if e.config != nil {
		size += 8 * (len(e.config.voters) + len(e.config.learners))
	}
	return int64(size)
}

// So many events after and before each landmark are kept, of a member and of a peer of TiKV.
const marginEvents, peerMarginEvents = 200, 16

// isLandmark reports whether an event changes who leads or who runs.
func (e *event) isLandmark() bool {
	switch e.kind {
	case restored, becameLeader, found, lost, steppedDown, toldToCampaign, transferring, started, signaled, crashed, removed:
		return true
	}
	return e.kind == higherTerm && e.isFromLeader()
}

// thin forgets events that are far from any landmark, such as those of a member that campaigns in vain for days. The last one of each
// member stands for the others. It returns how many bytes that has saved.
func (s *stream) thin(margin int) (saved int64) {
	begin, end := len(s.events)-s.plain+margin, len(s.events)-margin
	type key struct {
		member uint64
		isName bool
	}
	keyOf := func(e *event) key { return key{e.member, e.kind == named} }
	last := map[key]*event{}
	for _, e := range s.events[begin:end] {
		if old := last[keyOf(e)]; old != nil {
			e.campaigns, e.thinned = e.campaigns+old.campaigns, true
			saved += old.size()
		}
		last[keyOf(e)] = e
	}
	kept := slices.DeleteFunc(s.events[begin:end], func(e *event) bool { return last[keyOf(e)] != e })
	s.events = slices.Delete(s.events, begin+len(kept), end)
	if s.plain = 2*margin + len(kept); len(kept) > margin/2 {
		s.plain = margin // Each has another member, so trying again would save nothing.
	}
	return saved
}

// inOrder returns the events with the oldest first, also if the file began with the newest line.
func (s *stream) inOrder() []*event {
	if n := len(s.events); n > 0 && s.events[0].at > s.events[n-1].at {
		slices.Reverse(s.events)
	}
	return s.events
}
