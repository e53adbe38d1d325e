package main

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"time"
)

// must ends the program after an error. A benchmark has nothing to clean up, and no figure after a failure counts.
func must(err error) {
	if err != nil {
		failf("%v", err)
	}
}

func mustGet[T any](value T, err error) T {
	must(err)
	return value
}

func failf(format string, args ...any) {
	fmt.Fprintf(os.Stderr, "bench: "+format+"\n", args...)
	os.Exit(1)
}

// perSecond repeats work for a while, and returns by how much a count has risen per second.
func perSecond(length time.Duration, work func(), count func() uint64) float64 {
	runtime.GC()
	before, began := count(), time.Now()
	for time.Since(began) < length {
		work()
	}
	return float64(count()-before) / time.Since(began).Seconds()
}

func secondsOf(work func()) float64 {
	began := time.Now()
	work()
	return time.Since(began).Seconds()
}

func medianOf(rounds int, measure func() float64) float64 {
	var values []float64
	for range rounds {
		values = append(values, measure())
	}
	return median(values)
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	return (sorted[(len(sorted)-1)/2] + sorted[len(sorted)/2]) / 2
}

// liveBytes returns the size of the live heap.
func liveBytes() int64 {
	runtime.GC()
	var m runtime.MemStats
	runtime.ReadMemStats(&m)
	return int64(m.HeapAlloc)
}
