package api_test

import (
	"slices"
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestOnlyClientsThatAskGetSeveralResponsesInOneMessage(t *testing.T) {
	const commands = 600
	large := &raftcmdpb.RaftCommandResponse{Responses: []*raftcmdpb.Response{{
		Response: &raftcmdpb.Response_Get{Get: &raftcmdpb.GetResponse{Value: []byte(strings.Repeat("x", 2*windowBytes))}},
	}}}
	for _, takesMore := range []bool{false, true} {
		store := newManualStore()
		_, conn := serve(t, api.Config{Store: store})
		stream, err := rpcpb.NewCommandServiceClient(conn).Stream(t.Context())
		must(t, err)
		var want, got []uint64
		for id := range uint64(commands) {
			want = append(want, id)
			must(t, stream.Send(&rpcpb.StreamRequest{Id: id, Request: get("city"), TakesMore: takesMore}))
		}
		// The large responses fill the stream's window, so that the others accumulate.
		for i, call := range store.wait(t, commands) {
			if i < 20 || i%100 == 0 {
				call.respond(large)
			} else {
				call.respond(answered(1))
			}
		}
		messages := 0
		for ; len(got) < commands; messages++ {
			in, err := stream.Recv()
			must(t, err)
			if in.GetTakesMore() != takesMore {
				t.Fatalf("the client has said %t, and the store %t", takesMore, in.GetTakesMore())
			}
			for _, one := range append(in.GetMore(), in) {
				if got = append(got, one.GetId()); len(one.GetResponse().GetResponses()) > 0 && len(in.GetMore()) > 0 {
					t.Errorf("the large response %d is not by itself", one.GetId())
				}
			}
		}
		if slices.Sort(got); !slices.Equal(got, want) || (messages < commands) != takesMore {
			t.Errorf("takes more: %t; %d messages had the responses %v", takesMore, messages, got)
		}
	}
}

func TestCommandsInOneMessageWaitForTheStreamsLimitAndAreCheckedOneByOne(t *testing.T) {
	store := newManualStore()
	_, conn := serve(t, api.Config{Store: store, Limits: api.Limits{StreamCommandsMax: 2}})
	stream, err := rpcpb.NewCommandServiceClient(conn).Stream(t.Context())
	must(t, err)
	must(t, stream.Send(&rpcpb.StreamRequest{Id: 1, Request: get("a"), More: []*rpcpb.StreamRequest{
		{Id: 2, Request: get("b")}, {Id: 3}, {Id: 4, Request: get("c"), More: []*rpcpb.StreamRequest{{Id: 5, Request: get("d")}}},
	}}))
	for range 2 {
		calls := store.wait(t, 2)
		if len(calls) != 2 {
			t.Fatalf("%d commands are in flight", len(calls))
		}
		for _, call := range calls {
			call.respond(answered(1))
		}
	}
	for range 5 {
		in, err := stream.Recv()
		must(t, err)
		if refused := in.GetResponse().GetHeader().GetError() != nil; refused != (in.GetId() == 3) {
			t.Errorf("command %d got %v", in.GetId(), in.GetResponse())
		}
	}
}
