package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
)

const (
	// repeatsMin is how many lost leaders, or campaigns that are lost in the same way, are no accident.
	repeatsMin = 3
	// transitMax is longer than a request takes to arrive, even in the unreliable network.
	transitMax = 50 * time.Millisecond
)

// elections is what the connected servers have done to get a leader.
type elections struct {
	campaigns map[candidacy]*campaign
	// voted has the terms in which a server may have voted for another.
	voted map[candidacy]bool
	// lastVote has each server's last request that it has voted for, its own included, or nil.
	lastVote []*trace.Message
	// changedVote is set once a server has given its vote to a candidate after it had voted for another.
	changedVote bool
	// vacancy is the current one, and longest the longest of the wait that has ended.
	vacancy, longest vacancy
	// preVote is the last request for one.
	preVote *trace.Event
}

func newElections(servers int, since time.Duration) elections {
	return elections{
		campaigns: map[candidacy]*campaign{}, voted: map[candidacy]bool{}, lastVote: make([]*trace.Message, servers), vacancy: vacancy{from: since},
	}
}

// vacancy is a time in which nobody has sent an append of the latest term.
type vacancy struct {
	from, to  time.Duration
	campaigns []*campaign
}

func (v vacancy) length() time.Duration { return v.to - v.from }

func (c *cluster) isUnusual(v vacancy) bool {
	const campaignsMax = 15
	return v.length() >= c.electionTimeMax || v.length() >= c.patience && len(v.campaigns) > campaignsMax
}

type candidacy struct{ node, term int }

// campaign is what a candidate has sent and received in one term.
type campaign struct {
	candidacy
	// first is a request, and again the last one to a server that had answered already.
	first, again *trace.Event
	// asked has the connected servers that it has asked in time, answered those whose replies have arrived, and granted its voters.
	asked, answered, granted map[int]bool
	// won is the vote that completes a majority. It is late if the candidate has seen a later term by then.
	won      *trace.Event
	late     bool
	refusals []*trace.Event
	// votedBefore has the last votes of all servers when the campaign began.
	votedBefore []*trace.Message
}

func (p *campaign) apart(other *campaign) time.Duration { return (p.first.At - other.first.At).Abs() }

func (c *cluster) voteRequested(e *trace.Event) {
	key := candidacy{e.Node, e.Message.RPC.Term}
	p := c.campaigns[key]
	if p == nil {
		p = &campaign{candidacy: key, first: e, asked: map[int]bool{}, answered: map[int]bool{}, granted: map[int]bool{}}
		p.votedBefore, c.lastVote[e.Node] = slices.Clone(c.lastVote), e.Message
		if c.campaigns[key] = p; e.At >= c.since {
			c.vacancy.campaigns = append(c.vacancy.campaigns, p)
		}
	}
	if to := e.Message.To; c.servers[to].connected && (c.servers[e.Node].term == p.term || e.At-p.first.At < transitMax) {
		if p.asked[to] = true; p.answered[to] {
			p.again = e
		}
	}
}

func (c *cluster) voteCast(voter int, request *trace.Message) {
	c.voted[candidacy{voter, request.RPC.Term}] = true
	if before := c.lastVote[voter]; before != nil && before.From != request.From && !c.servers[voter].restarted {
		c.changedVote = true
	}
	c.lastVote[voter] = request
}

func (c *cluster) voteReceived(e *trace.Event) {
	m := e.Message
	p := c.campaigns[candidacy{e.Node, requestOf(m).RPC.Term}]
	if p == nil || p.won != nil {
		return
	}
	switch p.answered[m.From] = true; m.RPC.Answer {
	case trace.No:
		p.refusals = append(p.refusals, e)
	case trace.Yes:
		if p.granted[m.From] = true; len(p.granted)+1 >= c.majority() {
			p.won, p.late = e, c.servers[e.Node].term > p.term
		}
	}
}

func (c *cluster) endVacancy(at time.Duration) {
	if c.vacancy.to = at; c.vacancy.length() > c.longest.length() {
		c.longest = c.vacancy
	}
	c.vacancy = vacancy{from: max(at, c.since)}
}

