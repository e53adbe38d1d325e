//go:build linux

package disttest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

const repository = "../../../.."

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// run runs a command in a folder, and returns its output.
func run(t *testing.T, folder string, args ...string) string {
	t.Helper()
	command := exec.Command(args[0], args[1:]...)
	command.Dir = folder
	out, err := command.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// newRepository returns a repository with what .ci/version needs, and a function that commits at a time and returns the version.
func newRepository(t *testing.T) (folder string, commit func(date string) string) {
	t.Helper()
	skip.WithoutTool(t, "git")
	if _, err := os.Stat(filepath.Join(repository, ".git")); err != nil {
		t.Skip("in a source archive, the script's commit is filled in")
	}
	folder = t.TempDir()
	for _, name := range []string{".ci/version", ".gitattributes", "core/version.go"} {
		content, err := os.ReadFile(filepath.Join(repository, name))
		must(t, err)
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(folder, name)), 0o755))
		must(t, os.WriteFile(filepath.Join(folder, name), content, 0o755))
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	run(t, folder, "git", "init")
	run(t, folder, "git", "add", ".")
	return folder, func(date string) string {
		t.Setenv("GIT_COMMITTER_DATE", date)
		run(t, folder, "git", "-c", "user.name=test", "-c", "user.email=", "commit", "--allow-empty", "-m", date)
		return run(t, folder, ".ci/version", "package")
	}
}

func TestPackageVersionsGrowWithEachCommit(t *testing.T) {
	skip.Long(t)
	skip.WithoutTool(t, "dpkg")
	folder, commit := newRepository(t)
	before := commit("2026-12-01T10:00:00Z")
	// In the same second, with a clock that is behind, and later.
	for _, date := range []string{"2026-12-01T10:00:00Z", "2025-01-01T10:00:00Z", "2026-12-01T10:00:01Z"} {
		version := commit(date)
		run(t, folder, "dpkg", "--compare-versions", version, "gt", before)
		before = version
	}
	commit("2026-12-02T10:00:00Z")
	shallow := t.TempDir()
	run(t, shallow, "git", "clone", "--depth", "1", "file://"+folder, ".")
	run(t, folder, "dpkg", "--compare-versions", run(t, shallow, ".ci/version", "package"), "gt", before)
}

func TestASourceTreeKnowsItsOwnCommitOrNone(t *testing.T) {
	skip.Long(t)
	folder, commit := newRepository(t)
	commit("2026-12-01T10:00:00Z")
	first := run(t, folder, "git", "rev-parse", "HEAD")
	run(t, folder, "sh", "-c", "mkdir archive copy && git archive HEAD | tar -x -C archive && cp -R .ci core copy")
	commit("2026-12-02T10:00:00Z")
	second := run(t, folder, "git", "rev-parse", "HEAD")
	for tree, want := range map[string]string{".": second, "archive": first, "copy": "unknown"} {
		if got := run(t, filepath.Join(folder, tree), ".ci/version", "commit"); got != want {
			t.Errorf("%s: the commit is %s, not %s", tree, got, want)
		}
	}
	run(t, folder, "git", "rm", ".gitattributes")
	if got := run(t, folder, ".ci/version", "commit"); got != second+" with changes" {
		t.Errorf("after a change, the commit is %s", got)
	}
}
