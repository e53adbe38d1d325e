package sim_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

func TestObserversDoNotChangeTheRun(t *testing.T) {
	for seed := uint64(1); seed <= 8; seed++ {
		unseen, err := sim.Play(generate.Busy.Run(seed))
		if err != nil {
			t.Fatal(err)
		}
		seen, err := sim.Play(generate.Busy.Run(seed), &recording{})
		if err != nil {
			t.Fatal(err)
		}
		if unseen.Counts() != seen.Counts() || unseen.Steps() != seen.Steps() || engineContents(t, unseen) != engineContents(t, seen) {
			t.Errorf("exercise %d: unseen %+v after %d steps, seen %+v after %d",
				seed, unseen.Counts(), unseen.Steps(), seen.Counts(), seen.Steps())
		}
		if unseen.Seq() != 0 {
			t.Errorf("exercise %d: %d events were counted without an observer", seed, unseen.Seq())
		}
	}
}

func TestOneChangedByteChangesTheHash(t *testing.T) {
	run := generate.Busy.Run(3)
	before := hashOf(t, run)
	for _, a := range run.Actions {
		for _, r := range a.GetPropose().GetRequest().GetRequests() {
			if p := r.GetPut(); p != nil {
				p.Value[0] ^= 1
				if after := hashOf(t, run); after == before {
					t.Error("another value gives the same hash")
				}
				return
			}
		}
	}
	t.Fatal("the exercise has no put")
}

func TestRecordedActionsReplayToTheSameHash(t *testing.T) {
	h := sim.NewHasher()
	w := newWorld(t, h)
	run := &sessionpb.Run{Config: sim.DefaultConfig()}
	do := func(a *sessionpb.Action) {
		a.AfterStep, a.AtMicros = w.Steps(), w.Now()
		act(t, w, a)
		run.Actions = append(run.Actions, a)
		run.ActionsDone++
	}
	leader := elect(t, w)
	do(put(leader, "city", "Kyoto"))
	for range 40 {
		w.Step()
	}
	w.RunUntil(w.Now() + 12_345)
	do(crash(leader))
	elect(t, w)
	do(restart(leader))
	do(put(0, "city", "Nara"))
	w.RunUntil(w.Now() + 999_999)
	run.Steps, run.NowMicros = w.Steps(), w.Now()
	want := h.Sum(w)

	encoded, err := proto.Marshal(run)
	if err != nil {
		t.Fatal(err)
	}
	shared := &sessionpb.Run{}
	if err := proto.Unmarshal(encoded, shared); err != nil {
		t.Fatal(err)
	}
	if got := hashOf(t, shared); got != want {
		t.Errorf("the replay's hash is %s, the run's %s", got, want)
	}
}

func TestObserverThatReturnsReceivesTheSameEvents(t *testing.T) {
	var straight recording
	run := generate.Busy.Run(5)
	if _, err := sim.Play(run, &straight); err != nil {
		t.Fatal(err)
	}
	for _, away := range []int{1, 200, 1000, 2000} {
		p, err := sim.NewPlayer(run)
		if err != nil {
			t.Fatal(err)
		}
		for range away {
			if _, err := p.Next(); err != nil {
				t.Fatal(err)
			}
		}
		// The complete run shows how many events came before: those up to the first event of a later step.
		seq, step := uint64(0), p.World.Steps()
		for _, e := range straight {
			if e.Step <= step && !(e.Step == step && e.TimeMicros > p.World.Now()) {
				seq = e.Seq
			}
		}
		var back recording
		p.World.SetSeq(seq)
		p.World.Observe(&back)
		for {
			more, err := p.Next()
			if err != nil {
				t.Fatal(err)
			}
			if !more {
				break
			}
		}
		if len(back) != len(straight)-int(seq) {
			t.Fatalf("back after %d: %d events, want %d", away, len(back), len(straight)-int(seq))
		}
		for i, e := range back {
			if want := straight[int(seq)+i]; !proto.Equal(e, want) {
				t.Fatalf("back after %d: event\n%v\nwant\n%v", away, e, want)
			}
		}
	}
}

func TestInvalidRunIsRefusedWithAReason(t *testing.T) {
	at := func(a *sessionpb.Action, step uint64, micros int64) *sessionpb.Action {
		a.AfterStep, a.AtMicros = step, micros
		return a
	}
	for _, c := range []struct {
		run  *sessionpb.Run
		want string
	}{
		{&sessionpb.Run{}, "the run has no configuration"},
		{&sessionpb.Run{Config: sim.DefaultConfig(), Actions: []*sessionpb.Action{crash(10)}},
			"action 1 of the run: there is no S10: a cluster can have S1 to S9"},
		{&sessionpb.Run{Config: sim.DefaultConfig(), Actions: []*sessionpb.Action{at(crash(1), 5, 5), at(restart(1), 4, 6)}},
			"action 2 of the run is earlier than the one before it"},
		{&sessionpb.Run{Config: sim.DefaultConfig(), ActionsDone: 2, Actions: []*sessionpb.Action{crash(1)}},
			"the run's position is after 2 actions, but it has 1"},
		{&sessionpb.Run{Config: sim.DefaultConfig(), Steps: 3, NowMicros: 1 << 40}, "something is due at "},
	} {
		_, err := sim.Play(c.run)
		if err == nil || len(err.Error()) < len(c.want) || err.Error()[:len(c.want)] != c.want {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
}
