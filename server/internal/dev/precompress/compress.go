package main

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/andybalholm/brotli"
	"golang.org/x/sync/errgroup"
)

// encodings use the highest compression level, because files are compressed once but sent often. For large files that are loaded on
// demand, it is not worth its time: brotli takes twenty times as long to save a tenth, and gzip ten times as long to save 4 %.
var encodings = []struct {
	suffix string
	writer func(w io.Writer, quick bool) (io.WriteCloser, error)
}{
	{".br", func(w io.Writer, quick bool) (io.WriteCloser, error) {
		quality := brotli.BestCompression
		if quick {
			quality = 9
		}
		return brotli.NewWriterOptions(w, brotli.WriterOptions{Quality: quality, LGWin: 24}), nil
	}},
	{".gz", func(w io.Writer, quick bool) (io.WriteCloser, error) {
		if quick {
			return gzip.NewWriter(w), nil
		}
		return gzip.NewWriterLevel(w, gzip.BestCompression)
	}},
}

// plainSuffixes are the suffixes of files that are already compressed.
var plainSuffixes = map[string]bool{".png": true, ".woff2": true, ".br": true, ".gz": true}

// compressAll compresses every file of site.
func compressAll(site, kept string, withBrotli bool) error {
	if err := os.MkdirAll(kept, 0o755); err != nil {
		return err
	}
	names, err := plainFiles(site)
	if err != nil {
		return err
	}
	var group errgroup.Group
	group.SetLimit(runtime.GOMAXPROCS(0))
	for _, name := range names {
		later := filepath.Ext(name) == ".wasm" && !isCore(name)
		// A second form of the wasm that few visitors load would add 5 MB to the program. gzip is the
		// one to keep: browsers accept brotli only over https, and `raftplay site` needs gzip.
		onlyGzip := !withBrotli || later
		for encoding := range encodings {
			if encodings[encoding].suffix == ".br" && onlyGzip {
				continue
			}
			group.Go(func() error { return compressOne(filepath.Join(site, name), kept, encoding, later) })
		}
	}
	defer trimCache(kept)
	return group.Wait()
}

// plainFiles lists the files of site that are worth compressing, by their sorted relative names.
func plainFiles(site string) ([]string, error) {
	var names []string
	err := fs.WalkDir(os.DirFS(site), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && filepath.Base(name)[0] != '.' && !plainSuffixes[filepath.Ext(name)] {
			names = append(names, name)
		}
		return err
	})
	return names, err
}

// isCore reports whether a file is the simulation, which is the only wasm that every visitor loads.
func isCore(name string) bool {
	matches, _ := filepath.Match("raftplay-*.wasm", filepath.Base(name)) // The pattern is valid.
	return matches
}

// compressOne writes the compressed file next to the original, unless it is not smaller.
func compressOne(file, kept string, encoding int, later bool) error {
	body, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	sum := sha256.Sum256(body)
	suffix := encodings[encoding].suffix
	keptFile := filepath.Join(kept, hex.EncodeToString(sum[:])+suffix)
	quick := later && len(body) >= largeBytes
	if quick {
		keptFile += "-later"
	}
	small, err := readCached(keptFile)
	if errors.Is(err, fs.ErrNotExist) {
		if small, err = compress(body, encoding, quick); err == nil {
			err = writeWhole(keptFile, small)
		}
	}
	if err != nil {
		return fmt.Errorf("compress %s: %w", file, err)
	}
	if len(small) >= len(body) {
		return nil
	}
	return os.WriteFile(file+suffix, small, 0o644)
}

// largeBytes is from when on it is worth starting Node, which has the original implementation of brotli. It takes half as long as Go's, and
// the result is as small.
const largeBytes = 1 << 20

const brotliInNode = `const { constants: c, createBrotliCompress } = require("zlib");
process.stdin.pipe(createBrotliCompress({ params: { [c.BROTLI_PARAM_QUALITY]: 11, [c.BROTLI_PARAM_LGWIN]: 24, [c.BROTLI_PARAM_LGBLOCK]: 16 } })).pipe(process.stdout);`

func compress(body []byte, encoding int, quick bool) ([]byte, error) {
	if encodings[encoding].suffix == ".br" && !quick && len(body) >= largeBytes {
		command := exec.Command("node", "-e", brotliInNode)
		command.Stdin = bytes.NewReader(body)
		return command.Output()
	}
	var out bytes.Buffer
	w, err := encodings[encoding].writer(&out, quick)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(body)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// writeWhole writes a file so that it is complete or missing, even if the program is interrupted.
func writeWhole(name string, body []byte) error {
	part := fmt.Sprintf("%s.%d", name, rand.Uint64()) // Another build may write the same file.
	if err := os.WriteFile(part, body, 0o644); err != nil {
		return err
	}
	return os.Rename(part, name)
}
