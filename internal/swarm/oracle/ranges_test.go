package oracle

import (
	"strings"
	"testing"

	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// The other oracles are tested with real bugs, in internal/swarm/real_bugs_test.go.

func pairsOf(text string) (pairs []*raftcmdpb.Pair) {
	for _, pair := range strings.Fields(text) {
		key, value, _ := strings.Cut(pair, "=")
		pairs = append(pairs, &raftcmdpb.Pair{Key: []byte(key), Value: []byte(value)})
	}
	return pairs
}

func applied(index uint64, pairs string) *sessionpb.Event {
	a := &sessionpb.Applied{RegionId: 1, Index: index}
	for _, p := range pairsOf(pairs) {
		a.Changes = append(a.Changes, &sessionpb.KeyChange{Key: p.Key, Value: p.Value, ValueSizeBytes: uint32(len(p.Value))})
	}
	return &sessionpb.Event{Body: &sessionpb.Event_Applied{Applied: a}}
}

// a and b have been 0, are 1 when the read begins, and become 2 during it. z is in another region.
func TestOnlyWhatASortedMapHeldIsAccepted(t *testing.T) {
	for name, c := range map[string]struct {
		pairs                              string
		limit                              uint32 // 0 is a seek
		reverse, more, stale, inPieces, ok bool
	}{
		"at the beginning":             {pairs: "a=1 b=1", limit: 9, ok: true},
		"at the end":                   {pairs: "a=2 b=2", limit: 9, ok: true},
		"two moments in one region":    {pairs: "a=1 b=2", limit: 9},
		"before the read":              {pairs: "a=0 b=0", limit: 9},
		"before a stale read":          {pairs: "a=0 b=0", limit: 9, stale: true, ok: true},
		"a key is missing":             {pairs: "b=1", limit: 9},
		"beyond the region":            {pairs: "a=1 b=1 z=0", limit: 9},
		"in the wrong order":           {pairs: "a=1 b=1", limit: 9, reverse: true},
		"in reverse":                   {pairs: "b=1", limit: 1, reverse: true, more: true, ok: true},
		"more is not announced":        {pairs: "a=1", limit: 1},
		"it ends early":                {pairs: "a=1", limit: 9, more: true},
		"two moments in pieces":        {pairs: "a=1 b=2 z=0", limit: 9, inPieces: true, ok: true},
		"pieces stop at a border":      {pairs: "a=1 b=1", limit: 9, inPieces: true},
		"pieces repeat a key":          {pairs: "a=1 b=1 b=1 z=0", limit: 9, inPieces: true},
		"a piece is too old":           {pairs: "a=0 b=1 z=0", limit: 9, inPieces: true},
		"a seek finds the first key":   {pairs: "a=2", ok: true},
		"a seek passes over the first": {pairs: "b=2"},
	} {
		pairs := pairsOf(c.pairs)
		request := &raftcmdpb.Request{Request: &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{Limit: c.limit, Reverse: c.reverse}}}
		result := &raftcmdpb.Response{Response: &raftcmdpb.Response_Scan{Scan: &raftcmdpb.ScanResponse{Pairs: pairs, More: c.more}}}
		if c.limit == 0 {
			request.Request = &raftcmdpb.Request_Seek{Seek: &raftcmdpb.SeekRequest{}}
			result.Response = &raftcmdpb.Response_Seek{Seek: &raftcmdpb.SeekResponse{Found: true, Key: pairs[0].Key, Value: pairs[0].Value}}
		}
		command := &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{request}}
		if c.stale {
			command.Header = &raftcmdpb.RequestHeader{ReadMode: raftcmdpb.ReadMode_READ_MODE_STALE}
		}
		response := &raftcmdpb.RaftCommandResponse{Responses: []*raftcmdpb.Response{result}}
		if !c.inPieces {
			response.Header = &raftcmdpb.ResponseHeader{RegionId: 1}
		}
		split := &sessionpb.RegionChanged{
			Region: &metapb.Region{EndKey: []byte("m")}, Reason: sessionpb.RegionChangeReason_REGION_CHANGE_REASON_SPLIT,
		}
		r := NewRanges()
		var err error
		for _, e := range []*sessionpb.Event{
			applied(1, "a=0 b=0 z=0"),
			{Body: &sessionpb.Event_RegionChanged{RegionChanged: split}},
			applied(3, "a=1 b=1"),
			{Body: &sessionpb.Event_OperationStarted{OperationStarted: &sessionpb.OperationStarted{
				Operation: &sessionpb.Operation{Request: command}}}},
			applied(1, "a=0 b=0 z=0"), // on a follower
			applied(4, "a=2 b=2"),
			{Body: &sessionpb.Event_OperationEnded{OperationEnded: &sessionpb.OperationEnded{Response: response}}},
		} {
			err = r.Event(e)
		}
		if (err == nil) != c.ok {
			t.Errorf("%s: %v", name, err)
		}
	}
}
