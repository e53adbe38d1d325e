package rules

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// disk is what a lab shows of a node's persistent state. It shows when the node saves, but seldom what. So a change is known to be missing
// from the disk only if the node has saved nothing at all since the earliest moment at which it can have made that change.
type disk struct {
	// saved is the event of the last write.
	saved int
	// bareTerm is the only positive number of the last write, or 0. savedMore is the last write that may have had several.
	bareTerm, savedMore int
	// obeyed is the last request that the node has granted or accepted. When that arrived, the node was in no later term.
	obeyed *delivery
	// votedFor is the last node that has got its vote.
	votedFor int
	// unsaved has the appends since the last write whose last entry had never reached the node before, by that entry.
	unsaved map[trace.Position]*delivery
	// unsavedProposal is the first command that it has accepted since the last write, or nil.
	unsavedProposal *exchange
}

func (c *Checker) saved(e trace.Event) {
	n := &c.nodes[e.Node]
	c.persists, n.saved, n.unsavedProposal = true, c.seq, nil
	clear(n.unsaved)
	if n.bareTerm = onlyPositive(e.Item); n.bareTerm == 0 {
		n.savedMore = c.seq
	}
}

// onlyPositive returns 0 unless a state has exactly one positive number, and a -1 for no vote. A program that votes only as it enters a
// term is right to save no vote at all.
func onlyPositive(state *trace.Item) int {
	if state != nil && slices.Contains(state.Numbers, none) {
		if positive := slices.DeleteFunc(slices.Clone(state.Numbers), func(number int) bool { return number <= 0 }); len(positive) == 1 {
			return positive[0]
		}
	}
	return 0
}

func (c *Checker) restarted(e trace.Event) {
	n := &c.nodes[e.Node]
	n.state, n.restarted = unseen, e.Seq
	n.term, n.answeredTerm, n.statedTerm = n.durableTerm, answer{}, fact{}
	if n.applied, n.unsavedProposal = (exchange{Item: trace.Item{Index: none}, kind: e.Kind, node: e.Node, seq: e.Seq}), nil; e.Item != nil {
		n.applied.Index = e.Item.Index
	}
	c.arose[Restart], c.checked[SurviveRestart] = true, true
}

// seesDisks reports whether it is a mistake not to save. The first parts of the lab do not ask for it.
func (c *Checker) seesDisks() bool {
	return c.persists && c.can(PersistFirst, !c.opaque, messagesUnclear)
}

// promise records that a node has granted, acknowledged or led in a term, and checks that it can have saved the term.
func (c *Checker) promise(node, number int) {
	n, name := &c.nodes[node], c.names[node]
	if number <= n.durableTerm.value {
		return
	}
	n.durableTerm = fact{number, c.seq}
	d := n.obeyed
	if !c.seesDisks() || d == nil || d.RPC.Term >= number || n.saved > d.seq {
		return
	}
	v := Violation{
		Rule: PersistFirst, Node: node, Symptom: UnsavedTerm, Term: number,
		Evidence: []Evidence{{d.seq, requestArrives(d.RPC.Term)}, c.reached(node, n.durableTerm, fact{})},
		What:     fmt.Sprintf("%s acted in term %d without having persisted that term. It has saved nothing new since it was in term %d.", name, number, d.RPC.Term),
	}
	if campaign := c.term(number).members[node].campaign; campaign != nil {
		v.Evidence = append(v.Evidence, Evidence{campaign.Seq, c.votesFor(node, node, number)})
	}
	c.report(v)
}

