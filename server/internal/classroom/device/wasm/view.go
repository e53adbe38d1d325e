package main

import (
	"sync"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	rpcpb "raftplay/server/rpc/rpcpb/v1"

	"raftplay/core/event/record"
	"raftplay/core/store"
)

// view turns what a store reports into frames of a session that has only this store: its own state, and the messages that reach it.
// Others are not in it, and neither are the messages that it sends, because the store does not know what becomes of them.
type view struct {
	mu sync.Mutex
	// arrived has the messages that the store has not reported yet.
	arrived map[messageKey]*sessionpb.Event

	storeID, seq, messages uint64
	// began is the wall-clock time of the first event, and now that of the last one since then.
	began, now int64
}

type messageKey struct{ store, incarnation, id uint64 }

// arrivedMax bounds the messages that the store may never report, because events were left out.
const arrivedMax = 4_096

func newView() *view { return &view{arrived: map[messageKey]*sessionpb.Event{}} }

// arrive is called with each frame of the server before the store gets it.
func (v *view) arrive(frame []byte) {
	f := &rpcpb.ServerFrame{}
	if proto.Unmarshal(frame, f) != nil || f.GetMessage() == nil {
		return // The device reports the error.
	}
	from := f.GetMessage()
	m, err := store.Decode(from.GetEnvelope().GetMessage())
	if err != nil {
		return // The store refuses it.
	}
	v.mu.Lock()
	defer v.mu.Unlock()
	if len(v.arrived) >= arrivedMax {
		clear(v.arrived)
	}
	v.arrived[messageKey{from.GetStoreId(), from.GetIncarnation(), from.GetEnvelope().GetId()}] = record.MessageSent(&m)
}

// frame returns the events of a response.
func (v *view) frame(r *rpcpb.WatchResponse) *sessionpb.Frame {
	v.mu.Lock()
	defer v.mu.Unlock()
	if hello := r.GetHello(); hello != nil {
		v.storeID = hello.GetStoreId()
	}
	f := &sessionpb.Frame{}
	for _, observed := range r.GetEvents() {
		e := proto.CloneOf(observed.GetEvent())
		if v.began == 0 {
			v.began = e.GetTimeMicros()
		}
		v.now = max(v.now, e.GetTimeMicros()-v.began)
		e.StoreId, e.TimeMicros = v.storeID, v.now
		switch b := e.Body.(type) {
		case *sessionpb.Event_MessageSent:
			continue
		case *sessionpb.Event_MessageDelivered:
			if b.MessageDelivered.Id = v.addArrival(f, observed, b.MessageDelivered.GetId(), e.TimeMicros); b.MessageDelivered.Id == 0 {
				continue
			}
		case *sessionpb.Event_MessageLost:
			if b.MessageLost.Id = v.addArrival(f, observed, b.MessageLost.GetId(), e.TimeMicros); b.MessageLost.Id == 0 {
				continue
			}
		case *sessionpb.Event_OperationStarted:
			b.OperationStarted.Operation.ToStore, b.OperationStarted.Operation.StartedMicros = v.storeID, e.TimeMicros
		}
		v.add(f, e)
	}
	f.Status = &sessionpb.Status{NowMicros: v.now, Seq: v.seq, HeadSeq: v.seq, Playing: true}
	return f
}

func (v *view) add(f *sessionpb.Frame, e *sessionpb.Event) {
	v.seq++
	e.Seq = v.seq
	f.Events = append(f.Events, e)
}

// addArrival adds the message that has arrived, and returns its id in the session, or 0 if it is not known.
func (v *view) addArrival(f *sessionpb.Frame, observed *rpcpb.ObservedEvent, id uint64, at int64) uint64 {
	key := messageKey{observed.GetFromStore(), observed.GetFromIncarnation(), id}
	sent := v.arrived[key]
	if sent == nil {
		return 0
	}
	delete(v.arrived, key)
	v.messages++
	m := sent.GetMessageSent().GetMessage()
	m.Id, m.SentMicros = v.messages, at
	sent.StoreId, sent.TimeMicros = m.GetFromStore(), at
	v.add(f, sent)
	return m.Id
}
