package account

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/wording"
)

// Roles is a set of roles: those that the lines do not exclude.
type Roles uint8

// The roles of raft.
const (
	Follower Roles = 1 << iota
	PreCandidate
	Candidate
	Leader
	anyRole = Follower | PreCandidate | Candidate | Leader
)

// Proof is what the lines show of a statement.
type Proof uint8

// A statement is unknown until a line proves or excludes it.
const (
	Unknown Proof = iota
	Proven
	Excluded
)

// State is what is known of a member just after one of its lines.
type State struct {
	// Term is 0 if it is unknown, and Leader if it is unknown or there is none.
	Term, Leader uint64
	Roles        Roles
	HasLeader    Proof
}

var unknownState = State{Roles: anyRole}

// IsCampaigning reports whether the member is proven to be a candidate or a pre-candidate.
func (s State) IsCampaigning() bool { return s.Roles&(Follower|Leader) == 0 }

func leaderless(term uint64, roles Roles) State { return State{term, 0, roles, Excluded} }

func ledBy(leader uint64, line *fact.Fact) State {
	if leader == line.Member {
		return State{line.Term, leader, Leader, Proven}
	}
	return State{line.Term, leader, Follower, Proven}
}

// statedBy returns what a line proves of its writer, whatever came before it.
func statedBy(line *fact.Fact) State {
	switch line.Kind {
	case wording.Campaigned, wording.Lost:
		return leaderless(line.Term, anyRole&^Leader)
	case wording.BecamePre, wording.BecameCandidate, wording.Requested, wording.Answered:
		if line.PreVote || line.Kind == wording.BecamePre {
			return leaderless(line.Term, PreCandidate)
		}
		return leaderless(line.Term, Candidate)
	case wording.BecameLeader, wording.Transferring, wording.SteppedDown:
		return ledBy(line.Member, line)
	case wording.Found, wording.ToldToCampaign:
		return ledBy(line.Peer, line)
	case wording.HigherTerm, wording.Restored:
		if line.IsFromLeader() {
			return ledBy(line.Peer, line)
		}
		return leaderless(line.Term, Follower)
	case wording.BecameFollower:
		return State{Term: line.Term, Roles: Follower}
	case wording.LowerTerm:
		return State{Term: line.Before, Roles: anyRole}
	case wording.Granted, wording.Refused, wording.Ignored:
		s := State{Term: line.Term, Roles: anyRole}
		if line.Vote != line.Member { // Candidates and leaders have voted for themselves.
			s.Roles = Follower | PreCandidate
		}
		if line.Kind == wording.Ignored {
			s.HasLeader = Proven
		}
		return s
	}
	return unknownState
}

// after returns the state after a line. Raft logs each change of term or role, so what was known holds until a line says otherwise.
// But a follower may find a leader without a line: only raft's Node logs that, and TiKV and others do not use it.
func (s State) after(line *fact.Fact) State {
	if line.Thinned || line.Is(wording.Missing, wording.Started, wording.Crashed) {
		s = unknownState
	}
	next := statedBy(line)
	if next.Term != 0 && next.Term != s.Term || next.Roles&s.Roles == 0 {
		return next
	}
	next.Term, next.Roles = s.Term, next.Roles&s.Roles
	if next.IsCampaigning() {
		next.HasLeader = Excluded
	} else if s.HasLeader == Proven && next.HasLeader != Excluded {
		next.HasLeader, next.Leader = Proven, cmp.Or(next.Leader, s.Leader)
	}
	return next
}

// deriveStates follows a member from line to line.
func (m *Member) deriveStates() {
	m.States = make([]State, len(m.Facts))
	s, previous := unknownState, 0 // the last line of raft
	for i, line := range m.Facts {
		if s = s.after(line); line.Kind == wording.BecameFollower {
			s = m.asFollower(previous, i)
		}
		if m.States[i] = s; line.Kind <= wording.Missing {
			previous = i
		}
	}
}

// asFollower returns the state of a member that has just become a follower. The line before says why it has.
func (m *Member) asFollower(previous, i int) State {
	why, line := m.Facts[previous], m.Facts[i]
	s := statedBy(line)
	switch {
	case why.Kind == wording.SteppedDown:
		m.States[previous].Term, s.HasLeader = line.Term, Excluded
	case why == line || why.Term != line.Term || lists.At(m.Facts, i+1).Is(wording.Restored):
	case why.Kind == wording.HigherTerm:
		s = m.States[previous]
	case m.States[previous].IsCampaigning() && !why.Rejected: // Only a rejection or a leader makes a candidate give up.
		s.HasLeader = Proven
	}
	return s
}

// stateBefore returns the state before the fact with an index.
func (m *Member) stateBefore(i int) State { return cmp.Or(lists.At(m.States, i-1), unknownState) }

// FinalState returns the state after the last line.
func (m *Member) FinalState() State { return m.stateBefore(len(m.Facts)) }

