package dialect

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/files/recordingfile"
	"raftplay/internal/ownraft/recording"
	"raftplay/internal/ownraft/trace"
)

// A release has saved each file with a recording, which has the text of each message and what the release took it to mean.
func TestFilesOfReleasesKeepTheirMeaning(t *testing.T) {
	files, err := filepath.Glob("../../../server/raftplay/testdata/version-*/*.dialect.yaml")
	if err != nil || len(files) == 0 {
		t.Fatalf("no baseline has a dialect file: %v", err)
	}
	for _, file := range files {
		t.Run(filepath.Base(filepath.Dir(file))+"/"+filepath.Base(file), func(t *testing.T) {
			corrections := parseWholeFile(t, file)
			released := readRecording(t, strings.TrimSuffix(file, ".dialect.yaml")+".raftplay")
			run := traceOf(t, released)
			d := Infer(run, corrections)
			if len(d.unused) > 0 {
				t.Errorf("parts of the file have no effect: %q", d.unused)
			}
			decoder := d.NewDecoder()
			for _, e := range run.Events {
				decoder.Event(e)
			}
			got := meaningsIn(recording.Build(recording.Test{Trace: run, EmptyIndex: d.EmptyIndex()}))
			want := meaningsIn(released)
			if len(got) != len(want) || len(want) == 0 {
				t.Fatalf("%d messages, want %d", len(got), len(want))
			}
			for i := range want {
				if got[i] != want[i] {
					t.Fatalf("message %d:\n got %s\nwant %s", i, got[i], want[i])
				}
			}
		})
	}
}

var settingLine = regexp.MustCompile(`(?m)^    [\w-]+: `)

// parseWholeFile fails the test if a setting is skipped. Inference would hide that, because it finds the same.
func parseWholeFile(t *testing.T, file string) *Corrections {
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	corrections, err := ParseCorrections(text)
	if err != nil {
		t.Fatal(err)
	}
	settings := 0
	for _, f := range corrections.forms {
		for _, corrected := range f.corrected {
			settings += oneIf(corrected)
		}
	}
	if want := len(settingLine.FindAll(text, -1)); settings != want {
		t.Errorf("%d settings are read, want %d", settings, want)
	}
	return corrections
}

func readRecording(t *testing.T, file string) *sessionpb.Recording {
	content, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	r, err := recordingfile.Read(bytes.NewReader(content))
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// traceOf returns the messages of a recording, without their meaning.
func traceOf(t *testing.T, r *sessionpb.Recording) *trace.Trace {
	run := &trace.Trace{}
	segment := r.GetSegments()[0]
	for _, store := range segment.GetKeyframe().GetStores() {
		run.Nodes = append(run.Nodes, store.GetName())
	}
	messages := map[uint64]*trace.Message{}
	// The recorded labs have one call at a time between two servers.
	lastDelivered := map[trace.Link]*trace.Message{}
	for _, e := range segment.GetEvents() {
		if m := messages[e.GetMessageDelivered().GetId()]; m != nil {
			lastDelivered[trace.Link{From: m.From, To: m.To}] = m
			run.Add(trace.Event{Kind: trace.Delivered, Node: m.To, Message: m})
		}
		sent := e.GetMessageSent().GetMessage()
		if sent == nil {
			continue
		}
		m := &trace.Message{
			Seq: len(run.Events), From: int(sent.GetFromStore()) - 1, To: int(sent.GetToStore()) - 1,
			Text: e.GetText(), Body: e.GetText(), Method: e.GetMethod(),
		}
		run.Lab = m.Method != ""
		if !run.Lab {
			var envelope struct{ Body json.RawMessage }
			if err := json.Unmarshal([]byte(m.Text), &envelope); err != nil {
				t.Fatalf("%v in %s", err, m.Text)
			}
			m.Body = string(envelope.Body)
		} else if strings.HasSuffix(sent.GetType().String(), "_RESPONSE") {
			m.Request = lastDelivered[trace.Link{From: m.To, To: m.From}]
		}
		messages[sent.GetId()] = m
		run.Add(trace.Event{Kind: trace.Sent, Node: m.From, Message: m})
	}
	return run
}

func meaningsIn(r *sessionpb.Recording) (meanings []string) {
	for _, e := range r.GetSegments()[0].GetEvents() {
		if m := e.GetMessageSent().GetMessage(); m != nil {
			meanings = append(meanings, fmt.Sprintf("%v: term %d, index %d of term %d, entries %v, commit %d, reject %v",
				m.GetType(), m.GetTerm(), m.GetIndex(), m.GetLogTerm(), m.GetEntryTerms(), m.GetCommit(), m.GetReject()))
		}
	}
	return meanings
}
