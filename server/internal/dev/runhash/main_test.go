package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"raftplay/core"
	"raftplay/internal/generate"
	"raftplay/internal/testing/skip"
)

var update = flag.Bool("update", false, "record the hashes, unless the revision has been released")

// kind is a kind of run whose hashes are recorded, for the seeds from 1 on.
type kind struct {
	name  string
	run   generator
	seeds uint64
}

var kinds = []kind{{"busy", generate.Busy.Run, 40}, {"regions", generate.Regions.Run, 40}, {"swarm", swarmRun, 12}}

func (k kind) file() string { return fmt.Sprintf("testdata/revision-%d/%s.txt", core.Revision, k.name) }

func (k kind) lines(t *testing.T, first, last uint64) string {
	var lines strings.Builder
	must(t, printHashes(&lines, k.run, first, last))
	return lines.String()
}

func (k kind) check(t *testing.T, first, last uint64) {
	recorded, err := os.ReadFile(k.file())
	must(t, err)
	advice := `see "Correct the store" in CONTRIBUTING.md`
	if runtime.GOOS == "js" {
		advice = "if this test passes natively, wasm differs; compare them with `make hash`"
	}
	for line := range strings.Lines(k.lines(t, first, last)) {
		if !strings.Contains("\n"+string(recorded), "\n"+line) {
			t.Errorf("%s does not have the line %q: %s", k.file(), line, advice)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheFirstSeedsHaveTheirRecordedHashes(t *testing.T) {
	if *update && !isReleased(t) {
		record(t)
	}
	for _, k := range kinds {
		k.check(t, 1, 1)
	}
}

func TestTheOtherSeedsHaveTheirRecordedHashes(t *testing.T) {
	skip.Long(t)
	for _, k := range kinds {
		last := k.seeds
		if runtime.GOOS == "js" {
			last /= 4 // A run takes eight times as long there.
		}
		k.check(t, 2, last)
	}
}

func isReleased(t *testing.T) bool {
	results, _ := filepath.Glob("../../../raftplay/testdata/version-*/run.result")
	if len(results) == 0 {
		t.Fatal("no release has a result")
	}
	for _, file := range results {
		result, err := os.ReadFile(file)
		must(t, err)
		if strings.Contains(string(result), fmt.Sprintf(`"revision":%d,`, core.Revision)) {
			return true
		}
	}
	return false
}

func record(t *testing.T) {
	must(t, os.RemoveAll("testdata"))
	for _, k := range kinds {
		must(t, os.MkdirAll(filepath.Dir(k.file()), 0o755))
		must(t, os.WriteFile(k.file(), []byte(k.lines(t, 1, k.seeds)), 0o644))
	}
}

func TestOnlyTwoOrderedSeedsAreAccepted(t *testing.T) {
	for _, args := range [][]string{nil, {"1"}, {"1", "x"}, {"x", "1"}, {"2", "1"}, {"1", "2", "3"}, {"-1", "2"}} {
		if _, _, err := arguments(args); err == nil {
			t.Errorf("%q was accepted", args)
		}
	}
	if first, last, err := arguments([]string{"3", "18446744073709551615"}); first != 3 || last != 1<<64-1 || err != nil {
		t.Errorf("got %d, %d, %v", first, last, err)
	}
}
