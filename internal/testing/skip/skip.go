// Package skip lets a test say what it needs. `go test ./...` and `make test` then leave it out with the way to run it, and
// `make test-all` runs it. CONTRIBUTING.md describes the two levels.
package skip

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"testing"
)

// allVariable is set by `make test-all`, once everything has been installed and built.
const allVariable = "RAFTPLAY_TEST_ALL"

// Long skips a test, except in `make test-all` or if -run has selected it. It is for tests that take more than a few seconds, and for
// those that need more than Go.
func Long(t *testing.T) {
	t.Helper()
	if flag.Lookup("test.run").Value.String() == "" && os.Getenv(allVariable) == "" {
		t.Skipf("a long test: run it with -run '^%s$', or all of them with `make test-all`", t.Name())
	}
}

// UnderRace skips a test that computes so much that the race detector would make it too slow. It runs without the detector instead.
func UnderRace(t *testing.T) {
	t.Helper()
	if raceDetector {
		t.Skip("too slow with the race detector: run it without -race")
	}
}

// AllIfShort is the TestMain of a package that has no short form.
func AllIfShort(m *testing.M) {
	flag.Parse()
	if testing.Short() {
		fmt.Println("these tests have no short form here: run them without -short")
		return
	}
	m.Run()
}

// WithoutTool skips a test unless a program is on the PATH.
func WithoutTool(t testing.TB, program string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		Missing(t, fmt.Sprintf("%s is not on the PATH: install it, or run `make test-all`", program))
	}
}

// Missing skips a test because something is not installed or not built. The reason says how to get it. In `make test-all`, the test
// fails instead, so that no check is lost unnoticed.
func Missing(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv(allVariable) != "" {
		t.Fatalf("%s (%s is set, so this is a failure)", reason, allVariable)
	}
	t.Skip(reason)
}
