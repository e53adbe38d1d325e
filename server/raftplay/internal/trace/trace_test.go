package trace

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/files/recordingfile"
	"raftplay/internal/generate"
	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

var program = clitest.With(Command)

// writeRecording writes a recording to a file.
func writeRecording(t *testing.T, segments ...*sessionpb.RecordingSegment) string {
	t.Helper()
	var out bytes.Buffer
	if err := recordingfile.Write(&out, &sessionpb.Recording{
		Version: "0.1.0-test", Hello: &sessionpb.Hello{ProtocolVersion: sessionpb.ProtocolVersion}, Segments: segments,
	}); err != nil {
		t.Fatal(err)
	}
	name := filepath.Join(t.TempDir(), "seen.raftplay")
	if err := os.WriteFile(name, out.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	return name
}

// shortRecording returns a recording of a put that is replicated, applied and answered, and of a store that becomes
// unreachable.
func shortRecording(t *testing.T) []*sessionpb.RecordingSegment {
	t.Helper()
	put := &raftcmdpb.RaftCommandRequest{Header: &raftcmdpb.RequestHeader{RegionId: 1}, Requests: []*raftcmdpb.Request{{
		Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte("fruit"), Value: []byte{0xff, 0}}}}}}
	command, err := proto.Marshal(put)
	if err != nil {
		t.Fatal(err)
	}
	return []*sessionpb.RecordingSegment{{
		Keyframe: &sessionpb.Keyframe{TimeMicros: 10_000_000, Stores: []*sessionpb.StoreState{{Id: 1, Up: true}, {Id: 2, Up: true}}},
		Events: []*sessionpb.Event{
			{Seq: 1, TimeMicros: 11_000_000, StoreId: 1, Body: &sessionpb.Event_OperationStarted{OperationStarted: &sessionpb.OperationStarted{
				Operation: &sessionpb.Operation{Id: 5, ToStore: 1, Request: put}}}},
			{Seq: 2, TimeMicros: 12_000_000, StoreId: 1, Body: &sessionpb.Event_WriteStarted{WriteStarted: &sessionpb.WriteStarted{
				WriteId: 9, MustSync: true, Peers: []*sessionpb.PeerWrite{{RegionId: 1, Entries: []*sessionpb.LogEntry{{
					Index: 7, Term: 2, Type: sessionpb.EntryType_ENTRY_TYPE_COMMAND, Command: command, Digest: 0xab}}}}}}},
			{Seq: 3, TimeMicros: 12_000_100, StoreId: 1, Body: &sessionpb.Event_MessageSent{MessageSent: &sessionpb.MessageSent{
				Message: &sessionpb.Message{Id: 3, RegionId: 1, FromStore: 1, ToStore: 2, Type: sessionpb.MessageType_MESSAGE_TYPE_APPEND, EntryTerms: []uint64{2}}}}},
			{Seq: 4, TimeMicros: 12_000_200, StoreId: 1, Body: &sessionpb.Event_Synced{Synced: &sessionpb.Synced{WriteId: 9}}},
			{Seq: 5, TimeMicros: 13_000_000, StoreId: 2, Body: &sessionpb.Event_MessageDelivered{MessageDelivered: &sessionpb.MessageDelivered{Id: 3}}},
			{Seq: 6, TimeMicros: 13_500_000, StoreId: 1, Body: &sessionpb.Event_OperationEnded{OperationEnded: &sessionpb.OperationEnded{Id: 5}}},
			{Seq: 7, TimeMicros: 14_000_000, StoreId: 2, Body: &sessionpb.Event_RoleChanged{RoleChanged: &sessionpb.RoleChanged{
				RegionId: 2, Role: sessionpb.Role_ROLE_LEADER}}},
		},
	}, {
		Keyframe: &sessionpb.Keyframe{Seq: 7, TimeMicros: 15_000_000}, Gap: &sessionpb.Gap{Events: 8, Reason: "the \x1b[31mviewer\" did not keep up"},
		Events: []*sessionpb.Event{{Seq: 8, TimeMicros: 16_000_000, StoreId: 2, Body: &sessionpb.Event_StoreStateReported{
			StoreStateReported: &sessionpb.StoreStateReported{Store: &sessionpb.StoreState{Id: 2}, Reason: "it stopped"}}}},
	}}
}

