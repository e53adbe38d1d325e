package main

import (
	"fmt"
	"log"
	"runtime"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/find"
)

// printFind measures a search for what cannot happen: its speed, and whether it keeps more as it goes on.
func printFind(platform string) {
	const earlyRuns, allRuns = 200, 2_000
	goal, err := find.ParseGoal("two stores lead in the same term")
	if err != nil {
		log.Fatal(err)
	}
	cfg := sim.DefaultConfig()
	sim.FollowThePaper(cfg.Raft)
	var earlyBytes, lastBytes uint64
	began := time.Now()
	_, _, err = find.Search(&sessionpb.Run{Config: cfg}, goal, 1, func(p find.Progress) bool {
		if p.Runs == earlyRuns && earlyBytes == 0 {
			earlyBytes = heapAfterCollection()
		}
		if p.Runs == allRuns {
			lastBytes = heapAfterCollection()
		}
		return p.Runs < allRuns
	})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Printf("%-66s %12.0f\n", "find, "+platform+" (runs/s)", allRuns/time.Since(began).Seconds())
	fmt.Printf("%-66s %12.2f %23s\n", "its live memory after 2,000 runs, to that after 200", float64(lastBytes)/float64(earlyBytes), "1")
}

func heapAfterCollection() uint64 {
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return stats.HeapAlloc
}