// noWinner finds elections that went on until the end, or took half of the wait.
func (c *cluster) noWinner() *Finding {
	v := c.vacancy
	if !c.isUnusual(v) && c.longest.length() >= c.waited(nil)/2 {
		v = c.longest
	}
	if !c.expectsProgress() || !c.isUnusual(v) || len(v.campaigns) == 0 {
		return nil
	}
	latest := map[int]*trace.Event{}
	for _, p := range v.campaigns {
		latest[p.node] = p.first
	}
	f, counts := &Finding{Name: "no-winner", Node: trace.None, Lesson: lessonVotes, What: "The messages show no common cause."}, map[string]int{}
	f.cite(v.campaigns[0].first, "the first of these campaigns begins")
	for _, p := range v.campaigns {
		// The last ones may not have had the time to win.
		if v.to-p.first.At < c.patience/2 {
			break
		}
		if cause := c.whyLost(p, latest); cause != nil && !c.unpaired {
			if counts[cause.Name]++; counts[cause.Name] >= max(counts[f.Name], min(repeatsMin, len(v.campaigns))) {
				f = cause
			}
		}
	}
	if len(v.campaigns) == 1 {
		f.What = fmt.Sprintf("For %v, %s were connected and campaigned once, but none sent an append as the new leader. %s", span(v.length()), c.list(c.connected), f.What)
	} else {
		f.What = fmt.Sprintf("For %v, %s were connected and campaigned %d times, but none sent an append as the new leader. %s",
			span(v.length()), c.list(c.connected), len(v.campaigns), f.What)
	}
	return f
}

// whyLost explains one campaign, or returns nil. latest has the beginning of each server's last campaign in the same vacancy.
func (c *cluster) whyLost(p *campaign, latest map[int]*trace.Event) *Finding {
	name := c.Nodes[p.node]
	f := &Finding{Node: p.node, Lesson: lessonVotes}
	f.cite(p.first, c.describeCampaign(p.first)).cite(p.won, "this vote completes a majority")
	switch {
	case p.won != nil && p.late:
		f.Name, f.Lesson = "votes-too-late", lessonHeartbeats
		f.Mistakes = []*Mistake{impatient}
		f.What = fmt.Sprintf("In term %d, the votes took %v to reach %v, and a later term had begun by then.", p.term, span(p.won.At-p.first.At), name)
		return f
	case p.won != nil:
		f.Name, f.Mistakes = "majority-without-leader", []*Mistake{miscountsVotes, noHeartbeat, waitsForCall}
		f.What = fmt.Sprintf("In term %d, %v had the votes of a majority, counting its own.", p.term, name)
		return f
	case p.again != nil && p.again.At-p.first.At >= c.electionTimeMax:
		f.Name, f.Lesson = "same-term-again", lessonTimers
		f.Mistakes = []*Mistake{reusesTerm}
		f.What = fmt.Sprintf("%v asked for votes again and again in term %d, for %v.", name, p.term, span(p.again.At-p.first.At))
		return f.cite(p.again, "it asks again in the same term")
	case len(p.asked)+1 < c.majority():
		f.Name, f.Mistakes = "votes-not-requested", []*Mistake{waitsForCall}
		f.What = fmt.Sprintf("In term %d, %v asked too few of them to win.", p.term, name)
		return f
	case len(p.granted)+1+len(p.asked)-len(p.answered) >= c.majority():
		f.Name, f.Node, f.Lesson = "votes-lost", trace.None, lessonHeartbeats
		f.Mistakes = []*Mistake{blocks, impatient}
		f.What = fmt.Sprintf("In term %d, %v could have won, but too few replies arrived.", p.term, name)
		return f
	}
	free := slices.IndexFunc(p.refusals, c.hadVoteLeft)
	if free >= 0 && len(c.voted) == 0 && len(c.connected) == len(c.Nodes) {
		refusal := p.refusals[free]
		f.Name, f.Node, f.Lesson = "no-vote-granted", refusal.Message.From, lessonTimers
		f.Mistakes = []*Mistake{keepsVote, comparesLogs, describesLog}
		f.What = fmt.Sprintf("No reply ever granted a vote. In term %d, %v refused although it had not campaigned in that term itself.", p.term, c.Nodes[f.Node])
		return f.cite(refusal, fmt.Sprintf("%v has refused its vote", c.Nodes[f.Node]))
	}
	if kept := c.voteKept(p, f); kept != nil {
		return kept
	}
	var rival *campaign
	for _, node := range c.connected {
		if other := c.campaigns[candidacy{node, p.term}]; other != nil && other != p && (rival == nil || p.apart(other) < p.apart(rival)) {
			rival = other
		}
	}
	i := slices.IndexFunc(p.refusals, func(e *trace.Event) bool { return e.Message.RPC.Term <= p.term })
	if i < 0 || rival != nil && (free >= 0 || rival.won != nil || p.apart(rival) > transitMax) {
		return nil
	}
	voter, own := p.refusals[i].Message.From, p.first.Message.RPC.Log
	voterName := c.Nodes[voter]
	f.cite(p.refusals[i], fmt.Sprintf("%v has refused its vote", voterName))
	switch last := latest[voter]; {
	case rival != nil:
		f.Name, f.Node = "split-votes", trace.None
		f.Mistakes = []*Mistake{sameTimeouts}
		f.What = fmt.Sprintf("In term %d, %v and %v began %v apart, and split the votes.",
			p.term, name, c.Nodes[rival.node], span(p.apart(rival)))
		f.cite(rival.first, c.describeCampaign(rival.first))
	case last == nil || p.first.At-last.At >= c.electionTimeMax:
		f.Name, f.Node, f.Lesson = "voter-never-campaigns", voter, lessonTimers
		f.Mistakes = []*Mistake{resetsOnRefusal, neverCampaigns, keepsVote, comparesLogs}
		f.What = fmt.Sprintf("In term %d, %v refused its vote, but did not campaign itself afterwards.", p.term, voterName)
	case own.Known() && own.Behind(last.Message.RPC.Log):
		return nil
	default:
		f.Name, f.Node, f.Lesson = "votes-refused", voter, lessonVotes
		f.Mistakes = []*Mistake{comparesLogs, describesLog, keepsVote}
		f.What = fmt.Sprintf("In term %d, %v refused to vote for %v, although the messages show neither another candidate nor a newer log.", p.term, voterName, name)
	}
	return f
}

