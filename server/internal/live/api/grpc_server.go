package api

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/live/bounds"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Store is the live store. Its methods may be called from several goroutines.
type Store interface {
	// Propose executes a command, which is read-only from now on. It calls the callback exactly once, from the store's loop
	// or from within Propose. The callback does not block, and treats the response as read-only.
	Propose(req *raftcmdpb.RaftCommandRequest, callback func(*raftcmdpb.RaftCommandResponse))
	// Describe returns the store's ids, and the stores, regions and leaders that it knows. A response has a limited number of regions, from
	// an id on. The result is read-only.
	Describe(fromRegion uint64) *rpcpb.DescribeResponse
	// Export returns the region that holds a key, and then its pairs. An error ends the sequence.
	Export(key []byte) iter.Seq2[*rpcpb.ExportResponse, error]
	// Watch adds a watcher that gets at most eventsPerSecondMax; 0 means the store's own limit.
	Watch(eventsPerSecondMax uint32) (Watcher, error)
}

// Watcher is the source of one watcher's events. Next is called from one goroutine, the other methods from any.
type Watcher interface {
	// Next returns the next response. io.EOF ends the stream normally.
	Next(ctx context.Context) (*rpcpb.WatchResponse, error)
	// RequestState requests the store's current state. The event that follows carries the number.
	RequestState(number uint64)
	// LimitRate changes the limit of events per second, 0 meaning the store's own, and how long the watcher gets nothing once it
	// is reached (rpcpb.WatchRequest).
	LimitRate(perSecond uint32, pause time.Duration)
	Close()
}

// Config configures a Server.
type Config struct {
	Store Store
	// Tokens are those that callers send as `authorization: Bearer <token>`. If there is one, every call needs a token: a viewer's to
	// describe, watch and read, an operator's for everything. They may be nil.
	Tokens *Tokens
	// Limits that are 0 are replaced by DefaultLimits.
	Limits Limits
	// OnCaller is called for each call and stream that is not refused, with its context. It may be nil.
	OnCaller func(context.Context)
	// Logger gets a warning for each refused call. It may be nil.
	Logger *slog.Logger
}

func (c *Config) validate() error {
	if c.Store == nil {
		return errors.New("api: no store")
	}
	if err := c.Tokens.Check(); err != nil {
		return fmt.Errorf("api: %w", err)
	}
	if name, value := bounds.Negative(c.Limits); name != "" {
		return fmt.Errorf("api: limit %s must be at least 1, not %d", name, value)
	}
	return nil
}

// Tokens are for those who assemble a Server without using server/internal/live/auth themselves.
type Tokens = auth.Tokens

// Server serves the clients and watchers of one store.
type Server struct {
	rpcpb.UnimplementedCommandServiceServer
	rpcpb.UnimplementedWatchServiceServer

	store    Store
	tokens   *auth.Tokens
	limits   Limits
	onCaller func(context.Context)
	logger   *slog.Logger
	health   *health.Server
	watchers atomic.Int64
	exports  atomic.Int64
	// journalReaders have the same limit as watchers.
	journalReaders atomic.Int64
	// exportClients has a wait.Signal for each export as a key, and the address of its client as the value.
	exportClients sync.Map
	responseBytes *semaphore.Weighted
	// waitingBytes has the keys and values of the commands that wait for responseBytes.
	waitingBytes atomic.Int64

	closing   chan struct{}
	closeOnce sync.Once
}

// New returns a server to be registered with a grpc.Server.
func New(c Config) (*Server, error) {
	if err := c.validate(); err != nil {
		return nil, err
	}
	s := &Server{
		store: c.Store, tokens: c.Tokens, limits: bounds.WithDefaults(c.Limits, DefaultLimits()), onCaller: c.OnCaller,
		logger: cmp.Or(c.Logger, slog.New(slog.DiscardHandler)), health: health.NewServer(), closing: make(chan struct{}),
	}
	s.responseBytes = semaphore.NewWeighted(int64(s.limits.ResponsesBytesMax))
	if s.onCaller == nil {
		s.onCaller = func(context.Context) {}
	}
	return s, nil
}

