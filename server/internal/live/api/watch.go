package api

import (
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Watch implements rpcpb.WatchServiceServer. It waits for the watcher's first request, or for the end of its requests.
func (s *Server) Watch(rpc grpc.BidiStreamingServer[rpcpb.WatchRequest, rpcpb.WatchResponse]) error {
	ctx, end, _, err := s.authorizeStream(rpc.Context())
	if err != nil {
		return err
	}
	defer end()
	defer s.watchers.Add(-1)
	if n := s.watchers.Add(1); n > int64(s.limits.WatchersMax) {
		return status.Errorf(codes.ResourceExhausted, "the store has %d watchers; the most is %d", n-1, s.limits.WatchersMax)
	}
	requests := make(chan *rpcpb.WatchRequest)
	go receiveWatch(ctx, rpc, requests) // ends with the stream, if not before
	var first *rpcpb.WatchRequest
	select {
	case first = <-requests:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	w, err := s.store.Watch(first.GetEventsPerSecondMax())
	if err != nil {
		return status.Errorf(codes.Unavailable, "the store cannot be watched: %v", err)
	}
	defer w.Close()
	var applying sync.WaitGroup
	defer applying.Wait()
	defer end() // so that nothing uses the watcher when it is closed
	applying.Go(func() { applyWatchRequests(ctx, w, first, requests) })
	return sendEvents(ctx, rpc, w)
}

// pauseMicrosMax bounds the pause that a watcher may request.
const pauseMicrosMax = 60_000_000

// receiveWatch passes on the watcher's requests, and nil at their end.
func receiveWatch(ctx context.Context, rpc grpc.BidiStreamingServer[rpcpb.WatchRequest, rpcpb.WatchResponse], requests chan<- *rpcpb.WatchRequest) {
	for {
		in, err := rpc.Recv()
		if err != nil && err != io.EOF {
			return // the context is done too
		}
		select {
		case requests <- in:
		case <-ctx.Done():
			return
		}
		if err == io.EOF {
			return
		}
	}
}

// sendEvents sends the watcher's responses until the stream ends, and returns its status.
func sendEvents(ctx context.Context, rpc grpc.BidiStreamingServer[rpcpb.WatchRequest, rpcpb.WatchResponse], w Watcher) error {
	for {
		response, err := w.Next(ctx)
		switch {
		case err == nil:
		case errors.Is(err, io.EOF):
			return nil
		case ctx.Err() != nil:
			return context.Cause(ctx)
		default:
			return status.Errorf(codes.Unavailable, "the store is not shown any more: %v", err)
		}
		if err := rpc.Send(response); err != nil {
			return err
		}
	}
}

// applyWatchRequests passes the watcher's requests to the store until ctx is done.
func applyWatchRequests(ctx context.Context, w Watcher, first *rpcpb.WatchRequest, requests <-chan *rpcpb.WatchRequest) {
	limit, pauseMicros := first.GetEventsPerSecondMax(), int64(0)
	selector, selects := w.(interface{ SelectRegions(*rpcpb.RegionSelection) })
	var selection *rpcpb.RegionSelection
	for request := first; ; {
		if request != nil && selects && !proto.Equal(request.Selection, selection) {
			selection = request.Selection
			selector.SelectRegions(selection)
		}
		if request != nil && (request.GetEventsPerSecondMax() != limit || request.GetPauseMicros() != pauseMicros) {
			limit, pauseMicros = request.GetEventsPerSecondMax(), request.GetPauseMicros()
			w.LimitRate(limit, time.Duration(min(max(pauseMicros, 0), pauseMicrosMax))*time.Microsecond)
		}
		if show := request.GetStateRequestId(); show != 0 {
			w.RequestState(show)
		}
		select {
		case request = <-requests:
		case <-ctx.Done():
			return
		}
	}
}
