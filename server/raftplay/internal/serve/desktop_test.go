//go:build linux

package main

import (
	"bufio"
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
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

func startServe(t *testing.T, stderr io.Writer, args ...string) *Program {
	t.Helper()
	p := &Program{Stdout: io.Discard, Stderr: stderr, Site: onePage}
	t.Cleanup(func() { _ = p.Close() })
	if err := p.ParseFlags(append([]string{"serve", "--listen", "127.0.0.1:0", "--log-level", "error"}, args...)); err != nil {
		t.Fatal(err)
	}
	if err := p.Run(t.Context()); err != nil {
		t.Fatal(err)
	}
	return p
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
	own := startServe(t, io.Discard, "--open", "--stores", "1")
	if got := opened(); got != own.server.URL() {
		t.Errorf("opened %s, not %s", got, own.server.URL())
	}
	attached := startServe(t, io.Discard, "--open", "--attach", own.endpoints)
	if got := opened(); got != attached.server.URL()+"#live" {
		t.Errorf("opened %s with --attach", got)
	}
}

func TestWithoutABrowserServeSaysSoAndContinues(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	said, stderr := io.Pipe()
	p := startServe(t, stderr, "--open", "--stores", "0")
	if line, err := bufio.NewReader(said).ReadString('\n'); !strings.Contains(line, "open "+p.server.URL()+" yourself") {
		t.Errorf("said %q, %v", line, err)
	}
	checkServes(t, p.server.URL())
}

func TestADoubleClickShowsThePage(t *testing.T) {
	opened := installBrowser(t)
	t.Setenv("RAFTPLAY_LISTEN", "127.0.0.1:0")
	t.Setenv("RAFTPLAY_STORES", "0")
	ctx, closeWindow := context.WithCancel(t.Context())
	var out bytes.Buffer
	ended := make(chan int)
	go func() {
		ended <- executeInOwnWindow(ctx, &Program{Stdout: &out, Stderr: io.Discard, Site: onePage}, nil)
	}()
	checkServes(t, opened())
	closeWindow()
	if code := <-ended; code != exitFine || !strings.Contains(out.String(), "close this window to stop") {
		t.Errorf("code %d, %s", code, out.String())
	}
}

func TestADoubleClickAvoidsAPortInUse(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	if args := serveArgs(taken.Addr().String()); !slices.Contains(args, "127.0.0.1:0") {
		t.Errorf("with a port in use: %v", args)
	}
	if args := serveArgs("127.0.0.1:0"); slices.Contains(args, "--listen") {
		t.Errorf("with a free port: %v", args)
	}
}

func TestAWindowWithAnErrorWaitsForEnter(t *testing.T) {
	var out bytes.Buffer
	typed := strings.NewReader("\n")
	code := executeInOwnWindow(t.Context(), &Program{Stdin: typed, Stdout: &out, Stderr: &out}, []string{`C:\dropped.log`})
	if code != exitUsage || typed.Len() > 0 || !strings.HasSuffix(out.String(), "Press Enter to close this window.\n") {
		t.Errorf("code %d, %s", code, out.String())
	}
}
