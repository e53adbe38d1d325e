package store

import (
	"fmt"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftplay/core/engine"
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

func (p *peer) putApplyState(batch *engine.Batch) {
	batch.Put(p.applyStateKey, encodeApplyState(p.applyStatePrefix, p.applied, p.sessions.floor))
}

func (p *peer) encodeApplyStatePrefix() []byte {
	state := newApplyState(p.log.confState, p.log.truncatedIndex, p.log.truncatedTerm)
	state.AppliedIndex = 0
	return encode(state)
}
