package rules

import (
	"cmp"
	"fmt"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// ballot is a node's part in the election of one term.
type ballot struct {
	// vote is the node that it has voted for, or nil.
	vote *fact
	// campaign is its own request for votes. If it has campaigned again after a restart, it is the one with the better log.
	campaign *trace.Message
	// asked has the event at which each candidate's request has first arrived.
	asked map[int]int
	// grants has one delivery from each node that may have voted for it.
	grants []*delivery
}

func (c *Checker) campaigned(m *trace.Message) {
	t, claimed, name := c.term(m.RPC.Term), m.RPC.Log, c.names[m.From]
	if c.firstCampaign == none || t.number < c.firstCampaign {
		c.firstCampaign = t.number
	}
	if b := &t.members[m.From]; b.campaign == nil || b.campaign.RPC.Log.Behind(claimed) {
		b.campaign = m
	}
	if n := &c.nodes[m.From]; t.number <= n.durableTerm.value && n.durableTerm.value > 0 && n.durableTerm.seq < n.restarted {
		c.report(Violation{
			Rule: SurviveRestart, Node: m.From, Symptom: TermForgotten, Term: n.durableTerm.value,
			What:     fmt.Sprintf("%s campaigned in term %d after a restart, although it had already reached term %d.", name, t.number, n.durableTerm.value),
			Evidence: []Evidence{c.reached(m.From, n.durableTerm, fact{}), {c.seq, c.votesFor(m.From, m.From, t.number)}},
		})
	}
	if second := c.vote(t, m.From, m.From); second != nil {
		c.reportCampaign(m, *second)
	}
	c.showCandidate(m)
	if !c.exists(claimed) {
		return
	}
	asks := Evidence{c.seq, c.asksWith(m)}
	// A thread may read the log after its election is over.
	undecided := len(c.ledBefore(t.number)) == len(c.led) && len(t.members[m.From].grants) == 0 && c.nodes[m.From].term.value == t.number && !c.opaque
	if claimed.Index > 0 && claimed.Term >= t.number && undecided {
		c.reportCampaign(m, Violation{
			Rule: ElectionRestriction, Node: m.From, Symptom: CampaignedWithNewEntry, Term: t.number, Evidence: []Evidence{asks},
			What: fmt.Sprintf("%s asked for votes in term %d with %s. A candidate's entries are all from earlier terms, so voters cannot compare the logs.",
				name, t.number, c.log(claimed)),
		})
	}
	if kept, from := c.mustHold(m.From, t.number); claimed.Behind(kept) {
		c.report(c.loss(c.cutBy(m.From, from, claimed), Violation{
			Node: m.From, Symptom: CampaignedWithoutEntry, Term: t.number,
			Entries: []trace.Position{kept}, Evidence: append(c.holding(m.From, from), asks),
			What: fmt.Sprintf("%s asked for votes with %s, although it had shown that it has %s, and no leader has replaced that.",
				name, c.log(claimed), c.entry(kept)),
		}))
	}
}

func (c *Checker) asksWith(m *trace.Message) string {
	return fmt.Sprintf("%s asks for votes with %s", c.names[m.From], c.log(m.RPC.Log))
}

func (c *Checker) voteDelivered(d *delivery) {
	if d.outdated() {
		return
	}
	b := &c.term(d.RPC.Term).members[d.To]
	if b.asked == nil {
		b.asked = map[int]int{}
	}
	b.asked[d.From] = cmp.Or(b.asked[d.From], d.seq)
	vote := b.vote
	if vote != nil && vote.value != d.From {
		c.arose[SecondCandidate] = true
	}
	if vote == nil && c.exists(d.RPC.Log) && !c.arose[CandidateBehind] {
		kept, _ := c.mustHold(d.To, d.RPC.Term)
		c.arose[CandidateBehind] = d.RPC.Log.Behind(kept)
	}
}

func (c *Checker) voteAnswered(r *reply) {
	if r.RPC.Answer == trace.No || r.newest == nil {
		return
	}
	c.grants[r.Message] = r.possibleTerms()
	if !c.can(OneVote, r.yes && r.term != none, answersUnclear) {
		c.can(ElectionRestriction, false, answersUnclear)
		return
	}
	t := c.term(r.term)
	if t.leader.value == r.To && t.members[r.From].latest != nil {
		return // Many programs note the leader as their vote, and so grant its late request. That elects nobody.
	}
	c.checkVoteSaved(r, t)
	c.promise(r.From, t.number)
	c.nodes[r.From].obeyed, c.nodes[r.From].votedFor = r.request(), r.To
	if second := c.vote(t, r.From, r.To); second != nil {
		c.report(*second)
	}
	if s := c.follow(r.From, t.number); s != nil {
		s.Role, s.Vote = Follower, r.To
	}
	request := t.members[r.To].campaign
	if request == nil {
		return
	}
	kept, from := c.mustHold(r.From, t.number)
	if !c.exists(request.RPC.Log) {
		c.can(ElectionRestriction, false, votesWithoutLog)
	} else if c.can(ElectionRestriction, kept.Index > 0, noVoterWithEntries) && request.RPC.Log.Behind(kept) {
		c.report(Violation{
			Rule: ElectionRestriction, Node: r.From, Symptom: VotedForOlderLog, Term: t.number, Entries: []trace.Position{kept},
			What: fmt.Sprintf("%s voted for %s, which has %s, although it had shown that it has %s.",
				c.names[r.From], c.names[r.To], c.log(request.RPC.Log), c.entry(kept)),
			Evidence: append(c.holding(r.From, from),
				Evidence{r.newest.seq, c.asksWith(r.newest.Message)}, Evidence{c.seq, c.votesFor(r.From, r.To, t.number)}),
		})
	}
}

// possibleTerms returns the terms that the request may have had.
func (r *reply) possibleTerms() []int {
	if r.term != none {
		return []int{r.term}
	}
	terms := []int{r.RPC.Term}
	if r.newest != nil {
		terms = append(terms, r.newest.RPC.Term)
	}
	for _, d := range r.requests {
		terms = append(terms, d.RPC.Term)
	}
	slices.Sort(terms)
	return slices.Compact(terms)
}

// vote records a vote. It returns the violation if the voter has given another one in the term, and otherwise nil.
func (c *Checker) vote(t *term, voter, candidate int) *Violation {
	earlier := t.members[voter].vote
	// A candidate may ask for votes before its own is on disk.
	if earlier == nil || earlier.value == voter && earlier.seq < c.nodes[voter].restarted && t.leader.value != voter {
		t.members[voter].vote = &fact{candidate, c.seq}
		return nil
	}
	if earlier.value == candidate {
		return nil
	}
	return &Violation{
		Rule: c.forgotten(voter, earlier.seq, OneVote), Node: voter, Symptom: VotedTwice, Term: t.number,
		What:     fmt.Sprintf("%s voted twice in term %d: for %s and for %s.", c.names[voter], t.number, c.names[earlier.value], c.names[candidate]),
		Evidence: []Evidence{{earlier.seq, c.votesFor(voter, earlier.value, t.number)}, {c.seq, c.votesFor(voter, candidate, t.number)}},
	}
}

func (c *Checker) votesFor(voter, candidate, number int) string {
	if voter == candidate {
		return fmt.Sprintf("%s campaigns in term %d, and so votes for itself", c.names[voter], number)
	}
	return fmt.Sprintf("%s votes for %s in term %d", c.names[voter], c.names[candidate], number)
}

func (c *Checker) grantDelivered(d *delivery) {
	terms := c.grants[d.Message]
	for _, number := range terms {
		b := &c.term(number).members[d.To]
		if !slices.ContainsFunc(b.grants, func(other *delivery) bool { return other.From == d.From }) {
			b.grants = append(b.grants, d)
		}
	}
	if n := &c.nodes[d.To]; len(terms) == 1 && terms[0] < d.term.value && n.state.Role == Candidate {
		n.lateGrant, c.arose[LateVote] = d, true
	}
}

// elected checks a node that has begun to lead a term.
func (c *Checker) elected(t *term, leader int) {
	// A program may begin with a fixed leader.
	if c.firstCampaign != none && t.number >= c.firstCampaign && c.can(MajorityOfVotes, !c.opaque, messagesUnclear) {
		c.checkVotes(t, leader)
	}
	c.checked[OneLeader] = true
	c.promise(leader, t.number)
	if t.leader.value == none {
		t.leader = fact{leader, c.seq}
		c.led = slices.Insert(c.led, len(c.ledBefore(t.number)), t)
		return
	}
	c.report(Violation{
		Rule: OneLeader, Node: leader, Symptom: LedWithoutVotes, Term: t.number,
		What:     fmt.Sprintf("%s acted as the leader of term %d, which %s already leads.", c.names[leader], t.number, c.names[t.leader.value]),
		Evidence: []Evidence{{t.leader.seq, c.leads(t.leader.value, t)}, {c.seq, c.leads(leader, t)}},
	})
}

func (c *Checker) leads(leader int, t *term) string {
	return fmt.Sprintf("%s acts as the leader of term %d", c.names[leader], t.number)
}

func (c *Checker) checkVotes(t *term, leader int) {
	b, name := &t.members[leader], c.names[leader]
	if len(b.grants)+1 >= c.majority() {
		return
	}
	v := Violation{Rule: MajorityOfVotes, Node: leader, Symptom: LedWithoutVotes, Term: t.number, Evidence: []Evidence{{c.seq, c.leads(leader, t)}}}
	if b.campaign == nil {
		v.What = fmt.Sprintf("%s acted as the leader of term %d before it had sent any request for votes in that term.", name, t.number)
		if t.leader.value != none {
			v.Evidence = append(v.Evidence, Evidence{t.leader.seq, c.leads(t.leader.value, t)})
		}
		c.report(v)
		return
	}
	v.What = fmt.Sprintf("%s acted as the leader of term %d with %d of the %d votes that it needs, its own included.", name, t.number, len(b.grants)+1, c.majority())
	v.Evidence = append(v.Evidence, Evidence{b.campaign.Seq, c.votesFor(leader, leader, t.number)})
	for _, d := range b.grants {
		v.Evidence = append(v.Evidence, Evidence{d.seq, c.votesFor(d.From, leader, t.number)})
	}
	if late := c.nodes[leader].lateGrant; late != nil && late.seq > b.campaign.Seq {
		v.Evidence = append(v.Evidence, Evidence{late.seq, fmt.Sprintf("a vote for term %d arrives late, and must not count", c.grants[late.Message][0])})
	}
	c.report(v)
}
