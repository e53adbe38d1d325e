package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"raftplay/internal/testing/skip"
)

const root = "../../../.."

func TestAHuntReportsItsFindAndSavesItsRun(t *testing.T) {
	skip.Long(t)
	t.Chdir(root)
	var out strings.Builder
	folder := t.TempDir()
	err := run(t.Context(), []string{"-bug", "Region_ID_used_twice", "-start", "100", "-limit", "1h", "-save", folder}, &out)
	if err != nil || !strings.HasSuffix(out.String(), "\n1 of 1 found\n") {
		t.Fatalf("%v\n%s", err, &out)
	}
	saved, err := os.ReadFile(filepath.Join(folder, "region-id-used-twice.json"))
	if err != nil || !strings.Contains(string(saved), "newRegionId") {
		t.Errorf("%v\n%s", err, saved)
	}
}

func TestABugThatIsNotFoundInTimeIsAResult(t *testing.T) {
	skip.Long(t)
	t.Chdir(root)
	var out strings.Builder
	err := run(t.Context(), []string{"-bug", "region-id-used-twice", "-start", "100", "-limit", "1ns"}, &out)
	if err != nil || !strings.HasSuffix(out.String(), " 1 seeds  not found\n0 of 1 found\n") {
		t.Errorf("%v\n%s", err, &out)
	}
}

func TestBadFlagsAreRefused(t *testing.T) {
	t.Chdir(root)
	for args, want := range map[string]string{
		"-bug nonsense":               `there is no bug "nonsense"`,
		"-limit 0":                    "must be positive",
		"-start 18446744073709551615": "out of range",
	} {
		if err := run(t.Context(), strings.Fields(args), &strings.Builder{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", args, err)
		}
	}
}

func TestABranchIsUnreachedOnlyIfNoProfileHasIt(t *testing.T) {
	const profiles = `mode: set
raftplay/core/store/read.go:1.1,1.9 3 0
raftplay/core/store/read.go:2.1,2.9 1 0
raftplay/core/store/planted_bugs.go:1.1,1.9 7 0
raftplay/core/store/read.go:1.1,1.9 3 1
`
	name := filepath.Join(t.TempDir(), "profile")
	if err := os.WriteFile(name, []byte(profiles), 0o600); err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	err := printUnreached(&out, name, fstest.MapFS{"core/store/read.go": {Data: []byte("\tif a {\n\tif b {\n")}})
	const want = "core/store/read.go:2: if b {\nthe seeds have reached 3 of the protocol's 4 statements (75.0 %)"
	if err != nil || !strings.HasPrefix(out.String(), want) {
		t.Errorf("%v\n%s", err, &out)
	}
}
