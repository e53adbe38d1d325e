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
	// WithoutLeader is the time between the last moment when the old leader could serve and At, or the end of the logs. It is 0
	// if no line shows it.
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
	reason    phrase
	// lostStore is the ID of a store of TiKV that could not be reached just before, or is empty.
	lostStore string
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
	inOrder := func(a, b Change) int {
		return cmp.Or(oneIf(a.next == nil)-oneIf(b.next == nil), cmp.Compare(a.At, b.At))
	}
	if !slices.IsSortedFunc(changes, inOrder) {
		slices.SortStableFunc(changes, inOrder)
	}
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
	f := &diagnosis{causes: []Cause{Unknown}, reason: say(unknownReason)}
	if s.from != nil {
		change.From = s.from.name
		tried := rules
		if c.program == tikv {
			tried = tikvRules
		}
		for _, rule := range tried {
			if result := rule.applies(s); result != nil {
				if f = result; rule.needsLog && !s.sawBeginning() {
					f.causes, f.reason = append(f.causes, Unknown), say("{reason}, as far as these lines show", f.reason)
				}
				break
			}
		}
	}
	if t := s.lostStore(); t != nil && c.program == tikv && (old == nil || f.causes[0] == Killed || f.causes[0] == Unknown) {
		change.lostStore, f.evidence = plainName([]byte(t.subject)), append(f.evidence, t.earliest)
	}
	change.Causes, change.Reason, change.reason = f.causes, f.reason.String(), f.reason
	since := f.since
	if since == 0 {
		since, change.Estimated = s.majorityStopped(), true
		change.atMost = since != 0
		since = cmp.Or(since, s.lastContact())
	}
	change.seenLater, change.noticed = s.isSeenLater(), s.noticed
	change.WithoutLeader = duration(max(at-max(since, s.old.at), 0) * int64(oneIf(isTime(at) && (old != nil || s.noticed != nil))))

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
