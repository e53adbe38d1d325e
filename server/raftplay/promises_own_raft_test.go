package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	ownraftpb "raftplay/core/pb/ownraftpb/v1"
	"raftplay/internal/files/recordingfile"
	"raftplay/internal/ownraft/lab/standin"
)

// recordOwnRaft saves what `raftplay test` and `raftplay lab` write about Rafts with mistakes.
func recordOwnRaft(t *testing.T, dir string) {
	// A recording has the command that was tested, so that is found without a path.
	programs := t.TempDir()
	build := exec.Command("go", "build", "-o", filepath.Join(programs, "testraft"), "../../internal/ownraft/testraft/main")
	if output, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	t.Setenv("PATH", programs+string(os.PathListSeparator)+os.Getenv("PATH"))
	// This dialect counts from -1 and writes entries as lists, so its file has unusual settings.
	const test = "test --node-count 3 --seed 7 --rate 10 -- testraft -dialect camel -mistake always-truncates"
	recordOwnTest(t, filepath.Join(dir, "test"), strings.Fields(test)...)

	lab, err := standin.Write(t.TempDir(), 2024)
	noError(t, err)
	t.Chdir(lab) // so that the report names files without their folder
	recordOwnTest(t, filepath.Join(dir, "lab-violation"), "lab", "--run", "TestTwoVotesNoticed3B")
	recordOwnTest(t, filepath.Join(dir, "lab-failure"), "lab", "--run", "TestDeadlock3D")
}

// recordOwnTest runs a command that finds a mistake. It saves the recording, its events and its report, and the dialect file.
// releasedReports.test.ts reads the report, and TestFilesOfReleasesKeepTheirMeaning the dialect.
func recordOwnTest(t *testing.T, name string, args ...string) {
	args = append([]string{args[0], "--json", "--output", t.TempDir()}, args[1:]...)
	code, stdout, stderr := runProgram(t, args...)
	if code != 1 {
		t.Fatalf("%q: exit code %d, %s", args, code, stderr)
	}
	var saved struct{ Recording, DialectFile string }
	noError(t, json.Unmarshal([]byte(stdout), &saved))
	writeLines(t, name+".dialect.yaml", readLines(t, saved.DialectFile))

	content, err := os.ReadFile(saved.Recording)
	noError(t, err)
	noError(t, os.WriteFile(name+".raftplay", content, 0o644))
	writeLines(t, name+".events", recordedEvents(t, name+".raftplay"))

	recording, err := recordingfile.Read(bytes.NewReader(content))
	noError(t, err)
	report := &ownraftpb.Report{}
	noError(t, proto.Unmarshal(recording.GetReport(), report))
	text, err := protojson.Marshal(report)
	noError(t, err)
	if report.GetViolation() == nil && len(report.GetLab().GetFindings()) == 0 {
		t.Fatalf("%q has found nothing: %s", args, text)
	}
	if bytes.Contains(text, []byte(os.TempDir())) {
		t.Fatalf("the report of %q has a path of this machine: %s", args, text)
	}
	writeLines(t, name+".report", []string{string(text)})
}
