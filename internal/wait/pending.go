package wait

import "time"

// Pending holds calls that wait for their response, each until its deadline. One timer serves all of them, and is not touched when a call
// completes. So it usually fires for a call that has long completed, and Expire then sets it anew.
//
// Its owner guards all methods but Due with one lock.
type Pending[K comparable, V any] struct {
	calls map[K]pendingCall[V]
	timer *time.Timer
	// earliest is when the timer fires, which is at or before each deadline in calls. It is zero while the timer is not set.
	earliest time.Time
}

type pendingCall[V any] struct {
	value    V
	deadline time.Time
}

// NewPending returns a Pending without calls.
func NewPending[K comparable, V any]() *Pending[K, V] {
	p := &Pending[K, V]{calls: map[K]pendingCall[V]{}, timer: time.NewTimer(time.Hour)}
	p.timer.Stop()
	return p
}

// Add adds a call with a key that no other has.
func (p *Pending[K, V]) Add(key K, value V, deadline time.Time) {
	p.calls[key] = pendingCall[V]{value, deadline}
	p.fireBy(deadline)
}

func (p *Pending[K, V]) fireBy(deadline time.Time) {
	if p.earliest.IsZero() || deadline.Before(p.earliest) {
		p.earliest = deadline
		p.timer.Reset(time.Until(deadline))
	}
}

// Remove removes a call, and reports whether it was still waiting.
func (p *Pending[K, V]) Remove(key K) (value V, waited bool) {
	call, waited := p.calls[key]
	delete(p.calls, key)
	return call.value, waited
}

// Len returns the number of calls.
func (p *Pending[K, V]) Len() int { return len(p.calls) }

// Due delivers the time when Expire has to be called.
func (p *Pending[K, V]) Due() <-chan time.Time { return p.timer.C }

// Expire removes the calls whose deadline has passed, and passes each to expired.
func (p *Pending[K, V]) Expire(now time.Time, expired func(K, V)) {
	p.earliest = time.Time{}
	for key, call := range p.calls {
		if call.deadline.After(now) {
			p.fireBy(call.deadline)
		} else {
			delete(p.calls, key)
			expired(key, call.value)
		}
	}
}

// Clear removes all calls, and passes each to removed.
func (p *Pending[K, V]) Clear(removed func(K, V)) {
	p.timer.Stop()
	p.earliest = time.Time{}
	for key, call := range p.calls {
		delete(p.calls, key)
		removed(key, call.value)
	}
}