// checkVoteSaved checks a grant. The disk may name the candidate already: as a leader, or from an earlier vote.
func (c *Checker) checkVoteSaved(r *reply, t *term) {
	n, m := &c.nodes[r.From], &t.members[r.From]
	asked, found := m.asked[r.To]
	if !found || !c.seesDisks() || m.vote != nil || m.latest != nil {
		return
	}
	voter, candidate := c.names[r.From], c.names[r.To]
	v := Violation{
		Rule: PersistFirst, Node: r.From, Symptom: UnsavedVote, Term: t.number,
		Evidence: []Evidence{{asked, requestArrives(t.number)}, {c.seq, c.votesFor(r.From, r.To, t.number)}},
	}
	switch {
	case n.saved < asked && n.votedFor != r.To && (n.obeyed == nil || n.obeyed.From != r.To):
		v.What = fmt.Sprintf("%s voted for %s in term %d without having persisted the vote. It has saved nothing new since the request arrived.", voter, candidate, t.number)
	// A vote for any node but the first takes a second positive number.
	case n.bareTerm == t.number && n.savedMore < asked && r.To > 0:
		v.What = fmt.Sprintf("%s voted for %s in term %d, but the state that it had persisted does not have both that term and that vote.", voter, candidate, t.number)
		v.Evidence = append(v.Evidence, Evidence{n.saved, fmt.Sprintf("%s persists its state for the last time before it answers", voter)})
	default:
		return
	}
	c.report(v)
}

// noteUnsaved records an append whose last entry must be new to its receiver.
func (c *Checker) noteUnsaved(d *delivery) {
	n, end := &c.nodes[d.To], d.RPC.End()
	if !c.persists || len(d.RPC.Entries) == 0 || n.received.has(end) {
		return
	}
	if t := c.terms[end.Term]; t != nil && t.leader.value != none && t.leader.value != d.To {
		n.unsaved[end] = d
	}
}

func (c *Checker) checkEntrySaved(node int, p trace.Position) {
	n := &c.nodes[node]
	if d := n.unsaved[p]; d != nil && p.Index > n.received.snapshot && c.seesEntries() && c.seesDisks() {
		c.report(Violation{
			Rule: PersistFirst, Node: node, Symptom: UnsavedEntry, Entries: []trace.Position{p}, Evidence: c.acknowledging(node, held{p, c.seq, d}),
			What: fmt.Sprintf("%s acknowledged %s, but has saved nothing new since that entry first arrived. It has not added the entry to its log, or not persisted the log.", c.names[node], c.entry(p)),
		})
	}
}

// checkProposalSaved checks a command that a leader applies. It needs no copy of its own if the followers alone are a majority.
func (c *Checker) checkProposalSaved(applied exchange) {
	proposal := c.nodes[applied.node].unsavedProposal
	if proposal == nil || applied.Index < proposal.Index || !c.seesEntries() || !c.seesDisks() {
		return
	}
	if t := c.led[len(c.led)-1]; t.number == proposal.Term && t.followersWith(applied.Index) < c.majority() {
		c.report(Violation{
			Rule: PersistFirst, Node: applied.node, Symptom: UnsavedProposal,
			Evidence: []Evidence{c.exchanging(*proposal), c.exchanging(applied)},
			What: fmt.Sprintf("%s counted its own copy to commit index %d, without having persisted it. It has saved nothing new since it was given the command.",
				c.names[applied.node], applied.Index),
		})
	}
}

// checkTermKept checks a term that a node shows as its own.
func (c *Checker) checkTermKept(node, number int) {
	if n := &c.nodes[node]; number < n.durableTerm.value && n.durableTerm.seq < n.restarted {
		c.report(Violation{
			Rule: SurviveRestart, Node: node, Symptom: TermForgotten, Term: n.durableTerm.value,
			What:     fmt.Sprintf("%s was in term %d after a restart, although it had already reached term %d.", c.names[node], number, n.durableTerm.value),
			Evidence: []Evidence{c.reached(node, n.durableTerm, fact{}), {c.seq, c.inTerm(node, number)}},
		})
	}
}

// forgotten returns the rule that a node breaks by forgetting what it has shown at an event.
func (c *Checker) forgotten(node, seq int, otherwise *Rule) *Rule {
	if seq < c.nodes[node].restarted {
		return SurviveRestart
	}
	return otherwise
}
