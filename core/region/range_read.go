package region

import (
	"bytes"
	"slices"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
)

// RangeRead continues a seek or scan from region to region, because a store answers only for one. Its client sends the request
// of Next to the region that Holds reports, and passes the response to Add until that reports the end. Each response is
// consistent; all of them together are not a snapshot.
type RangeRead struct {
	// KeyBytesMax is the length of the longest key that the stores accept. NewRangeRead sets the
	// default.
	KeyBytesMax int

	seek    *raftcmdpb.SeekRequest // or
	scan    *raftcmdpb.ScanRequest
	pageMax int

	start, end []byte // what is left of the range; an empty end is after all keys
	pairs      []*raftcmdpb.Pair
	more       bool
	parts      int
	header     *raftcmdpb.ResponseHeader
}

// NewRangeRead returns the read of a command that consists of one seek or scan, or nil for other commands: they are atomic, and
// so they stay in one region. A command that names a region also stays there. One request of the read returns at most pageMax
// pairs.
func NewRangeRead(command *raftcmdpb.RaftCommandRequest, pageMax int) *RangeRead {
	if len(command.GetRequests()) != 1 || len(command.GetCompares()) > 0 || command.GetHeader().GetRegionId() != 0 {
		return nil
	}
	seek, scan := command.GetRequests()[0].GetSeek(), command.GetRequests()[0].GetScan()
	if seek == nil && scan == nil {
		return nil
	}
	return &RangeRead{
		KeyBytesMax: sizes.KeyBytesMax,

		seek: seek, scan: scan, pageMax: pageMax, header: &raftcmdpb.ResponseHeader{},
		start: slices.Concat(seek.GetKey(), scan.GetStartKey()), end: scan.GetEndKey(),
	}
}

// Reverse reports whether the read continues before End, and not at Start.
func (r *RangeRead) Reverse() bool { return r.scan.GetReverse() }

// Start returns the first key that is still to be read.
func (r *RangeRead) Start() []byte { return r.start }

// End returns the end of what is still to be read. It does not belong to it; an empty end is after all keys.
func (r *RangeRead) End() []byte { return r.end }

// Holds reports whether the next request is for a region.
func (r *RangeRead) Holds(region *metapb.Region) bool {
	switch {
	case !r.Reverse():
		return Contains(region, r.start)
	case len(r.end) == 0:
		return len(region.GetEndKey()) == 0
	}
	return bytes.Compare(region.GetStartKey(), r.end) < 0 && (len(region.GetEndKey()) == 0 || bytes.Compare(r.end, region.GetEndKey()) <= 0)
}

// Next returns the next request, for the region that holds it.
func (r *RangeRead) Next(region *metapb.Region) *raftcmdpb.Request {
	if r.seek != nil {
		return &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: r.start}}}
	}
	start := r.start
	if r.Reverse() && bytes.Compare(start, region.GetStartKey()) < 0 {
		start = region.GetStartKey()
	}
	// When the limit is reached at the end of a region, one more pair shows that there are more.
	limit := min(r.pageMax, max(1, int(r.scan.GetLimit())-len(r.pairs)))
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{
		StartKey: start, EndKey: r.end, Limit: uint32(limit), Reverse: r.Reverse()}}}
}

// Add adds the response to the last request and the region that gave it. It reports whether the read is complete.
func (r *RangeRead) Add(response *raftcmdpb.RaftCommandResponse, region *metapb.Region) (complete bool) {
	r.parts++
	h := response.GetHeader()
	// The modes are in the order of what they promise, apart from reads through the log, which are not mixed with others.
	r.header.ReadMode = max(r.header.ReadMode, h.GetReadMode())
	r.header.SoleVoter = h.GetSoleVoter() && (r.parts == 1 || r.header.SoleVoter)
	r.header.Term, r.header.Index = h.GetTerm(), h.GetIndex()
	var part *raftcmdpb.Response
	if len(response.GetResponses()) > 0 {
		part = response.GetResponses()[0]
	}
	if seek := part.GetSeek(); seek.GetFound() {
		r.pairs = []*raftcmdpb.Pair{{Key: seek.GetKey(), Value: seek.GetValue()}}
		return true
	}
	pairs, limit := part.GetScan().GetPairs(), int(r.scan.GetLimit())
	fit := min(len(pairs), limit-len(r.pairs))
	if r.seek == nil {
		r.pairs = append(r.pairs, pairs[:fit]...)
		if r.more = len(pairs) > fit || part.GetScan().GetMore() && len(r.pairs) == limit; r.more {
			return true
		}
	}
	switch {
	case part.GetScan().GetMore() && len(pairs) > 0 && r.Reverse():
		r.end = pairs[len(pairs)-1].GetKey()
	case part.GetScan().GetMore() && len(pairs) > 0:
		r.start = keyAfter(pairs[len(pairs)-1].GetKey(), r.KeyBytesMax)
	case r.Reverse():
		r.end = region.GetStartKey()
		return len(r.end) == 0 || bytes.Compare(r.end, r.start) <= 0
	default:
		r.start = region.GetEndKey()
		return len(r.start) == 0 || len(r.end) > 0 && bytes.Compare(r.start, r.end) >= 0
	}
	return false
}

// Response returns the response to the whole read. Its header names no region, because it covers all of them, and has a term and
// an index only if one request was enough.
func (r *RangeRead) Response() *raftcmdpb.RaftCommandResponse {
	header := &raftcmdpb.ResponseHeader{ReadMode: r.header.GetReadMode(), SoleVoter: r.header.GetSoleVoter()}
	if r.parts == 1 {
		header.Term, header.Index = r.header.GetTerm(), r.header.GetIndex()
	}
	all := &raftcmdpb.Response{Response: &raftcmdpb.Response_Scan{Scan: &raftcmdpb.ScanResponse{Pairs: r.pairs, More: r.more}}}
	if r.seek != nil {
		found := &raftcmdpb.SeekResponse{}
		if len(r.pairs) > 0 {
			found.Found, found.Key, found.Value = true, r.pairs[0].GetKey(), r.pairs[0].GetValue()
		}
		all = &raftcmdpb.Response{Response: &raftcmdpb.Response_Seek{Seek: found}}
	}
	return &raftcmdpb.RaftCommandResponse{Header: header, Responses: []*raftcmdpb.Response{all}}
}

// KeyAfter returns the next key that a store accepts, or nil if there is none. A scan that has more
// pairs continues there. Appending a zero byte is not enough, because the key may become too long.
func KeyAfter(key []byte) []byte { return keyAfter(key, sizes.KeyBytesMax) }

func keyAfter(key []byte, keyBytesMax int) []byte {
	if len(key) >= keyBytesMax {
		return prefixEnd(key)
	}
	return slices.Concat(key, []byte{0})
}

// prefixEnd returns the first key after all that begin with a prefix, or nil if there is none.
func prefixEnd(prefix []byte) []byte {
	for i, b := range slices.Backward(prefix) {
		if b < 0xff {
			return slices.Concat(prefix[:i], []byte{b + 1})
		}
	}
	return nil
}
