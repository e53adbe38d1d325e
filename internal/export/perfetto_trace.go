package export

import "google.golang.org/protobuf/encoding/protowire"

// perfettoTrace encodes a trace for Perfetto: packets that describe tracks, or events on them. The numbers below are those of
// Perfetto's schema, https://github.com/google/perfetto/tree/main/protos/perfetto/trace. The whole schema would be much larger.
type perfettoTrace struct {
	write func([]byte)
	// tracks has one track for each key, and free has further ones on which no slice is open. Perfetto shows all tracks with the same
	// key as one, so that slices can overlap.
	tracks map[trackKey]uint64
	free   map[trackKey][]uint64
	uuid   uint64 // of the newest track
}

// trackKey identifies a track by its name and the track above it, which is 0 for tracks at the top.
type trackKey struct {
	parent uint64
	name   string
}

// annotation is shown with the slice that is selected.
type annotation struct{ name, value string }

const (
	fieldPacket = 1 // of the trace

	// Of a packet.
	fieldTimestamp  = 8 // in nanoseconds
	fieldSequenceID = 10
	fieldEvent      = 11
	fieldTrack      = 60

	// Of a track.
	fieldTrackUUID     = 1
	fieldTrackName     = 2
	fieldTrackParent   = 5
	fieldChildOrdering = 11

	// Of an event.
	fieldAnnotation = 4
	fieldType       = 9
	fieldEventTrack = 11
	fieldEventName  = 23
	fieldFlow       = 47
	fieldFlowEnd    = 48

	// Of an annotation.
	fieldAnnotationText = 6
	fieldAnnotationName = 10

	orderByName = 1 // for the tracks below a track

	typeSliceBegin = 1
	typeSliceEnd   = 2
	typeInstant    = 3

	sequenceID = 1
)

func newPerfettoTrace(write func([]byte)) *perfettoTrace {
	return &perfettoTrace{write: write, tracks: map[trackKey]uint64{}, free: map[trackKey][]uint64{}}
}

// track returns a track for slices that do not overlap.
func (t *perfettoTrace) track(key trackKey) uint64 {
	if t.tracks[key] == 0 {
		t.tracks[key] = t.newTrack(key)
	}
	return t.tracks[key]
}

// acquire returns a track for one slice. After its end, release makes it available to others.
func (t *perfettoTrace) acquire(key trackKey) uint64 {
	free := t.free[key]
	if len(free) == 0 {
		return t.newTrack(key)
	}
	t.free[key] = free[:len(free)-1]
	return free[len(free)-1]
}

func (t *perfettoTrace) release(key trackKey, track uint64) { t.free[key] = append(t.free[key], track) }

func (t *perfettoTrace) newTrack(key trackKey) uint64 {
	t.uuid++
	track := appendVarint(nil, fieldTrackUUID, t.uuid)
	track = appendString(track, fieldTrackName, key.name)
	if key.parent != 0 {
		track = appendVarint(track, fieldTrackParent, key.parent)
	}
	track = appendVarint(track, fieldChildOrdering, orderByName)
	t.packet(appendMessage(nil, fieldTrack, track))
	return t.uuid
}

// begin begins a slice. If flow is not 0, an arrow leads from it to the instant with the same flow.
func (t *perfettoTrace) begin(micros int64, track uint64, name string, flow uint64, notes ...annotation) {
	event := appendString(appendVarint(nil, fieldType, typeSliceBegin), fieldEventName, name)
	if flow != 0 {
		event = protowire.AppendFixed64(protowire.AppendTag(event, fieldFlow, protowire.Fixed64Type), flow)
	}
	t.event(micros, track, event, notes)
}

// end ends the slice that began last on a track.
func (t *perfettoTrace) end(micros int64, track uint64, notes ...annotation) {
	t.event(micros, track, appendVarint(nil, fieldType, typeSliceEnd), notes)
}

func (t *perfettoTrace) instant(micros int64, track uint64, name string, flow uint64, notes ...annotation) {
	event := appendString(appendVarint(nil, fieldType, typeInstant), fieldEventName, name)
	if flow != 0 {
		event = protowire.AppendFixed64(protowire.AppendTag(event, fieldFlowEnd, protowire.Fixed64Type), flow)
	}
	t.event(micros, track, event, notes)
}

func (t *perfettoTrace) event(micros int64, track uint64, event []byte, notes []annotation) {
	event = appendVarint(event, fieldEventTrack, track)
	for _, note := range notes {
		if note.value != "" {
			event = appendMessage(event, fieldAnnotation, appendString(appendString(nil, fieldAnnotationName, note.name), fieldAnnotationText, note.value))
		}
	}
	packet := appendVarint(nil, fieldTimestamp, uint64(micros)*1000)
	packet = appendVarint(packet, fieldSequenceID, sequenceID)
	t.packet(appendMessage(packet, fieldEvent, event))
}

func (t *perfettoTrace) packet(packet []byte) { t.write(appendMessage(nil, fieldPacket, packet)) }

func appendVarint(b []byte, field protowire.Number, v uint64) []byte {
	return protowire.AppendVarint(protowire.AppendTag(b, field, protowire.VarintType), v)
}

func appendString(b []byte, field protowire.Number, v string) []byte {
	return protowire.AppendString(protowire.AppendTag(b, field, protowire.BytesType), v)
}

func appendMessage(b []byte, field protowire.Number, v []byte) []byte {
	return protowire.AppendBytes(protowire.AppendTag(b, field, protowire.BytesType), v)
}
