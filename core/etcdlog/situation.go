package etcdlog

import (
	"slices"
)

// aftermath is for how long after a change the old leader's lines may still explain it.
const aftermath = 600 * second

// situation is what is known about a change when its cause is looked for.
type situation struct {
	*cluster
	old, next *leadership
	from      *member // the old leader, or nil
	// at is when the next leader took over at the latest, or the end of the logs. noticed is the first sign that members had no leader.
	at      int64
	noticed *event
	// reaction is what the old leader wrote from shortly before noticed on, until it followed the next leader.
	reaction []*event
	windows  []window
	near     []*member
}

// sawBeginning reports whether the old leader's log begins before its trouble, and another line shows when that was.
func (s *situation) sawBeginning() bool {
	begin := s.lastContact()
	if e := s.first(higherTerm); e != nil {
		begin = min(begin, e.at-s.timeout)
	}
	return s.from.first <= begin && (s.next == nil || s.next.won.member != s.from.id || s.next.leader == s.from.id || !s.isSeenLater() || s.noticed == nil)
}

// isSeenLater reports whether the next leader may have been elected long before the line that shows it.
func (s *situation) isSeenLater() bool {
	if s.next == nil {
		return false
	}
	begin := s.next.at - s.timeout
	if s.noticed != nil {
		begin = s.noticed.at
	}
	if s.from != nil && s.old.term != 0 && s.next.term > s.old.term+1 && !slices.ContainsFunc(s.sorted(), func(m *member) bool {
		return m.hasLog() && m.first <= begin && m.last >= s.next.at-s.timeout/10 && !m.hasGap(begin, s.next.at)
	}) {
		return true // There may have been another leader in between.
	}
	if s.next.won.kind != found {
		return false
	}
	reporter := s.members[s.next.won.member]
	if s.from != nil && !s.observed() && (s.restarted(reporter.id) || reporter == s.from && s.first(transferring) == nil) {
		return true
	}
	if n := s.noticed; n != nil && n.member == reporter.id && n.at < s.next.at-3*s.timeout/2 && !s.observed() {
		return true // The votes may have waited in the network, too.
	}
	for _, e := range s.since(s.events, s.next.at-2*s.timeout) {
		if e.member == s.old.leader && s.first(steppedDown) != nil {
			continue // It has been cut off, and gets old requests.
		}
		if e.at <= s.at && e.term == s.next.term && !e.preVote && (e.kind == granted || e.kind == refused || e.isVote() || e.kind == becameCandidate && !s.restarted(e.member)) {
			return false
		}
	}
	return true
}

// findNotice finds the moment when members noticed that they had no leader, and what the old leader wrote around it.
func (s *situation) findNotice() {
	lostBy := map[uint64]*event{}
	var stepped *event // the old leader noticed it itself
	for _, e := range s.since(s.events, s.old.at) {
		if e.at > s.at {
			break
		}
		switch {
		case e.member == s.old.leader:
			if e.kind == lost && e.peer == e.member && stepped == nil {
				stepped = e
			}
		case e.kind == found && e.peer == s.old.leader:
			delete(lostBy, e.member)
		case e.kind == lost || e.kind == campaigned:
			if lostBy[e.member] == nil {
				lostBy[e.member] = e
			}
		}
	}
	// A member that has been alone for longer says nothing about the others. The winner's loss is part of this change.
	latest := int64(0)
	for id, e := range lostBy {
		if s.next != nil && id == s.next.leader {
			latest = e.at
			break
		}
		latest = max(latest, e.at)
	}
	if stepped != nil {
		lostBy[stepped.member] = stepped
		if latest == 0 || stepped.at < latest {
			latest = stepped.at
		}
	}
	for _, e := range lostBy {
		if e.at >= latest-2*s.timeout && (s.noticed == nil || e.at < s.noticed.at || e.at == s.noticed.at && e.member < s.noticed.member) {
			s.noticed = e
		}
	}
	if s.from == nil {
		return
	}
	begin := s.at
	if s.noticed != nil {
		begin = s.noticed.at
	}
	for _, e := range s.since(s.from.events, max(begin-2*s.timeout, s.old.at)) {
		if e == s.old.won {
			s.reaction = nil // lines before it may have the same time
			continue
		}
		if e.kind == missing && e.at <= begin {
			continue
		}
		if e.at > s.at+aftermath || e.kind == missing { // what comes after missing lines need not be the reaction
			break
		}
		s.reaction = append(s.reaction, e)
		if s.next != nil && e.kind == found && e.term == s.next.term {
			break
		}
	}
}

// lastContact estimates when followers heard from the leader for the last time: they wait between one and two election timeouts.
func (s *situation) lastContact() int64 {
	begin := s.at
	if s.noticed != nil {
		begin = s.noticed.at
	}
	return begin - s.timeout*3/2
}

// majorityStopped returns when the last line was written before so many members started again that the others were no majority, or 0. Those
// that found the old leader afterwards do not count.
func (s *situation) majorityStopped() int64 {
	last, stopped := int64(0), 0
	for _, m := range s.sorted() {
		after := s.since(m.events, s.old.at)
		untilChange := after[:len(after)-len(since(after, s.at+1))]
		i := slices.IndexFunc(untilChange, func(e *event) bool { return e.kind == started })
		if i < 0 || slices.ContainsFunc(after[i:], func(e *event) bool { return e.kind == found && e.term == s.old.term }) {
			continue
		}
		stopped++
		last = max(last, after[i].at-after[i].took.Microseconds())
	}
	if s.voters-stopped > s.voters/2 {
		return 0
	}
	return last
}

