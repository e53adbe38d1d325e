package sim

import (
	"cmp"
	"fmt"
	"slices"
	"sort"

	"go.etcd.io/raft/v3/raftpb"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/store"
)

// inFlightMessage is a message between being sent and being delivered or lost.
type inFlightMessage struct {
	id      uint64
	message store.Message
	sent    int64
	due     int64
	// loss is why the message will be lost when it is due, or 0.
	loss sessionpb.LossReason
	// copyOf is the id of the original of a duplicate, or 0.
	copyOf uint64

	// held is why the message is held, or 0. remaining is the rest of its latency then, and heldOrder its place among all
	// messages that were ever held.
	held      sessionpb.HoldReason
	remaining int64
	heldOrder uint64
	// queuedAtStore means that the message has left its link and was held for a paused store.
	queuedAtStore bool
}

// inFlightMessages stores the messages in flight, including held ones, in reusable slots. A slot with id 0 is free.
type inFlightMessages struct {
	slots  []inFlightMessage
	free   []uint32
	lastID uint64
	// ended counts the messages that were delivered or lost, everHeld those that were ever held, heldNow those that are.
	ended, everHeld uint64
	heldNow         int
	// heldMost is the highest heldNow so far.
	heldMost int
}

// at returns the message in a slot. The pointer is valid until a message is added.
func (n *inFlightMessages) at(slot uint32) *inFlightMessage { return &n.slots[slot] }

// add assigns the message an id and a slot.
func (n *inFlightMessages) add(f inFlightMessage) (slot uint32) {
	n.lastID++
	f.id = n.lastID
	if last := len(n.free) - 1; last >= 0 {
		slot = n.free[last]
		n.free = n.free[:last]
		n.slots[slot] = f
		return slot
	}
	n.slots = append(n.slots, f)
	return uint32(len(n.slots) - 1)
}

func (n *inFlightMessages) remove(slot uint32) inFlightMessage {
	f := n.slots[slot]
	if f.held != 0 {
		n.heldNow--
	}
	n.slots[slot] = inFlightMessage{}
	n.free = append(n.free, slot)
	n.ended++
	return f
}

// hold marks a message as held. It must have no scheduled arrival.
func (n *inFlightMessages) hold(slot uint32, reason sessionpb.HoldReason, now int64) {
	f := &n.slots[slot]
	n.everHeld++
	n.heldNow++
	n.heldMost = max(n.heldMost, n.heldNow)
	f.held, f.heldOrder, f.remaining = reason, n.everHeld, max(f.due-now, 0)
	f.queuedAtStore = f.queuedAtStore || reason == sessionpb.HoldReason_HOLD_REASON_PAUSED
}

// release ends the hold; the caller schedules the arrival.
func (n *inFlightMessages) release(slot uint32, due int64) {
	f := &n.slots[slot]
	n.heldNow--
	f.held, f.due = sessionpb.HoldReason_HOLD_REASON_UNSPECIFIED, due
}

func (n *inFlightMessages) count() int { return len(n.slots) - len(n.free) }

// byID returns the messages in the order in which they were sent.
func (n *inFlightMessages) byID() []*inFlightMessage {
	messages := make([]*inFlightMessage, 0, n.count())
	for slot := range n.slots {
		if n.slots[slot].id != 0 {
			messages = append(messages, &n.slots[slot])
		}
	}
	slices.SortFunc(messages, func(a, b *inFlightMessage) int { return cmp.Compare(a.id, b.id) })
	return messages
}

// heldSlots returns the slots of the matching messages that are held for a reason, in the order in which they were held.
func (n *inFlightMessages) heldSlots(reason sessionpb.HoldReason, matches func(*inFlightMessage) bool) []uint32 {
	var slots []uint32
	for slot := range n.slots {
		if f := &n.slots[slot]; f.held == reason && matches(f) {
			slots = append(slots, uint32(slot))
		}
	}
	// Here and for events, slices.SortFunc would add another copy of the algorithm to the page's WebAssembly.
	sort.Slice(slots, func(i, j int) bool { return n.slots[slots[i]].heldOrder < n.slots[slots[j]].heldOrder })
	return slots
}

// hold holds a message that has no scheduled arrival.
func (w *World) hold(slot uint32, reason sessionpb.HoldReason) {
	w.network.hold(slot, reason, w.now)
	if w.observed {
		f := w.network.at(slot)
		w.emit(f.message.ToStore, &sessionpb.Event{Body: &sessionpb.Event_MessageHeld{
			MessageHeld: &sessionpb.MessageHeld{Id: f.id, Reason: reason}}})
	}
}

// release releases a held message. The rest of its latency begins now.
func (w *World) release(slot uint32) { w.releaseAt(slot, w.now+w.network.at(slot).remaining) }

// releaseAt releases a held message, which then arrives at the given time.
func (w *World) releaseAt(slot uint32, due int64) {
	w.network.release(slot, due)
	w.reschedule(slot)
}

// reschedule schedules the arrival of a message again, after due has changed.
func (w *World) reschedule(slot uint32) {
	f := w.network.at(slot)
	w.queue.add(scheduledEvent{due: f.due, kind: eventArrival, slot: slot})
	if w.observed {
		w.emit(f.message.ToStore, &sessionpb.Event{Body: &sessionpb.Event_MessageRescheduled{
			MessageRescheduled: &sessionpb.MessageRescheduled{Id: f.id, DueMicros: f.due}}})
	}
}

