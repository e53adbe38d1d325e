package sim_test

import (
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/generate"
)

func TestMessagesOfALinkArriveInOrder(t *testing.T) {
	var seen recording
	cfg := sim.DefaultConfig()
	cfg.Network = &sessionpb.Network{LatencyMicros: 100_000, JitterMicros: 100_000, LossPpm: 20_000}
	w, err := sim.New(cfg, &seen)
	if err != nil {
		t.Fatal(err)
	}
	for range 60 {
		w.RunUntil(w.Now() + 500_000)
		act(t, w, put(0, "key", "value"))
	}
	type link struct{ from, to uint64 }
	links, last := map[uint64]link{}, map[link]uint64{}
	arrived := func(id uint64) {
		if l := links[id]; id < last[l] {
			t.Fatalf("message %d from S%d to S%d arrives after message %d", id, l.from, l.to, last[l])
		} else {
			last[l] = id
		}
	}
	for _, e := range seen {
		switch b := e.Body.(type) {
		case *sessionpb.Event_MessageSent:
			links[b.MessageSent.Message.Id] = link{b.MessageSent.Message.FromStore, b.MessageSent.Message.ToStore}
		case *sessionpb.Event_MessageDelivered:
			arrived(b.MessageDelivered.Id)
		case *sessionpb.Event_MessageLost:
			arrived(b.MessageLost.Id)
		}
	}
	if len(links) < 1000 {
		t.Fatalf("only %d messages", len(links))
	}
}

func TestEveryMessageIsDeliveredOrLostOnce(t *testing.T) {
	var seen recording
	p, err := sim.NewPlayer(generate.Busy.Run(4), &seen)
	if err != nil {
		t.Fatal(err)
	}
	flying, told := map[uint64]bool{}, 0
	for more := true; more; {
		if more, err = p.Next(); err != nil {
			t.Fatal(err)
		}
		for ; told < len(seen); told++ {
			switch b := seen[told].Body.(type) {
			case *sessionpb.Event_MessageSent:
				flying[b.MessageSent.Message.Id] = true
			case *sessionpb.Event_MessageDelivered:
				if !flying[b.MessageDelivered.Id] {
					t.Fatalf("message %d arrives without being in flight", b.MessageDelivered.Id)
				}
				delete(flying, b.MessageDelivered.Id)
			case *sessionpb.Event_MessageLost:
				if !flying[b.MessageLost.Id] {
					t.Fatalf("message %d is lost without being in flight", b.MessageLost.Id)
				}
				delete(flying, b.MessageLost.Id)
			}
		}
		if p.World.MessagesInFlight() != len(flying) {
			t.Fatalf("%d messages in flight, events say %d", p.World.MessagesInFlight(), len(flying))
		}
	}
}

func TestLossIsAsFrequentAsConfigured(t *testing.T) {
	w := newWorld(t)
	act(t, w, setNetwork(&sessionpb.Network{LatencyMicros: 1_000, LossPpm: 50_000}))
	w.RunUntil(1_000_000_000)
	c := w.Counts()
	if c.MessagesSent < 20_000 {
		t.Fatalf("only %d messages", c.MessagesSent)
	}
	if ppm := c.MessagesLost * 1_000_000 / c.MessagesSent; ppm < 45_000 || ppm > 55_000 {
		t.Errorf("%d of %d messages lost, %d in a million; want about 50,000", c.MessagesLost, c.MessagesSent, ppm)
	}
}

