package session

import (
	"embed"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// olderRuns were exported by version 0.1.0-dev, or met a bug of version 0.2.
//
//go:embed testdata
var olderRuns embed.FS

func olderRun(t *testing.T, name string) *sessionpb.Run {
	t.Helper()
	return storedRun(t, "testdata/version-0.1.0/"+name)
}

func storedRun(t *testing.T, file string) *sessionpb.Run {
	t.Helper()
	text, err := olderRuns.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	run := &sessionpb.Run{}
	if err := protojson.Unmarshal(sessionpb.UpgradeRunJSON(text), run); err != nil {
		t.Fatal(err)
	}
	return run
}

// opened is what a viewer gets to see of a run.
type opened struct {
	*viewer
	notices    []string
	migrations []*sessionpb.Migration
}

// open opens a run at its saved position, or at its start, and plays it to the time at which it ended.
func open(t *testing.T, run *sessionpb.Run, atStart bool) *opened {
	t.Helper()
	o := &opened{viewer: newViewer(t)}
	end := run.GetNowMicros()
	if atStart {
		run = proto.Clone(run).(*sessionpb.Run)
		run.Steps, run.NowMicros, run.ActionsDone = 0, 0, 0
	}
	o.id++
	o.send(&sessionpb.Request{Commands: []*sessionpb.Command{
		{Id: o.id, Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: run, RestorePosition: true}}}}}, forever)
	for {
		for _, r := range o.frame.GetReplies() {
			if r.GetCommandId() != 0 && r.GetFailure() != "" {
				t.Fatalf("the run does not open: %s", r.GetFailure())
			} else if m := r.GetMigration(); m != nil {
				o.migrations = append(o.migrations, m)
			} else if r.GetCommandId() == 0 {
				o.notices = append(o.notices, r.GetFailure())
			}
		}
		switch {
		case o.status.GetWork() != nil || o.s.job != nil:
			o.send(&sessionpb.Request{}, forever)
		case !o.status.GetPlaying() && o.status.GetNowMicros() < end:
			o.must(playAt(ppm))
		case o.status.GetNowMicros() < end:
			o.send(&sessionpb.Request{ElapsedMicros: min(end-o.status.GetNowMicros(), 16_667)}, forever)
		default:
			return o
		}
	}
}

func TestEveryStoredRunOpensWithAllItsActionsAndPlaysAsOnTheCommandLine(t *testing.T) {
	files, err := fs.Glob(olderRuns, "testdata/*/*.json")
	if err != nil || len(files) == 0 {
		t.Fatalf("no runs: %v", err)
	}
	for _, file := range files {
		stored := storedRun(t, file)
		o := open(t, stored, false)
		migrated := o.run()
		isAtSameTime := func(a, b *sessionpb.Action) bool { return a.GetAtMicros() == b.GetAtMicros() }
		if !slices.EqualFunc(migrated.GetActions(), stored.GetActions(), isAtSameTime) || migrated.GetNowMicros() != stored.GetNowMicros() {
			t.Errorf("%s has become %v", file, migrated)
		}
		if len(o.migrations) != 1 || len(o.notices) > 0 || migrated.GetConfig().GetRevision() != core.Revision {
			t.Errorf("%s: revision %d, %v, %q", file, migrated.GetConfig().GetRevision(), o.migrations, o.notices)
		}
		checker, hasher := newBoundChecker(), sim.NewHasher()
		player, err := sim.NewPlayer(stored, checker.Checker, hasher)
		for more := true; more && err == nil; {
			checker.world = player.World
			more, err = player.Next()
		}
		if err != nil || hasher.Sum(player.World) != o.hash() {
			t.Errorf("%s has another hash in a Player: %v", file, err)
		}
	}
}

func TestRunsThatMetABugOf02MeetNoneToday(t *testing.T) {
	for _, name := range []string{"tombstone", "chunk", "two-voters"} {
		o := open(t, storedRun(t, "testdata/corrected-bugs/"+name+".json"), false)
		for _, e := range o.events {
			if e.GetViolation() != nil || e.GetOperationEnded().GetResponse().GetHeader().GetError() != nil {
				t.Errorf("%s: %v", name, e)
			}
		}
		check := &sessionpb.Command_CheckRecovery{CheckRecovery: &sessionpb.CheckRecovery{}}
		if result := o.must(&sessionpb.Command{Command: check}).GetRecovery(); !result.GetRecovers() || len(result.GetLagging()) > 0 {
			t.Errorf("%s: %v", name, result)
		}
	}
}

