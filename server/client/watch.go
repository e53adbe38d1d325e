package client

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"

	"raftplay/server/rpc"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// WatchStream receives the events of one store. Recv is called from one goroutine, the other methods from any.
type WatchStream struct {
	address  string
	stream   grpc.BidiStreamingClient[rpcpb.WatchRequest, rpcpb.WatchResponse]
	cancel   context.CancelFunc
	c        *Client
	release  func() bool
	gotHello bool

	mu                 sync.Mutex // held while sending
	eventsPerSecondMax uint32
	pause              time.Duration
	selection          *rpcpb.RegionSelection
}

// Watch streams the events of a store, at most eventsPerSecondMax; 0 means the store's own limit. The stream ends with ctx,
// Close, or the client.
func (c *Client) Watch(ctx context.Context, storeID uint64, eventsPerSecondMax uint32) (*WatchStream, error) {
	address, err := c.storeAddress(ctx, storeID)
	if err != nil {
		return nil, err
	}
	return c.WatchAddress(ctx, address, eventsPerSecondMax)
}

// WatchAddress is Watch for the store at an address.
func (c *Client) WatchAddress(ctx context.Context, address string, eventsPerSecondMax uint32) (*WatchStream, error) {
	conn, err := c.connTo(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &WatchStream{
		address: address, cancel: cancel, c: c, eventsPerSecondMax: eventsPerSecondMax, release: context.AfterFunc(c.ctx, cancel),
	}
	err = conn.openInTime(cancel, func() (err error) {
		if w.stream, err = rpcpb.NewWatchServiceClient(conn.conn).Watch(ctx); err != nil {
			return err
		}
		return w.send(&rpcpb.WatchRequest{})
	})
	if err != nil {
		w.Close()
		return nil, err
	}
	c.spawn(func() { conn.followAddresses(ctx) }) // If the client is closed, Recv says so.
	return w, nil
}

// Recv returns the next response. io.EOF means that the store has ended the stream normally. The first response contains the
// hello; it is an error if the store is too old, or belongs to another cluster.
func (w *WatchStream) Recv() (*rpcpb.WatchResponse, error) {
	response, err := w.stream.Recv()
	switch {
	case err == io.EOF:
	case err != nil && w.c.ctx.Err() != nil:
		err = errClosed
	case err != nil:
		err = describeRPCError(w.address, err)
	case w.gotHello:
	case response.GetHello() == nil:
		err = fmt.Errorf("%s did not say which store it is", w.address)
	default:
		hello := response.GetHello()
		if err = rpc.CheckVersion(w.address, hello.GetVersion()); err == nil {
			err = w.c.checkCluster(w.address, hello.GetClusterId())
		}
	}
	if err != nil {
		w.Close()
		return nil, err
	}
	w.gotHello = true
	return response, nil
}

// RequestState requests the store's current state. The store_state_reported event that follows carries the number, which must not be
// 0.
func (w *WatchStream) RequestState(number uint64) error {
	return w.send(&rpcpb.WatchRequest{StateRequestId: number})
}

// LimitRate changes the limit of events per second, and how long the store pauses once it is reached; see rpcpb.WatchRequest.
func (w *WatchStream) LimitRate(eventsPerSecondMax uint32, pause time.Duration) error {
	w.mu.Lock()
	w.eventsPerSecondMax, w.pause = eventsPerSecondMax, pause
	w.mu.Unlock()
	return w.send(&rpcpb.WatchRequest{})
}

// SelectRegions lets the store leave out the states and events of other regions. nil selects all.
func (w *WatchStream) SelectRegions(selection *rpcpb.RegionSelection) error {
	w.mu.Lock()
	w.selection = selection
	w.mu.Unlock()
	return w.send(&rpcpb.WatchRequest{})
}

// send sends a request with the current limits. If the stream has ended, Recv returns the reason.
func (w *WatchStream) send(request *rpcpb.WatchRequest) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	request.EventsPerSecondMax, request.PauseMicros = w.eventsPerSecondMax, w.pause.Microseconds()
	request.Selection = w.selection
	if err := w.stream.Send(request); err != nil && err != io.EOF {
		return err
	}
	return nil
}

// Close ends the stream, and Recv returns.
func (w *WatchStream) Close() {
	w.release()
	w.cancel()
}
