package sim_test

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"

	"raftplay/core"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
)

// recordedRun saves actions as a session does.
type recordedRun struct {
	t *testing.T
	*sim.World
	run *sessionpb.Run
}

// recordRun returns a run with a leader, whose heartbeats are on their way.
func recordRun(t *testing.T) *recordedRun {
	cfg := sim.DefaultConfig()
	w, err := sim.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	r := &recordedRun{t: t, World: w, run: &sessionpb.Run{Config: cfg}}
	w.RunUntil(5 * second)
	r.nextMessage(sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT)
	return r
}

// nextMessage runs until a message of a type has been sent, and returns the last one of that instant.
func (r *recordedRun) nextMessage(kind sessionpb.MessageType) (found *sessionpb.Message) {
	for began := r.Now(); found == nil; {
		r.RunUntil(r.Now() + 1_000)
		for _, m := range r.Keyframe().GetMessages() {
			if m.GetType() == kind && m.GetSentMicros() > began {
				found = m
			}
		}
	}
	return found
}

func (r *recordedRun) save(body proto.Message) {
	r.t.Helper()
	a := sim.NewAction(body)
	a.AfterStep, a.AtMicros = r.Steps(), r.Now()
	if _, err := r.ActOnSameMessage(a); err != nil {
		r.t.Fatal(err)
	}
	r.run.Actions = append(r.run.Actions, a)
}

func (r *recordedRun) end() *sessionpb.Run {
	r.RunUntil(r.Now() + second)
	r.run.Steps, r.run.NowMicros, r.run.ActionsDone = r.Steps(), r.Now(), uint32(len(r.run.Actions))
	return r.run
}

// withOtherNumbers returns a run of another revision, in which today's store sends more messages
// before the first action than that revision did: it gets a put. All messages then have other
// numbers, and the links draw other latencies.
func withOtherNumbers(run *sessionpb.Run) *sessionpb.Run {
	run = proto.CloneOf(run)
	run.Config.Revision = core.Revision - 1
	extra := put(0, "a", "1")
	extra.AtMicros = 4 * second
	run.Actions, run.ActionsDone = slices.Insert(run.Actions, 0, extra), run.ActionsDone+1
	return run
}

func playMigrated(t *testing.T, run *sessionpb.Run, observers ...sim.Observer) *sim.Player {
	t.Helper()
	p, err := sim.NewPlayer(run, observers...)
	for more := true; more && err == nil; {
		more, err = p.Next()
	}
	if err != nil || p.Migration == nil {
		t.Fatalf("the run is not migrated: %v", err)
	}
	return p
}

// droppedByUser returns the messages that actions have dropped.
func droppedByUser(seen recording) (dropped []*sessionpb.Message) {
	sent := map[uint64]*sessionpb.Message{}
	for _, e := range seen {
		sent[e.GetMessageSent().GetMessage().GetId()] = e.GetMessageSent().GetMessage()
		if lost := e.GetMessageLost(); lost.GetReason() == sessionpb.LossReason_LOSS_REASON_USER {
			dropped = append(dropped, sent[lost.GetId()])
		}
	}
	return dropped
}

func TestAnActionFindsItsMessageUnderAnotherNumber(t *testing.T) {
	for _, kind := range []sessionpb.MessageType{sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT, sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT_RESPONSE} {
		r := recordRun(t)
		meant := r.nextMessage(kind)
		r.RunUntil((meant.GetSentMicros() + meant.GetDueMicros()) / 2)
		r.save(&sessionpb.DropMessage{MessageId: meant.GetId()})
		stored := withOtherNumbers(r.end())
		before := proto.CloneOf(stored)

		var seen recording
		hasher := sim.NewHasher()
		p := playMigrated(t, stored, &seen, hasher)
		dropped := droppedByUser(seen)
		if len(dropped) != 1 || len(p.Migration.GetActions()) > 0 {
			t.Fatalf("%v: dropped %v; %v", kind, dropped, p.Migration)
		}
		got := dropped[0]
		isSame := got.GetType() == kind && got.GetFromStore() == meant.GetFromStore() && got.GetToStore() == meant.GetToStore()
		if !isSame || got.GetId() == meant.GetId() {
			t.Errorf("dropped %v, want %v under another number", got, meant)
		}
		if !proto.Equal(stored, before) {
			t.Error("the stored run has changed")
		}
		if migrated := p.Played(); sim.NeedsMigration(migrated) || hashOf(t, migrated) != hasher.Sum(p.World) {
			t.Errorf("%v: the migrated run does not repeat", kind)
		}
	}
}

func TestAnActionBetweenTwoStepsOfAnInstantStaysThere(t *testing.T) {
	cfg := sim.DefaultConfig()
	cfg.Network.JitterMicros = 0
	w, err := sim.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	r := &recordedRun{t: t, World: w, run: &sessionpb.Run{Config: cfg}}
	w.RunUntil(5 * second)
	last := r.nextMessage(sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT)
	w.RunUntil(last.GetDueMicros() - 1)
	w.Step() // another heartbeat of the same instant
	if w.Now() != last.GetDueMicros() {
		t.Fatalf("the step was at %d, and the heartbeat is due at %d", w.Now(), last.GetDueMicros())
	}
	r.save(&sessionpb.DropMessage{MessageId: last.GetId()})
	stored := proto.CloneOf(r.end())
	stored.Config.Revision--

	hasher := sim.NewHasher()
	p := playMigrated(t, stored, hasher)
	if len(p.Migration.GetActions()) > 0 || hasher.Sum(p.World) != hashOf(t, r.run) {
		t.Errorf("the same store has played the run differently: %v", p.Migration)
	}
}

