package export_test

import (
	"bytes"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/check"
	raftcmdpb "raftplay/core/pb/raftcmdpb/v1"
	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/core/sim"
	"raftplay/internal/export"
)

var update = flag.Bool("update", false, "write the golden files")

func command(requests ...*raftcmdpb.Request) *raftcmdpb.RaftCommandRequest {
	return &raftcmdpb.RaftCommandRequest{Requests: requests}
}

func put(key, value string) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Put{Put: &raftcmdpb.PutRequest{Key: []byte(key), Value: []byte(value)}}}
}

func get(key string) *raftcmdpb.Request {
	return &raftcmdpb.Request{Request: &raftcmdpb.Request_Get{Get: &raftcmdpb.GetRequest{Key: []byte(key)}}}
}

// at returns an action at a time in milliseconds.
func at(millis int64, action any) *sessionpb.Action {
	a := &sessionpb.Action{AtMicros: millis * 1000, ByTime: true}
	switch action := action.(type) {
	case *raftcmdpb.RaftCommandRequest:
		a.Action = &sessionpb.Action_Propose{Propose: &sessionpb.Propose{Request: action, Retry: true}}
	case *sessionpb.Propose:
		a.Action = &sessionpb.Action_Propose{Propose: action}
	case *sessionpb.CrashStore:
		a.Action = &sessionpb.Action_CrashStore{CrashStore: action}
	case *sessionpb.RestartStore:
		a.Action = &sessionpb.Action_RestartStore{RestartStore: action}
	case *sessionpb.Partition:
		a.Action = &sessionpb.Action_Partition{Partition: action}
	default:
		panic("this test has no such action")
	}
	return a
}

// failover is a run in which S2 leads, acknowledges a write and crashes while it replicates another one, whose outcome remains
// unknown. S3 takes over, and S2 comes back.
func failover() *sessionpb.Run {
	config := sim.DefaultConfig()
	config.Seed, config.Stores, config.ClientTimeoutMicros = 7, 3, 1_000_000
	return &sessionpb.Run{Config: config, NowMicros: 6_200_000, ByTime: true, Actions: []*sessionpb.Action{
		at(2_500, command(put("city", "Kyoto"))),
		at(3_000, &sessionpb.Propose{StoreId: 2, Request: command(put("city", "Oslo"))}),
		at(3_010, &sessionpb.CrashStore{StoreId: 2}),
		at(3_100, command(get("city"))),
		at(6_000, &sessionpb.RestartStore{StoreId: 2}),
	}}
}

// exportRun returns what an exporter writes about a run.
func exportRun(t *testing.T, run *sessionpb.Run, format string, s export.Selection) (string, error) {
	t.Helper()
	var out bytes.Buffer
	x, err := export.New(format, s, &out)
	if err != nil {
		t.Fatal(err)
	}
	var w *sim.World
	checks := check.New(func(v *sessionpb.Violation) { w.Report(v) })
	p, err := sim.NewPlayer(run, checks, x)
	if err != nil {
		t.Fatal(err)
	}
	for w = p.World; !x.Done(); {
		if more, err := p.Next(); err != nil {
			t.Fatal(err)
		} else if !more {
			break
		}
	}
	err = x.Close()
	return out.String(), err
}

// checkGolden compares text with a file in testdata. go test ./internal/export -update writes it.
func checkGolden(t *testing.T, name, got string) {
	t.Helper()
	file := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if got != string(want) {
		gotLines, wantLines := strings.Split(got, "\n"), strings.Split(string(want), "\n")
		for i := range min(len(gotLines), len(wantLines)) {
			if gotLines[i] != wantLines[i] {
				t.Fatalf("%s:%d:\ngot  %s\nwant %s", file, i+1, gotLines[i], wantLines[i])
			}
		}
		t.Fatalf("%s has %d lines, and the export %d", file, len(wantLines), len(gotLines))
	}
}

func TestExportsOfAFailover(t *testing.T) {
	for format, file := range map[string]string{
		"mermaid": "failover.mmd", "shiviz": "failover.shiviz.log", "perfetto": "failover.perfetto.txt", "jepsen": "failover.edn",
	} {
		got, err := exportRun(t, failover(), format, export.Selection{})
		if err != nil {
			t.Fatalf("%s: %v", format, err)
		}
		if format == "perfetto" {
			got = describePerfetto(t, got)
		}
		checkGolden(t, file, got)
	}
}

type eventList []*sessionpb.Event

func (l *eventList) Event(e *sessionpb.Event) { *l = append(*l, e) }

func TestEncodedFramesGiveTheSameExportAsTheRun(t *testing.T) {
	want, err := exportRun(t, failover(), "json", export.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	var events eventList
	if _, err := sim.Play(failover(), &events); err != nil {
		t.Fatal(err)
	}
	var got bytes.Buffer
	x, err := export.New("json", export.Selection{}, &got)
	if err != nil {
		t.Fatal(err)
	}
	for part := range slices.Chunk(events, 100) {
		frame, err := proto.Marshal(&sessionpb.Frame{Events: part})
		if err != nil {
			t.Fatal(err)
		}
		x.Frame(frame)
	}
	if err := x.Close(); err != nil || got.String() != want {
		t.Errorf("got %d bytes and error %v, want %d bytes", got.Len(), err, len(want))
	}
}

func TestUnknownFormatAndTypeAreErrors(t *testing.T) {
	if _, err := export.New("pdf", export.Selection{}, nil); err == nil || !strings.Contains(err.Error(), `no format "pdf": use json, mermaid`) {
		t.Errorf("got %v", err)
	}
	if _, err := export.New("json", export.Selection{Types: []string{"ticket"}}, nil); err == nil || !strings.Contains(err.Error(), `no type "ticket"`) {
		t.Errorf("got %v", err)
	}
}

func TestExportEndsWithTheFirstErrorOfItsOutput(t *testing.T) {
	x, err := export.New("json", export.Selection{}, full{})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := sim.Play(failover(), x); err != nil {
		t.Fatal(err)
	}
	if err := x.Close(); !x.Done() || !errors.Is(err, errFull) {
		t.Errorf("done %v, error %v", x.Done(), err)
	}
}

var errFull = errors.New("the disk is full")

type full struct{}

func (full) Write([]byte) (int, error) { return 0, errFull }
