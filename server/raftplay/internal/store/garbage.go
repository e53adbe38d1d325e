package store

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// gcPercentMax makes the garbage collector run less often while the live heap is small. Most garbage comes from single commands.
	gcPercentMin, gcPercentMax = 50, 300
	// garbageBytesMax is the garbage that is allowed between these two.
	garbageBytesMax = 128 << 20

	garbagePeriod = 250 * time.Millisecond
	// A store is quiet if it allocates less than quietBytes in quietPeriods.
	quietPeriods, quietBytes = 40, 16 << 20
)

// limitGarbage keeps full memtables from multiplying a store's memory, and returns memory when a store becomes quiet: the collector would
// not run for minutes. It does nothing if the user has set GOGC.
func limitGarbage(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	samples := []metrics.Sample{{Name: "/gc/heap/live:bytes"}, {Name: "/gc/heap/allocs:bytes"}}
	var percent int
	var lookedAt, freedAt uint64 // in allocated bytes
	for period, ticks := 0, time.Tick(garbagePeriod); ; period++ {
		metrics.Read(samples)
		if next := gcPercent(samples[0].Value.Uint64()); next != percent {
			percent = next
			debug.SetGCPercent(percent)
		}
		if allocated := samples[1].Value.Uint64(); period%quietPeriods == 0 {
			if allocated-lookedAt < quietBytes && allocated-freedAt > garbageBytesMax {
				freedAt = allocated
				debug.FreeOSMemory()
			}
			lookedAt = allocated
		}
		select {
		case <-ctx.Done():
			return
		case <-ticks:
		}
	}
}

func gcPercent(liveBytes uint64) int {
	return int(min(max(100*garbageBytesMax/max(liveBytes, 1), gcPercentMin), gcPercentMax))
}
