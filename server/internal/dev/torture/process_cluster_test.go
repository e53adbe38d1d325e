//go:build unix

package torture

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/testing/loopback"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/dev/processes"
)

// processCluster is the cluster of a test.
type processCluster struct {
	processes.Cluster
	t testing.TB
	// commandArgs are more arguments for runCommand.
	commandArgs []string
}

// tickText is the duration of a tick. A leader is elected within a second.
const tickText = "20ms"

// newProcessCluster prepares a cluster without starting it. The folders are kept if the test fails.
func newProcessCluster(t testing.TB, stores int) *processCluster {
	t.Helper()
	g := &processCluster{t: t, Program: raftplay(t), Dir: keptDir(t), Peers: freeAddresses(t, stores), Flags: []string{"--tick", tickText, "--log-level", "warn"}}
	t.Cleanup(func() {
		if err := errors.Join(g.UnexpectedExits(), g.KillAll()); err != nil {
			t.Error(err)
		}
	})
	return g
}

// startProcessCluster starts a cluster.
func startProcessCluster(t testing.TB, stores int) *processCluster {
	t.Helper()
	g := newProcessCluster(t, stores)
	g.startAll()
	return g
}

// keptDir returns a temporary folder, which is kept if the test fails.
func keptDir(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "raftplay-torture-")
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the stores' data is in %s", dir)
			return
		}
		must(t, os.RemoveAll(dir))
	})
	return dir
}

// freeAddresses returns an address for each store.
func freeAddresses(t testing.TB, n int) cluster.StoreAddresses {
	t.Helper()
	peers := cluster.StoreAddresses{}
	for i, address := range loopback.Addresses(t, n) {
		peers[uint64(i+1)] = address
	}
	return peers
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startAll starts all stores at the same time.
func (g *processCluster) startAll() {
	g.t.Helper()
	must(g.t, g.Each(g.Peers.IDs(), g.Start))
}

func (g *processCluster) kill(id uint64) error   { return g.Store(id).Kill() }
func (g *processCluster) stop(id uint64) error   { return g.Store(id).Stop() }
func (g *processCluster) freeze(id uint64) error { return g.Store(id).Signal(syscall.SIGSTOP) }
func (g *processCluster) thaw(id uint64) error   { return g.Store(id).Signal(syscall.SIGCONT) }

// hasLogged reports whether a store's log contains a text.
func (g *processCluster) hasLogged(id uint64, text string) bool {
	log, err := os.ReadFile(g.Log(id))
	must(g.t, err)
	return strings.Contains(string(log), text)
}

// open returns a client that waits for a store on a busy machine, instead of adding to its load with more attempts.
func open(t testing.TB, endpoints []string) *client.Client {
	t.Helper()
	return openWithTimeout(t, endpoints, 15*time.Second)
}

// openForFaults returns a client with the default timeouts, for stores that are frozen or isolated. Any single attempt may fail, so what the
// client does not repeat by itself belongs in eventually.
func openForFaults(t testing.TB, endpoints []string) *client.Client {
	t.Helper()
	return openWithTimeout(t, endpoints, 0)
}

func openWithTimeout(t testing.TB, endpoints []string, timeout time.Duration) *client.Client {
	t.Helper()
	c, err := client.Open(client.Config{Endpoints: endpoints, AttemptTimeout: timeout, ConnectTimeout: timeout, BackoffMax: 100 * time.Millisecond})
	must(t, err)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// servesWithin is how long a cluster may take to serve again after a fault, even on a busy machine.
const servesWithin = time.Minute

func within(t testing.TB) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), servesWithin)
	t.Cleanup(cancel)
	return ctx
}

// eventually waits until a condition holds.
func eventually(t testing.TB, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(servesWithin); !holds(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", servesWithin, what)
		}
	}
}

// leaderOf waits until the region with the key "a" has a leader, and returns its store.
func leaderOf(t testing.TB, c *client.Client) (store uint64) {
	t.Helper()
	eventually(t, "there is a leader", func() bool {
		// Only the leader responds to this. What other stores know may be outdated.
		for id := range storesOf(t, c) {
			answer, err := c.DoOnStore(within(t), id, get("a", raftcmdpb.ReadMode_READ_MODE_READ_INDEX))
			if err == nil && answer.GetHeader().GetError() == nil {
				store = id
				return true
			}
		}
		return false
	})
	return store
}

func storesOf(t testing.TB, c *client.Client) map[uint64]string {
	t.Helper()
	all := map[uint64]string{}
	stores, err := c.Stores(within(t))
	if err != nil {
		return all
	}
	for _, s := range stores {
		if s.Err == nil {
			all[s.ID] = s.Address
		}
	}
	return all
}

// awaitRegions waits until the client knows so many regions, and returns them.
func awaitRegions(t testing.TB, c *client.Client, count int) (regions []client.RegionInfo) {
	t.Helper()
	eventually(t, fmt.Sprintf("there are %d regions", count), func() bool {
		regions, _ = c.Regions(within(t)) // After an error, there are none.
		return len(regions) == count
	})
	return regions
}

// awaitValue waits until a store has applied a value.
func awaitValue(t testing.TB, c *client.Client, store uint64, key, value string) {
	t.Helper()
	eventually(t, fmt.Sprintf("S%d holds %s = %s", store, key, value), func() bool {
		answer, err := c.DoOnStore(within(t), store, get(key, raftcmdpb.ReadMode_READ_MODE_STALE))
		return err == nil && answer.GetHeader().GetError() == nil && string(answer.GetResponses()[0].GetGet().GetValue()) == value
	})
}

// awaitNoValue waits until a store does not have a key.
func awaitNoValue(t testing.TB, c *client.Client, store uint64, key string) {
	t.Helper()
	eventually(t, fmt.Sprintf("S%d has no %s", store, key), func() bool {
		answer, err := c.DoOnStore(within(t), store, get(key, raftcmdpb.ReadMode_READ_MODE_STALE))
		return err == nil && answer.GetHeader().GetError() == nil && !answer.GetResponses()[0].GetGet().GetFound()
	})
}

func mustPut(t testing.TB, c *client.Client, key, value string) {
	t.Helper()
	if err := c.Put(within(t), []byte(key), []byte(value)); err != nil {
		t.Fatalf("put %s: %v", key, err)
	}
}

// mustGet checks the value of a key. Empty means that the key does not exist.
func mustGet(t testing.TB, c *client.Client, key, want string) {
	t.Helper()
	value, found, err := c.Get(within(t), []byte(key), readIndex)
	if err != nil || string(value) != want || found != (want != "") {
		t.Fatalf("get %s: %q, %v, %v; want %q", key, value, found, err, want)
	}
}

const readIndex = raftcmdpb.ReadMode_READ_MODE_READ_INDEX
