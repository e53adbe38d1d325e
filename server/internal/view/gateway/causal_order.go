package gateway

import (
	"cmp"
	"fmt"
	"slices"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// merger puts the events of all stores into one stream in causal order. It has no clock and no goroutine of its own: each
// call passes the current time of the gateway's clock, in microseconds.
//
// The stream keeps the order of each store, a message never arrives before it is sent, and time never goes back. Where
// causality leaves a choice, earlier events come first. An event waits at most OrderWait for earlier events of other stores.
// The arrival of a message waits at most SenderWait for its sender to report the sending.
type merger struct {
	limits     *Limits
	ids        *idSequence
	stores     []*storeQueue // sorted by ID
	inFlight   inFlightMessages
	operations operations
	state      *event.Cluster
	// paused has the stores that an operator has paused, which they cannot report themselves.
	paused map[uint64]bool
	// lastMicros is the time of the last event in the stream.
	lastMicros int64

	// onEvent is called with every event of the stream, which must not be changed any more. leftOut is how many events the
	// store left out before it.
	onEvent func(e *sessionpb.Event, subject eventSubject, leftOut uint64)
	// onStateReported is called for each state report, before it is applied to state.
	onStateReported func(store *sessionpb.StoreState, leftOut uint64)
}

func newMerger(limits *Limits, n *idSequence) *merger {
	return &merger{
		limits: limits, ids: n, state: &event.Cluster{}, paused: map[uint64]bool{},
		inFlight: newInFlightMessages(limits.InFlightMax), operations: newOperations(limits.OperationsMax),
		onEvent: func(*sessionpb.Event, eventSubject, uint64) {}, onStateReported: func(*sessionpb.StoreState, uint64) {},
	}
}

// store returns nil for a store that was not added.
func (m *merger) store(storeID uint64) *storeQueue {
	i, found := slices.BinarySearchFunc(m.stores, storeID, func(s *storeQueue, id uint64) int { return cmp.Compare(s.id, id) })
	if !found {
		return nil
	}
	return m.stores[i]
}

// addStore adds a store whose state is not known yet.
func (m *merger) addStore(storeID uint64) {
	if m.store(storeID) != nil {
		return
	}
	m.stores = append(m.stores, &storeQueue{id: storeID, writeIDs: map[uint64]uint64{}, queuedSends: map[uint64]bool{}})
	slices.SortFunc(m.stores, func(a, b *storeQueue) int { return cmp.Compare(a.id, b.id) })
	m.state.SetStore(&sessionpb.StoreState{Id: storeID})
}

// connected records that a store's event stream has begun.
func (m *merger) connected(storeID uint64, hello *rpcpb.WatchHello, now int64) {
	m.enqueue(storeID, queuedEvent{hello: hello, receivedMicros: now})
}

// alive records that a store was running at a time on its own clock.
func (m *merger) alive(storeID uint64, wallMicros int64) {
	if s := m.store(storeID); s.clockKnown {
		s.aliveMicros = wallMicros + s.clockOffset
	}
}

// disconnected records that a store's event stream has ended. Its last response came at the time of day silentSince.
func (m *merger) disconnected(storeID uint64, reason string, now, silentSince int64) {
	end := max(m.store(storeID).newestMicros, m.store(storeID).aliveMicros)
	m.enqueue(storeID, queuedEvent{disconnectReason: reason, receivedMicros: now, endMicros: end, silentSince: silentSince})
}

// observe adds an event that a store has sent.
func (m *merger) observe(storeID uint64, observed *rpcpb.ObservedEvent, now int64) {
	if observed.GetEvent().GetBody() != nil {
		m.enqueue(storeID, queuedEvent{observed: observed, receivedMicros: now})
	}
}

func (m *merger) enqueue(storeID uint64, h queuedEvent) {
	s := m.store(storeID)
	s.push(h)
	for len(s.queue) > m.limits.HeldEventsMax {
		m.release(s, h.receivedMicros)
	}
}

// drain releases every event whose turn it is, and gives up on what has waited too long.
func (m *merger) drain(now int64) {
	// The stores may still report events of the last moments, so what the gateway concludes itself is dated before them.
	settled := now - (m.limits.SenderWait + m.limits.OrderWait).Microseconds()
	for s := m.nextStore(now); s != nil; s = m.nextStore(now) {
		m.release(s, now)
	}
	for {
		f, reason := m.inFlight.expired(now, m.limits.LostAfter.Microseconds())
		if f == nil {
			break
		}
		if f.isUnreported {
			continue
		}
		if to := f.message.GetToStore(); m.paused[to] {
			reason = fmt.Sprintf("S%d is paused, and may still get it when it resumes", to)
		}
		m.emit(&sessionpb.Event{StoreId: f.message.GetToStore(), TimeMicros: m.monotonicTime(settled), Body: &sessionpb.Event_MessageLost{
			MessageLost: &sessionpb.MessageLost{
				Id: f.message.GetId(), Reason: sessionpb.LossReason_LOSS_REASON_UNCONFIRMED, Detail: reason,
			}}}, f.subject, 0)
	}
	for {
		p, reason := m.operations.expired(now)
		if p == nil {
			return
		}
		response := unknownOutcome(reason)
		t := m.monotonicTime(settled)
		m.operations.end(p.key, response, t)
		m.emit(&sessionpb.Event{StoreId: p.operation.GetToStore(), TimeMicros: t, Body: &sessionpb.Event_OperationEnded{
			OperationEnded: &sessionpb.OperationEnded{Id: p.operation.GetId(), Response: response}}}, p.subject, 0)
	}
}

// nextStore returns the store whose first event is next, or nil if all have to wait. An event that has waited too long for a
// sender is released only when no other can be, because the sending it waits for may still be in another queue.
func (m *merger) nextStore(now int64) *storeQueue {
	first, firstMicros := m.earliestStore()
	if first == nil || !m.inOrder(first, firstMicros, now) {
		return m.overdueStore(now)
	}
	return first
}

// earliestStore returns the store with the earliest event that does not wait for a sender, and the time of that event.
func (m *merger) earliestStore() (first *storeQueue, firstMicros int64) {
	for _, s := range m.stores {
		if len(s.queue) == 0 || m.waitsForSender(&s.queue[0]) {
			continue
		}
		h := &s.queue[0]
		if h.observed == nil {
			return s, 0
		}
		if t := h.storeMicros() + s.clockOffset; first == nil || t < firstMicros {
			first, firstMicros = s, t
		}
	}
	return first, firstMicros
}

// inOrder reports whether no other store can still report an earlier event, or whether the event has waited long enough for
// one.
func (m *merger) inOrder(first *storeQueue, firstMicros, now int64) bool {
	if h := &first.queue[0]; h.observed == nil || now-h.receivedMicros >= m.limits.OrderWait.Microseconds() {
		return true
	}
	return !slices.ContainsFunc(m.stores, func(s *storeQueue) bool {
		return s.connected && len(s.queue) == 0 && s.newestMicros < firstMicros
	})
}

// overdueStore returns a store whose first event has waited long enough for a sender. If the sending has been received, but is behind another
// event that waits, that one has to give up first.
func (m *merger) overdueStore(now int64) *storeQueue {
	for _, s := range m.stores {
		if len(s.queue) == 0 || !m.waitsForSender(&s.queue[0]) {
			continue
		}
		patience := m.limits.SenderWait.Microseconds()
		if key, _ := messageEnd(s.queue[0].observed); m.store(key.store).queuedSends[key.id] {
			patience *= 2
		}
		if now-s.queue[0].receivedMicros >= patience {
			return s
		}
	}
	return nil
}

// messageEnd returns the message whose arrival or loss an event reports, if another store has sent it.
func messageEnd(observed *rpcpb.ObservedEvent) (messageKey, bool) {
	id := uint64(0)
	switch b := observed.GetEvent().GetBody().(type) {
	case *sessionpb.Event_MessageDelivered:
		id = b.MessageDelivered.GetId()
	case *sessionpb.Event_MessageLost:
		id = b.MessageLost.GetId()
	}
	return messageKey{observed.GetFromStore(), observed.GetFromIncarnation(), id}, id != 0 && observed.GetFromStore() != 0
}

// waitsForSender reports whether the sending of an arrived message can still be reported.
func (m *merger) waitsForSender(h *queuedEvent) bool {
	p, arrives := messageEnd(h.observed)
	if !arrives || m.inFlight.byKey[p] != nil {
		return false
	}
	from := m.store(p.store)
	if from == nil || len(from.queue) == 0 && !from.connected {
		return false // The sending will not be reported.
	}
	if p.incarnation == from.sent.incarnation {
		return !from.sent.omitted(p.id)
	}
	return p.incarnation > from.sent.incarnation
}

// monotonicTime returns the time for an event that happened at the given time or later.
func (m *merger) monotonicTime(earliest int64) int64 {
	m.lastMicros = max(m.lastMicros, earliest)
	return m.lastMicros
}

// release moves the first event of a queue to the stream.
func (m *merger) release(s *storeQueue, now int64) {
	h := s.pop()
	switch {
	case h.hello != nil:
		m.startStream(s, h.hello)
	case h.observed == nil:
		m.endStream(s, &h, now)
	default:
		m.translate(s, &h, now)
	}
}

func (m *merger) startStream(s *storeQueue, hello *rpcpb.WatchHello) {
	if s.sent.incarnation != hello.GetIncarnation() {
		s.sent = sentMessages{incarnation: hello.GetIncarnation()}
		clear(s.writeIDs)
	}
	s.sent.afterGap = true
	s.connected, s.reported = true, false
}

// endStream marks the store as down. The rest of its state stays as last known.
func (m *merger) endStream(s *storeQueue, h *queuedEvent, now int64) {
	if !s.connected {
		return
	}
	s.connected = false
	clear(s.writeIDs)
	m.operations.expireFrom(s.id, now)
	m.inFlight.expireTo(s.id)
	state := event.CopyStore(m.state.Store(s.id))
	state.Up, state.Paused, state.Writes, state.WrittenIds, state.Snapshots = false, false, nil, nil, nil
	state.SilentSinceMicros = new(h.silentSince)
	m.emit(&sessionpb.Event{StoreId: s.id, TimeMicros: m.monotonicTime(h.endMicros), Body: &sessionpb.Event_StoreStateReported{
		StoreStateReported: &sessionpb.StoreStateReported{Store: state, Reason: h.disconnectReason}}}, eventSubject{stores: [2]uint64{s.id}}, 0)
}

// emit applies an event to the state and passes it on.
func (m *merger) emit(e *sessionpb.Event, subject eventSubject, leftOut uint64) {
	m.state.Apply(e)
	m.onEvent(e, subject, leftOut)
}

// skewMicrosMax is how much older than its receipt an event may be. If it is older than that, the store's clock was set back.
const skewMicrosMax = 1_000_000

// queuedEvent is an event that waits for its turn, or the beginning or end of a store's stream.
type queuedEvent struct {
	observed *rpcpb.ObservedEvent
	// receivedMicros is on the gateway's clock.
	receivedMicros int64
	// hello is set at the beginning of a stream, disconnectReason at its end.
	disconnectReason string
	hello            *rpcpb.WatchHello
	// endMicros is set at the end of a stream: the time of the store's last event, on the session clock.
	endMicros   int64
	silentSince int64
}

// storeMicros is the time of the event on the store's own clock.
func (h *queuedEvent) storeMicros() int64 { return h.observed.GetEvent().GetTimeMicros() }

// sentID returns the store's ID of the message that the event sends, or 0.
func (h *queuedEvent) sentID() uint64 {
	return h.observed.GetEvent().GetMessageSent().GetMessage().GetId()
}

// storeQueue holds the events of one store that wait for their turn, and what is needed to translate them.
type storeQueue struct {
	id uint64
	// connected says that the stream is open and everything received before it was released.
	connected bool
	// reported says that the current stream has reported the store's state, everReported that any stream has.
	everReported, reported bool
	sent                   sentMessages
	// queue is in the store's own order.
	queue []queuedEvent
	// queuedSends has the store's IDs of the messages whose sending is in the queue.
	queuedSends map[uint64]bool

	// clockOffset is what to add to the store's time to get the session clock. clockKnown says that it was measured in this
	// stream.
	clockOffset int64
	clockKnown  bool
	// newestMicros is the latest time of an event received from the store, on the session clock.
	newestMicros int64
	// aliveMicros is when the store last sent metrics, on the session clock. Members of etcd may have no events for a while.
	aliveMicros int64

	// writeIDs maps the store's IDs of unfinished disk writes to the session's.
	writeIDs map[uint64]uint64
}

// push appends to the queue. It also measures the store's clock, since the delay of the event is known here.
func (s *storeQueue) push(h queuedEvent) {
	switch {
	case h.hello != nil:
		s.clockKnown = false
	case h.observed != nil:
		// An event cannot be received before it happens, so the event with the shortest delay gives the best estimate of the
		// clock.
		t := h.storeMicros() + s.clockOffset
		if !s.clockKnown || t > h.receivedMicros || t < h.receivedMicros-skewMicrosMax {
			s.clockKnown, s.clockOffset = true, h.receivedMicros-h.storeMicros()
		}
		s.newestMicros = max(s.newestMicros, h.storeMicros()+s.clockOffset)
		if id := h.sentID(); id != 0 {
			s.queuedSends[id] = true
		}
	}
	s.queue = append(s.queue, h)
}

func (s *storeQueue) pop() queuedEvent {
	h := s.queue[0]
	s.queue[0] = queuedEvent{}
	delete(s.queuedSends, h.sentID())
	if s.queue = s.queue[1:]; len(s.queue) == 0 {
		s.queue = nil
	}
	return h
}

// idRange is a range of message IDs that a store did not report, including both ends.
type idRange struct{ from, to uint64 }

// gapsMax is how many gaps are remembered. IDs below the oldest one count as part of it.
const gapsMax = 32

// sentMessages knows which of a store's messages were sent without a report, so that nothing waits for those reports.
type sentMessages struct {
	incarnation uint64
	highest     uint64
	// afterGap says that the store left out events since the last message it reported.
	afterGap bool
	gaps     []idRange
}

// add records that the store has reported the sending of a message.
func (l *sentMessages) add(id uint64) {
	if l.afterGap && id > l.highest+1 {
		l.gaps = append(l.gaps, idRange{l.highest + 1, id - 1})
		if len(l.gaps) > gapsMax {
			l.gaps = l.gaps[1:]
			l.gaps[0].from = 0
		}
	}
	l.afterGap = false
	l.highest = max(l.highest, id)
}

// omitted reports whether the sending of a message was left out of the stream.
func (l *sentMessages) omitted(id uint64) bool {
	return slices.ContainsFunc(l.gaps, func(gap idRange) bool { return gap.from <= id && id <= gap.to })
}
