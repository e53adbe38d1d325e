package rules

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// exchange is something that a node of a lab and its service have told each other. A program may hide entries from the service, so the
// index is only a lower bound for the one in its messages.
type exchange struct {
	trace.Item
	kind      trace.EventKind
	node, seq int
	// after is the last append or snapshot that had reached the node, or nil.
	after *delivery
}

// service is what the services of all nodes have seen.
type service struct {
	// proposals has the commands that leaders have accepted, and firstApplied the first that was applied, by index.
	proposals    map[int][]exchange
	firstApplied map[int]exchange
	// proposalsHold is set once a command was applied at the index that its leader had named.
	proposalsHold bool
}

func (c *Checker) exchanged(e trace.Event) {
	n := &c.nodes[e.Node]
	switch now := (exchange{*e.Item, e.Kind, e.Node, e.Seq, n.lastAppend}); e.Kind {
	case trace.Reported:
		c.reported(now)
	case trace.Proposed:
		c.proposed(now)
	case trace.Applied:
		c.applied(now)
	case trace.Restored:
		c.restored(now)
	case trace.Compacted:
		n.compacted = now
	}
}

func (c *Checker) reported(now exchange) {
	if now.Term == none {
		return
	}
	c.checkTermKept(now.node, now.Term)
	c.stateTerm(now.node, now.Term)
	c.follow(now.node, now.Term)
	if t := c.term(now.Term); now.Leads && t.leader.value != now.node {
		c.elected(t, now.node)
		c.showLeader(now.node, t)
	}
}

func (c *Checker) proposed(now exchange) {
	c.proposals[now.Index] = append(c.proposals[now.Index], now)
	n, t := &c.nodes[now.node], c.terms[now.Term]
	if t == nil || t.leader.value != now.node || !c.proposalsHold {
		return
	}
	if now.Index > t.proposal.Index {
		t.proposal = now
	}
	if now.Unsaved && n.unsavedProposal == nil {
		n.unsavedProposal = new(now)
	}
}

func (c *Checker) restored(now exchange) {
	n := &c.nodes[now.node]
	if c.checked[SnapshotForward] = true; now.Index != none && now.Index < n.applied.Index {
		evidence := []Evidence{c.exchanging(n.applied), c.exchanging(now)}
		if d := n.lastSnapshot; d != nil && d.RPC.Log.Index == now.Index && d.seq > n.restarted {
			evidence = append(evidence, c.snapshotArrives(d))
		}
		c.report(Violation{
			Rule: SnapshotForward, Node: now.node, Symptom: OldSnapshotRestored, Evidence: evidence,
			What: fmt.Sprintf("%s gave its service a snapshot that ends at index %d, although the service had already reached index %d.",
				c.names[now.node], now.Index, n.applied.Index),
		})
	}
	// A node may install a snapshot long after it has answered, and have acknowledged more by then.
	if d := n.lastSnapshot; d != nil && d.seq > n.restarted {
		c.noteShorter(d)
	}
	n.applied, n.compacted = now, now
}

func (c *Checker) applied(now exchange) {
	n := &c.nodes[now.node]
	if now.Index == 0 && n.applied.Index <= 0 {
		return // The placeholder with which many logs begin is no command.
	}
	c.checkOrder(n.applied, now)
	n.applied = now
	if first, found := c.firstApplied[now.Index]; found {
		c.checkSame(first, now)
	} else {
		c.firstApplied[now.Index] = now
		c.proposalsHold = c.proposalsHold || c.proposalOf(now) != nil
		c.checkCommitted(now)
	}
	c.checkProposalSaved(now)
}

func (c *Checker) checkOrder(before, now exchange) {
	if c.checked[ApplyInOrder] = true; before.Index == none || now.Index == before.Index+1 {
		return
	}
	name := c.names[now.node]
	v := Violation{
		Rule: ApplyInOrder, Node: now.node, Symptom: AppliedOutOfOrder, Evidence: []Evidence{c.exchanging(now)},
		What: fmt.Sprintf("%s applied index %d when its service needed index %d next.", name, now.Index, before.Index+1),
	}
	if before.kind != 0 {
		v.Evidence = append(v.Evidence, c.exchanging(before))
	}
	switch n := &c.nodes[now.node]; {
	case n.lastSnapshot != nil && n.lastSnapshot.seq > n.restarted && n.lastSnapshot.RPC.Log.Index >= now.Index-1 && now.Index > before.Index:
		v.Evidence = append(v.Evidence, c.snapshotArrives(n.lastSnapshot))
	case before.kind == trace.Restarted && n.compacted.Index > before.Index && n.compacted.Index == now.Index-1:
		v.Rule, v.Symptom = SurviveRestart, SnapshotForgotten
		v.Evidence = append(v.Evidence, c.exchanging(n.compacted))
		v.What = fmt.Sprintf("%s continued with index %d after a restart, but the snapshot of the entries before that was not on its disk.", name, now.Index)
	case before.kind == trace.Restarted:
		v.What = fmt.Sprintf("%s continued with index %d after a restart. A service keeps only its snapshot, so it needed index %d next.", name, now.Index, before.Index+1)
	}
	c.report(v)
}

