package diagnosis

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// logShown returns an entry that a node claims to have in an event. Its index is trace.None if there is none.
func logShown(e *trace.Event) trace.Position {
	switch {
	case sends(e, trace.Vote), sends(e, trace.Append):
		return e.Message.RPC.End()
	case e.Kind == trace.Proposed:
		return trace.Position{Index: e.Item.Index, Term: e.Item.Term}
	case sends(e, trace.AppendReply) && e.Message.RPC.Answer == trace.Yes:
		if request := requestOf(e.Message); request != nil && (e.Message.RPC.Match == trace.None || e.Message.RPC.Match >= request.RPC.End().Index) {
			return request.RPC.End()
		}
	}
	return trace.Position{Index: trace.None, Term: trace.None}
}

// lookBackToEntry begins the window when the node has last shown the entry that it seems to lack, and suspects any restart since.
func (p *past) lookBackToEntry() {
	kept := p.Entries[0]
	showsEntry := func(e *trace.Event) bool {
		shown := logShown(e)
		return shown.Index >= kept.Index && shown.Term >= kept.Term
	}
	p.lookBack(showsEntry, "")
	overlaps := p.right == nil
	if overlaps {
		p.since(p.last(showsEntry), "")
	}
	p.suspectRestart()
	if p.right == nil {
		return
	}
	p.rightNote = p.describeLogShown(p.right)
	// If the two may have been decided in the other order, the node may have taken the entry after it had left that term.
	overlaps = overlaps || sends(p.wrong, trace.Vote) && p.wrong.At-p.right.At <= rules.HandlingMax
	if overlaps && sends(p.right, trace.AppendReply) && requestOf(p.right.Message).RPC.Term < p.Term {
		p.suspect(acceptsOldTerm, requestOf(p.right.Message))
	}
}

func (p *past) describeLogShown(e *trace.Event) string {
	shown := logShown(e)
	return fmt.Sprintf("%s claims a log that reaches entry %d of term %d", p.name(), shown.Index+p.emptyIndex, shown.Term)
}

// suspectLoss suspects what can have removed an entry since the node was right. explains reports whether the node would have acted as
// it has if its log ended at a position.
func (p *past) suspectLoss(explains func(end trace.Position) bool) {
	kept := p.Entries[0]
	cutBy := func(kind trace.Kind) *trace.Event {
		return p.lastRecent(func(e *trace.Event) bool {
			if !arrives(e, kind) || e.Message == p.wrongRequest() || p.rejected(e.Message) {
				return false
			}
			end := e.Message.RPC.End()
			return end.Index != trace.None && end.Index < kept.Index && explains(end)
		})
	}
	if e := cutBy(trace.Append); e != nil {
		p.suspect(truncates, e.Message)
		p.cite(e, fmt.Sprintf("an append arrives that reaches index %d", e.Message.RPC.End().Index+p.emptyIndex))
	}
	if e := cutBy(trace.Snapshot); e != nil {
		p.suspect(snapshotDrops, e.Message)
		p.cite(e, fmt.Sprintf("a snapshot arrives that ends at index %d", e.Message.RPC.End().Index+p.emptyIndex))
	}
}

// suspectCompaction is for a loss that no message explains.
func (p *past) suspectCompaction() {
	if e := p.lastRecent(func(e *trace.Event) bool { return e.Kind == trace.Compacted }); e != nil {
		p.suspect(compactsTooFar, nil)
		p.cite(e, fmt.Sprintf("%s gets a snapshot from its service that ends at index %d", p.name(), e.Item.Index))
	}
}

func (p *past) suspectRepeat(s *storage) {
	if s.repeated != nil {
		p.suspectStoring(storesTwice, s.repeated)
		p.cite(s.repeated, "an append arrives with an entry that had arrived before")
	}
}

// suspectStoring suspects the handler of an append that storage has noted, unless that is nil.
func (p *past) suspectStoring(mistake *Mistake, arrival *trace.Event) {
	if arrival != nil {
		p.suspect(mistake, arrival.Message)
		p.latent = p.latent || p.right != nil && arrival.Seq < p.right.Seq
	}
}

