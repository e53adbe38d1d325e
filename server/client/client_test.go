package client_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/leaktest"
	"raftplay/internal/testing/loopback"
	"raftplay/server/client"
	"raftplay/server/internal/dev/clienttest"
	"raftplay/server/internal/live/api"
	"raftplay/server/internal/live/auth"
)

func TestMain(m *testing.M) { leaktest.Main(m) }

const within = time.Minute

// open returns a client. With real sockets, and so on the real clock, its default timeouts only end a test that hangs.
func open(t *testing.T, cfg client.Config) *client.Client {
	t.Helper()
	if cfg.Dial == nil {
		cfg.ConnectTimeout, cfg.AttemptTimeout = cmp.Or(cfg.ConnectTimeout, within), cmp.Or(cfg.AttemptTimeout, within)
	}
	c, err := client.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	})
	return c
}

// startInMemory starts a cluster and a client for a test on the clock of synctest.
func startInMemory(t *testing.T, o clienttest.Options) (*clienttest.Cluster, *client.Client) {
	t.Helper()
	o.InMemory = true
	cluster := clienttest.Start(t, o)
	return cluster, open(t, client.Config{Endpoints: cluster.Endpoints(), Dial: cluster.Dial})
}

func testContext(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), within)
	t.Cleanup(cancel)
	return ctx
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// read returns the value of a key, or "-" if it does not exist.
func read(t *testing.T, c *client.Client, key string) string {
	t.Helper()
	value, found, err := c.Get(testContext(t), []byte(key), 0)
	must(t, err)
	if !found {
		return "-"
	}
	return string(value)
}

func TestOneEndpointIsEnoughToFindTheLeader(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{})
	c := open(t, client.Config{Endpoints: []string{cluster.Address(3)}})
	ctx := testContext(t)
	must(t, c.Put(ctx, []byte("a"), []byte("1")))
	if got := read(t, c, "a"); got != "1" {
		t.Errorf("read %q", got)
	}
	found, err := c.Delete(ctx, []byte("a"))
	if err != nil || !found || read(t, c, "a") != "-" {
		t.Errorf("deleted: %v, %v", found, err)
	}
	failed, err := c.PutIf(ctx, []byte("b"), []byte("1"), nil)
	if err != nil || failed != nil {
		t.Errorf("put if absent: %v, %v", failed, err)
	}
	failed, err = c.PutIf(ctx, []byte("b"), []byte("2"), []byte("0"))
	if err != nil || string(failed.GetValue()) != "1" || read(t, c, "b") != "1" {
		t.Errorf("put if 0: %v, %v", failed, err)
	}
	var stores []client.StoreInfo
	cluster.Eventually("S1 is not too late for a discovery", func() bool {
		stores, err = c.Stores(ctx)
		must(t, err)
		return stores[0].Err == nil
	})
	if len(stores) != 3 || stores[0].Address != cluster.Address(1) || stores[0].Version != "test" {
		t.Errorf("stores: %v, %v", stores, err)
	}
	regions, err := c.Regions(ctx)
	if err != nil || len(regions) != 1 || regions[0].Leader.GetStoreId() != cluster.Leader(1) {
		t.Errorf("regions: %v, %v", regions, err)
	}
	if c.ClusterID() != 7 {
		t.Errorf("cluster %d", c.ClusterID())
	}
}

func TestEndpointsOfTwoClustersAreRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clusters := map[string]*clienttest.Cluster{
			"one": clienttest.Start(t, clienttest.Options{Stores: 1, ClusterID: 7, InMemory: true}),
			"two": clienttest.Start(t, clienttest.Options{Stores: 1, ClusterID: 8, InMemory: true}),
		}
		c := open(t, client.Config{Endpoints: []string{"one", "two"}, Dial: func(ctx context.Context, address string) (net.Conn, error) {
			if cluster := clusters[address]; cluster != nil {
				return cluster.Dial(ctx, cluster.Address(1))
			}
			return nil, errors.New("no such host")
		}})
		ctx := testContext(t)
		var foreign *client.ClusterMismatch
		if err := c.Discover(ctx); !errors.As(err, &foreign) || !strings.Contains(err.Error(), "name endpoints of one cluster") {
			t.Errorf("discover: %v", err)
		}
		if err := c.Put(ctx, []byte("a"), nil); !errors.As(err, &foreign) {
			t.Errorf("put: %v", err)
		}
	})
}

