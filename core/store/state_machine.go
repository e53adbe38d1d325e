package store

import (
	"bytes"
	"math"
	"slices"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// stateMachine executes gets, seeks, scans, puts, deletes and compares on the keys of one region. It knows nothing of raft. It sees
// all that is applied, including what has not reached the engine yet.
type stateMachine struct {
	cfg *Config
	// data takes its writes, and shows the keys as they are after them.
	data *writeBehind
	size *regionSize
	// prepared has what the entry with the index preparedIndex reads, if that has seeks or scans. Otherwise it is nil.
	prepared      *reading
	preparedIndex uint64
}

// prepare executes the seeks and scans of the entry that is applied next, and reports whether they are done. If not, the next call goes
// on with them. The keys stay the same meanwhile, because only entries change them, and a snapshot, which also skips this entry.
func (m *stateMachine) prepare(r *metapb.Region, req *raftcmdpb.RaftCommandRequest, index uint64, budget *int) (done bool) {
	if m.prepared == nil || m.preparedIndex != index {
		m.prepared, m.preparedIndex = new(newReading(r, req, &m.cfg.Limits)), index
	}
	return m.prepared.step(m.data.overlay, budget)
}

// forgetPrepared follows each entry that is applied.
func (m *stateMachine) forgetPrepared() { m.prepared = nil }

// execute executes the requests of the entry at an index in order, each one seeing the writes of those before it, and appends
// their responses.
func (m *stateMachine) execute(
	r *metapb.Region, req *raftcmdpb.RaftCommandRequest, index uint64, batch *engine.Batch, responses []*raftcmdpb.Response,
) ([]*raftcmdpb.Response, []KeyChange) {
	responses = slices.Grow(responses, len(req.GetRequests()))
	var changes []KeyChange
	isObserved, walks := m.cfg.Observer != nil, walksOverKeys(req)
	if walks {
		m.prepare(r, req, index, new(math.MaxInt)) // which has nothing left to do, except in a repair
	}
	for i, request := range req.GetRequests() {
		switch kind := request.GetRequest().(type) {
		case *raftcmdpb.Request_Put:
			m.put(kind.Put, index, batch)
			responses = append(responses, putResponse)
			if isObserved {
				changes = append(changes, KeyChange{Key: kind.Put.GetKey(), Value: kind.Put.GetValue()})
			}
		case *raftcmdpb.Request_Delete:
			deleted := m.delete(kind.Delete, batch)
			responses = append(responses, &raftcmdpb.Response{Response: &raftcmdpb.Response_Delete{Delete: deleted}})
			if isObserved && deleted.Found {
				changes = append(changes, KeyChange{Key: kind.Delete.GetKey(), Deleted: true})
			}
		default:
			if walks {
				responses = append(responses, m.prepared.responses[i])
			} else {
				responses = append(responses, getResponse(m.data.overlay, request.GetGet()))
			}
		}
	}
	return responses, changes
}

// put stores a value together with the index of its entry, which is called its revision.
func (m *stateMachine) put(req *raftcmdpb.PutRequest, index uint64, batch *engine.Batch) {
	key, stored := encodePair(index, req.GetKey(), req.GetValue())
	m.size.add(len(key) + len(stored))
	m.data.write(batch, key, stored)
}

func (m *stateMachine) delete(req *raftcmdpb.DeleteRequest, batch *engine.Batch) *raftcmdpb.DeleteResponse {
	key := dataKey(req.GetKey())
	_, found := mustGet(m.data.overlay, key)
	if found {
		m.data.write(batch, key, nil)
	}
	return &raftcmdpb.DeleteResponse{Found: found}
}

// get returns the value of a user's key.
func (m *stateMachine) get(key []byte) (value []byte, found bool) {
	return getValue(m.data.overlay, key)
}

func getValue(pairs engine.Reader, key []byte) (value []byte, found bool) {
	stored, found := mustGet(pairs, dataKey(key))
	if found {
		_, value = decodeValue(stored)
	}
	return value, found
}

// getResponse executes a get. A request of an unknown kind, for which req is nil, has an empty response.
func getResponse(pairs engine.Reader, req *raftcmdpb.GetRequest) *raftcmdpb.Response {
	if req == nil {
		return &raftcmdpb.Response{}
	}
	resp := &raftcmdpb.GetResponse{}
	resp.Value, resp.Found = getValue(pairs, req.GetKey())
	return &raftcmdpb.Response{Response: &raftcmdpb.Response_Get{Get: resp}}
}

// failedCompare returns the first compare that does not hold, or nil.
func (m *stateMachine) failedCompare(compares []*raftcmdpb.Compare) *raftcmdpb.CompareFailed {
	for i, c := range compares {
		value, found := m.get(c.GetKey())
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
