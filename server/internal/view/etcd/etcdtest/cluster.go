//go:build unix

// Package etcdtest runs a cluster of real etcd members for tests. `make test-all` installs etcd.
package etcdtest

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	"raftplay/internal/testing/loopback"
	"raftplay/internal/testing/skip"
)

// Cluster is a cluster of the members m1, m2 and so on. Their connections to each other go through proxies, which can cut them.
type Cluster struct {
	t       testing.TB
	Members []*Member
	initial []string
	options Options

	mu  sync.Mutex
	cut map[string]bool // members that are cut off, by ID in hexadecimal
	// connections between members, with the ID of the one that has opened it and the name of the other.
	connections map[net.Conn][2]string
}

// Member is one of them.
type Member struct {
	Name, ClientURL, LogFile string
	MetricsURL               string
	advertisedClientURL      string
	clusterState             string // new, or existing if it joins
	ID                       uint64
	conn                     *grpc.ClientConn
	listen, advertised, dir  string
	process                  *exec.Cmd
}

// Options describe a cluster.
type Options struct {
	Members int
	// WrongClientURLs makes members advertise URLs at which nothing listens, as they seem to from outside of Docker.
	WrongClientURLs bool
}

// Start starts three members, waits for a leader, and stops them after the test.
func Start(t testing.TB) *Cluster {
	t.Helper()
	return StartWith(t, Options{Members: 3})
}

// StartWith is Start for other clusters.
func StartWith(t testing.TB, options Options) *Cluster {
	t.Helper()
	skip.WithoutTool(t, "etcd")
	c := &Cluster{t: t, options: options, cut: map[string]bool{}, connections: map[net.Conn][2]string{}}
	for range options.Members {
		c.addMember()
	}
	for _, m := range c.Members {
		c.Run(m)
	}
	c.AwaitLeader(nil)
	for _, m := range c.Members {
		for end := time.Now().Add(awaitMax); m.ID == 0; time.Sleep(20 * time.Millisecond) {
			status, err := m.status()
			if err != nil && time.Now().After(end) {
				t.Fatal(err)
			}
			m.ID = status.GetHeader().GetMemberId()
		}
	}
	return c
}

// addMember prepares a member, and stops it after the test.
func (c *Cluster) addMember() *Member {
	dir, addresses := c.t.TempDir(), loopback.Addresses(c.t, 4)
	m := &Member{Name: fmt.Sprintf("m%d", len(c.Members)+1), ClientURL: "http://" + addresses[0], listen: addresses[1], MetricsURL: "http://" + addresses[2]}
	m.dir, m.LogFile = filepath.Join(dir, m.Name), filepath.Join(dir, m.Name+".log")
	m.advertised = c.accept(func(conn net.Conn) { c.forward(conn, m) })
	m.advertisedClientURL, m.clusterState = m.ClientURL, "new"
	if c.options.WrongClientURLs {
		m.advertisedClientURL = "http://" + addresses[3]
	}
	// A test must not wait for gRPC's backoff when a member returns.
	quickly := grpc.WithConnectParams(grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: 50 * time.Millisecond, MaxDelay: 50 * time.Millisecond}, MinConnectTimeout: awaitMax})
	var err error
	if m.conn, err = grpc.NewClient(addresses[0], grpc.WithTransportCredentials(insecure.NewCredentials()), quickly); err != nil {
		c.t.Fatal(err)
	}
	c.initial, c.Members = append(c.initial, m.Name+"=http://"+m.advertised), append(c.Members, m)
	c.t.Cleanup(func() {
		c.Kill(m)
		_ = m.conn.Close()
	})
	return m
}

// Run starts a member that is not running.
func (c *Cluster) Run(m *Member) {
	c.t.Helper()
	log, err := os.OpenFile(m.LogFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		c.t.Fatal(err)
	}
	defer log.Close()
	// etcd shortens a member's first election timeout to two heartbeats. After a restart on a busy machine, that would depose the leader.
	isFirstStart := m.ID == 0
	m.process = exec.Command("etcd", "--name", m.Name, "--data-dir", m.dir, "--logger", "zap",
		"--listen-client-urls", m.ClientURL, "--advertise-client-urls", m.advertisedClientURL, "--listen-metrics-urls", m.MetricsURL,
		"--listen-peer-urls", "http://"+m.listen, "--initial-advertise-peer-urls", "http://"+m.advertised,
		"--initial-cluster", strings.Join(c.initial, ","), "--initial-cluster-state", m.clusterState, "--strict-reconfig-check=false", "--bcrypt-cost=4",
		fmt.Sprint("--initial-election-tick-advance=", isFirstStart),
		"--heartbeat-interval=300", "--election-timeout=3600") // long enough for a busy machine
	m.process.Stderr = log
	if err := m.process.Start(); err != nil {
		c.t.Fatal(err)
	}
}

