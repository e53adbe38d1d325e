package sim_test

import (
	"math"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

const (
	hour = 3_600_000_000
	year = 8_760 * hour
)

// runWith returns a run of the default configuration after a change.
func runWith(change func(r *sessionpb.Run)) *sessionpb.Run {
	r := &sessionpb.Run{Config: sim.DefaultConfig()}
	change(r)
	return r
}

func clients(n uint32, thinkMicros int64) []*sessionpb.Workload {
	return []*sessionpb.Workload{{
		Kind: sessionpb.WorkloadKind_WORKLOAD_KIND_BANK, Clients: n, Objects: 3, ThinkMicros: thinkMicros, TimeoutMicros: 1_000_000, AttemptsMax: 10}}
}

func atTime(micros int64, a *sessionpb.Action) []*sessionpb.Action {
	a.AtMicros, a.ByTime = micros, true
	return []*sessionpb.Action{a}
}

func TestRunThatAsksForTooMuchIsRefusedBeforeItBegins(t *testing.T) {
	type run = sessionpb.Run
	const hours, steps = "at most 1,000 hours", "at most 2,000,000,000 steps"
	for name, c := range map[string]struct {
		change func(*run)
		want   string
	}{
		"a year":                  {func(r *run) { r.ByTime, r.NowMicros = true, year }, "asks for 8760 hours, but a run can last " + hours},
		"a microsecond too much":  {func(r *run) { r.ByTime, r.NowMicros = true, 1000*hour+1 }, hours},
		"a year in too few steps": {func(r *run) { r.Steps, r.NowMicros = 1_000_000_000, year }, hours},
		"a year in enough steps":  {func(r *run) { r.Steps, r.NowMicros = 2_400_000_000, year }, steps},
		"the largest time":        {func(r *run) { r.NowMicros = math.MaxInt64 }, hours},
		"a negative time":         {func(r *run) { r.NowMicros = -1_000 }, "not -1 ms"},
		"10^15 steps":             {func(r *run) { r.Steps = 1e15 }, steps},
		"the most steps":          {func(r *run) { r.Steps = math.MaxUint64 }, steps},
		"an action in a year":     {func(r *run) { r.Actions = atTime(year, crash(1)) }, hours},
		"the latest action":       {func(r *run) { r.Actions = atTime(math.MaxInt64, crash(1)) }, hours},
		"an action after 10^15 steps": {func(r *run) {
			r.Actions = []*sessionpb.Action{crash(1)}
			r.Actions[0].AfterStep = 1e15
		}, steps},
		"short ticks": {func(r *run) { r.NowMicros, r.Config.Raft.BaseTickMicros = 1000*hour, 1_000 }, steps},
		"a fast clock": {func(r *run) {
			r.NowMicros, r.Config.Raft.BaseTickMicros = 1000*hour, 10_000
			r.Config.Clocks = []*sessionpb.StoreClock{{StoreId: 1, Clock: &sessionpb.Clock{RatePpm: 10_000_000}}}
		}, steps},
		"busy clients": {func(r *run) { r.ByTime, r.NowMicros, r.Config.Workloads = true, 1000*hour, clients(64, 1_000) }, steps},
		"busy clients later": {func(r *run) {
			r.ByTime, r.NowMicros, r.Actions = true, 1000*hour, atTime(hour, sim.NewAction(&sessionpb.SetWorkloads{Workloads: clients(64, 1_000)}))
		}, steps},
		"the most actions done": {func(r *run) { r.ActionsDone = math.MaxUint32 }, "but it has 0"},
	} {
		if err := sim.ValidateRun(runWith(c.change)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestTheLargestRunOfTheCommandLineIsWithinTheLimits(t *testing.T) {
	if err := sim.ValidateRun(runWith(func(r *sessionpb.Run) {
		r.ByTime, r.NowMicros, r.Config.Stores, r.Config.Workloads = true, 1000*hour, 9, clients(64, 100_000)
	})); err != nil {
		t.Error(err)
	}
}

func TestRunWhosePositionDoesNotFitEndsSoon(t *testing.T) {
	for want, change := range map[string]func(*sessionpb.Run){
		"do not fit into its time": func(r *sessionpb.Run) { r.Steps, r.NowMicros = 1_000_000_000, 1_000_000 },
		"does not go back":         func(r *sessionpb.Run) { r.Actions, r.ActionsDone = atTime(999*hour, crash(1)), 1 },
		// No store ticks for certain.
		"at most 1,000 hours": func(r *sessionpb.Run) {
			r.Config.Stores, r.Actions, r.ActionsDone, r.Steps, r.NowMicros = 1, []*sessionpb.Action{crash(1), restart(1)}, 2, 100, year
		},
	} {
		for _, isMigrated := range []bool{false, true} {
			run := runWith(change)
			if isMigrated {
				run.Config.Revision--
			}
			p, err := sim.NewPlayer(run)
			if err != nil {
				t.Fatal(err)
			}
			for more := true; more && p.World.Steps() < 1_000; {
				more, err = p.Next()
			}
			// In a migrated run, only the time counts.
			if p.World.Steps() == 1_000 || !isMigrated && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("after %d steps: %v, want %q", p.World.Steps(), err, want)
			}
		}
	}
}

func TestRunThatWasPlayedPastTheLimitStillOpens(t *testing.T) {
	slow := func(r *sessionpb.Run) {
		r.Config.Stores, r.Config.Raft.BaseTickMicros = 1, 10_000_000
		r.Config.Clocks = []*sessionpb.StoreClock{{StoreId: 1, Clock: &sessionpb.Clock{RatePpm: 10_000, TickJitterMicros: 10_000_000}}}
	}
	for name, c := range map[string]struct {
		change func(*sessionpb.Run)
		action *sessionpb.Action
	}{
		"slow ticks": {slow, sim.NewAction(&sessionpb.TimeOutStore{StoreId: 1})},
		"down":       {func(r *sessionpb.Run) { r.Config.Stores = 1 }, crash(1)},
		"paused":     {func(r *sessionpb.Run) { r.Config.Stores = 1 }, sim.NewAction(&sessionpb.PauseStore{StoreId: 1})},
	} {
		run := runWith(c.change)
		w, err := sim.New(run.Config)
		if err != nil {
			t.Fatal(err)
		}
		w.RunUntil(5_000_000)
		c.action.AfterStep, c.action.AtMicros = w.Steps(), w.Now()
		act(t, w, c.action)
		run.Actions, run.ActionsDone = []*sessionpb.Action{c.action}, 1
		w.RunUntil(1_500 * hour)
		run.Steps, run.NowMicros = w.Steps(), w.Now()
		if again, err := sim.Play(run); err != nil || again.Steps() != w.Steps() || again.Now() != w.Now() {
			t.Errorf("%s: %v", name, err)
		}
		run.Config.Revision--
		if again, err := sim.Play(run); err != nil || again.Now() != w.Now() {
			t.Errorf("%s, migrated: %v", name, err)
		}
	}
}
