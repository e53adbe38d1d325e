package gateway

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/recordingfile"
)

// messageKey identifies a message by its sender.
type messageKey struct{ store, incarnation, id uint64 }

// inFlightMessage is a message that was sent and has neither arrived nor been lost.
type inFlightMessage struct {
	key     messageKey
	message *sessionpb.Message // shared with an event: must not be changed
	subject eventSubject
	// sentMicros is the time of sending on the session clock, computed from the sender's clock alone.
	sentMicros int64
	// receivedMicros is when the gateway received the event of the sending, on its own clock, or last found the message waiting.
	receivedMicros int64
	// queuedUntilMicros is how long the message may wait in queue; 0 if it does not.
	queuedUntilMicros int64
	queue             *linkQueue
	ended             bool
	// isUnreported says that its receiver has left out events since, so that nothing follows from the lack of its arrival.
	isUnreported bool
}

// inFlightMessages holds the messages in flight. Once there are more than max, the oldest count as lost.
type inFlightMessages struct {
	byKey map[messageKey]*inFlightMessage
	// inOrder is nearly in the order of receivedMicros. It may hold messages that have ended.
	inOrder []*inFlightMessage
	queues  map[linkKey]*linkQueue
	max     int
}

func newInFlightMessages(max int) inFlightMessages {
	return inFlightMessages{byKey: map[messageKey]*inFlightMessage{}, queues: map[linkKey]*linkQueue{}, max: max}
}

func (f *inFlightMessages) add(m *inFlightMessage) {
	f.byKey[m.key] = m
	f.inOrder = append(f.inOrder, m)
	on := linkKey{m.key.store, m.message.GetToStore()}
	if f.queues[on] == nil {
		f.queues[on] = &linkQueue{flows: map[flowKey]*flowState{}}
	}
	m.queue = f.queues[on]
	m.queue.add(m)
}

// expireTo lets no message to a store wait longer than others, because its arrival may have been left out.
func (f *inFlightMessages) expireTo(storeID uint64) {
	for on, q := range f.queues {
		if on.to == storeID {
			q.unreportedID = q.sentID
		}
	}
}

// markUnreported follows a gap in the events of a store. Viewers take the messages to it off the stage then.
func (f *inFlightMessages) markUnreported(storeID uint64) {
	f.expireTo(storeID)
	for _, m := range f.inOrder {
		if m.message.GetToStore() == storeID && !m.message.GetIsWatched() {
			m.isUnreported = true
		}
	}
}

// end removes a message that has arrived or was lost. It returns nil for an unknown one.
func (f *inFlightMessages) end(p messageKey) *inFlightMessage {
	found := f.byKey[p]
	if found != nil {
		found.ended = true
		if found.queue.remove(found); found.queue.messages == 0 {
			delete(f.queues, linkKey{p.store, found.message.GetToStore()})
		}
		delete(f.byKey, p)
	}
	return found
}

// oldest returns the first message of inOrder that is in flight, or nil.
func (f *inFlightMessages) oldest() *inFlightMessage {
	for len(f.inOrder) > 0 && f.inOrder[0].ended {
		f.inOrder[0] = nil
		f.inOrder = f.inOrder[1:]
	}
	if len(f.inOrder) == 0 {
		f.inOrder = nil
		return nil
	}
	return f.inOrder[0]
}

// expired removes a message that counts as lost because no store has reported its arrival, and returns it with the reason. It
// returns nil if there is none.
func (f *inFlightMessages) expired(now, afterMicros int64) (*inFlightMessage, string) {
	oldest := f.oldest()
	for oldest != nil && now-oldest.receivedMicros >= afterMicros && oldest.queue.mayHold(oldest, now, afterMicros) {
		oldest.receivedMicros = now
		f.inOrder = append(f.inOrder[1:], oldest)
		oldest = f.oldest()
	}
	switch {
	case oldest == nil:
		return nil, ""
	case now-oldest.receivedMicros >= afterMicros:
		f.end(oldest.key)
		return oldest, "no store has reported its arrival"
	case len(f.byKey) > f.max:
		f.end(oldest.key)
		return oldest, fmt.Sprintf("more than %d messages are in flight", f.max)
	}
	return nil, ""
}

// list returns the messages in flight in the order of sending.
func (f *inFlightMessages) list() []*inFlightMessage {
	list := slices.DeleteFunc(slices.Clone(f.inOrder), func(m *inFlightMessage) bool { return m.ended || m.isUnreported })
	slices.SortFunc(list, func(a, b *inFlightMessage) int { return cmp.Compare(a.message.GetId(), b.message.GetId()) })
	return list
}

