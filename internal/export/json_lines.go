package export

import (
	"encoding/base64"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	etcdpb "raftplay/core/pb/etcdpb/v1"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/text/usertext"
)

// jsonLines writes one JSON object per line. Its fields are in the order of the schema and there is no white space, so that equal
// recordings give equal lines; protojson does not guarantee that. Unset fields are omitted.
type jsonLines struct {
	x    *Exporter
	line []byte
}

func newJSONLines(x *Exporter) writer { return &jsonLines{x: x} }

func (j *jsonLines) begin(b *beginning) {
	if b.keyframe != nil && j.x.selection.selectsType(keyframeType, 0) {
		j.write(j.x.appendKeyframe(j.line[:0], b.keyframe, b.gap))
	}
}

func (j *jsonLines) event(e *observed) {
	if e.selected {
		j.write(j.x.appendEvent(j.line[:0], e.Event))
	}
}

func (j *jsonLines) end() {}

func (j *jsonLines) write(object []byte) {
	j.line = append(object, '\n')
	j.x.write(j.line)
}

func (x *Exporter) appendHead(b []byte, seq uint64, micros int64, storeID uint64, event string) []byte {
	b = fmt.Appendf(b, `{"seq":%d,"time_micros":%d,"store":%d`, seq, micros, storeID)
	return fmt.Appendf(x.appendName(b, "store", storeID), `,"event":%q`, event)
}

// appendName appends the name of a store after a field with its ID, if it has one.
func (x *Exporter) appendName(b []byte, field string, storeID uint64) []byte {
	if name := x.given[storeID]; name != "" {
		b = append(append(append(b, `,"`...), strings.TrimSuffix(field, "_id")...), `_name":`...)
		b = appendText(b, name)
	}
	return b
}

// appendEvent appends an event with the fields of its body.
func (x *Exporter) appendEvent(b []byte, e *sessionpb.Event) []byte {
	b = x.appendHead(b, e.GetSeq(), e.GetTimeMicros(), e.GetStoreId(), eventType(e))
	if field := e.ProtoReflect().WhichOneof(eventBody()); field != nil {
		b = x.appendFields(b, e.ProtoReflect().Get(field).Message(), true)
	}
	if e.GetDescription() != "" {
		b = appendText(append(b, `,"description":`...), e.GetDescription())
	}
	if e.GetMethod() != "" {
		b = appendText(append(b, `,"method":`...), e.GetMethod())
	}
	if e.GetText() != "" {
		b = appendText(append(b, `,"text":`...), e.GetText())
	}
	return append(b, '}')
}

// appendKeyframe appends a summary of the keyframe at the beginning of a segment.
func (x *Exporter) appendKeyframe(b []byte, k *sessionpb.Keyframe, gap *sessionpb.Gap) []byte {
	b = x.appendHead(b, k.GetSeq(), k.GetTimeMicros(), 0, keyframeType)
	b = append(b, `,"stores":[`...)
	for i, s := range k.GetStores() {
		if i > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(x.appendName(fmt.Appendf(b, `{"id":%d`, s.GetId()), "store", s.GetId()), `,"up":%t,"peers":%d}`, s.GetUp(), len(s.GetPeers()))
	}
	b = fmt.Appendf(b, `],"messages":%d`, len(k.GetMessages()))
	if gap != nil {
		b = append(b, `,"gap":{`...)
		b = fmt.Appendf(b, `"events":%d,"reason":`, gap.GetEvents())
		b = append(appendText(b, gap.GetReason()), '}')
	}
	return append(b, '}')
}

// appendFields appends the fields of a message, with a comma before the first one if comma is set.
func (x *Exporter) appendFields(b []byte, m protoreflect.Message, comma bool) []byte {
	fields := m.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		if !m.Has(field) {
			continue
		}
		if comma {
			b = append(b, ',')
		}
		comma = true
		name := string(field.Name())
		if name == "store" { // "store" is the ID of the event's store.
			name = "state"
		}
		b = append(append(append(b, '"'), name...), `":`...)
		value := m.Get(field)
		if field.Kind() == protoreflect.BytesKind && name == "value" && isCut(m, value.Bytes()) {
			value = protoreflect.ValueOfBytes(raftcmdpb.WholeCharacters(value.Bytes()))
		}
		b = x.appendField(b, field, value)
		if name == "store_id" || name == "from_store" || name == "to_store" {
			b = x.appendName(b, name, m.Get(field).Uint())
		}
	}
	return b
}

