package session

import (
	"errors"
	"fmt"
	"slices"

	"raftplay/core/condition"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

const watchesMax = 64

// watches are the conditions that the viewer waits for. They see the events that the viewer sees, at the same time. The session has
// none when it costs nothing to wait.
type watches struct {
	session *Session
	list    []*watch
	// state is nil until it is that of the viewer's position: after a seek, or when the watches are new.
	state *condition.State
	// next is when time alone can end a watch.
	next int64
	// catchingUp replays the run up to the viewer's position.
	catchingUp *replay
}

type watch struct {
	*sessionpb.Watch
	condition *condition.Condition
	started   bool
	// armed is set once the watch may be met: it may have to be false first.
	armed bool
	// deadline is when the watch expires.
	deadline int64
}

// newWatches returns nil if there is nothing to watch.
func newWatches(s *Session, given []*sessionpb.Watch) (*watches, error) {
	if len(given) > watchesMax {
		return nil, fmt.Errorf("there can be %d watches, not %d", watchesMax, len(given))
	}
	if len(given) == 0 {
		return nil, nil
	}
	w := &watches{session: s, next: condition.Never}
	for _, g := range given {
		c, err := condition.Parse(g.GetCondition())
		if err != nil {
			return nil, err
		}
		if g.GetMicrosMax() > sessionpb.RunMicrosMax {
			return nil, fmt.Errorf("the time to wait is too long: %w", sessionpb.ErrRunTooLong)
		}
		w.list = append(w.list, &watch{Watch: g, condition: c})
	}
	return w, nil
}

func (s *Session) setWatches(given []*sessionpb.Watch) error {
	w, err := newWatches(s, given)
	if err != nil {
		return err
	}
	s.branchesChanged = true
	if w == nil {
		s.watches = nil
		return nil
	}
	if s.watches != nil {
		w.state = s.watches.state
	}
	s.watches = w
	s.job = &watchJob{paused: s.play == nil}
	return nil
}

// watchJob finds out what new watches have missed.
type watchJob struct{ paused bool }

func (j *watchJob) status(s *Session) *sessionpb.Work {
	if s.watches.catchingUp == nil {
		return nil
	}
	return s.watches.catchingUp.progress("replaying the run")
}

func (j *watchJob) work(s *Session) (bool, error) {
	s.stopped = false
	done, err := s.watches.catchUp()
	if done && err == nil {
		s.playNothing = s.stopped && j.paused
	}
	return done, err
}

// catchUp brings the watches to the viewer's position, and reports whether they are there. It may replay the run, because a watch can
// begin in the past, and because the world is ahead of the viewer while events are pending.
func (w *watches) catchUp() (done bool, err error) {
	if w == nil {
		return true, nil
	}
	s := w.session
	if w.catchingUp == nil {
		inPast := slices.ContainsFunc(w.list, func(of *watch) bool { return of.GetAfterSeq() > 0 && of.GetAfterSeq() < s.shownSeq })
		switch {
		case !inPast && w.state != nil && w.state.Seq() == s.shownSeq:
		case !inPast && len(s.pending) == 0:
			w.state = condition.NewState(s.world.Keyframe())
		default:
			w.state = &condition.State{}
			w.catchingUp, err = s.startReplay(w)
			return false, err
		}
	} else if done, err = w.catchingUp.work(); !done || err != nil {
		return done, err
	}
	w.catchingUp = nil
	w.advance(s.world.Now())
	w.check(true)
	return true, nil
}

// Event implements sim.Observer for the replay.
func (w *watches) Event(e *sessionpb.Event) {
	if e.GetSeq() <= w.session.shownSeq {
		w.event(e)
	}
}

func (w *watches) event(e *sessionpb.Event) {
	w.advance(e.GetTimeMicros())
	w.state.Event(e)
	w.check(false)
}

// advance lets time pass, and stops wherever that alone can end a watch.
func (w *watches) advance(to int64) {
	for w.next <= to && len(w.list) > 0 {
		w.state.AdvanceTo(w.next)
		w.check(false)
	}
	w.state.AdvanceTo(to)
}

// check ends the watches that are met or have expired. Those that do not begin in the past begin now if atPosition is set.
func (w *watches) check(atPosition bool) {
	w.next = condition.Never
	now := w.state.Now()
	w.list = slices.DeleteFunc(w.list, func(of *watch) bool {
		if !of.started {
			if after := of.GetAfterSeq(); after == 0 && !atPosition || after > w.state.Seq() {
				return false
			}
			of.started, of.armed, of.deadline = true, !of.GetAgain(), condition.Never
			if of.GetMicrosMax() > 0 {
				of.deadline = now + of.GetMicrosMax()
			}
			of.condition.Start(w.state)
		}
		holds := of.condition.Holds(w.state)
		met := holds && of.armed
		of.armed = of.armed || !holds
		if !met && now < of.deadline {
			w.next = min(w.next, of.condition.Next, of.deadline)
			return false
		}
		w.session.endWatch(of, &sessionpb.WatchMet{Id: of.GetId(), Seq: w.state.Seq(), Expired: !met})
		return true
	})
}

func (s *Session) endWatch(of *watch, met *sessionpb.WatchMet) {
	s.frame.WatchesMet = append(s.frame.WatchesMet, met)
	s.branchesChanged = true
	if of.GetPause() {
		s.play, s.stopped = nil, true
	}
}

// isWatching reports whether the watches have to see what happens.
func (s *Session) isWatching() bool { return s.watches != nil && s.watches.state != nil }

// restartWatches is for when the viewer is somewhere else. catchUp must follow.
func (s *Session) restartWatches() {
	if s.watches == nil {
		return
	}
	s.watches.state, s.watches.catchingUp, s.watches.next = nil, nil, condition.Never
	for _, of := range s.watches.list {
		of.started = false
	}
}

// watchShown passes an event that the viewer sees to the watches.
func (s *Session) watchShown(e *sessionpb.Event) {
	if !s.isWatching() {
		return
	}
	if len(s.watches.list) == 0 {
		s.watches = nil
		return
	}
	s.watches.event(e)
}

// instantJob plays as fast as possible until playback pauses.
type instantJob struct{}

func (s *Session) playInstantly(p *sessionpb.Play) error {
	pauses := s.watches != nil && slices.ContainsFunc(s.watches.list, func(of *watch) bool { return of.GetPause() })
	if !pauses && p.GetUntilSeq() == 0 {
		return errors.New("playing instantly needs a condition at which it ends")
	}
	s.play, s.speed, s.fastForward = p, speedMax, true
	s.job = &instantJob{}
	return nil
}

func (j *instantJob) status(*Session) *sessionpb.Work { return nil }

func (j *instantJob) work(s *Session) (bool, error) {
	for range 32 {
		s.showWatched()
		if s.play == nil {
			return true, nil
		}
		if err := s.stepWithinLimits(); err != nil {
			s.play = nil
			return true, err
		}
	}
	return false, nil
}
