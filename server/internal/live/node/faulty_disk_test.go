package node

import (
	"errors"
	"time"

	"raftplay/core/engine"
)

var errInjected = errors.New("an injected disk error")

// faultyDisk can stall and fail. As with Pebble, readers see a batch before it is synced.
type faultyDisk struct {
	*memoryDisk // whose mutex also guards the fields below
	diskFaults
	dice       dice
	syncMax    time.Duration
	skipsSyncs bool
	// interrupted is closed when the store's process ends.
	interrupted chan struct{}
	syncsBegun  int
}

type diskFaults struct {
	failsWrites, failsSyncs bool
	// A stalled write that needs no sync also blocks the loop.
	writesStallUntil, syncsStallUntil time.Time
	slowUntil                         time.Time
}

// slowSyncTime is long enough for the next batch to be waiting when a sync ends.
const slowSyncTime = 150 * time.Millisecond

var _ engine.Copier = (*faultyDisk)(nil)

func newFaultyDisk(d dice, syncMax time.Duration) *faultyDisk {
	return &faultyDisk{
		memoryDisk: newMemoryDisk(), dice: d, syncMax: syncMax, interrupted: make(chan struct{}),
	}
}

func (d *faultyDisk) StartCopy(prefix, from, to []byte) *engine.Copy {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.memory.StartCopy(prefix, from, to)
}

func (d *faultyDisk) Commit(b *engine.Batch, sync bool) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if sync {
		d.syncsBegun++
	}
	if !d.sleep(time.Until(d.writesStallUntil)) || d.failsWrites {
		return errInjected
	}
	if err := d.memory.Write(b); err != nil {
		return err
	}
	d.publish()
	if !sync || d.skipsSyncs {
		return nil
	}
	takes := d.dice.upTo(d.syncMax) + max(time.Until(d.syncsStallUntil), 0)
	if time.Now().Before(d.slowUntil) {
		takes += slowSyncTime
	}
	if !d.sleep(takes) || d.failsSyncs {
		return errInjected
	}
	return d.memory.Sync()
}

// sleep releases the mutex for some time, and reports whether it was left uninterrupted.
func (d *faultyDisk) sleep(duration time.Duration) bool {
	if duration <= 0 {
		return true
	}
	interrupted := d.interrupted
	d.mu.Unlock()
	defer d.mu.Lock()
	select {
	case <-time.After(duration):
		return true
	case <-interrupted:
		return false
	}
}

func (d *faultyDisk) inject(change func(*diskFaults)) {
	d.mu.Lock()
	defer d.mu.Unlock()
	change(&d.diskFaults)
}

func (d *faultyDisk) syncs() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.syncsBegun
}

// interrupt fails the commit in progress, and all others until repair.
func (d *faultyDisk) interrupt() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failsWrites = true
	close(d.interrupted)
}

func (d *faultyDisk) repair() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.diskFaults = diskFaults{}
	d.interrupted = make(chan struct{})
	d.readError.Store(nil)
}

// losePower keeps a random prefix of the unsynced batches.
func (d *faultyDisk) losePower() {
	d.mu.Lock()
	defer d.mu.Unlock()
	unsynced, _ := d.memory.Unsynced()
	d.memory.Crash(d.dice.IntN(unsynced + 1))
	d.publish()
}
