package sim_test

import (
	"testing"

	errorpb "raftplay/core/pb/errorpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

func TestGetReturnsWhatWasPut(t *testing.T) {
	var seen recording
	w := newWorld(t, &seen)
	leader := elect(t, w)
	first := act(t, w, put(leader, "city", "Kyoto"))
	w.RunUntil(w.Now() + 500_000)
	second := act(t, w, propose(leader, getRequest("city")))
	w.RunUntil(w.Now() + 500_000)
	if first != 1 || second != 2 {
		t.Errorf("operations %d and %d, want 1 and 2", first, second)
	}
	answer := seen.ended(second)
	if g := answer.GetResponses()[0].GetGet(); !g.GetFound() || string(g.GetValue()) != "Kyoto" {
		t.Errorf("read: %v", answer)
	}
	if h := seen.ended(first).GetHeader(); h.GetError() != nil || h.GetClient() != 1 || h.GetSequence() != 1 {
		t.Errorf("put: %v", h)
	}
}

func TestUserWritesAreNumberedUnlessTheyHaveAnID(t *testing.T) {
	var seen recording
	w := newWorld(t, &seen)
	leader := elect(t, w)
	mine := put(leader, "city", "Osaka")
	mine.GetPropose().Request.Header = &raftcmdpb.RequestHeader{Client: 77, Sequence: 5}
	for _, a := range []*sessionpb.Action{put(leader, "a", "1"), propose(leader, getRequest("a")), mine, put(leader, "b", "2")} {
		act(t, w, a)
	}
	type id struct{ client, sequence uint64 }
	var got []id
	for _, e := range seen {
		if op := e.GetOperationStarted().GetOperation(); op != nil {
			h := op.GetRequest().GetHeader()
			got = append(got, id{h.GetClient(), h.GetSequence()})
			if h.GetRegionId() != 1 || h.GetRegionEpoch().GetVersion() != 1 {
				t.Errorf("operation %d is for region %d, epoch %v", op.Id, h.GetRegionId(), h.GetRegionEpoch())
			}
		}
	}
	want := []id{{1, 1}, {0, 0}, {77, 5}, {1, 2}}
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("request ids %v, want %v", got, want)
			break
		}
	}
	if mine.GetPropose().Request.Header.RegionId != 0 {
		t.Error("the action was written to")
	}
}

func TestEveryOperationEndsExactlyOnce(t *testing.T) {
	for seed := uint64(30); seed < 38; seed++ {
		var seen recording
		run := generate.Busy.Run(seed)
		if _, err := sim.Play(run, &seen); err != nil {
			t.Fatal(err)
		}
		began := map[uint64]int64{}
		for _, e := range seen {
			if op := e.GetOperationStarted().GetOperation(); op != nil {
				began[op.Id] = e.TimeMicros
			}
			if ended := e.GetOperationEnded(); ended != nil {
				start, open := began[ended.Id]
				if !open {
					t.Fatalf("exercise %d: operation %d ends twice", seed, ended.Id)
				}
				if e.TimeMicros > start+run.Config.ClientTimeoutMicros {
					t.Fatalf("exercise %d: operation %d ends after its client gave up", seed, ended.Id)
				}
				delete(began, ended.Id)
			}
		}
		for id, start := range began {
			if start+run.Config.ClientTimeoutMicros <= run.NowMicros {
				t.Fatalf("exercise %d: operation %d never ended", seed, id)
			}
		}
	}
}

func TestOutcomeIsUnknownAfterATimeout(t *testing.T) {
	var seen recording
	w := newWorld(t, &seen)
	leader := elect(t, w)
	act(t, w, setNetwork(&sessionpb.Network{LatencyMicros: 20_000, LossPpm: 1_000_000}))
	began := w.Now()
	id := act(t, w, put(leader, "city", "Kyoto"))
	act(t, w, crash(leader))
	w.RunUntil(began + 4_999_999)
	if seen.ended(id) != nil {
		t.Fatal("it ended before the client's patience did")
	}
	w.RunUntil(began + 5_000_000)
	e := seen.ended(id).GetHeader().GetError()
	if e.GetTimeout().GetWaitedMicros() != 5_000_000 || e.GetOutcome() != errorpb.Outcome_OUTCOME_MAY_APPLY {
		t.Errorf("the response is %v, want that it may apply after 5 s", e)
	}
	if want := "no response within 5000 ms; the outcome is unknown"; e.GetMessage() != want {
		t.Errorf("it says %q, want %q", e.GetMessage(), want)
	}
}

