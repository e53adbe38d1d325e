package export_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/prototext"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/dynamicpb"

	"raftplay/internal/export"
	"raftplay/internal/generate"
)

// perfettoSchema is the part of Perfetto's schema that traces of clusters use.
const perfettoSchema = `
name: "trace.proto" package: "perfetto.protos" syntax: "proto2"
message_type { name: "Trace"
  field { name: "packet" number: 1 label: LABEL_REPEATED type: TYPE_MESSAGE type_name: "TracePacket" } }
message_type { name: "TracePacket"
  field { name: "timestamp" number: 8 label: LABEL_OPTIONAL type: TYPE_UINT64 }
  field { name: "trusted_packet_sequence_id" number: 10 label: LABEL_OPTIONAL type: TYPE_UINT32 }
  field { name: "track_event" number: 11 label: LABEL_OPTIONAL type: TYPE_MESSAGE type_name: "TrackEvent" }
  field { name: "track_descriptor" number: 60 label: LABEL_OPTIONAL type: TYPE_MESSAGE type_name: "TrackDescriptor" } }
message_type { name: "TrackDescriptor"
  field { name: "uuid" number: 1 label: LABEL_OPTIONAL type: TYPE_UINT64 }
  field { name: "name" number: 2 label: LABEL_OPTIONAL type: TYPE_STRING }
  field { name: "parent_uuid" number: 5 label: LABEL_OPTIONAL type: TYPE_UINT64 }
  field { name: "child_ordering" number: 11 label: LABEL_OPTIONAL type: TYPE_INT32 } }
message_type { name: "TrackEvent"
  field { name: "debug_annotations" number: 4 label: LABEL_REPEATED type: TYPE_MESSAGE type_name: "DebugAnnotation" }
  field { name: "type" number: 9 label: LABEL_OPTIONAL type: TYPE_INT32 }
  field { name: "track_uuid" number: 11 label: LABEL_OPTIONAL type: TYPE_UINT64 }
  field { name: "name" number: 23 label: LABEL_OPTIONAL type: TYPE_STRING }
  field { name: "flow_ids" number: 47 label: LABEL_REPEATED type: TYPE_FIXED64 }
  field { name: "terminating_flow_ids" number: 48 label: LABEL_REPEATED type: TYPE_FIXED64 } }
message_type { name: "DebugAnnotation"
  field { name: "string_value" number: 6 label: LABEL_OPTIONAL type: TYPE_STRING }
  field { name: "name" number: 10 label: LABEL_OPTIONAL type: TYPE_STRING } }`

// fields reads the fields of a message by name.
type fields struct{ protoreflect.Message }

func (f fields) get(name protoreflect.Name) protoreflect.Value {
	return f.Get(f.Descriptor().Fields().ByName(name))
}

func (f fields) message(name protoreflect.Name) fields { return fields{f.get(name).Message()} }

func (f fields) has(name protoreflect.Name) bool { return f.Has(f.Descriptor().Fields().ByName(name)) }

func decodePerfetto(t *testing.T, trace string) protoreflect.List {
	t.Helper()
	file := &descriptorpb.FileDescriptorProto{}
	if err := prototext.Unmarshal([]byte(perfettoSchema), file); err != nil {
		t.Fatal(err)
	}
	schema, err := protodesc.NewFile(file, &protoregistry.Files{})
	if err != nil {
		t.Fatal(err)
	}
	m := dynamicpb.NewMessage(schema.Messages().ByName("Trace"))
	if err := proto.Unmarshal([]byte(trace), m); err != nil {
		t.Fatal(err)
	}
	return fields{m}.get("packet").List()
}

// describePerfetto returns one line for each event, such as `1.615 S2 / disk: begin "write state" bytes=15`. It fails the test if the
// trace is not what Perfetto requires: events in order on tracks that were described before, slices that begin before they end, and
// flows that begin before they arrive.
func describePerfetto(t *testing.T, trace string) string {
	t.Helper()
	var text strings.Builder
	tracks, open, flows := map[uint64]string{}, map[uint64]int{}, map[uint64]bool{}
	last := uint64(0)
	packets := decodePerfetto(t, trace)
	for i := range packets.Len() {
		packet := fields{packets.Get(i).Message()}
		if len(packet.GetUnknown()) > 0 {
			t.Fatalf("packet %d has unknown fields", i)
		}
		if packet.has("track_descriptor") {
			track := packet.message("track_descriptor")
			name := track.get("name").String()
			if parent := track.get("parent_uuid").Uint(); parent != 0 {
				name = tracks[parent] + " / " + name
			}
			tracks[track.get("uuid").Uint()] = name
			continue
		}
		at, event := packet.get("timestamp").Uint(), packet.message("track_event")
		track := event.get("track_uuid").Uint()
		if at < last || tracks[track] == "" || packet.get("trusted_packet_sequence_id").Uint() == 0 {
			t.Fatalf("packet %d at %d after %d is not valid: %v", i, at, last, packet.Message)
		}
		last = at
		kind := map[int64]string{1: "begin", 2: "end", 3: "instant"}[event.get("type").Int()]
		switch kind {
		case "begin":
			open[track]++
		case "end":
			if open[track]--; open[track] < 0 {
				t.Fatalf("packet %d ends a slice on %s that has not begun", i, tracks[track])
			}
		}
		fmt.Fprintf(&text, "%d.%06d %s: %s", at/1e9, at%1e9/1000, tracks[track], kind)
		if event.has("name") {
			fmt.Fprintf(&text, " %q", event.get("name").String())
		}
		for _, field := range []protoreflect.Name{"flow_ids", "terminating_flow_ids"} {
			for i := range event.get(field).List().Len() {
				id := event.get(field).List().Get(i).Uint()
				if flows[id] == (field == "flow_ids") {
					t.Fatalf("packet %d has the flow %d in %s", i, id, field)
				}
				flows[id] = true
				fmt.Fprintf(&text, " flow %d", id)
			}
		}
		for i := range event.get("debug_annotations").List().Len() {
			note := fields{event.get("debug_annotations").List().Get(i).Message()}
			fmt.Fprintf(&text, " %s=%q", note.get("name").String(), note.get("string_value").String())
		}
		text.WriteByte('\n')
	}
	return text.String()
}

func TestPerfettoTracesOfRandomRunsAreValid(t *testing.T) {
	for name, s := range map[string]export.Selection{
		"everything": {}, "a part": {FromMicros: 5_000_000, ToMicros: 20_000_000}, "one store": {Stores: []uint64{2}}, "one type": {Types: []string{"append"}},
	} {
		for _, run := range []string{"busy", "regions"} {
			if testing.Short() && run == "regions" && name != "everything" {
				continue
			}
			r := generate.Busy.Run(2)
			if run == "regions" {
				r = generate.Regions.Run(2)
			}
			trace, err := exportRun(t, r, "perfetto", s)
			if err != nil {
				t.Fatal(err)
			}
			text := describePerfetto(t, trace)
			if !strings.Contains(text, ": begin \"leader, term") || strings.Count(text, "flow") < 100 {
				t.Errorf("%s of %s: no leader or no messages in %d lines", name, run, strings.Count(text, "\n"))
			}
		}
	}
}
