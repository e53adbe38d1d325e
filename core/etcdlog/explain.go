package etcdlog

import (
	"cmp"
	"slices"
	"time"
)

// Change is a new leadership, or the loss of a leader that had not ended when the logs ended.
type Change struct {
	// At is when the new leader took over, in microseconds since 1970, or 0 if there was none or the lines have no times.
	At int64
	// From and To are the names of members, or their IDs. From is empty if the logs begin too late to show it.
	From, To string
	Term     uint64
	// Region is that of TiKV, or 0.
	Region uint64
	// WithoutLeader is the time between the last moment when the old leader could serve and At, or the end of the logs.
	WithoutLeader time.Duration
	// Estimated is set if no line shows when that time began: followers notice only after an election timeout.
	Estimated bool
	// Causes are those that the logs do not rule out, most likely first.
	Causes []Cause
	// Reason continues a sentence about the old leader: "which had …".
	Reason   string
	Evidence []Evidence

	cluster   *cluster
	old, next *leadership // or nil
	// seenLater is set if no log is from a member that followed the change: one found the new leader when it ran again, or was reached again.
	seenLater bool
	// noticed is the first sign that members had no leader, or nil.
	noticed *event
	// atMost: WithoutLeader is the longest time that the logs allow.
	atMost bool
}

// Evidence is a line of a log.
type Evidence struct {
	File   string
	Line   int
	At     int64 // in microseconds since 1970, by the clock that most members agree on
	Member string
	Text   string

	member *member // or nil
	event  *event
}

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
	near     []*member
}

// Changes explains the changes of leader in all logs, in order of time. Call it after all files.
func (l *Logs) Changes() []Change {
	var changes []Change
	if l.names == nil {
		l.collectSources()
		l.found = append(l.etcdClusters(), l.tikvClusters()...)
		for _, c := range l.found {
			c.prepare()
		}
	}
	for _, c := range l.found {
		histories := c.histories
		for i, history := range histories {
			for j, next := range history {
				if next.won == nil || next.first && j == 0 {
					continue
				}
				var old *leadership
				if j > 0 {
					old = history[j-1]
				}
				changes = append(changes, c.explain(old, next, next.at))
			}
			if n := len(history); n > 0 && i == len(histories)-1 {
				if end := c.lostForGood(history[n-1]); end != 0 {
					changes = append(changes, c.explain(history[n-1], nil, end))
				}
			}
		}
	}
	slices.SortStableFunc(changes, func(a, b Change) int {
		return cmp.Or(oneIf(a.next == nil)-oneIf(b.next == nil), cmp.Compare(a.At, b.At))
	})
	return changes
}

// lostForGood returns the time of the last line if nobody knew a leader any more.
func (c *cluster) lostForGood(last *leadership) (end int64) {
	without := map[uint64]bool{}
	for _, e := range since(c.events, last.at) {
		switch {
		case e.kind == found || e.kind == becameLeader:
			delete(without, e.member)
		case e.kind == lost && e.peer == last.leader:
			without[e.member] = true
		}
	}
	for _, m := range c.members {
		end = max(end, m.last)
	}
	others := len(without)
	if without[last.leader] {
		others--
	}
	dead, _ := (&situation{cluster: c, old: last, at: end}).down(last.leader, end)
	if c.program == tikv && !without[last.leader] {
		return 0 // Followers of a region that hibernates campaign to wake it.
	}
	if without[last.leader] || others > c.voters/2 || others > 0 && dead != nil {
		return end
	}
	return 0
}

func (c *cluster) explain(old, next *leadership, at int64) Change {
	s := &situation{cluster: c, old: old, next: next, at: at}
	if next != nil && next.won.coarse { // it may have been at the end of that second
		s.at += second - 1
	}
	if old == nil {
		s.old = &leadership{}
	} else {
		s.from = c.members[old.leader]
	}
	s.findNotice()
	change := Change{WithoutLeader: -1, Term: s.old.term, Region: c.region, cluster: c, old: old, next: next}
	if next != nil {
		change.At, change.To, change.Term = at*int64(oneIf(isTime(at))), c.members[next.leader].name, next.term
	}
	f := &diagnosis{causes: []Cause{Unknown}, reason: unknownReason}
	if s.from != nil {
		change.From = s.from.name
		tried := rules
		if c.program == tikv {
			tried = tikvRules
		}
		for _, rule := range tried {
			if result := rule.applies(s); result != nil {
				if f = result; rule.needsLog && !s.sawBeginning() {
					f.causes, f.reason = append(f.causes, Unknown), f.reason+", as far as these lines show"
				}
				break
			}
		}
	}
	change.Causes, change.Reason = f.causes, f.reason
	since := f.since
	if since == 0 {
		since, change.Estimated = s.majorityStopped(), true
		change.atMost = since != 0
		since = cmp.Or(since, s.lastContact())
	}
	change.seenLater, change.noticed = s.isSeenLater(), s.noticed
	change.WithoutLeader = duration(max(at-max(since, s.old.at), 0) * int64(oneIf(isTime(at))))

	lines := append(f.evidence, s.noticed)
	if next != nil {
		lines = append(lines, next.won)
	}
	change.Evidence = c.evidence(lines...)
	return change
}

const unknownReason = "had lost its leadership for a reason that these logs do not show"

// evidence returns lines in order of time, each once. Those that are nil are left out.
func (c *cluster) evidence(lines ...*event) []Evidence {
	lines = slices.DeleteFunc(lines, func(e *event) bool { return e == nil })
	slices.SortStableFunc(lines, func(a, b *event) int {
		if a.at == b.at && a.source == b.source {
			return cmp.Compare(a.line, b.line)
		}
		return cmp.Compare(a.at, b.at)
	})
	var evidence []Evidence
	for i, e := range lines {
		if slices.ContainsFunc(lines[:i], func(old *event) bool {
			return old.source == e.source && old.line == e.line && old.at == e.at && old.text == e.text
		}) {
			continue
		}
		line := Evidence{File: e.source.file.name, Line: e.line, At: e.at, Text: e.text, event: e}
		if m := cmp.Or(c.members[e.member], e.source.owner); m != nil {
			line.Member, line.member = m.name, m
		}
		evidence = append(evidence, line)
	}
	return evidence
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
	if s.from != nil && s.noticed != nil && s.next.term > s.old.term+1 && !slices.ContainsFunc(s.sorted(), func(m *member) bool {
		return m.hasLog() && m.first <= s.noticed.at && m.last >= s.next.at-s.timeout/10 && !m.hasGap(s.noticed.at, s.next.at)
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
	i, _ := slices.BinarySearchFunc(events, at, func(e *event, at int64) int { return cmp.Compare(e.at, at) })
	return events[i:]
}

// So many events before and after a change may explain it. The time for a change must not grow with the logs.
const earlierMax, laterMax = 3000, 300

// since returns the events from a time on, as far as they are near the change.
func (s *situation) since(events []*event, at int64) []*event {
	change, earlier := len(events)-len(since(events, s.at+1)), earlierMax
	if s.old != nil && s.at-s.old.at < 2*s.timeout {
		earlier = laterMax
	}
	return since(events[max(change-earlier, 0):min(change+laterMax, len(events))], at)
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
