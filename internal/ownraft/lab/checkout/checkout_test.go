package checkout

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"raftplay/internal/ownraft/lab/standin"
)

func TestTheLabIsFoundFromAnyFolderOfItsCheckout(t *testing.T) {
	root, _ := filepath.EvalSymlinks(t.TempDir())
	for _, file := range strings.Fields(`
		a/src/labrpc/x a/src/raft/a_test.go a/src/raft-old/a_test.go a/src/raft-old/raft.go a/src/mr/deep/x a/notes/x
		b/src/labrpc/x b/src/raft1/a_test.go b/src/raft/a_test.go
		c/.git/x c/docs/x c/courses/mit/labrpc/x c/courses/mit/mine/raft.go c/courses/mit/mine/a_test.go
		d/raft/a_test.go`) {
		_ = os.MkdirAll(filepath.Join(root, file, ".."), 0o777)
		_ = os.WriteFile(filepath.Join(root, file), nil, 0o666)
	}
	_ = os.Symlink(filepath.Join(root, "a", "src", "mr"), filepath.Join(root, "link"))
	for start, want := range map[string]string{
		"a": "a/src/raft ", "a/src": "a/src/raft ", "a/src/mr/deep": "a/src/raft ", "a/notes": "a/src/raft ", "a/src/raft/a_test.go": "a/src/raft ",
		"link": "a/src/raft ", "a/src/raft-old": "a/src/raft-old ", "b": "b/src/raft1 ", "b/src/raft": "b/src/raft ", "c/docs": "mit/mine ",
		".": "there are 3 Raft labs", "d": "no Raft lab", "e": "no folder",
	} {
		if got := fmt.Sprintln(Find(filepath.Join(root, start))); !strings.Contains(got, want) {
			t.Errorf("from %s: got %s, want %s", start, got, want)
		}
	}
}

func TestEditsMoveNoLineAndSpareTheStudentsFile(t *testing.T) {
	for _, year := range standin.Years {
		dir, err := standin.Write(t.TempDir(), year)
		c := editCourse(dir, "daemon")
		if err != nil || c.unrecognized() != nil {
			t.Fatal(year, err, c.unrecognized())
		}
		for _, s := range c.files {
			if text := s.edited("probe"); strings.Count(text, "\n") != strings.Count(s.text, "\n") || filepath.Base(s.path) == "raft.go" && text != s.text {
				t.Errorf("%d: %s", year, text)
			}
		}
	}
}