// StateAfter returns the state after one of the member's lines.
func (m *Member) StateAfter(line *fact.Fact) State {
	rest := fact.Since(m.Facts, line.At)
	if i := slices.Index(rest[:min(len(rest), LaterMax)], line); i >= 0 {
		return m.States[len(m.Facts)-len(rest)+i]
	}
	return statedBy(line)
}

// StoppedBy returns the signal or crash after which a member had not started again by a time, or nil.
func (m *Member) StoppedBy(at int64) *fact.Fact {
	for _, line := range slices.Backward(Around(m.Facts, 0, at, at)) {
		if line.Is(wording.Signaled, wording.Crashed) {
			return line
		} else if line.Is(wording.Started, wording.Restored, wording.Missing) {
			break
		}
	}
	return nil
}

// gapsMax is how many gaps of a log are marked. One from which lines were filtered has many.
const gapsMax = 100

// markGaps adds a fact wherever a line does not fit those before it. Raft logs each change of term and leader, so that proves that lines
// are missing. A silence proves nothing, and neither does anything before the first line.
func (m *Member) markGaps() {
	var term, leader uint64
	var termAt, leaderAt int64 // when they were last confirmed; 0: the leader is unknown
	for i, line := range m.Facts {
		previous, before := m.Facts[max(i-1, 0)].Source, TermBefore(line)
		switch {
		case line.Thinned || previous != line.Source && previous.Newest > line.Source.First: // If files overlap, the order may be lost.
			term, leaderAt = 0, 0
		case line.Is(wording.Started, wording.Restored):
			term, leader, leaderAt = 0, 0, line.At
		case line.Is(wording.Found, wording.Lost):
			if leaderAt != 0 && leader != formerLeaderIn(line) {
				m.addGap(leaderAt, line.At, "its leader changed")
			}
			leader, leaderAt = statedBy(line).Leader, line.At
		}
		if term != 0 && before > term {
			m.addGap(termAt, line.At, termChange(term, before))
		}
		if next := statedBy(line).Term; next != 0 {
			term, termAt = next, line.At
		}
	}
	if m.Facts = append(m.Facts, m.Gaps...); len(m.Gaps) > 0 {
		slices.SortStableFunc(m.Facts, fact.ByTime)
	}
}

// TermBefore returns the term of a member just before one of its lines, or 0.
func TermBefore(line *fact.Fact) uint64 {
	if line.Kind == wording.HigherTerm {
		return line.Before
	}
	return statedBy(line).Term - min(line.Term, uint64(lists.OneIf(line.Kind == wording.BecameCandidate)))
}

// formerLeaderIn returns the leader that a member has given up in a line of raft's Node, or 0.
func formerLeaderIn(line *fact.Fact) uint64 {
	if line.Kind == wording.Lost {
		return line.Peer
	}
	return line.Before * uint64(lists.OneIf(line.Kind == wording.Found))
}

// markGapAtEnd notes a log that goes on without a line of raft, although another member has heard from it in a later term.
func (m *Member) markGapAtEnd(heard *fact.Fact) {
	term := m.FinalState().Term
	if goesOn := len(m.Sources) == 1 && m.HasServersLines() && m.Last > heard.At+logtime.Second; goesOn && term != 0 && term < heard.Term {
		m.addGap(cmp.Or(lists.Last(Between(m.Facts, 0, heard.At)), heard).At, heard.At, termChange(term, heard.Term))
	}
}

func termChange(from, to uint64) string { return fmt.Sprintf("its term went from %d to %d", from, to) }

// addGap marks that lines are missing between two times.
func (m *Member) addGap(from, to int64, proof string) {
	if len(m.Gaps) < gapsMax && !m.HasGap(from-logtime.Second, to) {
		m.Gaps = append(m.Gaps, &fact.Fact{Kind: wording.Missing, Member: m.ID, At: max(to-1, from), Took: logtime.Duration(max(to-1-from, 0)), Text: proof})
	}
}

// HasGap reports whether lines of a member may be missing at some time in a period.
func (m *Member) HasGap(from, to int64) bool {
	return slices.ContainsFunc(m.Gaps, func(gap *fact.Fact) bool { return gap.At >= from && gap.Began() <= to })
}

// Covers reports whether a member's log has all that it wrote in a period, as far as can be told.
func (m *Member) Covers(from, to int64) bool {
	return m.First != 0 && m.First <= from && m.Last >= to && !m.HasGap(from, to)
}

