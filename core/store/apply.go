package store

import (
	"fmt"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// Applying an entry adds its writes to the batch of the Ready that is being built, or in a live store of a later one (write_behind.go).
// The result depends only on the entry and the replicated state (keys, client sessions and region), so it is the same on every replica.

// applyState says how far the replicated state has come. It is written in the same batch as that state, so after a crash both are
// at the same entry, and the entries after it are applied again.
type applyState struct {
	// index and term are those of the last applied entry. Entries are applied in order, each once, and only when committed, so
	// log.truncatedIndex <= index <= raft's commit index.
	index, term uint64
	key         []byte
	// encodedRest has those parts of the stored RaftApplyState that most entries do not change: configuration and truncation.
	// Whatever changes these calls refreshApplyState.
	encodedRest []byte
}

func (p *peer) openApplyState(stored *raftserverpb.RaftApplyState) (err error) {
	regionID := p.region.GetId()
	p.applied = applyState{index: stored.GetAppliedIndex(), key: raftKey(regionID, applySuffix)}
	if p.applied.term, err = p.log.Term(p.applied.index); err != nil {
		return fmt.Errorf("region %d: term of applied entry %d: %w", regionID, p.applied.index, err)
	}
	p.refreshApplyState()
	return p.openSessions(stored.GetClientFloor())
}

func (a *applyState) moveTo(index, term uint64) { a.index, a.term = index, term }

func (p *peer) refreshApplyState() {
	state := newApplyState(p.log.confState, p.log.truncatedIndex, p.log.truncatedTerm)
	state.AppliedIndex = 0
	p.applied.encodedRest = encode(state)
}

func (p *peer) putApplyState(batch *engine.Batch) {
	p.flushResults(batch)
	batch.Put(p.applied.key, encodeApplyState(p.applied.encodedRest, p.applied.index, p.sessions.floor))
}

// applyCommitted applies what raft's Ready allows, until an entry destroys the peer. Raft bounds the entries by their own
// size, but a small one can read or write much. So this may leave some of them for the next Ready.
func (p *peer) applyCommitted(rd *raft.Ready, ready *Ready) {
	entries := p.entriesToApply(rd)
	if len(entries) == 0 {
		return
	}
	p.log.applying = rd.CommittedEntries
	p.log.readAhead = 0
	for _, e := range entries {
		p.s.round.countRead(len(e.GetData()))
	}
	workBefore := p.workBytes()
	for i, e := range entries {
		if p.apply(e, ready); p.destroyed() {
			return
		}
		work := uint64(max(p.workBytes()-workBefore, 0)) // writing what was held back drops overwritten pairs
		if work >= p.s.cfg.Limits.ApplyBytesMax && p.s.boundsReady() {
			p.log.readAhead = max(2*uint64(i+1), readAheadMin)
			p.internals.takeBackAfter(e.GetIndex())
			ready.Full = true
			break
		}
	}
	p.finishApplying(ready.Batch)
}

// workBytes grows with all that applying an entry reads and writes.
func (p *peer) workBytes() int { return p.s.round.workBytes() + p.behind.bytes }

// entriesToApply returns only committed entries. Another leader may replace any other, and applying cannot be undone.
func (p *peer) entriesToApply(rd *raft.Ready) []*raftpb.Entry {
	return p.bugApplyBeforeCommit(rd.CommittedEntries)
}

// apply applies one entry, and completes its proposal if that waits on this store.
func (p *peer) apply(e *raftpb.Entry, ready *Ready) {
	if e.GetIndex() != p.applied.index+1 {
		panic(fmt.Sprintf("region %d: entry %d applied after %d", p.region.GetId(), e.GetIndex(), p.applied.index))
	}
	p.applied.moveTo(e.GetIndex(), e.GetTerm())
	p.countApplied(len(e.GetData()))
	done := AppliedEntry{RegionID: p.region.GetId(), Entry: e}
	var resp *response
	switch {
	case e.GetType() == raftpb.EntryConfChangeV2:
		p.writeThrough(ready.Batch)
		resp = p.applyConfChange(e, ready)
	case len(e.GetData()) > 0:
		p.s.commandsApplied++
		resp, done.Changes = p.applyCommand(e, ready)
	}
	if p.s.cfg.Observer != nil {
		done.RefusalReason = refusalReason(resp)
		p.s.cfg.Observer.Applied(done)
	}
	p.completeProposals(e, resp)
	if e.GetType() == raftpb.EntryConfChangeV2 {
		p.afterConfChange(e, ready)
	}
}

func (p *peer) applyCommand(e *raftpb.Entry, ready *Ready) (*response, []KeyChange) {
	req := p.proposals.requestOf(e)
	if req == nil {
		var err error
		if req, err = p.s.cfg.CommandCache.decode(e); err != nil {
			// The same bytes fail on every replica, but protobuf's error texts differ between builds.
			return invalidRequest(fmt.Errorf("entry %d is not a valid command", e.GetIndex())), nil
		}
	}
	if req.GetAdmin().GetRequest() == nil {
		return p.applyRequests(req, e, ready.Batch)
	}
	p.writeThrough(ready.Batch)
	switch admin := req.GetAdmin().GetRequest().(type) {
	case *raftcmdpb.AdminRequest_Split:
		return p.applySplit(req, e, ready), nil
	case *raftcmdpb.AdminRequest_CompactLog:
		return p.applyCompactLog(admin.CompactLog, e, ready), nil
	}
	return invalidRequest(fmt.Errorf("entry %d has a command that cannot be applied from the log", e.GetIndex())), nil
}

// applyRequests applies a command that reads and writes keys.
func (p *peer) applyRequests(req *raftcmdpb.RaftCommandRequest, e *raftpb.Entry, batch *engine.Batch) (*response, []KeyChange) {
	if resp := p.checkKeysInRegion(req); resp != nil {
		return resp, nil
	}
	h, once := req.GetHeader(), p.appliesOnce(req)
	if once {
		readBefore := p.s.readBytes
		if resp := p.checkDuplicate(req); resp != nil {
			p.s.round.countRead(p.s.readBytes - readBefore)
			return resp, nil
		}
	}
	a := &applyResult{}
	a.header.Client, a.header.Sequence, a.header.RegionId = h.GetClient(), h.GetSequence(), p.region.GetId()
	a.header.Term, a.header.Index, a.header.ReadMode = e.GetTerm(), e.GetIndex(), logRead
	resp := &a.response
	resp.Header = &a.header
	var changes []KeyChange
	resp.CompareFailed = p.compareWhenApplied(req)
	// A read through the log matters only where its client waits.
	if resp.CompareFailed == nil && (raftcmdpb.IsWrite(req) || p.proposals.requestOf(e) != nil) {
		resp.Responses, changes = p.execute(req, e.GetIndex(), batch, a.responses[:0])
	}
	p.s.round.countRead(raftcmdpb.ResponseBytes(resp))
	if once {
		p.recordResponse(h, resp, batch)
	}
	return resp, changes
}

// appliesOnce reports whether a command goes through its client's session. A retried write can be in the log twice.
func (p *peer) appliesOnce(req *raftcmdpb.RaftCommandRequest) bool {
	return hasSession(req) && !p.has(BugRetryAppliedAgain)
}

// compareWhenApplied checks a command's compares at its place in the log, where nothing can come between them and its writes.
func (p *peer) compareWhenApplied(req *raftcmdpb.RaftCommandRequest) *raftcmdpb.CompareFailed {
	if p.has(BugCompareAtPropose) {
		return nil
	}
	return p.failedCompare(req.GetCompares())
}

// applyResult allocates an applied command's response and its parts together: every store creates one per
// command.
type applyResult struct {
	response  raftcmdpb.RaftCommandResponse
	header    raftcmdpb.ResponseHeader
	responses [1]*raftcmdpb.Response
}

// adminResponse returns the response to an applied admin command.
func (p *peer) adminResponse(e *raftpb.Entry, done *raftcmdpb.AdminResponse) *response {
	return &response{
		Header: &raftcmdpb.ResponseHeader{RegionId: p.region.GetId(), Term: e.GetTerm(), Index: e.GetIndex(), ReadMode: logRead},
		Admin:  done,
	}
}

// CommandCache holds the commands decoded last, so that stores in one process, whose messages share the data of entries,
// decode each entry once. Commands are added by the first follower, never by their proposer, so followers always apply what
// the entry contains. Stores that share a cache must run in one goroutine. The zero CommandCache is ready to use; nil caches nothing.
type CommandCache struct{ slots [64]cachedCommand }

type cachedCommand struct {
	// data is the entry's data. It matches only if it is the same slice, not just equal.
	data    []byte
	request *raftcmdpb.RaftCommandRequest
}

// cachedCommandBytesMax is the size of the longest command that is cached.
const cachedCommandBytesMax = 4 << 10

func (c *CommandCache) decode(e *raftpb.Entry) (*raftcmdpb.RaftCommandRequest, error) {
	data := e.GetData()
	if c == nil || len(data) == 0 || len(data) > cachedCommandBytesMax {
		return decodeCommand(data)
	}
	slot := &c.slots[e.GetIndex()%uint64(len(c.slots))]
	if len(slot.data) == len(data) && &slot.data[0] == &data[0] {
		return slot.request, nil
	}
	request, err := decodeCommand(data)
	if err == nil {
		*slot = cachedCommand{data: data, request: request}
	}
	return request, err
}
