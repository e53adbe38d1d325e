package cli

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"raftplay/internal/files/input"
	"raftplay/internal/files/platform"
)

// OpenInput opens a file, or standard input if the name is -. It also returns what to call it in errors.
func OpenInput(name string, stdin io.Reader) (file io.ReadCloser, called string, err error) {
	if name == "-" {
		return io.NopCloser(stdin), "standard input", nil
	}
	if file, err = input.Open(name); err != nil {
		return nil, "", err
	}
	return file, name, nil
}

// CreateFile begins a file that only its owner can read, and that appears under its name when it is committed. It
// replaces an existing file, but nothing else.
func CreateFile(name string) (*platform.NewFile, error) {
	if real, err := filepath.EvalSymlinks(name); err == nil {
		name = real
	}
	info, err := os.Stat(name)
	if err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s exists and is not a file: name a file, or use - for standard output", name)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("cannot create the file: %w", err)
	}
	file, err := platform.CreateFile(name)
	if err != nil {
		return nil, fmt.Errorf("cannot create the file: %w", err)
	}
	return file, nil
}

// OpenLessons opens the folder of --lessons.
func OpenLessons(folder string) (fs.FS, error) {
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		return nil, Usagef("--lessons %s is not a folder", folder)
	}
	return os.DirFS(folder), nil
}
