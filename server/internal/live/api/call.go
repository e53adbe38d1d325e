package api

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/internal/live/cmderr"
)

// The size of a read's response is only known afterwards, and nearly all are small. So a read is first executed at once. If its response
// is large and there is no memory for it, the response is dropped. The read then waits for memory for the largest response that it can
// have, and is executed again. So is a write whose compare has failed, which has changed nothing.
//
// Any other write cannot be repeated. If it also reads, it gets its memory first.

const (
	// smallResponseBytes is the size up to which a response needs no reservation. Limits.StreamCommandsMax bounds such responses.
	smallResponseBytes = 4 << 10
	// scanBytesMax is where core/store ends the scans of one command, with the pair that reaches it.
	scanBytesMax = sizes.ScanBytesMax
)

// caller is where the responses of a stream or of a single command go.
type caller struct {
	server *Server
	ctx    context.Context
	memory responseMemory
	// deliver takes a response, and releases its reservation once it has been sent. It never blocks.
	deliver func(*call, *raftcmdpb.RaftCommandResponse, *reservation)
}

// call is a command that waits for its response, and then for the response to be sent.
type call struct {
	caller  *caller
	request *raftcmdpb.RaftCommandRequest
	bytes   int // of its keys and values
	// isDropped is set once the response of its own first execution has been dropped.
	isDropped bool
	// turnDeadline is when a read stops waiting for memory.
	turnDeadline time.Time

	// The rest is only used by streams. The response is nil while the command waits.
	id       uint64
	response *raftcmdpb.RaftCommandResponse
	reserved *reservation
}

// newCall returns a command whose client waits until a timeout. A read waits for memory for only half of that: with a later turn, the client
// would give up on a response that is being sent, and a long queue would serve nobody.
func (c *caller) newCall(req *raftcmdpb.RaftCommandRequest, now time.Time, timeout time.Duration) *call {
	return &call{caller: c, request: req, bytes: raftcmdpb.CommandBytes(req), turnDeadline: now.Add(timeout / 2)}
}

// execute passes the command to the store.
func (c *call) execute() {
	requests, mustReserve := c.request.GetRequests(), c.mustReserve()
	if mustReserve || len(requests) > 0 && requests[0].GetScan() != nil {
		// Scans are often large, and are not tried in vain while memory is short.
		r := c.caller.memory.tryReserve(c.responseBytesMax())
		switch {
		case r == nil:
			go c.executeInTurn()
			return
		case mustReserve:
			c.executeWith(r)
			return
		}
		r.release()
	}
	c.caller.server.store.Propose(c.request, c.respond)
}

// mustReserve reports whether the command gets its memory first. That includes a read of several pairs through the log: once
// it is there, the store must execute it, however busy it is.
func (c *call) mustReserve() bool {
	pairs := raftcmdpb.PairsRead(c.request)
	if raftcmdpb.IsWrite(c.request) {
		return pairs > 0
	}
	return pairs > 1 && c.request.GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_LOG
}

// respond is the store's callback for a command without a reservation. It never blocks.
func (c *call) respond(response *raftcmdpb.RaftCommandResponse) {
	var r *reservation
	if bytes := raftcmdpb.ResponseBytes(response); bytes > smallResponseBytes {
		r = c.caller.memory.tryReserve(bytes)
		if r == nil && (!raftcmdpb.IsWriteOrAdmin(c.request) || response.GetCompareFailed() != nil) {
			c.isDropped = !response.GetHeader().GetRepeatedResponse()
			go c.executeInTurn()
			return
		}
	} else if cameTooLate(response) {
		go c.executeInTurn()
		return
	}
	c.caller.deliver(c, response, r)
}

// cameTooLate reports whether the store has not executed a read, because it had read enough for others in the same round.
func cameTooLate(response *raftcmdpb.RaftCommandResponse) bool {
	return response.GetHeader().GetError().GetServerIsBusy().GetLimit() == raftcmdpb.ReadBytesLimit
}

// executeInTurn waits for memory, and executes the command.
func (c *call) executeInTurn() {
	r := c.waitForMemory()
	if r == nil {
		c.caller.deliver(c, c.busyResponse(), nil)
		return
	}
	c.executeWith(r)
}

// waitForMemory returns nil if that takes too long, or if the commands that wait are too large themselves.
func (c *call) waitForMemory() *reservation {
	waiting := &c.caller.server.waitingBytes
	defer waiting.Add(-int64(c.bytes))
	if others := waiting.Add(int64(c.bytes)) - int64(c.bytes); others >= sizes.QueueBytesMax {
		return nil
	}
	ctx, cancel := context.WithDeadline(c.caller.ctx, c.turnDeadline)
	defer cancel()
	return c.caller.memory.reserve(ctx, c.responseBytesMax())
}

func (c *call) executeWith(r *reservation) {
	c.caller.server.store.Propose(c.request, func(response *raftcmdpb.RaftCommandResponse) {
		if cameTooLate(response) && time.Now().Before(c.turnDeadline) {
			go c.executeWith(r)
			return
		}
		r.shrink(raftcmdpb.ResponseBytes(response))
		if c.isDropped && response.GetHeader().GetRepeatedResponse() {
			response = asFirstResponse(response)
		}
		c.caller.deliver(c, response, r)
	})
}

// asFirstResponse hides a retry that the server has made, and not the client.
func asFirstResponse(repeated *raftcmdpb.RaftCommandResponse) *raftcmdpb.RaftCommandResponse {
	header := proto.CloneOf(repeated.GetHeader())
	header.RepeatedResponse = false
	return &raftcmdpb.RaftCommandResponse{Header: header, Responses: repeated.Responses, CompareFailed: repeated.CompareFailed}
}

// responseBytesMax returns how large the response can be.
func (c *call) responseBytesMax() int {
	limits := &c.caller.server.limits
	pairBytes := limits.KeyBytesMax + limits.ValueBytesMax
	if raftcmdpb.IsWrite(c.request) {
		return max(raftcmdpb.PairsRead(c.request), 1) * pairBytes
	}
	scanned := 0
	for _, r := range c.request.GetRequests() {
		morePairs := int(max(r.GetScan().GetLimit(), 1) - 1)
		scanned += min(morePairs, scanBytesMax/pairBytes+1) * pairBytes
	}
	return max(len(c.request.GetRequests()), 1)*pairBytes + min(scanned, scanBytesMax)
}

func (c *call) busyResponse() *raftcmdpb.RaftCommandResponse {
	return cmderr.Response(c.request, &errorpb.Error{
		Message: fmt.Sprintf("the store is busy: responses of up to %d bytes are on their way to clients", c.caller.server.limits.ResponsesBytesMax),
		Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED,
		Reason:  &errorpb.Error_ServerIsBusy{ServerIsBusy: &errorpb.ServerIsBusy{Limit: "ResponsesBytesMax"}},
	})
}
