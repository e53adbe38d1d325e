package main

import (
	"bytes"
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
	// later says that the page loads the file only on demand. All other files belong to the first load.
	later bool
}

// measure returns the sizes of all files of site, sorted by name. Where a compressed variant is missing, the
// size of the one that is sent instead counts.
func measure(site string) ([]size, error) {
	page, err := os.ReadFile(filepath.Join(site, "index.html"))
	if err != nil {
		return nil, fmt.Errorf("there is no page in %s: %w", site, err)
	}
	var sizes []size
	err = fs.WalkDir(os.DirFS(site), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name()[0] == '.' || strings.HasSuffix(name, ".br") || strings.HasSuffix(name, ".gz") {
			return err
		}
		info, err := entry.Info()
		if err != nil {
			return err
		}
		file, plain := filepath.Join(site, name), info.Size()
		s := size{name: name, plain: plain, later: isLater(name, page)}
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

// isLater reports whether the page loads a file on demand. The first load consists of index.html, the files that it names, which
// include all imports of the entry script, and the simulation with its worker. The page names the catalogues of all languages, but
// an English one loads none.
func isLater(name string, page []byte) bool {
	base := filepath.Base(name)
	simulation := strings.HasPrefix(base, "worker-") || strings.HasPrefix(base, "raftplay-") && strings.HasSuffix(base, ".wasm")
	named := bytes.Contains(page, []byte(base)) && !strings.Contains(base, ".catalog-")
	return name != "index.html" && !simulation && !named
}

// total adds up the sizes of the selected files.
func total(sizes []size, name string, counts func(size) bool) size {
	sum := size{name: name}
	for _, s := range sizes {
		if counts(s) {
			sum.plain, sum.gzip, sum.brotli = sum.plain+s.plain, sum.gzip+s.gzip, sum.brotli+s.brotli
		}
	}
	return sum
}

func later(sizes []size) size {
	return total(sizes, "later", func(s size) bool { return s.later })
}

func firstLoad(sizes []size) size {
	return total(sizes, "first load", func(s size) bool { return !s.later })
}

// table formats the sizes in kB (1,000 bytes).
func table(sizes []size) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%-40s %10s %10s %10s\n", "file (kB)", "plain", "gzip", "brotli")
	for _, s := range append(sizes[:len(sizes):len(sizes)], later(sizes), firstLoad(sizes)) {
		fmt.Fprintf(&b, "%-40s %10.1f %10.1f %10.1f\n", s.name, kB(s.plain), kB(s.gzip), kB(s.brotli))
	}
	return b.String()
}

func kB(bytes int64) float64 { return float64(bytes) / 1000 }
