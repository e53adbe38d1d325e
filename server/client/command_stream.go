package client

import (
	"context"
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/wait"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// commandStream is a stream to a store that carries many concurrent commands. Callers encode their own commands; one
// goroutine writes the queued ones, and another one reads the responses. When either fails, all commands on the stream fail.
type commandStream struct {
	stream grpc.BidiStreamingClient[rpcpb.StreamRequest, rpcpb.StreamResponse]
	cancel context.CancelFunc
	wake   wait.Signal
	lastID atomic.Uint64
	// takesMore is set once the store has said that it reads several commands in one message.
	takesMore atomic.Bool
	calls     sync.Pool

	mu      sync.Mutex
	waiting *wait.Pending[uint64, *call]
	queue   []*call
	broken  error
}

// call is a command on a stream.
type call struct {
	encoded   encodedRequest
	done      chan struct{} // receives a token once response or err is set
	response  *raftcmdpb.RaftCommandResponse
	err       error
	sent      bool // possibly: the writer has taken it from the queue
	abandoned bool // the caller has stopped waiting
}

func newCall() any { return &call{done: make(chan struct{}, 1)} }

var errNoAnswer = errors.New("no answer in time")

// queueMax bounds the commands that wait to be written, including abandoned ones. The others are limited by storeConn.slots
// to fewer than that.
const queueMax = 2 * inFlightLimit

// storeReplyGrace is how much longer than the store a caller waits, so that the store's own timeout response arrives first.
const storeReplyGrace = 250 * time.Millisecond

func newCommandStream(stream grpc.BidiStreamingClient[rpcpb.StreamRequest, rpcpb.StreamResponse], cancel context.CancelFunc) *commandStream {
	return &commandStream{
		stream: stream, cancel: cancel, wake: wait.NewSignal(), waiting: wait.NewPending[uint64, *call](),
		calls: sync.Pool{New: newCall},
	}
}

// call sends a command and waits for its response. With an error, sent reports whether the store may have received the
// command.
func (s *commandStream) call(ctx context.Context, req *raftcmdpb.RaftCommandRequest, timeout time.Duration) (response *raftcmdpb.RaftCommandResponse, sent bool, err error) {
	id := s.lastID.Add(1)
	c := s.calls.Get().(*call)
	request := &rpcpb.StreamRequest{Id: id, Request: req, TimeoutMicros: timeout.Microseconds(), TakesMore: true}
	if c.encoded, err = proto.Marshal(request); err != nil {
		return nil, false, err
	}
	if len(c.encoded) > messageBytesMax {
		return nil, false, errMessageTooLarge
	}
	if err := s.submit(id, c, time.Now().Add(timeout+storeReplyGrace)); err != nil {
		return nil, false, err
	}
	select {
	case <-c.done:
	case <-ctx.Done():
		if s.abandon(id, c) {
			// The writer may still use c, so it is not reused.
			return nil, c.sent, ctx.Err()
		}
		<-c.done
	}
	response, sent, err = c.response, c.sent, c.err
	if sent {
		// It has left the queue, so nobody else uses it.
		c.encoded, c.response, c.err, c.sent, c.abandoned = nil, nil, nil, false, false
		s.calls.Put(c)
	}
	return response, sent, err
}

func (s *commandStream) submit(id uint64, c *call, deadline time.Time) error {
	s.mu.Lock()
	if s.broken != nil {
		defer s.mu.Unlock()
		return s.broken
	}
	if len(s.queue) >= queueMax {
		// The store has stopped reading. Most of these have been abandoned.
		s.queue = slices.DeleteFunc(s.queue, func(c *call) bool { return c.abandoned })
	}
	s.waiting.Add(id, c, deadline)
	s.queue = append(s.queue, c)
	first := len(s.queue) == 1
	s.mu.Unlock()
	if first {
		s.wake.Notify()
	}
	return nil
}

// abandon stops waiting for a command. It returns false if the command has already completed.
func (s *commandStream) abandon(id uint64, c *call) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, waited := s.waiting.Remove(id); !waited {
		return false
	}
	c.abandoned = true
	return true
}

