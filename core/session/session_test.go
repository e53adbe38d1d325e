package session

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestFirstFrameHasHelloAndResetStartsARun(t *testing.T) {
	s := New("1.2.3")
	f := s.Handle(&sessionpb.Request{}, forever)
	if f.GetHello().GetVersion() != "1.2.3" || f.GetHello().GetProtocolVersion() != sessionpb.ProtocolVersion || len(f.GetEvents()) != 0 {
		t.Fatalf("got %v", f)
	}
	if s.Handle(&sessionpb.Request{}, forever).GetHello() != nil {
		t.Fatal("it greeted twice")
	}
	v := newViewer(t)
	if len(v.events) != 1 || len(v.events[0].GetRunStarted().GetStores()) != 5 {
		t.Fatalf("a run starts with %v", v.events)
	}
}

func TestStepShowsOneEventAndSeekTakesItBack(t *testing.T) {
	v := newViewer(t)
	for range 400 {
		before := len(v.events)
		v.must(step(sessionpb.StepUnit_STEP_UNIT_EVENT, 0))
		if len(v.events) != before+1 {
			t.Fatalf("%d events became %d", before, len(v.events))
		}
	}
	all := v.events
	for n := 399; n > 300; n-- {
		v.must(seek(uint64(n)))
		if len(v.events) != n {
			t.Fatalf("%d events after going back to %d", len(v.events), n)
		}
	}
	v.must(seek(0))
	for i := range all {
		if !proto.Equal(all[i], v.events[i]) {
			t.Fatalf("event %d differs after going back and forth:\n%v\n%v", i+1, all[i], v.events[i])
		}
	}
}

func TestStepToNextEventExceptTickSkipsTicks(t *testing.T) {
	v := newViewer(t)
	v.must(step(sessionpb.StepUnit_STEP_UNIT_EVENT_EXCEPT_TICK, 0))
	last := len(v.events) - 1
	if v.events[last].GetTicked() != nil || v.events[last].GetRoleChanged() == nil {
		t.Fatalf("the first event that is no tick is %v", v.events[last])
	}
	for _, e := range v.events[1:last] {
		if e.GetTicked() == nil {
			t.Fatalf("it passed over %v", e)
		}
	}
}

func TestStepToTickEndsAfterTheNextTickOfTheStore(t *testing.T) {
	v := newViewer(t)
	for n := uint32(1); n <= 3; n++ {
		v.must(step(sessionpb.StepUnit_STEP_UNIT_TICK, 4))
		var last *sessionpb.Event
		for _, e := range v.events {
			if e.GetTicked() != nil && e.GetStoreId() == 4 {
				last = e
			}
		}
		if got := last.GetTicked().GetTimers()[0].GetElapsedTicks(); got != n {
			t.Fatalf("tick %d shows %d elapsed", n, got)
		}
	}
	v.must(crash(4))
	if r := v.try(step(sessionpb.StepUnit_STEP_UNIT_TICK, 4)); !strings.Contains(r.GetFailure(), "S4 is down") {
		t.Fatalf("got %q", r.GetFailure())
	}
}

func TestATickOfAllStoresAdvancesEachRunningTimerByOne(t *testing.T) {
	v := newViewer(t)
	// The step may begin between the ticks of two stores.
	v.must(step(sessionpb.StepUnit_STEP_UNIT_TICK, 3))
	v.must(crash(4))
	v.must(pauseStore(5))
	for range 8 {
		from := len(v.events)
		v.must(step(sessionpb.StepUnit_STEP_UNIT_TICK_ALL, 0))
		var ticked []uint64
		for _, e := range v.events[from:] {
			if e.GetTicked() != nil {
				ticked = append(ticked, e.GetStoreId())
			}
		}
		slices.Sort(ticked)
		if !slices.Equal(ticked, []uint64{1, 2, 3}) {
			t.Fatalf("the stores that have ticked are %v", ticked)
		}
	}
	for id := uint64(1); id <= 3; id++ {
		v.must(crash(id))
	}
	if r := v.try(step(sessionpb.StepUnit_STEP_UNIT_TICK_ALL, 0)); r.GetFailure() != errNoneTicks.Error() {
		t.Fatalf("got %q", r.GetFailure())
	}
}

func TestStepToMessageEndsAfterOneDelivery(t *testing.T) {
	v := newViewer(t)
	for range 5 {
		delivered := 0
		before := len(v.events)
		v.must(step(sessionpb.StepUnit_STEP_UNIT_MESSAGE, 0))
		for _, e := range v.events[before:] {
			if e.GetMessageDelivered() != nil || e.GetMessageLost() != nil {
				delivered++
			}
		}
		if delivered != 1 {
			t.Fatalf("%d deliveries", delivered)
		}
	}
}

