package api_test

import (
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestLargeReadsWaitUntilEarlierResponsesHaveLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const reads, valueBytes, fitting = 40, 1 << 20, 4
		store := newManualStore()
		_, conn := serve(t, api.Config{Store: store, Limits: api.Limits{ResponsesBytesMax: fitting * valueBytes}})
		stream, err := rpcpb.NewCommandServiceClient(conn).Stream(t.Context())
		must(t, err)
		large := &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{}, Responses: []*raftcmdpb.Response{
			{Response: &raftcmdpb.Response_Get{Get: &raftcmdpb.GetResponse{Found: true, Value: make([]byte, valueBytes)}}},
		}}
		// respond answers what reaches the store, until nothing more does.
		respond := func() (executed int) {
			for synctest.Wait(); len(store.came) > 0; synctest.Wait() {
				for _, call := range store.wait(t, len(store.came)) {
					call.respond(large)
					executed++
				}
			}
			return executed
		}
		for id := range uint64(reads) {
			must(t, stream.Send(&rpcpb.StreamRequest{Id: id + 1, Request: get("a"), TimeoutMicros: time.Minute.Microseconds()}))
		}
		// Each is tried once. Those that did not fit are not tried again while the client reads nothing.
		if executed := respond(); executed != reads {
			t.Fatalf("%d reads were executed", executed)
		}
		repeated := 0
		for range reads {
			in, err := stream.Recv()
			must(t, err)
			if got := raftcmdpb.ResponseBytes(in.GetResponse()); got != valueBytes {
				t.Fatalf("response %d has %d bytes: %v", in.GetId(), got, in.GetResponse().GetHeader())
			}
			repeated += respond()
		}
		if repeated != reads-fitting {
			t.Errorf("%d reads were repeated, want %d", repeated, reads-fitting)
		}
	})
}
