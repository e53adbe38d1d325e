package check

import (
	"slices"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

// recording keeps all events of a run.
type recording []*sessionpb.Event

func (r *recording) Event(e *sessionpb.Event) { *r = append(*r, e) }

func record(t *testing.T, run *sessionpb.Run) recording {
	t.Helper()
	var events recording
	if _, err := sim.Play(run, &events); err != nil {
		t.Fatalf("exercise %d: %v", run.Config.Seed, err)
	}
	return events
}

func feed(checker *Checker, events []*sessionpb.Event) {
	for _, e := range events {
		checker.Event(e)
	}
}

func TestCorrectRunsViolateNothing(t *testing.T) {
	var met [casesEnd]uint64
	busy, withRegions := uint64(15), uint64(40)
	if testing.Short() {
		busy, withRegions = 2, 2
	}
	for seed := uint64(1); seed <= busy; seed++ {
		checker := New(func(v *sessionpb.Violation) { t.Errorf("exercise %d: %v", seed, v) })
		feed(checker, record(t, generate.Busy.Run(seed)))
		for i, c := range checker.Cases() {
			met[i] += c.Count
		}
	}
	for seed := uint64(1); seed <= withRegions; seed++ {
		checker := New(func(v *sessionpb.Violation) { t.Errorf("exercise of regions %d: %v", seed, v) })
		feed(checker, record(t, generate.Regions.Run(seed)))
		for i, c := range checker.Cases() {
			met[i] += c.Count
		}
	}
	// These runs have no partitions, so no old leader keeps entries of its own while there is a new one.
	met[caseLeaderBesideLeader]++
	met[caseTailCut]++
	for i, n := range met {
		if n == 0 && !testing.Short() {
			t.Errorf("%s: never %s", caseNames[i].Check, caseNames[i].Name)
		}
	}
}

// The run is correct, but the sync events of two of its stores are missing.
func TestRunWithoutSyncsIsReported(t *testing.T) {
	found := map[string]int{}
	checker := New(func(v *sessionpb.Violation) { found[v.Check]++ })
	for _, e := range record(t, generate.Busy.Run(1)) {
		if e.GetSynced() == nil || e.GetStoreId() == 1 {
			checker.Event(e)
		}
	}
	if len(found) != 2 || found[durableCommit] == 0 || found[syncBeforeSend] == 0 {
		t.Errorf("violated: %v", found)
	}
}

func TestPlantedBugsAreReported(t *testing.T) {
	for _, c := range []struct {
		bug    sessionpb.Bug
		checks []string
	}{
		{sessionpb.Bug_BUG_SEND_BEFORE_SYNC, []string{syncBeforeSend, durableCommit}},
		{sessionpb.Bug_BUG_NO_FSYNC, []string{durability, monotonicState}},
		{sessionpb.Bug_BUG_FORGET_VOTE, []string{oneVotePerTerm}},
		{sessionpb.Bug_BUG_FORGET_APPLIED, []string{stateMachineSafety}},
		{sessionpb.Bug_BUG_WRONG_QUORUM, []string{durableCommit}},
		{sessionpb.Bug_BUG_APPLY_BEFORE_COMMIT, []string{stateMachineSafety}},
	} {
		found := map[string]bool{}
		missing := func(check string) bool { return !found[check] }
		for seed := uint64(1); seed <= 8; seed++ {
			if testing.Short() && !slices.ContainsFunc(c.checks, missing) {
				break
			}
			run := generate.Busy.Run(seed)
			run.Config.Bugs = []sessionpb.Bug{c.bug}
			run.Config.Disk.FsyncMicros = 30_000 // longer than a message takes
			var events recording
			checker := New(func(v *sessionpb.Violation) {
				found[v.Check] = true
				checkEvidence(t, v, events)
			})
			if _, err := sim.Play(run, &events, checker); err != nil {
				t.Fatalf("exercise %d with %s: %v", seed, c.bug, err)
			}
		}
		for _, check := range c.checks {
			if !found[check] {
				t.Errorf("%s: no violation of %s, only of %v", c.bug, check, found)
			}
		}
	}
}

// checkEvidence checks that a violation's evidence is in order, ends with the current event, and contains the events
// that explain it.
func checkEvidence(t *testing.T, v *sessionpb.Violation, events recording) {
	seqs := v.EvidenceSeqs
	last := events[len(events)-1]
	if len(seqs) == 0 || !slices.IsSorted(seqs) || seqs[0] == 0 || seqs[len(seqs)-1] != last.Seq {
		t.Fatalf("evidence %v at event %d: %v", seqs, last.Seq, v)
	}
	has := func(of func(*sessionpb.Event) bool) bool {
		return slices.ContainsFunc(seqs, func(seq uint64) bool { return of(events[seq-1]) })
	}
	switch v.Check {
	case syncBeforeSend:
		if last.GetMessageSent() == nil {
			t.Fatalf("a promise without its message: %v", v)
		}
	case durability:
		if !has(func(e *sessionpb.Event) bool { return e.GetSynced() != nil || e.GetStoreStarted() != nil }) ||
			!has(func(e *sessionpb.Event) bool { return e.GetStoreCrashed() != nil }) {
			t.Fatalf("something forgotten without a sync and a crash: %v", v)
		}
	case durableCommit:
		if last.GetCommitted() == nil && last.GetStoreCrashed() == nil && last.GetStoreStarted() == nil {
			t.Fatalf("a lost commit without its event: %v", v)
		}
	}
}

func TestStartingInTheMiddleReportsNothing(t *testing.T) {
	c := newHarness(t)
	c.next = 1000
	c.writes(1, 500, 0, 4, 4)
	c.applies(1, 490, 3, 3)
	c.commits(1, 495, 494)
	c.role(1, 4, 101, sessionpb.Role_ROLE_LEADER)
	c.writes(2, 480, 0, 3)
	c.writes(2, 500, 0, 4)
	c.expectNone()
}

func TestReportsOfACheckAreLimited(t *testing.T) {
	c := newHarness(t)
	for term := uint64(1); term < 2*violationsMax; term++ {
		c.leads(1, term)
		c.leads(2, term)
	}
	if len(c.violations) != violationsMax {
		t.Fatalf("%d violations reported, want %d", len(c.violations), violationsMax)
	}
}
