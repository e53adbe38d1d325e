package condition_test

import (
	"reflect"
	"testing"

	"raftplay/core/condition"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

func TestAConditionOfWhichMoreIsTrueIsNearer(t *testing.T) {
	w, err := sim.New(sim.DefaultConfig())
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(5_000_000)
	for _, id := range []uint64{4, 5} {
		if _, err := w.Act(sim.NewAction(&sessionpb.CrashStore{StoreId: id})); err != nil {
			t.Fatal(err)
		}
	}
	nearness := func(text string) int {
		c, state := parse(t, text), condition.NewState(w.Keyframe())
		c.Start(state)
		if c.Holds(state) != (c.Nearness() == condition.NearnessMax) {
			t.Errorf("%q has the nearness %d", text, c.Nearness())
		}
		return c.Nearness()
	}
	for _, pair := range [][2]string{
		{"two stores are down", "three stores are down"},
		{"three stores are down", "all stores are down"},
		{"S3 and S4 are down", "S2 and S3 are down"},
		{"S1's term is 2", "S1's term is 9"},
		{"entry 2 is committed", "entry 9 is committed"},
		{"at most two stores are up", "no store is up"},
		{"S4 is down and S3 is paused", "S2 is down and S3 is paused"},
		{"S4 is down then S3 is paused", "S3 is paused then S4 is down"},
		{"S4 is down for 1 s", "S3 is down for 1 s"},
	} {
		if a, b := nearness(pair[0]), nearness(pair[1]); a <= b {
			t.Errorf("%q has the nearness %d, and %q has %d", pair[0], a, pair[1], b)
		}
	}
}

func TestAConditionSaysWhatItNames(t *testing.T) {
	got := parse(t, `S7 follows S2 then not (fruit = "red apple" on three stores or the answer is Oslo) and a check fails`).Names()
	want := condition.Names{
		Stores: []uint64{2, 7}, Keys: []string{"fruit"}, Values: []string{"Oslo", "red apple"}, StoresCounted: 3, Checks: true,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v", got)
	}
}
