package export

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	sessionpb "raftplay/core/pb/sessionpb/v1"
)

// keyframeType is the event type of the line at the beginning of each segment of a recording.
const keyframeType = "keyframe"

// Selection says what to export. Its zero value selects everything.
type Selection struct {
	// FromMicros and ToMicros count from the beginning of the recording or run. ToMicros is 0 for the end.
	FromMicros, ToMicros int64
	// Stores and Regions select the events that concern one of them.
	Stores, Regions []uint64
	// Types are types of events, such as role_changed, and types of messages, such as append, which select everything that
	// happens to these messages.
	Types []string
}

func (s *Selection) check() error {
	events, messages := eventTypes(), messageTypes()
	for _, t := range s.Types {
		if !slices.Contains(events, t) && !slices.Contains(messages, t) {
			return fmt.Errorf("there is no type %q: the types of events are %s; those of messages are %s",
				t, strings.Join(events, ", "), strings.Join(messages, ", "))
		}
	}
	return nil
}

// selects reports whether an event concerns one of the stores and one of the regions, and has one of the types.
func (s *Selection) selects(o *observed) bool {
	return s.selectsType(eventType(o.Event), o.message.GetType()) &&
		(len(s.Stores) == 0 || o.concernsAnyStore(s.Stores)) && (len(s.Regions) == 0 || o.concernsAnyRegion(s.Regions))
}

func (s *Selection) selectsType(event string, message sessionpb.MessageType) bool {
	if len(s.Types) == 0 || slices.Contains(s.Types, event) {
		return true
	}
	value := message.Descriptor().Values().ByNumber(message.Number())
	return message != 0 && value != nil && slices.Contains(s.Types, enumName(value))
}

// eventBody returns the oneof that holds an event's type.
func eventBody() protoreflect.OneofDescriptor {
	return (&sessionpb.Event{}).ProtoReflect().Descriptor().Oneofs().ByName("body")
}

// eventTypes returns the names of all event types in the order of the schema.
func eventTypes() []string {
	types := []string{keyframeType}
	fields := eventBody().Fields()
	for i := range fields.Len() {
		types = append(types, string(fields.Get(i).Name()))
	}
	return types
}

// messageTypes returns the names of all message types.
func messageTypes() []string {
	values := sessionpb.MessageType(0).Descriptor().Values()
	var types []string
	for i := 1; i < values.Len(); i++ { // skips UNSPECIFIED
		types = append(types, enumName(values.Get(i)))
	}
	return types
}

// eventType returns the name of an event's type, or "" if this version does not know it.
func eventType(e *sessionpb.Event) string {
	field := e.ProtoReflect().WhichOneof(eventBody())
	if field == nil {
		return ""
	}
	return string(field.Name())
}

// enumName returns the name of an enum value in lower case, without the prefix that all values of the type share.
func enumName(value protoreflect.EnumValueDescriptor) string {
	// The prefix is the name of the first value without UNSPECIFIED.
	first := value.Parent().(protoreflect.EnumDescriptor).Values().Get(0)
	prefix := strings.TrimSuffix(string(first.Name()), "UNSPECIFIED")
	return strings.ToLower(strings.TrimPrefix(string(value.Name()), prefix))
}

// observed is an event with what it refers to.
type observed struct {
	*sessionpb.Event
	moment
	selected bool
	// message, operation and write are nil if the event is about none, or if this began before the first event.
	message   *sessionpb.Message
	operation *sessionpb.Operation
	write     *sessionpb.WriteStarted
}

func (o *observed) concernsAnyStore(stores []uint64) bool {
	return slices.Contains(stores, o.GetStoreId()) ||
		o.message != nil && (slices.Contains(stores, o.message.GetFromStore()) || slices.Contains(stores, o.message.GetToStore())) ||
		o.operation != nil && slices.Contains(stores, o.operation.GetToStore())
}

