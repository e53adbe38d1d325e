package condition

import (
	"slices"

	errorpb "raftplay/core/pb/errorpb/v1"
)

// content is what a key holds.
type content struct {
	exists bool
	value  string
}

// missesWrite reports whether the answer to a read is older than a write that had been confirmed before the read began. The indexes in the
// responses decide. If the user is the only client, the order in time is enough, for example across a split or after a write was lost.
// findMissedWrite in ui/src/model/state/staleRead.ts has the same rule; testdata/outdated.json tests both.
func (s *State) missesWrite(read *operation, answer content) bool {
	var sources, confirmed []*operation
	for _, op := range s.operations {
		switch written, ok := op.mayWrite(read.key); {
		case ok && written == answer:
			sources = append(sources, op)
		case ok && op.confirmedBefore(read):
			confirmed = append(confirmed, op)
		}
	}
	isExplained := !s.hasWorkloads && (!answer.exists || len(sources) > 0)
	return slices.ContainsFunc(confirmed, func(write *operation) bool {
		// The value that was read may have been written again.
		mayFollow := func(source *operation) bool {
			return (write.repeated || !source.confirmedBefore(write)) && !source.hasLowerIndex(write)
		}
		return !slices.ContainsFunc(sources, mayFollow) && (isExplained || read.hasLowerIndex(write))
	})
}

// mayWrite returns what an operation leaves in a key, unless it has certainly not been applied.
func (op *operation) mayWrite(key string) (written content, ok bool) {
	if op.ended > 0 && !op.ok && op.err.GetOutcome() != errorpb.Outcome_OUTCOME_MAY_APPLY {
		return content{}, false
	}
	for _, r := range op.Request.GetRequests() {
		if put := r.GetPut(); put != nil && string(put.Key) == key {
			written, ok = content{true, string(put.Value)}, true
		} else if del := r.GetDelete(); del != nil && string(del.Key) == key {
			written, ok = content{}, true
		}
	}
	return written, ok
}

func (op *operation) confirmedBefore(other *operation) bool { return op.ok && op.ended < other.started }

func (op *operation) hasLowerIndex(other *operation) bool {
	return op.regionID == other.regionID && op.index > 0 && op.index < other.index
}
