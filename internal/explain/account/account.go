// Package account has what is known of each member and election.
package account

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Account is what all files together show of each cluster.
type Account struct {
	*fact.Files
	Sources  []*fact.Source // those of etcd and TiKV
	Clusters []*Cluster
	Stores   []*Member // of TiKV
	Names    map[uint64]string
	Clock    logtime.Clock
	Timeout  time.Duration // the longest election timeout in the logs, or 0
	Beat     time.Duration // the heartbeat interval in the logs, or 0
}

// New takes over the facts of files that have been read to their end.
func New(files *fact.Files) *Account {
	l := &Account{Files: files}
	l.collectSources()
	l.Clusters = append(l.etcdClusters(), l.tikvClusters()...)
	for _, c := range l.Clusters {
		c.prepare()
	}
	return l
}

// Writers returns the members and stores that have a log.
func (l *Account) Writers() (all []*Member) {
	for _, c := range l.Clusters {
		all = append(all, lists.Filter(c.ByName, func(m *Member) bool { return m.Store == nil && (m.HasLog() || len(m.Tallies) > 0) })...)
	}
	return append(all, l.Stores...)
}

// Evidence is a line of a log.
type Evidence struct {
	File   string
	Line   int
	At     int64 // in microseconds since 1970, by the clock that most members agree on
	Member string
	Text   string

	Writer *Member // or nil
	Fact   *fact.Fact
}

// Time returns the time of the line, or "". It has milliseconds only if the line has them.
func (e Evidence) Time(clock logtime.Clock) string {
	if e.Fact != nil && e.Fact.Coarse {
		return clock.Time(e.At).String()
	}
	return clock.Precise(e.At)
}

// Evidence returns lines in order of time, each once. Those that are nil are left out.
func (c *Cluster) Evidence(lines ...*fact.Fact) []Evidence {
	lines = slices.DeleteFunc(lines, func(e *fact.Fact) bool { return e == nil })
	slices.SortStableFunc(lines, func(a, b *fact.Fact) int {
		return cmp.Or(fact.ByTime(a, b), cmp.Compare(a.Source.File.Name, b.Source.File.Name), a.Line-b.Line)
	})
	lines = slices.CompactFunc(lines, func(a, b *fact.Fact) bool { return a.Source == b.Source && a.Line == b.Line && a.Text == b.Text })
	return lists.Map(lines, func(e *fact.Fact) Evidence {
		m := cmp.Or(c.Members[e.Member], c.Members[e.Source.Owner])
		if m == nil {
			m = cmp.Or(lists.Find(c.ByName, func(peer *Member) bool { return peer.Store != nil && peer.Store.ID == e.Source.Owner }), &Member{}).Store
		}
		return Evidence{File: e.Source.File.Name, Line: e.Line, At: e.At, Member: cmp.Or(m, &Member{}).Name, Text: e.Text, Writer: m, Fact: e}
	})
}

// Encode returns the line for the page.
func (e *Evidence) Encode() *etcdpb.Evidence {
	return &etcdpb.Evidence{File: strings.ToValidUTF8(e.File, "\uFFFD"), Line: uint64(e.Line), Offset: uint64(e.Fact.Offset), Text: e.Quote()}
}

// Quote returns the text with names in place of IDs. It begins with the member that wrote it, if that has a name or an ID.
func (e *Evidence) Quote() string {
	if e.Writer == nil {
		return e.Text
	}
	line, name := e.Writer.Cluster.Named(e.Text), e.Writer.Name
	if e.Fact.Source.IsRust {
		name = e.Writer.Called
	}
	isNameless := e.Writer.Anonymous && (strings.HasPrefix(name, "the ") || strings.HasPrefix(name, "a "))
	if isNameless || strings.HasPrefix(line, name+" ") || strings.HasPrefix(line, "raft.node: ") {
		return line
	}
	return name + ": " + line
}

