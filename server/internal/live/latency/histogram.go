// Package latency counts latencies in histograms and computes percentiles. Live stores, the gateway that merges their metrics,
// and `raftplay bench` use it.
package latency

import (
	"math"
	"sync/atomic"
)

// MetricsResolution is the resolution of the histograms in rpcpb.StoreMetrics.
const MetricsResolution = 4

// doublingsMax bounds the buckets: latencies of more than 2^40 µs, which is 12 days, share the last one.
const doublingsMax = 40

// Histogram counts latencies. Any goroutine may write and read it. With resolution n, bucket i counts the latencies from
// 2^((i-1)/n) to below 2^(i/n) microseconds.
type Histogram struct {
	resolution int
	buckets    []atomic.Uint64
	sumMicros  atomic.Int64
}

// New returns a histogram with so many buckets for each doubling of the latency.
func New(resolution int) *Histogram {
	return &Histogram{resolution: resolution, buckets: make([]atomic.Uint64, doublingsMax*resolution)}
}

// Add counts one latency.
func (h *Histogram) Add(micros int64) {
	bucket := 0
	if micros > 0 {
		bucket = min(int(math.Log2(float64(micros))*float64(h.resolution))+1, len(h.buckets)-1)
	}
	h.buckets[bucket].Add(1)
	h.sumMicros.Add(max(micros, 0))
}

// Counts returns the buckets up to the last one that is not empty.
func (h *Histogram) Counts() []uint64 {
	var counts []uint64
	for i := range h.buckets {
		if n := h.buckets[i].Load(); n > 0 {
			counts = append(counts, make([]uint64, i+1-len(counts))...)
			counts[i] = n
		}
	}
	return counts
}

// Prometheus has the buckets from 2^6 to 2^24 µs: 64 µs to 17 s.
const (
	prometheusDoublingMin = 6
	prometheusDoublingMax = 24
)

// Cumulative returns the histogram as Prometheus needs it: below counts the latencies below each bound in seconds.
func (h *Histogram) Cumulative() (count uint64, sumSeconds float64, below map[float64]uint64) {
	below = map[float64]uint64{}
	for i := range h.buckets {
		count += h.buckets[i].Load()
		if doubling := i / h.resolution; i%h.resolution == 0 && doubling >= prometheusDoublingMin && doubling <= prometheusDoublingMax {
			below[math.Exp2(float64(doubling))/1e6] = count
		}
	}
	return count, float64(h.sumMicros.Load()) / 1e6, below
}

// Percentile returns the latency in microseconds that percent of those counted do not exceed, or 0 if there are none. It is the
// upper bound of a bucket.
func Percentile(counts []uint64, resolution int, percent uint64) int64 {
	total := uint64(0)
	for _, n := range counts {
		total += n
	}
	rank := (total*percent + 99) / 100
	for i, n := range counts[:min(len(counts), doublingsMax*resolution)] {
		switch {
		case n < rank:
			rank -= n
		case i == 0:
			return 0
		default:
			return int64(math.Round(math.Exp2(float64(i) / float64(resolution))))
		}
	}
	return 0
}