// operationsEndedMax is how many finished operations a keyframe holds.
const operationsEndedMax = recordingfile.OperationsEndedMax

// operationEndWait is how long to wait for the end of an operation after its store has left out events.
const operationEndWait = 5 * time.Second

// operationKey identifies an operation by the store that executes it.
type operationKey struct{ store, incarnation, id uint64 }

// pendingOperation is an operation without a response so far.
type pendingOperation struct {
	key       operationKey
	operation *sessionpb.Operation // shared with an event: must not be changed
	subject   eventSubject
	// expiresMicros is when to give up waiting for the response; 0 means never.
	expiresMicros int64
	ended         bool
}

// operations holds the pending operations of clients, and the last ones that have finished.
type operations struct {
	byKey   map[operationKey]*pendingOperation
	inOrder []*pendingOperation // by start; may hold operations that have ended
	ended   []*sessionpb.Operation
	max     int
	// workloadClients says which numbers of workload clients pending operations have, beginning with number 1.
	workloadClients []bool
}

func newOperations(max int) operations {
	return operations{byKey: map[operationKey]*pendingOperation{}, max: max}
}

func (o *operations) start(p *pendingOperation) {
	o.byKey[p.key] = p
	o.inOrder = append(o.inOrder, p)
}

// takeWorkloadClient returns the lowest number that no pending operation has.
func (o *operations) takeWorkloadClient() uint32 {
	free := slices.Index(o.workloadClients, false)
	if free < 0 {
		free = len(o.workloadClients)
		o.workloadClients = append(o.workloadClients, false)
	}
	o.workloadClients[free] = true
	return uint32(free) + 1
}

// end moves an operation to the finished ones. It returns nil for an unknown one.
func (o *operations) end(c operationKey, response *raftcmdpb.RaftCommandResponse, now int64) *pendingOperation {
	p := o.byKey[c]
	if p == nil {
		return nil
	}
	p.ended = true
	delete(o.byKey, c)
	op := p.operation
	if client := op.GetWorkloadClient(); client > 0 {
		o.workloadClients[client-1] = false
	}
	o.ended = append(o.ended, &sessionpb.Operation{
		Id: op.GetId(), ToStore: op.GetToStore(), Request: op.GetRequest(), StartedMicros: op.GetStartedMicros(),
		Response: response, EndedMicros: now, WorkloadClient: op.GetWorkloadClient(), RetryOf: op.GetRetryOf(),
	})
	if len(o.ended) > operationsEndedMax {
		o.ended[0] = nil
		o.ended = o.ended[1:]
	}
	return p
}

// expireFrom sets a time limit for the store's pending operations, because their ends may have been left out.
func (o *operations) expireFrom(storeID uint64, now int64) {
	for _, p := range o.byKey {
		if p.key.store == storeID && p.expiresMicros == 0 {
			p.expiresMicros = now + operationEndWait.Microseconds()
		}
	}
}

// expired returns an operation whose end will not be reported, and the reason. It returns nil if there is none.
func (o *operations) expired(now int64) (*pendingOperation, string) {
	o.inOrder = slices.DeleteFunc(o.inOrder, func(p *pendingOperation) bool { return p.ended })
	if len(o.byKey) > o.max {
		return o.inOrder[0], fmt.Sprintf("more than %d commands are pending, so this one is no longer tracked", o.max)
	}
	for _, p := range o.inOrder {
		if p.expiresMicros != 0 && now >= p.expiresMicros {
			return p, "the response is unknown because events of the store were left out"
		}
	}
	return nil, ""
}

// unknownOutcome is the response of an operation whose end was not reported.
func unknownOutcome(reason string) *raftcmdpb.RaftCommandResponse {
	return &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{Error: &errorpb.Error{
		Message: reason, Outcome: errorpb.Outcome_OUTCOME_MAY_APPLY,
	}}}
}

// find returns the ID of the newest operation with the given request ID, or 0.
func (o *operations) find(client, sequence uint64) uint64 {
	for _, op := range slices.Backward(o.list()) {
		if h := op.GetRequest().GetHeader(); h.GetClient() == client && h.GetSequence() == sequence {
			return op.GetId()
		}
	}
	return 0
}

// list returns the operations that belong into a keyframe: the finished ones by their end, then the pending ones by their start.
func (o *operations) list() []*sessionpb.Operation {
	list := append([]*sessionpb.Operation{}, o.ended...)
	for _, p := range o.inOrder {
		if !p.ended {
			list = append(list, p.operation)
		}
	}
	return list
}