func TestTracePrintsEventsAsLinesOfJSON(t *testing.T) {
	name := writeRecording(t, shortRecording(t)...)
	want := `{"seq":0,"time_micros":10000000,"store":0,"event":"keyframe","stores":[{"id":1,"up":true,"peers":0},{"id":2,"up":true,"peers":0}],"messages":0}
{"seq":1,"time_micros":11000000,"store":1,"event":"operation_started","operation":{"id":5,"to_store":1,"request":{"header":{"region_id":1},"requests":[{"put":{"key":"fruit","value":{"base64":"/wA="}}}]}}}
{"seq":2,"time_micros":12000000,"store":1,"event":"write_started","write_id":9,"must_sync":true,"peers":[{"region_id":1,"entries":[{"index":7,"term":2,"type":"command","command":{"header":{"region_id":1},"requests":[{"put":{"key":"fruit","value":{"base64":"/wA="}}}]},"digest":"00000000000000ab"}]}]}
{"seq":3,"time_micros":12000100,"store":1,"event":"message_sent","message":{"id":3,"region_id":1,"from_store":1,"to_store":2,"type":"append","entry_terms":[2]}}
{"seq":4,"time_micros":12000200,"store":1,"event":"synced","write_id":9}
{"seq":5,"time_micros":13000000,"store":2,"event":"message_delivered","id":3}
{"seq":6,"time_micros":13500000,"store":1,"event":"operation_ended","id":5}
{"seq":7,"time_micros":14000000,"store":2,"event":"role_changed","region_id":2,"role":"leader"}
{"seq":7,"time_micros":15000000,"store":0,"event":"keyframe","stores":[],"messages":0,"gap":{"events":8,"reason":"the \u001b[31mviewer\" did not keep up"}}
{"seq":8,"time_micros":16000000,"store":2,"event":"store_state_reported","state":{"id":2},"reason":"it stopped"}
`
	code, stdout, stderr := program.Run(t, "trace", name)
	if code != cli.ExitFine || stderr != "" || stdout != want {
		t.Errorf("code %d, stderr %q, printed\n%s\nwant\n%s", code, stderr, stdout, want)
	}
	content, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	p := &cli.Program{Stdin: bytes.NewReader(content), Stdout: &out, Stderr: &out, Site: clitest.OnePage}
	if code := program.Execute(t.Context(), p, []string{"trace", "-"}); code != cli.ExitFine || out.String() != want {
		t.Errorf("from standard input: code %d\n%s", code, out.String())
	}
}

func TestTraceFlagsSelectEvents(t *testing.T) {
	name := writeRecording(t, shortRecording(t)...)
	for args, want := range map[string][]uint64{
		"--from 2s --to 3s": {2, 3, 4, 5},
		"--from 3500ms":     {6, 7, 7, 8},
		"--to 1s":           {0, 1},
		"--region 1 --type synced,operation_ended,message_delivered,role_changed": {4, 5, 6},
		"--region 2 --from 1s":                      {7, 7, 8},
		"--region 1 --region 2 --type role_changed": {7},
		"--store 2 --from 1s":                       {3, 5, 7, 7, 8},
		"--type keyframe":                           {0, 7},
		"--type message_sent --store 3":             nil,
		"--type append":                             {3, 5},
		"--type append,role_changed --store 2":      {3, 5, 7},
		"--type heartbeat,vote":                     nil,
		"--region 1,2 --type append --from 3s":      {5},
		"--store S1,S2, --to 2s":                    {0, 1, 2},
		"--store 1 --store 2 --to 2s":               {0, 1, 2},
		"--from 6s":                                 {8},
	} {
		code, stdout, stderr := program.Run(t, append([]string{"trace", name}, strings.Fields(args)...)...)
		var got []uint64
		for line := range strings.Lines(stdout) {
			var e struct{ Seq uint64 }
			if err := json.Unmarshal([]byte(line), &e); err != nil {
				t.Errorf("%v: %s", err, line)
			}
			got = append(got, e.Seq)
		}
		if code != cli.ExitFine || stderr != "" || !slices.Equal(got, want) {
			t.Errorf("trace %s: code %d, stderr %q, events %v, want %v", args, code, stderr, got, want)
		}
	}
}