func TestEndpointsWithoutAStoreAreReported(t *testing.T) {
	nobody := loopback.Addresses(t, 1)[0]
	c := open(t, client.Config{Endpoints: []string{nobody}})
	if err := c.Discover(testContext(t)); err == nil || !strings.Contains(err.Error(), "no store answers: "+nobody) {
		t.Errorf("%v", err)
	}
	page := httptest.NewServer(http.NotFoundHandler())
	defer page.Close()
	c = open(t, client.Config{Endpoints: []string{strings.TrimPrefix(page.URL, "http://")}})
	if err := c.Discover(testContext(t)); err == nil || !strings.Contains(err.Error(), "does not speak gRPC") {
		t.Errorf("a web server: %v", err)
	}
	silent, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer silent.Close()
	c = open(t, client.Config{Endpoints: []string{silent.Addr().String()}, ConnectTimeout: 50 * time.Millisecond})
	for range 3 { // later attempts learn why the first connection failed
		if err := c.Discover(testContext(t)); err == nil || !strings.HasSuffix(err.Error(), " does not answer") {
			t.Errorf("a process that hangs: %v", err)
		}
	}
	cluster := clienttest.Start(t, clienttest.Options{})
	c = open(t, client.Config{Endpoints: []string{nobody, cluster.Address(2)}})
	must(t, c.Put(testContext(t), []byte("a"), nil))
	for _, bad := range [][]string{nil, {"nowhere"}, {"a:1", "a:1"}, {":1"}} {
		if c, err := client.Open(client.Config{Endpoints: bad}); err == nil {
			_ = c.Close()
			t.Errorf("endpoints %q are accepted", bad)
		}
	}
}

func TestAWrongTokenIsRefusedAtOnce(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1, Tokens: auth.Fixed("viewer-token-0123456", "operator-token-01234")})
	ctx := testContext(t)
	for _, token := range []string{"", "another one"} {
		c := open(t, client.Config{Endpoints: cluster.Endpoints(), Token: func() string { return token }})
		err := c.Put(ctx, []byte("a"), nil)
		var refused *client.NotApplied
		if !errors.As(err, &refused) || !strings.Contains(err.Error(), "token") {
			t.Errorf("token %q: %v", token, err)
		}
		w, err := c.WatchAddress(ctx, cluster.Address(1), 0)
		if err == nil {
			_, err = w.Recv()
			w.Close()
		}
		if err == nil || !strings.Contains(err.Error(), "token") {
			t.Errorf("token %q watches: %v", token, err)
		}
	}
	for _, asRead := range []string{"operator-token-01234", "operator-token-01234\n", "\ufeff operator-token-01234\r\n"} {
		operator := open(t, client.Config{Endpoints: cluster.Endpoints(), Token: func() string { return asRead }})
		must(t, operator.Put(ctx, []byte("a"), []byte("1")))
	}
	viewer := open(t, client.Config{Endpoints: cluster.Endpoints(), Token: func() string { return "viewer-token-0123456" }})
	if got := read(t, viewer, "a"); got != "1" {
		t.Errorf("a viewer reads %s", got)
	}
	if err := viewer.Put(ctx, []byte("a"), []byte("2")); err == nil || !strings.Contains(err.Error(), "viewer") {
		t.Errorf("a viewer writes: %v", err)
	}
	if _, _, err := viewer.Split(ctx, []byte("b")); err == nil || !strings.Contains(err.Error(), "viewer") {
		t.Errorf("a viewer splits: %v", err)
	}
}

func put(key, value string) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}
}

func TestManyCommandsShareAStream(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{})
	c := open(t, client.Config{Endpoints: cluster.Endpoints(), InFlightMax: 300, SessionsMax: 200})
	ctx := testContext(t)
	var wg sync.WaitGroup
	for i := range 1000 {
		wg.Go(func() {
			if err := c.Put(ctx, fmt.Appendf(nil, "k%04d", i), []byte("v")); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	pairs, more, err := c.Scan(ctx, client.Range{Limit: 2000}, 0)
	if err != nil || more || len(pairs) != 1000 {
		t.Errorf("%d pairs, more %v, %v", len(pairs), more, err)
	}
}

func TestAClosedClientReturnsAnError(t *testing.T) {
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1})
	c := open(t, client.Config{Endpoints: cluster.Endpoints()})
	must(t, c.Put(testContext(t), []byte("a"), nil))
	cluster.Cut(1, true)
	must(t, c.Close())
	if err := c.Put(testContext(t), []byte("a"), nil); err == nil || !strings.Contains(err.Error(), "the client is closed") {
		t.Errorf("%v", err)
	}
}

