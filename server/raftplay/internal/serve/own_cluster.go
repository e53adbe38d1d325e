package serve

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/disk"
	"raftplay/server/internal/view/gateway"
	"raftplay/server/raftplay/internal/daemon"
	"raftplay/server/raftplay/internal/serve/load"
)

// ownCluster is the cluster in this process, as the page sees it. When it starts afresh, it gets a new gateway, client and load, so that nothing
// of the old cluster stays. Viewers then connect again.
type ownCluster struct {
	*cluster.Embedded
	server *server
	dir    string
	config gateway.Config

	mu      sync.Mutex
	closed  bool
	gateway *gateway.Gateway
	client  *client.Client
	load    *load.Load
}

// openOwnCluster starts a cluster in this process, whose page is at an address.
func (s *server) openOwnCluster(config gateway.Config, page *net.TCPAddr) (*ownCluster, error) {
	dir, err := s.dataDir(page)
	if err != nil {
		return nil, err
	}
	stores := s.o.stores
	if kept := cluster.EmbeddedStores(dir); kept > 0 && !s.o.hasStores {
		stores = kept
	}
	embedded, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{
		Stores: stores, DataDir: dir, Listen: s.o.storeListen, Timing: s.o.Timing, Version: config.Version, Logger: s.Log,
		Registerer: s.Metrics, Tokens: s.Tokens,
	})
	if s.o.DataDir.Path == "" && errors.Is(err, cluster.ErrOtherStoreCount) {
		err = fmt.Errorf("%w with --data-dir or --temporary", err)
	}
	if errors.Is(err, disk.ErrCorrupt) || errors.Is(err, cluster.ErrNotAdmitted) {
		err = fmt.Errorf("%w\nserve needs all its stores: to save the keys, `raftplay recover` an undamaged one in %s; to start afresh, delete that folder", err, dir)
	}
	if err != nil {
		return nil, daemon.AsUsage(err)
	}
	s.OnClose(embedded.Close)
	c := &ownCluster{Embedded: embedded, server: s, dir: dir, config: config}
	s.endpoints = embedded.Endpoints()
	s.OnClose(c.close)
	c.mu.Lock()
	defer c.mu.Unlock()
	return c, c.connect()
}

// connect opens the client, the load and the gateway. The caller holds the mutex.
func (c *ownCluster) connect() (err error) {
	if c.client, err = client.Open(client.Config{Endpoints: c.Endpoints(), Token: c.server.Tokens.First}); err != nil {
		return err
	}
	if c.load, err = load.Open(c.client, c.dir, c.server.Log); err != nil {
		return err
	}
	config := c.config
	config.Cluster, config.ReportsHealth, config.Embedded = gateway.NewClientCluster(c.client), true, true
	config.Operator, config.Host, config.Load, config.StartAfresh = c, c, c.load, c.beginAfresh
	c.gateway, err = gateway.Open(config)
	return err
}

// disconnect closes what connect has opened, and tells the viewers why. The caller holds the mutex.
func (c *ownCluster) disconnect(reason error) (err error) {
	if c.gateway != nil {
		c.gateway.CloseWith(reason)
	}
	if c.load != nil {
		c.load.Close()
	}
	if c.client != nil {
		err = c.client.Close()
	}
	c.load, c.client = nil, nil
	return err
}

func (c *ownCluster) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closed = true
	return c.disconnect(gateway.ErrClosed)
}

// beginAfresh does not wait for the new cluster, because the gateway that calls it is closed first. If that cannot start, serve ends.
func (c *ownCluster) beginAfresh() error {
	if err := c.CheckStartAfresh(); err != nil {
		return err
	}
	c.server.FailWith(func() error {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.closed {
			return nil
		}
		if err := errors.Join(c.disconnect(gateway.ErrStartsAfresh), c.StartAfresh()); err != nil {
			return fmt.Errorf("the cluster cannot start afresh: %w", err)
		}
		c.server.writeEndpoints(c.Endpoints()) // publishEndpoints has arranged for the file to be removed.
		return c.connect()
	})
	return nil
}

// current waits while the cluster starts afresh.
func (c *ownCluster) current() *gateway.Gateway {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.gateway
}

func (c *ownCluster) Open(role sessionpb.ViewerRole, attach *sessionpb.Attach) (*gateway.Session, error) {
	return c.current().Open(role, attach)
}

func (c *ownCluster) Watch(attach *sessionpb.Attach) (*gateway.Session, error) {
	return c.current().Watch(attach)
}

// AddStore also lets `ctl` find the new store, even if all others are down.
func (c *ownCluster) AddStore(ctx context.Context) (uint64, error) {
	id, err := c.Embedded.AddStore(ctx)
	if err == nil {
		c.server.writeEndpoints(c.Endpoints())
	}
	return id, err
}