// concernsAnyRegion also accepts events that concern a whole store, and so every region.
func (o *observed) concernsAnyRegion(regions []uint64) bool {
	var of []uint64
	switch {
	case o.message != nil:
		of = []uint64{o.message.GetRegionId()}
	case o.operation != nil:
		of = regionsIn(o.operation.ProtoReflect(), nil)
	case o.write != nil:
		of = regionsIn(o.write.ProtoReflect(), nil)
	default:
		switch o.GetBody().(type) {
		case *sessionpb.Event_MessageDelivered, *sessionpb.Event_MessageLost, *sessionpb.Event_OperationEnded, *sessionpb.Event_Synced:
			return false // It began before the first event, so its region is not known.
		}
		if of = regionsIn(o.ProtoReflect(), nil); len(of) == 0 {
			return true
		}
	}
	return slices.ContainsFunc(regions, func(id uint64) bool { return slices.Contains(of, id) })
}

// regionsIn collects the IDs of all regions in a message, including nested messages.
func regionsIn(m protoreflect.Message, found []uint64) []uint64 {
	name := m.Descriptor().FullName()
	m.Range(func(field protoreflect.FieldDescriptor, v protoreflect.Value) bool {
		switch {
		case field.Name() == "region_id", field.Name() == "id" && name == "metapb.v1.Region":
			found = append(found, v.Uint())
		case field.IsList() && field.Message() != nil:
			for i := range v.List().Len() {
				found = regionsIn(v.List().Get(i).Message(), found)
			}
		case field.Message() != nil && !field.IsMap():
			found = regionsIn(v.Message(), found)
		}
		return true
	})
	return found
}

// references holds the messages, operations and writes in progress, because later events refer to them only by ID.
type references struct {
	messages   map[uint64]*sessionpb.Message
	operations map[uint64]*sessionpb.Operation
	writes     map[uint64]*sessionpb.WriteStarted
}

func newReferences() *references {
	return &references{
		messages: map[uint64]*sessionpb.Message{}, operations: map[uint64]*sessionpb.Operation{}, writes: map[uint64]*sessionpb.WriteStarted{},
	}
}

// addKeyframe adds what is in progress at the beginning of a segment.
func (r *references) addKeyframe(k *sessionpb.Keyframe) {
	for _, m := range k.GetMessages() {
		r.messages[m.GetId()] = m
	}
	for _, op := range k.GetOperations() {
		if op.GetResponse() == nil {
			r.operations[op.GetId()] = op
		}
	}
	for _, s := range k.GetStores() {
		for _, w := range s.GetWrites() {
			r.writes[w.GetWriteId()] = w
		}
	}
}

// resolve finds what an event refers to, and forgets what has ended.
func (r *references) resolve(e *sessionpb.Event) *observed {
	o := &observed{Event: e}
	switch b := e.GetBody().(type) {
	case *sessionpb.Event_MessageSent:
		o.message = b.MessageSent.GetMessage()
		r.messages[o.message.GetId()] = o.message
	case *sessionpb.Event_MessageDelivered:
		o.message = take(r.messages, b.MessageDelivered.GetId())
	case *sessionpb.Event_MessageLost:
		o.message = take(r.messages, b.MessageLost.GetId())
	case *sessionpb.Event_MessageHeld:
		o.message = r.messages[b.MessageHeld.GetId()]
	case *sessionpb.Event_MessageRescheduled:
		o.message = r.messages[b.MessageRescheduled.GetId()]
	case *sessionpb.Event_OperationStarted:
		o.operation = b.OperationStarted.GetOperation()
		r.operations[o.operation.GetId()] = o.operation
	case *sessionpb.Event_OperationSent:
		o.operation = r.operations[b.OperationSent.GetId()]
	case *sessionpb.Event_OperationEnded:
		o.operation = take(r.operations, b.OperationEnded.GetId())
	case *sessionpb.Event_WriteStarted:
		o.write = b.WriteStarted
		r.writes[o.write.GetWriteId()] = o.write
	case *sessionpb.Event_Written:
		if o.write = r.writes[b.Written.GetWriteId()]; !o.write.GetMustSync() {
			delete(r.writes, b.Written.GetWriteId())
		}
	case *sessionpb.Event_Synced:
		o.write = take(r.writes, b.Synced.GetWriteId())
	}
	return o
}

func take[V any](from map[uint64]V, id uint64) V {
	v := from[id]
	delete(from, id)
	return v
}
