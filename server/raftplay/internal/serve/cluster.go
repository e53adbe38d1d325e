package serve

import (
	"context"
	"fmt"
	"strings"

	"raftplay/core"
	"raftplay/internal/files/tempdir"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/transport"
	"raftplay/server/internal/view/gateway"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/connect"
	"raftplay/server/raftplay/internal/daemon"
	"raftplay/server/raftplay/internal/serve/load"
)

// openCluster starts or attaches to the cluster that the page shows.
func (s *server) openCluster() (*gateway.Gateway, error) {
	config := gateway.Config{Version: core.Version, Logger: s.Log, Remembers: true}
	if len(s.o.etcd.endpoints) > 0 {
		return s.openEtcd(config)
	}
	reach := client.Config{Endpoints: s.o.attach, Token: s.Tokens.First}
	var dir string // of an embedded cluster
	if len(s.o.attach) == 0 {
		var err error
		if dir, err = s.dataDir(); err != nil {
			return nil, err
		}
		embedded, err := s.openEmbedded(dir)
		if err != nil {
			return nil, err
		}
		config.Embedded, config.Operator = true, embedded
		config.Host = host{embedded, s}
		reach.Endpoints = embedded.Endpoints()
	} else if s.o.HasTLS() {
		clientTLS, err := transport.LoadClientTLS(s.o.TLS)
		if err != nil {
			return nil, cli.Usage(err)
		}
		s.Defer(clientTLS.Watch("client", s.Log, s.Metrics))
		reach.TLS = clientTLS.Client()
	}
	c, err := client.Open(reach)
	if err != nil {
		return nil, cli.Usagef("--attach: %w", err)
	}
	s.OnClose(c.Close)
	if config.Embedded {
		l, err := load.Open(c, dir, s.Log)
		if err != nil {
			return nil, err
		}
		s.Defer(l.Close)
		config.Load = l
	}
	config.Cluster, config.ReportsHealth = gateway.NewClientCluster(c), true
	s.endpoints = reach.Endpoints
	s.notes += "endpoints " + strings.Join(s.endpoints, ",") + "\n"
	return s.openGateway(config)
}

func (s *server) openGateway(config gateway.Config) (*gateway.Gateway, error) {
	g, err := gateway.Open(config)
	if err != nil {
		return nil, err
	}
	s.OnClose(g.Close)
	return g, nil
}

// dataDir returns the folder for a cluster in this process.
func (s *server) dataDir() (string, error) {
	if s.o.DataDir.Path != "" {
		return s.o.DataDir.Path, nil
	}
	folder, remove, err := tempdir.Create()
	if err != nil {
		return "", fmt.Errorf("cannot create a temporary folder: %w; set --data-dir", err)
	}
	s.OnClose(remove)
	s.notes += fmt.Sprintf("the cluster's data is in %s until the end; --data-dir keeps it\n", folder)
	return folder, nil
}

// openEmbedded starts a cluster in this process.
func (s *server) openEmbedded(dir string) (*cluster.Embedded, error) {
	embedded, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{
		Stores: s.o.stores, DataDir: dir, Listen: s.o.storeListen, Timing: s.o.Timing, Version: core.Version, Logger: s.Log,
		Registerer: s.Metrics, Tokens: s.Tokens,
	})
	if err != nil {
		return nil, daemon.AsUsage(err)
	}
	s.OnClose(embedded.Close)
	return embedded, nil
}

// publishEndpoints lets `ctl` on this machine find the cluster. It is called when everything is running, because a process
// that fails to start must not replace the endpoints of another one.
func (s *server) publishEndpoints() { s.Defer(s.writeEndpoints(s.endpoints)) }

func (s *server) writeEndpoints(endpoints []string) (remove func()) {
	remove, err := connect.WriteEndpoints(endpoints)
	if err != nil {
		// The cluster can still be reached with --endpoints.
		s.Log.Warn("`raftplay ctl` on this machine needs --endpoints to find the cluster", "reason", err)
		return func() {}
	}
	return remove
}

// host is an embedded cluster whose added stores `ctl` finds, even if all others are down.
type host struct {
	*cluster.Embedded
	server *server
}

func (h host) AddStore(ctx context.Context) (uint64, error) {
	id, err := h.Embedded.AddStore(ctx)
	if err == nil {
		h.server.writeEndpoints(h.Endpoints()) // publishEndpoints has arranged for the file to be removed.
	}
	return id, err
}
