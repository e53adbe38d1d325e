package client

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// sentMessages is a stream that notes how many commands each message has.
type sentMessages struct {
	grpc.BidiStreamingClient[rpcpb.StreamRequest, rpcpb.StreamResponse]
	commands []int
}

func (s *sentMessages) SendMsg(m any) error {
	var request rpcpb.StreamRequest
	err := proto.Unmarshal(m.(encodedRequest), &request)
	s.commands = append(s.commands, 1+len(request.GetMore()))
	return err
}

func TestCommandsShareAMessageOnlyIfTheStoreTakesThatAndTheyAreSmall(t *testing.T) {
	for takesMore, want := range map[bool][]int{false: {1, 1, 1, 1, 1, 1}, true: {3, 1, 2}} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			sent := &sentMessages{}
			stream := newCommandStream(sent, cancel)
			stream.takesMore.Store(takesMore)
			for _, bytes := range []int{1, 200, 20_000, togetherBytesMax, 1, 1} {
				put := &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Value: make([]byte, bytes)}}
				go func() {
					_, _, _ = stream.call(ctx, &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{{Request: put}}}, time.Minute)
				}()
				synctest.Wait()
			}
			go func() { _ = stream.write(ctx) }()
			synctest.Wait()
			if !slices.Equal(sent.commands, want) {
				t.Errorf("the store takes more: %t; the messages had %v commands, want %v", takesMore, sent.commands, want)
			}
		})
	}
}
