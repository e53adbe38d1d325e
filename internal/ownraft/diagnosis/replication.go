package diagnosis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// rejectionsMin is how many rejections make a pattern.
const rejectionsMin = 8

// leadership is what a leader has sent and received while its term was the latest.
type leadership struct {
	node, term int
	// first and last are appends or snapshots. challenge is the request for a vote that has ended it, unless the test has caused that.
	first, last, challenge *trace.Event
	// index and commit are the highest that it has sent.
	index, commit int
	// sent has the entries that it has sent, and replicated those of its term that it knows to be on a majority.
	sent, replicated milestones
	followers        []follower
	// write is a client's first in the wait that has reached it, or nil, and indexBeforeWrite its index at that time.
	write            *trace.Event
	indexBeforeWrite int
}

// follower is what has passed between a leader and one other server.
type follower struct {
	// sent and heard are the last append that was sent to it, and the last that has arrived.
	sent, heard *trace.Event
	// offered is the highest index that was sent to it, match the highest that it has acknowledged, and ownMatch that of the leader's term.
	offered, match, ownMatch int
	// steps has the rejections of the wait that were each further back in the log, and repeats those of appends sent after the last step.
	steps, repeats []*trace.Event
}

func (c *cluster) observeAppend(e *trace.Event) {
	m := e.Message
	if m.RPC.Term != c.term {
		return
	}
	if e.Kind == trace.Sent && c.leader == nil {
		c.leader = &leadership{node: e.Node, term: c.term, first: e, commit: trace.None, followers: make([]follower, len(c.Nodes))}
		c.leaderships = append(c.leaderships, c.leader)
	}
	l := c.leader
	if l == nil || l.node != m.From {
		return
	}
	to := &l.followers[m.To]
	if e.Kind == trace.Delivered {
		if to.sent != nil {
			to.heard = e
		}
		return
	}
	to.sent, to.offered = e, max(to.offered, m.RPC.End().Index)
	l.last, l.index, l.commit = e, max(l.index, to.offered), max(l.commit, m.RPC.Commit)
	if len(m.RPC.Entries) > 0 {
		l.sent.reach(m.RPC.End().Index, e)
	}
	c.servers[e.Node].commits.reach(m.RPC.Commit, e)
	c.endVacancy(e.At)
}

func (c *cluster) observeAppendReply(e *trace.Event) {
	m, request, l := e.Message, &requestOf(e.Message).RPC, c.leader
	if l == nil || l.node != m.To || request.Term != l.term || request.Log.Index == trace.None {
		return
	}
	switch from, end := &l.followers[m.From], acknowledged(m); {
	case m.RPC.Answer == trace.Yes && e.Kind == trace.Sent:
		c.servers[e.Node].commits.reach(min(request.Commit, end.Index), e)
	case m.RPC.Answer == trace.Yes:
		if from.match = max(from.match, end.Index); end.Term == l.term && end.Index > from.ownMatch {
			from.ownMatch = end.Index
			l.replicated.reach(l.acknowledgedBy(c.majority()-1), e)
		}
	case e.Kind == trace.Sent || e.At < c.since || request.Kind != trace.Append || !rejectsOnePlace(m):
	case len(from.steps) == 0 || rejectedIndex(e) < rejectedIndex(lastOf(from.steps)):
		from.steps, from.repeats = append(from.steps, e), nil
	case m.RPC.Answer == trace.No && requestOf(m).Seq > lastOf(from.steps).Seq:
		from.repeats = append(from.repeats, e)
	}
}

// acknowledged returns the entry up to which a success is certain to reach.
func acknowledged(reply *trace.Message) trace.Position {
	end := requestOf(reply).RPC.End()
	for _, request := range reply.RPC.Requests {
		if named := request.RPC.End(); named.Index == reply.RPC.Match && request.RPC.Term == requestOf(reply).RPC.Term {
			return named
		}
	}
	return end
}

// rejectsOnePlace reports whether all appends that a reply may answer follow the same entry.
func rejectsOnePlace(reply *trace.Message) bool {
	return !slices.ContainsFunc(reply.RPC.Requests, func(m *trace.Message) bool { return m.RPC.Log != requestOf(reply).RPC.Log })
}

