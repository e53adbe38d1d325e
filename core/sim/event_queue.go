package sim

type eventKind uint8

const (
	eventTick          eventKind = iota + 1 // a store's base tick
	eventArrival                            // a message is delivered or lost
	eventWritten                            // a disk has written a batch
	eventSynced                             // a disk has synced a batch
	eventTimeout                            // a client stops waiting for a response
	eventClientWakes                        // a workload client sends its next request
	eventLateDuplicate                      // a duplicate of a workload client's request arrives
	eventQueuedCommand                      // a store that was paused receives a command
	eventCommandRetry                       // the backoff of one of the user's commands ends
	eventPeriodEnds                         // an outbox looks at the messages that it holds back
	eventReadyDue                           // a store has collected its inputs
)

// scheduledEvent is something that will happen at a given time. Events that are due at the same time happen in the order in
// which they were added.
type scheduledEvent struct {
	due   int64
	order uint64
	kind  eventKind
	// store is an index into World.machines, or noStore.
	store uint32
	// slot is the message's slot, or the workload client's number.
	slot uint32
}

// noStore marks events that belong to no store and are not removed when one crashes.
const noStore = ^uint32(0)

func (e *scheduledEvent) before(b *scheduledEvent) bool {
	return e.due < b.due || e.due == b.due && e.order < b.order
}

// eventQueue is a binary heap of scheduled events.
type eventQueue struct {
	heap  []scheduledEvent
	order uint64
}

// nextOrder numbers everything that is scheduled, including what is kept outside of this queue: client timeouts and the
// events of paused stores.
func (q *eventQueue) nextOrder() uint64 {
	q.order++
	return q.order
}

// add schedules an event and sets its order.
func (q *eventQueue) add(e scheduledEvent) {
	e.order = q.nextOrder()
	q.heap = append(q.heap, e)
	q.siftUp(len(q.heap) - 1)
}

// first returns the event that is due first, or nil. The pointer is valid until the queue changes.
func (q *eventQueue) first() *scheduledEvent {
	if len(q.heap) == 0 {
		return nil
	}
	return &q.heap[0]
}

// pop removes and returns the first event. The queue must not be empty.
func (q *eventQueue) pop() scheduledEvent {
	top, last := q.heap[0], len(q.heap)-1
	q.heap[0] = q.heap[last]
	q.heap = q.heap[:last]
	if last > 0 {
		q.siftDown(0)
	}
	return top
}

// remove removes all events that match.
func (q *eventQueue) remove(match func(*scheduledEvent) bool) {
	kept := q.heap[:0]
	for i := range q.heap {
		if !match(&q.heap[i]) {
			kept = append(kept, q.heap[i])
		}
	}
	q.heap = kept
	for i := len(kept)/2 - 1; i >= 0; i-- {
		q.siftDown(i)
	}
}

func (q *eventQueue) siftUp(i int) {
	e := q.heap[i]
	for i > 0 {
		parent := (i - 1) / 2
		if !e.before(&q.heap[parent]) {
			break
		}
		q.heap[i] = q.heap[parent]
		i = parent
	}
	q.heap[i] = e
}

func (q *eventQueue) siftDown(i int) {
	e, n := q.heap[i], len(q.heap)
	for {
		child := 2*i + 1
		if child >= n {
			break
		}
		if right := child + 1; right < n && q.heap[right].before(&q.heap[child]) {
			child = right
		}
		if !q.heap[child].before(&e) {
			break
		}
		q.heap[i] = q.heap[child]
		i = child
	}
	q.heap[i] = e
}
