package find

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core"
	findpb "raftplay/core/pb/findpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/session"
	"raftplay/core/sim"
	"raftplay/internal/testing/skip"
)

// runsMax is about what a browser tries in half a minute.
const runsMax = 4_000

func searchFor(t *testing.T, run *sessionpb.Run, text string, seed uint64, runsMax int) *findpb.Find {
	t.Helper()
	goal, err := ParseGoal(text)
	if err != nil {
		t.Fatal(err)
	}
	found, _, err := Search(run, goal, seed, func(p Progress) bool { return p.IsShrinking() || p.Runs < runsMax })
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// mustFind also replays the find as the page does.
func mustFind(t *testing.T, run *sessionpb.Run, text string) *findpb.Find {
	t.Helper()
	found := searchFor(t, run, text, 1, runsMax)
	if found == nil || found.Unfinished {
		t.Fatalf("%q is not found", text)
	}
	seq, micros := whenMet(t, found, found.Run.Actions, text)
	if seq != found.Seq || micros != found.Run.NowMicros {
		t.Fatalf("%q is said to hold at event %d and %d µs, but does at %d and %d", text, found.Seq, found.Run.NowMicros, seq, micros)
	}
	return found
}

// whenMet lets a session wait for a condition, from the start of a find to its end. seq is 0 if it is not met.
func whenMet(t *testing.T, found *findpb.Find, actions []*sessionpb.Action, text string) (seq uint64, micros int64) {
	t.Helper()
	run := &sessionpb.Run{
		Config: found.Run.Config, Actions: actions, Steps: found.StartSteps, NowMicros: found.StartMicros,
		ActionsDone: uint32(len(found.Run.Actions) - len(found.Commands)),
	}
	watch := &sessionpb.Watch{Condition: text, Pause: true, MicrosMax: found.Run.NowMicros - found.StartMicros + 1}
	request := &sessionpb.Request{Commands: []*sessionpb.Command{
		{Id: 1, Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: run, RestorePosition: true}}},
		{Id: 2, Command: &sessionpb.Command_SetWatches{SetWatches: &sessionpb.SetWatches{Watches: []*sessionpb.Watch{watch}}}},
		{Id: 3, Command: &sessionpb.Command_Play{Play: &sessionpb.Play{Pace: sessionpb.Pace_PACE_INSTANT}}},
	}}
	s := session.New(core.Version)
	for {
		frame := s.Handle(request, func() bool { return true })
		request = &sessionpb.Request{}
		for _, reply := range frame.Replies {
			if reply.Failure != "" && reply.CommandId > 0 {
				t.Fatal(reply.Failure)
			}
		}
		for _, met := range frame.WatchesMet {
			if met.Expired {
				return 0, 0
			}
			return met.Seq, frame.Status.NowMicros
		}
	}
}

func newRun(changes ...func(*sessionpb.Config)) *sessionpb.Run {
	cfg := sim.DefaultConfig()
	for _, change := range changes {
		change(cfg)
	}
	return &sessionpb.Run{Config: cfg, ByTime: true}
}

func asInThePaper(cfg *sessionpb.Config) { sim.FollowThePaper(cfg.Raft) }

func at(micros int64, body proto.Message) *sessionpb.Action {
	action := sim.NewAction(body)
	action.ByTime, action.AtMicros = true, micros
	return action
}

// usedRun stands at 6 s, with a store that is down and a slow link. One action is still to come.
func usedRun() *sessionpb.Run {
	run := newRun()
	slow := &sessionpb.Link{FromStore: 1, ToStore: 2, Network: &sessionpb.Network{LatencyMicros: 70_000}}
	run.NowMicros = 6_000_000
	run.Actions = []*sessionpb.Action{
		at(3_000_000, &sessionpb.Propose{Request: sim.NewCommand(sim.Put([]byte("a"), []byte("1"))), Retry: true}),
		at(4_000_000, &sessionpb.SetLinks{Links: []*sessionpb.Link{slow}}),
		at(5_000_000, &sessionpb.CrashStore{StoreId: 4}),
		at(7_000_000, &sessionpb.CrashStore{StoreId: 5}),
	}
	return run
}

func TestAFindMeetsItsConditionAndNeedsEachOfItsActions(t *testing.T) {
	for _, text := range []string{
		"three stores lead",
		"S4 leads",
		"S2 leads then S3 leads",
		"no store leads for 10 s",
		"S2 is down and S3 is paused",
		`"the fruit" = "red apple" on S3`,
		"the answer is outdated",
		"S7 is a learner",
		"S2 takes a snapshot",
		"a term ended without a leader",
		"4 s pass",
	} {
		t.Run(text, func(t *testing.T) {
			t.Parallel()
			start := usedRun()
			found := mustFind(t, start, text)
			const done = 3
			isSame := func(a, b *sessionpb.Action) bool { return proto.Equal(a, b) }
			if !slices.EqualFunc(found.Run.Actions[:done], start.Actions[:done], isSame) || len(found.Run.Actions) != done+len(found.Commands) {
				t.Errorf("the past of the run has changed: %v", found.Run.Actions)
			}
			for i, command := range found.Commands {
				others := proto.CloneOf(found.Run).Actions
				for _, a := range others[done:] {
					a.ByTime = true
				}
				if seq, _ := whenMet(t, found, slices.Delete(others, done+i, done+i+1), text); seq != 0 {
					t.Errorf("%q can be left out", command.Line)
				}
			}
		})
	}
}

