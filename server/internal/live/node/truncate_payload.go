package node

import (
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"

	"raftplay/core/event/record"
)

// Events include small commands and responses whole. Of large ones they include the first requests, with the beginnings of their
// values.
const (
	payloadBytesMax    = 4 << 10
	payloadRequestsMax = 8
	payloadPairsMax    = 8
)

// truncateRequest returns a command of that size as events include it.
func truncateRequest(req *raftcmdpb.RaftCommandRequest, bytes int) *raftcmdpb.RaftCommandRequest {
	if bytes <= payloadBytesMax {
		return req
	}
	out := &raftcmdpb.RaftCommandRequest{Header: req.GetHeader(), Status: req.GetStatus(), Admin: req.GetAdmin()}
	for _, r := range req.GetRequests()[:min(len(req.GetRequests()), payloadRequestsMax)] {
		if put := r.GetPut(); put != nil {
			r = &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{
				Key: put.GetKey(), Value: truncateValue(put.GetValue())}}}
		}
		out.Requests = append(out.Requests, r)
	}
	for _, c := range req.GetCompares()[:min(len(req.GetCompares()), payloadRequestsMax)] {
		if value, is := c.GetExpect().(*raftcmdpb.Compare_Value); is {
			c = &raftcmdpb.Compare{Key: c.GetKey(), Expect: &raftcmdpb.Compare_Value{Value: truncateValue(value.Value)}}
		}
		out.Compares = append(out.Compares, c)
	}
	return out
}

// truncateResponse returns a response as events include it.
func truncateResponse(resp *raftcmdpb.RaftCommandResponse) *raftcmdpb.RaftCommandResponse {
	if proto.Size(resp) <= payloadBytesMax {
		return resp
	}
	out := &raftcmdpb.RaftCommandResponse{Header: resp.GetHeader(), Status: resp.GetStatus(), Admin: resp.GetAdmin()}
	if failed := resp.GetCompareFailed(); failed != nil {
		out.CompareFailed = &raftcmdpb.CompareFailed{
			Position: failed.GetPosition(), Key: failed.GetKey(), Found: failed.GetFound(), Value: truncateValue(failed.GetValue())}
	}
	for _, r := range resp.GetResponses()[:min(len(resp.GetResponses()), payloadRequestsMax)] {
		out.Responses = append(out.Responses, truncateOne(r))
	}
	return out
}

func truncateOne(r *raftcmdpb.Response) *raftcmdpb.Response {
	switch r := r.GetResponse().(type) {
	case *raftcmdpb.Response_Get:
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Get{Get: &raftcmdpb.GetResponse{
			Found: r.Get.GetFound(), Value: truncateValue(r.Get.GetValue())}}}
	case *raftcmdpb.Response_Seek:
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Seek{Seek: &raftcmdpb.SeekResponse{
			Found: r.Seek.GetFound(), Key: r.Seek.GetKey(), Value: truncateValue(r.Seek.GetValue())}}}
	case *raftcmdpb.Response_Scan:
		pairs := r.Scan.GetPairs()
		scan := &raftcmdpb.ScanResponse{More: r.Scan.GetMore() || len(pairs) > payloadPairsMax}
		for _, p := range pairs[:min(len(pairs), payloadPairsMax)] {
			scan.Pairs = append(scan.Pairs, &raftcmdpb.Pair{Key: p.GetKey(), Value: truncateValue(p.GetValue())})
		}
		return &raftcmdpb.Response{Response: &raftcmdpb.Response_Scan{Scan: scan}}
	}
	return r
}

func truncateValue(value []byte) []byte { return value[:min(len(value), record.ValueBytesMax)] }
