package static

import (
	"bytes"
	"compress/gzip"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"testing"
	"testing/fstest"

	"raftplay/internal/testing/skip"
)

func gzipped(text string) *fstest.MapFile {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return &fstest.MapFile{Data: out.Bytes()}
}

func TestPackedFilesAreAlsoThereInPlain(t *testing.T) {
	page := unpackingFS{fstest.MapFS{
		"index.html.gz": gzipped("<p>page"), "index.html.br": {Data: []byte("br")}, "icon.png": {Data: []byte("png")},
		"assets/core.wasm.gz": gzipped("\x00asm"),
	}}
	if err := fstest.TestFS(page, "index.html", "index.html.gz", "index.html.br", "icon.png", "assets/core.wasm"); err != nil {
		t.Error(err)
	}
	for path, want := range map[string]string{"/": "<p>page", "/icon.png": "png", "/assets/core.wasm": "\x00asm", "/none": "404 page not found\n"} {
		response := httptest.NewRecorder()
		http.FileServerFS(page).ServeHTTP(response, httptest.NewRequest(http.MethodGet, path, nil))
		if got := response.Body.String(); got != want {
			t.Errorf("GET %s: got %q, want %q", path, got, want)
		}
	}
}

func TestTheEmbeddedPageIsTheBuiltOne(t *testing.T) {
	skip.Long(t)
	built := os.DirFS("dist")
	if _, err := fs.Stat(built, "index.html"); err != nil {
		skip.Missing(t, "the page is not built: run `make ui`")
	}
	err := fs.WalkDir(built, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		want, err := fs.ReadFile(built, name)
		if err != nil {
			return err
		}
		if got, err := fs.ReadFile(FS(), name); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s has %d bytes instead of the %d that were built; error %v", name, len(got), len(want), err)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
