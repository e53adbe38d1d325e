package web

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftplay/core/pb/sessionpb/v1"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/live/bounds"
)

// Sessions starts live sessions for viewers. It must be safe for concurrent use.
type Sessions interface {
	// Open starts a session with the role that the viewer's token gives. The token has been removed from attach. If the error
	// is or wraps a *CloseReason, the viewer gets that. Otherwise it gets the error text and CloseInternal.
	Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (Session, error)
}

// Session serves one viewer. Only one goroutine calls its methods, and Close once at the end.
type Session interface {
	// Handle answers a request. The first one contains attach. Handle may wait for events, but not much longer than a second
	// and not after ctx is done. The frame is not kept.
	Handle(ctx context.Context, r *sessionpb.Request) Frame
	// Ended is closed when the session is over. The next call of Handle returns the reason.
	Ended() <-chan struct{}
	Close()
}

// Frame is a sessionpb.Frame that can be encoded.
type Frame interface {
	// Append appends the encoded frame to b, except for its last part, which is returned as shared. Other viewers may get that
	// part too, so it must not be changed.
	Append(b []byte) (own, shared []byte)
	// Closed returns why the session has ended, or "".
	Closed() string
}

// Options configure a Handler. With the zero value it serves only the page and /healthz.
type Options struct {
	// Sessions may be nil. There is no /api/live then.
	Sessions Sessions
	// ProtocolVersion is the protocol version that viewers must use. It is required with Sessions.
	ProtocolVersion uint32
	// Tokens decide about the role of a viewer. Without any tokens, everybody is an operator. They may be nil.
	Tokens *auth.Tokens
	// TrustedProxies are addresses, or ranges such as 10.0.0.0/8, of proxies whose X-Forwarded-For header names the client. Limits by address
	// then apply to that client.
	TrustedProxies []string
	// AllowOrigins lists further origins (scheme://host or scheme://host:port) whose pages may open a websocket. If a proxy
	// adds TLS, its https:// origin must be listed.
	AllowOrigins []string
	// AllowConnect lists further servers that the page may connect to, as sources of connect-src in the content security
	// policy: wss://host:port, or ws: for any.
	AllowConnect []string
	// AllowEmbed lists the origins whose pages may show this one in an iframe, such as https://course.example; "*" is any. Without it, none
	// may.
	AllowEmbed []string
	// Lessons are served in place of those of the page. They may change at any time. It may be nil.
	Lessons fs.FS
	// Classroom serves the websockets of classes at /api/classroom and below, and a description at /classroom.json. It is only protected against foreign
	// pages. The RemoteAddr of its requests is that of the client, also behind a trusted proxy. It may be nil.
	Classroom http.Handler
	// Recording is a file that the page opens at RecordingAddress. It is only protected against foreign pages. It may be nil.
	Recording []byte
	// Hosts lists further names and addresses of this server. Without tokens, a request must use one of its names in the Host
	// header.
	Hosts []string
	// Ready returns why the process is not ready, or nil. It may be nil.
	Ready func() error
	// Metrics are served at /metrics. It may be nil.
	Metrics prometheus.Gatherer
	// MetricsOpen lets everybody read /metrics, not only operators.
	MetricsOpen bool
	// Pprof serves Go's profiles below /debug/pprof/.
	Pprof bool
	// Compress offers permessage-deflate to viewers. It is off by default: for a frame of a hundred events, it saves half of 3
	// KB, but doubles the time to send and receive the frame (BenchmarkFrame). It pays off for viewers with slow connections.
	Compress bool
	Limits   Limits
	// Log gets a line for each viewer that connects or leaves. It may be nil.
	Log *slog.Logger
}

// Limits bound what viewers can make the server store and do. Zero fields get the defaults below.
type Limits struct {
	// RequestBytesMax bounds one message of a viewer.
	RequestBytesMax int
	// RequestsWaitingMax is how many requests of one viewer may wait while another one is handled.
	RequestsWaitingMax int
	// RequestsPerSecond and RequestsBurst apply to one viewer. The page sends one request for each frame, which makes at most
	// 30 a second.
	RequestsPerSecond, RequestsBurst int
	// CommandsPerSecond and CommandsBurst apply to one viewer.
	CommandsPerSecond, CommandsBurst int
	// FrameBytesMax bounds one frame.
	FrameBytesMax int
	// ViewersMax is the total number of viewers, ViewersPerAddressMax the number from one address, or from one /64 of IPv6.
	ViewersMax, ViewersPerAddressMax int
	// UpgradesPerSecond and UpgradesBurst apply to one address.
	UpgradesPerSecond, UpgradesBurst int
	// WrongTokensPerMinute and WrongTokensBurst apply to one address. Beyond them, the response to a wrong token says that there were too many.
	WrongTokensPerMinute, WrongTokensBurst int
	// HandshakeTimeout bounds how long it takes to write the response to an upgrade.
	HandshakeTimeout time.Duration
	// FirstTimeout is how long a viewer may take to send its first request.
	FirstTimeout time.Duration
	// MessageTimeout is how long a later message may take from its first to its last frame.
	MessageTimeout time.Duration
	// WriteTimeout is how long a viewer may take to receive one frame.
	WriteTimeout time.Duration
	// PingInterval is how often viewers are pinged. After PongTimeout without a pong, a viewer is disconnected.
	PingInterval, PongTimeout time.Duration
	// CloseTimeout is how long a viewer may take to receive its last frame, and then again to close the connection.
	CloseTimeout time.Duration
}

// defaultLimits are the Limits of a Handler that sets none.
var defaultLimits = Limits{
	RequestBytesMax: 64 << 10, RequestsWaitingMax: 16,
	RequestsPerSecond: 120, RequestsBurst: 240,
	CommandsPerSecond: 50, CommandsBurst: 100,
	FrameBytesMax: 32 << 20,
	ViewersMax:    512, ViewersPerAddressMax: 256,
	UpgradesPerSecond: 20, UpgradesBurst: 512,
	WrongTokensPerMinute: 6, WrongTokensBurst: 10,
	HandshakeTimeout: 5 * time.Second,
	FirstTimeout:     5 * time.Second,
	MessageTimeout:   10 * time.Second,
	WriteTimeout:     10 * time.Second,
	PingInterval:     10 * time.Second,
	PongTimeout:      30 * time.Second,
	CloseTimeout:     time.Second,
}

// complete sets the defaults and checks the options.
func (o *Options) complete() error {
	negative, _ := bounds.Negative(o.Limits)
	o.Limits = bounds.WithDefaults(o.Limits, defaultLimits)
	switch l := o.Limits; {
	case o.Sessions != nil && o.ProtocolVersion == 0:
		return errors.New("web: Options.Sessions requires ProtocolVersion")
	case negative != "":
		return fmt.Errorf("web: the limit %s is negative", negative)
	case l.PingInterval >= l.PongTimeout:
		return fmt.Errorf("web: PingInterval (%s) must be shorter than PongTimeout (%s)", l.PingInterval, l.PongTimeout)
	}
	return o.Tokens.Check()
}
