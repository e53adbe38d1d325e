package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lni/dragonboat/v3"
	"github.com/lni/dragonboat/v3/client"
)

// Keys and values have the number and the sizes of those of `raftplay bench`.
const (
	keys       = 10_000
	keyBytes   = len("bench-00000")
	valueBytes = 128
)

// result is the measurement as it is printed. The latencies are those of successful puts.
type result struct {
	System    string  `json:"system"`
	Op        string  `json:"op"`
	Clients   int     `json:"clients"`
	PerSecond float64 `json:"per_second"`
	P50Micros int64   `json:"p50_micros"`
	P99Micros int64   `json:"p99_micros"`
	Errors    uint64  `json:"errors"`
}

// measure lets each proposer put one random key after another until the time is up. Before that, each group takes one put.
func measure(ctx context.Context, host *dragonboat.NodeHost, p plan) (result, error) {
	ctx, cancel := context.WithTimeout(ctx, startMax+p.length)
	defer cancel()
	commands := make([][]byte, keys)
	for key := range commands {
		commands[key] = fmt.Appendf(nil, "bench-%05d%s", key, bytes.Repeat([]byte("v"), valueBytes))
	}
	// These sessions are the fastest: they do not protect against retries.
	sessions := make([]*client.Session, p.groups)
	for i := range sessions {
		sessions[i] = host.GetNoOPSession(uint64(i + 1))
		if _, err := host.SyncPropose(ctx, sessions[i], commands[0]); err != nil {
			return result{}, fmt.Errorf("the first put to group %d: %w", i+1, err)
		}
	}
	var proposers sync.WaitGroup
	var failures atomic.Uint64
	latencies := make([][]int64, p.clients)
	began := time.Now()
	for i := range latencies {
		proposers.Go(func() {
			for sent := began; sent.Sub(began) < p.length && ctx.Err() == nil; sent = time.Now() {
				key := rand.IntN(keys)
				if _, err := host.SyncPropose(ctx, sessions[key*p.groups/keys], commands[key]); err != nil {
					failures.Add(1)
				} else {
					latencies[i] = append(latencies[i], time.Since(sent).Microseconds())
				}
			}
		})
	}
	proposers.Wait()
	took, all := time.Since(began), slices.Concat(latencies...)
	if len(all) == 0 {
		return result{}, errors.New("no put succeeded")
	}
	slices.Sort(all)
	return result{
		System: "dragonboat", Op: "put", Clients: p.clients, PerSecond: float64(len(all)) / took.Seconds(),
		P50Micros: all[len(all)/2], P99Micros: all[len(all)*99/100], Errors: failures.Load(),
	}, ctx.Err()
}