// voteKept completes a finding if a server has refused a vote that it had left, and no server has ever changed its vote.
func (c *cluster) voteKept(p *campaign, f *Finding) *Finding {
	if c.changedVote {
		return nil
	}
	for _, refusal := range p.refusals {
		voter := refusal.Message.From
		before := p.votedBefore[voter]
		if !c.hadVoteLeft(refusal) || before == nil || before.From == p.node || before.RPC.Term >= p.term {
			continue
		}
		f.Name, f.Node, f.Lesson = "vote-never-changes", voter, lessonVotes
		f.Mistakes = []*Mistake{keepsVote, comparesLogs, describesLog}
		f.What = fmt.Sprintf("In term %d, %v refused to vote for %v, although its last vote was in term %d. "+
			"None of them has ever granted a vote after voting for somebody else, as if a vote were never cleared.",
			p.term, c.Nodes[voter], c.Nodes[p.node], before.RPC.Term)
		return f.cite(refusal, fmt.Sprintf("%v has refused its vote", c.Nodes[voter]))
	}
	return nil
}

// hadVoteLeft reports whether a refusal comes from a server that had voted neither for itself nor for another in the request's term.
func (c *cluster) hadVoteLeft(refusal *trace.Event) bool {
	m := refusal.Message
	voter := candidacy{m.From, requestOf(m).RPC.Term}
	own := c.campaigns[voter]
	return m.RPC.Term <= voter.term && !c.voted[voter] && (own == nil || own.first.At-refusal.At > transitMax)
}

func (c *cluster) describeCampaign(e *trace.Event) string {
	return fmt.Sprintf("%v campaigns in term %d", c.Nodes[e.Node], e.Message.RPC.Term)
}

func (c *cluster) noElection() *Finding {
	f, quiet := &Finding{Name: "no-election", Node: trace.None, Lesson: lessonTimers}, c.vacancy.length()
	if n := len(c.vacancy.campaigns); n > 0 {
		last := c.vacancy.campaigns[n-1].first
		quiet = c.waited(last)
		f.cite(last, c.describeCampaign(last))
	}
	if !c.expectsProgress() || quiet < c.electionTimeMax {
		return nil
	}
	f.What = fmt.Sprintf("For the last %v, %s were connected and heard from no current leader, but none of them campaigned in a new term.", span(quiet), c.list(c.connected))
	if c.lastRefusal != nil && c.waited(c.lastRefusal) < quiet {
		f.Mistakes = append(f.Mistakes, resetsOnRefusal)
		f.cite(c.lastRefusal, "the last request that is refused")
	}
	f.Mistakes = append(f.Mistakes, neverCampaigns, blocks)
	if c.preVote != nil && c.waited(c.preVote) < quiet {
		f.Mistakes = append([]*Mistake{comparesLogs, describesLog, miscountsVotes}, f.Mistakes...)
		f.cite(c.preVote, "the last request for a pre-vote")
	}
	return f
}

