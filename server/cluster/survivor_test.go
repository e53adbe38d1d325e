package cluster

import (
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"

	"raftplay/internal/testing/loopback"
	"raftplay/internal/testing/skip"
	"raftplay/server/client"
)

// openAlone opens the first store of a cluster whose others are gone.
func openAlone(t *testing.T, fs vfs.FS, dir string) (*Store, error) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	gone := loopback.Addresses(t, 2)
	peers := StoreAddresses{1: listener.Addr().String(), 2: gone[0], 3: gone[1]}
	return Open(Config{StoreID: 1, Peers: peers, Listener: listener, DataDir: dir, FS: fs, Timing: quick})
}

func TestARecoveryThatCrashedAnywhereChangesNothingOrCanBeRepeated(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	disk := vfs.NewCrashableMem()
	mustSync := func(dir string) {
		t.Helper()
		opened, err := disk.OpenDir(dir)
		if err == nil {
			err = opened.Sync()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	e, c := three(t, EmbeddedConfig{FS: disk, DataDir: "data"})
	mustPut(t, c, "city", "Oslo")
	awaitValue(t, c, "city", "Oslo", 1) // The others are a majority without S1.
	_, _, err := c.Split(within(t), []byte("m"))
	mustHaveChanged(t, c, err, func(r *metapb.Region) bool { return r.GetRegionEpoch().GetVersion() > 1 })
	dir := e.storeDir(1)
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	mustSync("/")
	mustSync("data")

	// Take the disk as a crash would leave it before each sync and rename of the recovery.
	var mu sync.Mutex
	var crashed []*vfs.MemFS
	hooked := errorfs.Wrap(disk, errorfs.InjectorFunc(func(op errorfs.Op) error {
		switch op.Kind {
		case errorfs.OpFileSync, errorfs.OpFileSyncData, errorfs.OpFileSyncTo, errorfs.OpRename:
			mu.Lock()
			defer mu.Unlock()
			crashed = append(crashed, disk.CrashClone(vfs.CrashCloneCfg{}))
		}
		return nil
	}))
	s, err := OpenSurvivor(dir, hooked, false, nil)
	if err != nil {
		t.Fatal(err)
	}
	planned := len(crashed)
	old := s.ClusterID
	if _, err := s.Recover(); err != nil {
		t.Fatal(err)
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	crashed = append(crashed, disk.CrashClone(vfs.CrashCloneCfg{}))
	if len(crashed)-planned < 3 {
		t.Fatalf("the recovery has only %d points at which it can crash", len(crashed)-planned)
	}

	unchanged, refused, recovered := 0, 0, 0
	for i, left := range crashed[planned-1:] {
		switch store, err := openAlone(t, left, dir); {
		case err != nil && strings.Contains(err.Error(), "repeat `raftplay recover`"):
			refused++
		case err != nil:
			t.Fatalf("crash %d: %v", i, err)
		default:
			if store.ClusterID() == old {
				unchanged++
			} else {
				recovered++
			}
			store.Kill()
		}
		s, err := OpenSurvivor(dir, left, false, nil)
		if err != nil {
			t.Fatalf("crash %d: %v", i, err)
		}
		clusterID, err := s.Recover()
		if err != nil {
			t.Fatalf("crash %d: %v", i, err)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		store, err := openAlone(t, left, dir)
		if err != nil {
			t.Fatalf("crash %d: %v", i, err)
		}
		alone, err := client.Open(client.Config{Endpoints: []string{store.Address()}})
		if err != nil {
			t.Fatal(err)
		}
		value, _, err := alone.Get(within(t), []byte("city"), raftcmdpb.ReadMode_READ_MODE_READ_INDEX)
		if err != nil || string(value) != "Oslo" || clusterID == old || store.ClusterID() != clusterID {
			t.Errorf("crash %d: city is %q, %v; the cluster is %d, and was %d", i, value, err, store.ClusterID(), old)
		}
		_ = alone.Close()
		store.Kill()
	}
	if unchanged == 0 || refused == 0 || recovered == 0 {
		t.Errorf("%d crashes changed nothing, %d came between the two writes, %d after them", unchanged, refused, recovered)
	}
}
