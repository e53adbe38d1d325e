package serve

import (
	"net"
	"strings"

	"raftplay/core"
	"raftplay/server/client"
	"raftplay/server/internal/live/transport"
	"raftplay/server/internal/view/gateway"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/connect"
)

// openCluster starts or attaches to the cluster that the page at an address shows.
func (s *server) openCluster(page *net.TCPAddr) (shown gateway.Opener, err error) {
	config := gateway.Config{Version: core.Version, Logger: s.Log, Remembers: true}
	switch {
	case len(s.o.etcd.endpoints) > 0:
		return s.openEtcd(config)
	case len(s.o.attach) > 0:
		shown, err = s.attach(config)
	default:
		shown, err = s.openOwnCluster(config, page)
	}
	s.notes += "endpoints " + strings.Join(s.endpoints, ",") + "\n"
	return shown, err
}

// attach connects to a cluster that is already running.
func (s *server) attach(config gateway.Config) (*gateway.Gateway, error) {
	reach := client.Config{Endpoints: s.o.attach, Token: s.Tokens.First}
	if s.o.HasTLS() {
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
	config.Cluster, config.ReportsHealth = gateway.NewClientCluster(c), true
	s.endpoints = reach.Endpoints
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
