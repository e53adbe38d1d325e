package node

import "sync"

// queue holds input for the loop. It is bounded. Any goroutine may push, one takes.
type queue[T any] struct {
	itemsMax, bytesMax int

	mu     sync.Mutex
	items  []queued[T]
	head   int
	bytes  int
	closed bool
}

type queued[T any] struct {
	item  T
	bytes int
}

type pushResult uint8

const (
	accepted pushResult = iota
	full
	closed
)

// push appends an item. An empty queue accepts an item of any size.
func (q *queue[T]) push(item T, bytes int) pushResult {
	q.mu.Lock()
	defer q.mu.Unlock()
	length := len(q.items) - q.head
	switch {
	case q.closed:
		return closed
	case length >= q.itemsMax, length > 0 && q.bytes+bytes > q.bytesMax:
		return full
	}
	q.items = append(q.items, queued[T]{item, bytes})
	q.bytes += bytes
	return accepted
}

// take appends up to limit items from the front to buffer, and reports whether there are more.
func (q *queue[T]) take(buffer []T, limit int) (taken []T, more bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for ; limit > 0 && q.head < len(q.items); limit-- {
		first := &q.items[q.head]
		buffer = append(buffer, first.item)
		q.bytes -= first.bytes
		*first = queued[T]{}
		q.head++
	}
	switch {
	case q.head == len(q.items):
		q.items, q.head = q.items[:0], 0
	case q.head > q.itemsMax:
		q.items, q.head = append(q.items[:0], q.items[q.head:]...), 0
	}
	return buffer, q.head < len(q.items)
}

// peek returns the item that take would return first.
func (q *queue[T]) peek() (item T, found bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.head == len(q.items) {
		return item, false
	}
	return q.items[q.head].item, true
}

// close makes every later push fail, and returns the items in the queue.
func (q *queue[T]) close() []T {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()
	rest, _ := q.take(nil, q.itemsMax)
	return rest
}

func (q *queue[T]) len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.items) - q.head
}
