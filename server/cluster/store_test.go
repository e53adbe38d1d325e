package cluster

import (
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"raftplay/internal/testing/loopback"
	"raftplay/server/internal/live/disk"
)

// mustBeFree fails the test if the address is in use.
func mustBeFree(t *testing.T, address string) {
	t.Helper()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		t.Errorf("the port is still in use: %v", err)
		return
	}
	_ = listener.Close()
}

func TestAStoreThatCannotOpenReleasesItsPort(t *testing.T) {
	listener, err := net.Listen("tcp", loopback.Host()+":0")
	if err != nil {
		t.Fatal(err)
	}
	address, dir := listener.Addr().String(), t.TempDir()
	wrongTiming := Config{StoreID: 1, Peers: StoreAddresses{1: address}, Listener: listener, DataDir: dir, Timing: Timing{ElectionTicks: 1}}
	if _, err := Open(wrongTiming); !errors.Is(err, ErrConfig) {
		t.Fatalf("the error is %v", err)
	}
	mustBeFree(t, address)
	if err := os.WriteFile(filepath.Join(dir, "notes.txt"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(Config{StoreID: 1, Peers: StoreAddresses{1: address}, DataDir: dir}); !errors.Is(err, disk.ErrNotDataDir) {
		t.Fatalf("the error is %v", err)
	}
	mustBeFree(t, address)
}

func TestAStoreWithAHangingDiskIsNotReady(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex // held while the disk of S1 hangs
	fs := errorfs.Wrap(vfs.NewMem(), errorfs.InjectorFunc(func(op errorfs.Op) error {
		if (op.Kind == errorfs.OpFileSync || op.Kind == errorfs.OpFileSyncData) && strings.Contains(op.Path, "store-1") {
			mu.Lock()
			defer mu.Unlock()
		}
		return nil
	}))
	e, c := three(t, EmbeddedConfig{FS: fs, DataDir: "data"})
	mustPut(t, c, "city", "Oslo")
	isReady := func() bool { return e.Store(1).Ready() == nil }
	eventually(t, "S1 is ready", isReady)
	mu.Lock()
	recoverDisk := sync.OnceFunc(mu.Unlock)
	defer recoverDisk()
	written := make(chan error, 1)
	go func() { written <- c.Put(within(t), []byte("city"), []byte("Bergen")) }()
	const problem = "the disk has been writing for "
	eventually(t, "S1 says that its disk hangs", func() bool {
		err := e.Store(1).Ready()
		return err != nil && strings.HasPrefix(err.Error(), problem)
	})
	if stores := describe(t, c, 1); len(stores[0].Problems) != 1 || !strings.HasPrefix(stores[0].Problems[0], problem) {
		t.Errorf("while the disk hangs, S1 is described as %+v", stores)
	}
	recoverDisk()
	eventually(t, "S1 is ready again", isReady)
	if err := <-written; err != nil {
		t.Errorf("the pending command: %v", err)
	}
}

func TestAStoppingLeaderTransfersLeadership(t *testing.T) {
	t.Parallel()
	e, c := three(t, EmbeddedConfig{})
	mustPut(t, c, "a", "1")
	leader := leaderOf(t, c)
	if err := e.Store(leader).Stop(within(t)); err != nil {
		t.Fatal(err)
	}
	mustPut(t, c, "a", "2")
}
