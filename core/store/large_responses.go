package store

import (
	"bytes"
	"crypto/sha256"
	"math"
	"slices"

	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
)

// recentResponses has the latest responses that were too large for their sessions.
//
// A write of a few bytes can have a response of megabytes, and splits and snapshots carry all
// sessions. So a session above SessionBytesMax keeps the outcome and a digest, but not what the
// command has read. A retry then gets the first of these that exists:
//
//  1. The response from this store's memory. Every replica has it for a while.
//  2. What the command reads now, if that has the same digest.
//  3. The error ResponseNotKept, which says whether the command was applied. It is part of the shortened record.
//
// Whether a command is applied depends on none of this.
type recentResponses struct {
	cfg   *Config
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

func (c *Config) isSessionTooLong(record []byte) bool {
	return c.Limits.SessionBytesMax > 0 && len(record) > c.Limits.SessionBytesMax
}

func isShortened(record *raftserverpb.ClientRecord) bool { return len(record.GetResponseDigest()) > 0 }

func digestOf(body *response) []byte {
	digest := sha256.Sum256(encode(body))
	return digest[:]
}

// shorten encodes a record without the keys and values of its response, which stay in memory.
func (r *recentResponses) shorten(record *raftserverpb.ClientRecord) []byte {
	if isShortened(record) {
		return encode(record)
	}
	whole := record.GetResponse()
	failed := whole.GetCompareFailed()
	body := &response{Responses: whole.GetResponses(), CompareFailed: failed}
	digest := digestOf(body)
	r.add(digest, body)

	short := responseNotKept(failed == nil)
	proto.Merge(short.Header, whole.GetHeader())
	if failed != nil {
		short.CompareFailed = &raftcmdpb.CompareFailed{Position: failed.GetPosition(), Found: failed.GetFound()}
	}
	for _, result := range whole.GetResponses() {
		if result.GetPut() == nil && result.GetDelete() == nil {
			result = &raftcmdpb.Response{}
		}
		short.Responses = append(short.Responses, result)
	}
	return encode(&raftserverpb.ClientRecord{
		Sequence: record.GetSequence(), Response: short, ResponseDigest: digest, Key: record.GetKey(), OnlyKey: record.GetOnlyKey()})
}

// restore returns a peer's response to the retry of a command whose record is shortened. It may change the record.
func (r *recentResponses) restore(p *peer, req *raftcmdpb.RaftCommandRequest, record *raftserverpb.ClientRecord) *response {
	resp := record.GetResponse()
	if failed := resp.GetCompareFailed(); failed != nil && int(failed.Position) < len(req.GetCompares()) {
		failed.Key = req.GetCompares()[failed.Position].GetKey()
	}
	var body *response
	if at := r.find(record.GetResponseDigest()); at >= 0 {
		body = r.kept[at].body
	} else {
		body = readAgain(p, req, resp)
		p.s.backlog.addRead(body)
		if !bytes.Equal(digestOf(body), record.GetResponseDigest()) {
			return resp
		}
	}
	resp.Header.Error = nil
	resp.Responses, resp.CompareFailed = body.Responses, body.CompareFailed
	return resp
}

// readAgain fills the gaps of a shortened response with what the keys hold now, as far as one budget allows.
func readAgain(p *peer, req *raftcmdpb.RaftCommandRequest, short *response) *response {
	body := &response{Responses: slices.Clone(short.GetResponses())}
	if failed := short.GetCompareFailed(); failed != nil {
		body.CompareFailed = proto.CloneOf(failed)
		if failed.GetFound() {
			body.CompareFailed.Value, _ = p.machine.get(failed.GetKey())
		}
	}
	budget := p.cfg.Limits.touchBudget()
	for i, request := range req.GetRequests() {
		if i >= len(body.Responses) || body.Responses[i].GetResponse() != nil {
			continue
		}
		again := reading{region: p.region, requests: []*raftcmdpb.Request{request}, scanBytes: math.MaxInt}
		if again.step(p.data.overlay, &budget) && again.responses[0] != nil {
			body.Responses[i] = again.responses[0]
		}
	}
	return body
}

func (r *recentResponses) find(digest []byte) int {
	return slices.IndexFunc(r.kept, func(kept recentResponse) bool { return bytes.Equal(kept.digest, digest) })
}

// add keeps equal responses once, such as those of many compares that fail on one value.
func (r *recentResponses) add(digest []byte, body *response) {
	if at := r.find(digest); at >= 0 {
		r.remove(at)
	}
	size := proto.Size(body)
	r.kept = append(r.kept, recentResponse{digest: digest, body: body, bytes: size, addedAt: r.ticks})
	r.bytes += size
	for r.bytes > r.cfg.Limits.RecentResponsesBytesMax {
		r.remove(0)
	}
}

func (r *recentResponses) remove(at int) {
	r.bytes -= r.kept[at].bytes
	copy(r.kept[1:], r.kept[:at])
	r.kept[0] = recentResponse{}
	r.kept = r.kept[1:]
}

func (r *recentResponses) tick() {
	r.ticks++
	for len(r.kept) > 0 && r.ticks-r.kept[0].addedAt > recentResponseTimeouts*r.cfg.ElectionTicksMin {
		r.remove(0)
	}
}
