// Package node runs a live store: it is the driver of core/store.
//
// One goroutine, the loop, owns the Store. Input from other goroutines waits in bounded queues: messages from other stores
// (Deliver), commands (Propose), and functions to run on the loop (Stop, Describe, Watch). Each iteration of the loop takes what is
// waiting, steps and ticks the Store, and carries out its Ready: it sends the messages that need not wait, writes the batch, then
// sends the messages that had to wait for it, and calls Advance. TiKV's raftstore works the same way.
//
// Another goroutine writes and syncs the batches (write_batch.go). Meanwhile the loop continues, and whatever the Store has to
// write by then shares the next batch: this is group commit.
//
// The loop never waits for a watcher or for the journal, which gets the rare events (journal.go). Other events are built only while
// there is a watcher (publish.go). One that is too slow, or wants fewer events than happen, misses some. It learns how many, and gets
// the state of the store instead (watcher.go).
//
// If the disk fails or an invariant is broken, the node stops with an error and does not touch the disk again.
package node
