package client

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/text/errtext"
	"raftplay/server/internal/live/dialer"
	"raftplay/server/rpc"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// storeConn is a connection to one address, with a command stream while it works.
type storeConn struct {
	c       *Client
	address string
	conn    *grpc.ClientConn
	slots   chan struct{} // a token for each command in flight
	// bytesRead counts what has arrived, also of messages that are not complete.
	bytesRead atomic.Int64
	// awaitingData counts the exports that wait for data. followAddresses pauses meanwhile.
	awaitingData atomic.Int32
	// triesAlternative is set while noteSilence waits for a response from another address.
	triesAlternative atomic.Bool

	mu      sync.Mutex
	stream  *commandStream // nil while there is none
	opening *streamAttempt
}

// streamAttempt is a stream that is being opened, shared by all callers that wait for it.
type streamAttempt struct {
	done   chan struct{}
	stream *commandStream
	err    error
}

// gRPC's flow-control windows, and the buffer sizes of a connection.
const (
	streamWindowBytes     = 4 << 20
	connectionWindowBytes = 8 << 20
	bufferBytes           = 64 << 10
)

func (s *storeConn) dial() (*grpc.ClientConn, error) {
	c, address := s.c, s.address
	options := []grpc.DialOption{
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(s.connect),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(responseBytesMax)),
		grpc.WithInitialWindowSize(streamWindowBytes),
		grpc.WithInitialConnWindowSize(connectionWindowBytes),
		grpc.WithReadBufferSize(bufferBytes),
		grpc.WithWriteBufferSize(bufferBytes),
		grpc.WithDisableRetry(), // the client retries by itself, because it must know what was sent
		grpc.WithDisableServiceConfig(),
		grpc.WithIdleTimeout(0),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: c.cfg.BackoffMin, Multiplier: 2, Jitter: 0.5, MaxDelay: c.cfg.BackoffMax},
			MinConnectTimeout: c.cfg.ConnectTimeout,
		}),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
	}
	if c.cfg.TLS != nil {
		options = append(options, grpc.WithTransportCredentials(reloadingCredentials{credentials.NewTLS(c.cfg.TLS()), c.cfg.TLS}))
	}
	if c.cfg.Token != nil {
		options = append(options, grpc.WithPerRPCCredentials(bearer(c.cfg.Token)))
	}
	return dialer.NewClient(address, options...)
}

func (s *storeConn) connect(ctx context.Context, address string) (net.Conn, error) {
	dial := s.c.cfg.Dial
	if dial == nil {
		dial = dialer.Connect
	}
	conn, err := dial(ctx, address)
	if err != nil {
		return nil, err
	}
	return &socket{Conn: conn, of: s, release: context.AfterFunc(s.c.ctx, func() { _ = conn.Close() }), checkedAt: time.Now()}, nil
}

// socket counts what it reads, and is closed with the client. gRPC would first wait for seconds if the store does not read.
type socket struct {
	net.Conn
	of      *storeConn
	release func() bool

	// hasWritten and unconfirmedBytes are about the time since checkedAt. gRPC reads from one goroutine at a time.
	hasWritten       atomic.Bool
	unconfirmedBytes int
	checkedAt        time.Time
}

// receivingInterval is how often a client that only receives says so. A store closes a connection that stays silent, and on a slow link,
// its pings wait behind its data.
const receivingInterval = time.Second

func (s *socket) Read(p []byte) (int, error) {
	n, err := s.Conn.Read(p)
	s.of.bytesRead.Add(int64(n))
	s.unconfirmedBytes += n
	if s.unconfirmedBytes > pingBytesMax && time.Since(s.checkedAt) >= receivingInterval {
		s.unconfirmedBytes, s.checkedAt = 0, time.Now()
		if !s.hasWritten.Swap(false) || s.of.awaitingData.Load() > 0 {
			s.of.c.spawn(s.of.confirmReceiving)
		}
	}
	return n, err
}

func (s *socket) Write(p []byte) (int, error) {
	s.hasWritten.Store(true)
	return s.Conn.Write(p)
}

// confirmReceiving tells the store that data is arriving. The response does not matter, and would wait behind that data.
func (s *storeConn) confirmReceiving() {
	ctx, cancel := context.WithTimeout(s.c.ctx, receivingInterval)
	defer cancel()
	request := &rpcpb.DescribeRequest{FromRegionId: afterAllRegions, Receiving: true, ReceivingExport: s.awaitingData.Load() > 0}
	_, _ = rpcpb.NewCommandServiceClient(s.conn).Describe(ctx, request)
}

