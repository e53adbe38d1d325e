package session

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

func setWatches(watches ...*sessionpb.Watch) *sessionpb.Command {
	return &sessionpb.Command{Command: &sessionpb.Command_SetWatches{SetWatches: &sessionpb.SetWatches{Watches: watches}}}
}

func until(condition string) *sessionpb.Command {
	return setWatches(&sessionpb.Watch{Id: 1, Condition: condition, Pause: true, MicrosMax: 20_000_000})
}

func play(p *sessionpb.Play) *sessionpb.Command {
	return &sessionpb.Command{Command: &sessionpb.Command_Play{Play: p}}
}

func playInstantly() *sessionpb.Command {
	return play(&sessionpb.Play{Pace: sessionpb.Pace_PACE_INSTANT})
}

// isolate cuts one of five stores off from the others.
func isolate(id uint64) *sessionpb.Command {
	groups := []*sessionpb.PartitionGroup{{StoreIds: []uint64{id}}, {}}
	for other := uint64(1); other <= 5; other++ {
		if other != id {
			groups[1].StoreIds = append(groups[1].StoreIds, other)
		}
	}
	return act(&sessionpb.Action{Action: &sessionpb.Action_Partition{Partition: &sessionpb.Partition{
		Kind: sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, Groups: groups}}})
}

// met returns what the last frame says about watches.
func (v *viewer) met() []*sessionpb.WatchMet { return v.frame.GetWatchesMet() }

// playedUntil plays a run with two leaders, and stops at each condition in turn.
func playedUntil(t *testing.T, p *sessionpb.Play, frameMicros int64, more func() func() bool) (positions []*sessionpb.Run, hash string) {
	t.Helper()
	v := newViewer(t)
	config := sim.DefaultConfig()
	config.Seed = firstSeed
	v.must(&sessionpb.Command{Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: &sessionpb.Run{Config: config}}}})
	for _, condition := range []string{
		"a store leads for 0.31 s", "entry 2 is on three disks", "the client is answered", "two stores lead", "123.457 ms pass", "a store steps down",
	} {
		switch condition {
		case "entry 2 is on three disks":
			v.must(put(0, "city", "Kyoto"))
		case "two stores lead":
			v.must(isolate(v.s.world.Leader()))
		}
		v.must(until(condition))
		for v.try(play(p)); v.status.GetPlaying(); {
			v.send(&sessionpb.Request{ElapsedMicros: frameMicros}, more())
		}
		if met := v.met(); len(met) != 1 || met[0].GetSeq() != v.status.GetSeq() || met[0].GetExpired() {
			t.Fatalf("at event %d, %q is %v", v.status.GetSeq(), condition, met)
		}
		position := v.run()
		position.ActionsDone = uint32(v.status.GetSeq()) // The viewer's position counts, too.
		positions = append(positions, position)
	}
	return positions, v.hash()
}

func TestPlaybackStopsJustAfterAnEventAtAnyPace(t *testing.T) {
	for _, pace := range []sessionpb.Pace{sessionpb.Pace_PACE_STORY, sessionpb.Pace_PACE_FIXED, sessionpb.Pace_PACE_INSTANT} {
		v := newViewer(t)
		v.must(&sessionpb.Command{Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: &sessionpb.Run{Config: sim.DefaultConfig()}}}})
		var furthest uint64
		for _, seq := range []uint64{150, 151, 152, 153, 153, 20, 400} {
			p := &sessionpb.Play{Pace: pace, SpeedPpm: speedMax, FlightMicros: flightMicrosMin, UntilSeq: seq}
			for v.must(play(p)); v.status.GetPlaying(); {
				v.send(&sessionpb.Request{ElapsedMicros: elapsedMicrosMax}, func() bool { return true })
			}
			if furthest = max(furthest, seq); v.status.GetSeq() != furthest {
				t.Fatalf("%v until event %d has stopped at %d, want %d", pace, seq, v.status.GetSeq(), furthest)
			}
		}
	}
}

