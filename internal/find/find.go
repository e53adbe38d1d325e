// Package find searches for a way in which a run can go on, so that a condition becomes true.
//
// It has no rule about any condition. The swarm's generator draws continuations, and prefers the
// stores, keys and values that the condition names. Every other continuation begins where an earlier
// one was nearest to the condition. The swarm's shrinker then removes what is not needed.
// docs/decisions/find.md has the reasons.
//
// A find depends only on the run, the goal and the seed. Like core, this package has no clock.
package find

import (
	"cmp"
	"errors"
	"math"
	"slices"

	"raftplay/core"
	findpb "raftplay/core/pb/findpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate/shortrun"
	"raftplay/internal/generate/shrink"
	"raftplay/internal/generate/typed"
)

// Progress is how far a search has got.
type Progress struct {
	// Runs counts the continuations that have been tried to their end, without those of shrinking.
	Runs int
	// SoFar is nil until the goal has been met. It is then an unfinished find, which is replaced
	// from time to time by a shorter one.
	SoFar *findpb.Find
}

// IsShrinking reports whether the goal has been met.
func (p Progress) IsShrinking() bool { return p.SoFar != nil }

// Search returns a find. If goesOn ends the search before, it returns an unfinished one, or nil.
// The search begins at the position of the run, and ignores its later actions. goesOn is called
// many times a second.
func Search(run *sessionpb.Run, goal *Goal, seed uint64, goesOn func(Progress) bool) (*findpb.Find, Progress, error) {
	s := &search{start: run, goal: goal, seed: seed, goesOn: goesOn}
	found, err := s.find()
	if errors.Is(err, errStopped) {
		found, err = s.progress.SoFar, nil
	}
	return found, s.progress, err
}

//raftplay:untranslated
var errStopped = errors.New("the search was stopped")

type search struct {
	// start is the run up to where the search begins.
	start    *sessionpb.Run
	startSeq uint64
	goal     *Goal
	seed     uint64

	goesOn     func(Progress) bool
	hasStopped bool
	progress   Progress
	// steps counts those of all worlds. It measures the work without a clock.
	steps uint64
}

// lead is a continuation up to some instant.
type lead struct {
	actions  []*sessionpb.Action
	micros   int64
	nearness int
}

func (s *search) isStopped() bool {
	s.hasStopped = s.hasStopped || !s.goesOn(s.progress)
	return s.hasStopped
}

func (s *search) find() (*findpb.Find, error) {
	first, err := s.begin(true)
	if err != nil {
		return nil, err
	}
	s.startSeq = first.world.Seq()
	s.start = &sessionpb.Run{
		Version: s.start.GetVersion(), Config: s.start.GetConfig(), Actions: doneActions(s.start),
		Steps: first.world.Steps(), NowMicros: first.world.Now(),
	}
	s.start.ActionsDone = uint32(len(s.start.Actions))
	if s.start.Version == "" {
		s.start.Version = core.Version
	}
	met := first.lead()
	if !first.isMet {
		if met, err = s.findShortest(met); err != nil {
			return nil, err
		}
	}
	return s.list(met)
}

// doneActions returns those before the run's position.
func doneActions(run *sessionpb.Run) []*sessionpb.Action {
	done := int(run.GetActionsDone())
	if run.GetByTime() {
		isLater := func(a *sessionpb.Action) bool { return a.GetAtMicros() > run.GetNowMicros() }
		if done = slices.IndexFunc(run.GetActions(), isLater); done < 0 {
			done = len(run.GetActions())
		}
	}
	return slices.Clip(run.GetActions()[:done])
}

// A find of which no action can be left out may still be much longer than another one. So the
// search goes on for a while, and longer after a long find. A run has about a thousand steps.
const (
	actionsWelcome        = 2
	furtherStepsPerAction = 40_000
	furtherStepsMax       = 300_000
	// After this much work for one find, nobody wants to wait for a second.
	costlyShrinkSteps = 1_000_000
)

// findShortest returns the shortest of the first few finds.
func (s *search) findShortest(start lead) (lead, error) {
	met, isMet, err := s.explore(start, math.MaxUint64)
	if !isMet {
		return lead{}, err
	}
	stepsAtMet := s.steps
	shortest := s.shrink(met)
	stepsAtFirst := s.steps
	isCostly := stepsAtFirst-stepsAtMet > costlyShrinkSteps
	for len(shortest.actions) > actionsWelcome && !isCostly {
		further := min(uint64(len(shortest.actions))*furtherStepsPerAction, furtherStepsMax)
		if met, isMet, err = s.explore(start, stepsAtFirst+further); !isMet {
			break
		}
		other := s.shrink(met)
		if cmp.Or(cmp.Compare(len(other.actions), len(shortest.actions)), cmp.Compare(other.micros, shortest.micros)) < 0 {
			shortest = other
		}
	}
	return shortest, err
}

// patienceRuns is how many continuations of a lead may fail to get nearer. It is then given up,
// because being near can be a dead end: a log that every store has can no longer be lost.
const patienceRuns = 24

// restRuns is for how long no lead is followed after one has been given up.
const restRuns = 2 * patienceRuns

