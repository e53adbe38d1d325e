package api

import (
	"context"
	"io"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/internal/wait"
	"raftplay/server/internal/live/auth"
	"raftplay/server/internal/live/cmderr"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// commandStream is one client's stream of commands. One goroutine receives commands and proposes them, another one sends the
// responses. The store's loop only adds responses to a list; while the sender is busy they accumulate, and are sent
// together.
type commandStream struct {
	caller  // whose ctx ends with the stream; see authorizeStream
	rpc     grpc.BidiStreamingServer[rpcpb.StreamRequest, rpcpb.StreamResponse]
	granted auth.Role

	wake      wait.Signal // there is a response to send, or the stream has ended
	slotFreed wait.Signal // fewer commands are in flight
	// queued are the reservations of messages that gRPC may still hold. Only the sender uses them.
	queued []*reservation

	mu sync.Mutex
	// waiting are the commands without a response; inFlight counts those and the responses that are not sent yet.
	waiting       *wait.Pending[*call, time.Time] // with the time of their start
	inFlight      int
	inFlightBytes int
	completed     []*call
	takesMore     bool // the client reads several responses in one message
	halfClosed    bool // the client has sent all its commands
	closed        bool
}

// Stream implements rpcpb.CommandServiceServer.
func (s *Server) Stream(rpc grpc.BidiStreamingServer[rpcpb.StreamRequest, rpcpb.StreamResponse]) error {
	ctx, end, granted, err := s.authorizeStream(rpc.Context())
	if err != nil {
		return err
	}
	defer end()
	st := &commandStream{
		rpc: rpc, granted: granted, wake: wait.NewSignal(), slotFreed: wait.NewSignal(),
		waiting: wait.NewPending[*call, time.Time](),
	}
	st.caller = caller{server: s, ctx: ctx, memory: s.newResponseMemory(), deliver: st.respond}
	defer st.close()
	go st.receive() // ends with the stream, if not before
	return st.send()
}

func (st *commandStream) receive() {
	for st.waitForSlot() {
		in, err := st.rpc.Recv()
		if err != nil {
			if err == io.EOF {
				st.mu.Lock()
				st.halfClosed = true
				st.mu.Unlock()
				st.wake.Notify()
			}
			return // the sender sees any other error through the context
		}
		if !st.proposeAll(in) {
			return
		}
	}
}

// proposeAll proposes the commands of one message. It returns false when the stream has ended.
func (st *commandStream) proposeAll(in *rpcpb.StreamRequest) bool {
	st.propose(in)
	for _, next := range in.GetMore() {
		if !st.waitForSlot() || !st.proposeAll(next) {
			return false
		}
	}
	return true
}

// waitForSlot waits until another command may be in flight. It returns false when the stream has ended.
func (st *commandStream) waitForSlot() bool {
	for {
		st.mu.Lock()
		full := st.inFlight >= st.server.limits.StreamCommandsMax || st.inFlightBytes >= sizes.QueueBytesMax
		closed := st.closed
		st.mu.Unlock()
		if closed || !full {
			return !closed
		}
		select {
		case <-st.slotFreed:
		case <-st.ctx.Done():
			return false
		}
	}
}

func (st *commandStream) propose(in *rpcpb.StreamRequest) {
	l, req := &st.server.limits, in.GetRequest()
	refusal := l.check(st.granted, req)
	if refusal == nil && in.GetTimeoutMicros() < 0 {
		refusal = cmderr.Invalidf(req, "the client waits for %d µs", in.GetTimeoutMicros())
	}
	timeout := l.CommandTimeoutMax
	if micros := in.GetTimeoutMicros(); micros > 0 && micros < timeout.Microseconds() {
		timeout = time.Duration(micros) * time.Microsecond
	}
	now := time.Now()
	c := st.newCall(req, now, timeout)
	c.id = in.GetId()
	st.add(c, now, timeout, in.GetTakesMore())
	if refusal != nil {
		st.respond(c, refusal, nil)
		return
	}
	c.execute()
}

func (st *commandStream) add(c *call, now time.Time, timeout time.Duration, takesMore bool) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.inFlight++
	st.inFlightBytes += c.bytes
	st.takesMore = st.takesMore || takesMore
	st.waiting.Add(c, now, now.Add(timeout))
}