// checkCommitted checks that some leader can have committed an index that is applied.
func (c *Checker) checkCommitted(now exchange) {
	if !c.can(ApplyCommitted, c.seesEntries(), entriesUnclear) {
		return
	}
	t := c.led[len(c.led)-1]
	if own := c.terms[c.nodes[now.node].term.value]; own != nil && own.leader.value == now.node && (now.after == nil || now.after.RPC.Term < own.number) {
		t = own
	}
	switch {
	case c.mayCommit(t, now.Index):
	case t.leader.value == now.node:
		c.reportCommit(t, now.Index, c.exchanging(now))
	default:
		c.report(Violation{
			Rule: ApplyCommitted, Node: now.node, Symptom: AppliedUncommitted, Evidence: c.applying(now),
			What: fmt.Sprintf("%s applied index %d before any leader can have committed it.", c.names[now.node], now.Index),
		})
	}
	c.noteCommitted(t, now.Index)
}

// checkSame compares two commands at one index. If only one of them is in the committed log, the other node has made the mistake.
func (c *Checker) checkSame(right, wrong exchange) {
	if c.checked[StateMachineSafety] = true; right.Command == wrong.Command || c.violation != nil {
		return
	}
	if c.isCommitted(wrong) {
		right, wrong = wrong, right
	}
	v := Violation{
		Rule: StateMachineSafety, Node: wrong.node, Symptom: AppliedOtherCommand,
		Evidence: []Evidence{c.exchanging(right), c.exchanging(wrong)},
		What:     fmt.Sprintf("%s applied %s at index %d, where %s applied %s.", c.names[wrong.node], wrong.brief(), wrong.Index, c.names[right.node], right.brief()),
	}
	if stale := c.proposalOf(wrong); stale != nil && c.isCommitted(right) {
		v.Rule, v.Evidence = ApplyCommitted, append(c.applying(wrong), c.exchanging(*stale), c.exchanging(right))
		v.What = fmt.Sprintf("%s applied %s at index %d, a command that the leader of term %d had accepted. The committed entry at that index is %s.",
			c.names[wrong.node], wrong.brief(), wrong.Index, stale.Term, right.brief())
	}
	c.report(v)
}

// proposalOf returns a proposal of this command at this index, or nil.
func (c *Checker) proposalOf(applied exchange) *exchange {
	proposals := c.proposals[applied.Index]
	if i := slices.IndexFunc(proposals, func(p exchange) bool { return p.Command == applied.Command }); i >= 0 {
		return &proposals[i]
	}
	return nil
}

// isCommitted reports whether the committed log is known to have this command at this index.
func (c *Checker) isCommitted(applied exchange) bool {
	number := c.logs.at(c.committedLog, applied.Index).Term
	return slices.ContainsFunc(c.proposals[applied.Index], func(p exchange) bool { return p.Command == applied.Command && p.Term == number })
}

// applying returns the evidence that a follower has applied an entry, and what it was told last.
func (c *Checker) applying(applied exchange) []Evidence {
	evidence := []Evidence{c.exchanging(applied)}
	if d := applied.after; d != nil && d.RPC.Commit != none && d.RPC.End().Index != none {
		evidence = append(evidence, Evidence{d.seq, fmt.Sprintf("an append arrives with the commit index %d, and says nothing about entries beyond index %d",
			d.RPC.Commit+c.emptyIndex, d.RPC.End().Index+c.emptyIndex)})
	}
	return evidence
}

func (c *Checker) exchanging(e exchange) Evidence {
	switch name := c.names[e.node]; e.kind {
	case trace.Proposed:
		return Evidence{e.seq, fmt.Sprintf("%s accepts %s for index %d, as the leader of term %d", name, e.brief(), e.Index, e.Term)}
	case trace.Applied:
		return Evidence{e.seq, fmt.Sprintf("%s applies %s at index %d", name, e.brief(), e.Index)}
	case trace.Restored:
		return Evidence{e.seq, fmt.Sprintf("%s gives its service a snapshot that ends at index %d", name, e.Index)}
	case trace.Compacted:
		return Evidence{e.seq, fmt.Sprintf("%s gets a snapshot from its service that ends at index %d", name, e.Index)}
	default:
		return Evidence{e.seq, fmt.Sprintf("%s restarts, with its service at index %d", name, e.Index)}
	}
}

// brief returns as much of the command as fits into a sentence.
func (e exchange) brief() string {
	const runesMax = 24
	if runes := []rune(e.Command); len(runes) > runesMax {
		return string(runes[:runesMax]) + "…"
	}
	return e.Command
}