// acknowledgedBy returns the highest entry of the leader's term that so many followers have acknowledged.
func (l *leadership) acknowledgedBy(followers int) int {
	matches := make([]int, len(l.followers))
	for i, f := range l.followers {
		matches[i] = f.ownMatch
	}
	slices.Sort(matches)
	return matches[len(matches)-followers]
}

// wasBackingUp reports whether the leader has gone back more than once for some follower, without finding where their logs agree.
func (l *leadership) wasBackingUp() bool {
	return slices.ContainsFunc(l.followers, func(f follower) bool { return len(f.steps) > 1 && f.match == 0 })
}

func rejectedIndex(reply *trace.Event) int { return requestOf(reply.Message).RPC.Log.Index }

func lastOf(events []*trace.Event) *trace.Event { return events[len(events)-1] }

// steadyLeader returns the leader if it has had the time and the followers to make progress, and is still sending.
func (c *cluster) steadyLeader() *leadership {
	if l := c.leader; l != nil && c.expectsProgress() && c.waited(l.first) >= c.patience && c.waited(l.last) < c.patience/2 {
		return l
	}
	return nil
}

func (c *cluster) noHeartbeats() *Finding {
	l := c.leader
	if l == nil || !c.expectsProgress() {
		return nil
	}
	for _, node := range c.connected {
		sent := l.followers[node].sent
		if silence := min(c.waited(sent), c.waited(l.first)); node != l.node && silence >= c.patience {
			f := &Finding{Name: "no-heartbeats", Node: l.node, Lesson: lessonTimers, Mistakes: []*Mistake{noHeartbeat, waitsForCall, blocks}}
			f.What = fmt.Sprintf("%v had become the leader of term %d, but sent %v no append for the last %v, although they were connected.",
				c.Nodes[l.node], l.term, c.Nodes[node], span(silence))
			return f.cite(sent, fmt.Sprintf("the last append to %v", c.Nodes[node])).cite(l.last, "the last append")
		}
	}
	return nil
}

// slowBackup finds the longest search for the place where two logs agree, if it took a good part of the wait.
func (c *cluster) slowBackup() *Finding {
	var steps []*trace.Event
	took := max(c.patience, c.waited(nil)/4)
	for _, l := range c.leaderships {
		for _, f := range l.followers {
			if len(f.steps) >= rejectionsMin && lastOf(f.steps).At-f.steps[0].At >= took {
				steps, took = f.steps, lastOf(f.steps).At-f.steps[0].At
			}
		}
	}
	if steps == nil {
		return nil
	}
	first, last := steps[0], lastOf(steps)
	leaderName, name := c.Nodes[first.Node], c.Nodes[first.Message.From]
	from, to := rejectedIndex(first)+c.emptyIndex, rejectedIndex(last)+c.emptyIndex
	f := &Finding{Name: "slow-backup", Node: first.Node, Lesson: lessonRepair, Mistakes: []*Mistake{backsUpSlowly}}
	if from-to == len(steps)-1 {
		f.What = fmt.Sprintf("%v backed up through the log of %v one entry at a time, and took %v to get from entry %d to entry %d.", leaderName, name, span(took), from, to)
	} else {
		f.What = fmt.Sprintf("%v backed up through the log of %v in many small steps, and took %v to get from entry %d to entry %d.", leaderName, name, span(took), from, to)
	}
	return c.citeRejected(f, first, steps[1], last)
}

func (c *cluster) repeatedRejection() *Finding {
	if c.leader == nil {
		return nil
	}
	for node, to := range c.leader.followers {
		if len(to.repeats) < rejectionsMin {
			continue
		}
		first, last := lastOf(to.steps), lastOf(to.repeats)
		if last.At-first.At >= c.patience && c.waited(last) < c.patience && to.match < max(1, rejectedIndex(last)) {
			f := &Finding{Name: "append-always-rejected", Node: trace.None, Lesson: lessonRepair}
			f.Mistakes = []*Mistake{neverBacksUp, checksWrongly, describesLog, keepsConflicts, storesTwice, matchFromOwnLog}
			f.What = fmt.Sprintf("%v rejected %d appends from %v in %v, and none of them went further back than the first, which follows entry %d.",
				c.Nodes[node], len(to.repeats)+1, c.Nodes[last.Node], span(last.At-first.At), rejectedIndex(first)+c.emptyIndex)
			return c.citeRejected(f, first, last).cite(first, "the rejection arrives")
		}
	}
	return nil
}