// HasPassed reports whether lines are about something that healthy members log for a moment, and that has ended.
func (m *Member) HasPassed(t *fact.Tally) bool {
	// Members may fail to reach each other for briefMicros, as they do whenever one starts.
	const briefMicros, nearMicros, fewMax = 30 * logtime.Second, 5 * logtime.Second, 20
	logs := func(from, to int64, peer uint64, kinds ...wording.Kind) bool {
		later := fact.Since(m.Facts, from)
		return slices.ContainsFunc(later[:min(len(later), LaterMax)], func(e *fact.Fact) bool {
			return e.At <= to && slices.Contains(kinds, e.Kind) && (peer == 0 || e.Peer == peer)
		})
	}
	isBrief, end := t.Last-t.First <= briefMicros || t.Count <= fewMax, t.Last-logtime.Second/10
	switch t.Trouble.Passes {
	case trouble.UntilConnected:
		wasConnected := t.Trouble == trouble.DroppedMessages && t.Failure != trouble.Inactive
		return isBrief && !wasConnected && logs(end, m.Last, t.Peer, wording.Connected, wording.Removed)
	case trouble.UntilLeaderFound:
		return isBrief && logs(end, m.Last, 0, wording.Found, wording.BecameLeader)
	case trouble.AtReplay:
		return logs(t.Last-nearMicros, t.Last, 0, wording.Restored)
	case trouble.AtStartOrStop:
		return t.Last-t.First < nearMicros &&
			logs(t.First-nearMicros, t.Last+nearMicros, 0, wording.Signaled, wording.Closed, wording.Started, wording.Configured)
	}
	return false
}

// defaultTimeouts are the election timeouts that are not etcd's one second.
var defaultTimeouts = map[trouble.Program]time.Duration{trouble.PD: 3 * time.Second, trouble.TiKV: 10 * time.Second}

// Cluster is a set of members that mention each other, or a region of TiKV.
type Cluster struct {
	Program   trouble.Program
	Region    uint64
	Members   map[uint64]*Member
	ByName    []*Member
	Facts     []*fact.Fact // of all members, by the common clock
	Histories []*History
	// Voters is how many the last configuration has, or else how many members the lines mention.
	Voters  int
	Timeout int64
	// PreVote and CheckQuorum are set if these options of raft are known to be on.
	PreVote, CheckQuorum bool
	// LogsConnections: the logs say when connections begin and end. Those of other programs do not, nor do logs that have been filtered.
	LogsConnections bool
	// Contradiction has two lines that cannot be from one raft group, or is nil. If there are such lines, those of raft are left out.
	Contradiction []*fact.Fact
	group         string // of a program with several; see wording.Match
}

func (c *Cluster) add(members ...*Member) {
	for _, m := range members {
		if c.Members[m.ID] == nil {
			c.Members, c.ByName, m.Cluster = fact.Put(c.Members, m.ID, m), append(c.ByName, m), c
		}
	}
}

// sortFacts also removes the lines that are in two files. It reports whether they were in order: if not, those with the same time may not be.
func (m *Member) sortFacts() (wereInOrder bool) {
	wereInOrder = slices.IsSortedFunc(m.Facts, func(next, line *fact.Fact) int {
		return -lists.OneIf(next.Source == line.Source && next.At < line.At-logtime.Second/20)
	})
	slices.SortStableFunc(m.Facts, fact.ByTime)
	if dated := fact.Since(m.Facts, logtime.FirstTime); len(dated) > 0 && len(dated) < len(m.Facts) { // Any place among these would be a guess.
		m.Facts, m.First = dated, dated[0].Source.First
	}
	if slices.ContainsFunc(m.Facts, func(line *fact.Fact) bool { return line.Source != m.Facts[0].Source }) {
		sources := map[[3]any]*fact.Source{}
		m.Facts = slices.DeleteFunc(m.Facts, func(line *fact.Fact) bool {
			key := [3]any{line.At, line.Peer, line.Text}
			sources[key] = cmp.Or(sources[key], line.Source)
			return sources[key] != line.Source
		})
	}
	return wereInOrder
}

