package sim

import (
	"errors"
	"fmt"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// docs/limits.md explains these limits.
const (
	// stepsMax is enough for sessionpb.RunMicrosMax with all stores and clients that `raftplay sim run` can start.
	stepsMax = 2_000_000_000
	// positionMicrosMax is 285 years: the largest range that a browser's numbers represent exactly.
	positionMicrosMax = 1 << 53
	hourMicros        = 3_600_000_000
)

var errTooManySteps = errors.New("a run can have at most 2,000,000,000 steps")

// validateWork refuses a run that asks for too much time or too many steps. Its configuration and actions must be valid.
//
// A stored run may go past sessionpb.RunMicrosMax, for example with all stores down. Such a run says how many steps it took, and
// is accepted if they can fill its time.
func validateWork(run *sessionpb.Run) error {
	steps, micros := run.GetSteps(), run.GetNowMicros()
	for _, a := range run.GetActions() {
		steps, micros = max(steps, a.GetAfterStep()), max(micros, a.GetAtMicros())
	}
	if steps > stepsMax {
		return fmt.Errorf("the run asks for %d steps, but %w", steps, errTooManySteps)
	}
	if micros > positionMicrosMax {
		return tooLong(micros)
	}
	needed := ticksMin(run, micros)
	if micros > sessionpb.RunMicrosMax && (run.GetByTime() || needed > steps) {
		return tooLong(micros)
	}
	if run.GetByTime() {
		needed += clientSteps(run)
	}
	if needed > stepsMax {
		return fmt.Errorf("the run's ticks and clients ask for about %d steps, but %w", needed, errTooManySteps)
	}
	return nil
}

func tooLong(micros int64) error {
	return fmt.Errorf("the run asks for %d hours, but %w", (micros-1)/hourMicros+1, sessionpb.ErrRunTooLong)
}

// ticksMin returns how many ticks a run has at least until a time. A store counts until something happens that may stop or slow it.
func ticksMin(run *sessionpb.Run, micros int64) (ticks uint64) {
	cfg := run.GetConfig()
	if len(cfg.GetBugs()) > 0 && !run.GetByTime() {
		return 0 // Any store may fail at any time, and the run's steps say what happened.
	}
	for id := uint64(1); id <= uint64(cfg.GetStores()); id++ {
		c, until := newClock(cfg, id), micros
		for _, a := range run.GetActions() {
			if mayStop(a, id) || a.GetHeal() != nil && c.ratePPM > clockRateNormalPPM {
				until = a.GetAtMicros()
				break
			}
		}
		ticks += uint64(until / (c.timeWhenElapsed(cfg.GetRaft().GetBaseTickMicros()) + c.tickJitterMicros + 1))
	}
	return ticks
}

// mayStop reports whether a store may tick less often after an action. What violates Raft's assumptions can make any store fail.
func mayStop(a *sessionpb.Action, storeID uint64) bool {
	return a.GetRestartStore().GetWiped() || a.GetCorruptDisk() != nil || a.GetReverseVote() != nil ||
		a.GetCrashStore().GetStoreId() == storeID || a.GetPauseStore().GetStoreId() == storeID ||
		a.GetFailDisk().GetStoreId() == storeID || a.GetSetClock().GetStoreId() == storeID
}

// clientSteps estimates how often the clients of a run wake up, if each operation takes one round trip.
func clientSteps(run *sessionpb.Run) (steps uint64) {
	workloads, from := run.GetConfig().GetWorkloads(), int64(0)
	roundTrip := 2 * run.GetConfig().GetNetwork().GetLatencyMicros()
	countUntil := func(micros int64) {
		for _, l := range workloads {
			steps += uint64(l.GetClients()) * uint64((micros-from)/(l.GetThinkMicros()+roundTrip))
		}
		from = micros
	}
	for _, a := range actionsUntilNow(run) {
		if set := a.GetSetWorkloads(); set != nil {
			countUntil(a.GetAtMicros())
			workloads = set.GetWorkloads()
		}
	}
	countUntil(run.GetNowMicros())
	return steps
}

// CheckLimits returns an error if the world must not go on to a time, so that a run that somebody plays stays within the limits.
func (w *World) CheckLimits(micros int64) error {
	switch {
	case micros > sessionpb.RunMicrosMax:
		return sessionpb.ErrRunTooLong
	case w.steps >= stepsMax:
		return errTooManySteps
	}
	return nil
}

// CheckReplay returns an error if a world that replays a run has gone further than the run may. ValidateRun cannot foresee that for every
// run.
func (w *World) CheckReplay(run *sessionpb.Run) error {
	micros := run.GetNowMicros()
	switch {
	case w.steps > stepsMax:
		return errTooManySteps
	case w.now > micros:
		return fmt.Errorf("the run's steps and actions do not fit into its time: %w", w.AdvanceTo(micros))
	case micros > sessionpb.RunMicrosMax && w.steps/2 > run.GetSteps(): // A migrated run may need some more steps.
		return tooLong(micros)
	}
	return nil
}
