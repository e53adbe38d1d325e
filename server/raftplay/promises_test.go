package main

// The files promises*_test.go compare this version with what releases have offered and written; see docs/compatibility.md.
// `make baseline` copies them into the release, where TestRecordARelease writes the baseline. They reach the program only through
// the release's own program_test.go, and use nothing of the other tests.

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

// hangLimit ends a test that hangs. A busy machine never needs as long.
const hangLimit = 3 * time.Minute

var recordFolder = flag.String("record", "", "`folder` for the baseline of this version; see docs/compatibility.md")

func TestRecordARelease(t *testing.T) {
	dir := *recordFolder
	if dir == "" {
		t.Skip("this writes test data; see docs/compatibility.md")
	}
	recordData(t, dir)
	recordExperiment(t, dir)
	recordProbes(t, filepath.Join(dir, "changed-rules.txt"), changedRuleRuns(t), hashProber(t))
	t.Run("own Raft", func(t *testing.T) { recordOwnRaft(t, dir) }) // It changes the working directory.
	writeLines(t, filepath.Join(dir, "flags.txt"), commandsAndFlags(t))
	writeLines(t, filepath.Join(dir, "defaults.txt"), flagDefaults(t))
	writeLines(t, filepath.Join(dir, "objects.txt"), jsonObjects(t))
	recordProbes(t, filepath.Join(dir, "commands.txt"), commandLines(t), commandProber(t, startProbedCluster(t), dir, answers{}))
	recordProbes(t, filepath.Join(dir, "routes.txt"), routes, routeProber(t))
}

// releasedFiles returns the files of this name in all baselines.
func releasedFiles(t *testing.T, name string) []string {
	files, err := filepath.Glob(filepath.Join("testdata", "version-*", name))
	if err != nil || len(files) == 0 {
		t.Fatalf("no baseline has %s: %v", name, err)
	}
	return files
}

// forEachRelease runs a test with each baseline that has a file of this name.
func forEachRelease(t *testing.T, name string, test func(t *testing.T, file string)) {
	for _, file := range releasedFiles(t, name) {
		t.Run(filepath.Base(filepath.Dir(file)), func(t *testing.T) { test(t, file) })
	}
}

// eventually waits until a condition holds, and reports whether it has before hangLimit.
func eventually(holds func() bool) bool {
	for end := time.Now().Add(hangLimit); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// missing returns the released lines that are not among the current ones.
func missing(released, current []string) []string {
	return slices.DeleteFunc(slices.Clone(released), func(line string) bool { return slices.Contains(current, line) })
}

func sortedSet(lines []string) []string {
	slices.Sort(lines)
	return slices.Compact(lines)
}

func readLines(t *testing.T, file string) []string {
	t.Helper()
	text, err := os.ReadFile(file)
	noError(t, err)
	if len(text) == 0 {
		t.Fatalf("%s is empty", file)
	}
	return strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
}

func writeLines(t *testing.T, file string, lines []string) {
	t.Helper()
	noError(t, os.WriteFile(file, []byte(strings.Join(lines, "\n")+"\n"), 0o644))
}

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func writeFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// incident is the path of the log of a member in a real incident.
func incident(name, member string) string {
	return filepath.Join("..", "..", "internal", "explain", "testdata", "incidents", name, member+".log.gz")
}
