package condition

import (
	"cmp"
	_ "embed"
	"encoding/json"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

//go:embed testdata/outdated.json
var outdatedCases []byte

// access is a write or a read of the one key in a case.
type access struct {
	Value         string // "": the key is deleted, or not found
	Region, Index uint64 // the region is 1 unless it is given
	// Outcome is "" for an ok, "late" for an ok after the read has begun, "repeated" for the ok of an earlier attempt, "open" or "compare failed".
	Outcome string
}

// ui/src/model/words/describe/client.test.ts has the same test.
func TestThePageAgreesOnWhichAnswersAreOutdated(t *testing.T) {
	var cases []struct {
		Name         string
		Writes       []access // one after the other, before the read
		Read         access
		OtherClients bool   // there are operations besides these
		Missed       string // the value that the read has missed; "" if it is not outdated
	}
	if err := json.Unmarshal(outdatedCases, &cases); err != nil || len(cases) == 0 {
		t.Fatalf("%d cases, %v", len(cases), err)
	}
	key := []byte("city")
	for _, c := range cases {
		var s State
		start := func(id int, r *raftcmdpb.Request) {
			s.seq++
			s.startOperation(&sessionpb.Operation{Id: uint64(id), Request: &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{r}}})
		}
		end := func(id int, a access, responses ...*raftcmdpb.Response) {
			response := &raftcmdpb.RaftCommandResponse{Header: &raftcmdpb.ResponseHeader{RegionId: cmp.Or(a.Region, 1), Index: a.Index}, Responses: responses}
			response.Header.RepeatedResponse = a.Outcome == "repeated"
			if a.Outcome == "compare failed" {
				response.CompareFailed = &raftcmdpb.CompareFailed{}
			}
			s.seq++
			s.endOperation(uint64(id), response, 0)
		}
		if c.OtherClients {
			s.startOperation(&sessionpb.Operation{WorkloadClient: 1})
		}
		for id, w := range c.Writes {
			if w.Value == "" {
				start(id, &raftcmdpb.Request{Request: &raftcmdpb.Request_Delete{Delete: &raftcmdpb.DeleteRequest{Key: key}}})
			} else {
				start(id, &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: key, Value: []byte(w.Value)}}})
			}
			if w.Outcome != "open" && w.Outcome != "late" {
				end(id, w)
			}
		}
		start(len(c.Writes), &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: key}}})
		for id, w := range c.Writes {
			if w.Outcome == "late" {
				end(id, w)
			}
		}
		answer := &raftcmdpb.GetResponse{Found: c.Read.Value != "", Value: []byte(c.Read.Value)}
		end(len(c.Writes), c.Read, &raftcmdpb.Response{Response: &raftcmdpb.Response_Get{Get: answer}})
		if got, want := s.answered.outdated, c.Missed != ""; got != want {
			t.Errorf("%s: outdated is %t, want %t", c.Name, got, want)
		}
	}
}
