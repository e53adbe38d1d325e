package web

import (
	"compress/gzip"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestThePreviewOfALinkNamesOnlyTheServersOwnOrigins(t *testing.T) {
	index, err := os.ReadFile("../../../../ui/index.html")
	if err != nil {
		t.Fatal(err)
	}
	options := Options{Hosts: []string{"lab.test"}, AllowOrigins: []string{"https://raft.test"}}
	handler, err := NewHandler(fstest.MapFS{indexFile: {Data: index}}, options)
	if err != nil {
		t.Fatal(err)
	}
	for host, want := range map[string]string{
		"lab.test:8080":      "http://lab.test:8080/preview.png",
		"raft.test":          "https://raft.test/preview.png",
		"127.0.0.1:8080":     "./preview.png",
		"other.test":         "./preview.png",
		`lab.test:1"><b x="`: "./preview.png",
	} {
		for _, encoding := range []string{identity, "br, gzip"} {
			request := httptest.NewRequest(http.MethodGet, "/", nil)
			request.Host = host
			request.Header.Set("Accept-Encoding", encoding)
			recorder := httptest.NewRecorder()
			handler.ServeHTTP(recorder, request)
			response := recorder.Result()
			if response.Header.Get("Content-Encoding") == "gzip" {
				unpacked, err := gzip.NewReader(response.Body)
				if err != nil {
					t.Fatal(err)
				}
				response.Body = io.NopCloser(unpacked)
			}
			if got := body(t, response); got != strings.Replace(string(index), "./preview.png", want, 1) || !strings.Contains(got, want) {
				t.Errorf("for the host %s and %s, the picture is not at %s:\n%s", host, encoding, want, got)
			}
		}
	}
}
