package store

import (
	"math"
	"slices"
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

var (
	encodedPut    = encode(withSequence(commandOf(put("key", "value")), math.MaxUint64, 300))
	encodedAppend = encode(&raftpb.Message{
		Type: raftpb.MsgApp.Enum(), To: new(uint64(2)), From: new(uint64(1001)), Term: new(uint64(3)), LogTerm: new(uint64(0)),
		Index: new(uint64(7)), Commit: new(uint64(math.MaxUint64)),
		Entries: []*raftpb.Entry{{Type: raftpb.EntryConfChangeV2.Enum(), Term: new(uint64(3)), Index: new(uint64(8)), Data: []byte("x")}, {Data: []byte{}}, {}},
	})
)

func compareDecoders(t *testing.T, data []byte) {
	compare := func(got proto.Message, err error) {
		want := got.ProtoReflect().New().Interface()
		if wantErr := proto.Unmarshal(data, want); (err == nil) != (wantErr == nil) || err == nil && !proto.Equal(got, want) {
			t.Fatalf("%x is decoded as %v, %v; want %v, %v", data, got, err, want, wantErr)
		}
	}
	compare(decodeRaftMessage(data))
	compare(decodeCommand(data))
}

func TestAPutAndItsAppendAreDecodedAsProtobufDoesWithAnyByteChanged(t *testing.T) {
	if decodePut(encodedPut) == nil || decodeAppend(encodedAppend) == nil {
		t.Fatal("they are left to protobuf")
	}
	for _, data := range [][]byte{encodedPut, encodedAppend} {
		for at := range data {
			compareDecoders(t, data[:at])
			compareDecoders(t, slices.Concat(data, data[at:]))
			changed := slices.Clone(data)
			for range 256 {
				changed[at]++
				compareDecoders(t, changed)
			}
		}
	}
}

func FuzzDecodersAgreeWithProtobuf(f *testing.F) {
	f.Add(encodedPut)
	f.Add(encodedAppend)
	f.Fuzz(compareDecoders)
}
