package client

import (
	"errors"
	"fmt"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/internal/sizes"
)

// A store cannot refuse a message that is too large to be received. gRPC ends the stream instead,
// which leaves the outcome of all commands on it unknown. So the client checks sizes itself.

// messageBytesMax is the size of a message that every store receives.
const messageBytesMax = sizes.CommandBytesMax + sizes.OverheadBytes

// errMessageTooLarge is for a command whose size is not in its keys and values.
var errMessageTooLarge = errors.New("the command is larger than a store can receive")

// checkSizes returns a *NotApplied, the same as after a store's refusal, if a command exceeds a limit.
func checkSizes(req *raftcmdpb.RaftCommandRequest) error {
	err := exceededLimit(req)
	if err == nil {
		return nil
	}
	return &NotApplied{Cause: err, StoreError: &errorpb.Error{
		Message: err.Error(),
		Outcome: errorpb.Outcome_OUTCOME_NOT_APPLIED,
		Reason:  &errorpb.Error_InvalidRequest{InvalidRequest: &errorpb.InvalidRequest{}},
	}}
}

func exceededLimit(req *raftcmdpb.RaftCommandRequest) error {
	var longestKey, longestValue, total int
	count := func(key, value []byte) {
		longestKey = max(longestKey, len(key))
		longestValue = max(longestValue, len(value))
		total += len(key) + len(value)
	}
	for _, c := range req.GetCompares() {
		count(c.GetKey(), c.GetValue())
	}
	for _, r := range req.GetRequests() {
		count(raftcmdpb.RequestKey(r), r.GetPut().GetValue())
		count(r.GetScan().GetEndKey(), nil)
	}
	count(req.GetAdmin().GetSplit().GetSplitKey(), nil)

	requests, compares := len(req.GetRequests()), len(req.GetCompares())
	switch {
	case requests > sizes.RequestsMax:
		return fmt.Errorf("the command has %d requests; the limit is %d", requests, sizes.RequestsMax)
	case compares > sizes.RequestsMax:
		return fmt.Errorf("the command has %d compares; the limit is %d", compares, sizes.RequestsMax)
	case longestKey > sizes.KeyBytesMax:
		return fmt.Errorf("the key has %d bytes; the limit is %d", longestKey, sizes.KeyBytesMax)
	case longestValue > sizes.ValueBytesMax:
		return fmt.Errorf("the value has %d bytes; the limit is %d", longestValue, sizes.ValueBytesMax)
	case total > sizes.CommandBytesMax:
		return fmt.Errorf("the command has %d bytes of keys and values; the limit is %d",
			total, sizes.CommandBytesMax)
	}
	return nil
}
