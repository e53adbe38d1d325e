package transport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftplay/server/rpc"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Inbox receives the messages.
type Inbox interface {
	// Deliver takes ownership of a message that an incarnation of another store has sent. It must not block for long: what
	// does not fit, it drops and counts. It is called from several goroutines, but in order for the messages of one
	// connection.
	Deliver(fromStore, fromIncarnation uint64, envelope *rpcpb.MessageEnvelope)
}

// ServerConfig configures a Server.
type ServerConfig struct {
	ClusterID, StoreID uint64
	Inbox              Inbox
	// OnAddress is called with a store's address each time it opens a stream, which it does about once per PingInterval. It
	// is usually Transport.SetAddress. It may be called from several goroutines, and may be nil.
	OnAddress func(storeID uint64, address string)
	// Admit returns why a stream is refused whose header is valid otherwise, or nil. It may be called from several goroutines, and may be
	// nil.
	Admit func(header *rpcpb.StreamHeader) error
	// OnSender is called with a stream's context when its header has been accepted. It may be nil.
	OnSender func(context.Context)
	// SnapshotTraffic is called, with false, while parts of snapshot chunks come from a store. It must not block, and may be nil.
	SnapshotTraffic func(storeID uint64, outgoing bool)
	// Logger may be nil.
	Logger *slog.Logger
	Limits Limits
}

// Server receives the messages of other stores.
type Server struct {
	rpcpb.UnimplementedPeerServiceServer
	rpcpb.UnimplementedLinkServiceServer
	cfg     ServerConfig
	stores  *storeRegistry
	senders senders

	streams                     atomic.Int64
	delivered, invalid, refused atomic.Uint64
}

var _ rpcpb.PeerServiceServer = (*Server)(nil)

// NewServer returns a server to be registered as PeerService and LinkService with a grpc.Server that has ServerOptions.
func NewServer(cfg ServerConfig) *Server {
	cfg.Logger = cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	cfg.Limits = cfg.Limits.withDefaults()
	return &Server{cfg: cfg, stores: newStoreRegistry(cfg.Limits.StoresMax)}
}

// Send implements rpcpb.PeerServiceServer: it answers a ping. Only a store that is too old sends more than one request.
func (s *Server) Send(stream grpc.ClientStreamingServer[rpcpb.SendRequest, rpcpb.SendResponse]) error {
	if err := serve(s, stream, stream.Recv, func(from *sender, _ *rpcpb.SendRequest, first bool) error {
		if !first {
			return s.refuse(from.storeID, "%s", &rpc.TooOldError{Store: fmt.Sprintf("S%d", from.storeID)})
		}
		return nil
	}); err != nil {
		return err
	}
	return stream.SendAndClose(&rpcpb.SendResponse{})
}

// withHeader is the request of a stream.
type withHeader[Request any] interface {
	*Request
	GetHeader() *rpcpb.StreamHeader
}

