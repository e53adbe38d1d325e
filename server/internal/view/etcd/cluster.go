// Package etcd observes a running etcd cluster and describes its members as the stores of a live cluster, so that the gateway can
// show them. It only reads, and asks each member a few times a second.
//
// Where a member serves HTTP on its client URL, /debug/vars tells its role, vote and, on the leader, how far each follower is.
// Elsewhere, gRPC tells a little less.
package etcd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"strings"
	"sync"
	"time"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/client"
	"raftplay/server/internal/view/gateway"
)

// regionID is the ID of the only region: etcd has one raft group.
const regionID = 1

// Config configures a Cluster.
type Config struct {
	// Endpoints are client URLs of one or more members, such as https://10.0.0.1:2379. The others are found through them.
	Endpoints []string
	// TLS returns the configuration of a new connection to an https URL. It may be nil.
	TLS func() *tls.Config
	// User is for a cluster with authentication. Password is called for each login, and is nil without a user.
	User     string
	Password func() (string, error)
	// Metrics are the URLs of --listen-metrics-urls, in any order, for members that serve no metrics on their client URLs.
	Metrics []string
	// Logs are files with the logs of members, or commands that print a log and what is added to it. With them, elections are shown
	// message by message, and explained by what the members logged.
	Logs []string
	// Logger gets warnings about logs, metrics and logins. It may be nil.
	Logger *slog.Logger
}

// Cluster is a gateway.Cluster.
type Cluster struct {
	// configured are the user's own endpoints, in order.
	configured  []string
	metricsURLs []string
	tls         func() *tls.Config
	logger      *slog.Logger
	login       login

	// listing is held while the members are listed. lister is the endpoint that did that last, or nil.
	listing sync.Mutex
	lister  *endpoint

	mu sync.Mutex
	id uint64
	// listed says that a voter has listed the members. Until then, they are those that a learner has mentioned.
	listed bool
	// members are ordered by storeID and never removed, so that a store never becomes another member.
	members []*member
	region  *metapb.Region // replaced, never changed
	log     knownLog
	leader  leadership

	// incarnation is the same for all members, because the IDs of their messages do not depend on when they started.
	incarnation uint64
	logs        *logs // nil without logs
	// streams are the open ones, by store.
	streams map[uint64]*stream
	// observed is when a member last answered.
	observed time.Time
	// owners are the members that the user's own endpoints belong to, as far as they have answered.
	owners map[string]uint64
}

// member is a member of the cluster, or was one.
type member struct {
	id      uint64 // etcd's
	storeID uint64 // from 1, by which the page knows it
	name    string
	// urls are where it can be reached, the user's own endpoint first.
	urls []string
	// match is up to where its log is known to agree with the leader's.
	match uint64
	// last is what is known about it, for others.
	last sighting
}

var _ gateway.Cluster = (*Cluster)(nil)

// Open returns a Cluster. It does not connect yet.
func Open(cfg Config) (*Cluster, error) {
	logger := cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	c := &Cluster{
		tls: cfg.TLS, logger: logger, login: login{user: cfg.User, password: cfg.Password}, region: &metapb.Region{Id: regionID},
		incarnation: uint64(time.Now().UnixMicro()), streams: map[uint64]*stream{}, owners: map[string]uint64{},
	}
	scheme := "http"
	if cfg.TLS != nil {
		scheme = "https"
	}
	var err error
	if c.configured, err = baseURLs(cfg.Endpoints, scheme, "the client URL of an etcd member, such as https://10.0.0.1:2379"); err != nil {
		return nil, err
	}
	if c.metricsURLs, err = baseURLs(cfg.Metrics, "http", "a URL for --etcd-metrics, such as http://127.0.0.1:2381"); err != nil {
		return nil, err
	}
	if len(c.configured) == 0 {
		return nil, errors.New("no endpoint: name a member's client URL, such as https://10.0.0.1:2379")
	}
	if len(cfg.Logs) > 0 {
		c.logs = followLogs(c, cfg.Logs, logger)
	}
	return c, nil
}

// baseURLs reduces addresses to scheme, host and port. Its error does not repeat a password in front of the host.
func baseURLs(addresses []string, scheme, wanted string) (all []string, _ error) {
	for _, address := range addresses {
		if !strings.Contains(address, "://") {
			address = scheme + "://" + address
		}
		u, err := url.Parse(address)
		if err != nil || u.Port() == "" || u.Scheme != "http" && u.Scheme != "https" {
			return nil, fmt.Errorf("%s is not %s", address[strings.LastIndex(address, "@")+1:], wanted)
		}
		all = append(all, u.Scheme+"://"+u.Host)
	}
	return all, nil
}

// Hidden says what cannot be seen of the cluster, for gateway.Config.
func (c *Cluster) Hidden() string {
	if c.logs != nil {
		return "etcd shows its messages only while it elects a leader, and not what is in its log"
	}
	return "etcd does not show its messages, nor what is in its log"
}

// Close closes the connections that no stream has.
func (c *Cluster) Close() error {
	if c.logs != nil {
		c.logs.close()
	}
	c.listing.Lock()
	defer c.listing.Unlock()
	c.lister.close()
	c.lister = nil
	return nil
}

// Watch implements gateway.Cluster.
func (c *Cluster) Watch(ctx context.Context, storeID uint64) (gateway.Stream, error) {
	c.mu.Lock()
	if storeID == 0 || storeID > uint64(len(c.members)) {
		c.mu.Unlock()
		return nil, fmt.Errorf("the cluster has no member %d", storeID)
	}
	m := c.members[storeID-1]
	started := m.name != "" || len(m.urls) > 0
	c.mu.Unlock()
	if !started {
		return nil, errors.New("it has not started yet, so its address is not known")
	}
	found, err := c.connect(ctx, m)
	if ctx.Err() != nil {
		found.close()
		return nil, context.Cause(ctx)
	}
	if err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		m.last.fail(err)
		if found.first, err = c.reportedStatus(m); err != nil {
			return nil, err
		}
	}
	return newStream(ctx, c, m, found), nil
}

var errReadOnly = errors.New("raftplay only watches etcd: use etcdctl to change it")

// Do implements gateway.Cluster.
func (c *Cluster) Do(context.Context, uint64, *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	return nil, errReadOnly
}

// ReplaceStore implements gateway.Cluster.
func (c *Cluster) ReplaceStore(context.Context, uint64, uint64, func(client.ReplaceProgress)) (int, error) {
	return 0, errReadOnly
}
