package cluster

import (
	"errors"
	"net"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"raftplay/internal/testing/loopback"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/disk"
)

func openInMemory(t *testing.T, fsys vfs.FS, stores int) *Embedded {
	t.Helper()
	e, err := OpenEmbedded(EmbeddedConfig{Stores: stores, DataDir: "data", FS: fsys, Timing: quick, Listen: loopback.Host() + ":0"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = e.Close() })
	return e
}

func mustAdd(t *testing.T, e *Embedded, want uint64) {
	t.Helper()
	if id, err := e.AddStore(within(t)); id != want || err != nil {
		t.Fatalf("added store %d, want %d: %v", id, want, err)
	}
}

func TestAddedStoresReturnWithTheFirstNumberOfStoresOrWithTheirTotal(t *testing.T) {
	fsys := vfs.NewMem()
	e := openInMemory(t, fsys, 1)
	mustAdd(t, e, 2)
	mustAdd(t, e, 3)
	for _, stores := range []int{1, 3} {
		_ = e.Close()
		e = openInMemory(t, fsys, stores)
		if len(e.Endpoints()) != 3 || e.CheckRuns(3) != nil {
			t.Errorf("with %d stores, the endpoints are %v", stores, e.Endpoints())
		}
	}
	_ = e.Close()
	if _, err := OpenEmbedded(EmbeddedConfig{Stores: 2, DataDir: "data", FS: fsys}); !errors.Is(err, ErrConfig) {
		t.Errorf("another number of stores: %v", err)
	}
}

func TestAnInterruptedAdditionIsCompletedAtTheNextStart(t *testing.T) {
	fsys := vfs.NewMem()
	_ = openInMemory(t, fsys, 1).Close()
	if err := disk.WriteFile(fsys, "data", addedStoresName, []byte("2\n")); err != nil {
		t.Fatal(err)
	}
	e := openInMemory(t, fsys, 1)
	if err := e.CheckRuns(2); err != nil {
		t.Error(err)
	}
	mustAdd(t, e, 3)
}

func TestARefusedAdditionChangesNothing(t *testing.T) {
	e := openInMemory(t, vfs.NewMem(), 1)
	refused := func(want string) {
		t.Helper()
		if _, err := e.AddStore(within(t)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if added, err := e.readAdded(); len(added) > 0 || err != nil || len(e.Endpoints()) != 1 {
			t.Errorf("the added stores are %v: %v", added, err)
		}
	}
	taken, err := net.Listen("tcp", loopback.Host()+":0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	address := taken.Addr().(*net.TCPAddr)
	e.cfg.Listen = net.JoinHostPort(address.IP.String(), strconv.Itoa(address.Port-1))
	refused("store 2 cannot listen")
	if err := e.Crash(1); err != nil {
		t.Fatal(err)
	}
	refused("all are down")
}

func TestAddedStoresSkipTheIDsOfOtherProcessesUpToTheLimit(t *testing.T) {
	e := openInMemory(t, vfs.NewMem(), 1)
	listener, err := net.Listen("tcp", loopback.Host()+":0")
	if err != nil {
		t.Fatal(err)
	}
	other, err := Open(Config{
		StoreID: embeddedStoresMax - 1, Join: true, JoinAddresses: e.Endpoints(), Listener: listener, DataDir: "other", FS: vfs.NewMem(), Timing: quick,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Kill()
	for ctx := within(t); len(e.Store(1).Addresses()) < 2; {
		if !wait.Sleep(ctx, time.Millisecond) {
			t.Fatal("the other store has not joined")
		}
	}
	mustAdd(t, e, embeddedStoresMax)
	if _, err := e.AddStore(within(t)); err == nil || !strings.Contains(err.Error(), "at most 9 stores") {
		t.Errorf("one more store: %v", err)
	}
}
