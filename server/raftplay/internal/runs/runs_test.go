package runs

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"raftplay/internal/files/input/inputtest"
	"raftplay/internal/generate"
)

func unzipFile(t *testing.T, name string) []byte {
	t.Helper()
	packed, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	unzipped, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(unzipped)
	if err != nil {
		t.Fatal(err)
	}
	return content
}

func TestRunsAndRecordingsAreTheSameHoweverTheyWereSaved(t *testing.T) {
	run, name := generate.Busy.Run(1), "../../testdata/version-0.1.0/recording.raftplay"
	var text bytes.Buffer
	if err := json.Indent(&text, []byte(`{"note":"Köln 東京",`+protojson.Format(run)[1:]), "", "  "); err != nil {
		t.Fatal(err)
	}
	recording, _, err := ReadTrace(name, nil)
	if err != nil {
		t.Fatal(err)
	}
	inputtest.Seeds(t, "./server/raftplay/internal/runs", 40, func(t *testing.T, s *inputtest.Saver) {
		saved := s.Pack(s.Encode(strings.Repeat("\n", s.IntN(3)) + text.String()))
		if got, err := ReadRun("-", bytes.NewReader(saved)); !proto.Equal(got, run) {
			t.Errorf("sim run reads another run: %v", err)
		}
		if _, got, err := ReadTrace("-", bytes.NewReader(saved)); !proto.Equal(got, run) {
			t.Errorf("trace reads another run: %v", err)
		}
		if got, _, err := ReadTrace("-", bytes.NewReader(s.Pack(unzipFile(t, name)))); !proto.Equal(got, recording) {
			t.Errorf("trace reads another recording: %v", err)
		}
	})
}

func TestANoteIsIgnoredWhereverItIsAndErrorsKeepTheirLine(t *testing.T) {
	for text, want := range map[string]string{
		`{"note":"a","steps":7}`:                     "",
		`{ "note" : {"a":[1]} , "steps":7 }`:         "",
		`{"version":"note" , "note":"\"","steps":7}`: "",
		`{"steps":7,"note":"a"}`:                     "",
		"{\"note\":\n\"a\",\n\"steps\":\"many\"}":    "line 3",
		"{\"steps\":7,\n\"note\":\"a\",\n}":          "syntax error (line 3",
		`{"note":"a","steps":7`:                      "its end is missing",
	} {
		run, err := ReadRun("-", strings.NewReader(text))
		if want == "" && run.GetSteps() != 7 || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, %v, want %q", text, run, err, want)
		}
	}
}
