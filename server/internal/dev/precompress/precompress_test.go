package main

import (
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/andybalholm/brotli"
)

// build writes the files of a page to a new folder.
func build(t *testing.T, files map[string]string) string {
	t.Helper()
	site := t.TempDir()
	for name, content := range files {
		file := filepath.Join(site, name)
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(file, []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	return site
}

// noise returns text that cannot be compressed.
func noise(length int) string {
	random := rand.NewChaCha8([32]byte{7})
	b := make([]byte, length)
	_, _ = random.Read(b)
	return string(b)
}

func TestCompressedFilesAreWrittenNextToTheOriginals(t *testing.T) {
	text := strings.Repeat("follower candidate leader ", 400)
	site := build(t, map[string]string{
		"index.html": text, "assets/app.js": text + "!", "icon.png": text, "noise.bin": noise(1000), ".gitkeep": "",
	})
	if err := compressAll(site, t.TempDir(), true); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{"index.html": text, "assets/app.js": text + "!"} {
		if got := read(t, filepath.Join(site, name+".br"), brotliReader); got != want {
			t.Errorf("%s.br holds %d bytes, want %d", name, len(got), len(want))
		}
		if got := read(t, filepath.Join(site, name+".gz"), gzipReader); got != want {
			t.Errorf("%s.gz holds %d bytes, want %d", name, len(got), len(want))
		}
	}
	for _, name := range []string{"icon.png.br", "noise.bin.br", "noise.bin.gz", ".gitkeep.gz"} {
		if _, err := os.Stat(filepath.Join(site, name)); err == nil {
			t.Errorf("%s was written for nothing", name)
		}
	}
}

func TestWasmThatIsLoadedOnDemandIsPackedOnlyWithGzip(t *testing.T) {
	text := strings.Repeat("follower candidate leader ", 400)
	site := build(t, map[string]string{
		"index.html": "", "raftplay-1.wasm": text, "tools-1.wasm": text, "dialog-1.js": text,
	})
	packed := t.TempDir()
	if err := errors.Join(compressAll(site, t.TempDir(), true), pack(site, packed)); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"tools-1.wasm": false, "tools-1.wasm.br": false, "tools-1.wasm.gz": true,
		"raftplay-1.wasm.br": true, "raftplay-1.wasm.gz": true, "dialog-1.js.br": true,
	} {
		if _, err := os.Stat(filepath.Join(packed, name)); (err == nil) != want {
			t.Errorf("%s is packed: %v, want %v", name, err == nil, want)
		}
	}
}

func TestWithoutBrotliTheGzipFilesAreTheSame(t *testing.T) {
	files := map[string]string{"index.html": strings.Repeat("follower candidate leader ", 400)}
	local, whole := build(t, files), build(t, files)
	if err := errors.Join(compressAll(local, t.TempDir(), false), compressAll(whole, t.TempDir(), true)); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(local, "index.html.br")); err == nil {
		t.Error("index.html.br was written")
	}
	got, _ := os.ReadFile(filepath.Join(local, "index.html.gz"))
	want, err := os.ReadFile(filepath.Join(whole, "index.html.gz"))
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("index.html.gz has %d bytes instead of %d; error %v", len(got), len(want), err)
	}
}

func TestUnchangedFilesAreNotCompressedAgain(t *testing.T) {
	site, kept := build(t, map[string]string{"index.html": strings.Repeat("term ", 100)}), t.TempDir()
	if err := compressAll(site, kept, true); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(kept, "*.br"))
	if err != nil || len(files) != 1 {
		t.Fatalf("kept %v, error %v", files, err)
	}
	if err := os.WriteFile(files[0], []byte("kept"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := compressAll(site, kept, true); err != nil {
		t.Fatal(err)
	}
	if got, _ := os.ReadFile(filepath.Join(site, "index.html.br")); string(got) != "kept" {
		t.Errorf("compressed again: %q", got)
	}
}

func TestTheCacheForgetsOnlyWhatIsNoLongerUsed(t *testing.T) {
	kept, long := t.TempDir(), time.Now().Add(-2*unusedMax)
	old, current := build(t, map[string]string{"index.html": "old"}), build(t, map[string]string{"index.html": "current"})
	for _, site := range []string{old, current} {
		if err := compressAll(site, kept, true); err != nil {
			t.Fatal(err)
		}
	}
	before, _ := filepath.Glob(filepath.Join(kept, "*"))
	for _, file := range before {
		if err := os.Chtimes(file, long, long); err != nil {
			t.Fatal(err)
		}
	}
	if err := compressAll(current, kept, true); err != nil {
		t.Fatal(err)
	}
	if after, _ := filepath.Glob(filepath.Join(kept, "*")); len(before) != 4 || len(after) != 2 {
		t.Errorf("the cache had %v, and has %v", before, after)
	}
}

func TestPackingLeavesOutWhatGzipRestores(t *testing.T) {
	site := build(t, map[string]string{"assets/a.js": "", "assets/a.js.gz": "", "assets/a.js.br": "", "b.txt": "", "b.txt.br": ""})
	packed := build(t, map[string]string{"assets/old.js.gz": ""})
	if err := pack(site, packed); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]bool{
		"assets/a.js": false, "assets/a.js.gz": true, "assets/a.js.br": true, "b.txt": true, "b.txt.br": true, "assets/old.js.gz": false,
	} {
		if _, err := os.Stat(filepath.Join(packed, name)); (err == nil) != want {
			t.Errorf("%s is packed: %v, want %v", name, err == nil, want)
		}
	}
}

func read(t *testing.T, file string, decoder func(io.Reader) (io.Reader, error)) string {
	t.Helper()
	compressed, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	r, err := decoder(bytes.NewReader(compressed))
	if err != nil {
		t.Fatal(err)
	}
	plain, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(plain)
}

func brotliReader(r io.Reader) (io.Reader, error) { return brotli.NewReader(r), nil }
func gzipReader(r io.Reader) (io.Reader, error)   { return gzip.NewReader(r) }
