package account

import (
	"cmp"
	"maps"
	"slices"

	"raftplay/internal/explain/fact"
	"raftplay/internal/explain/lists"
	"raftplay/internal/explain/wording"
)

// Election is what is known of one term: who stood in it, who won it, and how that leadership ended. Elections are put in order by
// their terms, so they do not depend on clocks.
type Election struct {
	Term      uint64
	Campaigns []*Campaign
	// Leader is 0 if no line names the winner. Shown is the first line that does.
	Leader uint64
	Shown  *fact.Fact
	// Won is the winner's own line, or else Shown. It is nil if the election may have been before the logs. At is when a member
	// learned of the winner, or else of the leader before, or 0.
	Won *fact.Fact
	At  int64
	// Handover is the line of a member that the leader has asked to take over, or else the leader's last one about that, or nil.
	Handover *fact.Fact
	// End is the line in which the leader gives up its role, or nil.
	End *fact.Fact
	// IsFirst is set for the first leader of a new cluster, and AtMost if the leader's term may have been a lower one.
	IsFirst, AtMost bool

	history *History
	// exits are the lines that end the leadership if it was their writer's.
	exits []*fact.Fact
}

// Campaign is how far a member has come in an election. Each line is nil if none proves it.
type Campaign struct {
	Candidate uint64
	// TimedOut: it began because it heard no leader. Passed: a majority granted its pre-vote. Stood: it voted for itself.
	TimedOut, Passed, Stood *fact.Fact
	// lastTerm is that of its last entry when it stood, or 0.
	lastTerm uint64
}

// CampaignOf returns what is known of a member's campaign, which may be nothing.
func (e *Election) CampaignOf(id uint64) *Campaign {
	c := lists.Find(e.Campaigns, func(c *Campaign) bool { return c.Candidate == id })
	if c == nil {
		c = &Campaign{Candidate: id}
		e.Campaigns = append(e.Campaigns[:min(len(e.Campaigns), wording.MembersMax)], c)
	}
	return c
}

// Following returns the election of the next term.
func (e *Election) Following() *Election { return e.history.Election(e.Term + 1) }

// History has the elections of a cluster. Members that have all lost their data form a new cluster, whose terms begin again.
type History struct {
	// Leaders are the elections whose winner is known, in order.
	Leaders []*Election
	// byTerm has a leader whose term no line shows under 0.
	byTerm map[uint64]*Election
	// lowest is the lowest term of a member that had data, and highest the highest one with a known leader. written is the
	// highest term of an entry, which has had a leader, too.
	lowest, highest, written uint64
}

// Election returns what is known of a term, which may be nothing.
func (h *History) Election(term uint64) *Election {
	if h.byTerm[term] == nil {
		h.byTerm = fact.Put(h.byTerm, term, &Election{Term: term, history: h})
	}
	return h.byTerm[term]
}

// LastLeader returns the last election whose winner is known, or an empty one.
func (h *History) LastLeader() *Election { return cmp.Or(lists.Last(h.Leaders), &Election{}) }

// cursor is a place in the lines of a member.
type cursor struct {
	*Member
	index         int
	line          *fact.Fact
	before, after State
	// leftTerm is the term in which it last gave up whatever leader it had, and mayLead the one whose leader it has, and may be; or 0.
	leftTerm, mayLead uint64
	// raised is the last line in which it took over a higher term, or nil.
	raised *fact.Fact
	// isEmpty: it has started without data. isNew: it has been in term 1, in which a cluster begins. Both end with its first leader.
	isEmpty, isNew bool
	// When it started, outlived was the highest term of startedIn that had a leader.
	startedIn *History
	outlived  uint64
}

// deriveElections collects what the lines of all members prove of each term.
func (c *Cluster) deriveElections() {
	cursors := make(map[uint64]*cursor, len(c.Members))
	for id, m := range c.Members {
		cursors[id] = &cursor{Member: m, index: -1}
	}
	c.Histories = []*History{{}}
	for _, line := range c.Facts {
		at := cursors[line.Member]
		if at.advance(c.History()); line.Kind >= wording.Missing {
			continue
		}
		if at.isInNewCluster(c.History()) {
			c.Histories = append(c.Histories, &History{})
		}
		c.History().noteOwnCampaign(at)
		c.History().noteRequest(line)
		c.History().noteLeader(at)
		c.History().noteEnd(at)
	}
	for _, h := range c.Histories {
		h.listLeaders()
	}
}