// respond is caller.deliver.
func (st *commandStream) respond(c *call, response *raftcmdpb.RaftCommandResponse, reserved *reservation) {
	st.mu.Lock()
	first := st.complete(c, response, reserved)
	st.mu.Unlock()
	if first {
		st.wake.Notify()
	}
}

// complete queues a response to be sent, and reports whether it is the only one. st.mu is held.
func (st *commandStream) complete(c *call, response *raftcmdpb.RaftCommandResponse, reserved *reservation) (first bool) {
	if c.response != nil || st.closed {
		reserved.release()
		return false
	}
	c.response, c.reserved = response, reserved
	st.waiting.Remove(c)
	st.completed = append(st.completed, c)
	return len(st.completed) == 1
}

// send sends responses until the stream ends, and returns its status.
func (st *commandStream) send() error {
	var batch []*call
	for {
		st.mu.Lock()
		batch, st.completed = st.completed, batch[:0]
		over, takesMore := st.halfClosed && st.inFlight == 0, st.takesMore
		st.mu.Unlock()
		if err := st.sendResponses(batch, takesMore); err != nil {
			return err
		}
		if over {
			return nil
		}
		if len(batch) > 0 {
			st.release(batch)
			clear(batch)
			continue
		}
		select {
		case <-st.wake:
		case <-st.waiting.Due():
			st.expire(time.Now())
		case <-st.ctx.Done():
			return context.Cause(st.ctx)
		}
	}
}

// A message with several responses has at most this many, with this many bytes of keys and values. A larger response is sent by itself.
const (
	togetherResponsesMax = 128
	togetherBytesMax     = 64 << 10
)

// sendResponses sends as few messages as the client allows.
func (st *commandStream) sendResponses(calls []*call, takesMore bool) error {
	all := make([]rpcpb.StreamResponse, len(calls))
	for at := 0; at < len(calls); {
		end, bytes := at, 0
		for ; end < len(calls); end++ {
			c, out := calls[end], &all[end]
			out.Id, out.Response = c.id, st.server.limits.limitResponseSize(c.request, c.response)
			size := raftcmdpb.ResponseBytes(out.Response)
			if end > at {
				if !takesMore || end-at == togetherResponsesMax || bytes+size > togetherBytesMax {
					break
				}
				all[at].More = append(all[at].More, out)
			}
			bytes += size
		}
		all[at].TakesMore = takesMore
		if err := st.sendMessage(&all[at], calls[at:end], bytes); err != nil {
			releaseAll(calls[end:])
			return err
		}
		at = end
	}
	return nil
}

// sendMessage sends the responses of some calls, which have so many bytes. gRPC queues about togetherBytesMax for a stream, and one
// message more, so only a larger one needs its reservation afterwards.
func (st *commandStream) sendMessage(message *rpcpb.StreamResponse, calls []*call, bytes int) error {
	if large := calls[0].reserved; large != nil && bytes > togetherBytesMax {
		defer keepUntilSent(message, large)()
		st.queued = append(slices.DeleteFunc(st.queued, (*reservation).isReleased), large)
	} else {
		defer releaseAll(calls)
	}
	return st.rpc.Send(message)
}

func releaseAll(calls []*call) {
	for _, c := range calls {
		c.reserved.release()
	}
}

// release lets the client have other commands in flight instead of these.
func (st *commandStream) release(sent []*call) {
	st.mu.Lock()
	st.inFlight -= len(sent)
	for _, c := range sent {
		st.inFlightBytes -= c.bytes
	}
	st.mu.Unlock()
	st.slotFreed.Notify()
}

// expire responds to the commands whose deadline has passed.
func (st *commandStream) expire(now time.Time) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.waiting.Expire(now, func(c *call, started time.Time) { st.complete(c, timeoutResponse(c.request, now.Sub(started)), nil) })
}

// close discards the responses to the commands that are still waiting.
func (st *commandStream) close() {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.closed = true
	st.waiting.Clear(func(*call, time.Time) {})
	releaseAll(st.completed)
	st.completed = nil
	for _, r := range st.queued {
		r.release()
	}
}
