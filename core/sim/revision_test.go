package sim_test

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"
	"google.golang.org/protobuf/reflect/protoreflect"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

// rewordingHasher hashes a run as if every text in it had been reworded.
type rewordingHasher struct {
	*sim.Hasher
	fields map[protoreflect.FullName]bool
}

func (h rewordingHasher) Event(e *sessionpb.Event) {
	e = proto.CloneOf(e)
	_ = protorange.Range(e.ProtoReflect(), func(path protopath.Values) error {
		if text, is := path.Index(-1).Value.Interface().(string); is {
			field := path.Index(-1).Step.FieldDescriptor()
			path.Index(-2).Value.Message().Set(field, protoreflect.ValueOfString(text+", in other words"))
			h.fields[field.FullName()] = true
		}
		return nil
	})
	h.Hasher.Event(e)
}

func TestRewordingChangesNoHash(t *testing.T) {
	plain, reworded := sim.NewHasher(), rewordingHasher{sim.NewHasher(), map[protoreflect.FullName]bool{}}
	w, err := sim.Play(generate.Members.Run(38), plain, reworded)
	if err != nil || len(reworded.fields) < 3 {
		t.Fatalf("the run has texts in %v: %v", reworded.fields, err)
	}
	if plain.Sum(w) != reworded.Sum(w) {
		t.Error("the hashes differ")
	}
}

func TestADryRunOfABalanceChangesNoStore(t *testing.T) {
	run := generate.Members.Run(38)
	contents := func() string {
		w, err := sim.Play(run)
		if err != nil {
			t.Fatal(err)
		}
		return engineContents(t, w)
	}
	without := contents()
	run.Actions = slices.Insert(run.Actions, 0, sim.NewAction(&sessionpb.Balance{DryRun: true}))
	if contents() != without {
		t.Error("the disks differ")
	}
}

func TestAnEarlyResponseDoesNotWaitForTheWriteOfItsResult(t *testing.T) {
	writesAtResponse := func(optimizations ...sessionpb.Optimization) int {
		var seen recording
		cfg := sim.DefaultConfig()
		cfg.Stores, cfg.Raft.Optimizations = 1, optimizations
		w, err := sim.New(cfg, &seen)
		if err != nil {
			t.Fatal(err)
		}
		w.RunUntil(5 * second)
		operation := act(t, w, put(0, "a", "1"))
		w.RunWhile(10*second, func() bool { return seen.ended(operation) == nil })
		return len(state(w, 1).GetWrites())
	}
	if late, early := writesAtResponse(), writesAtResponse(sessionpb.Optimization_OPTIMIZATION_EARLY_RESPONSES); late != 0 || early != 1 {
		t.Errorf("%d writes are in progress at a usual response, and %d at an early one", late, early)
	}
}

func TestCatchingUpWaitsForASnapshotThatOutlastsTheTimeLimit(t *testing.T) {
	cfg := sim.DefaultConfig()
	cfg.Stores, cfg.Members = 2, 1
	cfg.Network.LatencyMicros = 400_000
	w, err := sim.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(5 * second)
	for i := range 200 {
		act(t, w, put(0, strings.Repeat("k", 500+i), "v"))
	}
	act(t, w, changeOf(1, addLearner(2)))
	c, err := w.StartCatchUp()
	if err != nil {
		t.Fatal(err)
	}
	for c.Next() {
	}
	if len(c.Lagging()) > 0 || w.Now() < 150*second {
		t.Errorf("after %d µs: %q", w.Now(), c.Lagging())
	}
}
