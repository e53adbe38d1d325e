//go:build linux

package main

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftplay/server/raftplay/internal/cli"
	"raftplay/server/raftplay/internal/clitest"
)

func TestADoubleClickShowsThePage(t *testing.T) {
	folder := t.TempDir()
	noError(t, os.WriteFile(filepath.Join(folder, "xdg-open"), []byte("#!/bin/sh\necho \"$1\" >\"$0.url\"\n"), 0o700))
	t.Setenv("PATH", folder)
	t.Setenv("RAFTPLAY_LISTEN", "127.0.0.1:0")
	t.Setenv("RAFTPLAY_STORES", "0")
	ctx, closeWindow := context.WithCancel(t.Context())
	var out bytes.Buffer
	ended := make(chan int)
	go func() {
		ended <- executeInOwnWindow(ctx, &cli.Program{Stdout: &out, Stderr: io.Discard, Site: clitest.OnePage}, nil)
	}()
	var opened []byte
	clitest.Await(t, "the browser is started", func() bool {
		opened, _ = os.ReadFile(filepath.Join(folder, "xdg-open.url"))
		return bytes.HasSuffix(opened, []byte("\n"))
	})
	response, err := http.Get(string(bytes.TrimSpace(opened)))
	noError(t, err)
	if _ = response.Body.Close(); response.StatusCode != http.StatusOK {
		t.Errorf("%s: status %d", opened, response.StatusCode)
	}
	closeWindow()
	if code := <-ended; code != cli.ExitFine || !strings.Contains(out.String(), "close this window to stop") {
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
	code := executeInOwnWindow(t.Context(), &cli.Program{Stdin: typed, Stdout: &out, Stderr: &out}, []string{`C:\dropped.log`})
	if code != cli.ExitUsage || typed.Len() > 0 || !strings.HasSuffix(out.String(), "Press Enter to close this window.\n") {
		t.Errorf("code %d, %s", code, out.String())
	}
}