// collector keeps the events of a run.
type collector struct{ events []*sessionpb.Event }

func (c *collector) Event(e *sessionpb.Event) { c.events = append(c.events, e) }

func TestTracePrintsEveryEventOfABusyRun(t *testing.T) {
	c := &collector{}
	if _, err := sim.Play(generate.Regions.Run(3), c); err != nil {
		t.Fatal(err)
	}
	c.events = c.events[:min(len(c.events), 5_000)]
	code, stdout, stderr := program.Run(t, "trace", writeRecording(t, &sessionpb.RecordingSegment{Keyframe: &sessionpb.Keyframe{}, Events: c.events}))
	lines := strings.Split(strings.TrimSuffix(stdout, "\n"), "\n")
	if code != cli.ExitFine || stderr != "" || len(lines) != len(c.events)+1 {
		t.Fatalf("code %d, stderr %q, %d lines for %d events", code, stderr, len(lines), len(c.events))
	}
	body := (&sessionpb.Event{}).ProtoReflect().Descriptor().Oneofs().ByName("body")
	for i, line := range lines[1:] {
		var got struct {
			Seq   uint64
			Store uint64
			Event string
		}
		if err := json.Unmarshal([]byte(line), &got); err != nil {
			t.Fatalf("%v: %s", err, line)
		}
		if e := c.events[i]; got.Seq != e.Seq || got.Store != e.StoreId || got.Event != string(e.ProtoReflect().WhichOneof(body).Name()) {
			t.Errorf("event %v is traced as %s", e, line)
		}
	}
}

