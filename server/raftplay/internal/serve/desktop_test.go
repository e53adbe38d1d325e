//go:build linux

package serve

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftplay/server/raftplay/internal/clitest"
)

// installBrowser makes a script the default browser. The returned function waits until it is started, and returns its address.
func installBrowser(t *testing.T) (opened func() string) {
	t.Helper()
	folder := t.TempDir()
	pipe := filepath.Join(folder, "opened")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(folder, "xdg-open"), []byte("#!/bin/sh\nprintf %s \"$1\" >'"+pipe+"'\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", folder)
	return func() string {
		address, err := os.ReadFile(pipe)
		if err != nil {
			t.Fatal(err)
		}
		return string(address)
	}
}

func startServe(t *testing.T, args ...string) *clitest.Server {
	return program.Start(t, append([]string{"serve", "--listen", "127.0.0.1:0", "--log-level", "error"}, args...)...)
}

func checkServes(t *testing.T, url string) {
	t.Helper()
	response, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Errorf("%s: status %d", url, response.StatusCode)
	}
}

func TestServeOpensThePageOrTheClusterThatItWatches(t *testing.T) {
	opened := installBrowser(t)
	own := startServe(t, "--open", "--stores", "1")
	if got := opened(); got != own.URL {
		t.Errorf("opened %s, not %s", got, own.URL)
	}
	attached := startServe(t, "--open", "--attach", own.Endpoints)
	if got := opened(); got != attached.URL+"#live" {
		t.Errorf("opened %s with --attach", got)
	}
}

func TestWithoutABrowserServeSaysSoAndContinues(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	p := startServe(t, "--open", "--stores", "0")
	clitest.Await(t, "it says something", func() bool { return p.Stderr.String() != "" })
	if said := p.Stderr.String(); !strings.Contains(said, "open "+p.URL+" yourself") {
		t.Errorf("said %q", said)
	}
	checkServes(t, p.URL)
}
