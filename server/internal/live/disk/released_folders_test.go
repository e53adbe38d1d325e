package disk

import (
	"archive/zip"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"testing"
)

// A synced.json that cannot be read counts as missing, so a folder that merely opens proves nothing about it.
func TestTheSyncedStateOfReleasesRevealsALostLog(t *testing.T) {
	for _, pattern := range []string{"../../../raftplay/testdata/version-*/data.zip", "../../dev/torture/testdata/version-*/folders.zip"} {
		archives, _ := filepath.Glob(pattern)
		folders := 0
		for _, name := range archives {
			archive, err := zip.OpenReader(name)
			if err != nil {
				t.Fatal(err)
			}
			defer archive.Close()
			files, _ := fs.Glob(archive, "*/synced.json")
			for _, file := range files {
				folder, _ := fs.Sub(archive, path.Dir(file))
				t.Run(path.Join(name, file), func(t *testing.T) { checkLostLogIsNoticed(t, folder) })
			}
			folders += len(files)
		}
		if folders == 0 {
			t.Errorf("no folder in %s has synced.json", pattern)
		}
	}
}

func checkLostLogIsNoticed(t *testing.T, folder fs.FS) {
	dir := t.TempDir()
	if err := os.CopyFS(dir, folder); err != nil {
		t.Fatal(err)
	}
	open := func() error {
		id, err := ReadStoreID(dir)
		if err != nil {
			return err
		}
		f, err := OpenFolder(Options{Dir: dir, StoreID: id})
		if err != nil {
			return err
		}
		return f.Close()
	}
	if err := open(); err != nil {
		t.Fatalf("the intact folder: %v", err)
	}

	logs, _ := fs.Glob(folder, "*"+logSuffix)
	for _, log := range logs {
		if err := os.Truncate(filepath.Join(dir, log), 1); err != nil {
			t.Fatal(err)
		}
	}
	if err := open(); !errors.Is(err, ErrCorrupt) {
		t.Errorf("with logs that are cut short: %v, want %v", err, ErrCorrupt)
	}

	if err := os.Remove(filepath.Join(dir, "synced.json")); err != nil {
		t.Fatal(err)
	}
	if err := open(); err != nil {
		t.Errorf("this loss also shows without synced.json, so the test needs another: %v", err)
	}
}
