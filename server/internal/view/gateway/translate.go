package gateway

import sessionpb "raftplay/core/pb/sessionpb/v1"

// leaseMicrosMax is the longest plausible lease. One that seems to last longer comes from a clock that was changed.
const leaseMicrosMax = 60_000_000

// translate moves an event to the session clock, gives it the session's IDs, and emits it. An event that refers to something
// unknown is dropped: that began before the watch did, or its beginning was left out.
func (m *merger) translate(s *storeQueue, h *queuedEvent, now int64) {
	e, storeMicros := h.observed.Event, h.storeMicros()
	var ends *inFlightMessage
	if p, arrives := messageEnd(h.observed); arrives {
		if ends = m.inFlight.end(p); ends == nil {
			return
		}
		ends.queue.arrived(ends.message, h.receivedMicros)
		// If a message arrives before it was sent, the receiver's clock is behind. The comparison uses the sender's own time and
		// not the time in the merged stream, which may be later: otherwise two stores could push each other's clocks ahead
		// forever.
		s.clockOffset = max(s.clockOffset, ends.sentMicros-storeMicros)
	}
	e.Seq, e.Step, e.StoreId, e.TimeMicros = 0, 0, s.id, m.monotonicTime(storeMicros+s.clockOffset)
	if shown, ok := e.Body.(*sessionpb.Event_StoreStateReported); ok {
		m.reportState(s, h, shown.StoreStateReported, storeMicros, now)
		return
	}
	if subject, known := m.translateIDs(s, e, ends, storeMicros, h.receivedMicros); known {
		m.translateStates(s, e, storeMicros)
		m.emit(e, subject, 0)
	}
}

// translateIDs replaces the store's IDs by the session's, and returns what the event is about. It reports false if the event
// refers to something unknown.
func (m *merger) translateIDs(s *storeQueue, e *sessionpb.Event, ends *inFlightMessage, storeMicros, receivedMicros int64) (subject eventSubject, known bool) {
	subject = eventSubject{stores: [2]uint64{s.id}}
	switch b := e.Body.(type) {
	case *sessionpb.Event_MessageSent:
		return m.translateMessage(s, e, b.MessageSent.GetMessage(), storeMicros+s.clockOffset, receivedMicros)
	case *sessionpb.Event_MessageDelivered:
		if ends == nil {
			return subject, false
		}
		b.MessageDelivered.Id = ends.message.GetId()
		return ends.subject, !ends.isUnreported
	case *sessionpb.Event_MessageLost:
		if ends == nil {
			ends = m.inFlight.end(messageKey{s.id, s.sent.incarnation, b.MessageLost.GetId()})
		}
		if ends == nil {
			return subject, false
		}
		b.MessageLost.Id = ends.message.GetId()
		return ends.subject, !ends.isUnreported
	case *sessionpb.Event_WriteStarted:
		m.translateWrite(s, b.WriteStarted)
	case *sessionpb.Event_Written:
		b.Written.WriteId, known = s.writeIDs[b.Written.GetWriteId()]
		return subject, known
	case *sessionpb.Event_Synced:
		local := b.Synced.GetWriteId()
		b.Synced.WriteId, known = s.writeIDs[local]
		delete(s.writeIDs, local)
		return subject, known
	case *sessionpb.Event_OperationStarted:
		return m.translateOperation(s, e, b.OperationStarted.GetOperation())
	case *sessionpb.Event_OperationEnded:
		of := operationKey{s.id, s.sent.incarnation, b.OperationEnded.GetId()}
		p := m.operations.end(of, b.OperationEnded.GetResponse(), e.TimeMicros)
		if p == nil {
			return subject, false
		}
		b.OperationEnded.Id = p.operation.GetId()
		return p.subject, true
	case *sessionpb.Event_RunStarted, *sessionpb.Event_MessageHeld, *sessionpb.Event_MessageRescheduled, *sessionpb.Event_StoreAdded:
		return subject, false // Live stores never report these.
	default:
		subject = subjectOf(e)
	}
	return subject, true
}

func (m *merger) translateMessage(s *storeQueue, e *sessionpb.Event, message *sessionpb.Message, sent, receivedMicros int64) (eventSubject, bool) {
	if message == nil {
		return eventSubject{}, false
	}
	of := messageKey{s.id, s.sent.incarnation, message.GetId()}
	s.sent.add(of.id)
	if m.inFlight.byKey[of] != nil {
		return eventSubject{}, false
	}
	message.Id, message.FromStore = m.ids.nextMessage(), s.id
	message.SentMicros, message.DueMicros = e.TimeMicros, 0
	f := &inFlightMessage{key: of, message: message, subject: messageSubject(message), sentMicros: sent, receivedMicros: receivedMicros}
	m.inFlight.add(f)
	return f.subject, true
}