// deposedLeaders counts only leaders that were elected during the wait: a server that comes back may well depose an earlier one.
func (c *cluster) deposedLeaders() *Finding {
	var deposed []*leadership
	for _, l := range c.leaderships {
		if l.first.At >= c.since && l.challenge != nil {
			deposed = append(deposed, l)
		}
	}
	if !c.expectsProgress() || len(deposed) < repeatsMin {
		return nil
	}
	l := deposed[len(deposed)-1]
	f := &Finding{Name: "leaders-deposed", Node: trace.None, Lesson: lessonHeartbeats, Mistakes: []*Mistake{ignoresHeartbeats, impatient, noHeartbeat, waitsForCall}}
	if slices.ContainsFunc(deposed, (*leadership).wasBackingUp) {
		f.Mistakes = append(f.Mistakes, backsUpSlowly)
	}
	f.What = fmt.Sprintf("In the last %v, a connected leader was deposed %d times. %s", span(c.waited(nil)), len(deposed), c.describeChallenge(l))
	return c.citeChallenge(f, l).cite(l.first, fmt.Sprintf("%v begins to lead term %d", c.Nodes[l.node], l.term))
}

func (c *cluster) describeChallenge(l *leadership) string {
	name, heard := c.Nodes[l.challenge.Node], l.followers[l.challenge.Node].heard
	sent := l.followers[l.challenge.Node].sent
	skipped := sent == nil || l.last.At-sent.At > transitMax
	switch silence := l.challenge.At - l.last.At; {
	case l.challenge.Node == l.node:
		return fmt.Sprintf("Term %d ended when its leader %v campaigned again, after %v.", l.term, name, span(l.challenge.At-l.first.At))
	case skipped && !c.servers[l.last.Message.To].connected && silence >= c.heartbeatGapMax && l.last.At >= c.since:
		return fmt.Sprintf("Term %d ended when its leader had sent no append for %v, after one to the disconnected %v.",
			l.term, span(silence), c.Nodes[l.last.Message.To])
	case heard != nil && sent.At > heard.At:
		return fmt.Sprintf("Term %d ended when %v campaigned, after %v in which the leader's appends were lost or still on their way.", l.term, name, span(l.challenge.At-heard.At))
	case heard == nil:
		return fmt.Sprintf("Term %d ended when %v campaigned before any append had reached it.", l.term, name)
	}
	return fmt.Sprintf("Term %d ended when %v campaigned, %v after the latest append had reached it.", l.term, name, span(l.challenge.At-heard.At))
}

func (c *cluster) citeChallenge(f *Finding, l *leadership) *Finding {
	return f.cite(l.followers[l.challenge.Node].heard, "the last append before the election arrives").cite(l.challenge, c.describeCampaign(l.challenge))
}

// interruptedCommand finds an election after the last command. Its entry then waits for one of the new term, which never comes.
func (c *cluster) interruptedCommand() *Finding {
	p := c.proposal
	if !c.expectsProgress() || !c.complains(aboutAgreement) || p == nil || p.At < c.since || p.Item.Term >= c.term || c.agreed() || c.deposedLeaders() != nil {
		return nil
	}
	f := &Finding{Name: "command-interrupted", Node: trace.None, Lesson: lessonDeposed}
	f.What = fmt.Sprintf("%v accepted the last command in term %d, but the cluster moved on to term %d before all had applied it.",
		c.Nodes[p.Node], p.Item.Term, c.term)
	for _, l := range c.leaderships {
		if l.term == p.Item.Term && l.challenge != nil {
			f.What = fmt.Sprintf("%v accepted the last command, but was deposed before all had applied it. %s", c.Nodes[p.Node], c.describeChallenge(l))
			f.Mistakes = []*Mistake{ignoresHeartbeats, impatient, noHeartbeat, waitsForCall}
			c.citeChallenge(f, l)
		}
	}
	return f.cite(p, "the command is accepted")
}

// deniedLeadership finds a server that leads the others, but does not say so to the test.
func (c *cluster) deniedLeadership() *Finding {
	l := c.steadyLeader()
	if l == nil {
		return nil
	}
	f, name := &Finding{Node: l.node, Mistakes: []*Mistake{deniesLeading}}, c.Nodes[l.node]
	switch report := c.servers[l.node].lastReport; {
	case report != nil && !report.Item.Leads && report.At-l.first.At >= c.patience/2 && report.Item.Term <= l.term:
		f.Name, f.What = "leader-not-reported", fmt.Sprintf("%v was sending appends as the leader of term %d, but its GetState said that it does not lead.", name, l.term)
		f.cite(report, "GetState returns")
	case c.complains(aboutAgreement) && c.waited(c.proposal) > waitMax/2 && c.waited(l.first) > waitMax/2:
		f.Name = "no-command-accepted"
		f.What = fmt.Sprintf("%v was the leader of term %d, but for the last %v, Start accepted no command.", name, l.term, span(c.waited(c.proposal)))
	default:
		return nil
	}
	return f.cite(l.last, "the last append")
}