func (s *socket) Close() error {
	s.release()
	return s.Conn.Close()
}

// reloadingCredentials is TLS with a new configuration for each connection, so that renewed certificates and authorities
// apply without a restart.
type reloadingCredentials struct {
	credentials.TransportCredentials
	config func() *tls.Config
}

func (c reloadingCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(c.config()).ClientHandshake(ctx, authority, raw)
}

func (c reloadingCredentials) Clone() credentials.TransportCredentials {
	return reloadingCredentials{c.TransportCredentials.Clone(), c.config}
}

// bearer returns the token that is sent with a call.
type bearer func() string

func (b bearer) GetRequestMetadata(context.Context, ...string) (map[string]string, error) {
	// As in a token file, a byte order mark and white space around the token do not count, nor do further lines.
	firstLine, _, _ := strings.Cut(strings.TrimSpace(strings.TrimPrefix(b(), "\ufeff")), "\n")
	token := strings.TrimSpace(firstLine)
	switch {
	case token == "":
		return nil, nil
	case strings.ContainsFunc(token, func(r rune) bool { return r < ' ' || r > '~' }):
		return nil, status.Error(codes.Unauthenticated, "the token holds a character that is invisible or not ASCII: copy it again")
	}
	return map[string]string{"authorization": "Bearer " + token}, nil
}

// RequireTransportSecurity returns false: a cluster on one machine may do without TLS.
func (bearer) RequireTransportSecurity() bool { return false }

// call sends a command to the store and waits for the response. With an error, sent reports whether the store may have
// received the command.
func (s *storeConn) call(ctx context.Context, req *raftcmdpb.RaftCommandRequest, timeout time.Duration) (response *raftcmdpb.RaftCommandResponse, sent bool, err error) {
	defer func() {
		if err == errNoAnswer {
			err = s.noAnswer(timeout)
		}
	}()
	if err := s.takeSlot(ctx, timeout); err != nil {
		return nil, false, err
	}
	defer func() { <-s.slots }()
	stream, err := s.open(ctx)
	if err != nil {
		return nil, false, err
	}
	response, sent, err = stream.call(ctx, req, timeout)
	if err == nil && response == nil {
		err = fmt.Errorf("%s sent an empty response", s.address)
	}
	if err != nil && stream.isBroken() {
		s.forgetStream(stream)
	}
	restoreEmptyValues(response)
	return response, sent, err
}

func (s *storeConn) noAnswer(timeout time.Duration) error {
	return errtext.New(fmt.Sprintf("%s did not respond within %v", s.address, timeout.Round(time.Millisecond)), errNoAnswer)
}

// takeSlot waits until another command may be in flight.
func (s *storeConn) takeSlot(ctx context.Context, timeout time.Duration) error {
	select {
	case s.slots <- struct{}{}:
		return nil // without the cost of a timer
	default:
	}
	select {
	case s.slots <- struct{}{}:
		return nil
	case <-time.After(timeout):
		return errNoAnswer
	case <-ctx.Done():
		return ctx.Err()
	}
}

// openInTime calls open, which opens a stream, and cancels that after ConnectTimeout. gRPC waits for as long as a store allows no more streams.
func (s *storeConn) openInTime(cancel context.CancelFunc, open func() error) error {
	late := time.AfterFunc(s.c.cfg.ConnectTimeout, cancel)
	err := open()
	switch {
	case !late.Stop():
		return s.noAnswer(s.c.cfg.ConnectTimeout)
	case err != nil:
		return describeRPCError(s.address, err)
	}
	return nil
}