func TestRefusedActionsChangeNothing(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	v.must(crash(leader))
	run, hash, seq := v.run(), v.hash(), v.status.GetSeq()
	for name, c := range map[string]*sessionpb.Command{
		"put to a crashed store": put(leader, "a", "1"),
		"crash twice":            crash(leader),
		"no such store":          crash(77),
		"empty key":              put(leader%5+1, "", "1"),
		"no such message": act(&sessionpb.Action{Action: &sessionpb.Action_DropMessage{
			DropMessage: &sessionpb.DropMessage{MessageId: 1 << 40}}}),
		"loss of 130 %": act(&sessionpb.Action{Action: &sessionpb.Action_SetNetwork{SetNetwork: &sessionpb.SetNetwork{
			Network: &sessionpb.Network{LatencyMicros: 20_000, LossPpm: 1_300_000}}}}),
		"empty action": act(&sessionpb.Action{}),
		"no action":    act(nil),
		"empty":        {},
		"too fast":     playAt(1 << 40),
		"no such step": step(99, 0),
		"beyond":       seek(1 << 40),
		"no branch":    {Command: &sessionpb.Command_SwitchBranch{SwitchBranch: &sessionpb.SwitchBranch{BranchId: 9}}},
		"bad run": {Command: &sessionpb.Command_Reset_{Reset_: &sessionpb.Reset{Run: &sessionpb.Run{
			Config: &sessionpb.Config{Stores: 900}}}}},
	} {
		r := v.try(c)
		if r.GetFailure() == "" || strings.Count(r.GetFailure(), "\n") > 0 {
			t.Errorf("%s: failure is %q", name, r.GetFailure())
		}
		if v.status.GetSeq() != seq || v.status.GetPlaying() {
			t.Errorf("%s: moved to %v", name, v.status)
		}
	}
	if !proto.Equal(v.run(), run) || v.hash() != hash {
		t.Error("the run changed")
	}
}

func TestStoryPaceFastForwardsOnlyWithoutMessagesInFlight(t *testing.T) {
	v := newViewer(t)
	v.must(&sessionpb.Command{Command: &sessionpb.Command_Play{Play: &sessionpb.Play{
		Pace: sessionpb.Pace_PACE_STORY, FlightMicros: 300_000}}})
	sent := map[uint64]int64{} // wall time of sending, by message
	var wall, leaderAt int64
	fastForward := false
	for wall = 0; wall < 8_000_000; wall += 16_667 {
		v.send(&sessionpb.Request{ElapsedMicros: 16_667}, forever)
		fastForward = fastForward || v.status.GetFastForward()
		if v.status.GetFastForward() && v.status.GetMessagesInFlight() > 0 {
			t.Fatal("quick while messages fly")
		}
		if leaderAt == 0 && v.s.world.Leader() != 0 {
			leaderAt = wall
		}
		for _, e := range v.frame.GetEvents() {
			if m := e.GetMessageSent().GetMessage(); m != nil {
				sent[m.GetId()] = wall
			}
			if m := e.GetMessageDelivered(); m != nil && wall-sent[m.GetId()] < 300_000-2*16_667 {
				t.Fatalf("message %d flew for %d µs of wall time", m.GetId(), wall-sent[m.GetId()])
			}
		}
	}
	if !fastForward || leaderAt == 0 || leaderAt > 5_000_000 {
		t.Fatalf("quick %v, leader after %d µs of wall time", fastForward, leaderAt)
	}
}

func TestHandleStopsWhenTheBudgetIsSpent(t *testing.T) {
	v := newViewer(t)
	v.must(playAt(speedMax))
	for range 5 {
		asked := 0
		v.send(&sessionpb.Request{ElapsedMicros: 100_000}, func() bool { asked++; return asked < 10 })
		if asked != 10 {
			t.Fatalf("asked %d times", asked)
		}
	}
	before := len(v.events)
	v.must(&sessionpb.Command{Command: &sessionpb.Command_Pause{Pause: &sessionpb.Pause{}}})
	v.play(1_000_000)
	if len(v.events) != before || v.status.GetPlaying() {
		t.Fatal("it goes on after Pause")
	}
	// A seek back takes several requests.
	v.must(playAt(speedMax))
	v.play(3_000_000)
	v.id++
	c := seek(100)
	c.Id = v.id
	v.send(&sessionpb.Request{Commands: []*sessionpb.Command{c}}, func() bool { return false })
	frames := 1
	for ; v.status.GetSeq() != 100; frames++ {
		if w := v.status.GetWork(); w.GetDescription() == "" {
			t.Fatal("the status has no description of the work")
		}
		v.send(&sessionpb.Request{}, func() bool { return false })
	}
	if v.frame.GetReplies()[0].GetCommandId() != v.id {
		t.Fatalf("no reply after %d frames", frames)
	}
}

func TestStepAndPauseInOneRequestBothSucceed(t *testing.T) {
	v := newViewer(t)
	first, second := step(sessionpb.StepUnit_STEP_UNIT_EVENT, 0), &sessionpb.Command{
		Command: &sessionpb.Command_Pause{Pause: &sessionpb.Pause{}}}
	first.Id, second.Id = 50, 51
	v.send(&sessionpb.Request{Commands: []*sessionpb.Command{first, second}}, forever)
	for i, r := range v.frame.GetReplies() {
		if r.GetFailure() != "" || r.GetCommandId() != uint64(50+i) {
			t.Fatalf("replies are %v", v.frame.GetReplies())
		}
	}
}

