package diagnosis

import (
	"fmt"
	"slices"

	"raftplay/internal/ownraft/rules"
	"raftplay/internal/ownraft/trace"
)

// unsaved is for a node that has written nothing new. Either it has not persisted a change, or what it persists lacks that part.
func (p *past) unsaved() {
	p.lookBack(func(e *trace.Event) bool { return e.Kind == trace.Saved }, fmt.Sprintf("%s persists its state", p.name()))
	var isPersisted bool
	switch p.Symptom {
	case rules.UnsavedTerm:
		p.suspectAdopters()
		isPersisted = persistsTerm(p.Trace)
	case rules.UnsavedVote:
		p.suspect(unsavedChange, p.wrongRequest())
		isPersisted = persistsOwnVote(p.Trace) || saves(p.Trace, func(numbers []int) bool { return slices.Contains(numbers, trace.None) })
	case rules.UnsavedEntry:
		p.suspect(unsavedChange, p.wrongRequest())
		isPersisted = persistsLog(p.Trace)
		// Entries that were never stored are not saved either.
		p.suspectNotStoring()
	case rules.UnsavedProposal:
		p.suspect(unsavedChange, nil)
		isPersisted = persistsLog(p.Trace)
	}
	if !isPersisted {
		p.suspect(incomplete, nil)
	}
}

func (p *past) suspectNotStoring() {
	s, request := p.storage(), p.wrongRequest()
	if s.conflicting != nil {
		p.suspect(keepsConflicts, request)
	}
	if s.unfounded != nil {
		p.suspect(skipsCheck, request)
	}
	if s.repeated != nil {
		p.suspect(storesTwice, request)
	}
}

// suspectAdopters suspects the code that can have been the first to learn of the term.
func (p *past) suspectAdopters() {
	if p.last(func(e *trace.Event) bool { return sends(e, trace.Vote) && e.Message.RPC.Term == p.Term }) != nil || p.wrongRequest() == nil {
		p.suspect(unsavedChange, nil)
		return
	}
	var first *trace.Event
	for _, e := range p.own {
		if e.Kind != trace.Delivered || e.Message.RPC.Term != p.Term || e.Message.RPC.Kind == trace.PreVote {
			continue
		}
		if first != nil && !p.mayBeUnhandled(first, e) && !p.rejected(first.Message) {
			break
		}
		if first = e; e.Message.RPC.Kind.IsReply() {
			p.suspect(unsavedChange, nil)
		} else {
			p.suspect(unsavedChange, e.Message)
		}
	}
	// A node that does not adopt the term has nothing new to save.
	if termShown(p.wrong) < p.Term {
		p.suspect(keepsOldTerm, p.wrongRequest())
	}
}

func saves(t *trace.Trace, has func(numbers []int) bool) bool {
	return slices.ContainsFunc(t.Events, func(e trace.Event) bool { return e.Kind == trace.Saved && e.Item != nil && has(e.Item.Numbers) })
}

// persistsTerm reports whether some candidate is known to have saved its term, which is too high to be its vote.
func persistsTerm(t *trace.Trace) bool {
	saved := make([][]int, len(t.Nodes))
	for i := range t.Events {
		e := &t.Events[i]
		if e.Kind == trace.Saved && e.Item != nil {
			saved[e.Node] = e.Item.Numbers
		} else if term := termShown(e); term > 0 && term != e.Node && slices.Contains(saved[e.Node], term) && slices.Contains(saved[e.Node], e.Node) {
			return true
		}
	}
	return false
}

// persistsLog reports whether the state is known to have a log: it has something beside numbers, or a command alone has changed it.
func persistsLog(t *trace.Trace) bool {
	return saves(t, func(numbers []int) bool { return numbers != nil }) ||
		slices.ContainsFunc(t.Events, func(e trace.Event) bool { return e.Kind == trace.Proposed && !e.Item.Unsaved })
}

func (p *past) lookBackToService() {
	p.lookBack(func(e *trace.Event) bool { return e.Kind == trace.Applied || e.Kind == trace.Restored }, "")
	if p.right != nil {
		p.rightNote = fmt.Sprintf("the service of %s reaches index %d", p.name(), p.right.Item.Index)
	}
}

// lastSnapshot returns the last that has reached the node since it started, or nil.
func (p *past) lastSnapshot(is func(index int) bool) *trace.Event {
	e := p.last(func(e *trace.Event) bool {
		return e.Kind == trace.Restarted || arrives(e, trace.Snapshot) && is(e.Message.RPC.Log.Index)
	})
	if e == nil || e.Kind == trace.Restarted {
		return nil
	}
	return e
}

func (p *past) oldSnapshotRestored() {
	p.lookBackToService()
	index := p.wrong.Item.Index
	// With hidden entries, a snapshot has a higher index in messages than for the service.
	snapshot := p.lastSnapshot(func(other int) bool { return other == index })
	if snapshot == nil {
		snapshot = p.lastSnapshot(func(other int) bool { return other > index })
	}
	if snapshot == nil {
		p.suspect(appliesUnordered, nil)
		return
	}
	p.suspect(restoresOld, snapshot.Message)
	// The handler is right to take a snapshot that is ahead of the service, and something else may then overtake it.
	start := p.last(func(e *trace.Event) bool { return e.Kind == trace.Restarted })
	wasAhead := p.last(func(e *trace.Event) bool {
		isService := e.Kind == trace.Applied || e.Kind == trace.Restored
		return isService && e.Seq < p.firstArrival(snapshot, start).Seq && e.Item.Index > index && (start == nil || e.Seq > start.Seq)
	})
	if wasAhead == nil {
		p.suspect(appliesUnordered, nil)
	}
}

