package site

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

const (
	// manifestFile has a line with the hash and the name of each file that was written. After an interruption, it has those of both the old
	// and the new site.
	manifestFile = ".raftplay-site"
	// draftFile is the name of each file until it is complete.
	draftFile = manifestFile + ".part"
)

// leftAlone are the names of what git and file managers put into folders.
var leftAlone = []string{".git", ".DS_Store", "Thumbs.db", "desktop.ini"}

// Folder is a folder in which a site can be written without loss.
type Folder struct {
	path string
	// old holds the manifest's line for each file that is there.
	old map[string]string
}

// Open creates a folder, or checks that it has nothing but an unchanged site or a part of one.
func Open(path string) (*Folder, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%s is a file, and a site needs a folder", path)
	}
	if err := os.MkdirAll(path, 0o755); err != nil {
		return nil, err
	}
	there := os.DirFS(path)
	saved, err := fs.ReadFile(there, manifestFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	manifest := string(withUnixLines(saved))
	f := &Folder{path: path, old: map[string]string{}}
	err = fs.WalkDir(there, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return fmt.Errorf("%s: %w", path, err)
		case entry.IsDir() && name == ".git":
			return fs.SkipDir
		case entry.IsDir() || slices.Contains(leftAlone, entry.Name()):
			return nil
		case entry.Type().IsRegular() && (name == manifestFile || name == draftFile):
			return nil
		case !entry.Type().IsRegular() || !strings.Contains(manifest, "  "+name+"\n"):
			return fmt.Errorf("%s has a file that raftplay did not write, %s: move that elsewhere, or name a new folder", path, name)
		}
		content, err := fs.ReadFile(there, name)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if f.old[name] = manifestLine(name, content); !strings.Contains(manifest, f.old[name]) {
			return fmt.Errorf("%s in %s was changed after raftplay wrote it: move it elsewhere, or name a new folder", name, path)
		}
		return nil
	})
	return f, err
}

// Write replaces what is in the folder by a site.
func (f *Folder) Write(files Files) error {
	files = files.withOfflineList()
	var manifest string
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		manifest += manifestLine(name, files[name])
	}
	if err := f.writeFile(manifestFile, []byte(manifest+strings.Join(slices.Collect(maps.Values(f.old)), ""))); err != nil {
		return err
	}
	// Old files go first, because on macOS and Windows a new name may differ from an old one only in case.
	for name := range f.old {
		if _, stays := files[name]; !stays {
			if err := os.Remove(filepath.Join(f.path, name)); err != nil {
				return err
			}
		}
	}
	for _, name := range names {
		if err := f.writeFile(name, files[name]); err != nil {
			return err
		}
	}
	return f.writeFile(manifestFile, []byte(manifest))
}

// writeFile replaces a file at once.
func (f *Folder) writeFile(name string, content []byte) error {
	file, draft := filepath.Join(f.path, name), filepath.Join(f.path, draftFile)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(draft, content, 0o644); err != nil {
		return err
	}
	return os.Rename(draft, file)
}

func manifestLine(name string, content []byte) string {
	return fmt.Sprintf("%x  %s\n", sha256.Sum256(withUnixLines(content)), name)
}

// withUnixLines undoes what git does to text files on Windows, so that it does not count as a change.
func withUnixLines(content []byte) []byte {
	return bytes.ReplaceAll(content, []byte("\r\n"), []byte("\n"))
}
