package main

import (
	"runtime"
	"runtime/debug"
)

// The collector shares the only thread of the worker, so a small heap may grow to five times the live data before a collection. WebAssembly
// never gives memory back, so a large one stays at heapBytesMax for as long as that leaves room to work.
const (
	gcPercentMax = 400
	gcPercentMin = 25
	heapBytesMax = 160 << 20
	// Reading the statistics stops the program, so it is only done once in so many requests.
	requestsPerReading = 16
)

// heap paces the garbage collector.
type heap struct {
	gcPercent   uint64
	requests    uint64
	collections uint32
}

func (h *heap) setGCPercent(percent uint64) {
	h.gcPercent = percent
	debug.SetGCPercent(int(percent))
}

// adapt is called for each request. After a collection, it sets the size for the next one, and reports the live data.
func (h *heap) adapt(report func(liveBytes uint64)) {
	if h.requests++; h.requests%requestsPerReading > 0 {
		return
	}
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	if stats.NumGC == h.collections {
		return
	}
	h.collections = stats.NumGC
	live := stats.NextGC * 100 / (100 + h.gcPercent)
	h.setGCPercent(min(max(100*heapBytesMax/live, 100+gcPercentMin)-100, gcPercentMax))
	report(live)
}