func TestDoOnStoreReturnsTheStoresOwnResponse(t *testing.T) {
	c := clienttest.Start(t, clienttest.Options{})
	cl := open(t, client.Config{Endpoints: c.Endpoints()})
	must(t, cl.Put(testContext(t), []byte("fruit"), nil))
	leader := c.Leader(1)
	c.Eventually("the follower has heard from the leader", func() bool { return len(c.Data(leader%3+1, 1)) > 0 })
	write := &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{put("fruit", "quince")}}
	response, err := cl.DoOnStore(testContext(t), leader, write)
	if must(t, err); response.GetHeader().GetError() != nil || read(t, cl, "fruit") != "quince" {
		t.Errorf("the leader responds with %v", response)
	}
	response, err = cl.DoOnStore(testContext(t), leader%3+1, write)
	if must(t, err); response.GetHeader().GetError().GetNotLeader().GetLeader().GetStoreId() != leader {
		t.Errorf("a follower responds with %v", response)
	}
	if _, err = cl.DoOnStore(testContext(t), 9, write); !isNotApplied(err) {
		t.Errorf("an unknown store: %v", err)
	}
}

func isNotApplied(err error) bool {
	_, ok := errors.AsType[*client.NotApplied](err)
	return ok
}

func TestTokensAreReplacedWhileClientsWork(t *testing.T) {
	const old, next = "old-token-0123456789", "next-token-0123456789"
	dir := t.TempDir()
	write := func(name string, tokens ...string) string {
		path := filepath.Join(dir, name)
		must(t, os.WriteFile(path+".new", []byte(strings.Join(tokens, "\n")), 0o600))
		must(t, os.Rename(path+".new", path))
		return path
	}
	read := func(path string) *auth.Tokens {
		tokens, err := auth.ReadFiles("", path, func(string, ...any) {})
		must(t, err)
		return tokens
	}
	cluster := clienttest.Start(t, clienttest.Options{
		Tokens: read(write("stores", old)), Limits: api.Limits{TokenCheckInterval: time.Millisecond},
	})
	c := open(t, client.Config{Endpoints: cluster.Endpoints(), Token: read(write("client", old)).First})
	ctx := testContext(t)
	var work sync.WaitGroup
	stop := make(chan struct{})
	work.Go(func() {
		for n := 0; ; n++ {
			select {
			case <-stop:
				return
			default:
			}
			if err := c.Put(ctx, []byte("a"), fmt.Append(nil, n)); err != nil {
				t.Errorf("put %d: %v", n, err)
				return
			}
		}
	})
	forgotten := open(t, client.Config{Endpoints: cluster.Endpoints(), Token: func() string { return old }})
	must(t, forgotten.Put(ctx, []byte("b"), nil))
	w, err := forgotten.WatchAddress(ctx, cluster.Address(1), 0)
	must(t, err)
	defer w.Close()
	_, err = w.Recv() // the store has accepted the old token
	must(t, err)

	write("stores", old, next)
	must(t, c.Put(ctx, []byte("c"), nil))
	write("client", next)
	must(t, c.Put(ctx, []byte("c"), nil))
	write("stores", next)
	// The streams that were opened with the old token end, and the client that has the next one opens others.
	for err == nil {
		_, err = w.Recv()
	}
	if !strings.Contains(err.Error(), "the token is no longer valid") {
		t.Errorf("the watch ends with %v", err)
	}
	for err = nil; err == nil; {
		err = forgotten.Put(ctx, []byte("b"), nil)
	}
	if !strings.Contains(err.Error(), "does not know the token") {
		t.Errorf("a client with the old token gets %v", err)
	}
	must(t, c.Put(ctx, []byte("c"), nil))
	close(stop)
	work.Wait()
}
