// Package checkout finds the Raft lab in a student's files, and builds its tests with the probe. It writes nothing there.
package checkout

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// A search goes this far below the folder that it starts from.
const (
	depthMax   = 4
	foldersMax = 5000
)

// Find returns the folder of the Raft package, given any folder or file of the checkout.
func Find(start string) (string, error) {
	dir, err := filepath.Abs(start)
	resolved := dir
	if err == nil {
		resolved, err = filepath.EvalSymlinks(dir)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("there is no folder %s; to choose tests, use --run", start)
	} else if err != nil {
		return "", err
	}
	// A link may lead into a checkout, or out of it.
	if lab, err := findFrom(resolved); err == nil || resolved == dir {
		return lab, err
	}
	return findFrom(dir)
}

func findFrom(dir string) (string, error) {
	// Above the start, the search goes deep only from the top of a checkout, so that it never takes a neighbour's lab.
	for at := dir; ; at = filepath.Dir(at) {
		top := exists(at, ".git")
		labs := slices.Concat(labsIn(at), labsIn(filepath.Join(at, "src")))
		if isLab(at) {
			labs = []string{at}
		} else if len(labs) == 0 && (at == dir || top) {
			labs = labsBelow(at)
		}
		switch {
		case len(labs) == 1:
			return labs[0], nil
		case len(labs) > 1:
			return "", fmt.Errorf("there are %d Raft labs in %s, so name one, such as %s or %s", len(labs), at, labs[0], labs[1])
		case top || at == filepath.Dir(at):
			return "", fmt.Errorf("there is no Raft lab in or above %s: it would have src/raft or src/raft1, with the course's tests, beside src/labrpc", dir)
		}
	}
}

func exists(path ...string) bool {
	_, err := os.Stat(filepath.Join(path...))
	return err == nil
}

// isLab reports whether a folder beside labrpc has tests of a Raft.
func isLab(dir string) bool {
	if name := filepath.Base(dir); !exists(dir, "..", "labrpc") || name != "raft" && name != "raft1" && !exists(dir, "raft.go") {
		return false
	}
	entries, _ := os.ReadDir(dir)
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return strings.HasSuffix(e.Name(), "_test.go") })
}

// labsIn prefers the course's names to a student's copies, and the newer name to the older.
func labsIn(dir string) []string {
	if !exists(dir, "labrpc") {
		return nil
	}
	for _, name := range []string{"raft1", "raft"} {
		if isLab(filepath.Join(dir, name)) {
			return []string{filepath.Join(dir, name)}
		}
	}
	return slices.DeleteFunc(subfolders(dir), func(sub string) bool { return !isLab(sub) })
}

func labsBelow(dir string) (labs []string) {
	level := subfolders(dir)
	for depth := 0; depth < depthMax && len(level) <= foldersMax; depth++ {
		var next []string
		for _, sub := range level {
			labs, next = append(labs, labsIn(sub)...), append(next, subfolders(sub)...)
		}
		level = next
	}
	return labs
}

func subfolders(dir string) (paths []string) {
	entries, _ := os.ReadDir(dir)
	for _, e := range entries {
		if e.IsDir() && !strings.HasPrefix(e.Name(), ".") && e.Name() != "__MACOSX" {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths
}
