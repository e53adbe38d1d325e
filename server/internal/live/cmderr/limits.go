package cmderr

import (
	"fmt"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
)

// Limits are the sizes of a command that both a client and a server check.
type Limits struct{ RequestsMax, KeyBytesMax, ValueBytesMax, CommandBytesMax int }

// Check returns the limit that a command exceeds, or nil.
func (l Limits) Check(req *raftcmdpb.RaftCommandRequest) error {
	var longestKey, longestValue int
	count := func(key, value []byte) {
		longestKey = max(longestKey, len(key))
		longestValue = max(longestValue, len(value))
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
	switch total := raftcmdpb.CommandBytes(req); {
	case requests > l.RequestsMax:
		return fmt.Errorf("the command has %d requests; the limit is %d", requests, l.RequestsMax)
	case compares > l.RequestsMax:
		return fmt.Errorf("the command has %d compares; the limit is %d", compares, l.RequestsMax)
	case longestKey > l.KeyBytesMax:
		return fmt.Errorf("the key has %d bytes; the limit is %d", longestKey, l.KeyBytesMax)
	case longestValue > l.ValueBytesMax:
		return fmt.Errorf("the value has %d bytes; the limit is %d", longestValue, l.ValueBytesMax)
	case total > l.CommandBytesMax:
		return fmt.Errorf("the command has %d bytes of keys and values; the limit is %d",
			total, l.CommandBytesMax)
	}
	return nil
}