func (m *merger) translateWrite(s *storeQueue, w *sessionpb.WriteStarted) {
	local := w.GetWriteId()
	if s.writeIDs[local] == 0 {
		s.writeIDs[local] = m.ids.nextWrite()
	}
	// A live store does not know when the write will finish.
	w.WriteId, w.WrittenDueMicros, w.SyncedDueMicros = s.writeIDs[local], 0, 0
}

func (m *merger) translateOperation(s *storeQueue, e *sessionpb.Event, op *sessionpb.Operation) (eventSubject, bool) {
	of := operationKey{s.id, s.sent.incarnation, op.GetId()}
	if op == nil || m.operations.byKey[of] != nil {
		return eventSubject{}, false
	}
	retried := m.operations.byKey[operationKey{s.id, s.sent.incarnation, op.GetRetryOf()}]
	op.Id, op.ToStore, op.RetryOf = m.ids.nextOperation(), s.id, 0
	if retried != nil {
		op.RetryOf = retried.operation.GetId()
	}
	op.StartedMicros, op.EndedMicros = e.TimeMicros, 0
	if op.WorkloadClient = 0; !op.GetRequest().GetHeader().GetInteractive() {
		op.WorkloadClient = m.operations.takeWorkloadClient()
	}
	p := &pendingOperation{key: of, operation: op, subject: operationSubject(op)}
	m.operations.start(p)
	return p.subject, true
}

// translateStates translates the states of whole stores and peers within an event.
func (m *merger) translateStates(s *storeQueue, e *sessionpb.Event, storeMicros int64) {
	switch b := e.Body.(type) {
	case *sessionpb.Event_StoreCrashed:
		m.translateStore(s, b.StoreCrashed.GetStore(), e.TimeMicros, storeMicros)
	case *sessionpb.Event_StoreStarted:
		m.translateStore(s, b.StoreStarted.GetStore(), e.TimeMicros, storeMicros)
	case *sessionpb.Event_StoreStopped:
		m.translateStore(s, b.StoreStopped.GetStore(), e.TimeMicros, storeMicros)
	case *sessionpb.Event_PeerCreated:
		translatePeer(b.PeerCreated.GetPeer(), e.TimeMicros, storeMicros)
	case *sessionpb.Event_SnapshotRestored:
		translatePeer(b.SnapshotRestored.GetPeer(), e.TimeMicros, storeMicros)
	}
}

// translateStore also forgets the IDs of all writes that the state no longer lists.
func (m *merger) translateStore(s *storeQueue, state *sessionpb.StoreState, at, storeMicros int64) {
	known := s.writeIDs
	s.writeIDs = map[uint64]uint64{}
	if state == nil {
		return
	}
	state.Id, state.LocalMicros = s.id, 0
	state.Paused = state.Paused || m.paused[s.id]
	for _, w := range state.Writes {
		if number := known[w.GetWriteId()]; number != 0 {
			s.writeIDs[w.GetWriteId()] = number
		}
		m.translateWrite(s, w)
	}
	for i, local := range state.WrittenIds {
		state.WrittenIds[i] = s.writeIDs[local]
	}
	for _, p := range state.Peers {
		translatePeer(p, at, storeMicros)
	}
}

func translatePeer(p *sessionpb.PeerState, at, storeMicros int64) {
	if p == nil || p.LeaseUntilMicros == 0 {
		return
	}
	left := p.LeaseUntilMicros - storeMicros
	if p.LeaseUntilMicros = 0; left > 0 && left < leaseMicrosMax {
		p.LeaseUntilMicros = at + left
	}
}

// reportState handles a state report. One that was requested, and before which nothing was left out, only updates the
// gateway's own state: viewers have already received the same as events.
func (m *merger) reportState(s *storeQueue, h *queuedEvent, shown *sessionpb.StoreStateReported, storeMicros, now int64) {
	if shown.GetStore() == nil {
		return
	}
	e, leftOut := h.observed.Event, shown.GetEventsLeftOut()
	m.translateStore(s, shown.Store, e.TimeMicros, storeMicros)
	if leftOut > 0 {
		s.sent.afterGap = true
		m.operations.expireFrom(s.id, now)
		m.inFlight.markUnreported(s.id)
	}
	m.onStateReported(shown.Store, leftOut)
	if h.observed.GetStateRequestId() != 0 && leftOut == 0 && s.reported {
		m.state.SetStore(shown.Store)
		return
	}
	if s.everReported && !s.reported {
		shown.Reason = "it is reachable again"
	}
	s.everReported, s.reported = true, true
	m.emit(e, eventSubject{stores: [2]uint64{s.id}}, leftOut)
}

// idSequence assigns the session's IDs. It outlives a watch, so that no ID is used twice.
type idSequence struct{ message, write, operation uint64 }

func (n *idSequence) nextMessage() uint64 { n.message++; return n.message }

func (n *idSequence) nextWrite() uint64 { n.write++; return n.write }

func (n *idSequence) nextOperation() uint64 { n.operation++; return n.operation }
