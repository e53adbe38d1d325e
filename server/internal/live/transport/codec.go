package transport

import (
	"slices"

	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// carryCodec is gRPC's protobuf codec, with a faster way to the same result for a batch of raft's messages. With many regions, each put
// has four of them, and reflection over their envelopes would take a tenth of the stores' time.
type carryCodec struct{ encoding.CodecV2 }

var codec = carryCodec{encoding.GetCodecV2("proto")}

// Codec returns the codec of ServerOptions, for a server that adds to it.
func Codec() encoding.CodecV2 { return codec }

// Marshal implements encoding.CodecV2.
func (c carryCodec) Marshal(v any) (mem.BufferSlice, error) {
	r, ok := v.(*rpcpb.CarryRequest)
	if !ok || r.Header != nil || r.Fragment != nil || slices.ContainsFunc(r.Messages, isUnusual) {
		return c.CodecV2.Marshal(v)
	}
	bytes := 0
	for _, e := range r.Messages {
		bytes += addressBytes + approximateBytes(e) // with room for long ids
	}
	b := make([]byte, 0, bytes)
	for _, e := range r.Messages {
		b = appendEnvelope(b, e)
	}
	return mem.BufferSlice{mem.SliceBuffer(appendUint(b, 4, protowire.EncodeBool(r.Acknowledge)))}, nil
}

// isUnusual reports whether an envelope has more or less than a raft message, the ids of two peers, an epoch, and perhaps a promise.
func isUnusual(e *rpcpb.MessageEnvelope) bool {
	onlyIDs := func(p *metapb.Peer) bool { return p != nil && p.Role == 0 && p.MovesFromStore == 0 }
	m := e.GetMessage()
	return e.GetIsWatched() || len(m.GetMessage()) == 0 || m.Extra != nil || m.RegionEpoch == nil || !onlyIDs(m.FromPeer) || !onlyIDs(m.ToPeer)
}

// appendEnvelope appends one of a request's messages. The fields around raft's message are encoded first, so that it is copied only once.
func appendEnvelope(b []byte, e *rpcpb.MessageEnvelope) []byte {
	m := e.Message
	address := appendUint(make([]byte, 0, 96), 1, m.RegionId)
	address = appendPair(address, 2, m.FromPeer.Id, m.FromPeer.StoreId)
	address = appendPair(address, 3, m.ToPeer.Id, m.ToPeer.StoreId)
	address = appendPair(address, 4, m.RegionEpoch.ConfVer, m.RegionEpoch.Version)
	address = appendLength(address, 5, len(m.Message))
	promise := appendUint(make([]byte, 0, 32), 13, uint64(m.PromiseMicros))
	before := appendLength(appendUint(make([]byte, 0, 32), 1, e.Id), 2, len(address)+len(m.Message)+len(promise))
	after := appendUint(promise, 3, e.LeaderCommit)
	b = appendLength(b, 2, len(before)+len(address)+len(m.Message)+len(after))
	return append(append(append(append(b, before...), address...), m.Message...), after...)
}

func appendPair(b []byte, field protowire.Number, first, second uint64) []byte {
	pair := appendUint(appendUint(make([]byte, 0, 32), 1, first), 2, second)
	return append(appendLength(b, field, len(pair)), pair...)
}

func appendUint(b []byte, field protowire.Number, v uint64) []byte {
	if v == 0 {
		return b
	}
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), v)
}

func appendLength(b []byte, field protowire.Number, bytes int) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.BytesType), uint64(bytes))
}

// Unmarshal implements encoding.CodecV2.
func (c carryCodec) Unmarshal(data mem.BufferSlice, v any) error {
	r, ok := v.(*rpcpb.CarryRequest)
	if !ok {
		return c.CodecV2.Unmarshal(data, v)
	}
	*r = rpcpb.CarryRequest{}
	rest := raftserverpb.Fields(data.Materialize())
	for next := rest.Bytes(2); next != nil; next = rest.Bytes(2) {
		e := decodeUsualEnvelope(next)
		if e == nil {
			e = &rpcpb.MessageEnvelope{}
			if err := proto.Unmarshal(next, e); err != nil {
				return err
			}
		}
		r.Messages = append(r.Messages, e)
	}
	return proto.UnmarshalOptions{Merge: true}.Unmarshal(rest, r)
}

// decodeUsualEnvelope returns an envelope that refers to f, or nil.
func decodeUsualEnvelope(f raftserverpb.Fields) *rpcpb.MessageEnvelope {
	id, _ := f.Uint(1)
	inner := f.Bytes(2)
	leaderCommit, _ := f.Uint(3)
	if len(inner) == 0 || !f.Done() {
		return nil
	}
	all := &struct {
		envelope rpcpb.MessageEnvelope
		message  raftserverpb.RaftMessage
		from, to metapb.Peer
		epoch    metapb.RegionEpoch
	}{}
	e, m := &all.envelope, &all.message
	e.Id, e.Message, e.LeaderCommit = id, m, leaderCommit
	m.FromPeer, m.ToPeer, m.RegionEpoch = &all.from, &all.to, &all.epoch
	m.RegionId, _ = inner.Uint(1)
	addressed := inner.Pair(2, &all.from.Id, &all.from.StoreId) && inner.Pair(3, &all.to.Id, &all.to.StoreId) &&
		inner.Pair(4, &all.epoch.ConfVer, &all.epoch.Version)
	m.Message = inner.Bytes(5)
	promise, _ := inner.Uint(13)
	m.PromiseMicros = int64(promise)
	if !addressed || !inner.Done() {
		return nil
	}
	return e
}

// sizeBytes returns the size of a message. Far below the limit, it is an estimate.
func sizeBytes(e *rpcpb.MessageEnvelope, limit int) int {
	if estimate := approximateBytes(e); estimate < limit/4 && !isUnusual(e) {
		return estimate
	}
	return proto.Size(e)
}
