package client

import (
	"bytes"
	"context"
	"fmt"
	"math"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/region"
)

// Get returns the value of a key, and whether the key exists. The value is nil only if it does not.
func (c *Client) Get(ctx context.Context, key []byte, mode raftcmdpb.ReadMode) (value []byte, found bool, err error) {
	response, err := c.doOne(ctx, mode, &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: key}}})
	return response.GetGet().GetValue(), response.GetGet().GetFound(), err
}

// Put sets a key to a value.
func (c *Client) Put(ctx context.Context, key, value []byte) error {
	_, err := c.doOne(ctx, 0, put(key, value))
	return err
}

// Delete removes a key, and reports whether it existed.
func (c *Client) Delete(ctx context.Context, key []byte) (found bool, err error) {
	response, err := c.doOne(ctx, 0, &raftcmdpb.Request{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: key}}})
	return response.GetDelete().GetFound(), err
}

// PutIf sets a key to a value if its current value is expected; nil means that the key must not exist. Otherwise nothing
// changes, and failed holds the current value. An empty value that the client has returned is not nil,
// so whatever was read can be passed as expected.
func (c *Client) PutIf(ctx context.Context, key, value, expected []byte) (failed *raftcmdpb.CompareFailed, err error) {
	compare := &raftcmdpb.Compare{Key: key, Expect: &raftcmdpb.Compare_Value{Value: expected}}
	if expected == nil {
		compare.Expect = &raftcmdpb.Compare_Absent{Absent: true}
	}
	response, err := c.Do(ctx, &raftcmdpb.RaftCommandRequest{
		Requests: []*raftcmdpb.Request{put(key, value)}, Compares: []*raftcmdpb.Compare{compare},
	})
	return response.GetCompareFailed(), err
}

func put(key, value []byte) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: key, Value: value}}}
}

// doOne executes a command with one request.
func (c *Client) doOne(ctx context.Context, mode raftcmdpb.ReadMode, request *raftcmdpb.Request) (*raftcmdpb.Response, error) {
	response, err := c.Do(ctx, &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{ReadMode: mode}, Requests: []*raftcmdpb.Request{request},
	})
	if err != nil {
		return nil, err
	}
	return onlyResponse(response)
}

func onlyResponse(response *raftcmdpb.RaftCommandResponse) (*raftcmdpb.Response, error) {
	if n := len(response.GetResponses()); n != 1 {
		return nil, fmt.Errorf("a command of one request got %d responses", n)
	}
	return response.GetResponses()[0], nil
}

// Seek returns the first pair at or after a key, in whichever region it is, or nil if there is none.
func (c *Client) Seek(ctx context.Context, key []byte, mode raftcmdpb.ReadMode) (*raftcmdpb.Pair, error) {
	response, err := c.doOne(ctx, mode, &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: key}}})
	if seek := response.GetSeek(); seek.GetFound() {
		return &raftcmdpb.Pair{Key: seek.GetKey(), Value: seek.GetValue()}, nil
	}
	return nil, err
}

// Range selects at most Limit pairs in [Start, End), from the start or, with Reverse, from the end. An empty End means no
// upper bound.
type Range struct {
	Start, End []byte
	Limit      int
	Reverse    bool
}

// scanPageMax bounds the pairs that one command of a scan returns.
const scanPageMax = 256

// Scan returns the pairs of a range, and whether there are more. It reads regions, and pages of 256 pairs, one after the
// other: each page is consistent, but the whole scan is not a snapshot. To get more, continue at
// [region.KeyAfter] of the last key or, with Reverse, make the last key the End.
func (c *Client) Scan(ctx context.Context, r Range, mode raftcmdpb.ReadMode) (pairs []*raftcmdpb.Pair, more bool, err error) {
	switch {
	case r.Limit < 1:
		return nil, false, &NotApplied{Cause: fmt.Errorf("a scan's limit must be at least 1, not %d", r.Limit)}
	case len(r.End) > 0 && bytes.Compare(r.Start, r.End) >= 0:
		return nil, false, nil
	}
	response, err := c.doOne(ctx, mode, &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{
		StartKey: r.Start, EndKey: r.End, Limit: uint32(min(r.Limit, math.MaxInt32)), Reverse: r.Reverse}}})
	return response.GetScan().GetPairs(), response.GetScan().GetMore(), err
}

