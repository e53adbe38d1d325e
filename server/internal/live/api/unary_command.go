package api

import (
	"context"
	"fmt"
	"time"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/server/internal/live/cmderr"
	rpcpb "raftplay/server/rpc/rpcpb/v1"
)

// deadlineMarginMax is how long before the caller's deadline the timeout response is sent. Later, the caller would only see
// gRPC's own error.
const deadlineMarginMax = 20 * time.Millisecond

// Command implements rpcpb.CommandServiceServer.
func (s *Server) Command(ctx context.Context, in *rpcpb.CommandRequest) (*rpcpb.CommandResponse, error) {
	granted, err := s.authorize(ctx)
	if err != nil {
		return nil, err
	}
	req := in.GetRequest()
	if refusal := s.limits.check(granted, req); refusal != nil {
		return &rpcpb.CommandResponse{Response: refusal}, nil
	}
	timeout := s.limits.CommandTimeoutMax
	if deadline, has := ctx.Deadline(); has {
		left := time.Until(deadline)
		timeout = min(timeout, left-min(left/10, deadlineMarginMax))
	}
	started := time.Now()
	answered := make(chan *rpcpb.CommandResponse, 1)
	from := &caller{server: s, ctx: ctx, memory: s.newResponseMemory()}
	from.deliver = func(_ *call, response *raftcmdpb.RaftCommandResponse, reserved *reservation) {
		message := &rpcpb.CommandResponse{Response: s.limits.limitResponseSize(req, response)}
		if reserved != nil {
			context.AfterFunc(ctx, keepUntilSent(message, reserved)) // gRPC ends ctx after it has encoded the message
		}
		answered <- message
	}
	from.newCall(req, started, timeout).execute()
	select {
	case message := <-answered:
		return message, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-time.After(timeout):
	case <-s.closing:
	}
	return &rpcpb.CommandResponse{Response: timeoutResponse(req, time.Since(started))}, nil
}

// timeoutResponse returns the response to a command that has waited too long. A read has no effect in any case; a write may
// still be applied.
func timeoutResponse(req *raftcmdpb.RaftCommandRequest, waited time.Duration) *raftcmdpb.RaftCommandResponse {
	e := &errorpb.Error{
		Message: fmt.Sprintf("no response within %v", waited.Round(time.Millisecond)),
		Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED,
		Reason:  &errorpb.Error_Timeout{Timeout: &errorpb.Timeout{WaitedMicros: waited.Microseconds()}},
	}
	if raftcmdpb.IsWriteOrAdmin(req) {
		e.Outcome = errorpb.Outcome_OUTCOME_MAY_APPLY
		e.Message += "; the outcome is unknown"
	}
	return cmderr.Response(req, e)
}