func TestChangingOneSettingDoesNotChangeOtherRandomness(t *testing.T) {
	run := func(with func(*sessionpb.Config)) recording {
		var seen recording
		cfg := sim.DefaultConfig()
		with(cfg)
		w, err := sim.New(cfg, &seen)
		if err != nil {
			t.Fatal(err)
		}
		w.RunUntil(30_000_000)
		return seen
	}
	calm := run(func(*sessionpb.Config) {})
	lossy := run(func(cfg *sessionpb.Config) { cfg.Network.LossPpm = 5_000 })
	same := 0
	for i, e := range lossy[1:] {
		if e.GetMessageSent().GetMessage().GetWillBeLost() {
			break
		}
		if !proto.Equal(e, calm[i+1]) {
			t.Fatalf("with losses event %d is\n%v\nwithout\n%v", e.Seq, e, calm[i+1])
		}
		same++
	}
	if same < 100 || same == len(lossy)-1 {
		t.Fatalf("%d of %d events alike: too few to compare", same, len(lossy))
	}
	// A slower disk changes neither latencies nor election timeouts: the first messages take as long as before.
	slow := run(func(cfg *sessionpb.Config) { cfg.Disk.FsyncMicros = 9_000 })
	a, b := latencies(calm), latencies(slow)
	for i := range 20 {
		if a[i] != b[i] {
			t.Fatalf("message %d travels %d µs, with a slower disk %d µs", i+1, a[i], b[i])
		}
	}
}

func TestMessagesToAStoppedStoreAreLostOnArrival(t *testing.T) {
	var seen recording
	w := newWorld(t, &seen)
	leader := elect(t, w)
	down := 1 + leader%5
	act(t, w, crash(down))
	from := len(seen)
	w.RunUntil(w.Now() + 1_000_000)
	lost := 0
	for _, e := range seen[from:] {
		if e.GetMessageDelivered() != nil && e.StoreId == down {
			t.Fatalf("a message is delivered to a store that is down: %v", e)
		}
		if l := e.GetMessageLost(); l != nil {
			if e.StoreId != down || l.Reason != sessionpb.LossReason_LOSS_REASON_STORE_DOWN {
				t.Fatalf("lost: %v", e)
			}
			lost++
		}
	}
	if lost == 0 {
		t.Error("no message was lost")
	}
}

// Raft is safe on a network that loses, duplicates, delays and reorders messages. So are changes of members, splits and
// snapshots, and the cluster must still make progress.
func TestNoViolationOnABadNetwork(t *testing.T) {
	spoil := func(n *sessionpb.Network) {
		n.DuplicatePpm, n.ReorderPpm, n.SlowPpm, n.SlowMicros, n.BytesPerSecond = 200_000, 200_000, 30_000, 100_000, 50_000
	}
	for seed := uint64(1); seed <= 8; seed++ {
		for name, run := range map[string]*sessionpb.Run{"exercise": generate.Busy.Run(seed), "exercise of regions": generate.Regions.Run(seed)} {
			spoil(run.Config.Network)
			for _, a := range run.Actions {
				if n := a.GetSetNetwork().GetNetwork(); n != nil {
					spoil(n)
				}
			}
			var seen recording
			checks := check.New(func(v *sessionpb.Violation) { t.Errorf("%s %d: %v", name, seed, v) })
			if _, err := sim.Play(run, checks, &seen); err != nil {
				t.Fatalf("%s %d: %v", name, seed, err)
			}
			copies, acknowledged := 0, 0
			for _, e := range seen {
				if e.GetStoreStopped() != nil {
					t.Errorf("%s %d: %v", name, seed, e)
				}
				if e.GetMessageSent().GetMessage().GetCopyOf() != 0 {
					copies++
				}
				if ended := e.GetOperationEnded(); ended != nil && ended.Response.GetHeader().GetError() == nil {
					acknowledged++
				}
			}
			if copies < 50 || acknowledged < 15 {
				t.Errorf("%s %d: %d copies, %d commands acknowledged", name, seed, copies, acknowledged)
			}
		}
	}
}

