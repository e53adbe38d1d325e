package diagnosis

import (
	"fmt"
	"slices"
	"time"

	"raftplay/server/internal/ownraft/trace"
)

const (
	// electionTimeMax is longer than any election timeout with which the tests can be passed reliably.
	electionTimeMax = 2 * time.Second
	// deposedMin is how many lost leaders are no accident.
	deposedMin = 3
)

// elections is what the connected servers have done to get a leader.
type elections struct {
	campaigns map[candidacy]*campaign
	// vacancy is the current one, and longest the longest of the wait that has ended.
	vacancy, longest vacancy
	// preVote is the last request for one.
	preVote *trace.Event
}

// vacancy is a time in which nobody has sent an append of the latest term.
type vacancy struct {
	from, to  time.Duration
	campaigns []*campaign
}

func (v vacancy) length() time.Duration { return v.to - v.from }

type candidacy struct{ node, term int }

// campaign is what a candidate has sent and received in one term.
type campaign struct {
	candidacy
	first *trace.Event
	// asked has the connected servers that it has asked in time, and granted those whose votes have arrived.
	asked, granted map[int]bool
	// won is the vote that completes a majority. It is late if the candidate has seen a later term by then.
	won      *trace.Event
	late     bool
	refusals []*trace.Event
}

func (c *cluster) voteRequested(e *trace.Event) {
	key := candidacy{e.Node, e.Message.RPC.Term}
	p := c.campaigns[key]
	if p == nil {
		p = &campaign{candidacy: key, first: e, asked: map[int]bool{}, granted: map[int]bool{}}
		if c.campaigns[key] = p; e.At >= c.since {
			c.vacancy.campaigns = append(c.vacancy.campaigns, p)
		}
	}
	if to := e.Message.To; c.servers[to].connected && c.servers[e.Node].term == p.term {
		p.asked[to] = true
	}
}