func TestPlaybackStopsWhereAConditionIsMetAtAnyPace(t *testing.T) {
	always := func() func() bool { return forever }
	want, wantHash := playedUntil(t, &sessionpb.Play{Pace: sessionpb.Pace_PACE_INSTANT}, 0, always)
	oneStep := func() func() bool { return func() bool { return false } }
	for name, other := range map[string]struct {
		play        *sessionpb.Play
		frameMicros int64
		more        func() func() bool
	}{
		"story":                  {&sessionpb.Play{Pace: sessionpb.Pace_PACE_STORY, FlightMicros: 50_000}, 16_667, always},
		"fixed":                  {&sessionpb.Play{Pace: sessionpb.Pace_PACE_FIXED, SpeedPpm: ppm}, 7_001, always},
		"a hundred times faster": {&sessionpb.Play{Pace: sessionpb.Pace_PACE_FIXED, SpeedPpm: speedMax}, 100_000, always},
		"one step a frame":       {&sessionpb.Play{Pace: sessionpb.Pace_PACE_FIXED, SpeedPpm: speedMax}, 100_000, oneStep},
		"instant, in pieces":     {&sessionpb.Play{Pace: sessionpb.Pace_PACE_INSTANT}, 0, oneStep},
	} {
		got, hash := playedUntil(t, other.play, other.frameMicros, other.more)
		if !slices.EqualFunc(got, want, func(a, b *sessionpb.Run) bool { return proto.Equal(a, b) }) || hash != wantHash {
			t.Errorf("%s: it stops at\n%v\nwant\n%v", name, got, want)
		}
	}
}

func TestTimeAloneEndsAWatchToTheMicrosecond(t *testing.T) {
	v := newViewer(t)
	for _, c := range []struct {
		condition string
		micros    int64
	}{
		{"123.457 ms pass", 123_457}, {"all stores are up for 0.3 s", 300_000}, {"20 ms pass then S1 is up for 1 ms", 21_000},
		{"not (0.5 s pass) for 0.1 s", 100_000}, {"1 minute passes or 2 s pass and 1 s passes", 2_000_000},
	} {
		before := v.status.GetNowMicros()
		v.must(until(c.condition))
		v.must(playInstantly())
		if got := v.status.GetNowMicros() - before; got != c.micros {
			t.Errorf("%q is met after %d µs", c.condition, got)
		}
	}
}

func TestAStepToATimeEndsAWatchThatIsMetThen(t *testing.T) {
	v := newViewer(t)
	v.must(setWatches(&sessionpb.Watch{Id: 1, Condition: "123.457 ms pass"}))
	start := v.status.GetNowMicros()
	for i, micros := range []int64{123_456, 123_457} {
		to := &sessionpb.Step{Unit: sessionpb.StepUnit_STEP_UNIT_TIME, NowMicros: start + micros}
		v.must(&sessionpb.Command{Command: &sessionpb.Command_Step{Step: to}})
		if len(v.met()) != i {
			t.Fatalf("after %d µs, the step ends %v", micros, v.met())
		}
	}
}

func TestStepsReportWatchesAndEndWhereOnePauses(t *testing.T) {
	v := newViewer(t)
	v.must(setWatches(
		&sessionpb.Watch{Id: 1, Condition: "S1 asks for votes or S2 asks for votes"}, &sessionpb.Watch{Id: 2, Condition: "event 40 happens", Pause: true}))
	v.must(step(sessionpb.StepUnit_STEP_UNIT_TICK, 1))
	for v.status.GetSeq() < 39 {
		v.must(step(sessionpb.StepUnit_STEP_UNIT_EVENT, 0))
		if len(v.met()) > 0 {
			t.Fatalf("event %d ends %v", v.status.GetSeq(), v.met())
		}
	}
	v.must(step(sessionpb.StepUnit_STEP_UNIT_INTERESTING, 0))
	if len(v.met()) != 1 || v.met()[0].GetId() != 2 || v.status.GetSeq() != 40 {
		t.Fatalf("the step ends at event %d with %v", v.status.GetSeq(), v.met())
	}
}

func TestConditionThatIsTrueAlreadyIsMetAtOnce(t *testing.T) {
	v := newViewer(t)
	v.elect()
	seq := v.status.GetSeq()
	v.must(until("a store leads"))
	if len(v.met()) != 1 || v.met()[0].GetSeq() != seq {
		t.Fatalf("met: %v", v.met())
	}
	// The play that belongs to it has nothing to do, but the next one does.
	v.must(playAt(ppm))
	if v.status.GetPlaying() {
		t.Error("it plays on")
	}
	v.must(playAt(ppm))
	if !v.status.GetPlaying() {
		t.Error("it does not play")
	}
	v.must(until("a store leads"))
	if v.status.GetPlaying() {
		t.Error("it does not pause")
	}
	v.must(setWatches(&sessionpb.Watch{Id: 3, Condition: "no store leads", Pause: true, Again: true}))
	v.must(crash(v.s.world.Leader()))
	if len(v.met()) != 1 || v.met()[0].GetId() != 3 {
		t.Errorf("after the crash, %v", v.met())
	}
}

