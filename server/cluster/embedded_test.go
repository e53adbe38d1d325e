package cluster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"

	"raftplay/internal/testing/loopback"
	"raftplay/server/client"
	"raftplay/server/internal/live/disk"
)

// quick makes elections short.
var quick = Timing{BaseTick: 10 * time.Millisecond, HeartbeatTicks: 3, ElectionTicks: 15}

// three starts a cluster of three stores, and a client. Without a DataDir, their disk is in memory.
func three(t *testing.T, config EmbeddedConfig) (*Embedded, *client.Client) {
	t.Helper()
	config.Stores, config.Timing, config.Listen = 3, quick, loopback.Host()+":0"
	if config.DataDir == "" {
		config.DataDir, config.FS = "data", vfs.NewMem()
	}
	e, err := OpenEmbedded(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := e.Close(); err != nil {
			t.Error(err)
		}
	})
	c, err := client.Open(client.Config{Endpoints: e.Endpoints()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	return e, c
}

func within(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(cancel)
	return ctx
}

func mustPut(t *testing.T, c *client.Client, key, value string) {
	t.Helper()
	if err := c.Put(within(t), []byte(key), []byte(value)); err != nil {
		t.Fatalf("put %s: %v", key, err)
	}
}

func mustHold(t *testing.T, c *client.Client, key, value string) {
	t.Helper()
	got, found, err := c.Get(within(t), []byte(key), raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
	if err != nil || !found || string(got) != value {
		t.Fatalf("get %s: %q, %v, %v, want %q", key, got, found, err, value)
	}
}

// leaderOf waits until the first region has a leader, and returns its store.
func leaderOf(t *testing.T, c *client.Client) uint64 {
	t.Helper()
	for ctx := within(t); ctx.Err() == nil; {
		if regions, err := c.Regions(ctx); err == nil && len(regions) > 0 && regions[0].Leader.GetStoreId() != 0 {
			return regions[0].Leader.GetStoreId()
		}
	}
	t.Fatal("the first region has no leader")
	return 0
}

func TestStoresStoppingAtTheSameTimeDoNotWaitForEachOther(t *testing.T) {
	t.Parallel()
	e, c := three(t, EmbeddedConfig{})
	mustPut(t, c, "city", "Oslo")
	var work sync.WaitGroup
	for id := uint64(1); id <= 3; id++ {
		work.Go(func() {
			if err := e.Store(id).Stop(within(t)); err != nil {
				t.Errorf("S%d: %v", id, err)
			}
		})
	}
	work.Wait()
}

// logLines collects log lines.
type logLines struct {
	mu    sync.Mutex
	lines []string
}

func (h *logLines) Write(line []byte) (int, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lines = append(h.lines, string(line))
	return len(line), nil
}

func (h *logLines) count(words string) (n int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, line := range h.lines {
		if strings.Contains(line, words) {
			n++
		}
	}
	return n
}

func TestStoresClosedTogetherDoNotLogWarningsAboutEachOther(t *testing.T) {
	t.Parallel()
	var log logLines
	e, c := three(t, EmbeddedConfig{Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelWarn}))})
	mustPut(t, c, "city", "Oslo")
	e.Store(3).Kill()
	eventually(t, "two stores log that the third is unreachable", func() bool { return log.count(e.peers[3]+": connect: connection refused") >= 2 })
	before := log.count("")
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	if log.count("") != before {
		t.Errorf("%q", log.lines[before:])
	}
}

func TestThreeStoresKeepServingWhenTheLeaderCrashes(t *testing.T) {
	t.Parallel()
	e, c := three(t, EmbeddedConfig{})
	mustPut(t, c, "city", "Oslo")
	leader := leaderOf(t, c)
	if err := e.Crash(leader); err != nil {
		t.Fatal(err)
	}
	mustHold(t, c, "city", "Oslo")
	mustPut(t, c, "city", "Kyoto")
	if err := e.Restart(leader); err != nil {
		t.Fatal(err)
	}
	if err := e.Restart(leader); err == nil {
		t.Error("a running store was started again")
	}
	mustHold(t, c, "city", "Kyoto")
}