// exportedRun returns a run as the page exports it.
func exportedRun(t *testing.T, run *sessionpb.Run) string {
	t.Helper()
	text, err := protojson.Marshal(run)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestTraceSimulatesAnExportedRunAgain(t *testing.T) {
	run := generate.Busy.Run(1)
	c := &collector{}
	if _, err := sim.Play(run, c); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	p := &cli.Program{Stdin: strings.NewReader(exportedRun(t, run)), Stdout: &out, Stderr: &out, Site: clitest.OnePage}
	if code := program.Execute(t.Context(), p, []string{"trace", "-"}); code != cli.ExitFine || strings.Count(out.String(), "\n") != len(c.events) {
		t.Errorf("code %d, %d lines for %d events", code, strings.Count(out.String(), "\n"), len(c.events))
	}
}

func TestTraceOutputReplacesTheFileOnlyOnSuccess(t *testing.T) {
	recording, name := writeRecording(t, shortRecording(t)...), filepath.Join(t.TempDir(), "a.mmd")
	for _, c := range []struct {
		to   string
		code int
	}{{"6s", cli.ExitFine}, {"1ms", cli.ExitUsage}} {
		code, stdout, stderr := program.Run(t, "trace", recording, "--format", "mermaid", "--to", c.to, "--output", name)
		text, err := os.ReadFile(name)
		if code != c.code || stdout != "" || err != nil || !strings.HasPrefix(string(text), "sequenceDiagram\n") || !strings.Contains(string(text), "Client->>S1: put fruit") {
			t.Errorf("--to %s: code %d, stdout %q, stderr %q, error %v, file %q", c.to, code, stdout, stderr, err, text)
		}
	}
	if files, err := os.ReadDir(filepath.Dir(name)); err != nil || len(files) != 1 {
		t.Errorf("files %v, error %v", files, err)
	}
}

func TestTraceReportsInvalidInputInOneSentence(t *testing.T) {
	folder := t.TempDir()
	text := filepath.Join(folder, "text")
	if err := os.WriteFile(text, []byte("hello"), 0o600); err != nil {
		t.Fatal(err)
	}
	good := writeRecording(t, shortRecording(t)...)
	content, err := os.ReadFile(good)
	if err != nil {
		t.Fatal(err)
	}
	truncated, noRun, longRun := filepath.Join(folder, "truncated"), filepath.Join(folder, "no-run"), filepath.Join(folder, "run.json")
	manyClients, clients := filepath.Join(folder, "clients.json"), generate.Busy.Run(1)
	clients.Actions, clients.NowMicros = nil, 10_000_000
	clients.Config.Workloads = []*sessionpb.Workload{{
		Kind: sessionpb.WorkloadKind_WORKLOAD_KIND_REGISTERS, Clients: 20, Objects: 3, ThinkMicros: 1_000, TimeoutMicros: 1_000_000, AttemptsMax: 3}}
	for name, content := range map[string]string{
		truncated: string(content[:len(content)-20]), noRun: `{"seed": 7}`, longRun: exportedRun(t, generate.Busy.Run(1)), manyClients: exportedRun(t, clients),
	} {
		if err := os.WriteFile(name, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for args, want := range map[string]string{
		"":                                     "accepts 1 arg(s)",
		"a b":                                  "accepts 1 arg(s)",
		filepath.Join(folder, "none"):          "no such file",
		folder:                                 "is a directory",
		text:                                   "is neither a recording nor an exported run",
		truncated:                              "is a truncated gzip file",
		noRun:                                  "is not an exported run",
		longRun + " --format mermaid":          "it is full after 400 messages and notes, at ",
		manyClients + " --format porcupine":    "it shows up to 1000 operations, and these are",
		longRun + " --from 61s":                "--from 1m1s is after the end",
		longRun + " --format mermaid --to 1ms": "nothing that was selected can be shown",
		longRun + " --output " + folder:        "exists and is not a file",
		good + " --format pdf":                 `no format "pdf": use json, mermaid`,
		good + " --from x":                     "invalid argument",
		good + " --from -1s":                   "must not be negative",
		good + " --from 3s --to 2s":            "--to 2s is before --from 3s",
		good + " --region x":                   "one or more IDs",
		good + " --region 0":                   "one or more IDs",
		good + " --store 1,-1":                 "one or more IDs",
		good + " --store 1,x":                  "one or more IDs",
		good + " --to 2":                       "missing unit",
		good + " --from 6001ms":                "--from 6.001s is after the end of the recording, which is 6s long",
	} {
		code, stdout, stderr := program.Run(t, append([]string{"trace"}, strings.Fields(args)...)...)
		if code != cli.ExitUsage || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("trace %s: code %d, want %q in %q; stdout %q", args, code, want, stderr, stdout)
		}
		clitest.CheckOneSentence(t, args, stderr)
	}
	code, _, stderr := program.Run(t, "trace", good, "--type", "ticket")
	if code != cli.ExitUsage || !strings.Contains(stderr, `no type "ticket"`) || !strings.Contains(stderr, "role_changed") || !strings.Contains(stderr, "append_response") {
		t.Errorf("code %d: %s", code, stderr)
	}
}

func TestTraceReadsRecordingsOfEarlierVersions(t *testing.T) {
	recordings, err := filepath.Glob("../../testdata/version-*/recording.raftplay")
	if err != nil || len(recordings) == 0 {
		t.Fatalf("no recordings: %v", err)
	}
	for _, name := range recordings {
		code, stdout, stderr := program.Run(t, "trace", name)
		if code != cli.ExitFine || stderr != "" {
			t.Errorf("%s: code %d, %s", name, code, stderr)
		}
		for _, part := range []string{`{"put":{"key":"city","value":"Oslo"}}`, `"event":"role_changed"`, `"event":"applied"`, `"event":"region_changed"`} {
			if !strings.Contains(stdout, part) {
				t.Errorf("%s has no %s", name, part)
			}
		}
	}
}
