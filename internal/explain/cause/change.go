// Package cause explains changes of leader.
package cause

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"raftplay/core/phrase"
	"raftplay/internal/explain/account"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Change is a new leadership, or the loss of a leader that had not ended when the logs ended.
type Change struct {
	Cluster *account.Cluster
	// Old is the last leadership before it that the logs show. Either may be nil.
	Old, Next *account.Election
	// IsDirect means that no leader between them has committed anything.
	IsDirect bool
	// IsSeenLater means that the election may have been long before the line that shows it.
	IsSeenLater bool
	// Time is when the next leader took over at the latest, or else when the old one was lost. End is the former, or the end of the logs.
	Time, End int64
	// Causes are those that the logs do not rule out, most likely first.
	Causes []trouble.Cause
	// Reason continues a sentence about the old leader: "which had …". It is empty if the logs show none.
	Reason   phrase.Phrase
	Evidence []account.Evidence
	// WithoutLeader is how long no leader could serve, or 0. IsEstimated: no line shows when that began. AtMost: it may be much less.
	WithoutLeader       time.Duration
	IsEstimated, AtMost bool
	// IsSilence means that all that is known is that the old leader was no longer heard.
	IsSilence bool
	// LostStore is the ID of a store of TiKV that could not be reached just before, or is empty.
	LostStore string
}

// From returns the old leader, which must be known.
func (c *Change) From() *account.Member { return c.Cluster.Members[c.Old.Leader] }

// To returns the next leader, which must be known.
func (c *Change) To() *account.Member { return c.Cluster.Members[c.Next.Leader] }

// Changes explains the changes of leader in all clusters, in order of time. Losses without a successor come last.
func Changes(logs *account.Account) []*Change {
	var changes, losses []*Change
	for _, cluster := range logs.Clusters {
		c := newSymptoms(cluster)
		for _, history := range c.Histories {
			for i, next := range history.Leaders {
				if next.Won != nil && (i > 0 || !next.IsFirst) {
					changes = append(changes, c.situation(lists.At(history.Leaders, i-1), next, next.Won.At).explain())
				}
			}
		}
		if last := c.History().LastLeader(); last.Leader != 0 {
			if s := c.situation(last, nil, c.Last()); s.isLost() {
				losses = append(losses, s.explain())
			}
		}
	}
	slices.SortStableFunc(changes, func(a, b *Change) int { return cmp.Compare(a.Time, b.Time) })
	return append(changes, losses...)
}

// ChangesByCluster groups changes.
func ChangesByCluster(changes []*Change) map[*account.Cluster][]*Change {
	byCluster := map[*account.Cluster][]*Change{}
	for _, c := range changes {
		byCluster[c.Cluster] = append(byCluster[c.Cluster], c)
	}
	return byCluster
}

// isLost reports whether the last leader leads no more: it says so, its process has ended, or a majority has left it.
func (s *situation) isLost() bool {
	left := lists.Count(s.members, func(m *account.Member) bool {
		o := lists.Last(m.Outages)
		return o != nil && o.End == nil && o.Lost == s.old.Leader
	})
	gone, _ := s.down(s.from, s.at)
	return s.old.End != nil || s.LogsConnections && (left > s.Voters/2 || left > 0 && gone != nil)
}

func (s *situation) explain() *Change {
	d := s.diagnose().shownBy(s.noticed)
	c := &Change{Cluster: s.Cluster, Next: s.next, IsDirect: s.isDirect, Time: s.at, End: s.at, Causes: d.causes, Reason: d.reason, IsSilence: d.isSilence}
	if t := s.lostStore(); t != nil && (d.causes[0] == trouble.Killed || d.causes[0] == trouble.Unknown) {
		c.LostStore, d.evidence = prose.PlainName([]byte(t.Subject)), append(d.evidence, t.Earliest)
	}
	if s.next != nil {
		c.Time, c.End, c.IsSeenLater, d.evidence = s.next.Won.At, s.next.Won.At, s.isSeenLater(), append(d.evidence, s.next.Won)
	} else if line := cmp.Or(s.old.End, s.noticed); line != nil {
		c.Time, d.evidence = line.At, append(d.evidence, line)
	}
	if s.from != nil {
		c.Old = s.old
	}
	c.Evidence = s.Evidence(d.evidence...)
	s.measure(c, d.since)
	return c
}

