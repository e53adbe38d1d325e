package rules

import (
	"fmt"
	"slices"
	"time"

	"raftplay/internal/ownraft/trace"
)

// reply is a reply, with what is certain about its request.
type reply struct {
	*trace.Message
	yes bool
	// term is that of the request, or none.
	term int
	// requests are those that it may answer, if they can be listed. newest is the last of them in the highest term.
	requests []*delivery
	newest   *delivery
}

// request returns the request, or nil if several are possible.
func (r *reply) request() *delivery {
	if len(r.requests) != 1 {
		return nil
	}
	return r.requests[0]
}

// all reports whether something is true of the request, whichever it is.
func (r *reply) all(is func(*delivery) bool) bool {
	return len(r.requests) > 0 && !slices.ContainsFunc(r.requests, func(d *delivery) bool { return !is(d) })
}

func (d *delivery) outdated() bool { return d.RPC.Term < d.term.value }

// requested records the delivery of a request.
func (c *Checker) requested(d *delivery) *delivery {
	if first := c.deliveries[d.Message]; first != nil {
		first.owed = nil
		return d
	}
	c.deliveries[d.Message] = d
	newest, from := c.nodes[d.To].newest, origin{d.From, d.RPC.Kind}
	if newest[from] == nil || d.RPC.Term >= newest[from].RPC.Term {
		newest[from] = d
	}
	if d.outdated() {
		c.arose[OldRequest] = true
	}
	return d
}

// answered finds out what a reply to a request of this kind answers, and checks its term.
func (c *Checker) answered(m *trace.Message, kind trace.Kind) *reply {
	n := &c.nodes[m.From]
	// In a lab, the reply to a snapshot does not say whether the node has taken it.
	r := &reply{Message: m, yes: m.RPC.Answer == trace.Yes && !(c.lab && kind == trace.Snapshot), term: none}
	for _, request := range m.RPC.Requests {
		if d := c.deliveries[request]; d != nil {
			r.requests = append(r.requests, d)
			if r.newest == nil || d.RPC.Term > r.newest.RPC.Term || d.RPC.Term == r.newest.RPC.Term && d.seq > r.newest.seq {
				r.newest = d
			}
		}
	}
	delete(c.deliveries, m.Request) // A lab has one reply for each request.
	if len(r.requests) < len(m.RPC.Requests) || r.newest == nil {
		r.requests, r.newest = nil, n.newest[origin{m.To, kind}]
	}
	if r.newest == nil {
		return r
	}
	highest := r.newest.RPC.Term
	if kind != trace.Vote && m.RPC.Match == 0 && m.RPC.Term > highest {
		// etcd/raft tells an old leader the new term with a success that acknowledges nothing.
		r.yes = false
	}
	c.checkOwnTerm(r)
	c.checkOldTerm(r)
	// A thread may read a higher term after it has decided. Such a reply promises nothing, because its receiver steps down.
	r.yes = r.yes && m.RPC.Term <= highest
	// A reply that names a lower term may be late, or may have the term from before its request.
	if r.yes && m.RPC.Term == highest || r.all(func(d *delivery) bool { return d.RPC.Term == highest }) {
		r.term = highest
		r.requests = slices.DeleteFunc(r.requests, func(d *delivery) bool { return d.RPC.Term != highest })
	}
	// Some programs repeat the request's term when they refuse a vote without adopting it.
	if kind != trace.Vote || m.RPC.Term > highest || r.yes {
		c.stateTerm(m.From, m.RPC.Term)
	}
	c.follow(m.From, m.RPC.Term)
	if r.yes {
		c.showTerm(m.From, r.term)
	}
	return r
}

// showTerm records that a node has reached a term.
func (c *Checker) showTerm(node, number int) {
	if n := &c.nodes[node]; number > n.term.value {
		n.term = fact{number, c.seq}
	}
}

// stateTerm records that a node has called a term its own.
func (c *Checker) stateTerm(node, number int) {
	c.showTerm(node, number)
	n := &c.nodes[node]
	if number > n.statedTerm.value {
		n.statedAt = c.now
	}
	if number >= n.statedTerm.value {
		n.statedTerm = fact{number, c.seq}
	}
}

func (c *Checker) inTerm(node, number int) string {
	return fmt.Sprintf("%s is in term %d", c.names[node], number)
}

func requestArrives(number int) string { return fmt.Sprintf("a request of term %d arrives", number) }

func (c *Checker) checkOldTerm(r *reply) {
	d := r.newest
	if !c.can(RejectOldTerm, r.RPC.Answer != trace.Unclear, answersUnclear) || !r.yes {
		return
	}
	if !r.all((*delivery).outdated) && !(d.outdated() && r.RPC.Term > d.RPC.Term) {
		return
	}
	name := c.names[r.From]
	c.report(Violation{
		Rule: RejectOldTerm, Node: r.From, Symptom: OldRequestAccepted, Term: d.term.value,
		What: fmt.Sprintf("%s accepted a request of term %d from %s, although it had already reached term %d.", name, d.RPC.Term, c.names[r.To], d.term.value),
		Evidence: []Evidence{
			c.reached(r.From, d.term, d.statedTerm),
			{d.seq, requestArrives(d.RPC.Term)},
			{c.seq, fmt.Sprintf("%s accepts it", name)},
		},
	})
}

// reached returns the evidence for a term that a node has stated, or in which it has only agreed to a request.
func (c *Checker) reached(node int, term, stated fact) Evidence {
	if stated.value == term.value {
		return Evidence{stated.seq, c.inTerm(node, term.value)}
	}
	return Evidence{term.seq, fmt.Sprintf("%s acts in term %d", c.names[node], term.value)}
}

