package node

// These tests compare the live loop with docs/decisions/simulated-faults.md.

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"raftplay/core/store"
)

// newFaultyStore returns a cluster of one store, which has acknowledged that k is "old".
func newFaultyStore(t *testing.T) (*cluster, *faultyDisk) {
	disk := newFaultyDisk(newDice(1), time.Millisecond)
	c := newCluster(t, 1, func(cfg *Config) { cfg.Disk = disk })
	c.disks[1] = disk.memoryDisk
	c.mustPut("k", "old")
	synctest.Wait()
	return c, disk
}

func TestAFailedWriteOrSyncIsNeitherRetriedNorAcknowledged(t *testing.T) {
	for name, test := range map[string]struct {
		faults     diskFaults
		losesPower bool
		want       string
	}{
		"write":                 {faults: diskFaults{failsWrites: true}, want: "old"},
		"sync, and a power cut": {faults: diskFaults{failsSyncs: true}, losesPower: true, want: "old"},
		"sync":                  {faults: diskFaults{failsSyncs: true}, want: "new"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, disk := newFaultyStore(t)
				disk.inject(func(f *diskFaults) { *f = test.faults })
				before := disk.syncs()
				resp := propose(c.nodes[1], put("k", "new"))
				if resp.GetHeader().GetError().GetOutcome() != mayApply {
					t.Fatalf("the response is %v, want an unknown outcome", resp)
				}
				<-c.nodes[1].Done()
				if attempts := disk.syncs() - before; attempts != 1 {
					t.Errorf("the store has tried %d times", attempts)
				}
				if _, err := Open(c.config(1)); !errors.Is(err, errInjected) {
					t.Fatalf("a start on the disk that still fails returns %v", err)
				}
				if test.losesPower {
					disk.crash()
				}
				disk.repair()
				c.open(1)
				if got := c.mustGet("k"); got != test.want {
					t.Errorf("k is %q, want %q", got, test.want)
				}
			})
		})
	}
}

func TestAStartSyncsWhatAKilledStoreHasLeftUnsynced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, disk := newFaultyStore(t)
		c.nodes[1].Propose(put("k", "new"), func(*response) {})
		synctest.Wait() // until the sync has begun
		disk.interrupt()
		c.nodes[1].Kill()
		disk.repair()
		if batches, _ := disk.memory.Unsynced(); batches == 0 {
			t.Fatal("the store has left nothing unsynced")
		}
		if _, err := prepare(c.config(1)); err != nil {
			t.Fatal(err)
		}
		if batches, _ := disk.memory.Unsynced(); batches != 0 {
			t.Errorf("the store has read %d batches that a power cut could undo", batches)
		}
	})
}

func TestAfterAPauseCommandsRunInOrderAlthoughTheyTimeOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newFaultyStore(t)
		resume := c.nodes[1].Pause()
		synctest.Wait()
		var timedOut []int
		for i := range 3 {
			c.nodes[1].Propose(put("k", fmt.Sprint(i)), func(resp *response) {
				if e := resp.GetHeader().GetError(); e.GetTimeout() != nil && e.GetOutcome() == mayApply {
					timedOut = append(timedOut, i)
				}
			})
		}
		time.Sleep(2 * DefaultLimits().CommandTimeout)
		resume()
		time.Sleep(time.Second)
		if got := c.mustGet("k"); got != "2" || !slices.Equal(timedOut, []int{0, 1, 2}) {
			t.Errorf("k is %q, and the commands %v have timed out", got, timedOut)
		}
	})
}

func TestDuringAPauseTheDiskFinishesItsBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := newFaultyStore(t)
		c.nodes[1].Propose(put("k", "new"), func(resp *response) {
			if succeeded(resp) {
				t.Error("a paused store has acknowledged a write")
			}
		})
		synctest.Wait() // until the sync has begun
		c.nodes[1].Pause()
		time.Sleep(time.Second)
		c.kill(1)
		c.open(1)
		if got := c.mustGet("k"); got != "new" {
			t.Errorf("k is %q", got)
		}
	})
}

func TestALateTickIsFollowedByAnEarlyOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newCluster(t, 1, nil).nodes[1]
		resume := n.Pause()
		time.Sleep(190 * time.Millisecond)
		resume()
		time.Sleep(20 * time.Millisecond)
		if ticks := n.Stats().Ticks; ticks != 2 {
			t.Errorf("%d ticks within 20 ms, want 2", ticks)
		}
	})
}