func TestResponseAfterTheTimeoutIsIgnored(t *testing.T) {
	var seen recording
	cfg := sim.DefaultConfig()
	cfg.ClientTimeoutMicros = 10_000 // a round trip takes 40 ms
	w, err := sim.New(cfg, &seen)
	if err != nil {
		t.Fatal(err)
	}
	id := act(t, w, put(elect(t, w), "city", "Kyoto"))
	w.RunUntil(w.Now() + 1_000_000)
	ends := 0
	for _, e := range seen {
		if e.GetOperationEnded().GetId() == id {
			ends++
		}
	}
	if ends != 1 || seen.ended(id).GetHeader().GetError().GetTimeout() == nil {
		t.Errorf("%d ends, %v; want one, a timeout", ends, seen.ended(id))
	}
	if keys := w.Keyframe().Stores[0].Peers[0].Keys; len(keys) != 1 {
		t.Errorf("the command that timed out left %d keys, want its own", len(keys))
	}
}

func TestProposalWithoutAStoreGoesToTheLeader(t *testing.T) {
	var seen recording
	w := newWorld(t, &seen)
	act(t, w, crash(1))
	early := act(t, w, put(0, "a", "1")) // no leader yet: the first store that is up
	leader := elect(t, w)
	late := act(t, w, put(0, "a", "1"))
	to := map[uint64]uint64{}
	for _, e := range seen {
		if op := e.GetOperationStarted().GetOperation(); op != nil {
			to[op.Id] = op.ToStore
		}
	}
	if to[early] != 2 || to[late] != leader {
		t.Errorf("sent to S%d and S%d, want S2 and S%d", to[early], to[late], leader)
	}
	for id := uint64(2); id <= 5; id++ {
		act(t, w, crash(id))
	}
	if _, err := w.Act(put(0, "a", "1")); err == nil || err.Error() != "every store is down: restart one first" {
		t.Errorf("with every store down: %v", err)
	}
}

func split(key string) *sessionpb.Action {
	return proposalTo(0, &raftcmdpb.RaftCommandRequest{Admin: splitAt(key)})
}

func changeOf(region uint64, changes ...*raftcmdpb.PeerChange) *sessionpb.Action {
	return proposalTo(0, &raftcmdpb.RaftCommandRequest{
		Header: &raftcmdpb.RequestHeader{RegionId: region}, Admin: changePeers(changes...)})
}

// mustSucceed performs a proposal and returns its response, which must be a success.
func mustSucceed(t *testing.T, w *sim.World, seen *recording, a *sessionpb.Action) *raftcmdpb.RaftCommandResponse {
	t.Helper()
	id := act(t, w, a)
	if !w.RunWhile(w.Now()+5_000_000, func() bool { return seen.ended(id) == nil }) {
		t.Fatalf("%v gets no response", a)
	}
	answer := seen.ended(id)
	if err := answer.GetHeader().GetError(); err != nil {
		t.Fatalf("%v: %s", a, err.GetMessage())
	}
	return answer
}

// newWorldWithTwoRegions returns a cluster of three stores and an added one, with the regions ["", m) and [m, ""), both with
// leaders.
func newWorldWithTwoRegions(t *testing.T, seen *recording) *sim.World {
	t.Helper()
	cfg := sim.DefaultConfig()
	cfg.Stores = 3
	w, err := sim.New(cfg, seen)
	if err != nil {
		t.Fatal(err)
	}
	elect(t, w)
	act(t, w, addStore())
	mustSucceed(t, w, seen, put(0, "a", "1"))
	mustSucceed(t, w, seen, split("m"))
	mustLead(t, w, 2)
	mustSucceed(t, w, seen, put(0, "z", "2"))
	return w
}

func mustLead(t *testing.T, w *sim.World, region uint64) {
	t.Helper()
	if !w.RunWhile(w.Now()+5_000_000, func() bool { return w.LeaderOf(region) == 0 }) {
		t.Fatalf("region %d has no leader", region)
	}
}

