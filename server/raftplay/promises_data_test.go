package main

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftplay/core"
)

// recordData fills the cluster of `raftplay serve`, and saves its backup, its data directory and its pairs. The page has already
// written its runs and its recordings to dir; their results and events are added.
func recordData(t *testing.T, dir string) {
	data := t.TempDir()
	p := startServer(t, "serve", "--listen", "127.0.0.1:0", "--data-dir", data)
	for _, command := range [][]string{
		{"put", "city", "Oslo"}, {"put", "empty", ""}, {"put", "gone", "soon"}, {"put", "--hex", "ff00", "00ff0a"},
		{"split", "m"}, {"put", "town", "京都"}, {"put", "city", "Kyoto"}, {"delete", "gone"}, {"export", filepath.Join(dir, "backup.gz")},
	} {
		mustCtl(t, p.Endpoints, command...)
	}
	writeLines(t, filepath.Join(dir, "pairs.txt"), allPairs(t, p))
	p.Stop()
	zipFolder(t, data, filepath.Join(dir, "data.zip"))

	for _, name := range []string{
		"run", "lesson-run", "balance-run", "balance-dry-run", "balance-live-run",
		"given-logs-run", "changed-rule-run",
	} {
		code, result, stderr := runProgram(t, "sim", "run", "--actions", filepath.Join(dir, name+".json"), "--json")
		if code != 0 {
			t.Fatalf("%s: exit code %d, %s", name, code, stderr)
		}
		writeLines(t, filepath.Join(dir, name+".result"), []string{strings.TrimSpace(result)})
	}
	for _, name := range []string{"recording", "findings", "history"} {
		writeLines(t, filepath.Join(dir, name+".events"), recordedEvents(t, filepath.Join(dir, name+".raftplay")))
	}
}

func zipFolder(t *testing.T, folder, name string) {
	file, err := os.Create(name)
	noError(t, err)
	archive := zip.NewWriter(file)
	noError(t, errors.Join(archive.AddFS(os.DirFS(folder)), archive.Close(), file.Close()))
}

// unzip returns a temporary folder with the content of an archive.
func unzip(t *testing.T, name string) string {
	archive, err := zip.OpenReader(name)
	noError(t, err)
	defer archive.Close()
	folder := t.TempDir()
	noError(t, os.CopyFS(folder, archive))
	return folder
}

func mustCtl(t *testing.T, endpoints string, args ...string) string {
	t.Helper()
	code, stdout, stderr := runProgram(t, append([]string{"ctl", "--endpoints", endpoints, "--timeout", hangLimit.String()}, args...)...)
	if code != 0 {
		t.Fatalf("ctl %q: exit code %d, %s", args, code, stderr)
	}
	return stdout
}

// allPairs returns the keys and values of a cluster, in hexadecimal.
func allPairs(t *testing.T, p *server) (pairs []string) {
	var scan struct{ Pairs []struct{ Key, Value string } }
	noError(t, json.Unmarshal([]byte(mustCtl(t, p.Endpoints, "scan", "--hex", "--json")), &scan))
	for _, pair := range scan.Pairs {
		pairs = append(pairs, pair.Key+"="+pair.Value)
	}
	return pairs
}

// checkPairs compares a cluster with the pairs of the baseline that has the file.
func checkPairs(t *testing.T, p *server, file string) {
	if got, want := allPairs(t, p), readLines(t, filepath.Join(filepath.Dir(file), "pairs.txt")); !slices.Equal(got, want) {
		t.Errorf("%s gives the pairs %q, want %q", file, got, want)
	}
}

// server/internal/dev/torture has the folders of single stores, in more difficult states.
func TestServeContinuesWithTheDataDirectoriesOfReleases(t *testing.T) {
	forEachRelease(t, "data.zip", func(t *testing.T, file string) {
		data := unzip(t, file)
		p := startServer(t, "serve", "--listen", "127.0.0.1:0", "--tick", "20ms", "--data-dir", data)
		checkPairs(t, p, file)
		mustCtl(t, p.Endpoints, "put", "version", "this one")
	})
}

func TestBackupsOfReleasesAreImportedWhole(t *testing.T) {
	forEachRelease(t, "backup.gz", func(t *testing.T, file string) {
		p := startServer(t, "serve", "--listen", "127.0.0.1:0", "--stores", "1", "--tick", "20ms")
		mustCtl(t, p.Endpoints, "import", file)
		checkPairs(t, p, file)
	})
}

// runSummary is the part of the output of `sim run --json` that later versions must repeat.
type runSummary struct {
	Seed, Stores, TimeMicros, Actions, ActionsRefused uint64
	Hash                                              string
}

// replayRun plays a stored run, and checks that it is migrated if and only if it has another revision.
func replayRun(t *testing.T, file string) (summary runSummary, isMigrated, hasFailed bool) {
	text, err := os.ReadFile(file)
	noError(t, err)
	var run struct{ Config struct{ Revision uint32 } }
	noError(t, json.Unmarshal(text, &run))
	isMigrated = run.Config.Revision != core.Revision

	code, stdout, stderr := runProgram(t, "sim", "run", "--actions", file, "--json")
	if err := json.Unmarshal([]byte(stdout), &summary); err != nil || code > 1 {
		t.Fatalf("%s: exit code %d, %s", file, code, stderr)
	}
	if strings.Contains(stderr, "may go differently") != isMigrated {
		t.Errorf("%s has revision %d: %q", file, run.Config.Revision, stderr)
	}
	return summary, isMigrated, code == 1
}