func TestWhatIsTrueAlreadyNeedsNoActionAndNoTime(t *testing.T) {
	found := mustFind(t, usedRun(), "S4 is down")
	if len(found.Commands) > 0 || found.Seq != found.StartSeq || found.Run.NowMicros != 6_000_000 {
		t.Errorf("the find is %v", found)
	}
}

func TestFigure8IsFound(t *testing.T) {
	t.Parallel()
	mustFind(t, newRun(asInThePaper), "an entry was on three disks and is now on none and five stores are voters")
}

func TestTheSameSeedGivesTheSameFind(t *testing.T) {
	const text = "two stores have replaced an entry"
	first, again, other := searchFor(t, usedRun(), text, 7, runsMax), searchFor(t, usedRun(), text, 7, runsMax), searchFor(t, usedRun(), text, 8, runsMax)
	if first == nil || !proto.Equal(first, again) || proto.Equal(first, other) {
		t.Errorf("seed 7 gives %v and %v, and seed 8 gives %v", first.GetCommands(), again.GetCommands(), other.GetCommands())
	}
}

func TestASearchThatIsStoppedWhileItShrinksKeepsItsFind(t *testing.T) {
	const text = "three stores lead"
	goal, _ := ParseGoal(text)
	found, _, err := Search(usedRun(), goal, 1, func(p Progress) bool { return !p.IsShrinking() })
	if err != nil || !found.GetUnfinished() {
		t.Fatalf("%v, %v", found, err)
	}
	if seq, _ := whenMet(t, found, found.Run.Actions, text); seq != found.Seq {
		t.Errorf("it is met at event %d, not %d", seq, found.Seq)
	}
}

func TestUnusualRunsCanBeContinued(t *testing.T) {
	allDown := newRun(func(cfg *sessionpb.Config) { cfg.Stores = 2 })
	allDown.Actions = []*sessionpb.Action{at(0, &sessionpb.CrashStore{StoreId: 1}), at(0, &sessionpb.CrashStore{StoreId: 2})}
	for name, run := range map[string]*sessionpb.Run{
		"all stores are down": allDown,
		"one store":           newRun(func(cfg *sessionpb.Config) { cfg.Stores = 1 }),
		"nine stores":         newRun(func(cfg *sessionpb.Config) { cfg.Stores, cfg.Members = 9, 2 }),
		"no delays": newRun(func(cfg *sessionpb.Config) {
			cfg.Network, cfg.Disk = &sessionpb.Network{LatencyMicros: 100}, &sessionpb.Disk{}
			cfg.Raft.BaseTickMicros = 1_000
		}),
		"a load": newRun(func(cfg *sessionpb.Config) {
			cfg.Workloads = []*sessionpb.Workload{{
				Kind: sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS, Clients: 1, Objects: 1, ThinkMicros: 500_000, TimeoutMicros: 1_000_000, AttemptsMax: 3,
			}}
		}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mustFind(t, run, "a leader has crashed then S2 leads")
		})
	}
}

func TestWithIntactRulesNothingFailsAndNoAnswerIsWrong(t *testing.T) {
	skip.Long(t)
	for name, run := range map[string]*sessionpb.Run{
		"default":      newRun(),
		"paper":        newRun(asInThePaper),
		"three stores": newRun(func(cfg *sessionpb.Config) { cfg.Stores = 3 }),
		"a used run":   usedRun(),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const runs = 1_000
			found, progress, err := Search(run, Harm(), 1, func(p Progress) bool { return p.IsShrinking() || p.Runs < runs })
			if found != nil || err != nil || progress.Runs != runs {
				t.Errorf("after %d runs: %v, %v %s %v", progress.Runs, err, found.GetViolation(), found.GetWrongAnswer(), found.GetCommands())
			}
		})
	}
}

func TestEachRuleChangeThatHarmsSafetyMakesACheckFail(t *testing.T) {
	skip.Long(t)
	harmful := 0
	for number, name := range sessionpb.Bug_name {
		bug := sessionpb.Bug(number)
		plant := func(cfg *sessionpb.Config) { cfg.Bugs = []sessionpb.Bug{bug} }
		if !sim.IsRuleChange(bug) || len(sim.ViolatedAssumptions(newRun(plant).Config, nil)) == 0 {
			continue
		}
		harmful++
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, run := range []*sessionpb.Run{newRun(plant), newRun(plant, asInThePaper)} {
				if mustFind(t, run, "a check fails").Violation == nil {
					t.Error("the find names no violation")
				}
			}
		})
	}
	if harmful != 7 {
		t.Errorf("%d changes harm safety, but docs/rules.md has seven", harmful)
	}
}

func TestStoresThatCannotExistAreRefused(t *testing.T) {
	for text, want := range map[string]string{
		"S10 leads":             "there can be no store S10",
		"S1 follows s0":         "there can be no store S0",
		"S12's term is 3":       "there can be no store S12",
		"12 stores are up":      "there cannot be 12 stores",
		"three stores are here": "there is no condition",
	} {
		if _, err := ParseGoal(text); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%q gives %v", text, err)
		}
	}
}