// History returns the elections of the cluster as it is when the logs end.
func (c *Cluster) History() *History { return c.Histories[len(c.Histories)-1] }

func compareMembers(a, b *Member) int {
	if a.Cluster.Program == trouble.TiKV {
		return cmp.Compare(a.ID, b.ID)
	}
	return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.ID, b.ID))
}

// prepare puts the facts of all members on one clock, and derives what they prove.
func (c *Cluster) prepare() {
	slices.SortFunc(c.ByName, compareMembers)
	for _, m := range c.ByName {
		if m.sortFacts() && c.Program != trouble.TiKV { // Its logger drops lines when it is busy.
			m.markGaps()
		}
		m.dropUnprovenLeaders()
	}
	c.dropMixedGroups()
	for _, m := range c.ByName {
		if len(m.Facts) > 0 {
			m.First, m.Last = min(cmp.Or(m.First, m.Facts[0].At), m.Facts[0].At), max(m.Last, lists.Last(m.Facts).At)
		}
		m.deriveStates()
		m.deriveOutages()
	}
	c.alignClocks()
	c.Facts = mergeFacts(c.ByName)
	c.readSettings()
	c.deriveElections()
}

// readSettings notes how the cluster is configured, and what its logs would show.
func (c *Cluster) readSettings() {
	c.Voters, c.CheckQuorum = len(c.Members), c.Program != trouble.OtherProgram
	for _, line := range c.Facts {
		c.PreVote, c.CheckQuorum = c.PreVote || line.PreVote, c.CheckQuorum || line.Is(wording.Ignored, wording.SteppedDown)
		c.LogsConnections = c.LogsConnections || line.Is(wording.Disconnected, wording.Connected, wording.Unreachable)
		if line.Kind == wording.Configured {
			c.Voters = cmp.Or(len(line.Config.Voters), c.Voters)
		} else if !line.PreVote && line.Is(wording.HigherTerm, wording.Answered) {
			c.Members[line.Peer].markGapAtEnd(line)
		}
	}
}

// So many facts before and after a moment may explain it. The time for an explanation must not grow with the logs.
const earlierMax, LaterMax = 3000, 300

// Around returns the facts from one time to another, as far as they are near a moment.
func Around(facts []*fact.Fact, from, moment, to int64) []*fact.Fact {
	i := len(facts) - len(fact.Since(facts, moment+1))
	return Between(facts[max(i-earlierMax, 0):min(i+LaterMax, len(facts))], from, to)
}

// Between returns the facts from one time to another.
func Between(facts []*fact.Fact, from, to int64) []*fact.Fact {
	facts = fact.Since(facts, from)
	return facts[:len(facts)-len(fact.Since(facts, to+1))]
}

// mergeFacts returns the facts of members in order of time, and else in that of the members.
func mergeFacts(members []*Member) []*fact.Fact {
	if len(members) == 1 {
		return members[0].Facts
	}
	a, b := mergeFacts(members[:len(members)/2]), mergeFacts(members[len(members)/2:])
	merged := make([]*fact.Fact, 0, len(a)+len(b))
	for len(a) > 0 && len(b) > 0 {
		if b[0].At < a[0].At {
			merged, b = append(merged, b[0]), b[1:]
		} else {
			merged, a = append(merged, a[0]), a[1:]
		}
	}
	return append(append(merged, a...), b...)
}

// Last returns the time of the last line.
func (c *Cluster) Last() int64 {
	return slices.Max(lists.Map(c.ByName, func(m *Member) int64 { return m.Last }))
}

// First returns the first of some lines that has one of the kinds, or nil.
func First(lines []*fact.Fact, kinds ...wording.Kind) *fact.Fact {
	return lists.Find(lines, func(line *fact.Fact) bool { return line.Is(kinds...) })
}

// Named replaces the IDs of members by their names.
func (c *Cluster) Named(text string) string {
	return etcdID.ReplaceAllStringFunc(text, func(hex string) string {
		if id, _ := strconv.ParseUint(hex, 16, 64); c.Members[id] != nil && !c.Members[id].Anonymous {
			return c.Members[id].Name
		}
		return hex
	})
}