// Another network latency has the same effect as a fix in a later version: the same time has another number of steps.
func TestARunOfAnOlderVersionWhoseStepsDoNotFitPlaysItsActionsAtTheirTimes(t *testing.T) {
	for _, name := range []string{"fig8-d.json", "vote-forgotten.json", "half.json"} {
		for _, latency := range []int64{5_000, 17_000, 31_000, 90_000} {
			run := olderRun(t, name)
			run.Config.Network.LatencyMicros = latency
			var end string
			for _, atStart := range []bool{false, true} {
				o := open(t, run, atStart)
				if o.status.GetNowMicros() != run.GetNowMicros() || o.status.GetActionsAhead() != 0 {
					t.Fatalf("%s: %d of %d µs, %d actions ahead", name, o.status.GetNowMicros(), run.GetNowMicros(), o.status.GetActionsAhead())
				}
				for _, a := range run.GetActions() {
					if crash := a.GetCrashStore(); crash != nil && len(o.migrations[0].GetActions()) == 0 && !o.crashedAt(crash.GetStoreId(), a.GetAtMicros()) {
						t.Errorf("%s with a latency of %d µs: S%d does not crash at %d µs", name, latency, crash.GetStoreId(), a.GetAtMicros())
					}
				}
				if end != "" && o.hash() != end {
					t.Errorf("%s: the run differs between its start and its saved position", name)
				}
				end = o.hash()
				if again := open(t, o.run(), false); again.hash() != end {
					t.Errorf("%s: the run differs when it is shared again", name)
				}
				o.must(seek(uint64(len(o.events) / 2)))
				o.must(seek(0))
			}
		}
	}
}

func TestAMigratedRunStillStandsBeforeTheActionThatItsUserHasGoneBackOver(t *testing.T) {
	w, err := sim.New(sim.DefaultConfig())
	if err != nil {
		t.Fatal(err)
	}
	w.RunUntil(3_000_000)
	for _, otherSteps := range []uint64{0, 7} {
		crash := &sessionpb.Action{AfterStep: w.Steps() + otherSteps, AtMicros: w.Now(),
			Action: &sessionpb.Action_CrashStore{CrashStore: &sessionpb.CrashStore{StoreId: 5}}}
		run := &sessionpb.Run{Config: sim.DefaultConfig(), Actions: []*sessionpb.Action{crash}, Steps: crash.AfterStep, NowMicros: w.Now()}
		run.Config.Revision--
		if o := open(t, run, false); o.crashedAt(5, w.Now()) || o.status.GetActionsAhead() != 1 || o.status.GetNowMicros() != w.Now() {
			t.Errorf("in a session, the run stands at %v", o.status)
		}
		if played, err := sim.Play(run); err != nil || played.Store(5) == nil || played.Now() != w.Now() {
			t.Errorf("a player has crashed S5, or has failed: %v", err)
		}
		run.NowMicros++
		if played, err := sim.Play(run); err != nil || played.Store(5) != nil {
			t.Errorf("a player has left out an action before the run's time, or has failed: %v", err)
		}
	}
}

func (o *opened) crashedAt(storeID uint64, micros int64) bool {
	for _, e := range o.events {
		if e.GetStoreCrashed() != nil && e.GetStoreId() == storeID && e.GetTimeMicros() == micros {
			return true
		}
	}
	return false
}

func TestAnActionThatIsNoLongerPossibleIsSkippedAndNamedOnce(t *testing.T) {
	twice := olderRun(t, "half.json")
	again := proto.Clone(twice.GetActions()[1]).(*sessionpb.Action) // crashes S4
	twice.Actions = append(twice.Actions, again)
	again.AfterStep, again.AtMicros, twice.ActionsDone = twice.GetSteps(), twice.GetNowMicros(), twice.GetActionsDone()+1
	moved := olderRun(t, "late.json") // it releases messages, which now have other numbers
	for _, a := range moved.GetActions() {
		if r := a.GetReleaseMessage(); r != nil {
			r.MessageId += 1_000
		}
	}
	for want, run := range map[string]*sessionpb.Run{"S4 is already down": twice, "message": moved} {
		for _, atStart := range []bool{false, true} {
			o := open(t, run, atStart)
			isNamed := func(a *sessionpb.MigratedAction) bool { return strings.Contains(a.GetFailure(), want) }
			if len(o.migrations) != 1 || !slices.ContainsFunc(o.migrations[0].GetActions(), isNamed) {
				t.Errorf("the report is %v, and should say %q", o.migrations, want)
			}
			again := open(t, o.run(), atStart)
			if len(o.notices)+len(again.notices)+len(again.migrations) > 0 {
				t.Errorf("it is said again: %q, %q, %v", o.notices, again.notices, again.migrations)
			}
			if o.status.GetNowMicros() != run.GetNowMicros() {
				t.Errorf("the run ends at %d µs, not at %d µs", o.status.GetNowMicros(), run.GetNowMicros())
			}
		}
	}
}

