package mutation

import (
	"cmp"
	"encoding/json"
	"errors"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/testing/skip"
)

func readAll(t *testing.T) (all []Mutation) {
	t.Chdir("../../..")
	for _, list := range []string{Behaviours, RealBugs} {
		listed, err := Read(list)
		if err != nil || len(listed) < 30 {
			t.Fatalf("%s has %d mutations: %v", list, len(listed), err)
		}
		all = append(all, listed...)
	}
	return all
}

// Neither `make mutate` nor `make hunt` is part of `make test`, so their lists would go out of date unnoticed.
func TestEveryMutationFitsTheSourceAndNamesTestsThatExist(t *testing.T) {
	sources := map[string]string{}
	for _, m := range readAll(t) {
		if _, err := m.WriteOverlay(t.TempDir()); err != nil {
			t.Error(err)
		}
		for _, test := range m.Tests {
			if sources[test.Package] == "" {
				names, _ := filepath.Glob(test.Package + "/*_test.go")
				for _, name := range names {
					text, _ := os.ReadFile(name)
					sources[test.Package] += string(text)
				}
			}
			if name, _, _ := strings.Cut(test.Name, "/"); !strings.Contains(sources[test.Package], "func "+name+"(") {
				t.Errorf("%s has no %s", test.Package, name)
			}
		}
	}
}

// Checking the types takes a small part of the time of a build.
func TestEveryMutationCompiles(t *testing.T) {
	skip.Long(t)
	all, positions := readAll(t), token.NewFileSet()
	compiled := func(imported string) (io.ReadCloser, error) {
		name, err := exec.Command("go", "list", "-export", "-f", "{{.Export}}", imported).Output()
		if err != nil {
			return nil, err
		}
		return os.Open(strings.TrimSpace(string(name)))
	}
	config := types.Config{Importer: importer.ForCompiler(positions, "gc", compiled)}
	for _, m := range all {
		flag, err := m.WriteOverlay(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		var overlay struct{ Replace map[string]string }
		text, _ := os.ReadFile(strings.TrimPrefix(flag, "-overlay="))
		if err := json.Unmarshal(text, &overlay); err != nil {
			t.Fatal(err)
		}
		folder := path.Dir(m.Edits[0].File)
		source, err := build.ImportDir(folder, 0)
		var files []*ast.File
		for _, name := range source.GoFiles {
			name = path.Join(folder, name)
			file, errParse := parser.ParseFile(positions, cmp.Or(overlay.Replace[name], name), nil, 0)
			files, err = append(files, file), errors.Join(err, errParse)
		}
		if err == nil {
			_, err = config.Check(folder, positions, files, nil)
		}
		if err != nil {
			t.Errorf("the mutation for %s: %v", m.Tests[0].Name, err)
		}
	}
}

func TestEditsOfOneFileAddUpAndLeaveItAsItIs(t *testing.T) {
	t.Chdir(t.TempDir())
	const source = "one\n\ttwo\nthree\nthree\n"
	if err := os.WriteFile("a.go", []byte(source), 0o600); err != nil {
		t.Fatal(err)
	}
	m, err := parse("# why\nbug b\ntest ./p TestA\nfile a.go\n-  one\n+ 1\n+ 1.5\n-two\n")
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	if _, err := m.WriteOverlay(folder); err != nil {
		t.Fatal(err)
	}
	changed, _ := os.ReadFile(filepath.Join(folder, "0.go"))
	intact, _ := os.ReadFile("a.go")
	if string(changed) != "1\n1.5\nthree\nthree\n" || string(intact) != source {
		t.Errorf("the copy is %q, and the file %q", changed, intact)
	}
	for _, old := range []string{"three", "four"} {
		_, err := Mutation{Edits: []Edit{{File: "a.go", Old: old}}}.WriteOverlay(folder)
		if err == nil || !strings.Contains(err.Error(), "exactly once: "+old) {
			t.Errorf("%s: %v", old, err)
		}
	}
}
