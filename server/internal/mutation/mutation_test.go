package mutation

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Neither `make mutate` nor `make hunt` is part of `make test`, so their lists would go out of date unnoticed.
func TestEveryMutationFitsTheSourceAndNamesATest(t *testing.T) {
	t.Chdir("../../..")
	for _, list := range []string{Behaviours, RealBugs} {
		all, err := Read(list)
		if err != nil || len(all) < 30 {
			t.Fatalf("%s has %d mutations: %v", list, len(all), err)
		}
		for _, m := range all {
			if _, err := m.WriteOverlay(t.TempDir()); err != nil {
				t.Errorf("%s: %v", list, err)
			}
			if len(m.Tests) == 0 {
				t.Errorf("%s names no test for %s", list, m.Edits[0].Old)
			}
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
