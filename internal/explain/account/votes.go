package account

import (
	"cmp"
	"slices"

	"raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/logtime"
	"raftplay/internal/explain/trouble"
	"raftplay/internal/explain/wording"
)

// Answer is how a member has dealt with a request for its vote.
type Answer uint8

// The answers. Those from Rejected on are refusals.
const (
	NoAnswer Answer = iota
	GrantedPreVote
	Granted
	Late           // The candidate had left the term when the answer came.
	Rejected       // The candidate's own lines do not say why.
	InLaterTerm    // The voter's term was higher.
	KnowsWinner    // The term already had a leader.
	VotedForOther  // Ballot.Line has the vote.
	VotedForItself // It stood in the same term.
	NewerLog       // The candidate lacks an entry of the voter.
	HasLeader      // It ignored the request, as a member does that leads or has just heard a leader.
	Follows        // The same, and it did not lead.
	Leads          // The same, and it led.
	StaleLease     // It ignored the request while it campaigned itself, as old versions of raft do with pre-vote.
)

// Ballot is what the lines say about one voter of a candidate.
type Ballot struct {
	Voter  *Member
	Answer Answer
	Line   *fact.Fact
	// WasAsked is not set for a member that the lines merely mention, or that was asked before the candidate gave up.
	WasAsked bool
	// Delay is how long the answer took at least, or 0.
	Delay int64
	// requests is how many the voter has logged, from first on.
	requests int
	first    *fact.Fact
}

// Candidacy is a member's attempts to become leader, by its own lines and those of the voters.
type Candidacy struct {
	Member *Member
	// Outage is nil if only the voters' lines show it.
	Outage *Outage
	// Rounds is how often it has campaigned, or else how often the writer of First and Last was asked.
	Rounds      int
	First, Last *fact.Fact
	Ballots     []*Ballot
	// Term is the highest one in which it is known to have stood, or 0.
	Term uint64
	// EmptyTerms is how many terms had ended since that of its last entry. Each leader adds an entry at once.
	EmptyTerms int
	// Passed shows that a majority has granted one of its pre-votes, or is nil.
	Passed *fact.Fact

	// asked has the time of its last request in each term. That of a pre-vote is under 0.
	asked map[uint64]int64
}

// Candidacy returns what became of the campaigns of an outage, which must have one. Older answers do not explain the last rounds.
func (o *Outage) Candidacy() *Candidacy {
	c, k := o.Member.Cluster, &Candidacy{Member: o.Member, Outage: o, Rounds: o.Rounds, First: o.FirstRound, Last: o.LastRound}
	from := max(o.FirstRound.At-c.Timeout, o.LastRound.At-5*c.Timeout)
	hasBegun := from > o.FirstRound.At
	for _, line := range Around(c.Facts, from, o.LastRound.At, o.LastRound.At+10*c.Timeout) {
		if hasBegun = hasBegun || line == o.FirstRound; line == o.End {
			break
		}
		if line.Member == o.Member.ID && hasBegun || line.Peer == o.Member.ID && o.hasSent(line) {
			k.add(line)
		}
	}
	for _, m := range c.ByName[:min(len(c.ByName), wording.MembersMax)] {
		if m != k.Member && o.request == nil {
			k.ballotOf(m)
		}
	}
	return k
}

// hasSent reports whether the request in a voter's line is from these campaigns. Its term shows that, or else its last entry or its time.
func (o *Outage) hasSent(line *fact.Fact) bool {
	isAnswer := func(own *fact.Fact) bool {
		return own.Kind == wording.Answered && own.Peer == line.Member && line.Kind != wording.Ignored
	}
	switch first := o.FirstRound; {
	case !line.PreVote && line.Kind != wording.Ignored:
		return (line.Term > first.Term || line.Term == first.Term && o.Member.StateAfter(first).Roles == Candidate) && line.Term <= o.LastRound.Term
	case line.At < first.At && !slices.ContainsFunc(Around(o.Member.Facts, first.At, first.At, line.At+logtime.Second/10), isAnswer):
		return false // The voter's clock may be a little behind, but then its answer would be in the candidate's lines.
	case !logtime.IsTime(line.At), line.At <= first.At && (line.Coarse || o != o.Member.Outages[0]), o.Rounds == 1 && o.WasAsked:
		return false // It may be from an earlier campaign. A handover has no pre-vote.
	case o.request != nil:
		return line.LastLog == o.request.LastLog
	default:
		return line.At > first.At || first.Kind == wording.Answered && line.Term == first.Term
	}
}

