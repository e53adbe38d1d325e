package session

import (
	"embed"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

//go:embed testdata/corrected-bugs
var correctedBugRuns embed.FS

func correctedBugRun(t *testing.T, name string) *sessionpb.Run {
	t.Helper()
	text, err := correctedBugRuns.ReadFile("testdata/corrected-bugs/" + name + ".json")
	if err != nil {
		t.Fatal(err)
	}
	run := &sessionpb.Run{}
	if err := protojson.Unmarshal(text, run); err != nil {
		t.Fatal(err)
	}
	return run
}

func restore(run *sessionpb.Run, latestRevision bool) *sessionpb.Command {
	reset := &sessionpb.Reset{Run: run, RestorePosition: true, LatestRevision: latestRevision}
	return &sessionpb.Command{Command: &sessionpb.Command_Reset_{Reset_: reset}}
}

// correctedBug returns what the status or, failing that, the search says.
func (v *viewer) correctedBug() string {
	if known := v.status.GetCorrectedBug(); known != "" {
		return known
	}
	find := &sessionpb.Command_FindCorrectedBug{FindCorrectedBug: &sessionpb.FindCorrectedBug{}}
	return v.must(&sessionpb.Command{Command: find}).GetCorrectedBug()
}

// failures counts violations, and users' commands that have failed or have found no value.
func (v *viewer) failures() (violations, commands int) {
	for _, e := range v.events {
		response := e.GetOperationEnded().GetResponse()
		if e.GetViolation() != nil {
			violations++
		}
		if response.GetHeader().GetError() != nil {
			commands++
		}
		for _, r := range response.GetResponses() {
			if r.GetGet() != nil && len(r.GetGet().GetValue()) == 0 {
				commands++
			}
		}
	}
	return violations, commands
}

// The hashes are those that the release d9813ce9 prints.
func TestARunOf02KeepsItsBugAndItsHashUntilItIsRepeatedWithTheLatestRevision(t *testing.T) {
	for _, c := range []struct{ name, harm, hash string }{
		{"tombstone", "S6 deletes its replica", "efae8353623e0efcf0cef425640e2c358227a01cb6e2263e6eb168c910582928"},
		{"chunk", "S5 has installed a snapshot", "b9a089823c199e5ed7607a6d4f3079979d54f191ae831632ddc89da8a0650f26"},
		{"two-voters", "region 1 stays without a leader", "3de9d716b5e87c86fd1a2f50ce75248c42cd6c5d4e75a202f555d46213ea0abf"},
	} {
		t.Run(c.name, func(t *testing.T) {
			old := newViewer(t)
			old.must(restore(correctedBugRun(t, c.name), false))
			violations, commands := old.failures()
			if harm := old.correctedBug(); !strings.HasPrefix(harm, c.harm) || violations != 0 || commands != 1 {
				t.Errorf("0.2: %q; %d violations among the events, %d commands have failed", harm, violations, commands)
			}
			if hash := old.hash(); hash != c.hash {
				t.Errorf("the hash is %s, want %s", hash, c.hash)
			}

			latest := newViewer(t)
			latest.must(restore(old.run(), true))
			violations, commands = latest.failures()
			if harm := latest.correctedBug(); harm != "" || violations+commands > 0 {
				t.Errorf("latest: %q; %d violations, %d commands have failed", harm, violations, commands)
			}
			shared := latest.run()
			if _, err := sim.Play(shared); err != nil || shared.GetConfig().GetRevision() != core.LatestRevision {
				t.Errorf("it is shared with revision %d: %v", shared.GetConfig().GetRevision(), err)
			}
		})
	}
}

func TestAnUnhashedViolationIsShownFromItsEventOn(t *testing.T) {
	v := newViewer(t)
	v.must(restore(correctedBugRun(t, "chunk"), false))
	seq := v.status.GetUnhashedViolations()[0].GetSeq()
	for _, at := range []uint64{seq - 1, seq, 10, seq + 500, seq + 200} {
		v.must(seek(at))
		if shown := v.status.GetUnhashedViolations(); len(shown) > 1 || (len(shown) == 1) != (at >= seq) {
			t.Errorf("at event %d: %v", at, shown)
		}
	}
}

func TestFaultsAndPlantedBugsAreNoCorrectedBugs(t *testing.T) {
	down := correctedBugRun(t, "two-voters")
	down.NowMicros = 6_000_000
	planted := correctedBugRun(t, "chunk")
	planted.Config.Bugs = []sessionpb.Bug{sessionpb.Bug_BUG_SNAPSHOT_APPLIED_HALF}
	tooSlow := &sessionpb.Run{Config: correctedBugRun(t, "two-voters").GetConfig()}
	tooSlow.Config.Raft.BaseTickMicros = 1_000
	tooSlow.Config.Network.LatencyMicros = 2_000_000
	for name, run := range map[string]*sessionpb.Run{"a store is down": down, "planted": planted, "no revision elects a leader": tooSlow} {
		v := newViewer(t)
		v.must(restore(run, false))
		if harm := v.correctedBug(); harm != "" {
			t.Errorf("%s: %s", name, harm)
		}
	}
}

func TestCheckRecoveryNamesAMemberThatNeverCatchesUp(t *testing.T) {
	run := correctedBugRun(t, "tombstone")
	run.NowMicros = 50_000_000
	for latest, want := range map[bool]string{false: "S6 is a member of region 1, but gets no replica of it", true: ""} {
		v := newViewer(t)
		v.must(restore(run, latest))
		result := v.must(&sessionpb.Command{Command: &sessionpb.Command_CheckRecovery{CheckRecovery: &sessionpb.CheckRecovery{}}}).GetRecovery()
		if !result.GetRecovers() || strings.Join(result.GetLagging(), "; ") != want {
			t.Errorf("latest %v: %v", latest, result)
		}
	}
}

func TestANewRunGetsTheLatestRevisionAndALaterOneIsRefused(t *testing.T) {
	v := newViewer(t)
	run := v.run()
	if got := run.GetConfig().GetRevision(); got != core.LatestRevision {
		t.Errorf("a new run has revision %d", got)
	}
	future := &sessionpb.Run{Config: &sessionpb.Config{Revision: core.LatestRevision + 1}}
	for _, latest := range []bool{false, true} {
		if failure := v.try(restore(future, latest)).GetFailure(); !strings.Contains(failure, "needs a newer raftplay") {
			t.Errorf("the failure is %q", failure)
		}
	}
}