func TestFilterDropsMessagesOfOneType(t *testing.T) {
	var seen recording
	w, leader, deaf := newWorldWithLeader(t, &seen)
	act(t, w, setNetwork(&sessionpb.Network{LatencyMicros: 20_000, DuplicatePpm: 500_000}))
	act(t, w, setFilters(&sessionpb.Filter{
		FromStore: deaf, Type: sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE, Action: sessionpb.FilterAction_FILTER_ACTION_DROP}))
	from := len(seen)
	for range 5 {
		act(t, w, put(leader, "key", "value"))
		w.RunUntil(w.Now() + 200_000)
	}
	sent, _ := messagesBetween(seen[from:], deaf, leader)
	hit, copies := 0, 0
	for _, m := range sent {
		is := m.Type == sessionpb.MessageType_MESSAGE_TYPE_APPEND_RESPONSE
		if is != m.WillBeLost || is && m.ended >= 0 && m.loss != sessionpb.LossReason_LOSS_REASON_FILTER || !is && m.loss != 0 {
			t.Errorf("message %+v", m)
		}
		if is {
			hit++
		}
		if is && m.CopyOf != 0 {
			copies++
		}
	}
	if hit == 0 || hit == len(sent) || copies == 0 {
		t.Errorf("%d of %d messages are lost, %d copies among them", hit, len(sent), copies)
	}
	// The other stores are a majority.
	if keys := w.Keyframe().Stores[leader-1].Peers[0].Keys; len(keys) != 1 {
		t.Errorf("the leader holds %v", keys)
	}
}

func TestFirstMatchingFilterApplies(t *testing.T) {
	var seen recording
	w, leader, follower := newWorldWithLeader(t, &seen)
	act(t, w, setNetwork(&sessionpb.Network{LatencyMicros: 20_000}))
	w.RunUntil(w.Now() + 500_000)
	act(t, w, setFilters(
		&sessionpb.Filter{ToStore: follower, RegionId: 2, Action: sessionpb.FilterAction_FILTER_ACTION_DROP},
		&sessionpb.Filter{ToStore: follower, RegionId: 1, Action: sessionpb.FilterAction_FILTER_ACTION_DELAY, DelayMicros: 30_000},
		&sessionpb.Filter{Action: sessionpb.FilterAction_FILTER_ACTION_DUPLICATE},
	))
	from := len(seen)
	w.RunUntil(w.Now() + 1_000_000)
	sent, ends := messagesBetween(seen[from:], leader, follower)
	for i, m := range sent {
		if m.RegionId != 1 {
			continue
		}
		if m.DueMicros != m.SentMicros+50_000 || m.CopyOf != 0 || m.WillBeLost {
			t.Errorf("message %v, want it delayed by 30 ms", m)
		}
		if i < len(ends) && ends[i] != m {
			t.Errorf("message %d is not number %d to arrive", m.Id, i+1)
		}
	}
	back, _ := messagesBetween(seen[from:], follower, leader)
	if len(sent) == 0 || len(back) == 0 || len(back)%2 != 0 {
		t.Fatalf("%d messages there, %d back", len(sent), len(back))
	}
	for i := 0; i < len(back); i += 2 {
		if back[i].CopyOf != 0 || back[i+1].CopyOf != back[i].Id || back[i+1].DueMicros-back[i+1].SentMicros != 20_000 {
			t.Errorf("message %v is followed by %v, want a copy", back[i], back[i+1])
		}
	}
}

func TestFilterHoldsMessagesUntilTheyAreReleased(t *testing.T) {
	var seen recording
	w, leader, follower := newWorldWithLeader(t, &seen)
	act(t, w, setNetwork(&sessionpb.Network{LatencyMicros: 20_000}))
	act(t, w, setFilters(&sessionpb.Filter{
		ToStore: follower, Type: sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT, Action: sessionpb.FilterAction_FILTER_ACTION_HOLD}))
	m := firstMessageWhere(t, w, func(m *sessionpb.Message) bool { return m.ToStore == follower && m.Held != 0 })
	if m.Held != sessionpb.HoldReason_HOLD_REASON_FILTER || m.FromStore != leader ||
		m.Type != sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT {
		t.Fatalf("held: %v", m)
	}
	act(t, w, setFilters())
	w.RunUntil(w.Now() + 200_000)
	act(t, w, release(m.Id))
	if r := seen[len(seen)-1].GetMessageRescheduled(); r.GetId() != m.Id || r.GetDueMicros() != w.Now()+20_000 {
		t.Fatalf("released: %v, want that it takes its whole latency", seen[len(seen)-1])
	}
	w.RunUntil(w.Now() + 20_000)
	sent, _ := messagesBetween(seen, leader, follower)
	for _, s := range sent {
		if s.Id == m.Id && (!s.delivered || s.ended != w.Now()) {
			t.Errorf("it ends as %+v", s)
		}
	}
}
