package rules

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// follower is what a node has got from the leader of one term, and what it has answered.
type follower struct {
	// offered is the last append with entries that was sent to it.
	offered *trace.Message
	// latest is the append or snapshot that was sent last, of those that were delivered.
	latest *trace.Message
	// acked is the highest entry that it has certainly acknowledged, and shorter an append that has arrived since and ends before it.
	acked   held
	shorter *delivery
	// refusals counts the appends in a row that it has rejected although it had to accept them.
	refusals int
	// open has the appends that it is not known to have answered, and accepted the highest index that it may have accepted in others.
	open     []*trace.Message
	accepted int
	// reported is the highest index that its replies can have told the leader.
	reported fact
	// lastSuccess is the last successful reply that has reached the leader, with the highest index that it can stand for.
	lastSuccess fact
	// lastTaken is the last append whose entries count as taken.
	lastTaken *trace.Message
}

// ack is the most that a reply can say about the sender's log in a term.
type ack struct{ term, index int }

const (
	// openMax and termsMax bound the work for a message. Beyond them, less is held against a node.
	openMax  = 32
	termsMax = 16
	// refusalsMin is how many refusals are no accident of timing, if nothing explains them.
	refusalsMin = 3
)

// mayHave returns the highest index up to which the node's log may agree with the leader's.
func (f *follower) mayHave() int {
	most := f.accepted
	for _, m := range f.open {
		most = max(most, m.RPC.End().Index)
	}
	return most
}

func (c *Checker) appendDelivered(d *delivery) {
	n, rpc := &c.nodes[d.To], &d.RPC
	f, end := &c.term(rpc.Term).members[d.To].follower, rpc.End()
	if (len(rpc.Entries) > 0 || rpc.Kind == trace.Snapshot) && end.Index == none {
		c.opaqueEntries = true
	}
	c.noteUnsaved(d)
	for first, entries := range spans(rpc, len(overlap(f.latest, d.Message))) {
		c.opaqueEntries = c.opaqueEntries || first.Term == none
		n.received.add(first, len(entries))
	}
	if rpc.Kind == trace.Snapshot {
		n.received.snapshot = max(n.received.snapshot, end.Index)
	}
	c.awaitDecision(d.Message)
	if d.outdated() {
		return
	}
	if f.latest == nil || d.Seq > f.latest.Seq {
		c.noteOwed(d, f)
		f.latest = d.Message
	}
	if c.noteShorter(d); rpc.Kind == trace.Snapshot {
		n.lastSnapshot = d
	}
	if !c.arose[HeartbeatAhead] && rpc.Kind == trace.Append && len(rpc.Entries) == 0 && c.seesEntries() {
		_, c.arose[HeartbeatAhead] = c.neverTaken(d.To, rpc.Log)
	}
	if f.open = append(f.open, d.Message); len(f.open) > openMax {
		f.accepted, f.open = max(f.accepted, f.open[0].RPC.End().Index), f.open[1:]
	}
	n.lastAppend = d
	n.tell(rpc)
}

// noteShorter records an append or snapshot if it ends before what its receiver has acknowledged.
func (c *Checker) noteShorter(d *delivery) {
	f := &c.term(d.RPC.Term).members[d.To]
	if end := d.RPC.End().Index; end == none || end >= f.acked.Index {
		return
	}
	if f.shorter = d; c.lab && d.RPC.Kind == trace.Snapshot {
		c.arose[OldSnapshot] = true
	} else {
		c.arose[OvertakenAppend] = true
	}
}

// mayHaveCompacted reports whether the node can know that the entry after this index is committed.
func (c *Checker) mayHaveCompacted(n *node, index int) bool {
	commit := n.toldCommit
	if c.lab && c.emptyIndex != 0 {
		commit++ // Its numbering is in doubt.
	}
	return index < min(commit, n.toldIndex)
}

// tell records how far a node can know the log to be committed.
func (n *node) tell(rpc *trace.RPC) {
	n.toldIndex = max(n.toldIndex, rpc.End().Index)
	if n.toldCommit = max(n.toldCommit, rpc.Commit); rpc.Commit == none {
		n.toldCommit = max(n.toldCommit, rpc.End().Index)
	}
}

// noteOwed marks an append that the node must accept. A correct node may reject one that was overtaken, or that begins inside its snapshot.
func (c *Checker) noteOwed(d *delivery, f *follower) {
	n, previous := &c.nodes[d.To], d.RPC.Log
	if d.RPC.Kind != trace.Append || !c.exists(previous) || previous.Index == 0 || previous.Index > f.acked.Index || c.mayHaveCompacted(n, previous.Index) {
		return
	}
	// A thread may send an append after newer ones.
	if f.latest != nil && (d.RPC.End().Index < f.mayHave() || d.RPC.Commit < f.latest.RPC.Commit) {
		return
	}
	if f.shorter != nil && f.shorter.RPC.End().Index < previous.Index {
		d.owed, d.shorter = new(f.acked), f.shorter
	} else if n.restarted > f.acked.seq || len(d.RPC.Entries) > 0 && d.RPC.End().Index > f.accepted {
		d.owed = new(f.acked)
	}
}

