package sim

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// clockRateNormalPPM is the rate of an accurate clock.
const clockRateNormalPPM = 1_000_000

// clock is a store's clock. elapsed drives its ticks and is monotonic; localTime is the time of day that the store sees,
// which can also jump.
type clock struct {
	ratePPM, tickJitterMicros int64
	// elapsedAtChange is the value of elapsed at changedAt, when the rate last changed.
	elapsedAtChange, changedAt int64
	jumpedMicros               int64
}

func newClock(cfg *sessionpb.Config, storeID uint64) clock {
	c := clock{ratePPM: clockRateNormalPPM}
	for _, own := range cfg.GetClocks() {
		if own.GetStoreId() == storeID {
			c.setRate(own.GetClock(), 0)
		}
	}
	return c
}

// setRate changes the clock's rate and jitter from now on.
func (c *clock) setRate(how *sessionpb.Clock, now int64) {
	c.elapsedAtChange, c.changedAt = c.elapsed(now), now
	c.ratePPM, c.tickJitterMicros = ratePPM(how), how.GetTickJitterMicros()
}

func ratePPM(how *sessionpb.Clock) int64 {
	if rate := how.GetRatePpm(); rate != 0 {
		return int64(rate)
	}
	return clockRateNormalPPM
}

// elapsed returns how long the clock has run, in its own microseconds. Splitting the multiplication avoids overflow without
// losing precision.
func (c *clock) elapsed(now int64) int64 {
	passed := now - c.changedAt
	return c.elapsedAtChange + passed/clockRateNormalPPM*c.ratePPM + passed%clockRateNormalPPM*c.ratePPM/clockRateNormalPPM
}

func (c *clock) localTime(now int64) int64 { return c.elapsed(now) + c.jumpedMicros }

// timeWhenElapsed returns the first time at which elapsed has reached a value, but no time before the last change of the
// rate.
func (c *clock) timeWhenElapsed(elapsed int64) int64 {
	left := max(0, elapsed-c.elapsedAtChange)
	return c.changedAt + left/c.ratePPM*clockRateNormalPPM + (left%c.ratePPM*clockRateNormalPPM+c.ratePPM-1)/c.ratePPM
}

// localNow is store.Config.Now.
func (m *machine) localNow() int64 { return m.clock.localTime(m.w.now) }

// localMicros returns the time that the store's clock shows if it differs from the true time, and otherwise 0.
func (m *machine) localMicros() int64 {
	if local := m.localNow(); local != m.w.now {
		return local
	}
	return 0
}

// nextTick is when the next tick is due: at a value of clock.elapsed, plus a random delay.
type nextTick struct{ elapsed, jitter int64 }

// startTicker schedules the first tick.
func (m *machine) startTicker(phaseMicros int64) { m.tickAt(m.clock.elapsed(m.w.now) + phaseMicros) }

// scheduleNextTick schedules the tick after the current one. If the current one was late, because of jitter or a pause, the
// next one is a full base tick after it. So ticks are never closer together than a base tick.
func (m *machine) scheduleNextTick() {
	from := m.next.elapsed
	if m.clock.timeWhenElapsed(from) < m.w.now {
		from = m.clock.elapsed(m.w.now)
	}
	m.tickAt(from + m.w.config.Raft.BaseTickMicros)
}

func (m *machine) tickAt(elapsed int64) {
	m.next = nextTick{elapsed: elapsed, jitter: m.tickJitterDraws.Between(0, m.clock.tickJitterMicros)}
	m.w.queue.add(m.tickEvent())
}

func (m *machine) tickEvent() scheduledEvent {
	due := m.clock.timeWhenElapsed(m.next.elapsed) + m.next.jitter
	return scheduledEvent{due: max(due, m.w.now), kind: eventTick, store: uint32(m.id - 1)}
}

// rescheduleTick moves the next tick after the clock has changed.
func (m *machine) rescheduleTick() {
	isTick := func(e *scheduledEvent) bool { return e.kind == eventTick && m.isOwnEvent(e) }
	m.next.jitter = min(m.next.jitter, m.clock.tickJitterMicros)
	if !m.paused {
		m.w.queue.remove(isTick)
		if m.store != nil {
			m.w.queue.add(m.tickEvent())
		}
		return
	}
	for i := range m.queuedEvents {
		// A tick that is already due keeps its place in the queue.
		if e := &m.queuedEvents[i]; isTick(e) && e.due > m.w.now {
			e.due = m.tickEvent().due
		}
	}
}

const (
	clockRatePPMMin     = 10_000
	clockRatePPMMax     = 10_000_000
	tickJitterMicrosMax = 10_000_000
	clockJumpMicrosMax  = 3_600_000_000
)

func validateClock(c *sessionpb.Clock) error {
	if rate := c.GetRatePpm(); rate != 0 && (rate < clockRatePPMMin || rate > clockRatePPMMax) {
		return fmt.Errorf("a clock's rate must be %d to %d millionths of real time, or 0 for an exact clock, not %d", clockRatePPMMin, clockRatePPMMax, rate)
	}
	return within("the delay of a tick", c.GetTickJitterMicros(), 0, tickJitterMicrosMax)
}

func validateSetClock(a *sessionpb.SetClock) error {
	if a.GetClock() == nil && a.GetJumpMicros() == 0 {
		return errors.New("the action does not change the clock")
	}
	return cmp.Or(validateClock(a.GetClock()), within("a clock's jump", a.GetJumpMicros(), -clockJumpMicrosMax, clockJumpMicrosMax))
}

// setClock changes the rate and jitter of a store's clock, if given, and makes it jump. The store may be down.
func (w *World) setClock(a *sessionpb.SetClock) error {
	m, err := w.storeByID(a.GetStoreId())
	if err != nil {
		return err
	}
	if local := m.localNow(); a.GetJumpMicros() < 0 && local+a.GetJumpMicros() <= 0 {
		return fmt.Errorf("S%d's clock is at %s and cannot go back by %s, to before the start of the run",
			m.id, millis(local), millis(-a.GetJumpMicros()))
	}
	if a.GetClock() != nil {
		m.clock.setRate(a.GetClock(), w.now)
		w.configureClock(m.id, a.GetClock())
	}
	m.clock.jumpedMicros += a.GetJumpMicros()
	m.rescheduleTick()
	if w.observed {
		w.emit(m.id, &sessionpb.Event{Body: &sessionpb.Event_ClockSet{ClockSet: &sessionpb.ClockSet{
			Clock:      &sessionpb.Clock{RatePpm: uint32(m.clock.ratePPM), TickJitterMicros: m.clock.tickJitterMicros},
			JumpMicros: a.GetJumpMicros(), LocalMicros: m.localNow()}}})
	}
	return nil
}

// configureClock updates the list of clocks in the configuration. Accurate clocks are not listed.
func (w *World) configureClock(storeID uint64, how *sessionpb.Clock) {
	own := slices.DeleteFunc(slices.Clone(w.config.Clocks), func(c *sessionpb.StoreClock) bool { return c.GetStoreId() == storeID })
	if ratePPM(how) != clockRateNormalPPM || how.GetTickJitterMicros() != 0 {
		own = append(own, &sessionpb.StoreClock{
			StoreId: storeID, Clock: &sessionpb.Clock{RatePpm: uint32(ratePPM(how)), TickJitterMicros: how.GetTickJitterMicros()}})
	}
	next := proto.CloneOf(w.config)
	next.Clocks = own
	w.config = next
}
