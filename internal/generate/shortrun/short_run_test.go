package shortrun_test

import (
	"slices"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/shortrun"
	"raftplay/internal/generate/shrink"
)

func TestAShortRunIsReplayedWithTheHashThatItWasDrawnWith(t *testing.T) {
	for seed := range uint64(6) {
		drawn, replayed := sim.NewHasher(), sim.NewHasher()
		w, err := sim.New(shortrun.Config(seed), drawn)
		if err != nil {
			t.Fatal(err)
		}
		run, hasPanicked := shortrun.Generate(w, drawn)
		again, err := sim.Play(run, replayed)
		if err != nil || hasPanicked || drawn.Sum(w) != replayed.Sum(again) {
			t.Errorf("seed %d is replayed differently; panic %v, error %v", seed, hasPanicked, err)
		}
	}
}

func TestShrinkingFollowsAMessageWhoseNumberChanges(t *testing.T) {
	const second = 1_000_000
	run := &sessionpb.Run{Config: sim.DefaultConfig(), ByTime: true}
	add := func(micros int64, a *sessionpb.Action) {
		a.ByTime, a.AtMicros = true, micros
		run.Actions = append(run.Actions, a)
		run.NowMicros = micros
	}
	inFlight := func(run *sessionpb.Run) []*sessionpb.Message {
		w, err := sim.Play(run)
		if err != nil {
			t.Fatal(err)
		}
		return w.Keyframe().GetMessages()
	}
	for i := range int64(5) {
		add((4+i)*second, sim.NewAction(&sessionpb.Propose{Request: sim.NewCommand(sim.Put([]byte("a"), nil))}))
	}
	hasEntry := func(m *sessionpb.Message) bool { return len(m.GetEntryTerms()) > 0 }
	messages := inFlight(run)
	add(run.NowMicros, sim.NewAction(&sessionpb.HoldMessage{MessageId: messages[slices.IndexFunc(messages, hasEntry)].GetId()}))

	small := shrink.Shrink(run, func(changed *sessionpb.Run) (holds, more bool) {
		return slices.ContainsFunc(inFlight(changed), func(m *sessionpb.Message) bool { return hasEntry(m) && m.GetHeld() != 0 }), true
	})
	if len(small.GetActions()) != 2 || len(run.GetActions()) != 6 {
		t.Errorf("of %d actions, these are left: %v", len(run.GetActions()), small.GetActions())
	}
}
