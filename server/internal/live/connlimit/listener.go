// Package connlimit limits the connections of a process, so that its stores can always open their files. A store that cannot write
// a file stops, and each connection is an open file too.
package connlimit

import (
	"cmp"
	"errors"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// Options configure a Listener.
type Options struct {
	// ConnectionsMax is the total number of connections. PerAddressMax is the number from one address as AddressKey returns it;
	// 0 means no such limit.
	ConnectionsMax, PerAddressMax int
	AddressKey                    func(remote string) string
	// SilenceMax is how long a connection may deliver nothing before it is closed; 0 means forever.
	SilenceMax time.Duration
	// ClientSilenceMax applies to the connections of clients instead, if it is longer.
	ClientSilenceMax time.Duration
	// Log and Registerer may be nil.
	Log        *slog.Logger
	Registerer prometheus.Registerer
}

// Peer says what a Listener knows about the other end of a connection.
type Peer int

const (
	// Stranger has not made a valid request yet.
	Stranger Peer = iota
	// Client has made one. Clients connect again when they need to.
	Client
	// Member is another store or a viewer. Its connection is never closed in favour of another one.
	Member
)

// Listener accepts a limited number of connections. At the limit, a new connection replaces one of a stranger or, if there are
// hardly any, that of the client that has been silent longest. So nobody can keep others out by holding connections open. Only if
// all are members' is the new one closed.
type Listener struct {
	net.Listener
	options  Options
	closed   atomic.Uint64 // connections that were closed because of a limit
	closedAt warning
	failedAt warning
	metrics  []prometheus.Collector

	mu    sync.Mutex
	conns map[*conn]struct{}
	// byRemote has the same connections by the address of the other end.
	byRemote  map[string]*conn
	addresses map[string]int // connections by AddressKey
}

// conn is a connection that counts until its file is closed. It embeds the TCP connection, so that two buffers can still be written
// with one system call.
type conn struct {
	*net.TCPConn
	listener        *Listener
	remote, address string
	peer            Peer // guarded by the listener's mu
	readAt          atomic.Int64
	closed          chan struct{}
	closeOnce       sync.Once
	closeErr        error
}

// strangersShare is the part of the connections that strangers may always have: 1 of 8. Otherwise no new client or store could
// connect while clients have all of them.
const strangersShare = 8

// Limit returns a listener that takes over another one, which must be for TCP.
func Limit(l net.Listener, o Options) *Listener {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.AddressKey == nil {
		o.AddressKey = func(string) string { return "" }
	}
	limited := &Listener{Listener: l, options: o, conns: map[*conn]struct{}{}, byRemote: map[string]*conn{}, addresses: map[string]int{}}
	limited.register()
	return limited
}

func (l *Listener) register() {
	if l.options.Registerer == nil {
		return
	}
	port := prometheus.Labels{"port": l.Addr().String()}
	l.metrics = []prometheus.Collector{
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "raftplay_connections", Help: "Open connections of a port.", ConstLabels: port},
			func() float64 { return float64(l.Open()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "raftplay_connections_max", Help: "Most connections that a port may have.", ConstLabels: port},
			func() float64 { return float64(l.options.ConnectionsMax) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{Name: "raftplay_connections_closed_total", Help: "Connections closed because a port had too many.", ConstLabels: port},
			func() float64 { return float64(l.closed.Load()) }),
	}
	for _, m := range l.metrics {
		_ = l.options.Registerer.Register(m) // fails only if the port already has metrics, and two listeners cannot share one
	}
}

// Close implements net.Listener. It also closes the connections of strangers, because a server that stops would wait for their
// first request.
func (l *Listener) Close() error {
	for _, m := range l.metrics {
		l.options.Registerer.Unregister(m)
	}
	err := l.Listener.Close()
	l.mu.Lock()
	var strangers []*conn
	for c := range l.conns {
		if c.peer == Stranger {
			strangers = append(strangers, c)
		}
	}
	l.mu.Unlock()
	for _, c := range strangers {
		_ = c.Close()
	}
	return err
}

// Open returns the number of open connections.
func (l *Listener) Open() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.conns)
}

// acceptPause is the time between two attempts while the system accepts no connections, for example because too many files are open.
const acceptPause = 50 * time.Millisecond

// Accept implements net.Listener. It only fails once the listener is closed.
func (l *Listener) Accept() (net.Conn, error) {
	for {
		accepted, err := l.Listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		if err != nil {
			if n := l.failedAt.count(); n > 0 {
				l.options.Log.Warn("new connections are not accepted at the moment; existing ones still work", "port", l.Addr(), "attempts", n, "error", err)
			}
			time.Sleep(acceptPause)
			continue
		}
		remote := accepted.RemoteAddr().String()
		c := &conn{TCPConn: accepted.(*net.TCPConn), listener: l, remote: remote, address: l.options.AddressKey(remote), closed: make(chan struct{})}
		if l.admit(c) {
			if l.options.SilenceMax > 0 {
				go c.closeWhenSilent()
			}
			return c, nil
		}
		_ = accepted.Close()
	}
}

