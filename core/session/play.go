package session

import (
	"fmt"
	"math/bits"

	"raftplay/core/condition"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Limits of the playback speed. Story pace shows the flight of each message slowly, and fast-forwards while no message
// is in flight.
const (
	ppm              = 1_000_000
	speedMin         = ppm / 100
	speedMax         = ppm * 100
	fastForwardSpeed = ppm * 5
	flightMicrosMin  = 50_000
	flightMicrosMax  = 10_000_000
	elapsedMicrosMax = 400_000 // of one request, so that a viewer that was away does not skip anything
)

func (s *Session) startPlay(p *sessionpb.Play) error {
	switch p.GetPace() {
	case sessionpb.Pace_PACE_INSTANT:
		return s.playInstantly(p)
	case sessionpb.Pace_PACE_STORY:
		if f := p.GetFlightMicros(); f < flightMicrosMin || f > flightMicrosMax {
			return fmt.Errorf("a message in flight must be shown for %d ms to %d ms, not %d ms",
				flightMicrosMin/1000, flightMicrosMax/1000, f/1000)
		}
	case sessionpb.Pace_PACE_FIXED:
		if v := p.GetSpeedPpm(); v < speedMin || v > speedMax {
			return fmt.Errorf("the speed must be from 1/100 to 100 times real time, not %d millionths", v)
		}
	default:
		return fmt.Errorf("unknown pace %d", p.GetPace())
	}
	s.play = p
	return nil
}

// advance lets the cluster run for the real time that has passed for the viewer, at the current speed.
func (s *Session) advance(elapsedMicros int64, more func() bool) {
	left := min(max(elapsedMicros, 0), elapsedMicrosMax)
	s.showWatched()
	for s.play != nil {
		world := s.world
		s.speed, s.fastForward = s.pace()
		due, ok := s.due()
		reach := world.Now() + mulDiv(left, s.speed, ppm)
		if !ok || due > reach {
			due, ok = reach, false
		}
		if err := world.CheckLimits(due); err != nil {
			s.play = nil
			s.fail(0, cannotGoOn(err))
			return
		}
		if !ok {
			// Nothing happens in the rest of the time.
			if err := world.AdvanceTo(reach); err != nil {
				s.play = nil
			}
			return
		}
		left -= mulDiv(due-world.Now(), ppm, s.speed)
		left = max(left, 0)
		s.stepObserved()
		s.showWatched()
		if len(s.frame.GetEvents()) >= eventsFrameMax || !more() {
			return
		}
	}
}

// cannotGoOn returns the error for a run that has reached a limit.
func cannotGoOn(limit error) error { return fmt.Errorf("%w: go back, or start a new run", limit) }

// pace returns the current speed of virtual time in ppm, and whether the story is fast-forwarding.
func (s *Session) pace() (speed int64, fastForward bool) {
	if s.play.GetPace() == sessionpb.Pace_PACE_FIXED {
		return s.play.GetSpeedPpm(), false
	}
	if !s.world.Busy() {
		return fastForwardSpeed, true
	}
	shortest := shortestFlight(s.world.Config())
	return min(max(mulDiv(shortest, ppm, s.play.GetFlightMicros()), 1), fastForwardSpeed), false
}

// shortestFlight returns the lowest latency of all links.
func shortestFlight(cfg *sessionpb.Config) int64 {
	of := func(n *sessionpb.Network) int64 { return max(n.GetLatencyMicros()-n.GetJitterMicros(), 100) }
	shortest := of(cfg.GetNetwork())
	for _, l := range cfg.GetLinks() {
		if l.GetNetwork() != nil {
			shortest = min(shortest, of(l.GetNetwork()))
		}
	}
	return shortest
}

// due returns when the next step or action of the branch happens, or time alone ends a watch. ok is false if nothing will happen.
func (s *Session) due() (micros int64, ok bool) {
	micros, _, ok = s.world.due()
	if s.isWatching() && s.watches.next < condition.Never && (!ok || s.watches.next <= micros) {
		return s.watches.next, true
	}
	return micros, ok
}

// stepObserved executes the next step or action of the branch, or lets time pass until that ends a watch. The checker sees its events, and
// the viewer will.
func (s *Session) stepObserved() bool {
	if due, _ := s.due(); s.isWatching() && due == s.watches.next {
		s.watches.advance(due)
		return s.world.AdvanceTo(due) == nil
	}
	s.world.refused = nil
	seq, action := s.world.Seq(), s.world.action
	if !s.world.runNext() {
		return false
	}
	if s.world.action > action {
		s.frame.ActionSeqs = append(s.frame.ActionSeqs, seq)
	}
	if err := s.world.refused; err != nil && !s.world.branch.actions[action].GetWasSkipped() {
		s.fail(0, fmt.Errorf("an action of this run was skipped: %w", err))
	}
	events := s.world.takeEvents()
	s.pending = append(s.pending, events...)
	s.world.recordPosition()
	s.stopAtViolation(events)
	return true
}

// stopAtViolation pauses if there is a violation among the events and the run asks for that.
func (s *Session) stopAtViolation(events []*sessionpb.Event) {
	for _, e := range events {
		if e.GetViolation() != nil && s.world.branch.config.GetStopAtViolation() {
			s.play = nil
		}
	}
}

// mulDiv returns a*b/c for non-negative numbers, without overflow in between.
func mulDiv(a, b, c int64) int64 {
	hi, lo := bits.Mul64(uint64(a), uint64(b))
	if hi >= uint64(c) {
		return 1<<63 - 1
	}
	q, _ := bits.Div64(hi, lo, uint64(c))
	return int64(min(q, 1<<62))
}
