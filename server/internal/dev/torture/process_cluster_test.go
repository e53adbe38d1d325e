//go:build unix

package torture

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"

	"raftplay/internal/testing/loopback"
	"raftplay/server/client"
	"raftplay/server/cluster"
)

// processCluster is a cluster of `raftplay store` processes.
type processCluster struct {
	t       testing.TB
	program string
	// programs are the programs of stores that do not run program.
	programs map[uint64]string
	dir      string // has a folder and a log for each store
	peers    cluster.StoreAddresses
	// before and args return more arguments of a store, before and after the others. env returns more of its environment. They may be nil.
	before func(id uint64) []string
	args   func(id uint64) []string
	env    func(id uint64) []string
	// commandArgs are more arguments for runCommand.
	commandArgs []string
	// openFilesMax is how many files each store may have open; 0 means no special limit.
	openFilesMax int
	// logsThroughPipes lets process.closeOutputs affect the log, too.
	logsThroughPipes bool

	mu     sync.Mutex
	stores map[uint64]*process
}

// tickText is the duration of a tick. A leader is elected within a second.
const tickText = "20ms"

// newProcessCluster prepares a cluster without starting it. The folders are kept if the test fails.
func newProcessCluster(t testing.TB, stores int) *processCluster {
	t.Helper()
	g := &processCluster{t: t, program: raftplay(t), dir: keptDir(t), peers: freeAddresses(t, stores), stores: map[uint64]*process{}}
	t.Cleanup(g.end)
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

// launch starts a store without waiting for it.
func (g *processCluster) launch(id uint64) (*process, error) {
	var args []string
	if g.before != nil {
		args = g.before(id)
	}
	args = append(args, "store", "--id", fmt.Sprint(id), "--peers", g.peers.String(), "--data-dir", g.dataDir(id), "--tick", tickText,
		"--log-level", "warn")
	if g.args != nil {
		args = append(args, g.args(id)...)
	}
	var env []string
	if g.env != nil {
		env = g.env(id)
	}
	program := cmp.Or(g.programs[id], g.program)
	if g.openFilesMax > 0 {
		args = append([]string{"-c", fmt.Sprintf(`ulimit -n %d && exec "$0" "$@"`, g.openFilesMax), program}, args...)
		program = "/bin/sh"
	}
	run := spawn
	if g.logsThroughPipes {
		run = spawnWithPipe
	}
	p, err := run(program, id, args, env, g.log(id))
	if err == nil {
		g.mu.Lock()
		g.stores[id] = p
		g.mu.Unlock()
	}
	return p, err
}

// start starts a store and waits until it serves.
func (g *processCluster) start(id uint64) error {
	p, err := g.launch(id)
	if err == nil {
		err = p.awaitServing()
	}
	if err != nil {
		return fmt.Errorf("%w: %s", err, g.logTail(id))
	}
	return nil
}

// startAll starts all stores at the same time.
func (g *processCluster) startAll() {
	g.t.Helper()
	must(g.t, g.each(g.peers.IDs(), g.start))
}

// each calls do for several stores at the same time.
func (g *processCluster) each(ids []uint64, do func(id uint64) error) error {
	failed := make([]error, len(ids))
	var work sync.WaitGroup
	for i, id := range ids {
		work.Go(func() { failed[i] = do(id) })
	}
	work.Wait()
	return errors.Join(failed...)
}

func (g *processCluster) store(id uint64) *process {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.stores[id]
}

func (g *processCluster) kill(id uint64) error   { return g.store(id).kill() }
func (g *processCluster) stop(id uint64) error   { return g.store(id).stop() }
func (g *processCluster) freeze(id uint64) error { return g.store(id).signal(syscall.SIGSTOP) }
func (g *processCluster) thaw(id uint64) error   { return g.store(id).signal(syscall.SIGCONT) }

func (g *processCluster) dataDir(id uint64) string {
	return filepath.Join(g.dir, fmt.Sprintf("store-%d", id))
}
func (g *processCluster) log(id uint64) string {
	return filepath.Join(g.dir, fmt.Sprintf("store-%d.log", id))
}

// logTail returns the last lines of a store's log.
func (g *processCluster) logTail(id uint64) string {
	const linesMax = 5
	text, err := os.ReadFile(g.log(id))
	if err != nil {
		return err.Error()
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return strings.Join(lines[max(0, len(lines)-linesMax):], "\n")
}

// hasLogged reports whether a store's log contains a text.
func (g *processCluster) hasLogged(id uint64, text string) bool {
	log, err := os.ReadFile(g.log(id))
	must(g.t, err)
	return strings.Contains(string(log), text)
}

// unexpectedExits returns an error for each store that has ended without being told to.
func (g *processCluster) unexpectedExits() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	var failed error
	for id, p := range g.stores {
		if err := p.unexpectedExit(); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%w: %s", err, g.logTail(id)))
		}
	}
	return failed
}

// end kills all stores. It fails the test if one has ended unexpectedly.
func (g *processCluster) end() {
	if err := g.unexpectedExits(); err != nil {
		g.t.Error(err)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, p := range g.stores {
		if err := p.kill(); err != nil {
			g.t.Error(err)
		}
	}
}

func (g *processCluster) endpoints() []string {
	var all []string
	for _, id := range g.peers.IDs() {
		all = append(all, g.peers[id])
	}
	return all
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
