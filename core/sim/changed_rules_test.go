package sim_test

import (
	"testing"

	"go.etcd.io/raft/v3"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/store"
)

// The harm of each change is in its lesson, and in the swarm. These tests are about what the changes must not do besides.

// newWorldAsInThePaper returns three stores, of which S1 has tried to become the leader.
func newWorldAsInThePaper(t *testing.T, seen *recording, change func(*sessionpb.Config)) *sim.World {
	t.Helper()
	cfg := sim.DefaultConfig()
	cfg.Stores = 3
	sim.FollowThePaper(cfg.Raft)
	change(cfg)
	w, err := sim.New(cfg, seen)
	if err != nil {
		t.Fatal(err)
	}
	act(t, w, timeOut(1))
	w.RunUntil(w.Now() + 300_000)
	return w
}

func withBug(bug sessionpb.Bug) func(*sessionpb.Config) {
	return func(cfg *sessionpb.Config) { cfg.Bugs = []sessionpb.Bug{bug} }
}

func statusOf(w *sim.World, id uint64) store.PeerStatus {
	status, _ := w.Store(id).PeerStatus(sim.FirstRegionID)
	return status
}

func TestALeaderOfAnOldTermStepsDownOnlyIfItIsAnswered(t *testing.T) {
	for _, answers := range []bool{false, true} {
		w := newWorldAsInThePaper(t, &recording{}, func(cfg *sessionpb.Config) { cfg.Raft.AnswerOldTerms = answers })
		act(t, w, setLinks(&sessionpb.Link{FromStore: 1, ToStore: 3, Cut: true}, &sessionpb.Link{FromStore: 3, ToStore: 1, Cut: true}))
		act(t, w, timeOut(3))
		w.RunUntil(w.Now() + 1_000_000)
		if s1 := statusOf(w, 1); statusOf(w, 2).Term != 2 || (s1.Role == raft.StateLeader) == answers {
			t.Errorf("answers %t: S1 is %s in term %d, and S2 in term %d", answers, s1.Role, s1.Term, statusOf(w, 2).Term)
		}
	}
}

func TestACandidateOfAnOldTermLearnsTheCurrentOne(t *testing.T) {
	w := newWorldAsInThePaper(t, &recording{}, func(*sessionpb.Config) {})
	act(t, w, crash(1))
	act(t, w, crash(3))
	for range 4 {
		act(t, w, timeOut(2))
	}
	w.RunUntil(w.Now() + 100_000)
	act(t, w, restart(3))
	act(t, w, timeOut(3))
	w.RunUntil(w.Now() + 100_000)
	if s3 := statusOf(w, 3); s3.Role != raft.StateFollower || s3.Term != 5 {
		t.Errorf("S3 is %s in term %d, want a follower in term 5", s3.Role, s3.Term)
	}
}

func TestStoresThatDemandANewerLogElectNobodyAndKeepRunning(t *testing.T) {
	for _, preVote := range []bool{false, true} {
		seen := &recording{}
		w := newWorldAsInThePaper(t, seen, func(cfg *sessionpb.Config) {
			cfg.Raft.PreVote = preVote
			withBug(sessionpb.Bug_BUG_DEMAND_A_NEWER_LOG)(cfg)
		})
		if w.RunWhile(20_000_000, func() bool { return w.Leader() == 0 }) || seen.last(isStopped) != nil {
			t.Errorf("pre-vote %t: S%d leads; stopped: %v", preVote, w.Leader(), seen.last(isStopped))
		}
	}
}

func TestACommitThatNeedsAllWaitsForTheSlowestVoter(t *testing.T) {
	w := newWorldAsInThePaper(t, &recording{}, withBug(sessionpb.Bug_BUG_COMMIT_NEEDS_ALL))
	act(t, w, crash(3))
	// The leader's own acknowledgement of the second entry comes after S2's of the first.
	for _, value := range []string{"Kyoto", "Oslo"} {
		act(t, w, put(1, "city", value))
		w.RunUntil(w.Now() + 300_000)
	}
	if commit := statusOf(w, 1).Commit; commit != 1 {
		t.Errorf("without S3, entry %d is committed", commit)
	}
	act(t, w, restart(3))
	w.RunUntil(w.Now() + 1_000_000)
	wantValueOnEveryStore(t, w, "city", "Oslo")
}

func TestACorruptedNextIndexStaysWithinTheLogAndIsRepaired(t *testing.T) {
	seen := &recording{}
	w := newWorldAsInThePaper(t, seen, withBug(sessionpb.Bug_BUG_CORRUPT_NEXT_INDEX))
	act(t, w, crash(3))
	const writes = 20
	for range writes {
		act(t, w, put(1, "city", "Kyoto"))
		w.RunUntil(w.Now() + 2_000_000)
		c := seen.last(func(e *sessionpb.Event) bool { return e.GetProgressCorrupted() != nil }).GetProgressCorrupted()
		if c.GetIsMatch() || c.GetIndex() < 2 || c.GetIndex() > lastIndex(w, 1)+1 || c.GetIndex() == c.GetIndexBefore() {
			t.Fatalf("with matchIndex 1 and %d entries: %v", lastIndex(w, 1), c)
		}
	}
	act(t, w, restart(3))
	w.RunUntil(w.Now() + 2_000_000)
	if got := statusOf(w, 3).Applied; got != 1+writes || len(w.ViolatedAssumptions()) > 0 {
		t.Errorf("S3 has applied entry %d; violated assumptions: %q", got, w.ViolatedAssumptions())
	}
}
