//go:build unix

package citest

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

func addFiles(t *testing.T, module string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		file := filepath.Join(module, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

// newMarkedModule adds internal/testing/skip to a new module, and a package whose tests use it. Each of them fails if it runs to its end.
func newMarkedModule(t *testing.T) string {
	t.Helper()
	t.Setenv("RAFTPLAY_REQUIRE_TOOLS", "")
	module := newModule(t)
	if err := os.CopyFS(filepath.Join(module, "internal", "testing", "skip"), os.DirFS("../../../../internal/testing/skip")); err != nil {
		t.Fatal(err)
	}
	addFiles(t, module, map[string]string{"marks/marks_test.go": `package marks_test

import (
	"testing"

	"m/internal/testing/skip"
)

func TestQuick(t *testing.T) {
	t.Error("ran quick")
}
` + markedTest("TestSlow", "Long(t)") + markedTest("TestBulky", "Long(t)", "UnderRace(t)") +
		markedTest("TestTool", `WithoutTool(t, "no-such-program")`) + `
func TestHidden(t *testing.T) { t.Run("part", func(t *testing.T) { skip.Long(t) }) }
`})
	return module
}

// markedTest writes no mark at the start of a line of this file, where .ci/marked would find it.
func markedTest(name string, marks ...string) string {
	text := "\nfunc " + name + "(t *testing.T) {\n"
	for _, mark := range marks {
		text += "\tskip." + mark + "\n"
	}
	return text + "\tt.Error(\"ran " + strings.ToLower(name[len("Test"):]) + "\")\n}\n"
}

func testsThatRan(output string) string {
	return strings.Join(regexp.MustCompile(`ran \w+`).FindAllString(output, -1), ", ")
}

func TestALongTestIsSkippedWithACommandThatRunsIt(t *testing.T) {
	module := newMarkedModule(t)
	out, _ := shell(t, module, "go test -vet=off -v ./marks")
	if got := testsThatRan(out); got != "ran quick" {
		t.Errorf("%s in:\n%s", got, out)
	}
	for _, want := range []string{"no-such-program is not on the PATH: install it", "call skip.Long in the test's own function"} {
		if !strings.Contains(out, want) {
			t.Errorf("no %q in:\n%s", want, out)
		}
	}
	command := regexp.MustCompile("`(go test .*TestSlow.*?)`").FindStringSubmatch(out)
	if command == nil {
		t.Fatalf("no command in:\n%s", out)
	}
	if out, _ = shell(t, module, command[1]+" -vet=off"); testsThatRan(out) != "ran slow" {
		t.Errorf("%s prints:\n%s", command[1], out)
	}
}

func TestTheSecondLevelRunsOnlyWhatTheFirstHasSkipped(t *testing.T) {
	module := newMarkedModule(t)
	for marks, want := range map[string]string{"Long": "ran slow, ran bulky", "Long,UnderRace": "ran bulky"} {
		if out, code := shell(t, module, ".ci/marked "+marks+" ./..."); testsThatRan(out) != want || code == 0 {
			t.Errorf("%s: exit code %d, and not %q in:\n%s", marks, code, want, out)
		}
	}
	if out, code := shell(t, module, ".ci/marked Long ./fails"); out != "" || code != 0 {
		t.Errorf("without a long test: exit code %d after:\n%s", code, out)
	}
}

func TestAMissingToolIsAFailureWhereToolsAreRequired(t *testing.T) {
	out, code := shell(t, newMarkedModule(t), "RAFTPLAY_REQUIRE_TOOLS=1 .ci/go-test ./marks -run TestTool")
	if code == 0 || !strings.Contains(out, "no-such-program is not on the PATH") || testsThatRan(out) != "" {
		t.Errorf("exit code %d after:\n%s", code, out)
	}
}

func TestEachLevelRunsItsJobsAndReportsWhatItHasNotChecked(t *testing.T) {
	skip.WithoutTool(t, "make")
	skip.WithoutTool(t, "node")
	t.Setenv("RAFTPLAY_REQUIRE_TOOLS", "")
	module := newModule(t)
	addFiles(t, module, map[string]string{
		"Makefile": "include .ci/jobs.mk\ntest-tools:\n\t@echo ran tools\nbroken:\n\t@false\n",
		".ci/jobs.mk": `alone/both:
	@.ci/job $@ 'echo ran alone'
quick/both:
	@.ci/job $@ 'echo ran quick'
quick/optional:
	@.ci/job $@ 'echo "left out: a check without its tool"'
rest/both:
	@.ci/job $@ 'echo ran rest$$RAFTPLAY_REQUIRE_TOOLS'
rest/failing:
	@.ci/job $@ 'false | cat; echo ran on'
quick/unbuilt: $(BROKEN)
	@.ci/job $@ 'true'
`,
	})
	for _, c := range []struct {
		command, ran, says string
		code               int
	}{
		{".ci/test --quick", "ran quick", "2 passed, 0 failed\n\nLeft out:\n- a check without its tool\n", 0},
		{".ci/test both", "ran tools, ran quick, ran rest1, ran alone", "3 passed, 0 failed", 0},
		{".ci/test --rest", "ran tools, ran rest1, ran alone", "2 passed, 1 failed\nfailed: rest:failing\nrepeat: make test PARTS=failing", 1},
		{"BROKEN=broken .ci/test both unbuilt", "ran tools", "0 passed, 1 failed\nfailed: build\n", 1},
	} {
		if out, code := shell(t, module, c.command); testsThatRan(out) != c.ran || !strings.Contains(out, c.says) || code != c.code {
			t.Errorf("%s: exit code %d after:\n%s\nwant %+v", c.command, code, out, c)
		}
	}
}

func TestJobsThatNeedAllCoresRunOneAtATime(t *testing.T) {
	skip.WithoutTool(t, "make")
	module := newModule(t)
	// make has a job server only if it may run several jobs at once.
	const recipe = "\n\t@.ci/job $@ 'echo ran $(if $(findstring jobserver,$(MAKEFLAGS)),together,alone)'\n"
	addFiles(t, module, map[string]string{
		"Makefile":    "include .ci/jobs.mk\ntest-tools:\n",
		".ci/jobs.mk": "alone/first:" + recipe + "alone/second:" + recipe + "rest/first:" + recipe,
	})
	if out, code := shell(t, module, ".ci/test --rest"); testsThatRan(out) != "ran together, ran alone, ran alone" || code != 0 {
		t.Errorf("exit code %d after:\n%s", code, out)
	}
}
