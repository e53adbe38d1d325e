package recording

import (
	"slices"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// A member that is cut off asks for votes for days.
func TestARecordingOfVeryManyEventsKeepsTheChangesOfLeader(t *testing.T) {
	keyframe := &sessionpb.Keyframe{Seq: 1}
	events := make([]*sessionpb.Event, 3*eventsMax)
	for i := range events {
		events[i] = &sessionpb.Event{Seq: uint64(i + 2), StoreId: 1, Body: &sessionpb.Event_FoundInLog{FoundInLog: &sessionpb.FoundInLog{}}}
	}
	change := events[eventsMax]
	change.GetFoundInLog().LeaderChange = []byte{8, 1}
	total, kept, seq := 0, false, uint64(1)
	for _, s := range shorten(keyframe, events) {
		total += len(s.Events)
		kept = kept || slices.Contains(s.Events, change)
		if gap := s.Keyframe.Seq - seq; gap != s.Gap.GetEvents() || s.Events[0].Seq != s.Keyframe.Seq+1 {
			t.Errorf("a segment begins after event %d, %d events after the one before it, and its gap has %d", s.Keyframe.Seq, gap, s.Gap.GetEvents())
		}
		seq = s.Events[len(s.Events)-1].Seq
	}
	if total > eventsMax || total < eventsMax/2 || !kept || seq != events[len(events)-1].Seq {
		t.Errorf("%d events are left, up to %d; the change of leader is among them: %v", total, seq, kept)
	}
}
