package api_test

import (
	"testing"
	"testing/synctest"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/internal/live/api"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// streamCopies sends a command several times to a server that has memory for four of the largest pairs.
func streamCopies(t *testing.T, store *manualStore, req *raftcmdpb.RaftCommandRequest, copies int) rpcpb.CommandService_StreamClient {
	_, conn := serve(t, api.Config{Store: store, Limits: api.Limits{ResponsesBytesMax: 4 * sizes.PairBytesMax}})
	stream, err := rpcpb.NewCommandServiceClient(conn).Stream(t.Context())
	must(t, err)
	for id := range uint64(copies) {
		must(t, stream.Send(&rpcpb.StreamRequest{Id: id + 1, Request: req}))
	}
	synctest.Wait()
	return stream
}

func TestCommandsInTheLogGetMemoryForWhatTheyReadFirst(t *testing.T) {
	read := &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte("k")}}}
	write := put("a", "1")
	write.Requests = append(write.Requests, read, read)
	for name, req := range map[string]*raftcmdpb.RaftCommandRequest{
		"a write": write,
		"a read":  {Header: &raftcmdpb.RequestHeader{ReadMode: raftcmdpb.ReadMode_READ_MODE_LOG}, Requests: write.Requests[1:]},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				store := newManualStore()
				streamCopies(t, store, req, 6)
				for range 3 {
					calls := store.wait(t, 2)
					if len(calls) != 2 {
						t.Fatalf("the store has got %d commands at once", len(calls))
					}
					for _, c := range calls {
						c.respond(answered(1))
					}
					synctest.Wait()
				}
			})
		})
	}
}

func TestAFailedCompareIsAskedAgainOnceThereIsMemoryForItsValue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := newManualStore()
		stream := streamCopies(t, store, put("a", "1"), 5)
		failure := func(repeated bool) *raftcmdpb.RaftCommandResponse {
			return &raftcmdpb.RaftCommandResponse{
				Header:        &raftcmdpb.ResponseHeader{RepeatedResponse: repeated},
				CompareFailed: &raftcmdpb.CompareFailed{Value: make([]byte, sizes.ValueBytesMax)},
			}
		}
		for _, c := range store.wait(t, 5) {
			c.respond(failure(false))
		}
		for i := range 5 {
			if i == 4 {
				store.wait(t, 1)[0].respond(failure(true))
			}
			in, err := stream.Recv()
			must(t, err)
			if r := in.GetResponse(); r.GetCompareFailed() == nil || r.GetHeader().GetRepeatedResponse() {
				t.Errorf("response %d has the header %v", i, r.GetHeader())
			}
		}
	})
}
