package main

import (
	"testing"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/event/record"
	"raftplay/core/store"
)

func TestAViewHasOnlyTheMessagesThatHaveReachedItsStore(t *testing.T) {
	v := newView()
	arrive := func(incarnation, id, term uint64) {
		m := store.Message{RegionID: 1, FromStore: 3, ToStore: 2, FromPeer: 3, ToPeer: 2, Raft: &raftpb.Message{
			Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(3)), To: new(uint64(2)), Term: &term,
		}}
		encoded, err := m.Encode()
		if err != nil {
			t.Fatal(err)
		}
		frame, err := proto.Marshal(&rpcpb.ServerFrame{Frame: &rpcpb.ServerFrame_Message{Message: &rpcpb.StoreMessage{
			StoreId: 3, Incarnation: incarnation, Envelope: &rpcpb.MessageEnvelope{Id: id, Message: encoded},
		}}})
		if err != nil {
			t.Fatal(err)
		}
		v.arrive(frame)
	}
	event := func(e *sessionpb.Event, incarnation uint64, micros int64) *rpcpb.ObservedEvent {
		e.TimeMicros = micros
		return &rpcpb.ObservedEvent{Event: e, FromStore: 3, FromIncarnation: incarnation}
	}
	arrive(1, 7, 4)
	arrive(2, 7, 5)
	arrive(2, 8, 6)
	delivered := event(record.MessageDelivered(7, false), 2, 1_000_500)
	f := v.frame(&rpcpb.WatchResponse{Hello: &rpcpb.WatchHello{StoreId: 2}, Events: []*rpcpb.ObservedEvent{
		event(record.Written(1), 0, 1_000_000),
		event(record.MessageSent(&store.Message{FromStore: 2, ToStore: 3, Raft: &raftpb.Message{}}), 0, 1_000_400),
		delivered,
		event(record.MessageDelivered(9, false), 2, 1_000_600),
	}})
	if len(f.Events) != 3 || f.Events[0].GetStoreId() != 2 || f.Events[0].GetWritten() == nil {
		t.Fatalf("the frame has the events %v, not a write, a message and its arrival", f.Events)
	}
	sent, arrived := f.Events[1], f.Events[2]
	if m := sent.GetMessageSent().GetMessage(); sent.GetStoreId() != 3 || m.GetTerm() != 5 || m.GetId() != arrived.GetMessageDelivered().GetId() {
		t.Errorf("the message is %v, and its arrival is %v", sent, arrived)
	}
	for i, e := range f.Events {
		if e.GetSeq() != uint64(i+1) {
			t.Errorf("event %d has the number %d", i+1, e.GetSeq())
		}
	}
	if arrived.GetTimeMicros() != 500 || f.GetStatus().GetNowMicros() != 600 {
		t.Errorf("the message arrives at %d µs, and it is now %d µs", arrived.GetTimeMicros(), f.GetStatus().GetNowMicros())
	}
	if delivered.GetEvent().GetMessageDelivered().GetId() != 7 {
		t.Error("the event that the store shares with others was changed")
	}
}