// onLoop waits until a store's loop has run a function.
func onLoop(n *Node, do func(*loop)) {
	done := make(chan struct{})
	n.runOnLoop(func(l *loop) {
		do(l)
		close(done)
	})
	<-done
}

// leaseScene is a cluster in which S1 has just got a lease. It rests on the promise of S2 alone,
// which has restarted since. S1 is cut off, and S3 keeps campaigning.
type leaseScene struct {
	*cluster
	// The faults of the lease clock of S1.
	slowPPM, jumpMicros atomic.Int64
}

const sceneDriftPPMMax = 100_000

func newLeaseScene(t *testing.T) *leaseScene {
	s, began := &leaseScene{}, time.Now()
	const setupTime = 3 * time.Second
	s.cluster = newCluster(t, 3, func(cfg *Config) {
		c := &cfg.Store
		c.ClockDriftPPMMax, c.HibernateAfterTicks = sceneDriftPPMMax, 0
		// S1 leads first, and does not step down for a minute.
		c.ElectionTicksMin = map[uint64]int{1: 600, 2: 15, 3: 4}[c.StoreID]
		timeout := map[uint64]int{1: 2, 2: 29, 3: 4}[c.StoreID]
		c.DrawElectionTicks = func(uint64) int { return timeout }
		if c.StoreID == 1 {
			c.LeaseClock = func() int64 {
				lostMicros := time.Since(began.Add(setupTime)).Microseconds() * s.slowPPM.Load() / 1_000_000
				return time.Since(began).Microseconds() - lostMicros + s.jumpMicros.Load()
			}
		}
	})
	s.mustPut("k", "old")
	time.Sleep(time.Second)
	s.network.setCut(func(from, to uint64) bool { return from == 1 && to == 3 })
	time.Sleep(time.Until(began.Add(setupTime)))
	s.mustRenewLease()
	s.network.setCut(func(from, to uint64) bool { return from == 1 || to == 1 })
	synctest.Wait()
	s.kill(2)
	s.open(2)
	return s
}

func (s *leaseScene) mustRenewLease() {
	propose(s.nodes[1], get("k"))
	if !readsByLease(s.nodes[1]) {
		s.t.Fatal("S1 has no lease")
	}
}

func (s *leaseScene) advanceFollowersClock() {
	onLoop(s.nodes[2], func(l *loop) { l.n.startedAt = l.n.startedAt.Add(-time.Minute) })
}

func TestClockFaultsBeyondTheBoundMakeOnlyLeaseReadsStale(t *testing.T) {
	for name, test := range map[string]struct {
		fault   func(*leaseScene)
		isStale bool
	}{
		"a rate within the bound":   {func(s *leaseScene) { s.slowPPM.Store(sceneDriftPPMMax) }, false},
		"a rate beyond the bound":   {func(s *leaseScene) { s.slowPPM.Store(7 * sceneDriftPPMMax) }, true},
		"a leader's jump back":      {func(s *leaseScene) { s.jumpMicros.Store(-2_000_000) }, true},
		"a leader's jump forward":   {func(s *leaseScene) { s.jumpMicros.Store(2_000_000) }, false},
		"a follower's jump forward": {(*leaseScene).advanceFollowersClock, true},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := newLeaseScene(t)
				test.fault(s)
				for !succeeded(propose(s.nodes[3], put("k", "new"))) {
					time.Sleep(10 * time.Millisecond)
				}
				if isStale := readsByLease(s.nodes[1]); isStale != test.isStale {
					t.Errorf("S1 reads from its lease: %v, want %v", isStale, test.isStale)
				}
				if resp := propose(s.nodes[1], get("k")); succeeded(resp) {
					t.Errorf("S1 answers a read without a lease: %v", resp)
				}
			})
		})
	}
}

func TestAWipedDiskLosesAnAcknowledgedWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3, nil)
		c.kill(3)
		c.mustPut("k", "v")
		c.kill(1, 2)
		c.disks[2] = newMemoryDisk()
		c.open(2)
		c.open(3)
		if got := c.mustGet("k"); got != "" {
			t.Errorf("k is %q", got)
		}
	})
}

func TestTheLoopServesAValueThatItsDiskHasCorrupted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, disk := newFaultyStore(t)
		if err := c.nodes[1].Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
		key, stored, _, _ := store.EncodedPair(disk, []byte("k"))
		disk.memory.Corrupt(key, bytes.Replace(stored, []byte("old"), []byte("odd"), 1))
		c.open(1)
		if got := c.mustGet("k"); got != "odd" {
			t.Errorf("k is %q", got)
		}
	})
}
