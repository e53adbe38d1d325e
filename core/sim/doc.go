// Package sim simulates a cluster: stores, the network between them, their disks and clocks, and clients, all on one virtual
// clock. It drives core/store as server/internal/live/node does on real machines. A run is determined by its configuration and its
// actions: the same run gives the same events, natively and in wasm.
//
//	w, err := sim.New(sim.DefaultConfig(), observer)
//	w.RunFor(3 * time.Second)    // of virtual time
//	err = w.Put("city", "Kyoto") // runs until the write has ended
//	err = w.Crash(w.Leader())
//	_, err = w.Act(sim.NewAction(&sessionpb.DropMessage{MessageId: 7})) // any other action
//	for w.Step() { … }                                                  // one event of the queue at a time
//
// With KeepActions among the observers, the package raftplay/server/share turns a world's run into a link to the page, or a file.
//
// # Time
//
// Time is an int64 in microseconds since the start of the run. Everything that will happen is in a queue, ordered by time and
// then by the order in which it was scheduled. World.Step handles the first event of the queue and everything that follows
// from it immediately: a store's tick, the arrival of a message, the end of a disk write or sync, a client's timeout or next
// request. The user's actions happen between steps.
//
// # Randomness
//
// Every random number comes from a named stream of core/random, such as "latency/1/2", which depends only on the run's seed
// and the stream's name. All random properties of a message are drawn even if they have no effect. So changing one setting
// leaves everything else as it was, and two runs that differ in one setting can be compared.
//
// # Network
//
// What happens to a message is decided when it is sent (World.sendMessage). If its link has limited bandwidth, it waits until
// earlier messages have been sent. Then it travels for its latency and arrives after the messages before it, unless it is
// reordered. The first matching filter may drop, hold, delay or duplicate it. A message that is dropped, lost at random, or
// sent on a cut link still travels, and is lost when it would have arrived (World.deliverOrLose). A message is also lost if
// the link was cut after it was sent, and it waits at the end of a clogged link. The user's actions on messages and links draw
// from a stream of their own.
//
// # Disks
//
// A store's batch is first handed to its disk, then written to the engine, and then synced. Each step takes time, and a crash
// may happen between any two. A crash loses the batches that were not synced, or keeps the first few of them. Messages that
// were already sent are not affected.
//
// # Faults
//
// Disks can fail, fill up, or lose their contents; stores can be paused; clocks can run at a wrong rate or jump.
// docs/decisions/simulated-faults.md describes each fault. ViolatedAssumptions lists those that Raft or leases do not promise to survive.
//
// # Events
//
// Observers receive every event, after each step, in the order of its sequence number. Without an observer, no event is built
// or counted. Observers may keep events but must not modify them.
package sim
