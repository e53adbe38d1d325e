// Command live measures a live cluster of real processes on this machine: puts and gets in comparison with etcd, puts over many
// regions in comparison with dragonboat, balancing, the cost of viewers and how soon they know of a new leader or of the history, the
// start of a store with much data, the memory of an idle cluster, imports of backups, snapshots on slow links, the growth of memory and
// disks, checks of health, many scans or large commands at once, gets beside seeks over deleted keys, and pages of the key table.
//
// It starts and stops all processes itself and prints tables.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// plan holds the flags.
type plan struct {
	raftplay, etcd, earlier string
	dragonboat              string
	clients                 string
	length                  time.Duration
	rounds                  int
	gigabyte                bool
	// isSet has the names of the flags that were given.
	isSet map[string]bool
	// only names the single part to measure, if set. rate is the number of puts a second for viewers and balance; 0 means
	// their defaults.
	only    string
	rate    int
	viewers []int
	pprof   bool
	keys    int
	// largePercent scales the numbers of large commands.
	largePercent int
	// stallingStore is a data directory, if this process only runs a store; see stalling_store.go.
	stallingStore string
}

func main() {
	var p plan
	flag.StringVar(&p.raftplay, "raftplay", "bin/raftplay", "raftplay binary to measure")
	flag.StringVar(&p.etcd, "etcd", "", "bench-etcd binary; without it, only raftplay is measured")
	flag.StringVar(&p.dragonboat, "dragonboat", "", "bench-dragonboat binary, with which puts over many regions are compared")
	flag.StringVar(&p.earlier, "earlier", "", "raftplay binary of an earlier version, with which puts, gets and the swarm are compared")
	flag.StringVar(&p.clients, "clients", "1,64,256", "numbers of concurrent clients, each measured separately")
	flag.DurationVar(&p.length, "for", 5*time.Second, fmt.Sprintf("length of one measurement; for load, %v unless given", etcdTurnLength))
	flag.IntVar(&p.rounds, "rounds", 3,
		fmt.Sprintf("number of rounds, whose medians are printed; for load, %d unless given", etcdRounds))
	flag.BoolVar(&p.gigabyte, "gigabyte", true, "also measure how long a store with 1 GiB of data takes to start")
	flag.StringVar(&p.only, "only", "", "measure only this part: load, earlier, regions, balance, viewer, viewers, history, idle, import, links, memory, disk, health, scans, large, seeks, keys or swarm")
	flag.BoolVar(&p.pprof, "pprof", false, "serve profiles of the process that serves the viewers")
	counts := flag.String("viewers", "0,1,200", "numbers of viewers, each measured separately and compared with the first")
	flag.IntVar(&p.rate, "rate", 0, fmt.Sprintf("puts per second for viewers and health (default as many as possible) and balance (default %d)", balanceRate))
	flag.IntVar(&p.keys, "keys", 50_000, "keys of the smaller backup that is imported; the larger one has ten times as many")
	flag.IntVar(&p.largePercent, "large-percent", 100, "percentage of the large commands to send")
	flag.StringVar(&p.stallingStore, stallingStoreFlag, "",
		"only run a store with this data directory, as the part large does")
	flag.Parse()
	p.isSet = map[string]bool{}
	flag.Visit(func(f *flag.Flag) { p.isSet[f.Name] = true })
	p.rounds = max(p.rounds, 1)
	for count := range strings.SplitSeq(*counts, ",") {
		n, err := strconv.Atoi(count)
		if err != nil || n < 0 {
			fmt.Fprintf(os.Stderr, "bench: %q is not a number of viewers\n", count)
			os.Exit(2)
		}
		p.viewers = append(p.viewers, n)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, p); err != nil {
		fmt.Fprintf(os.Stderr, "bench: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, p plan) error {
	if p.stallingStore != "" {
		return runStallingStore(ctx, p.stallingStore)
	}
	parts := []struct {
		name    string
		measure func(context.Context, plan) error
	}{
		{"load", compareWithEtcd}, {"regions", measureRegions}, {"viewers", measureViewers}, {"idle", measureIdleAndStart}, {"import", measureImports},
		{"earlier", compareWithEarlier}, {"links", measureSlowLinks}, {"memory", measureSnapshotMemory}, {"disk", measureOverwrites},
		{"balance", measureBalance}, {"health", measureHealth}, {"scans", measureScans}, {"swarm", compareSwarms},
		{"viewer", compareOneViewer}, {"history", measureHistory}, {"keys", measureKeyPages},
		{"large", measureLargeCommands}, {"seeks", measureSeeks},
	}
	known := p.only == ""
	for _, part := range parts {
		if p.only != "" && p.only != part.name {
			continue
		}
		known = true
		if err := part.measure(ctx, p); err != nil {
			return err
		}
	}
	if !known {
		return fmt.Errorf("there is no part %q to measure", p.only)
	}
	return nil
}
