package api

import (
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/keepalive"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/live/bounds"
	"raftplay/server/internal/live/cmderr"
)

// Limits bound what clients may send, and how much of it is queued.
type Limits struct {
	KeyBytesMax   int
	ValueBytesMax int
	RequestsMax   int // requests of one command, and also compares
	// CommandBytesMax bounds the keys and values of a command, and ResponseBytesMax those of a response.
	CommandBytesMax  int
	ResponseBytesMax int
	// ResponsesBytesMax bounds the responses that are on their way to all clients together, apart from small ones. Those of one
	// stream have at most ResponseBytesMax. Further commands that read wait.
	ResponsesBytesMax int
	// CommandTimeoutMax is how long a command may wait for its response.
	CommandTimeoutMax time.Duration
	// StreamCommandsMax bounds the commands in flight on one stream. The server does not read more of them, nor while they have
	// sizes.QueueBytesMax.
	StreamCommandsMax int
	// StreamsMax bounds the concurrent calls and streams of one connection. Each takes 14 KB, even if nothing is sent on it.
	StreamsMax  uint32
	WatchersMax int
	// ExportsMax bounds the exports in progress, and ExportStallMax is how long a client may take no data of one.
	ExportsMax     int
	ExportStallMax time.Duration
	// KeepaliveIntervalMin is how often a client may ping the server.
	KeepaliveIntervalMin time.Duration
	// TokenCheckInterval is how often the token of an open stream is checked again.
	TokenCheckInterval time.Duration
}

// DefaultLimits returns the default limits. Those for keys, values and requests are the same as in core/store.
func DefaultLimits() Limits {
	return Limits{
		KeyBytesMax:          sizes.KeyBytesMax,
		ValueBytesMax:        sizes.ValueBytesMax,
		RequestsMax:          sizes.RequestsMax,
		CommandBytesMax:      sizes.CommandBytesMax,
		ResponseBytesMax:     sizes.ResponseBytesMax,
		ResponsesBytesMax:    sizes.ResponsesBytesMax,
		CommandTimeoutMax:    30 * time.Second,
		StreamCommandsMax:    1024,
		StreamsMax:           64,
		WatchersMax:          64,
		ExportsMax:           8,
		ExportStallMax:       time.Minute,
		KeepaliveIntervalMin: 5 * time.Second,
		TokenCheckInterval:   5 * time.Second,
	}
}

// messageOverheadBytes bounds what a message holds besides keys and values. The others are gRPC's flow-control windows and
// buffer sizes.
const (
	messageOverheadBytes  = sizes.OverheadBytes
	streamWindowBytes     = 1 << 20
	connectionWindowBytes = 4 << 20
	bufferBytes           = 64 << 10
)

// ClientSilenceMax is how long a client may send nothing. It is long, because on a slow link a ping waits behind the data of responses.
const ClientSilenceMax = 40 * time.Second

// pingTimeout is the end of that time, in which the server waits for the reply to a ping.
const pingTimeout = 10 * time.Second

// ServerOptions returns the options that a grpc.Server needs for these limits. Later options take precedence: a server that
// also receives larger messages, from other stores, adds a larger MaxRecvMsgSize. One that sets its own keepalive has to allow clients
// ClientSilenceMax, and one that sets its own codec passes it through CountingCodec.
func (l Limits) ServerOptions() []grpc.ServerOption {
	l = bounds.WithDefaults(l, DefaultLimits())
	return []grpc.ServerOption{
		grpc.MaxConcurrentStreams(l.StreamsMax),
		grpc.MaxRecvMsgSize(l.CommandBytesMax + messageOverheadBytes),
		grpc.InitialWindowSize(streamWindowBytes),
		grpc.InitialConnWindowSize(connectionWindowBytes),
		grpc.ReadBufferSize(bufferBytes),
		grpc.WriteBufferSize(bufferBytes),
		grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: l.KeepaliveIntervalMin, PermitWithoutStream: true}),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: ClientSilenceMax - pingTimeout, Timeout: pingTimeout}),
		grpc.ForceServerCodecV2(CountingCodec(encoding.GetCodecV2("proto"))),
	}
}

// check returns an error response for a command that is too large or that its caller may not execute, and nil for others.
// The store checks the rest.
func (l *Limits) check(granted auth.Role, req *raftcmdpb.RaftCommandRequest) (refusal *raftcmdpb.RaftCommandResponse) {
	switch {
	case req == nil:
		return cmderr.Invalidf(req, "the request has no command")
	case granted < auth.Operate && raftcmdpb.IsWriteOrAdmin(req):
		return cmderr.Invalidf(req, "a viewer's token allows only reading and watching: changes need an operator's token")
	}
	limits := cmderr.Limits{
		RequestsMax:     l.RequestsMax,
		KeyBytesMax:     l.KeyBytesMax,
		ValueBytesMax:   l.ValueBytesMax,
		CommandBytesMax: l.CommandBytesMax,
	}
	if err := limits.Check(req); err != nil {
		return cmderr.Invalidf(req, "%v", err)
	}
	return nil
}

// limitResponseSize returns the response, or an error response if it is too large.
func (l *Limits) limitResponseSize(req *raftcmdpb.RaftCommandRequest, response *raftcmdpb.RaftCommandResponse) *raftcmdpb.RaftCommandResponse {
	bytes := raftcmdpb.ResponseBytes(response)
	if bytes <= l.ResponseBytesMax {
		return response
	}
	refusal := cmderr.Invalidf(req, "the response has %d bytes; the limit is %d: request fewer pairs at a time", bytes, l.ResponseBytesMax)
	if raftcmdpb.IsWriteOrAdmin(req) {
		refusal.Header.Error.Outcome = errorpb.Outcome_OUTCOME_MAY_APPLY
	}
	return refusal
}
