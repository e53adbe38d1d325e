package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"raftplay/internal/wait"
	"raftplay/server/client"
)

const (
	putClients    = viewersClients
	putValueBytes = 128
	// putTimeout is the default of `raftplay ctl`.
	putTimeout = 5 * time.Second
)

// puts is a load of puts from this process. It keeps each latency, so that parts of it can be compared afterwards.
type puts struct {
	client  *client.Client
	work    sync.WaitGroup
	stopped atomic.Bool
	samples [putClients][]putSample
}

type putSample struct {
	began  time.Time
	took   time.Duration
	failed bool
}

// startPuts starts rate puts a second, or as many as possible if that is 0.
func startPuts(ctx context.Context, endpoints []string, rate int) (*puts, error) {
	c, err := client.Open(client.Config{Endpoints: endpoints})
	if err != nil {
		return nil, err
	}
	l, pause := &puts{client: c}, time.Duration(0)
	if rate > 0 {
		pause = time.Second * putClients / time.Duration(rate)
	}
	for i := range putClients {
		l.work.Go(func() { l.samples[i] = l.runClient(ctx, time.Now().Add(pause*time.Duration(i)/putClients), pause) })
	}
	return l, nil
}

// runClient counts a put that has to wait for the one before it from when it was due. Otherwise a stall would show in only one put.
func (l *puts) runClient(ctx context.Context, due time.Time, pause time.Duration) (samples []putSample) {
	value := make([]byte, putValueBytes)
	for ; !l.stopped.Load() && ctx.Err() == nil; due = due.Add(pause) {
		began := due
		if early := time.Until(due); early > 0 || pause == 0 {
			time.Sleep(early)
			began = time.Now()
		}
		ctx, cancel := context.WithTimeout(ctx, putTimeout)
		err := l.client.Put(ctx, benchKey(rand.IntN(benchKeys)), value)
		cancel()
		samples = append(samples, putSample{began, time.Since(began), err != nil})
	}
	return samples
}

// stop waits for the puts that have begun.
func (l *puts) stop() {
	l.stopped.Store(true)
	l.work.Wait()
	_ = l.client.Close()
}

// between returns the result of the puts that began in a span of time. The load must have stopped.
func (l *puts) between(from, to time.Time) (result, error) {
	r := result{System: "raftplay", Op: "put", Clients: putClients}
	var micros []int64
	for _, s := range slices.Concat(l.samples[:]...) {
		switch {
		case s.began.Before(from) || !s.began.Before(to):
		case s.failed:
			r.Errors++
		default:
			micros = append(micros, s.took.Microseconds())
		}
	}
	if len(micros) == 0 {
		return r, fmt.Errorf("none of %d puts was answered", r.Errors)
	}
	slices.Sort(micros)
	r.PerSecond, r.P50Micros, r.P99Micros = float64(len(micros))/to.Sub(from).Seconds(), micros[len(micros)/2], micros[len(micros)*99/100]
	return r, nil
}

// measurePaced sends puts at a fixed rate, so that their cost can be compared on a machine that is not idle.
func measurePaced(ctx context.Context, endpoints []string, rate int, length time.Duration) ([]result, error) {
	began := time.Now()
	load, err := startPuts(ctx, endpoints, rate)
	if err != nil {
		return nil, err
	}
	wait.Sleep(ctx, length)
	load.stop()
	r, err := load.between(began, began.Add(length))
	return []result{r}, err
}
