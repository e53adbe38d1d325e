//go:build unix

package disk

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func modeOf(t *testing.T, name string) fs.FileMode {
	t.Helper()
	info, err := os.Stat(name)
	if err != nil {
		t.Fatal(err)
	}
	return info.Mode().Perm()
}

// eachFile visits the files of a store, apart from that of its lock, which is empty.
func eachFile(t *testing.T, dir string, visit func(name string)) {
	t.Helper()
	entries, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.Type().IsRegular() && entry.Name() != "LOCK" {
			visit(filepath.Join(dir, entry.Name()))
		}
	}
}

func wantMode(t *testing.T, name string, want fs.FileMode) {
	t.Helper()
	if got := modeOf(t, name); got != want {
		t.Errorf("%s has the mode %v, want %v", name, got, want)
	}
}

// openPublicFolder gives a store's folder the modes that version 0.4 gave it, and opens it after prepare.
func openPublicFolder(t *testing.T, prepare func(dir string) error) (dir string) {
	t.Helper()
	o := createDataDir(t)
	err := os.Chmod(o.Dir, 0o755)
	eachFile(t, o.Dir, func(name string) { err = errors.Join(err, os.Chmod(name, 0o644)) })
	if err := errors.Join(err, prepare(o.Dir)); err != nil {
		t.Fatal(err)
	}
	e, err := Open(o)
	if err == nil {
		err = e.Close()
	}
	if err != nil {
		t.Fatal(err)
	}
	return o.Dir
}

func TestANewFolderAndItsFilesArePrivate(t *testing.T) {
	dir := createDataDir(t).Dir
	wantMode(t, dir, 0o700)
	eachFile(t, dir, func(name string) { wantMode(t, name, 0o600) })
}

func TestAPublicFolderBecomesPrivateWhenItIsOpened(t *testing.T) {
	wantMode(t, openPublicFolder(t, func(string) error { return nil }), 0o700)
}

func TestInTheFolderOfAnotherAccountOnlyTheStoresOwnFilesBecomePrivate(t *testing.T) {
	if os.Geteuid() != 0 {
		t.Skip("only root can give a folder away")
	}
	const nobody = 65534
	linked := filepath.Join(t.TempDir(), "linked")
	dir := openPublicFolder(t, func(dir string) error {
		return errors.Join(
			os.WriteFile(linked, nil, 0o644), os.Chmod(linked, 0o644), os.Symlink(linked, filepath.Join(dir, "link")), os.Chown(dir, nobody, nobody))
	})
	wantMode(t, dir, 0o755)
	wantMode(t, linked, 0o644)
	eachFile(t, dir, func(name string) { wantMode(t, name, 0o600) })
}
