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

// newModule writes a module in which b imports a, the tests of c import b, and so does a program for browsers. It has the scripts.
func newModule(t *testing.T) string {
	t.Helper()
	files := fstest.MapFS{}
	for name, text := range map[string]string{
		"go.mod":           "module m\n\ngo 1.26\n",
		"a/a.go":           "package a\n\nimport _ \"embed\"\n\n//go:embed list.txt\nvar List string\n",
		"a/list.txt":       "",
		"a/testdata/x/y":   "",
		"b/b.go":           "package b\n\nimport _ \"m/a\"\n",
		"c/c_test.go":      "package c_test\n\nimport _ \"m/b\"\n",
		"page/main_js.go":  "package main\n\nimport _ \"m/b\"\n",
		"orphan/orphan.go": "package orphan\n\nimport _ \"m/gone\"\n",
		"fails/a_test.go": `package fails

import "testing"

func TestOne(t *testing.T)     { t.Run("a part", func(t *testing.T) { t.Error("the first") }) }
func TestOneMore(t *testing.T) { t.Error("the second") }
func TestPasses(t *testing.T)  {}
`,
	} {
		files[name] = &fstest.MapFile{Data: []byte(text)}
	}
	for _, name := range []string{"affected", "go-test", "go-flags", "test", "jobs.mk", "job", "parts", "marked", "need"} {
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

func TestAChangeConcernsItsPackageAndThoseThatImportIt(t *testing.T) {
	module := newModule(t)
	for files, want := range map[string]string{
		"a/a.go":                      "changed ./a, importer ./b",
		"a/list.txt":                  "changed ./a, importer ./b",
		"a/testdata/x/y a/a_test.go":  "changed ./a",
		"'b/a deleted file.go'":       "changed ./b, importer ./c, importer ./page",
		"gone/gone.go":                "importer ./orphan",
		"README.md a/README.md":       "",
		"page/main_js.go c/c_test.go": "changed ./c, changed ./page",
		"go.sum":                      "changed ./a, changed ./b, changed ./c, changed ./fails, changed ./orphan, changed ./page",
	} {
		out, code := shell(t, module, ".ci/affected "+files)
		if got := strings.ReplaceAll(out, "\n", ", "); got != want || code != 0 {
			t.Errorf("%s: got %q and exit code %d, want %q", files, got, code, want)
		}
	}
}

func TestAFailureEndsWithTheCommandThatRepeatsThatOneTest(t *testing.T) {
	module := newModule(t)
	out, code := shell(t, module, ".ci/go-test -short ./a ./fails")
	const first = ".ci/go-test -short ./fails -run '^TestOne$'"
	if want := "repeat: " + first + "\nrepeat: .ci/go-test -short ./fails -run '^TestOneMore$'"; code == 0 || !strings.HasSuffix(out, want) {
		t.Fatalf("exit code %d after:\n%s\nwant a failure that ends with:\n%s", code, out, want)
	}
	if out, code = shell(t, module, first); code == 0 || !strings.Contains(out, "the first") || strings.Contains(out, "the second") {
		t.Errorf("exit code %d after:\n%s\nwant only the first failure", code, out)
	}
	if out, code = shell(t, module, ".ci/go-test ./orphan"); code == 0 || !strings.HasSuffix(out, "repeat: .ci/go-test ./orphan") {
		t.Errorf("exit code %d after:\n%s\nwant the command for the package that does not compile", code, out)
	}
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
