// Package recordingfile reads and writes recordings as files, for live clusters and for tests of other Rafts.
package recordingfile

import (
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"io"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/input"
)

// A keyframe holds at most what a gateway shows by default.
const (
	// StoresMax bounds the stores of a recording.
	StoresMax = 64
	// InFlightMax bounds the messages whose arrival is not known yet.
	InFlightMax = 20_000
	// OperationsMax bounds the commands whose result is not known yet.
	OperationsMax = 10_000
	// OperationsEndedMax bounds the commands that have finished.
	OperationsEndedMax = 100
)

const (
	// recordingBytesMax bounds the uncompressed size of a recording. It is the same for the page.
	recordingBytesMax = 128 << 20
	// recordingValuesMax bounds the messages and repeated values in a recording, because an empty one takes two bytes in the file and
	// a hundred in memory.
	recordingValuesMax = 2_000_000
	// A long recording of a busy cluster exceeds both limits, because each keyframe has all operations in progress. So a recording may have
	// recordingLargeTimes as much, unless it is packed more tightly than real events can be, or has fewer bytes for each value.
	recordingLargeTimes    = 4
	recordingPackingMax    = 300
	recordingValueBytesMin = 16
	// recordingEventsMax bounds the events of a recording. The state of a store at the beginning of a segment counts as one. The page
	// saves at most 90,000. Both limits are the same for the page, as is that for the replicas in one state.
	recordingEventsMax   = 250_000
	recordingReplicasMax = 100_000
)

// ErrNoRecording is wrapped by the errors of Read for input that is not a valid recording.
var ErrNoRecording = errors.New("not a recording")

// Write writes a recording as a file: a gzipped sessionpb.Recording.
func Write(out io.Writer, r *sessionpb.Recording) error {
	encoded, err := proto.MarshalOptions{Deterministic: true}.Marshal(r)
	if err != nil {
		return fmt.Errorf("encode the recording: %w", err)
	}
	if len(encoded) > recordingBytesMax {
		return fmt.Errorf("the recording has %d bytes uncompressed, more than the maximum of %d MiB", len(encoded), recordingBytesMax>>20)
	}
	packed := gzip.NewWriter(out)
	_, err = packed.Write(encoded)
	if err = cmp.Or(err, packed.Close()); err != nil {
		return fmt.Errorf("cannot write the recording: %w", err)
	}
	return nil
}

// Read reads a file written by Write or by the page, also after it was unpacked or packed again. It checks what
// readers rely on: each segment has a keyframe and consecutive events.
func Read(in io.Reader) (*sessionpb.Recording, error) {
	return read(in, recordingBytesMax)
}

func read(in io.Reader, bytesMax int) (*sessionpb.Recording, error) {
	content, err := input.Unpack(in)
	if err != nil {
		return nil, unreadable(err)
	}
	if content.Kind() != input.Recording {
		return nil, unreadable(content.Explain(cmp.Or(content.Misplaced(input.Recording), input.Problemf(input.ErrOtherKind, "contains something else"))))
	}
	encoded, err := input.ReadAllWithin(content, func() int64 {
		plausible := recordingPackingMax * content.FileBytes() >> 20 << 20 // in whole MiB
		return min(max(plausible, int64(bytesMax)), recordingLargeTimes*int64(bytesMax))
	})
	if err != nil {
		return nil, unreadable(err)
	}
	r := &sessionpb.Recording{}
	valuesMax := min(max(len(encoded)/recordingValueBytesMin, recordingValuesMax), recordingLargeTimes*recordingValuesMax)
	if countValues(encoded, r.ProtoReflect().Descriptor(), valuesMax, 0) > valuesMax {
		return nil, fmt.Errorf("%w: it has more than %d values", ErrNoRecording, valuesMax)
	}
	if err := proto.Unmarshal(encoded, r); err != nil {
		return nil, fmt.Errorf("%w: it is damaged or truncated", ErrNoRecording)
	}
	if err := checkRecording(r); err != nil {
		return nil, err
	}
	return r, nil
}

// unreadable distinguishes invalid file contents from a failure to read the file.
func unreadable(err error) error {
	if errors.As(err, new(*input.Problem)) {
		return fmt.Errorf("%w: %w", ErrNoRecording, err)
	}
	return fmt.Errorf("cannot read the recording: %w", err)
}