// OpenCandidacies returns those that no known leader has ended, in the order of the members.
func (c *Cluster) OpenCandidacies() (all []*Candidacy) {
	byVoters, leader := map[uint64]*Candidacy{}, c.History().LastLeader()
	for _, line := range fact.Since(c.Facts, leader.At) {
		if line.Thinned { // Requests cannot be counted across lines that were not kept.
			clear(byVoters)
		}
		id, voter, _ := c.ballotIn(line)
		if id != voter && !line.Is(wording.Requested, wording.Answered) && (byVoters[id] != nil || !c.isSettled(line, c.Members[id], leader)) {
			byVoters[id] = cmp.Or(byVoters[id], &Candidacy{Member: c.Members[id], First: line, Last: line})
			byVoters[id].add(line)
		}
	}
	for _, m := range c.ByName {
		if o := m.OpenOutage(); o != nil && o.Rounds > 0 && len(all) < wording.MembersMax {
			all = append(all, o.Candidacy())
		} else if k := byVoters[m.ID]; k != nil && len(all) < wording.MembersMax {
			all = append(all, k)
		}
	}
	return all
}

// isSettled reports whether a line about a request is outdated: by the last leader's election, or by what the candidate logs itself.
func (c *Cluster) isSettled(line *fact.Fact, candidate *Member, leader *Election) bool {
	isEcho := leader.Won != nil && line.Term <= leader.Term && line.At < leader.At+c.Timeout
	hasWon := candidate.ID == leader.Leader && line.Term <= leader.Term && line.LastLog[0] < leader.Term
	final := candidate.FinalState()
	hasLeader := final.HasLeader == Proven && final.Term >= line.Term && candidate.Last >= line.At-c.Timeout
	return termAskedFor(line) <= max(leader.Term, c.History().written) || isEcho || hasWon || hasLeader
}

// termAskedFor returns the term that a request is about, or the lowest one that it can be.
func termAskedFor(line *fact.Fact) uint64 {
	return line.Term + uint64(lists.OneIf(line.Kind == wording.Ignored || line.PreVote))
}

// ballotIn returns what a line says about a request for a vote. The candidate is 0 if it says nothing.
func (c *Cluster) ballotIn(line *fact.Fact) (candidate, voter uint64, answer Answer) {
	switch grant := Granted - Answer(lists.OneIf(line.PreVote)); {
	case line.Kind == wording.Requested:
		return line.Member, line.Peer, NoAnswer
	case line.Rejected:
		return line.Member, line.Peer, Rejected
	case line.Kind == wording.Answered:
		return line.Member, line.Peer, grant
	case line.Kind == wording.LowerTerm && line.Message == sessionpb.MessageType_MESSAGE_TYPE_VOTE_RESPONSE:
		return line.Member, line.Peer, Late
	case line.Kind == wording.HigherTerm && line.Message == sessionpb.MessageType_MESSAGE_TYPE_PRE_VOTE_RESPONSE:
		return line.Member, line.Peer, InLaterTerm
	case line.Kind == wording.Granted:
		return line.Peer, line.Member, grant
	case line.Kind == wording.Ignored:
		return line.Peer, line.Member, cmp.Or(ignoredAs[c.Members[line.Member].StateAfter(line).Roles], HasLeader)
	case line.Kind == wording.Refused, line.Kind == wording.LowerTerm && line.IsVote():
		return line.Peer, line.Member, whyRefused(line)
	}
	return 0, 0, NoAnswer
}

var ignoredAs = map[Roles]Answer{Leader: Leads, Follower: Follows, Follower | PreCandidate: Follows, PreCandidate: StaleLease, Candidate: StaleLease}

// whyRefused goes through raft's conditions for a vote.
func whyRefused(line *fact.Fact) Answer {
	switch {
	case line.IsBehind():
		return NewerLog
	case line.PreVote || line.Kind == wording.LowerTerm:
		return InLaterTerm
	case line.Vote == line.Member:
		return VotedForItself
	case line.Vote != 0:
		return VotedForOther
	}
	return KnowsWinner
}

// noteOwn notes what a line of the candidate changes, apart from votes.
func (k *Candidacy) noteOwn(line *fact.Fact) {
	if line.Kind == wording.BecameCandidate {
		k.Term, k.asked = line.Term, fact.Put(k.asked, line.Term, line.At)
	} else if line.Kind == wording.Configured || line.Thinned { // What came before may not hold.
		k.Ballots, k.asked = nil, nil
	}
	for _, b := range k.Ballots {
		b.WasAsked = b.WasAsked && !line.Is(wording.HigherTerm, wording.BecameFollower)
	}
}

func (k *Candidacy) add(line *fact.Fact) {
	c := k.Member.Cluster
	if line.Member == k.Member.ID && k.Outage != nil {
		k.noteOwn(line)
	}
	candidate, voter, answer := c.ballotIn(line)
	if candidate != k.Member.ID || voter == candidate || voter == 0 {
		return
	}
	round := uint64(0)
	if !line.PreVote && !line.Is(wording.Ignored, wording.HigherTerm) {
		round, k.Term = line.Term, max(k.Term, line.Term)
	}
	if line.Kind == wording.Requested {
		k.asked = fact.Put(k.asked, round, line.At)
	}
	if last := line.LastLog[0]; last != 0 && termAskedFor(line) > last && (round != 0 || line.Kind == wording.Requested) {
		k.EmptyTerms = int(min(termAskedFor(line)-1-last, 1<<30))
	}
	k.Passed = cmp.Or(c.History().Election(termAskedFor(line)).CampaignOf(candidate).Passed, k.Passed)
	if answer == Rejected && round != 0 && c.History().Election(round).CampaignOf(voter).Stood != nil {
		answer = VotedForItself
	}
	k.note(k.ballotOf(c.Members[voter]), line, answer, k.asked[round])
}

