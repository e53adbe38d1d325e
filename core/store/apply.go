package store

import (
	"bytes"
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// apply applies one committed entry: it adds the writes to the batch and completes the entry's proposal. The result depends
// only on the entry and the replicated state, so it is the same on every replica.
func (p *peer) apply(e *raftpb.Entry, ready *Ready) {
	if e.GetIndex() != p.applied+1 {
		panic(fmt.Sprintf("region %d: entry %d applied after %d", p.region.GetId(), e.GetIndex(), p.applied))
	}
	p.applied, p.appliedTerm = e.GetIndex(), e.GetTerm()
	done := AppliedEntry{RegionID: p.region.GetId(), Entry: e}
	var resp *response
	switch {
	case e.GetType() == raftpb.EntryConfChangeV2:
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
	if e.GetType() != raftpb.EntryConfChangeV2 {
		return
	}
	if p.member(p.id) == nil {
		p.removedBy = removalEntry{index: e.GetIndex(), term: e.GetTerm()}
		p.destroy(ready.Batch, "it applied its own removal from the region")
		return
	}
	p.afterStep()
}

// applyResult allocates an applied command's response and its parts together: every store creates one per
// command.
type applyResult struct {
	response  raftcmdpb.RaftCommandResponse
	header    raftcmdpb.ResponseHeader
	responses [1]*raftcmdpb.Response
}

func (p *peer) applyCommand(e *raftpb.Entry, ready *Ready) (*response, []KeyChange) {
	batch := ready.Batch
	req := p.proposedCommand(e)
	if req == nil {
		var err error
		if req, err = p.s.cfg.CommandCache.decode(e); err != nil {
			// The same bytes fail on every replica, but protobuf's error texts differ between builds.
			return invalidRequest(fmt.Errorf("entry %d is not a valid command", e.GetIndex())), nil
		}
	}
	switch admin := req.GetAdmin().GetRequest().(type) {
	case nil:
	case *raftcmdpb.AdminRequest_Split:
		return p.applySplit(req, e, ready), nil
	case *raftcmdpb.AdminRequest_CompactLog:
		return p.applyCompactLog(admin.CompactLog, e, ready), nil
	default:
		return invalidRequest(fmt.Errorf("entry %d has a command that cannot be applied from the log", e.GetIndex())), nil
	}
	if resp := p.s.checkKeysInRegion(req, p.region); resp != nil {
		return resp, nil
	}
	client, sequence := req.GetHeader().GetClient(), req.GetHeader().GetSequence()
	once := client != 0 && raftcmdpb.IsWrite(req) && !p.s.cfg.Bugs.Has(BugRetryAppliedAgain)
	if once {
		if resp := p.sessions.checkDuplicate(client, sequence); resp != nil {
			return resp, nil
		}
	}
	a := &applyResult{}
	changes := p.execute(req, e.GetIndex(), batch, a)
	a.header.Client, a.header.Sequence, a.header.RegionId = client, sequence, p.region.GetId()
	a.header.Term, a.header.Index, a.header.ReadMode = e.GetTerm(), e.GetIndex(), raftcmdpb.ReadMode_READ_MODE_LOG
	a.response.Header = &a.header
	if once {
		p.sessions.record(client, sequence, &a.response, batch)
	}
	return &a.response, changes
}

// proposedCommand returns the command of an entry that was proposed on this store, which saves decoding it; nil for other
// entries.
func (p *peer) proposedCommand(e *raftpb.Entry) *raftcmdpb.RaftCommandRequest {
	for i := range p.proposals[:p.indexedProposals] {
		if w := &p.proposals[i]; w.index >= e.GetIndex() {
			if w.index == e.GetIndex() && w.term == e.GetTerm() {
				return w.request
			}
			return nil
		}
	}
	return nil
}

// execute checks the compares, then executes the requests in order, each one seeing the writes of those before it.
func (p *peer) execute(req *raftcmdpb.RaftCommandRequest, index uint64, batch *engine.Batch, a *applyResult) []KeyChange {
	resp := &a.response
	overlay := p.s.overlay
	if !p.s.cfg.Bugs.Has(BugCompareAtPropose) {
		resp.CompareFailed = p.failedCompare(overlay, req.GetCompares())
	}
	if resp.CompareFailed != nil {
		return nil
	}
	if resp.Responses = a.responses[:0]; len(req.GetRequests()) > len(a.responses) {
		resp.Responses = make([]*raftcmdpb.Response, 0, len(req.GetRequests()))
	}
	var changes []KeyChange
	watched := p.s.cfg.Observer != nil
	// The response to a write is stored, and must be the same on stores of all versions. Its scans are short.
	var scanBytes *int
	if !raftcmdpb.IsWrite(req) {
		scanBytes = new(scanBytesMax)
	}
	for _, r := range req.GetRequests() {
		switch r := r.GetRequest().(type) {
		case *raftcmdpb.Request_Put:
			key, stored := encodePair(index, r.Put.GetKey(), r.Put.GetValue())
			overlay.Put(key, stored)
			p.size.bytesAdded += uint64(len(key) + len(stored))
			batch.Put(key, stored)
			if watched {
				changes = append(changes, KeyChange{Key: r.Put.GetKey(), Value: r.Put.GetValue()})
			}
			resp.Responses = append(resp.Responses, putResponse)
		case *raftcmdpb.Request_Delete:
			key := dataKey(r.Delete.GetKey())
			_, found := p.mustRead(overlay.Get(key))
			if found {
				overlay.Delete(key)
				batch.Delete(key)
				if watched {
					changes = append(changes, KeyChange{Key: r.Delete.GetKey(), Deleted: true})
				}
			}
			resp.Responses = append(resp.Responses, &raftcmdpb.Response{Response: &raftcmdpb.Response_Delete{
				Delete: &raftcmdpb.DeleteResponse{Found: found}}})
		default:
			resp.Responses = append(resp.Responses, p.executeRead(overlay, r, scanBytes))
		}
	}
	return changes
}

// failedCompare returns the first compare that does not hold, or nil.
func (p *peer) failedCompare(reader engine.Reader, compares []*raftcmdpb.Compare) *raftcmdpb.CompareFailed {
	for i, c := range compares {
		stored, found := p.mustRead(reader.Get(dataKey(c.GetKey())))
		var value []byte
		if found {
			_, value = decodeValue(stored)
		}
		holds := !found
		if want, isValue := c.GetExpect().(*raftcmdpb.Compare_Value); isValue {
			holds = found && bytes.Equal(value, want.Value)
		}
		if !holds {
			return &raftcmdpb.CompareFailed{Position: uint32(i), Key: c.GetKey(), Found: found, Value: value}
		}
	}
	return nil
}

// must panics if the engine cannot be read: continuing would let replicas diverge.
func (p *peer) must(err error) {
	if err != nil {
		panic(fmt.Sprintf("region %d: read the engine: %v", p.region.GetId(), err))
	}
}

func (p *peer) mustRead(value []byte, found bool, err error) ([]byte, bool) {
	p.must(err)
	return value, found
}

// completeProposals responds to the proposals whose place in the log is decided by an applied entry.
func (p *peer) completeProposals(e *raftpb.Entry, resp *response) {
	for p.indexedProposals > 0 && p.proposals[0].index <= e.GetIndex() {
		waiting := p.proposals[0]
		p.proposals = p.proposals[1:]
		p.indexedProposals--
		p.proposalBytes -= waiting.sizeBytes
		if waiting.isConfChange() {
			p.pendingConfChange = false
		}
		if waiting.index == e.GetIndex() && waiting.term == e.GetTerm() {
			p.s.queueResponse(waiting.request, waiting.callback, resp)
		} else {
			p.s.queueResponse(waiting.request, waiting.callback, staleCommand())
		}
	}
}

// failPending responds to all pending commands with an error. Proposals are in the log and may still be applied under
// another leader.
func (p *peer) failPending(with func(errorpb.Outcome) *response) {
	for _, waiting := range p.proposals {
		p.s.queueResponse(waiting.request, waiting.callback, with(mayApply))
	}
	if p.s.cfg.Bugs.Has(BugCallbackTwice) {
		p.proposals = p.proposals[:p.indexedProposals]
	} else {
		p.proposals, p.indexedProposals = nil, 0
	}
	p.proposalBytes = 0
	if p.deferredConfChange != nil {
		p.s.queueResponse(p.deferredConfChange.request, p.deferredConfChange.callback, with(notApplied))
	}
	p.pendingConfChange, p.deferredConfChange = false, nil
	for _, waiting := range p.pendingReads {
		p.s.queueResponse(waiting.request, waiting.callback, with(notApplied))
	}
	for _, waiting := range p.queuedReads {
		p.s.queueResponse(waiting.request, waiting.callback, with(notApplied))
	}
	p.pendingReads, p.queuedReads = nil, nil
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

func decodeCommand(data []byte) (*raftcmdpb.RaftCommandRequest, error) {
	request := &raftcmdpb.RaftCommandRequest{}
	return request, proto.Unmarshal(data, request)
}
