//go:build linux

package disttest

import (
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

// The clone has the last commit, so this test does not see other changes to the imported packages.
func TestAnotherModuleImportsACloneAsTheManualSays(t *testing.T) {
	skip.Long(t)
	skip.WithoutTool(t, "git")
	source, err := filepath.Abs(repository)
	must(t, err)
	if _, err := os.Stat(filepath.Join(source, ".git")); err != nil {
		t.Skip("a source archive cannot be cloned")
	}
	folder := filepath.Join(t.TempDir(), "my projects")
	must(t, os.Mkdir(folder, 0o755))
	address := url.URL{Scheme: "file", Path: source}
	run(t, folder, "git", "clone", "--depth", "1", address.String(), "raftplay")

	manual, err := os.ReadFile(filepath.Join(repository, "docs", "go.md"))
	must(t, err)
	blocks := regexp.MustCompile("(?s)```\\w+\n(.*?)```").FindAllStringSubmatch(string(manual), -1)
	if len(blocks) != 4 {
		t.Fatalf("docs/go.md has %d blocks of code, but this test knows four", len(blocks))
	}
	setUp, program, start, output := blocks[0][1], blocks[1][1], blocks[2][1], blocks[3][1]
	run(t, folder, "sh", "-ec", setUp)
	module := filepath.Join(folder, "failover")
	must(t, os.WriteFile(filepath.Join(module, "main.go"), []byte(program), 0o644))

	// The examples are copied, because they must work without the access to internal packages that they have at home.
	packages := []string{"core/sim", "core/store", "server/client"}
	for _, pkg := range packages {
		example, err := os.ReadFile(filepath.Join(repository, pkg, "example_test.go"))
		must(t, err)
		must(t, os.MkdirAll(filepath.Join(module, pkg), 0o755))
		must(t, os.WriteFile(filepath.Join(module, pkg, "example_test.go"), example, 0o644))
	}

	// The manual shortens the link, which differs between versions.
	want := regexp.MustCompile(strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(output)), "…", `[\w-]+`) + "$")
	if got := run(t, module, "sh", "-ec", start); !want.MatchString(got) {
		t.Errorf("the program prints\n%s\nbut docs/go.md has\n%s", got, output)
	}
	if got := run(t, module, "go", "test", "-vet=off", "-v", "./..."); strings.Count(got, "--- PASS: Example") != len(packages) {
		t.Errorf("not all examples have run:\n%s", got)
	}
}