// Outage is a time in which a member's own lines show no leader.
type Outage struct {
	Member *Member
	// Begin and Last are the first and the latest proof that it has none. End is nil if no line ends the outage.
	Begin, Last, End *fact.Fact
	// Lost is the leader that it had, or 0.
	Lost uint64
	// IsContinuous means that the member would have logged any leader in between.
	IsContinuous bool
	// WasAsked means that it began with the order of that leader to take over, and HasStood that the member has raised its term.
	WasAsked, HasStood bool
	// Rounds is how often it has campaigned. FirstRound and LastRound are the first and the last line of these campaigns, or nil.
	Rounds                int
	FirstRound, LastRound *fact.Fact
	// Vote is for another member, after its own last campaign.
	Vote *fact.Fact

	// counts has each kind of line that a round has once, because any kind may have been filtered out. request is the last one to the first voter.
	counts  struct{ begun, asPreCandidate, asCandidate, requests int }
	request *fact.Fact
}

func (m *Member) deriveOutages() {
	var now *Outage
	for i, line := range m.Facts {
		s := m.States[i]
		isLeaderless := s.HasLeader == Excluded && line.Kind != wording.Restored || line.Kind == wording.SteppedDown
		if isLeaderless && (now == nil || now.hasLogGrownBy(i)) {
			now = &Outage{Member: m, Begin: line, Last: line, Lost: cmp.Or(s.Leader, m.stateBefore(i).Leader)}
			now.WasAsked = i > 0 && line.Kind == wording.Campaigned && m.Facts[i-1].Kind == wording.ToldToCampaign
			m.Outages = append(m.Outages, now)
		}
		namesItNext := line.Kind == wording.BecameFollower && lists.At(m.Facts, i+1).Is(wording.Found)
		isDestroyed := line.Kind == wording.Closed && m.Store != nil
		switch {
		case now == nil:
		case isLeaderless && line.Kind.IsRafts():
			now.Last = line
			now.add(line)
		case s.HasLeader == Proven && !namesItNext, line.Kind == wording.Missing, isDestroyed:
			now.End, now = line, nil
		default:
			now.add(line)
		}
	}
}

// hasLogGrownBy reports whether a campaign begins at a fact with a longer log than the one before. A leader has come and gone unlogged.
func (o *Outage) hasLogGrownBy(i int) bool {
	request := First(o.Member.Facts[i:min(i+4, len(o.Member.Facts))], wording.Requested)
	return o.Member.Facts[i].Kind == wording.Campaigned && request != nil && o.request != nil && request.LastLog[1] > o.request.LastLog[1]
}

func (o *Outage) add(line *fact.Fact) {
	o.counts.begun += int(line.Campaigns) * min(o.Rounds, 1)
	switch line.Kind {
	case wording.BecamePre:
		o.counts.asPreCandidate++
	case wording.BecameCandidate:
		o.counts.asCandidate, o.HasStood = o.counts.asCandidate+1, true
	case wording.Requested:
		if o.request = cmp.Or(o.request, line); line.Peer == o.request.Peer && line.PreVote == o.request.PreVote {
			o.counts.requests, o.request = o.counts.requests+1, line
		}
	case wording.Lost:
		o.Lost, o.IsContinuous = line.Peer, true
	case wording.Granted:
		if !line.PreVote {
			o.Vote = line
		}
	}
	if line.Is(wording.Campaigned, wording.BecamePre, wording.BecameCandidate, wording.Requested, wording.Answered) {
		o.counts.begun = max(o.counts.begun, 1) // The logs may begin in a round.
		o.FirstRound, o.LastRound, o.Vote = cmp.Or(o.FirstRound, line), line, nil
		o.Rounds = max(o.counts.begun, o.counts.asPreCandidate, o.counts.asCandidate, o.counts.requests)
	}
}

// IsLong reports whether the member has campaigned for longer than one quick round.
func (o *Outage) IsLong() bool {
	return o.Rounds > 1 || o.Rounds == 1 && !o.LastRound.Coarse && o.LastRound.At-o.FirstRound.At > o.Member.Cluster.Timeout/2
}

// OutageAt returns the last outage that had begun by a time, or nil.
func (m *Member) OutageAt(at int64) *Outage {
	return lists.At(m.Outages, sort.Search(len(m.Outages), func(i int) bool { return m.Outages[i].Begin.At > at })-1)
}

// OpenOutage returns the outage with which a member's lines end, or nil if there is none or other lines show that it is over.
func (m *Member) OpenOutage() *Outage {
	o, timeout := lists.Last(m.Outages), m.Cluster.Timeout
	if o == nil || o.End != nil || m.Last-o.Last.At > 30*timeout && m.StoppedBy(m.Last) == nil { // It would have campaigned again.
		return nil
	}
	leader, s := m.Cluster.History().LastLeader(), m.StateAfter(o.Last)
	awaitsWinner := o.Last.Kind != wording.Campaigned && (s.Roles == Candidate || s.Roles == Follower && o.Lost != leader.Leader)
	isDecided := !leader.AtMost && (leader.Term > s.Term || leader.Term == s.Term && awaitsWinner)
	if goesOn := o.Rounds > 1 && o.LastRound.At > leader.At+timeout; isDecided && !goesOn {
		return nil
	}
	return o
}
