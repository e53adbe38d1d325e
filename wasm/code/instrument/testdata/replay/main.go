// Command replay plays swarm runs for the tests of package instrument, which build it with probes or with Go's coverage.
//
//	replay hash SEEDS        prints the hash of each run
//	replay trace SEEDS       prints the words of one random event's step in each run
//	replay cover SEEDS DIR   writes Go's counters for the same steps, into DIR/1, DIR/2 and so on
package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/coverage"
	"slices"
	"strconv"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/swarm"
	"raftplay/wasm/code/tracer"
)

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func main() {
	seeds, err := strconv.ParseUint(os.Args[2], 10, 64)
	must(err)
	for seed := uint64(1); seed <= seeds; seed++ {
		run := (&swarm.Options{}).Plan(seed)
		if os.Args[1] == "hash" {
			hash, err := tracer.Hash(run)
			must(err)
			fmt.Println(hash)
			continue
		}
		step := randomStep(run, seed)
		var t tracer.Tracer
		t.Load(run)
		t.SkipTo(step)
		if os.Args[1] == "trace" {
			must(json.NewEncoder(os.Stdout).Encode(t.Trace(step).Words))
			continue
		}
		folder := filepath.Join(os.Args[3], fmt.Sprint(seed))
		must(os.Mkdir(folder, 0o755))
		must(coverage.ClearCounters())
		t.Trace(step)
		must(coverage.WriteCountersDir(folder))
		must(coverage.WriteMetaDir(folder))
	}
}

// stepsByKind has the steps of the stores' events.
type stepsByKind map[string][]uint64

func (s stepsByKind) Event(e *sessionpb.Event) {
	if kind := fmt.Sprintf("%T", e.GetBody()); e.GetStoreId() != 0 {
		s[kind] = append(s[kind], e.GetStep())
	}
}

// randomStep draws a kind of event first, because most events are heartbeats.
func randomStep(run *sessionpb.Run, seed uint64) uint64 {
	steps := stepsByKind{}
	player, err := sim.NewPlayer(run, steps)
	for more := true; err == nil && more && player.World.Steps() < 10_000; {
		more, err = player.Next()
	}
	must(err)
	random := rand.New(rand.NewPCG(seed, 0))
	kinds := slices.Sorted(maps.Keys(steps))
	ofKind := steps[kinds[random.IntN(len(kinds))]]
	return ofKind[random.IntN(len(ofKind))]
}
