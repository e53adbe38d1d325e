package main

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"testing"
)

// TestMain lets the test binary run as the followers.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == followerArgument {
		main()
		return
	}
	m.Run()
}

func TestAMeasurementIsPrintedAndLeavesNoFolder(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	var out bytes.Buffer
	if err := run(t.Context(), strings.Fields("--groups 4 --clients 8 --for 200ms --one-shard"), &out); err != nil {
		t.Fatal(err)
	}
	var r result
	if err := json.Unmarshal(out.Bytes(), &r); err != nil || r.Clients != 8 || r.PerSecond <= 0 || r.P50Micros <= 0 || r.Errors != 0 {
		t.Errorf("the line is %s: %v", &out, err)
	}
	if left, err := os.ReadDir(os.Getenv("TMPDIR")); err != nil || len(left) != 0 {
		t.Errorf("folders are left: %v, %v", left, err)
	}
}

func TestInvalidFlagsAreRefused(t *testing.T) {
	for args, want := range map[string]string{
		"--groups 0":  "--groups must be 1 to 10000, not 0",
		"--clients 0": "--clients must be 1 to 10000, not 0",
		"--for 0s":    "--for must be more than 0s, not 0s",
	} {
		if _, err := parsePlan(strings.Fields(args)); err == nil || err.Error() != want {
			t.Errorf("%s: %v, want %s", args, err, want)
		}
	}
}
