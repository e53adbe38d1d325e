package checkout

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Workspace is a copy of a checkout's folders and small files, for one run at a time. A Raft may read its settings there, expect a folder
// for its logs, or create a file that must not exist yet.
type Workspace struct {
	// Dir is the copy of the Raft's folder.
	Dir string
	// root is a copy of pristine, which no run touches.
	root, pristine string
}

// untouched is the time of each copied file, so that any write shows however coarse the file system's clock is.
var untouched = time.Date(2020, time.January, 1, 0, 0, 0, 0, time.UTC)

// NewWorkspace returns one in a folder that need not exist. Call Reset before each run.
func (l *Lab) NewWorkspace(root string) *Workspace {
	return &Workspace{Dir: filepath.Join(root, "src", filepath.Base(l.Dir)), root: root, pristine: l.pristine}
}

// Reset undoes what a run has done. It copies only what has changed, because a checkout may hold thousands of logs.
func (w *Workspace) Reset() error { return resetFolder(w.pristine, w.root) }

// Remove removes the copy.
func (w *Workspace) Remove() { _ = os.RemoveAll(w.root) }

func resetFolder(pristine, folder string) error {
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	wanted, err := os.ReadDir(pristine)
	if err != nil {
		return err
	}
	kept, err := removeChanged(folder, wanted)
	if err != nil {
		return err
	}
	for _, e := range wanted {
		from, to := filepath.Join(pristine, e.Name()), filepath.Join(folder, e.Name())
		if e.IsDir() {
			err = resetFolder(from, to)
		} else if !kept[e.Name()] {
			copyFile(from, to)
			err = os.Chtimes(to, untouched, untouched)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// removeChanged removes what is not as it was copied, and returns the names of the rest.
func removeChanged(folder string, wanted []fs.DirEntry) (kept map[string]bool, err error) {
	present, err := os.ReadDir(folder)
	if err != nil {
		return nil, err
	}
	types := map[string]fs.FileMode{}
	for _, e := range wanted {
		types[e.Name()] = e.Type()
	}
	kept = map[string]bool{}
	for _, e := range present {
		wantedType, isWanted := types[e.Name()]
		if isWanted && wantedType == e.Type() && (e.IsDir() || isUntouched(e)) {
			kept[e.Name()] = true
		} else if err := os.RemoveAll(filepath.Join(folder, e.Name())); err != nil {
			return nil, err
		}
	}
	return kept, nil
}

func isUntouched(e fs.DirEntry) bool {
	info, err := e.Info()
	return err == nil && info.ModTime().Equal(untouched)
}

// copyData copies folders and small files, as far as it can.
func copyData(from, to string) {
	const fileBytesMax, entriesMax = 64 << 10, 2000
	entries := 0
	_ = fs.WalkDir(os.DirFS(from), ".", func(path string, e fs.DirEntry, err error) error {
		switch entries++; {
		case entries > entriesMax:
			return fs.SkipAll
		case err != nil, e.IsDir() && e.Name() == ".git":
			return fs.SkipDir
		case e.IsDir():
			_ = os.MkdirAll(filepath.Join(to, path), 0o700)
		case !strings.HasSuffix(path, ".go"):
			if info, err := os.Stat(filepath.Join(from, path)); err == nil && info.Mode().IsRegular() && info.Size() <= fileBytesMax {
				copyFile(filepath.Join(from, path), filepath.Join(to, path))
			}
		}
		return nil
	})
}

func copyFile(from, to string) {
	if text, err := os.ReadFile(from); err == nil {
		_ = os.WriteFile(to, text, 0o600)
	}
}
