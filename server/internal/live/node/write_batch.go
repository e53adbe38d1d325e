package node

import (
	"fmt"
	"time"

	"raftplay/core/engine"
	"raftplay/core/store"
)

// inlineBytesMax is the size up to which the loop itself writes a batch that needs no sync. Passing it to the writer would cost
// more.
const inlineBytesMax = 64 << 10

// handleReady carries out the store's Readies. After a full one, the loop first takes its input again.
func (l *loop) handleReady() error {
	for l.mayStartWrite() {
		ready, ok := l.store.Ready()
		if !ok {
			return nil
		}
		if err := l.carryOut(ready); err != nil {
			return err
		}
		if ready.Full {
			l.runAgain = true
			return nil
		}
	}
	return nil
}

// carryOut sends a Ready's messages and writes its batch. A batch that must be synced goes to the
// writer, and the loop continues; meanwhile the store collects the next batch (group commit).
func (l *loop) carryOut(ready store.Ready) error {
	l.sender.Send(ready.Messages)
	if !ready.MustSync && ready.Batch.Len() == 0 {
		l.sender.Send(ready.MessagesAfterSync)
		l.store.Advance()
		return nil
	}
	l.startWrite(ready)
	if ready.MustSync || ready.Batch.SizeBytes() > inlineBytesMax {
		l.writer.batches <- ready
		return nil
	}
	return l.finishWrite(l.writer.commit(ready))
}

// pendingWrite is the batch that is being written.
type pendingWrite struct {
	busy  bool
	id    uint64
	ready store.Ready
	// probe: the batch is empty, and not the store's. It only measures the disk.
	probe bool
}

// probeDisk syncs an empty batch if the disk has to be measured.
func (l *loop) probeDisk() {
	if !l.mayStartWrite() || !l.n.slowDisk.wantsProbe() {
		return
	}
	l.startWrite(store.Ready{Batch: &engine.Batch{}, MustSync: true})
	l.write.probe = true
	l.writer.batches <- l.write.ready
}

// diskError returns the error with which the disk has failed, also in the background, or nil.
func (l *loop) diskError() error {
	if disk, reports := l.n.cfg.Disk.(interface{ Err() error }); reports && disk.Err() != nil {
		return fmt.Errorf("the disk failed: %w", disk.Err())
	}
	return nil
}

func (l *loop) startWrite(ready store.Ready) {
	l.lastWriteID++
	l.write = pendingWrite{busy: true, id: l.lastWriteID, ready: ready}
	l.stepsDuringWrite = 0
	l.sender.Writing()
	for i := range ready.Writes {
		l.leadership.markChanged(ready.Writes[i].RegionID)
	}
	l.events.writeStarted(l.write.id, &l.write.ready)
	l.n.slowDisk.begin()
}

// finishWrite sends the messages that had to wait for the write, and lets the store continue.
func (l *loop) finishWrite(result commitResult) error {
	l.n.slowDisk.end(l.write.ready.MustSync)
	stats := &l.n.stats
	stats.writes.Add(1)
	if result.err != nil {
		return fmt.Errorf("the disk failed: %w", result.err)
	}
	write := l.write
	if write.ready.MustSync {
		stats.syncs.Add(1)
		stats.sync.Add(result.micros)
	}
	l.events.writeDone(write.id, write.ready.MustSync)
	l.write = pendingWrite{}
	for i := range write.ready.Writes {
		l.leadership.markChanged(write.ready.Writes[i].RegionID)
	}
	l.sender.Send(write.ready.MessagesAfterSync)
	if !write.probe {
		l.store.Advance()
	}
	l.startExports()
	return nil
}

// batchWriter is the goroutine that writes and syncs batches, one at a time.
type batchWriter struct {
	disk    Disk
	batches chan store.Ready
	results chan commitResult
	stopped chan struct{}
}

type commitResult struct {
	err    error
	micros int64
}

func (w *batchWriter) start(disk Disk) {
	w.disk = disk
	w.batches, w.results, w.stopped = make(chan store.Ready, 1), make(chan commitResult, 1), make(chan struct{})
	go func() {
		defer close(w.stopped)
		for ready := range w.batches {
			w.results <- w.commit(ready)
		}
	}()
}

// stop waits for the batch that is being written.
func (w *batchWriter) stop() {
	close(w.batches)
	<-w.stopped
}

// commit writes a batch and syncs it if necessary. A panic of the disk counts as an error.
func (w *batchWriter) commit(ready store.Ready) (result commitResult) {
	start := time.Now()
	defer func() {
		if reason := recover(); reason != nil {
			result.err = fmt.Errorf("it panicked: %v", reason)
		}
		result.micros = time.Since(start).Microseconds()
	}()
	return commitResult{err: w.disk.Commit(ready.Batch, ready.MustSync)}
}
