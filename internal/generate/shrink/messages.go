package shrink

import (
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// Messages are numbered as they are sent. So without one action, all later actions on single
// messages would hit the wrong ones, and nothing before them could ever be removed.

type messagesByID map[uint64]*sessionpb.Message

// followMessages plays a run, and returns the messages that its actions name. If it is given those
// of an earlier form of the run, it first points each action to the most similar message.
// Each of these actions gets the identity of its message.
func (s *shrinker) followMessages(run *sessionpb.Run, earlier messagesByID) (named messagesByID) {
	namesMessage := func(a *sessionpb.Action) bool { return sim.MessageIDOf(a) != nil }
	if !run.GetByTime() || !slices.ContainsFunc(run.GetActions()[s.fixed:], namesMessage) {
		return nil
	}
	var flying inFlight
	// A panic of the store may be the very property that is kept.
	defer func() { _ = recover() }()
	w, err := sim.Play(s.fixedPart(run), s.observers...)
	if err != nil {
		return nil
	}
	flying = w.Keyframe().GetMessages()
	w.Observe(append(slices.Clip(s.observers), &flying)...)
	named = messagesByID{}
	for _, a := range run.GetActions()[s.fixed:] {
		if w.RunWhile(a.GetAtMicros(), func() bool { return !w.IsFlooded() }) {
			break
		}
		w.RunUntil(a.GetAtMicros())
		if id := sim.MessageIDOf(a); id != nil {
			if earlier != nil {
				*id = flying.mostSimilar(earlier[*id]).GetId()
			}
			if at := flying.find(*id); at >= 0 {
				named[*id] = flying[at]
			}
			a.Message = w.IdentifyMessage(a)
		}
		_, _ = w.Act(a) // A replay skips refused actions, too.
	}
	return named
}

// fixedPart returns the run up to the last fixed action.
func (s *shrinker) fixedPart(whole *sessionpb.Run) *sessionpb.Run {
	run := &sessionpb.Run{Config: whole.Config, Actions: whole.Actions[:s.fixed], ActionsDone: uint32(s.fixed)}
	if s.fixed > 0 {
		last := run.Actions[s.fixed-1]
		run.Steps, run.NowMicros, run.ByTime = last.AfterStep, last.AtMicros, last.ByTime
	}
	return run
}

// inFlight is an observer that has the messages on their way, oldest first.
type inFlight []*sessionpb.Message

func (f *inFlight) Event(e *sessionpb.Event) {
	if sent := e.GetMessageSent(); sent != nil {
		*f = append(*f, sent.GetMessage())
	}
	if at := f.find(max(e.GetMessageDelivered().GetId(), e.GetMessageLost().GetId())); at >= 0 {
		*f = slices.Delete(*f, at, at+1)
	}
}

func (f inFlight) find(id uint64) int {
	return slices.IndexFunc(f, func(m *sessionpb.Message) bool { return m.GetId() == id })
}

// likeness is what two messages must have in common to stand for each other.
type likeness struct {
	from, to, region uint64
	messageType      sessionpb.MessageType
	chunk            uint32
	entries          int
}

func likenessOf(m *sessionpb.Message) likeness {
	return likeness{m.GetFromStore(), m.GetToStore(), m.GetRegionId(), m.GetType(), m.GetChunk(), len(m.GetEntryTerms())}
}

// mostSimilar returns the like message that was sent at about the same time, or nil.
func (f inFlight) mostSimilar(wanted *sessionpb.Message) (best *sessionpb.Message) {
	distance := func(m *sessionpb.Message) int64 {
		micros := m.GetSentMicros() - wanted.GetSentMicros()
		return max(micros, -micros)
	}
	for _, m := range f {
		if likenessOf(m) != likenessOf(wanted) {
			continue
		}
		if m.GetId() == wanted.GetId() && distance(m) == 0 {
			return m
		}
		if best == nil || distance(m) < distance(best) {
			best = m
		}
	}
	return best
}
