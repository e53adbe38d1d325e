package sim

import (
	"slices"

	"go.etcd.io/raft/v3"

	"raftplay/core/event/record"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// Observer receives every event, in the order of the sequence numbers. It may keep an event but must not change it. It may
// read the world, which is then at the end of the step, and must not change it except with Report.
type Observer interface {
	Event(*sessionpb.Event)
}

// RaftTracer is an Observer that also receives every transition of raft, from the start of a run on. Raft reports them only in programs
// that are built with the tag with_tla.
type RaftTracer interface {
	Observer
	TraceRaft(regionID uint64, e *raft.TracingEvent)
}

// RaftLogObserver is an Observer that also receives the lines that raft logs, from the start of a run on.
type RaftLogObserver interface {
	Observer
	// LogRaft returns the logger of a peer whose raft is about to start.
	LogRaft(storeID, regionID, peerID uint64) store.RaftLogger
}

// MessageObserver is an Observer that also receives each message as the store has made it, before the event of its sending.
type MessageObserver interface {
	Observer
	// Sending must not keep or change the message.
	Sending(*store.Message)
}

// Observe replaces the observers. Without any, no event is built or counted from now on; SetSeq then sets the number that
// later events continue from.
func (w *World) Observe(observers ...Observer) {
	wasObserved := w.observed
	w.observers, w.observed = slices.Clone(observers), len(observers) > 0
	for _, m := range w.machines {
		switch {
		case m.store == nil || w.observed && wasObserved: // The recorder may have changes that it has not reported yet.
		case w.observed:
			m.recorder.Observe(m.store)
		default:
			m.store.SetObserver(nil)
		}
	}
}

// Seq is the sequence number of the last event.
func (w *World) Seq() uint64 { return w.seq }

// EventsAtStart is the number of events before the first step, when the run is observed.
func (w *World) EventsAtStart() uint64 { return w.eventsAtStart }

// SetSeq sets the sequence number of the last event.
func (w *World) SetSeq(n uint64) { w.seq = n }

// Report adds a violation to the events of the run. An observer may call it from Event; the observers then receive the
// violation after the events of the same step.
func (w *World) Report(v *sessionpb.Violation) {
	if !w.observed {
		return
	}
	w.emit(0, &sessionpb.Event{Body: &sessionpb.Event_Violation{Violation: v}})
	w.publish()
}

// emit adds an event to the outbox. It must only be called while the world is observed.
func (w *World) emit(storeID uint64, e *sessionpb.Event) {
	e.Step, e.TimeMicros, e.StoreId = w.steps, w.now, storeID
	w.outbox = append(w.outbox, e)
	if w.inspector != nil {
		w.inspector.emitted(e)
	}
}

// retract removes the event at a position of the outbox, because what it reports was refused.
func (w *World) retract(position int) {
	if position < len(w.outbox) {
		w.outbox = slices.Delete(w.outbox, position, position+1)
	}
}

// publish numbers the events of the outbox and passes them to the observers, which may add more through Report.
func (w *World) publish() {
	if w.publishing || len(w.outbox) == 0 {
		return
	}
	w.publishing = true
	w.inspector.amend()
	for i := 0; i < len(w.outbox); i++ {
		e := w.outbox[i]
		w.seq++
		e.Seq = w.seq
		for _, o := range w.observers {
			o.Event(e)
		}
	}
	clear(w.outbox)
	w.outbox = w.outbox[:0]
	w.publishing = false
}

// messageSent returns the event of a message in flight.
func (w *World) messageSent(f *inFlightMessage) *sessionpb.Event {
	e := record.MessageSent(&f.message)
	m := e.GetMessageSent().Message
	m.Id, m.SentMicros, m.DueMicros, m.WillBeLost = f.id, f.sent, f.due, f.loss != 0
	m.CopyOf, m.Held = f.copyOf, f.held
	if m.Type == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT_ACK {
		m.SizeBytes = uint32(messageBytes(&f.message))
	}
	return e
}

// writeStarted returns the event of the batch that the disk works on.
func (m *machine) writeStarted() *sessionpb.Event {
	e := record.WriteStarted(m.write.id, &m.write.ready, &m.w.entries)
	started := e.GetWriteStarted()
	started.WrittenDueMicros, started.SyncedDueMicros = m.write.writtenDue, m.write.syncedDue
	return e
}