// Kill ends a member as kill -9 does.
func (c *Cluster) Kill(m *Member) {
	if m.process != nil {
		_ = m.process.Process.Kill()
		_ = m.process.Wait()
		m.process = nil
	}
}

// Freeze stops a member's process until Thaw.
func (c *Cluster) Freeze(m *Member) { c.signal(m, syscall.SIGSTOP) }

// Thaw lets a frozen member continue.
func (c *Cluster) Thaw(m *Member) { c.signal(m, syscall.SIGCONT) }

func (c *Cluster) signal(m *Member, s syscall.Signal) {
	c.t.Helper()
	if err := m.process.Process.Signal(s); err != nil {
		c.t.Fatal(err)
	}
}

func (m *Member) status() (*etcdserverpb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return etcdserverpb.NewMaintenanceClient(m.conn).Status(ctx, &etcdserverpb.StatusRequest{})
}

// awaitMax is how long an election may take on a busy machine.
const awaitMax = 60 * time.Second

// AwaitLeader waits until a running member leads that is not the given one, and the others know it.
func (c *Cluster) AwaitLeader(not *Member) *Member {
	c.t.Helper()
	for end := time.Now().Add(awaitMax); time.Now().Before(end); time.Sleep(20 * time.Millisecond) {
		known := map[uint64]int{}
		for _, m := range c.Members {
			status, err := m.status()
			if err != nil || status.GetLeader() == 0 {
				continue
			}
			if known[status.GetLeader()]++; known[status.GetLeader()] <= c.options.Members/2 {
				continue
			}
			for _, leader := range c.Members {
				if s, err := leader.status(); err == nil && s.GetHeader().GetMemberId() == status.GetLeader() && leader != not {
					return leader
				}
			}
		}
	}
	c.t.Fatalf("no new leader within %v", awaitMax)
	return nil
}

// Put writes a key through a member.
func (c *Cluster) Put(m *Member, key, value string) {
	c.t.Helper()
	must(c, etcdserverpb.NewKVClient(m.conn).Put, &etcdserverpb.PutRequest{Key: []byte(key), Value: []byte(value)})
}

// MoveLeader transfers the leadership.
func (c *Cluster) MoveLeader(from, to *Member) {
	c.t.Helper()
	must(c, etcdserverpb.NewMaintenanceClient(from.conn).MoveLeader, &etcdserverpb.MoveLeaderRequest{TargetID: to.ID})
}

// AddLearner adds a member that is never started.
func (c *Cluster) AddLearner(through *Member, peerURL string) {
	c.t.Helper()
	must(c, etcdserverpb.NewClusterClient(through.conn).MemberAdd, &etcdserverpb.MemberAddRequest{PeerURLs: []string{peerURL}, IsLearner: true})
}

// CutOff cuts all connections between a member and the others. Clients still reach it.
func (c *Cluster) CutOff(m *Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cut[fmt.Sprintf("%x", m.ID)], c.cut[m.Name] = true, true
	for conn, ends := range c.connections {
		if c.cut[ends[0]] || c.cut[ends[1]] {
			_ = conn.Close()
		}
	}
}

// Heal restores all connections.
func (c *Cluster) Heal() {
	c.mu.Lock()
	defer c.mu.Unlock()
	clear(c.cut)
}

// forward passes on a connection unless one of its ends is cut off. Members name themselves in a header.
func (c *Cluster) forward(from net.Conn, m *Member) {
	defer from.Close()
	var head bytes.Buffer
	reader := bufio.NewReader(io.TeeReader(from, &head))
	sender := ""
	for line := "-"; line != "\r\n"; {
		var err error
		if line, err = reader.ReadString('\n'); err != nil {
			return
		}
		if name, value, _ := strings.Cut(line, ": "); strings.EqualFold(name, "X-Server-From") {
			sender = strings.TrimSpace(value)
		}
	}
	to, err := net.Dial("tcp", m.listen)
	if err != nil {
		return
	}
	defer to.Close()
	c.mu.Lock()
	isCut := c.cut[sender] || c.cut[m.Name]
	c.connections[from] = [2]string{sender, m.Name}
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		delete(c.connections, from)
		c.mu.Unlock()
	}()
	if isCut {
		return
	}
	go func() {
		_, _ = io.Copy(from, to)
		_ = from.Close()
	}()
	if _, err := to.Write(head.Bytes()); err == nil {
		_, _ = io.Copy(to, from)
	}
}
