package transport

import (
	"bytes"
	"math"
	"slices"
	"testing"

	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"

	metapb "raftplay/core/pb/metapb/v1"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func compareWithProtobuf(t *testing.T, data []byte) {
	got, want := &rpcpb.CarryRequest{}, &rpcpb.CarryRequest{}
	err, wantErr := codec.Unmarshal(mem.BufferSlice{mem.SliceBuffer(data)}, got), proto.Unmarshal(data, want)
	if (err == nil) != (wantErr == nil) || err == nil && !proto.Equal(got, want) {
		t.Fatalf("%x is decoded as %v, %v; want %v, %v", data, got, err, want, wantErr)
	}
	// A store sends only fields that it knows.
	if (proto.UnmarshalOptions{DiscardUnknown: true}).Unmarshal(data, want) != nil {
		return
	}
	encoded, err := codec.Marshal(want)
	if wantEncoded, _ := proto.Marshal(want); err != nil || !bytes.Equal(encoded.Materialize(), wantEncoded) {
		t.Fatalf("%v is encoded as %x, %v; want %x", want, encoded.Materialize(), err, wantEncoded)
	}
}

// A changed tag makes a field another one, so this also fails if the codec drops a number that has been added to the schema.
func TestTheCodecAgreesWithProtobufWithAnyByteChanged(t *testing.T) {
	envelope := func(id uint64, content []byte) *rpcpb.MessageEnvelope {
		return &rpcpb.MessageEnvelope{Id: id, LeaderCommit: id - 1, Message: &raftserverpb.RaftMessage{
			RegionId: 2001, FromPeer: &metapb.Peer{Id: id, StoreId: 1}, ToPeer: &metapb.Peer{Id: 3002, StoreId: 2},
			RegionEpoch: &metapb.RegionEpoch{ConfVer: 4, Version: 5}, Message: content, PromiseMicros: int64(id - 1),
		}}
	}
	usual := envelope(300, []byte{8, 3})
	if data, _ := proto.Marshal(usual); isUnusual(usual) || decodeUsualEnvelope(data) == nil {
		t.Fatal("a usual envelope is left to protobuf")
	}
	data, _ := proto.Marshal(&rpcpb.CarryRequest{Messages: []*rpcpb.MessageEnvelope{envelope(1, []byte{8}), envelope(math.MaxUint64, make([]byte, 1<<15))}})
	compareWithProtobuf(t, data)
	data, _ = proto.Marshal(&rpcpb.CarryRequest{Messages: []*rpcpb.MessageEnvelope{usual}, Acknowledge: true})
	for at := range data {
		compareWithProtobuf(t, data[:at])
		compareWithProtobuf(t, slices.Concat(data, data[at:]))
		for range 256 {
			data[at]++
			compareWithProtobuf(t, data)
		}
	}
}