var etcdID = regexp.MustCompile(`[0-9a-f]{8,16}`)

// move corrects the times of a member whose clock is off.
func (m *Member) move(by int64) {
	for _, e := range m.Facts {
		e.At += by
	}
	for _, t := range m.Tallies {
		t.Move(by)
	}
	m.Shift, m.First, m.Last = by, m.First+by, m.Last+by
}

// lags has for two members by how much the clock of the second one is at least behind that of the first.
type lags map[[2]uint64]int64

func (l lags) raise(a, b uint64, lag int64) {
	if old, known := l[[2]uint64{a, b}]; a != b && (!known || lag > old) {
		l[[2]uint64{a, b}] = lag
	}
}

// measureLags uses one rule: nobody gets a message of a term before its sender has entered that term. A member enters each term once, so
// the rule holds however messages are delayed or repeated, and wherever the logs begin. Pre-votes do not have their sender's term.
func measureLags(members []*Member) lags {
	entered, l := map[[2]uint64]int64{}, lags{}
	facts := lists.Filter(mergeFacts(members), func(e *fact.Fact) bool { return !e.PreVote && !e.Untimed })
	for _, e := range facts { // A member in term 0 may have lost its data, and enters a term again.
		if key := [2]uint64{e.Member, e.Term}; e.Is(wording.BecameCandidate, wording.Requested) || e.Kind == wording.HigherTerm && e.Before != 0 {
			entered[key] = cmp.Or(entered[key], e.At)
		}
	}
	for _, e := range facts {
		isReceived := e.Is(wording.Granted, wording.Refused, wording.Answered, wording.HigherTerm, wording.LowerTerm, wording.Found)
		if key := [2]uint64{e.Peer, e.Term}; isReceived && entered[key] != 0 {
			l.raise(e.Peer, e.Member, entered[key]-e.At-logtime.Second*int64(lists.OneIf(e.Coarse)))
		}
	}
	for _, via := range members {
		for pair, first := range maps.Clone(l) {
			for _, b := range members {
				if second, known := l[[2]uint64{via.ID, b.ID}]; known && pair[1] == via.ID {
					l.raise(pair[0], b.ID, first+second)
				}
			}
		}
	}
	return l
}

// behind returns by how much the clock of b is behind that of a, or 0 if the lines do not show that it is. A message that seems late may
// have waited, so it only counts if it is late by whole time zones.
func (l lags) behind(a, b *Member) int64 {
	const tolerance, slowest, zone = logtime.Second / 20, 5 * logtime.Second, 30 * 60 * logtime.Second
	least, hasLeast := l[[2]uint64{a.ID, b.ID}]
	back, hasMost := l[[2]uint64{b.ID, a.ID}]
	most := -back
	switch zones, isWhole := most-most%zone, most >= zone && most%zone < slowest; {
	case isWhole && (!hasLeast || least > 0 && least <= zones):
		return zones
	case least > tolerance && hasMost && most < least+slowest:
		return (least + most) / 2 * int64(lists.OneIf(most > 0)) // If each seems behind the other, no one difference fits.
	case least > tolerance:
		return least
	}
	return 0
}

// alignClocks computes how far each clock is off. Those that may be right are left alone; the others follow the majority.
func (c *Cluster) alignClocks() {
	members := slices.DeleteFunc(slices.Clone(c.ByName), func(m *Member) bool { return len(m.Facts) == 0 || !logtime.IsTime(m.First) })
	if len(members) < 2 || c.Program == trouble.TiKV || len(members) > wording.MembersMax {
		return
	}
	l := measureLags(members)
	dissent := func(m *Member) int {
		return lists.Count(members, func(other *Member) bool { return l.behind(m, other) != l.behind(other, m) })
	}
	reference := slices.MinFunc(members, func(a, b *Member) int { return dissent(a) - dissent(b) })
	for _, m := range members {
		m.move(l.behind(reference, m) - l.behind(m, reference))
	}
}
