// Command core measures the core natively or, built for js/wasm, under Node: the messages per second of a simulated cluster,
// compared with a plain loop of RawNodes; an idle minute; and, only natively, the cost of many regions and of the checks. It
// prints medians.
package main

import (
	"flag"
	"fmt"
	"runtime"
	"runtime/debug"
	"time"
)

func main() {
	givenRounds := flag.Int("rounds", 5, "measurements of each kind, one after the other in turn")
	length := flag.Duration("length", 700*time.Millisecond, "how long one measurement of messages takes")
	onlyLogs := flag.Bool("logs", false, "only measure how logs are explained")
	onlyPlans := flag.Bool("plans", false, "only measure how a balance is planned")
	onlyGiven := flag.Bool("given", false, "only measure the answers about given logs")
	onlyFind := flag.Bool("find", false, "only measure the search for runs")
	flag.Parse()
	rounds := max(*givenRounds, 1)
	switch {
	case *onlyLogs:
		printLogs(rounds)
	case *onlyPlans:
		printPlans(rounds)
	case *onlyGiven:
		printGivenLogs(runtime.GOOS)
	case *onlyFind:
		printFind(runtime.GOOS)
	case runtime.GOOS == "js":
		debug.SetGCPercent(400) // as in wasm/heap_js.go
		printMessages(rounds, *length, "wasm under Node", "50", "20")
		printGivenLogs("wasm under Node")
		printFind("wasm under Node")
	default:
		printMessages(rounds, *length, native, "", "100")
		printLogs(min(rounds, 5))
		printRegions(rounds, *length)
		printPutCosts()
		printPlans(rounds)
		printSwarm(min(rounds, 3))
		printFind(native)
	}
}

const native = "native " + runtime.GOOS + "/" + runtime.GOARCH

// printMessages measures everything once in each round, so that a slow phase of the machine affects all measurements alike.
func printMessages(rounds int, length time.Duration, platform, idleTarget, logsTarget string) {
	var raw, unobserved, observed, idleMillis, logs []float64
	for range rounds {
		b, command := newRawCluster(), commandBytes()
		raw = append(raw, messagesPerSecond(length, func() { b.propose(command) }, func() uint64 { return b.messages }))
		unobserved = append(unobserved, newSimCluster(false).measure(length))
		observed = append(observed, newSimCluster(true).measure(length))
		idle := newSimCluster(false)
		runtime.GC()
		idleMillis = append(idleMillis, 1000*secondsOf(idle.idleMinute))
		logs = append(logs, readLogs(length))
	}
	printShare := func(what string, speeds []float64, target float64) {
		share, note := median(speeds)/median(raw), ""
		if share < target {
			note = "  missed"
		}
		fmt.Printf("%-66s %12.0f %14.2f %8.2f%s\n", what, median(speeds), share, target, note)
	}
	fmt.Printf("%-66s %12s %14s %8s\n", "core, "+platform, "median", "share of raw", "target")
	fmt.Printf("%-66s %12.0f\n", "plain loop of five RawNodes that clones messages (messages/s)", median(raw))
	printShare("simulated cluster of five stores, no observers (messages/s)", unobserved, 0.5)
	printShare("simulated cluster, every event checked and recorded (messages/s)", observed, 0.2)
	fmt.Printf("%-66s %12.1f %23s\n", "a minute of an idle five-store cluster (ms)", median(idleMillis), idleTarget)
	fmt.Printf("%-66s %12.0f %23s\n", "reading the logs of etcd (MB/s)", median(logs), logsTarget)
}

// messagesPerSecond calls propose for a while, and reads the clock only now and then.
func messagesPerSecond(length time.Duration, propose func(), messages func() uint64) float64 {
	const warmUp, between = 200, 50
	proposeMany := func(count int) {
		for range count {
			propose()
		}
	}
	proposeMany(warmUp)
	return perSecond(length, func() { proposeMany(between) }, messages)
}
