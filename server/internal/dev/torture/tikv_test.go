//go:build unix

package torture

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/core/store"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/disk"
)

// The tests in the tikv files check what TiKV's integration tests of several stores check. They use processes if a process or its disk
// matters, and otherwise stores in this process.

// embedded starts stores in this process.
func embedded(t testing.TB, stores int) (*cluster.Embedded, *client.Client) {
	t.Helper()
	e, err := cluster.OpenEmbedded(cluster.EmbeddedConfig{
		Stores: stores, DataDir: "data", FS: vfs.NewMem(), Timing: cluster.Timing{BaseTick: 20 * time.Millisecond},
	})
	must(t, err)
	t.Cleanup(func() { must(t, e.Close()) })
	return e, open(t, e.Endpoints())
}

// eachKey calls do for the keys from 1 to n, several at a time.
func eachKey(t testing.TB, n int, do func(ctx context.Context, key string) error) {
	t.Helper()
	const concurrency = 32
	ctx := within(t)
	failed := make([]error, concurrency)
	var work sync.WaitGroup
	for first := range concurrency {
		work.Go(func() {
			for i := first + 1; i <= n && failed[first] == nil; i += concurrency {
				failed[first] = do(ctx, fmt.Sprint("key", i))
			}
		})
	}
	work.Wait()
	must(t, errors.Join(failed...))
}

// notRefused returns an error unless a command was refused.
func notRefused(err error) error {
	if errors.As(err, new(*client.NotApplied)) {
		return nil
	}
	return fmt.Errorf("the command should be refused, and returns %v", err)
}

const manyKeys = 299

func TestManyKeysCanBeWrittenReadAndDeleted(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	e, c := embedded(t, 3)
	for _, value := range []string{"first ", "second "} {
		eachKey(t, manyKeys, func(ctx context.Context, key string) error { return c.Put(ctx, []byte(key), []byte(value+key)) })
		eachKey(t, manyKeys, func(ctx context.Context, key string) error {
			got, found, err := c.Get(ctx, []byte(key), readIndex)
			if err == nil && (!found || string(got) != value+key) {
				err = fmt.Errorf("%s is %q, %v", key, got, found)
			}
			return err
		})
	}
	must(t, notRefused(c.Put(within(t), nil, []byte("value"))))
	must(t, notRefused(c.Put(within(t), make([]byte, 4097), []byte("value"))))
	must(t, notRefused(c.Put(within(t), []byte("key1"), make([]byte, 1<<20+1))))
	_, err := c.Delete(within(t), nil)
	must(t, notRefused(err))
	pairs, more, err := c.Scan(within(t), client.Range{Limit: manyKeys + 1}, readIndex)
	if err != nil || more || len(pairs) != manyKeys {
		t.Fatalf("there are %d pairs (%v, %v), want %d", len(pairs), more, err, manyKeys)
	}
	eachKey(t, manyKeys, func(ctx context.Context, key string) error {
		found, err := c.Delete(ctx, []byte(key))
		if err == nil && !found {
			err = fmt.Errorf("%s was not there to be deleted", key)
		}
		return err
	})
	if pairs, _, err := c.Scan(within(t), client.Range{Limit: 1}, readIndex); err != nil || len(pairs) != 0 {
		t.Errorf("after all was deleted there is %v, %v", pairs, err)
	}
	if found, err := c.Delete(within(t), []byte("key1")); err != nil || found {
		t.Errorf("a deleted key was deleted again: %v, %v", found, err)
	}
	for id := range e.Endpoints() {
		awaitNoValue(t, c, uint64(id+1), fmt.Sprint("key", manyKeys))
	}
}

