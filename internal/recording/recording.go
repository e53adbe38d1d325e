// Package recording builds recordings from what has no events of its own: logs, tests of other Rafts, and the journals of a live cluster.
// It does no I/O; package recordingfile reads and writes the files.
package recording

import (
	"slices"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"raftplay/core/event"
	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// New returns a recording that begins at wallMicros. hidden is a sentence on what its source cannot show.
func New(wallMicros int64, hidden string, segments ...*sessionpb.RecordingSegment) *sessionpb.Recording {
	hello := &sessionpb.Hello{ProtocolVersion: sessionpb.ProtocolVersion, SourceKind: sessionpb.SourceKind_SOURCE_KIND_RECORDING}
	hello.Live = &sessionpb.LiveCluster{Hidden: hidden}
	return &sessionpb.Recording{Hello: hello, WallMicros: wallMicros, Segments: segments}
}

// Event wraps a body, which must be one of the messages in Event.body. If description is empty, the page words the event itself.
func Event(storeID uint64, description string, body proto.Message) *sessionpb.Event {
	e := &sessionpb.Event{StoreId: storeID, Description: description}
	fields := e.ProtoReflect().Descriptor().Oneofs().ByName("body").Fields()
	for i := range fields.Len() {
		if field := fields.Get(i); field.Message() == body.ProtoReflect().Descriptor() {
			e.ProtoReflect().Set(field, protoreflect.ValueOfMessage(body.ProtoReflect()))
			return e
		}
	}
	panic("no event has the body " + proto.MessageName(body))
}

// Builder numbers and times the events that follow a keyframe.
type Builder struct {
	Segment *sessionpb.RecordingSegment
	// NowMicros is the time of the next event on the source's clock, which shows zeroMicros when the recording begins.
	NowMicros, zeroMicros int64
}

// NewBuilder begins a segment at a time on the source's clock.
func NewBuilder(keyframe *sessionpb.Keyframe, zeroMicros int64) *Builder {
	return &Builder{Segment: &sessionpb.RecordingSegment{Keyframe: keyframe}, NowMicros: zeroMicros, zeroMicros: zeroMicros}
}

// AdvanceTo sets the time of the next events. Time never goes back, even if the clocks of two stores disagree.
func (b *Builder) AdvanceTo(micros int64) { b.NowMicros = max(b.NowMicros, micros) }

// LastSeq returns the number of the last event, or that of the keyframe.
func (b *Builder) LastSeq() uint64 { return b.Segment.Keyframe.Seq + uint64(len(b.Segment.Events)) }

// Add gives an event the next number and the current time.
func (b *Builder) Add(e *sessionpb.Event) {
	e.Seq, e.TimeMicros = b.LastSeq()+1, b.NowMicros-b.zeroMicros
	b.Segment.Events = append(b.Segment.Events, e)
}

// eventsMax is how many events a recording has at most. The page and other readers accept 250,000.
const eventsMax = 150_000

// Shortened returns the events as one segment. If there are too many, such as when a member has campaigned in vain for days, it keeps
// those around each explained change of leader, and shows gaps between them.
func (b *Builder) Shortened() []*sessionpb.RecordingSegment {
	keyframe, events := b.Segment.Keyframe, b.Segment.Events
	if len(events) <= eventsMax {
		return []*sessionpb.RecordingSegment{b.Segment}
	}
	var changes []int
	for i, e := range events {
		if len(e.GetFoundInLog().GetLeaderChange()) > 0 {
			changes = append(changes, i)
		}
	}
	changes = append(changes, len(events)-1) // and the end
	share := eventsMax / len(changes)
	cluster := event.Cluster{}
	for _, s := range keyframe.GetStores() {
		cluster.SetStore(s)
	}
	segments := []*sessionpb.RecordingSegment{{Keyframe: keyframe}}
	end, next := 0, 0 // of the previous segment
	for _, change := range changes {
		from, to := max(change-share*3/4, end), min(change+share/4+1, len(events))
		for ; next < from; next++ {
			cluster.Apply(events[next])
		}
		if kept := events[from:to:to]; from == end {
			last := segments[len(segments)-1]
			last.Events = append(last.Events, kept...)
		} else {
			before := events[from-1]
			begin := &sessionpb.Keyframe{Seq: before.Seq, TimeMicros: before.TimeMicros, Config: keyframe.Config, Stores: cluster.CopyStores()}
			gap := &sessionpb.Gap{Events: uint64(from - end), Reason: "there are more events than the page can show"}
			segments = append(segments, &sessionpb.RecordingSegment{Keyframe: begin, Gap: gap, Events: kept})
		}
		end = to
	}
	return slices.DeleteFunc(segments, func(s *sessionpb.RecordingSegment) bool { return len(s.Events) == 0 })
}
