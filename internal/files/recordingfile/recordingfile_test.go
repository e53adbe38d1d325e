package recordingfile

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"

	"google.golang.org/protobuf/proto"

	sessionpb "raftplay/core/pb/sessionpb/v1"
	"raftplay/internal/testing/skip"
)

func exampleRecording() *sessionpb.Recording {
	return &sessionpb.Recording{
		Version: "0.1.0-test", Hello: &sessionpb.Hello{ProtocolVersion: sessionpb.ProtocolVersion}, WallMicros: 7,
		Segments: []*sessionpb.RecordingSegment{{
			Keyframe: &sessionpb.Keyframe{Seq: 4},
			Events:   []*sessionpb.Event{{Seq: 5, StoreId: 1, Body: &sessionpb.Event_Ticked{Ticked: &sessionpb.Ticked{}}}},
		}, {Keyframe: &sessionpb.Keyframe{Seq: 5}, Gap: &sessionpb.Gap{Events: 9, Reason: "too slow"}}},
		Metrics: []*sessionpb.MetricsPoint{{Answered: 3}},
	}
}

func gzipped(t *testing.T, content []byte) []byte {
	t.Helper()
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if _, err := w.Write(content); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

var update = flag.Bool("update", false, "write the files in testdata again")

// The page reads the same files, and must refuse them with the same reasons (recording.test.ts).
func TestOversizedRecordingsAreRefusedBeforeTheyUseMuchMemory(t *testing.T) {
	skip.UnderRace(t)
	segment := func(s *sessionpb.RecordingSegment) *sessionpb.Recording {
		if s.Keyframe == nil {
			s.Keyframe = &sessionpb.Keyframe{}
		}
		return &sessionpb.Recording{Hello: exampleRecording().Hello, Segments: []*sessionpb.RecordingSegment{s}}
	}
	for name, c := range map[string]struct {
		reason string
		create func() *sessionpb.Recording
	}{
		"stores": {"segment 1 has more than 64 stores", func() *sessionpb.Recording {
			k := &sessionpb.Keyframe{}
			for id := range uint64(20_000) {
				k.Stores = append(k.Stores, &sessionpb.StoreState{Id: id + 1, Up: true})
			}
			return segment(&sessionpb.RecordingSegment{Keyframe: k})
		}},
		"stores-in-events": {"segment 1 has more than 64 stores", func() *sessionpb.Recording {
			s := &sessionpb.RecordingSegment{}
			for n := range uint64(StoresMax + 1) {
				s.Events = append(s.Events, &sessionpb.Event{Seq: n + 1, StoreId: n + 1, Body: &sessionpb.Event_Ticked{Ticked: &sessionpb.Ticked{}}})
			}
			return segment(s)
		}},
		"messages": {"segment 1 has more than 20000 messages in flight", func() *sessionpb.Recording {
			return segment(&sessionpb.RecordingSegment{Keyframe: &sessionpb.Keyframe{Messages: repeated(&sessionpb.Message{Id: 1}, InFlightMax+1)}})
		}},
		"operations": {"segment 1 has more than 10100 operations", func() *sessionpb.Recording {
			return segment(&sessionpb.RecordingSegment{Keyframe: &sessionpb.Keyframe{Operations: repeated(&sessionpb.Operation{Id: 1}, 10_101)}})
		}},
		"replicas": {"segment 1 has more than 100000 replicas", func() *sessionpb.Recording {
			peers := repeated(&sessionpb.PeerState{PeerId: 1}, recordingReplicasMax+1)
			return segment(&sessionpb.RecordingSegment{Keyframe: &sessionpb.Keyframe{Stores: []*sessionpb.StoreState{{Id: 1, Peers: peers}}}})
		}},
		"segments": {"it has more than 250000 events", func() *sessionpb.Recording {
			k := &sessionpb.Keyframe{Stores: []*sessionpb.StoreState{{Id: 1}, {Id: 2}, {Id: 3}}}
			r := segment(&sessionpb.RecordingSegment{Keyframe: k})
			r.Segments = repeated(r.Segments[0], recordingEventsMax/3+1)
			return r
		}},
		"events": {"it has more than 2000000 values", func() *sessionpb.Recording {
			return segment(&sessionpb.RecordingSegment{Events: repeated(&sessionpb.Event{}, recordingValuesMax)})
		}},
		"written-ids": {"it has more than 2000000 values", func() *sessionpb.Recording {
			return segment(&sessionpb.RecordingSegment{Keyframe: &sessionpb.Keyframe{
				Stores: []*sessionpb.StoreState{{Id: 1, WrittenIds: make([]uint64, recordingValuesMax)}},
			}})
		}},
	} {
		name = filepath.Join("testdata", "oversized", name+".raftplay")
		if *update {
			var file bytes.Buffer
			if err := errors.Join(Write(&file, c.create()), os.WriteFile(name, file.Bytes(), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
		file, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := Read(bytes.NewReader(file)); err == nil || err.Error() != "not a recording: "+c.reason {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func repeated[T any](one T, n int) []T {
	all := make([]T, n)
	for i := range all {
		all[i] = one
	}
	return all
}

func TestARecordingCanBeWrittenAndReadAgain(t *testing.T) {
	var file bytes.Buffer
	if err := Write(&file, exampleRecording()); err != nil {
		t.Fatal(err)
	}
	got, err := Read(&file)
	if err != nil || !proto.Equal(got, exampleRecording()) {
		t.Errorf("%v, %v", got, err)
	}
}

func TestARecordingMayBeLargerUnlessItIsPackedLikeABomb(t *testing.T) {
	skip.UnderRace(t)
	for notes, want := range map[int]string{3: "", 5: "not a recording: it is too large: it has more than 4 MiB"} {
		r := exampleRecording()
		for i := range notes << 10 {
			r.Notes = append(r.Notes, fmt.Sprintf("%x%960s", sha256.Sum256(fmt.Append(nil, i)), ""))
		}
		var file bytes.Buffer
		if err := Write(&file, r); err != nil {
			t.Fatal(err)
		}
		if got, err := read(&file, 1<<20); want == "" && !proto.Equal(got, r) || want != "" && fmt.Sprint(err) != want {
			t.Errorf("%d MiB: got %v, want %q", notes, err, want)
		}
	}
}

func TestAnInvalidRecordingIsRefusedWithTheReason(t *testing.T) {
	var file bytes.Buffer
	if err := Write(&file, exampleRecording()); err != nil {
		t.Fatal(err)
	}
	whole := file.Bytes()
	changed := func(change func(*sessionpb.Recording)) []byte {
		r := exampleRecording()
		change(r)
		encoded, err := proto.Marshal(r)
		if err != nil {
			t.Fatal(err)
		}
		return gzipped(t, encoded)
	}
	damaged := bytes.Clone(whole)
	damaged[len(damaged)-6] ^= 1
	for want, content := range map[string][]byte{
		"not a recording: it contains something else": []byte("hello, I am a text"),
		"not a recording: it is empty":                nil,
		"not a recording: it is a truncated gzip file: its end is missing, so copy or download it again":   whole[:len(whole)-9],
		"not a recording: it is a damaged gzip file: copy or download it again":                            damaged,
		"not a recording: it contains something else ":                                                     gzipped(t, []byte("hello, I am a text")),
		"not a recording: it is empty ":                                                                    gzipped(t, nil),
		"not a recording: it is too large: it has more than 1 MiB":                                         gzipped(t, bytes.Repeat([]byte{0x12}, 1<<20+1)),
		"not a recording: segment 2 has no keyframe":                                                       changed(func(r *sessionpb.Recording) { r.Segments[1].Keyframe = nil }),
		"not a recording: in segment 1 event 7 follows event 4":                                            changed(func(r *sessionpb.Recording) { r.Segments[0].Events[0].Seq = 7 }),
		`the recording was made by a newer raftplay ("0.1.0-test", protocol 2): this one reads protocol 1`: changed(func(r *sessionpb.Recording) { r.Hello.ProtocolVersion++ }),
	} {
		if _, err := read(bytes.NewReader(content), 1<<20); err == nil || err.Error() != strings.TrimSpace(want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
	broken := errors.New("the disk is gone")
	if _, err := Read(io.MultiReader(bytes.NewReader(whole[:20]), iotest.ErrReader(broken))); !errors.Is(err, broken) || errors.Is(err, ErrNoRecording) {
		t.Errorf("got %v", err)
	}
}

// FuzzRecording reads any bytes as a recording. That fails with one sentence, or gives a recording that can be written and
// read again.
func FuzzRecording(f *testing.F) {
	encoded, err := proto.Marshal(exampleRecording())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(encoded, true)
	f.Add(encoded, false)
	f.Add([]byte{}, true)
	f.Fuzz(func(t *testing.T, data []byte, pack bool) {
		if pack {
			data = gzipped(t, data)
		}
		r, err := read(bytes.NewReader(data), 1<<20)
		if err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Errorf("%q is not one sentence", err)
			}
			return
		}
		var out bytes.Buffer
		if err := Write(&out, r); err != nil {
			t.Fatal(err)
		}
		if again, err := Read(&out); err != nil || !proto.Equal(again, r) {
			t.Errorf("it comes back as %v, %v", again, err)
		}
	})
}
