package sim_test

import (
	"slices"
	"testing"

	"go.etcd.io/raft/v3"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// These tests compare stores that run "as in the paper" with Figure 2. docs/rules.md has the result.

const (
	// roundTripMicros is enough for a request and its reply, with their syncs.
	roundTripMicros = 100_000
	// waitMicros lets a few ticks pass, but no election timeout.
	waitMicros = 500_000
)

// newWorldWithPaperLogs returns a store for each log, none of which has stood for election yet.
func newWorldWithPaperLogs(t *testing.T, seen *recording, logs ...[]uint32) *sim.World {
	t.Helper()
	cfg := sim.DefaultConfig()
	cfg.Seed = 68
	cfg.Stores = uint32(len(logs))
	sim.FollowThePaper(cfg.Raft)
	for _, terms := range logs {
		cfg.GivenLogs = append(cfg.GivenLogs, &sessionpb.GivenLog{Terms: terms})
	}
	w, err := sim.New(cfg, seen)
	if err != nil {
		t.Fatal(err)
	}
	return w
}

// newWorldWithS1Behind returns three stores, of which S1 can get no vote.
func newWorldWithS1Behind(t *testing.T, seen *recording) *sim.World {
	t.Helper()
	return newWorldWithPaperLogs(t, seen, []uint32{1}, []uint32{1, 1}, []uint32{1, 1})
}

// cutOff separates one of three stores from the other two.
func cutOff(t *testing.T, w *sim.World, id uint64) {
	t.Helper()
	others := slices.DeleteFunc([]uint64{1, 2, 3}, func(other uint64) bool { return other == id })
	act(t, w, partition(sessionpb.PartitionKind_PARTITION_KIND_SYMMETRIC, []uint64{id}, others))
}

func TestAHastyCandidateThatCannotWinDoesNotKeepTheOthersFromStanding(t *testing.T) {
	w := newWorldWithS1Behind(t, &recording{})
	act(t, w, setClock(1, &sessionpb.Clock{RatePpm: 3_000_000}, 0))
	w.RunWhile(60_000_000, func() bool { return w.Leader() == 0 })
	if leader := w.Leader(); leader <= 1 {
		t.Errorf("the leader is %d", leader)
	}
}

// restartsTimer runs to the next event of a store that passes a test, and reports whether its election timer has
// restarted there.
func restartsTimer(t *testing.T, w *sim.World, seen *recording, id uint64, is func(*sessionpb.RoleChanged) bool) bool {
	t.Helper()
	changed := stepTo(t, w, seen, id, func(e *sessionpb.Event) bool {
		return e.GetRoleChanged() != nil && is(e.GetRoleChanged())
	})
	timer := changed.GetRoleChanged().GetTimer()
	if timer.GetElapsedTicks() == 0 {
		return true
	}
	ticked := seen.last(func(e *sessionpb.Event) bool { return e.GetStoreId() == id && e.GetTicked() != nil })
	before := ticked.GetTicked().GetTimers()[0]
	if timer.GetElapsedTicks() != before.GetElapsedTicks() || timer.GetTimeoutTicks() != before.GetTimeoutTicks() {
		t.Errorf("the timer of S%d has gone from %v to %v", id, before, timer)
	}
	return false
}

func TestTheElectionTimerRestartsOnlyWhereFigure2SaysSo(t *testing.T) {
	type world = *sim.World
	wait := func(w world) { w.RunUntil(w.Now() + waitMicros) }
	// slowly lets ticks pass between a request and its reply.
	slowly := func(t *testing.T, w world) { act(t, w, setNetwork(&sessionpb.Network{LatencyMicros: waitMicros / 2})) }

	for name, c := range map[string]struct {
		// cause is followed by the event in which the store becomes a follower of the term.
		cause       func(*testing.T, world)
		store, term uint64
		restarts    bool
	}{
		"a follower refuses": {store: 2, term: 2, cause: func(t *testing.T, w world) {
			act(t, w, timeOut(1))
		}},
		"a candidate loses": {store: 1, term: 2, cause: func(t *testing.T, w world) {
			slowly(t, w)
			act(t, w, timeOut(1))
		}},
		"a candidate refuses": {store: 2, term: 3, cause: func(t *testing.T, w world) {
			cutOff(t, w, 2)
			act(t, w, timeOut(2))
			act(t, w, timeOut(1))
			wait(w)
			act(t, w, heal())
			act(t, w, timeOut(1))
		}},
		"a reply has a later term": {store: 2, term: 3, cause: func(t *testing.T, w world) {
			cutOff(t, w, 2)
			act(t, w, timeOut(1))
			act(t, w, timeOut(1))
			w.RunUntil(w.Now() + roundTripMicros)
			act(t, w, heal())
			slowly(t, w)
			act(t, w, timeOut(2))
		}},
		"a follower votes": {store: 3, term: 2, restarts: true, cause: func(t *testing.T, w world) {
			act(t, w, timeOut(2))
		}},
		"a follower hears a new leader": {store: 3, term: 2, restarts: true, cause: func(t *testing.T, w world) {
			cutOff(t, w, 3)
			act(t, w, timeOut(2))
			w.RunUntil(w.Now() + roundTripMicros)
			act(t, w, heal())
		}},
		"a leader steps down": {store: 2, term: 3, restarts: true, cause: func(t *testing.T, w world) {
			act(t, w, timeOut(2))
			wait(w)
			act(t, w, timeOut(1))
		}},
	} {
		t.Run(name, func(t *testing.T) {
			seen := &recording{}
			w := newWorldWithS1Behind(t, seen)
			wait(w)
			c.cause(t, w)
			got := restartsTimer(t, w, seen, c.store, func(r *sessionpb.RoleChanged) bool {
				return r.GetRole() == sessionpb.Role_ROLE_FOLLOWER && r.GetTerm() == c.term
			})
			if got != c.restarts {
				t.Errorf("restarted %t, want %t", got, c.restarts)
			}
		})
	}
}

// The next tests keep the list of differences true.

func TestLostVoteRequestsAreNotRepeatedInTheirTerm(t *testing.T) {
	w := newWorldWithPaperLogs(t, &recording{}, nil, nil, nil)
	cutOff(t, w, 1)
	act(t, w, timeOut(1))
	term := statusOf(w, 1).Term
	w.RunUntil(w.Now() + roundTripMicros)
	act(t, w, heal())
	w.RunWhile(60_000_000, func() bool { return w.Leader() == 0 })
	if leader := w.Leader(); leader == 0 || leader == 1 && statusOf(w, 1).Term == term {
		t.Errorf("the leader is %d, and S1 is in term %d", leader, statusOf(w, 1).Term)
	}
}

func TestANewLeaderCommitsOldEntriesWithoutACommandAndKeepsThemAppliedAfterARestart(t *testing.T) {
	w := newWorldWithS1Behind(t, &recording{})
	act(t, w, timeOut(2))
	w.RunUntil(w.Now() + waitMicros)
	const emptyEntry = 3
	if s2 := statusOf(w, 2); s2.Role != raft.StateLeader || s2.Commit != emptyEntry {
		t.Fatalf("S2 is %s, and has committed entry %d", s2.Role, s2.Commit)
	}
	act(t, w, put(2, "city", "Oslo"))
	w.RunUntil(w.Now() + waitMicros)
	act(t, w, crash(3))
	act(t, w, restart(3))
	if s3 := statusOf(w, 3); s3.Commit < emptyEntry || s3.Applied < emptyEntry {
		t.Errorf("S3 restarts with commitIndex %d and lastApplied %d", s3.Commit, s3.Applied)
	}
}
