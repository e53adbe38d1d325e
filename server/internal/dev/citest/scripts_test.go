//go:build unix

package citest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// newModule writes a module that has nothing but the scripts.
func newModule(t *testing.T) string {
	t.Helper()
	files := fstest.MapFS{"go.mod": {Data: []byte("module m\n\ngo 1.27\n")}}
	for _, name := range []string{"go-test", "go-flags", "test", "jobs.mk", "job", "parts", "need"} {
		script, err := os.ReadFile("../../../../.ci/" + name)
		if err != nil {
			t.Fatal(err)
		}
		files[".ci/"+name] = &fstest.MapFile{Data: script, Mode: 0o755}
	}
	folder := filepath.Join(t.TempDir(), "a module")
	if err := os.CopyFS(folder, files); err != nil {
		t.Fatal(err)
	}
	return folder
}

// shell returns what a command prints, and its exit code.
func shell(t *testing.T, folder, line string) (string, int) {
	t.Helper()
	command := exec.Command("bash", "-c", line)
	command.Dir = folder
	out, err := command.CombinedOutput()
	if command.ProcessState == nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(out)), command.ProcessState.ExitCode()
}

func TestAPartFailsAtItsFirstFailedCommandAndTheSummaryEndsWithHowToRepeatIt(t *testing.T) {
	out, code := shell(t, newModule(t), `set -euo pipefail; source .ci/parts; begin_parts
		early() { false; true; }
		named() { echo "repeat: one test"; false; }
		part a "all of a" early & part b "all of b" named & part c "all of c" true & wait
		summarize`)
	if want := "1 passed, 2 failed\nfailed: a\nfailed: b\nrepeat: all of a\nrepeat: one test"; code != 1 || !strings.HasSuffix(out, want) {
		t.Errorf("exit code %d after:\n%s\nwant a failure that ends with:\n%s", code, out, want)
	}
}

func TestTheSummaryRecallsWhyAPartHasFailed(t *testing.T) {
	out, _ := shell(t, newModule(t), `set -euo pipefail; source .ci/parts; begin_parts
		fails() { echo "the cause"; false; }
		part a "all of a" fails; part b "all of b" echo "later output"
		summarize`)
	if want := "later output\n\n== a has failed, and ended with:\nthe cause\n\n1 passed, 1 failed\n"; !strings.Contains(out, want) {
		t.Errorf("got:\n%s\nwant it to contain:\n%s", out, want)
	}
}

func TestAnUnknownPartIsRefusedBeforeAnythingIsInstalled(t *testing.T) {
	out, code := shell(t, newModule(t), ".ci/test core pgae")
	if code != 2 || !strings.HasPrefix(out, `make: there is no part "pgae". The parts are: `) || !strings.Contains(out, " page ") {
		t.Errorf("exit code %d after: %s", code, out)
	}
}
