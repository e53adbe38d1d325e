package gateway

import (
	"slices"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// loggedEvent is an event as all viewers share it.
type loggedEvent struct {
	// encoded is the event without its sequence number, which differs between viewers. It never changes.
	encoded []byte
	// large is set instead of encoded for an event with the state of a whole store. It is encoded when the first viewer is
	// shown it, which often never happens.
	large   *sessionpb.Event
	bytes   int
	subject eventSubject
	// leftOut is how many events the store left out before this one.
	leftOut uint64
}

// eventLog keeps the newest events, which viewers read at their own pace. A position counts events since the watch began. The
// log holds the events from first to next-1.
type eventLog struct {
	ring        []loggedEvent // indexed by position modulo its length
	first, next uint64
	bytes       int
	bytesMax    int
	// chunk holds the encodings of several consecutive events, so that they are allocated and freed together.
	chunk []byte
}

const (
	chunkBytes = 64 << 10
	// chunkRoomMin is enough for most events.
	chunkRoomMin = 1 << 10
)

func newEventLog(eventsMax, bytesMax int) eventLog {
	return eventLog{ring: make([]loggedEvent, eventsMax), bytesMax: bytesMax}
}

// append adds an event, which must not be changed afterwards.
func (l *eventLog) append(e *sessionpb.Event, subject eventSubject, leftOut uint64) {
	if l.next-l.first == uint64(len(l.ring)) {
		l.dropOldest()
	}
	r := loggedEvent{subject: subject, leftOut: leftOut}
	if _, large := e.GetBody().(*sessionpb.Event_StoreStateReported); large {
		r.large, r.bytes = e, proto.Size(e)
	} else {
		r.encoded = l.encode(e)
		r.bytes = len(r.encoded)
	}
	l.ring[l.next%uint64(len(l.ring))] = r
	l.next++
	l.bytes += r.bytes
	for l.bytes > l.bytesMax && l.next-l.first > 1 {
		l.dropOldest()
	}
}

func (l *eventLog) encode(e *sessionpb.Event) []byte {
	if cap(l.chunk)-len(l.chunk) < chunkRoomMin {
		l.chunk = make([]byte, 0, chunkBytes)
	}
	begin, room := len(l.chunk), cap(l.chunk)
	b := sessionpb.AppendEvent(l.chunk, e)
	if cap(b) != room { // It did not fit, so it was moved to memory of its own.
		return slices.Clone(b[begin:])
	}
	l.chunk = b
	return b[begin:len(b):len(b)]
}

// encoded returns the encoding of a logged event.
func (l *eventLog) encoded(r *loggedEvent) []byte {
	if r.large != nil {
		r.encoded, r.large = sessionpb.AppendEvent(make([]byte, 0, r.bytes), r.large), nil
		l.bytes += len(r.encoded) - r.bytes
		r.bytes = len(r.encoded)
	}
	return r.encoded
}

func (l *eventLog) dropOldest() {
	at := l.first % uint64(len(l.ring))
	l.bytes -= l.ring[at].bytes
	l.ring[at] = loggedEvent{}
	l.first++
}

// at returns the event at a position that the log holds. The pointer is valid until the next append.
func (l *eventLog) at(position uint64) *loggedEvent { return &l.ring[position%uint64(len(l.ring))] }