func (c *cluster) voteReceived(e *trace.Event) {
	m := e.Message
	switch p := c.campaigns[candidacy{e.Node, m.Request.RPC.Term}]; {
	case p == nil || p.won != nil:
	case m.RPC.Answer == trace.No:
		p.refusals = append(p.refusals, e)
	case m.RPC.Answer == trace.Yes:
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
	if v.length() < electionTimeMax && c.longest.length() >= c.waited(nil)/2 {
		v = c.longest
	}
	if !c.expectsProgress() || v.length() < electionTimeMax || len(v.campaigns) == 0 {
		return nil
	}
	logs := map[int]trace.Position{}
	for _, p := range v.campaigns {
		logs[p.node] = p.first.Message.RPC.Log
	}
	f, counts := &Finding{Name: "no-winner", Node: trace.None, Lesson: lessonVotes, What: "The messages do not show why."}, map[string]int{}
	f.cite(v.campaigns[0].first, "the first of these campaigns begins")
	for i, p := range v.campaigns {
		// The last ones may not have had the time to win.
		if i > 0 && v.to-p.first.At < patience/2 {
			break
		}
		if cause := c.whyLost(p, logs); cause != nil {
			if counts[cause.Name]++; counts[cause.Name] >= counts[f.Name] {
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

// whyLost explains one campaign, or returns nil. logs has the last entries of all that have campaigned in the same vacancy.
func (c *cluster) whyLost(p *campaign, logs map[int]trace.Position) *Finding {
	name := c.Nodes[p.node]
	f := &Finding{Node: p.node, Lesson: lessonVotes}
	f.cite(p.first, c.describeCampaign(p.first)).cite(p.won, "this vote completes a majority")
	switch {
	case p.won != nil && p.late:
		f.Name, f.Lesson = "votes-too-late", lessonHeartbeats
		f.What = fmt.Sprintf("In term %d, the votes took %v to reach %v, and a later term had begun by then.", p.term, span(p.won.At-p.first.At), name)
		return f
	case p.won != nil:
		f.Name = "majority-without-leader"
		f.What = fmt.Sprintf("In term %d, %v had the votes of a majority, counting its own. Either it did not notice, or it sent no heartbeats.", p.term, name)
		return f
	case len(p.asked)+1 < c.majority():
		f.Name = "votes-not-requested"
		f.What = fmt.Sprintf("In term %d, %v asked too few of them to win. A call to a disconnected server can take seconds to fail.", p.term, name)
		return f
	}
	var rival *campaign
	for _, node := range c.connected {
		if other := c.campaigns[candidacy{node, p.term}]; other != nil && other != p {
			rival = other
		}
	}
	i := slices.IndexFunc(p.refusals, func(e *trace.Event) bool { return e.Message.RPC.Term <= p.term })
	if i < 0 || rival != nil && rival.won != nil {
		return nil
	}
	voter, own := p.refusals[i].Message.From, p.first.Message.RPC.Log
	voterName := c.Nodes[voter]
	f.cite(p.refusals[i], fmt.Sprintf("%v has refused its vote", voterName))
	switch last, campaigned := logs[voter]; {
	case rival != nil:
		f.Name, f.Node = "split-votes", trace.None
		f.What = fmt.Sprintf("In term %d, %v and %v began %v apart, and split the votes. Election timeouts must differ enough for one to be first.",
			p.term, name, c.Nodes[rival.node], span((p.first.At - rival.first.At).Abs()))
		f.cite(rival.first, c.describeCampaign(rival.first))
	case !campaigned:
		f.Name, f.Node, f.Lesson = "voter-never-campaigns", voter, lessonTimers
		f.What = fmt.Sprintf("In that time, %v refused its vote, but never campaigned itself. A request that is refused must not put off the voter's own election.", voterName)
	case own.Known() && last.Known() && own.Behind(last):
		return nil
	default:
		f.Name, f.Node, f.Lesson = "votes-refused", voter, lessonRestriction
		f.What = fmt.Sprintf("In term %d, %v refused to vote for %v, although the messages show neither another candidate nor a newer log.", p.term, voterName, name)
	}
	return f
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
	if !c.expectsProgress() || quiet < electionTimeMax {
		return nil
	}
	f.What = fmt.Sprintf("For the last %v, %s were connected and heard from no current leader, but none of them campaigned in a new term.", span(quiet), c.list(c.connected))
	if c.preVote != nil && c.waited(c.preVote) < quiet {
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
	if !c.expectsProgress() || len(deposed) < deposedMin {
		return nil
	}
	l := deposed[len(deposed)-1]
	f := &Finding{Name: "leaders-deposed", Node: trace.None, Lesson: lessonHeartbeats}
	f.What = fmt.Sprintf("In the last %v, a connected leader was deposed %d times. %s", span(c.waited(nil)), len(deposed), c.describeChallenge(l))
	return c.citeChallenge(f, l).cite(l.first, fmt.Sprintf("%v begins to lead term %d", c.Nodes[l.node], l.term))
}

func (c *cluster) describeChallenge(l *leadership) string {
	name, heard := c.Nodes[l.challenge.Node], l.followers[l.challenge.Node].heard
	switch {
	case l.challenge.Node == l.node:
		return fmt.Sprintf("The last time, %v campaigned again %v after it had begun to lead term %d itself.", name, span(l.challenge.At-l.first.At), l.term)
	case heard == nil:
		return fmt.Sprintf("The last time, %v campaigned before any append of term %d had reached it.", name, l.term)
	}
	return fmt.Sprintf("The last time, %v campaigned %v after the latest append of term %d had reached it. "+
		"A heartbeat must put off the election for longer than the next one takes.", name, span(l.challenge.At-heard.At), l.term)
}

func (c *cluster) citeChallenge(f *Finding, l *leadership) *Finding {
	return f.cite(l.followers[l.challenge.Node].heard, "the last append before the election arrives").cite(l.challenge, c.describeCampaign(l.challenge))
}

// interruptedCommand finds an election after the last command. Its entry then waits for one of the new term, which never comes.
func (c *cluster) interruptedCommand() *Finding {
	p := c.proposal
	if !c.expectsProgress() || !c.complains(aboutAgreement) || p == nil || p.At < c.since || p.Item.Term >= c.term || c.agreed() {
		return nil
	}
	f := &Finding{Name: "command-interrupted", Node: trace.None, Lesson: lessonDeposed}
	f.What = fmt.Sprintf("%v accepted the last command in term %d, but the cluster moved on to term %d before all had applied it. No server accepted it again.",
		c.Nodes[p.Node], p.Item.Term, c.term)
	for _, l := range c.leaderships {
		if l.term == p.Item.Term && l.challenge != nil {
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
	f, name := &Finding{Node: l.node}, c.Nodes[l.node]
	switch report := c.servers[l.node].lastReport; {
	case report != nil && !report.Item.Leads && report.At-l.first.At >= patience/2 && report.Item.Term <= l.term:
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