func (c *cluster) citeRejected(f *Finding, replies ...*trace.Event) *Finding {
	for _, e := range replies {
		f.cite(&c.Events[requestOf(e.Message).Seq], fmt.Sprintf("an append that follows entry %d", rejectedIndex(e)+c.emptyIndex))
	}
	return f
}

// wrongIndex finds that the last command was applied at an index that Start has never returned for it.
func (c *cluster) wrongIndex() *Finding {
	p := c.proposal
	if p == nil || !c.complains(aboutAgreement) || c.waited(p) < c.patience {
		return nil
	}
	applied := c.servers[p.Node].lastApplied
	if applied == nil || applied.Kind != trace.Applied || applied.Item.Command != p.Item.Command {
		return nil
	}
	// With retries, the test has waited for several indexes.
	isRetry := func(e trace.Event) bool {
		return e.Kind == trace.Proposed && e.Item.Command == p.Item.Command && e.Seq != p.Seq
	}
	if slices.ContainsFunc(c.Events, isRetry) || applied.Item.Index == p.Item.Index {
		return nil
	}
	f := &Finding{Name: "wrong-index", Node: p.Node, Mistakes: []*Mistake{misnumbers}}
	f.What = fmt.Sprintf("Start on %v returned index %d for the last command, but the server applied it at index %d.", c.Nodes[p.Node], p.Item.Index, applied.Item.Index)
	return f.cite(p, "the command is accepted").cite(applied, "the leader applies it")
}

// wrongCommand finds that a leader has applied something else at the index of the last command, which no later leader can have replaced.
func (c *cluster) wrongCommand() *Finding {
	p := c.proposal
	if p == nil || !c.complains(aboutAgreement) || c.opaque || p.Item.Term != c.term {
		return nil
	}
	applied := c.servers[p.Node].lastApplied
	if applied == nil || applied.Kind != trace.Applied || applied.Item.Index != p.Item.Index || applied.Item.Command == p.Item.Command {
		return nil
	}
	f := &Finding{Name: "wrong-command", Node: p.Node, Mistakes: []*Mistake{appliesOther}}
	f.What = fmt.Sprintf("Start on %v returned index %d for the last command, but the server applied something else at that index. "+
		"Command must be the value that Start was given, with the same type.", c.Nodes[p.Node], p.Item.Index)
	return f.cite(p, "the command is accepted").cite(applied, "something else is applied")
}

func (c *cluster) neverSent() *Finding {
	l, p := c.steadyLeader(), c.proposal
	if l == nil || p == nil || p.Node != l.node || p.Item.Term != l.term || c.waited(p) < c.patience {
		return nil
	}
	for _, node := range c.connected {
		// A leader that is silent or backing up has a finding of its own.
		to := l.followers[node]
		if node == l.node || c.waited(to.sent) >= c.patience || len(to.steps)+len(to.repeats) >= rejectionsMin {
			continue
		}
		if max(to.offered, c.servers[node].applied) < p.Item.Index {
			f := &Finding{Name: "never-sent", Node: l.node, Lesson: lessonProgress, Mistakes: []*Mistake{neverReplicates}}
			f.What = fmt.Sprintf("%v accepted a command for index %d, but in the %v that followed, nothing that it sent to %v reached that index.",
				c.Nodes[l.node], p.Item.Index, span(c.end.At-p.At), c.Nodes[node])
			return f.cite(p, "the command is accepted").cite(to.sent, fmt.Sprintf("the last append to %v", c.Nodes[node]))
		}
	}
	return nil
}

func (c *cluster) neverCommitted() *Finding {
	l := c.steadyLeader()
	if l == nil || l.commit == trace.None {
		return nil
	}
	commit := l.commit
	if c.emptyIndex != 0 {
		commit++ // Its numbering is in doubt.
	}
	known, found := l.replicated.beyond(commit)
	if !found || l.last.At-known.At < c.patience {
		return nil
	}
	name, index, later := c.Nodes[l.node], known.index+c.emptyIndex, span(l.last.At-known.At)
	f := &Finding{Name: "never-committed", Node: l.node, Lesson: lessonProgress, Mistakes: []*Mistake{neverCommits, miscountsCopies, hidesCommit}}
	f.What = fmt.Sprintf("%v had heard that a majority, counting itself, has entry %d of its own term. %v later, its appends still did not call that entry committed.", name, index, later)
	if c.servers[l.node].applied >= known.index {
		f.Name, f.Lesson, f.Mistakes = "commit-never-sent", lessonCommitIndex, []*Mistake{hidesCommit}
		f.What = fmt.Sprintf("%v applied entry %d, but for %v, its appends did not tell the followers that it is committed.", name, index, later)
	}
	return f.cite(known.Event, "this acknowledgement completes a majority").cite(l.last, "the last append")
}

