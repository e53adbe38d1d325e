package diagnosis

import (
	"slices"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// Candidate is a mistake that fits.
type Candidate struct {
	*Mistake
	// Request is one for the handler that would have the mistake. It is nil if that is in no handler, or in an unknown one.
	Request *trace.Message
}

// with adds a candidate unless the list has it.
func with(list []Candidate, c Candidate) []Candidate {
	if slices.ContainsFunc(list, func(other Candidate) bool { return other.Mistake == c.Mistake && sameHandler(other.Request, c.Request) }) {
		return list
	}
	return append(list, c)
}

// distinct keeps the first candidate of each mistake.
func distinct(candidates []Candidate) (kept []Candidate) {
	for _, c := range candidates {
		if !slices.ContainsFunc(kept, func(other Candidate) bool { return other.Mistake == c.Mistake }) {
			kept = append(kept, c)
		}
	}
	return kept
}

func sameHandler(a, b *trace.Message) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.Method == b.Method && (a.Method != "" || a.RPC.Kind == b.RPC.Kind)
}

// culprit returns a request for the handler that has the mistake whichever candidate it is, or nil.
func culprit(candidates []Candidate) *trace.Message {
	if len(candidates) == 0 || slices.ContainsFunc(candidates, func(c Candidate) bool { return !sameHandler(c.Request, candidates[0].Request) }) {
		return nil
	}
	return candidates[0].Request
}

// findSuspects lists the mistakes that can have led to a symptom, the likeliest first. Each of them explains it alone.
func (p *past) findSuspects() {
	switch p.Symptom {
	case rules.TermWentBack:
		p.termWentBack()
	case rules.TermNotAdopted:
		p.termNotAdopted()
	case rules.TermForgotten:
		p.termForgotten()
	case rules.OldRequestAccepted:
		p.oldRequestAccepted()
	case rules.VotedTwice:
		p.votedTwice()
	case rules.LedWithoutVotes:
		p.ledWithoutVotes()
	case rules.CampaignedWithNewEntry:
		p.campaignedWithNewEntry()
	case rules.VotedForOlderLog:
		p.votedForOlderLog()
	case rules.CampaignedWithoutEntry:
		p.campaignedWithoutEntry()
	case rules.RejectedHeldEntry:
		p.rejectedHeldEntry()
	case rules.AcknowledgedMissingEntry:
		p.acknowledgedMissingEntry()
	case rules.LogChanged, rules.LedWithoutCommitted:
		p.sentOtherLog()
	case rules.CommittedTooEarly:
		p.committedTooEarly()
	case rules.UnsavedTerm, rules.UnsavedVote, rules.UnsavedEntry, rules.UnsavedProposal:
		p.unsaved()
	case rules.SnapshotForgotten:
		p.lookBackToService()
		p.suspect(incomplete, nil)
		p.suspect(resumes, nil)
	case rules.OldSnapshotRestored:
		p.oldSnapshotRestored()
	case rules.AppliedOutOfOrder:
		p.appliedOutOfOrder()
	case rules.AppliedUncommitted, rules.AppliedOtherCommand:
		p.appliedWrongly()
	}
}

// suspectRestart is for a node that has lost its term, its vote or entries.
func (p *past) suspectRestart() {
	if p.restarted() {
		p.suspect(incomplete, nil)
		p.suspect(unsavedChange, nil)
	}
}

// wrongRequest returns the request that the node has answered wrongly, or nil if it has shown its mistake in another way.
func (p *past) wrongRequest() *trace.Message {
	if p.wrong.Kind != trace.Sent || !p.wrong.Message.RPC.Kind.IsReply() {
		return nil
	}
	if requests := p.wrong.Message.RPC.Requests; len(requests) > 0 {
		return requests[len(requests)-1]
	}
	return p.lastRequest(p.wrong.Message.RPC.Kind - 1)
}

// lastRequest returns the last of a kind that has reached the node, or nil.
func (p *past) lastRequest(kind trace.Kind) *trace.Message {
	if e := p.last(func(e *trace.Event) bool { return arrives(e, kind) }); e != nil {
		return e.Message
	}
	return nil
}

// impossibleAnswer lists the mistakes that only clients can notice, since a follower's commit index and log reach no message.
func impossibleAnswer(t *trace.Trace, v *rules.Violation) (candidates []Candidate) {
	happened := func(is func(*trace.Event) bool) bool {
		return slices.ContainsFunc(t.Events[:v.Seq], func(e trace.Event) bool { return is(&e) })
	}
	mistakes := []*Mistake{answersOther, answersEarly, readsFromMemory}
	// The last answer counts where it was given, which is not where it was passed on.
	op, answer := t.Events[v.Seq].Operation, &t.Events[v.Seq]
	if op.Relayed != nil {
		answer = &t.Events[op.Relayed.Seq]
	}
	if answeredAlone(t, op, answer) {
		slices.Reverse(mistakes)
	}
	// As long as the first leader gives the answers, no follower's log matters.
	elected := leaders(&trace.Trace{Events: t.Events[:v.Seq]})
	switch {
	case len(elected) == 1 && elected[0].Node == answer.Node:
		mistakes = slices.Concat([]*Mistake{executesWrongly}, mistakes, []*Mistake{skipsApplying, rewritesEntry})
	case happened(func(e *trace.Event) bool { return arrives(e, trace.Append) && len(e.Message.RPC.Entries) > 0 }):
		mistakes = append(mistakes, skipsApplying, executesWrongly, miscountsCopies, skipsCheck, storesTwice, keepsConflicts, trustsCommit)
	default:
		mistakes = append(mistakes, executesWrongly)
	}
	if happened(func(e *trace.Event) bool { return e.Kind == trace.Restarted }) {
		mistakes = append(mistakes, incomplete)
	}
	wroteZero := func(e *trace.Event) bool {
		return e.Kind == trace.Called && e.Operation.Key == op.Key && e.Operation.Function != trace.Read && e.Operation.Value == "0"
	}
	if op.ValueOmitted && happened(wroteZero) {
		mistakes = slices.Insert(mistakes, 0, omitsZero)
	}
	if v.Contradiction != "" {
		mistakes = slices.Insert(mistakes, 0, answersTwice)
	}
	return anywhere(mistakes...)
}

// answeredAlone reports whether a node has answered a client without hearing from a follower since the request was made.
func answeredAlone(t *trace.Trace, op *trace.Operation, answer *trace.Event) bool {
	for i := answer.Seq - 1; i >= 0 && t.Events[i].Operation != op; i-- {
		if e := &t.Events[i]; e.Node == answer.Node && arrives(e, trace.AppendReply) {
			return false
		}
	}
	return true
}

// anywhere returns candidates that name no handler.
func anywhere(mistakes ...*Mistake) (candidates []Candidate) {
	for _, m := range mistakes {
		candidates = with(candidates, Candidate{Mistake: m})
	}
	return candidates
}
