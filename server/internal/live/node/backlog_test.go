package node

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"raftplay/core/engine"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// strictDisk refuses large batches, as a real one does.
type strictDisk struct {
	Disk
	bytesMax int
}

func (d strictDisk) Commit(b *engine.Batch, sync bool) error {
	if b.SizeBytes() > d.bytesMax {
		return fmt.Errorf("a batch has %d bytes", b.SizeBytes())
	}
	return d.Disk.Commit(b, sync)
}

func (d *memoryDisk) stall(duration time.Duration) {
	setSyncTime := func(to time.Duration) {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.syncTime = to
	}
	setSyncTime(duration)
	time.AfterFunc(duration/2, func() { setSyncTime(0) })
}

func TestLargePutsWaitForAStalledDisk(t *testing.T) {
	const puts, valueBytes = 100, 16 << 10
	value := strings.Repeat("v", valueBytes)
	for name, stores := range map[string]int{"the leader's": 1, "a follower's": 3} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c := newCluster(t, stores, func(cfg *Config) {
					limits := &cfg.Store.Limits
					limits.BacklogBytesMax, limits.MessageBytesMax = 4*valueBytes, valueBytes
					cfg.Disk = strictDisk{cfg.Disk, 16 * valueBytes}
				})
				defer c.close()
				leader := c.leader()
				stalled := leader%uint64(stores) + 1
				c.disks[stalled].stall(5 * time.Second)
				var clients sync.WaitGroup
				for i := range puts {
					clients.Go(func() {
						for propose(c.nodes[leader], put(fmt.Sprint(i), value)).GetHeader().GetError().GetServerIsBusy() != nil {
							time.Sleep(10 * time.Millisecond)
						}
					})
				}
				clients.Wait()
				time.Sleep(10 * time.Second)
				for i := range puts {
					req := get(fmt.Sprint(i))
					req.Header.ReadMode = raftcmdpb.ReadMode_READ_MODE_STALE
					if r := propose(c.nodes[stalled], req); raftcmdpb.ResponseBytes(r) != valueBytes {
						t.Fatalf("key %d: %v", i, r.GetHeader())
					}
				}
				if refused := c.nodes[stalled].stats.messagesRefused.Load(); refused > 0 {
					t.Errorf("%d messages were refused instead of waiting", refused)
				}
			})
		})
	}
}
