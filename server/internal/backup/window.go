package backup

import (
	"sync"
	"time"
)

// window limits the bytes that an import has in progress to what the cluster takes in about batchTime. More would only wait in the queue of
// a slow link, time out there, and be sent again.
type window struct {
	mu          sync.Mutex
	freed       sync.Cond
	bytes, used int
}

const (
	windowBytesMin = 128 << 10
	batchTime      = time.Second
)

func newWindow() *window {
	w := &window{bytes: windowBytesMin}
	w.freed.L = &w.mu
	return w
}

// batchBytes returns how large a batch of several pairs may be.
func (w *window) batchBytes() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.bytes / batchesMax
}

// take waits until a batch fits, or would be the only one.
func (w *window) take(bytes int) (done func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.used > 0 && w.used+bytes > w.bytes {
		w.freed.Wait()
	}
	w.used += bytes
	began := time.Now()
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.used -= bytes
		if time.Since(began) < batchTime {
			// Small batches say nothing about a window that they leave empty.
			w.bytes = min(w.bytes+bytes, max(w.bytes, 2*batchesMax*bytes), batchesMax*batchBytesMax)
		} else {
			w.bytes = max(w.bytes-bytes/2, windowBytesMin)
		}
		w.freed.Signal()
	}
}
