package web

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"raftplay/internal/files/oserr"
	"raftplay/server/internal/live/connlimit"
)

// Limits of one connection. The largest response is the page's wasm file with a few megabytes. Websockets have their own
// limits.
const (
	headerTimeout            = 10 * time.Second
	readTimeout              = 30 * time.Second
	writeTimeout             = 5 * time.Minute
	idleTimeout              = 2 * time.Minute
	headerBytesMax           = 64 << 10
	shutdownTimeout          = 5 * time.Second
	connectionsMax           = 2048
	connectionsPerAddressMax = 512
)

// ServerOptions configure a Server. Zero fields get the defaults above.
type ServerOptions struct {
	// TLS holds the server's certificates. If it is nil, the server uses plain HTTP. The minimum version is TLS 1.2.
	TLS *tls.Config
	// HeaderTimeout is how long a client may take to send the header of a request.
	HeaderTimeout time.Duration
	// ConnectionsMax is the total number of connections, ConnectionsPerAddressMax the number from one address, or from one /64
	// of IPv6. A further connection replaces one that is not a viewer's, or is closed at once if there is none.
	ConnectionsMax, ConnectionsPerAddressMax int
	// Log gets errors such as failed TLS handshakes, at level debug. Log and Registerer may be nil.
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Server serves one handler on one address.
type Server struct {
	listener *connlimit.Listener
	handler  http.Handler
	secure   bool
	http     http.Server
	failed   chan error
	// shutdownTimeout is how long Close waits.
	shutdownTimeout time.Duration
}

// Listen listens on a TCP address. Its error tells the user what to do.
func Listen(address string) (net.Listener, error) {
	switch listener, err := net.Listen("tcp", address); {
	case err == nil:
		return listener, nil
	case oserr.IsAddressInUse(err):
		return nil, fmt.Errorf("%s is in use by another program: stop that, or choose another port", address)
	case oserr.IsAddressDenied(err):
		return nil, fmt.Errorf("this user is not allowed to listen on %s: choose a port above 1023", address)
	default:
		return nil, fmt.Errorf("cannot listen on %s: %w", address, err)
	}
}

// Serve starts a server that takes over the listener. Closing the server also closes the handler if that is a *Handler.
func Serve(listener net.Listener, handler http.Handler, options ServerOptions) *Server {
	log := cmp.Or(options.Log, slog.New(slog.DiscardHandler))
	limited := connlimit.Limit(listener, connlimit.Options{
		ConnectionsMax: cmp.Or(options.ConnectionsMax, connectionsMax),
		PerAddressMax:  cmp.Or(options.ConnectionsPerAddressMax, connectionsPerAddressMax),
		AddressKey:     addressKey, Log: log, Registerer: options.Registerer,
	})
	s := &Server{
		listener: limited,
		handler:  handler,
		secure:   options.TLS != nil,
		failed:   make(chan error, 1),

		shutdownTimeout: shutdownTimeout,
		http: http.Server{
			Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				limited.Identify(r.RemoteAddr, connlimit.Client)
				handler.ServeHTTP(w, r)
			}),
			ConnState: func(c net.Conn, state http.ConnState) {
				if state == http.StateHijacked { // by a viewer's websocket, which has limits of its own
					limited.Identify(c.RemoteAddr().String(), connlimit.Member)
				}
			},
			ReadHeaderTimeout: cmp.Or(options.HeaderTimeout, headerTimeout),
			ReadTimeout:       readTimeout,
			WriteTimeout:      writeTimeout,
			IdleTimeout:       idleTimeout,
			MaxHeaderBytes:    headerBytesMax,
			ErrorLog:          slog.NewLogLogger(log.Handler(), slog.LevelDebug),
		},
	}
	serve := func() error { return s.http.Serve(s.listener) }
	if options.TLS != nil {
		s.http.TLSConfig = options.TLS.Clone()
		s.http.TLSConfig.MinVersion = max(s.http.TLSConfig.MinVersion, tls.VersionTLS12)
		serve = func() error { return s.http.ServeTLS(s.listener, "", "") }
	}
	go func() {
		if err := serve(); !errors.Is(err, http.ErrServerClosed) {
			s.failed <- err
		}
	}()
	return s
}

// URL returns the address of the page for a browser on this machine.
func (s *Server) URL() string {
	address := s.listener.Addr().(*net.TCPAddr)
	host := address.IP.String()
	if address.IP.IsUnspecified() {
		host = "127.0.0.1"
	}
	scheme := "http"
	if s.secure {
		scheme = "https"
	}
	return fmt.Sprintf("%s://%s/", scheme, net.JoinHostPort(host, fmt.Sprint(address.Port)))
}

// Failed delivers the error if serving fails. It delivers nothing after Close.
func (s *Server) Failed() <-chan error { return s.failed }

// Close stops listening, disconnects the viewers, and waits up to shutdownTimeout for responses in progress. Then it closes the connections that
// are left, such as those on which strangers have sent nothing.
func (s *Server) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), s.shutdownTimeout)
	defer cancel()
	closed := make(chan error, 1)
	go func() {
		if h, ok := s.handler.(*Handler); ok {
			closed <- h.Close(ctx)
			return
		}
		closed <- nil
	}()
	err := s.http.Shutdown(ctx)
	if errors.Is(err, context.DeadlineExceeded) {
		err = s.http.Close()
	}
	return errors.Join(err, <-closed)
}

// CheckListen returns an error if everybody on the network could operate the cluster: if address (host:port) is not a
// loopback address, there is no token, and insecure is not set.
func CheckListen(address string, hasTokens, insecure bool) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return fmt.Errorf("%q is not of the form host:port", address)
	}
	if isLoopback(host) || hasTokens || insecure {
		return nil
	}
	return fmt.Errorf("anyone who can reach %s could operate the cluster: set a token file, listen on 127.0.0.1, or use --insecure", address)
}

// WarnListen returns a warning about an address that CheckListen has accepted, or "".
func WarnListen(address string, hasTokens, hasTLS bool) string {
	host, _, err := net.SplitHostPort(address)
	switch {
	case err != nil || isLoopback(host):
		return ""
	case !hasTokens:
		return fmt.Sprintf("anyone who can reach %s can operate the cluster, because there is no token", address)
	case !hasTLS:
		return fmt.Sprintf("tokens and data are sent to %s without encryption: anyone on the network path can read them and operate the cluster", address)
	}
	return ""
}

func isLoopback(host string) bool {
	if strings.EqualFold(host, "localhost") {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.Unmap().IsLoopback()
}
