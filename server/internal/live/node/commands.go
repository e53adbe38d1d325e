package node

import (
	"container/list"
	"fmt"

	"google.golang.org/protobuf/proto"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/live/cmderr"
)

// command is a client's command. Once it has left its queue, it belongs to the loop.
type command struct {
	request  *raftcmdpb.RaftCommandRequest // nil once the client has its response
	callback func(*raftcmdpb.RaftCommandResponse)
	bytes    int
	started  int64 // on the node's clock
	// operation is its id in events, unique among the commands of one incarnation.
	operation uint64
	pending   *list.Element // in loop.pending
	// grows is set if its bytes count in loop.admission.
	grows bool
}

// Propose hands a command to the store; nobody may change it afterwards. The callback receives the response exactly once: at once
// if the store is busy or has stopped, otherwise on the store's loop, which it must not hold up. The response is read-only. After
// Limits.CommandTimeout the response is a Timeout, and the command may still be applied.
//
// The loop sends that Timeout, also while a sync hangs. But it reads the disk itself, and writes small
// batches that need no sync. While one of those hangs, no command times out, so callers need their own deadline.
func (n *Node) Propose(req *raftcmdpb.RaftCommandRequest, callback func(*raftcmdpb.RaftCommandResponse)) {
	if n.stopping.Load() {
		callback(cmderr.Stopped(req, notApplied, fmt.Sprintf("S%d is stopping", n.cfg.Store.StoreID)))
		return
	}
	reject := func(response *raftcmdpb.RaftCommandResponse) {
		n.commandsPending.Add(-1)
		callback(response)
	}
	if n.commandsPending.Add(1) > int64(n.cfg.Limits.CommandsMax) {
		reject(n.busyResponse(req, "CommandsMax", n.cfg.Limits.CommandsMax))
		return
	}
	c := &command{request: req, callback: callback, bytes: proto.Size(req), started: n.now()}
	switch n.commands.push(c, c.bytes) {
	case accepted:
		n.wake()
	case full:
		reject(n.busyResponse(req, "CommandBytesMax", n.cfg.Limits.CommandBytesMax))
	case closed:
		reject(cmderr.Stopped(req, notApplied, fmt.Sprintf("S%d has stopped", n.cfg.Store.StoreID)))
	}
}

// propose hands a command to the store.
func (l *loop) propose(c *command) {
	l.lastOperationID++
	c.operation = l.lastOperationID
	c.pending = l.pending.PushBack(c)
	l.n.stats.proposed.Add(1)
	l.events.operationStarted(c)
	l.leadership.markChanged(c.request.GetHeader().GetRegionId())
	l.admission.proposing = c
	l.store.Propose(c.request, func(response *raftcmdpb.RaftCommandResponse) { l.respond(c, response) })
	l.admission.proposing = nil
}

// respond ends a command. Once a command has timed out, a later response is ignored.
func (l *loop) respond(c *command, response *raftcmdpb.RaftCommandResponse) {
	if c.request == nil {
		return
	}
	l.lags.completeStatus(response.GetStatus())
	l.events.operationEnded(c, response)
	l.events.whole.commandEnded(c, l.n.now)
	l.pending.Remove(c.pending)
	l.admission.forget(c, l.n.now)
	callback := c.callback
	c.request, c.callback = nil, nil
	stats := &l.n.stats
	stats.answered.Add(1)
	if response.GetHeader().GetError() != nil {
		stats.failed.Add(1)
	}
	stats.latency.Add(l.n.now() - c.started)
	l.n.commandsPending.Add(-1)
	callback(response)
}

func (l *loop) timeOutCommands(now int64) {
	for e := l.pending.Front(); e != nil; e = l.pending.Front() {
		c := e.Value.(*command)
		if !l.isOverdue(c, now) {
			break
		}
		l.n.stats.timedOut.Add(1)
		l.respond(c, timeoutResponse(c.request, now-c.started))
	}
	l.timeOutQueuedCommands(now)
}

// timeOutQueuedCommands is for a disk that hangs: after Limits.StepsPerWriteMax, the loop takes no
// more commands from the queue.
func (l *loop) timeOutQueuedCommands(now int64) {
	for {
		c, found := l.n.commands.peek()
		if !found || !l.isOverdue(c, now) {
			return
		}
		l.n.commands.take(nil, 1)
		l.n.stats.timedOut.Add(1)
		l.n.commandsPending.Add(-1)
		c.callback(timeoutResponse(c.request, now-c.started))
	}
}

func (l *loop) isOverdue(c *command, now int64) bool {
	return now-c.started >= l.n.cfg.Limits.CommandTimeout.Microseconds()
}

// waitingMicrosMin is how long a command may take before watchers are told that it waits.
const waitingMicrosMin = 500_000

// countWaiting returns how many commands have taken longer than that.
func (l *loop) countWaiting(now int64) (count uint64) {
	for e := l.pending.Front(); e != nil && now-e.Value.(*command).started >= waitingMicrosMin; e = e.Next() {
		count++
	}
	return count
}

const (
	notApplied = errorpb.Outcome_OUTCOME_NOT_APPLIED
	mayApply   = errorpb.Outcome_OUTCOME_MAY_APPLY
)

// outcomeWithoutResponse is the outcome of a command that the store has not responded to, and what to add to the error message.
// A command that only reads changes nothing.
func outcomeWithoutResponse(req *raftcmdpb.RaftCommandRequest) (outcome errorpb.Outcome, suffix string) {
	if !raftcmdpb.IsWriteOrAdmin(req) {
		return notApplied, ""
	}
	return mayApply, "; the outcome is unknown"
}

func (n *Node) busyResponse(req *raftcmdpb.RaftCommandRequest, limit string, value int) *raftcmdpb.RaftCommandResponse {
	n.stats.commandsBusy.Add(1)
	return cmderr.Response(req, &errorpb.Error{
		Message: fmt.Sprintf("the store is busy: it has reached the limit %s of %d", limit, value), Outcome: notApplied,
		Reason: &errorpb.Error_ServerIsBusy{ServerIsBusy: &errorpb.ServerIsBusy{Limit: limit}},
	})
}

func timeoutResponse(req *raftcmdpb.RaftCommandRequest, waitedMicros int64) *raftcmdpb.RaftCommandResponse {
	outcome, suffix := outcomeWithoutResponse(req)
	return cmderr.Response(req, &errorpb.Error{
		Message: fmt.Sprintf("no response within %d ms%s", waitedMicros/1_000, suffix), Outcome: outcome,
		Reason: &errorpb.Error_Timeout{Timeout: &errorpb.Timeout{WaitedMicros: waitedMicros}},
	})
}