// since returns the events from a time on.
func since(events []*event, at int64) []*event {
	i, end := 0, len(events) // This is the inner loop of all rules, so it calls no function.
	for i < end {
		if middle := (i + end) / 2; events[middle].at < at {
			i = middle + 1
		} else {
			end = middle
		}
	}
	return events[i:]
}

// window is the part of a list of events that is near a change. of is where the list begins.
type window struct {
	of     **event
	events []*event
}

// So many events before and after a change may explain it. The time for a change must not grow with the logs.
const earlierMax, laterMax = 3000, 300

// since returns the events from a time on, as far as they are near the change.
func (s *situation) since(events []*event, at int64) []*event {
	if len(events) == 0 {
		return nil
	}
	for _, w := range s.windows {
		if w.of == &events[0] {
			return since(w.events, at)
		}
	}
	change, earlier := len(events)-len(since(events, s.at+1)), earlierMax
	if s.old != nil && s.at-s.old.at < 2*s.timeout {
		earlier = laterMax
	}
	s.windows = append(s.windows, window{&events[0], events[max(change-earlier, 0):min(change+laterMax, len(events))]})
	return s.since(events, at)
}

// sorted returns the members that a change may be about: all, unless the logs know more than a cluster has at one time.
func (s *situation) sorted() []*member {
	if len(s.byName) <= membersMax {
		return s.byName
	}
	if s.near == nil {
		for _, e := range s.since(s.events, s.old.at) {
			for _, id := range [...]uint64{e.member, e.peer} {
				if m := s.members[id]; e.at <= s.at && m != nil && len(s.near) < membersMax && !slices.Contains(s.near, m) {
					s.near = append(s.near, m)
				}
			}
		}
	}
	return s.near
}

// first returns the first line with one of the kinds that the old leader wrote around the change.
func (s *situation) first(kinds ...kind) *event {
	for _, e := range s.reaction {
		if slices.Contains(kinds, e.kind) {
			return e
		}
	}
	return nil
}

// sawTimeout reports whether a member began to campaign by itself, and not because the leader had asked it to.
func (s *situation) sawTimeout() bool {
	for _, e := range s.since(s.events, s.noticed.at-s.timeout/10) {
		if e.at <= s.at && (e.preVote || e.kind == becamePre || !s.preVote && e.kind == campaigned && s.members[e.member].first < e.at) {
			return true
		}
	}
	return false
}

// logged reports whether a member's log covers the change.
func (s *situation) logged(id uint64) bool {
	m := s.members[id]
	return m.first != 0 && m.first <= s.lastContact() && m.last >= s.lastContact() && !m.hasGap(s.lastContact(), s.at)
}

// observed reports whether a member was running and writing a log when the leader was lost.
func (s *situation) observed() bool {
	for _, m := range s.sorted() {
		if m.id == s.old.leader || len(m.events) == 0 || m.first > s.lastContact() || m.last < s.lastContact()+s.timeout {
			continue
		}
		if !s.restarted(m.id) {
			return true
		}
	}
	return false
}

// restarted reports whether a member has started again since the old leader was elected.
func (s *situation) restarted(id uint64) bool {
	return slices.ContainsFunc(s.since(s.members[id].events, s.old.at), func(e *event) bool { return (e.kind == restored || e.kind == started) && e.at <= s.at })
}

// disconnected returns the line that reports that all connections to a member had ended and not come back at a time, or nil.
func (s *situation) disconnected(id uint64, at int64) *event {
	var gone *event
	for _, e := range s.since(s.events, s.old.at) {
		if e.at > at {
			break
		}
		if e.peer != id {
			continue
		}
		switch e.kind {
		case disconnected:
			// etcd 3.4 gives the reason in the second line.
			if e.failure != localStop && (gone == nil || gone.failure == otherFailure && e.failure != otherFailure) {
				gone = e
			}
		case connected:
			gone = nil
		}
	}
	return gone
}

// down looks for signs that a member was not running at a time: others have lost their connections to it, and the next thing that it
// wrote, if anything, is that it was starting. sign is that line.
func (s *situation) down(id uint64, at int64) (gone, sign *event) {
	gone = s.disconnected(id, at+s.timeout/10)
	after := at
	if gone != nil {
		after = gone.at - s.timeout/20
	} else if s.noticed != nil {
		after = min(at, s.noticed.at) - s.timeout
	}
	for _, e := range s.since(s.members[id].events, max(after, s.old.at)) {
		if e.kind == signaled || e.kind == closed || e.kind == disconnected && e.failure == localStop {
			continue
		}
		if e.kind == started || e.kind == restored || e.kind == crashed {
			if gone == nil { // it has come back since
				gone = s.disconnected(id, e.at)
			}
			return gone, e
		}
		if e.kind == missing || s.members[id].first > at {
			break
		}
		return nil, nil // it was running
	}
	if gone == nil || gone.failure.isSilence() {
		return nil, nil
	}
	return gone, nil
}

// refusedConnections reports whether a machine answered that nobody listens on the port of a member.
func (s *situation) refusedConnections(id uint64) bool {
	for _, e := range s.since(s.refusals, s.lastContact()) {
		if e.at > s.at+aftermath {
			break
		}
		if e.peer == id {
			return true
		}
	}
	return false
}