// Register adds the services for clients and watchers, and gRPC's health and reflection services. The last two require no
// token; they reveal only that a store is running, and the schema.
func (s *Server) Register(server *grpc.Server) {
	rpcpb.RegisterCommandServiceServer(server, s)
	rpcpb.RegisterWatchServiceServer(server, s)
	if keeper, keeps := s.store.(journalKeeper); keeps {
		rpcpb.RegisterJournalServiceServer(server, journalService{s: s, keeper: keeper})
	}
	if store, repairs := s.store.(repairer); repairs {
		rpcpb.RegisterRepairServiceServer(server, repairService{s: s, store: store})
	}
	healthpb.RegisterHealthServer(server, s.health)
	reflection.Register(server)
}

// SetServing sets the status that the health service reports. It is initially true.
func (s *Server) SetServing(serving bool) {
	status := healthpb.HealthCheckResponse_NOT_SERVING
	if serving {
		status = healthpb.HealthCheckResponse_SERVING
	}
	s.health.SetServingStatus("", status)
}

// Close ends all streams, so that the grpc.Server can stop gracefully. Clients do not learn the outcome of commands that are
// in flight on a stream. Later calls are refused.
func (s *Server) Close() {
	s.closeOnce.Do(func() {
		s.health.Shutdown()
		close(s.closing)
	})
}

// authorize returns what the caller may do. It refuses callers without a valid token, and all calls after Close.
func (s *Server) authorize(ctx context.Context) (auth.Role, error) {
	if wait.IsClosed(s.closing) {
		return 0, errStopping
	}
	granted, err := callerRole(ctx, s.tokens)
	if err != nil {
		s.logger.LogAttrs(ctx, slog.LevelWarn, "refused a call", slog.String("reason", status.Convert(err).Message()))
		return 0, err
	}
	s.onCaller(ctx)
	return granted, nil
}

// authorizeStream is authorize for a stream. The returned context also ends when the server closes, or when the caller's token no longer
// gives the same role; its cause is then the status to return. The caller calls end.
func (s *Server) authorizeStream(rpc context.Context) (ctx context.Context, end func(), granted auth.Role, err error) {
	if granted, err = s.authorize(rpc); err != nil {
		return nil, nil, 0, err
	}
	ctx, cancel := context.WithCancelCause(rpc)
	go func() {
		check := time.NewTicker(s.limits.TokenCheckInterval)
		defer check.Stop()
		for {
			select {
			case <-check.C:
				if now, err := callerRole(rpc, s.tokens); err != nil || now != granted {
					cancel(errTokenChanged)
					return
				}
			case <-s.closing:
				cancel(errStopping)
				return
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, func() { cancel(nil) }, granted, nil
}

// errTokenChanged has a code after which a client connects again, perhaps with a new token.
var errTokenChanged = status.Error(codes.Unavailable, "the token is no longer valid: connect again")

var errStopping = status.Error(codes.Unavailable, "the store is stopping")

// Describe implements rpcpb.CommandServiceServer.
func (s *Server) Describe(ctx context.Context, request *rpcpb.DescribeRequest) (*rpcpb.DescribeResponse, error) {
	granted, err := s.authorize(ctx)
	if err != nil {
		return nil, err
	}
	if request.GetReceiving() {
		if request.GetReceivingExport() {
			s.extendExports(ctx)
		}
		return &rpcpb.DescribeResponse{}, nil
	}
	d := s.store.Describe(request.GetFromRegionId())
	if granted < auth.Operate {
		d = proto.CloneOf(d)
		d.ReadOnly = true
	}
	return d, nil
}

// callerRole returns what the caller may do, or an Unauthenticated error.
func callerRole(ctx context.Context, tokens *auth.Tokens) (auth.Role, error) {
	if !tokens.Any() {
		return auth.Operate, nil
	}
	values := metadata.ValueFromIncomingContext(ctx, "authorization")
	if len(values) != 1 {
		return 0, status.Error(codes.Unauthenticated, "this store requires a token: use --token-file, or send `authorization: Bearer <token>`")
	}
	token, ok := auth.BearerToken(values[0])
	if !ok {
		return 0, status.Error(codes.Unauthenticated, "the authorization is not of the kind `Bearer <token>`")
	}
	role := tokens.Role(token)
	if role == auth.Nothing {
		return 0, status.Error(codes.Unauthenticated, "this store does not know the token")
	}
	return role, nil
}