func TestAcknowledgedWritesSurviveRestartsOfAllStores(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for round := range 3 {
		e, err := OpenEmbedded(EmbeddedConfig{Stores: 3, DataDir: dir, Timing: quick})
		if err != nil {
			t.Fatal(err)
		}
		c, err := client.Open(client.Config{Endpoints: e.Endpoints()})
		if err != nil {
			t.Fatal(err)
		}
		for earlier := range round {
			mustHold(t, c, fmt.Sprint("key", earlier), fmt.Sprint("value", earlier))
		}
		mustPut(t, c, fmt.Sprint("key", round), fmt.Sprint("value", round))
		if round == 1 {
			for id := uint64(1); id <= 3; id++ {
				if err := e.Crash(id); err != nil {
					t.Fatal(err)
				}
			}
		}
		_ = c.Close()
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

func TestLinksCanBeCutAndRestored(t *testing.T) {
	t.Parallel()
	e, c := three(t, EmbeddedConfig{})
	mustPut(t, c, "a", "1")
	leader := leaderOf(t, c)
	other := leader%3 + 1
	cut := []*sessionpb.Link{{FromStore: leader, ToStore: other, Cut: true}, {FromStore: other, ToStore: leader, Cut: true}}
	if err := e.Cut(cut); err != nil {
		t.Fatal(err)
	}
	mustPut(t, c, "a", "2")
	for _, l := range cut {
		l.Cut = false
	}
	if err := e.Cut(cut); err != nil {
		t.Fatal(err)
	}
	mustHold(t, c, "a", "2")
	if err := e.Cut([]*sessionpb.Link{{FromStore: 1, ToStore: 9, Cut: true}}); err == nil {
		t.Error("a link to a store that does not exist was cut")
	}
}

func TestABadFolderOfOneStoreReleasesTheOtherStores(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	bad := filepath.Join(dir, "store-2")
	if err := os.WriteFile(bad, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := OpenEmbedded(EmbeddedConfig{Stores: 3, DataDir: dir, Timing: quick}); !errors.Is(err, disk.ErrNotDirectory) {
		t.Fatalf("the error is %v", err)
	}
	if err := os.Remove(bad); err != nil {
		t.Fatal(err)
	}
	three(t, EmbeddedConfig{DataDir: dir})
}

func TestAFolderOfAClusterWithAnotherNumberOfStoresIsRefused(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	open := func(stores int) error {
		e, err := OpenEmbedded(EmbeddedConfig{Stores: stores, DataDir: dir, Timing: quick})
		if err != nil {
			return err
		}
		return e.Close()
	}
	if err := open(3); err != nil {
		t.Fatal(err)
	}
	for _, stores := range []int{1, 2, 4, 5} {
		err := open(stores)
		if !errors.Is(err, ErrConfig) || !strings.Contains(err.Error(), "contains a cluster of 3 stores, not") {
			t.Errorf("%d stores: %v", stores, err)
		}
	}
	for _, name := range []string{"store-4", "store-5"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			t.Errorf("%s was created", name)
		}
	}
	if err := open(3); err != nil {
		t.Error(err)
	}
}

func TestEmbeddedStoresListenOnlyOnLoopbackAddresses(t *testing.T) {
	for _, listen := range []string{"0.0.0.0:0", ":0", "[::]:0", "192.0.2.1:7000"} {
		e, err := OpenEmbedded(EmbeddedConfig{Stores: 1, DataDir: t.TempDir(), Listen: listen, Timing: quick})
		if err == nil {
			_ = e.Close()
		}
		if !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v", listen, err)
		}
	}
	for _, listen := range []string{"127.0.0.1:70000", "127.0.0.1:65535", "127.0.0.1:-1"} {
		e, err := OpenEmbedded(EmbeddedConfig{Stores: 3, DataDir: t.TempDir(), Listen: listen, Timing: quick})
		if err == nil {
			_ = e.Close()
		}
		if !errors.Is(err, ErrConfig) {
			t.Errorf("%s: %v", listen, err)
		}
	}
}