func TestEqualMessagesAreToldApart(t *testing.T) {
	r := recordRun(t)
	const heartbeat = sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT
	var held []*sessionpb.Message
	for range 3 {
		held = append(held, r.nextMessage(heartbeat))
		r.save(&sessionpb.HoldMessage{MessageId: held[len(held)-1].GetId()})
	}
	r.save(&sessionpb.DropMessage{MessageId: held[1].GetId()})
	for range 3 {
		r.save(&sessionpb.DuplicateMessage{MessageId: held[0].GetId()})
	}
	inFlight := r.Keyframe().GetMessages()
	secondCopy := inFlight[len(inFlight)-2]
	r.save(&sessionpb.DropMessage{MessageId: secondCopy.GetId()})

	var seen recording
	p := playMigrated(t, withOtherNumbers(r.end()), &seen)
	dropped := droppedByUser(seen)
	if len(dropped) != 2 || len(p.Migration.GetActions()) > 0 {
		t.Fatalf("dropped %v; %v", dropped, p.Migration)
	}
	shift := dropped[0].GetId() - held[1].GetId()
	if shift == 0 || dropped[0].GetSentMicros() != held[1].GetSentMicros() || dropped[1].GetId() != secondCopy.GetId()+shift {
		t.Errorf("dropped %v, want %v and %v under other numbers", dropped, held[1], secondCopy)
	}
}

func TestAnActionWhoseMessageIsGoneHitsNoOther(t *testing.T) {
	r := recordRun(t)
	meant := r.nextMessage(sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT)
	r.save(&sessionpb.HoldMessage{MessageId: meant.GetId()})
	next := r.nextMessage(sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT)
	r.save(&sessionpb.DropMessage{MessageId: meant.GetId()})
	stored := r.end()
	// The message is not held, so it has arrived. The next heartbeat is equal, and has its number.
	stored.Config.Revision++
	stored.Actions, stored.ActionsDone = stored.Actions[1:], 1
	stored.Actions[0].GetDropMessage().MessageId = next.GetId()

	var seen, again recording
	p := playMigrated(t, stored, &seen)
	if reported := p.Migration.GetActions(); len(reported) != 1 || reported[0].GetFailure() != "its message is not in flight" {
		t.Errorf("the report is %v", p.Migration)
	}
	if _, err := sim.Play(p.Played(), &again); err != nil || len(p.Played().GetActions()) != 1 {
		t.Fatalf("the migrated run is %v: %v", p.Played(), err)
	}
	if dropped := append(droppedByUser(seen), droppedByUser(again)...); len(dropped) > 0 {
		t.Errorf("dropped %v", dropped)
	}
}

func TestAnActionWithOnlyANumberIsReportedWithTheMessageThatHasItNow(t *testing.T) {
	r := recordRun(t)
	meant := r.nextMessage(sessionpb.MessageType_MESSAGE_TYPE_HEARTBEAT)
	r.save(&sessionpb.DropMessage{MessageId: meant.GetId()})
	stored := r.end()
	identity := stored.Actions[0].Message
	withIdentity := hashOf(t, stored)
	stored.Actions[0].Message = nil
	if hashOf(t, stored) != withIdentity {
		t.Error("the identity of a message changes the hash")
	}
	stored.Config.Revision = 0

	p := playMigrated(t, stored)
	reported := p.Migration.GetActions()
	if len(reported) != 1 || reported[0].GetFailure() != "" || !proto.Equal(reported[0].GetAction().GetMessage(), identity) {
		t.Errorf("the report is %v, and should name %v", p.Migration, identity)
	}
	if saved := p.Played().GetActions()[0].GetMessage(); !proto.Equal(saved, identity) {
		t.Errorf("the migrated action has the message %v", saved)
	}
}

func TestARunOfALaterRevisionPlaysUnlessItHasSomethingUnknown(t *testing.T) {
	const isNewer, mayBeNewer = "needs a newer raftplay", "may need a newer raftplay: "
	unknown := func(field protowire.Number) []byte {
		return protowire.AppendString(protowire.AppendTag(nil, field, protowire.BytesType), "text")
	}
	for name, c := range map[string]struct {
		change  func(*sessionpb.Run)
		refusal string
	}{
		"nothing":           {func(*sessionpb.Run) {}, ""},
		"the sender's note": {func(r *sessionpb.Run) { r.ProtoReflect().SetUnknown(unknown(1000)) }, ""},
		"a field":           {func(r *sessionpb.Run) { r.ProtoReflect().SetUnknown(append(unknown(1000), unknown(99)...)) }, isNewer},
		"a setting":         {func(r *sessionpb.Run) { r.Config.Raft.ProtoReflect().SetUnknown(unknown(99)) }, isNewer},
		"part of an action": {func(r *sessionpb.Run) { r.Actions[0].GetCrashStore().ProtoReflect().SetUnknown(unknown(99)) }, isNewer},
		"a bug":             {func(r *sessionpb.Run) { r.Config.Bugs = []sessionpb.Bug{999} }, mayBeNewer},
		"another order": {func(r *sessionpb.Run) {
			r.Actions[0].AtMicros = second
			r.Actions = append(r.Actions, crash(2))
		}, mayBeNewer + "action 2 of the run is earlier"},
	} {
		run := &sessionpb.Run{Config: sim.DefaultConfig(), Actions: []*sessionpb.Action{crash(1)}, NowMicros: second, ByTime: true}
		run.Config.Revision++
		c.change(run)
		_, err := sim.Play(run)
		if (err != nil) != (c.refusal != "") || err != nil && !strings.Contains(err.Error(), c.refusal) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
