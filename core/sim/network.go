package sim

import (
	"raftplay/core/event/record"
	raftserverpb "raftplay/core/pb/raftserverpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/random"
	"raftplay/core/store"
)

// network is the simulated network: the links between the stores, and the messages on them.
type network struct {
	// links has an entry for every store that may ever be added, so that random draws do not depend on when one is added.
	links [storesMax * storesMax]link
	inFlightMessages
}

func (n *network) init(seed uint64) {
	for from := uint64(1); from <= storesMax; from++ {
		for to := uint64(1); to <= storesMax; to++ {
			*n.link(from, to) = newLink(seed, from, to)
		}
	}
}

func (n *network) link(from, to uint64) *link { return &n.links[(from-1)*storesMax+to-1] }

const (
	// reorderLatenciesMax limits the extra delay of a reordered message, in latencies.
	reorderLatenciesMax = 4
	// linkQueueMicrosMax limits the queue of a link of limited bandwidth. When it is longer, the link loses new messages.
	linkQueueMicrosMax = 10_000_000
)

// link carries messages from one store to another; the opposite direction is a link of its own. Messages arrive in the order
// in which they were sent, except those that are reordered or delayed.
type link struct {
	latencyDraws, lossDraws, slowDraws, reorderDraws, duplicateDraws, lateDraws, userDraws random.Stream
	// ownSettings replace the network's settings, unless nil.
	ownSettings  *sessionpb.Network
	cut, clogged bool
	// lastDue is when the latest message arrives that others may not overtake.
	lastDue int64
	// sendingUntil is when a link of limited bandwidth has sent everything in its queue.
	sendingUntil int64
	// sendingChunkUntil is the same for the last snapshot chunk in the queue.
	sendingChunkUntil int64
	// broken is set when a message finds the link cut or its receiver down, until the sender is told.
	broken bool
}

//raftplay:untranslated
func newLink(seed, from, to uint64) link {
	stream := func(name string) random.Stream { return random.New(seed, name, from, to) }
	return link{
		latencyDraws: stream("latency"), lossDraws: stream("loss"), slowDraws: stream("slow"), reorderDraws: stream("reorder"),
		duplicateDraws: stream("copy"), lateDraws: stream("late copy"), userDraws: stream("hand"),
	}
}

func (l *link) settings(network *sessionpb.Network) *sessionpb.Network {
	if l.ownSettings != nil {
		return l.ownSettings
	}
	return network
}

// messageDraw holds everything that is random about one message.
type messageDraw struct {
	latency                     int64
	lost, reordered, duplicated bool
	reorderDelay                int64
	duplicateLatency            int64
	duplicateLost               bool
}

// drawMessage draws the latency, the loss and all other random properties of a message. It draws all of them for every
// message, each from its own stream, so that changing one setting does not change the others' results.
func (l *link) drawMessage(s *sessionpb.Network) (d messageDraw) {
	d.latency = l.latencyDraws.Between(s.LatencyMicros-s.JitterMicros, s.LatencyMicros+s.JitterMicros)
	d.lost = l.lossDraws.ChancePPM(s.LossPpm)
	if l.slowDraws.ChancePPM(s.SlowPpm) {
		d.latency += s.SlowMicros
	}
	d.reordered = l.reorderDraws.ChancePPM(s.ReorderPpm)
	d.reorderDelay = l.reorderDraws.Between(1, reorderLatenciesMax*s.LatencyMicros)
	d.duplicated = l.duplicateDraws.ChancePPM(s.DuplicatePpm)
	d.duplicateLatency = l.duplicateDraws.Between(s.LatencyMicros-s.JitterMicros, s.LatencyMicros+s.JitterMicros)
	d.duplicateLatency += l.lateDraws.Between(0, s.DuplicateDelayMicros)
	d.duplicateLost = l.duplicateDraws.ChancePPM(s.LossPpm)
	return d
}

