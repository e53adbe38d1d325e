package diagnosis

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/trace"
)

// termShown returns the term that a node gives as its own in an event, or trace.None.
func termShown(e *trace.Event) int {
	if e.Kind == trace.Reported {
		return e.Item.Term
	}
	if e.Kind != trace.Sent || e.Message.Zombie {
		return trace.None
	}
	switch rpc := &e.Message.RPC; rpc.Kind {
	case trace.PreVote, trace.PreVoteReply, trace.Other, trace.Unknown:
		return trace.None
	case trace.VoteReply:
		// A refusal may only repeat the request's term.
		if request := requestOf(e.Message); rpc.Answer != trace.Yes && (request == nil || request.RPC.Term == rpc.Term) {
			return trace.None
		}
	}
	return e.Message.RPC.Term
}

func (p *past) lookBackToTerm() {
	// What the node has told the test may be seen much later.
	p.lookBack(func(e *trace.Event) bool { return e.Kind == trace.Sent && termShown(e) >= p.Term }, "")
	if p.right != nil {
		p.rightNote = fmt.Sprintf("%s is in term %d", p.name(), termShown(p.right))
	} else if evidence := &p.Events[p.Evidence[0].Seq]; evidence.Node == p.Node {
		p.since(evidence, p.Evidence[0].Note)
	}
}

// suspectLowering suspects the code that has handled messages whose term is at most this one.
func (p *past) suspectLowering(term int) {
	isOld := func(e *trace.Event) bool {
		return e.Kind == trace.Delivered && e.Message.RPC.Term > 0 && e.Message.RPC.Term <= term
	}
	isOldReply := func(e *trace.Event) bool { return isOld(e) && e.Message.RPC.Kind.IsReply() }
	// The usual mistake needs a reply that is newer than its request.
	reply := p.lastRecent(func(e *trace.Event) bool { return isOldReply(e) && overtakesRequest(e.Message) })
	if reply == nil {
		reply = p.lastRecent(isOldReply)
	}
	if reply != nil {
		p.suspect(takesOldReply, nil)
		p.citeLateReply(reply)
	}
	p.suspectOldRequests(term)
}

// suspectOldRequests suspects the handlers of requests up to a term. A refusal proves nothing, as it may have been filled in first.
func (p *past) suspectOldRequests(term int) {
	for _, e := range p.recent {
		if e.Kind == trace.Delivered && isRequest(e.Message) && e.Message.RPC.Term <= term && e.Message != p.wrongRequest() {
			p.suspect(acceptsOldTerm, e.Message)
		}
	}
}

func isRequest(m *trace.Message) bool {
	return m.RPC.Kind == trace.Vote || m.RPC.Kind == trace.Append || m.RPC.Kind == trace.Snapshot
}

func overtakesRequest(reply *trace.Message) bool {
	request := requestOf(reply)
	return request != nil && request.RPC.Term < reply.RPC.Term
}

func (p *past) citeLateReply(e *trace.Event) {
	if overtakesRequest(e.Message) {
		p.cite(e, fmt.Sprintf("a reply of term %d arrives, to a request of term %d", e.Message.RPC.Term, requestOf(e.Message).RPC.Term))
	} else {
		p.cite(e, fmt.Sprintf("a reply of term %d arrives", e.Message.RPC.Term))
	}
}

// suspectNotAdopting suspects the handlers that should have adopted the term, unless the node has shown that it did. A reply that has
// its request's term does not show that, because it may be a copy.
func (p *past) suspectNotAdopting() {
	limit := p.began(p.wrong).Seq
	adopted := p.last(func(e *trace.Event) bool {
		if e.Seq > limit || termShown(e) < p.Term {
			return false
		}
		request := (*trace.Message)(nil)
		if e.Kind == trace.Sent {
			request = requestOf(e.Message)
		}
		return request == nil || request.RPC.Term != e.Message.RPC.Term
	})
	if adopted != nil {
		return
	}
	for _, e := range p.own {
		if e.Kind == trace.Delivered && isRequest(e.Message) && e.Message.RPC.Term == p.Term && p.answeredAsIfAdopted(e.Message) {
			p.suspect(keepsOldTerm, e.Message)
		}
	}
}

// answeredAsIfAdopted leaves out the requests for votes that a node has refused, which it may do without adopting their term.
func (p *past) answeredAsIfAdopted(request *trace.Message) bool {
	return request != p.wrongRequest() && (request.RPC.Kind != trace.Vote || !p.rejected(request))
}

func (p *past) termWentBack() {
	p.lookBackToTerm()
	p.suspectLowering(p.wrong.Message.RPC.Term)
	if len(p.candidates) == 0 {
		p.suspectNotAdopting()
	}
}

func (p *past) termForgotten() {
	p.lookBackToTerm()
	p.suspect(incomplete, nil)
	p.suspect(unsavedChange, nil)
	p.suspectLowering(termShown(p.wrong))
	if request := p.wrongRequest(); request != nil && request.RPC.Term == termShown(p.wrong) {
		p.suspect(acceptsOldTerm, request)
	}
	if p.right == nil || termShown(p.right) < p.Term {
		p.suspectNotAdopting()
	}
}

func (p *past) termNotAdopted() {
	p.since(&p.Events[p.Evidence[0].Seq], p.Evidence[0].Note)
	p.suspectNotAdopting()
	p.suspectLowering(p.wrong.Message.RPC.Term)
}

