package transport

import (
	"sync"
	"time"
)

// sendWindow limits the bytes on their way to a store to what the link carries in its round trip plus queueDelay. TCP would fill every
// buffer on the way, which on a slow link delays a heartbeat by many seconds. Like LEDBAT (RFC 6817), the window follows the delay.
type sendWindow struct {
	mu sync.Mutex
	// bytes is the window, which the link has last confirmed at measuredAt.
	bytes      int
	measuredAt time.Time
	// roundTrip is the shortest one that was seen, or 0.
	roundTrip time.Duration
	// marks are the requests whose acknowledgement is outstanding. inFlight bytes were sent up to the last of them, and unmarked since.
	marks              []mark
	inFlight, unmarked int
}

type mark struct {
	sentAt time.Time
	// bytes were sent since the mark before it. inFlight is the window's, with them: so much arrives during this round trip.
	bytes, inFlight int
}

const (
	// queueDelay is how long a heartbeat should wait behind other messages, or half of a longer round trip.
	queueDelay = 100 * time.Millisecond
	// A window begins at windowBytesStart, and returns there if it was not used for windowLifetime, because the link may have changed.
	windowBytesMin, windowBytesStart, windowBytesMax = 8 << 10, 32 << 10, 4 << 20
	windowLifetime                                   = 2 * time.Second

	fragmentBytesMin, fragmentBytesMax = 4 << 10, 64 << 10
)

// room returns how many more bytes may be sent, which may be negative, and the size of a fragment.
func (w *sendWindow) room() (bytes, fragmentBytes int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.bytes == 0 || w.bytes > windowBytesStart && time.Since(w.measuredAt) > windowLifetime+w.roundTrip {
		w.bytes = windowBytesStart
	}
	return w.bytes - w.inFlight, min(max(w.bytes/8, fragmentBytesMin), fragmentBytesMax)
}

// add counts a request, and reports whether it must be acknowledged, because markBytes have been sent since the last one that was.
func (w *sendWindow) add(bytes, markBytes int) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.unmarked += bytes; w.unmarked < markBytes {
		return false
	}
	w.inFlight += w.unmarked
	w.marks, w.unmarked = append(w.marks, mark{time.Now(), w.unmarked, w.inFlight}), 0
	return true
}

// acknowledge takes the response to the oldest mark.
func (w *sendWindow) acknowledge() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.marks) == 0 {
		return
	}
	m := w.marks[0]
	w.marks, w.inFlight = w.marks[1:], w.inFlight-m.bytes
	took := max(time.Since(m.sentAt), time.Microsecond)
	// If even the smallest window is late, the delay is not its own: the route has changed, or others fill the link.
	if w.roundTrip == 0 || took < w.roundTrip || took > w.roundTrip+queueDelay && m.inFlight <= windowBytesMin+fragmentBytesMin {
		w.roundTrip = took
	}
	factor := min(2, float64(w.roundTrip+max(queueDelay, w.roundTrip/2))/float64(took))
	// A window that was not filled says nothing about the link, unless it was late.
	if fits := min(max(int(factor*float64(m.inFlight)), windowBytesMin), windowBytesMax); fits >= w.bytes || factor < 1 {
		w.bytes, w.measuredAt = fits, time.Now()
	}
}