// transmit queues a message behind those that a link of limited bandwidth is still sending, and returns when its last byte
// is sent. accepted is false when the queue is too long.
func (w *World) transmit(l *link, m *store.Message, bytesPerSecond uint64) (sent int64, accepted bool) {
	now := w.now
	if bytesPerSecond == 0 {
		return now, true
	}
	start := max(now, l.sendingUntil)
	if start-now > linkQueueMicrosMax {
		return now, false
	}
	bytes := uint64(messageBytes(m))
	l.sendingUntil = start + int64((bytes*1_000_000+bytesPerSecond-1)/bytesPerSecond)
	chunk, _ := m.Extra.(*raftserverpb.SnapshotChunk)
	// A snapshot that repeats its first chunk must not keep the broken transfer in its way from timing out.
	if len(chunk.GetPairs()) > 0 && chunk.GetNumber() > 0 {
		l.sendingChunkUntil = l.sendingUntil
	}
	return l.sendingUntil, true
}

// refusalBytes is the size of every message that refuses a snapshot. It contains a sentence, whose wording must not change a run.
const refusalBytes = 64

func messageBytes(m *store.Message) int {
	if ack, _ := m.Extra.(*raftserverpb.SnapshotAck); ack.GetRefused() != "" {
		return refusalBytes
	}
	return record.MessageBytes(m)
}

// sendMessage determines when a message arrives, or whether it is lost, and does the same for its duplicate if there is one.
// The duplicate arrives after the original and delays no other message. Filters and cuts apply to both.
func (w *World) sendMessage(m *store.Message) {
	if w.sending != nil {
		w.sending(m)
	}
	l := w.network.link(m.FromStore, m.ToStore)
	settings := l.settings(w.config.Network)
	drawn := l.drawMessage(settings)
	sent, accepted := w.transmit(l, m, settings.BytesPerSecond)
	due := max(l.lastDue, sent+drawn.latency)
	duplicateDue := max(due, w.now+drawn.duplicateLatency)
	l.lastDue = due
	if drawn.reordered {
		due += drawn.reorderDelay
	}
	filter := w.matchingFilter(m)
	w.enqueueMessage(inFlightMessage{message: *m, due: due}, l, filter, drawn.lost || !accepted)
	if drawn.duplicated || filter.GetAction() == sessionpb.FilterAction_FILTER_ACTION_DUPLICATE {
		w.enqueueMessage(inFlightMessage{message: *m, due: duplicateDue, copyOf: w.network.lastID}, l, filter, drawn.duplicateLost)
	}
}

// enqueueMessage puts a message in flight. A message that will be lost travels like any other, and is lost when it would
// have arrived.
func (w *World) enqueueMessage(f inFlightMessage, l *link, filter *sessionpb.Filter, lost bool) {
	f.sent = w.now
	switch {
	case w.checkMessageSize(&f.message) != nil:
		f.loss = sessionpb.LossReason_LOSS_REASON_UNSENT
	case l.cut:
		f.loss = sessionpb.LossReason_LOSS_REASON_CUT
	case filter.GetAction() == sessionpb.FilterAction_FILTER_ACTION_DROP:
		f.loss = sessionpb.LossReason_LOSS_REASON_FILTER
	case lost:
		f.loss = sessionpb.LossReason_LOSS_REASON_NETWORK
	}
	if filter.GetAction() == sessionpb.FilterAction_FILTER_ACTION_DELAY {
		f.due += filter.DelayMicros
	}
	slot := w.network.add(f)
	if filter.GetAction() == sessionpb.FilterAction_FILTER_ACTION_HOLD {
		w.network.hold(slot, sessionpb.HoldReason_HOLD_REASON_FILTER, w.now)
	} else {
		w.queue.add(scheduledEvent{due: f.due, kind: eventArrival, slot: slot})
	}
	if w.observed {
		w.emit(f.message.FromStore, w.messageSent(w.network.at(slot)))
	}
}

