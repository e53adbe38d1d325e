package gateway

import (
	"slices"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// eventClass is the kind of an event as far as filters distinguish it.
type eventClass uint8

const (
	// classState events change the state of a store. Every viewer gets them.
	classState eventClass = iota
	classMessage
	classTick
	classProgress
	classOperation
)

// eventSubject is what an event is about, as far as filters check it.
type eventSubject struct {
	class       eventClass
	messageType sessionpb.MessageType
	// stores is where the event happened, or the sender and the receiver of a message.
	stores [2]uint64
	// regions is empty if the event concerns no particular region.
	regions []uint64
}

func messageSubject(m *sessionpb.Message) eventSubject {
	s := eventSubject{class: classMessage, messageType: m.GetType(), stores: [2]uint64{m.GetFromStore(), m.GetToStore()}}
	if id := m.GetRegionId(); id != 0 {
		s.regions = []uint64{id}
	}
	return s
}

func operationSubject(op *sessionpb.Operation) eventSubject {
	s := eventSubject{class: classOperation, stores: [2]uint64{op.GetToStore()}}
	if id := op.GetRequest().GetHeader().GetRegionId(); id != 0 {
		s.regions = []uint64{id}
	}
	return s
}

// subjectOf returns the subject of an event that contains it. Events that only refer to a message or an operation by its ID
// do not.
func subjectOf(e *sessionpb.Event) eventSubject {
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		return messageSubject(b.MessageSent.GetMessage())
	case *sessionpb.Event_OperationStarted:
		return operationSubject(b.OperationStarted.GetOperation())
	case *sessionpb.Event_ProgressChanged:
		return eventSubject{class: classProgress, stores: [2]uint64{e.GetStoreId()}, regions: []uint64{b.ProgressChanged.GetRegionId()}}
	case *sessionpb.Event_Ticked:
		s := eventSubject{class: classTick, stores: [2]uint64{e.GetStoreId()}}
		for _, t := range b.Ticked.GetTimers() {
			s.regions = append(s.regions, t.GetRegionId())
		}
		return s
	}
	return eventSubject{stores: [2]uint64{e.GetStoreId()}}
}

// eventFilter selects the events that a viewer gets. It never changes. A nil filter selects all events.
type eventFilter struct {
	regions, stores map[uint64]bool // nil selects all
	withoutTypes    map[sessionpb.MessageType]bool
	withoutTicks    bool
}

// filterIDsMax bounds each list of a filter.
const filterIDsMax = 1_024

func newEventFilter(filter *sessionpb.EventFilter) *eventFilter {
	if len(filter.GetRegionIds()) == 0 && len(filter.GetStoreIds()) == 0 && len(filter.GetExcludeTypes()) == 0 && !filter.GetExcludeTicks() {
		return nil
	}
	return &eventFilter{
		regions: setOf(filter.GetRegionIds()), stores: setOf(filter.GetStoreIds()),
		withoutTypes: setOf(filter.GetExcludeTypes()), withoutTicks: filter.GetExcludeTicks(),
	}
}

func setOf[T comparable](ids []T) map[T]bool {
	if len(ids) == 0 {
		return nil
	}
	set := make(map[T]bool, len(ids))
	for _, id := range ids {
		set[id] = true
	}
	return set
}

// wants reports whether the filter selects events about the subject.
func (i *eventFilter) wants(s eventSubject) bool {
	if i == nil || s.class == classState {
		return true
	}
	if s.class == classTick && i.withoutTicks || s.class == classMessage && i.withoutTypes[s.messageType] {
		return false
	}
	if i.stores != nil && !i.stores[s.stores[0]] && !i.stores[s.stores[1]] {
		return false
	}
	return i.regions == nil || slices.ContainsFunc(s.regions, func(id uint64) bool { return i.regions[id] })
}
