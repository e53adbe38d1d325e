package node

import (
	"bytes"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

func TestASlowDiskIsLoggedOnceAndCounted(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		registry := prometheus.NewPedanticRegistry()
		c := newCluster(t, 1, func(cfg *Config) {
			cfg.Logger, cfg.Registerer = slog.New(slog.NewTextHandler(&log, nil)), registry
		})
		defer c.close()
		n := c.nodes[c.leader()]
		lines := func(what string) int { return strings.Count(log.String(), what) }
		c.disks[1].update(func(d *memoryDisk) { d.syncTime = 900 * time.Millisecond })
		if e := propose(n, put("a", "1")).GetHeader().GetError(); e != nil || n.Slow() != nil || n.Stats().SlowWrites != 0 {
			t.Errorf("a disk that takes less than a second counts as slow: %v, %v", n.Slow(), e)
		}
		c.disks[1].update(func(d *memoryDisk) { d.syncTime = 5 * time.Second })
		n.Propose(put("a", "2"), func(*raftcmdpb.RaftCommandResponse) {})
		time.Sleep(3500 * time.Millisecond)
		synctest.Wait()
		if err := n.Slow(); err == nil || err.Error() != "the disk has been writing for 3.5s" {
			t.Errorf("after 3.5 s: %v", err)
		}
		got := gather(t, registry)
		if got["raftplay_disk_slow_writes_total{store=1}"] != 1 || got["raftplay_disk_write_age_seconds{store=1}"] != 3.5 {
			t.Errorf("the metrics are %v slow writes, %v s", got["raftplay_disk_slow_writes_total{store=1}"], got["raftplay_disk_write_age_seconds{store=1}"])
		}
		c.disks[1].update(func(d *memoryDisk) { d.syncTime = 0 })
		time.Sleep(2 * time.Second)
		synctest.Wait()
		if err := n.Slow(); err != nil {
			t.Errorf("after the write: %v", err)
		}
		if a, b := lines("the disk is slow"), lines("the disk has written"); a != 1 || b != 1 || lines("level=WARN") != 2 {
			t.Errorf("the log has %d warnings about the slow disk and %d about its end:\n%s", a, b, log.String())
		}
	})
}

func TestADiskIsSlowWhileSyncsTakeLongOnAverage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log bytes.Buffer
		c := newCluster(t, 1, func(cfg *Config) { cfg.Logger = slog.New(slog.NewTextHandler(&log, nil)) })
		defer c.close()
		n := c.nodes[c.leader()]
		synctest.Wait() // The store logs that it leads after it has said so in its statistics.
		// work writes for a minute. Every fifth batch takes longer.
		work := func(usual, fifth time.Duration) string {
			for i, began := 0, time.Now(); time.Since(began) < time.Minute; i++ {
				c.disks[1].update(func(d *memoryDisk) {
					if d.syncTime = usual; i%5 == 4 {
						d.syncTime = fifth
					}
				})
				if e := propose(n, put("a", "1")).GetHeader().GetError(); e != nil {
					t.Fatal(e)
				}
				time.Sleep(100 * time.Millisecond)
			}
			synctest.Wait()
			return n.DiskProblem()
		}
		const average = "the disk is slow: it takes 150ms on average to sync a batch; check the disk, or use a faster one"
		const single = "the disk is slow: it took 1.2s for a single batch; check the disk if this happens often"
		for _, step := range []struct {
			usual, fifth time.Duration
			problem      string
			lines        []string
		}{
			{10 * time.Millisecond, 300 * time.Millisecond, "", nil},
			{150 * time.Millisecond, 150 * time.Millisecond, average, []string{"on average to sync a batch"}},
			{70 * time.Millisecond, 70 * time.Millisecond, average, nil}, // not fast enough
			{10 * time.Millisecond, 10 * time.Millisecond, "", []string{"the disk is no longer slow"}},
			{0, 1200 * time.Millisecond, single, []string{"commands wait until", "the disk has written the slow batch"}},
			{0, 0, "", []string{"the disk is no longer slow"}},
		} {
			log.Reset()
			if got := work(step.usual, step.fifth); got != step.problem || (n.Stats().SlowDisk == 1) != (got != "") {
				t.Errorf("%v, %v: the problem is %q, want %q; the metric is %d", step.usual, step.fifth, got, step.problem, n.Stats().SlowDisk)
			}
			lines := slices.Collect(strings.Lines(log.String()))
			matches := len(lines) == len(step.lines)
			for i := 0; matches && i < len(lines); i++ {
				matches = strings.Contains(lines[i], step.lines[i])
			}
			if !matches {
				t.Errorf("%v, %v: the log has\n%swant %q", step.usual, step.fifth, log.String(), step.lines)
			}
		}
	})
}

func TestAStoreWhoseLoopHangsStillDescribesItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 1, nil)
		defer c.close()
		n := c.nodes[c.leader()]
		hang := make(chan struct{})
		n.runOnLoop(func(*loop) { <-hang })
		if d := n.Describe(0); d.GetStoreId() != 1 || len(d.GetRegions()) != 0 {
			t.Errorf("while it hangs: %v", d)
		}
		close(hang)
		if d := n.Describe(0); len(d.GetRegions()) != 1 {
			t.Errorf("afterwards: %v", d)
		}
	})
}