// measure sets the time without a leader. since is when it began, or 0 if that must be estimated.
func (s *situation) measure(c *Change, since int64) {
	if since == 0 {
		since, c.IsEstimated = s.majorityStopped(), true
		c.AtMost = since != 0
	}
	// By raft's lines alone, a member that hears no leader may be the only one, and the next leader may have been elected unseen.
	servedUntilThen := s.old.Handover == nil && s.CheckQuorum && len(c.Causes) == 1
	hasBeginning := since != 0 && (c.AtMost || servedUntilThen) || s.LogsConnections && (since != 0 || s.noticed != nil)
	hasEnd := s.LogsConnections || s.isDirect && s.next.Won.Kind == wording.BecameLeader
	if logtime.IsTime(c.End) && hasEnd && hasBeginning {
		c.WithoutLeader = logtime.Duration(max(c.End-max(cmp.Or(since, s.lastContact()), s.old.At), 0))
	}
}

// HasNoMajority reports whether so many members are without a leader or not running, when the logs end, that the others cannot have
// one. Raft's lines alone never prove that: they show neither all voters, nor what has become of a member since its last line.
func HasNoMajority(c *account.Cluster) bool {
	if !c.LogsConnections || len(c.Members) > 4*wording.MembersMax {
		return false
	}
	s := &situation{symptoms: newSymptoms(c), old: &account.Election{}, at: c.Last()}
	hasNone := func(m *account.Member) bool { return m.Last >= s.at-2*c.Timeout && m.OpenOutage() != nil }
	leaderless, down := lists.Count(c.ByName, hasNone), lists.Count(c.ByName, func(m *account.Member) bool { return !hasNone(m) && s.hasEndedForGood(m) })
	return leaderless > 0 && leaderless+down > 1 && c.Voters > 1 && c.Voters-leaderless-down <= c.Voters/2
}

// hasEndedForGood reports whether a member is not running when the logs end.
func (s *situation) hasEndedForGood(m *account.Member) bool {
	gone, _ := s.down(m, s.at)
	hasClosed := gone != nil && gone.Failure != trouble.WasReset && gone.Failure != trouble.OtherFailure
	return hasClosed || m.StoppedBy(s.at) != nil || s.refusesConnections(m, max(m.Last, s.at-15*s.Timeout))
}

// reactionMicrosMax is for how long after a change the old leader's lines may still explain it.
const reactionMicrosMax = 600 * logtime.Second

// symptoms are the lines of a cluster that may explain a change long before them.
type symptoms struct {
	*account.Cluster
	slowSyncs, refusals, connections []*fact.Fact
	removals                         []*fact.Tally
	showsProcesses                   bool
}

func newSymptoms(cluster *account.Cluster) *symptoms {
	c := &symptoms{Cluster: cluster, showsProcesses: account.First(cluster.Facts, wording.Started, wording.Crashed, wording.Disconnected) != nil}
	c.slowSyncs = lists.Filter(c.Facts, func(line *fact.Fact) bool { return line.Kind == wording.SlowSync })
	c.connections = lists.Filter(c.Facts, func(line *fact.Fact) bool { return line.Is(wording.Connected, wording.Disconnected) })
	c.refusals = lists.Filter(c.Facts, func(line *fact.Fact) bool {
		return line.Kind == wording.Unreachable && line.Failure == trouble.ConnectRefused
	})
	for _, m := range c.ByName {
		removals := lists.Filter(m.Tallies, func(t *fact.Tally) bool {
			return t.Trouble == trouble.RemovedPeer || t.Trouble == trouble.RemovedMember
		})
		c.removals = append(c.removals[:min(len(c.removals), fact.TalliesMax)], removals...)
	}
	return c
}

// situation is what is known about a change when its cause is looked for.
type situation struct {
	*symptoms
	// old is empty if no leader is known before, and then from is nil. next may be nil.
	old, next *account.Election
	from      *account.Member
	isDirect  bool
	// at is when the next leader took over at the latest, or the end of the logs.
	at int64
	// during has the lines of all members from the old leader's election until then, and members those that it may be about.
	during  []*fact.Fact
	members []*account.Member
	// noticed is the first sign that members had no leader, or nil.
	noticed *fact.Fact
	// reaction is what the old leader wrote from shortly before noticed on, until it followed the next leader.
	reaction []*fact.Fact
}

