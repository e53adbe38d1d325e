package rules

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"raftplay/internal/ownraft/trace"
)

func (c *Checker) appendSent(m *trace.Message) {
	t, rpc := c.term(m.RPC.Term), &m.RPC
	if t.leader.value != m.From {
		c.elected(t, m.From)
	}
	f := &t.members[m.To]
	c.learnEntries(m, overlap(f.offered, m))
	if len(rpc.Entries) > 0 {
		f.offered = m
	}
	if end := rpc.End(); c.exists(end) && end.Index > 0 && t.leader.value == m.From {
		c.checkAppendOnly(t, end)
		if end.Index > t.last.Index {
			// After a leader's first own entry, further ones say nothing new about earlier terms.
			inherited := t.last.Term < t.number
			if t.last = (held{Position: end, seq: c.seq}); inherited {
				c.checkComplete(t)
			}
		}
	}
	if rpc.Commit > t.commit.value && t.leader.value == m.From {
		t.commit = fact{rpc.Commit, c.seq}
		c.checkCommit(t)
		c.noteCommitted(t, rpc.Commit)
	}
	// A leader can commit and compact its entries without saying so.
	n := &c.nodes[m.From]
	n.toldIndex, n.toldCommit = max(n.toldIndex, t.last.Index), max(n.toldCommit, t.last.Index)
	c.showLeader(m.From, t)
}

// learnEntries adds an append to the logs, and checks that it agrees with all others. It probably begins with the learned entries.
func (c *Checker) learnEntries(m *trace.Message, learned []trace.Entry) {
	p, name := m.RPC.Log, c.names[m.From]
	if p.Index == none {
		return
	}
	learn := func(before int) {
		if b := c.logs.learn(p, before, c.seq); b != nil {
			other := trace.Position{Index: b.first, Term: p.Term}
			c.report(Violation{
				Rule: LogMatching, Node: m.From, Symptom: LogChanged, Term: m.RPC.Term, Entries: []trace.Position{p},
				What:     fmt.Sprintf("%s sent %s, but an earlier message shows that the entries of that term begin at another place in the log.", name, c.entry(p)),
				Evidence: []Evidence{{b.seq, c.logHas(other)}, {c.seq, c.logHas(p)}},
			})
		}
	}
	if c.exists(p) && p.Index > 0 {
		learn(none)
	}
	skip := 0
	if len(learned) > 0 && (&learned[0] == &m.RPC.Entries[0] || slices.Equal(learned, m.RPC.Entries[:len(learned)])) {
		skip = len(learned)
		p = trace.Position{Index: p.Index + skip, Term: learned[skip-1].Term}
	}
	for first, entries := range spans(&m.RPC, skip) {
		before := p
		if p = first; c.can(LogMatching, c.exists(p), entriesUnclear) {
			if !c.exists(before) {
				learn(none)
			} else if before.Term != p.Term {
				learn(before.Term)
			}
			c.learnCommands(m, first, entries)
		}
		p.Index += len(entries) - 1
	}
}

// learnCommands records the commands of one page, and checks that they have not changed.
func (c *Checker) learnCommands(m *trace.Message, first trace.Position, entries []trace.Entry) {
	key, offset := pageOf(first)
	known := c.logs.commands[key]
	if known == nil {
		known = new([pageSize]command)
		c.logs.commands[key] = known
	}
	for i, e := range entries {
		if earlier := &known[offset+i]; earlier.text == "" {
			*earlier = command{e.Command, c.seq}
		} else if e.Command != "" && e.Command != earlier.text {
			p := trace.Position{Index: first.Index + i, Term: first.Term}
			c.report(Violation{
				Rule: LogMatching, Node: m.From, Symptom: LogChanged, Term: m.RPC.Term, Entries: []trace.Position{p},
				What:     fmt.Sprintf("%s sent %s with another command than it had before.", c.names[m.From], c.entry(p)),
				Evidence: []Evidence{{earlier.seq, fmt.Sprintf("the entry is %q", earlier.text)}, {c.seq, fmt.Sprintf("the entry is %q", e.Command)}},
			})
		}
	}
}

