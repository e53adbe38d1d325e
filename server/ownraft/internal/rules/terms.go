package rules

import (
	"fmt"
	"slices"

	"raftplay/server/ownraft/internal/trace"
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
	// A term of 0 may be a field that was left empty, and a refusal may repeat the request's term.
	if c.lab && m.RPC.Term > 0 && (r.yes || m.RPC.Term != highest) && r.request() != nil {
		c.checkTermKept(m.From, m.RPC.Term)
		c.checkAdopted(r)
	}
	if c.checkOldTerm(r); !c.lab {
		c.checkNewTerm(r)
	}
	// A thread may read a higher term after it has decided. Such a reply promises nothing, because its receiver steps down.
	r.yes = r.yes && m.RPC.Term <= highest
	// A reply that names a lower term may be late, or may have the term from before its request.
	if r.yes && m.RPC.Term == highest || r.all(func(d *delivery) bool { return d.RPC.Term == highest }) {
		r.term = highest
		r.requests = slices.DeleteFunc(r.requests, func(d *delivery) bool { return d.RPC.Term != highest })
	}
	// Some programs repeat the request's term when they refuse a vote without adopting it.
	if kind != trace.Vote || m.RPC.Term > highest {
		c.showTerm(m.From, m.RPC.Term)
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
		Rule: RejectOldTerm, Node: r.From,
		What: fmt.Sprintf("%s accepted a request of term %d from %s, although it had already reached term %d.", name, d.RPC.Term, c.names[r.To], d.term.value),
		Evidence: []Evidence{
			{d.term.seq, c.inTerm(r.From, d.term.value)},
			{d.seq, requestArrives(d.RPC.Term)},
			{c.seq, fmt.Sprintf("%s accepts it", name)},
		},
	})
}

func (c *Checker) checkNewTerm(r *reply) {
	// A term of 0 is a field that was left empty. Under a lease, a node refuses a vote without adopting its term.
	if !c.can(AdoptNewTerm, r.RPC.Term > 0 && len(r.requests) > 0, termsUnclear) ||
		r.RPC.Kind == trace.VoteReply && !r.yes || !r.all(func(d *delivery) bool { return r.RPC.Term < d.RPC.Term }) {
		return
	}
	name, asked := c.names[r.From], r.newest.RPC.Term
	c.report(Violation{
		Rule: AdoptNewTerm, Node: r.From,
		What: fmt.Sprintf("%s answered a request of term %d from %s with the older term %d.", name, asked, c.names[r.To], r.RPC.Term),
		Evidence: []Evidence{
			{r.newest.seq, requestArrives(asked)},
			{c.seq, fmt.Sprintf("%s answers with term %d", name, r.RPC.Term)},
		},
	})
}

// checkAdopted replaces checkNewTerm in a lab. There, a caller knows which request a reply answers, so it does no harm to fill in the
// reply's term before adopting the request's. Only the reply to a later request shows whether the node has adopted it.
func (c *Checker) checkAdopted(r *reply) {
	n, d, name := &c.nodes[r.From], r.request(), c.names[r.From]
	if c.checked[AdoptNewTerm] = true; r.RPC.Term < d.answeredTerm.value && d.RPC.Term >= d.answeredTerm.value {
		c.report(Violation{
			Rule: AdoptNewTerm, Node: r.From, Cause: d.answeredTerm.seq,
			What: fmt.Sprintf("%s answered a request of term %d, but was in the older term %d afterwards.", name, d.answeredTerm.value, r.RPC.Term),
			Evidence: []Evidence{
				{d.answeredTerm.seq, fmt.Sprintf("%s answers a request of term %d", name, d.answeredTerm.value)},
				{d.seq, requestArrives(d.RPC.Term)},
				{c.seq, fmt.Sprintf("%s answers with term %d", name, r.RPC.Term)},
			},
		})
	}
	// A node may ignore a candidate while it has a leader, or a snapshot that it does not need.
	if (r.yes || d.RPC.Kind == trace.Append) && d.RPC.Term > n.answeredTerm.value {
		n.answeredTerm = fact{d.RPC.Term, c.seq}
	}
}