func TestSeekFindsTheNextKeyAcrossRegions(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	_, c := embedded(t, 3)
	seek := func(from, want, value string) {
		t.Helper()
		pair, err := c.Seek(within(t), []byte(from), readIndex)
		if err != nil || string(pair.GetKey()) != want || string(pair.GetValue()) != value || (pair != nil) != (want != "") {
			t.Errorf("seek %q: %v, %v; want %q", from, pair, err, want)
		}
	}
	seek("a", "", "")
	pairs := map[string]string{"a": "1", "b": "2", "b\x00": "3", "b\xff": "4", "k10": "5", "k2": "6", "\xff": "7"}
	for key, value := range pairs {
		mustPut(t, c, key, value)
	}
	mustSplit(t, c, "k") // a seek continues in the next region
	for _, s := range []struct{ from, want string }{
		{"\x00", "a"}, {"a", "a"}, {"a\x00", "b"}, {"b", "b"}, {"b\x00", "b\x00"}, {"b\x01", "b\xff"}, {"c", "k10"},
		{"k10", "k10"}, {"k11", "k2"}, {"k2\x00", "\xff"}, {"\xff", "\xff"}, {"\xff\x00", ""},
	} {
		seek(s.from, s.want, pairs[s.want])
	}
	_, err := c.Delete(within(t), []byte("b\x00"))
	must(t, err)
	seek("b\x00", "b\xff", "4")
}

// openEngine opens the engine of a store that is not running.
func (g *processCluster) openEngine(id, clusterID uint64) *disk.Engine {
	g.t.Helper()
	e, err := disk.Open(disk.Options{Dir: g.DataDir(id), StoreID: id, ClusterID: clusterID})
	must(g.t, err)
	return e
}

// appliedData returns the data of the first region in an engine.
func (g *processCluster) appliedData(e *disk.Engine, id uint64) map[string]string {
	g.t.Helper()
	cfg := store.DefaultConfig()
	cfg.StoreID, cfg.Engine, cfg.Incarnation = id, e, e.Incarnation()
	cfg.Now = func() int64 { return 0 }
	cfg.AllocateID = func(store.IDKind) uint64 { return 0 }
	s, err := store.Open(cfg)
	must(g.t, err)
	defer s.Stop()
	pairs := map[string]string{}
	must(g.t, s.VisitPairs(1, func(key, value []byte, _ uint64) bool {
		pairs[string(key)] = string(value)
		return true
	}))
	return pairs
}

// When a write is acknowledged, its entry is on a majority of disks. Soon all disks have its result.
func TestAnAcknowledgedWriteIsOnAMajorityOfDisks(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	g := startProcessCluster(t, 3)
	c := open(t, g.Endpoints())
	const value = "a value that can be found anywhere"
	mustPut(t, c, "a1", value)
	must(t, g.Each(g.Peers.IDs(), g.kill))
	logged := 0
	for id := range g.Peers {
		e := g.openEngine(id, c.ClusterID())
		must(t, e.Ascend(nil, nil, func(_, entry []byte) bool {
			if bytes.Contains(entry, []byte(value)) {
				logged++
				return false
			}
			return true
		}))
		must(t, e.Close())
	}
	if logged < 2 {
		t.Errorf("an acknowledged put is on %d disks of 3", logged)
	}
	g.startAll()
	mustPut(t, c, "a2", value)
	found, err := c.Delete(within(t), []byte("a2"))
	if err != nil || !found {
		t.Fatalf("delete: %v, %v", found, err)
	}
	for id := range g.Peers {
		awaitValue(t, c, id, "a1", value)
		awaitNoValue(t, c, id, "a2")
	}
	if testing.Short() { // a graceful stop takes longer
		return
	}
	must(t, g.Each(g.Peers.IDs(), g.stop))
	for id := range g.Peers {
		e := g.openEngine(id, c.ClusterID())
		got := g.appliedData(e, id)
		if a2, found := got["a2"]; got["a1"] != value || found {
			t.Errorf("S%d's disk holds a1 = %q and a2 = %q", id, got["a1"], a2)
		}
		must(t, e.Close())
	}
}