// write sends queued commands in batches until ctx is done or the stream fails.
func (s *commandStream) write(ctx context.Context) error {
	var batch []*call
	var out []encodedRequest
	for {
		s.mu.Lock()
		if s.broken != nil {
			defer s.mu.Unlock()
			return s.broken
		}
		batch, s.queue = s.queue, batch[:0]
		for _, c := range batch {
			if !c.abandoned {
				c.sent = true
				out = append(out, c.encoded)
			}
		}
		s.mu.Unlock()
		clear(batch)
		for rest := out; len(rest) > 0; {
			message, count := rest[0], 1
			if s.takesMore.Load() {
				message, count = joinRequests(rest)
			}
			rest = rest[count:]
			if err := s.stream.SendMsg(message); err != nil {
				return err
			}
		}
		if len(batch) > 0 {
			clear(out)
			out = out[:0]
			continue
		}
		select {
		case <-s.wake:
			if s.takesMore.Load() {
				runtime.Gosched() // callers that are ready to run add their commands
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// read passes responses to their callers until the stream fails.
func (s *commandStream) read() error {
	var in rpcpb.StreamResponse
	for {
		if err := s.stream.RecvMsg(&in); err != nil {
			return err
		}
		if in.GetTakesMore() {
			s.takesMore.Store(true)
		}
		s.complete(&in)
		for _, next := range in.GetMore() {
			s.complete(next)
		}
	}
}

func (s *commandStream) complete(in *rpcpb.StreamResponse) {
	s.mu.Lock()
	c, waited := s.waiting.Remove(in.GetId())
	s.mu.Unlock()
	if waited {
		c.response = in.GetResponse()
		c.done <- struct{}{}
	}
}

// timeOut serves the deadlines until ctx is done. The writer cannot: it blocks while the store does not read.
func (s *commandStream) timeOut(ctx context.Context) {
	for {
		select {
		case <-s.waiting.Due():
			s.expire(time.Now())
		case <-ctx.Done():
			return
		}
	}
}

// expire fails the commands whose deadline has passed.
func (s *commandStream) expire(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiting.Expire(now, func(_ uint64, c *call) {
		c.err, c.abandoned = errNoAnswer, true
		c.done <- struct{}{}
	})
}

// fail ends the stream: all commands on it, and later ones, fail with reason.
func (s *commandStream) fail(reason error) {
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.broken != nil {
		return
	}
	s.broken, s.queue = reason, nil
	s.waiting.Clear(func(_ uint64, c *call) {
		c.err = reason
		c.done <- struct{}{}
	})
}

func (s *commandStream) isBroken() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.broken != nil
}

// encodedRequest is a StreamRequest that its caller has encoded. The goroutine that writes for all callers has less to do,
// and a caller that gives up may modify its request at once.
type encodedRequest []byte

// togetherBytesMax limits a message with several commands. A larger command is sent by itself.
const togetherBytesMax = 64 << 10

var moreField = (&rpcpb.StreamRequest{}).ProtoReflect().Descriptor().Fields().ByName("more").Number()

// joinRequests returns the first request with those after it that fit into its field more, and how many they are in all.
func joinRequests(requests []encodedRequest) (message encodedRequest, count int) {
	bytes := len(requests[0])
	for count = 1; count < len(requests); count++ {
		next := protowire.SizeTag(moreField) + protowire.SizeBytes(len(requests[count]))
		if bytes+next > togetherBytesMax {
			break
		}
		bytes += next
	}
	message = slices.Grow(requests[0], bytes-len(requests[0]))
	for _, next := range requests[1:count] {
		message = protowire.AppendBytes(protowire.AppendTag(message, moreField, protowire.BytesType), next)
	}
	return message, count
}

// encodedRequestCodec is gRPC's protobuf codec that also accepts an encodedRequest.
type encodedRequestCodec struct{ encoding.CodecV2 }

var requestCodec = encodedRequestCodec{encoding.GetCodecV2("proto")}

func (c encodedRequestCodec) Marshal(v any) (mem.BufferSlice, error) {
	if request, ok := v.(encodedRequest); ok {
		return mem.BufferSlice{mem.SliceBuffer(request)}, nil
	}
	return c.CodecV2.Marshal(v)
}
