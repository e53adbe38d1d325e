// Command runhash prints the hashes of generated runs: `runhash 1 100` prints a hundred lines such as `1 83af…`, for the busy
// runs of the seeds 1 to 100. With --regions, it uses region runs; with --swarm, swarm runs with all kinds of faults. The
// output must be the same natively and in wasm.
package main

import (
	"flag"
	"fmt"
	"io"
	"os"
	"strconv"

	"raftplay/core/check"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
	"raftplay/internal/swarm"
)

func main() {
	regions := flag.Bool("regions", false, "use region runs")
	swarmRuns := flag.Bool("swarm", false, "use swarm runs")
	flag.Parse()
	plan := generate.Busy.Run
	if *regions {
		plan = generate.Regions.Run
	} else if *swarmRuns {
		plan = swarmRun
	}
	first, last, err := arguments(flag.Args())
	if err == nil {
		err = printHashes(os.Stdout, plan, first, last)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "runhash: %v\n", err)
		os.Exit(1)
	}
}

func arguments(args []string) (first, last uint64, err error) {
	if len(args) == 2 {
		if first, err = strconv.ParseUint(args[0], 10, 64); err == nil {
			last, err = strconv.ParseUint(args[1], 10, 64)
		}
	}
	if len(args) != 2 || err != nil || last < first {
		return 0, 0, fmt.Errorf("want the first and the last seed, got %q", args)
	}
	return first, last, nil
}

var swarmRun = (&swarm.Options{Unsafe: true}).Plan

// generator returns the run of a seed.
type generator func(seed uint64) *sessionpb.Run

func printHashes(out io.Writer, run generator, first, last uint64) error {
	for seed := first; ; seed++ {
		hash, err := hashOf(run(seed))
		if err != nil {
			return fmt.Errorf("seed %d: %w", seed, err)
		}
		fmt.Fprintln(out, seed, hash)
		if seed == last {
			return nil
		}
	}
}

// hashOf replays a run with all checks: the violations they report are events, too.
func hashOf(run *sessionpb.Run) (string, error) {
	var player *sim.Player
	checks := check.New(func(v *sessionpb.Violation) { player.World.Report(v) })
	hasher := sim.NewHasher()
	player, err := sim.NewPlayer(run, checks, hasher)
	for more := true; err == nil && more; {
		more, err = player.Next()
	}
	if err != nil {
		return "", err
	}
	return hasher.Sum(player.World), nil
}
