package gateway

import (
	"cmp"
	"time"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// linkQueue distinguishes a slow message from a lost one. On a slow link, appends and snapshot chunks wait for many seconds, while heartbeats
// overtake them. Those of one region and type keep their order. Its IDs are the session's, which grow in the order of sending.
type linkQueue struct {
	messages, bytes int // in flight
	// arrivedMicros is when any message last arrived, on the gateway's clock.
	arrivedMicros int64
	// flows has those with messages that may have to wait.
	flows map[flowKey]*flowState
	// The arrivals up to unreportedID may have been left out.
	sentID, unreportedID uint64
}

type linkKey struct{ from, to uint64 }

type flowKey struct {
	regionID    uint64
	messageType sessionpb.MessageType
}

type flowState struct {
	queued    int
	arrivedID uint64
}

func flowOf(m *sessionpb.Message) flowKey { return flowKey{m.GetRegionId(), m.GetType()} }

const (
	// queuedBytesMin is how much a store's transport sends without waiting.
	queuedBytesMin = 32 << 10
	// queueTimeMax ends the wait for a lost message after which its flow has no other.
	queueTimeMax = 5 * time.Minute
)

func (q *linkQueue) add(m *inFlightMessage) {
	q.messages, q.bytes, q.sentID = q.messages+1, q.bytes+int(m.message.GetSizeBytes()), m.message.GetId()
	key, t := flowOf(m.message), m.message.GetType()
	if q.bytes >= queuedBytesMin && (t == sessionpb.MessageType_MESSAGE_TYPE_APPEND || t == sessionpb.MessageType_MESSAGE_TYPE_SNAPSHOT) {
		q.flows[key] = cmp.Or(q.flows[key], &flowState{})
		q.flows[key].queued++
		m.queuedUntilMicros = m.receivedMicros + queueTimeMax.Microseconds()
	}
}

func (q *linkQueue) remove(m *inFlightMessage) {
	q.messages, q.bytes = q.messages-1, q.bytes-int(m.message.GetSizeBytes())
	if key := flowOf(m.message); m.queuedUntilMicros != 0 {
		if q.flows[key].queued--; q.flows[key].queued == 0 {
			delete(q.flows, key)
		}
	}
}

func (q *linkQueue) arrived(m *sessionpb.Message, now int64) {
	q.arrivedMicros = now
	if flow := q.flows[flowOf(m)]; flow != nil {
		flow.arrivedID = m.GetId()
	}
}

// mayHold reports whether a message may still be waiting: the link works, and nothing that was behind the message has arrived.
func (q *linkQueue) mayHold(m *inFlightMessage, now, silenceMicrosMax int64) bool {
	return now < m.queuedUntilMicros && now-q.arrivedMicros < silenceMicrosMax &&
		m.message.GetId() > max(q.flows[flowOf(m.message)].arrivedID, q.unreportedID)
}
