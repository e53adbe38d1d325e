package main

import (
	"fmt"
	"math"
	"runtime/metrics"
)

// runMemoryBytesMax limits what a simulated run holds, unless GOMEMLIMIT sets another limit. Logs, regions, held messages and the
// history of clients can all grow with a run, and no setting alone says how fast.
const runMemoryBytesMax = 2 << 30

// checkRunMemory returns an error if more memory was in use after the last garbage collection than a run may hold.
func checkRunMemory() error {
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/gomemlimit:bytes"}}
	metrics.Read(samples)
	live, limit := samples[0].Value.Uint64(), samples[1].Value.Uint64()
	if limit == math.MaxInt64 {
		limit = runMemoryBytesMax
	}
	if live > limit {
		return fmt.Errorf("the run needs more than %d MiB of memory, which is the limit: shorten it, or allow more, as in GOMEMLIMIT=16GiB", limit>>20)
	}
	return nil
}
