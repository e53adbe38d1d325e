package recording

import (
	"slices"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

func TestEachBodyGetsItsOwnField(t *testing.T) {
	empty := (&sessionpb.Event{}).ProtoReflect()
	body := empty.Descriptor().Oneofs().ByName("body")
	for i := range body.Fields().Len() {
		want := body.Fields().Get(i)
		if got := Event(1, "", empty.NewField(want).Message().Interface()).ProtoReflect().WhichOneof(body); got != want {
			t.Errorf("the body of %s is put into %s", want.Name(), got.Name())
		}
	}
}

func TestEventsAreNumberedAfterTheKeyframeAndTimeNeverGoesBack(t *testing.T) {
	b := NewBuilder(&sessionpb.Keyframe{Seq: 7}, 100)
	for i, c := range []struct{ at, want int64 }{{90, 0}, {130, 30}, {120, 30}} {
		e := Event(1, "", &sessionpb.Ticked{})
		b.AdvanceTo(c.at)
		if b.Add(e); e.Seq != uint64(8+i) || e.TimeMicros != c.want {
			t.Errorf("the event at %d has the number %d and the time %d", c.at, e.Seq, e.TimeMicros)
		}
	}
}

// A member that is cut off asks for votes for days.
func TestARecordingOfVeryManyEventsKeepsTheChangesOfLeader(t *testing.T) {
	b := NewBuilder(&sessionpb.Keyframe{Seq: 1}, 0)
	for range 3 * eventsMax {
		b.Add(Event(1, "", &sessionpb.FoundInLog{}))
	}
	events := b.Segment.Events
	change := events[eventsMax]
	change.GetFoundInLog().LeaderChange = []byte{8, 1}
	total, kept, seq := 0, false, uint64(1)
	for _, s := range b.Shortened() {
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
