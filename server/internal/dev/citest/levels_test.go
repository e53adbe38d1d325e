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

func testsThatRan(output string) string {
	return strings.Join(regexp.MustCompile(`ran \w+`).FindAllString(output, -1), ", ")
}

// Each of these tests fails if it runs to its end.
const markedTests = `package marks

import (
	"testing"

	"m/skip"
)

func TestQuick(t *testing.T) { t.Error("ran quick") }
func TestSlow(t *testing.T)  { skip.Long(t); t.Error("ran slow") }
func TestTool(t *testing.T)  { skip.WithoutTool(t, "no-such-program"); t.Error("ran tool") }
`

func TestOnlyTheQuickLevelSkipsLongTestsAndThoseWithoutTheirTool(t *testing.T) {
	t.Setenv("RAFTPLAY_TEST_ALL", "")
	module := newModule(t)
	if err := os.CopyFS(filepath.Join(module, "skip"), os.DirFS("../../../../internal/testing/skip")); err != nil {
		t.Fatal(err)
	}
	addFiles(t, module, map[string]string{"marks_test.go": markedTests})
	for _, c := range []struct{ command, ran, says string }{
		{".ci/go-test -v", "ran quick", "a long test: run it with -run '^TestSlow$'"},
		{".ci/go-test -v -run 'Slow|Tool'", "ran slow", "--- SKIP: TestTool"},
		{"RAFTPLAY_TEST_ALL=1 .ci/go-test", "ran quick, ran slow", "--- FAIL: TestTool"},
	} {
		if out, _ := shell(t, module, c.command); testsThatRan(out) != c.ran || !strings.Contains(out, c.says) {
			t.Errorf("%s prints:\n%s\nwant %+v", c.command, out, c)
		}
	}
}

func TestEachLevelRunsItsJobsAndReportsWhatItHasNotChecked(t *testing.T) {
	skip.WithoutTool(t, "make")
	skip.WithoutTool(t, "node")
	t.Setenv("RAFTPLAY_TEST_ALL", "")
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
	@.ci/job $@ 'echo ran rest$$RAFTPLAY_TEST_ALL'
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
