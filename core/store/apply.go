package store

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Applying an entry adds its writes to the batch of the Ready that is being built, or in a live store of a later one (write_behind.go).
// The result depends only on the entry and the replicated state (keys, client sessions and region), so it is the same on every replica.

// applyCommitted applies what raft's Ready allows, until an entry destroys the peer.
func (p *peer) applyCommitted(rd *raft.Ready, ready *Ready) {
	entries := p.entriesToApply(rd)
	if len(entries) == 0 {
		return
	}
	p.log.beginApplying(rd.CommittedEntries)
	for _, e := range entries {
		p.s.loop.countRead(len(e.GetData()))
	}
	workBefore := p.workBytes()
	for i, e := range entries {
		cmd := p.decode(e)
		if !p.prepare(e, cmd.request) {
			p.postponeAfter(i, ready)
			break
		}
		p.apply(e, cmd, ready)
		if p.destroyed() {
			return
		}
		// Raft bounds the entries by their own size, but a small one can read or write much. The rest then waits for the next Ready.
		if p.exceedsApplyLimit(p.workBytes() - workBefore) {
			p.postponeAfter(i+1, ready)
			break
		}
	}
	if p.applied.index >= entries[0].GetIndex() {
		p.data.finishApplying(ready.Batch)
	}
}

// postponeAfter leaves the other committed entries to the next Ready, after this one has applied so many.
func (p *peer) postponeAfter(applied int, ready *Ready) {
	p.raft.takeBackAfter(p.applied.index)
	p.log.limitReadAhead(applied)
	ready.Full = true
}

// entryCommand is the command in an entry. request is nil if the entry has none, or one that isInvalid.
type entryCommand struct {
	request   *raftcmdpb.RaftCommandRequest
	isInvalid bool
}

func (p *peer) decode(e *raftpb.Entry) entryCommand {
	if e.GetType() == raftpb.EntryConfChangeV2 || len(e.GetData()) == 0 {
		return entryCommand{}
	}
	if req := p.proposals.requestOf(e); req != nil {
		return entryCommand{request: req}
	}
	req, err := p.cfg.CommandCache.decode(e)
	if err != nil {
		return entryCommand{isInvalid: true}
	}
	return entryCommand{request: req}
}

// prepare reports whether an entry can be applied now. One with seeks or scans may need several Readies first; see reading.go.
func (p *peer) prepare(e *raftpb.Entry, req *raftcmdpb.RaftCommandRequest) bool {
	if !walksOverKeys(req) || !p.needsResults(req, e) {
		return true
	}
	budget := &p.s.loop.touchBudget
	return *budget > 0 && p.machine.prepare(p.region, req, e.GetIndex(), budget)
}

// needsResults reports whether this peer executes an entry's requests. A read through the log matters only where its client waits.
func (p *peer) needsResults(req *raftcmdpb.RaftCommandRequest, e *raftpb.Entry) bool {
	return raftcmdpb.IsWrite(req) || p.proposals.requestOf(e) != nil
}

// entriesToApply returns only committed entries. Another leader may replace any other, and applying cannot be undone.
func (p *peer) entriesToApply(rd *raft.Ready) []*raftpb.Entry {
	return p.bugApplyBeforeCommit(rd.CommittedEntries)
}

// workBytes grows with all that applying an entry reads and writes.
func (p *peer) workBytes() int { return p.s.loop.workBytes() + p.data.heldBytes }

// exceedsApplyLimit takes a difference of workBytes. That can be negative, because writing what was held back drops overwritten pairs.
func (p *peer) exceedsApplyLimit(workBytes int) bool {
	return uint64(max(workBytes, 0)) >= p.cfg.Limits.ApplyBytesMax
}

// apply applies one entry, and completes its proposal if that waits on this store.
func (p *peer) apply(e *raftpb.Entry, cmd entryCommand, ready *Ready) {
	if e.GetIndex() != p.applied.index+1 {
		panic(fmt.Sprintf("region %d: entry %d applied after %d", p.region.GetId(), e.GetIndex(), p.applied.index))
	}
	p.applied.moveTo(e.GetIndex(), e.GetTerm())
	p.logSize.add(e)

	var resp *response
	var changes []KeyChange
	isConfChange := e.GetType() == raftpb.EntryConfChangeV2
	switch {
	case isConfChange:
		resp = p.confChanges.apply(e, ready)
	case len(e.GetData()) > 0: // a new leader's first entry is empty
		resp, changes = p.applyCommand(e, cmd, ready)
	}
	p.machine.forgetPrepared()
	p.observed.applied(e, resp, changes)
	p.completeProposals(e, resp)
	if isConfChange {
		p.confChanges.applyToSelf(e, ready)
	}
}

