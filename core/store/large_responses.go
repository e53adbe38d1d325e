package store

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// A write of a few bytes can have a response of megabytes, and splits and snapshots carry all
// sessions. So a session above SessionBytesMax keeps the outcome and a digest, but not what the
// command has read. A retry then gets the first of these that exists:
//
//  1. The response from this store's memory. Every replica has it for a while.
//  2. What the command reads now, if that has the same digest.
//  3. The error ResponseNotKept, which says whether the command was applied.
//
// That error is part of the record, so a store of an earlier version answers with it, too. Whether
// a command is applied depends on none of this.

// recentResponses has the latest responses that were too large for their sessions.
type recentResponses struct {
	kept  []recentResponse // oldest first
	bytes int
	ticks int
}

type recentResponse struct {
	digest  []byte
	body    *response // without a header
	bytes   int
	addedAt int // in ticks
}

// recentResponseTimeouts is the number of election timeouts after which a retry is unlikely.
const recentResponseTimeouts = 40

func (r *recentResponses) find(digest []byte) int {
	return slices.IndexFunc(r.kept, func(kept recentResponse) bool { return bytes.Equal(kept.digest, digest) })
}

// add keeps equal responses once, such as those of many compares that fail on one value.
func (r *recentResponses) add(digest []byte, body *response, bytesMax int) {
	if at := r.find(digest); at >= 0 {
		r.remove(at)
	}
	size := proto.Size(body)
	r.kept = append(r.kept, recentResponse{digest: digest, body: body, bytes: size, addedAt: r.ticks})
	r.bytes += size
	for r.bytes > bytesMax {
		r.remove(0)
	}
}

func (r *recentResponses) remove(at int) {
	r.bytes -= r.kept[at].bytes
	copy(r.kept[1:], r.kept[:at])
	r.kept[0] = recentResponse{}
	r.kept = r.kept[1:]
}

func (s *Store) tickRecentResponses() {
	r := &s.recent
	r.ticks++
	for len(r.kept) > 0 && r.ticks-r.kept[0].addedAt > recentResponseTimeouts*s.cfg.ElectionTicksMin {
		r.remove(0)
	}
}

func (s *Store) boundsSessions() bool {
	return s.cfg.Limits.SessionBytesMax > 0 && !s.oldSessionsKeepValues()
}

func (s *Store) isTooLong(record []byte) bool {
	return len(record) > s.cfg.Limits.SessionBytesMax && s.boundsSessions()
}

func isShortened(record *raftserverpb.ClientRecord) bool { return len(record.GetResponseDigest()) > 0 }

func digestOf(body *response) []byte {
	digest := sha256.Sum256(encode(body))
	return digest[:]
}

// shortenRecord encodes a record without the keys and values of its response, which stay in memory.
func (s *Store) shortenRecord(record *raftserverpb.ClientRecord) []byte {
	if isShortened(record) {
		return encode(record)
	}
	whole := record.GetResponse()
	failed := whole.GetCompareFailed()
	body := &response{Responses: whole.GetResponses(), CompareFailed: failed}
	digest := digestOf(body)
	s.recent.add(digest, body, s.cfg.Limits.RecentResponsesBytesMax)

	short := responseNotKept(failed == nil)
	proto.Merge(short.Header, whole.GetHeader())
	if failed != nil {
		short.CompareFailed = &raftcmdpb.CompareFailed{Position: failed.GetPosition(), Found: failed.GetFound()}
	}
	for _, r := range whole.GetResponses() {
		if r.GetPut() == nil && r.GetDelete() == nil {
			r = &raftcmdpb.Response{}
		}
		short.Responses = append(short.Responses, r)
	}
	return encode(&raftserverpb.ClientRecord{Sequence: record.GetSequence(), Response: short, ResponseDigest: digest})
}

// restoreResponse returns the response to the retry of a command whose record is shortened. It may
// change the record.
func (p *peer) restoreResponse(req *raftcmdpb.RaftCommandRequest, record *raftserverpb.ClientRecord) *response {
	resp := record.GetResponse()
	if failed := resp.GetCompareFailed(); failed != nil && int(failed.Position) < len(req.GetCompares()) {
		failed.Key = req.GetCompares()[failed.Position].GetKey()
	}
	var body *response
	if at := p.s.recent.find(record.GetResponseDigest()); at >= 0 {
		body = p.s.recent.kept[at].body
	} else {
		body = p.readAgain(req, resp)
		p.s.readBytes += raftcmdpb.ResponseBytes(body)
		if !bytes.Equal(digestOf(body), record.GetResponseDigest()) {
			return resp
		}
	}
	resp.Header.Error = nil
	resp.Responses, resp.CompareFailed = body.Responses, body.CompareFailed
	return resp
}

// readAgain fills the gaps of a shortened response with what the keys hold now.
func (p *peer) readAgain(req *raftcmdpb.RaftCommandRequest, short *response) *response {
	body := &response{Responses: slices.Clone(short.GetResponses())}
	if failed := short.GetCompareFailed(); failed != nil {
		body.CompareFailed = proto.CloneOf(failed)
		if failed.GetFound() {
			body.CompareFailed.Value, _ = p.valueOf(failed.GetKey())
		}
	}
	for i, r := range req.GetRequests() {
		if i < len(body.Responses) && body.Responses[i].GetResponse() == nil {
			body.Responses[i] = p.executeRead(r.GetRequest(), nil)
		}
	}
	return body
}