func (at *cursor) advance(h *History) {
	at.index++
	at.line, at.before, at.after = at.Facts[at.index], at.stateBefore(at.index), at.States[at.index]
	if at.before.HasLeader == Proven || at.line.Kind == wording.Missing {
		at.isEmpty, at.isNew = false, false
	}
	switch line := at.line; {
	case line.Kind == wording.Restored:
		at.isEmpty, at.startedIn, at.outlived = line.Empty, h, h.highest
	case line.Kind == wording.HigherTerm:
		at.leftTerm, at.raised = line.Before, line
	case line.Is(wording.Campaigned, wording.SteppedDown) || at.after.Roles == PreCandidate:
		at.leftTerm = at.after.Term
	case at.after.Roles == Candidate:
		at.leftTerm = max(at.after.Term, 1) - 1
	case at.before.Term != at.after.Term, at.before.HasLeader == Proven && at.after.HasLeader != Proven:
		at.leftTerm = at.before.Term
	}
	term := cmp.Or(at.leftTerm, at.after.Term)
	if at.isNew = at.isNew || term == 1 && h.highest == 0; term != 0 && !at.isEmpty {
		h.lowest = min(cmp.Or(h.lowest, term), term)
	}
}

// isInNewCluster reports whether a member without data has helped to elect a leader in a term that was already over.
func (at *cursor) isInNewCluster(h *History) bool {
	isFounder := at.isEmpty && at.startedIn == h && at.leftTerm != 0
	return isFounder && (at.after.Roles == Leader && at.after.Term <= at.outlived || at.line.Kind == wording.Found && at.after.Term < at.outlived)
}

func (h *History) noteOwnCampaign(at *cursor) {
	isUnasked := (at.index > 0 || at.First < at.line.At) && !lists.At(at.Facts, at.index-1).Is(wording.ToldToCampaign, wording.Missing)
	switch line, term := at.line, at.after.Term; {
	case term == 0:
	case at.after.Roles == PreCandidate, line.Kind == wording.Campaigned && isUnasked:
		c := h.Election(term + 1).CampaignOf(at.ID)
		c.TimedOut = cmp.Or(c.TimedOut, line)
	case at.after.Roles == Candidate:
		c := h.Election(term).CampaignOf(at.ID)
		if c.Stood = cmp.Or(c.Stood, line); at.before.Roles == PreCandidate && at.before.Term == term-1 {
			c.Passed = line
		} else if line.Kind == wording.Requested {
			c.lastTerm = line.LastLog[0]
		}
	}
}

// noteRequest notes what a voter's line proves of the candidates.
func (h *History) noteRequest(line *fact.Fact) {
	stands := func(id uint64) *Campaign {
		c := h.Election(line.Term).CampaignOf(id)
		c.Stood = cmp.Or(c.Stood, line)
		return c
	}
	switch {
	case line.Is(wording.HigherTerm, wording.LowerTerm) && line.IsVote():
		stands(line.Peer)
	case line.Is(wording.Granted, wording.Refused) && !line.PreVote:
		stands(line.Peer).lastTerm = line.LastLog[0]
	// The campaign that a leader has ordered has no pre-vote, and is never ignored.
	case line.Kind == wording.Granted && line.LastLog[0] == line.Term, line.Kind == wording.Ignored && line.LastLog[0] <= line.Term:
		c := h.Election(line.Term + 1).CampaignOf(line.Peer)
		if c.TimedOut = cmp.Or(c.TimedOut, line); c.TimedOut.PreVote && !line.PreVote {
			c.Passed = cmp.Or(c.Passed, line)
		}
	}
	if h.written = max(h.written, line.OwnLog[0], line.LastLog[0]); line.Vote != 0 {
		stands(line.Vote)
	}
}

func (h *History) noteLeader(at *cursor) {
	line := at.line
	if former := formerLeaderIn(line); former != 0 {
		h.led(former, at.leftTerm, line)
	}
	switch {
	case line.Kind == wording.LowerTerm && line.IsFromLeader():
		h.led(line.Peer, line.Term, line)
	case line.Is(wording.SteppedDown, wording.Transferring, wording.ToldToCampaign):
		isOrder := line.Kind != wording.SteppedDown && !lists.At(at.Facts, at.index+1).Is(wording.Declined)
		if e := h.led(at.after.Leader, at.after.Term, line); isOrder && !e.Handover.Is(wording.ToldToCampaign) {
			e.Handover = line
		}
	case line.Is(wording.BecameLeader, wording.Found, wording.HigherTerm) && at.after.Leader != 0 && line.Term != 0:
		h.noteWinner(at)
	}
}

