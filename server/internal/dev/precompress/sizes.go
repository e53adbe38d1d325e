package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// size holds the sizes of one file: uncompressed and compressed.
type size struct {
	name                string
	plain, gzip, brotli int64
}

// measure returns the sizes of all files of site, sorted by name. Where a compressed variant is missing, the
// size of the one that is sent instead counts.
func measure(site string) ([]size, error) {
	if _, err := os.Stat(filepath.Join(site, "index.html")); err != nil {
		return nil, fmt.Errorf("there is no page in %s: %w", site, err)
	}
	var sizes []size
	err := fs.WalkDir(os.DirFS(site), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name()[0] == '.' || strings.HasSuffix(name, ".br") || strings.HasSuffix(name, ".gz") {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		file, plain := filepath.Join(site, name), info.Size()
		s := size{name: name, plain: plain}
		s.gzip = sizeOr(file+".gz", plain)
		s.brotli = sizeOr(file+".br", s.gzip)
		sizes = append(sizes, s)
		return nil
	})
	return sizes, err
}

func sizeOr(file string, otherwise int64) int64 {
	info, err := os.Stat(file)
	if err != nil {
		return otherwise
	}
	return info.Size()
}

// table formats the sizes in kB (1,000 bytes).
func table(sizes []size) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-40s %10s %10s %10s\n", "file (kB)", "plain", "gzip", "brotli")
	for _, s := range sizes {
		fmt.Fprintf(&b, "%-40s %10.1f %10.1f %10.1f\n", s.name, kB(s.plain), kB(s.gzip), kB(s.brotli))
	}
	return b.String()
}

func kB(bytes int64) float64 { return float64(bytes) / 1000 }
