package client

import (
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	journalpb "raftplay/core/pb/journalpb/v1"
	"raftplay/internal/files/oserr"
	"raftplay/server/internal/live/journal"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// ReadJournal passes each response of a store's journal to receive, until ctx ends or the stream fails. It always returns an error.
func (c *Client) ReadJournal(ctx context.Context, storeID uint64, request *journalpb.ReadRequest, receive func(*journalpb.ReadResponse)) error {
	address, err := c.storeAddress(ctx, storeID)
	if err != nil {
		return err
	}
	conn, err := c.connTo(address)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(c.ctx, cancel)()
	var stream grpc.ServerStreamingClient[journalpb.ReadResponse]
	if err := conn.openInTime(cancel, func() (err error) {
		stream, err = rpcpb.NewJournalServiceClient(conn.conn).Read(ctx, request)
		return err
	}); err != nil {
		conn.noteSilence()
		return journalError(err)
	}
	c.spawn(func() { conn.followAddresses(ctx) }) // If the client is closed, the stream ends.
	for {
		response, err := stream.Recv()
		switch {
		case status.Code(err) == codes.Unimplemented:
			return journal.ErrNotKept // It is another program.
		case err != nil:
			return journalError(describeRPCError(address, err))
		case response.GetStoreId() != storeID:
			return fmt.Errorf("S%d answered at its address", response.GetStoreId())
		}
		if err := c.checkCluster(address, response.GetClusterId()); err != nil {
			return err
		}
		receive(response)
	}
}

// journalError keeps of a failed connection only whether it was refused. `ctl status` says the rest.
func journalError(err error) error {
	if oserr.IsRefusal(err) {
		return journal.ErrRefused
	}
	failed, isOfCall := errors.AsType[*rpcError](err)
	if errors.Is(err, errNoAnswer) || isOfCall && (failed.code == codes.Unavailable || failed.code == codes.DeadlineExceeded) {
		return journal.ErrNoAnswer
	}
	return err
}
