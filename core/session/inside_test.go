package session

import (
	"bytes"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	insidepb "raftplay/core/pb/insidepb/v1"
	metapb "raftplay/core/pb/metapb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

func getInside(storeID, from, through uint64) *sessionpb.Command {
	return &sessionpb.Command{Command: &sessionpb.Command_GetInside{
		GetInside: &sessionpb.GetInside{StoreId: storeID, FromStep: from, ThroughStep: through}}}
}

// insideAt returns the items of a store just after an event. The query begins some steps earlier.
func (v *viewer) insideAt(storeID, seq, stepsBefore uint64) (items []*insidepb.InsideItem) {
	v.t.Helper()
	step, events := v.events[seq-1].GetStep(), uint32(0)
	for _, e := range v.events[:seq] {
		if e.GetStep() == step && e.GetViolation() == nil {
			events++
		}
	}
	for _, encoded := range v.must(getInside(storeID, step-min(step, stepsBefore), step)).GetInsides() {
		inside := &insidepb.Inside{}
		if err := proto.Unmarshal(encoded, inside); err != nil {
			v.t.Fatal(err)
		}
		if inside.GetStep() < step || inside.GetEvents() <= events {
			items = inside.GetItems()
		}
	}
	return items
}

func (v *viewer) itemsNow(storeID uint64, kind insidepb.InsideKind) []*insidepb.InsideItem {
	v.t.Helper()
	return slices.DeleteFunc(v.insideAt(storeID, uint64(len(v.events)), 0), func(i *insidepb.InsideItem) bool { return i.GetKind() != kind })
}

func TestInsideFollowsAPutFromItsCommandToItsCallback(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	follower := leader%5 + 1
	v.must(stepTo(v.status.GetNowMicros() + 500_000))
	id := v.must(put(leader, "city", "Kyoto")).GetAct().GetOperationId()
	waiting := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_PROPOSAL)
	if len(waiting) != 1 || waiting[0].GetOperation().GetId() != id || waiting[0].GetIndex() != 2 || waiting[0].GetTerm() == 0 {
		t.Fatalf("the leader's callbacks are %v", waiting)
	}
	if sent := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_MESSAGE); len(sent) != 4 || !sent[3].GetDone() {
		t.Fatalf("the leader has sent %v", sent)
	}

	for e := v.events[len(v.events)-1]; e.GetStoreId() != follower || e.GetWritten() == nil; e = v.events[len(v.events)-1] {
		v.must(step(sessionpb.StepUnit_STEP_UNIT_EVENT, 0))
	}
	held := v.itemsNow(follower, insidepb.InsideKind_INSIDE_KIND_MESSAGE_AFTER_SYNC)
	if len(held) != 1 || held[0].GetDone() || held[0].GetMessage().GetType() != sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE {
		t.Fatalf("the follower holds %v", held)
	}

	v.stepTo("the response", func(e *sessionpb.Event) bool { return e.GetOperationEnded() != nil })
	called := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_CALLED)
	if len(called) != 1 || called[0].GetOperation().GetResponse().GetHeader().GetIndex() != 2 || called[0].GetAbandoned() {
		t.Fatalf("called back: %v", called)
	}
	if waiting := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_PROPOSAL); len(waiting) > 0 {
		t.Fatalf("still waiting: %v", waiting)
	}
}

func TestInsideKnowsTheClientOfACommandThatTheStoreCompletes(t *testing.T) {
	for _, request := range []*raftcmdpb.AdminRequest{
		{Request: &raftcmdpb.AdminRequest_Split{Split: &raftcmdpb.SplitRequest{SplitKey: []byte("m")}}},
		{Request: &raftcmdpb.AdminRequest_CompactLog{CompactLog: &raftcmdpb.CompactLogRequest{}}},
		{Request: &raftcmdpb.AdminRequest_ChangePeers{ChangePeers: &raftcmdpb.ChangePeersRequest{Changes: []*raftcmdpb.PeerChange{
			{Type: raftcmdpb.PeerChangeType_PEER_CHANGE_TYPE_ADD_LEARNER, Peer: &metapb.Peer{StoreId: 6}}}}}},
	} {
		v := newViewer(t)
		leader := v.elect()
		v.must(act(sim.NewAction(&sessionpb.AddStore{})))
		v.must(stepTo(v.status.GetNowMicros() + 500_000))
		id := v.must(admin(request)).GetAct().GetOperationId()
		if waiting := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_PROPOSAL); len(waiting) != 1 || waiting[0].GetOperation().GetId() != id {
			t.Errorf("%v is operation %d, but these wait: %v", request, id, waiting)
		}
	}
}

