package main

import (
	"io/fs"
	"os"
	"path/filepath"
)

// pack replaces the folder packed by a copy of site without the files that have a variant with gzip. Package static embeds it, and
// restores these files from their variants.
func pack(site, packed string) error {
	if err := os.RemoveAll(packed); err != nil {
		return err
	}
	if err := os.CopyFS(packed, os.DirFS(site)); err != nil {
		return err
	}
	return filepath.WalkDir(packed, func(file string, _ fs.DirEntry, err error) error {
		if _, missing := os.Stat(file + ".gz"); err != nil || missing != nil {
			return err
		}
		return os.Remove(file)
	})
}
