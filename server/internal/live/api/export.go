package api

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Export implements rpcpb.CommandServiceServer. The store keeps deleted data on its disk as long as an export reads it, so an export
// ends if its client takes no data for ExportStallMax.
func (s *Server) Export(in *rpcpb.ExportRequest, rpc grpc.ServerStreamingServer[rpcpb.ExportResponse]) error {
	ctx, end, _, err := s.authorizeStream(rpc.Context())
	if err != nil {
		return err
	}
	defer end()
	if n := len(in.GetKey()); n > s.limits.KeyBytesMax {
		return status.Errorf(codes.InvalidArgument, "the key has %d bytes; the limit is %d", n, s.limits.KeyBytesMax)
	}
	if n := s.exports.Add(1); n > int64(s.limits.ExportsMax) {
		s.exports.Add(-1)
		return status.Errorf(codes.ResourceExhausted, "the store has %d exports in progress; the most is %d", n-1, s.limits.ExportsMax)
	}
	responses, ended := make(chan *rpcpb.ExportResponse), make(chan error, 1)
	go func() { // not here, because Send waits for the client
		ended <- s.readExport(ctx, in.GetKey(), responses)
		s.exports.Add(-1)
		close(responses)
	}()
	for response := range responses {
		if err := rpc.Send(response); err != nil {
			return err // end lets the goroutine end too
		}
	}
	return <-ended
}

// readExport passes on the store's responses until the client stalls or goes away, or the server closes.
func (s *Server) readExport(ctx context.Context, key []byte, responses chan<- *rpcpb.ExportResponse) error {
	stalled := time.NewTimer(s.limits.ExportStallMax)
	defer stalled.Stop()
	receiving := wait.NewSignal()
	s.exportClients.Store(receiving, clientAddress(ctx))
	defer s.exportClients.Delete(receiving)
	for response, err := range s.store.Export(key) {
		if err != nil {
			return status.Errorf(codes.Unavailable, "%v", err)
		}
		for taken := false; !taken; {
			stalled.Reset(s.limits.ExportStallMax)
			select {
			case responses <- response:
				taken = true
			case <-receiving:
			case <-stalled.C:
				return status.Errorf(codes.Aborted, "the client has taken no data for %v", s.limits.ExportStallMax)
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
	return nil
}

// extendExports tells the exports of a connection that their data is arriving. Flow control shows that only once for each megabyte.
func (s *Server) extendExports(ctx context.Context) {
	caller := clientAddress(ctx)
	for receiving, address := range s.exportClients.Range {
		if address == caller {
			receiving.(wait.Signal).Notify()
		}
	}
}

func clientAddress(ctx context.Context) string {
	if client, known := peer.FromContext(ctx); known && client.Addr != nil {
		return client.Addr.String()
	}
	return ""
}
