package client

import (
	"context"
	"errors"
	"io"
	"time"

	"google.golang.org/grpc"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Export passes the region that holds a key, and then its pairs, to receive. All of them are from one point in the region's log, which is
// not before the start of the call. If the store fails or falls silent, Export starts over until ctx ends: receive then gets the region
// again, and must discard the pairs that it has. Export returns an error of receive at once.
func (c *Client) Export(ctx context.Context, key []byte, receive func(*rpcpb.ExportResponse) error) error {
	return c.ExportWithProgress(ctx, key, receive, func() {})
}

// ExportWithProgress is Export, and also calls arriving from time to time while a response is crossing a slow link.
func (c *Client) ExportWithProgress(ctx context.Context, key []byte, receive func(*rpcpb.ExportResponse) error, arriving func()) error {
	for doublings := 0; ; {
		final, err := c.exportOnce(ctx, key, c.cfg.AttemptTimeout<<doublings, receive, arriving)
		if errors.Is(err, errNoAnswer) {
			doublings = min(doublings+1, doublingsMax) // its disk may only be slow
		}
		if err == nil || final || isPermanent(err) {
			return err
		}
		if c.sleep(ctx, c.cfg.BackoffMax) != nil {
			return &NotApplied{Cause: err}
		}
	}
}

// exportOnce also reports whether the outcome is final.
func (c *Client) exportOnce(
	ctx context.Context, key []byte, patience time.Duration, receive func(*rpcpb.ExportResponse) error, arriving func(),
) (final bool, err error) {
	// This finds the leader, and waits until there is one.
	route, _ := c.regions.byKey(key)
	if _, _, err := c.readRegion(ctx, byReadIndex(), nil, smallRead(route.region, key)); err != nil {
		return true, err
	}
	route, _ = c.regions.byKey(key)
	address, err := c.storeAddress(ctx, route.leader)
	if err != nil {
		return false, err
	}
	conn, err := c.connTo(address)
	if err != nil {
		return false, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var stream grpc.ServerStreamingClient[rpcpb.ExportResponse]
	if err := conn.openInTime(cancel, func() (err error) {
		stream, err = rpcpb.NewCommandServiceClient(conn.conn).Export(ctx, &rpcpb.ExportRequest{Key: key})
		return err
	}); err != nil {
		return false, err
	}
	for {
		var response *rpcpb.ExportResponse
		err := conn.whileDataArrives(patience, arriving, func() (err error) {
			response, err = stream.Recv()
			return err
		})
		switch {
		case errors.Is(err, errNoAnswer):
			return false, err
		case errors.Is(err, io.EOF):
			return true, nil
		case err != nil:
			return false, describeRPCError(address, err)
		}
		restoreEmptyPairs(response.GetPairs())
		if err := receive(response); err != nil {
			return true, err
		}
	}
}

func byReadIndex() *raftcmdpb.RequestHeader {
	return &raftcmdpb.RequestHeader{ReadMode: raftcmdpb.ReadMode_READ_MODE_READ_INDEX}
}

// pingBytesMax is more than the pings of an idle connection amount to.
const pingBytesMax = 512

// whileDataArrives waits for receive, however long that takes, unless no data arrives for patience. The caller must then make receive return.
func (s *storeConn) whileDataArrives(patience time.Duration, arriving func(), receive func() error) error {
	s.awaitingData.Add(1)
	defer s.awaitingData.Add(-1)
	result := make(chan error, 1)
	go func() { result <- receive() }()
	for {
		before := s.bytesRead.Load()
		select {
		case err := <-result:
			return err
		case <-time.After(patience):
			if s.bytesRead.Load()-before <= pingBytesMax {
				return s.noAnswer(patience)
			}
			arriving()
		}
	}
}