func (p *past) votedForOlderLog() {
	p.lookBackToEntry()
	request, s := p.wrongRequest(), p.storage()
	// A node that has also rejected what follows the entry probably lacks it, and has compared the logs correctly.
	denial := p.lastRecent(func(e *trace.Event) bool {
		if !arrives(e, trace.Append) || !p.rejected(e.Message) {
			return false
		}
		return e.Message.RPC.Log == p.Entries[0] && p.replies[e.Message].RPC.Term == e.Message.RPC.Term
	})
	if denial == nil {
		p.suspect(comparesLogs, request)
	}
	p.suspectLoss(func(end trace.Position) bool { return !request.RPC.Log.Behind(end) })
	p.suspectStoring(skipsCheck, s.unfounded)
	p.suspectStoring(keepsConflicts, s.leftover)
	// This, too, leaves an entry of an older term at the end of the log.
	if s.repeated != nil && s.repeated.Message.RPC.End().Term < p.Entries[0].Term && slices.Contains(p.recent, s.repeated) {
		p.suspectRepeat(s)
	}
	if denial != nil && p.candidates != nil {
		p.cite(denial, fmt.Sprintf("%s rejects this append, which follows that entry", p.name()))
	}
	p.suspect(comparesLogs, request)
}

func (p *past) campaignedWithoutEntry() {
	p.lookBackToEntry()
	claimed, s := p.wrong.Message.RPC.Log, p.storage()
	before := len(p.candidates)
	p.suspectLoss(func(end trace.Position) bool { return end == claimed })
	// A message that ends exactly where the log now does is explanation enough, unless the commit index is there, too.
	if len(p.candidates) == before {
		p.suspect(describesLog, nil)
		p.suspectCompaction()
		p.suspectLoss(func(trace.Position) bool { return true })
		p.suspectRewrite()
	} else if p.mayBeCommitIndex(claimed.Index) {
		p.suspect(describesLog, nil)
	}
	p.suspectStoring(skipsCheck, s.unfounded)
	if claimed.Term < p.Entries[0].Term {
		p.suspectStoring(keepsConflicts, s.leftover)
	}
	if claimed.Index > p.Entries[0].Index {
		p.suspectRepeat(s)
	}
}

// mayBeCommitIndex reports whether the node's commit index can have had a value when it went wrong.
func (p *past) mayBeCommitIndex(index int) bool {
	least, most := 0, 0
	for _, e := range p.own {
		switch {
		case e.Kind == trace.Restarted:
			least = 0
		case sends(e, trace.Append), arrives(e, trace.Snapshot):
			most = max(most, e.Message.RPC.End().Index)
		case arrives(e, trace.Append) && !p.rejected(e.Message):
			rpc := &e.Message.RPC
			if rpc.Commit == trace.None {
				return true
			}
			most = max(most, rpc.Commit)
			if p.replies[e.Message] != nil {
				least = max(least, min(rpc.Commit, rpc.End().Index))
			}
		}
	}
	return least <= index && index <= most
}

func (p *past) suspectRewrite() {
	if p.lastRecent(func(e *trace.Event) bool { return e.Kind == trace.Proposed || sends(e, trace.Append) }) != nil {
		p.suspect(rewritesEntry, nil)
	}
}

func (p *past) rejectedHeldEntry() {
	p.lookBackToEntry()
	s := p.storage()
	p.suspectLoss(func(trace.Position) bool { return true })
	unexplained := len(p.candidates) == 0
	p.suspectStoring(skipsCheck, s.unfounded)
	p.suspectStoring(keepsConflicts, s.conflicting)
	p.suspectRepeat(s)
	if unexplained {
		p.suspect(checksWrongly, p.wrongRequest())
		p.suspectCompaction()
	}
}

func (p *past) acknowledgedMissingEntry() {
	p.lookBack(func(e *trace.Event) bool { return sends(e, trace.AppendReply) }, "the last reply before that")
	p.suspect(skipsCheck, p.wrongRequest())
	// A copy of an earlier entry of the same term passes for the missing one.
	p.suspectRepeat(p.storage())
}

// sentOtherLog is for a leader whose log is not what it must be. The cause may lie at any node, and long ago.
func (p *past) sentOtherLog() {
	if p.Symptom == rules.LedWithoutCommitted {
		p.suspectElection()
	} else {
		p.lookBack(func(e *trace.Event) bool { return logShown(e).Index != trace.None }, "")
		p.suspect(rewritesEntry, nil)
	}
	if p.right != nil {
		p.rightNote = p.describeLogShown(p.right)
	}
	p.suspect(describesLog, nil)
	// If the leader has created the entry, nothing that it has done as a follower matters.
	if p.Entries[0].Term == p.Term && p.Entries[len(p.Entries)-1].Term == p.Term {
		return
	}
	p.suspectBadCopy()
	p.suspectAnyRestart()
}

