package client

import (
	"errors"
	"testing"
	"testing/synctest"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	"raftplay/core/sizes"
	"raftplay/server/internal/dev/clienttest"
)

// retryTooLate executes a command on a large value of k. It then retries it as if the response had been
// lost, after k has become "later" and the store has restarted.
func retryTooLate(t *testing.T, req *raftcmdpb.RaftCommandRequest) (*raftcmdpb.RaftCommandResponse, error) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	cluster := clienttest.Start(t, clienttest.Options{Stores: 1, InMemory: true})
	c, err := Open(Config{Endpoints: cluster.Endpoints(), Dial: cluster.Dial})
	must(err)
	defer c.Close()
	must(c.Put(t.Context(), []byte("k"), make([]byte, sizes.ValueBytesMax)))
	session := c.NewSession()
	_, err = session.Do(t.Context(), req)
	must(err)
	must(c.Put(t.Context(), []byte("k"), []byte("later")))
	cluster.Crash(1)
	cluster.Restart(1)

	retry := requestRunner{c: c, req: req, session: session, uncertain: true}
	response, err := retry.run(t.Context())
	if value := cluster.Data(1, 1)["k"]; value != "later" {
		t.Errorf("the retry has written %q", value)
	}
	return response, err
}

func TestAFailedCompareWhoseValueIsLostIsExecutedAnew(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		response, err := retryTooLate(t, &raftcmdpb.RaftCommandRequest{
			Compares: []*raftcmdpb.Compare{{Key: []byte("k"), Expect: &raftcmdpb.Compare_Absent{Absent: true}}},
			Requests: []*raftcmdpb.Request{put([]byte("k"), nil)},
		})
		if found := response.GetCompareFailed().GetValue(); string(found) != "later" {
			t.Errorf("the compare has found %d bytes, error: %v", len(found), err)
		}
	})
}

func TestAWriteWhoseReadsAreLostIsReportedAsApplied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		read := &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte("k")}}}
		_, err := retryTooLate(t, &raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{read, put([]byte("k"), nil)}})
		if !errors.Is(err, ErrResponseNotKept) || errors.As(err, new(*NotApplied)) {
			t.Errorf("the error is %v", err)
		}
	})
}
