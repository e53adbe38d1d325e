package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/wait"
	"raftplay/server/client"
)

const (
	fewRegions, manyRegions = 300, 3000
	healthChecksPerRound    = 3
	healthTimeRatioMax      = 12

	fewScans, manyScans = 30, 300
	scanMegabytes       = 8
	scanMemoryRatioMax  = 1.5
)

// measureHealth times `raftplay ctl health` with its default timeout, under as many puts as possible.
func measureHealth(ctx context.Context, p plan) error {
	fmt.Printf("\n`ctl health` under puts from %d clients; medians of %d runs.\n\n", putClients, healthChecksPerRound*p.rounds)
	var seconds []float64
	for _, regions := range []int{fewRegions, manyRegions} {
		times, wrong, err := p.checkHealthUnderLoad(ctx, regions)
		if err != nil {
			return err
		}
		seconds = append(seconds, median(times, time.Duration.Seconds))
		fmt.Printf("%d regions: %.2f s; runs that did not say healthy: %d; target 0%s\n", regions, seconds[len(seconds)-1], len(wrong), unless(len(wrong) == 0))
		fmt.Print(strings.Join(wrong, ""))
	}
	ratio := seconds[1] / seconds[0]
	fmt.Printf("ratio %.1f; target at most %d%s\n", ratio, healthTimeRatioMax, unless(ratio <= healthTimeRatioMax))
	return nil
}

// checkHealthUnderLoad returns the time of each run, and the output of those that had any.
func (p plan) checkHealthUnderLoad(ctx context.Context, regions int) (times []time.Duration, wrong []string, err error) {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return nil, nil, err
	}
	defer s.close()
	if err := splitEvenly(ctx, s.Endpoints(), regions); err != nil {
		return nil, nil, err
	}
	load, err := startPuts(ctx, s.Endpoints(), p.rate)
	if err != nil {
		return nil, nil, err
	}
	defer load.stop()
	for range healthChecksPerRound * p.rounds {
		wait.Sleep(ctx, time.Second)
		began := time.Now()
		out, err := exec.CommandContext(ctx, p.raftplay, "ctl", "health", "--endpoints", strings.Join(s.Endpoints(), ",")).CombinedOutput()
		if times = append(times, time.Since(began)); err != nil || len(out) > 0 {
			wrong = append(wrong, string(out))
		}
	}
	return times, wrong, ctx.Err()
}

// scanRound is what scans at the same time have done to a new cluster.
type scanRound struct {
	peakMegabytes     float64 // of the store with the most
	took              time.Duration
	failed, elections uint64
}

func measureScans(ctx context.Context, p plan) error {
	fmt.Printf("\nScans of %d MB at once, each from a client of its own; medians of %d rounds.\n\n", scanMegabytes, p.rounds)
	var peaks []float64
	for _, scans := range []int{fewScans, manyScans} {
		var rounds []scanRound
		var failed, elections uint64
		for range p.rounds {
			r, err := p.scanAtOnce(ctx, scans)
			if err != nil {
				return err
			}
			rounds, failed, elections = append(rounds, r), failed+r.failed, elections+r.elections
		}
		peak := median(rounds, func(r scanRound) float64 { return r.peakMegabytes })
		peaks = append(peaks, peak)
		fmt.Printf("%d scans: %.1f s; peak memory %.0f MB; in all rounds, %d failed scans and %d elections; target 0%s\n",
			scans, median(rounds, func(r scanRound) float64 { return r.took.Seconds() }), peak, failed, elections, unless(failed+elections == 0))
	}
	ratio := peaks[1] / peaks[0]
	fmt.Printf("ratio of memory %.2f; target at most %v%s\n", ratio, scanMemoryRatioMax, unless(ratio <= scanMemoryRatioMax))
	return nil
}

func (p plan) scanAtOnce(ctx context.Context, scans int) (r scanRound, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return r, err
	}
	defer s.close()
	clients := make([]*client.Client, scans)
	for i := range clients {
		if clients[i], err = client.Open(client.Config{Endpoints: s.Endpoints()}); err != nil {
			return r, err
		}
		defer clients[i].Close()
	}
	all := client.Range{Start: []byte("scan-"), Limit: scanMegabytes * megabyte / largeValueBytes}
	for i := range all.Limit {
		value := make([]byte, largeValueBytes)
		rand.Read(value)
		if err := clients[0].Put(ctx, fmt.Appendf(nil, "scan-%04d", i), value); err != nil {
			return r, err
		}
	}
	_, termsBefore, err := leadersAndTerms(ctx, clients[0])
	if err != nil {
		return r, err
	}
	var scanning sync.WaitGroup
	var failed atomic.Uint64
	began := time.Now()
	for _, c := range clients {
		scanning.Go(func() {
			if pairs, _, err := c.Scan(ctx, all, raftcmdpb.ReadMode_READ_MODE_READ_INDEX); err != nil || len(pairs) != all.Limit {
				failed.Add(1)
			}
		})
	}
	scanning.Wait()
	r.took, r.failed = time.Since(began), failed.Load()
	if r.peakMegabytes, err = s.peakMegabytes(); err != nil {
		return r, err
	}
	_, terms, err := leadersAndTerms(ctx, clients[0])
	r.elections = terms - termsBefore
	return r, err
}
