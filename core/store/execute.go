package store

import (
	"bytes"
	"slices"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// This file is the state machine: gets, seeks, scans, puts, deletes and compares on the keys of one region. It reads through the
// overlay, and so sees all that is applied, including what has not been written yet.

// execute executes a command's requests in order, each one seeing the writes of those before it, and appends their responses.
func (p *peer) execute(req *raftcmdpb.RaftCommandRequest, index uint64, batch *engine.Batch, responses []*raftcmdpb.Response) ([]*raftcmdpb.Response, []KeyChange) {
	responses = slices.Grow(responses, len(req.GetRequests()))
	var changes []KeyChange
	watched := p.s.cfg.Observer != nil
	// The response to a write is stored, and must be the same on stores of all versions. Its scans are short.
	var scanBytes *int
	if !raftcmdpb.IsWrite(req) {
		scanBytes = new(p.s.cfg.Limits.ScanBytesMax)
	}
	for _, r := range req.GetRequests() {
		switch r := r.GetRequest().(type) {
		case *raftcmdpb.Request_Put:
			key, stored := encodePair(index, r.Put.GetKey(), r.Put.GetValue())
			p.size.add(len(key) + len(stored))
			p.writeResult(batch, key, stored)
			if watched {
				changes = append(changes, KeyChange{Key: r.Put.GetKey(), Value: r.Put.GetValue()})
			}
			responses = append(responses, putResponse)
		case *raftcmdpb.Request_Delete:
			key := dataKey(r.Delete.GetKey())
			_, found := p.mustRead(p.behind.overlay.Get(key))
			if found {
				p.writeResult(batch, key, nil)
				if watched {
					changes = append(changes, KeyChange{Key: r.Delete.GetKey(), Deleted: true})
				}
			}
			responses = append(responses, &raftcmdpb.Response{Response: &raftcmdpb.Response_Delete{
				Delete: &raftcmdpb.DeleteResponse{Found: found}}})
		default:
			responses = append(responses, p.executeRead(r, scanBytes))
		}
	}
	return responses, changes
}

// valueOf returns the value of a user's key.
func (p *peer) valueOf(key []byte) (value []byte, found bool) {
	stored, found := p.mustRead(p.behind.overlay.Get(dataKey(key)))
	if found {
		_, value = decodeValue(stored)
	}
	return value, found
}

// failedCompare returns the first compare that does not hold, or nil.
func (p *peer) failedCompare(compares []*raftcmdpb.Compare) *raftcmdpb.CompareFailed {
	for i, c := range compares {
		value, found := p.valueOf(c.GetKey())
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

// executeRead executes one get, seek or scan; r is the oneof of a raftcmdpb.Request. A scan ends once scanBytes is used up,
// but returns at least one pair. If scanBytes is nil, only the scan's own limit counts.
func (p *peer) executeRead(r any, scanBytes *int) *raftcmdpb.Response {
	switch r := r.(type) {
	case *raftcmdpb.Request_Get:
		resp := &raftcmdpb.GetResponse{}
		resp.Value, resp.Found = p.valueOf(r.Get.GetKey())
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Get{Get: resp}}
	case *raftcmdpb.Request_Seek:
		resp := &raftcmdpb.SeekResponse{}
		p.scan(p.behind.overlay.Ascend, r.Seek.GetKey(), nil, func(key, value []byte) bool {
			resp.Found, resp.Key, resp.Value = true, key, value
			return false
		})
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Seek{Seek: resp}}
	case *raftcmdpb.Request_Scan:
		resp := &raftcmdpb.ScanResponse{}
		walk := p.behind.overlay.Ascend
		if r.Scan.GetReverse() {
			walk = p.behind.overlay.Descend
		}
		p.scan(walk, r.Scan.GetStartKey(), r.Scan.GetEndKey(), func(key, value []byte) bool {
			if len(resp.Pairs) == int(r.Scan.GetLimit()) || scanBytes != nil && *scanBytes <= 0 && len(resp.Pairs) > 0 {
				resp.More = true
				return false
			}
			resp.Pairs = append(resp.Pairs, &raftcmdpb.Pair{Key: key, Value: value})
			if scanBytes != nil {
				*scanBytes -= len(key) + len(value)
			}
			return true
		})
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Scan{Scan: resp}}
	}
	return &raftcmdpb.Response{}
}

// iterateFunc is an engine's Ascend or Descend.
type iterateFunc = func(from, to []byte, visit func(key, value []byte) bool) error

// scan visits the user pairs in [start, end) that belong to the region, without their revisions.
func (p *peer) scan(walk iterateFunc, start, end []byte, visit func(key, value []byte) bool) {
	if regionEnd := p.region.GetEndKey(); len(regionEnd) > 0 && (len(end) == 0 || string(end) > string(regionEnd)) {
		end = regionEnd
	}
	from, to := dataBounds(start, end)
	err := walk(from, to, func(key, stored []byte) bool {
		_, value := decodeValue(stored)
		return visit(key[1:], value)
	})
	p.must(err)
}