func (c *Checker) logHas(p trace.Position) string {
	return fmt.Sprintf("according to this append, the sender's log has %s", c.entry(p))
}

func (c *Checker) checkAppendOnly(t *term, p trace.Position) {
	if c.logs.diverge(t.last.Position, p) {
		c.report(Violation{
			Rule: LogMatching, Node: t.leader.value, Symptom: LogChanged, Term: t.number, Entries: []trace.Position{t.last.Position, p},
			What: fmt.Sprintf("As the leader of term %d, %s sent both %s and %s, which cannot be in the same log.",
				t.number, c.names[t.leader.value], c.entry(t.last.Position), c.entry(p)),
			Evidence: []Evidence{{t.last.seq, c.logHas(t.last.Position)}, {c.seq, c.logHas(p)}},
		})
	}
}

func (c *Checker) checkComplete(t *term) {
	before := c.ledBefore(t.number)
	for _, earlier := range before[max(0, len(before)-termsMax):] {
		committed := c.logs.at(earlier.last.Position, earlier.commit.value)
		if c.can(LeaderCompleteness, c.exists(committed) && committed.Index > 0, noCommit) && c.logs.diverge(t.last.Position, committed) {
			c.report(Violation{
				Rule: LeaderCompleteness, Node: t.leader.value, Symptom: LedWithoutCommitted, Term: t.number, Entries: []trace.Position{committed},
				What: fmt.Sprintf("%s leads term %d, but its appends show a log without %s, which %s had called committed.",
					c.names[t.leader.value], t.number, c.entry(committed), c.names[earlier.leader.value]),
				Evidence: []Evidence{c.committing(earlier), {c.seq, c.logHas(t.last.Position)}},
			})
		}
	}
}

func (c *Checker) committing(t *term) Evidence {
	return Evidence{t.commit.seq, fmt.Sprintf("%s, the leader of term %d, has committed up to index %d", c.names[t.leader.value], t.number, t.commit.value+c.emptyIndex)}
}

func (f *follower) hasReported() int { return f.reported.value }

// copies returns the highest indexes that a majority has and that all have, by some measure of a follower.
func (c *Checker) copies(t *term, has func(*follower) int) (majority, all int) {
	indexes := make([]int, 0, 8)
	for i := range t.members {
		indexes = append(indexes, has(&t.members[i].follower))
	}
	indexes[t.leader.value] = math.MaxInt
	slices.Sort(indexes)
	return indexes[len(indexes)-c.majority()], indexes[0]
}

// committable returns the highest index that the leader of a term can commit. An older entry is safe if every node has it (§5.4.2).
func (c *Checker) committable(t *term, has func(*follower) int) int {
	majority, all := c.copies(t, has)
	if p := c.logs.at(t.last.Position, majority); p.Term == t.number || !c.exists(p) {
		return majority
	}
	return all
}

// mayCommit reports whether the leader of a term can know an index to be committed. An earlier leader may have committed it in silence.
func (c *Checker) mayCommit(t *term, index int) bool {
	if c.lab && index <= c.committed || index <= c.committable(t, (*follower).hasReported) {
		return true
	}
	for _, earlier := range slices.Backward(c.ledBefore(t.number)) {
		if c.lab {
			break // Each reply has its request, so committed covers all that earlier leaders knew.
		}
		if index <= earlier.commit.value || index <= c.committable(earlier, (*follower).mayHave) {
			return true
		}
	}
	// Nodes may begin with a committed log. Only an entry that was created in this run is certainly not part of it.
	p := c.logs.at(t.last.Position, min(index, t.last.Index))
	return !c.exists(p) || p.Term < c.firstCampaign || c.firstCampaign == none
}

func (c *Checker) noteCommitted(t *term, index int) {
	if index > c.committed {
		c.committed, c.committedLog = index, t.last.Position
	}
}