// deliverOrLose is called when a message arrives at the end of its link. Depending on the link and the receiver, it is
// delivered, lost, or held. byUser means that the user delivers the message now, even if the network would have lost or held
// it. The receiver gets a clone, so that stores share no memory.
func (w *World) deliverOrLose(slot uint32, byUser bool) {
	loss := w.lossReason(w.network.at(slot))
	if reason := w.holdReason(w.network.at(slot)); reason != 0 && loss == 0 && !byUser {
		// An inspector looks at the queue when the hold is reported.
		if reason == sessionpb.HoldReason_HOLD_REASON_PAUSED {
			w.machines[w.network.at(slot).message.ToStore-1].queueWhilePaused(slot)
		}
		w.hold(slot, reason)
		return
	}
	f := w.network.remove(slot)
	to := w.machines[f.message.ToStore-1]
	switch {
	case loss == sessionpb.LossReason_LOSS_REASON_UNSENT:
		w.loseMessage(&f, loss, w.checkMessageSize(&f.message).Error())
	case loss != 0 && !byUser:
		w.loseMessage(&f, loss, "")
	case to.store == nil:
		w.loseMessage(&f, sessionpb.LossReason_LOSS_REASON_STORE_DOWN, "")
	default:
		position := len(w.outbox)
		to.inspector.input(f.message.RegionID, &f.message)
		if w.observed {
			w.emit(f.message.ToStore, record.MessageDelivered(f.id, byUser))
		}
		to.runGuarded(func() {
			if err := to.step(f.message.Clone()); err != nil {
				w.retract(position)
				w.loseMessage(&f, sessionpb.LossReason_LOSS_REASON_REFUSED, err.Error())
			} else if to.outbox != nil {
				to.outbox.Stepped(&f.message)
			}
			// A store may respond to a message that it refuses, for example that the sender was removed.
			to.processReady()
		})
	}
}

// lossReason returns why a message that arrives now is lost, or 0. A partition, too, drops messages here: it cuts links.
func (w *World) lossReason(f *inFlightMessage) sessionpb.LossReason {
	if f.loss == 0 && !f.queuedAtStore && w.network.link(f.message.FromStore, f.message.ToStore).cut {
		return sessionpb.LossReason_LOSS_REASON_CUT
	}
	return f.loss
}

// holdReason returns why a message that arrives now is held, or 0.
func (w *World) holdReason(f *inFlightMessage) sessionpb.HoldReason {
	if !f.queuedAtStore && w.network.link(f.message.FromStore, f.message.ToStore).clogged {
		return sessionpb.HoldReason_HOLD_REASON_CLOGGED
	}
	if w.machines[f.message.ToStore-1].paused {
		return sessionpb.HoldReason_HOLD_REASON_PAUSED
	}
	return sessionpb.HoldReason_HOLD_REASON_UNSPECIFIED
}

func (w *World) loseMessage(f *inFlightMessage, reason sessionpb.LossReason, detail string) {
	w.counts.MessagesLost++
	if reason == sessionpb.LossReason_LOSS_REASON_CUT || reason == sessionpb.LossReason_LOSS_REASON_STORE_DOWN {
		w.network.link(f.message.FromStore, f.message.ToStore).broken = true
	}
	if w.observed {
		w.emit(f.message.ToStore, &sessionpb.Event{Body: &sessionpb.Event_MessageLost{
			MessageLost: &sessionpb.MessageLost{Id: f.id, Reason: reason, Detail: detail}}})
	}
}

// matchingFilter returns the first filter that matches a message, or nil.
func (w *World) matchingFilter(m *store.Message) *sessionpb.Filter {
	for _, f := range w.config.Filters {
		if filterMatches(f, m) {
			return f
		}
	}
	return nil
}

func filterMatches(f *sessionpb.Filter, m *store.Message) bool {
	return (f.FromStore == 0 || f.FromStore == m.FromStore) && (f.ToStore == 0 || f.ToStore == m.ToStore) &&
		(f.RegionId == 0 || f.RegionId == m.RegionID) && (f.Type == 0 || f.Type == record.MessageType(m))
}
