package diagnosis

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
	"raftplay/internal/text/words"
)

// Window is the part of a node's life in which it has gone wrong. Its numbers are those of events.
type Window struct {
	// Right is the last that shows the node right, or trace.None, and Wrong the first that shows it wrong.
	Right, Wrong int
	// Received has the deliveries between them, and What counts those in a sentence.
	Received []int
	What     string
}

// past is what has happened at a node before a violation.
type past struct {
	*trace.Trace
	*rules.Violation
	emptyIndex int
	// own has the node's events before wrong, without what it has printed. replies has its answers among them, by request.
	own     []*trace.Event
	replies map[*trace.Message]*trace.Message
	// right may be nil. rightNote says what it shows.
	right, wrong *trace.Event
	rightNote    string
	// recent has the events that the node can have handled since it was right.
	recent []*trace.Event
	// latent is set if a candidate would have damaged the log before the node was last seen right.
	latent bool

	candidates []Candidate
	cited      []rules.Evidence
}

func newPast(t *trace.Trace, emptyIndex int, v *rules.Violation) *past {
	p := &past{Trace: t, Violation: v, emptyIndex: emptyIndex, wrong: &t.Events[v.Seq], replies: map[*trace.Message]*trace.Message{}}
	// That a node has applied the wrong command may show only when another applies the right one.
	for _, proof := range v.Evidence {
		if e := &t.Events[proof.Seq]; p.wrong.Node != v.Node && e.Node == v.Node && e.Kind == trace.Applied {
			p.wrong = e
		}
	}
	for i := range t.Events[:p.wrong.Seq] {
		e := &t.Events[i]
		if e.Node != v.Node || e.Kind == trace.Printed || e.Kind == trace.Lost {
			continue
		}
		p.own = append(p.own, e)
		if e.Kind == trace.Sent && len(e.Message.RPC.Requests) == 1 {
			p.replies[e.Message.RPC.Requests[0]] = e.Message
		}
	}
	return p
}

// last returns the node's last event of which something is true, or nil.
func (p *past) last(is func(*trace.Event) bool) *trace.Event { return lastWhere(p.own, is) }

func (p *past) lastRecent(is func(*trace.Event) bool) *trace.Event { return lastWhere(p.recent, is) }

func lastWhere(events []*trace.Event, is func(*trace.Event) bool) *trace.Event {
	for _, e := range slices.Backward(events) {
		if is(e) {
			return e
		}
	}
	return nil
}

// began returns the earliest event at which the node can have decided on a reply: the arrival of its request. Other events are their own.
func (p *past) began(e *trace.Event) *trace.Event {
	earliest := e
	if e.Kind != trace.Sent {
		return e
	}
	for _, request := range e.Message.RPC.Requests {
		arrival := p.last(func(d *trace.Event) bool { return d.Seq < e.Seq && d.Kind == trace.Delivered && d.Message == request })
		if arrival != nil && arrival.Seq < earliest.Seq {
			earliest = arrival
		}
	}
	return earliest
}

// lookBack finds the last event that shows the node right, and what has happened since. An event counts only if it came before the
// request that the node has answered wrongly, since the two may otherwise have been handled in either order.
func (p *past) lookBack(showsRight func(*trace.Event) bool, note string) {
	limit := p.began(p.wrong).Seq
	p.since(p.last(func(e *trace.Event) bool { return e.Seq < limit && showsRight(e) }), note)
}

// since begins the window at an event, which may be nil.
func (p *past) since(right *trace.Event, note string) {
	if p.right = right; right == nil {
		p.recent = p.own
		return
	}
	p.rightNote, p.recent = note, nil
	start := p.began(right)
	for _, e := range p.own {
		if e.Seq >= start.Seq || e.Kind == trace.Delivered && p.mayBeUnhandled(e, start) {
			p.recent = append(p.recent, e)
		}
	}
}

// mayBeUnhandled reports whether a message that arrived before an event may still have been waiting for a thread then.
func (p *past) mayBeUnhandled(arrival, at *trace.Event) bool {
	reply := p.replies[arrival.Message]
	if reply != nil && reply.Seq > at.Seq {
		return true
	}
	// Unlike an arrival, what the node sends may have been decided before it gave that reply.
	if reply != nil && at.Kind == trace.Delivered {
		return false
	}
	return at.At-arrival.At <= rules.HandlingMax
}

func (p *past) cite(e *trace.Event, note string) {
	p.cited = append(p.cited, rules.Evidence{Seq: e.Seq, Note: note})
}

