package node

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"raftplay/core/engine"
	metapb "raftplay/core/pb/metapb/v1"
	"raftplay/core/sizes"
	"raftplay/core/store"
	"raftplay/server/internal/live/bounds"
	"raftplay/server/internal/live/journal"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// Disk is the engine of a live store. The loop reads it while the writer commits a batch, so it must support both at the same time.
// There is one Commit at a time. If it has a method Err() error, the store stops within a tick after that has returned one.
type Disk interface {
	engine.Snapshotter
	// Commit applies a batch atomically. With sync, the batch and everything before it is durable when Commit returns; an empty
	// batch syncs what was written before. The caller may reuse the batch afterwards, but never changes its keys and values. An
	// error stops the store; whether the batch was applied is then unknown.
	Commit(b *engine.Batch, sync bool) error
}

// Transport carries messages to other stores.
type Transport interface {
	// Send never waits. An error means that the message will not arrive; without an error it may still be lost. The envelope belongs
	// to the transport afterwards.
	Send(toStore uint64, envelope *rpcpb.MessageEnvelope) error
}

// Config is the configuration of a node.
type Config struct {
	ClusterID uint64
	// Store is store.DefaultConfig with the store's id, incarnation, ticks, limits and AllocateID. The node sets Engine, Now and Observer.
	// Its Now is Go's monotonic clock, so a machine that can sleep needs a LeaseClock.
	Store     store.Config
	Disk      Disk
	Transport Transport
	// Address is where the store listens. Addresses returns the addresses of all stores known to this one. It is called from any
	// goroutine, must not wait, and may be nil.
	Address   string
	Addresses func() map[uint64]string
	// Version is the version of raftplay.
	Version string
	// DiskID identifies the store's data folder to watchers. It may be 0.
	DiskID uint64
	// Journal gets the store's rare events. It may be nil.
	Journal *journal.Journal
	// Logger and Registerer may be nil.
	Logger     *slog.Logger
	Registerer registerer
	Limits     Limits
	// Bootstrap is the cluster's first region, which is written to an empty disk. It is nil for a store that joins a cluster, and
	// ignored if the disk already holds a store.
	Bootstrap *metapb.Region
}

// Limits bounds the memory and the waiting times of a node. A zero stands for the default.
type Limits struct {
	MessagesMax           int           // messages in the queue
	MessageBytesMax       int           // bytes of these messages
	CommandsMax           int           // commands without a response
	CommandBytesMax       int           // bytes of the commands in the queue
	CommandTimeout        time.Duration // after which a client is told that the outcome is unknown
	StepsPerIterationMax  int           // messages, and commands, handled in one iteration of the loop
	StepsPerWriteMax      int           // messages and commands handled while one batch is being written
	SlowWriteAfter        time.Duration // after which the disk counts as slow
	DrainTimeout          time.Duration // for pending commands, in a graceful stop
	LeaderTransferTimeout time.Duration // for leader transfers, in a graceful stop
	WatchersMax           int
	WatcherEventsMax      int           // events in the queue of one watcher
	WatcherBytesMax       int           // approximate bytes of these events
	EventsPerSecond       int           // sent to one watcher
	StatePeriod           time.Duration // between two states of the store sent to watchers, at least
	StateRegionsMax       int           // regions in such a state
}

// DefaultLimits returns the limits that zeros stand for.
func DefaultLimits() Limits {
	return Limits{
		MessagesMax:           8_192,
		MessageBytesMax:       sizes.QueueBytesMax,
		CommandsMax:           16_384,
		CommandBytesMax:       sizes.CommandQueueBytesMax,
		CommandTimeout:        10 * time.Second,
		StepsPerIterationMax:  1_024,
		StepsPerWriteMax:      16_384,
		SlowWriteAfter:        time.Second,
		DrainTimeout:          time.Second,
		LeaderTransferTimeout: 3 * time.Second,
		WatchersMax:           16,
		WatcherEventsMax:      8_192,
		WatcherBytesMax:       8 << 20,
		EventsPerSecond:       20_000,
		StatePeriod:           250 * time.Millisecond,
		StateRegionsMax:       1_024,
	}
}

// complete sets the defaults and checks the configuration.
func (c *Config) complete() error {
	switch {
	case c.ClusterID == 0:
		return errors.New("cluster id must not be 0")
	case c.Disk == nil:
		return errors.New("no disk")
	case c.Transport == nil:
		return errors.New("no transport")
	case c.Store.Incarnation == 0:
		return errors.New("incarnation must not be 0")
	}
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	if name, value := bounds.Negative(c.Limits); name != "" {
		return fmt.Errorf("limit %s must be positive, not %d", name, value)
	}
	c.Limits = bounds.WithDefaults(c.Limits, DefaultLimits())
	return nil
}
