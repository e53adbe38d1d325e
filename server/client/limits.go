package client

import (
	"errors"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/internal/live/cmderr"
)

// A store cannot refuse a message that is too large to be received. gRPC ends the stream instead,
// which leaves the outcome of all commands on it unknown. So the client checks sizes itself.

// messageBytesMax is the size of a message that every store receives.
const messageBytesMax = sizes.CommandBytesMax + sizes.OverheadBytes

// errMessageTooLarge is for a command whose size is not in its keys and values.
var errMessageTooLarge = errors.New("the command is larger than a store can receive")

var commandLimits = cmderr.Limits{
	RequestsMax:     sizes.RequestsMax,
	KeyBytesMax:     sizes.KeyBytesMax,
	ValueBytesMax:   sizes.ValueBytesMax,
	CommandBytesMax: sizes.CommandBytesMax,
}

// checkSizes returns a *NotApplied, the same as after a store's refusal, if a command exceeds a limit.
func checkSizes(req *raftcmdpb.RaftCommandRequest) error {
	err := commandLimits.Check(req)
	if err == nil {
		return nil
	}
	return &NotApplied{Cause: err, StoreError: &errorpb.Error{
		Message: err.Error(),
		Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED,
		Reason:  &errorpb.Error_InvalidRequest{InvalidRequest: &errorpb.InvalidRequest{}},
	}}
}
