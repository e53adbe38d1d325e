package api

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/proto"
)

// responseMemory bounds the responses of all clients, and then those of one. It gives the bytes in the order in which they are asked for.
type responseMemory struct {
	client, all *semaphore.Weighted
	// bytesMax is the most that can be reserved at once.
	bytesMax int
}

func (s *Server) newResponseMemory() responseMemory {
	bytesMax := min(s.limits.ResponseBytesMax, s.limits.ResponsesBytesMax)
	return responseMemory{client: semaphore.NewWeighted(int64(bytesMax)), all: s.responseBytes, bytesMax: bytesMax}
}

// reservation is memory for one response. Its methods take nil, and may be called from any goroutine.
type reservation struct {
	memory responseMemory
	bytes  atomic.Int64
}

// tryReserve returns nil unless the bytes are free, and nobody waits for them.
func (m responseMemory) tryReserve(bytes int) *reservation {
	n := int64(min(bytes, m.bytesMax))
	if !m.client.TryAcquire(n) {
		return nil
	}
	if !m.all.TryAcquire(n) {
		m.client.Release(n)
		return nil
	}
	return m.reserved(n)
}

// reserve waits for the bytes, and returns nil if ctx ends first.
func (m responseMemory) reserve(ctx context.Context, bytes int) *reservation {
	n := int64(min(bytes, m.bytesMax))
	if m.client.Acquire(ctx, n) != nil {
		return nil
	}
	if m.all.Acquire(ctx, n) != nil {
		m.client.Release(n)
		return nil
	}
	return m.reserved(n)
}

func (m responseMemory) reserved(bytes int64) *reservation {
	r := &reservation{memory: m}
	r.bytes.Store(bytes)
	return r
}

// shrink gives back what exceeds the bytes.
func (r *reservation) shrink(bytes int) {
	for r != nil {
		had := r.bytes.Load()
		surplus := had - int64(bytes)
		if surplus <= 0 {
			return
		}
		if r.bytes.CompareAndSwap(had, int64(bytes)) {
			r.memory.all.Release(surplus)
			r.memory.client.Release(surplus)
			return
		}
	}
}

func (r *reservation) release() { r.shrink(0) }

func (r *reservation) isReleased() bool { return r == nil || r.bytes.Load() == 0 }

// unencoded has the reservations of messages that gRPC is about to encode, by message. gRPC's Send returns once a message is queued, and
// only the codec can learn when it has left.
var unencoded sync.Map

// keepUntilSent hands a message's reservation to the CountingCodec. done is called after gRPC has been given the message, and releases the
// reservation if no such codec has taken it.
func keepUntilSent(message proto.Message, r *reservation) (done func()) {
	unencoded.Store(message, r)
	return func() {
		if _, left := unencoded.LoadAndDelete(message); left {
			r.release()
		}
	}
}

// CountingCodec returns a protobuf codec with which a large response counts as in flight until gRPC has written it to its connection.
func CountingCodec(inner encoding.CodecV2) encoding.CodecV2 { return countingCodec{inner} }

type countingCodec struct{ encoding.CodecV2 }

// Marshal implements encoding.CodecV2.
func (c countingCodec) Marshal(v any) (mem.BufferSlice, error) {
	kept, isKept := unencoded.LoadAndDelete(v)
	if !isKept {
		return c.CodecV2.Marshal(v)
	}
	r := kept.(*reservation)
	encoded, err := proto.Marshal(v.(proto.Message))
	if err != nil || mem.IsBelowBufferPoolingThreshold(cap(encoded)) {
		r.release()
		return mem.BufferSlice{mem.SliceBuffer(encoded)}, err
	}
	runtime.AddCleanup(&encoded[0], (*reservation).release, r) // gRPC does not free all buffers of a broken connection
	return mem.BufferSlice{mem.NewBuffer(&encoded, releasingPool{reservation: r})}, nil
}

// releasingPool gets one buffer back when gRPC has finished with it.
type releasingPool struct {
	mem.NopBufferPool
	reservation *reservation
}

// Put is called by gRPC when it has sent a buffer.
func (p releasingPool) Put(*[]byte) { p.reservation.release() }