// seesEntries reports whether every entry that has reached a node is known.
func (c *Checker) seesEntries() bool { return !c.opaqueEntries && len(c.logs.commands) > 0 }

func (c *Checker) appendAnswered(r *reply) {
	c.decide(r)
	for _, number := range r.possibleTerms() {
		if t := c.terms[number]; t != nil && t.leader.value == r.To {
			f := &t.members[r.From].follower
			f.answer(r)
			c.acks[r.Message] = ack{number, f.accepted}
		}
	}
	if r.term == none {
		return
	}
	t := c.term(r.term)
	if s := c.follow(r.From, t.number); s != nil {
		s.Role, s.Leader = Follower, r.To
	}
	if r.RPC.Answer == trace.No {
		c.checkRejection(r)
	} else if r.yes && r.RPC.Kind == trace.AppendReply {
		t.members[r.From].refusals, c.heartbeatAccepted = 0, c.heartbeatAccepted || len(r.newest.RPC.Entries) == 0
		c.acknowledged(r, t)
		if n := &c.nodes[r.From]; n.durableTerm.value == t.number {
			n.obeyed = r.request()
		}
	}
}

// answer raises the upper bound. Any reply may speak for other appends too, in a field that is not understood.
func (f *follower) answer(r *reply) {
	if r.RPC.Answer != trace.No {
		f.accepted = max(f.mayHave(), r.RPC.Match)
	}
	if request := r.request(); request != nil {
		f.open = slices.DeleteFunc(f.open, func(m *trace.Message) bool { return m == request.Message })
	}
}

// acknowledges returns the lowest index that a success can stand for, or none.
func (r *reply) acknowledges() int {
	if len(r.requests) == 0 {
		return r.RPC.Match
	}
	least, most := r.newest.RPC.End().Index, none
	for _, d := range r.requests {
		if d.RPC.Kind == trace.Snapshot {
			return none // It may be a chunk.
		}
		least, most = min(least, d.RPC.End().Index), max(most, d.RPC.End().Index)
	}
	if r.RPC.Match != none {
		return min(r.RPC.Match, most)
	}
	return least
}

func (c *Checker) acknowledged(r *reply, t *term) {
	p, f := c.logs.at(t.last.Position, r.acknowledges()), &t.members[r.From].follower
	if !c.can(KeepAcknowledged, c.exists(p) && p.Index > 0, acksUnclear) {
		c.can(ConsistencyCheck, false, acksUnclear)
		return
	}
	c.showAcknowledged(r.From, t.number, p)
	// A node cannot check an entry inside its snapshot. It may accept such an append without taking it, and say where to go on.
	if n := &c.nodes[r.From]; r.RPC.Match == none && max(n.compacted.Index, n.received.snapshot) > 0 && c.mayHaveCompacted(n, r.newest.RPC.Log.Index) {
		return
	}
	c.checkEntrySaved(r.From, p)
	c.promise(r.From, t.number)
	if p.Index > f.acked.Index {
		f.acked = held{p, c.seq, r.request()}
		if f.shorter != nil && f.shorter.seq < r.newest.seq {
			f.shorter = nil
		}
	}
	if c.violation != nil || !c.can(ConsistencyCheck, c.seesEntries(), entriesUnclear) {
		return
	}
	if missing, found := c.neverTaken(r.From, p); found {
		name := c.names[r.From]
		evidence := []Evidence{{c.seq, fmt.Sprintf("%s answers with a success", name)}}
		if previous := r.newest.RPC.Log; c.exists(previous) && previous.Index >= missing.Index {
			evidence = append(evidence, Evidence{r.newest.seq, fmt.Sprintf("an append arrives that follows %s", c.entry(previous))})
		}
		what := fmt.Sprintf("%s told %s that their logs agree up to index %d, although it has never received %s.",
			name, c.names[r.To], p.Index+c.emptyIndex, c.entry(missing))
		if c.nodes[r.From].received.has(missing) {
			what = fmt.Sprintf("%s told %s that their logs agree up to index %d, although it has rejected every append that had %s.",
				name, c.names[r.To], p.Index+c.emptyIndex, c.entry(missing))
		}
		c.report(Violation{
			Rule: ConsistencyCheck, Node: r.From, Symptom: AcknowledgedMissingEntry, Term: t.number,
			What: what, Entries: []trace.Position{missing}, Evidence: evidence,
		})
	}
}