// checkOwnTerm compares the term in a reply with what its sender had shown before the request arrived. It does no harm to fill in
// that term before adopting the request's, so only the reply to a later request shows whether the node has adopted one.
func (c *Checker) checkOwnTerm(r *reply) {
	// A term of 0 is a field that was left empty.
	known := r.RPC.Term > 0 && len(r.requests) > 0
	c.can(TermNeverDecreases, known, termsUnclear)
	if !c.can(AdoptNewTerm, known, termsUnclear) {
		return
	}
	// Some programs repeat the request's term, whatever their own is.
	differs := r.all(func(d *delivery) bool { return d.RPC.Term != r.RPC.Term })
	if !differs && !r.yes {
		return
	}
	first := slices.MinFunc(r.requests, func(a, b *delivery) int { return a.seq - b.seq })
	n := &c.nodes[r.From]
	c.checkTermKept(r.From, r.RPC.Term)
	if differs {
		c.noteAdopted(r.From, r.RPC.Term)
	}
	answered := first.answeredTerm
	notAdopted := r.RPC.Term < answered.value && r.all(func(d *delivery) bool { return d.RPC.Term >= answered.value })
	wentBack := differs && r.RPC.Term < first.statedTerm.value
	if first.seq >= n.restarted && (notAdopted || wentBack) {
		c.reportOldTerm(r, first, notAdopted, wentBack)
	}
	// A node may ignore a candidate while it has a leader, or a snapshot that it does not need.
	asked := slices.MinFunc(r.requests, func(a, b *delivery) int { return a.RPC.Term - b.RPC.Term }).RPC.Term
	mustAdopt := r.yes || r.all(func(d *delivery) bool { return d.RPC.Kind == trace.Append })
	if mustAdopt && asked > n.answeredTerm.value {
		n.answeredTerm = answer{fact{asked, c.seq}, r.newest.RPC.Kind}
	}
}

// reportOldTerm reports a reply whose term is below one that its sender had answered or stated before the first request arrived.
func (c *Checker) reportOldTerm(r *reply, first *delivery, notAdopted, wentBack bool) {
	n, name, answered := &c.nodes[r.From], c.names[r.From], first.answeredTerm
	shown := []Evidence{{c.seq, fmt.Sprintf("%s answers with term %d", name, r.RPC.Term)}}
	if d := r.request(); d != nil {
		shown = append(shown, Evidence{d.seq, requestArrives(d.RPC.Term)})
	}
	// The node is taken to have adopted the term if that handler is known to do so, and something else explains the lower one.
	lostAgain := notAdopted && c.adopting[answered.kind] && (wentBack || n.oldReplies[r.RPC.Term] > answered.seq)
	answering := Evidence{answered.seq, fmt.Sprintf("%s answers a request of term %d", name, answered.value)}
	switch {
	case lostAgain && answered.value > first.statedTerm.value:
		c.report(Violation{
			Rule: TermNeverDecreases, Node: r.From, Symptom: TermWentBack, Term: answered.value, Evidence: append(shown, answering),
			What: fmt.Sprintf("On %s, the term went from %d back to %d.", name, answered.value, r.RPC.Term),
		})
	case wentBack:
		c.report(c.wentBack(r.From, first.statedTerm, r.RPC.Term, shown))
	case notAdopted:
		c.report(Violation{
			Rule: AdoptNewTerm, Node: r.From, Symptom: TermNotAdopted, Term: answered.value, Evidence: append(shown, answering),
			What: fmt.Sprintf("%s answered a request of term %d, but was in the older term %d afterwards.", name, answered.value, r.RPC.Term),
		})
	}
}

// noteTerm records the term of a message that is delivered.
func (c *Checker) noteTerm(d *delivery) {
	if d.RPC.Term <= 0 || d.RPC.Kind == trace.PreVote {
		return
	}
	c.term(d.RPC.Term).members[d.To].heard |= 1 << d.RPC.Kind
	if d.RPC.Kind.IsReply() && d.RPC.Term < d.answeredTerm.value {
		c.nodes[d.To].oldReplies[d.RPC.Term] = d.seq
	}
}

// noteAdopted takes a term that a node has certainly been in. If only one kind of request has told it of that term, its handler adopts.
func (c *Checker) noteAdopted(node, number int) {
	t := c.terms[number]
	if t == nil || t.members[node].campaign != nil {
		return
	}
	for _, kind := range []trace.Kind{trace.Vote, trace.Append} {
		if t.members[node].heard == 1<<kind {
			c.adopting[kind] = true
		}
	}
}

func (c *Checker) wentBack(node int, from fact, to int, shown []Evidence) Violation {
	return Violation{
		Rule: TermNeverDecreases, Node: node, Symptom: TermWentBack, Term: from.value,
		What:     fmt.Sprintf("In the messages of %s, the term went from %d back to %d.", c.names[node], from.value, to),
		Evidence: append(shown, Evidence{from.seq, c.inTerm(node, from.value)}),
	}
}

// HandlingMax is longer than a thread usually takes to handle a message that has arrived, or to send one on which it has decided.
const HandlingMax = 50 * time.Millisecond

// reportCampaign reports a request for votes that no correct node could send. An outdated term alone proves nothing, because a thread
// may have been slow to send it. But if the request is wrong anyway, that term is the first thing to know about it.
func (c *Checker) reportCampaign(m *trace.Message, v Violation) {
	if n := &c.nodes[m.From]; m.RPC.Term < n.statedTerm.value && c.now-n.statedAt > HandlingMax {
		v = c.wentBack(m.From, n.statedTerm, m.RPC.Term, []Evidence{{c.seq, c.votesFor(m.From, m.From, m.RPC.Term)}})
	}
	c.report(v)
}
