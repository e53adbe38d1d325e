//go:build unix

package citest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

// project returns the folder of this project. Go repeats a test only if a file has changed that the test itself has looked at, so
// it looks at those that the test's commands read.
func project(t *testing.T, files ...string) string {
	t.Helper()
	const root = "../../../.."
	for _, file := range files {
		if _, err := os.Stat(filepath.Join(root, file)); err != nil {
			skip.Missing(t, file+" is missing: run `make build`")
		}
	}
	return root
}

func TestOnlyAPageThatMayBePassedOnWaitsForBrotli(t *testing.T) {
	skip.WithoutTool(t, "make")
	root := project(t, "Makefile", ".ci/jobs.mk")
	t.Setenv("MAKEFLAGS", "")
	t.Setenv("RAFTPLAY_TEST_ALL", "")
	for target, want := range map[string]bool{"run": false, "quick/browser": false, "build": true, "install": true, "dist": true} {
		out, code := shell(t, root, "make --dry-run --always-make "+target)
		commands := strings.Split(out, "\n")
		if code != 0 || !slices.Contains(commands, "bin/precompress -brotli=false") || slices.Contains(commands, "bin/precompress") != want {
			t.Errorf("make %s: want Brotli to be %v, but got exit code %d after:\n%s", target, want, code, out)
		}
	}
}

func TestWithoutABrowserTheMainFlowsAreLeftOutUnlessToolsAreRequired(t *testing.T) {
	skip.Long(t)
	root := project(t, ".ci/main-flows", "ui/findBrowser.ts", "ui/chromium.js", "ui/node_modules/.package-lock.json")
	t.Setenv("CHROMIUM", filepath.Join(t.TempDir(), "no-browser"))
	t.Setenv("PLAYWRIGHT_BROWSERS_PATH", t.TempDir())
	for required, want := range map[string]int{"": 0, "1": 1} {
		out, code := shell(t, root, "RAFTPLAY_TEST_ALL="+required+" .ci/main-flows")
		if code != want || !strings.Contains(out, "left out: the page's main flows") {
			t.Errorf("RAFTPLAY_TEST_ALL=%s: exit code %d after:\n%s", required, code, out)
		}
	}
	out, code := shell(t, root, "NODE_OPTIONS=--import=./missing.js RAFTPLAY_TEST_ALL= .ci/main-flows")
	if code == 0 || strings.Contains(out, "left out") {
		t.Errorf("a broken search for a browser has the exit code %d after:\n%s", code, out)
	}
}