// isCut reports whether a message has only the beginning of its value.
func isCut(m protoreflect.Message, value []byte) bool {
	size := m.Descriptor().Fields().ByName("value_size_bytes")
	return size != nil && m.Get(size).Uint() > uint64(len(value))
}

func (x *Exporter) appendField(b []byte, field protoreflect.FieldDescriptor, v protoreflect.Value) []byte {
	if !field.IsList() {
		return x.appendValue(b, field, v)
	}
	b = append(b, '[')
	for i := range v.List().Len() {
		if i > 0 {
			b = append(b, ',')
		}
		b = x.appendValue(b, field, v.List().Get(i))
	}
	return append(b, ']')
}

func (x *Exporter) appendValue(b []byte, field protoreflect.FieldDescriptor, v protoreflect.Value) []byte {
	switch field.Kind() {
	case protoreflect.MessageKind:
		return append(x.appendFields(append(b, '{'), v.Message(), false), '}')
	case protoreflect.BytesKind:
		return x.appendBytes(b, field, v.Bytes())
	case protoreflect.StringKind:
		return appendText(b, v.String())
	case protoreflect.EnumKind:
		return appendEnum(b, field.Enum(), v.Enum())
	case protoreflect.BoolKind:
		return strconv.AppendBool(b, v.Bool())
	case protoreflect.Fixed64Kind: // a digest, which is not used as a number
		return fmt.Appendf(b, `"%016x"`, v.Uint())
	}
	return append(b, v.String()...) // All numbers in the schema are integers.
}

// appendBytes appends text as a string, an encoded message as its content, and other data in base64.
func (x *Exporter) appendBytes(b []byte, field protoreflect.FieldDescriptor, v []byte) []byte {
	var encoded proto.Message
	switch field.FullName() {
	case "sessionpb.v1.LogEntry.command":
		encoded = &raftcmdpb.RaftCommandRequest{}
	case "sessionpb.v1.FoundInLog.leader_change":
		encoded = &etcdpb.LeaderChange{}
	}
	if encoded != nil && proto.Unmarshal(v, encoded) == nil {
		return append(x.appendFields(append(b, '{'), encoded.ProtoReflect(), false), '}')
	}
	if printable(v) {
		return appendText(b, string(v))
	}
	b = append(b, `{"base64":"`...)
	return append(base64.StdEncoding.AppendEncode(b, v), `"}`...)
}

func printable(v []byte) bool {
	return utf8.Valid(v) && strings.IndexFunc(string(v), func(r rune) bool { return !usertext.IsVisible(r) && r != '\n' && r != '\t' }) < 0
}

// appendText appends a JSON string. Unprintable characters are escaped, in particular control sequences of terminals.
func appendText(b []byte, text string) []byte {
	start := len(b)
	b = append(b, '"')
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			b = append(b, '\\', byte(r))
		case r == '\n':
			b = append(b, '\\', 'n')
		case r == '\t':
			b = append(b, '\\', 't')
		case r < ' ':
			b = fmt.Appendf(b, `\u%04x`, r)
		default:
			b = utf8.AppendRune(b, r)
		}
	}
	b = append(b, '"')
	return append(b[:start], usertext.JSON(b[start:])...)
}

// appendEnum appends the name of an enum value, or the number of an unknown one.
func appendEnum(b []byte, of protoreflect.EnumDescriptor, n protoreflect.EnumNumber) []byte {
	value := of.Values().ByNumber(n)
	if value == nil {
		return strconv.AppendInt(b, int64(n), 10)
	}
	return appendText(b, enumName(value))
}
