package latency

import (
	"math"
	"testing"
)

func TestALatencyIsCountedInTheFirstBucketAboveIt(t *testing.T) {
	for micros := int64(0); micros < 5_000_000; micros = micros*21/20 + 1 {
		i := bucketOf(micros)
		below, above := math.Pow(2, float64(i-1)/4), math.Pow(2, float64(i)/4)
		if float64(micros) >= above || i > 0 && float64(micros) < below {
			t.Fatalf("%d µs is in bucket %d, from %.1f to below %.1f", micros, i, below, above)
		}
	}
	if got := bucketOf(math.MaxInt64); got != 4*doublingsMax-1 {
		t.Errorf("the longest latency is in bucket %d", got)
	}
}

// bucketOf returns the bucket of a latency with MetricsResolution.
func bucketOf(micros int64) int {
	h := New(MetricsResolution)
	h.Add(micros)
	return len(h.Counts()) - 1
}

func TestAHistogramReturnsCountsAndSum(t *testing.T) {
	h := New(MetricsResolution)
	for _, micros := range []int64{100, 100, 1_000, 100_000} {
		h.Add(micros)
	}
	count, sum, below := h.Cumulative()
	if count != 4 || math.Abs(sum-0.1012) > 1e-9 || below[128e-6] != 2 || below[1024e-6] != 3 || below[0.131072] != 4 {
		t.Errorf("%d latencies with a sum of %v s, below: %v", count, sum, below)
	}
	if counts := h.Counts(); counts[bucketOf(100)] != 2 || len(counts) != bucketOf(100_000)+1 {
		t.Errorf("counts are %v", counts)
	}
}

func TestPercentilesWithResolution32AreOffByAtMostOnePartIn32(t *testing.T) {
	const resolution = 32
	for _, micros := range []int64{0, 1, 31, 32, 63, 64, 65, 1000, 123_456, 9_999_999_999} {
		h := New(resolution)
		h.Add(micros)
		if got := Percentile(h.Counts(), resolution, 50); got < micros-micros/32 || got > micros+micros/32 {
			t.Errorf("%d µs are returned as %d", micros, got)
		}
	}
	h := New(resolution)
	for i := range int64(1000) {
		h.Add(i + 1)
	}
	if p50, p99 := Percentile(h.Counts(), resolution, 50), Percentile(h.Counts(), resolution, 99); p50 < 490 || p50 > 510 || p99 < 970 || p99 > 1010 {
		t.Errorf("p50 %d, p99 %d", p50, p99)
	}
	if Percentile(nil, resolution, 99) != 0 {
		t.Error("an empty histogram has a percentile other than 0")
	}
}
