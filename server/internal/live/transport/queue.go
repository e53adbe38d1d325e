package transport

import (
	"sync"

	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// queue is a bounded queue of messages to one store. It accepts messages only while it is open.
type queue struct {
	messagesMax, bytesMax int

	mu        sync.Mutex
	open      bool
	envelopes []queuedMessage
	bytes     int
	// ready is signalled when the queue is not empty.
	ready wait.Signal
}

type queuedMessage struct {
	envelope *rpcpb.MessageEnvelope
	bytes    int
}

func newQueue(messagesMax, bytesMax int) *queue {
	return &queue{messagesMax: messagesMax, bytesMax: bytesMax, ready: wait.NewSignal()}
}

type enqueueResult uint8

const (
	enqueued enqueueResult = iota
	queueFull
	queueClosed
)

func (q *queue) add(envelope *rpcpb.MessageEnvelope, bytes int) enqueueResult {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch {
	case !q.open:
		return queueClosed
	case len(q.envelopes) >= q.messagesMax, q.bytes+bytes > q.bytesMax && len(q.envelopes) > 0:
		return queueFull
	}
	q.envelopes = append(q.envelopes, queuedMessage{envelope, bytes})
	q.bytes += bytes
	q.ready.Notify()
	return enqueued
}

// take removes and returns messages up to the limits, but at least one unless the queue is empty.
func (q *queue) take(messagesMax, bytesMax int) []*rpcpb.MessageEnvelope {
	q.mu.Lock()
	defer q.mu.Unlock()
	bytes, n := 0, 0
	for n < len(q.envelopes) && n < messagesMax && (n == 0 || bytes+q.envelopes[n].bytes <= bytesMax) {
		bytes += q.envelopes[n].bytes
		n++
	}
	if n == 0 {
		return nil
	}
	batch := make([]*rpcpb.MessageEnvelope, n)
	for i := range batch {
		batch[i] = q.envelopes[i].envelope
	}
	rest := copy(q.envelopes, q.envelopes[n:])
	clear(q.envelopes[rest:])
	q.envelopes, q.bytes = q.envelopes[:rest], q.bytes-bytes
	if rest > 0 {
		q.ready.Notify()
	}
	return batch
}

// setOpen opens or closes the queue. Either way it drops the queued messages, and returns their number.
func (q *queue) setOpen(open bool) (lost int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	lost = len(q.envelopes)
	q.open, q.envelopes, q.bytes = open, nil, 0
	return lost
}

func (q *queue) size() (envelopes, bytes int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.envelopes), q.bytes
}
