package swarm

import (
	"context"
	"fmt"
	"slices"

	"raftplay/core/check"
	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/knownbug"
)

// Result is the result of one run.
type Result struct {
	Seed uint64
	// Failures is empty if the run passed.
	Failures []Failure
	// Undecided means that checking the clients' history took too long.
	Undecided bool
	// Acknowledged counts successful operations, Faults those that took effect.
	Acknowledged, Faults, LeaderChanges int
	Coverage                            Coverage
	Events                              uint64
	// Micros is the length of the run in virtual time.
	Micros int64
}

// Failure is one violation that was found.
type Failure struct {
	// Check is the name of a check of core/check, or "linearizability", "range read", "lease", "quorum guard", "message size",
	// "store stopped", "recovery", "rest", "balance", "panic" or "run".
	Check   string
	Message string
	// Seq and Micros are the event at which the failure was found and its time, or 0 if it was found after the end.
	Seq    uint64
	Micros int64
}

func (f Failure) String() string { return f.Check + ": " + f.Message }

const (
	checkHistory  = "linearizability"
	checkRecovery = "recovery"
	checkRanges   = "range read"
	checkLease    = "lease"
	checkQuorum   = "quorum guard"
	checkSize     = "message size"
	checkStop     = "store stopped"
	checkRest     = "rest"
	checkBalance  = "balance"
	checkPanic    = "panic"
	checkRun      = "run"
)

// RunOne performs a run with all checks. If the run breaks off because of a panic or because ctx is done, that is a failure
// of its own.
func RunOne(ctx context.Context, run *sessionpb.Run) (result *Result) { return runOne(ctx, run, nil) }

// runOne takes a world that has played the run, which saves a replay, or nil.
func runOne(ctx context.Context, run *sessionpb.Run, end *sim.World) (result *Result) {
	t := &seedRun{Result: Result{Seed: run.GetConfig().GetSeed(), Coverage: Coverage{}}, recorder: history.NewCollector()}
	defer func() {
		result = &t.Result
		if p := recover(); p != nil {
			t.fail(checkPanic, fmt.Sprint(p))
		}
	}()
	err := t.play(ctx, run)
	if err == nil && len(t.Failures) == 0 {
		err = t.checkRests(ctx, run, end)
	}
	if err != nil {
		t.fail(checkRun, err.Error())
	}
	return &t.Result
}

// seedRun is a run in progress, and one of its observers.
type seedRun struct {
	Result
	player   *sim.Player
	recorder *history.Collector
	balances BalanceCheck
	leaders  map[uint64]uint64 // by region, the store of the last leader
}

// fail records a failure that was found after the end of the run.
func (t *seedRun) fail(check, message string) {
	t.Failures = append(t.Failures, Failure{Check: check, Message: message})
}

// addViolation records the failure of an invariant. It goes before the failures that were found later, which it may have caused.
func (t *seedRun) addViolation(e *sessionpb.Event) {
	v := e.GetViolation()
	t.insert(Failure{Check: v.GetCheck(), Message: v.GetMessage(), Seq: e.GetSeq(), Micros: e.GetTimeMicros()})
}

func (t *seedRun) insert(failure Failure) {
	at := slices.IndexFunc(t.Failures, func(f Failure) bool { return f.Seq == 0 || f.Seq > failure.Seq })
	if at < 0 {
		at = len(t.Failures)
	}
	t.Failures = slices.Insert(t.Failures, at, failure)
}

