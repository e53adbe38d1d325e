// Package skip lets a test say what it needs. `go test ./...` and `make test` then leave it out with the way to run it, and
// `make test-all` runs it. CONTRIBUTING.md describes the two levels.
package skip

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
)

// Long skips a test unless -run has selected it. It is for tests that take more than a few seconds, and for those that need more than Go.
//
// The test's own function must call it, because .ci/marked finds long tests by that line.
func Long(t *testing.T) {
	t.Helper()
	pkg := packageOf(t, "Long")
	if flag.Lookup("test.run").Value.String() == "" {
		t.Skipf("a long test: run it with `go test %s -run '^%s$'`, or all of them with `make test-all`", pkg, t.Name())
	}
}

// UnderRace skips a test that computes so much that the race detector would make it too slow. It runs without the detector instead.
//
// The test's own function must call it, as for Long.
func UnderRace(t *testing.T) {
	t.Helper()
	packageOf(t, "UnderRace")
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

// packageOf returns the import path of the test that has called a mark. It fails the test if a helper or a subtest has, because
// nothing would ever run that test.
func packageOf(t *testing.T, mark string) string {
	t.Helper()
	const framesToCaller = 3 // runtime.Callers, packageOf and the mark
	var callers [1]uintptr
	runtime.Callers(framesToCaller, callers[:])
	caller, _ := runtime.CallersFrames(callers[:]).Next()
	pkg, isTest := strings.CutSuffix(caller.Function, "."+t.Name())
	if !isTest {
		t.Fatalf("call skip.%s in the test's own function, not in %s", mark, caller.Function)
	}
	return strings.TrimSuffix(pkg, "_test")
}

// WithoutTool skips a test unless a program is on the PATH.
func WithoutTool(t testing.TB, program string) {
	t.Helper()
	if _, err := exec.LookPath(program); err != nil {
		Missing(t, fmt.Sprintf("%s is not on the PATH: install it, or run `make test-all`", program))
	}
}

// requireVariable is set once everything has been installed and built, as in CI.
const requireVariable = "RAFTPLAY_REQUIRE_TOOLS"

// Missing skips a test because something is not installed or not built. The reason says how to get it. In `make test-all`, the test
// fails instead, so that no check is lost unnoticed.
func Missing(t testing.TB, reason string) {
	t.Helper()
	if os.Getenv(requireVariable) != "" {
		t.Fatalf("%s (%s is set, so this is a failure)", reason, requireVariable)
	}
	t.Skip(reason)
}
