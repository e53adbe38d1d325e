// Command core measures the core natively or, built for js/wasm, under Node: the messages per second of a simulated cluster,
// compared with a plain loop of RawNodes; an idle minute; and, only natively, the cost of many regions and of the checks. It
// prints medians.
package main

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"time"
)

func main() {
	rounds := flag.Int("rounds", 5, "measurements of each kind, one after the other in turn")
	length := flag.Duration("length", 700*time.Millisecond, "how long one measurement of messages takes")
	onlyLogs := flag.Bool("logs", false, "only measure how logs are explained")
	flag.Parse()
	if runtime.GOOS == "js" {
		// The same setting as in wasm/main_js.go.
		debug.SetGCPercent(400)
	}
	measure := run
	if *onlyLogs {
		measure = func(rounds int, _ time.Duration) error { return printLogs(rounds) }
	}
	if err := measure(*rounds, *length); err != nil {
		fmt.Fprintf(os.Stderr, "bench: %v\n", err)
		os.Exit(1)
	}
}

// results holds the measurements of all rounds.
type results struct {
	raw, unobserved, observed []float64 // messages per second
	idle                      []float64 // milliseconds
	logs                      []float64 // megabytes per second
}

func run(rounds int, length time.Duration) error {
	var r results
	for range max(rounds, 1) {
		if err := r.round(length); err != nil {
			return err
		}
	}
	r.print()
	if runtime.GOOS == "js" {
		return nil
	}
	if err := printLogs(min(rounds, 5)); err != nil {
		return err
	}
	if err := printRegions(rounds, length); err != nil {
		return err
	}
	return printSwarm(min(rounds, 3))
}

// round measures everything once. Rounds are repeated, so that a slow phase of the machine affects all measurements alike.
func (r *results) round(length time.Duration) error {
	b, err := newRawCluster()
	if err != nil {
		return err
	}
	command := commandBytes()
	speed, err := perSecond(length, func() error { return b.propose(command) }, func() uint64 { return b.messages })
	if err != nil {
		return err
	}
	r.raw = append(r.raw, speed)
	for _, kind := range []struct {
		observed bool
		speeds   *[]float64
	}{{false, &r.unobserved}, {true, &r.observed}} {
		w, err := newSimCluster(kind.observed)
		if err != nil {
			return err
		}
		speed, err := perSecond(length, w.propose, func() uint64 { return w.world.Counts().MessagesSent })
		if err == nil {
			err = w.checkApplied()
		}
		if err != nil {
			return err
		}
		*kind.speeds = append(*kind.speeds, speed)
	}
	idle, err := newSimCluster(false)
	if err != nil {
		return err
	}
	runtime.GC()
	began := time.Now()
	idle.idleMinute()
	r.idle = append(r.idle, float64(time.Since(began).Microseconds())/1000)
	speed, err = readLogs(length)
	r.logs = append(r.logs, speed)
	return err
}

// perSecond calls propose for a while and returns how many messages that moved per second.
func perSecond(length time.Duration, propose func() error, messages func() uint64) (float64, error) {
	const warmUp, between = 200, 50
	for range warmUp {
		if err := propose(); err != nil {
			return 0, err
		}
	}
	runtime.GC()
	before, began := messages(), time.Now()
	for time.Since(began) < length {
		for range between {
			if err := propose(); err != nil {
				return 0, err
			}
		}
	}
	return float64(messages()-before) / time.Since(began).Seconds(), nil
}

func (r *results) print() {
	raw := median(r.raw)
	fmt.Printf("%-66s %12s %14s %8s\n", "core, "+platform(), "median", "share of raw", "target")
	line := func(what string, value float64, wanted float64) {
		share, target := "", ""
		if wanted > 0 {
			share, target = fmt.Sprintf("%.2f", value/raw), fmt.Sprintf("%.2f", wanted)
			if value/raw < wanted {
				target += "  not met, see docs/benchmarks.md"
			}
		}
		fmt.Printf("%-66s %12.0f %14s %8s\n", what, value, share, target)
	}
	line("plain loop of five RawNodes that clones messages (messages/s)", raw, 0)
	line("simulated cluster of five stores, no observers (messages/s)", median(r.unobserved), 0.5)
	line("simulated cluster, every event checked and recorded (messages/s)", median(r.observed), 0.2)
	fmt.Printf("%-66s %12.1f %14s %8s\n", "a minute of an idle five-store cluster (ms)", median(r.idle), "", idleWanted())
	logsWanted := "100"
	if runtime.GOOS == "js" {
		logsWanted = "20"
	}
	fmt.Printf("%-66s %12.0f %14s %8s\n", "reading the logs of etcd (MB/s)", median(r.logs), "", logsWanted)
}

func platform() string {
	if runtime.GOOS == "js" {
		return "wasm under Node"
	}
	return "native " + runtime.GOOS + "/" + runtime.GOARCH
}

// idleWanted returns the target for an idle minute, which only applies to wasm.
func idleWanted() string {
	if runtime.GOOS == "js" {
		return "50"
	}
	return ""
}

func median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	if n := len(sorted); n%2 == 0 {
		return (sorted[n/2-1] + sorted[n/2]) / 2
	}
	return sorted[len(sorted)/2]
}