func (p *past) oldRequestAccepted() {
	p.lookBackToTerm()
	request := p.wrongRequest()
	p.suspect(acceptsOldTerm, request)
	// If the node says in the same breath that it is in the later term, nothing else can be to blame.
	if p.wrong.Message.RPC.Term <= request.RPC.Term {
		p.suspectRestart()
		p.suspectLowering(request.RPC.Term)
		if p.right == nil || termShown(p.right) < p.Term {
			p.suspectNotAdopting()
		}
	}
}

func (p *past) campaignedWithNewEntry() {
	p.lookBackToTerm()
	p.suspect(describesLog, nil)
	p.suspectRestart()
	if p.right != nil {
		p.suspectLowering(p.Term - 1)
	}
}

func (p *past) votedTwice() {
	first := &p.Events[p.Evidence[0].Seq]
	p.since(first, p.Evidence[0].Note)
	p.suspectRestart()
	grant, refusal := p.wrongRequest(), p.lateRefusal()
	// A node that has gone back by one term campaigns in exactly this one.
	if grant == nil && refusal != nil && refusal.Message.RPC.Term == p.Term-1 {
		p.suspect(takesOldReply, nil)
	}
	if grant == nil {
		// The campaign was seen second, but may have been decided first.
		p.suspect(reusesTerm, nil)
		grant = requestOf(first.Message)
	}
	p.suspect(ignoresVote, grant)
	if (sends(first, trace.Vote) || sends(p.wrong, trace.Vote)) && !persistsOwnVote(p.Trace) {
		p.suspect(forgetsOwnVote, nil)
	}
	p.suspectClearing()
	if refusal != nil {
		p.suspect(takesOldReply, nil)
		p.citeLateReply(refusal)
	}
	p.suspectOldRequests(p.Term - 1)
}

// suspectClearing suspects all code that can have made the node step down within its term: the handler of each request of that term,
// even of the one that got the second vote, and what follows a refusal or a won election.
func (p *past) suspectClearing() {
	inTerm := func(is func(*trace.Event) bool) *trace.Event {
		return p.lastRecent(func(e *trace.Event) bool { return e.Message != nil && e.Message.RPC.Term == p.Term && is(e) })
	}
	for _, kind := range []trace.Kind{trace.Append, trace.Snapshot, trace.Vote} {
		e := inTerm(func(e *trace.Event) bool { return arrives(e, kind) })
		if e == nil {
			continue
		}
		p.suspect(clearsVote, e.Message)
		if kind == trace.Append {
			p.cite(e, fmt.Sprintf("an append of term %d arrives", p.Term))
		}
	}
	refused := inTerm(func(e *trace.Event) bool { return arrives(e, trace.VoteReply) && e.Message.RPC.Answer != trace.Yes })
	led := inTerm(func(e *trace.Event) bool { return sends(e, trace.Append) })
	if refused != nil || led != nil {
		p.suspect(clearsVote, nil)
	}
}

// lateRefusal returns the last that may be newer than its request but not than the node, or nil. Only a refusal can make a node step
// down, whatever it compares its term with.
func (p *past) lateRefusal() *trace.Event {
	return p.lastRecent(func(e *trace.Event) bool {
		if e.Kind != trace.Delivered || !e.Message.RPC.Kind.IsReply() || e.Message.RPC.Answer == trace.Yes || e.Message.RPC.Term > p.Term {
			return false
		}
		return requestOf(e.Message) == nil || overtakesRequest(e.Message)
	})
}

// persistsOwnVote reports whether some candidate is known to have saved its own number as its vote.
func persistsOwnVote(t *trace.Trace) bool {
	saved := make([][]int, len(t.Nodes))
	for i := range t.Events {
		switch e := &t.Events[i]; {
		case e.Kind == trace.Saved && e.Item != nil:
			saved[e.Node] = e.Item.Numbers
		// A 0 could be anything.
		case sends(e, trace.Vote) && e.Node > 0 && e.Node != e.Message.RPC.Term:
			if slices.Contains(saved[e.Node], e.Message.RPC.Term) && slices.Contains(saved[e.Node], e.Node) {
				return true
			}
		}
	}
	return false
}

func (p *past) ledWithoutVotes() {
	inTerm := func(e *trace.Event) bool { return e.Message.RPC.Term == p.Term }
	campaign := slices.IndexFunc(p.own, func(e *trace.Event) bool { return sends(e, trace.Vote) && inTerm(e) })
	if campaign < 0 {
		p.lookBack(func(e *trace.Event) bool { return e.Kind == trace.Sent && !e.Message.Zombie }, "the last message before that")
		p.suspect(keepsLeading, nil)
	} else {
		p.since(p.own[campaign], fmt.Sprintf("%s campaigns in term %d", p.name(), p.Term))
	}
	// With threads, a late vote can also make a leader of a node whose requests are still to be sent.
	if p.lastRecent(func(e *trace.Event) bool {
		return arrives(e, trace.VoteReply) && e.Message.RPC.Answer != trace.No && mayBeLate(e.Message, p.Term)
	}) != nil {
		p.suspect(countsLateVote, nil)
	}
	if campaign >= 0 {
		p.suspect(miscountsVotes, nil)
	}
}

// mayBeLate reports whether a reply may answer a request from before a term.
func mayBeLate(reply *trace.Message, term int) bool {
	request := requestOf(reply)
	if request == nil {
		return reply.RPC.Term < term
	}
	return request.RPC.Term < term
}
