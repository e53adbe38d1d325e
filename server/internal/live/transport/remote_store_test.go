package transport

import (
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"

	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

func TestMessagesToEachStoreArriveInOrder(t *testing.T) {
	const messages = 2_000
	two, three := newTestStore(t, 2, setup{}), newTestStore(t, 3, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address, 3: three.address}})
	one.awaitConnected(2)
	one.awaitConnected(3)
	var want []uint64
	for id := range uint64(messages) {
		want = append(want, id+1)
		must(t, one.transport.Send(2, message(1, 2, id+1, 10)))
		must(t, one.transport.Send(3, message(1, 3, id+1, 10)))
	}
	for _, st := range []*testStore{two, three} {
		eventually(t, "all messages have arrived", func() bool { return st.inbox.len() == messages })
		if got := st.inbox.ids(1); !slices.Equal(got, want) {
			t.Errorf("S%d got its messages in the order %v", st.id, got)
		}
		eventually(t, "they are counted", func() bool { return one.status(st.id).Sent == messages })
	}
	if state := one.status(2); state.Dropped != 0 || state.Connects != 1 || state.Waiting != 0 {
		t.Errorf("the status is %+v", state)
	}
}

func TestADeliveredMessageHasItsSendersIncarnation(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	one := newTestStore(t, 1, setup{incarnation: 9, known: map[uint64]string{2: two.address}})
	one.awaitConnected(2)
	must(t, one.transport.Send(2, message(1, 2, 1, 0)))
	eventually(t, "it has arrived", func() bool { return two.inbox.has(1, 1) })
	if a := two.inbox.arrivals[0]; a.from != 1 || a.incarnation != 9 {
		t.Errorf("it came from incarnation %[2]d of S%[1]d", a.from, a.incarnation)
	}
}

// counter records the number of messages of each request that a server receives.
type counter struct {
	mu       sync.Mutex
	requests []int
}

func (c *counter) intercept(srv any, stream grpc.ServerStream, _ *grpc.StreamServerInfo, handler grpc.StreamHandler) error {
	return handler(srv, counted{stream, c})
}

type counted struct {
	grpc.ServerStream
	counter *counter
}

func (s counted) RecvMsg(m any) error {
	err := s.ServerStream.RecvMsg(m)
	if request, ok := m.(*rpcpb.CarryRequest); ok && err == nil && len(request.GetMessages()) > 0 {
		s.counter.mu.Lock()
		defer s.counter.mu.Unlock()
		s.counter.requests = append(s.counter.requests, len(request.GetMessages()))
	}
	return err
}

func TestQueuedMessagesAreSentInBatches(t *testing.T) {
	const messages, messageBytes, batchMax = 200, 64 << 10, 8
	requests := &counter{}
	two := newTestStore(t, 2, setup{options: []grpc.ServerOption{grpc.StreamInterceptor(requests.intercept)}})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: Limits{BatchMessagesMax: batchMax}})
	one.awaitConnected(2)
	open := two.inbox.block(t, false)
	for id := range uint64(messages) {
		must(t, one.transport.Send(2, message(1, 2, id+1, messageBytes)))
	}
	if one.status(2).Waiting < messages/4 {
		t.Fatalf("only %d messages wait for a store that accepts none", one.status(2).Waiting)
	}
	open()
	eventually(t, "all messages have arrived", func() bool { return two.inbox.len() == messages })
	requests.mu.Lock()
	defer requests.mu.Unlock()
	if most := slices.Max(requests.requests); most != batchMax {
		t.Errorf("the largest request held %d messages, not %d: %v", most, batchMax, requests.requests)
	}
}

func TestABatchStaysWithinItsByteLimit(t *testing.T) {
	q := newQueue(10, 1_000)
	q.setOpen(true)
	for id := range uint64(5) {
		q.add(&rpcpb.MessageEnvelope{Id: id + 1}, 40)
	}
	q.add(&rpcpb.MessageEnvelope{Id: 6}, 500)
	var sizes []int
	for batch := q.take(10, 100); batch != nil; batch = q.take(10, 100) {
		sizes = append(sizes, len(batch))
	}
	if !slices.Equal(sizes, []int{2, 2, 1, 1}) {
		t.Errorf("batches of %v messages", sizes)
	}
	if messages, bytes := q.size(); messages != 0 || bytes != 0 {
		t.Errorf("%d messages of %d bytes are left", messages, bytes)
	}
}