// serve checks who has opened a stream, and handles its requests until it ends.
func serve[Request any, R withHeader[Request]](
	s *Server, stream grpc.ServerStream, receive func() (*Request, error), handle func(from *sender, request R, first bool) error,
) error {
	s.streams.Add(1)
	defer s.streams.Add(-1)
	request, err := receiveFirst(stream.Context(), s.cfg.Limits.ConnectTimeout, receive)
	if err != nil {
		return err
	}
	from, err := s.checkHeader(stream.Context(), R(request).GetHeader())
	if err != nil {
		return err
	}
	defer s.senders.open(from.storeID)()
	if s.cfg.OnSender != nil {
		s.cfg.OnSender(stream.Context())
	}
	// The sender waits for the response header before it uses the stream.
	if err := stream.SendHeader(metadata.MD{}); err != nil {
		return err
	}
	for first := true; err == nil; first = false {
		if err = handle(from, request, first); err == nil {
			request, err = receive()
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// receiveFirst returns the first request of a stream, which must arrive in time. If it does not, the goroutine ends with the
// stream.
func receiveFirst[Request any](ctx context.Context, timeout time.Duration, receive func() (*Request, error)) (*Request, error) {
	type received struct {
		request *Request
		err     error
	}
	first := make(chan received, 1)
	go func() {
		request, err := receive()
		first <- received{request, err}
	}()
	select {
	case r := <-first:
		return r.request, r.err
	case <-ctx.Done():
		return nil, status.FromContextError(ctx.Err()).Err()
	case <-time.After(timeout):
		return nil, status.Errorf(codes.DeadlineExceeded, "the stream had no header within %v", timeout)
	}
}

// deliver passes valid messages to the inbox and drops the others. An error ends the stream.
func (s *Server) deliver(from *sender, envelopes []*rpcpb.MessageEnvelope) error {
	if err := s.checkStart(from); err != nil {
		return err
	}
	if len(envelopes) > requestMessagesMax {
		return s.refuse(from.storeID, "the request has %d messages; the limit is %d", len(envelopes), requestMessagesMax)
	}
	for _, envelope := range envelopes {
		reason := checkMessage(from, s.cfg.StoreID, envelope, s.cfg.Limits.MessageBytesMax)
		if reason == "" {
			s.delivered.Add(1)
			s.cfg.Inbox.Deliver(from.storeID, from.incarnation, envelope)
			continue
		}
		s.invalid.Add(1)
		if from.invalid++; from.invalid == 1 {
			s.cfg.Logger.Warn("dropped an invalid message; others of the same stream are only counted",
				"store", s.cfg.StoreID, "from", from.storeID, "reason", reason)
		}
		if from.invalid > invalidMessagesMax {
			return s.refuse(from.storeID, "more than %d messages of this stream are invalid; the last one: %s", invalidMessagesMax, reason)
		}
	}
	return nil
}

// checkMessage returns why a message cannot come from the sender of the stream or is not for this store, or "".
func checkMessage(from *sender, toStore uint64, envelope *rpcpb.MessageEnvelope, bytesMax int) string {
	m := envelope.GetMessage()
	chunk := m.GetSnapshotChunk() != nil
	switch {
	case envelope == nil:
		return "the request is empty"
	case envelope.GetId() == 0:
		return "it has no id"
	case m == nil:
		return "it is empty"
	case sizeBytes(envelope, bytesMax) > bytesMax:
		return fmt.Sprintf("it has %d bytes; the limit is %d", proto.Size(envelope), bytesMax)
	case m.GetFromPeer().GetStoreId() != from.storeID:
		return fmt.Sprintf("it is from S%d, on a stream from S%d", m.GetFromPeer().GetStoreId(), from.storeID)
	case m.GetToPeer().GetStoreId() != toStore:
		return fmt.Sprintf("it is for S%d, and this is S%d", m.GetToPeer().GetStoreId(), toStore)
	case m.GetExtra() == nil && len(m.GetMessage()) == 0:
		return "it has no content"
	case m.GetExtra() != nil && len(m.GetMessage()) > 0:
		return "it has both a raft message and another content"
	case chunk != from.snapshots:
		return "snapshot chunks, and nothing else, come in the fragments of a snapshot"
	case !isWellFormed(m.GetMessage()):
		return "its raft message does not parse"
	}
	return ""
}

// isWellFormed reports whether b is a sequence of protobuf fields. Decoding them is up to the store.
func isWellFormed(b []byte) bool {
	for len(b) > 0 {
		_, _, n := protowire.ConsumeField(b)
		if n < 0 {
			return false
		}
		b = b[n:]
	}
	return true
}

const (
	// serverPingInterval is how long a client may be silent before the server pings it and, without a reply, closes the
	// connection.
	serverPingInterval = 5 * time.Second

	// handshakeTimeout is how long a new connection may take for TLS and HTTP/2.
	handshakeTimeout = 10 * time.Second

	// connectionIdleMax is how long a connection may have no call. Clients connect again when they need to.
	connectionIdleMax = time.Minute

	// streamWindowBytes and connectionWindowBytes are gRPC's flow-control windows. Setting them turns off gRPC's own
	// bandwidth estimation and its pings. A quarter of each may be unannounced, and the rest holds a full sendWindow.
	streamWindowBytes     = windowBytesMax * 3 / 2
	connectionWindowBytes = 2 * windowBytesMax
)

// ServerOptions returns the options that a grpc.Server needs to receive other stores' messages. With TLS, add grpc.Creds
// with the server configuration of LoadTLS. When an option is given twice, gRPC uses the last one: pass these last, because
// their message size limit is the largest.
func ServerOptions(limits Limits) []grpc.ServerOption {
	l := limits.withDefaults()
	return []grpc.ServerOption{
		grpc.MaxRecvMsgSize(max(l.MessageBytesMax, l.BatchBytesMax) + requestOverheadBytes),
		grpc.ForceServerCodecV2(codec),
		grpc.InitialWindowSize(streamWindowBytes),
		grpc.InitialConnWindowSize(connectionWindowBytes),
		grpc.ConnectionTimeout(handshakeTimeout),
		grpc.KeepaliveParams(keepalive.ServerParameters{
			Time: serverPingInterval, Timeout: l.PingTimeout, MaxConnectionIdle: connectionIdleMax,
		}),
	}
}