func (t *seedRun) play(ctx context.Context, run *sessionpb.Run) (err error) {
	t.leaders = map[uint64]uint64{}
	checks := check.New(func(v *sessionpb.Violation) { t.player.World.Report(v) })
	checks.DisableRewind()
	oracles := NewOracles(run.GetConfig())
	if t.player, err = sim.NewPlayer(run, checks, t, &t.balances, oracles, switchOf(ctx)); err != nil {
		return err
	}
	oracles.World = t.player.World
	t.player.OnAction = func(a *sessionpb.Action, err error) {
		if err == nil {
			t.countAction(a)
		}
	}
	if err := playToEnd(ctx, t.player); err != nil {
		return err
	}
	w := t.player.World
	if err := t.checkRecovers(w, run.GetConfig().GetSeed()); err != nil {
		return err
	}
	if failure := t.balances.Finish(w); failure != nil {
		t.Failures = append(t.Failures, *failure)
	}
	for _, e := range checks.Unhashed(w.Seq()) {
		t.addViolation(e)
	}
	for _, failure := range oracles.Failures {
		t.insert(failure)
	}
	t.Events, t.Micros = w.Seq(), w.Now()
	for _, c := range checks.Cases() {
		t.Coverage[c.Name] += c.Count
	}
	t.checkLinearizability()
	return nil
}

// checkRecovers requires that the cluster serves once a quorum is healed, and that all members catch up once the rest is.
func (t *seedRun) checkRecovers(w *sim.World, seed uint64) error {
	_, unserved, err := RecoverFully(w, seed)
	for _, reason := range unserved {
		t.fail(checkRecovery, reason)
	}
	return err
}

// checkRests gives the run a second ending, in which everything is healed at once and no command is sent.
func (t *seedRun) checkRests(ctx context.Context, run *sessionpb.Run, end *sim.World) error {
	if end == nil {
		player, err := sim.NewPlayer(run, switchOf(ctx))
		if err != nil {
			return err
		}
		end = player.World
		end.Observe()
		if err := playToEnd(ctx, player); err != nil {
			return err
		}
	}
	end.Observe()
	unfinished, err := Rest(end)
	for _, clause := range unfinished {
		t.fail(checkRest, clause)
	}
	return err
}

func playToEnd(ctx context.Context, player *sim.Player) error {
	for i := 0; ; i++ {
		if more, err := player.Next(); !more || err != nil {
			return err
		}
		if i%4096 == 0 && ctx.Err() != nil {
			return ctx.Err()
		}
	}
}

// bugSwitch is a knownbug.Switch. Outside of a hunt, it has no bug.
type bugSwitch knownbug.Bug

func switchOf(ctx context.Context) bugSwitch { return bugSwitch(knownbug.Of(ctx)) }

func (s bugSwitch) KnownBug() knownbug.Bug { return knownbug.Bug(s) }

func (bugSwitch) Event(*sessionpb.Event) {}

func (t *seedRun) checkLinearizability() {
	switch verdict := history.Check(t.recorder.History(t.player.World.Now())); verdict.GetKind() {
	case sessionpb.VerdictKind_VERDICT_KIND_VIOLATED:
		t.fail(checkHistory, verdict.GetMessage())
	case sessionpb.VerdictKind_VERDICT_KIND_UNDECIDED:
		t.Undecided = true
	}
}

// Event implements sim.Observer.
func (t *seedRun) Event(e *sessionpb.Event) {
	t.recorder.Event(e)
	t.Coverage.countEvent(e)
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_Violation:
		t.addViolation(e)
	case *sessionpb.Event_OperationEnded:
		if b.OperationEnded.GetResponse().GetHeader().GetError() == nil {
			t.Acknowledged++
		}
	case *sessionpb.Event_RoleChanged:
		c := b.RoleChanged
		if c.GetRole() != sessionpb.Role_ROLE_LEADER || c.GetRoleBefore() == sessionpb.Role_ROLE_LEADER {
			return
		}
		before, known := t.leaders[c.GetRegionId()]
		t.leaders[c.GetRegionId()] = e.GetStoreId()
		if known && before != e.GetStoreId() {
			t.LeaderChanges++
		}
	}
}

// countAction counts an action that was not refused.
func (t *seedRun) countAction(a *sessionpb.Action) {
	name, fault := actionName(a)
	if name == "" {
		return
	}
	t.Coverage[name]++
	if fault {
		t.Faults++
	}
}
