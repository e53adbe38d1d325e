package gateway

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// FuzzRequest sends any bytes as a viewer's request. Nothing may panic or change the cluster, each command gets at most one
// reply, and the encoded frame must decode.
func FuzzRequest(f *testing.F) {
	seed := func(commands ...*sessionpb.Command) {
		encoded, err := proto.Marshal(&sessionpb.Request{Commands: commands, Attach: &sessionpb.Attach{ProtocolVersion: 1}})
		if err != nil {
			f.Fatal(err)
		}
		f.Add(encoded)
	}
	seed()
	for i, a := range operatorActions() {
		seed(actCommand(uint64(i), a), actCommand(uint64(i), &sessionpb.Action{}))
	}
	seed(&sessionpb.Command{Command: &sessionpb.Command_GetKeyframe{}}, &sessionpb.Command{Command: &sessionpb.Command_SetEventFilter{}})
	seed(&sessionpb.Command{Command: &sessionpb.Command_SetEventFilter{SetEventFilter: &sessionpb.EventFilter{
		RegionIds: []uint64{0, 1 << 63}, ExcludeTypes: []sessionpb.MessageType{-1, 1 << 30}, ExcludeTicks: true}}})
	seed(&sessionpb.Command{}, &sessionpb.Command{Command: &sessionpb.Command_Seek{}}, &sessionpb.Command{Command: &sessionpb.Command_Act{}})
	f.Fuzz(func(t *testing.T, data []byte) {
		request := &sessionpb.Request{}
		if proto.Unmarshal(data, request) != nil {
			return
		}
		synctest.Test(t, func(t *testing.T) { testRequest(t, request) })
	})
}

func testRequest(t *testing.T, request *sessionpb.Request) {
	c := newFakeCluster(1, 2)
	do := c.do
	c.do = func(ctx context.Context, id uint64, command *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
		if raftcmdpb.IsWriteOrAdmin(command) {
			t.Errorf("the cluster was asked to execute %v for a viewer", command)
		}
		return do(ctx, id, command)
	}
	g, err := Open(Config{Cluster: c, Operator: c})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	s, err := g.Open(viewer, &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion})
	if err != nil {
		t.Fatal(err)
	}
	replies := 0
	for range 3 {
		d := s.Handle(t.Context(), request)
		encoded, closed := encodeFrame(d), d.Closed()
		frame := &sessionpb.Frame{}
		if err := proto.Unmarshal(encoded, frame); err != nil || closed != frame.Closed {
			t.Fatalf("the frame does not decode: %v, closed %q", err, closed)
		}
		replies += len(frame.Replies)
	}
	if asked := 3 * len(request.GetCommands()); replies > asked {
		t.Errorf("%d replies for %d commands", replies, asked)
	}
	// Viewers may read.
	if done := slices.DeleteFunc(c.callsMade(), func(call string) bool { return call == "do" }); len(done) > 0 {
		t.Errorf("the cluster was asked to %v", done)
	}
}

// FuzzStore lets a store report anything, as one on a student's device can. Nothing may panic, and the encoded frames must decode.
func FuzzStore(f *testing.F) {
	for seed := range uint64(30) {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, seed uint64) {
		synctest.Test(t, func(t *testing.T) { testStore(t, rand.New(rand.NewPCG(seed, 1))) })
	})
}

func testStore(t *testing.T, draw *rand.Rand) {
	c := newFakeCluster(1, 2)
	g, err := Open(Config{Cluster: c})
	if err != nil {
		t.Fatal(err)
	}
	defer g.Close()
	s, err := g.Open(viewer, &sessionpb.Attach{ProtocolVersion: sessionpb.ProtocolVersion})
	if err != nil {
		t.Fatal(err)
	}
	request := func() {
		d := s.Handle(t.Context(), &sessionpb.Request{})
		if err := proto.Unmarshal(encodeFrame(d), &sessionpb.Frame{}); err != nil {
			t.Fatalf("the frame does not decode: %v", err)
		}
	}
	request()
	for range 10 {
		response := &rpcpb.WatchResponse{}
		fill(response.ProtoReflect(), draw, 0)
		response.EndReason = ""
		c.mu.Lock()
		if stream := c.streams[1]; stream != nil {
			stream.out <- response
		}
		c.mu.Unlock()
		request()
	}
}

// fill sets random fields of a message. Numbers are often small, so that they refer to each other.
func fill(m protoreflect.Message, draw *rand.Rand, depth int) {
	const depthMax = 8
	value := func(d protoreflect.FieldDescriptor, message func() protoreflect.Value) protoreflect.Value {
		number := uint64(draw.IntN(4))
		if draw.IntN(8) == 0 {
			number = draw.Uint64() >> draw.IntN(64)
		}
		switch d.Kind() {
		case protoreflect.BoolKind:
			return protoreflect.ValueOfBool(number%2 == 0)
		case protoreflect.EnumKind:
			return protoreflect.ValueOfEnum(protoreflect.EnumNumber(int32(draw.IntN(12) - 1)))
		case protoreflect.Int32Kind, protoreflect.Sint32Kind, protoreflect.Sfixed32Kind:
			return protoreflect.ValueOfInt32(int32(number))
		case protoreflect.Int64Kind, protoreflect.Sint64Kind, protoreflect.Sfixed64Kind:
			return protoreflect.ValueOfInt64(int64(number))
		case protoreflect.Uint32Kind, protoreflect.Fixed32Kind:
			return protoreflect.ValueOfUint32(uint32(number))
		case protoreflect.Uint64Kind, protoreflect.Fixed64Kind:
			return protoreflect.ValueOfUint64(number)
		case protoreflect.StringKind:
			return protoreflect.ValueOfString(strings.Repeat("a", int(number%4)))
		case protoreflect.BytesKind:
			return protoreflect.ValueOfBytes(bytes.Repeat([]byte{byte(number)}, int(number%4)))
		case protoreflect.MessageKind:
			v := message()
			fill(v.Message(), draw, depth+1)
			return v
		}
		return d.Default()
	}
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		d := fields.Get(i)
		if of := d.ContainingOneof(); of != nil {
			if d != of.Fields().Get(0) {
				continue
			}
			d = of.Fields().Get(draw.IntN(of.Fields().Len()))
		}
		switch isMessage := d.Kind() == protoreflect.MessageKind; {
		case draw.IntN(3) == 0 || isMessage && depth == depthMax || d.IsMap():
		case d.IsList():
			list := m.Mutable(d).List()
			for range draw.IntN(4) {
				list.Append(value(d, list.NewElement))
			}
		default:
			m.Set(d, value(d, func() protoreflect.Value { return m.NewField(d) }))
		}
	}
}