func TestInsideCountsTheCallbacksThatItLeavesOutAndOmitsLongValues(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	for range 300 {
		v.must(put(leader, "city", string(bytes.Repeat([]byte{0xff}, 2_000))))
	}
	waiting := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_PROPOSAL)
	if len(waiting) != 16 || waiting[15].GetMore() != 284 || len(waiting[0].GetOperation().GetRequest().GetRequests()) > 0 {
		t.Fatalf("got %v", waiting)
	}
}

func TestInsideDoesNotDependOnEarlierQueriesAndChangesNothing(t *testing.T) {
	asked, undisturbed := newViewer(t), newViewer(t)
	var leader uint64
	for _, v := range []*viewer{asked, undisturbed} {
		leader = v.elect()
		v.must(setWorkloads(registers(3)))
		v.must(stepTo(v.status.GetNowMicros() + 300_000))
		v.must(pauseStore(leader))
		v.must(stepTo(v.status.GetNowMicros() + 150_000))
	}
	last := uint64(len(asked.events))
	forwards := map[uint64][]*insidepb.InsideItem{}
	for seq := last - 120; seq <= last; seq++ {
		forwards[seq] = asked.insideAt(leader, seq, 0)
	}
	for seq := last; seq >= last-120; seq -= 3 {
		again := asked.insideAt(leader, seq, seq%7)
		if len(again) == 0 || !proto.Equal(&insidepb.Inside{Items: again}, &insidepb.Inside{Items: forwards[seq]}) {
			t.Fatalf("at event %d, forwards: %v\nbackwards: %v", seq, forwards[seq], again)
		}
	}
	asked.play(200_000)
	undisturbed.play(200_000)
	if len(asked.events) != len(undisturbed.events) || asked.hash() != undisturbed.hash() {
		t.Fatal("the queries have changed the run")
	}
}

func TestInsideIsThatOfTheCurrentBranch(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	before := uint64(len(v.events))
	for _, value := range []string{"Kyoto", "Oslo"} {
		v.must(seek(before))
		v.must(put(leader, "city", value))
		waiting := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_PROPOSAL)
		if len(waiting) != 1 || string(waiting[0].GetOperation().GetRequest().GetRequests()[0].GetPut().GetValue()) != value {
			t.Fatalf("on the branch with %s: %v", value, waiting)
		}
	}
}

func TestInsideRefusesQueriesWithoutAStoreOrWithTooManySteps(t *testing.T) {
	v := newViewer(t)
	for _, c := range []*sessionpb.Command{getInside(0, 0, 1), getInside(1, 2, 1), getInside(1, 0, 1_000), getInside(1, 0, 1<<64-1)} {
		if v.try(c).GetFailure() == "" {
			t.Errorf("%v was accepted", c)
		}
	}
	v.elect()
	if items := v.insideAt(77, uint64(len(v.events)), 10); len(items) > 0 {
		t.Errorf("a store that does not exist holds %v", items)
	}
}

func TestAnInspectedRunKeepsItsHash(t *testing.T) {
	for seed := uint64(1); seed <= 4; seed++ {
		var hashes [2]string
		for inspected := range hashes {
			hasher := sim.NewHasher()
			p, err := sim.NewPlayer(generate.Faults.Unsafe(true).Run(seed), hasher)
			if err != nil {
				t.Fatal(err)
			}
			if inspected == 1 {
				p.World.Observe(hasher, p.World.Inspect(1))
			}
			for more := true; more && p.World.Steps() < 3_000; {
				if more, err = p.Next(); err != nil {
					t.Fatal(err)
				}
			}
			hashes[inspected] = hasher.Sum(p.World)
		}
		if hashes[0] != hashes[1] {
			t.Errorf("seed %d: the inspector has changed the run", seed)
		}
	}
}

func TestInsideHasNoWaitingCallbackForAPutThatABugHasAnswered(t *testing.T) {
	v := &viewer{t: t, s: New("test")}
	cfg := sim.DefaultConfig()
	cfg.Bugs = []sessionpb.Bug{sessionpb.Bug_BUG_ANSWER_BEFORE_COMMIT}
	v.must(reset(&sessionpb.Reset{Run: &sessionpb.Run{Config: cfg}}))
	leader := v.elect()
	v.must(stepTo(v.status.GetNowMicros() + 500_000))
	v.must(put(leader, "city", "Kyoto"))
	v.stepTo("the response", func(e *sessionpb.Event) bool { return e.GetOperationEnded() != nil })
	called, waiting := v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_CALLED), v.itemsNow(leader, insidepb.InsideKind_INSIDE_KIND_PROPOSAL)
	if len(called) != 1 || len(waiting) > 0 {
		t.Fatalf("called back: %v, waiting: %v", called, waiting)
	}
}
