package session

import (
	"errors"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

const insideStepsMax = 1_000

// inspectedWorld is a copy of the run in which one store is inspected. It is kept from one GetInside to the next.
type inspectedWorld struct {
	world     *branchWorld
	storeID   uint64
	inspector *sim.Inspector
	observed  bool
}

// insideJob plays the copy through the steps that a GetInside asks for. It builds events only for these steps.
type insideJob struct{ asked *sessionpb.GetInside }

func (s *Session) startInside(asked *sessionpb.GetInside) error {
	if asked == nil || asked.StoreId == 0 || asked.ThroughStep < asked.FromStep || asked.ThroughStep-asked.FromStep >= insideStepsMax {
		return errors.New("the query needs a store, and 1 to 1,000 steps")
	}
	b := &branch{config: s.world.branch.config, actions: s.world.branch.actions}
	if w := s.inspected; w == nil || !w.canAnswer(asked) || !w.world.canFollow(b) {
		world, err := newBranchWorld(b, false)
		if err != nil {
			return err
		}
		s.inspected = &inspectedWorld{world: world, storeID: asked.StoreId, inspector: world.Inspect(asked.StoreId)}
	}
	s.inspected.world.branch = b
	s.job = &insideJob{asked: asked}
	return nil
}

// canAnswer reports whether the world has the right store, and has missed nothing of the first step.
func (w *inspectedWorld) canAnswer(asked *sessionpb.GetInside) bool {
	return w.storeID == asked.StoreId && (w.world.Steps() < asked.FromStep || w.world.Steps() == asked.FromStep && w.observed)
}

// canFollow reports whether the world's past is that of a branch.
func (w *branchWorld) canFollow(b *branch) bool {
	if !w.sharesPast(b) {
		return false
	}
	if len(b.actions) == w.action {
		return true
	}
	next := b.actions[w.action]
	return next.AtMicros > w.Now() || next.AtMicros == w.Now() && (next.ByTime || next.AfterStep >= w.Steps())
}

func (j *insideJob) status(s *Session) *sessionpb.Work {
	return &sessionpb.Work{Description: "replaying the run", Done: s.inspected.world.Steps(), Total: j.asked.ThroughStep}
}

func (j *insideJob) work(s *Session) (bool, error) {
	w := s.inspected.world
	for range 32 {
		step, _, ok := w.dueStep()
		if !ok || step > j.asked.ThroughStep {
			s.result.Insides = s.inspected.insidesFrom(j.asked.FromStep)
			return true, nil
		}
		s.inspected.observe(step >= j.asked.FromStep)
		w.runNext()
	}
	return false, nil
}

func (w *inspectedWorld) observe(wanted bool) {
	switch {
	case wanted == w.observed:
	case wanted:
		w.world.Observe(w.inspector)
		w.inspector.Touch()
	default:
		w.world.Observe()
		w.inspector.Insides = nil
	}
	w.observed = wanted
}

// insidesFrom forgets the insides that no longer hold when a step begins, and returns the others.
func (w *inspectedWorld) insidesFrom(step uint64) (encoded [][]byte) {
	i := w.inspector
	for len(i.Insides) > 1 && i.Insides[1].Step < step {
		i.Insides = i.Insides[1:]
	}
	for _, inside := range i.Insides {
		encoded = append(encoded, inside.Encoded)
	}
	return encoded
}
