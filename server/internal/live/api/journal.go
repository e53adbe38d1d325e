package api

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	journalpb "raftplay/core/pb/journalpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// journalKeeper is a Store that keeps a journal.
type journalKeeper interface {
	// ServeJournal calls send for each response, until ctx ends or that fails.
	ServeJournal(ctx context.Context, request *journalpb.ReadRequest, send func(*journalpb.ReadResponse) error) error
}

// journalService is only registered for a store with a journal, so that readers can tell the others by their error.
type journalService struct {
	rpcpb.UnimplementedJournalServiceServer
	s      *Server
	keeper journalKeeper
}

// Read implements rpcpb.JournalServiceServer. A viewer's token is enough.
func (j journalService) Read(request *journalpb.ReadRequest, rpc grpc.ServerStreamingServer[journalpb.ReadResponse]) error {
	ctx, end, _, err := j.s.authorizeStream(rpc.Context())
	if err != nil {
		return err
	}
	defer end()
	defer j.s.journalReaders.Add(-1)
	if n := j.s.journalReaders.Add(1); n > int64(j.s.limits.WatchersMax) {
		return status.Errorf(codes.ResourceExhausted, "the journal has %d readers; the most is %d", n-1, j.s.limits.WatchersMax)
	}
	return j.keeper.ServeJournal(ctx, request, rpc.Send)
}
