package sim_test

import (
	"strings"
	"testing"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/core/sizes"
)

func TestAScanContinuesAfterTheLongestKey(t *testing.T) {
	const letters = "abcde" // their values do not fit into one response
	c := newCluster(t, sim.DefaultConfig(), func(v *sessionpb.Violation) { t.Error(v) })
	for _, letter := range letters {
		key := strings.Repeat(string(letter), sizes.KeyBytesMax)
		c.wait(c.typed(putRequest(key, strings.Repeat("v", sizes.ValueBytesMax))))
	}
	scan := &raftcmdpb.Request_Scan{Scan: &raftcmdpb.ScanRequest{Limit: 10}}
	response := c.wait(c.typed(&raftcmdpb.Request{Request: scan}))
	if err := response.GetHeader().GetError(); err != nil {
		t.Fatal(err)
	}
	if len(response.GetResponses()[0].GetScan().GetPairs()) != len(letters) {
		t.Error("the scan lacks keys")
	}
}

func TestRegionsThatBeginWithTheLongestKeysRecover(t *testing.T) {
	c := newCluster(t, sim.DefaultConfig(), func(v *sessionpb.Violation) { t.Error(v) })
	for _, letter := range []string{"a", "\xff"} {
		split := &raftcmdpb.SplitRequest{SplitKey: []byte(strings.Repeat(letter, sizes.KeyBytesMax))}
		admin := &raftcmdpb.AdminRequest{Request: &raftcmdpb.AdminRequest_Split{Split: split}}
		propose := &sessionpb.Propose{Retry: true, Request: &raftcmdpb.RaftCommandRequest{Admin: admin}}
		if response := c.wait(c.act(sim.NewAction(propose))); reason(response) != "" {
			t.Fatal(reason(response))
		}
	}
	recovery, err := c.w.StartRecovery(1, true)
	for more := true; more && err == nil; {
		more, err = recovery.Next()
	}
	if err != nil || !recovery.Result().GetRecovers() {
		t.Errorf("the cluster does not recover: %v", err)
	}
}