func TestARestartedStoreIsReconnected(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: fastRetries()})
	one.awaitConnected(2)
	two.stop()
	if lost := <-one.unreachable; lost != 2 {
		t.Fatalf("S%d is unreachable", lost)
	}
	eventually(t, "the connection is refused", func() bool { return one.log.count("connection refused") > 0 })
	err := one.transport.Send(2, message(1, 2, 1, 0))
	if err == nil || !strings.HasPrefix(err.Error(), "S2 is not connected: dial tcp "+two.address) {
		t.Errorf("a message for a store that is down: %v", err)
	}
	// Repeated attempts log the same error only once.
	if n := one.log.count("connection refused"); n != 1 {
		t.Errorf("it was logged %d times: %q", n, one.log.lines)
	}
	two.serve(setup{listen: two.address})
	one.awaitConnected(2)
	must(t, one.transport.Send(2, message(1, 2, 2, 0)))
	eventually(t, "the message has arrived", func() bool { return two.inbox.has(1, 2) })
	if state := one.status(2); state.Connects != 2 || state.Dropped != 1 {
		t.Errorf("the status is %+v", state)
	}
}

func TestAFullQueueRefusesMessagesAtOnce(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	limits := fastRetries()
	limits.QueueMessagesMax, limits.QueueBytesMax = 50, 10<<20
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: limits})
	one.awaitConnected(2)
	open := two.inbox.block(t, false)
	var taken []uint64
	var refused error
	for id := uint64(1); refused == nil && id < 10_000; id++ {
		if refused = one.transport.Send(2, message(1, 2, id, 64<<10)); refused == nil {
			taken = append(taken, id)
		}
	}
	if refused == nil || !strings.HasPrefix(refused.Error(), "the queue for S2 is full: ") {
		t.Fatalf("after %d messages: %v", len(taken), refused)
	}
	if lost := <-one.unreachable; lost != 2 {
		t.Errorf("S%d is unreachable", lost)
	}
	open()
	eventually(t, "the queued messages have arrived", func() bool { return two.inbox.len() == len(taken) })
	if got := two.inbox.ids(1); !slices.Equal(got, taken) {
		t.Errorf("%v were queued, %v arrived", taken, got)
	}
}

func TestAQueueIsBoundedInBytes(t *testing.T) {
	q := newQueue(100, 1_000)
	q.setOpen(true)
	for want, bytes := range []int{900, 101, 100} {
		got := q.add(&rpcpb.MessageEnvelope{}, bytes)
		if full := want == 1; (got == queueFull) != full {
			t.Errorf("%d bytes more: %d", bytes, got)
		}
	}
}

func TestASlowStoreDoesNotDelayOthers(t *testing.T) {
	two, three := newTestStore(t, 2, setup{}), newTestStore(t, 3, setup{})
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address, 3: three.address}, limits: shortQueues()})
	one.awaitConnected(2)
	one.awaitConnected(3)
	two.inbox.block(t, false)
	var full error
	for id := uint64(1); full == nil; id++ {
		full = one.transport.Send(2, message(1, 2, id, 256<<10))
	}
	for id := range uint64(100) {
		must(t, one.transport.Send(3, message(1, 3, id+1, 10)))
	}
	eventually(t, "S3 has its messages", func() bool { return three.inbox.len() == 100 })
	if two.inbox.len() != 0 {
		t.Errorf("S2 received %d messages", two.inbox.len())
	}
}

func TestUnreachableIsReportedOncePerInterval(t *testing.T) {
	two := newTestStore(t, 2, setup{})
	limits := fastRetries()
	limits.QueueMessagesMax, limits.UnreachableInterval = 1, time.Hour
	one := newTestStore(t, 1, setup{known: map[uint64]string{2: two.address}, limits: limits})
	one.awaitConnected(2)
	two.inbox.block(t, false)
	refused := 0
	for id := uint64(1); refused < 100; id++ {
		if one.transport.Send(2, message(1, 2, id, 100<<10)) != nil {
			refused++
		}
	}
	<-one.unreachable
	if n := len(one.unreachable); n > 0 {
		t.Errorf("it was reported %d more times", n)
	}
}
