package rules

import (
	"slices"

	"raftplay/internal/ownraft/trace"
)

// received is a set of entries that have reached a node.
type received struct {
	// complete has, by term, an index up to which the set has the whole log. entries has a bit for each entry.
	complete map[int]int
	entries  map[page]uint64
	// snapshot is the highest index of a snapshot.
	snapshot int
}

func newReceived() received {
	return received{complete: map[int]int{}, entries: map[page]uint64{}}
}

// add adds entries of one page.
func (r *received) add(first trace.Position, count int) {
	key, offset := pageOf(first)
	r.entries[key] |= (1<<count - 1) << offset
}

func (r *received) has(p trace.Position) bool {
	key, offset := pageOf(p)
	return r.entries[key]>>offset&1 == 1
}

// awaitDecision notes an append that has arrived. Its receiver may have its entries until it rejects it.
func (c *Checker) awaitDecision(m *trace.Message) {
	n := &c.nodes[m.To]
	if len(m.RPC.Entries) == 0 {
		return
	}
	if n.undecided = append(n.undecided, m); len(n.undecided) > openMax {
		c.take(n.undecided[0])
		n.undecided = n.undecided[1:]
	}
}

// decide settles the append that a reply answers, if that is certain.
func (c *Checker) decide(r *reply) {
	n, d := &c.nodes[r.From], r.request()
	if d == nil {
		return
	}
	i := slices.Index(n.undecided, d.Message)
	if i < 0 {
		return
	}
	n.undecided = slices.Delete(n.undecided, i, i+1)
	// A thread may store the entries, and then refuse because it reads a higher term.
	deposedMeanwhile := r.RPC.Term > d.RPC.Term && !d.outdated()
	if r.RPC.Answer != trace.No || deposedMeanwhile {
		c.take(d.Message)
	}
}

func (c *Checker) take(m *trace.Message) {
	f := &c.term(m.RPC.Term).members[m.To].follower
	for first, entries := range spans(&m.RPC, len(overlap(f.lastTaken, m))) {
		c.nodes[m.To].taken.add(first, len(entries))
	}
	f.lastTaken = m
}

// neverTaken returns the last entry of a log that a node cannot have: it has not created it, and has rejected each append that had it.
func (c *Checker) neverTaken(node int, last trace.Position) (missing trace.Position, found bool) {
	n := &c.nodes[node]
	certain := true
	for p := last; c.exists(p) && p.Index > max(n.received.snapshot, n.taken.complete[p.Term]); p = c.logs.at(p, p.Index-1) {
		if t := c.terms[p.Term]; t == nil || t.leader.value == none || t.leader.value == node {
			break
		}
		if n.taken.has(p) {
			continue
		}
		if !slices.ContainsFunc(n.undecided, func(m *trace.Message) bool { return m.RPC.Carries(p) }) {
			return p, true
		}
		certain = false
	}
	if certain {
		n.taken.complete[last.Term] = max(n.taken.complete[last.Term], last.Index)
	}
	return missing, false
}