// admit adds a connection, after closing another one if necessary. It returns false if none may be closed.
func (l *Listener) admit(c *conn) bool {
	for {
		l.mu.Lock()
		perAddress := l.options.PerAddressMax > 0 && l.addresses[c.address] >= l.options.PerAddressMax
		if !perAddress && len(l.conns) < l.options.ConnectionsMax {
			l.conns[c] = struct{}{}
			l.byRemote[c.remote] = c
			l.addresses[c.address]++
			l.mu.Unlock()
			return true
		}
		replaced := l.leastImportant(func(other *conn) bool { return !perAddress || other.address == c.address })
		l.mu.Unlock()
		l.closed.Add(1)
		if n := l.closedAt.count(); n > 0 {
			what := "a silent one is closed for each new one"
			if replaced == nil {
				what = "new ones are refused, because stores or viewers use all of them"
			}
			l.options.Log.Warn("the port has too many connections: "+what, "port", l.Addr(), "from", c.remote, "most", l.options.ConnectionsMax, "closed", n)
		}
		if replaced == nil {
			return false
		}
		_ = replaced.Close()
	}
}

// leastImportant returns the connection to be replaced by a new one, or nil. l.mu is held.
//
// It picks a random stranger, not the oldest: if somebody connects all the time, the oldest might be a store that is about to
// introduce itself.
func (l *Listener) leastImportant(eligible func(*conn) bool) *conn {
	var stranger, client *conn
	all, strangers := 0, 0
	for c := range l.conns {
		if !eligible(c) {
			continue
		}
		all++
		switch c.peer {
		case Stranger:
			if strangers++; rand.IntN(strangers) == 0 {
				stranger = c
			}
		case Client:
			if client == nil || c.readAt.Load() < client.readAt.Load() {
				client = c
			}
		}
	}
	if client != nil && strangers*strangersShare < all {
		return client
	}
	return stranger
}

// Identify records who is at the other end of a connection, whose address is remote. What is known already stays known.
func (l *Listener) Identify(remote string, as Peer) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if c := l.byRemote[remote]; c != nil {
		c.peer = max(c.peer, as)
	}
}

// began is the origin of conn.readAt, which must not follow the time of day.
var began = time.Now()

// Read implements net.Conn.
func (c *conn) Read(p []byte) (int, error) {
	n, err := c.TCPConn.Read(p)
	c.readAt.Store(int64(time.Since(began)))
	return n, err
}

// closeWhenSilent enforces Options.SilenceMax. It counts checks, not time: a process that was frozen has yet to read what arrived meanwhile.
func (c *conn) closeWhenSilent() {
	const checks = 8
	interval := c.listener.options.SilenceMax / checks
	for seen, silent := c.readAt.Load(), 0; silent < checks || time.Duration(silent)*interval < c.longerSilence(); {
		select {
		case <-time.After(interval):
		case <-c.closed:
			return
		}
		silent++
		if readAt := c.readAt.Load(); readAt != seen {
			seen, silent = readAt, 0
		}
	}
	_ = c.Close()
}

// longerSilence returns how long the other end may be silent beyond Options.SilenceMax, or 0.
func (c *conn) longerSilence() time.Duration {
	c.listener.mu.Lock()
	defer c.listener.mu.Unlock()
	if c.peer == Client {
		return c.listener.options.ClientSilenceMax
	}
	return 0
}

// Close implements net.Conn. When it returns, the file is closed.
func (c *conn) Close() error {
	c.closeOnce.Do(func() {
		c.closeErr = c.TCPConn.Close()
		close(c.closed)
		l := c.listener
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.conns, c)
		if l.byRemote[c.remote] == c {
			delete(l.byRemote, c.remote)
		}
		if l.addresses[c.address]--; l.addresses[c.address] == 0 {
			delete(l.addresses, c.address)
		}
	})
	return c.closeErr
}

// LimitWriteBuffer bounds the kernel's buffer for what the other end does not read. The connection may be a Listener's, with or without TLS.
func LimitWriteBuffer(c net.Conn, bytes int) {
	if secure, ok := c.(interface{ NetConn() net.Conn }); ok {
		c = secure.NetConn()
	}
	if tcp, ok := c.(interface{ SetWriteBuffer(int) error }); ok {
		_ = tcp.SetWriteBuffer(bytes) // If it fails, the kernel's own limit applies.
	}
}

// warning decides when something that happens often is logged: the first time, and then at most once per warningInterval.
type warning struct {
	mu       sync.Mutex
	loggedAt time.Time
	n        int
}

const warningInterval = time.Minute

// count returns how often it has happened since the last warning, if it is time for one, and otherwise 0.
func (w *warning) count() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.n++
	if !w.loggedAt.IsZero() && time.Since(w.loggedAt) < warningInterval {
		return 0
	}
	n := w.n
	w.loggedAt, w.n = time.Now(), 0
	return n
}
