package client

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftplay/core/sizes"
)

// Config configures a Client. A zero means the default.
type Config struct {
	// Endpoints are the host:port of one or more stores. The client learns the other addresses from the first store that
	// responds, and keeps them up to date while it is connected.
	Endpoints []string
	// TLS returns the configuration of a new connection; nil means plain text.
	TLS func() *tls.Config
	// Dial connects to an address, which can then be any text. nil means TCP, through the proxy in HTTPS_PROXY if that works.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Token returns the token that is sent with a new call or stream, as `authorization: Bearer <token>`. With nil or "", none is sent.
	// It may be the content of a token file.
	Token func() string

	// AttemptTimeout is how long a store may take to respond before another one is tried. Default: 2 s. It doubles each time that
	// a large command or response runs out of it, because the link may only be slow.
	AttemptTimeout time.Duration
	// ConnectTimeout is how long a store may take to accept a connection and describe itself. Default: 2 s.
	ConnectTimeout time.Duration
	// BackoffMin and BackoffMax bound the delay between attempts, which doubles and is partly random. Defaults: 10 ms and
	// 500 ms. While a leader changes, the delay starts at an eighth of BackoffMin.
	BackoffMin, BackoffMax time.Duration
	// SessionsMax bounds the concurrent writes outside a Session of the caller. A region remembers 1,024 clients
	// (store.Limits.ClientSessionsMax); with more sessions than that, it would forget some that are still in use.
	// Default: 512.
	SessionsMax int
	// InFlightMax bounds the commands that wait for one store. Default: 1,000.
	InFlightMax int
}

const (
	endpointsMax  = 1000
	inFlightLimit = 4096
	// responseBytesMax bounds one message. The margin is for the encoding of many small pairs.
	responseBytesMax = sizes.ResponseBytesMax + sizes.ResponseBytesMax/4
)

func (c *Config) validate() error {
	c.AttemptTimeout = cmp.Or(c.AttemptTimeout, 2*time.Second)
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, 2*time.Second)
	c.BackoffMin = cmp.Or(c.BackoffMin, 10*time.Millisecond)
	c.BackoffMax = cmp.Or(c.BackoffMax, 500*time.Millisecond)
	c.SessionsMax = cmp.Or(c.SessionsMax, 512)
	c.InFlightMax = cmp.Or(c.InFlightMax, 1000)
	switch {
	case len(c.Endpoints) == 0:
		return errors.New("no endpoint: name a store as host:port")
	case len(c.Endpoints) > endpointsMax:
		return fmt.Errorf("%d endpoints; the most is %d", len(c.Endpoints), endpointsMax)
	case c.AttemptTimeout < time.Millisecond || c.ConnectTimeout < time.Millisecond:
		return errors.New("AttemptTimeout and ConnectTimeout must be at least 1 ms")
	case c.BackoffMin < 0 || c.BackoffMax < c.BackoffMin:
		return fmt.Errorf("BackoffMin and BackoffMax cannot be %v and %v", c.BackoffMin, c.BackoffMax)
	case c.SessionsMax < 1:
		return fmt.Errorf("SessionsMax must be at least 1, not %d", c.SessionsMax)
	case c.InFlightMax < 1 || c.InFlightMax > inFlightLimit:
		return fmt.Errorf("InFlightMax must be from 1 to %d, not %d", inFlightLimit, c.InFlightMax)
	}
	for i, endpoint := range c.Endpoints {
		host, port, err := net.SplitHostPort(endpoint)
		if c.Dial == nil && (err != nil || host == "" || port == "") {
			return fmt.Errorf("the endpoint %q is not host:port", endpoint)
		}
		if slices.Contains(c.Endpoints[:i], endpoint) {
			return fmt.Errorf("the endpoint %s is named twice", endpoint)
		}
	}
	return nil
}

// Client is a client of one cluster. It may be used from many goroutines.
type Client struct {
	cfg      Config
	regions  *regionCache
	sessions *sessionPool
	ids      clientIDs

	ctx    context.Context // ends with Close
	cancel context.CancelFunc
	work   sync.WaitGroup

	// clusterMismatch is set while an endpoint belongs to another cluster. Nothing is sent until that is corrected.
	clusterMismatch atomic.Bool

	mu        sync.Mutex
	closed    bool
	clusterID uint64 // 0 until the first store has responded
	conns     map[string]*storeConn
	discovery *discovery
	answered  []uint64 // the stores that answered the last discovery; read-only
	refusing  []string // the addresses that refused it; read-only
	// distant has the stores, by address, whose last description came after discoverGrace.
	distant map[string]uint64
}

// Open returns a client. It does not connect yet, so the cluster may start later.
func Open(cfg Config) (*Client, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	c := &Client{cfg: cfg, regions: newRegionCache(), conns: map[string]*storeConn{}}
	c.distant = map[string]uint64{}
	c.sessions = &sessionPool{c: c, slots: make(chan struct{}, cfg.SessionsMax)}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	return c, nil
}

// Close aborts all commands and watches, and waits for the client's goroutines.
func (c *Client) Close() error {
	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		return nil
	}
	c.closed = true
	c.mu.Unlock()
	c.cancel()
	var failed []error
	for _, conn := range c.conns { // none is added any more, since c.closed is set
		failed = append(failed, conn.conn.Close())
	}
	c.work.Wait()
	return errors.Join(failed...)
}

// spawn runs work on a goroutine that Close waits for. It returns false when the client is closed.
func (c *Client) spawn(work func()) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.work.Go(work)
	return true
}

// connTo returns the connection to an address.
func (c *Client) connTo(address string) (*storeConn, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if known := c.conns[address]; known != nil {
		return known, nil
	}
	switch {
	case c.closed:
		return nil, errClosed
	case len(c.conns) >= connsMax:
		return nil, fmt.Errorf("connections to %d addresses are open already", len(c.conns))
	}
	s := &storeConn{c: c, address: address, slots: make(chan struct{}, c.cfg.InFlightMax)}
	var err error
	if s.conn, err = s.dial(); err != nil {
		return nil, fmt.Errorf("%s: %w", address, err)
	}
	c.conns[address] = s
	return s, nil
}

// connsMax bounds the connections. Those to old addresses of stores stay open.
const connsMax = 2 * endpointsMax

// checkCluster returns an error if a store belongs to another cluster than the first store that responded.
func (c *Client) checkCluster(address string, clusterID uint64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.clusterID == 0 {
		c.clusterID = clusterID
	}
	if c.clusterID != clusterID {
		return &ClusterMismatch{Address: address, ClusterID: clusterID, Expected: c.clusterID}
	}
	return nil
}

// ClusterID returns the id of the cluster, or 0 until the first store has responded.
func (c *Client) ClusterID() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clusterID
}
