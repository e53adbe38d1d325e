package diagnosis

import (
	"cmp"

	"raftplay/internal/ownraft/trace"
)

// storage follows the log that a correct node would have, and notes the appends that a wrong one would store differently.
type storage struct {
	// terms has the term of each entry by its index, or 0 if that is unknown, as inside a snapshot.
	terms []int
	// led is the first term in which the node may have added entries that no message shows, or 0. They reach at least the index proposed.
	led, proposed int
	// term is the highest that the node has shown.
	term int

	// Each of these is the last accepted append of its kind, or nil. A repeated one has an entry that the node had, a conflicting one
	// replaces entries, and an unfounded one follows an entry that the node did not have.
	repeated, conflicting, unfounded *trace.Event
	// leftover is the conflicting one until the node has accepted an append that follows all that it should have removed, which ends at
	// the index removedTo. Until then, those entries may still be the end of its log.
	leftover  *trace.Event
	removedTo int
}

// entriesMax keeps a program's absurd index from taking all memory.
const entriesMax = 1 << 22

func (p *past) storage() *storage {
	s := &storage{terms: []int{0}}
	for _, e := range p.own {
		switch {
		case e.Kind == trace.Proposed:
			// Its index may not be that of the log, which can have entries that the service never sees.
			s.led, s.proposed = cmp.Or(s.led, e.Item.Term), e.Item.Index
		case sends(e, trace.Append):
			s.putAll(&e.Message.RPC)
			s.led = cmp.Or(s.led, e.Message.RPC.Term)
		case e.Kind != trace.Delivered || e.Message.RPC.Log.Index == trace.None || p.rejected(e.Message):
		case arrives(e, trace.Snapshot) && e.Message.RPC.Term >= s.term && !s.has(e.Message.RPC.Log):
			s.terms = s.terms[:1]
			s.put(e.Message.RPC.Log)
		case arrives(e, trace.Append) && (e.Message.RPC.Term >= s.term || p.replies[e.Message] != nil):
			s.follow(e, p.replies[e.Message] != nil || e.Message == p.wrongRequest() && p.wrong.Message.RPC.Answer != trace.No)
		}
		s.term = max(s.term, termShown(e))
	}
	return s
}

func (s *storage) has(p trace.Position) bool {
	return p.Index < len(s.terms) && (p.Index <= 0 || s.terms[p.Index] == p.Term || s.terms[p.Index] == 0)
}

func (s *storage) put(p trace.Position) {
	if p.Index <= 0 || p.Index > entriesMax {
		return
	}
	for len(s.terms) <= p.Index {
		s.terms = append(s.terms, 0)
	}
	s.terms[p.Index] = p.Term
}

func (s *storage) putAll(rpc *trace.RPC) {
	if rpc.Log.Index == trace.None {
		return
	}
	s.put(rpc.Log)
	for i, entry := range rpc.Entries {
		s.put(trace.Position{Index: rpc.Log.Index + 1 + i, Term: entry.Term})
	}
}

// follow handles an append that the node has accepted, or has not been seen to answer.
func (s *storage) follow(e *trace.Event, accepted bool) {
	rpc := &e.Message.RPC
	if !s.has(rpc.Log) && !accepted {
		return
	}
	if !s.has(rpc.Log) {
		s.unfounded = e
	} else if accepted && s.leftover != nil && rpc.Log.Index >= s.removedTo && rpc.Log.Term >= s.leftover.Message.RPC.End().Term {
		s.leftover = nil
	}
	for i, entry := range rpc.Entries {
		at := trace.Position{Index: rpc.Log.Index + 1 + i, Term: entry.Term}
		known := at.Index > 0 && at.Index < len(s.terms) && s.terms[at.Index] != 0
		switch {
		case known && s.has(at):
			s.repeated = e
		case known, s.led > 0 && entry.Term > s.led:
			s.conflicting, s.leftover = e, e
			s.removedTo = max(at.Index, len(s.terms)-1, s.proposed)
			s.terms = s.terms[:max(1, min(at.Index, len(s.terms)))]
			s.led, s.proposed = 0, 0
		case at.Index < len(s.terms):
			s.repeated = e // It is inside a snapshot, or was never sent before.
		}
	}
	s.putAll(rpc)
}