// explore tries continuations until one meets the goal, or the search has done so many steps.
func (s *search) explore(start lead, stepsMax uint64) (met lead, isMet bool, err error) {
	best, failures := start, 0
	restsUntil := 0
	for s.steps < stepsMax {
		if s.isStopped() {
			return lead{}, false, errStopped
		}
		number := uint64(s.progress.Runs)
		from := start
		followsLead := number%2 == 1 && best.nearness > start.nearness && s.progress.Runs >= restsUntil
		if followsLead {
			from = best
		}
		a, err := s.try(from, number, followsLead)
		if err != nil {
			return lead{}, false, err
		}
		s.progress.Runs++
		reached := a.lead()
		switch {
		case a.isMet && s.repeats(reached):
			return reached, true, nil
		case a.isMet:
			// It does not repeat, so it is no good as a lead either.
		case reached.nearness > best.nearness:
			best, failures = reached, 0
		case followsLead:
			failures++
		}
		if failures == patienceRuns {
			best, failures = start, 0
			restsUntil = s.progress.Runs + restRuns
		}
	}
	return lead{}, false, nil
}

// repeats reports whether a lead meets the goal without the generator. It may not if an action was
// refused halfway, as `heal` is when a planted bug keeps a store from starting.
func (s *search) repeats(met lead) bool {
	a, err := s.begin(s.goal.names.Checks)
	if err != nil {
		return false
	}
	a.play(met.actions, met.micros)
	return a.isMet
}

func (s *search) try(from lead, number uint64, isBrief bool) (*attempt, error) {
	a, err := s.begin(s.goal.names.Checks)
	if err != nil {
		return nil, err
	}
	a.play(from.actions, from.micros)
	names := s.goal.names
	drawn := shortrun.Continue(a.world, shortrun.Continuation{
		Seed: s.seed, Number: number, IsBrief: isBrief, Before: slices.Concat(s.start.Actions, from.actions),
		Stores: names.Stores, Keys: names.Keys, Values: names.Values, StoresMin: s.goal.storesMin(),
		IsOver: a.isOver,
	}, a.observers...)
	a.actions = append(a.actions, drawn...)
	a.advance(a.world.Now())
	s.steps += a.world.Steps()
	if s.hasStopped {
		return nil, errStopped
	}
	return a, nil
}

// slackElections is how much longer than before a shorter find may take, in the shortest election
// timeouts. So `timeout` is left out where waiting does the same.
const slackElections = 2

// shrink leaves out actions until each remaining one is needed.
func (s *search) shrink(met lead) lead {
	fixed := len(s.start.Actions)
	raft := s.start.GetConfig().GetRaft()
	slackMicros := slackElections * int64(raft.GetElectionTicksMin()) * raft.GetBaseTickMicros()
	keep := func(run *sessionpb.Run, shorter lead) {
		met = shorter
		s.offer(met)
		run.Actions = slices.Concat(s.start.Actions, met.actions)
		run.NowMicros = met.micros + slackMicros
	}
	run := &sessionpb.Run{Config: s.start.GetConfig(), ByTime: true}
	keep(run, met)
	shrink.Continuation(run, fixed, func(shorter *sessionpb.Run) (holds, more bool) {
		a, err := s.begin(s.goal.names.Checks)
		if err != nil {
			return false, false
		}
		a.play(shorter.Actions[fixed:], shorter.NowMicros)
		s.steps += a.world.Steps()
		if a.isMet {
			keep(shorter, a.lead())
		}
		return a.isMet, !s.isStopped()
	}, typed.Simpler)
	return met
}

// offer keeps a find for the case that the search is stopped, if it is clearly shorter than the last one.
func (s *search) offer(met lead) {
	const percentMax = 90
	if soFar := s.progress.SoFar; soFar != nil && 100*len(met.actions) >= percentMax*len(soFar.Commands) {
		return
	}
	// Listing must not be cut short, or a stop would lose the find.
	goesOn := s.goesOn
	s.goesOn = func(Progress) bool { return true }
	if found, err := s.list(met); err == nil {
		found.Unfinished = true
		s.progress.SoFar = found
	}
	s.goesOn = goesOn
}

// list plays a continuation that meets the goal as the page will, and describes it.
func (s *search) list(met lead) (*findpb.Find, error) {
	a, err := s.begin(true)
	if err != nil {
		return nil, err
	}
	run := &sessionpb.Run{Version: s.start.Version, Config: s.start.Config, Actions: slices.Clone(s.start.Actions)}
	a.listed = &findpb.Find{Run: run, StartSeq: s.startSeq, StartSteps: s.start.Steps, StartMicros: s.start.NowMicros}
	a.play(met.actions, met.micros)
	switch {
	case s.hasStopped:
		return nil, errStopped
	case !a.isMet:
		return nil, errors.New("the run that was found does not repeat: this is a bug in raftplay")
	}
	run.Steps, run.NowMicros, run.ActionsDone = a.world.Steps(), a.world.Now(), uint32(len(run.Actions))
	a.listed.Seq, a.listed.Violation, a.listed.WrongAnswer = a.nearest.seq, a.violation, a.wrongAnswer
	return a.listed, sim.ValidateRun(run)
}
