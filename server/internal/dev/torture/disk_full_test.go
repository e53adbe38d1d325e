//go:build unix

package torture

import (
	"errors"
	"fmt"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"raftplay/internal/testing/skip"
	"raftplay/server/cluster"
	"raftplay/server/internal/live/disk"
)

func TestAnotherStoreLeadsWhenTheLeadersDiskIsFull(t *testing.T) {
	skip.Long(t)
	t.Parallel()
	peers := freeAddresses(t, 3)
	memory := vfs.NewMem()
	var full atomic.Uint64 // the store with the full disk
	stores := map[uint64]*cluster.Store{}
	start := func(id uint64) {
		t.Helper()
		fs := errorfs.Wrap(memory, errorfs.InjectorFunc(func(op errorfs.Op) error {
			if full.Load() == id && op.Kind == errorfs.OpFileWrite {
				return syscall.ENOSPC
			}
			return nil
		}))
		s, err := cluster.Open(cluster.Config{
			StoreID: id, Peers: peers, DataDir: fmt.Sprint("/", id), FS: fs, Timing: quick,
		})
		must(t, err)
		stores[id] = s
	}
	for id := range peers {
		start(id)
	}
	t.Cleanup(func() {
		for _, s := range stores {
			s.Kill()
		}
	})
	var endpoints []string
	for _, id := range peers.IDs() {
		endpoints = append(endpoints, peers[id])
	}
	c := open(t, endpoints)
	mustPut(t, c, "a", "1")
	leader := leaderOf(t, c)
	full.Store(leader)
	mustPut(t, c, "a", "2") // by another leader
	<-stores[leader].Done()
	if err := stores[leader].Err(); !errors.Is(err, disk.ErrFull) {
		t.Errorf("S%d stopped because of %v", leader, err)
	}
	stores[leader].Kill()
	full.Store(0)
	start(leader)
	awaitValue(t, c, leader, "a", "2")
}
