package swarm

import (
	"context"
	"fmt"
	"slices"

	"raftplay/core/check"
	"raftplay/core/check/history"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/shortrun"
)

// Result is the result of one run.
type Result struct {
	Seed uint64
	// Failures is empty if the run passed.
	Failures []Failure
	// FailedRun is nil if it passed.
	FailedRun *sessionpb.Run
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
	// Check is the name of a check of core/check, or of Oracles, or "linearizability", "recovery", "rest", "repair", "balance",
	// "panic" or "run".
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
	checkSplit    = "split retention"
	checkMessage  = "untrue message"
	checkTransfer = "snapshot progress"
	checkFlood    = "message flood"
	checkSize     = "message size"
	checkStop     = "store stopped"
	checkRest     = "rest"
	checkRepair   = "repair"
	checkBalance  = "balance"
	checkPanic    = "panic"
	checkRun      = "run"
)

// RunOne performs a run with all checks. If the run breaks off because of a panic or because ctx is done, that is a failure
// of its own.
func RunOne(ctx context.Context, run *sessionpb.Run) (result *Result) {
	t := newSeedRun(run.GetConfig())
	return t.check(ctx, run, func() error { return t.play(ctx, run) })
}

// runShort has the result of RunOne for the short run of a configuration. It checks the run while that is drawn, which saves a replay.
func runShort(ctx context.Context, cfg *sessionpb.Config) *Result {
	t := newSeedRun(cfg)
	w, err := sim.New(cfg, t.observers...)
	if err != nil {
		return RunOne(ctx, &sessionpb.Run{Config: cfg})
	}
	t.oracles.World = w
	run, hasPanicked := shortrun.Generate(w, t.observers...)
	if hasPanicked {
		return RunOne(ctx, run)
	}
	for _, a := range run.GetActions() {
		t.countAction(a)
	}
	return t.check(ctx, run, ctx.Err)
}

func newSeedRun(cfg *sessionpb.Config) *seedRun {
	t := &seedRun{
		Result:   Result{Seed: cfg.GetSeed(), Coverage: Coverage{}},
		recorder: history.NewCollector(),
		oracles:  NewOracles(cfg),
		leaders:  map[uint64]uint64{},
	}
	t.checks = check.New(func(v *sessionpb.Violation) { t.oracles.World.Report(v) })
	t.checks.DisableRewind()
	t.observers = []sim.Observer{t.checks, t, &t.balances, t.oracles}
	return t
}

// check lets a function bring the world to the end of the run, and then goes through the run's two endings.
func (t *seedRun) check(ctx context.Context, run *sessionpb.Run, play func() error) (result *Result) {
	defer func() {
		if p := recover(); p != nil {
			t.fail(checkPanic, fmt.Sprint(p))
		}
		if len(t.Failures) > 0 {
			t.FailedRun = run
		}
		result = new(t.Result) // A copy does not keep the world in memory.
	}()
	err := play()
	if err == nil {
		err = t.finish(ctx, run)
	}
	if err != nil {
		t.fail(checkRun, err.Error())
	}
	return nil
}

// seedRun is a run in progress, and one of its observers.
type seedRun struct {
	Result
	observers []sim.Observer
	checks    *check.Checker
	oracles   *Oracles
	recorder  *history.Collector
	balances  BalanceCheck
	leaders   map[uint64]uint64 // by region, the store of the last leader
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

func (t *seedRun) play(ctx context.Context, run *sessionpb.Run) error {
	player, err := sim.NewPlayer(run, t.observers...)
	if err != nil {
		return err
	}
	t.oracles.World = player.World
	player.OnAction = func(a *sessionpb.Action, err error) {
		if err == nil {
			t.countAction(a)
		}
	}
	return playToEnd(ctx, player)
}

// finish lets the cluster recover, and collects what the checks have found.
func (t *seedRun) finish(ctx context.Context, run *sessionpb.Run) error {
	if t.oracles.IsFlooded() {
		t.Failures = append(t.Failures, t.oracles.Failures...)
		return nil
	}
	w := t.oracles.World
	endings, err := End(ctx, run, w)
	if err != nil {
		return err
	}
	for _, reason := range endings.Unserved {
		t.fail(checkRecovery, reason)
	}
	if failure := t.balances.Finish(w); failure != nil {
		t.Failures = append(t.Failures, *failure)
	}
	for _, failure := range t.oracles.Failures {
		t.insert(failure)
	}
	t.Events, t.Micros = w.Seq(), w.Now()
	for _, c := range t.checks.Cases() {
		t.Coverage[c.Name] += c.Count
	}
	t.checkLinearizability()
	// A cluster that has failed in another way rarely comes to rest, which then is no news.
	if len(t.Failures) == 0 {
		for _, clause := range endings.Unfinished {
			t.fail(checkRest, clause)
		}
	}
	if len(t.Failures) > 0 {
		return nil
	}
	return t.checkRepairable(ctx, run)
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

func (t *seedRun) checkLinearizability() {
	switch verdict := history.Check(t.recorder.History(t.oracles.World.Now())); verdict.GetKind() {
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
