package main

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"raftplay/core/sim/generate"
	"raftplay/server/client/clienttest"
	"raftplay/server/internal/input/inputtest"
)

const sampleBackup = "../backup/testdata/format-1.gz"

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
	run, name := generate.BusyRun(1), writeRecording(t, shortRecording(t)...)
	var text bytes.Buffer
	if err := json.Indent(&text, []byte(`{"note":"Köln 東京",`+exportedRun(t, run)[1:]), "", "  "); err != nil {
		t.Fatal(err)
	}
	recording, _, err := readTrace(name, nil)
	if err != nil {
		t.Fatal(err)
	}
	inputtest.Seeds(t, "./server/raftplay", 40, func(t *testing.T, s *inputtest.Saver) {
		saved := s.Pack(s.Encode(strings.Repeat("\n", s.IntN(3)) + text.String()))
		if got, err := readRun("-", bytes.NewReader(saved)); !proto.Equal(got, run) {
			t.Errorf("sim run reads another run: %v", err)
		}
		if _, got, err := readTrace("-", bytes.NewReader(saved)); !proto.Equal(got, run) {
			t.Errorf("trace reads another run: %v", err)
		}
		if got, _, err := readTrace("-", bytes.NewReader(s.Pack(unzipFile(t, name)))); !proto.Equal(got, recording) {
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
		run, err := readRun("-", strings.NewReader(text))
		if want == "" && run.GetSteps() != 7 || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, %v, want %q", text, run, err, want)
		}
	}
}

func TestAnUnpackedBackupIsImportedFromAFileAndFromStandardInput(t *testing.T) {
	text := "\ufeff" + strings.ReplaceAll(strings.TrimSpace(string(unzipFile(t, sampleBackup))), "\n", "\r\n")
	ctlScript(t, clienttest.Start(t, clienttest.Options{Stores: 1}), []ctlStep{
		{args: "import -", stdin: text, stdout: "imported 3 keys\n"},
		{args: "import " + mustWriteFile(t, filepath.Join(t.TempDir(), "backup"), text), stdout: "imported 0 keys; 3 existed with the same value\n"},
	})
}

// importCommand names no cluster that exists: a file is checked first.
const importCommand = "ctl import --endpoints 127.0.0.1:1"

func TestAFileOfAnotherKindIsToldWhichCommandReadsIt(t *testing.T) {
	run, recording := writeRun(t, generate.BusyRun(1)), writeRecording(t, shortRecording(t)...)
	const isRun, isRecording, isBackup = "is an exported run, which `raftplay sim run --actions`",
		"is a recording of a live cluster, which `raftplay trace` reads", "is a backup of a cluster's keys, which `raftplay ctl import` reads"
	for _, c := range []struct{ command, file, want string }{
		{"sim run --actions", recording, isRecording}, {"sim run --actions", sampleBackup, isBackup}, {"trace", sampleBackup, isBackup},
		{importCommand, run, isRun}, {importCommand, recording, isRecording},
	} {
		code, _, stderr := runProgram(t, append(strings.Fields(c.command), c.file)...)
		if code != exitUsage || !strings.Contains(stderr, c.want) || !strings.Contains(stderr, c.file) {
			t.Errorf("%s %s: code %d, %s", c.command, c.file, code, stderr)
		}
		checkOneSentence(t, c.command, stderr)
	}
}

// repeater is endless.
type repeater []byte

func (r repeater) Read(p []byte) (int, error) { return copy(p, r), nil }

func TestEndlessInputIsRefusedWithinLimitsOfMemoryAndCPUTime(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("ulimit differs between systems")
	}
	// Each read of a pipe's writer takes all of a short block.
	block := func(text string) repeater { return repeater(strings.Repeat(text, max(1, 16_000/len(text)))) }
	zipped := func(text string) string {
		var out bytes.Buffer
		w := gzip.NewWriter(&out)
		_, _ = io.WriteString(w, text) // never fails
		_ = w.Close()
		return out.String()
	}
	const header = `{"raftplayExport":{"format":1}}` + "\n"
	for _, c := range []struct{ command, start, repeated, want string }{
		{"trace", zipped("\x12"), zipped(strings.Repeat("\x00", 1<<20)), "more than 128 MiB"},
		{"trace", "", "\n", "more than 4 MiB"},
		{"sim run --actions", `{"note":`, "[", "more than 100 levels"},
		{"sim run --actions", `{"note":"`, "a", "more than 4 MiB"},
		{"sim run --actions", `{"actions":[`, "{},", "more than 100000 elements"},
		{importCommand, "", "\x00", "is not a file that `raftplay ctl export` has written"},
		{importCommand, header, "\r\n", "more than 2 MiB of blank lines"},
		{importCommand, zipped(header), zipped(strings.Repeat("[", 1<<20)), "more than 2 MiB in line 2"},
	} {
		command := exec.CommandContext(t.Context(), "sh", "-c", `$LIMIT_MEMORY && ulimit -t 10 && exec "$0" `+c.command+" -", os.Args[0])
		command.Env = append(os.Environ(), "RAFTPLAY_TEST_MAIN=1", "LIMIT_MEMORY="+limitMemory())
		command.Stdin = io.MultiReader(strings.NewReader(c.start), block(c.repeated))
		out, err := command.CombinedOutput()
		if command.ProcessState.ExitCode() != exitUsage || !strings.Contains(string(out), c.want) {
			t.Errorf("%s with %.20q: %v, %.500s", c.command, c.start+c.repeated, err, out)
		}
	}
}

// limitMemory returns a command of the shell. The race detector maps far more memory than it uses, and gets no limit.
func limitMemory() string {
	if info, ok := debug.ReadBuildInfo(); ok && slices.Contains(info.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		return "true"
	}
	return "ulimit -d 800000" // KiB
}