// ScanRegion is a linearizable scan of [start, end) that ends with the region that holds start, at the latest. It also returns that region,
// even after an error, unless no store has described it.
func (c *Client) ScanRegion(ctx context.Context, start, end []byte, limit int) (*raftcmdpb.ScanResponse, *metapb.Region, error) {
	scan := &raftcmdpb.ScanRequest{StartKey: start, EndKey: end, Limit: uint32(min(limit, scanPageMax))}
	response, holder, err := c.readRegion(ctx, byReadIndex(), nil, &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: scan}})
	if err != nil {
		return nil, holder, err
	}
	return response.GetResponses()[0].GetScan(), holder, nil
}

// readRange executes a seek or scan, region by region.
func (c *Client) readRange(ctx context.Context, given *raftcmdpb.RequestHeader, read *region.RangeRead) (*raftcmdpb.RaftCommandResponse, error) {
	header := &raftcmdpb.RequestHeader{ReadMode: given.GetReadMode(), Interactive: given.GetInteractive()}
	for {
		runner := requestRunner{c: c, req: &raftcmdpb.RaftCommandRequest{
			Header: header, Requests: []*raftcmdpb.Request{read.Next(nil)},
		}}
		if read.Reverse() {
			runner.reverseScan = read
		}
		response, served, err := runner.runRead(ctx)
		if err != nil {
			return nil, err
		}
		if read.Add(response, served) {
			return read.Response(), nil
		}
	}
}

// readRegion executes one read, and also returns the region that served it, as it was then.
func (c *Client) readRegion(ctx context.Context, header *raftcmdpb.RequestHeader, planned *metapb.Region, request *raftcmdpb.Request) (*raftcmdpb.RaftCommandResponse, *metapb.Region, error) {
	runner := requestRunner{c: c, plannedRegion: planned, req: &raftcmdpb.RaftCommandRequest{
		Header: header, Requests: []*raftcmdpb.Request{request},
	}}
	return runner.runRead(ctx)
}

// runRead is run for a command of one read. It also returns the region that has served it or, with an error, that of the last attempt.
func (r *requestRunner) runRead(ctx context.Context) (*raftcmdpb.RaftCommandResponse, *metapb.Region, error) {
	r.checksRange = true
	response, err := r.run(ctx)
	if err == nil {
		_, err = onlyResponse(response)
	}
	return response, r.region, err
}

// shortKeyBytesMax is a length that every store allows for a key.
const shortKeyBytesMax = 1 << 10

// smallRead returns a read that shows whether the region of a key has a leader. It asks for a key that is unlikely to exist, because a large
// value could take long on a slow link. The region may be nil.
func smallRead(r *metapb.Region, key []byte) *raftcmdpb.Request {
	if next := region.KeyAfter(key); len(key) < shortKeyBytesMax && region.Contains(r, next) {
		return &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: next}}}
	}
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{Key: key}}}
}

// restoreEmptyValues makes the value of every key that exists non-nil. Protobuf decodes an empty
// value as nil, which means "absent" to PutIf.
func restoreEmptyValues(response *raftcmdpb.RaftCommandResponse) {
	if failed := response.GetCompareFailed(); failed.GetFound() {
		failed.Value = notNil(failed.Value)
	}
	for _, r := range response.GetResponses() {
		if get := r.GetGet(); get.GetFound() {
			get.Value = notNil(get.Value)
		}
		if seek := r.GetSeek(); seek.GetFound() {
			seek.Value = notNil(seek.Value)
		}
		restoreEmptyPairs(r.GetScan().GetPairs())
	}
}

func restoreEmptyPairs(pairs []*raftcmdpb.Pair) {
	for _, pair := range pairs {
		pair.Value = notNil(pair.Value)
	}
}

func notNil(value []byte) []byte {
	if value == nil {
		return []byte{}
	}
	return value
}
