// Package repository has only tests. They check the source and the docs as a whole: imports, determinism, comments, links, limits, and
// the texts for translators.
package repository

import (
	"io/fs"
	"log"
	"os"
	"path"
	"strings"
	"testing"
)

// goFolders are the folders at the top that have Go code.
var goFolders = []string{"core", "internal", "server", "static", "wasm"}

// The tests name files by their paths in the repository.
func TestMain(m *testing.M) {
	if err := os.Chdir("../../../.."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

// visit calls check for every file below folder that has the suffix, except for tests and their data.
func visit(t *testing.T, root fs.FS, folder, suffix string, check func(name string, source []byte)) {
	t.Helper()
	visited := 0
	err := fs.WalkDir(root, folder, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Name() == "testdata" {
			return fs.SkipDir
		}
		if err != nil || path.Ext(name) != suffix || strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(root, name)
		if err == nil {
			visited++
			check(name, source)
		}
		return err
	})
	if err != nil || visited == 0 {
		t.Fatalf("%d files of %s were read: %v", visited, folder, err)
	}
}

// within reports whether a path is one of the folders or lies below one.
func within(name string, folders ...string) bool {
	for _, folder := range folders {
		if name == folder || strings.HasPrefix(name, folder+"/") {
			return true
		}
	}
	return false
}
