package transport

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"time"

	"raftplay/core/sizes"
	"raftplay/server/internal/live/bounds"
	"raftplay/server/internal/live/dialer"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Config configures a Transport.
type Config struct {
	ClusterID, StoreID uint64
	// Incarnation is larger than at any earlier start of this store.
	Incarnation uint64
	// DiskID distinguishes the store's data folder from any other one (rpcpb.StoreIdentity).
	DiskID uint64
	// StartID distinguishes this start of the store from any other one.
	StartID uint64
	// Identity returns what this store tells each store that it connects to, and OnIdentity gets the response; if it returns an error, the
	// connection ends. This happens before the first message, and again after Announce and every IdentifyInterval. Both may be nil.
	Identity   func() *rpcpb.StoreIdentity
	OnIdentity func(storeID uint64, response *rpcpb.IdentifyResponse) error
	// OnTooOld is called instead of OnIdentity for a store that is too old, so that the Server can refuse it too. It may be nil.
	OnTooOld func(storeID uint64, callee *rpcpb.StoreIdentity, reason error)
	// Token returns the one with which a store is asked for its version over TLS, or "". It may be nil.
	Token func() string
	// Address is the host:port at which this store serves. Other stores learn it when this one connects.
	Address string
	// Addresses holds host:port of the other stores, by store id.
	Addresses map[uint64]string
	// TLS returns the configuration of a new connection; nil means plain text. See LoadTLS.
	TLS func() *tls.Config
	// Unreachable is called when queued messages were lost or a queue is full, at most once per UnreachableInterval for each
	// store. No lock is held during the call. It must not block for long, and may be nil.
	Unreachable func(storeID uint64)
	// SnapshotTraffic is called, with true, while parts of snapshot chunks reach a store. It must not block, and may be nil.
	SnapshotTraffic func(storeID uint64, outgoing bool)
	// Logger may be nil.
	Logger *slog.Logger
	Limits Limits

	// dial is dialer.Connect, except in tests with a network in memory.
	dial dialFunc
}

type dialFunc func(ctx context.Context, address string) (net.Conn, error)

// Limits bound the memory and the waiting of a Transport and a Server. A zero means the default.
type Limits struct {
	// QueueMessagesMax and QueueBytesMax bound the queue for one store, and its appends that wait for the link. Defaults: 4,096 and 32 MiB.
	QueueMessagesMax, QueueBytesMax int
	// SnapshotChunksMax bounds the snapshot chunks queued for one store, which may take another QueueBytesMax. Default: 256.
	SnapshotChunksMax int
	// BatchMessagesMax and BatchBytesMax bound one request, which always holds at least one message. Defaults: 256 and 1
	// MiB.
	BatchMessagesMax, BatchBytesMax int
	// MessageBytesMax bounds one message, for sender and receiver. It must exceed the largest command that a store accepts,
	// because an entry travels in one message, and the store's own MessageBytesMax and SnapshotChunkBytes, each plus one
	// key-value pair. Default: 16 MiB.
	MessageBytesMax int
	// StoresMax bounds the stores that a transport sends to and a server accepts. It includes those that were replaced. Default: 999, the
	// number of possible ids.
	StoresMax int
	// BackoffMin and BackoffMax bound the delay between two connection attempts. It doubles with each failure and is reset
	// by a connection that lasts longer than BackoffMax; half of it is random. Defaults: 50 ms and 3 s.
	BackoffMin, BackoffMax time.Duration
	// IdleBackoff is the delay between attempts to connect to a store that has not responded for some time and that this one has no messages
	// for, such as one that was replaced. Default: 1 min.
	IdleBackoff time.Duration
	// ConnectTimeout bounds a connection attempt, and how long a server waits for the header of a stream. Default: 3 s.
	ConnectTimeout time.Duration
	// PingInterval is how long a connection may be silent before it is pinged, and PingTimeout how long the reply may take.
	// Defaults: 1 s and 3 s.
	PingInterval, PingTimeout time.Duration
	// UnreachableInterval is the minimum time between two calls of Unreachable for one store. Default: 1 s.
	UnreachableInterval time.Duration
	// IdentifyInterval is how often connected stores exchange what they know about others. Default: 30 s.
	IdentifyInterval time.Duration
}

var defaultLimits = Limits{
	QueueMessagesMax: 4_096, QueueBytesMax: sizes.LinkBytesMax, SnapshotChunksMax: 256,
	BatchMessagesMax: 256, BatchBytesMax: 1 << 20, MessageBytesMax: sizes.MessageBytesMax, StoresMax: 999,
	BackoffMin: 50 * time.Millisecond, BackoffMax: 3 * time.Second, IdleBackoff: time.Minute,
	ConnectTimeout: 3 * time.Second, PingInterval: time.Second, PingTimeout: 3 * time.Second,
	UnreachableInterval: time.Second, IdentifyInterval: 30 * time.Second,
}

const (
	// requestMessagesMax is how many messages a server accepts in one request, whatever the sender's BatchMessagesMax is.
	requestMessagesMax = 4_096
	// requestOverheadBytes bounds what a request holds besides its messages.
	requestOverheadBytes = sizes.OverheadBytes
	addressBytesMax      = 300
	// invalidMessagesMax is how many invalid messages a stream may carry before it is ended.
	invalidMessagesMax = 100
)

func (l Limits) withDefaults() Limits { return bounds.WithDefaults(l, defaultLimits) }

// validate fills in the defaults and checks the rest.
func (c *Config) validate() error {
	switch {
	case c.ClusterID == 0 || c.StoreID == 0:
		return errors.New("a transport needs the ids of its cluster and its store")
	case c.Incarnation == 0:
		return errors.New("a transport needs its store's incarnation, from 1")
	case len(c.Address) > addressBytesMax:
		return fmt.Errorf("the address of store %d is longer than %d bytes", c.StoreID, addressBytesMax)
	}
	if _, itself := c.Addresses[c.StoreID]; itself {
		return fmt.Errorf("store %d is in its own list of other stores", c.StoreID)
	}
	for id, address := range c.Addresses {
		if id == 0 {
			return errors.New("store id must not be 0")
		}
		if err := CheckAddress(address); err != nil {
			return fmt.Errorf("store %d cannot be reached: %w", id, err)
		}
	}
	if c.Unreachable == nil {
		c.Unreachable = func(uint64) {}
	}
	if c.dial == nil {
		c.dial = dialer.Connect
	}
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if name, value := bounds.Negative(c.Limits); name != "" {
		return fmt.Errorf("limit %s must be at least 1, not %d", name, value)
	}
	c.Limits = c.Limits.withDefaults()
	switch l := c.Limits; {
	case len(c.Addresses) > l.StoresMax:
		return fmt.Errorf("%d other stores; the limit is %d", len(c.Addresses), l.StoresMax)
	case l.BatchMessagesMax > requestMessagesMax:
		return fmt.Errorf("limit BatchMessagesMax must be at most %d, not %d", requestMessagesMax, l.BatchMessagesMax)
	case l.BackoffMin > l.BackoffMax:
		return fmt.Errorf("limit BackoffMin (%v) must not exceed BackoffMax (%v)", l.BackoffMin, l.BackoffMax)
	}
	return nil
}
