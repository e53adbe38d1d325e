package node

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	goclient "raftplay/server/client"
)

// frozenDisk hangs from its next commit without a sync on.
type frozenDisk struct {
	Disk
	until atomic.Int64
}

func (d *frozenDisk) freeze(duration time.Duration) {
	d.until.Store(time.Now().Add(duration).UnixNano())
}

func (d *frozenDisk) Commit(b *engine.Batch, sync bool) error {
	if !sync {
		time.Sleep(time.Until(time.Unix(0, d.until.Load())))
	}
	return d.Disk.Commit(b, sync)
}

// useFrozenDisk also has results written behind, which is done without a sync.
func useFrozenDisk(cfg *Config) *frozenDisk {
	d := &frozenDisk{Disk: cfg.Disk}
	cfg.Disk = d
	cfg.Store.Limits.WriteBehindBytesMax = 64 << 10
	return d
}

func newFreezingCluster(t *testing.T) (*cluster, map[uint64]*frozenDisk) {
	disks := map[uint64]*frozenDisk{}
	return newCluster(t, 3, func(cfg *Config) {
		disks[cfg.Store.StoreID] = useFrozenDisk(cfg)
	}), disks
}

func TestAClientLeavesAFormerLeaderWithoutMemoryForResponses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, disks := newFreezingCluster(t)
		leader := c.leader()
		split := &raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 1, RegionEpoch: c.region.GetRegionEpoch()},
			Admin: &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{
				SplitKey: []byte("k"), NewRegionId: 2, NewPeerIds: []uint64{201, 202, 203}}}},
		}
		if e := propose(c.nodes[leader], split).GetHeader().GetError(); e != nil {
			t.Fatal(e)
		}
		time.Sleep(time.Second)
		k := openGoClient(t, c)
		for id := range c.nodes { // A new stream would refresh the cache.
			if _, err := k.StoreStats(t.Context(), id); err != nil {
				t.Fatal(err)
			}
		}
		for _, key := range []string{"a", "z"} {
			if err := k.Put(t.Context(), []byte(key), []byte("1")); err != nil {
				t.Fatal(err)
			}
		}
		synctest.Wait()
		disks[leader].freeze(5 * time.Minute)
		defer time.Sleep(5 * time.Minute)
		time.Sleep(10 * time.Second) // The loop hangs in writing the results.
		var swaps sync.WaitGroup
		for i := range 32 {
			swaps.Go(func() {
				swap := get(fmt.Sprint("a", i))
				swap.Requests = append(swap.Requests, put(fmt.Sprint("a", i), "2").Requests...)
				if _, err := k.Do(t.Context(), swap); err != nil {
					t.Error(err)
				}
			})
		}
		swaps.Wait()
		time.Sleep(10 * time.Second)
		scan := func(name string, k *goclient.Client) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			if _, _, err := k.Scan(ctx, goclient.Range{Start: []byte("m"), Limit: 10}, 0); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
		scan("a new client", openGoClient(t, c))
		scan("the old client", k)
	})
}

func TestARegionExistsWhileItsStoresStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, disks := newFreezingCluster(t)
		c.mustPut("a", "1")
		time.Sleep(50 * time.Millisecond)
		for _, d := range disks {
			d.freeze(4 * time.Second)
		}
		defer time.Sleep(4 * time.Second)
		time.Sleep(time.Second)
		k := openGoClient(t, c)
		if regions, err := k.Regions(t.Context()); err == nil && len(regions) != 1 {
			t.Errorf("there are %d regions, and no error", len(regions))
		}
		if _, err := k.Status(t.Context(), 1); err != nil {
			t.Error(err)
		}
	})
}
