package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"raftplay/server/internal/live/dialer"
	"raftplay/server/rpc"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// connection is one connection to a store.
type connection struct {
	*remoteStore
	client   rpcpb.PeerServiceClient
	commands rpcpb.CommandServiceClient
	header   *rpcpb.StreamHeader
	activity *readActivity
	// hasCheckedVersion is set by the first identify.
	hasCheckedVersion bool
}

// runConnection connects and sends until the connection breaks. It returns how long it was connected, 0 if it never was, and
// why it ended.
func (r *remoteStore) runConnection(address string, changed <-chan struct{}) (connectedFor time.Duration, err error) {
	c := &connection{remoteStore: r, activity: newReadActivity(), header: &rpcpb.StreamHeader{
		ClusterId: r.t.cfg.ClusterID, FromStore: r.t.cfg.StoreID, ToStore: r.storeID, FromIncarnation: r.t.cfg.Incarnation,
		FromAddress: r.t.cfg.Address, FromDisk: r.t.cfg.DiskID, FromStart: r.t.cfg.StartID,
	}}
	conn, err := connect(r.t.cfg.dial, address, r.storeID, r.t.cfg.TLS, r.t.cfg.Limits, c.activity)
	if err != nil {
		return 0, err
	}
	defer conn.Close()
	c.client, c.commands = rpcpb.NewPeerServiceClient(conn), rpcpb.NewCommandServiceClient(conn)

	// The first goroutine that fails ends the others, and its error is the reason for the disconnect.
	ctx, end := context.WithCancelCause(r.t.ctx)
	var work sync.WaitGroup
	defer work.Wait()
	defer end(nil)
	work.Go(func() { end(c.awaitChange(ctx, changed)) })
	var stream *pacedStream
	if err = c.identify(ctx); err == nil {
		stream, err = c.openStream(ctx, rpcpb.NewLinkServiceClient(conn), end)
	}
	if err == nil {
		err = r.openQueues()
	}
	if err != nil {
		return 0, err
	}
	started := time.Now()
	r.t.cfg.Logger.Info("connected to a store", "store", r.t.cfg.StoreID, "to", r.storeID, "address", address)

	work.Go(func() { end(stream.send(ctx)) })
	work.Go(func() { end(stream.receiveAcknowledgements()) })
	work.Go(func() { end(c.probe(ctx)) })
	work.Go(func() { end(c.identifyRepeatedly(ctx)) })
	work.Wait()
	r.mu.Lock()
	r.closeQueues()
	r.mu.Unlock()
	return max(time.Since(started), 1), context.Cause(ctx)
}

// awaitChange returns when the link is cut or the store's address changes.
func (c *connection) awaitChange(ctx context.Context, changed <-chan struct{}) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-changed:
	}
	if _, cut, _ := c.target(); cut {
		return errCut
	}
	return errMoved
}

// openStream opens the stream for messages. If that takes too long, it ends the connection.
func (c *connection) openStream(ctx context.Context, link rpcpb.LinkServiceClient, end func(error)) (*pacedStream, error) {
	timeout := c.t.cfg.Limits.ConnectTimeout
	timer := time.AfterFunc(timeout, func() { end(fmt.Errorf("S%d did not respond within %v", c.storeID, timeout)) })
	defer timer.Stop()
	carrier, err := link.Carry(ctx, grpc.ForceCodecV2(codec))
	if err == nil {
		err = sendHeader(carrier, &rpcpb.CarryRequest{Header: c.header})
	}
	return c.newPacedStream(carrier), cmp.Or(context.Cause(ctx), err)
}

// sendHeader sends the first request. The server accepts the stream by sending its own header after it has checked the sender's.
func sendHeader(stream grpc.ClientStream, request any) error {
	if err := stream.SendMsg(request); err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if header, err := stream.Header(); header != nil || err != nil {
		return err
	}
	return stream.RecvMsg(&rpcpb.CarryResponse{}) // the reason for the refusal
}

// connect creates a connection; the first call opens it.
func connect(dial dialFunc, address string, storeID uint64, secure func() *tls.Config, limits Limits, activity *readActivity) (*grpc.ClientConn, error) {
	security := insecure.NewCredentials()
	if secure != nil {
		security = credentials.NewTLS(secure())
	}
	return dialer.NewClient(address,
		grpc.WithContextDialer(dial),
		grpc.WithTransportCredentials(storeCredentials{security, storeID, activity}),
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(max(limits.MessageBytesMax, limits.BatchBytesMax)+requestOverheadBytes)),
		// A broken connection is closed, and the remoteStore opens a new one.
		grpc.WithDisableRetry(), grpc.WithDisableServiceConfig(), grpc.WithIdleTimeout(0),
	)
}

// describeError turns the error that ended a connection into one sentence. gRPC reports the cause only as text; unknown
// texts are returned as they are.
func describeError(err error, storeID uint64, secured bool) string {
	if err == nil || errors.Is(err, io.EOF) {
		return fmt.Sprintf("S%d ended the stream", storeID)
	}
	if errors.Is(err, context.Canceled) {
		return "the connection was closed"
	}
	text := rpc.UnwrapMessage(status.Convert(err).Message())
	has := func(part string) bool { return strings.Contains(text, part) }
	switch {
	case status.Code(err) == codes.Unimplemented:
		return fmt.Sprintf("it is another program, or %s", &rpc.TooOldError{Store: "the store"})
	case has("tls: certificate required"):
		return fmt.Sprintf("S%d requires a certificate, but this store has none", storeID)
	case has("remote error: tls:"):
		return fmt.Sprintf("S%d rejected the TLS handshake of this store: %s", storeID, textFrom(text, "tls:"))
	case has("first record does not look like a TLS handshake"):
		return fmt.Sprintf("this store uses TLS, but S%d does not", storeID)
	case has("x509:"):
		return fmt.Sprintf("this store rejected the certificate of S%d: %s", storeID, textFrom(text, "x509:"))
	case has("error reading server preface") && !secured:
		return fmt.Sprintf("S%d closed the connection: it may require TLS, which this store does not use", storeID)
	case has("error reading from server:"):
		return "the connection broke:" + strings.TrimPrefix(textFrom(text, "error reading from server:"), "error reading from server:")
	}
	return text
}

func textFrom(text, part string) string { return text[strings.Index(text, part):] }
