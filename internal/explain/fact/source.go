package fact

import (
	"bytes"
	"cmp"
	"maps"
	"math/bits"
	"path"
	"slices"
	"strings"
	"time"

	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logline"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Source is what one process wrote into a file. Files of several pods or hosts have a source for each.
type Source struct {
	File *File
	sourceKey
	Host string
	// Before is the previous source with the same origin, and part counts how often time has gone back; see sourceAfter.
	Before *Source
	part   int
	// Certain is set if a line shows that this is a log of etcd or TiKV, and format is that of such a line.
	Certain bool
	format  logline.Format
	// Program is the most exact one that a line shows. IsRust means that the IDs are decimal, and IsServer that not all lines are raft's.
	Program          trouble.Program
	IsRust, IsServer bool
	// IsEmbedders and IsEtcds are set if they are for any line; see wording.Match.
	IsEmbedders, IsEtcds bool
	// Info is set if there are lines of level info, such as those about elections. HasYear is set if a line states its year, and
	// HasZoneOffset if one has a time that is not in UTC.
	Info, HasYear, HasZoneOffset bool
	Lines                        int
	// term is that of the last line of raft.
	term uint64

	// Own has the facts, except that those of TiKV's peers are in peers.
	Own     stream
	Peers   map[[2]uint64]*stream // by region and peer
	tallies map[TallyKey]*Tally
	// Member is the ID in the lines, unless they are mixed: they have several. Name is the last name in them.
	Member uint64
	Mixed  bool
	// Owner is the ID that the account has for whoever wrote all of it, or 0.
	Owner uint64
	Name  string
	// PeerURLs belong to members, and URLNames are the names that a cluster was started with.
	PeerURLs      map[uint64]string
	URLNames      map[string]string
	Timeout, Beat time.Duration

	// last is the time of the last line, which need not be the newest one. rising counts how often time has gone forward in a row.
	last, First, Newest int64
	rising              int
	// LastSilence is the last one that a line other than a routine one has ended, as when it has been frozen.
	LastSilence Silence
	// paused is the time of the last line before the latest pause, or 0. The first lines of a process follow each other at once.
	paused int64
	// launch is the fact of a process that has not said yet that it is starting.
	launch *Fact
	// lastError and what it means: errors repeat.
	lastError   []byte
	lastTrouble *trouble.Trouble
	lastFailure trouble.Failure
}

// sourceKey keeps the lines of TiKV apart from those of PD, and the raft groups of another program from each other.
type sourceKey struct {
	origin, Group string
	IsTiKV        bool
}

// MoreExact returns the one of two programs that says more: PD and k3s also have the lines of etcd, and etcd has those of raft.
func MoreExact(a, b trouble.Program) trouble.Program {
	if a == trouble.OtherProgram || a == trouble.Etcd && b != trouble.OtherProgram {
		return b
	}
	return a
}

// MayHaveOldRaft reports whether the format is one that etcd 3.2 or a program of its time writes.
func (s *Source) MayHaveOldRaft() bool {
	return s.format == logline.Capnslog || s.format == logline.Logfmt || s.format == logline.Bare
}

// read keeps what matters of a line.
func (s *Source) read(m *wording.Match) {
	s.noteLogger(m)
	e := Fact{
		Kind: m.Kind, Source: s, Line: m.Line.Number, Offset: m.Offset, Coarse: m.Coarse, Untimed: m.At == 0, At: s.tick(m),
		Member: m.Number(wording.Member), Peer: m.Number(wording.Peer), Took: m.Duration(wording.Took),
	}
	if e.Member != 0 && e.Member != s.Member && !s.IsTiKV {
		s.noteMember(&e)
	}
	if m.Trouble != nil {
		s.count(&e, m)
	}
	if e.Kind != 0 && e.Kind <= wording.Launched && s.complete(&e, m) {
		s.keep(&e, m)
	}
	s.noteSettings(&e, m)
}

// noteLogger notes what a line shows about the program and how it logs.
func (s *Source) noteLogger(m *wording.Match) {
	s.Lines++
	if m.IsCertain && (m.Trouble != trouble.ClientErrors || bytes.HasPrefix(m.Logger, []byte("etcd"))) {
		s.format = m.Format
	}
	s.Certain, s.Program, s.IsRust = s.Certain || m.IsCertain, MoreExact(s.Program, m.Program), s.IsRust || m.IsRust
	s.IsEmbedders, s.IsEtcds = s.IsEmbedders || m.IsEmbedders, s.IsEtcds || m.IsEtcds
	s.IsServer = s.IsServer || m.IsKnown && m.IsCertain && !m.IsRafts()
	s.Info = s.Info || m.Level == logline.Info || m.Level == logline.Debug || m.Kind.IsRafts()
	s.HasYear, s.HasZoneOffset = s.HasYear || logtime.IsTime(m.At) && !m.NoYear, s.HasZoneOffset || m.Local
	// raft's own logger has whole seconds. A finer time around it may only repeat those, or the time of the line before.
	m.Coarse = m.Coarse || m.Format == logline.Standard && (m.At%logtime.Second == 0 || m.At == s.last)
}

// noteMember notes a line with another ID than the last one. It is the same member's if one ID is what a cut has left of the other.
func (s *Source) noteMember(e *Fact) {
	isEndOf := func(part, whole uint64) bool {
		return !s.Mixed && whole>>(4*wording.EtcdIDDigits) != 0 && whole&(1<<((bits.Len64(part)+3)&^3)-1) == part
	}
	switch {
	case s.Member == 0:
	case isEndOf(e.Member, s.Member):
		e.Member = s.Member
	case isEndOf(s.Member, e.Member):
		s.EachFact(func(old *Fact) { old.Member = e.Member })
		for _, t := range s.tallies {
			t.Member = e.Member
		}
	default:
		s.Mixed = true
	}
	s.Member = e.Member
}

// tick notes the time of a line and returns it. A line without one is as old as the line before it.
func (s *Source) tick(m *wording.Match) int64 {
	at := m.At
	switch {
	case !logtime.IsTime(at) && logtime.IsTime(s.last):
		return s.last
	case !logtime.IsTime(at):
		at = max(s.last, logtime.Second) + logtime.UntimedMicros
	case s.last != 0 && !logtime.IsTime(s.last): // The first lines had none.
		s.EachFact(func(e *Fact) { e.At = at })
		for _, t := range s.tallies {
			t.First, t.Last = at, at
		}
		s.First, s.last = 0, 0
	case m.Coarse && s.last > at && s.last < at+logtime.Second: // Without a fraction of a second, it is not older than the line before it.
		at = s.last
	}
	if s.last == 0 || at-s.last > logtime.Second/10 {
		s.paused = s.last
	}
	switch {
	case s.last == 0:
	case at < s.last-logtime.Second/10:
		s.rising = -2
	case at > s.last:
		s.rising++
		if at-s.last > logtime.Second && !isRoutine(m) {
			s.LastSilence = Silence{s.last, at}
		}
	}
	s.last, s.First, s.Newest = at, min(cmp.Or(s.First, at), at), max(s.Newest, at)
	return at
}

func isRoutine(m *wording.Match) bool {
	return m.Level == logline.Info && m.Kind == 0 && m.Trouble == nil && !bytes.HasPrefix(m.Message, []byte("trace["))
}

// EachFact visits the facts and the samples of the tallies.
func (s *Source) EachFact(visit func(*Fact)) {
	for _, stream := range slices.AppendSeq([]*stream{&s.Own}, maps.Values(s.Peers)) {
		for _, e := range stream.Facts {
			visit(e)
		}
	}
	for _, t := range s.tallies {
		for _, e := range t.samples() {
			visit(e)
		}
	}
}

// noteSettings notes what a line says about the names and timeouts of the member and its cluster.
func (s *Source) noteSettings(e *Fact, m *wording.Match) {
	s.Timeout, s.Beat = max(s.Timeout, m.Duration(wording.Timeout)), max(s.Beat, m.Duration(wording.Heartbeat))
	if name := m.Values[wording.Name]; len(name) > 0 {
		if name, _, _ = bytes.Cut(bytes.TrimPrefix(name, []byte("{Name:")), []byte(" ClientURLs")); string(name) != s.Name {
			s.Name = prose.PlainName(name)
		}
		if s.Name != "" && !s.IsTiKV {
			s.add(&s.Own, Fact{Kind: wording.Named, At: e.At, Member: e.Member, Source: s, Text: s.Name})
		}
	}
	switch m.Kind {
	case wording.Located:
		if url := bytes.Trim(m.Values[wording.List], `["] `); e.Peer != 0 && len(s.PeerURLs) < 4*wording.MembersMax {
			url, _, _ = bytes.Cut(url, []byte(`"`))
			s.PeerURLs = Put(s.PeerURLs, e.Peer, prose.PlainName(url))
		}
	case wording.Started, wording.Listed:
		for pair := range bytes.SplitSeq(m.Values[wording.List], []byte(",")) {
			if name, url, ok := bytes.Cut(pair, []byte("=")); ok && len(s.URLNames) < 4*wording.MembersMax {
				s.URLNames = Put(s.URLNames, prose.PlainName(url), prose.PlainName(name))
			}
		}
	}
}

// Put adds to a map that may be nil, and returns it.
func Put[K comparable, V any](m map[K]V, key K, value V) map[K]V {
	if m == nil {
		m = map[K]V{}
	}
	m[key] = value
	return m
}

// keep adds the facts of a line.
func (s *Source) keep(e *Fact, m *wording.Match) {
	to := &s.Own
	if s.IsTiKV && (e.Kind.IsRafts() || e.Kind == wording.Closed) {
		key := [2]uint64{m.Number(wording.Region), e.Member}
		if to = s.Peers[key]; to == nil && e.Member != 0 {
			to = &stream{}
			s.Peers = Put(s.Peers, key, to)
			s.File.logs.Kept += 2 * factBytes // with its cluster
		}
	} else if s.IsTiKV {
		e.Member = 0
	}
	if to == nil || to.repeats(e) {
		return
	}
	switch e.Text = m.Quote(); {
	case e.Kind == wording.Started && s.launch != nil && e.At-s.launch.At < 10*logtime.Second:
		s.launch.Line, s.launch.Offset, s.launch.Text = e.Line, e.Offset, e.Text
		s.launch = nil
	case e.Is(wording.Started, wording.Launched):
		e.Kind, e.Took = wording.Started, logtime.Duration(s.last-s.paused)
		if s.add(to, *e); m.Kind == wording.Launched {
			s.launch = to.Facts[len(to.Facts)-1]
		}
	case e.Kind == wording.Requested && e.Peer == 0:
		for _, e.Peer = range m.IDs("") {
			s.add(to, *e)
		}
	default:
		s.add(to, *e)
	}
}

// complete sets the other values of a fact, and reports whether the line says enough for one.
func (s *Source) complete(e *Fact, m *wording.Match) bool {
	e.Term, e.Before, e.Vote = m.Number(wording.Term), m.Number(wording.Before)+m.Number(wording.OwnTerm), m.Number(wording.Voted)
	e.LastLog = [2]uint64{m.Number(wording.LogTerm), m.Number(wording.LogIndex)}
	e.OwnLog = [2]uint64{m.Number(wording.OwnLogTerm), m.Number(wording.OwnLogIndex)}
	e.Message, e.PreVote = m.MessageType(), e.Kind != wording.HigherTerm && bytes.Contains(m.Values[wording.Type], []byte("Pre"))
	// A term that has lost digits is lower than those before it.
	if m.MayBeCut && e.Term != 0 && e.Term < max(s.term, e.LastLog[0], m.Number(wording.OwnTerm)) {
		return false
	}
	switch s.term = cmp.Or(e.Term, s.term); e.Kind {
	case wording.Restored:
		const splitTerm = 5 // A region that a split has made begins with this term.
		e.Empty = e.Term == 0 && e.OwnLog[1] == 0 || s.IsTiKV && e.Term == splitTerm
	case wording.Campaigned:
		e.Campaigns = 1
	case wording.Requested:
		e.OwnLog = e.LastLog
	case wording.Answered:
		e.Rejected = m.IsRejection()
	case wording.Configured: // (1 2) learners=(3) in Go, and Configuration { voters: {11, 12} }, … in Rust
		if e.Config = (&configuration{m.IDs("("), m.IDs("learners=(")}); m.IsRust {
			e.Config = &configuration{m.IDs("voters: {"), m.IDs("learners: {")}
		}
	case wording.Disconnected: // Only the reader of a stream logs an error.
		return e.Peer != 0 && (m.Trouble == nil || m.Values[wording.Error] != nil)
	}
	return e.Peer != 0 || !e.Is(wording.Found, wording.Lost, wording.Granted, wording.Refused, wording.Ignored, wording.Answered,
		wording.HigherTerm, wording.LowerTerm, wording.ToldToCampaign, wording.Connected, wording.Unreachable, wording.Removed)
}

// Move adds to all times of a source.
func (s *Source) Move(by int64) {
	s.First, s.Newest, s.LastSilence = s.First+by, s.Newest+by, Silence{s.LastSilence.From + by, s.LastSilence.To + by}
	s.EachFact(func(e *Fact) { e.At += by })
	for _, t := range s.tallies {
		t.First, t.Last = t.First+by, t.Last+by
	}
}

// SortedTallies returns the tallies, the oldest first.
func (s *Source) SortedTallies() []*Tally {
	return slices.SortedFunc(maps.Values(s.tallies), func(a, b *Tally) int {
		return cmp.Or(cmp.Compare(a.First, b.First), cmp.Compare(a.Earliest.Line, b.Earliest.Line), cmp.Compare(a.Subject, b.Subject))
	})
}

// Writer is the same for sources that the same process has probably written.
func (s *Source) Writer() string {
	if s.origin != "" {
		return "origin " + s.origin
	}
	folder, name := path.Split(strings.ReplaceAll(s.File.Name, `\`, "/"))
	name, _, _ = strings.Cut(name, ".log") // Rotated files have more after it.
	if name == "current" || name == "previous" || strings.HasSuffix(folder, "/etcd/") && strings.Trim(name, "0123456789") == "" {
		name = "" // The folder has the logs of one container.
	}
	return "file " + folder + name
}

// Attribute finds the member for facts that do not name it: the one that wrote the lines around them. If lines of several members are
// mixed, that cannot be known.
func (s *Source) Attribute() {
	s.Own.Facts = slices.DeleteFunc(s.Own.Facts, func(e *Fact) bool { return s.Mixed && e.Member == 0 && e.Kind.IsRafts() })
	facts := s.Own.InOrder()
	seen, current := map[uint64]bool{}, uint64(0)
	for _, e := range facts {
		if e.Member != 0 && e.Member != current {
			if seen[e.Member] {
				return
			}
			current, seen[e.Member] = e.Member, true
		}
	}
	previous, waiting := s.Member*uint64(lists.OneIf(!s.Mixed)), 0
	for i, e := range facts {
		if e.Kind == wording.Started && len(seen) > 1 {
			previous = 0
		}
		for previous = cmp.Or(e.Member, previous); previous != 0 && waiting <= i; waiting++ {
			facts[waiting].Member = previous
		}
	}
}
