package api

import (
	"context"
	"io"
	"sync"
	"time"

	"google.golang.org/grpc"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/auth"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// commandStream is one client's stream of commands. One goroutine receives commands and proposes them, another one sends the
// responses. The store's loop only adds responses to a list; while the sender is busy they accumulate, and are sent
// together.
type commandStream struct {
	server  *Server
	rpc     grpc.BidiStreamingServer[rpcpb.StreamRequest, rpcpb.StreamResponse]
	ctx     context.Context // ends with the stream; see authorizeStream
	granted auth.Role

	wake      chan struct{} // there is a response to send, or the stream has ended
	slotFreed chan struct{} // fewer commands are in flight
	timer     *time.Timer   // fires at or before the earliest deadline in waiting

	mu sync.Mutex
	// waiting are the commands without a response; inFlight counts those and the responses that are not sent yet.
	waiting    map[*call]struct{}
	inFlight   int
	completed  []*call
	earliest   time.Time
	takesMore  bool // the client reads several responses in one message
	halfClosed bool // the client has sent all its commands
	closed     bool
}

// call is a command that waits for its response, and then for the response to be sent.
type call struct {
	stream            *commandStream
	id                uint64
	request           *raftcmdpb.RaftCommandRequest
	started, deadline time.Time
	response          *raftcmdpb.RaftCommandResponse // nil while the command waits
}

// Stream implements rpcpb.CommandServiceServer.
func (s *Server) Stream(rpc grpc.BidiStreamingServer[rpcpb.StreamRequest, rpcpb.StreamResponse]) error {
	ctx, end, granted, err := s.authorizeStream(rpc.Context())
	if err != nil {
		return err
	}
	defer end()
	st := &commandStream{
		server: s, rpc: rpc, ctx: ctx, granted: granted, wake: make(chan struct{}, 1), slotFreed: make(chan struct{}, 1),
		timer: time.NewTimer(time.Hour), waiting: map[*call]struct{}{},
	}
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
				st.signal()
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
		full, closed := st.inFlight >= st.server.limits.StreamCommandsMax, st.closed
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
		refusal = invalidRequest(req, "the client waits for %d µs", in.GetTimeoutMicros())
	}
	timeout := l.CommandTimeoutMax
	if micros := in.GetTimeoutMicros(); micros > 0 && micros < timeout.Microseconds() {
		timeout = time.Duration(micros) * time.Microsecond
	}
	c := &call{stream: st, id: in.GetId(), request: req, started: time.Now()}
	c.deadline = c.started.Add(timeout)
	st.add(c, in.GetTakesMore())
	if refusal != nil {
		c.respond(refusal)
		return
	}
	st.server.store.Propose(req, c.respond)
}

func (st *commandStream) add(c *call, takesMore bool) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.inFlight++
	st.takesMore = st.takesMore || takesMore
	st.waiting[c] = struct{}{}
	// One timer serves all commands. It fires at the earliest deadline since it last fired, usually for a command that has
	// long completed.
	if st.earliest.IsZero() || c.deadline.Before(st.earliest) {
		st.earliest = c.deadline
		st.timer.Reset(time.Until(c.deadline))
	}
}

// respond is the store's callback. It never blocks.
func (c *call) respond(response *raftcmdpb.RaftCommandResponse) {
	st := c.stream
	st.mu.Lock()
	first := st.complete(c, response)
	st.mu.Unlock()
	if first {
		st.signal()
	}
}

// complete queues a response to be sent, and reports whether it is the only one. st.mu is held.
func (st *commandStream) complete(c *call, response *raftcmdpb.RaftCommandResponse) (first bool) {
	if c.response != nil || st.closed {
		return false
	}
	c.response = response
	delete(st.waiting, c)
	st.completed = append(st.completed, c)
	return len(st.completed) == 1
}

func (st *commandStream) signal() {
	select {
	case st.wake <- struct{}{}:
	default:
	}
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
			st.release(len(batch))
			clear(batch)
			continue
		}
		select {
		case <-st.wake:
		case <-st.timer.C:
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
	var first *rpcpb.StreamResponse
	bytes := 0
	for i, c := range calls {
		out := &all[i]
		out.Id, out.Response = c.id, st.server.limits.limitResponseSize(c.request, c.response)
		size := responseBytes(out.Response)
		if first != nil && takesMore && len(first.More)+1 < togetherResponsesMax && bytes+size <= togetherBytesMax {
			first.More, bytes = append(first.More, out), bytes+size
			continue
		}
		if first != nil {
			if err := st.rpc.Send(first); err != nil {
				return err
			}
		}
		first, bytes, out.TakesMore = out, size, takesMore
	}
	if first == nil {
		return nil
	}
	return st.rpc.Send(first)
}

// release lets the client have n more commands in flight.
func (st *commandStream) release(n int) {
	st.mu.Lock()
	st.inFlight -= n
	st.mu.Unlock()
	select {
	case st.slotFreed <- struct{}{}:
	default:
	}
}

// expire responds to the commands whose deadline has passed, and sets the timer for the next ones.
func (st *commandStream) expire(now time.Time) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.earliest = time.Time{}
	for c := range st.waiting {
		switch {
		case !c.deadline.After(now):
			st.complete(c, timeoutResponse(c.request, now.Sub(c.started)))
		case st.earliest.IsZero() || c.deadline.Before(st.earliest):
			st.earliest = c.deadline
		}
	}
	if !st.earliest.IsZero() {
		st.timer.Reset(st.earliest.Sub(now))
	}
}

// close discards the responses to the commands that are still waiting.
func (st *commandStream) close() {
	st.timer.Stop()
	st.mu.Lock()
	defer st.mu.Unlock()
	st.closed = true
	clear(st.waiting)
	st.completed = nil
}