// suspectElection is for a leader that should not have won. Neither its campaigns nor what it has done as that leader show it right.
func (p *past) suspectElection() {
	p.lookBack(func(e *trace.Event) bool {
		return e.Kind == trace.Sent && !sends(e, trace.Vote) && e.Message.RPC.Term < p.Term && logShown(e).Index != trace.None
	}, "")
	campaign := p.last(func(e *trace.Event) bool { return sends(e, trace.Vote) && e.Message.RPC.Term == p.Term })
	// If it has claimed a log that is good enough, that entry gave its voters no reason to refuse.
	if campaign != nil && logShown(campaign).Known() && !logShown(campaign).Behind(p.Entries[0]) {
		p.suspect(describesLog, nil)
		p.cite(campaign, p.describeLogShown(campaign))
	}
	p.suspect(comparesLogs, p.lastRequest(trace.Vote))
	p.suspect(truncates, p.lastRequest(trace.Append))
}

// suspectAnyRestart is for an entry that any node may have lost.
func (p *past) suspectAnyRestart() {
	if slices.ContainsFunc(p.Events[:p.Seq], func(e trace.Event) bool { return e.Kind == trace.Restarted }) {
		p.suspect(incomplete, nil)
		p.suspect(unsavedChange, nil)
	}
}

// suspectBadCopy suspects all that can have left a wrong entry anywhere in the node's log.
func (p *past) suspectBadCopy() {
	s := p.storage()
	p.suspectStoring(skipsCheck, s.unfounded)
	p.suspectStoring(keepsConflicts, s.conflicting)
	p.suspectRepeat(s)
}

func (p *past) committedTooEarly() {
	inTerm := func(e *trace.Event) bool { return e.Message != nil && e.Message.RPC.Term == p.Term }
	// An append that was built before the last reply arrived may be sent after it, and says nothing about what that reply has done.
	lastReply := p.wrong.Seq
	for _, e := range p.Evidence {
		if p.Events[e.Seq].Kind == trace.Delivered && p.Events[e.Seq].Node == p.Node {
			lastReply = e.Seq
		}
	}
	p.lookBack(func(e *trace.Event) bool {
		return e.Seq < lastReply && inTerm(e) && (sends(e, trace.Append) || sends(e, trace.Vote))
	}, fmt.Sprintf("%s does not call the entry committed yet", p.name()))
	// A leader that counts only for entries of its own term commits older ones along with those. What it applies does not show which.
	inherited := len(p.Entries) > 0 && p.Entries[0].Term < p.Term
	hasOwnEntry := p.last(func(e *trace.Event) bool { return logShown(e).Term == p.Term }) != nil
	if p.Rule == rules.CommitOwnTerm {
		p.suspect(commitsOldTerm, nil)
	}
	if !inherited || p.wrong.Kind == trace.Applied && hasOwnEntry {
		p.suspectMiscount()
	} else if p.Rule != rules.CommitOwnTerm {
		p.suspect(miscountsCopies, nil)
	}
	if request := p.lastRequest(trace.Append); request != nil && (inherited || len(p.Entries) == 0) {
		p.suspect(trustsCommit, request)
	}
	if p.wrong.Kind == trace.Applied {
		p.suspect(appliesEarly, nil)
	}
}

func (p *past) suspectMiscount() {
	campaign := slices.IndexFunc(p.own, func(e *trace.Event) bool { return e.Kind == trace.Sent && e.Message.RPC.Term == p.Term })
	succeeded := func(late bool) bool {
		return slices.ContainsFunc(p.own[max(0, campaign):], func(e *trace.Event) bool {
			isAnswer := arrives(e, trace.AppendReply) || arrives(e, trace.SnapshotReply)
			return isAnswer && e.Message.RPC.Answer != trace.No && mayBeLate(e.Message, p.Term) == late
		})
	}
	if succeeded(true) {
		p.suspect(countsLateAck, nil)
	}
	if succeeded(false) {
		p.suspect(matchFromOwnLog, nil)
	}
	if p.last(func(e *trace.Event) bool { return sends(e, trace.Append) && e.Message.RPC.Term < p.Term }) != nil {
		p.suspect(keepsMatch, nil)
	}
	p.suspect(miscountsCopies, nil)
}
