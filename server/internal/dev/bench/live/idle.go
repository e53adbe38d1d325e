package main

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"raftplay/server/client"
	"raftplay/server/internal/dev/processes"
)

const (
	idleTime     = 5 * time.Second
	gigabyte     = 1 << 30
	bigValue     = 256 << 10
	fillers      = 16
	fillTimeout  = 10 * time.Minute
	startsOfData = 3
)

// measureIdleAndStart measures the memory of an idle cluster, and how long a store with much data takes to start.
func measureIdleAndStart(ctx context.Context, p plan) error {
	dir, err := os.MkdirTemp("", "raftplay-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	idle, err := processes.Command{Program: p.raftplay, Args: []string{"serve", "--listen", "127.0.0.1:0"}, Log: filepath.Join(dir, "log")}.Start()
	if err != nil {
		return err
	}
	defer idle.Stop()
	if _, err := idle.AwaitLine("endpoints "); err != nil {
		return err
	}
	time.Sleep(idleTime)
	kib, err := idle.MemoryKiB("VmRSS")
	if err != nil {
		return err
	}
	fmt.Printf("\nAn idle `raftplay serve` with three stores uses %.1f MiB of memory (goal: less than 150).\n", float64(kib)/1024)
	if !p.gigabyte {
		return nil
	}
	return startWithData(ctx, p)
}

// startWithData fills a cluster with 1 GiB and measures how long a store takes from its start until it serves.
func startWithData(ctx context.Context, p plan) error {
	s, err := openStores(ctx, p.raftplay)
	if err != nil {
		return err
	}
	defer s.close()
	if err := fill(ctx, s.Endpoints()); err != nil {
		return err
	}
	for _, how := range []string{"a shutdown", "kill -9"} {
		var slowest time.Duration
		for range startsOfData {
			end := s.Store(3).Kill
			if how == "a shutdown" {
				end = s.Store(3).Stop
			}
			if err := end(); err != nil {
				return err
			}
			began := time.Now()
			if err := s.Start(3); err != nil {
				return err
			}
			slowest = max(slowest, time.Since(began))
		}
		fmt.Printf("After %s, a store with 1 GiB of data serves within %.2f s, the slowest of %d starts (goal: less than 3).\n",
			how, slowest.Seconds(), startsOfData)
	}
	return nil
}

func fill(ctx context.Context, endpoints []string) error {
	ctx, cancel := context.WithTimeout(ctx, fillTimeout)
	defer cancel()
	c, err := client.Open(client.Config{Endpoints: endpoints, AttemptTimeout: 30 * time.Second})
	if err != nil {
		return err
	}
	defer c.Close()
	work, ctx := errgroup.WithContext(ctx)
	for filler := range fillers {
		work.Go(func() (err error) {
			value := []byte(strings.Repeat(fmt.Sprint(os.Getpid()), bigValue)[:bigValue])
			for i := filler; i < gigabyte/bigValue && err == nil; i += fillers {
				copy(value, fmt.Sprintf("%020d", i))
				err = c.Put(ctx, fmt.Appendf(nil, "data-%06d", i), value)
			}
			return err
		})
	}
	return work.Wait()
}
