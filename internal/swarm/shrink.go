package swarm

import (
	"context"
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/generate/shrink"
)

// ShrinkTriesMax limits the number of runs that Shrink tries.
const ShrinkTriesMax = 500

// Shrink returns a run that fails the same check with as few actions and clients as it can find, and the number of runs it tried.
// A run that passes is returned unchanged.
func Shrink(ctx context.Context, run *sessionpb.Run, report func(tries, actions int)) (smaller *sessionpb.Run, tries int) {
	first := RunOne(ctx, run)
	if len(first.Failures) == 0 {
		return run, 1
	}
	failure := first.Failures[0]
	tries = 1
	actions := len(run.GetActions())
	stillFails := func(changed *sessionpb.Run) (fails, more bool) {
		tries++
		fails = slices.ContainsFunc(RunOne(ctx, changed).Failures, func(f Failure) bool { return f.Check == failure.Check })
		if fails {
			actions = len(changed.GetActions())
		}
		report(tries, actions)
		return fails, tries < ShrinkTriesMax && ctx.Err() == nil
	}
	if failure.Micros > 0 && failure.Micros < run.GetNowMicros() {
		cut := endedAt(run, failure.Micros)
		if fails, _ := stillFails(cut); fails {
			run = cut
		}
	}
	smaller = shrink.Shrink(run, stillFails)
	return smaller, tries
}

func endedAt(run *sessionpb.Run, micros int64) *sessionpb.Run {
	run = proto.CloneOf(run)
	run.NowMicros = micros
	run.Actions = slices.DeleteFunc(run.Actions, func(a *sessionpb.Action) bool { return a.GetAtMicros() > micros })
	return run
}
