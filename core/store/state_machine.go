package store

import (
	"bytes"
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
}

// execute executes the requests of the entry at an index in order, each one seeing the writes of those before it, and appends
// their responses.
func (m *stateMachine) execute(
	r *metapb.Region, req *raftcmdpb.RaftCommandRequest, index uint64, batch *engine.Batch, responses []*raftcmdpb.Response,
) ([]*raftcmdpb.Response, []KeyChange) {
	responses = slices.Grow(responses, len(req.GetRequests()))
	var changes []KeyChange
	isObserved := m.cfg.Observer != nil
	// The response to a write is stored in its session, so it must not depend on a limit that stores may set differently.
	var scanBytes *int
	if !raftcmdpb.IsWrite(req) {
		scanBytes = new(m.cfg.Limits.ScanBytesMax)
	}
	for _, request := range req.GetRequests() {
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
			responses = append(responses, m.read(r, request, scanBytes))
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
	stored, found := mustGet(m.data.overlay, dataKey(key))
	if found {
		_, value = decodeValue(stored)
	}
	return value, found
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

// read executes one get, seek or scan.
func (m *stateMachine) read(r *metapb.Region, request *raftcmdpb.Request, scanBytes *int) *raftcmdpb.Response {
	switch kind := request.GetRequest().(type) {
	case *raftcmdpb.Request_Get:
		resp := &raftcmdpb.GetResponse{}
		resp.Value, resp.Found = m.get(kind.Get.GetKey())
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Get{Get: resp}}
	case *raftcmdpb.Request_Seek:
		resp := &raftcmdpb.SeekResponse{}
		visitPairs(m.data.overlay.Ascend, r, kind.Seek.GetKey(), nil, func(key, value []byte) bool {
			resp.Found, resp.Key, resp.Value = true, key, value
			return false
		})
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Seek{Seek: resp}}
	case *raftcmdpb.Request_Scan:
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Scan{Scan: m.scan(r, kind.Scan, scanBytes)}}
	}
	return &raftcmdpb.Response{}
}

// scan ends once scanBytes is used up, but returns at least one pair. If scanBytes is nil, only the scan's own limit counts.
func (m *stateMachine) scan(r *metapb.Region, req *raftcmdpb.ScanRequest, scanBytes *int) *raftcmdpb.ScanResponse {
	resp := &raftcmdpb.ScanResponse{}
	walk := m.data.overlay.Ascend
	if req.GetReverse() {
		walk = m.data.overlay.Descend
	}
	visitPairs(walk, r, req.GetStartKey(), req.GetEndKey(), func(key, value []byte) bool {
		isOutOfBytes := scanBytes != nil && *scanBytes <= 0 && len(resp.Pairs) > 0
		if len(resp.Pairs) == int(req.GetLimit()) || isOutOfBytes {
			resp.More = true
			return false
		}
		resp.Pairs = append(resp.Pairs, &raftcmdpb.Pair{Key: key, Value: value})
		if scanBytes != nil {
			*scanBytes -= len(key) + len(value)
		}
		return true
	})
	return resp
}

// iterateFunc is an engine's Ascend or Descend.
type iterateFunc = func(from, to []byte, visit func(key, value []byte) bool) error

// visitPairs visits the user pairs in [start, end) that belong to a region, without their revisions.
func visitPairs(walk iterateFunc, r *metapb.Region, start, end []byte, visit func(key, value []byte) bool) {
	if regionEnd := r.GetEndKey(); len(regionEnd) > 0 && (len(end) == 0 || string(end) > string(regionEnd)) {
		end = regionEnd
	}
	from, to := dataBounds(start, end)
	mustRead(walk(from, to, func(key, stored []byte) bool {
		_, value := decodeValue(stored)
		return visit(key[1:], value)
	}))
}