// Another latency stands for a revision with other events, and so with other numbers for them.
func TestAllBranchesAreMigrated(t *testing.T) {
	v := newViewer(t)
	passTo := func(micros int64) {
		v.must(&sessionpb.Command{Command: &sessionpb.Command_Step{Step: &sessionpb.Step{Unit: sessionpb.StepUnit_STEP_UNIT_TIME, NowMicros: micros}}})
	}
	crash := func(id uint64) { v.must(act(sim.NewAction(&sessionpb.CrashStore{StoreId: id}))) }
	passTo(3_000_000)
	crash(1)
	passTo(4_000_000)
	fork := v.status.GetSeq()
	passTo(5_000_000)
	crash(2)
	passTo(7_000_000)
	v.must(seek(fork))
	crash(3)
	passTo(6_000_000)

	run, list := proto.CloneOf(v.run()), proto.CloneOf(v.s.branchList())
	for _, stored := range []*sessionpb.Run{run, list.Branches[0].Run, list.Branches[1].Run} {
		stored.Config.Revision, stored.Config.Network.LatencyMicros = core.Revision-1, 7_000
		stored.Actions[0].Action = sim.NewAction(&sessionpb.RestartStore{StoreId: 1}).Action // S1 is up.
	}
	o := newViewer(t)
	o.send(&sessionpb.Request{Commands: []*sessionpb.Command{
		{Id: 99, Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: run, Branches: list, RestorePosition: true}}}}}, forever)
	reported := o.frame.GetReplies()[0].GetMigration().GetActions()
	if len(reported) != 1 || reported[0].GetBranchId() != 1 || reported[0].GetNumber() != 1 {
		t.Errorf("the action that both branches share is reported as %v", reported)
	}
	if o.status.GetBranchId() != 2 || o.status.GetNowMicros() != 6_000_000 {
		t.Fatalf("the run is at %v", o.status)
	}
	for id, crashed := range []uint64{2, 3} {
		o.must(&sessionpb.Command{Command: &sessionpb.Command_SwitchBranch{SwitchBranch: &sessionpb.SwitchBranch{BranchId: uint32(id + 1)}}})
		if o.s.world.Store(crashed) != nil || o.s.world.Store(5-crashed) == nil || o.status.GetNowMicros() < 5_500_000 {
			t.Errorf("branch %d ends at %v, and should have crashed only S%d", id+1, o.status, crashed)
		}
		// The viewer keeps the events that the branches share, so they must be the same in both.
		alone := open(t, o.run(), false)
		isSame := func(a, b *sessionpb.Event) bool { return proto.Equal(a, b) }
		if shared := o.s.branches[1].forkSeq; shared < 100 || !slices.EqualFunc(o.events[:shared], alone.events[:shared], isSame) {
			t.Errorf("branch %d does not have the first %d events", id+1, shared)
		}
	}
}

func TestAnActionSavesWhichMessageItWasFor(t *testing.T) {
	v := newViewer(t)
	v.must(&sessionpb.Command{Command: &sessionpb.Command_Step{Step: &sessionpb.Step{Unit: sessionpb.StepUnit_STEP_UNIT_MESSAGE}}})
	m := v.s.world.Keyframe().GetMessages()[0]
	v.must(act(sim.NewAction(&sessionpb.HoldMessage{MessageId: m.GetId()})))
	saved := v.run().GetActions()[0].GetMessage()
	if saved.GetType() != m.GetType() || saved.GetToStore() != m.GetToStore() || saved.GetSentMicros() != m.GetSentMicros() {
		t.Errorf("the action has saved %v for %v", saved, m)
	}
}
