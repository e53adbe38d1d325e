package main

import (
	"fmt"
	"runtime"

	"raftplay/core/sim"
	"raftplay/core/store"
)

// putCost is what one put costs each of three stores, on average.
type putCost struct{ keys, batches, allocations float64 }

func printPutCosts() {
	fmt.Printf("\n%-66s %12s %14s %12s\n", "one put in each Ready, for each put and store", "keys", "batches", "allocations")
	for _, row := range []struct {
		name    string
		live    bool
		clients int
	}{{"as simulated stores work", false, 1}, {"as live stores work, 1,000 clients in turn", true, 1000}, {"as live stores work, one client", true, 1}} {
		cost := countPutCost(row.live, row.clients)
		fmt.Printf("%-66s %12.2f %14.2f %12.0f\n", row.name, cost.keys, cost.batches, cost.allocations)
	}
}

// countPutCost puts different keys, one after the other. The allocations include raft's, the encoding of messages and the engine in
// memory, but neither gRPC nor Pebble.
func countPutCost(live bool, clients int) putCost {
	const stores, puts, putsPerTick, idleTicks = 3, 2000, 50, 10
	limits := store.DefaultConfig().Limits
	if live {
		limits = limits.Live(store.LiveChunkBytes)
	}
	f := newLimitedCluster(stores, stores, 0, limits)
	f.transport = func(m store.Message) store.Message { return mustGet(store.Decode(mustGet(m.Encode()))) }
	if live {
		f.useOutboxes()
	}
	f.keys, f.batches = 0, 0
	value := make([]byte, 128)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	for i := range puts {
		put := command(sim.Put(regionPrefix(i), value))
		put.Header.Client, put.Header.Sequence = uint64(1+i%clients), uint64(1+i)
		if f.call(put); i%putsPerTick == 0 {
			f.tick()
		}
	}
	for range idleTicks { // for what is still held back
		f.tick()
	}
	runtime.ReadMemStats(&after)
	const n = stores * puts
	return putCost{float64(f.keys) / n, float64(f.batches) / n, float64(after.Mallocs-before.Mallocs) / n}
}
