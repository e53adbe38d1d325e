package gateway

import (
	"cmp"
	"fmt"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// samplingWindow limits what viewers are shown when there are too many events. Each window begins with a keyframe. After it,
// viewers get every event until the limit is reached, and then nothing until the next window begins. All viewers and all
// stores share the same windows, so that a window is a consistent part of the cluster's history, no store sends events that
// no viewer is shown, and one keyframe serves all viewers. A window that stays below the limit needs no new keyframe.
type samplingWindow struct {
	number        uint64
	startedMicros int64 // on the gateway's clock
	// limited says that a viewer has reached the limit in this window, throttled that the stores were asked for fewer events
	// than they have.
	limited, throttled bool
	// previousLimited says that either was true of the previous window. All viewers then continue from a keyframe later than
	// afterRound.
	previousLimited bool
	afterRound      uint64
	// hasNews says that a journal has new records, so a role may have changed among the events that are left out.
	hasNews bool
	// heldUntilMicros is how long a viewer's own command needs the window to last.
	heldUntilMicros int64
	// sampledUntilMicros is how long viewers are told that events are left out.
	sampledUntilMicros int64
}

const (
	// newsWindowMicros is the length of a window with news, so that viewers soon get the new roles.
	newsWindowMicros = 250_000
	// sampledMicros keeps the note that events are left out from flickering.
	sampledMicros = 3 * secondMicros
)

// keyframesPerSecond is about how many viewers get a keyframe each second. With more viewers, limited windows last longer.
const keyframesPerSecond = 20

// limitedWindowMicros is the length of a window in which events are left out.
func (w *watch) limitedWindowMicros() int64 {
	return secondMicros * max(int64(w.g.Viewers()), keyframesPerSecond) / keyframesPerSecond
}

func (w *watch) windowOver(now int64) bool {
	length := int64(secondMicros)
	if w.window.limited || w.window.throttled {
		length = w.limitedWindowMicros()
		if now < min(w.window.heldUntilMicros, w.window.startedMicros+length+heldMicrosMax) {
			return false
		}
		if w.window.hasNews && w.g.Viewers() <= keyframesPerSecond {
			length = newsWindowMicros
		}
	}
	return now-w.window.startedMicros >= length
}

// advanceWindow starts the next window when it is due. The caller holds the watch's mutex, as for all functions below.
func (w *watch) advanceWindow(now int64) {
	if !w.windowOver(now) {
		return
	}
	s := &w.window
	s.number, s.startedMicros = s.number+1, now
	s.previousLimited, s.limited = s.limited || s.throttled, false
	s.hasNews = false
	if s.previousLimited {
		s.afterRound = w.requestKeyframe()
		s.sampledUntilMicros = now + w.limitedWindowMicros() + sampledMicros
	}
	w.setStoreRates()
	if s.previousLimited {
		w.notifyAll()
	}
}

// storeRate limits the events of one store; see Stream.LimitRate.
type storeRate struct {
	perSecond uint32
	pause     time.Duration
}

const (
	// shareFraction bounds how small a store's share of the limit gets: at least 1/16, so that a store that becomes busy is
	// noticed.
	shareFraction = 16
	// busyFraction bounds how far the limit is lowered while the stores are busy: to 1/5. Sending events slows a store down,
	// and it sends them as fast as they happen. At 200,000 events a second, 5,000 of them would delay every command during 25
	// ms of each second.
	busyFraction = 5
	// pauseMargin is how much longer than a window a store pauses when it gets no request.
	pauseMargin = 250 * time.Millisecond
)

// setStoreRates asks the stores for no more events than viewers are shown. If they have more, each gets a share in proportion
// to its events, so that all of them reach their limit at about the same time.
func (w *watch) setStoreRates() {
	most, total := uint64(w.g.limits.EventsPerSecondMax), w.metrics.total()
	w.window.throttled = total > most
	if w.window.throttled {
		most = max(most*most/total, most/busyFraction)
	}
	rest := time.Duration(w.limitedWindowMicros())*time.Microsecond + pauseMargin
	for id, c := range w.connections {
		p := storeRate{uint32(most), rest}
		if rate := w.metrics.rate(id); w.window.throttled {
			p.perSecond = uint32(max(most*rate/total, most/shareFraction, 1))
		}
		// Small changes are not worth a message.
		if was := c.rate; was.pause != p.pause || max(was.perSecond, p.perSecond)-min(was.perSecond, p.perSecond) > uint32(most/shareFraction/2) {
			c.rate = p
			c.wake.Notify()
		}
	}
}

// viewerBudget limits the events that a viewer is shown in one sampling window, and counts how many it was shown and how many
// there were.
type viewerBudget struct {
	eventsMax     int
	window        uint64 // number of the current one
	startedMicros int64  // when the viewer entered it, on the gateway's clock
	// shown counts the events shown in this window, events those that there were for this viewer.
	shown, events uint64
	// limited says that the limit was reached in this window.
	limited bool
	// isLifted says that the limit does not apply at present.
	isLifted bool
	// lastShown and lastEvents are the counts of the previous window, per second.
	lastShown, lastEvents uint64
}

const secondMicros = 1_000_000

func (p *viewerBudget) startWindow(number uint64, now int64) {
	seconds := uint64(max(1, (now-p.startedMicros+secondMicros/2)/secondMicros))
	p.lastShown, p.lastEvents = p.shown/seconds, p.events/seconds
	p.window, p.startedMicros = number, now
	p.shown, p.events, p.limited = 0, 0, false
}

// remaining returns how many more events may be shown in this window.
func (p *viewerBudget) remaining() int {
	if p.isLifted {
		return p.eventsMax
	}
	return max(0, p.eventsMax-int(p.shown))
}

// enterWindow moves the viewer to the current window. It reports whether the viewer has been too slow, so that the log no
// longer holds its position.
func (s *Session) enterWindow(now int64) (tooSlow bool) {
	w := s.w
	s.budget.isLifted = now < s.wholeUntilMicros
	if !s.needsKeyframe && s.position < w.log.first {
		if !s.waitsForWindow(now) {
			return true
		}
		// The gap makes the viewer continue from a keyframe when the next window begins.
		s.skipTo(w.log.first)
		s.gap.Reason = s.limitReason()
	}
	if s.budget.window == w.window.number {
		return false
	}
	if ahead := w.log.next - s.position; !s.needsKeyframe && (s.budget.limited && (s.gap != nil || ahead > uint64(s.budget.eventsMax/4)) || w.window.previousLimited) {
		s.skipToWindowStart()
	}
	s.budget.startWindow(w.window.number, now)
	return false
}

// skipToWindowStart moves the viewer to the keyframe with which the current window begins, or to the next one if that is too
// old.
func (s *Session) skipToWindowStart() {
	w := s.w
	until, afterRound := w.log.next, w.window.afterRound
	latest := w.latest
	switch begun := latest != nil && latest.round > afterRound; {
	case !w.window.previousLimited || begun && latest.position < s.position:
		afterRound = w.requestKeyframe()
	case begun:
		until = latest.position
	}
	s.skipTo(until)
	s.waitForKeyframe(s.limitReason(), afterRound)
}

func (s *Session) limitReason() string {
	return fmt.Sprintf("more than %d events a second", s.budget.eventsMax)
}

// waitsForWindow reports whether the viewer has used up its budget and waits for the next window, or could not yet ask for
// events since that began.
func (s *Session) waitsForWindow(now int64) bool {
	w := &s.w.window
	return s.budget.limited && s.budget.remaining() == 0 &&
		(s.budget.window == w.number || s.budget.window+1 == w.number && now-w.startedMicros < secondMicros)
}

// onLogOverflow handles a viewer that was too slow: it continues from a new keyframe, or is disconnected if this happens too
// often.
func (s *Session) onLogOverflow(d *EncodedFrame) {
	s.skipTo(s.w.log.next)
	s.waitForKeyframe("the viewer was too slow", s.w.requestKeyframe())
	s.budget.startWindow(s.w.window.number, s.g.micros())
	now := s.g.cfg.Now()
	s.overflows = append(s.overflows, now)
	for now.Sub(s.overflows[0]) > overflowSpan {
		s.overflows = s.overflows[1:]
	}
	if len(s.overflows) >= overflowsMax {
		d.frame.Closed = fmt.Sprintf("the viewer was too slow %d times within %v: reconnect, or filter events", overflowsMax, overflowSpan)
	}
}

// skipTo moves the viewer's position without showing anything, and adds the events that it misses to its gap. Those that the log has dropped
// count whatever the viewer's filter is.
func (s *Session) skipTo(to uint64) {
	missed := max(s.w.log.first, s.position) - s.position
	for s.position += missed; s.position < to; s.position++ {
		r := s.w.log.at(s.position)
		if s.filter.wants(r.subject) {
			missed++
		}
		missed += r.leftOut
	}
	s.budget.events += missed
	s.gap = cmp.Or(s.gap, &sessionpb.Gap{})
	s.gap.Events += missed
}

// waitForKeyframe stops the viewer's events until there is a keyframe later than afterRound. It follows skipTo.
func (s *Session) waitForKeyframe(reason string, afterRound uint64) {
	s.needsKeyframe, s.afterRound = true, max(s.afterRound, afterRound)
	s.gap.Reason = reason
}