// followersWith returns how many followers can have told the leader that they have an index.
func (t *term) followersWith(index int) (count int) {
	for i := range t.members {
		if t.members[i].hasReported() >= index {
			count++
		}
	}
	return count
}

// noteCopies records what an acknowledgement up to an index brings about.
func (c *Checker) noteCopies(t *term, index int) {
	if index < t.last.Index {
		c.arose[LogGrew] = true
	}
	if c.lab && index <= c.committed {
		return
	}
	c.noteCommitted(t, c.committable(t, (*follower).hasReported))
	if c.arose[Figure8] || !c.seesEntries() {
		return
	}
	majority, _ := c.copies(t, (*follower).hasReported)
	c.arose[Figure8] = !c.mayCommit(t, majority)
}

func (c *Checker) checkCommit(t *term) {
	c.can(CommitOwnTerm, c.seesEntries(), entriesUnclear)
	if c.can(MajorityOfCopies, c.seesEntries(), entriesUnclear) && c.violation == nil && !c.mayCommit(t, t.commit.value) {
		c.reportCommit(t, t.commit.value, c.committing(t))
	}
}

// bestFollowers returns those whose replies the leader can have counted, the furthest first.
func (t *term) bestFollowers() (followers []int) {
	for i := range t.members {
		if f := &t.members[i]; f.hasReported() > 0 || f.lastSuccess.seq > 0 {
			followers = append(followers, i)
		}
	}
	slices.SortStableFunc(followers, func(a, b int) int {
		fa, fb := &t.members[a], &t.members[b]
		return cmp.Or(fb.hasReported()-fa.hasReported(), fb.lastSuccess.seq-fa.lastSuccess.seq)
	})
	return followers
}

// lastReply cites a follower's last success. If the leader takes any reply for more than it says, it does so with this one.
func (c *Checker) lastReply(node int, f *follower) Evidence {
	seq := max(f.lastSuccess.seq, f.reported.seq)
	if f.hasReported() == 0 {
		return Evidence{seq, fmt.Sprintf("this success counts for no entry: %s has acknowledged none in this term", c.names[node])}
	}
	return Evidence{seq, fmt.Sprintf("this reply counts at most up to index %d: %s has accepted no append that goes further", f.hasReported()+c.emptyIndex, c.names[node])}
}

// reportCommit says why the leader of a term must not have committed an index.
func (c *Checker) reportCommit(t *term, index int, shown Evidence) {
	p, leader := c.logs.at(t.last.Position, index), t.leader.value
	v := Violation{Node: leader, Symptom: CommittedTooEarly, Term: t.number, Evidence: []Evidence{shown}}
	if c.exists(p) {
		v.Entries = []trace.Position{p}
	}
	count := 1 + t.followersWith(index)
	followers := t.bestFollowers()
	for _, i := range followers[:min(len(followers), c.majority()-1)] {
		v.Evidence = append(v.Evidence, c.lastReply(i, &t.members[i].follower))
	}
	if count >= c.majority() {
		v.Rule = CommitOwnTerm
		v.What = fmt.Sprintf("%s, the leader of term %d, committed %s before a majority had an entry of its own term.", c.names[leader], t.number, c.entry(p))
		if acked := t.members[followers[0]].acked; acked.Position == p && acked.request != nil {
			v.Evidence = append(v.Evidence, Evidence{acked.request.seq, c.logHas(p)})
		} else if sent := c.logs.command(p); sent != (command{}) {
			v.Evidence = append(v.Evidence, Evidence{sent.seq, c.logHas(p)})
		}
	} else {
		v.Rule = MajorityOfCopies
		v.What = fmt.Sprintf("%s committed index %d in term %d when it knew of %d of the %d copies that it needs, its own included.",
			c.names[leader], index+c.emptyIndex, t.number, count, c.majority())
		if late := c.nodes[leader].lateAck; late != nil && late.seq > t.leader.seq {
			v.Evidence = append(v.Evidence, Evidence{late.seq, fmt.Sprintf("an acknowledgement for term %d arrives late, and must not count", c.acks[late.Message].term)})
		}
	}
	c.report(v)
}