func (c *cluster) neverApplied() *Finding {
	if c.leader == nil || c.proposal == nil || c.proposal.Item.Term != c.leader.term {
		return nil
	}
	// The log may have entries, such as no-ops, that the service does not count.
	hidden := max(0, c.leader.index-c.proposal.Item.Index)
	for _, node := range c.connected {
		s, name := c.servers[node], c.Nodes[node]
		told, found := s.commits.beyond(s.applied + hidden)
		if !found || s.applied >= c.proposal.Item.Index || c.waited(told.Event) < c.patience || c.waited(s.lastApplied) < c.patience {
			continue
		}
		index := s.applied + hidden + 1 + c.emptyIndex
		f := &Finding{Name: "never-applied", Node: node, Lesson: lessonCommit, Mistakes: []*Mistake{neverApplies, invalidCommand}}
		f.What = fmt.Sprintf("As the leader, %v called entry %d committed. %v later, it had still not applied it.", name, index, span(c.end.At-told.At))
		if request := told.Message.Request; request != nil {
			// A success does not prove that the follower has the entry, or has looked at the commit index.
			f.Mistakes = append(c.storingMistakes(node), ignoresCommit, neverApplies, invalidCommand)
			f.What = fmt.Sprintf("%v accepted an append that calls entry %d committed. %v later, it had still not applied that entry.", name, index, span(c.end.At-told.At))
			f.cite(&c.Events[request.Seq], "this append calls the entry committed").cite(told.Event, fmt.Sprintf("%v accepts the append", name))
		}
		return f.cite(told.Event, "this append calls the entry committed").cite(s.lastApplied, fmt.Sprintf("the last thing that %v applies", name))
	}
	return nil
}

// storingMistakes returns those that can have left a follower without an entry that it has acknowledged.
func (c *cluster) storingMistakes(node int) (mistakes []*Mistake) {
	s := newPast(c.Trace, c.emptyIndex, &rules.Violation{Node: node, Seq: c.end.Seq}).storage()
	if s.unfounded != nil {
		mistakes = append(mistakes, skipsCheck)
	}
	if s.conflicting != nil {
		mistakes = append(mistakes, keepsConflicts)
	}
	return mistakes
}

// slowAgreement says where the time went, if the whole test has taken too long.
func (c *cluster) slowAgreement() *Finding {
	if !c.complains(aboutTime) {
		return nil
	}
	type command struct{ proposed, applied *trace.Event }
	var commands []command
	latest := make([]*trace.Event, len(c.Nodes))
	for e := range c.connectedEvents {
		if p := latest[e.Node]; e.Kind == trace.Proposed {
			latest[e.Node] = e
		} else if e.Kind == trace.Applied && p != nil && p.Item.Index == e.Item.Index && p.Item.Command == e.Item.Command {
			commands, latest[e.Node] = append(commands, command{p, e}), nil
		}
	}
	if len(commands) < 2 {
		return nil
	}
	took := func(c command) time.Duration { return c.applied.At - c.proposed.At }
	slices.SortStableFunc(commands, func(a, b command) int { return cmp.Compare(took(a), took(b)) })
	median := commands[len(commands)/2]
	if took(median)*time.Duration(len(commands)) < c.end.At/10 {
		return nil
	}
	f := &Finding{Name: "slow-agreement", Node: trace.None, Lesson: lessonCommit, Mistakes: []*Mistake{waitsForTimer}}
	f.What = fmt.Sprintf("A leader typically took %v from accepting a command to applying it, and this happened %d times.", span(took(median)), len(commands))
	return f.cite(median.proposed, "the command is accepted").cite(median.applied, "the leader applies it")
}