func (c *symptoms) situation(old, next *account.Election, at int64) *situation {
	s := &situation{symptoms: c, old: cmp.Or(old, &account.Election{}), next: next, at: at, members: c.ByName}
	if next != nil && next.Won.Coarse { // It may have been at the end of that second.
		s.at += logtime.Second - 1
	}
	if s.during = s.between(c.Facts, s.old.At, s.at); len(s.members) > wording.MembersMax { // They were not all members at one time.
		byMember := lists.GroupBy(s.during, func(line *fact.Fact) uint64 { return line.Member })
		s.members = lists.Map(byMember[:min(len(byMember), wording.MembersMax)], func(own []*fact.Fact) *account.Member { return c.Members[own[0].Member] })
	}
	if s.noticed = s.firstNotice(); old != nil {
		s.from, s.isDirect = c.Members[old.Leader], next != nil && c.Succeeds(old, next)
		s.reaction = s.reactionOfLeader()
	}
	return s
}

// between returns the facts from one time to another, as far as they are near the change. A short leadership has few.
func (s *situation) between(facts []*fact.Fact, from, to int64) []*fact.Fact {
	facts = account.Around(facts, from, s.at, to)
	if s.at-s.old.At < 2*s.Timeout {
		return facts[max(len(facts)-2*account.LaterMax, 0):]
	}
	return facts
}

// outageOf returns the line with which a member lost the old leader for good, or nil.
func (s *situation) outageOf(m *account.Member) *fact.Fact {
	o := m.OutageAt(s.at)
	if o == nil || o.Begin.At < s.old.At {
		return nil
	}
	foundItAgain := o.End != nil && o.End.Kind != wording.Missing && o.End.Term <= s.old.Term
	if cameBefore := o.Lost != s.old.Leader && account.TermBefore(o.Begin) < s.old.Term && o.Last.Term <= s.old.Term; foundItAgain || cameBefore {
		return nil
	}
	return o.Begin
}

// firstNotice returns the first of the outages that belong to the change. Those of the two leaders do. A member that has been alone
// for longer says nothing about the others.
func (s *situation) firstNotice() *fact.Fact {
	var ofLeaders int64
	begins := make([]*fact.Fact, 0, wording.MembersMax)
	for _, m := range s.members {
		if line := s.outageOf(m); line != nil {
			begins = append(begins, line)
			if m.ID == s.old.Leader || s.next != nil && m.ID == s.next.Leader {
				ofLeaders = min(cmp.Or(ofLeaders, line.At), line.At)
			}
		}
	}
	slices.SortStableFunc(begins, fact.ByTime)
	return lists.Find(begins, func(line *fact.Fact) bool { return line.At >= cmp.Or(ofLeaders, lists.Last(begins).At)-2*s.Timeout })
}

func (s *situation) reactionOfLeader() []*fact.Fact {
	lines, begin := s.between(s.from.Facts, max(s.noticedAt()-2*s.Timeout, s.old.At), s.at+reactionMicrosMax), 0
	for i, line := range lines {
		switch {
		case line == s.old.Won: // Lines before it may have the same time.
			begin = i + 1
		case line.Kind == wording.Missing && line.At > s.noticedAt(): // What follows need not be the reaction.
			return lines[begin:i]
		case s.next != nil && line.Term >= s.next.Term && (line.Is(wording.Found, wording.BecameLeader) || line.IsFromLeader()):
			return lines[begin : i+1]
		}
	}
	return lines[begin:]
}

func (s *situation) noticedAt() int64 { return cmp.Or(s.noticed, &fact.Fact{At: s.at}).At }

// lastContact estimates when followers heard from the leader for the last time: they wait between one and two election timeouts.
func (s *situation) lastContact() int64 { return s.noticedAt() - s.Timeout*3/2 }

// isSeenLater reports whether no line dates the election. A vote does, unless the request may have waited for the voter.
func (s *situation) isSeenLater() bool {
	if s.next.Won.Kind == wording.BecameLeader {
		return false
	}
	return lists.Find(s.between(s.Facts, s.next.Won.At-2*s.Timeout, s.at), func(line *fact.Fact) bool {
		if line.Term != s.next.Term || line.PreVote || !line.Is(wording.Granted, wording.Refused) {
			return false
		}
		o := s.Members[line.Member].OutageAt(line.At)
		wasAway := o != nil && o.Begin.At < line.At-3*s.Timeout/2 || s.restarted(s.Members[line.Member]) != nil
		return !wasAway && (line.Member != s.old.Leader || s.old.Handover != nil)
	}) == nil
}