func TestCommandGoesToTheRegionOfItsFirstKey(t *testing.T) {
	var seen recording
	w := newWorldWithTwoRegions(t, &seen)
	for _, c := range []struct {
		request *raftcmdpb.RaftCommandRequest
		region  uint64
	}{
		{&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{getRequest("a")}}, 1},
		{&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{getRequest("z")}}, 2},
		{&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{getRequest("m")}}, 2},
		{&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{putRequest("n", "3")}, Compares: []*raftcmdpb.Compare{
			{Key: []byte("z"), Expect: &raftcmdpb.Compare_Value{Value: []byte("2")}}}}, 2},
		{&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{deleteRequest("n")}}, 2},
		{&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{seekRequest("")}}, 1},
		{&raftcmdpb.RaftCommandRequest{Requests: []*raftcmdpb.Request{{Request: &raftcmdpb.Request_Scan{
			Scan: &raftcmdpb.ScanRequest{StartKey: []byte("p"), Limit: 3, Reverse: true}}}}}, 2},
		{&raftcmdpb.RaftCommandRequest{Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL}}, 1},
		{&raftcmdpb.RaftCommandRequest{
			Header: &raftcmdpb.RequestHeader{RegionId: 2},
			Status: &raftcmdpb.StatusRequest{Type: raftcmdpb.StatusType_STATUS_TYPE_REGION_DETAIL}}, 2},
		{split("p").GetPropose().GetRequest(), 2},
	} {
		if got := mustSucceed(t, w, &seen, proposalTo(0, c.request)).GetHeader().GetRegionId(); got != c.region {
			t.Errorf("%v went to region %d, want %d", c.request, got, c.region)
		}
	}
}

func TestCommandGoesToTheNewRegionThoughOneStoreMissedTheSplit(t *testing.T) {
	var seen recording
	cfg := sim.DefaultConfig()
	cfg.Stores = 3
	w, err := sim.New(cfg, &seen)
	if err != nil {
		t.Fatal(err)
	}
	leader := elect(t, w)
	behind := 1 + leader%3
	act(t, w, crash(behind))
	mustSucceed(t, w, &seen, split("m"))
	mustLead(t, w, 2)
	act(t, w, restart(behind))
	if w.Store(behind).Region(2) != nil {
		t.Fatal("the store that was down knows of the split already")
	}
	if got := mustSucceed(t, w, &seen, put(0, "z", "1")).GetHeader().GetRegionId(); got != 2 {
		t.Errorf("the key behind the split went to region %d", got)
	}
	// The store that is behind refuses a command that is sent to it.
	id := act(t, w, put(behind, "z", "1"))
	w.RunWhile(w.Now()+5_000_000, func() bool { return seen.ended(id) == nil })
	if seen.ended(id).GetHeader().GetError() == nil {
		t.Errorf("S%d took a command for a region that it does not lead: %v", behind, seen.ended(id))
	}
}

func TestIDsFromCommandsAreNotReused(t *testing.T) {
	var seen recording
	w := newWorldWithTwoRegions(t, &seen)
	own := split("t")
	own.GetPropose().Request.Admin.GetSplit().NewRegionId = 40
	own.GetPropose().Request.Admin.GetSplit().NewPeerIds = []uint64{501, 502, 503}
	mustSucceed(t, w, &seen, own)
	mustLead(t, w, 40)
	right := mustSucceed(t, w, &seen, split("v")).GetAdmin().GetSplit().GetRight()
	if right.GetId() != 41 || right.GetPeers()[0].GetId() != 504 {
		t.Errorf("the next region is %v, want region 41 with peers from 504 on", right)
	}
}

func TestMemberOnAMissingStoreIsRefused(t *testing.T) {
	w := newWorldWithTwoRegions(t, &recording{})
	if _, err := w.Act(changeOf(1, addVoter(7))); err == nil ||
		err.Error() != "there is no S7: the cluster has 4 stores; add it first" {
		t.Errorf("a member on S7: %v", err)
	}
}

func TestTimerActionsWithoutARegionUseTheStoresFirstRegion(t *testing.T) {
	var seen recording
	w := newWorldWithTwoRegions(t, &seen)
	if _, err := w.Act(timeOut(4)); err == nil || err.Error() != "S4 has no peer of any region, and so no election timer" {
		t.Errorf("S4 is timed out: %v", err)
	}
	mustSucceed(t, w, &seen, changeOf(2, addVoter(4)))
	if !w.RunWhile(w.Now()+5_000_000, func() bool {
		view, ok := w.Store(4).PeerStatus(2)
		return !ok || view.Uninitialized
	}) {
		t.Fatal("S4 has no peer")
	}
	from := len(seen)
	act(t, w, setTimeout(4, 7))
	if timer := seen[from].GetElectionTimeoutSet().GetTimer(); timer.GetRegionId() != 2 || timer.GetTimeoutTicks() != 7 {
		t.Errorf("the event is %v", seen[from])
	}
}