func (c *Checker) checkRejection(r *reply) {
	n, d, name := &c.nodes[r.From], r.request(), c.names[r.From]
	if d == nil || d.owed == nil || d != n.lastAppend || r.RPC.Term != r.term || n.term.value > r.term || c.opaque ||
		len(d.RPC.Entries) == 0 && !c.heartbeatAccepted {
		return
	}
	v := Violation{
		Node: r.From, Symptom: RejectedHeldEntry, Term: r.term, Entries: []trace.Position{d.RPC.Log},
		What: fmt.Sprintf("%s rejected an append that follows %s, although it had acknowledged that entry to the same leader.", name, c.entry(d.RPC.Log)),
		Evidence: append(c.acknowledging(r.From, *d.owed),
			Evidence{d.seq, fmt.Sprintf("an append arrives that follows %s", c.entry(d.RPC.Log))},
			Evidence{c.seq, fmt.Sprintf("%s rejects it", name)}),
	}
	if f := &c.term(r.term).members[r.From]; d.shorter == nil && n.restarted < d.owed.seq {
		if f.refusals++; f.refusals < refusalsMin {
			return
		}
		v.What = fmt.Sprintf("%s keeps rejecting appends that follow %s, which it had acknowledged to the same leader.",
			name, c.entry(d.RPC.Log))
	}
	c.report(c.loss(d.shorter, v))
}

// cutBy returns the append or snapshot that may have cut the log that a node had in a term down to end, or nil.
func (c *Checker) cutBy(node int, t *term, end trace.Position) *delivery {
	n, shorter := &c.nodes[node], t.members[node].shorter
	for _, d := range []*delivery{n.lastSnapshot, n.lastAppend} {
		if d != nil && d.RPC.End() == end && d.RPC.Term > t.number && d.seq > n.restarted {
			return d
		}
	}
	if shorter != nil && end.Index < shorter.RPC.End().Index {
		return nil
	}
	return shorter
}

// loss gives the loss of an entry the rule that fits what has happened since its first piece of evidence. shorter may be nil.
func (c *Checker) loss(shorter *delivery, v Violation) Violation {
	switch {
	case shorter == nil:
		v.Rule = c.forgotten(v.Node, v.Evidence[0].Seq, KeepAcknowledged)
	case c.lab && shorter.RPC.Kind == trace.Snapshot:
		v.Rule, v.Evidence = SnapshotForward, append(v.Evidence, c.snapshotArrives(shorter))
	default:
		v.Rule, v.Evidence = KeepAcknowledged, append(v.Evidence, Evidence{shorter.seq, "an append that ends earlier arrives, and conflicts with nothing"})
	}
	return v
}

func (c *Checker) snapshotArrives(d *delivery) Evidence {
	return Evidence{d.seq, fmt.Sprintf("a snapshot arrives that ends at index %d", d.RPC.Log.Index+c.emptyIndex)}
}

func (c *Checker) ackDelivered(d *delivery) {
	a, known := c.acks[d.Message]
	if !known {
		return
	}
	t, n := c.terms[a.term], &c.nodes[d.To]
	f := &t.members[d.From]
	if a.index > f.reported.value {
		f.reported = fact{a.index, c.seq}
		c.noteCopies(t, a.index)
	}
	if d.RPC.Answer == trace.Yes {
		f.lastSuccess = fact{a.index, c.seq}
	}
	if d.RPC.Answer == trace.Yes && n.state.Role == Leader && a.term < n.state.Term {
		n.lateAck, c.arose[LateAcknowledgement] = d, true
	} else if d.Request != nil {
		delete(c.acks, d.Message) // A lab has no duplicates.
	}
}

// mustHold returns the most up-to-date entry that a node must have when it reaches a term, and the term in which it has shown that.
// It has acknowledged, committed or created the entry, and every later leader that it has heard from has the entry too.
func (c *Checker) mustHold(node, number int) (kept trace.Position, from *term) {
	recent := c.led[max(0, len(c.led)-termsMax):]
	for i, t := range slices.Backward(recent) {
		p := t.members[node].acked.Position
		if c.hasProposal(node, t) {
			p = trace.Position{Index: t.proposal.Index, Term: t.number}
		} else if t.leader.value == node && t.commit.seq > c.nodes[node].restarted {
			p = c.logs.at(t.last.Position, t.commit.value)
		}
		if t.number >= number || !c.exists(p) || !kept.Behind(p) {
			continue
		}
		for _, later := range recent[i+1:] {
			if later.members[node].latest != nil || c.opaque {
				p = c.logs.common(p, later.last.Position)
			}
		}
		if kept.Behind(p) {
			kept, from = p, t
		}
	}
	return kept, from
}

// hasProposal reports whether a node has accepted a command as the leader of a term, and has not restarted since.
func (c *Checker) hasProposal(node int, t *term) bool {
	return t.leader.value == node && t.proposal.Index > 0 && t.proposal.seq > c.nodes[node].restarted
}

// holding returns the evidence for mustHold.
func (c *Checker) holding(node int, t *term) []Evidence {
	if c.hasProposal(node, t) {
		return []Evidence{c.exchanging(t.proposal)}
	}
	if t.leader.value == node {
		return []Evidence{c.committing(t)}
	}
	return c.acknowledging(node, t.members[node].acked)
}

func (c *Checker) acknowledging(node int, h held) []Evidence {
	evidence := []Evidence{{h.seq, fmt.Sprintf("%s acknowledges the log up to %s", c.names[node], c.entry(h.Position))}}
	if h.request != nil {
		evidence = append(evidence, Evidence{h.request.seq, fmt.Sprintf("an append arrives that reaches index %d", h.request.RPC.End().Index+c.emptyIndex)})
	}
	return evidence
}