// firstArrival returns the first snapshot since a restart, which may be nil, that ends where another does.
func (p *past) firstArrival(snapshot, restart *trace.Event) *trace.Event {
	for _, e := range p.own {
		if arrives(e, trace.Snapshot) && e.Message.RPC.Log == snapshot.Message.RPC.Log && (restart == nil || e.Seq > restart.Seq) {
			return e
		}
	}
	return snapshot
}

func (p *past) appliedOutOfOrder() {
	p.lookBackToService()
	index, before := p.wrong.Item.Index, 0
	if p.right != nil {
		before = p.right.Item.Index
	}
	begun := p.last(func(e *trace.Event) bool { return e.Kind == trace.Restarted || e.Kind == trace.Applied })
	isFirst := begun != nil && begun.Kind == trace.Restarted
	if isFirst {
		p.suspect(resumes, nil)
		p.suspect(incomplete, nil)
	}
	if snapshot := p.lastSnapshot(func(end int) bool { return end >= index-1 }); snapshot != nil && (index > before || isFirst) {
		p.suspect(withholds, snapshot.Message)
	} else if snapshot != nil {
		p.suspect(restoresOld, snapshot.Message)
	}
	if request := p.lastRequest(trace.Append); request != nil && index <= before {
		p.suspect(lowersCommit, request)
	}
	p.suspect(appliesUnordered, nil)
}

// appliedWrongly is for a command that is not committed at its index, or not yet.
func (p *past) appliedWrongly() {
	p.lookBackToService()
	// The entries of a single leader cannot conflict, so even committing too early would have applied the right command.
	if p.Symptom == rules.AppliedOtherCommand && p.hadOneLeader() {
		p.suspectMisplacing()
		return
	}
	index := p.wrong.Item.Index
	told := p.last(func(e *trace.Event) bool {
		return arrives(e, trace.Append) && e.Message.RPC.Commit >= index && !p.rejected(e.Message)
	})
	if request := p.lastRequest(trace.Append); request != nil {
		p.suspect(trustsCommit, request)
	}
	if told == nil {
		p.suspect(appliesEarly, nil)
	}
	// If the committed command is unknown, the other node may be the one that is wrong.
	eitherNode := p.Rule == rules.StateMachineSafety
	if eitherNode || p.hasLed() {
		p.suspect(matchFromOwnLog, nil)
		p.suspect(miscountsCopies, nil)
	}
	if p.Symptom == rules.AppliedUncommitted {
		return
	}
	p.suspectBadCopy()
	request := anyAppend(p.Trace)
	p.suspect(keepsConflicts, request)
	if eitherNode || reusesIndex(p.Trace) {
		p.suspect(rewritesEntry, nil)
	}
	if eitherNode {
		p.suspect(appliesOther, nil)
		p.suspect(storesTwice, request)
		p.suspect(trustsCommit, request)
	}
	// One of two leaders may have been elected without the other's entry.
	if p.hasLed() {
		p.suspect(describesLog, nil)
		p.suspectAnyRestart()
	}
}

// hadOneLeader reports whether all commands and appends before the violation are of the same term.
func (p *past) hadOneLeader() bool {
	terms := map[int]bool{}
	for i := range p.Events[:p.Seq] {
		if e := &p.Events[i]; e.Kind == trace.Proposed {
			terms[e.Item.Term] = true
		} else if sends(e, trace.Append) {
			terms[e.Message.RPC.Term] = true
		}
	}
	return len(terms) == 1
}

// suspectMisplacing suspects each step that can move a command to another index, on its way from the leader's log to any service.
func (p *past) suspectMisplacing() {
	if reusesIndex(p.Trace) {
		p.suspect(rewritesEntry, nil)
	}
	p.suspectBadCopy()
	p.suspect(appliesOther, nil)
	request := anyAppend(p.Trace)
	p.suspect(checksWrongly, request)
	p.suspect(storesTwice, request)
	p.suspect(describesLog, nil)
	p.suspect(rewritesEntry, nil)
	p.suspectAnyRestart()
}

// hasLed reports whether the node can have committed the entry itself. It may apply that after it has been deposed.
func (p *past) hasLed() bool {
	led := p.last(func(e *trace.Event) bool { return sends(e, trace.Append) })
	if led == nil {
		return false
	}
	told := p.last(func(e *trace.Event) bool {
		return e.Seq > led.Seq && arrives(e, trace.Append) && e.Message.RPC.Commit >= p.wrong.Item.Index && !p.rejected(e.Message)
	})
	return told == nil
}

func anyAppend(t *trace.Trace) *trace.Message {
	if i := slices.IndexFunc(t.Events, func(e trace.Event) bool { return arrives(&e, trace.Append) }); i >= 0 {
		return t.Events[i].Message
	}
	return nil
}

// reusesIndex reports whether a leader has accepted two commands for one index.
func reusesIndex(t *trace.Trace) bool {
	proposed := map[trace.Position]bool{}
	for i := range t.Events {
		if e := &t.Events[i]; e.Kind == trace.Proposed {
			if proposed[logShown(e)] {
				return true
			}
			proposed[logShown(e)] = true
		}
	}
	return false
}
