// Package enginetest tests implementations of engine.Engine: it runs random operations, including snapshots and crashes, on an
// engine and on a simple model, and compares the two. Only tests import it.
package enginetest

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"raftplay/core/engine"
)

// Seeds runs a random test once per seed. A failing one prints the command that replays it. The package is a path as go
// test takes it.
func Seeds(t *testing.T, pkg string, n uint64, run func(t *testing.T, rng *rand.Rand)) {
	for seed := uint64(1); seed <= n; seed++ {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			t.Cleanup(func() {
				if t.Failed() {
					t.Logf("replay: go test %s -count=1 -run '^%s$'", pkg, strings.ReplaceAll(t.Name(), "/", "$/^"))
				}
			})
			run(t, rand.New(rand.NewPCG(seed, 1)))
		})
	}
}

// Subject is an engine under test.
type Subject struct {
	Engine engine.Engine
	// Crash simulates a power failure, applies its effect to the model and returns the engine as it is afterwards. Existing
	// snapshots are dropped if it returns another engine.
	Crash func(m *Model) engine.Engine
	// Check runs after every step, for what only this engine has. It may be nil.
	Check func(step int, m *Model)
}

// expectedSnapshot is a snapshot with the pairs that it must always show.
type expectedSnapshot struct {
	snapshot engine.Snapshot
	pairs    map[string]string
}

// borrowedSlice is a value returned by an engine, which must never change.
type borrowedSlice struct {
	value []byte
	was   string
}

// Exercise runs random operations on an engine and a model, and compares the two after each of the steps.
func Exercise(t *testing.T, rng *rand.Rand, s Subject, steps int) {
	m := NewModel()
	var snapshots []expectedSnapshot
	var values []borrowedSlice
	for step := range steps {
		switch n := rng.IntN(20); {
		case n < 10:
			m.Write(t, s.Engine, rng)
		case n < 13:
			if err := s.Engine.Sync(); err != nil {
				t.Fatal(err)
			}
			m.Sync()
		case n < 14:
			if after := s.Crash(m); after != s.Engine {
				s.Engine, snapshots = after, nil
			}
		case n < 16 && len(snapshots) < 4:
			snapshots = append(snapshots, expectedSnapshot{s.Engine.Snapshot(), maps.Clone(m.Now)})
		case n < 17 && len(snapshots) > 0:
			i := rng.IntN(len(snapshots))
			snapshots[i].snapshot.Close()
			snapshots = slices.Delete(snapshots, i, i+1)
		default:
			if value, found, _ := s.Engine.Get([]byte(RandomKey(rng))); found && len(values) < 50 {
				values = append(values, borrowedSlice{value, string(value)})
			}
		}
		Compare(t, fmt.Sprintf("step %d", step), s.Engine, m.Now, rng)
		for i, f := range snapshots {
			Compare(t, fmt.Sprintf("step %d, snapshot %d", step, i), f.snapshot, f.pairs, rng)
		}
		for _, v := range values {
			if string(v.value) != v.was {
				t.Fatalf("step %d: a returned value changed from %q to %q", step, v.was, v.value)
			}
		}
		if s.Check != nil {
			s.Check(step, m)
		}
	}
	for _, f := range snapshots {
		f.snapshot.Close()
	}
}