// releaseHeld releases the matching messages that are held for a reason, in the order in which they were held. Other
// matching messages that are due right now were behind them, and stay behind them.
func (w *World) releaseHeld(reason sessionpb.HoldReason, matches func(*inFlightMessage) bool) {
	slots := w.network.heldSlots(reason, matches)
	if len(slots) == 0 {
		return
	}
	var behind []scheduledEvent
	w.queue.remove(func(e *scheduledEvent) bool {
		dueNow := e.kind == eventArrival && e.due <= w.now && matches(w.network.at(e.slot))
		if dueNow {
			behind = append(behind, *e)
		}
		return dueNow
	})
	sort.Slice(behind, func(i, j int) bool { return behind[i].order < behind[j].order })
	for _, slot := range slots {
		w.release(slot)
	}
	for _, e := range behind {
		w.queue.add(e)
	}
}

// The user's actions on single messages.

// onMessage applies an action to the slot of a message in flight.
func (w *World) onMessage(id uint64, act func(slot uint32) error) error {
	if id == 0 || id > w.network.lastID {
		return fmt.Errorf("there is no message %d", id)
	}
	i := slices.IndexFunc(w.network.slots, func(f inFlightMessage) bool { return f.id == id })
	if i < 0 {
		return fmt.Errorf("message %d is no longer in flight", id)
	}
	return act(uint32(i))
}

// cancelArrival removes a message's scheduled arrival, or takes it out of the queue of a paused store.
func (w *World) cancelArrival(slot uint32) {
	w.queue.remove(func(e *scheduledEvent) bool { return e.kind == eventArrival && e.slot == slot })
	w.machines[w.network.at(slot).message.ToStore-1].unqueueWhilePaused(slot)
}

func (w *World) dropMessage(slot uint32) error {
	w.cancelArrival(slot)
	f := w.network.remove(slot)
	w.loseMessage(&f, sessionpb.LossReason_LOSS_REASON_USER, "")
	return nil
}

func (w *World) deliverMessage(slot uint32) error {
	f := w.network.at(slot)
	if _, err := w.runningStore(f.message.ToStore); err != nil {
		return fmt.Errorf("message %d cannot be delivered: %w", f.id, err)
	}
	w.cancelArrival(slot)
	w.deliverOrLose(slot, true)
	return nil
}

func (w *World) holdMessage(slot uint32) error {
	if f := w.network.at(slot); f.held != 0 {
		return fmt.Errorf("message %d is already held", f.id)
	}
	w.cancelArrival(slot)
	w.hold(slot, sessionpb.HoldReason_HOLD_REASON_USER)
	return nil
}

// releaseMessage releases a message that was held by the user or by a filter. Messages on clogged links and for paused
// stores are released only when that ends.
func (w *World) releaseMessage(slot uint32) error {
	switch f := w.network.at(slot); f.held {
	case sessionpb.HoldReason_HOLD_REASON_UNSPECIFIED:
		return fmt.Errorf("message %d is not held", f.id)
	case sessionpb.HoldReason_HOLD_REASON_CLOGGED:
		return fmt.Errorf("message %d is held until the link from S%d to S%d is no longer clogged", f.id, f.message.FromStore, f.message.ToStore)
	case sessionpb.HoldReason_HOLD_REASON_PAUSED:
		return fmt.Errorf("message %d is held until S%d is resumed", f.id, f.message.ToStore)
	}
	w.release(slot)
	return nil
}

// delayMessage delays a message; later messages may overtake it.
func (w *World) delayMessage(slot uint32, micros int64) error {
	f := w.network.at(slot)
	if f.held != 0 {
		return fmt.Errorf("message %d is held: release it first", f.id)
	}
	w.cancelArrival(slot)
	f.due += micros
	w.reschedule(slot)
	return nil
}

// duplicateMessage sends a copy of a message. Neither random loss nor filters apply to it; a cut link does.
func (w *World) duplicateMessage(slot uint32) error {
	f := w.network.at(slot)
	l := w.network.link(f.message.FromStore, f.message.ToStore)
	s := l.settings(w.config.Network)
	latency := l.userDraws.Between(s.LatencyMicros-s.JitterMicros, s.LatencyMicros+s.JitterMicros)
	due := max(l.lastDue, w.now+latency)
	if f.held == 0 {
		due = max(due, f.due)
	}
	w.enqueueMessage(inFlightMessage{message: f.message, due: due, copyOf: f.id}, l, nil, false)
	return nil
}

// reverseVote replaces a response to a request for a vote by the opposite one, which arrives at the same time.
func (w *World) reverseVote(slot uint32) error {
	f := *w.network.at(slot)
	isVote, isPreVote := f.message.Raft.GetType() == raftpb.MsgVoteResp, f.message.Raft.GetType() == raftpb.MsgPreVoteResp
	if !isVote && !isPreVote || f.held != 0 {
		return fmt.Errorf("message %d is no response to a request for a vote that is on its way", f.id)
	}
	_ = w.dropMessage(slot) // It never fails.
	f.message = f.message.Clone()
	raft := f.message.Raft
	reject := !raft.GetReject()
	raft.Reject = &reject
	if isPreVote {
		// Those who agree respond with the term of the request, which has not begun yet.
		term := raft.GetTerm() + 1
		if reject {
			term = raft.GetTerm() - 1
		}
		raft.Term = &term
	}
	w.enqueueMessage(inFlightMessage{message: f.message, due: f.due}, w.network.link(f.message.FromStore, f.message.ToStore), nil, false)
	return nil
}
