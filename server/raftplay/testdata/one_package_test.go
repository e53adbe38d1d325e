package main

// This is program_test.go for a release in which all commands are in package main; see .ci/baseline.

import (
	"io"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/spf13/cobra"
)

var onePage = fstest.MapFS{"index.html": {Data: []byte("<title>raftplay</title>")}}

type server struct {
	URL, Endpoints string
	Stop           func()
}

func runProgram(t *testing.T, args ...string) (code int, stdout, stderr string) {
	var out, errs strings.Builder
	code = execute(t.Context(), &Program{Stdout: &out, Stderr: &errs, Site: onePage}, args)
	return code, out.String(), errs.String()
}

func startServer(t *testing.T, args ...string) *server {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	p := &Program{Stdout: io.Discard, Stderr: io.Discard, Site: onePage}
	noError(t, p.ParseFlags(args))
	stop := func() { noError(t, p.Close()) }
	t.Cleanup(stop)
	noError(t, p.Run(t.Context()))
	return &server{URL: p.server.URL(), Endpoints: p.endpoints, Stop: stop}
}

func rootCommand() *cobra.Command { return (&Program{}).command() }