func (h *History) noteWinner(at *cursor) {
	line, isNews := at.line, h.lowest != 0 && h.lowest < at.line.Term
	e := h.led(at.after.Leader, line.Term, line)
	if e.Shown == line {
		e.At, e.IsFirst = line.At, at.isEmpty || at.isNew
	}
	if line.Kind == wording.BecameLeader && !e.Won.Is(line.Kind) || e.Shown == line && isNews {
		e.Leader, e.Won, e.At, e.IsFirst = at.after.Leader, line, line.At, e.IsFirst || at.isEmpty || at.isNew
	}
}

// led notes the leader of a term. If term is 0, it has led one up to that of the line. Only the first such leader counts.
func (h *History) led(leader, term uint64, line *fact.Fact) *Election {
	e := h.Election(term)
	if e.Leader == 0 {
		e.Leader, e.Shown, e.Term, e.AtMost, h.highest = leader, line, cmp.Or(term, line.Term), term == 0, max(h.highest, term)
	} else if e.AtMost && e.Leader != leader {
		return &Election{}
	}
	return e
}

// noteEnd notes a line with which its writer stops leading, if it has led that term.
func (h *History) noteEnd(at *cursor) {
	line, term := at.line, at.mayLead
	switch {
	case at.after.Roles&Leader != 0 && at.after.HasLeader == Proven && line.Kind != wording.SteppedDown:
		at.mayLead = at.after.Term
		return
	case line.Kind == wording.SteppedDown, formerLeaderIn(line) == at.ID:
		if term = at.leftTerm; at.raised != nil && at.raised.Before == term {
			line = at.raised
		}
	case term == 0 || at.after.Roles&Leader != 0 || lists.At(at.Facts, at.index+1).Is(wording.Restored):
		return
	}
	e := h.Election(term)
	e.exits, at.mayLead = append(e.exits, line), 0
}

// listLeaders puts the elections with a winner in order, once all lines have been noted.
func (h *History) listLeaders() {
	h.Leaders = lists.Filter(slices.Collect(maps.Values(h.byTerm)), func(e *Election) bool { return e.Leader != 0 && !e.AtMost })
	slices.SortFunc(h.Leaders, func(a, b *Election) int { return cmp.Compare(a.Term, b.Term) })
	if vague := h.Election(0); vague.Leader != 0 && (len(h.Leaders) == 0 || vague.placeBefore(h.Leaders[0])) {
		h.Leaders = slices.Insert(h.Leaders, 0, vague)
	}
	for i, e := range h.Leaders {
		e.End = lists.Find(e.exits, func(line *fact.Fact) bool { return line.Member == e.Leader })
		if e.Won == nil && i > 0 {
			e.Won, e.At = e.Shown, cmp.Or(e.At, h.Leaders[i-1].At)
		}
	}
}

// placeBefore reports whether a leader without an exact term came before the first one that has one. Any other place would be a guess.
func (e *Election) placeBefore(first *Election) bool {
	switch {
	case e.Term == 0:
		return first.Shown.Member == e.Leader && first.Leader != e.Leader && first.At > e.Shown.At
	case e.Term == first.Term && e.Leader != first.Leader: // The winner of a term enters it from the one before.
		e.Term, e.AtMost = e.Term-1, first.Leader != e.Shown.Member
	case e.Term == first.Term && first.Won == nil:
		first.Shown, first.At = e.Shown, 0
	}
	return e.Term < first.Term
}

// Succeeds reports whether no leader between two others can have committed anything: the next one would have had its entry.
func (c *Cluster) Succeeds(old, next *Election) bool {
	o, lastTerm := c.Members[next.Leader].OutageAt(next.Won.At), next.CampaignOf(next.Leader).lastTerm
	hasHeardNone := o != nil && o.IsContinuous && o.End == next.Won && (o.Begin == old.End || TermBefore(o.Begin) == old.Term)
	return hasHeardNone || !old.AtMost && (next.Term == old.Term+1 || lastTerm != 0 && lastTerm <= old.Term)
}