// A run of this revision keeps its hash. Any other one plays all its actions, up to the same time.
func TestRunsOfReleasesPlayToTheirEnd(t *testing.T) {
	forEachRelease(t, "*.result", func(t *testing.T, file string) {
		var want runSummary
		noError(t, json.Unmarshal([]byte(readLines(t, file)[0]), &want))
		got, isMigrated, hasFailed := replayRun(t, strings.TrimSuffix(file, ".result")+".json")
		if isMigrated {
			want.Hash, want.ActionsRefused = got.Hash, got.ActionsRefused
		}
		if got != want || hasFailed {
			t.Errorf("%s ends with %+v, want %+v; it has failed: %v", file, got, want, hasFailed)
		}
	})
}

// A lesson with a planted bug ends with a violation, and still does. releasedRuns.test.ts plays the same runs in wasm.
func TestRunsOfReleasedLessonsKeepTheirOutcome(t *testing.T) {
	forEachRelease(t, "course-runs.txt.gz", func(t *testing.T, file string) {
		violating := readLines(t, filepath.Join(filepath.Dir(file), "course-violations.txt"))
		packed, err := os.ReadFile(file)
		noError(t, err)
		unpacked, err := gzip.NewReader(bytes.NewReader(packed))
		noError(t, err)
		text, err := io.ReadAll(unpacked)
		noError(t, err)
		for line := range strings.Lines(string(text)) {
			fields := strings.SplitN(line, " ", 3)
			lesson, hash, encoded := fields[0], fields[1], []byte(fields[2])
			var run struct {
				Actions   []json.RawMessage
				NowMicros uint64 `json:",string"`
			}
			noError(t, json.Unmarshal(encoded, &run))
			name := filepath.Join(t.TempDir(), lesson+".json")
			noError(t, os.WriteFile(name, encoded, 0o600))
			got, isMigrated, hasFailed := replayRun(t, name)
			if got.Actions != uint64(len(run.Actions)) || got.TimeMicros != run.NowMicros || !isMigrated && got.Hash != hash {
				t.Errorf("%s ends with %+v, want %d actions, %d µs and the hash %s", lesson, got, len(run.Actions), run.NowMicros, hash)
			}
			if hasFailed != slices.Contains(violating, lesson) {
				t.Errorf("%s has another outcome: it has a violation: %v", lesson, hasFailed)
			}
		}
	})
}

// changedRuleRuns returns the command lines of busy runs with each changed rule, with and without
// the paper's settings.
func changedRuleRuns(t *testing.T) []string {
	command, _, err := rootCommand().Find([]string{"sim", "run"})
	noError(t, err)
	_, rules, _ := strings.Cut(command.Flag("change-rule").Usage, ": ")
	busy := fmt.Sprint("sim run --json --exercise --seed 7 --revision ", core.Revision)
	lines := []string{busy + " --paper"}
	for rule := range strings.SplitSeq(rules, ", ") {
		lines = append(lines, busy+" --change-rule "+rule, busy+" --paper --change-rule "+rule)
	}
	return lines
}

// hashProber observes how a simulated run ends. A changed rule may end it with a violation.
func hashProber(t *testing.T) prober {
	return func(probe string) ([]string, string) {
		code, stdout, stderr := runProgram(t, strings.Fields(probe)...)
		var summary struct{ Hash string }
		if err := json.Unmarshal([]byte(stdout), &summary); err != nil {
			t.Fatalf("%s: exit code %d, %s", probe, code, stderr)
		}
		return []string{fmt.Sprint("exit code ", code), "hash " + summary.Hash}, stdout
	}
}

func TestRunsOfReleasesWithChangedRulesRepeat(t *testing.T) {
	forEachRelease(t, "changed-rules.txt", func(t *testing.T, file string) {
		if !strings.Contains(readLines(t, file)[0], fmt.Sprint("--revision ", core.Revision, " ")) {
			t.Skip("its hashes are those of another revision")
		}
		repeatProbes(t, file, hashProber(t))
	})
}

// Stores and pages tell releases apart by their versions.
func TestNoReleaseHasThisVersion(t *testing.T) {
	number, _, _ := strings.Cut(core.Version, "-")
	released, err := filepath.Glob(filepath.Join("testdata", "version-"+number+"-*"))
	if err != nil || len(released) > 0 {
		t.Errorf("raise core.Version, which is that of %v (%v)", released, err)
	}
}

// recordedEvents returns the number, time, store and type of each event in a recording.
func recordedEvents(t *testing.T, file string) (events []string) {
	code, stdout, stderr := runProgram(t, "trace", file)
	if code != 0 {
		t.Fatalf("%s: exit code %d, %s", file, code, stderr)
	}
	for line := range strings.Lines(stdout) {
		var e map[string]json.RawMessage
		noError(t, json.Unmarshal([]byte(line), &e))
		events = append(events, fmt.Sprintf("%s %s %s %s", e["seq"], e["time_micros"], e["store"], e["event"]))
	}
	return events
}

func TestRecordingsOfReleasesKeepAllTheirEvents(t *testing.T) {
	forEachRelease(t, "*.events", func(t *testing.T, file string) {
		recording := strings.TrimSuffix(file, ".events") + ".raftplay"
		if gone := missing(readLines(t, file), recordedEvents(t, recording)); len(gone) > 0 {
			t.Errorf("%s has lost %d events, first: %s", recording, len(gone), gone[0])
		}
	})
}
