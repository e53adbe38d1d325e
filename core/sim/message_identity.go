package sim

import (
	"errors"
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// Messages are numbered as they are sent, so one more message in another revision changes all later
// numbers. An action on a message therefore also saves the message's identity: its content, and
// when it was sent.

// MessageIDOf returns the field with which an action names a message, or nil.
func MessageIDOf(a *sessionpb.Action) *uint64 {
	switch b := a.GetAction().(type) {
	case *sessionpb.Action_DropMessage:
		return &b.DropMessage.MessageId
	case *sessionpb.Action_DeliverMessage:
		return &b.DeliverMessage.MessageId
	case *sessionpb.Action_HoldMessage:
		return &b.HoldMessage.MessageId
	case *sessionpb.Action_ReleaseMessage:
		return &b.ReleaseMessage.MessageId
	case *sessionpb.Action_DelayMessage:
		return &b.DelayMessage.MessageId
	case *sessionpb.Action_DuplicateMessage:
		return &b.DuplicateMessage.MessageId
	case *sessionpb.Action_ReverseVote:
		return &b.ReverseVote.MessageId
	}
	return nil
}

// IdentifyMessage returns the identity of the message that an action names by its number. It
// returns nil if the action names no message in flight.
func (w *World) IdentifyMessage(a *sessionpb.Action) *sessionpb.MessageIdentity {
	id := MessageIDOf(a)
	if id == nil || *id == 0 {
		return nil
	}
	slot := slices.IndexFunc(w.network.slots, func(f inFlightMessage) bool { return f.id == *id })
	if slot < 0 {
		return nil
	}
	f := &w.network.slots[slot]
	identity := w.contentOf(f)
	identity.SentMicros = f.sent
	if equal := w.equalMessages(identity); len(equal) > 1 {
		identity.EqualBefore = uint32(slices.Index(equal, f.id))
		identity.EqualAfter = uint32(len(equal)) - identity.EqualBefore - 1
	}
	return identity
}

// findMessage returns the number of the message in flight that has an identity, or 0. If there are
// more or fewer equal messages than before, it cannot tell which one is meant, and returns 0.
func (w *World) findMessage(identity *sessionpb.MessageIdentity) uint64 {
	equal := w.equalMessages(identity)
	before, after := uint64(identity.GetEqualBefore()), uint64(identity.GetEqualAfter())
	if uint64(len(equal)) != before+1+after {
		return 0
	}
	return equal[before]
}

// equalMessages returns the numbers of the messages in flight that have the content of an identity,
// and were sent at about its time. They are in the order in which they were sent.
//
// The time need not be exact, because a response leaves a little later if its request has drawn
// another latency. But the next heartbeat is a whole tick away, and a message that is repeated
// after its response is a round trip away. The tolerance is half of the shorter of these.
func (w *World) equalMessages(identity *sessionpb.MessageIdentity) (ids []uint64) {
	toleranceMicros := min(w.config.Raft.BaseTickMicros/2, w.config.Network.GetLatencyMicros())
	content := proto.CloneOf(identity)
	content.SentMicros, content.EqualBefore, content.EqualAfter = 0, 0, 0
	for _, f := range w.network.byID() {
		isNear := f.sent-toleranceMicros < identity.GetSentMicros() && identity.GetSentMicros() < f.sent+toleranceMicros
		if isNear && proto.Equal(w.contentOf(f), content) {
			ids = append(ids, f.id)
		}
	}
	return ids
}

func (w *World) contentOf(f *inFlightMessage) *sessionpb.MessageIdentity {
	m := w.messageSent(f).GetMessageSent().GetMessage()
	return &sessionpb.MessageIdentity{
		FromStore: m.FromStore, ToStore: m.ToStore, RegionId: m.RegionId, Type: m.Type,
		Term: m.Term, Index: max(m.Index, m.SnapshotIndex), Entries: uint32(len(m.EntryTerms)), Chunk: m.Chunk,
		Reject: m.Reject, ReadContext: m.ReadContext, IsCopy: m.CopyOf != 0,
	}
}

// ActOnSameMessage is Act for an action that is about to be saved, and may change it. An action
// with the identity of a message gets the number that this message has here. An action with only a
// number gets the identity.
func (w *World) ActOnSameMessage(a *sessionpb.Action) (operationID uint64, err error) {
	return w.onSameMessage(a, w.Act)
}

// TryAction is ActOnSameMessage for an action that is saved only if the world accepts it. No replay will have a refused one, so that
// leaves the world exactly as it was.
func (w *World) TryAction(a *sessionpb.Action) (operationID uint64, err error) {
	return w.onSameMessage(a, func(a *sessionpb.Action) (operationID uint64, err error) {
		if err = ValidateAction(a); err == nil {
			operationID, err = w.perform(a)
		}
		if err == nil {
			w.finishTurn()
		}
		return operationID, err
	})
}

func (w *World) onSameMessage(a *sessionpb.Action, act func(*sessionpb.Action) (uint64, error)) (operationID uint64, err error) {
	id := MessageIDOf(a)
	if id == nil || a.Message == nil {
		a.Message = w.IdentifyMessage(a)
		return act(a)
	}
	// No message has the number 0. So if its message is not found, every replay skips the action.
	*id = w.findMessage(a.Message)
	if _, err = act(a); *id == 0 {
		err = errMessageNotFound
	}
	return 0, err
}

var errMessageNotFound = errors.New("its message is not in flight")