func TestWatchFromAnEarlierEventSeesWhatHappenedSince(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	before := v.status.GetSeq()
	v.must(crash(leader))
	v.must(playAt(ppm))
	v.play(3_000_000)
	watch := &sessionpb.Watch{Id: 1, Condition: "a leader has crashed then a store leads", AfterSeq: before}
	v.must(setWatches(watch))
	if len(v.met()) != 1 || v.met()[0].GetSeq() <= before || v.met()[0].GetSeq() >= v.status.GetSeq() {
		t.Fatalf("met: %v", v.met())
	}
	metAt := v.met()[0].GetSeq()
	// Going back to before it makes the watch wait again, and the same moment ends it.
	v.must(seek(before - 1))
	v.must(setWatches(watch, &sessionpb.Watch{Id: 2, Condition: "a leader has crashed", AfterSeq: before + 1}))
	v.must(seek(metAt - 1))
	if len(v.met()) != 0 {
		t.Fatalf("met: %v", v.met())
	}
	v.must(step(sessionpb.StepUnit_STEP_UNIT_EVENT, 0))
	if len(v.met()) != 1 || v.met()[0].GetSeq() != metAt {
		t.Fatalf("at event %d, %v", metAt, v.met())
	}
}

func TestWatchesEndWithTheirTimeAndWithTheRun(t *testing.T) {
	v := newViewer(t)
	v.must(setWatches(&sessionpb.Watch{Id: 5, Condition: "S1 leads and S2 leads", Pause: true, MicrosMax: 1_234_567}))
	v.must(playInstantly())
	if met := v.met(); len(met) != 1 || !met[0].GetExpired() || v.status.GetNowMicros() != 1_234_567 || v.status.GetPlaying() {
		t.Fatalf("at %d µs, %v", v.status.GetNowMicros(), met)
	}
	for _, c := range []*sessionpb.Command{
		setWatches(), {Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{}}},
	} {
		v.must(until("a store leads"))
		v.must(c)
		if r := v.try(playInstantly()); !strings.Contains(r.GetFailure(), "needs a condition") {
			t.Errorf("after %v: %q", c, r.GetFailure())
		}
	}
	if r := v.try(until("two stores leed")); r.GetFailure() != `there is no condition "two stores leed". Did you mean "two stores lead"?` {
		t.Errorf("failure is %q", r.GetFailure())
	}
}

func TestPauseInterruptsInstantPlayback(t *testing.T) {
	v := newViewer(t)
	v.must(until("no store is up"))
	instantly, pause := playInstantly(), &sessionpb.Command{Id: 901, Command: &sessionpb.Command_Pause{Pause: &sessionpb.Pause{}}}
	instantly.Id = 900
	v.send(&sessionpb.Request{Commands: []*sessionpb.Command{instantly}}, func() bool { return false })
	if !v.status.GetPlaying() {
		t.Fatal("it does not play")
	}
	v.send(&sessionpb.Request{Commands: []*sessionpb.Command{pause}}, forever)
	if r := v.frame.GetReplies(); len(r) != 2 || r[0].GetFailure() == "" || r[1].GetFailure() != "" || v.status.GetPlaying() {
		t.Errorf("replies: %v", r)
	}
}

func TestSeekLetsTimePassAndEndsTheFuture(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	v.must(until("12.345 ms pass"))
	v.must(playInstantly())
	at, now := v.status.GetSeq(), v.status.GetNowMicros()
	v.must(crash(leader))
	v.must(playAt(ppm))
	v.play(500_000)
	back := func(future sessionpb.Future) {
		v.must(&sessionpb.Command{Command: &sessionpb.Command_Seek{Seek: &sessionpb.Seek{Seq: at, NowMicros: now, Future: future}}})
		if v.status.GetSeq() != at || v.status.GetNowMicros() != now {
			t.Errorf("it is at event %d and %d µs, want %d and %d", v.status.GetSeq(), v.status.GetNowMicros(), at, now)
		}
	}
	back(sessionpb.Future_FUTURE_KEEP)
	if v.status.GetActionsAhead() != 1 || v.status.GetBranchId() != 1 {
		t.Errorf("kept: %v", v.status)
	}
	back(sessionpb.Future_FUTURE_BRANCH)
	if v.status.GetActionsAhead() != 0 || v.status.GetBranchId() != 2 {
		t.Errorf("on a new branch: %v", v.status)
	}
	v.must(&sessionpb.Command{Command: &sessionpb.Command_SwitchBranch{SwitchBranch: &sessionpb.SwitchBranch{BranchId: 1}}})
	back(sessionpb.Future_FUTURE_DISCARD)
	if v.status.GetActions() != 0 || v.status.GetBranchId() != 1 || v.status.GetHeadSeq() > at+20 {
		t.Errorf("discarded: %v", v.status)
	}
	v.must(put(leader, "city", "Oslo"))
	if v.status.GetBranchId() != 1 || len(v.s.branches) != 2 {
		t.Errorf("the action begins branch %d", v.status.GetBranchId())
	}
}