// open returns the command stream, after opening one if there is none. Concurrent callers share the attempt.
func (s *storeConn) open(ctx context.Context) (*commandStream, error) {
	s.mu.Lock()
	if s.stream != nil {
		defer s.mu.Unlock()
		return s.stream, nil
	}
	o := s.opening
	if o == nil {
		o = &streamAttempt{done: make(chan struct{})}
		if !s.c.spawn(func() { s.openStream(o) }) {
			s.mu.Unlock()
			return nil, errClosed
		}
		s.opening = o
	}
	s.mu.Unlock()
	select {
	case <-o.done:
		return o.stream, o.err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// openStream checks which store this is, and opens a command stream.
func (s *storeConn) openStream(o *streamAttempt) {
	streamCtx, cancel := context.WithCancel(s.c.ctx)
	_, o.err = s.describeFrom(streamCtx, 0)
	var stream grpc.BidiStreamingClient[rpcpb.StreamRequest, rpcpb.StreamResponse]
	if o.err == nil {
		o.err = s.openInTime(cancel, func() (err error) {
			stream, err = rpcpb.NewCommandServiceClient(s.conn).Stream(streamCtx, grpc.ForceCodecV2(requestCodec))
			return err
		})
	}
	if o.err == nil {
		o.stream, o.err = s.serveStream(streamCtx, newCommandStream(stream, cancel))
	} else {
		cancel()
	}
	s.mu.Lock()
	s.opening, s.stream = nil, o.stream
	s.mu.Unlock()
	close(o.done)
}

// serveStream starts the goroutines of a stream.
func (s *storeConn) serveStream(ctx context.Context, stream *commandStream) (*commandStream, error) {
	read := func() { s.closeStream(stream, stream.read()) }
	write := func() {
		// After io.EOF the reader gets the reason, and closes the stream.
		if err := stream.write(ctx); err != io.EOF {
			s.closeStream(stream, err)
		}
	}
	if s.c.spawn(read) && s.c.spawn(write) && s.c.spawn(func() { stream.timeOut(ctx) }) && s.c.spawn(func() { s.followAddresses(ctx) }) {
		return stream, nil
	}
	stream.fail(errClosed)
	return nil, errClosed
}

// closeStream ends a stream that has failed.
func (s *storeConn) closeStream(stream *commandStream, reason error) {
	s.forgetStream(stream)
	switch {
	case reason == io.EOF:
		reason = fmt.Errorf("%s has ended the stream", s.address)
	case s.c.ctx.Err() != nil:
		reason = errClosed
	default:
		reason = describeRPCError(s.address, reason)
	}
	stream.fail(reason)
}

// forgetStream makes the next command open a new stream.
func (s *storeConn) forgetStream(stream *commandStream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.stream == stream {
		s.stream = nil
	}
}

// describe adds what the store knows to the region cache. It fails if the store is too old, or belongs to another cluster.
// The result has the regions of all pages.
func (s *storeConn) describe(ctx context.Context) (*rpcpb.DescribeResponse, error) {
	first, err := s.describeFrom(ctx, 0)
	for d := first; err == nil && d.GetNextRegionId() != 0; {
		d, err = s.describeFrom(ctx, d.GetNextRegionId())
		first.Regions = append(first.Regions, d.GetRegions()...)
	}
	return first, err
}

// describeFrom is describe for as many of the regions as fit into one response, from an id on.
func (s *storeConn) describeFrom(ctx context.Context, regionID uint64) (*rpcpb.DescribeResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, s.c.cfg.ConnectTimeout)
	defer cancel()
	d, err := rpcpb.NewCommandServiceClient(s.conn).Describe(ctx, &rpcpb.DescribeRequest{FromRegionId: regionID})
	if err != nil {
		err = describeRPCError(s.address, err)
	} else if err = rpc.CheckVersion(s.address, d.GetVersion()); err == nil {
		err = s.c.checkCluster(s.address, d.GetClusterId())
	}
	if err != nil {
		if !errors.Is(ctx.Err(), context.Canceled) { // not if the caller gave up early
			s.noteSilence()
		}
		if !slices.Contains(s.c.cfg.Endpoints, s.address) {
			err = &learnedAddressError{err}
		}
		return nil, err
	}
	// What a refused store knows is about the cluster of its original, or of an earlier one.
	if d.GetFacts().GetRefusal() == "" {
		s.c.regions.addDescription(s.address, d)
	}
	return d, nil
}

// noteSilence looks for a store that does not respond here. If it responds at its advertised address,
// that takes the place of this one.
func (s *storeConn) noteSilence() {
	alternative := s.c.regions.noteSilence(s.address)
	if alternative == "" || s.triesAlternative.Swap(true) {
		return
	}
	s.c.spawn(func() {
		defer s.triesAlternative.Store(false)
		if conn, err := s.c.connTo(alternative); err == nil {
			_, _ = conn.describeFrom(s.c.ctx, afterAllRegions) // The next silence tries again.
		}
	})
}