// applyCommand applies the command in an entry. It returns the response and, if there is an Observer, the changed keys.
func (p *peer) applyCommand(e *raftpb.Entry, cmd entryCommand, ready *Ready) (*response, []KeyChange) {
	p.s.commandsApplied++
	if cmd.isInvalid {
		// The same bytes fail on every replica, but protobuf's error texts differ between builds.
		return invalidRequest(fmt.Errorf("entry %d is not a valid command", e.GetIndex())), nil
	}
	req := cmd.request
	if req.GetAdmin().GetRequest() == nil {
		return p.applyRequests(req, e, ready.Batch)
	}
	p.data.writeThrough(ready.Batch)
	switch admin := req.GetAdmin().GetRequest().(type) {
	case *raftcmdpb.AdminRequest_Split:
		return p.applySplit(req, e, ready), nil
	case *raftcmdpb.AdminRequest_CompactLog:
		return p.compaction.apply(admin.CompactLog, e, ready.Batch), nil
	case *raftcmdpb.AdminRequest_ForgetSessions:
		p.sessions.forget(admin.ForgetSessions, ready.Batch)
		ready.MustSync = true // so that no start as version 0.4 applies the entry again, and ignores it
		return adminResponse(p.region.GetId(), e, nil), nil
	}
	return invalidRequest(fmt.Errorf("entry %d has a command that cannot be applied from the log", e.GetIndex())), nil
}

// applyRequests applies a command that reads and writes keys.
func (p *peer) applyRequests(req *raftcmdpb.RaftCommandRequest, e *raftpb.Entry, batch *engine.Batch) (*response, []KeyChange) {
	if resp := p.checkKeysInRegion(req); resp != nil {
		return resp, nil
	}
	appliesOnce := p.appliesOnce(req)
	if appliesOnce {
		if resp := p.sessions.responseBeforeApplying(req); resp != nil {
			return resp, nil
		}
	}
	resp, responses := newEntryResponse(p.region.GetId(), req.GetHeader(), e)
	var changes []KeyChange
	resp.CompareFailed = p.compareWhenApplied(req)
	if resp.CompareFailed == nil && p.needsResults(req, e) {
		resp.Responses, changes = p.machine.execute(p.region, req, e.GetIndex(), batch, responses)
	}
	p.s.loop.countRead(raftcmdpb.ResponseBytes(resp))
	if appliesOnce {
		p.sessions.record(req, resp, batch)
	}
	return resp, changes
}

// appliesOnce reports whether a command goes through its client's session. A retried write can be in the log twice.
func (p *peer) appliesOnce(req *raftcmdpb.RaftCommandRequest) bool {
	return hasSession(req) && !p.cfg.Bugs.Has(BugRetryAppliedAgain)
}

// compareWhenApplied checks a command's compares at its place in the log, where nothing can come between them and its writes.
func (p *peer) compareWhenApplied(req *raftcmdpb.RaftCommandRequest) *raftcmdpb.CompareFailed {
	if p.cfg.Bugs.Has(BugCompareAtPropose) {
		return nil
	}
	return p.machine.failedCompare(req.GetCompares())
}

// newEntryResponse returns the response to an entry's command, with room for the result of one request. Every store creates one for
// each command, so its parts are allocated together.
func newEntryResponse(regionID uint64, h *raftcmdpb.RequestHeader, e *raftpb.Entry) (*response, []*raftcmdpb.Response) {
	all := &struct {
		response  response
		header    raftcmdpb.ResponseHeader
		responses [1]*raftcmdpb.Response
	}{}
	all.header.Client, all.header.Sequence, all.header.RegionId = h.GetClient(), h.GetSequence(), regionID
	all.header.Term, all.header.Index, all.header.ReadMode = e.GetTerm(), e.GetIndex(), logRead
	all.response.Header = &all.header
	return &all.response, all.responses[:0]
}

// adminResponse returns the response to an applied admin command.
func adminResponse(regionID uint64, e *raftpb.Entry, done *raftcmdpb.AdminResponse) *response {
	resp, _ := newEntryResponse(regionID, nil, e)
	resp.Admin = done
	return resp
}

// putApplyState writes how far the peer has applied its log, together with all results up to there.
func (p *peer) putApplyState(batch *engine.Batch) {
	p.data.flush(batch)
	batch.Put(p.applied.key, encodeApplyState(p.applied.encodedRest, p.applied.index, p.sessions.sessionFloors))
}

// applyState says how far the replicated state has come. It is written in the same batch as that state, so after a crash both are
// at the same entry, and the entries after it are applied again.
type applyState struct {
	// index and term are those of the last applied entry. Entries are applied in order, each once, and only when committed, so
	// log.truncatedIndex <= index <= raft's commit index.
	index, term uint64
	key         []byte
	// encodedRest has those parts of the stored RaftApplyState that most entries do not change: the members, and where the log begins.
	// Whatever changes these calls refresh.
	encodedRest []byte
}

func (a *applyState) open(log *raftLog, index uint64) error {
	term, err := log.Term(index)
	if err != nil {
		return fmt.Errorf("region %d: term of applied entry %d: %w", log.regionID, index, err)
	}
	*a = applyState{index: index, term: term, key: raftKey(log.regionID, applySuffix)}
	a.refresh(log)
	return nil
}

func (a *applyState) moveTo(index, term uint64) { a.index, a.term = index, term }

func (a *applyState) refresh(log *raftLog) {
	state := newApplyState(log.confState, log.truncatedIndex, log.truncatedTerm)
	state.AppliedIndex = 0
	a.encodedRest = encode(state)
}
