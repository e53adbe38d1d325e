// Package fact keeps what lines say, as far as it can matter. Memory grows with what happened, and not with the size of the files.
package fact

import (
	"bytes"
	"cmp"
	"slices"
	"sort"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logline"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/prose"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Fact is a line that may help to explain a change of leader, or that is evidence of a trouble.
type Fact struct {
	Kind    wording.Kind
	Failure trouble.Failure
	// PreVote is set if a vote is only asked for in advance, and Rejected if an answer says no.
	PreVote, Rejected bool
	// Empty is set if a member starts without a log of its own.
	Empty bool
	// Coarse means that the line has whole seconds only, and Untimed that it has no time: At is then that of a line near it.
	Coarse, Untimed bool
	// Thinned means that the member's facts before this one were not kept; see stream.thin.
	Thinned bool
	Message sessionpb.MessageType
	// Campaigns is how many times the member began to campaign in this line and in those before it that were not kept.
	Campaigns int32
	// At is in microseconds since 1970, and member's clock until the clocks are aligned.
	At int64
	// Member wrote the line, or is 0 if the line does not say.
	Member, Peer, Term uint64
	// Before is the leader that peer replaced, or the member's own term when a message came with another one.
	Before uint64
	// Vote is for whom a member that is asked had already voted in its term, or 0.
	Vote uint64
	// LastLog identifies the last entry of the log of a candidate: its term and index. OwnLog is that of the member.
	LastLog, OwnLog [2]uint64
	Config          *configuration
	Took            time.Duration
	Source          *Source
	Line            int
	Offset          int64 // where the line begins in the file
	Text            string
}

type configuration struct{ Voters, Learners []uint64 }

// Is reports whether a fact has one of some kinds. Nil has none.
func (e *Fact) Is(kinds ...wording.Kind) bool { return e != nil && slices.Contains(kinds, e.Kind) }

// IsVote reports whether a message asks for a vote.
func (e *Fact) IsVote() bool { return e.Message == sessionpb.MessageType_MESSAGE_TYPE_VOTE }

// IsResponse reports whether a message answers a heartbeat or an entry: the member that gets it was leading.
func (e *Fact) IsResponse() bool {
	return e.Message == sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE || e.Message == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE
}

// IsFromLeader reports whether only a leader sends a message.
func (e *Fact) IsFromLeader() bool {
	return e.Message == sessionpb.MessageType_MESSAGE_TYPE_APPEND || e.Message == sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT ||
		e.Message == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT
}

// IsNewRole reports whether the member says what it has become.
func (e *Fact) IsNewRole() bool { return e.Kind >= wording.BecamePre && e.Kind <= wording.BecameLeader }

// Began returns when the wait, the pause or the gap began that ends with a fact.
func (e *Fact) Began() int64 { return e.At - e.Took.Microseconds() }

// ByTime orders facts.
func ByTime(a, b *Fact) int { return cmp.Compare(a.At, b.At) }

// IsBehind reports whether the log of a candidate is behind that of a voter.
func (e *Fact) IsBehind() bool { return slices.Compare(e.LastLog[:], e.OwnLog[:]) < 0 }

// Silence is a time in which a process wrote no line.
type Silence struct{ From, To int64 }

// EachID visits the members that a fact mentions, among them its writer.
func (e *Fact) EachID(visit func(id uint64)) {
	for _, id := range [...]uint64{e.Member, e.Peer, e.Vote, e.Before * uint64(lists.OneIf(e.Kind == wording.Found))} {
		if id != 0 {
			visit(id)
		}
	}
	for i := 0; e.Config != nil && i < len(e.Config.Voters); i++ {
		visit(e.Config.Voters[i])
	}
}

// Since returns the facts from a time on.
func Since(facts []*Fact, at int64) []*Fact {
	return facts[sort.Search(len(facts), func(i int) bool { return facts[i].At >= at }):]
}

// stream has the facts of a member, or of several whose lines are mixed.
type stream struct {
	Facts []*Fact
	// plain is how many facts at the end change neither the leader nor the process.
	plain int
}

// repeats reports whether a warning says nothing that one within the last second has not said.
func (s *stream) repeats(e *Fact) bool {
	if e.Kind != wording.LateBeat && e.Kind != wording.SlowSync && e.Kind != wording.Unreachable {
		return false
	}
	return slices.ContainsFunc(s.Facts[max(len(s.Facts)-4, 0):], func(old *Fact) bool {
		isAlike := old.Kind == e.Kind && old.Member == e.Member && old.Peer == e.Peer && old.Failure == e.Failure
		return isAlike && old.Term == e.Term && old.Took >= e.Took && uint64(e.At-old.At) < uint64(logtime.Second)
	})
}

func (s *Source) add(to *stream, e Fact) {
	to.Facts = append(to.Facts, &e)
	s.File.logs.Kept += e.size()
	if to.plain++; e.ChangesLeaderOrProcess() {
		to.plain, s.File.keptAt = 0, e.Offset
	}
	margin := marginFacts
	if to != &s.Own {
		margin = peerMarginFacts
	}
	if to.plain > 3*margin {
		s.File.logs.Kept -= to.thin(margin)
	}
}

func (e *Fact) size() int64 {
	config := cmp.Or(e.Config, &configuration{})
	return int64(factBytes + len(e.Text) + 8*(len(config.Voters)+len(config.Learners)))
}

// So many facts after and before each change of leader or process are kept, of a member and of a peer of TiKV.
const marginFacts, peerMarginFacts = 200, 16

// ChangesLeaderOrProcess reports whether a fact changes who leads or who runs.
func (e *Fact) ChangesLeaderOrProcess() bool {
	return e.Kind == wording.HigherTerm && e.IsFromLeader() || e.Is(wording.Restored, wording.BecameLeader, wording.Found, wording.Lost,
		wording.SteppedDown, wording.ToldToCampaign, wording.Transferring, wording.Started, wording.Signaled, wording.Crashed, wording.Removed)
}

// thin forgets facts that are far from any change, such as those of a member that campaigns in vain for days. The last one of each
// member stands for the others. It returns how many bytes that has saved.
func (s *stream) thin(margin int) (saved int64) {
	begin, end := len(s.Facts)-s.plain+margin, len(s.Facts)-margin
	keyOf := func(e *Fact) [2]uint64 { return [2]uint64{e.Member, uint64(lists.OneIf(e.Kind == wording.Named))} }
	last := map[[2]uint64]*Fact{}
	for _, e := range s.Facts[begin:end] {
		if old := last[keyOf(e)]; old != nil {
			e.Campaigns, e.Thinned = e.Campaigns+old.Campaigns, true
			saved += old.size()
		}
		last[keyOf(e)] = e
	}
	kept := slices.DeleteFunc(s.Facts[begin:end], func(e *Fact) bool { return last[keyOf(e)] != e })
	s.Facts = slices.Delete(s.Facts, begin+len(kept), end)
	if s.plain = 2*margin + len(kept); len(kept) > margin/2 {
		s.plain = margin // Each has another member, so trying again would save nothing.
	}
	return saved
}

// InOrder returns the facts with the oldest first, also if the file began with the newest line.
func (s *stream) InOrder() []*Fact {
	if n := len(s.Facts); n == 0 || s.Facts[0].At <= s.Facts[n-1].At {
		return s.Facts
	}
	last, rising := map[uint64]int64{}, 0 // The logs of several members may follow each other in any order.
	for _, e := range s.Facts {
		rising += cmp.Compare(e.At, cmp.Or(last[e.Member], e.At))
		last[e.Member] = e.At
	}
	if rising < 0 {
		slices.Reverse(s.Facts)
	}
	return s.Facts
}

// TallyKey is what lines must have in common to be counted together.
type TallyKey struct {
	Trouble *trouble.Trouble
	Failure trouble.Failure
	// Member has written the lines, or is 0 if they do not say. Peer and Subject are what they are about.
	Member, Peer uint64
	Subject      string
}

// Tally counts the lines about a trouble, and keeps a few as evidence.
type Tally struct {
	TallyKey
	Count       int
	First, Last int64
	// Latest is at most a second older than the last line.
	Earliest, Worst, Latest *Fact
	Regions                 map[uint64]bool
}

// TalliesMax is how many tallies a source has before further peers and subjects are counted together.
const TalliesMax = 500

// samples returns the lines that are kept.
func (t *Tally) samples() []*Fact { return slices.Compact([]*Fact{t.Earliest, t.Worst, t.Latest}) }

// SampleIn returns the worst of the kept lines from a period. If none is, but the lines are so frequent that some must be, it returns
// the worst of all. Otherwise, it returns nil.
func (t *Tally) SampleIn(from, to int64) *Fact {
	if e := lists.Find([]*Fact{t.Worst, t.Latest, t.Earliest}, func(e *Fact) bool { return e.At >= from && e.Began() <= to }); e != nil {
		return e
	}
	if t.First <= to && t.Last >= from && (t.Last-t.First)/int64(t.Count) <= min(to-from, 10*logtime.Second) {
		return t.Worst
	}
	return nil
}

// errorOf says what the error in a line means. The message of a crash or of an unknown warning may be one, too.
func (s *Source) errorOf(m *wording.Match) (t *trouble.Trouble, failure trouble.Failure) {
	texts := [][]byte{nil, m.Values[wording.Error]}
	if !m.IsKnown || m.Trouble == trouble.Crash {
		texts[0] = m.Message
	}
	for _, text := range texts {
		if t != nil || len(text) == 0 {
			continue
		}
		if !bytes.Equal(text, s.lastError) {
			s.lastTrouble, s.lastFailure = trouble.OfError(text)
			s.lastError = append(s.lastError[:0], text[:min(len(text), prose.TextBytesMax)]...)
		}
		t, failure = s.lastTrouble, s.lastFailure
	}
	if t == nil && m.Kind == wording.Crashed {
		t = trouble.OfFatalError(slices.Concat(texts...))
	}
	return t, failure
}

// classify sets the failure of a fact, and returns with which lines it is counted. The key has no trouble if it is not counted.
func (s *Source) classify(e *Fact, m *wording.Match) (key TallyKey, subject []byte) {
	key, subject = TallyKey{Trouble: m.Trouble, Member: e.Member, Peer: e.Peer}, m.Values[wording.Subject]
	var shown *trouble.Trouble
	switch shown, e.Failure = s.errorOf(m); {
	case m.Level == logline.Debug: // At that level, etcd logs each request as it does a slow one.
		key.Trouble = nil
	case m.Trouble == trouble.ClientErrors && shown != nil && !shown.ReachesClients && !shown.IsTLS: // It may be the client's own fault.
	case shown != nil:
		key.Trouble = shown
	case m.Trouble == trouble.UnreachablePeer:
		if key.Failure = e.Failure; e.Failure == trouble.LocalStop || m.Kind == wording.Disconnected && m.Values[wording.Error] == nil {
			key.Trouble = nil
		}
	case m.Trouble == trouble.DroppedMessages && string(m.Values[wording.Vote]) == "false":
		key.Failure = trouble.Inactive
	case m.Trouble == trouble.Addition && string(m.Values[wording.Vote]) == "true": // A learner does not count for a majority.
		key.Trouble = nil
	case m.Trouble == trouble.OtherWarnings:
		subject = gist(m.Message)
	}
	if m.Trouble == trouble.RejectedConnections { // The port is another one each time.
		subject = bytes.Trim(subject[:max(bytes.LastIndexByte(subject, ':'), 0)], "[]")
	}
	return key, subject
}

// count adds a line about a trouble to its tally.
func (s *Source) count(e *Fact, m *wording.Match) {
	key, subject := s.classify(e, m)
	var reason *Fact
	if key.Trouble == trouble.ServiceFailed {
		if reason = s.File.lastLine.before(e, m); reason != nil {
			subject = []byte(reason.Text)
			key.Trouble = cmp.Or(trouble.OfFatalError(subject), key.Trouble)
		}
	}
	switch {
	case key.Trouble == nil:
		return
	case len(s.tallies) >= TalliesMax:
		key.Member, key.Peer, subject = 0, 0, nil
	case s.IsTiKV:
		key.Member = 0
	}
	t := s.tallies[TallyKey{key.Trouble, key.Failure, key.Member, key.Peer, string(subject)}]
	if t == nil {
		key.Subject = string(subject)
		t = &Tally{TallyKey: key, First: e.At, Earliest: reason}
		s.tallies = Put(s.tallies, key, t)
		s.File.logs.Kept += 4*factBytes + 3*prose.TextBytesMax + int64(len(subject))
	}
	t.Count++
	t.First, t.Last = min(t.First, e.At), max(t.Last, e.At)
	if region := m.Number(wording.Region); region != 0 && !t.Regions[region] {
		t.Regions = Put(t.Regions, region, true)
		s.File.logs.Kept += 32
	}
	if isWorst := t.Worst == nil || e.Took > t.Worst.Took; isWorst || e.At >= t.Latest.At+logtime.Second {
		sample := *e
		sample.Text = m.Quote()
		t.Earliest, t.Latest = cmp.Or(t.Earliest, &sample), &sample
		if isWorst {
			t.Worst = cmp.Or(reason, &sample)
		}
	}
}

// gist returns how a message begins, up to where values may begin.
func gist(message []byte) []byte {
	const bytesMax = 60
	message = message[:min(len(message), bytesMax)]
	if end := bytes.IndexAny(message, `0123456789"`); end >= 0 {
		return message[:end]
	}
	return message
}

// Move adds to all times of a tally.
func (t *Tally) Move(by int64) {
	t.First, t.Last = t.First+by, t.Last+by
	for _, e := range t.samples() {
		e.At += by
	}
}
