package node

import (
	"fmt"
	"sync"
	"time"
)

// slowDiskDetector decides whether the disk is slow: it takes longer than Limits.SlowWriteAfter for one batch, or slowSyncAverage for each. It
// has a timer of its own, because a disk that hangs can block the loop.
type slowDiskDetector struct {
	n *Node

	mu    sync.Mutex
	timer *time.Timer
	// start is when the disk began to write the current batch; zero if it is not writing. counted means that the batch counts as slow, and
	// logged that the log says so.
	start           time.Time
	counted, logged bool

	// problem says why the disk is slow. It is empty if the disk is not, and stays until the disk has been fast for slowDiskPeriod, so that
	// the log has few lines about a disk that is slow again and again.
	problem string
	// lasting is set with a problem that is more than a few slow batches. The store then hands over its leaders.
	lasting bool
	// syncedAt is when the last sync ended.
	syncedAt time.Time
	// These are about the current period. It ends after slowDiskPeriod, but not before there are enough syncs for an average.
	periodStart time.Time
	syncs       int
	slowSyncs   int // that took at least slowSyncAverage
	syncTime    time.Duration
	hasHung     bool
}

const (
	slowDiskPeriod = 10 * time.Second
	// slowSyncAverage is long even for a hard disk. Every write waits for at least one sync on a majority of the stores.
	slowSyncAverage = 100 * time.Millisecond
	// syncsForAverage keeps a single slow sync on an idle store from counting.
	syncsForAverage = 10
	// slowSyncsForLasting keeps one long stall, which raises the average too, from moving leaders.
	slowSyncsForLasting = 5
	// probeInterval is how often an idle store syncs while its disk is slow. It could not tell otherwise whether that is over.
	probeInterval = time.Second
)

func (d *slowDiskDetector) begin() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.start = time.Now()
	if after := d.n.cfg.Limits.SlowWriteAfter; d.timer == nil {
		d.timer = time.AfterFunc(after, d.check)
	} else {
		d.timer.Reset(after)
	}
}

func (d *slowDiskDetector) end(synced bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.start.IsZero() {
		return
	}
	d.timer.Stop()
	took := time.Since(d.start)
	if synced {
		d.syncs++
		d.syncTime += took
		d.syncedAt = time.Now()
		if took >= slowSyncAverage {
			d.slowSyncs++
		}
	}
	if d.counted {
		d.problem = fmt.Sprintf("the disk is slow: it took %v for a single batch; check the disk if this happens often", took.Round(time.Millisecond))
	}
	if d.logged {
		d.n.log.Warn("the disk has written the slow batch, and the store continues", "took", took)
	}
	d.start, d.counted, d.logged = time.Time{}, false, false
}

// check runs when the timer fires. By then the disk may already be writing another batch, or none.
func (d *slowDiskDetector) check() {
	d.mu.Lock()
	defer d.mu.Unlock()
	age := d.ageLocked()
	if age < d.n.cfg.Limits.SlowWriteAfter || d.counted {
		return
	}
	d.counted, d.hasHung = true, true
	d.n.stats.slowWrites.Add(1)
	if d.problem == "" {
		d.logged = true
		d.problem = "the disk is slow: commands wait until it has written a batch; check the disk if this happens often"
		d.n.log.Warn(d.problem, "waiting", age)
	}
}

// tick ends the current period if it is over, and decides whether the disk was slow.
func (d *slowDiskDetector) tick() {
	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Since(d.periodStart) < slowDiskPeriod || d.problem == "" && d.syncs < syncsForAverage {
		return
	}
	average := d.syncTime / time.Duration(max(d.syncs, 1))
	switch {
	case average >= slowSyncAverage:
		isNew := d.problem == ""
		d.lasting = d.lasting || d.slowSyncs >= slowSyncsForLasting
		d.problem = fmt.Sprintf("the disk is slow: it takes %v on average to sync a batch; check the disk, or use a faster one", average.Round(time.Millisecond))
		if isNew {
			d.n.log.Warn(d.problem)
		}
	case d.problem != "" && !d.hasHung && !d.counted && average < slowSyncAverage/2:
		d.problem, d.lasting = "", false
		d.n.log.Info("the disk is no longer slow")
	}
	d.periodStart, d.syncs, d.syncTime, d.hasHung = time.Now(), 0, 0, false
	d.slowSyncs = 0
}

// wantsProbe reports whether the store should sync although it has nothing to write.
func (d *slowDiskDetector) wantsProbe() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.lasting && time.Since(d.syncedAt) >= probeInterval
}

func (d *slowDiskDetector) ageLocked() time.Duration {
	if d.start.IsZero() {
		return 0
	}
	return time.Since(d.start)
}

// state returns how long the disk has been writing the current batch, 0 if it is not writing, and why it is slow, if it is.
func (d *slowDiskDetector) state() (age time.Duration, problem string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.ageLocked(), d.problem
}

// Slow returns an error if the disk has been writing a batch for longer than Limits.SlowWriteAfter. It never waits.
func (n *Node) Slow() error {
	if age, _ := n.slowDisk.state(); age >= n.cfg.Limits.SlowWriteAfter {
		return fmt.Errorf("the disk has been writing for %v", age.Round(time.Millisecond))
	}
	return nil
}

// DiskStaysSlow reports whether the disk is slow for more than a few batches. It never waits.
func (n *Node) DiskStaysSlow() bool {
	n.slowDisk.mu.Lock()
	defer n.slowDisk.mu.Unlock()
	return n.slowDisk.lasting
}

// DiskProblem returns why the disk is slow, or "". It never waits. A disk counts as slow for some time after it has been.
func (n *Node) DiskProblem() string {
	if err := n.Slow(); err != nil {
		return err.Error()
	}
	_, problem := n.slowDisk.state()
	return problem
}