func checkRecording(r *sessionpb.Recording) error {
	switch v := r.GetHello().GetProtocolVersion(); {
	case r.GetHello() == nil:
		return fmt.Errorf("%w: it has no hello", ErrNoRecording)
	case v > sessionpb.ProtocolVersion:
		return fmt.Errorf("the recording was made by a newer raftplay (%q, protocol %d): this one reads protocol %d",
			r.GetVersion(), v, sessionpb.ProtocolVersion)
	}
	events, stores := 0, map[uint64]struct{}{0: {}} // 0 stands for none
	for i, s := range r.GetSegments() {
		if s.GetKeyframe() == nil {
			return fmt.Errorf("%w: segment %d has no keyframe", ErrNoRecording, i+1)
		}
		if err := checkCounts(s, stores); err != nil {
			return fmt.Errorf("%w: segment %d has %w", ErrNoRecording, i+1, err)
		}
		if events += len(s.GetKeyframe().GetStores()) + len(s.GetEvents()); events > recordingEventsMax {
			return fmt.Errorf("%w: it has more than %d events", ErrNoRecording, recordingEventsMax)
		}
		seq := s.GetKeyframe().GetSeq()
		for _, e := range s.GetEvents() {
			if seq++; e.GetSeq() != seq {
				return fmt.Errorf("%w: in segment %d event %d follows event %d", ErrNoRecording, i+1, e.GetSeq(), seq-1)
			}
		}
	}
	return nil
}

// checkCounts returns an error if a segment has more of something than a gateway shows. It adds the segment's stores to stores.
func checkCounts(s *sessionpb.RecordingSegment, stores map[uint64]struct{}) error {
	replicas := 0
	for _, store := range s.GetKeyframe().GetStores() {
		stores[store.GetId()] = struct{}{}
		replicas += len(store.GetPeers())
	}
	for _, e := range s.GetEvents() {
		stores[e.GetStoreId()] = struct{}{}
	}
	for _, c := range []struct {
		name   string
		n, max int
	}{
		{"stores", max(len(stores)-1, len(s.GetKeyframe().GetStores())), StoresMax},
		{"replicas", replicas, recordingReplicasMax},
		{"messages in flight", len(s.GetKeyframe().GetMessages()), InFlightMax},
		{"operations", len(s.GetKeyframe().GetOperations()), OperationsMax + OperationsEndedMax},
	} {
		if c.n > c.max {
			return fmt.Errorf("more than %d %s", c.max, c.name)
		}
	}
	return nil
}

// nestingMax is how deep messages may be nested in a recording.
const nestingMax = 100

// HasMoreValues reports whether an encoded message of this type has more than most messages and repeated values, without decoding it.
func HasMoreValues(encoded []byte, message proto.Message, most int) bool {
	return countValues(encoded, message.ProtoReflect().Descriptor(), most, 0) > most
}

// countValues returns how many messages and repeated values an encoded message contains, without decoding it. It stops when there are
// more than most, or at the first invalid byte, which decoding will report. Messages that are nested too deeply count as too many.
func countValues(encoded []byte, message protoreflect.MessageDescriptor, most, depth int) (values int) {
	if depth > nestingMax {
		return most + 1
	}
	for len(encoded) > 0 && values <= most {
		number, wire, n := protowire.ConsumeTag(encoded)
		if n < 0 {
			return values
		}
		encoded = encoded[n:]
		if n = protowire.ConsumeFieldValue(number, wire, encoded); n < 0 {
			return values
		}
		value := encoded[:n]
		encoded = encoded[n:]
		field := message.Fields().ByNumber(number)
		switch {
		case field == nil:
			values++
		case field.Message() != nil && wire == protowire.BytesType:
			content, _ := protowire.ConsumeBytes(value)
			values += 1 + countValues(content, field.Message(), most-values, depth+1)
		case field.IsPacked() && wire == protowire.BytesType:
			for _, b := range value {
				if b < 0x80 { // the last byte of a varint
					values++
				}
			}
		case field.IsList():
			values++
		}
	}
	return values
}
