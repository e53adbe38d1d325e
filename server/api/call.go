package api

import (
	"context"
	"fmt"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/cmderr"
)

// The size of a read's response is only known afterwards, and nearly all are small. So a read is first executed at once. If its response
// is large and there is no memory for it, the response is dropped. The read then waits for memory for the largest response that it can
// have, and is executed again.

const (
	// smallResponseBytes is the size up to which a response needs no reservation. Limits.StreamCommandsMax bounds such responses.
	smallResponseBytes = 4 << 10
	// scanBytesMax is where core/store ends the scans of one command, with the pair that reaches it.
	scanBytesMax = 4 << 20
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
	return &call{caller: c, request: req, turnDeadline: now.Add(timeout / 2)}
}

// execute passes the command to the store.
func (c *call) execute() {
	req := c.request
	hasScan := len(req.GetRequests()) > 0 && req.GetRequests()[0].GetScan() != nil
	if hasScan && !raftcmdpb.IsWrite(req) {
		// Scans are often large. They are not tried in vain while memory is short, nor through the log, whose reads the store cannot bound.
		r := c.caller.memory.tryReserve(c.responseBytesMax())
		r.release()
		if r == nil || req.GetHeader().GetReadMode() == raftcmdpb.ReadMode_READ_MODE_LOG {
			go c.executeInTurn()
			return
		}
	}
	c.caller.server.store.Propose(req, c.respond)
}

// respond is the store's callback for a command without a reservation. It never blocks.
func (c *call) respond(response *raftcmdpb.RaftCommandResponse) {
	var r *reservation
	if bytes := raftcmdpb.ResponseBytes(response); bytes > smallResponseBytes {
		r = c.caller.memory.tryReserve(bytes)
		if r == nil && !raftcmdpb.IsWriteOrAdmin(c.request) { // A write cannot be repeated.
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

// executeInTurn waits for memory, and executes a read.
func (c *call) executeInTurn() {
	ctx, cancel := context.WithDeadline(c.caller.ctx, c.turnDeadline)
	defer cancel()
	r := c.caller.memory.reserve(ctx, c.responseBytesMax())
	if r == nil {
		c.caller.deliver(c, c.busyResponse(), nil)
		return
	}
	c.executeWith(r)
}

func (c *call) executeWith(r *reservation) {
	c.caller.server.store.Propose(c.request, func(response *raftcmdpb.RaftCommandResponse) {
		if cameTooLate(response) && time.Now().Before(c.turnDeadline) {
			go c.executeWith(r)
			return
		}
		r.shrink(raftcmdpb.ResponseBytes(response))
		c.caller.deliver(c, response, r)
	})
}

// responseBytesMax returns how large the response to a read can be.
func (c *call) responseBytesMax() int {
	limits := &c.caller.server.limits
	pairBytes := limits.KeyBytesMax + limits.ValueBytesMax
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