// citations returns the evidence for the candidates, and if asked the event that shows the node right.
func (p *past) citations(withRight bool) []rules.Evidence {
	if withRight && p.right != nil {
		return append(p.cited, rules.Evidence{Seq: p.right.Seq, Note: p.rightNote})
	}
	return p.cited
}

// suspect adds a candidate. request is one that the handler with the mistake has got, or nil if the mistake is in no handler.
func (p *past) suspect(mistake *Mistake, request *trace.Message) {
	p.candidates = with(p.candidates, Candidate{mistake, request})
}

// rejected reports whether the node is known to have refused a request.
func (p *past) rejected(request *trace.Message) bool {
	reply := p.replies[request]
	return reply != nil && reply.RPC.Answer == trace.No
}

func (p *past) restarted() bool {
	return p.lastRecent(func(e *trace.Event) bool { return e.Kind == trace.Restarted }) != nil
}

func (p *past) name() string { return p.Nodes[p.Node] }

func (p *past) window() *Window {
	w := &Window{Right: trace.None, Wrong: p.wrong.Seq}
	if p.right != nil {
		w.Right = p.right.Seq
	}
	counts := map[trace.Kind]int{}
	for _, e := range p.own {
		if e.Seq > w.Right && e.Kind == trace.Delivered {
			w.Received = append(w.Received, e.Seq)
			counts[groupOf(e.Message)]++
		}
	}
	received := "no message"
	if parts := countedMessages(counts); parts != nil {
		received = words.List(parts)
	}
	switch {
	case p.right == nil:
		w.What = fmt.Sprintf("Nothing shows %v right before %v. Until then, it received %s.", p.name(), moment(p.wrong), received)
	case p.latent:
		w.What = fmt.Sprintf("%v was last seen right at %v, and first seen wrong at %v. In between, it received %s. "+
			"Its log may have gone wrong earlier, unseen.", p.name(), moment(p.right), moment(p.wrong), received)
	default:
		w.What = fmt.Sprintf("%v was last seen right at %v, and first seen wrong at %v. In between, it received %s.",
			p.name(), moment(p.right), moment(p.wrong), received)
	}
	return w
}

// groupOf returns the kind under which a message is counted.
func groupOf(m *trace.Message) trace.Kind {
	switch kind := m.RPC.Kind; {
	case kind == trace.PreVote:
		return trace.Vote
	case kind == trace.Unknown:
		return trace.Other
	case kind.IsReply():
		return trace.AppendReply
	default:
		return kind
	}
}

func countedMessages(counts map[trace.Kind]int) (parts []string) {
	add := func(kind trace.Kind, one, several string) {
		if counts[kind] == 1 {
			parts = append(parts, one)
		} else if counts[kind] > 1 {
			parts = append(parts, several)
		}
	}
	add(trace.Vote, "a request for a vote", fmt.Sprintf("%d requests for votes", counts[trace.Vote]))
	add(trace.Append, "an append", fmt.Sprintf("%d appends", counts[trace.Append]))
	add(trace.Snapshot, "a snapshot", fmt.Sprintf("%d snapshots", counts[trace.Snapshot]))
	add(trace.AppendReply, "a reply", fmt.Sprintf("%d replies", counts[trace.AppendReply]))
	add(trace.Other, "another message", fmt.Sprintf("%d other messages", counts[trace.Other]))
	return parts
}

// moment returns the time of an event as reports show it.
//
//raftplay:untranslated
func moment(e *trace.Event) string { return fmt.Sprintf("%.3f s", float64(e.At.Microseconds())/1e6) }

func arrives(e *trace.Event, kind trace.Kind) bool {
	return e.Kind == trace.Delivered && e.Message.RPC.Kind == kind
}

func sends(e *trace.Event, kind trace.Kind) bool {
	return e.Kind == trace.Sent && e.Message.RPC.Kind == kind && !e.Message.Zombie
}

// requestOf returns a request that a reply may answer, or nil. Of several, it is the one that says least about the sender's log. It
// returns nil, too, if they differ in their terms and the reply's own term does not settle that.
func requestOf(reply *trace.Message) (weakest *trace.Message) {
	requests := reply.RPC.Requests
	if reply.Request != nil {
		return reply.Request
	}
	mixed := slices.ContainsFunc(requests, func(m *trace.Message) bool { return m.RPC.Term != requests[0].RPC.Term })
	for _, m := range requests {
		if mixed && (m.RPC.Term != reply.RPC.Term || reply.RPC.Answer != trace.Yes) {
			continue
		}
		if weakest == nil || m.RPC.End().Index < weakest.RPC.End().Index {
			weakest = m
		}
	}
	return weakest
}