func TestBudgetIsCheckedBetweenCommands(t *testing.T) {
	v := newViewer(t)
	var commands []*sessionpb.Command
	for id := range uint64(100) {
		commands = append(commands, &sessionpb.Command{Id: 100 + id, Command: &sessionpb.Command_GetKeyframe{
			GetKeyframe: &sessionpb.GetKeyframe{}}})
	}
	v.send(&sessionpb.Request{Commands: commands}, func() bool { return false })
	replies := len(v.frame.GetReplies())
	if replies != 1 || v.status.GetWork() == nil {
		t.Fatalf("%d replies within no budget", replies)
	}
	for ; replies < len(commands); replies += len(v.frame.GetReplies()) {
		v.send(&sessionpb.Request{}, func() bool { return false })
	}
}

func TestRequestedKeyframeShowsTheCurrentState(t *testing.T) {
	v := newViewer(t)
	v.elect()
	v.must(&sessionpb.Command{Command: &sessionpb.Command_GetKeyframe{GetKeyframe: &sessionpb.GetKeyframe{}}})
	if v.frame.GetKeyframe().GetSeq() != uint64(len(v.events)) {
		t.Fatalf("keyframe at %d of %d", v.frame.GetKeyframe().GetSeq(), len(v.events))
	}
}

func TestAKeyframeHasTheCommitThatAllStoresHaveForgotten(t *testing.T) {
	v := newViewer(t)
	leader := v.elect()
	v.must(playAt(1_000_000))
	v.play(500_000)
	v.must(put(leader, "city", "Kyoto"))
	v.play(500_000)
	for _, store := range v.s.world.Keyframe().GetStores() {
		v.must(crash(store.GetId()))
	}
	v.must(&sessionpb.Command{Command: &sessionpb.Command_GetKeyframe{GetKeyframe: &sessionpb.GetKeyframe{}}})
	keyframe := v.frame.GetKeyframe()
	const putIndex = 2
	for _, store := range keyframe.GetStores() {
		if store.GetPeers()[0].GetCommit() >= putIndex {
			t.Fatalf("S%d still knows of the commit", store.GetId())
		}
	}
	points := keyframe.GetCommitPoints()
	if len(points) != 1 || points[0].GetIndex() != putIndex || points[0].GetTerm() != 1 {
		t.Errorf("the commit points are %v, want entry %d of term 1", points, putIndex)
	}
}

func TestStepToTime(t *testing.T) {
	toTime := func(micros int64) *sessionpb.Command {
		return &sessionpb.Command{Command: &sessionpb.Command_Step{Step: &sessionpb.Step{Unit: sessionpb.StepUnit_STEP_UNIT_TIME, NowMicros: micros}}}
	}
	v, played := newViewer(t), newViewer(t)
	for _, micros := range []int64{1, 1_234_567, 1_234_567, 3_000_000} {
		v.must(toTime(micros))
		if v.status.GetNowMicros() != micros || v.status.GetPlaying() {
			t.Fatalf("a step to %d µs leads to %v", micros, v.status)
		}
	}
	played.must(playAt(ppm))
	played.play(3_000_000)
	if got, want := v.status.GetSeq(), played.status.GetSeq(); got != want || v.hash() != played.hash() {
		t.Errorf("stepping to a time leads to event %d, playing to it to event %d", got, want)
	}
	if reply := v.try(toTime(2_999_999)); reply.GetFailure() != "a step cannot go back in time" {
		t.Errorf("the reply is %v", reply)
	}
}

func TestARefusedActionDoesNotMoveAReplacementThatIsDue(t *testing.T) {
	// eventsOf returns the events of a run in which, every millisecond, the user tries something impossible.
	eventsOf := func(tries bool) []*sessionpb.Event {
		v := newViewer(t)
		v.elect()
		v.must(act(&sessionpb.Action{Action: &sessionpb.Action_AddStore{AddStore: &sessionpb.AddStore{}}}))
		v.must(act(&sessionpb.Action{Action: &sessionpb.Action_ReplaceStore{ReplaceStore: &sessionpb.ReplaceStore{StoreId: 2, WithStoreId: 6}}}))
		for micros, end := v.status.GetNowMicros(), v.status.GetNowMicros()+3_000_000; micros < end; micros += 1_000 {
			v.must(&sessionpb.Command{Command: &sessionpb.Command_Step{Step: &sessionpb.Step{Unit: sessionpb.StepUnit_STEP_UNIT_TIME, NowMicros: micros}}})
			if tries && v.try(crash(7)).GetFailure() == "" {
				t.Fatal("S7 has crashed")
			}
		}
		return v.events
	}
	if !slices.EqualFunc(eventsOf(true), eventsOf(false), func(a, b *sessionpb.Event) bool { return proto.Equal(a, b) }) {
		t.Error("the refused actions have changed the run, but no replay will have them")
	}
}