// majorityStopped returns when the last line was written before so many members started again that the others were no majority, or 0.
// Those that found the old leader afterwards do not count.
func (s *situation) majorityStopped() int64 {
	var stopped map[uint64]int64
	for _, line := range s.during {
		if line.Kind == wording.Started && stopped[line.Member] == 0 {
			stopped = fact.Put(stopped, line.Member, line.Began())
		} else if line.Kind == wording.Found && line.Term == s.old.Term {
			delete(stopped, line.Member)
		}
	}
	if s.Voters-len(stopped) > s.Voters/2 {
		return 0
	}
	return slices.Max(slices.Collect(maps.Values(stopped)))
}

// logged reports whether a member's log covers the beginning of the change.
func (s *situation) logged(m *account.Member) bool {
	return m.First != 0 && m.First <= s.lastContact() && m.Last >= s.lastContact() && !m.HasGap(s.lastContact(), s.at)
}

// observed reports whether a follower was running and writing a log when the leader was lost.
func (s *situation) observed() bool {
	return slices.ContainsFunc(s.members, func(m *account.Member) bool {
		return m != s.from && s.logged(m) && m.Last >= s.lastContact()+s.Timeout && s.restarted(m) == nil
	})
}

// restarted returns the line with which a member has started again since the old leader was elected, or nil.
func (s *situation) restarted(m *account.Member) *fact.Fact {
	return account.First(s.between(m.Facts, s.old.At, s.at), wording.Started, wording.Restored)
}

// disconnected returns the line that reports that all connections to a member had ended and not come back at a time, or nil.
func (s *situation) disconnected(m *account.Member, at int64) (gone *fact.Fact) {
	for _, line := range s.between(s.connections, s.old.At, at) {
		switch {
		case line.Peer != m.ID || line.Failure == trouble.LocalStop:
		case line.Kind == wording.Connected:
			gone = nil
		case gone == nil || gone.Failure == trouble.OtherFailure && line.Failure != trouble.OtherFailure: // etcd 3.4 says why in a second line.
			gone = line
		}
	}
	return gone
}

// isShutdown reports whether a line is part of an orderly stop.
func isShutdown(line *fact.Fact) bool {
	return line.Is(wording.Signaled, wording.Closed) || line.Kind == wording.Disconnected && line.Failure == trouble.LocalStop
}

// down looks for signs that a member was not running at a time: others have lost their connections to it, and the next thing that it
// wrote, if anything, is that it had crashed or was starting. sign is that line.
func (s *situation) down(m *account.Member, at int64) (gone, sign *fact.Fact) {
	if !s.showsProcesses {
		return nil, nil
	}
	after := at
	if gone = s.disconnected(m, at+s.Timeout/10); gone != nil {
		after = gone.At - s.Timeout/20
	} else if s.noticed != nil {
		after = min(at, s.noticed.At) - s.Timeout
	}
	next := lists.Find(s.between(m.Facts, max(after, s.old.At), m.Last), func(line *fact.Fact) bool {
		return !isShutdown(line) && !line.Is(wording.Configured, wording.BecameFollower) // Raft also writes these when it starts.
	})
	wasRunning := next != nil && next.Kind != wording.Missing && m.First <= at && !m.HasGap(at, next.At)
	mayPrecedeLeader := gone == nil && s.old.At == 0 && next.Is(wording.Started) && next.At < m.First+logtime.Second
	switch {
	case next.Is(wording.Started, wording.Crashed) && !mayPrecedeLeader, next.Is(wording.Restored) && gone != nil:
		return cmp.Or(gone, s.disconnected(m, next.At)), next
	case wasRunning || gone == nil || gone.Failure.IsSilence():
		return nil, nil
	}
	return gone, nil
}

// refusesConnections reports whether a machine has answered since a time that nobody listens on a member's port.
func (s *situation) refusesConnections(m *account.Member, since int64) bool {
	isAboutIt := func(line *fact.Fact) bool { return line.Peer == m.ID }
	refusal := lists.Last(lists.Filter(s.between(s.refusals, since, s.at+reactionMicrosMax), isAboutIt))
	return refusal != nil && (s.next != nil || !slices.ContainsFunc(fact.Since(s.connections, refusal.At), isAboutIt))
}
