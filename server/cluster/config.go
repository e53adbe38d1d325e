package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"log/slog"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/prometheus/client_golang/prometheus"

	"raftplay/internal/text/errtext"
	"raftplay/internal/text/parse"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/connlimit"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/live/transport"
)

// Config is the configuration of a live store.
type Config struct {
	StoreID uint64
	// ClusterID may be 0: the store then belongs to the cluster of its folder or, if the folder is new, to the one that its peers form.
	ClusterID uint64
	// Peers are the stores that form a new cluster, this one included. All of them must have the same Peers. Once the store belongs to a
	// cluster, it learns all addresses from the other stores.
	Peers StoreAddresses
	// Join starts the store without a region in a running cluster, in which one of JoinAddresses or of Peers belongs to a store.
	Join          bool
	JoinAddresses []string
	// Listen is the address on which the store listens, host:port. By default it is the store's address in Peers, and the other way round.
	// If Listener is set, it is used instead, and closed even if the store cannot open.
	Listen   string
	Listener net.Listener

	DataDir string
	// FS is the file system; nil means that of the operating system. WithoutSync acknowledges writes that are not durable. It is a bug
	// for tests, which must detect it.
	FS          vfs.FS
	WithoutSync bool

	// TLS applies to connections of stores and clients. Without it, connections are not encrypted.
	TLS    transport.TLSFiles
	Tokens *api.Tokens

	Timing Timing

	// Files says how many files the store may have open. By default, it is the only store of its process.
	Files connlimit.Shares

	Version    string
	Logger     *slog.Logger
	Registerer prometheus.Registerer

	// delays is nil unless the store is embedded.
	delays *delays
}

// Timing configures Raft's ticks. A zero stands for the default.
type Timing struct {
	// BaseTick is the duration of a tick, by default 100 ms.
	BaseTick time.Duration
	// HeartbeatTicks is the interval of heartbeats, by default 3. ElectionTicks is the shortest election timeout, by default 15.
	HeartbeatTicks, ElectionTicks int
}

const (
	baseTickMin = time.Millisecond
	baseTickMax = 10 * time.Second
	// electionTicksMax keeps a timeout in microseconds from overflowing.
	electionTicksMax = 1_000_000
)

// Errors that the person who starts a store can fix, for errors.Is.
var (
	ErrConfig    = errors.New("the configuration cannot be")
	ErrPortTaken = errors.New("the port is taken")
)

// complete sets the defaults and checks the configuration.
func (c *Config) complete() error {
	switch {
	case c.StoreID == 0 || c.StoreID > disk.StoreIDMax:
		return errtext.Errorf(ErrConfig, "a store's id is a number from 1 to %d, not %d", disk.StoreIDMax, c.StoreID)
	case c.Peers[c.StoreID] == "" && c.Listener == nil && !c.Join:
		return errtext.Errorf(ErrConfig, "store %d is not among the peers %v: include its own address", c.StoreID, c.Peers)
	case c.Peers[c.StoreID] == "" && c.Listener == nil && transport.CheckAddress(c.Listen) != nil:
		return errtext.Errorf(ErrConfig, "%v: name the address of this store with --peers %d=host:port", transport.CheckAddress(c.Listen), c.StoreID)
	case c.DataDir == "":
		return errtext.Errorf(ErrConfig, "a store needs a data folder")
	}
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.Listen = cmp.Or(c.Listen, c.Peers[c.StoreID])
	if c.Files == (connlimit.Shares{}) {
		var err error
		if c.Files, err = connlimit.ShareFiles(1); err != nil {
			return errtext.Errorf(ErrConfig, "%v", err)
		}
	}
	return c.Timing.complete()
}

// Check returns why a store cannot run with this timing, or nil.
func (t Timing) Check() error { return t.complete() }

func (t *Timing) complete() error {
	t.BaseTick = cmp.Or(t.BaseTick, 100*time.Millisecond)
	t.HeartbeatTicks = cmp.Or(t.HeartbeatTicks, 3)
	t.ElectionTicks = cmp.Or(t.ElectionTicks, 15)
	switch {
	case t.BaseTick < baseTickMin || t.BaseTick > baseTickMax:
		return errtext.Errorf(ErrConfig, "a tick lasts from %v to %v, not %v", baseTickMin, baseTickMax, t.BaseTick)
	case t.HeartbeatTicks < 1 || t.ElectionTicks <= t.HeartbeatTicks:
		return errtext.Errorf(ErrConfig, "the election timeout (%d ticks) must be longer than the time between heartbeats (%d ticks, at least 1)",
			t.ElectionTicks, t.HeartbeatTicks)
	case t.ElectionTicks > electionTicksMax:
		return errtext.Errorf(ErrConfig, "the election timeout has at most %d ticks, not %d", electionTicksMax, t.ElectionTicks)
	}
	return nil
}

// StoreAddresses has the addresses of a cluster's stores, host:port, by store id.
type StoreAddresses map[uint64]string

// ParsePeers parses "1=host:port,2=host:port", also with spaces, a last comma, or addresses that are written as URLs.
func ParsePeers(text string) (StoreAddresses, error) {
	peers := StoreAddresses{}
	parts := parse.List(text)
	if len(parts) == 0 {
		parts = []string{text}
	}
	for _, part := range parts {
		number, address, found := strings.Cut(part, "=")
		if !found {
			return nil, fmt.Errorf("%q is not a list of peers such as 1=host:port,2=host:port", part)
		}
		id, err := strconv.ParseUint(strings.TrimPrefix(number, "S"), 10, 64)
		if err != nil || id == 0 || id > disk.StoreIDMax {
			return nil, fmt.Errorf("%q: a store's id is a number from 1 to %d", part, disk.StoreIDMax)
		}
		if address, err = parse.Address(address); err != nil {
			return nil, fmt.Errorf("store %d: %w", id, err)
		}
		if peers[id] != "" {
			return nil, fmt.Errorf("store %d is named twice among the peers", id)
		}
		for other, taken := range peers {
			if taken == address {
				return nil, fmt.Errorf("stores %d and %d have the same address %s", min(id, other), max(id, other), address)
			}
		}
		peers[id] = address
	}
	return peers, nil
}

// IDs returns the stores' ids, ascending.
func (p StoreAddresses) IDs() []uint64 { return slices.Sorted(maps.Keys(p)) }

// String formats the peers for ParsePeers.
func (p StoreAddresses) String() string {
	var parts []string
	for _, id := range p.IDs() {
		parts = append(parts, fmt.Sprintf("%d=%s", id, p[id]))
	}
	return strings.Join(parts, ",")
}

// clusterID returns the id of the cluster that these stores form. Stores with different Peers get different ids, and refuse each other
// instead of electing two leaders. JavaScript can represent the id exactly.
func (p StoreAddresses) clusterID() uint64 {
	h := fnv.New64a()
	// Writing to a hash never fails.
	_, _ = h.Write([]byte(p.String()))
	return h.Sum64()>>16 | 1
}