func (k *Candidacy) ballotOf(voter *Member) *Ballot {
	b := lists.Find(k.Ballots, func(b *Ballot) bool { return b.Voter == voter })
	if b == nil {
		b = &Ballot{Voter: voter}
		k.Ballots = append(k.Ballots[:min(len(k.Ballots), wording.MembersMax)], b)
	}
	return b
}

// note keeps the latest answer, unless it says less than the one before. askedAt is when the request left at the latest, or 0.
func (k *Candidacy) note(b *Ballot, line *fact.Fact, answer Answer, askedAt int64) {
	isVoters := line.Member == b.Voter.ID
	if isVoters && k.Outage == nil {
		if b.requests, b.first = b.requests+1, cmp.Or(b.first, line); b.requests > k.Rounds {
			k.Rounds, k.First, k.Last = b.requests, b.first, line
		}
	}
	isEcho := !isVoters && answer >= Rejected && b.Answer > answer // The voter's own line has said why.
	if b.WasAsked = true; answer == NoAnswer || answer < Late && b.Answer == Late || isEcho {
		return
	}
	b.Answer, b.Line, b.Delay = answer, line, 0
	if !isVoters && logtime.IsTime(askedAt) && !line.Coarse {
		b.Delay = line.At - askedAt
	}
}

// Count returns how many voters have given one of some answers.
func (k *Candidacy) Count(answers ...Answer) int {
	return lists.Count(k.Ballots, func(b *Ballot) bool { return slices.Contains(answers, b.Answer) })
}

// Refusals returns how many voters have refused or ignored the candidate.
func (k *Candidacy) Refusals() int {
	return len(k.Ballots) - k.Count(NoAnswer, GrantedPreVote, Granted, Late)
}

// MayBeWinning reports whether the member's lines end just as it has received the votes of a majority of the known voters.
func (k *Candidacy) MayBeWinning() bool {
	since := k.Member.Last - k.Member.Cluster.Timeout/2
	given := lists.Filter(k.Ballots, func(b *Ballot) bool { return b.Answer == Granted && b.Line.Term == k.Term })
	votes := lists.Count(given, func(b *Ballot) bool { return b.Line.Is(wording.Answered) && b.Line.At > since })
	return votes > 0 && 2*votes >= len(k.Ballots)
}

// IsCampaigning reports whether the member's lines end with it as a candidate, and the others' do not go on for long.
func (k *Candidacy) IsCampaigning() bool {
	m := k.Member
	isLeaderless := m.FinalState().IsCampaigning() || lists.Last(m.Facts).Is(wording.Campaigned)
	return isLeaderless && m.Last >= m.Cluster.Last()-2*m.Cluster.Timeout
}

// UnheardAddition returns the line that added a voter just before an outage, if no line shows an answer from that voter. Otherwise, it
// returns nil.
func (o *Outage) UnheardAddition() *fact.Fact {
	const timeoutsMax = 5 // A leader steps down after two, and its followers notice after two more.
	m := o.Member
	for _, t := range slices.Backward(m.Tallies) {
		isRecent := t.Last <= o.Begin.At && t.Last >= o.Begin.At-timeoutsMax*m.Cluster.Timeout
		if t.Trouble == trouble.Addition && t.Peer != 0 && t.Peer != m.ID && isRecent && !m.isReplaying(t.Last) && m.Cluster.isUnheardVoter(t.Peer) {
			return t.Latest
		}
	}
	return nil
}

// isReplaying reports whether a member has had no leader since it started. It logs its old and its initial members then.
func (m *Member) isReplaying(at int64) bool {
	for _, line := range slices.Backward(Around(m.Facts, 0, at, at)) {
		if line.Is(wording.Started, wording.Restored, wording.BecameLeader, wording.Found) {
			return line.Is(wording.Started, wording.Restored)
		}
	}
	// The initial members are added all at once, and the writer is among them.
	return slices.ContainsFunc(m.Tallies, func(t *fact.Tally) bool { return t.Trouble == trouble.Addition && t.Peer == m.ID })
}

// isUnheardVoter reports whether no line shows a connection or a message from a member, or that it is a learner.
func (c *Cluster) isUnheardVoter(id uint64) bool {
	return !slices.ContainsFunc(c.Facts, func(line *fact.Fact) bool {
		if line.Kind == wording.Configured {
			return slices.Contains(line.Config.Learners, id)
		}
		return line.Peer == id && !line.Is(wording.Requested, wording.Unreachable)
	})
}
